/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps the arbiter's latest verdict, and knows two times: when the lease of that verdict ends, and until
 * when votequorum may wait for a verdict on a new ring. vote.c turns them into what is cast.
 */
#include "qdevice/logic/agent/rights/verdict.h"

#include <sys/param.h>

#include "common/base/cause.h"
#include "common/base/printable.h"
#include "qdevice/logic/agent/base/act.h"

/* ---- the lease ---- */

bool verdict_is_current(const struct agent *a)
{
    return a->verdict.vote != WIRE_VOTE_UNDEFINED && wire_ring_id_equal(a->verdict.ring, a->core.ring);
}

/*
 * A refused node that has become the winner keeps its NACK until the ACK can be sent. Meanwhile, the arbiter
 * explains what it waits for, and names no rule. The waits for an absent node are themselves refusals.
 */
bool verdict_is_refusal(const struct agent *a)
{
    enum cause_wait wait = a->verdict.reason[0] != '\0' ? cause_read(a->verdict.cause).wait : WAIT_NONE;

    if (!verdict_is_current(a) || a->verdict.vote != WIRE_VOTE_NACK)
        return false;
    return wait == WAIT_NONE || wait == WAIT_EXTENDED_LEASE || wait == WAIT_NO_RECORD || wait == WAIT_STALE;
}

/*
 * Returns when the lease of the last verdict ends.
 *
 * In the session that brought the verdict, every answer extends the lease. Answers in a later session do not,
 * because the arbiter may already have let the old lease expire and granted the vote elsewhere. But silence
 * in a later session does end the lease. The arbiter now goes by the length stated in that session's INIT,
 * which may be shorter.
 */
uint64_t verdict_lease_until_ms(const struct agent *a)
{
    uint64_t until = a->verdict.session == a->session.number ? AGENT_NEVER : a->verdict.ride_until_ms;

    until = MIN(until, a->link.state == AGENT_READY ? a->session.heard_until_ms : a->verdict.ride_until_ms);
    return MIN(until, a->verdict.undecided_until_ms);
}

uint64_t verdict_ack_until_ms(const struct agent *a)
{
    return a->verdict.vote == WIRE_VOTE_ACK ? verdict_lease_until_ms(a) : 0;
}

bool verdict_ack_holds(const struct agent *a)
{
    return a->now_ms < verdict_ack_until_ms(a);
}

bool verdict_rides(const struct agent *a)
{
    return a->link.state != AGENT_READY && verdict_ack_holds(a);
}

bool verdict_resumes(const struct agent *a)
{
    return a->now_ms < a->verdict.ride_until_ms;
}

/* ---- the wait for a verdict ---- */

/*
 * Returns until when votequorum should wait. Meanwhile it shows the answer for the previous ring, so the wait
 * must also end with the lease of the previous verdict.
 */
uint64_t verdict_wait_until_ms(const struct agent *a)
{
    uint64_t until = a->verdict.deadline_ms;

    if (a->verdict.vote == WIRE_VOTE_ACK)
        until = MIN(until, verdict_lease_until_ms(a));
    if (a->link.state == AGENT_READY)
        return MIN(until, a->session.heard_until_ms);
    if (a->session.number == 0)
        return MIN(until, a->verdict.first_wait_until_ms);
    return MIN(until, a->verdict.ride_until_ms);
}

void verdict_end_wait(struct agent *a)
{
    a->verdict.deadline_ms = MIN(a->verdict.deadline_ms, a->now_ms);
}

void verdict_on_ring(struct agent *a)
{
    a->verdict.deadline_ms = a->now_ms + a->config.timing.verdict_timeout_ms;
    a->verdict.reason[0] = '\0';
}

void verdict_begin_first_wait(struct agent *a)
{
    a->verdict.first_wait_until_ms = AGENT_NEVER;
}

void verdict_limit_first_wait(struct agent *a, uint64_t until_ms)
{
    a->verdict.first_wait_until_ms = MIN(a->verdict.first_wait_until_ms, until_ms);
}

/* ---- how a verdict begins and ends ---- */

/* Keeps the arbiter's explanation, if the message has one. Its text is untrusted. */
static void take_explanation(struct agent *a, const struct wire_message *message)
{
    struct wire_bytes reason = message->u.vote.reason;

    if (reason.size == 0)
        return;
    printable_text(reason.data, reason.size, a->verdict.reason, sizeof(a->verdict.reason));
    printable_text(message->fields.data, message->fields.size, a->verdict.cause, sizeof(a->verdict.cause));
    a->verdict.cause_ms = a->now_ms;
}

/* Stops extending the lease if the arbiter has announced a new decision, which may go against this node. */
static void on_undecided(struct agent *a, enum wire_vote vote)
{
    bool waits = vote == WIRE_VOTE_ASK_LATER || vote == WIRE_VOTE_WAIT_FOR_REPLY;

    if (waits && a->verdict.vote == WIRE_VOTE_ACK && verdict_is_current(a))
        a->verdict.undecided_until_ms = verdict_lease_until_ms(a);
}

bool verdict_on_message(struct agent *a, const struct wire_message *message)
{
    enum wire_vote vote = message->u.vote.vote;
    struct wire_ring_id ring = message->u.vote.ring_id;

    /* Ignore a vote for an earlier ring. Votequorum accepts only a vote that names the present ring. */
    if (!wire_ring_id_equal(ring, a->core.ring))
        return false;
    take_explanation(a, message);
    if (vote != WIRE_VOTE_ACK && vote != WIRE_VOTE_NACK) {
        on_undecided(a, vote);
        return false;
    }
    a->verdict.undecided_until_ms = AGENT_NEVER;
    if (a->verdict.vote != vote || !wire_ring_id_equal(a->verdict.ring, ring))
        agent_act_note(a, LOG_NOTICE, "%s for ring %x.%llx%s%s", wire_vote_name(vote), ring.node_id,
                       (unsigned long long)ring.seq, a->verdict.reason[0] != '\0' ? ": " : "",
                       a->verdict.reason);
    a->verdict.vote = vote;
    a->verdict.ring = ring;
    a->verdict.acked_ring = vote == WIRE_VOTE_ACK ? ring : (struct wire_ring_id){0};
    a->verdict.session = a->session.number;
    a->verdict.group = a->session.group;
    a->verdict.host = a->rounds.host;
    return true;
}

void verdict_forget(struct agent *a)
{
    a->verdict.vote = WIRE_VOTE_UNDEFINED;
    a->verdict.undecided_until_ms = AGENT_NEVER;
    a->verdict.ride_until_ms = 0;
    verdict_end_wait(a);
}

void verdict_on_session_begin(struct agent *a)
{
    a->verdict.reason[0] = '\0';
}

void verdict_on_session_end(struct agent *a)
{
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

void verdict_on_new_hosts(struct agent *a)
{
    a->verdict.host = AGENT_HOSTS_MAX; /* the index referred to the old list */
}
