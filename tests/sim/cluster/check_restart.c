/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/check_restart.h"

#include <string.h>

#include "qnetd/logic/cluster.h"

static node_mask bit_of(const struct sim_cluster *cluster, uint32_t node_id)
{
    int index = cluster_index_of(cluster, node_id);

    return index < 0 ? 0 : node_bit(&cluster->nodes[index]);
}

/* Checks REWRITE, and notes which nodes the arbiter's newest record names. */
static void follow_record(struct sim_cluster *cluster, const struct cluster *status, bool is_same_life)
{
    /* The record for a new verdict leaves out a node that has only an extended lease left. */
    bool must_keep_grants = is_same_life && status->phase != CLUSTER_PERSISTING;
    node_mask recorded = 0;

    for (const struct member *m = status->members; m != NULL; m = m->next) {
        node_mask bit = bit_of(cluster, m->node_id);

        if (m->grant.recorded_lease_ms > 0) {
            recorded |= bit;
        } else if (must_keep_grants && (cluster->restart.recorded & bit) && m->grant.state != GRANT_NONE) {
            world_fail(cluster->world, "REWRITE", "%s: node %u is dropped from the record, but has a grant",
                       cluster->name, m->node_id);
        }
    }
    cluster->restart.recorded = recorded;
}

/* Returns the winners if they have their votes, no other grant remains and no write is pending; else 0. */
static node_mask find_sole_holders(const struct sim_cluster *cluster, const struct cluster *status)
{
    node_mask holders = 0;

    if (status->phase != CLUSTER_SETTLED || status->record.in_flight || cluster->restart.write_failed) {
        return 0;
    }
    for (const struct member *m = status->members; m != NULL; m = m->next) {
        if (m->grant.state != GRANT_NONE && !node_set_has(&status->winner, m->node_id)) {
            return 0;
        }
    }
    for (uint32_t i = 0; i < status->winner.count; i++) {
        holders |= bit_of(cluster, status->winner.ids[i]);
    }
    return holders;
}

/* Returns whether the new arbiter has another reason to wait: a rival, a new ring or an unknown lease. */
static bool has_reason_to_wait(const struct sim_cluster *cluster, const struct cluster *status)
{
    for (const struct member *m = status->members; m != NULL; m = m->next) {
        bool was_holder = cluster->restart.holders & bit_of(cluster, m->node_id);

        if (!was_holder && (m->conn != 0 || m->grant.extended_s > 0)) {
            return true;
        }
        if (m->conn != 0 && !wire_ring_id_equal(m->reported.ring, cluster->restart.ring)) {
            return true;
        }
    }
    return status->connected_count > 0 && !status->restored_complete;
}

/* Checks RESUME, from the start of a new arbiter until it has settled the cluster. */
static void follow_return(struct sim_cluster *cluster, const struct cluster *status)
{
    if (has_reason_to_wait(cluster, status)) {
        cluster->restart.is_returning = false;
    } else if (status->phase == CLUSTER_SETTLED) {
        cluster->restart.is_returning = false;
        cluster->world->counts[COUNT_RESUMED]++;
    } else if (status->phase == CLUSTER_WAITING && status->waiting_code == WAIT_OTHER_VOTE) {
        world_fail(cluster->world, "RESUME", "%s: the only holders have returned, and wait for %s",
                   cluster->name, status->waiting_for);
    }
}

static void follow_cluster(struct sim_cluster *cluster, const struct arbiter_host *host,
                           const struct arbiter_event *event)
{
    const struct wire_bytes name = {(const uint8_t *)cluster->name, strlen(cluster->name)};
    const struct cluster *status = arbiter_find_cluster(host->arbiter, name);
    struct cluster_restart *restart = &cluster->restart;
    bool is_same_life = restart->host == host && restart->life == host->life;

    if (status == NULL) {
        if (is_same_life) {
            *restart = (struct cluster_restart){0};
        }
        return;
    }
    if (!is_same_life) {
        restart->host = host;
        restart->life = host->life;
        restart->is_returning = restart->holders != 0;
    }
    if (event->type == ARBITER_EV_PERSISTED && event->u.persisted.cluster_id == status->id &&
        event->u.persisted.generation == status->record.generation) {
        restart->write_failed = event->u.persisted.result != ARBITER_PERSIST_DONE;
    }
    follow_record(cluster, status, is_same_life);
    if (restart->is_returning) {
        follow_return(cluster, status);
    }
    if (!restart->is_returning) {
        restart->holders = find_sole_holders(cluster, status);
        restart->ring = status->winner_ring;
    }
}

void check_restart(struct arbiter_host *host, const struct arbiter_event *event)
{
    struct world *world = host->world;

    if (!host->settings.strict || host->is_evicted || world->only_safety) {
        return;
    }
    for (unsigned i = 0; i < world->cluster_count; i++) {
        follow_cluster(&world->clusters[i], host, event);
    }
}
