/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libknet does not pass datagrams to or from a node before it has measured the path MTU of a link to it. If
 * that first measurement fails, because of an ICMP error about another node or because the link was only up
 * for a moment, libknet retries after knet_pmtud_interval, half a minute by default; meanwhile this node
 * cannot hear a node that may hear it, and breaks its ring again and again. So once a second this looks for
 * nodes that have a working link but are not reachable, and requests another measurement: soon, then less and
 * less often.
 *
 * Embedded in the transport.
 */
#ifndef QUORATE_CORE_TRANSPORT_KNET_RESCUE_H
#define QUORATE_CORE_TRANSPORT_KNET_RESCUE_H

#include <stdbool.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/log_budget.h"
#include "common/loop_timer.h"
#include "core/transport/knet_links.h"

struct knet_rescue {
    const struct knet_links *links;
    uint32_t mtu; /* totem.knet_mtu: asking for it again is what makes libknet measure */
    struct loop_timer timer;
    bool is_ticking;   /* the timer is open */
    uint32_t ticks;    /* for how many seconds a node has needed it, 0: none does */
    uint32_t due_tick; /* when to ask next */
    struct log_budget drops_budget;
};

void knet_rescue_start(struct knet_rescue *rescue, qb_loop_t *loop, const struct knet_links *links,
                       uint32_t mtu);
void knet_rescue_stop(struct knet_rescue *rescue);

/* knet_send.c has dropped a packet, which the next tick logs. Any thread may call this. */
void knet_rescue_dropped(void);

#endif
