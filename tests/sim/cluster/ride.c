/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/ride.h"

#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "tests/sim/cluster/arbiter_host.h"
#include "tests/sim/cluster/campaign.h"
#include "tests/sim/cluster/core.h"
#include "tests/sim/cluster/device.h"
#include "tests/sim/cluster/network.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/scenario.h"
#include "tests/sim/cluster/scenario_several.h"
#include "tests/sim/cluster/store.h"

#define RUNS 50
#define KNOWN_MS 30000   /* after this time, a new arbiter knows that no earlier vote is left */
#define SETTLED_MS 10000 /* the time for the split to settle */
#define WATCHED_MS 20000 /* how long the node is watched after the fault */
#define FOR_GOOD_MS UINT32_MAX

static void host_dies(struct arbiter_host *host)
{
    host->restart_ms = FOR_GOOD_MS;
    arbiter_host_crash(host, CRASH_HOST);
}

static void is_killed(struct arbiter_host *host)
{
    arbiter_host_crash(host, CRASH_PROCESS);
}

static void stands_still_briefly(struct arbiter_host *host)
{
    arbiter_host_pause(host, 400, true);
}

static void stands_still(struct arbiter_host *host)
{
    arbiter_host_pause(host, 900, true);
}

static void stands_still_for_long(struct arbiter_host *host)
{
    arbiter_host_pause(host, 5000, true);
}

static void loses_store(struct arbiter_host *host)
{
    host->store_blocked = true;
}

static void loses_nodes(struct arbiter_host *host)
{
    network_host_path(host, false);
}

static void store_elects(struct arbiter_host *host)
{
    host->world->store.down_until_ms = host->world->now_ms + 1500;
}

static const struct {
    const char *name;
    void (*strike)(struct arbiter_host *host);
    uint32_t allowed_ms;
} faults[] = {
    {"its host dies without a word", host_dies, 0},
    {"it is killed", is_killed, 0},
    {"it is stopped", arbiter_host_stop, 0},
    {"it stands still for 0.4 s, its clock too", stands_still_briefly, 0},
    {"it stands still for 0.9 s, its clock too", stands_still, 0},
    {"it stands still for 5 s, its clock too", stands_still_for_long, 0},
    {"it loses the store", loses_store, 0},
    {"it loses its nodes, not the store", loses_nodes, 2500},
    {"the store answers nobody for 1.5 s", store_elects, 0},
};

size_t ride_count(void)
{
    return ARRAY_COUNT(faults);
}

static void build(struct world *world, uint64_t seed, bool tracing)
{
    static const struct device_ops *const ops[] = {&device_agent, &device_agent};
    struct cluster_settings settings;
    struct sim_cluster *cluster;

    world->several = true;
    world_reset(world, seed, tracing);
    world->network.delay_ms = 2;
    scenario_settings(&settings, WIRE_ALGORITHM_FFSPLIT, 10000);
    settings.timeout_unset = settings.tls = true;
    scenario_several_prepare(world);
    world->store.lose_permille = world->store.late_permille = 0;
    world->store.delay_ms_max = 5;
    world->host_count = 2;
    cluster = world_add_cluster(world, &settings, 2, ops, &core_model);
    for (unsigned i = 0; i < world->host_count; i++) {
        arbiter_host_start(&world->hosts[i]);
    }
    node_start(&cluster->nodes[0]);
    node_start(&cluster->nodes[1]);
}

static void run_for(struct world *world, uint64_t duration_ms)
{
    uint64_t end_ms = world->now_ms + duration_ms;

    while (world->now_ms < end_ms && world_step(world)) {
    }
}

/* Runs for WATCHED_MS, and returns the longest time for which `node` was not quorate. */
static uint32_t watch(struct world *world, const struct node *node)
{
    uint64_t end_ms = world->now_ms + WATCHED_MS;
    uint64_t since_ms = 0;
    uint64_t longest_ms = 0;

    while (world->now_ms < end_ms && world_step(world)) {
        if (node_serves(node)) {
            since_ms = 0;
            continue;
        }
        since_ms = since_ms == 0 ? world->now_ms : since_ms;
        longest_ms = world->now_ms - since_ms + 1 > longest_ms ? world->now_ms - since_ms + 1 : longest_ms;
    }
    return (uint32_t)longest_ms;
}

static const struct node *served(const struct sim_cluster *cluster)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if (node_serves(&cluster->nodes[i])) {
            return &cluster->nodes[i];
        }
    }
    return NULL;
}

static void run_one(struct world *world, size_t index, uint64_t seed, struct ride_result *result,
                    bool tracing)
{
    struct sim_cluster *cluster;
    const struct node *node;
    uint32_t without_ms;

    build(world, seed, tracing);
    cluster = &world->clusters[0];
    run_for(world, KNOWN_MS);
    cluster->nodes[1].color = 1;
    cluster->core->topology_changed(cluster);
    run_for(world, SETTLED_MS + prng_below(&world->prng, 5000));
    node = served(cluster);
    if (node == NULL || store_serving(cluster) == NULL) {
        world_fail(world, "RIDE", "nobody is served before the fault");
    }
    if (world->failed) {
        return;
    }
    NOTE(world, node, "depends on the vote");
    faults[index].strike((struct arbiter_host *)store_serving(cluster));
    without_ms = watch(world, node);
    result->unharmed += without_ms == 0;
    result->longest_ms = without_ms > result->longest_ms ? without_ms : result->longest_ms;
    if (without_ms > faults[index].allowed_ms) {
        world_fail(world, "RIDE", "node %u is without quorum for %u ms", node->id, without_ms);
    }
}

void ride_run_one(size_t index, struct ride_result *result)
{
    static struct world world;

    *result = (struct ride_result){
        .name = faults[index].name, .allowed_ms = faults[index].allowed_ms, .good = true};
    world_init(&world);
    for (uint64_t seed = 1; seed <= RUNS; seed++, result->runs++) {
        run_one(&world, index, seed, result, false);
        if (world.failed && result->good) {
            result->good = false;
            (void)snprintf(result->failure, sizeof result->failure, "run %u: %s", (unsigned)seed,
                           world.failure);
            if (campaign_mutation() == NULL) {
                struct ride_result again = {0};

                run_one(&world, index, seed, &again, true);
                campaign_print_timeline(&world, 100, -1);
            }
        }
    }
    world_fini(&world);
}

bool ride_run(void)
{
    bool good = true;

    for (size_t i = 0; i < ride_count(); i++) {
        struct ride_result result;

        ride_run_one(i, &result);
        (void)printf("%s: quorum kept in %u of %u runs, lost for %u ms at most, %u allowed\n", result.name,
                     result.unharmed, result.runs, result.longest_ms, result.allowed_ms);
        (void)fflush(stdout);
        good = good && result.good;
    }
    return good;
}
