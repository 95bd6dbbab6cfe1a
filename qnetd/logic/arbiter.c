/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/logic/arbiter.h"

#include <assert.h>
#include <stdlib.h>

#include "common/base/alloc.h"
#include "qnetd/logic/algorithms/verdict.h"
#include "qnetd/logic/bookkeeping/registry.h"
#include "qnetd/logic/bookkeeping/session.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/logic/decision/delivery.h"
#include "qnetd/logic/protocol/confirm_off.h"
#include "qnetd/logic/protocol/departure.h"
#include "qnetd/logic/protocol/dispatch.h"
#include "qnetd/logic/protocol/init.h"
#include "qnetd/logic/rules/durable.h"
#include "qnetd/logic/rules/grace.h"
#include "qnetd/logic/rules/incumbent.h"
#include "qnetd/logic/rules/record.h"
#include "qnetd/logic/state.h"

void arbiter_settings_default(struct arbiter_settings *settings)
{
    *settings = (struct arbiter_settings){
        .tls = WIRE_TLS_REQUIRED,
        .client_cert_required = true,
        .maximum_request_size = WIRE_SIZE_DEFAULT,
        .maximum_reply_size = WIRE_SIZE_DEFAULT,
        .heartbeat_ms_min = 1000,
        .heartbeat_ms_max = 120000,
        .dpd_enabled = true,
        .dpd_coefficient_permille = 1500,
        .keep_active_partition = false,
        .strict = true,
        .lease_margin_ms = 1000,
        .init_timeout_ms = 60000,
        .clients_max = 0,
        .nodes_per_cluster_max = 128,
    };
}

struct arbiter *arbiter_new(const struct arbiter_settings *settings, uint64_t now_ms)
{
    struct arbiter *a = q_calloc(1, sizeof(*a));

    a->settings = *settings;
    a->start_ms = now_ms;
    a->now_ms = now_ms;
    a->next_cluster_id = 1;
    deadline_heap_init(&a->deadlines);
    return a;
}

static void free_contents(struct arbiter *arbiter)
{
    /* Free the clusters first: removing their deadlines from the heap touches the sessions' deadlines. */
    registry_free_all(arbiter);
    for (size_t i = 0; i < arbiter->session_capacity; i++) {
        if (arbiter->sessions[i] == NULL)
            continue;
        free(arbiter->sessions[i]->name);
        free(arbiter->sessions[i]->held);
        free(arbiter->sessions[i]);
    }
    free(arbiter->sessions);
    deadline_heap_fini(&arbiter->deadlines);
}

void arbiter_free(struct arbiter *arbiter)
{
    if (arbiter != NULL)
        free_contents(arbiter);
    free(arbiter);
}

void arbiter_reset(struct arbiter *arbiter)
{
    struct arbiter_settings settings = arbiter->settings;
    uint64_t now_ms = arbiter->now_ms, next_cluster_id = arbiter->next_cluster_id;

    free_contents(arbiter);
    *arbiter = (struct arbiter){
        .settings = settings, .start_ms = now_ms, .now_ms = now_ms, .next_cluster_id = next_cluster_id};
    deadline_heap_init(&arbiter->deadlines);
}

/* ---- knowledge from before a restart ---- */

static void restore_holder(struct arbiter *a, struct cluster *cluster, const struct grant_holder *holder)
{
    struct member *member = cluster_add_member(cluster, holder->node_id);

    cluster->expiring_count += member->grant.state != GRANT_EXPIRING;
    member->grant.state = GRANT_EXPIRING;
    member->grant.restored = true;
    member->grant.until_ms = member->grant.cast_until_ms = a->now_ms + holder->lease_ms;
    member->grant.lease_ms = holder->lease_ms;
    member->grant.recorded_lease_ms = holder->lease_ms;
}

static void restore_grants(struct arbiter *a, struct cluster *cluster, const struct grant_record *record)
{
    cluster->identity = record->identity;
    cluster->record.identity = record->identity;
    node_set_copy(&cluster->granted.nodes, &record->active);
    node_set_copy(&cluster->granted.config, &record->config);
    node_set_copy(&cluster->record.active, &record->active);
    node_set_copy(&cluster->record.config, &record->config);
    for (uint32_t i = 0; i < record->holder_count; i++)
        restore_holder(a, cluster, &record->holders[i]);
    cluster->record.is_written = true;
    cluster->record.stored_count = record->holder_count;
}

/*
 * Restores a cluster from one record. Without etcd this is called twice, in any order: for the grant record
 * and for the durable record.
 */
static void restore_cluster(struct arbiter *a, struct cluster *cluster, const struct grant_record *record)
{
    bool has_grants = record->active.count > 0 || record->holder_count > 0;
    uint64_t first_end = ARBITER_NEVER;

    if (has_grants)
        restore_grants(a, cluster, record);
    durable_restore(a, cluster, record);
    incumbent_on_restore(cluster);
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (grant_end_ms(&m->grant) < first_end)
            first_end = grant_end_ms(&m->grant);
    deadline_set(&a->deadlines, &cluster->deadline, first_end);
}

static void restore(struct arbiter *a, const struct grant_record *record)
{
    struct cluster *cluster = registry_find(a, record->name);

    if (!a->settings.strict)
        return;
    if (cluster == NULL)
        cluster = registry_add(a, record->name);
    restore_cluster(a, cluster, record);
    registry_collect(a, cluster);
}

static void on_restored(struct arbiter *a, bool complete)
{
    a->restored_complete = complete;
    for (struct cluster *c = a->first_cluster; c != NULL; c = c->next)
        c->restored_complete = a->restored_complete;
}

/* Starts to serve a cluster in a group. This is like a restart, for this cluster alone. */
static void take_over(struct arbiter *a, struct wire_bytes name, const struct grant_record *record)
{
    struct cluster *cluster = registry_add(a, name);

    cluster->since_ms = a->now_ms;
    cluster->restored_complete = record != NULL && !record->incomplete;
    cluster->record.incomplete = !cluster->restored_complete;
    cluster->record.is_written = true; /* acquiring the cluster has written its record */
    if (record != NULL)
        restore_cluster(a, cluster, record);
}

static void on_acquire_done(struct arbiter *a, const struct arbiter_event *event)
{
    struct wire_bytes name = event->u.acquire_done.name;
    struct cluster *cluster;

    a->group = event->u.acquire_done.group;
    if (event->u.acquire_done.ours)
        take_over(a, name, event->u.acquire_done.record);
    init_on_acquire_done(a, name, event->u.acquire_done.ours);
    cluster = registry_find(a, name);
    if (cluster != NULL)
        registry_collect(a, cluster);
}

/* ---- the step ---- */

/*
 * Ends the sessions that were closed during this step. Ending a session makes its cluster decide again, which
 * may add another session to the list.
 */
static void end_closed_sessions(struct arbiter *a)
{
    while (a->doomed != NULL) {
        struct session *session = a->doomed;

        a->doomed = session->next_doomed;
        departure_end_session(a, session, ARBITER_GONE_DROPPED);
    }
}

static void handle_deadlines(struct arbiter *a)
{
    struct deadline *first = deadline_heap_first(&a->deadlines);

    while (first != NULL && first->at_ms <= a->now_ms) {
        switch ((enum deadline_kind)first->kind) {
        case DEADLINE_SESSION:
            session_on_deadline(a, (struct session *)((char *)first - offsetof(struct session, deadline)));
            break;
        case DEADLINE_CLUSTER:
            delivery_on_deadline(a, (struct cluster *)((char *)first - offsetof(struct cluster, deadline)));
            break;
        }
        first = deadline_heap_first(&a->deadlines);
    }
    session_expire_uninitialised(a);
}

/* Does all that is due. That can take several rounds, because the end of a session may end a grant too. */
static void on_time(struct arbiter *a)
{
    while (arbiter_deadline_ms(a) <= a->now_ms) {
        handle_deadlines(a);
        end_closed_sessions(a);
    }
}

static void on_connected(struct arbiter *a, const struct arbiter_event *event)
{
    assert(event->conn != 0 && session_find(a, event->conn) == NULL);
    session_open(a, event);
}

static void on_persisted(struct arbiter *a, const struct arbiter_event *event)
{
    struct cluster *cluster = registry_find_id(a, event->u.persisted.cluster_id);

    if (cluster != NULL)
        delivery_on_persisted(a, cluster, event->u.persisted.generation, event->u.persisted.result);
}

static void on_saved(struct arbiter *a, const struct arbiter_event *event)
{
    struct cluster *cluster = registry_find_id(a, event->u.persisted.cluster_id);

    if (cluster == NULL || event->u.persisted.generation != cluster->durable.generation)
        return;
    durable_on_written(a, cluster, event->u.persisted.result == ARBITER_PERSIST_DONE);
    delivery_evaluate(a, cluster);
}

enum arbiter_node_off arbiter_check_node_off(const struct arbiter *arbiter, struct wire_bytes name,
                                             uint32_t node_id)
{
    const struct cluster *cluster = registry_find(arbiter, name);

    return cluster != NULL ? confirm_off_check(cluster, node_id) : ARBITER_NODE_OFF_NO_GRANT;
}

static void on_node_off(struct arbiter *a, struct wire_bytes name, uint32_t node_id)
{
    struct cluster *cluster = registry_find(a, name);

    if (arbiter_check_node_off(a, name, node_id) != ARBITER_NODE_OFF_ACCEPTED)
        return;
    confirm_off_apply(a, cluster, node_id);
    delivery_evaluate(a, cluster);
    registry_collect(a, cluster);
}

static void on_session_event(struct arbiter *a, const struct arbiter_event *event)
{
    struct session *session = session_find(a, event->conn);

    if (session == NULL)
        return;
    switch (event->type) {
    case ARBITER_EV_MESSAGE:
        dispatch_on_message(a, session, event);
        return;
    case ARBITER_EV_UNDECODABLE:
        dispatch_on_undecodable(a, session, event->u.message.message);
        return;
    case ARBITER_EV_SKIPPED:
        dispatch_on_skipped(a, session, event->u.skipped.error);
        return;
    case ARBITER_EV_TLS_ESTABLISHED:
        dispatch_on_tls(a, session, event);
        return;
    case ARBITER_EV_DISCONNECTED:
        departure_end_session(a, session, event->u.disconnected.how);
        return;
    case ARBITER_EV_RESTORE:
    case ARBITER_EV_RESTORED:
    case ARBITER_EV_CONNECTED:
    case ARBITER_EV_PERSISTED:
    case ARBITER_EV_SAVED:
    case ARBITER_EV_NODE_OFF:
    case ARBITER_EV_ACQUIRE_DONE:
    case ARBITER_EV_TIME:
        return;
    }
}

static void dispatch(struct arbiter *a, const struct arbiter_event *event)
{
    switch (event->type) {
    case ARBITER_EV_RESTORE:
        restore(a, event->u.record);
        return;
    case ARBITER_EV_RESTORED:
        on_restored(a, event->u.restored.complete);
        return;
    case ARBITER_EV_CONNECTED:
        on_connected(a, event);
        return;
    case ARBITER_EV_PERSISTED:
        on_persisted(a, event);
        return;
    case ARBITER_EV_SAVED:
        on_saved(a, event);
        return;
    case ARBITER_EV_NODE_OFF:
        on_node_off(a, event->u.node_off.name, event->u.node_off.node_id);
        return;
    case ARBITER_EV_ACQUIRE_DONE:
        on_acquire_done(a, event);
        return;
    case ARBITER_EV_TIME:
        on_time(a);
        return;
    case ARBITER_EV_MESSAGE:
    case ARBITER_EV_UNDECODABLE:
    case ARBITER_EV_SKIPPED:
    case ARBITER_EV_TLS_ESTABLISHED:
    case ARBITER_EV_DISCONNECTED:
        on_session_event(a, event);
        return;
    }
}

void arbiter_step(struct arbiter *arbiter, const struct arbiter_event *event, struct actions *out)
{
    struct arbiter *a = arbiter;

    assert(event->now_ms >= a->now_ms);
    a->now_ms = event->now_ms;
    a->wall_s = event->wall_s;
    a->out = out;
    dispatch(a, event);
    end_closed_sessions(a);
    record_finish_step(a);
    a->out = NULL;
}

uint64_t arbiter_deadline_ms(const struct arbiter *arbiter)
{
    const struct deadline *first = deadline_heap_first(&arbiter->deadlines);
    uint64_t init_ms = session_init_deadline_ms(arbiter);

    return first != NULL && first->at_ms < init_ms ? first->at_ms : init_ms;
}

/* ---- status ---- */

const struct arbiter_settings *arbiter_settings(const struct arbiter *arbiter)
{
    return &arbiter->settings;
}

uint32_t arbiter_client_count(const struct arbiter *arbiter)
{
    return arbiter->client_count;
}

uint32_t arbiter_cluster_count(const struct arbiter *arbiter)
{
    uint32_t count = 0;

    for (const struct cluster *c = arbiter->first_cluster; c != NULL; c = c->next)
        count += c->connected_count > 0;
    return count;
}

uint64_t arbiter_grace_period_end_ms(const struct arbiter *arbiter, const struct cluster *cluster)
{
    return grace_applies(arbiter, cluster) ? grace_end_ms(arbiter, cluster) : 0;
}

uint64_t arbiter_last_grace_period_end_ms(const struct arbiter *arbiter)
{
    uint64_t end_ms = 0;

    for (const struct cluster *c = arbiter->first_cluster; c != NULL; c = c->next) {
        uint64_t grace_period_end_ms = arbiter_grace_period_end_ms(arbiter, c);

        if (grace_period_end_ms > end_ms)
            end_ms = grace_period_end_ms;
    }
    return end_ms;
}

static const struct cluster *skip_idle(const struct cluster *cluster)
{
    while (cluster != NULL && cluster_is_idle(cluster))
        cluster = cluster->next;
    return cluster;
}

const struct cluster *arbiter_first_cluster(const struct arbiter *arbiter)
{
    return skip_idle(arbiter->first_cluster);
}

const struct cluster *arbiter_next_cluster(const struct cluster *cluster)
{
    return skip_idle(cluster->next);
}

const struct cluster *arbiter_find_cluster(const struct arbiter *arbiter, struct wire_bytes name)
{
    const struct cluster *cluster = registry_find(arbiter, name);

    return cluster != NULL && !cluster_is_idle(cluster) ? cluster : NULL;
}

const struct agreement *arbiter_find_agreement(const struct arbiter *arbiter, struct wire_bytes name)
{
    const struct cluster *cluster = registry_find(arbiter, name);

    return cluster != NULL ? &cluster->agreement : NULL;
}

const struct member *arbiter_member(const struct arbiter *arbiter, uint64_t conn,
                                    const struct cluster **cluster)
{
    const struct session *session = session_find(arbiter, conn);

    if (session == NULL || session->state != SESSION_READY)
        return NULL;
    if (cluster != NULL)
        *cluster = session->cluster;
    return session->member;
}

uint64_t arbiter_node_connection(const struct arbiter *arbiter, uint64_t conn, uint32_t node_id)
{
    const struct session *session = session_find(arbiter, conn);
    const struct cluster *cluster = NULL;
    const struct member *member = NULL;

    if (session != NULL && session->name != NULL)
        cluster = registry_find(arbiter, (struct wire_bytes){session->name, session->name_size});
    if (cluster != NULL)
        member = cluster_find_member(cluster, node_id);
    return member != NULL ? member->conn : 0;
}

uint64_t arbiter_oldest_uninitialised(const struct arbiter *arbiter)
{
    return arbiter->oldest_uninitialised != NULL ? arbiter->oldest_uninitialised->conn : 0;
}

/* ---- invariants ---- */

static void check_member(const struct arbiter *a, const struct cluster *cluster, const struct member *member)
{
    assert(member->next == NULL || member->next->node_id > member->node_id);
    assert(member->conn != 0 || member->grant.state == GRANT_EXPIRING);
    if (member->conn != 0) {
        const struct session *session = session_find(a, member->conn);

        assert(session != NULL && session->member == member && session->cluster == cluster);
    }
    assert(!member->reported.has_membership || node_set_has(&member->reported.membership, member->node_id));
    assert(member->grant.extended_s == 0 || member->grant.state != GRANT_NONE);
    /* Every node that was sent ACK is a holder. */
    assert(algorithm_table[cluster->algorithm].decide == NULL || member->conn == 0 ||
           member->vote.verdict != WIRE_VOTE_ACK || member->grant.state == GRANT_HELD);
}

/*
 * Asserts that, after an exclusive grant, only the granted nodes hold a vote (invariants SAFE-F and SAFE-L).
 */
static void check_exclusive(const struct arbiter *a, const struct cluster *cluster,
                            const struct member *member)
{
    bool assumed =
        !cluster->restored_complete; /* after a start without records, holders are assumed, not known */

    if (!cluster->granted.is_exclusive || assumed || !a->settings.strict)
        return;
    assert(member->grant.state == GRANT_NONE || node_set_has(&cluster->granted.nodes, member->node_id));
}

void arbiter_check(const struct arbiter *arbiter)
{
    uint32_t clusters = 0;

    for (const struct cluster *c = arbiter->first_cluster; c != NULL; c = c->next) {
        uint32_t connected = 0;
        uint32_t expiring_grants = 0;

        clusters++;
        for (const struct member *m = c->members; m != NULL; m = m->next) {
            check_member(arbiter, c, m);
            check_exclusive(arbiter, c, m);
            connected += m->conn != 0;
            expiring_grants += m->grant.state == GRANT_EXPIRING;
        }
        assert(connected == c->connected_count && expiring_grants == c->expiring_count);
        assert(!cluster_is_idle(c) || registry_keeps(arbiter, c));
    }
    assert(clusters == arbiter->cluster_total);
}
