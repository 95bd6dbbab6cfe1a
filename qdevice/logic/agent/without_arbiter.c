/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Voting while the arbiter is away (docs/design/safety.md, "The extended lease"). A node may do that with an
 * extended lease, because it was elected, or because an administrator forces it. These rights exist only in
 * this process: a node that has restarted holds none of them. So an administrator only has to confirm that a
 * node has been switched off.
 *
 * An extended lease is for one ring. The holder may be unable to tell the arbiter that it has ended, so it
 * also tells the other devices (election.c), which store the number and relay it. For that reason a lease
 * that has ended is never accepted again.
 *
 * The voter may never cast such a vote for longer than quorum.device.timeout at a time. So if the agent is
 * stopped or blocked, the voter still answers new rings with NO, and the other node is not kept waiting.
 */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "qdevice/logic/agent/agent_machine.h"

/* A hung core is noticed this long after it has stopped, at the latest (supervisor.h). */
#define HUNG_NOTICED_MS 5000

/* ---- the extended lease ---- */

/* Like the ordinary lease, the extended lease runs from when the newest answered request was sent. */
void extended_on_answer(struct agent *a)
{
    if (a->extended.seconds == 0 || a->extended.session != a->session.number)
        return;
    a->extended.until_ms =
        a->extended.seconds == WIRE_FOREVER_S
            ? AGENT_NEVER
            : a->session.heard_until_ms - a->session.lease_ms + (uint64_t)a->extended.seconds * 1000;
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
    store_add_ended(a, a->store.wanted.lease_number);
    /* Stop waiting for a verdict. During a wait, votequorum would keep counting the lease's YES. */
    a->verdict.deadline_ms = MIN(a->verdict.deadline_ms, a->now_ms);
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
    a->store.wanted.lease_number = number;
    a->extended.session = a->session.number;
    extended_on_answer(a);
}

bool without_arbiter_is_half(const struct agent *a)
{
    return wire_has_halves(a->config.algorithm, a->config.node_count) &&
           2 * a->core.members.count == a->config.node_count;
}

void extended_on_info(struct agent *a, const struct wire_message *message)
{
    const struct wire_vote_message *info = &message->u.vote;
    bool is_offer = info->vote == WIRE_VOTE_ACK && info->extended.node_id == a->config.node_id;
    uint32_t seconds = is_offer ? MIN(info->extended.seconds, a->config.without_arbiter_s) : 0;
    bool has_ended = a->extended.seconds == 0 && info->extended.number == a->store.wanted.lease_number;

    if (seconds > 0 && wire_ring_id_equal(info->ring_id, a->core.ring) && without_arbiter_is_half(a) &&
        !election_has_promised(a) && !has_ended) {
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

/* ---- what is cast ---- */

/*
 * Returns whether this node must cast NO because of its promise. It must even while both nodes are in the
 * ring. If it cast YES there, votequorum would keep showing quorum after a split, until the agent had told
 * the voter about the new ring.
 */
bool without_arbiter_must_yield(const struct agent *a)
{
    return election_has_promised(a);
}

bool without_arbiter_may_vote(const struct agent *a)
{
    return (a->election.is_elected || a->confirm_off.is_forced || a->now_ms < a->extended.until_ms) &&
           !without_arbiter_must_yield(a);
}

/*
 * A new ring ends the extended lease even if it has the same members, since some of them may have been in
 * other rings meanwhile. The lease survives only if this node was alone and still is.
 */
void without_arbiter_on_ring(struct agent *a, const struct node_set *former)
{
    if (a->core.members.count > 1 || former->count > 1) {
        a->election.was_holder = a->election.was_holder || a->extended.seconds > 0;
        extended_limit(a, 0, "there is a new ring");
    }
    if (!node_set_equal(&a->core.members, former))
        confirm_off_on_members(a);
    if (a->core.members.count > 1)
        a->without_arbiter.peer_notices_ms = 0;
    else if (former->count > 1)
        a->without_arbiter.peer_notices_ms = a->now_ms + a->config.timing.skew_ms;
}

/*
 * After a network partition the other node still shows the whole ring's quorum until it has formed its own
 * ring. An arbiter would wait for its report. Without an arbiter, the elected node waits for the longest time
 * that this can take. Votequorum goes on showing the previous answer meanwhile, so quorum is not lost.
 */
bool without_arbiter_must_wait(const struct agent *a)
{
    return a->election.is_elected && a->now_ms < a->without_arbiter.peer_notices_ms;
}

void without_arbiter_on_hung(struct agent *a)
{
    a->without_arbiter.renewed_ms =
        MIN(a->without_arbiter.renewed_ms, a->now_ms - MIN(a->now_ms, HUNG_NOTICED_MS));
}

/*
 * Notices that the voter's permission has expired. If the machine or its core has stood still for
 * quorum.device.timeout, votequorum has dropped the vote. Our core then distrusts every YES until the device
 * has said NO, because an upstream device may be repeating an ACK that has long expired
 * (docs/design/safety.md, "An upstream device whose upstream core hangs"). So say NO once.
 */
static void notice_lapse(struct agent *a)
{
    if (a->cast.vote != AGENT_CAST_NO && a->now_ms >= a->cast.until_ms)
        a->without_arbiter.lapsed = true;
    else if (a->cast.vote == AGENT_CAST_NO && vote_is_carried_out(a) && !a->core.hung)
        a->without_arbiter.lapsed = false;
}

void without_arbiter_update(struct agent *a)
{
    if (a->now_ms >= a->extended.until_ms)
        extended_limit(a, 0, "the arbiter has not renewed it");
    if (!without_arbiter_may_vote(a)) {
        a->without_arbiter.lapsed = false;
        return;
    }
    notice_lapse(a);
    if (!a->core.hung && a->now_ms >= a->without_arbiter.renewed_ms + a->config.timing.poll_ms)
        a->without_arbiter.renewed_ms = a->now_ms;
}

uint64_t without_arbiter_valid_until_ms(const struct agent *a)
{
    uint64_t until_ms = a->without_arbiter.renewed_ms + a->config.timing.device_timeout_ms;

    return a->election.is_elected || a->confirm_off.is_forced ? until_ms
                                                              : MIN(until_ms, a->extended.until_ms);
}

uint64_t without_arbiter_deadline_ms(const struct agent *a)
{
    uint64_t at_ms = a->extended.seconds > 0 ? a->extended.until_ms : AGENT_NEVER;

    if (!without_arbiter_may_vote(a) || a->cast.vote == AGENT_CAST_NO)
        return at_ms;
    if (without_arbiter_must_wait(a))
        at_ms = MIN(at_ms, a->without_arbiter.peer_notices_ms);
    return MIN(at_ms,
               a->core.hung ? a->cast.until_ms : a->without_arbiter.renewed_ms + a->config.timing.poll_ms);
}

/* ---- status ---- */

uint32_t without_arbiter_peer(const struct agent *a)
{
    if (a->config.node_count != 2)
        return 0;
    return a->nodes[a->nodes[0].node_id == a->config.node_id ? 1 : 0].node_id;
}

uint32_t extended_left_s(const struct agent *a)
{
    bool is_renewed = a->link.state == AGENT_READY && a->extended.session == a->session.number;

    if (is_renewed || a->extended.seconds == 0 || a->extended.seconds == WIRE_FOREVER_S)
        return a->extended.seconds;
    return (uint32_t)((a->extended.until_ms - a->now_ms) / 1000);
}

static const char *why_no_extended_lease(const struct agent *a)
{
    if (!wire_has_halves(a->config.algorithm, a->config.node_count))
        return "it requires two nodes, or ffsplit with an even number";
    if (a->config.without_arbiter_s == 0)
        return "quorum.device.net.without_arbiter is 0";
    if (a->link.state != AGENT_READY)
        return "the arbiter cannot be reached";
    if (!a->session.ours)
        return "the arbiter is upstream's qnetd";
    if (!a->link.secured)
        return "it requires TLS with certificates";
    if (a->store.has_failed)
        return "this node cannot write to its disk; see the log";
    return "the nodes have not agreed to one; corosync-qnetd-tool -l -v on the arbiter shows why";
}

void without_arbiter_explain(const struct agent *a, char *text, size_t size)
{
    uint32_t own = a->config.node_id, peer = without_arbiter_peer(a);
    const char *blocker = election_blocker(a);
    char length[WIRE_DURATION_TEXT_SIZE];
    uint32_t elected = a->election.is_elected ? own : peer, other = a->election.is_elected ? peer : own;

    if (peer != 0 && (a->election.is_elected || (election_has_promised(a) && blocker == NULL)))
        snprintf(
            text, size,
            "Node %u was elected. If node %u fails, node %u continues; if node %u fails, the cluster stops.",
            elected, other, elected, elected);
    else if (a->confirm_off.is_forced)
        snprintf(text, size, "The vote is forced until the arbiter or another node returns.");
    else if (a->extended.seconds > 0)
        snprintf(text, size, "This node keeps the vote %s without the arbiter.",
                 wire_duration_text(extended_left_s(a), length));
    else if (a->link.state == AGENT_READY && a->conversation.available_s > 0)
        snprintf(text, size, "%s that is left alone keeps the vote %s even if the arbiter fails.",
                 peer != 0 ? "A node" : "A half of the cluster",
                 wire_duration_text(a->conversation.available_s, length));
    else
        snprintf(text, size, "No extended lease: %s.", why_no_extended_lease(a));
    if (blocker != NULL && !a->election.is_elected)
        snprintf(text + strlen(text), size - strlen(text), " No pre-election: %s.", blocker);
}
