/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/check_waits.h"

#include "tests/sim/cluster/check_data.h"

#define LOOK_MS 1000
/* This many checks, LOOK_MS apart, leave time for a few messages and writes if no fault delays them. */
#define EXCHANGE_LOOKS 10

static bool is_at_work(const struct node *node)
{
    return node_responds(node) && node->ring_state == RING_OPERATIONAL && node->device != NULL &&
           !node->device_paused && !node->device_stopping && !node->disk.faults.has_been_bad &&
           node->config == node->cluster->config;
}

static void look_at_node(struct node *node)
{
    struct waits *waits = &node->waits;
    const struct conn *conn = node->ledger.now_conn;
    bool is_steady = is_at_work(node) && wire_ring_id_equal(waits->ring, node->ring) &&
                     waits->epoch == node->device_epoch && waits->faults == node->world->faults;
    bool is_served = is_steady && conn != NULL && conn == waits->conn && node->rights.has_verdict &&
                     conn->heard_ms + LOOK_MS > node->world->now_ms;

    waits->steady_looks = is_steady ? waits->steady_looks + 1 : 0;
    waits->served_looks = is_served ? waits->served_looks + 1 : 0;
    waits->ring = node->ring;
    waits->epoch = node->device_epoch;
    waits->conn = conn;
    waits->faults = node->world->faults;
    if (node->rights.extended_until_ms > 0 && waits->served_looks > 1 &&
        waits->offered == node->ledger.extended.number) {
        waits->held = waits->offered;
    }
    waits->offered = node->ledger.extended.number;
    if (!(node->cluster->config & node_bit(node)) && node->disk.stored.agreement.id != 0) {
        waits->was_removed = true;
    }
}

static void look_at_meeting(struct node *node, const struct node *other)
{
    if (node->waits.steady_looks < EXCHANGE_LOOKS || other->waits.steady_looks < EXCHANGE_LOOKS ||
        !wire_ring_id_equal(node->ring, other->ring) || node->cluster->group_late_permille > 0) {
        return;
    }
    if (other->waits.held == other->ledger.extended.number &&
        !(other->ledger.extended.half & node_bit(node))) {
        node->waits.seen_end[other->index] = other->waits.held;
    }
    if (node->rights.promised && node->waits.served_looks >= EXCHANGE_LOOKS &&
        node->members == node->config) {
        world_fail(node->world, "WAIT",
                   "%s: node %u has the arbiter's vote, but keeps its promise to node %u",
                   node->cluster->name, node->id, other->id);
    }
}

static void on_look(const struct occurrence *occurrence)
{
    struct sim_cluster *cluster = occurrence->who;
    struct world *world = cluster->world;
    bool all_are_served = !world->hosts[0].disk_faults.has_been_bad;

    for (unsigned i = 0; i < cluster->node_count; i++) {
        look_at_node(&cluster->nodes[i]);
    }
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct node *node = &cluster->nodes[i];

        if ((cluster->config & node_bit(node)) && node->waits.served_looks < EXCHANGE_LOOKS) {
            all_are_served = false;
        }
        for (unsigned j = 0; j < cluster->node_count; j++) {
            if (j != i) {
                look_at_meeting(node, &cluster->nodes[j]);
            }
        }
    }
    if (all_are_served) {
        data_on_all_served(cluster);
        world->records_lost = world->image_is_current = false;
        for (unsigned i = 0; i < cluster->node_count; i++) {
            cluster->nodes[i].waits.was_removed &= !(cluster->config & node_bit(&cluster->nodes[i]));
        }
    }
    waits_watch(cluster);
}

void waits_watch(struct sim_cluster *cluster)
{
    schedule_add(&cluster->world->schedule, cluster->world->now_ms + LOOK_MS, on_look, cluster, 0, 0, 0);
}

static bool had_bad_disk(const struct sim_cluster *cluster)
{
    bool any = cluster->world->hosts[0].disk_faults.has_been_bad;

    for (unsigned i = 0; i < cluster->node_count; i++) {
        any = any || cluster->nodes[i].disk.faults.has_been_bad;
    }
    return any;
}

static bool has_readded_node(const struct sim_cluster *cluster)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if (cluster->nodes[i].waits.was_removed && (cluster->config & node_bit(&cluster->nodes[i]))) {
            return true;
        }
    }
    return false;
}

bool waits_records_are_in_doubt(const struct sim_cluster *cluster)
{
    return cluster->world->records_lost || had_bad_disk(cluster) || has_readded_node(cluster);
}

/* Returns why the wait for `holder`'s lease is needless, or NULL if docs/howto/waiting.md allows it. */
static const char *why_needless(const struct conn *conn, const struct node *holder, uint64_t number)
{
    const struct extended_ledger *lease = &holder->ledger.extended;
    const struct node *node = conn->node;
    const struct ledger *ledger = &node->ledger;

    if (!(ledger->config & ~ledger->membership) && holder->ledger.now_conn == NULL) {
        return "all listed nodes are in its ring";
    }
    if (number == 0) {
        return waits_records_are_in_doubt(node->cluster) ? NULL : "no record has been lost";
    }
    if (node->waits.seen_end[holder->index] == number && !node->disk.faults.has_been_bad &&
        wire_ring_id_equal(ledger->ring, node->ring) && holder->ledger.now_conn == NULL) {
        return "they have been in one ring since";
    }
    if (lease->number == number && (lease->half & ledger->membership) && !node->world->records_lost &&
        2 * mask_count(ledger->membership) >= mask_count(ledger->config)) {
        return "its ring overlaps that half";
    }
    if (lease->number == number && lease->ended_life == conn->host->life && !node->world->several) {
        return "that node has given it up";
    }
    if (lease->number == number && lease->superseded_life == conn->host->life && !node->world->several) {
        return "a majority has reported a later ring";
    }
    return NULL;
}

void waits_on_refusal(const struct conn *conn, const struct wire_extended *lease)
{
    const struct node *node = conn->node;
    const struct sim_cluster *cluster = node->cluster;
    const char *why =
        why_needless(conn, &cluster->nodes[cluster_index_of(cluster, lease->node_id)], lease->number);

    if (why != NULL && node->world->halves && !node->world->only_safety) {
        world_fail(node->world, "WAIT", "%s: node %u waits for the lease of node %u, although %s",
                   cluster->name, node->id, lease->node_id, why);
    }
}
