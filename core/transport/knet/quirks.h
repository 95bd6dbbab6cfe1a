/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Workarounds for bugs in libknet. quirks.c explains each one and names the versions that need it.
 * Embedded in the transport.
 *
 * quirks.c defines libc's sendto and sendmsg. It is therefore in no library, and is linked only into
 * corosync-core and the tests of the transport.
 */
#ifndef QUORATE_CORE_TRANSPORT_KNET_QUIRKS_H
#define QUORATE_CORE_TRANSPORT_KNET_QUIRKS_H

#include <stdbool.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/base/log_budget.h"
#include "common/os/loop_timer.h"
#include "core/transport/knet/links.h"

struct knet_quirks {
    const struct knet_links *links;
    uint32_t mtu; /* totem.knet_mtu; setting it again makes libknet measure the paths */
    struct loop_timer timer;
    uint32_t ticks;    /* for how many seconds some node's MTU has been unmeasured */
    uint32_t due_tick; /* the value of `ticks` at which to measure again */
    struct log_budget drops_budget;
};

/* Starts a timer that repeats failed MTU measurements and logs dropped packets. */
void knet_quirks_start(struct knet_quirks *quirks, qb_loop_t *loop, const struct knet_links *links,
                       uint32_t mtu);
void knet_quirks_stop(struct knet_quirks *quirks);

#endif
