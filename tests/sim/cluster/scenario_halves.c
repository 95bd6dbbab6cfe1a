/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/scenario_halves.h"

#include "tests/sim/cluster/admin.h"
#include "tests/sim/cluster/arbiter_host.h"
#include "tests/sim/cluster/check.h"
#include "tests/sim/cluster/check_waits.h"
#include "tests/sim/cluster/core.h"
#include "tests/sim/cluster/device.h"
#include "tests/sim/cluster/disk.h"
#include "tests/sim/cluster/network.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/store.h"

#define STRIKES_MAX 8 /* the most faults that scenario_halves_strike() injects in one run */

static struct prng *dice(struct world *world)
{
    return &world->prng;
}

static bool is_calm(const struct world *world)
{
    return world->no_more_faults_ms != 0;
}

/*
 * Returns the half that the node belongs to. That is its ring, if the ring has exactly half of the nodes.
 * Otherwise it is the first or the second half of the node list.
 */
static node_mask half_of(const struct node *node)
{
    node_mask config = node->cluster->config, site = config;

    if (node->up && (node->members & node_bit(node)) &&
        2 * mask_count(node->members & config) == mask_count(config)) {
        return node->members & config;
    }
    while (2 * mask_count(site) > mask_count(config)) {
        site &= site - 1;
    }
    return (site & node_bit(node)) ? site : config & ~site;
}

static node_mask rivals_of(const struct node *node)
{
    return node->cluster->config & ~half_of(node);
}

static struct node *peer_of(const struct node *node)
{
    return &node->cluster->nodes[__builtin_ctz(rivals_of(node))];
}

static void for_each(struct sim_cluster *cluster, node_mask nodes, void (*act)(struct node *node))
{
    for (; nodes != 0; nodes &= nodes - 1) {
        act(&cluster->nodes[__builtin_ctz(nodes)]);
    }
}

bool scenario_has_halves(const struct sim_cluster *cluster)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if ((cluster->config & (1u << i)) && cluster->nodes[i].ops != &device_agent) {
            return false;
        }
    }
    /* Stale nodes wait in any cluster. With an odd number of nodes, one "half" is larger by a node. */
    return wire_has_halves(cluster->settings.algorithm, mask_count(cluster->config)) ||
           (cluster->world->stale_waits && mask_count(cluster->config) > 2);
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
    return roll < 55 ? WITHOUT_ARBITER_DEFAULT_S : WIRE_FOREVER_S;
}

/*
 * Makes it likely that both nodes propose themselves in a pre-election. That happens only if a heuristics
 * result changes while the other node's proposal is in transit.
 */
static void prepare_rival_proposals(struct sim_cluster *cluster)
{
    cluster->settings.heuristics_used = cluster->settings.heuristics_on = true;
    cluster->settings.heuristics_interval_ms = 500;
    cluster->group_late_permille = 500;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        cluster->nodes[i].heuristics = WIRE_HEURISTICS_FAIL;
    }
}

void scenario_halves_prepare(struct sim_cluster *cluster)
{
    struct world *world = cluster->world;
    uint32_t setting_s = roll_setting(world);

    cluster->election_delay_ms = prng_chance(dice(world), 200) ? AGENT_ELECTION_DELAY_DEFAULT_MS
                                                               : prng_between(dice(world), 1000, 15000);
    cluster->group_late_permille = prng_chance(dice(world), 500) ? 0 : prng_below(dice(world), 400);
    if (world->halves && setting_s == WIRE_FOREVER_S && prng_chance(dice(world), 200)) {
        prepare_rival_proposals(cluster);
    }
    if (world->halves) {
        waits_watch(cluster);
    }
    if (prng_chance(dice(world), 500)) {
        disk_fill_spare(&world->hosts[0], cluster);
    }
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct node *node = &cluster->nodes[i];

        node->without_arbiter_s = prng_chance(dice(world), 100) ? roll_setting(world) : setting_s;
        if (prng_chance(dice(world), 400 / cluster->node_count)) {
            disk_roll_faults(world, &node->disk.faults);
        }
    }
}

/*
 * Returns whether this value of without_arbiter allows the agreement and the promise on the node's disk. Only
 * then may the run damage the node's file, because the agent falls back on the setting (README.md, "What is
 * assumed").
 */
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

/* Powers the node off. `a` is node->boot. */
static void on_power_off(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (!is_calm(node->world) && node->boot == occurrence->a) {
        node_crash(node);
    }
}

/*
 * Stops the device, and powers the node off after a delay, because Corosync may stop long after the device.
 */
static void shut_down(struct node *node)
{
    struct prng *prng = dice(node->world);

    if (node_responds(node)) {
        node_device_stop(node);
    }
    later(node, prng_below(prng, prng_chance(prng, 750) ? 3000 : 90000), on_power_off, node->boot);
}

static void fault_off(struct node *node)
{
    struct world *world = node->world;

    if (prng_chance(dice(world), 400)) {
        shut_down(node);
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
        node->disk.damaged = node->disk.faults.has_been_bad = true;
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

static void split(struct node *node)
{
    struct sim_cluster *cluster = node->cluster;
    node_mask half = half_of(node);

    for (unsigned i = 0; i < cluster->node_count; i++) {
        cluster->nodes[i].color = (half >> i) & 1;
    }
    cluster->core->topology_changed(cluster);
}

static void lose_arbiter(struct node *node)
{
    network_path(node, false, false);
    later(node, 15000 + long_time(node->world), on_reconnect, 0);
}

/* Cuts the node's half off from the other nodes and from the arbiter. */
static void isolate(struct node *node)
{
    NOTE(node->world, node, "and its half are cut off from everything");
    for_each(node->cluster, half_of(node), lose_arbiter);
    split(node);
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

/* Leaves one direction of the path up: to the arbiter if `a` is set, and otherwise from it. */
static void on_one_way(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (!is_calm(node->world)) {
        network_path(node, occurrence->a != 0, occurrence->a == 0);
    }
}

/*
 * Delays the node's confirmation until the other half is back, and then blocks the arbiter's answers to it.
 */
static void fault_late_confirmation(struct node *node)
{
    network_path(node, false, true);
    split(node);
    for_each(node->cluster, rivals_of(node), bring_back);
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

/*
 * Resets, wipes, damages or swaps the arbiter's disk, or leaves it alone. The arbiter can detect an old copy
 * of its disk only if all nodes have been served since the copy was made (README.md, "What is assumed").
 */
static void change_disk(struct arbiter_host *host, uint32_t roll)
{
    struct world *world = host->world;

    if (world->has_overlay && !world->image_is_current) {
        NOTE(world, NULL, "the arbiter's disk is reset");
        disk_copy(host->durable, host->spare);
        world->counts[COUNT_DISK_RESET]++;
    } else if (roll < 15) {
        disk_lose(host);
        host->settings.client_cert_required = roll >= 3;
    } else if (roll < 20) {
        disk_damage(host);
    } else if (roll < 45 && !world->has_overlay) {
        disk_swap(host);
    } else if (roll < 60 && !world->has_overlay && world->halves) {
        NOTE(world, NULL, "the arbiter's root becomes an overlay");
        disk_copy(host->spare, host->durable);
        world->has_overlay = world->image_is_current = true;
        return;
    } else {
        return;
    }
    world->records_lost = true;
}

/* Reboots an arbiter's host. That loses the records of ordinary grants, which are in /run. */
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
    change_disk(host, roll);
}

static void reboot_arbiters(struct world *world, uint32_t duration_ms)
{
    for (unsigned i = 0; i < world->host_count; i++) {
        reboot_host(&world->hosts[i], duration_ms);
    }
}

/* ---- faults -------------------------------------------------------------------------------------------- */

/*
 * Injects the worst case for a surviving half: cuts it off from everything, usually reboots the arbiters, and
 * brings the other half back.
 */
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
    for_each(node->cluster, rivals_of(survivor), bring_back);
}

/* Fails the node's half: by a partition if `a` is set, and otherwise by switching it off. */
static void on_second_failure(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (is_calm(node->world) || !scenario_has_halves(node->cluster) ||
        !(node->cluster->config & node_bit(node))) {
        return;
    }
    node->world->faults++;
    if (occurrence->a != 0) {
        split(node);
    } else {
        for_each(node->cluster, half_of(node), fault_off);
    }
}

/*
 * Cuts the survivors off from the arbiter, lets the other nodes rejoin their ring, and later separates the
 * halves again.
 */
static void fault_rejoin(struct node *node)
{
    struct node *survivor = node_serves(node) ? node : peer_of(node);
    node_mask half = half_of(survivor);
    bool is_cut_off = prng_chance(dice(node->world), 500);

    fault_repair(node->cluster);
    for_each(node->cluster, half, lose_arbiter);
    later(survivor, prng_between(dice(node->world), 500, 30000), on_second_failure, is_cut_off);
}

static void on_shut_down(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (!is_calm(node->world)) {
        shut_down(node);
        later(node, long_time(node->world), on_boot, 0);
    }
}

/* Shuts the node down after a random delay, which stands for stopping its services. */
static void begin_shutdown(struct node *node)
{
    later(node, prng_below(dice(node->world), 90000), on_shut_down, 0);
}

/* Replaces a dead node by a new node with another ID, provided that all other nodes are in one ring. */
static void fault_replace(struct sim_cluster *cluster, struct node *dead)
{
    node_mask rest = cluster->config & ~node_bit(dead), unused = cluster_all(cluster) & ~cluster->config;

    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct node *node = &cluster->nodes[i];

        if ((rest & node_bit(node)) ? !node_responds(node) || node->ring_state != RING_OPERATIONAL ||
                                          node->members != rest || node->config != cluster->config
                                    : node->up) {
            return;
        }
    }
    if (unused == 0 || !cluster->world->halves) {
        return;
    }
    NOTE(cluster->world, dead, "is replaced");
    cluster->world->counts[COUNT_REPLACED]++;
    cluster->config = rest | (unused & -unused);
    check_on_node_off(dead);
    for (; rest != 0; rest &= rest - 1) {
        node_set_config(&cluster->nodes[__builtin_ctz(rest)], cluster->config);
    }
    later(&cluster->nodes[__builtin_ctz(unused)], prng_between(dice(cluster->world), 2000, 10000), on_boot,
          0);
}

/* Lets the administrator replace the nodes that are off, or confirm that they are off. */
static void fault_administration(struct sim_cluster *cluster, struct node *node)
{
    uint32_t roll = prng_below(dice(cluster->world), 3);

    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct node *off = &cluster->nodes[i];

        if (off->up || !(cluster->config & node_bit(off))) {
            continue;
        }
        if (roll == 0) {
            fault_replace(cluster, off);
        } else if (roll == 1) {
            admin_confirm_off(off);
        } else {
            admin_confirm_off_on(node->up ? node : peer_of(node), off);
        }
    }
}

static void lose_power(struct node *node)
{
    struct world *world = node->world;

    node_crash(node);
    later(node, prng_chance(dice(world), 500) ? prng_between(dice(world), 500, 20000) : long_time(world),
          on_boot, 0);
}

/* ---- a half of several nodes does not always fail as one ----------------------------------------------- */

static void on_cut_off(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (!is_calm(node->world)) {
        NOTE(node->world, node, "is cut off from its half");
        node->color = 2;
        node->cluster->core->topology_changed(node->cluster);
    }
}

/*
 * Cuts the winners off from the arbiter. At about the time when a lease ends, also cuts `winner` off from the
 * other winners.
 */
static void fault_crumble(struct node *winner)
{
    uint32_t after_ms = prng_below(dice(winner->world), 2 * device_heartbeat_ms(winner));
    uint32_t extended_s = winner->ledger.extended.seconds;

    if (extended_s > 0 && extended_s < WITHOUT_ARBITER_DEFAULT_S) {
        after_ms = extended_s * 1000 - after_ms / 4;
    }
    fault_forget_survivor(winner);
    later(winner, after_ms, on_cut_off, 0);
}

/*
 * Crashes or isolates one winner, lets the other half join the remaining winners, and then shuts those
 * winners down.
 */
static void fault_hand_over(struct node *winner)
{
    node_mask partners = half_of(winner) & ~node_bit(winner);

    fault_repair(winner->cluster);
    if (prng_chance(dice(winner->world), 500)) {
        node_crash(winner);
    } else {
        lose_arbiter(winner);
        later(winner, 0, on_cut_off, 0);
    }
    for (; partners != 0; partners &= partners - 1) {
        later(&winner->cluster->nodes[__builtin_ctz(partners)],
              prng_between(dice(winner->world), 3000, 20000), on_shut_down, 0);
    }
}

static void on_fault_within_half(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who, *winner;

    if (is_calm(node->world) || !scenario_has_halves(node->cluster) ||
        !(node->cluster->config & node_bit(node))) {
        return;
    }
    node->world->faults++;
    winner = node_serves(node) ? node : peer_of(node);
    if (prng_chance(dice(node->world), 250) && winner->conn != NULL) {
        network_reset(winner->conn);
    } else if (prng_chance(dice(node->world), 400)) {
        fault_hand_over(winner);
    } else {
        fault_crumble(winner);
    }
}

static void fault_within_half(struct node *node)
{
    if (prng_chance(dice(node->world), 500)) {
        split(node);
    } else {
        for_each(node->cluster, rivals_of(node), node_crash);
    }
    later(node, prng_between(dice(node->world), 8000, 20000), on_fault_within_half, 0);
}

/* ---- the halves run one after the other ---- */

static void on_other_half_returns(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who, *winner;

    if (is_calm(node->world) || !scenario_has_halves(node->cluster) ||
        !(node->cluster->config & node_bit(node))) {
        return;
    }
    node->world->faults++;
    winner = node_serves(node) ? node : peer_of(node);
    split(winner);
    for_each(node->cluster, rivals_of(winner), bring_back);
    for_each(node->cluster, half_of(winner), fault_off);
}

/* Lets the node's half run alone for a while. Then stops that half, and brings the other half back. */
static void fault_take_turns(struct node *node)
{
    uint32_t alone_ms = prng_between(dice(node->world), 2000, 30000);
    uint32_t roll = prng_below(dice(node->world), 3);

    if (roll == 0) {
        split(node);
    } else if (roll == 1) {
        for_each(node->cluster, rivals_of(node), fault_off);
    } else {
        for (node_mask rivals = rivals_of(node); rivals != 0; rivals &= rivals - 1) {
            node_pause(&node->cluster->nodes[__builtin_ctz(rivals)], alone_ms + 10000);
        }
    }
    later(node, alone_ms, on_other_half_returns, 0);
}

/* Stops the device, in most cases cleanly, and powers off the node right afterwards. */
static void on_stop(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (is_calm(node->world) || !node_responds(node)) {
        return;
    }
    if (prng_chance(dice(node->world), 900)) {
        node_device_stop(node);
    }
    later(node, 200, on_power_off, node->boot);
}

/* Stops all nodes within seconds, beginning with the node's half, and then restarts only that half. */
static void fault_stop_all(struct node *node)
{
    struct sim_cluster *cluster = node->cluster;
    uint32_t ring_ms = cluster->settings.token_ms + cluster->settings.consensus_ms;
    node_mask first = half_of(node);

    NOTE(node->world, node, "and its half are stopped, and then the other nodes");
    for (node_mask rest = cluster->config; rest != 0; rest &= rest - 1) {
        struct node *one = &cluster->nodes[__builtin_ctz(rest)];

        if (first & node_bit(one)) {
            later(one, prng_below(dice(node->world), 500), on_stop, 0);
            later(one, ring_ms + 15000, on_boot, 0);
        } else {
            later(one, ring_ms + prng_below(dice(node->world), 14000), on_stop, 0);
        }
    }
}

void scenario_halves_fault(struct sim_cluster *cluster, struct node *node)
{
    struct world *world = cluster->world;
    uint32_t roll = prng_below(dice(world), 100);

    if (!(cluster->config & node_bit(node))) {
        node = peer_of(node);
    }
    if (world->stale_waits && prng_chance(dice(world), 250)) {
        fault_take_turns(node);
    } else if (world->stale_waits && prng_chance(dice(world), 150)) {
        fault_stop_all(node);
    } else if (mask_count(cluster->config) > 2 && prng_chance(dice(world), 200)) {
        fault_within_half(node);
    } else if (roll < 18) {
        for_each(cluster, half_of(node), fault_off);
    } else if (roll < 23) {
        isolate(node);
    } else if (roll < 35) {
        fault_forget_survivor(node);
    } else if (roll < 43) {
        fault_rejoin(node);
    } else if (roll < 54) {
        reboot_arbiters(world, long_time(world));
    } else if (roll < 59) {
        block_hosts(world, 40000 + long_time(world));
    } else if (roll < 73) {
        fault_repair(cluster);
    } else if (roll < 78) {
        fault_setting(cluster, node);
    } else if (roll < 82) {
        disk_roll_faults(world, roll < 80 ? &world->hosts[0].disk_faults : &node->disk.faults);
    } else if (roll < 86) {
        fault_restart_device(node);
    } else if (roll < 90) { /* a power cut, with a UPS or without */
        for_each(cluster, cluster->config, roll < 88 ? begin_shutdown : lose_power);
        reboot_arbiters(world, prng_between(dice(world), 500, roll < 88 ? 150000 : 20000));
    } else {
        fault_administration(cluster, node);
    }
}

static void on_strike(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (is_calm(node->world) || !scenario_has_halves(node->cluster) ||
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
        scenario_halves_fault(node->cluster, node);
        break;
    }
}

void scenario_halves_strike(struct node *node)
{
    struct world *world = node->world;

    if (world->strikes < STRIKES_MAX && world->strike_permille > 0 &&
        prng_chance(dice(world), world->strike_permille)) {
        world->strikes++;
        later(node, prng_chance(dice(world), 600) ? 0 : prng_below(dice(world), 100), on_strike, 0);
    }
}

/* ---- how it ends --------------------------------------------------------------------------------------- */

static void repair_disk(struct disk_faults *faults)
{
    *faults = (struct disk_faults){.has_been_bad = faults->has_been_bad};
}

void scenario_halves_calm(struct world *world)
{
    const struct occurrence now = {.who = world};

    world->strike_permille = 0;
    on_hosts_back(&now);
    for (unsigned i = 0; i < world->host_count; i++) {
        repair_disk(&world->hosts[i].disk_faults);
        if (world->hosts[i].arbiter == NULL && world->hosts[i].life > 0) {
            arbiter_host_start(&world->hosts[i]);
        }
    }
    for (unsigned i = 0; i < world->cluster_count; i++) {
        for (unsigned j = 0; j < world->clusters[i].node_count; j++) {
            repair_disk(&world->clusters[i].nodes[j].disk.faults);
        }
    }
}
