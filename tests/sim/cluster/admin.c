/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/admin.h"

#include <string.h>

#include "tests/sim/cluster/arbiter_host.h"
#include "tests/sim/cluster/check.h"
#include "tests/sim/cluster/check_data.h"
#include "tests/sim/cluster/device.h"
#include "tests/sim/cluster/disk.h"
#include "tests/sim/cluster/network.h"
#include "tests/sim/cluster/node.h"

#define ADMIN_WAIT_MS 60000 /* the administrator lets a wait of this length run out */
#define ADMIN_REPEAT_MS 1000

/*
 * Records that the node was confirmed to be off. The administrator thereby also confirms that earlier
 * arbiters are gone for good, so the spare host's record is cleared.
 */
static void note_confirmation(struct node *node)
{
    check_on_node_off(node);
    disk_clear_spare(&node->world->hosts[0], node->cluster);
    node->world->counts[COUNT_CONFIRMED_OFF]++;
}

void admin_confirm_off(struct node *node)
{
    const char *name = node->cluster->name;
    struct arbiter_event event = {.type = ARBITER_EV_NODE_OFF,
                                  .u.node_off = {{(const uint8_t *)name, strlen(name)}, node->id}};

    for (unsigned i = 0; i < node->world->host_count && !node->up; i++) {
        struct arbiter_host *host = &node->world->hosts[i];

        if (host->arbiter != NULL && !host->paused &&
            arbiter_check_node_off(host->arbiter, event.u.node_off.name, node->id) ==
                ARBITER_NODE_OFF_ACCEPTED) {
            note_confirmation(node);
            arbiter_host_step(host, &event, NULL);
        }
    }
}

void admin_confirm_off_on(struct node *peer, struct node *node)
{
    struct device_event event = {.type = DEVICE_EV_CONFIRM_OFF, .node_id = node->id};
    uint64_t until_ms;

    if (peer->ops != &device_agent) {
        admin_confirm_off(node);
    } else if (!node->up && peer->device != NULL && !node_device_frozen(peer, &until_ms)) {
        note_confirmation(node);
        data_on_confirm_off(peer);
        node_give(peer, &event);
    }
}

/* Returns whether the node is down or cut off from the arbiter, and so can neither renew nor end a lease. */
static bool is_absent(const struct node *node)
{
    return !node_responds(node) || !node->path_to_arbiter || !node->path_to_device;
}

/*
 * Powers off `absent`, and confirms that on `node`. Returns true at the first call for these two nodes.
 *
 * A new confirmation replaces one that is pending, so a distant arbiter gets time to answer in between.
 */
static bool switch_off_for(struct node *node, struct node *absent)
{
    bool is_first = !(node->attended & node_bit(absent));
    uint64_t since_ms = node->world->now_ms - node->confirmed_ms;

    node->attended |= node_bit(absent);
    node_crash(absent);
    if (is_first || since_ms == 0 || since_ms >= ADMIN_REPEAT_MS) {
        node->confirmed_ms = node->world->now_ms;
        admin_confirm_off_on(node, absent);
    }
    return is_first;
}

/*
 * Switches off the nodes for which `node` waits because of its promise in a pre-election. If the node list
 * has grown, that promise lasts until all listed nodes have been in one ring.
 */
static bool attend_promise(struct node *node)
{
    struct sim_cluster *cluster = node->cluster;
    bool is_pair = mask_count(cluster->config) == 2, waits = false;

    for (unsigned i = 0; i < cluster->node_count && node->rights.promised && !is_absent(node); i++) {
        struct node *other = &cluster->nodes[i];

        if ((node_responds(other) && other->color == node->color) ||
            (is_pair && !(cluster->config & node_bit(other)) && other->id != node->disk.stored.promised_to)) {
            continue;
        }
        if (!is_pair || is_absent(other) || other->rights.promised) {
            waits = switch_off_for(node, other) || waits;
        }
    }
    return waits;
}

static bool attend_refusal(struct node *node)
{
    const struct extended_ledger *ledger = &node->ledger.extended;
    int index = cluster_index_of(node->cluster, ledger->waits_for);
    struct world *world = node->world;

    if (index < 0 || is_absent(node) || node->ledger.now_conn == NULL ||
        !is_absent(&node->cluster->nodes[index])) {
        return false;
    }
    if (ledger->waits_until_ms < world->no_more_faults_ms + ADMIN_WAIT_MS) {
        return world->now_ms < ledger->waits_until_ms;
    }
    return switch_off_for(node, &node->cluster->nodes[index]);
}

/*
 * Helps a node that is refused as stale. Waits a while for the nodes with current data, and then switches
 * them off, even if they are running.
 */
static bool attend_stale(struct node *node)
{
    bool waits = false;

    if (node->data.awaited == 0 || (node->data.awaited & node->members) || is_absent(node) ||
        node->ledger.now_conn == NULL) {
        return false;
    }
    if (node->world->now_ms < node->world->no_more_faults_ms + ADMIN_WAIT_MS) {
        return true;
    }
    for (node_mask rest = node->data.awaited; rest != 0; rest &= rest - 1) {
        waits = switch_off_for(node, &node->cluster->nodes[__builtin_ctz(rest)]) || waits;
    }
    return waits;
}

/* Returns whether some node has told the arbiter of a later ring than this node's. */
static bool has_older_ring(const struct node *node)
{
    for (unsigned i = 0; i < node->cluster->node_count; i++) {
        if (node->cluster->nodes[i].ledger.ring.seq > node->ring.seq) {
            return true;
        }
    }
    return false;
}

/*
 * Helps a side that is refused as stale because its ring is older than the recorded one, and none of its
 * current nodes reaches the arbiter (docs/design/safety.md, "Stale nodes", rule 2). Repairs the path of one
 * such node, which must be enough.
 */
static bool attend_older_ring(struct node *node)
{
    struct sim_cluster *cluster = node->cluster;
    node_mask current = node->data.awaited & node->members;
    bool is_minority = cluster->settings.algorithm == WIRE_ALGORITHM_FFSPLIT &&
                       2 * mask_count(node->members) < mask_count(cluster->config);
    struct node *cut_off = NULL;

    if (current == 0 || is_absent(node) || is_minority || !has_older_ring(node)) {
        return false;
    }
    for (node_mask rest = current; rest != 0; rest &= rest - 1) {
        cut_off = &cluster->nodes[__builtin_ctz(rest)];
        if (!node_responds(cut_off) || !is_absent(cut_off)) {
            return false;
        }
    }
    network_path(cut_off, true, true);
    node->world->counts[COUNT_OLDER_RING]++;
    return true;
}

bool admin_attend(struct sim_cluster *cluster)
{
    bool waits = false;

    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct node *node = &cluster->nodes[i];

        waits = attend_refusal(node) || attend_promise(node) || attend_stale(node) ||
                attend_older_ring(node) || waits;
    }
    return waits;
}
