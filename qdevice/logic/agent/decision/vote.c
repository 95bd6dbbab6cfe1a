/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides which vote is cast at each moment; see the table in agent.h. The arbiter relies on three things.
 *
 * A YES ends with its lease. decide() casts the arbiter's ACK only while verdict_ack_holds(). In case the
 * agent stalls, valid_until_ms() gives the voter the end of that lease with each command.
 *
 * A NACK is confirmed only after it has taken effect. on_info() only notes that a confirmation is due, and
 * vote_on_cast_done() sends it when votequorum has accepted the NO. If a new ring overtakes that NO,
 * vote_on_ring() casts another.
 *
 * A node never uses two arbiters at once. vote_introduce() withdraws another arbiter's vote before INIT is
 * sent. The arbiters of an etcd group count as one, and vote_is_foreign() checks that the group is the same.
 */
#include "qdevice/logic/agent/decision/vote.h"

#include <sys/param.h>

#include "qdevice/logic/agent/base/act.h"
#include "qdevice/logic/agent/base/cast.h"
#include "qdevice/logic/agent/base/nodes.h"
#include "qdevice/logic/agent/connection/link.h"
#include "qdevice/logic/agent/connection/session.h"
#include "qdevice/logic/agent/reports/request.h"
#include "qdevice/logic/agent/rights/extended.h"
#include "qdevice/logic/agent/rights/verdict.h"
#include "qdevice/logic/agent/rights/without_arbiter.h"

/* ---- what is cast ---- */

/* Returns what is to be cast now. */
static enum agent_cast decide(const struct agent *a)
{
    if (!a->core.has_ring)
        return AGENT_CAST_NOTHING;
    if (a->shutdown.has_begun || without_arbiter_must_yield(a))
        return AGENT_CAST_NO;
    if (without_arbiter_may_vote(a) && a->without_arbiter.lapsed)
        return AGENT_CAST_NO;
    if (without_arbiter_may_vote(a))
        return without_arbiter_must_wait(a) ? AGENT_CAST_NOTHING : AGENT_CAST_YES;
    if (verdict_is_current(a) && a->verdict.vote == WIRE_VOTE_NACK)
        return AGENT_CAST_NO;
    if (verdict_is_current(a))
        return verdict_ack_holds(a) ? AGENT_CAST_YES : AGENT_CAST_NO;
    return a->now_ms < verdict_wait_until_ms(a) ? AGENT_CAST_NOTHING : AGENT_CAST_NO;
}

/*
 * Returns when the voter must cast NO by itself if it hears no more from the agent, which may be stopped or
 * blocked. The time also applies to a newer ring that the agent has not handled yet. So even a NO has such a
 * time: votequorum may wait as long for a verdict on the next ring as it would after an ACK.
 */
static uint64_t valid_until_ms(const struct agent *a, enum agent_cast cast)
{
    if (!a->core.has_ring)
        return AGENT_NEVER; /* without a core, there is no vote to withdraw */
    switch (cast) {
    case AGENT_CAST_YES:
        if (!without_arbiter_may_vote(a))
            return verdict_lease_until_ms(a);
        return MAX(without_arbiter_valid_until_ms(a), verdict_is_current(a) ? verdict_ack_until_ms(a) : 0);
    case AGENT_CAST_NOTHING:
        return without_arbiter_may_vote(a) ? without_arbiter_valid_until_ms(a) : verdict_wait_until_ms(a);
    case AGENT_CAST_NO:
        break;
    }
    /* After a promise, the voter answers each new ring with NO at once: the elected node does not wait. */
    return a->link.state == AGENT_READY && !without_arbiter_must_yield(a) ? a->session.heard_until_ms : 0;
}

/*
 * Returns the value for voting_command.next_ring_until_ms. A new ring ends the extended lease of a half with
 * several nodes, and the arbiter may then serve some of them without waiting for this one. So even if the
 * agent stalls, votequorum must not wait for a vote on that ring beyond the ordinary lease.
 */
static uint64_t next_ring_until_ms(const struct agent *a)
{
    if (a->extended.seconds == 0 || a->core.members.count == 1)
        return 0;
    return MAX(verdict_ack_until_ms(a), 1);
}

/* Forgets an ACK whose lease has ended, and logs why it has. */
static void forget_ended_verdict(struct agent *a)
{
    bool undecided;

    if (a->verdict.vote != WIRE_VOTE_ACK || verdict_ack_holds(a))
        return;
    /*
     * Drop a silent connection now, even if its timer has not fired yet. If it stayed open, the arbiter would
     * consider its ACK valid, and would never send another.
     */
    if (agent_session_has_expired(a) && a->verdict.session == a->session.number)
        link_drop_expired(a);
    undecided = a->now_ms >= a->verdict.undecided_until_ms;
    verdict_forget(a);
    if (a->shutdown.has_begun || a->confirm_off.is_forced)
        return;
    if (without_arbiter_may_vote(a))
        agent_act_note(a, LOG_WARNING, "the arbiter has not renewed the vote; this node keeps it %s",
                       a->election.is_elected ? "because it was elected" : "until its extended lease ends");
    else if (undecided)
        agent_act_note(a, LOG_WARNING,
                       "the vote's lease has expired: the arbiter announced a new decision but did not make "
                       "one; casting NO");
    else if (a->core.hung)
        agent_act_note(
            a, LOG_WARNING,
            "the vote's lease has expired while corosync does not answer; casting NO as soon as it does");
    else
        agent_act_note(a, LOG_WARNING,
                       "the vote's lease has expired: no answer from the arbiter for %u ms; casting NO",
                       a->session.lease_ms);
}

/* Returns whether a VOTE_INFO is still to be confirmed. That duty ends with the session. */
static bool must_confirm(const struct agent *a)
{
    return a->link.state == AGENT_READY && a->vote.confirm_conn == a->link.conn;
}

void vote_update(struct agent *a)
{
    enum agent_cast cast;

    if (a->shutdown.is_done)
        return;
    without_arbiter_update(a);
    forget_ended_verdict(a);
    cast = decide(a);
    if (must_confirm(a) && a->vote.confirm_vote == WIRE_VOTE_NACK && cast != AGENT_CAST_NO)
        a->vote.confirm_conn = 0; /* superseded by a newer verdict */
    cast_command(a, cast, valid_until_ms(a, cast), next_ring_until_ms(a));
}

uint64_t vote_deadline_ms(const struct agent *a)
{
    uint64_t at = without_arbiter_deadline_ms(a);

    if (a->verdict.vote == WIRE_VOTE_ACK)
        at = MIN(at, verdict_lease_until_ms(a));
    if (a->cast.vote == AGENT_CAST_NOTHING && a->core.has_ring && !without_arbiter_may_vote(a))
        at = MIN(at, verdict_wait_until_ms(a));
    return at;
}

/* ---- verdicts, and their confirmation ---- */

/* Casts NO for the present ring instead of waiting, unless the arbiter has decided on that ring. */
static void do_not_wait(struct agent *a)
{
    if (!verdict_is_current(a))
        verdict_end_wait(a);
}

/*
 * Handles VOTE_INFO, a verdict that is to be confirmed. Even a NACK for an earlier ring has to end in a NO:
 * the arbiter takes its confirmation as the end of the vote, but a waiting votequorum would still show the
 * earlier ring's quorum.
 */
static void on_info(struct agent *a, const struct wire_message *message)
{
    enum wire_vote vote = message->u.vote.vote;

    extended_on_info(a, message);
    if (vote == WIRE_VOTE_NACK)
        do_not_wait(a);
    cast_repeat(a);
    a->vote.confirm_conn = a->link.conn;
    a->vote.confirm_vote = vote;
    a->vote.confirm_seq = message->seq;
    /* This comes last, because it may find the lease expired, end the session and cancel the confirmation. */
    vote_update(a);
}

void vote_on_message(struct agent *a, const struct wire_message *message)
{
    if (verdict_on_message(a, message))
        without_arbiter_on_verdict(a);
    if (message->type == WIRE_VOTE_INFO)
        on_info(a, message);
}

void vote_on_ring(struct agent *a)
{
    verdict_on_ring(a);
    /*
     * Cast NO at once in the cases where the arbiter would not wait for this node before it gives a rival the
     * vote: the node holds no vote, or it is in a minority under ffsplit.
     *
     * A waiting votequorum keeps showing its previous answer. That may be "quorate" even without a vote, if
     * the previous ring needed none, or never finished its own wait.
     */
    if ((a->core.in_sync || a->core.quorate) &&
        (a->cast.vote == AGENT_CAST_NO || a->verdict.vote != WIRE_VOTE_ACK || nodes_are_minority(a)))
        do_not_wait(a);
    if (!must_confirm(a))
        return;
    /*
     * If a NACK is still to be confirmed, cast NO for the new ring. Votequorum no longer accepts a NO for the
     * previous ring, so only this withdraws the vote.
     */
    if (a->vote.confirm_vote == WIRE_VOTE_NACK)
        do_not_wait(a);
    else
        a->vote.confirm_conn = 0;
}

static void confirm(struct agent *a)
{
    a->vote.confirm_conn = 0;
    a->message.type = WIRE_VOTE_INFO_REPLY;
    a->message.present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER);
    a->message.seq = a->vote.confirm_seq;
    agent_act_send(a, &a->message);
}

void vote_on_cast_done(struct agent *a, uint64_t sequence)
{
    cast_on_done(a, sequence);
    if (!cast_is_carried_out(a))
        return;
    if (must_confirm(a))
        confirm(a);
    if (a->link.state == AGENT_INIT && a->vote.init_pending && !a->shutdown.has_begun) {
        a->vote.init_pending = false;
        request_init(a);
    }
}

/* ---- one arbiter at a time ---- */

/*
 * Returns whether the last verdict may have come from another arbiter than the one that is being connected.
 * A vote from an etcd group is kept for now, since this host may belong to the same group.
 */
static bool changes_arbiter(const struct agent *a)
{
    return a->session.number != 0 && a->verdict.host != a->rounds.host && a->verdict.group == 0;
}

void vote_introduce(struct agent *a)
{
    a->vote.init_pending = false;
    if (changes_arbiter(a)) {
        if (a->verdict.vote == WIRE_VOTE_ACK)
            verdict_forget(a);
        vote_update(a);
        a->vote.init_pending = !cast_is_carried_out(a);
    }
    if (!a->vote.init_pending)
        request_init(a);
}

bool vote_is_foreign(const struct agent *a, uint64_t group)
{
    return a->verdict.group != 0 && a->verdict.group != group &&
           (a->verdict.vote == WIRE_VOTE_ACK || !cast_is_carried_out(a));
}
