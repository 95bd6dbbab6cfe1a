/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Builds the record that must be stored before ACKs are sent: the nodes that will hold a grant, how long each
 * could use it after the arbiter dies, and the active partition. This file tracks what the newest record
 * says, whether or not it has been written yet. delivery.c decides when a new one is needed.
 *
 * A restart gives every recorded node its whole lease again. If the record still named a node whose grant
 * ended long ago, the winners would wait for that lease, and lose quorum meanwhile. So the record is pruned:
 * it is rewritten without the grants that have wholly ended. Nothing else in it changes, so the stored record
 * covers every grant whether that write succeeds, fails or hangs, and no ACK waits for it.
 */
#include "qnetd/logic/rules/record.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/base/alloc.h"
#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/logic/lease.h"
#include "qnetd/logic/rules/durable.h"
#include "qnetd/logic/rules/grace.h"

static uint32_t lease_to_record(const struct arbiter *a, const struct cluster *cluster,
                                const struct member *member)
{
    if (member_is_reporting(cluster, member))
        return lease_bound_ms(member, &a->settings) + lease_withdrawal_ms(member, cluster->algorithm);
    if (member->conn != 0)
        return MAX(lease_bound_ms(member, &a->settings), member->grant.lease_ms);
    /* For an expiring grant, record the full length, which is an upper bound for the time that is left. */
    return member->grant.recorded_lease_ms > member->grant.lease_ms ? member->grant.recorded_lease_ms
                                                                    : member->grant.lease_ms;
}

/* Returns whether the member holds an ordinary lease, or is about to. */
static bool is_holder(const struct cluster *cluster, const struct member *member)
{
    if (member->conn == 0)
        return member->grant.lease_ms > 0; /* 0 if at most an extended lease is left */
    return member->grant.state != GRANT_NONE || member_is_winner(cluster, member);
}

/* Returns whether the newest record, written or on its way, says all that must be known after a restart. */
static bool covers(const struct arbiter *a, const struct cluster *cluster)
{
    if (!node_set_equal(&cluster->record.active, &cluster->winner) ||
        !node_set_equal(&cluster->record.config, &cluster->config) ||
        !cluster_identity_equal(&cluster->record.identity, &cluster->identity) ||
        (cluster->record.incomplete && !grace_is_early(a, cluster)))
        return false;
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (is_holder(cluster, m) && m->grant.recorded_lease_ms < lease_to_record(a, cluster, m))
            return false;
    return true;
}

bool record_is_in_place(const struct arbiter *a, const struct cluster *cluster)
{
    return cluster->record.is_written && covers(a, cluster);
}

bool record_is_under_way(const struct arbiter *a, const struct cluster *cluster)
{
    return cluster->record.in_flight && covers(a, cluster);
}

/*
 * Requests that the record be rewritten when the step ends. No grant is added, so no ACK waits for the write.
 */
static void record_refresh(struct arbiter *a, struct cluster *cluster)
{
    if (cluster->record.is_due)
        return;
    cluster->record.is_due = true;
    cluster->record.generation++;
    cluster->record.next_due = a->persist_first;
    a->persist_first = cluster;
}

void record_begin(struct arbiter *a, struct cluster *cluster)
{
    cluster->record.is_written = false; /* until ARBITER_EV_PERSISTED arrives */
    cluster->record.in_flight = false;
    cluster->record.retry_ms = ARBITER_NEVER;
    record_refresh(a, cluster);
}

void record_prune(struct arbiter *a, struct cluster *cluster)
{
    const struct cluster_record *record = &cluster->record;
    uint32_t holder_count = 0;

    /*
     * Do not prune while a decision is under way. The decision may soon need a new record, and with etcd that
     * write would have to wait for this one.
     */
    if (cluster->phase != CLUSTER_SETTLED && cluster->phase != CLUSTER_EMPTY)
        return;
    if (!record->is_written || record->in_flight || a->now_ms < record->prune_from_ms)
        return;
    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        /*
         * Keep a connected node of the active partition in the record, so that it can regain the vote without
         * a write.
         */
        if (m->grant.state == GRANT_NONE && !node_set_has(&record->active, m->node_id))
            m->grant.recorded_lease_ms = 0;
        if (m->grant.recorded_lease_ms > 0)
            holder_count++;
    }
    if (holder_count < record->stored_count)
        record_refresh(a, cluster);
}

void record_update_durable(struct arbiter *a, struct cluster *cluster)
{
    if (!durable_needs_write(cluster, a->now_ms))
        return;
    if (a->settings.shared)
        record_refresh(a, cluster);
    else
        durable_save(a, cluster);
}

/* Updates the record's contents, in memory, to match the verdict in force. */
static void take_verdict(struct arbiter *a, struct cluster *cluster)
{
    for (struct member *m = cluster->members; m != NULL; m = m->next)
        m->grant.recorded_lease_ms = is_holder(cluster, m) ? lease_to_record(a, cluster, m) : 0;
    node_set_copy(&cluster->record.active, &cluster->winner);
    node_set_copy(&cluster->record.config, &cluster->config);
    cluster->record.identity = cluster->identity;
    cluster->record.incomplete = a->settings.shared && grace_is_early(a, cluster);
}

/* Emits the record as a PERSIST action. */
static void record_emit(struct arbiter *a, struct cluster *cluster)
{
    struct grant_record record = {.name = cluster->name};
    uint32_t count = cluster->connected_count + cluster->expiring_count;

    if (cluster->phase == CLUSTER_PERSISTING)
        take_verdict(a, cluster);
    else if (!a->settings.shared && !cluster->record.is_written)
        return; /* the verdict has changed since record_begin, or the record has been removed */
    record.active = cluster->record.active;
    record.config = cluster->record.config;
    record.identity = cluster->record.identity;
    record.incomplete = cluster->record.incomplete;
    record.holders = q_calloc(count, sizeof(*record.holders));
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (m->grant.recorded_lease_ms > 0)
            record.holders[record.holder_count++] =
                (struct grant_holder){m->node_id, m->grant.recorded_lease_ms};
    if (a->settings.shared)
        durable_add_to(cluster, &record);
    emit_persist(a, cluster, &record);
    cluster->record.in_flight = true;
    cluster->record.emitted_count = record.holder_count;
    free(record.holders);
    free(record.extended);
}

void record_finish_step(struct arbiter *a)
{
    while (a->persist_first != NULL) {
        struct cluster *cluster = a->persist_first;

        a->persist_first = cluster->record.next_due;
        cluster->record.is_due = false;
        record_emit(a, cluster);
    }
}

bool record_on_persisted(const struct arbiter *a, struct cluster *cluster, uint64_t generation,
                         enum arbiter_persist_result result)
{
    struct cluster_record *record = &cluster->record;

    if (generation != record->generation || !record->in_flight)
        return false;
    record->in_flight = false;
    if (result == ARBITER_PERSIST_DONE) {
        record->is_written = true;
        record->stored_count = record->emitted_count;
        record->prune_from_ms = 0;
    } else if (record->is_written) {
        record->prune_from_ms = a->now_ms + PERSIST_RETRY_MS;
    }
    return true;
}

uint64_t record_deadline_ms(const struct arbiter *a, const struct cluster *cluster)
{
    uint64_t at = ARBITER_NEVER;

    if (cluster->phase == CLUSTER_PERSISTING)
        at = cluster->record.retry_ms;
    if (cluster->record.prune_from_ms > a->now_ms)
        at = MIN(at, cluster->record.prune_from_ms);
    /* An incomplete record is rewritten as complete when the grace period ends. */
    if (cluster->record.incomplete && grace_is_early(a, cluster))
        at = MIN(at, grace_end_ms(a, cluster));
    return at;
}
