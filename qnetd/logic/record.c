/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What must be on record before ACKs leave: every node that will hold a grant, for how long it may use it
 * after a restart of the arbiter, and the partition that is active. Knows what the newest record says,
 * written or on its way; delivery.c decides when one is needed. (docs/safety.md.)
 */
#include <stdlib.h>

#include "qnetd/logic/lease.h"
#include "qnetd/logic/machine.h"

static uint32_t lease_to_record(const struct arbiter *a, const struct member *member)
{
    if (member->conn != 0)
        return lease_bound_ms(member, &a->settings);
    /*
     * An expiring grant: what is left of it is less than what was recorded, or than the whole of what it was
     * given.
     */
    return member->grant.recorded_lease_ms > member->grant.lease_ms ? member->grant.recorded_lease_ms
                                                                    : member->grant.lease_ms;
}

/* Whether the newest record, written or on its way, says all that must be known after a restart. */
static bool covers(const struct arbiter *a, const struct cluster *cluster)
{
    if (!node_set_equal(&cluster->record.active, &cluster->winner) ||
        !node_set_equal(&cluster->record.config, &cluster->config) ||
        !cluster_identity_equal(&cluster->record.identity, &cluster->identity) ||
        (cluster->record.incomplete && !delivery_is_early(a, cluster)))
        return false;
    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        bool holder = m->grant.state != GRANT_NONE || delivery_is_winner(cluster, m);

        if (holder && (m->grant.recorded_lease_ms == 0 || m->grant.recorded_lease_ms < lease_to_record(a, m)))
            return false;
    }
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

void record_begin(struct arbiter *a, struct cluster *cluster)
{
    cluster->record.is_written = false; /* until the answer comes */
    cluster->record.in_flight = false;
    cluster->record.generation++;
    cluster->record.retry_ms = ARBITER_NEVER;
    if (cluster->record.is_due)
        return;
    cluster->record.is_due = true;
    cluster->record.next_due = a->persist_first;
    a->persist_first = cluster;
}

void record_emit(struct arbiter *a, struct cluster *cluster)
{
    struct grant_record record = {.name = cluster->name,
                                  .active = cluster->winner,
                                  .config = cluster->config,
                                  .identity = cluster->identity,
                                  .incomplete = a->settings.shared && delivery_is_early(a, cluster)};
    uint32_t count = 0;

    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        count += m->grant.state != GRANT_NONE || delivery_is_winner(cluster, m);
    record.holders = calloc(count > 0 ? count : 1, sizeof(*record.holders));
    if (record.holders == NULL) {
        a->out->failed = true;
        return;
    }
    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        bool holder = m->grant.state != GRANT_NONE || delivery_is_winner(cluster, m);

        m->grant.recorded_lease_ms = holder ? lease_to_record(a, m) : 0;
        if (holder)
            record.holders[record.holder_count++] =
                (struct grant_holder){m->node_id, m->grant.recorded_lease_ms};
    }
    if (node_set_copy(&cluster->record.active, &cluster->winner) != Q_OK ||
        node_set_copy(&cluster->record.config, &cluster->config) != Q_OK)
        a->out->failed = true;
    cluster->record.identity = cluster->identity;
    cluster->record.incomplete = record.incomplete;
    emit_persist(a, cluster, &record);
    cluster->record.in_flight = true;
    free(record.holders);
}

bool record_on_persisted(struct cluster *cluster, uint64_t generation, enum arbiter_persist_result result)
{
    if (generation != cluster->record.generation)
        return false;
    cluster->record.in_flight = false;
    cluster->record.is_written = result == ARBITER_PERSIST_DONE;
    return true;
}
