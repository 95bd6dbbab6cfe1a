/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/scenario_pair.h"

#include <string.h>

#include "tests/sim/cluster/arbiter_host.h"
#include "tests/sim/cluster/check.h"
#include "tests/sim/cluster/core.h"
#include "tests/sim/cluster/device.h"
#include "tests/sim/cluster/disk.h"
#include "tests/sim/cluster/network.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/store.h"

#define STRIKES_MAX 8       /* in one run */
#define ADMIN_WAIT_MS 60000 /* the administrator sits out a wait of this length */

static struct prng *dice(struct world *world)
{
    return &world->prng;
}

static bool is_calm(const struct world *world)
{
    return world->no_more_faults_ms != 0;
}

static struct node *peer_of(const struct node *node)
{
    node_mask others = node->cluster->config & ~node_bit(node);

    return &node->cluster->nodes[__builtin_ctz(others)];
}

bool scenario_is_pair(const struct sim_cluster *cluster)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if ((cluster->config & (1u << i)) && cluster->nodes[i].ops != &device_agent) {
            return false;
        }
    }
    return mask_count(cluster->config) == 2;
}

/* ---- settings ------------------------------------------------------------------------------------------ */

static uint32_t roll_setting(struct world *world)
{
    uint32_t roll = prng_below(dice(world), 100);

    if (roll < 5) {
        return 0;
    }
    if (roll < 35) {
        return prng_between(dice(world), 10, 60);
    }
    return roll < 55 ? AGENT_WITHOUT_ARBITER_DEFAULT_S : WIRE_FOREVER_S;
}

/* Both nodes propose themselves only if a result changes while the other node's proposal is on its way. */
static void prepare_rival_proposals(struct sim_cluster *cluster)
{
    cluster->settings.heuristics_used = cluster->settings.heuristics_on = true;
    cluster->settings.heuristics_interval_ms = 500;
    cluster->group_late_permille = 500;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        cluster->nodes[i].heuristics = WIRE_HEURISTICS_FAIL;
    }
}

void scenario_pair_prepare(struct sim_cluster *cluster)
{
    struct world *world = cluster->world;
    uint32_t setting_s = roll_setting(world);

    cluster->election_delay_ms = prng_chance(dice(world), 200) ? AGENT_ELECTION_DELAY_DEFAULT_MS
                                                               : prng_between(dice(world), 1000, 15000);
    cluster->group_late_permille = prng_chance(dice(world), 500) ? 0 : prng_below(dice(world), 400);
    if (world->pairs && setting_s == WIRE_FOREVER_S && prng_chance(dice(world), 200)) {
        prepare_rival_proposals(cluster);
    }
    if (prng_chance(dice(world), 500)) {
        disk_fill_spare(&world->hosts[0], cluster);
    }
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct node *node = &cluster->nodes[i];

        node->without_arbiter_s = prng_chance(dice(world), 100) ? roll_setting(world) : setting_s;
        if (prng_chance(dice(world), 200)) {
            disk_roll_faults(world, &node->disk.faults);
        }
    }
}

/* A damaged file stands for whatever the setting allows (README.md, "What is assumed"). */
static bool setting_covers_disk(const struct node *node, uint32_t setting_s)
{
    return setting_s >= node->disk.stored.agreement.seconds &&
           (node->disk.stored.promise == 0 || setting_s == WIRE_FOREVER_S);
}

static void fault_setting(struct sim_cluster *cluster, struct node *node)
{
    uint32_t setting_s = roll_setting(cluster->world);
    bool everywhere = prng_chance(dice(cluster->world), 600);

    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct node *other = &cluster->nodes[i];

        if ((everywhere || other == node) &&
            (!other->disk.damaged || setting_covers_disk(other, setting_s))) {
            node_set_without_arbiter(other, setting_s);
        }
    }
}

/* ---- nodes --------------------------------------------------------------------------------------------- */

static uint32_t long_time(struct world *world)
{
    uint32_t roll = prng_below(dice(world), 100);

    return prng_between(dice(world), 1000,
                        roll < 45   ? 15000
                        : roll < 70 ? 60000
                        : roll < 97 ? 150000
                                    : 400000);
}

static void later(struct node *node, uint32_t after_ms, occurrence_fn fn, uint64_t a)
{
    schedule_add(&node->world->schedule, node->world->now_ms + after_ms, fn, node, a, 0, 0);
}

static void on_boot(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (!is_calm(node->world) && (node->cluster->config & node_bit(node))) {
        node_start(node);
    }
}

/* a: boot */
static void on_power_off(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (!is_calm(node->world) && node->boot == occurrence->a) {
        node_crash(node);
    }
}

static void fault_off(struct node *node)
{
    struct world *world = node->world;

    if (node_responds(node) && prng_chance(dice(world), 400)) {
        node_device_stop(node);
        later(node, prng_below(dice(world), 3000), on_power_off, node->boot);
    } else {
        node_crash(node);
    }
    if (prng_chance(dice(world), 600)) {
        later(node, long_time(world), on_boot, 0);
    }
}

static void fault_restart_device(struct node *node)
{
    if (!node_responds(node)) {
        return;
    }
    node_device_kill(node);
    if (prng_chance(dice(node->world), 200) && setting_covers_disk(node, node->without_arbiter_s)) {
        NOTE(node->world, node, "its file is damaged");
        node->disk.damaged = true;
    }
    node_device_start(node, prng_between(dice(node->world), 200, 3000));
}

static void reconnect(struct node *node)
{
    network_path(node, true, true);
    node->color = 0;
    node->cluster->core->topology_changed(node->cluster);
}

static void on_reconnect(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (!is_calm(node->world)) {
        reconnect(node);
    }
}

/* From the other node and from the arbiter. */
static void isolate(struct node *node)
{
    NOTE(node->world, node, "is cut off from everything");
    network_path(node, false, false);
    node->color = peer_of(node)->color == 0 ? 1 : 0;
    node->cluster->core->topology_changed(node->cluster);
    later(node, 15000 + long_time(node->world), on_reconnect, 0);
}

static void bring_back(struct node *node)
{
    network_path(node, true, true);
    node_start(node);
    if (node->up && !node->device_wanted) {
        node_device_start(node, 100);
    }
}

static void fault_repair(struct sim_cluster *cluster)
{
    NOTE(cluster->world, NULL, "%s: everything is repaired", cluster->name);
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if (cluster->config & (1u << i)) {
            reconnect(&cluster->nodes[i]);
            bring_back(&cluster->nodes[i]);
        }
    }
}

/* a: which direction is up */
static void on_one_way(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (!is_calm(node->world)) {
        network_path(node, occurrence->a != 0, occurrence->a == 0);
    }
}

/* The node's confirmation is held up until the other node is back. Nothing reaches the node after that. */
static void fault_late_confirmation(struct node *node)
{
    network_path(node, false, true);
    node->color = peer_of(node)->color == 0 ? 1 : 0;
    node->cluster->core->topology_changed(node->cluster);
    bring_back(peer_of(node));
    later(node, prng_between(dice(node->world), 50, 600), on_one_way, 1);
    later(node, 15000 + long_time(node->world), on_reconnect, 0);
}

/* ---- the arbiter --------------------------------------------------------------------------------------- */

static void on_hosts_back(const struct occurrence *occurrence)
{
    struct world *world = occurrence->who;

    for (unsigned i = 0; i < world->host_count; i++) {
        if (world->hosts[i].nodes_blocked) {
            network_host_path(&world->hosts[i], true);
        }
    }
}

static void block_hosts(struct world *world, uint32_t duration_ms)
{
    for (unsigned i = 0; i < world->host_count; i++) {
        network_host_path(&world->hosts[i], false);
    }
    schedule_add(&world->schedule, world->now_ms + duration_ms, on_hosts_back, world, 0, 0, 0);
}

/* The records of ordinary grants are in /run, and never survive this. */
static void reboot_host(struct arbiter_host *host, uint32_t duration_ms)
{
    uint32_t roll = prng_below(dice(host->world), 100);

    if (host->arbiter == NULL) {
        return;
    }
    host->restart_ms = duration_ms;
    arbiter_host_crash(host, CRASH_HOST);
    host->restart_ms = 500;
    if (host->world->several) {
        if (roll < 20) {
            store_wipe(host->world);
        }
        return;
    }
    arbiter_host_lose_disk(host);
    if (roll < 15) {
        disk_lose(host);
    } else if (roll < 20) {
        disk_damage(host);
    } else if (roll < 55) {
        disk_swap(host);
    }
}

static void reboot_arbiters(struct world *world, uint32_t duration_ms)
{
    for (unsigned i = 0; i < world->host_count; i++) {
        reboot_host(&world->hosts[i], duration_ms);
    }
}

static void confirm_off(struct node *node)
{
    const char *name = node->cluster->name;
    struct arbiter_event event = {.type = ARBITER_EV_NODE_OFF,
                                  .u.node_off = {{(const uint8_t *)name, strlen(name)}, node->id}};

    for (unsigned i = 0; i < node->world->host_count && !node->up; i++) {
        struct arbiter_host *host = &node->world->hosts[i];

        if (host->arbiter != NULL && !host->paused &&
            arbiter_check_node_off(host->arbiter, event.u.node_off.name, node->id) ==
                ARBITER_NODE_OFF_ACCEPTED) {
            check_on_node_off(node);
            arbiter_host_step(host, &event, NULL);
        }
    }
}

static void confirm_off_on(struct node *peer, const struct node *node)
{
    struct device_event event = {.type = DEVICE_EV_CONFIRM_OFF, .node_id = node->id};
    uint64_t until_ms;

    if (!node->up && peer->rights.promised && !node_device_frozen(peer, &until_ms)) {
        node_give(peer, &event);
        node->world->counts[COUNT_CONFIRMED_OFF] += !peer->rights.promised;
    }
}

/* ---- faults -------------------------------------------------------------------------------------------- */

/* The worst that can happen to a survivor: nobody can reach it, and everybody else starts afresh. */
static void fault_forget_survivor(struct node *node)
{
    struct node *survivor = node_serves(node) ? node : peer_of(node);

    isolate(survivor);
    if (prng_chance(dice(node->world), 750)) {
        reboot_arbiters(node->world, prng_between(dice(node->world), 500, 8000));
    }
    if (prng_chance(dice(node->world), 300)) {
        fault_restart_device(peer_of(survivor));
    }
    bring_back(peer_of(survivor));
}

static void fault_power(struct node *node)
{
    struct world *world = node->world;

    node_crash(node);
    node_crash(peer_of(node));
    reboot_arbiters(world, prng_between(dice(world), 500, 20000));
    later(node, prng_between(dice(world), 500, 20000), on_boot, 0);
    later(peer_of(node), long_time(world), on_boot, 0);
}

void scenario_pair_fault(struct sim_cluster *cluster, struct node *node)
{
    struct world *world = cluster->world;
    uint32_t roll = prng_below(dice(world), 100);

    if (!(cluster->config & node_bit(node))) {
        node = peer_of(node);
    }
    if (roll < 18) {
        fault_off(node);
    } else if (roll < 24) {
        isolate(node);
    } else if (roll < 38) {
        fault_forget_survivor(node);
    } else if (roll < 50) {
        reboot_arbiters(world, long_time(world));
    } else if (roll < 57) {
        block_hosts(world, 40000 + long_time(world));
    } else if (roll < 75) {
        fault_repair(cluster);
    } else if (roll < 81) {
        fault_setting(cluster, node);
    } else if (roll < 84) {
        disk_roll_faults(world, &world->hosts[0].disk_faults);
    } else if (roll < 87) {
        disk_roll_faults(world, &node->disk.faults);
    } else if (roll < 92) {
        fault_restart_device(node);
    } else if (roll < 94) {
        fault_power(node);
    } else {
        confirm_off(node->up ? peer_of(node) : node);
        confirm_off_on(node->up ? node : peer_of(node), node->up ? peer_of(node) : node);
    }
}

static void on_strike(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (is_calm(node->world) || !scenario_is_pair(node->cluster) ||
        !(node->cluster->config & node_bit(node))) {
        return;
    }
    node->world->faults++;
    switch (prng_below(dice(node->world), 7)) {
    case 4: /* both may now think that they are to be elected */
        node_set_heuristics(node, WIRE_HEURISTICS_FAIL);
        node_set_heuristics(peer_of(node), WIRE_HEURISTICS_PASS);
        break;
    case 0:
        fault_late_confirmation(node);
        break;
    case 1:
        fault_forget_survivor(node);
        break;
    case 2:
        isolate(node);
        break;
    case 3:
        fault_restart_device(node);
        break;
    default:
        scenario_pair_fault(node->cluster, node);
        break;
    }
}

void scenario_pair_strike(struct node *node)
{
    struct world *world = node->world;

    if (world->strikes < STRIKES_MAX && world->strike_permille > 0 &&
        prng_chance(dice(world), world->strike_permille)) {
        world->strikes++;
        later(node, prng_chance(dice(world), 600) ? 0 : prng_below(dice(world), 100), on_strike, 0);
    }
}

/* ---- how it ends --------------------------------------------------------------------------------------- */

void scenario_pair_calm(struct world *world)
{
    const struct occurrence now = {.who = world};

    world->strike_permille = 0;
    on_hosts_back(&now);
    for (unsigned i = 0; i < world->host_count; i++) {
        world->hosts[i].disk_faults = (struct disk_faults){0};
        if (world->hosts[i].arbiter == NULL && world->hosts[i].life > 0) {
            arbiter_host_start(&world->hosts[i]);
        }
    }
    for (unsigned i = 0; i < world->cluster_count; i++) {
        for (unsigned j = 0; j < world->clusters[i].node_count; j++) {
            world->clusters[i].nodes[j].disk.faults = (struct disk_faults){0};
        }
    }
}

/* Whether the node can renew a lease, or give it up. */
static bool is_absent(const struct node *node)
{
    return !node_responds(node) || !node->path_to_arbiter || !node->path_to_device;
}

/* True at the first call for this node. */
static bool switch_off_for(struct node *node, struct node *absent)
{
    if (node->attended_ms == 0) {
        node->attended_ms = node->world->now_ms;
    }
    node_crash(absent);
    confirm_off(absent);
    confirm_off_on(node, absent);
    return node->attended_ms == node->world->now_ms;
}

/* A promise also outlives a longer node list, until all nodes of that list have been in one ring. */
static bool attend_promise(struct node *node)
{
    struct sim_cluster *cluster = node->cluster;
    bool is_pair = mask_count(cluster->config) == 2, waits = false;

    for (unsigned i = 0; i < cluster->node_count && node->rights.promised && !is_absent(node); i++) {
        struct node *other = &cluster->nodes[i];

        if ((node_responds(other) && other->color == node->color) || (is_pair && other != peer_of(node))) {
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

bool scenario_pair_attend(struct sim_cluster *cluster)
{
    bool waits = false;

    for (unsigned i = 0; i < cluster->node_count; i++) {
        waits = attend_refusal(&cluster->nodes[i]) || attend_promise(&cluster->nodes[i]) || waits;
    }
    return waits;
}
