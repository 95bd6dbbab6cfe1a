/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The protocol of one connection: which messages are allowed in which state (see the table in arbiter.h), the
 * TLS policy, the check of the client's certificate, and timeouts. See docs/spec/qnet-protocol.md sections
 * 5.3, 6, 9, 10, and defects P3, P4, P9, P10 and P12.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/alloc.h"
#include "common/base/cert_names.h"
#include "common/base/hash.h"
#include "qnetd/logic/lease.h"
#include "qnetd/logic/machine.h"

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
    bool bound_tells = a->settings.strict && member->has_lease && bound > member->heartbeat_ms;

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
    init_remove_applicant(a, session);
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

static void leave_cluster(struct arbiter *a, struct session *session, enum arbiter_disconnect how)
{
    struct cluster *cluster = session->cluster;

    emit_cluster_note(a, LOG_INFO, cluster, session->member->node_id, "disconnected%s",
                      how == ARBITER_GONE_CLOSE_NOTIFY ? " with a clean shutdown" : "");
    session->cluster = NULL;
    delivery_on_departure(a, cluster, session->member, how);
    session->member = NULL;
    delivery_evaluate(a, cluster);
    registry_collect(a, cluster);
}

void session_end(struct arbiter *a, struct session *session, enum arbiter_disconnect how)
{
    deadline_clear(&a->deadlines, &session->deadline);
    a->sessions[slot_of(session->conn)] = NULL;
    a->client_count--;
    if (session->state == SESSION_READY)
        leave_cluster(a, session, how);
    else
        session_leave_uninitialised(a, session);
    free(session->held);
    free(session->name);
    free(session);
}

void session_replace(struct arbiter *a, struct session *session, const char *why)
{
    if (session->doomed)
        return;
    emit_close(a, session, "node %u %s", session->member->node_id, why);
    /* End the session now instead of after the step, because the new connection needs its node ID. */
    a->doomed = session->next_doomed;
    session_end(a, session, ARBITER_GONE_SEND_FAILED);
}

/* ---- messages ---- */

/*
 * Adds a field that tells independent arbiters apart. All arbiters with etcd send the same value, because a
 * standby does not know the ID of its group.
 */
static void identify(const struct arbiter *a, char line[FIELDS_SIZE])
{
    if (a->settings.shared)
        fields_add(line, "arbiter=shared");
    else
        fields_add(line, "arbiter=%x",
                   (uint32_t)hash_bytes(HASH_START, &a->settings.seed, sizeof(a->settings.seed)));
}

static void on_preinit(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    struct wire_bytes name = message->u.preinit.cluster_name;
    struct wire_message *reply = &a->reply;
    char line[FIELDS_SIZE] = "";

    if (session->state != SESSION_CONNECTED) {
        emit_error(a, session, WIRE_ERROR_UNEXPECTED_MESSAGE, message);
        return;
    }
    if (!wire_has_required(message)) {
        emit_error(a, session, WIRE_ERROR_MISSING_OPTION, message);
        return;
    }
    if (name.size > CLUSTER_NAME_SIZE_MAX) {
        emit_close(a, session, "a cluster name of %zu bytes (%u allowed)", name.size, CLUSTER_NAME_SIZE_MAX);
        return;
    }
    session->name = malloc(name.size > 0 ? name.size : 1);
    if (session->name == NULL) {
        emit_close(a, session, "out of memory");
        return;
    }
    if (name.size > 0)
        memcpy(session->name, name.data, name.size);
    session->name_size = name.size;
    session->state = SESSION_PREINITED;
    reply->type = WIRE_PREINIT_REPLY;
    reply->present = (message->present & WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER)) |
                     WIRE_HAS(WIRE_TLV_TLS_SUPPORTED) | WIRE_HAS(WIRE_TLV_TLS_CLIENT_CERT_REQUIRED);
    reply->seq = message->seq;
    reply->u.preinit_reply.tls_supported = a->settings.tls;
    reply->u.preinit_reply.tls_client_cert_required = a->settings.client_cert_required;
    if ((message->present & WIRE_HAS_FIELDS) != 0)
        identify(a, line);
    wire_set_fields(reply, line);
    emit_message(a, session, reply);
}

static void on_starttls(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    if (session->state == SESSION_CONNECTED) {
        emit_error(a, session, WIRE_ERROR_PREINIT_REQUIRED, message);
        return;
    }
    if (session->state == SESSION_READY || session->secured) {
        emit_error(a, session, WIRE_ERROR_UNEXPECTED_MESSAGE, message);
        return;
    }
    if (a->settings.tls == WIRE_TLS_UNSUPPORTED) {
        emit_close(a, session, "STARTTLS, but TLS is off (-s off)");
        return;
    }
    session->state = SESSION_SECURING;
    emit_start_tls(a, session);
}

void session_on_tls(struct arbiter *a, struct session *session, const struct arbiter_event *event)
{
    const char *const *names = event->u.tls.names;
    size_t count = event->u.tls.name_count;
    const char *holder = count > 0 ? names[0] : "nobody";
    enum cert_names_match match;

    if (session->state != SESSION_SECURING)
        return;
    session->state = SESSION_PREINITED;
    session->secured = true;
    if (!a->settings.client_cert_required)
        return;
    match = cert_names_match(names, count, session->name, session->name_size);
    session->cert_verified = match == CERT_NAMES_EXACT;
    if (session->cert_verified) {
        session->identity = event->u.tls.cluster;
        init_add_applicant(a, session);
        return;
    }
    emit_close(
        a, session,
        "the client's certificate is for \"%s\", but the client says it belongs to another cluster%s", holder,
        match == CERT_NAMES_SAME
            ? ": make a certificate for totem.cluster_name exactly as it is spelled, with that name first"
            : "");
}

static void dispatch_ready(struct arbiter *a, struct session *session, const struct arbiter_event *event)
{
    const struct wire_message *message = event->u.message.message;

    switch (message->type) {
    case WIRE_ECHO_REQUEST:
        emit_echo(a, session, event->u.message.raw);
        return;
    case WIRE_SET_OPTION:
        report_on_set_option(a, session, message);
        return;
    case WIRE_NODE_LIST:
        report_on_node_list(a, session, message);
        return;
    case WIRE_ASK_FOR_VOTE:
        report_on_ask(a, session, message);
        return;
    case WIRE_VOTE_INFO_REPLY:
        delivery_on_confirmation(a, session, message->seq);
        return;
    case WIRE_HEURISTICS_CHANGE:
        report_on_heuristics(a, session, message);
        return;
    case WIRE_PREINIT:
    case WIRE_PREINIT_REPLY:
    case WIRE_STARTTLS:
    case WIRE_INIT:
    case WIRE_INIT_REPLY:
    case WIRE_SERVER_ERROR:
    case WIRE_SET_OPTION_REPLY:
    case WIRE_ECHO_REPLY:
    case WIRE_NODE_LIST_REPLY:
    case WIRE_ASK_FOR_VOTE_REPLY:
    case WIRE_VOTE_INFO:
    case WIRE_HEURISTICS_CHANGE_REPLY:
        return; /* session_on_message() has handled these types */
    }
}

/*
 * Closes the session, and returns true, if its handshake is under way. Between STARTTLS and the end of the
 * handshake, plain text is refused: anyone could have sent it.
 */
static bool is_plain_text_behind_starttls(struct arbiter *a, struct session *session)
{
    if (session->state != SESSION_SECURING)
        return false;
    emit_close(a, session, "a plain-text message after STARTTLS");
    return true;
}

static void refuse_without_tls(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    if (message->type == WIRE_INIT)
        emit_session_note(a, LOG_WARNING, session,
                          "refused, because it did not start TLS, which this arbiter requires (-s req)");
    emit_error(a, session, WIRE_ERROR_TLS_REQUIRED, message);
}

void session_on_message(struct arbiter *a, struct session *session, const struct arbiter_event *event)
{
    const struct wire_message *message = event->u.message.message;

    if (is_plain_text_behind_starttls(a, session))
        return;
    if (session->held != NULL) {
        emit_close(a, session, "%s before INIT was answered", wire_type_name(message->type));
        return;
    }
    if (session->member != NULL &&
        (arrival_on_message(session->member, a->now_ms) || stale_is_due(session->cluster, session->member)))
        delivery_evaluate(a, session->cluster);
    if (wire_type_is_server_only(message->type))
        emit_error(a, session, WIRE_ERROR_UNEXPECTED_MESSAGE, message);
    else if (message->type == WIRE_PREINIT)
        on_preinit(a, session, message);
    else if (message->type == WIRE_STARTTLS)
        on_starttls(a, session, message);
    else if (a->settings.tls == WIRE_TLS_REQUIRED && !session->secured)
        refuse_without_tls(a, session, message);
    else if (message->type == WIRE_INIT)
        init_on_message(a, session, message);
    else if (session->state != SESSION_READY)
        emit_error(a, session, WIRE_ERROR_INIT_REQUIRED, message);
    else if (!wire_has_required(message))
        emit_error(a, session, WIRE_ERROR_MISSING_OPTION, message);
    else
        dispatch_ready(a, session, event);
}

void session_on_undecodable(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    if (is_plain_text_behind_starttls(a, session))
        return;
    if (session->member != NULL)
        session->member->heard_ms = a->now_ms;
    emit_error(a, session, WIRE_ERROR_DECODING, message);
}

void session_on_skipped(struct arbiter *a, struct session *session, enum wire_error error)
{
    if (is_plain_text_behind_starttls(a, session))
        return;
    emit_error(a, session, error, NULL);
}
