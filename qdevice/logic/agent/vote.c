/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides which vote is cast at each moment; see the table in agent.h. The arbiter relies on two things, both
 * enforced only here: a YES ends with its lease, and a NACK is confirmed only after it has taken effect.
 */
#include <stdio.h>
#include <sys/param.h>

#include "common/base/printable.h"
#include "qdevice/logic/agent/agent_machine.h"

/* At shutdown, wait at most this long for the voter to withdraw the vote. */
#define STOP_TIMEOUT_MS 2000
/*
 * At shutdown, wait at most this long for the other node to be elected, which takes four messages and a write
 * to disk. With the rest of the exit, this fits into TimeoutStopSec=10.
 */
#define HAND_OVER_MS 4000

static bool verdict_is_current(const struct agent *a)
{
    return a->verdict.vote != WIRE_VOTE_UNDEFINED && wire_ring_id_equal(a->verdict.ring, a->core.ring);
}

/*
 * Returns when the lease of the last verdict ends.
 *
 * In the session that brought the verdict, every answer extends the lease. Answers in a later session do not,
 * because the arbiter may already have let the old lease expire and granted the vote elsewhere. But silence
 * in a later session does end the lease. The arbiter now goes by the length stated in that session's INIT,
 * which may be shorter.
 */
uint64_t vote_lease_until_ms(const struct agent *a)
{
    uint64_t until = a->verdict.session == a->session.number ? AGENT_NEVER : a->verdict.ride_until_ms;

    until = MIN(until, a->link.state == AGENT_READY ? a->session.heard_until_ms : a->verdict.ride_until_ms);
    return MIN(until, a->verdict.undecided_until_ms);
}

static bool lease_holds(const struct agent *a)
{
    return a->now_ms < vote_lease_until_ms(a);
}

bool vote_rides(const struct agent *a)
{
    return a->link.state != AGENT_READY && a->verdict.vote == WIRE_VOTE_ACK && lease_holds(a);
}

bool vote_resumes(const struct agent *a)
{
    return a->now_ms < a->verdict.ride_until_ms;
}

enum wire_claim vote_claim(const struct agent *a)
{
    bool is_leased = a->verdict.vote == WIRE_VOTE_ACK && lease_holds(a);
    bool may_vote = without_arbiter_may_vote(a) || (is_leased && verdict_is_current(a));

    if (may_vote && without_arbiter_is_half(a) && !a->confirm_off.is_forced && !without_arbiter_must_yield(a))
        return WIRE_CLAIM_SOLE_HOLDER;
    if (may_vote || is_leased || wire_ring_id_equal(a->verdict.acked_ring, a->core.ring))
        return WIRE_CLAIM_LAST_HOLDER;
    return WIRE_CLAIM_NONE;
}

bool vote_can_wait(const struct agent *a)
{
    bool is_complete = a->config.node_count > 1 && a->core.members.count >= a->config.node_count;

    return a->session.group != 0 && vote_resumes(a) && verdict_is_current(a) &&
           (is_complete || a->verdict.vote == WIRE_VOTE_NACK);
}

/*
 * Returns until when votequorum should wait for a verdict on this ring. Meanwhile it shows the answer for the
 * previous ring, so the wait must also end with the lease of the previous verdict.
 */
static uint64_t wait_until_ms(const struct agent *a)
{
    uint64_t until = a->verdict.deadline_ms;

    if (a->verdict.vote == WIRE_VOTE_ACK)
        until = MIN(until, vote_lease_until_ms(a));
    if (a->link.state == AGENT_READY)
        return MIN(until, a->session.heard_until_ms);
    if (a->session.number == 0)
        return MIN(until, a->verdict.first_wait_until_ms);
    return MIN(until, a->verdict.ride_until_ms);
}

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
        return lease_holds(a) ? AGENT_CAST_YES : AGENT_CAST_NO;
    return a->now_ms < wait_until_ms(a) ? AGENT_CAST_NOTHING : AGENT_CAST_NO;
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
            return vote_lease_until_ms(a);
        return MAX(without_arbiter_valid_until_ms(a),
                   verdict_is_current(a) && a->verdict.vote == WIRE_VOTE_ACK ? vote_lease_until_ms(a) : 0);
    case AGENT_CAST_NOTHING:
        return without_arbiter_may_vote(a) ? without_arbiter_valid_until_ms(a) : wait_until_ms(a);
    case AGENT_CAST_NO:
        break;
    }
    /*
     * After a promise, the voter answers each new ring with NO at once: the elected node does not wait for
     * us.
     */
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
    return MAX(a->verdict.vote == WIRE_VOTE_ACK ? vote_lease_until_ms(a) : 0, 1);
}

static void forget_ended_verdict(struct agent *a)
{
    bool undecided;

    if (a->verdict.vote == WIRE_VOTE_UNDEFINED || a->verdict.vote == WIRE_VOTE_NACK || lease_holds(a))
        return;
    /*
     * Drop a silent connection now, even if its timer has not fired yet. If it stayed open, the arbiter would
     * consider its ACK valid, and would never send another.
     */
    if (a->link.state == AGENT_READY && a->verdict.session == a->session.number &&
        a->now_ms >= a->session.heard_until_ms)
        link_drop(a, OBSTACLE_NETWORK, "no answer for %u ms", a->session.lease_ms);
    undecided = a->now_ms >= a->verdict.undecided_until_ms;
    a->verdict.vote = WIRE_VOTE_UNDEFINED;
    a->verdict.undecided_until_ms = AGENT_NEVER;
    a->verdict.ride_until_ms = 0;
    a->verdict.deadline_ms = a->now_ms; /* nothing to wait for: say NO until there is a new verdict */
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

void vote_update(struct agent *a)
{
    enum agent_cast cast;
    uint64_t until;
    bool poll;

    if (a->shutdown.is_done)
        return;
    without_arbiter_update(a);
    forget_ended_verdict(a);
    cast = decide(a);
    if (a->vote.confirm_pending && a->vote.confirm_vote == WIRE_VOTE_NACK && cast != AGENT_CAST_NO)
        a->vote.confirm_pending = false; /* superseded by a newer verdict */
    until = valid_until_ms(a, cast);
    poll = a->cast.must_repeat || cast != a->cast.vote || !wire_ring_id_equal(a->core.ring, a->cast.ring);
    if (!poll && until == a->cast.until_ms && next_ring_until_ms(a) == a->cast.next_ring_until_ms)
        return;
    a->cast.must_repeat = false;
    a->cast.vote = cast;
    a->cast.ring = a->core.ring;
    a->cast.until_ms = until;
    a->cast.next_ring_until_ms = next_ring_until_ms(a);
    a->cast.sequence++;
    if (poll)
        a->cast.polled_sequence = a->cast.sequence;
    agent_act_cast(a, poll);
}

/* Stops extending the lease if the arbiter has announced a new decision, which may go against this node. */
static void on_undecided(struct agent *a, enum wire_vote vote)
{
    bool waits = vote == WIRE_VOTE_ASK_LATER || vote == WIRE_VOTE_WAIT_FOR_REPLY;

    if (waits && a->verdict.vote == WIRE_VOTE_ACK && verdict_is_current(a))
        a->verdict.undecided_until_ms = vote_lease_until_ms(a);
}

void vote_on_verdict(struct agent *a, enum wire_vote vote, struct wire_ring_id ring, struct wire_bytes reason)
{
    bool decided = vote == WIRE_VOTE_ACK || vote == WIRE_VOTE_NACK;

    /* Ignore a vote for an earlier ring. Votequorum accepts only a vote that names the present ring. */
    if (!wire_ring_id_equal(ring, a->core.ring))
        return;
    if (reason.size > 0)
        printable_text(reason.data, reason.size, a->verdict.reason,
                       sizeof(a->verdict.reason)); /* untrusted text */
    if (!decided) {
        on_undecided(a, vote);
        return;
    }
    a->verdict.undecided_until_ms = AGENT_NEVER;
    if (a->verdict.vote != vote || !wire_ring_id_equal(a->verdict.ring, ring))
        agent_act_note(a, LOG_NOTICE, "%s for ring %x.%llx%s%s", wire_vote_name(vote), ring.node_id,
                       (unsigned long long)ring.seq, a->verdict.reason[0] != '\0' ? ": " : "",
                       a->verdict.reason);
    confirm_off_expire(a, "the arbiter has decided");
    if (vote == WIRE_VOTE_ACK)
        a->without_arbiter.peer_notices_ms = 0; /* the arbiter has waited for the other node */
    a->verdict.vote = vote;
    a->verdict.ring = ring;
    a->verdict.acked_ring = vote == WIRE_VOTE_ACK ? ring : (struct wire_ring_id){0};
    a->verdict.session = a->session.number;
    a->verdict.group = a->session.group;
    a->verdict.host = a->rounds.host;
}

/*
 * Ends the wait for a verdict on the present ring, so that NO is cast. This is needed, for example, before
 * confirming a NACK for an earlier ring: the arbiter takes that confirmation as the end of the vote, but a
 * waiting votequorum would still show the earlier ring's quorum.
 */
static void end_wait(struct agent *a)
{
    if (!verdict_is_current(a))
        a->verdict.deadline_ms = MIN(a->verdict.deadline_ms, a->now_ms);
}

void vote_on_info(struct agent *a, const struct wire_message *message)
{
    const struct wire_vote_message *vote = &message->u.vote;

    vote_on_verdict(a, vote->vote, vote->ring_id, vote->reason);
    extended_on_info(a, message);
    if (vote->vote == WIRE_VOTE_NACK)
        end_wait(a);
    a->cast.must_repeat = true;
    a->vote.confirm_pending = true;
    a->vote.confirm_vote = vote->vote;
    a->vote.confirm_seq = message->seq;
    /* This comes last, because it may find the lease expired, end the session and cancel the confirmation. */
    vote_update(a);
}

void vote_on_ring(struct agent *a)
{
    bool is_minority =
        a->config.algorithm == WIRE_ALGORITHM_FFSPLIT && 2 * a->core.members.count < a->config.node_count;

    a->verdict.deadline_ms = a->now_ms + a->config.timing.verdict_timeout_ms;
    a->verdict.reason[0] = '\0';
    /*
     * Cast NO at once in the cases where the arbiter would not wait for this node before it gives a rival the
     * vote: the node holds no vote, or it is in a minority under ffsplit.
     *
     * A waiting votequorum keeps showing its previous answer. That may be "quorate" even without a vote, if
     * the previous ring needed none, or never finished its own wait.
     */
    if ((a->core.in_sync || a->core.quorate) &&
        (a->cast.vote == AGENT_CAST_NO || a->verdict.vote != WIRE_VOTE_ACK || is_minority))
        end_wait(a);
    if (!a->vote.confirm_pending)
        return;
    /*
     * If a NACK is still to be confirmed, cast NO for the new ring. Votequorum no longer accepts a NO for the
     * previous ring, so only this withdraws the vote.
     */
    if (a->vote.confirm_vote == WIRE_VOTE_NACK)
        end_wait(a);
    else
        a->vote.confirm_pending = false;
}

/*
 * Stops the agent. It shuts down cleanly only if the vote is `withdrawn`, since the arbiter relies on that.
 */
static void stop(struct agent *a, bool withdrawn)
{
    a->shutdown.is_pending = false;
    a->shutdown.is_done = true;
    link_leave(a, withdrawn);
    agent_act_stop(a);
}

bool vote_is_carried_out(const struct agent *a)
{
    return a->cast.done_sequence >= a->cast.polled_sequence;
}

void vote_on_cast_done(struct agent *a, uint64_t sequence)
{
    if (sequence > a->cast.done_sequence)
        a->cast.done_sequence = sequence;
    if (!vote_is_carried_out(a))
        return;
    if (a->vote.confirm_pending && a->link.state == AGENT_READY) {
        a->vote.confirm_pending = false;
        a->message.type = WIRE_VOTE_INFO_REPLY;
        a->message.present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER);
        a->message.seq = a->vote.confirm_seq;
        agent_act_send(a, &a->message);
    }
    if (a->link.state == AGENT_INIT && a->vote.init_pending && !a->shutdown.has_begun)
        conversation_send_init(a);
}

void vote_finish_stop(struct agent *a)
{
    if (a->shutdown.is_pending && vote_is_carried_out(a) && !election_is_handing_over(a) &&
        !store_is_behind(a))
        stop(a, true);
}

void vote_begin_stop(struct agent *a)
{
    a->shutdown.has_begun = true;
    if (!a->core.has_ring) {
        stop(a, true);
        return;
    }
    a->cast.must_repeat = true;
    vote_update(a);
    a->shutdown.is_pending = true;
    a->shutdown.until_ms = a->now_ms + (election_is_handing_over(a) ? HAND_OVER_MS : STOP_TIMEOUT_MS);
}

void vote_on_core_lost(struct agent *a)
{
    confirm_off_expire(a, "corosync has stopped");
    a->verdict.vote = WIRE_VOTE_UNDEFINED;
    a->verdict.undecided_until_ms = AGENT_NEVER;
    a->verdict.ride_until_ms = 0;
    if (a->shutdown.is_pending)
        stop(a, false);
}

void vote_on_time(struct agent *a)
{
    if (!a->shutdown.is_pending || a->now_ms < a->shutdown.until_ms)
        return;
    if (election_is_handing_over(a))
        agent_act_note(a, LOG_WARNING,
                       "the other node was not elected in time; it may lose quorum when this node leaves");
    stop(a, vote_is_carried_out(a));
}

void vote_on_session_end(struct agent *a)
{
    confirm_off_on_session_end(a);
    a->vote.confirm_pending = false;
    if (a->verdict.session != a->session.number) {
        /* This session brought no verdict, so it can only shorten the earlier verdict's lease. */
        a->verdict.ride_until_ms = MIN(a->verdict.ride_until_ms, a->session.heard_until_ms);
        return;
    }
    a->verdict.ride_until_ms =
        a->session.ours ? MIN(a->session.heard_until_ms, a->verdict.undecided_until_ms) : 0;
    if (!a->session.ours && a->verdict.vote == WIRE_VOTE_ACK)
        a->verdict.vote = WIRE_VOTE_UNDEFINED;
}

void vote_on_introduction(struct agent *a)
{
    if (a->session.number == 0 || a->verdict.host == a->rounds.host || a->verdict.group != 0)
        return;
    if (a->verdict.vote == WIRE_VOTE_ACK) {
        a->verdict.vote = WIRE_VOTE_UNDEFINED;
        a->verdict.undecided_until_ms = AGENT_NEVER;
        a->verdict.ride_until_ms = 0;
        a->verdict.deadline_ms = a->now_ms;
    }
    vote_update(a);
    a->vote.init_pending = !vote_is_carried_out(a);
}

bool vote_is_foreign(const struct agent *a, uint64_t group)
{
    return a->verdict.group != 0 && a->verdict.group != group &&
           (a->verdict.vote == WIRE_VOTE_ACK || !vote_is_carried_out(a));
}

uint64_t vote_deadline_ms(const struct agent *a)
{
    uint64_t at = a->shutdown.is_pending ? a->shutdown.until_ms : AGENT_NEVER;

    if (a->verdict.vote == WIRE_VOTE_ACK)
        at = MIN(at, vote_lease_until_ms(a));
    if (a->cast.vote == AGENT_CAST_NOTHING && a->core.has_ring && !without_arbiter_may_vote(a))
        at = MIN(at, wait_until_ms(a));
    return MIN(at, without_arbiter_deadline_ms(a));
}

static void explain_absence(const struct agent *a, char *text, size_t size)
{
    const char *open = a->problem.text[0] != '\0' ? " (" : "";
    const char *close = a->problem.text[0] != '\0' ? ")" : "";
    const char *state = a->problem.is_refusal ? "refuses this node" : "cannot be reached";

    if (a->cast.vote == AGENT_CAST_YES)
        snprintf(text, size, "Yes, for another %llu ms: the arbiter %s%s%s%s, its grant still holds",
                 (unsigned long long)(a->cast.until_ms - a->now_ms), state, open, a->problem.text, close);
    else
        snprintf(text, size, "No: %s%s%s%s",
                 a->problem.is_refusal ? "the arbiter refuses this node" : "no arbiter can be reached", open,
                 a->problem.text, close);
}

static void explain_extended(const struct agent *a, char *text, size_t size)
{
    char length[WIRE_DURATION_TEXT_SIZE];
    const char *state = a->problem.is_refusal ? "refuses this node" : "cannot be reached";

    wire_duration_text(extended_left_s(a), length);
    if (a->link.state == AGENT_READY)
        snprintf(text, size,
                 "Yes: the arbiter granted it, and the extended lease holds %s if the arbiter fails", length);
    else
        snprintf(text, size, "Yes: the arbiter %s, but the extended lease holds %s (%.384s)", state, length,
                 a->problem.text[0] != '\0' ? a->problem.text : "reconnecting");
}

static void explain_refusal(const struct agent *a, const char *reason, char *text, size_t size)
{
    if (a->extended.waits_for != 0 && a->extended.waits_until_ms != AGENT_NEVER &&
        a->extended.waits_until_ms > a->now_ms)
        snprintf(text, size, "No, for at most another %llu s: %.440s",
                 (unsigned long long)((a->extended.waits_until_ms - a->now_ms) / 1000), reason);
    else if (a->extended.waits_for != 0)
        snprintf(text, size, "No: %s", reason);
    else
        snprintf(text, size, "No: the arbiter refused it (%s)", reason);
}

void vote_explain(const struct agent *a, char *text, size_t size)
{
    const char *reason = a->verdict.reason[0] != '\0' ? a->verdict.reason : "no reason given";

    if (!a->core.has_ring)
        snprintf(text, size, "No: corosync has not formed a ring yet");
    else if (election_has_promised(a))
        election_explain_promise(a, text, size);
    else if (a->cast.vote == AGENT_CAST_NOTHING && without_arbiter_may_vote(a))
        snprintf(text, size, "No, not yet: the other node may not have noticed that the ring has changed");
    else if (a->cast.vote == AGENT_CAST_YES && a->confirm_off.is_forced)
        snprintf(text, size, "Yes: an administrator has forced it without the arbiter");
    else if (a->cast.vote == AGENT_CAST_YES && a->election.is_elected)
        snprintf(text, size, "Yes: this node was elected to continue without the arbiter");
    else if (a->cast.vote == AGENT_CAST_YES && a->extended.seconds > 0)
        explain_extended(a, text, size);
    else if (a->cast.vote == AGENT_CAST_YES && a->link.state != AGENT_READY)
        explain_absence(a, text, size);
    else if (a->cast.vote == AGENT_CAST_YES)
        snprintf(text, size, "Yes: the arbiter granted it (%s)", reason);
    else if (a->core.hung)
        snprintf(
            text, size,
            "No: corosync does not answer; the device stays disconnected from the arbiter until it does");
    else if (verdict_is_current(a) && a->verdict.vote == WIRE_VOTE_NACK)
        explain_refusal(a, reason, text, size);
    else if (a->link.state == AGENT_READY)
        snprintf(text, size, "No: the arbiter has not decided yet (%s)", reason);
    else
        explain_absence(a, text, size);
}
