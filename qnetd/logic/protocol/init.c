/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Handles INIT, with which a connection joins a cluster (docs/spec/qnet-protocol.md section 7).
 *
 * No member is changed until all checks have passed, so a refused INIT affects no vote (defect P2). The
 * order of the checks and their error codes match upstream's arbiter, including two late checks whose errors
 * override earlier ones.
 */
#include "qnetd/logic/protocol/init.h"

#include <stdlib.h>
#include <string.h>

#include "qnetd/logic/bookkeeping/applicants.h"
#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/bookkeeping/registry.h"
#include "qnetd/logic/bookkeeping/session.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/logic/decision/delivery.h"
#include "qnetd/logic/lease.h"
#include "qnetd/logic/protocol/copies.h"
#include "qnetd/logic/protocol/departure.h"
#include "qnetd/logic/rules/agreement.h"
#include "qnetd/logic/rules/arrival.h"
#include "qnetd/logic/rules/extended.h"

static enum wire_error check_message(const struct arbiter *a, const struct session *session,
                                     const struct wire_message *message)
{
    const struct wire_init *init = &message->u.init;
    enum wire_error error =
        session->state == SESSION_CONNECTED ? WIRE_ERROR_PREINIT_REQUIRED : WIRE_ERROR_NONE;

    if (error == WIRE_ERROR_NONE &&
        (!wire_has(message, WIRE_TLV_NODE_ID) || !wire_has(message, WIRE_TLV_RING_ID)))
        error = WIRE_ERROR_MISSING_OPTION;
    if (error == WIRE_ERROR_NONE && !wire_has(message, WIRE_TLV_HEARTBEAT_INTERVAL))
        error = WIRE_ERROR_MISSING_OPTION;
    else if (init->heartbeat_ms < a->settings.heartbeat_ms_min ||
             init->heartbeat_ms > a->settings.heartbeat_ms_max)
        error = WIRE_ERROR_INVALID_HEARTBEAT_INTERVAL;
    if (error == WIRE_ERROR_NONE && !wire_has(message, WIRE_TLV_TIE_BREAKER))
        error = WIRE_ERROR_MISSING_OPTION;
    if (error == WIRE_ERROR_NONE && !wire_has(message, WIRE_TLV_DECISION_ALGORITHM))
        error = WIRE_ERROR_MISSING_OPTION;
    else if (init->algorithm >= WIRE_ALGORITHM_COUNT)
        error = WIRE_ERROR_UNSUPPORTED_ALGORITHM;
    return error;
}

/* Checks an INIT against the connected members: same tie-breaker and algorithm, and another node ID. */
static enum wire_error check_cluster(const struct cluster *cluster, const struct wire_init *init)
{
    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        if (m->conn == 0)
            continue;
        if (!wire_tie_breaker_equal(cluster->tie_breaker, init->tie_breaker))
            return WIRE_ERROR_TIE_BREAKER_DIFFERS;
        if (cluster->algorithm != (enum wire_algorithm)init->algorithm)
            return WIRE_ERROR_ALGORITHM_DIFFERS;
        if (m->node_id == init->node_id)
            return WIRE_ERROR_DUPLICATE_NODE_ID;
    }
    return WIRE_ERROR_NONE;
}

static void note_refusal(struct arbiter *a, struct session *session, const struct wire_init *init,
                         enum wire_error error)
{
    emit_session_note(a, LOG_WARNING, session, "INIT of node %u from %s refused: %s", init->node_id,
                      session->peer, wire_error_text(error));
}

static void reply(struct arbiter *a, struct session *session, const struct wire_message *request,
                  enum wire_error error)
{
    static const uint32_t always =
        WIRE_HAS(WIRE_TLV_REPLY_ERROR_CODE) | WIRE_HAS(WIRE_TLV_SERVER_MAXIMUM_REQUEST_SIZE) |
        WIRE_HAS(WIRE_TLV_SERVER_MAXIMUM_REPLY_SIZE) | WIRE_HAS(WIRE_TLV_SUPPORTED_DECISION_ALGORITHMS);
    static const uint32_t if_asked = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) |
                                     WIRE_HAS(WIRE_TLV_SUPPORTED_MESSAGES) |
                                     WIRE_HAS(WIRE_TLV_SUPPORTED_OPTIONS) | WIRE_HAS_LEASE;
    static const struct wire_bytes all_we_know = {NULL, 1};
    struct wire_message *out = &a->reply;

    out->type = WIRE_INIT_REPLY;
    out->present = always | (request->present & if_asked);
    if (a->group != 0 && wire_is_our_init(request))
        out->present |= WIRE_HAS_GROUP;
    out->seq = request->seq;
    out->u.init_reply.group = a->group;
    out->u.init_reply.error = error;
    out->u.init_reply.maximum_request_size = a->settings.maximum_request_size;
    out->u.init_reply.maximum_reply_size = a->settings.maximum_reply_size;
    out->u.init_reply.lease = lease_honoured(request->u.init.lease, &a->settings);
    out->u.init_reply.supported_messages = all_we_know;
    out->u.init_reply.supported_options = all_we_know;
    out->u.init_reply.supported_algorithms = all_we_know;
    emit_message(a, session, out);
}

static void fill_member(struct arbiter *a, struct session *session, struct member *member,
                        const struct wire_message *message)
{
    const struct wire_init *init = &message->u.init;

    member_forget_connection(member);
    member->conn = session->conn;
    memcpy(member->peer, session->peer, sizeof(member->peer));
    member->tls_active = session->secured;
    member->tls_cert_verified = session->cert_verified;
    member->heartbeat_ms = init->heartbeat_ms;
    member->heartbeat_ms_longest = init->heartbeat_ms;
    member->is_our_device = wire_is_our_init(message);
    member->lease = lease_honoured(init->lease, &a->settings);
    member->instance = init->instance;
    member->heard_ms = a->now_ms;
    member->joined_ms = member->heuristics_since_ms = a->now_ms;
    member->state = member->is_our_device ? init->state : (struct wire_device_state){0};
    arrival_on_join(member, a->now_ms);
    member->reported.keep_active_partition = a->settings.keep_active_partition;
    member->reported.ring = init->ring_id;
}

/*
 * Returns whether the session's cluster name is in use by another cluster.
 *
 * Two clusters of the same name differ in the identities in their certificates. The arbiter serves only one
 * of them at a time, so that their nodes are never counted together. The name is bound to the first identity
 * that joins, for as long as any of that cluster's nodes is connected or may hold a vote. A client without an
 * identity can join either cluster.
 */
static bool is_taken(const struct session *session, const struct cluster *cluster)
{
    return cluster != NULL && cluster_identity_conflict(&cluster->identity, &session->identity);
}

/*
 * Returns the error code to send. Upstream's device gives up on a code that it does not know, so it gets
 * DUPLICATE_NODE_ID in place of NAME_TAKEN. It then keeps retrying until the name is free.
 */
static enum wire_error error_to_tell(const struct wire_message *message, enum wire_error error)
{
    return error == WIRE_ERROR_NAME_TAKEN && !wire_is_our_init(message) ? WIRE_ERROR_DUPLICATE_NODE_ID
                                                                        : error;
}

static void note_taken(struct arbiter *a, struct session *session, const struct cluster *cluster)
{
    char served[CLUSTER_IDENTITY_TEXT_SIZE], shown[CLUSTER_IDENTITY_TEXT_SIZE];

    cluster_identity_text(&cluster->identity, served);
    cluster_identity_text(&session->identity, shown);
    emit_session_note(a, LOG_WARNING, session,
                      "cluster \"%s\" is being served with the identity %.8s, the client's certificate has "
                      "%.8s: these are two clusters of one name. Rename one (totem.cluster_name) and enrol "
                      "its nodes again. If they are the same cluster, run quorate invite "
                      "NAME --identity %.8s here, and quorate enrol on that node",
                      cluster->label, served, shown, served);
}

/*
 * Closes the node's old connection if this INIT comes from the same device process. That process has
 * evidently given up the old connection.
 */
static void replace_former_connection(struct arbiter *a, struct session *session,
                                      const struct wire_message *message)
{
    struct cluster *cluster = registry_find(a, (struct wire_bytes){session->name, session->name_size});
    struct member *member = cluster != NULL ? cluster_find_member(cluster, message->u.init.node_id) : NULL;
    bool same = member != NULL && member->conn != 0 && member->is_our_device && wire_is_our_init(message) &&
                member->instance == message->u.init.instance;

    if (same)
        departure_replace_session(a, session_find(a, member->conn), "has reconnected");
}

/*
 * Returns whether the cluster has no room for this node. Expiring grants count too, or one client could
 * create any number of them. A node that is already known keeps its place.
 */
static bool is_full(const struct arbiter *a, struct cluster *cluster, uint32_t node_id)
{
    uint32_t count = 0;

    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        count++;
    return count >= a->settings.nodes_per_cluster_max && cluster_find_member(cluster, node_id) == NULL;
}

/*
 * Adds the cluster that a session has named. Closes the session and returns NULL if there are too many
 * clusters without certificates from its address.
 */
static struct cluster *open_cluster(struct arbiter *a, struct session *session)
{
    uint32_t *count = &a->unverified_clusters[session->origin % ORIGIN_BUCKETS];
    struct cluster *cluster;

    if (!session->cert_verified && *count >= UNVERIFIED_CLUSTERS_MAX) {
        emit_close(a, session,
                   "there are already %u clusters without certificates from its address. Use TLS with client "
                   "certificates (-s req)",
                   *count);
        return NULL;
    }
    cluster = registry_add(a, (struct wire_bytes){session->name, session->name_size});
    if (!session->cert_verified) {
        cluster->origin_count = count;
        ++*count;
    }
    return cluster;
}

/* ---- several arbiters ---- */

struct held_init {
    uint64_t present;
    uint32_t seq;
    /* A copy of INIT, without the lists that point into the receive buffer. */
    struct wire_init init;
};

/* Saves the INIT for later, and asks etcd whether this arbiter may serve the cluster. */
static enum wire_error hold(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    session->held = calloc(1, sizeof(*session->held));
    if (session->held == NULL)
        return WIRE_ERROR_INTERNAL;
    session->held->present = message->present;
    session->held->seq = message->seq;
    session->held->init = message->u.init;
    session->held->init.supported_messages = (struct wire_bytes){0};
    session->held->init.supported_options = (struct wire_bytes){0};
    applicants_add(a, session);
    emit_acquire(a, (struct wire_bytes){session->name, session->name_size});
    return WIRE_ERROR_NONE;
}

static void take_up(struct arbiter *a, struct session *session)
{
    a->held.type = WIRE_INIT;
    a->held.present = session->held->present;
    a->held.seq = session->held->seq;
    a->held.u.init = session->held->init;
    free(session->held);
    session->held = NULL;
    init_on_message(a, session, &a->held);
}

void init_on_acquire_done(struct arbiter *a, struct wire_bytes name, bool ours)
{
    struct session *next;

    for (struct session *s = *applicants_of(a, name.data, name.size); s != NULL; s = next) {
        next = s->next_applicant;
        if (s->held == NULL || !applicant_wants_cluster(s, name.data, name.size))
            continue;
        if (!ours) {
            emit_close(a, s, "another arbiter serves its cluster");
            continue;
        }
        take_up(a, s);
        /*
         * This INIT replaced the cluster's only member, so the cluster was released, and the INIT is held
         * again. All sessions now wait for the new ACQUIRE.
         */
        if (s->held != NULL)
            return;
    }
}

static enum wire_error join(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    const struct wire_init *init = &message->u.init;
    struct wire_bytes name = {session->name, session->name_size};
    struct cluster *cluster;
    enum wire_error error;
    struct member *member;

    cluster = registry_find(a, name);
    if (is_taken(session, cluster)) {
        note_taken(a, session, cluster);
        cluster->namesake_ms = a->now_ms;
        return WIRE_ERROR_NAME_TAKEN;
    }
    if (cluster != NULL)
        copies_review(cluster);
    replace_former_connection(a, session, message);
    cluster = registry_find(a, name);
    error = cluster != NULL ? check_cluster(cluster, init) : WIRE_ERROR_NONE;
    if (error == WIRE_ERROR_DUPLICATE_NODE_ID)
        copies_on_duplicate(a, cluster, session, message);
    if (error == WIRE_ERROR_NONE && cluster != NULL && !copies_admit(a, cluster, session, message))
        error = WIRE_ERROR_DUPLICATE_NODE_ID;
    if (error == WIRE_ERROR_TIE_BREAKER_DIFFERS || error == WIRE_ERROR_ALGORITHM_DIFFERS) {
        cluster->dissenter.node_id = init->node_id;
        cluster->dissenter.seen_ms = a->now_ms;
        cluster->dissenter.error = error;
    }
    if (error != WIRE_ERROR_NONE)
        return error;
    if (cluster == NULL && a->settings.shared)
        return hold(a, session, message);
    if (cluster == NULL)
        cluster = open_cluster(a, session);
    if (cluster == NULL)
        return WIRE_ERROR_INTERNAL;
    if (is_full(a, cluster, init->node_id)) {
        if (wire_is_our_init(message)) /* upstream's device would exit after an error */
            emit_node_limit(a, session, WIRE_ERROR_INVALID_CONFIG_LIST, message);
        emit_close(a, session, "cluster \"%s\" already has %u nodes (max_nodes_per_cluster)", cluster->label,
                   a->settings.nodes_per_cluster_max);
        return WIRE_ERROR_INTERNAL;
    }
    member = cluster_add_member(cluster, init->node_id);
    if (cluster->connected_count == 0) {
        cluster->algorithm = (enum wire_algorithm)init->algorithm;
        cluster->tie_breaker = init->tie_breaker;
    }
    if (cluster->dissenter.node_id == init->node_id)
        cluster->dissenter.node_id = 0;
    cluster->connected_count++;
    agreement_interrupt(cluster);
    if (!cluster_identity_is_set(&cluster->identity))
        cluster->identity = session->identity;
    fill_member(a, session, member, message);
    session_leave_uninitialised(a, session);
    session->state = SESSION_READY;
    session->cluster = cluster;
    session->member = member;
    return WIRE_ERROR_NONE;
}

static const char *describe_security(const struct session *session)
{
    if (session->cert_verified)
        return " with a verified certificate";
    return session->secured ? " over TLS" : " in plain text";
}

void init_on_message(struct arbiter *a, struct session *session, const struct wire_message *message)
{
    enum wire_error error = WIRE_ERROR_DUPLICATE_NODE_ID;

    if (session->state != SESSION_READY)
        error = check_message(a, session, message);
    if (error == WIRE_ERROR_NONE)
        error = join(a, session, message);
    if (session->doomed || (error == WIRE_ERROR_NONE && session->held != NULL))
        return;
    reply(a, session, message, error_to_tell(message, error));
    if (error == WIRE_ERROR_NAME_TAKEN) /* already logged, with the reason */
        return;
    if (error != WIRE_ERROR_NONE) {
        note_refusal(a, session, &message->u.init, error);
        return;
    }
    session_schedule(a, session);
    emit_cluster_note(a, LOG_INFO, session->cluster, session->member->node_id,
                      "connected from %s%s, %s, heartbeat %u ms", session->peer, describe_security(session),
                      wire_algorithm_name(message->u.init.algorithm), message->u.init.heartbeat_ms);
    if (extended_on_join(a, session->cluster, session->member))
        delivery_evaluate(a, session->cluster);
}
