/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/scenario.h"

#include <stdio.h>
#include <string.h>

#include "tests/sim/cluster/admin.h"
#include "tests/sim/cluster/arbiter_host.h"
#include "tests/sim/cluster/check.h"
#include "tests/sim/cluster/core.h"
#include "tests/sim/cluster/core_stack.h"
#include "tests/sim/cluster/device.h"
#include "tests/sim/cluster/network.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/disk.h"
#include "tests/sim/cluster/scenario_halves.h"
#include "tests/sim/cluster/scenario_real.h"
#include "tests/sim/cluster/scenario_several.h"
#include "tests/sim/cluster/site.h"
#include "tests/sim/cluster/synchrony.h"

#define SETTLE_LOOK_MS 200
#define HEALING_MS_MAX 300000
#define REAL_CLUSTERS_MAX 2 /* per run, because real cores are slow to simulate */

static struct prng *dice(struct world *world)
{
    return &world->prng;
}

/* ---- how it ends --------------------------------------------------------------------------------------- */

uint64_t scenario_recovery_bound_ms(const struct sim_cluster *cluster)
{
    const struct cluster_settings *settings = &cluster->settings;

    return 8 * (uint64_t)settings->heartbeat_ms + settings->sync_timeout_ms +
           4 * (uint64_t)settings->consensus_ms + 10000 + (cluster->world->several ? 8000 : 0);
}

/* Notes the state of all nodes, for the timeline of a failure. */
void scenario_note_state(struct world *world)
{
    static const char *const totem[] = {"down", "gathering", "synchronising", "operational"};
    char text[64];

    for (unsigned i = 0; world->tracing && i < world->cluster_count; i++) {
        for (unsigned j = 0; j < world->clusters[i].node_count; j++) {
            const struct node *node = &world->clusters[i].nodes[j];

            world_note(world, node, "= %s ring %u.%llu {%s}, side %u, %s%s votes, %u needed: %s%s",
                       totem[node->ring_state], node->ring.node_id, (unsigned long long)node->ring.seq,
                       mask_text(node->cluster, node->members, text), node->color,
                       node->device == NULL ? "no device, " : "", node->view.cast ? "ACK" : "no",
                       node->view.quorum, node->view.quorate ? "quorate" : "inquorate",
                       node->path_to_arbiter && node->path_to_device ? "" : ", no path to the arbiter");
        }
    }
}

/*
 * Returns whether the arbiter may still be waiting for a silent loser. If a loser hangs or is cut off just
 * after it has confirmed a NACK, it never reports that it has lost quorum. ORDER then makes the arbiter wait
 * for a fixed time, which can exceed the recovery bound if the timeouts are short. The winners get one more
 * heartbeat interval to receive their votes.
 */
static bool waits_for_silent_loser(const struct sim_cluster *cluster)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct node *node = &cluster->nodes[i];

        if ((node->core_hangs || node->ledger.gone) &&
            cluster->world->now_ms < node->ledger.stuck_until_ms + cluster->settings.heartbeat_ms) {
            return true;
        }
    }
    return false;
}

/*
 * Returns whether the right nodes of this cluster are quorate. Fails the run if they are not, and the
 * cluster's time is up. Each cluster has its own deadline, which no other cluster extends.
 */
static bool look_at_recovery(struct sim_cluster *cluster)
{
    struct world *world = cluster->world;
    uint64_t took_ms = world->now_ms - cluster->healed_ms;
    char why[160] = "";

    if (check_recovered(cluster, why, sizeof why) && check_winner(cluster, why, sizeof why)) {
        cluster->recovered_by_lease = check_lease_may_decide(cluster);
        return true;
    }
    if (took_ms > scenario_recovery_bound_ms(cluster) && !waits_for_silent_loser(cluster) &&
        !check_excuse_handover(cluster)) {
        scenario_note_state(world);
        world_fail(world, "LIVENESS", "%llu ms after the last fault: %s", (unsigned long long)took_ms, why);
    }
    return false;
}

/* Checks the recovery periodically. `a` is the time since which all clusters have been recovered, or 0. */
static void on_look(const struct occurrence *occurrence)
{
    struct world *world = occurrence->who;
    uint64_t since_ms = occurrence->a;
    uint64_t settle_ms = 0;
    bool good = true;

    for (unsigned i = 0; i < world->cluster_count && !world->failed; i++) {
        struct sim_cluster *cluster = &world->clusters[i];

        if (admin_attend(cluster)) {
            world->healed_ms = cluster->healed_ms = world->now_ms;
            since_ms = 0;
        }
        settle_ms =
            3 * cluster->settings.timeout_ms > settle_ms ? 3 * cluster->settings.timeout_ms : settle_ms;
        good = look_at_recovery(cluster) && good;
    }
    if (good && since_ms == 0) {
        since_ms = world->now_ms;
        world->recovery_ms = since_ms - world->healed_ms;
        NOTE(world, NULL, "everybody who must be quorate is, %llu ms after the last fault",
             (unsigned long long)world->recovery_ms);
    } else if (!good) {
        since_ms = 0;
    }
    if (good && world->now_ms >= since_ms + settle_ms) {
        world->done = true;
        return;
    }
    schedule_add(&world->schedule, world->now_ms + SETTLE_LOOK_MS, on_look, world, since_ms, 0, 0);
}

void scenario_settle(struct world *world)
{
    world->healed_ms = world->now_ms;
    for (unsigned i = 0; i < world->cluster_count; i++) {
        world->clusters[i].healed_ms = world->now_ms;
    }
    schedule_add(&world->schedule, world->now_ms + SETTLE_LOOK_MS, on_look, world, 0, 0, 0);
}

static void recolor(struct sim_cluster *cluster)
{
    struct prng *prng = dice(cluster->world);
    unsigned colors = prng_chance(prng, 800) ? 2 : 3;
    unsigned half = cluster->node_count / 2;
    bool halves = prng_chance(prng, 500);
    char text[64];

    for (unsigned i = 0; i < cluster->node_count; i++) {
        cluster->nodes[i].color = prng_below(prng, colors);
    }
    if (halves) { /* split somewhere so that both sides are equal */
        unsigned offset = prng_below(prng, cluster->node_count);

        for (unsigned i = 0; i < cluster->node_count; i++) {
            cluster->nodes[(i + offset) % cluster->node_count].color = i < half ? 0 : 1;
        }
    }
    if (cluster->world->tracing) {
        for (unsigned color = 0; color < 3; color++) {
            node_mask mask = 0;

            for (unsigned i = 0; i < cluster->node_count; i++) {
                mask |= cluster->nodes[i].color == color ? 1u << i : 0;
            }
            world_note(cluster->world, NULL, "%s: side %u is {%s}", cluster->name, color,
                       mask_text(cluster, mask, text));
        }
    }
    cluster->core->topology_changed(cluster);
}

static void join_all(struct sim_cluster *cluster)
{
    NOTE(cluster->world, NULL, "%s: nodes reach each other again", cluster->name);
    for (unsigned i = 0; i < cluster->node_count; i++) {
        cluster->nodes[i].color = 0;
    }
    memset(cluster->lan.blocked, 0, sizeof cluster->lan.blocked);
    cluster->core->topology_changed(cluster);
}

static void on_heal_again(const struct occurrence *occurrence);

/*
 * Reloads the node's configuration. Returns false instead if its core hangs, or if a removed node is still a
 * member, because administrators stop a node before they remove it.
 */
static bool reload(struct node *node, node_mask config)
{
    if (node->core_hangs || (node->members & ~config)) {
        return false;
    }
    node_set_config(node, config);
    return true;
}

/* Restarts nodes and devices, but leaves partitions as they are. Returns true while some are not back yet. */
static bool heal(struct sim_cluster *cluster)
{
    struct world *world = cluster->world;
    bool busy = scenario_several_busy(world);

    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct node *node = &cluster->nodes[i];

        if (!(cluster->config & node_bit(node))) {
            continue;
        }
        if (node->core_hangs) {
            busy = busy || node->core_resume_ms != SIM_NEVER;
            continue;
        }
        if (!node->up) {
            node_start(node);
        }
        reload(node, cluster->config);
        busy = busy || node->config != cluster->config;
        if (node->up && !node->device_wanted) { /* the device has stopped, or is about to */
            node_device_start(node, 100);
        }
        busy = busy || node->paused || node->device == NULL || node->device_stopping || node->device_paused ||
               node->ring_state == RING_DOWN;
    }
    return busy;
}

static void on_heal(const struct occurrence *occurrence)
{
    struct world *world = occurrence->who;
    struct prng *prng = dice(world);
    bool real = false;

    NOTE(world, NULL, "no more faults from here");
    world->network.linger_permille = 0;
    world->hosts[0].persist_fail_permille = 0;
    world->hosts[0].persist_ms_max = 20;
    world->hosts[0].crash_at_point = 0;
    scenario_halves_calm(world);
    if (world->several) {
        scenario_several_calm(world);
    }
    world->no_more_faults_ms = world->now_ms;
    for (unsigned i = 0; i < world->cluster_count; i++) {
        struct sim_cluster *cluster = &world->clusters[i];
        bool unreached = prng_chance(prng, 250);

        scenario_real_calm(cluster);
        real = real || cluster->core == &core_stack;

        if (prng_chance(prng, 500)) {
            join_all(cluster);
        } else if (prng_chance(prng, 600)) {
            recolor(cluster);
        }
        for (unsigned j = 0; j < cluster->node_count; j++) {
            bool path = !unreached || prng_chance(prng, 600);

            network_path(&cluster->nodes[j], path, path);
            if (prng_chance(prng, 60)) {
                node_core_hang(&cluster->nodes[j], SIM_NEVER);
            }
        }
    }
    if (real) {
        scenario_real_look(world);
    }
    on_heal_again(occurrence);
}

static void on_heal_again(const struct occurrence *occurrence)
{
    struct world *world = occurrence->who;
    bool busy = false;

    for (unsigned i = 0; i < world->cluster_count; i++) {
        busy = heal(&world->clusters[i]) || busy;
    }
    if (busy && world->now_ms > world->no_more_faults_ms + HEALING_MS_MAX) {
        scenario_note_state(world);
        world_fail(world, "LIVENESS", "nodes and devices are not up %u ms after the last fault",
                   HEALING_MS_MAX);
        return;
    }
    if (busy) {
        schedule_add(&world->schedule, world->now_ms + SETTLE_LOOK_MS, on_heal_again, world, 0, 0, 0);
        return;
    }
    scenario_settle(world);
}

/* ---- what goes wrong ----------------------------------------------------------------------------------- */

uint32_t scenario_some_time(struct world *world, const struct sim_cluster *cluster)
{
    switch (prng_below(dice(world), 4)) {
    case 0:
        return prng_between(dice(world), 1, 300);
    case 1:
        return prng_between(dice(world), 300, 3000);
    case 2:
        return prng_between(dice(world), 1, cluster->settings.heartbeat_ms);
    default:
        return prng_between(dice(world), 1, 3 * cluster->settings.heartbeat_ms);
    }
}

static void on_boot(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (!node->up && (node->cluster->config & node_bit(node))) {
        node_start(node);
    }
}

static void on_path_restored(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    network_path(node, true, true);
}

static void on_joined(const struct occurrence *occurrence)
{
    join_all(occurrence->who);
}

static void fault_partition(struct sim_cluster *cluster)
{
    struct world *world = cluster->world;

    recolor(cluster);
    if (prng_chance(dice(world), 300)) { /* some partitions heal again soon */
        schedule_add(&world->schedule, world->now_ms + scenario_some_time(world, cluster), on_joined, cluster,
                     0, 0, 0);
    }
}

static void fault_path(struct sim_cluster *cluster, struct node *node)
{
    struct world *world = cluster->world;
    bool whole_side = prng_chance(dice(world), 300);
    uint32_t kind = prng_below(dice(world), 4);
    bool back = prng_chance(dice(world), 600);
    uint32_t after_ms = scenario_some_time(world, cluster);

    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct node *other = &cluster->nodes[i];

        if (other == node || (whole_side && other->color == node->color)) {
            network_path(other, kind == 1, kind == 2);
            if (back) {
                schedule_add(&world->schedule, world->now_ms + after_ms, on_path_restored, other, 0, 0, 0);
            }
        }
    }
}

static void fault_node(struct sim_cluster *cluster, struct node *node)
{
    struct world *world = cluster->world;

    if (!node->up) {
        if (cluster->config & node_bit(node)) {
            node_start(node);
        }
        return;
    }
    if (prng_chance(dice(world), 300)) {
        node_pause(node, scenario_some_time(world, cluster));
        return;
    }
    if (prng_chance(dice(world), 350)) {
        node_core_hang(node, scenario_some_time(world, cluster) + prng_below(dice(world), 2) * 5000);
        return;
    }
    node_crash(node);
    if (prng_chance(dice(world), 600)) {
        schedule_add(&world->schedule, world->now_ms + scenario_some_time(world, cluster), on_boot, node, 0,
                     0, 0);
    }
}

static void fault_device(struct sim_cluster *cluster, struct node *node)
{
    struct world *world = cluster->world;

    if (node->core_hangs) { /* one fault at a time */
        return;
    }
    switch (prng_below(dice(world), 3)) {
    case 0:
        node_device_kill(node);
        break;
    case 1:
        node_device_stop(node);
        break;
    default:
        node_device_pause(node, scenario_some_time(world, cluster));
        return;
    }
    if (node->device == NULL && node->up && prng_chance(dice(world), 800)) {
        node_device_start(node, scenario_some_time(world, cluster));
    }
}

/* Deletes (`b` is 0) or damages the arbiter's records, if the arbiter is still down. */
static void on_disk_fault(const struct occurrence *occurrence)
{
    struct world *world = occurrence->who;

    if (world->hosts[0].arbiter == NULL) {
        if (occurrence->b == 0) {
            arbiter_host_lose_disk(&world->hosts[0]);
        } else {
            arbiter_host_damage_disk(&world->hosts[0]);
        }
    }
}

static void fault_arbiter(struct sim_cluster *cluster)
{
    struct world *world = cluster->world;
    bool with_clock;
    struct arbiter_host *host =
        &world->hosts[world->several ? prng_below(dice(world), world->host_count) : 0];

    host->restart_ms = prng_chance(dice(world), 600) ? prng_between(dice(world), 20, 1000)
                                                     : scenario_some_time(world, cluster) + 100;
    host->crash_kind = prng_chance(dice(world), 400) ? CRASH_HOST : CRASH_PROCESS;
    switch (prng_below(dice(world), 5)) {
    case 0:
        arbiter_host_stop(host);
        break;
    case 1:
        arbiter_host_crash(host, host->crash_kind);
        break;
    case 2:
        /* Draw in a separate statement, because compilers evaluate arguments in different orders. */
        with_clock = world->several && prng_chance(dice(world), 500);
        arbiter_host_pause(host, scenario_some_time(world, cluster), with_clock);
        break;
    default:
        host->crash_at_point =
            host->points + prng_between(dice(world), 1, prng_chance(dice(world), 500) ? 12 : 80);
        break;
    }
    if (!world->several && host->arbiter == NULL && prng_chance(dice(world), 120)) {
        uint32_t fault = prng_below(dice(world), 2);

        schedule_add(&world->schedule, world->now_ms + prng_below(dice(world), host->restart_ms),
                     on_disk_fault, world, 0, fault, 0);
    }
}

/* Makes the node reload, and retries until it can. `a` is the new node list. */
static void on_reload(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;

    if (node->cluster->config == occurrence->a && !reload(node, (node_mask)occurrence->a)) {
        schedule_add(&node->world->schedule, node->world->now_ms + 500, on_reload, node, occurrence->a, 0, 0);
    }
}

static bool is_whole(const struct sim_cluster *cluster)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct node *node = &cluster->nodes[i];

        if ((cluster->config & node_bit(node)) &&
            (!node_responds(node) || node->ring_state != RING_OPERATIONAL ||
             node->config != cluster->config || node->members != cluster->config)) {
            return false;
        }
    }
    return true;
}

/* Adds or removes a node. The change starts only in a healthy cluster, but later faults may disturb it. */
static void fault_config(struct sim_cluster *cluster, struct node *node)
{
    struct world *world = cluster->world;
    node_mask config = cluster->config ^ node_bit(node);
    char text[64];

    if (!is_whole(cluster) || mask_count(config) < 2) {
        return;
    }
    NOTE(world, NULL, "%s: configuration becomes {%s}", cluster->name, mask_text(cluster, config, text));
    cluster->config = config;
    if (!(config & node_bit(node))) {
        node_crash(node);
    }
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if (config & (1u << i)) {
            schedule_add(&world->schedule, world->now_ms + prng_below(dice(world), 1500), on_reload,
                         &cluster->nodes[i], config, 0, 0);
        }
    }
    if (config & node_bit(node)) {
        schedule_add(&world->schedule, world->now_ms + scenario_some_time(world, cluster), on_boot, node, 0,
                     0, 0);
    }
}

static void fault_heuristics(struct sim_cluster *cluster, struct node *node)
{
    enum wire_heuristics result =
        prng_chance(dice(cluster->world), 500) ? WIRE_HEURISTICS_PASS : WIRE_HEURISTICS_FAIL;
    bool whole_side = prng_chance(dice(cluster->world), 500);

    for (unsigned i = 0; i < cluster->node_count; i++) {
        if (&cluster->nodes[i] == node || (whole_side && cluster->nodes[i].color == node->color)) {
            node_set_heuristics(&cluster->nodes[i], result);
        }
    }
}

static void on_fault(const struct occurrence *occurrence)
{
    struct world *world = occurrence->who;
    struct sim_cluster *cluster = &world->clusters[prng_below(dice(world), world->cluster_count)];
    struct node *node = &cluster->nodes[prng_below(dice(world), cluster->node_count)];
    uint32_t roll = prng_below(dice(world), 100);

    world->faults++;
    if (scenario_has_halves(cluster) && prng_chance(dice(world), 600)) {
        scenario_halves_fault(cluster, node);
    } else if (cluster->core == &core_stack && prng_chance(dice(world), 250)) {
        scenario_real_fault(cluster, node);
    } else if (world->several && prng_chance(dice(world), 200)) {
        scenario_several_fault(cluster);
    } else if (world->several && prng_chance(dice(world), 200)) {
        fault_arbiter(cluster);
    } else if (roll < 30) {
        fault_partition(cluster);
    } else if (roll < 40) {
        join_all(cluster);
    } else if (roll < 55) {
        fault_path(cluster, node);
    } else if (roll < 62) {
        if (node->conn != NULL) {
            network_reset(node->conn);
        }
    } else if (roll < 72) {
        fault_node(cluster, node);
    } else if (roll < 79) {
        fault_device(cluster, node);
    } else if (roll < 90) {
        fault_arbiter(cluster);
    } else if (roll < 94) {
        fault_heuristics(cluster, node);
    } else if (roll < 97) {
        cluster->core->burst(node);
    } else {
        fault_config(cluster, node);
    }
}

/* ---- how it begins ------------------------------------------------------------------------------------- */

void scenario_settings(struct cluster_settings *settings, enum wire_algorithm algorithm, uint32_t timeout_ms)
{
    uint32_t heartbeat_ms = timeout_ms * 8 / 10;

    *settings = (struct cluster_settings){
        .algorithm = algorithm,
        .tie_breaker = {WIRE_TIE_BREAKER_LOWEST, 0},
        .timeout_ms = timeout_ms,
        .sync_timeout_ms = 3 * timeout_ms,
        .heartbeat_ms = heartbeat_ms < 1000 ? 1000 : heartbeat_ms,
        .token_ms = 1000,
        .consensus_ms = 1200,
        .heuristics_interval_ms = 3 * timeout_ms,
    };
}

static void roll_settings(struct world *world, struct cluster_settings *settings, unsigned node_count)
{
    static const uint32_t timeouts_ms[] = {1250, 2500, 2500, 5000, 10000};
    struct prng *prng = dice(world);
    uint32_t roll = prng_below(prng, 100);
    enum wire_algorithm algorithm = roll < 55 ? WIRE_ALGORITHM_FFSPLIT : WIRE_ALGORITHM_LMS;

    if (node_count == 2 && roll >= 80) {
        algorithm = WIRE_ALGORITHM_2NODELMS;
    } else if (roll >= 97) {
        algorithm = WIRE_ALGORITHM_TEST; /* unsafe by design, but must not affect other clusters */
    }
    scenario_settings(settings, algorithm, timeouts_ms[prng_below(prng, 5)]);
    settings->token_ms = prng_between(prng, 500, 3000);
    if (settings->timeout_ms == 10000 && prng_chance(prng, 600)) {
        settings->timeout_unset = true;
    }
    settings->consensus_ms = settings->token_ms * 12 / 10;
    settings->tls = prng_chance(prng, 700);
    settings->tie_breaker.mode = (enum wire_tie_breaker_mode)prng_between(prng, 1, 3);
    if (settings->tie_breaker.mode == WIRE_TIE_BREAKER_NODE_ID) {
        settings->tie_breaker.node_id = prng_between(prng, 1, 6);
    }
    settings->keep_active = prng_chance(prng, 500)   ? UINT32_MAX
                            : prng_chance(prng, 500) ? 0
                                                     : prng_below(prng, 256);
    settings->has_weights = settings->token_ms % 3 != 0;
    settings->heuristics_used = prng_chance(prng, 400);
    settings->heuristics_on = settings->heuristics_used && prng_chance(prng, 600);
}

static unsigned roll_node_count(struct world *world)
{
    struct prng *prng = dice(world);

    if (world->stale_waits && world->seed % 3 == 0) {
        return prng_chance(prng, 650) ? 3 : 5;
    }
    if (world->halves) {
        return prng_chance(prng, 650) ? 2 : prng_chance(prng, 750) ? 4 : 6;
    }
    return prng_chance(prng, 400) ? 2 : prng_chance(prng, 500) ? 4 : prng_between(prng, 2, SIM_NODES_MAX);
}

static void add_cluster(struct world *world, const struct core_ops *core)
{
    const struct device_ops *ops[SIM_NODES_MAX];
    struct cluster_settings settings;
    struct sim_cluster *cluster;
    struct prng *prng = dice(world);
    unsigned node_count = roll_node_count(world);
    static const struct device_ops *const kinds[] = {&device_upstream, &device_agent, &device_agent};
    uint32_t devices = prng_below(prng, 4);
    unsigned spare = 0;

    roll_settings(world, &settings, node_count);
    if (core == &core_stack && prng_chance(prng, 700)) { /* fewer idle tokens make the run faster */
        settings.token_ms += 1000;
        settings.consensus_ms = settings.token_ms * 12 / 10;
    }
    /* Without a configured timeout the two devices have different heartbeats, so always mix them. */
    for (unsigned i = 0; i < SIM_NODES_MAX; i++) {
        ops[i] = kinds[devices < 3 && !settings.timeout_unset ? devices : prng_below(prng, 3)];
    }
    if (world->halves || (node_count == 2 && prng_chance(prng, 150))) {
        for (unsigned i = 0; i < (world->halves ? SIM_NODES_MAX : 2); i++) {
            ops[i] = &device_agent;
        }
        settings.algorithm = node_count > 2 ? WIRE_ALGORITHM_FFSPLIT : settings.algorithm;
        if (node_count % 2 == 1 && prng_chance(prng, 850)) {
            settings.algorithm = WIRE_ALGORITHM_LMS;
        }
        settings.tls = prng_chance(prng, 970);
    }
    if (settings.algorithm != WIRE_ALGORITHM_2NODELMS && node_count < SIM_NODES_MAX &&
        prng_chance(prng, world->halves ? 300 : 150)) {
        spare = 1;
    }
    cluster = world_add_cluster(world, &settings, node_count + spare, ops, core);
    for (unsigned i = 0; i < node_count + spare; i++) {
        cluster->one_address = cluster->one_address || ops[i] == &device_upstream;
    }
    if (core == &core_stack) {
        scenario_real_prepare(cluster);
    }
    if (spare > 0) {
        cluster->config &= ~(1u << node_count);
    }
    for (unsigned i = 0; i < node_count; i++) {
        cluster->nodes[i].heuristics = prng_chance(prng, 800) ? WIRE_HEURISTICS_PASS : WIRE_HEURISTICS_FAIL;
        schedule_add(&world->schedule, world->now_ms + prng_below(prng, 2000), on_boot, &cluster->nodes[i], 0,
                     0, 0);
    }
    scenario_halves_prepare(cluster);
}

static void roll_network(struct world *world)
{
    struct prng *prng = dice(world);

    world->network.delay_ms = prng_below(prng, 5);
    world->network.jitter_ms = prng_chance(prng, 500) ? 3 : prng_below(prng, 80);
    world->network.split_permille = prng_chance(prng, 500) ? 20 : 500;
    world->network.linger_permille = prng_chance(prng, 700) ? 0 : 15;
}

static void roll_host(struct world *world)
{
    struct prng *prng = dice(world);
    struct arbiter_host *host = &world->hosts[0];

    host->settings.tls = WIRE_TLS_SUPPORTED;
    host->settings.dpd_coefficient_permille = prng_chance(prng, 800) ? 1500 : prng_between(prng, 1100, 2500);
    host->settings.strict = !prng_chance(prng, 30);
    host->settings.keep_active_partition = prng_chance(prng, 200);
    host->persist_ms_max = prng_chance(prng, 700) ? 5 : prng_below(prng, 1500);
    host->persist_fail_permille = prng_chance(prng, 850) ? 0 : prng_below(prng, 400);
    host->persist_volatile_permille = prng_chance(prng, 900) ? 0 : prng_below(prng, 200);
    host->disk_complete = prng_chance(prng, 700);
    if (prng_chance(prng, 300)) {
        disk_roll_faults(world, &host->disk_faults);
    }
    world->strike_permille = prng_chance(prng, 300) ? 0 : prng_below(prng, 400);
}

static void on_arbiter_start(const struct occurrence *occurrence)
{
    arbiter_host_start(occurrence->who);
}

static uint32_t pause_between_faults(struct world *world)
{
    if (world->halves &&
        prng_chance(dice(world), 400)) { /* long enough for an extended lease, or an election */
        return prng_between(dice(world), 12000, prng_chance(dice(world), 700) ? 30000 : 90000);
    }
    switch (prng_below(dice(world), 5)) {
    case 0:
        return prng_between(dice(world), 0, 50);
    case 1:
        return prng_between(dice(world), 50, 1000);
    case 2:
        return prng_between(dice(world), 1000, 5000);
    case 3:
        return prng_between(dice(world), 2000, 12000);
    default:
        return prng_between(dice(world), 5000, 30000);
    }
}

/*
 * Chooses each cluster's core, and returns true if any is real. Uses a separate random sequence, so that the
 * choice does not change runs with modelled cores.
 */
static bool choose_cores(const struct world *world, unsigned clusters,
                         const struct core_ops *cores[SIM_CLUSTERS_MAX])
{
    struct prng prng;
    bool real;

    prng_seed(&prng, world->seed ^ UINT64_C(0x5bd1e9955bd1e995));
    real = prng_chance(&prng, 500);
    for (unsigned i = 0; i < clusters; i++) {
        bool this_one = real && (i == 0 || prng_chance(&prng, 700));

        cores[i] = world->cores == CORES_REAL || (world->cores == CORES_BY_SEED && this_one) ? &core_stack
                                                                                             : &core_model;
    }
    return cores[0] == &core_stack;
}

void scenario_run(struct world *world, uint64_t seed, bool tracing)
{
    const struct core_ops *cores[SIM_CLUSTERS_MAX];
    unsigned clusters;
    unsigned faults;
    uint64_t at_ms;

    world_reset(world, seed, tracing);
    clusters =
        world->halves || prng_chance(dice(world), 600) ? 1 : prng_between(dice(world), 2, SIM_CLUSTERS_MAX);
    if (choose_cores(world, clusters, cores) && clusters > REAL_CLUSTERS_MAX) {
        clusters = REAL_CLUSTERS_MAX;
    }
    roll_network(world);
    site_roll(world);
    roll_host(world);
    for (unsigned i = 0; i < clusters; i++) {
        add_cluster(world, cores[i]);
    }
    if (world->several) {
        scenario_several_prepare(world);
    }
    for (unsigned i = 0; i < world->host_count; i++) {
        schedule_add(&world->schedule, world->now_ms + prng_below(dice(world), 1500), on_arbiter_start,
                     &world->hosts[i], 0, 0, 0);
    }
    faults = prng_between(dice(world), 1, world->halves ? 20 : 6 + 4 * clusters);
    at_ms = world->now_ms + prng_between(dice(world), world->stale_waits ? 12000 : 500, 25000);
    for (unsigned i = 0; i < faults; i++) {
        schedule_add(&world->schedule, at_ms, on_fault, world, 0, 0, 0);
        at_ms += pause_between_faults(world);
    }
    schedule_add(&world->schedule, scenario_real_stay_deaf(world, at_ms), on_heal, world, 0, 0, 0);
    while (world_step(world)) {
    }
    if (!world->failed && !world->done) {
        world_fail(world, "LIVENESS", "nothing happens any more");
    }
    if (!world->failed) {
        synchrony_check(world);
    }
}
