/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Uses netlink to report when the interface with a given address may have gone up or down
 * (docs/spec/totem-protocol.md section 10.8). Embedded in a transport. Where netlink is not available, as in
 * some sandboxes, it reports nothing.
 */
#ifndef QUORATE_CORE_TRANSPORT_UDP_INTERFACE_WATCH_H
#define QUORATE_CORE_TRANSPORT_UDP_INTERFACE_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "core/config/conf_facts.h"

struct interface_watch {
    qb_loop_t *loop;
    struct conf_address address;
    uint32_t index; /* the interface's index, or 0 if no interface has the address */
    bool is_up;
    int fd; /* the netlink socket, or -1 */
    void *context;
    void (*on_change)(void *context); /* called when `index` or `is_up` may have changed */
};

/* Starts watching, and reads the interface's current state. `on_change` is called only from the loop. */
void interface_watch_init(struct interface_watch *watch, qb_loop_t *loop, const struct conf_address *address,
                          void (*on_change)(void *context), void *context);
void interface_watch_fini(struct interface_watch *watch);

#endif
