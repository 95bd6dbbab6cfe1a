/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Builds the view that an algorithm sees from the committed reports (docs/spec/arbitration.md section 4.3;
 * docs/spec/defects.md P8, U13 to U15).
 *
 * Clients that report the same ring and the same members form one partition. The reports are consistent if no
 * two partitions overlap. That one test catches two cases: node 1 lists node 2 although node 2 reports
 * another ring, or two partitions list the same silent node.
 */
#include "qnetd/logic/rules/view.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "common/base/array.h"
#include "qnetd/logic/algorithms/verdict.h"
#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/logic/rules/arrival.h"
#include "qnetd/logic/rules/extended.h"
#include "qnetd/logic/rules/incumbent.h"
#include "qnetd/logic/rules/stale.h"

static struct view_partition *partition_of(struct view_storage *storage, const struct member *member)
{
    for (size_t i = 0; i < storage->view.partition_count; i++) {
        struct view_partition *partition = &storage->partitions[i];

        if (wire_ring_id_equal(partition->ring, member->reported.ring) &&
            node_set_equal(&partition->members, &member->reported.membership))
            return partition;
    }
    return NULL;
}

static void add_report(struct view_storage *storage, const struct cluster *cluster,
                       const struct member *member, uint64_t now_ms)
{
    struct view_partition *partition = partition_of(storage, member);

    if (partition == NULL) {
        partition = &storage->partitions[storage->view.partition_count];
        memset(partition, 0, sizeof(*partition));
        node_set_copy(&partition->members, &member->reported.membership);
        storage->view.partition_count++;
        partition->ring = member->reported.ring;
        partition->lowest_reporting = member->node_id;
        partition->incumbent = node_set_overlap(&partition->members, &cluster->granted.nodes);
        partition->excluded = extended_find_blocker(cluster, member) != NULL;
        partition->stale = true;
    }
    partition->stale = partition->stale && stale_applies_to(cluster, member);
    incumbent_add_member(partition, cluster, member, &storage->config, now_ms);
    arrival_add_member(partition, cluster, member, now_ms);
    partition->promised = member->state.promised && partition->members.count == 1;
    partition->reporting++;
    partition->highest_reporting = member->node_id;
    partition->weighed += member->reported.ring_weight.is_known;
    partition->weight += member->reported.ring_weight.value;
    partition->pass += member->reported.heuristics == WIRE_HEURISTICS_PASS;
    partition->fail += member->reported.heuristics == WIRE_HEURISTICS_FAIL;
    if (!member->reported.keep_active_partition && algorithm_table[cluster->algorithm].keeps_active)
        storage->view.keep_active_partition = false;
}

/* Collects the union of the clients' node lists. Sets storage->why if the lists differ. */
static void gather_config(struct view_storage *storage, const struct cluster *cluster)
{
    const struct member *first = NULL;
    const struct node_set *listed;

    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        if (!member_is_reporting(cluster, m))
            continue;
        if (m->reported.has_config && first != NULL &&
            !node_set_equal(&first->reported.config, &m->reported.config)) {
            storage->view.config_disputed = true;
            snprintf(storage->why, sizeof(storage->why),
                     "nodes %u and %u have different configured node lists", first->node_id, m->node_id);
        }
        if (m->reported.has_config && first == NULL)
            first = m;
        listed = m->reported.has_config ? &m->reported.config : &m->reported.membership;
        node_set_unite(&storage->config, listed);
    }
}

static void explain_overlap(struct view_storage *storage, const struct view_partition *a,
                            const struct view_partition *b)
{
    char x[48];
    char y[48];

    node_set_text(&a->members, x, sizeof(x));
    node_set_text(&b->members, y, sizeof(y));
    snprintf(storage->why, sizeof(storage->why),
             "node %u reports members %s (ring %x.%llx), node %u reports members %s (ring %x.%llx)",
             a->lowest_reporting, x, a->ring.node_id, (unsigned long long)a->ring.seq, b->lowest_reporting, y,
             b->ring.node_id, (unsigned long long)b->ring.seq);
}

/*
 * Returns whether any partitions overlap. In each overlapping pair, the partition with the older ring is
 * marked as disputed. If the ring numbers are equal, both are.
 */
static bool find_overlap(struct view_storage *storage)
{
    bool found = false;

    for (size_t i = 0; i < storage->view.partition_count; i++) {
        for (size_t j = i + 1; j < storage->view.partition_count; j++) {
            struct view_partition *a = &storage->partitions[i];
            struct view_partition *b = &storage->partitions[j];

            if (!node_set_overlap(&a->members, &b->members))
                continue;
            a->disputed = a->disputed || a->ring.seq <= b->ring.seq;
            b->disputed = b->disputed || b->ring.seq <= a->ring.seq;
            if (!found)
                explain_overlap(storage, a, b);
            found = true;
        }
    }
    return found;
}

/* Where a node counts: in the partition that it reports, or else in the newest ring that lists it. */
struct whereabouts {
    const struct view_partition *reported; /* NULL if the node does not report */
    uint64_t newest_seq;
};

/* Returns the position of a node, which must be in the set. */
static size_t index_of(const struct node_set *set, uint32_t node_id)
{
    size_t index;

    ARRAY_BISECT(index, set->count, set->ids[index] < node_id);
    return index;
}

/* Fills in `places`, which has one entry for each node of `named`, the union of all reported memberships. */
static void locate_nodes(struct view_storage *storage, const struct cluster *cluster,
                         const struct node_set *named, struct whereabouts *places)
{
    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        if (!member_is_reporting(cluster, m))
            continue;
        places[index_of(named, m->node_id)].reported = partition_of(storage, m);
        for (uint32_t i = 0; i < m->reported.membership.count; i++) {
            struct whereabouts *place = &places[index_of(named, m->reported.membership.ids[i])];

            if (place->newest_seq < m->reported.ring.seq)
                place->newest_seq = m->reported.ring.seq;
        }
    }
}

/*
 * Removes from the partition the nodes that have moved on to another ring. A node whose core hangs still
 * lists them, because it keeps reporting its old membership.
 */
static void drop_moved_on(struct view_partition *partition, const struct node_set *named,
                          const struct whereabouts *places)
{
    struct node_set *members = &partition->members;
    uint32_t kept = 0;

    for (uint32_t i = 0; i < members->count; i++) {
        const struct whereabouts *place = &places[index_of(named, members->ids[i])];
        bool has_stayed =
            place->reported != NULL ? place->reported == partition : place->newest_seq <= partition->ring.seq;

        if (has_stayed)
            members->ids[kept++] = members->ids[i];
    }
    members->count = kept;
}

static void settle_overlap(struct view_storage *storage, const struct cluster *cluster)
{
    struct node_set named = {NULL, 0};
    struct whereabouts *places;

    for (size_t i = 0; i < storage->view.partition_count; i++)
        node_set_unite(&named, &storage->partitions[i].members);
    places = q_calloc(named.count, sizeof(*places));
    locate_nodes(storage, cluster, &named, places);
    for (size_t i = 0; i < storage->view.partition_count; i++)
        drop_moved_on(&storage->partitions[i], &named, places);
    free(places);
    node_set_fini(&named);
}

/*
 * Removes unconfigured nodes from the partitions, as ffsplit requires (defect U14). This must follow the
 * grouping into partitions, which compares the memberships as they were reported.
 */
static void keep_configured(struct view_storage *storage)
{
    for (size_t i = 0; i < storage->view.partition_count; i++)
        node_set_intersect(&storage->partitions[i].members, &storage->config);
}

static bool is_recovering(const struct cluster *cluster, uint64_t now_ms)
{
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (m->grant.state == GRANT_EXPIRING && m->grant.restored && now_ms < m->grant.until_ms)
            return true;
    return false;
}

/* Returns whether all clients have sent a node list and report only listed nodes. lms requires neither. */
static bool names_only_configured(const struct cluster *cluster, const struct node_set *config)
{
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (member_is_reporting(cluster, m) &&
            (!m->reported.has_config || !node_set_is_subset(&m->reported.membership, config)))
            return false;
    return true;
}

static size_t count_reporting(const struct cluster *cluster)
{
    size_t count = 0;

    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        count += member_is_reporting(cluster, m);
    return count;
}

bool view_names_too_many(const struct cluster *cluster, const struct node_set *list, uint32_t max)
{
    struct node_set all = {NULL, 0};
    bool too_many;

    node_set_copy(&all, list);
    for (const struct member *m = cluster->members; m != NULL && all.count <= max; m = m->next) {
        if (m->conn == 0)
            continue;
        node_set_unite(&all, &m->reported.config);
        node_set_unite(&all, &m->reported.membership);
    }
    too_many = all.count > max;
    node_set_fini(&all);
    return too_many;
}

enum view_state view_build(const struct cluster *cluster, bool forced, uint64_t now_ms,
                           struct view_storage *storage)
{
    size_t reporting = count_reporting(cluster);
    bool overlap;

    memset(storage, 0, sizeof(*storage));
    storage->view.config = &storage->config;
    if (reporting == 0)
        return VIEW_EMPTY;
    storage->partitions = q_calloc(reporting, sizeof(*storage->partitions));
    storage->view.algorithm = cluster->algorithm;
    storage->view.tie_breaker = cluster->tie_breaker;
    storage->view.keep_active_partition = true;
    storage->view.refuses_stale = cluster_refuses_stale(cluster);
    storage->view.was_tie_by_id = cluster->verdict.is_tie_by_id;
    storage->view.partitions = storage->partitions;
    gather_config(storage, cluster);
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (member_is_reporting(cluster, m))
            add_report(storage, cluster, m, now_ms);
    overlap = find_overlap(storage);
    if (storage->why[0] != '\0' && !forced)
        return VIEW_UNSTABLE;
    if (overlap)
        settle_overlap(storage, cluster);
    storage->view.recovering = is_recovering(cluster, now_ms);
    storage->knows_all = names_only_configured(cluster, &storage->config);
    if (algorithm_table[cluster->algorithm].needs_config)
        keep_configured(storage);
    return VIEW_STABLE;
}

void view_fini(struct view_storage *storage)
{
    for (size_t i = 0; i < storage->view.partition_count; i++)
        node_set_fini(&storage->partitions[i].members);
    free(storage->partitions);
    node_set_fini(&storage->config);
}

void view_warn(struct arbiter *a, struct cluster *cluster, const struct view *view)
{
    /*
     * Do not warn of an odd number while the node lists differ. The extra node may be one that was removed
     * and has been switched on again.
     */
    bool odd = algorithm_table[cluster->algorithm].single_vote && view->config->count % 2 == 1 &&
               !view->config_disputed;
    bool stray = cluster->tie_breaker.mode == WIRE_TIE_BREAKER_NODE_ID &&
                 !node_set_has(view->config, cluster->tie_breaker.node_id);

    if (odd && !cluster->warned_odd)
        emit_cluster_note(a, LOG_WARNING, cluster, 0,
                          "ffsplit with an odd number of nodes (%u): with the device's vote counted, a bare "
                          "majority of the nodes is no longer quorate by itself. Use lms, or no device",
                          view->config->count);
    if (stray && !cluster->warned_tie_breaker)
        emit_cluster_note(
            a, LOG_WARNING, cluster, 0,
            "the tie-breaker names node %u, which is not configured: ties go to the lowest node id. "
            "Correct quorum.device.net.tie_breaker",
            cluster->tie_breaker.node_id);
    cluster->warned_odd = odd;
    cluster->warned_tie_breaker = stray;
}
