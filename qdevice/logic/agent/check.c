/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Asserts what must be true between any two steps of the agent. The checks read the state directly. They do
 * not call the functions that decide, so that a bug in one of those cannot hide itself.
 */
#include "qdevice/logic/agent/agent.h"

#include <assert.h>
#include <sys/param.h>

#include "qdevice/logic/agent/connection/endpoint.h"
#include "qdevice/logic/agent/state.h"

/* Returns when the arbiter's ACK for the present ring ends at the latest, or 0 if there is none. */
static uint64_t granted_until_ms(const struct agent *a)
{
    const struct verdict_part *verdict = &a->verdict;
    uint64_t until_ms = MIN(a->session.heard_until_ms, verdict->undecided_until_ms);

    if (verdict->vote != WIRE_VOTE_ACK || !wire_ring_id_equal(verdict->ring, a->core.ring))
        return 0;
    if (a->link.state == AGENT_READY && verdict->session == a->session.number)
        return until_ms;
    return MIN(until_ms, verdict->ride_until_ms);
}

/* Checks that a YES has a right behind it, and that the voter would end it when that right ends. */
static void check_yes(const struct agent *a)
{
    uint64_t granted_ms = granted_until_ms(a);

    if (a->election.is_elected || a->confirm_off.is_forced)
        return;
    assert(a->now_ms < granted_ms || a->now_ms < a->extended.until_ms);
    assert(a->cast.until_ms <= MAX(granted_ms, a->extended.until_ms));
}

static void check_cast(const struct agent *a)
{
    const struct cast_part *cast = &a->cast;
    bool must_confirm = a->link.state == AGENT_READY && a->vote.confirm_conn == a->link.conn;

    assert(cast->polled_sequence <= cast->sequence && !cast->must_repeat);
    if (!a->core.has_ring) {
        assert(cast->vote == AGENT_CAST_NOTHING);
        return;
    }
    /* The voter has a command for the present ring, and would not follow it for ever. */
    assert(wire_ring_id_equal(cast->ring, a->core.ring));
    assert(cast->until_ms != AGENT_NEVER);
    if (cast->vote == AGENT_CAST_YES)
        check_yes(a);
    if (a->shutdown.has_begun || a->store.wanted.promise != 0)
        assert(cast->vote == AGENT_CAST_NO);
    /* A confirmation waits only for the voter, and that of a NACK only for a NO. */
    if (must_confirm)
        assert(cast->done_sequence < cast->polled_sequence);
    if (must_confirm && a->vote.confirm_vote == WIRE_VOTE_NACK)
        assert(cast->vote == AGENT_CAST_NO);
}

/* Checks the rights to vote without the arbiter. None of them outlives the core, or goes with a promise. */
static void check_rights(const struct agent *a)
{
    bool has_promised = a->store.wanted.promise != 0;

    if (a->extended.seconds == 0) {
        assert(a->extended.until_ms == 0);
    } else {
        assert(a->core.has_ring && !has_promised);
        assert(2 * a->core.members.count == a->config.node_count);
        assert(a->extended.seconds <= a->config.without_arbiter_s && a->now_ms < a->extended.until_ms);
    }
    if (a->election.is_elected) {
        assert(a->core.has_ring && !has_promised && a->election.proposal != 0);
        assert(a->config.node_count == 2 && a->config.without_arbiter_s == WIRE_FOREVER_S);
    }
    if (a->confirm_off.is_forced)
        assert(a->core.has_ring && !has_promised);
}

static void check_session(const struct agent *a)
{
    const struct session_part *session = &a->session;

    assert(a->core.has_ring && session->number > 0);
    /* The lease is no longer than INIT has told the arbiter, and runs from a time in the past. */
    assert(session->lease_ms <= a->request.stated.lease_ms);
    assert(session->heard_until_ms <= a->now_ms + session->lease_ms);
    /* An ACK comes from this arbiter, or from its etcd group. */
    if (a->verdict.vote == WIRE_VOTE_ACK && a->verdict.group != 0)
        assert(a->verdict.group == session->group);
    else if (a->verdict.vote == WIRE_VOTE_ACK && !a->shutdown.has_begun)
        assert(a->verdict.host == a->rounds.host);
}

static void check_connection(const struct agent *a)
{
    const struct rounds_part *rounds = &a->rounds;
    bool is_connected = a->link.state != AGENT_IDLE;
    bool is_searching = rounds->next_ms != AGENT_NEVER;

    assert(rounds->host < a->config.host_count);
    for (size_t i = 0; i < rounds->attempt_count; i++)
        assert(endpoint_is_known(a, &rounds->attempts[i].to));
    if (is_connected)
        assert(a->link.peer.host == rounds->host);
    if (a->link.state == AGENT_READY)
        check_session(a);
    /* With a ring, the agent never gives up on the arbiter, but it stays away while the core hangs. */
    if (a->core.has_ring && a->core.hung)
        assert(!is_connected && !is_searching);
    else if (a->core.has_ring && !a->shutdown.has_begun)
        assert(is_connected || is_searching);
}

/* Checks that a change which the disk lacks is being written, or will be when a failed write is repeated. */
static void check_store(const struct store_part *store)
{
    if (store->is_writing || store->has_failed)
        return;
    assert(store->on_disk.promise == store->wanted.promise);
    assert(wire_agreement_equal(store->on_disk.agreement, store->wanted.agreement));
}

void agent_check(const struct agent *agent)
{
    const struct agent *a = agent;

    if (a->shutdown.is_done) {
        assert(a->link.state == AGENT_IDLE && a->rounds.attempt_count == 0);
        return;
    }
    check_cast(a);
    check_rights(a);
    check_connection(a);
    check_store(&a->store);
}
