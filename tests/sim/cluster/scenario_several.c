/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/scenario_several.h"

#include "tests/sim/cluster/arbiter_host.h"
#include "tests/sim/cluster/network.h"
#include "tests/sim/cluster/scenario.h"
#include "tests/sim/cluster/store.h"

#define FOR_GOOD_MS UINT32_MAX

void scenario_several_prepare(struct world *world)
{
    static const char *const names[SIM_ARBITERS_MAX] = {"arbiter A", "arbiter B", "arbiter C"};
    struct prng *prng = &world->prng;
    struct store *store = &world->store;

    world->host_count = prng_between(prng, 2, SIM_ARBITERS_MAX);
    world->host_list = prng_chance(prng, 500);
    world->hosts[0].settings.strict = true;
    world->hosts[0].settings.shared = true;
    for (unsigned i = 0; i < world->host_count; i++) {
        world->hosts[i].name = names[i];
        world->hosts[i].settings = world->hosts[0].settings;
    }
    store->delay_ms_max = prng_chance(prng, 700) ? 5 : prng_below(prng, 30);
    store->lose_permille = prng_chance(prng, 500) ? 0 : prng_below(prng, 200);
    store->late_permille = prng_chance(prng, 500) ? 0 : prng_below(prng, 200);
}

static void on_store_back(const struct occurrence *occurrence)
{
    struct arbiter_host *host = occurrence->who;

    NOTE(host->world, NULL, "%s reaches the store again", host->name);
    host->store_blocked = false;
}

static void on_nodes_back(const struct occurrence *occurrence)
{
    network_host_path(occurrence->who, true);
}

void scenario_several_fault(struct sim_cluster *cluster)
{
    struct world *world = cluster->world;
    struct arbiter_host *host = &world->hosts[prng_below(&world->prng, world->host_count)];
    uint64_t until_ms = world->now_ms + scenario_some_time(world, cluster);

    switch (prng_below(&world->prng, 10)) {
    case 0:
        store_wipe(world);
        break;
    case 1:
    case 2:
    case 3:
        NOTE(world, NULL, "%s does not reach the store", host->name);
        host->store_blocked = true;
        schedule_add(&world->schedule, until_ms, on_store_back, host, 0, 0, 0);
        break;
    case 4:
    case 5:
    case 6:
        network_host_path(host, false);
        schedule_add(&world->schedule, until_ms, on_nodes_back, host, 0, 0, 0);
        break;
    default:
        NOTE(world, NULL, "the store answers nobody for %u ms", (unsigned)(until_ms - world->now_ms));
        world->store.down_until_ms = until_ms;
        break;
    }
}

void scenario_several_calm(struct world *world)
{
    struct arbiter_host *last = &world->hosts[prng_below(&world->prng, world->host_count)];

    world->store.lose_permille = world->store.late_permille = 0;
    world->store.down_until_ms = 0;
    for (unsigned i = 0; i < world->host_count; i++) {
        world->hosts[i].store_blocked = false;
        world->hosts[i].crash_at_point = 0;
        if (world->hosts[i].nodes_blocked) {
            network_host_path(&world->hosts[i], true);
        }
    }
    if (last->arbiter != NULL && prng_chance(&world->prng, 300)) {
        last->restart_ms = FOR_GOOD_MS;
        arbiter_host_crash(last, prng_chance(&world->prng, 500) ? CRASH_HOST : CRASH_PROCESS);
    }
}

bool scenario_several_busy(const struct world *world)
{
    for (unsigned i = 0; i < world->host_count; i++) {
        const struct arbiter_host *host = &world->hosts[i];

        if (host->paused || (host->arbiter == NULL && host->restart_ms != FOR_GOOD_MS)) {
            return true;
        }
    }
    return false;
}
