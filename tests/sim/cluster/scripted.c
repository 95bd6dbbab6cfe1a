/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/scripted.h"

#include "tests/sim/cluster/arbiter_host.h"
#include "tests/sim/cluster/check.h"
#include "tests/sim/cluster/check_waits.h"
#include "tests/sim/cluster/core.h"
#include "tests/sim/cluster/device.h"
#include "tests/sim/cluster/network.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/scenario.h"

#define SETTLED_MS 30000

static void run_for(struct world *world, uint64_t duration_ms)
{
    uint64_t end_ms = world->now_ms + duration_ms;

    while (world->now_ms < end_ms && world_step(world)) {
    }
}

/* Starts an arbiter and up to four nodes with our agent, and lets them settle. Returns the nodes. */
static struct node *start(struct world *world, uint64_t seed, enum wire_algorithm algorithm,
                          unsigned node_count)
{
    static const struct device_ops *const ops[] = {&device_agent, &device_agent, &device_agent,
                                                   &device_agent};
    struct cluster_settings settings;
    struct sim_cluster *cluster;

    world_reset(world, seed, false);
    world->network.delay_ms = 2;
    world->hosts[0].settings.tls = WIRE_TLS_SUPPORTED;
    world->hosts[0].disk_complete = true;
    scenario_settings(&settings, algorithm, 2500);
    settings.tls = true;
    cluster = world_add_cluster(world, &settings, node_count, ops, &core_model);
    cluster->election_delay_ms = AGENT_ELECTION_DELAY_DEFAULT_MS;
    waits_watch(cluster);
    arbiter_host_start(&world->hosts[0]);
    for (unsigned i = 0; i < node_count; i++) {
        cluster->nodes[i].without_arbiter_s = world->stale_waits ? WIRE_FOREVER_S : 0;
        node_start(&cluster->nodes[i]);
    }
    run_for(world, SETTLED_MS);
    return cluster->nodes;
}

void scripted_late_answer(struct world *world, uint64_t seed)
{
    struct node *nodes;

    world->only_safety = true;
    nodes = start(world, seed, WIRE_ALGORITHM_FFSPLIT, 2);
    nodes[1].color = 1;
    core_model.topology_changed(nodes->cluster);
    run_for(world, SETTLED_MS);
    network_path(&nodes[0], true, false);
    run_for(world, 500);
    network_path(&nodes[0], false, false);
    run_for(world, 500);
    network_path(&nodes[0], false, true);
    run_for(world, SETTLED_MS);
}

void scripted_restart_after_crash(struct world *world, uint64_t seed)
{
    struct node *nodes = start(world, seed, WIRE_ALGORITHM_LMS, 4);

    for (unsigned i = 3; i > 0; i--) {
        node_crash(&nodes[i]);
        run_for(world, SETTLED_MS);
    }
    world->hosts[0].restart_ms = 200;
    arbiter_host_stop(&world->hosts[0]);
    run_for(world, SETTLED_MS);
}

void scripted_majority_out_of_reach(struct world *world, uint64_t seed)
{
    struct node *nodes = start(world, seed, WIRE_ALGORITHM_LMS, 3);
    char why[160];

    nodes[2].color = 1;
    core_model.topology_changed(nodes->cluster);
    run_for(world, SETTLED_MS);
    network_path(&nodes[0], false, false);
    network_path(&nodes[1], false, false);
    run_for(world, SETTLED_MS);
    network_path(&nodes[0], true, true);
    network_path(&nodes[1], true, true);
    run_for(world, SETTLED_MS);
    if (!check_winner(nodes->cluster, why, sizeof why)) {
        world_fail(world, "WINNER", "%s", why);
    }
}

static void shut_down(struct node *node)
{
    node_device_stop(node);
    run_for(node->world, 200);
    node_crash(node);
}

void scripted_partial_shutdown(struct world *world, uint64_t seed)
{
    struct node *nodes;

    world->halves = true;
    world->stale_waits = true;
    nodes = start(world, seed, WIRE_ALGORITHM_FFSPLIT, 4);
    node_device_kill(&nodes[0]); /* an extended lease of this node would keep the stale nodes waiting */
    shut_down(&nodes[2]);
    shut_down(&nodes[3]);
    run_for(world, prng_between(&world->prng, 4000, 10000));
    node_crash(&nodes[0]);
    run_for(world, 3000);
    shut_down(&nodes[1]);
    node_start(&nodes[2]);
    node_start(&nodes[3]);
    run_for(world, SETTLED_MS);
}
