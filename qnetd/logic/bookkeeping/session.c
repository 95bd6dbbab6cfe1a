/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps the table of sessions, one for each connection, and closes those that time out. A session times out
 * if it sends no INIT, falls silent, or does not confirm a NACK (docs/spec/qnet-protocol.md sections 9, 10).
 */
#include "qnetd/logic/bookkeeping/session.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/alloc.h"
#include "qnetd/logic/bookkeeping/applicants.h"
#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/logic/lease.h"

static uint32_t slot_of(uint64_t conn)
{
    return (uint32_t)conn;
}

struct session *session_find(const struct arbiter *a, uint64_t conn)
{
    struct session *session = slot_of(conn) < a->session_capacity ? a->sessions[slot_of(conn)] : NULL;

    return session != NULL && session->conn == conn ? session : NULL;
}

/* ---- deadlines ---- */

/*
 * Thousands of unauthenticated connections can time out at once. They are closed in batches, with pauses in
 * between, so that votes are not delayed.
 */
#define EXPIRY_BATCH 32
#define EXPIRY_PAUSE_MS 10

/*
 * Returns how long a member may be silent before it is disconnected. For our device, that is normally no
 * longer than its lease. The device has stopped casting the vote by then, and a longer wait would only delay
 * the other nodes.
 */
static uint64_t silence_limit_ms(const struct arbiter *a, const struct member *member)
{
    uint64_t limit = (uint64_t)member->heartbeat_ms * a->settings.dpd_coefficient_permille / 1000;
    uint64_t bound = lease_bound_ms(member, &a->settings);
    bool bound_tells = a->settings.strict && member->is_our_device && bound > member->heartbeat_ms;

    return bound_tells && bound < limit ? bound : limit;
}

static uint64_t deadline_of(const struct arbiter *a, const struct session *session)
{
    const struct member *member = session->member;
    uint64_t at = ARBITER_NEVER;
    uint64_t confirmation;

    if (a->settings.dpd_enabled)
        at = member->heard_ms + silence_limit_ms(a, member);
    confirmation = member_confirmation_deadline_ms(member);
    return MIN(confirmation, at);
}

/*
 * Each message postpones the session's real deadline, but this function only ever moves the heap entry to an
 * earlier time. If the entry fires too early, session_on_deadline() sets it again. So an ordinary message
 * needs no heap operation.
 */
void session_schedule(struct arbiter *a, struct session *session)
{
    uint64_t at = deadline_of(a, session);

    if (session->deadline.index == 0 || at < session->deadline.at_ms)
        deadline_set(&a->deadlines, &session->deadline, at);
}

void session_on_deadline(struct arbiter *a, struct session *session)
{
    uint64_t at = deadline_of(a, session);

    if (at > a->now_ms) {
        deadline_set(&a->deadlines, &session->deadline, at);
        return;
    }
    deadline_clear(&a->deadlines, &session->deadline);
    if (member_confirmation_deadline_ms(session->member) <= a->now_ms)
        emit_close(a, session, "NACK not confirmed within %u ms", session->member->heartbeat_ms);
    else
        emit_close(a, session, "silent for %llu ms",
                   (unsigned long long)(a->now_ms - session->member->heard_ms));
}

uint64_t session_init_deadline_ms(const struct arbiter *a)
{
    uint64_t at;

    if (a->oldest_uninitialised == NULL)
        return ARBITER_NEVER;
    at = a->oldest_uninitialised->connected_ms + a->settings.init_timeout_ms;
    return at > a->next_expiry_ms ? at : a->next_expiry_ms;
}

void session_expire_uninitialised(struct arbiter *a)
{
    struct session *session = a->oldest_uninitialised;

    if (a->now_ms < session_init_deadline_ms(a))
        return;
    for (unsigned count = 0;
         session != NULL && session->connected_ms + a->settings.init_timeout_ms <= a->now_ms;
         session = session->younger) {
        if (count++ == EXPIRY_BATCH) {
            a->next_expiry_ms = a->now_ms + EXPIRY_PAUSE_MS;
            return;
        }
        emit_close(a, session, "no INIT within %u ms", a->settings.init_timeout_ms);
    }
}

/* ---- begin and end ---- */

static void make_slot(struct arbiter *a, uint32_t slot)
{
    size_t capacity = a->session_capacity > 0 ? a->session_capacity : 64;
    struct session **sessions;

    while (capacity <= slot)
        capacity *= 2;
    if (capacity == a->session_capacity)
        return;
    sessions = q_realloc(a->sessions, capacity * sizeof(struct session *));
    memset(sessions + a->session_capacity, 0, (capacity - a->session_capacity) * sizeof(struct session *));
    a->sessions = sessions;
    a->session_capacity = capacity;
}

static void join_uninitialised(struct arbiter *a, struct session *session)
{
    session->older = a->youngest_uninitialised;
    if (session->older != NULL)
        session->older->younger = session;
    else
        a->oldest_uninitialised = session;
    a->youngest_uninitialised = session;
    a->uninitialised_count[session->origin % ORIGIN_BUCKETS]++;
}

void session_leave_uninitialised(struct arbiter *a, struct session *session)
{
    if (session->older != NULL)
        session->older->younger = session->younger;
    else
        a->oldest_uninitialised = session->younger;
    if (session->younger != NULL)
        session->younger->older = session->older;
    else
        a->youngest_uninitialised = session->older;
    session->older = NULL;
    session->younger = NULL;
    a->uninitialised_count[session->origin % ORIGIN_BUCKETS]--;
    applicants_remove(a, session);
}

/*
 * Chooses the connection to close when there are too many. Normally that is the oldest one without INIT, so
 * that idle clients cannot keep members out. But it is the new connection if its address has more waiting
 * connections, so that a flood cannot push out a node that is joining.
 */
static struct session *least_wanted(const struct arbiter *a, struct session *newest)
{
    struct session *oldest = a->oldest_uninitialised;

    return a->uninitialised_count[newest->origin % ORIGIN_BUCKETS] >
                   a->uninitialised_count[oldest->origin % ORIGIN_BUCKETS]
               ? newest
               : oldest;
}

void session_open(struct arbiter *a, const struct arbiter_event *event)
{
    uint64_t conn = event->conn;
    struct session *session;

    make_slot(a, slot_of(conn));
    q_require_memory(deadline_heap_reserve(&a->deadlines, a->client_count + a->cluster_total + 1u) == Q_OK);
    /* The shell reports the end of a connection before it reuses the slot. */
    assert(a->sessions[slot_of(conn)] == NULL);
    session = q_calloc(1, sizeof(*session));
    session->conn = conn;
    session->state = SESSION_CONNECTED;
    snprintf(session->peer, sizeof(session->peer), "%s", event->u.connected.peer);
    session->origin = event->u.connected.origin;
    session->connected_ms = a->now_ms;
    deadline_init(&session->deadline, DEADLINE_SESSION);
    a->sessions[slot_of(conn)] = session;
    a->client_count++;
    join_uninitialised(a, session);
    if (a->settings.clients_max != 0 && a->client_count > a->settings.clients_max)
        emit_close(a, least_wanted(a, session), "more than %u clients (-m)", a->settings.clients_max);
}

void session_unregister(struct arbiter *a, struct session *session)
{
    deadline_clear(&a->deadlines, &session->deadline);
    a->sessions[slot_of(session->conn)] = NULL;
    a->client_count--;
}

void session_free(struct session *session)
{
    free(session->held);
    free(session->name);
    free(session);
}
