/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The durable record: a cluster's agreement and extended leases, which must survive a reboot of the arbiter's
 * host. A single arbiter writes it separately from the record of ordinary grants (record.c), so that a slow
 * or broken disk stops no vote. Arbiters that share etcd write both as one record.
 *
 * It is written only when its contents change, and one write at a time.
 */
#include "qnetd/logic/rules/durable.h"

#include <stdlib.h>

#include "common/base/alloc.h"
#include "common/base/hash.h"
#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/grant_record.h"
#include "qnetd/logic/rules/extended.h"

#define RETRY_MS 10000

static uint32_t seconds_to_record(const struct grant *grant)
{
    return grant->extended_s > grant->planned_s ? grant->extended_s : grant->planned_s;
}

/* Hashes the main fields of an agreement. The other fields change only together with these. */
static uint64_t digest_of_agreement(const struct agreement *agreement)
{
    const struct node_set *current = &agreement->freshness.current;
    const uint64_t terms[] = {
        agreement->id,          agreement->next_id,     agreement->seconds,           agreement->lease_ms,
        agreement->nodes.count, agreement->stale_waits, agreement->freshness.ring_seq};

    return hash_bytes(hash_bytes(HASH_START, terms, sizeof(terms)), current->ids,
                      current->count * sizeof(*current->ids));
}

/*
 * Hashes what has to be on the disk, or returns 0 if there is nothing. The nodes of a lease's half need not
 * be hashed, because a new half always gets a new lease number.
 */
static uint64_t digest_of(const struct cluster *cluster)
{
    const struct agreement *agreement = &cluster->agreement;
    uint64_t digest = agreement->id != 0 || agreement->next_id != 0 ? digest_of_agreement(agreement) : 0;

    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        const uint64_t lease[] = {m->node_id, seconds_to_record(&m->grant), m->grant.number,
                                  m->grant.half.count, m->grant.withdrawal_ms};

        if (lease[1] > 0)
            digest = hash_bytes(digest ^ HASH_START, lease, sizeof(lease));
    }
    return digest;
}

bool durable_is_current(const struct cluster *cluster)
{
    const struct cluster_durable *durable = &cluster->durable;

    return !durable->in_flight && !durable->failed && durable->digest == digest_of(cluster);
}

bool durable_is_awaited(const struct cluster *cluster, uint64_t now_ms)
{
    return now_ms < cluster->durable.awaited_until_ms && !cluster->durable.failed &&
           !durable_is_current(cluster);
}

void durable_add_to(struct cluster *cluster, struct grant_record *record)
{
    uint32_t count = 0;

    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        count += seconds_to_record(&m->grant) > 0;
    record->agreement = cluster->agreement;
    record->extended = q_calloc(count, sizeof(*record->extended));
    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        struct grant *grant = &m->grant;

        grant->saving_s = seconds_to_record(grant);
        if (grant->saving_s < grant->saved_s) /* during the write, only the shorter lease is certain */
            grant->saved_s = grant->saving_s;
        if (grant->saving_s > 0)
            record->extended[record->extended_count++] = (struct extended_holder){
                m->node_id, grant->saving_s, grant->number, grant->half, grant->withdrawal_ms};
    }
    cluster->durable.digest = digest_of(cluster);
    cluster->durable.in_flight = true;
    cluster->durable.is_probing = false;
}

bool durable_needs_write(const struct cluster *cluster, uint64_t now_ms)
{
    const struct cluster_durable *durable = &cluster->durable;
    bool must_wait = durable->in_flight || (durable->failed && now_ms < durable->retry_ms);

    return !must_wait && (!durable_is_current(cluster) || durable->is_probing);
}

void durable_save(struct arbiter *a, struct cluster *cluster)
{
    struct cluster_durable *durable = &cluster->durable;
    struct grant_record record = {.name = cluster->name, .identity = cluster->identity};

    durable->generation++;
    durable_add_to(cluster, &record);
    emit_save(a, cluster, &record);
    free(record.extended);
}

void durable_on_written(struct arbiter *a, struct cluster *cluster, bool ok)
{
    struct cluster_durable *durable = &cluster->durable;

    if (!ok && !durable->failed)
        emit_cluster_note(a, LOG_ERR, cluster, 0,
                          "the record cannot be saved to disk, so no extended lease is offered, and no "
                          "stale node is refused. Check the directory that durable_dir names");
    if (ok && durable->failed)
        emit_cluster_note(a, LOG_NOTICE, cluster, 0, "the record is saved to disk again");
    durable->in_flight = false;
    durable->failed = !ok;
    durable->retry_ms = a->now_ms + RETRY_MS;
    for (struct member *m = cluster->members; m != NULL && ok; m = m->next)
        m->grant.saved_s = m->grant.saving_s;
    if (durable_is_current(cluster)) /* no ACK waits for a later write */
        durable->awaited_until_ms = 0;
}

void durable_restore(struct arbiter *a, struct cluster *cluster, const struct grant_record *record)
{
    if (record->agreement.id == 0 && record->agreement.next_id == 0 && record->extended_count == 0)
        return;
    agreement_copy(&cluster->agreement, &record->agreement);
    /* Test the disk with a write: if it is read-only, the restored set of current nodes may be outdated. */
    cluster->durable.is_probing = cluster->agreement.stale_waits && !a->settings.shared;
    for (uint32_t i = 0; i < record->extended_count; i++) {
        const struct extended_holder *holder = &record->extended[i];
        struct member *member = extended_inherit(a, cluster, holder);

        member->grant.saving_s = member->grant.saved_s = holder->seconds;
        cluster->identity = record->identity;
    }
    cluster->durable.digest = digest_of(cluster);
}

uint64_t durable_deadline_ms(const struct cluster *cluster, uint64_t now_ms)
{
    const struct cluster_durable *durable = &cluster->durable;

    if (durable->failed && !durable->in_flight && durable->retry_ms > now_ms)
        return durable->retry_ms;
    return durable_is_awaited(cluster, now_ms) ? durable->awaited_until_ms : ARBITER_NEVER;
}
