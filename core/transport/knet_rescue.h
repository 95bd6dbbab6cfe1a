/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libknet does not pass datagrams to or from a node before it has measured the path MTU of a link to it. If
 * that first measurement fails, because of an ICMP error about another node or because the link was only up
 * for a moment, libknet retries after knet_pmtud_interval, half a minute by default; meanwhile this node
 * cannot hear a node that may hear it, and breaks its ring again and again. So once a second this looks for
 * nodes that have a working link but are not reachable, and requests another measurement: soon, then less and
 * less often.
 *
 * libknet also drops a node's datagrams as duplicates after somebody has replayed those from before the
 * node's restart, until the node has sent as many again (docs/observed.md). So if packets keep arriving from
 * a node and none is delivered, its links are switched off for a second, which clears libknet's record.
 * Links to members of the ring are left alone. A partial replay lets some datagrams through, but too few for
 * a ring; so once that is overdue, the links to all nodes that send are reset.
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
#include "core/transport/transport.h"

struct knet_rescue {
    struct knet_links *links;
    const struct transport_handlers *handlers;
    uint32_t mtu; /* totem.knet_mtu: asking for it again is what makes libknet measure */
    struct loop_timer timer;
    bool is_ticking;   /* the timer is open */
    uint32_t ticks;    /* for how many seconds a node has needed it, 0: none does */
    uint32_t due_tick; /* when to ask next */
    struct log_budget drops_budget;

    uint32_t heard[KNET_MAX_HOST / 32]; /* since the last tick; a bit for each node id */
};

void knet_rescue_start(struct knet_rescue *rescue, qb_loop_t *loop, struct knet_links *links,
                       const struct transport_handlers *handlers, uint32_t mtu);
void knet_rescue_stop(struct knet_rescue *rescue);

/* libknet has delivered a datagram from this node, which need not exist. */
void knet_rescue_heard(struct knet_rescue *rescue, knet_node_id_t node_id);
/* knet_send.c has dropped a packet, which the next tick logs. Any thread may call this. */
void knet_rescue_dropped(void);

#endif
