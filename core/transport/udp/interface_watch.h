/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells when the interface that carries an address may have come up or gone down (docs/spec/totem-protocol.md
 * section 10.8), from the kernel's messages, without polling; those about other interfaces are ignored.
 * Embedded in a transport; if there are no such messages, as in a sandbox, nothing is reported.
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
    uint32_t index; /* of the interface; 0: none has the address */
    bool is_up;
    int fd; /* -1: none */
    void *context;
    void (*on_change)(void *context); /* index and is_up are new, or should be tried again */
};

/* on_change is not called before the loop runs. */
void interface_watch_init(struct interface_watch *watch, qb_loop_t *loop, const struct conf_address *address,
                          void (*on_change)(void *context), void *context);
void interface_watch_fini(struct interface_watch *watch);

#endif
