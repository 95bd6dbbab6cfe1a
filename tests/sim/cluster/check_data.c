/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/check_data.h"

#include <sys/param.h>

#include "common/base/fields.h"
#include "common/base/printable.h"

/* For this long after a partition has got the vote, the arbiter does not yet protect its writes. */
#define UNPROTECTED_MS 10000
/* The arbiter has surely updated its record after this time, which covers an echo and a write. */
#define RECORDED_MS 5000

static uint32_t version_of(const struct sim_cluster *cluster, node_mask nodes)
{
    uint32_t version = 0;

    for (; nodes != 0; nodes &= nodes - 1) {
        version = MAX(version, cluster->nodes[__builtin_ctz(nodes)].data.version);
    }
    return version;
}

static void give_version(struct sim_cluster *cluster, node_mask nodes, uint32_t version)
{
    for (; nodes != 0; nodes &= nodes - 1) {
        cluster->nodes[__builtin_ctz(nodes)].data.version = version;
    }
}

static bool needs_vote(const struct sim_cluster *cluster, node_mask ring, node_mask config)
{
    if (cluster->settings.algorithm == WIRE_ALGORITHM_FFSPLIT) {
        return 2 * mask_count(ring) <= mask_count(config) + 1;
    }
    return mask_count(ring) < mask_count(config);
}

/* Returns whether all members are still in the node's ring. */
static bool ring_is_intact(const struct node *node)
{
    for (node_mask rest = node->members; rest != 0; rest &= rest - 1) {
        const struct node *member = &node->cluster->nodes[__builtin_ctz(rest)];

        if (!member->up || !wire_ring_id_equal(member->ring, node->ring)) {
            return false;
        }
    }
    return true;
}

/* Notes that all nodes outside `running` may be refused as stale from `stale_ms` on. */
static void leave_others_out(struct sim_cluster *cluster, node_mask running, uint64_t stale_ms)
{
    for (node_mask rest = cluster_all(cluster) & ~running; rest != 0; rest &= rest - 1) {
        struct node_data *data = &cluster->nodes[__builtin_ctz(rest)].data;

        data->current_until_ms = MIN(data->current_until_ms, stale_ms);
    }
}

static bool has_ack(const struct node *node)
{
    const struct ledger *ledger = &node->ledger;

    return ledger->now_conn != NULL && ledger->verdict == WIRE_VOTE_ACK &&
           wire_ring_id_equal(ledger->verdict_ring, node->ring);
}

/* Lets the node write a new version, once per ring, as soon as the arbiter must protect that write. */
static void write_data(struct node *node)
{
    struct sim_cluster *cluster = node->cluster;
    bool has_lease = node->rights.extended_until_ms > 0 && node->rights.members == node->members;
    bool has_lasted = has_ack(node) && node->rights.has_verdict &&
                      node->ledger.now_conn->heard_ms > cluster->data.acked_ms + UNPROTECTED_MS + RECORDED_MS;

    if (node->data.has_written || !node_serves(node) || !(has_lease || has_lasted) || !ring_is_intact(node)) {
        return;
    }
    node->data.has_written = true;
    give_version(cluster, node->members, ++cluster->data.version);
    NOTE(node->world, node, "writes version %u", cluster->data.version);
}

static void replicate(struct node *node)
{
    struct sim_cluster *cluster = node->cluster;
    bool needs_no_vote = !needs_vote(cluster, node->members, node->config);

    if (wire_ring_id_equal(node->data.ring, node->ring)) {
        return;
    }
    node->data.ring = node->ring;
    node->data.has_written = false;
    give_version(cluster, node->members,
                 needs_no_vote ? cluster->data.version : version_of(cluster, node->members));
}

/* Returns whether the data is unprotected: records were lost, a disk was bad, or a node was removed. */
static bool is_in_doubt(const struct sim_cluster *cluster)
{
    bool any = cluster->world->records_lost || cluster->world->hosts[0].disk_faults.has_been_bad;

    for (node_mask rest = cluster->config; rest != 0; rest &= rest - 1) {
        const struct node *node = &cluster->nodes[__builtin_ctz(rest)];

        any = any || node->disk.damaged || node->waits.was_removed;
    }
    return any;
}

void data_follow(struct sim_cluster *cluster)
{
    struct world *world = cluster->world;

    cluster->data.is_protected = cluster->data.is_protected && !is_in_doubt(cluster);
    for (struct node *node = cluster->nodes; node < cluster->nodes + cluster->node_count; node++) {
        struct node_data *data = &node->data;

        if (node->up) {
            replicate(node);
            write_data(node);
        }
        if (node->device != NULL && (node->rights.elected || node->rights.extended_until_ms > 0)) {
            leave_others_out(cluster, node->rights.members, 0);
        }
        if (node->ledger.now_conn != NULL &&
            node->ledger.now_conn->heard_ms > data->joined_ms + RECORDED_MS) {
            data->joined_conn = NULL;
        }
        /* Without a connected rival, the winner may get its extended lease at once. */
        if (data->current_until_ms != SIM_NEVER && node->ledger.now_conn == NULL) {
            data->current_until_ms = 0;
        }
        if (data->joined_conn != NULL &&
            (data->joined_conn->host->life != data->joined_life || data->joined_conn->host->is_evicted)) {
            data->current_until_ms = 0; /* the write may have been lost */
        }
        if (!(cluster->config & node_bit(node)) || world->records_lost ||
            world->hosts[0].disk_faults.has_been_bad) {
            data->current_until_ms = 0;
        }
    }
}

void data_on_all_served(struct sim_cluster *cluster)
{
    const struct arbiter_settings *arbiter = &cluster->world->hosts[0].settings;

    if (cluster->world->stale_waits && cluster->settings.tls && arbiter->strict &&
        arbiter->client_cert_required && cluster->settings.algorithm != WIRE_ALGORITHM_TEST) {
        cluster->data.is_protected = true;
    }
}

void data_on_confirm_off(struct node *node)
{
    give_version(node->cluster, node->members, node->cluster->data.version);
    leave_others_out(node->cluster, node->members, 0);
    node->cluster->data.winner.current = 0;
}

/* Marks a node as current. This is provisional, because the arbiter may yet lose the write of its record. */
static void make_current(struct node *node, const struct conn *conn)
{
    node->data.current_until_ms = SIM_NEVER;
    node->data.joined_ms = node->world->now_ms;
    node->data.joined_conn = conn;
    node->data.joined_life = conn->host->life;
}

/* ---- a winner that is shut down right after its vote ---- */

static void note_winner(const struct conn *conn)
{
    struct sim_cluster *cluster = conn->node->cluster;
    struct newest_winner *winner = &cluster->data.winner;
    node_mask nodes = conn->node->ledger.membership;
    bool is_other = nodes != winner->nodes;
    bool has_forgotten = conn->host != winner->host || conn->host->life != winner->life;
    bool may_be_stale = true;

    if (!is_other && !has_forgotten) {
        return;
    }
    *winner = (struct newest_winner){.nodes = nodes,
                                     .host = conn->host,
                                     .life = conn->host->life,
                                     .acked_ms = cluster->world->now_ms,
                                     .version = cluster->data.version};
    for (const struct node *node = cluster->nodes; node < cluster->nodes + cluster->node_count; node++) {
        if ((nodes & node_bit(node)) && node->ledger.now_conn != NULL && node->data.is_promoted) {
            winner->was_promoted = true;
        }
        if (is_other && !has_forgotten && node->data.current_until_ms == SIM_NEVER &&
            node->data.joined_conn == NULL) {
            winner->current |= node_bit(node);
        }
        may_be_stale =
            may_be_stale && !((nodes & node_bit(node)) && node->data.current_until_ms == SIM_NEVER);
    }
    if (may_be_stale) { /* a stale winner replaces the current nodes for good */
        winner->current = 0;
    }
}

void data_on_received(const struct conn *conn, const struct wire_message *message)
{
    struct node *node = conn->node;
    struct newest_winner *winner = &node->cluster->data.winner;

    if ((message->present & WIRE_HAS_DEVICE_STATE) == 0) {
        return;
    }
    node->data.is_promoted =
        message->type == WIRE_INIT ? message->u.init.state.promoted : message->u.set_option.state.promoted;
    winner->left &= ~node_bit(node);
    if ((winner->nodes & node_bit(node)) && node->data.is_promoted) {
        winner->was_promoted = true;
    }
}

void data_on_shutdown(const struct conn *conn)
{
    struct sim_cluster *cluster = conn->node->cluster;
    struct newest_winner *winner = &cluster->data.winner;
    struct world *world = cluster->world;

    if (world->now_ms >= winner->acked_ms + UNPROTECTED_MS || winner->was_promoted) {
        return;
    }
    winner->left |= node_bit(conn->node);
    if ((winner->nodes & ~winner->left) != 0) {
        return;
    }
    for (struct node *node = cluster->nodes; node < cluster->nodes + cluster->node_count; node++) {
        if (node->data.version >= winner->version) {
            node->data.version = cluster->data.version;
        }
        if ((winner->current & ~winner->nodes & node_bit(node)) && conn->host == winner->host &&
            conn->host->life == winner->life) {
            make_current(node, conn);
            world->counts[COUNT_HANDED_BACK] += cluster->data.is_protected;
        }
    }
}

/* ---- verdicts ---- */

static void on_ack(const struct conn *conn)
{
    struct node *node = conn->node;
    struct sim_cluster *cluster = node->cluster;
    const struct ledger *report = &node->ledger;

    if (cluster->data.is_protected && needs_vote(cluster, report->membership, report->config) &&
        version_of(cluster, report->membership) < cluster->data.version) {
        world_fail(node->world, "STALE", "%s: node %u gets the vote with version %u of %u", cluster->name,
                   node->id, node->data.version, cluster->data.version);
    }
    note_winner(conn);
    cluster->data.acked_ms = node->world->now_ms;
    leave_others_out(cluster, report->membership, node->world->now_ms + UNPROTECTED_MS);
    if (node->data.current_until_ms != SIM_NEVER && wire_ring_id_equal(report->ring, node->ring) &&
        ring_is_intact(node)) {
        make_current(node, conn);
    }
}

void data_on_verdict(const struct conn *conn, const struct wire_message *message)
{
    struct node *node = conn->node;
    struct sim_cluster *cluster = node->cluster;
    char cause[FIELDS_SIZE];
    const char *current;

    printable_text(message->fields.data, message->fields.size, cause, sizeof(cause));
    current = fields_find(cause, "current");
    node->data.awaited = 0;
    for (uint32_t id; (id = fields_next_id(&current)) != 0;) {
        node->data.awaited |= 1u << cluster_index_of(cluster, id);
    }
    if (message->u.vote.vote == WIRE_VOTE_ACK) {
        on_ack(conn);
    }
    /*
     * Skip nodes that could not win anyway. The arbiter tells every loser why the best partition is refused,
     * so the reason may not be about this node.
     */
    if (node->data.awaited == 0 ||
        (cluster->settings.algorithm == WIRE_ALGORITHM_FFSPLIT &&
         2 * mask_count(node->ledger.membership) < mask_count(node->ledger.config)) ||
        (node->data.awaited & node_bit(node) &&
         (node->rights.promised || node->device == NULL || cluster->contradiction_ms != 0))) {
        return;
    }
    node->world->counts[COUNT_STALE] +=
        cluster->data.is_protected && node->data.version < cluster->data.version;
    if (!node->world->stale_waits || node->world->now_ms < node->data.current_until_ms) {
        world_fail(node->world, "CURRENT", "%s: node %u is refused as stale", cluster->name, node->id);
    }
}
