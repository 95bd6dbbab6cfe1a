/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The device's side of the extended lease (docs/design/safety.md, "The extended lease"). The arbiter offers
 * it with an ACK, and each of its answers renews it. These functions shorten or end it, all by calling
 * extended_limit():
 *
 *  - extended_on_info(): a VOTE_INFO offers a shorter lease, or none.
 *  - without_arbiter_update(): its time has passed.
 *  - without_arbiter_on_ring(): a new ring has formed, unless this node was alone and still is.
 *  - promise() in election.c: this node promises the vote to the other one.
 *  - agent_session_begin(): the arbiter on a new connection does not honour leases.
 *  - on_config() in agent.c: the list of node IDs has changed, or without_arbiter has been lowered.
 *  - on_core_lost() in agent.c: corosync has stopped.
 *
 * An extended lease is for one ring. The holder may be unable to tell the arbiter that it has ended, so it
 * also tells the other devices (election.c), which store the number and relay it. For that reason a lease
 * that has ended is never accepted again.
 */
#include "qdevice/logic/agent/rights/extended.h"

#include <sys/param.h>

#include "qdevice/logic/agent/base/act.h"
#include "qdevice/logic/agent/base/nodes.h"
#include "qdevice/logic/agent/base/store.h"
#include "qdevice/logic/agent/rights/verdict.h"

/* Like the ordinary lease, the extended lease runs from when the newest answered request was sent. */
void extended_on_answer(struct agent *a)
{
    uint64_t sent_ms = a->session.heard_until_ms - a->session.lease_ms;
    uint32_t seconds = a->extended.seconds;

    if (seconds == 0 || a->extended.session != a->session.number)
        return;
    a->extended.until_ms = seconds == WIRE_FOREVER_S ? AGENT_NEVER : sent_ms + (uint64_t)seconds * 1000;
}

void extended_limit(struct agent *a, uint32_t seconds, const char *why)
{
    if (a->extended.seconds <= seconds)
        return;
    a->extended.seconds = seconds;
    a->extended.until_ms = MIN(a->extended.until_ms, a->now_ms + (uint64_t)seconds * 1000);
    if (seconds > 0)
        return;
    a->extended.until_ms = 0;
    store_on_lease_ended(a, a->store.wanted.lease_number);
    verdict_end_wait(a); /* a waiting votequorum would keep counting the lease's YES */
    agent_act_note(a, LOG_NOTICE, "the extended lease has ended: %s", why);
}

static void accept_offer(struct agent *a, uint32_t seconds, uint64_t number)
{
    char length[WIRE_DURATION_TEXT_SIZE];

    if (seconds != a->extended.seconds)
        agent_act_note(a, LOG_NOTICE,
                       "this node has an extended lease: it keeps the vote %s even if the arbiter fails",
                       wire_duration_text(seconds, length));
    a->extended.seconds = seconds;
    store_on_lease_begun(a, number);
    a->extended.session = a->session.number;
    extended_on_answer(a);
}

void extended_on_info(struct agent *a, const struct wire_message *message)
{
    const struct wire_vote_message *info = &message->u.vote;
    bool is_offer = info->vote == WIRE_VOTE_ACK && info->extended.node_id == a->config.node_id;
    uint32_t seconds = is_offer ? MIN(info->extended.seconds, a->config.without_arbiter_s) : 0;
    bool has_ended = a->extended.seconds == 0 && info->extended.number == a->store.wanted.lease_number;

    if (seconds > 0 && wire_ring_id_equal(info->ring_id, a->core.ring) && nodes_half_in_ring(a) &&
        !store_has_promise(a) && !has_ended) {
        accept_offer(a, seconds, info->extended.number);
    } else if (a->extended.seconds > seconds) {
        extended_limit(a, seconds, "the arbiter has withdrawn it");
        extended_on_answer(a);
    }
    a->extended.waits_for = info->vote == WIRE_VOTE_NACK ? info->extended.node_id : 0;
    a->extended.waits_until_ms = info->extended.seconds == WIRE_FOREVER_S
                                     ? AGENT_NEVER
                                     : a->now_ms + (uint64_t)info->extended.seconds * 1000;
}

uint32_t extended_left_s(const struct agent *a)
{
    bool is_renewed = a->link.state == AGENT_READY && a->extended.session == a->session.number;

    if (is_renewed || a->extended.seconds == 0 || a->extended.seconds == WIRE_FOREVER_S)
        return a->extended.seconds;
    return (uint32_t)((a->extended.until_ms - a->now_ms) / 1000);
}
