/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Builds the record that must be stored before ACKs are sent: the nodes that will hold a grant, how long each
 * could use it after the arbiter dies, and the active partition. This file tracks what the newest record
 * says, whether or not it has been written yet. delivery.c decides when a new one is needed.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "qnetd/logic/lease.h"
#include "qnetd/logic/machine.h"

static uint32_t lease_to_record(const struct arbiter *a, const struct cluster *cluster,
                                const struct member *member)
{
    if (member_is_reporting(cluster, member))
        return lease_bound_ms(member, &a->settings) + lease_withdrawal_ms(member, cluster->algorithm);
    if (member->conn != 0)
        return MAX(lease_bound_ms(member, &a->settings), member->grant.lease_ms);
    /*
     * An expiring grant: what is left of it is less than what was recorded, or than the whole of what it was
     * given.
     */
    return member->grant.recorded_lease_ms > member->grant.lease_ms ? member->grant.recorded_lease_ms
                                                                    : member->grant.lease_ms;
}

/* Whether the member holds an ordinary lease, or is about to. */
static bool is_holder(const struct cluster *cluster, const struct member *member)
{
    if (member->conn == 0)
        return member->grant.lease_ms > 0; /* otherwise it is only known to hold an extended one */
    return member->grant.state != GRANT_NONE || delivery_is_winner(cluster, member);
}

/* Whether the newest record, written or on its way, says all that must be known after a restart. */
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

void record_refresh(struct arbiter *a, struct cluster *cluster)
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
    cluster->record.is_written = false; /* until the answer comes */
    cluster->record.in_flight = false;
    cluster->record.retry_ms = ARBITER_NEVER;
    record_refresh(a, cluster);
}

/* From now on, the record is to say what the verdict in force requires. */
static void take_verdict(struct arbiter *a, struct cluster *cluster)
{
    for (struct member *m = cluster->members; m != NULL; m = m->next)
        m->grant.recorded_lease_ms = is_holder(cluster, m) ? lease_to_record(a, cluster, m) : 0;
    cluster_copy_set(a, &cluster->record.active, &cluster->winner);
    cluster_copy_set(a, &cluster->record.config, &cluster->config);
    cluster->record.identity = cluster->identity;
    cluster->record.incomplete = a->settings.shared && grace_is_early(a, cluster);
}

void record_emit(struct arbiter *a, struct cluster *cluster)
{
    struct grant_record record = {.name = cluster->name};
    uint32_t count = cluster->connected_count + cluster->expiring_count;

    if (cluster->phase == CLUSTER_PERSISTING)
        take_verdict(a, cluster);
    else if (!a->settings.shared)
        return; /* the verdict has changed since record_begin */
    record.active = cluster->record.active;
    record.config = cluster->record.config;
    record.identity = cluster->record.identity;
    record.incomplete = cluster->record.incomplete;
    record.holders = calloc(count > 0 ? count : 1, sizeof(*record.holders));
    if (record.holders == NULL) {
        a->out->failed = true;
        return;
    }
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (m->grant.recorded_lease_ms > 0)
            record.holders[record.holder_count++] =
                (struct grant_holder){m->node_id, m->grant.recorded_lease_ms};
    if (a->settings.shared)
        durable_add_to(a, cluster, &record);
    emit_persist(a, cluster, &record);
    cluster->record.in_flight = true;
    free(record.holders);
    free(record.extended);
}

bool record_on_persisted(struct cluster *cluster, uint64_t generation, enum arbiter_persist_result result)
{
    if (generation != cluster->record.generation)
        return false;
    cluster->record.in_flight = false;
    cluster->record.is_written = result == ARBITER_PERSIST_DONE;
    return true;
}
