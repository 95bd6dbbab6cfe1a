/* SPDX-License-Identifier: BSD-3-Clause */
/* An address has the form 10.KIND.NETWORK.INDEX, so its text alone says where it leads. */
#include "tests/sim/cluster/site.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/sim/cluster/device.h"

void site_roll(struct world *world)
{
    struct site *site = &world->site;
    struct prng *prng = &site->prng;

    prng_seed(prng, world->seed ^ UINT64_C(0x2545f4914f6cdd1d));
    site->is_untidy = prng_chance(prng, 500);
    if (!site->is_untidy) {
        return;
    }
    site->silent_count = prng_below(prng, 3);
    if (prng_chance(prng, 100)) {
        site->silent_count = 5; /* enough to reach AGENT_ATTEMPTS_MAX */
    }
    site->has_unreachable = prng_chance(prng, 500);
    site->has_mute = prng_chance(prng, 100);
    site->distance_ms = prng_below(prng, 150);
    site->fault_permille = prng_below(prng, 400);
}

/* Draws whether a lookup or an attempt is hit by a fault. */
static bool draw_fault(struct world *world)
{
    return world->no_more_faults_ms == 0 && prng_chance(&world->site.prng, world->site.fault_permille);
}

uint32_t site_lookup_ms(struct world *world)
{
    struct prng *prng = &world->site.prng;

    if (!draw_fault(world)) {
        return 0;
    }
    if (prng_chance(prng, 200)) {
        return prng_below(prng, 15000); /* often longer than connect_timeout */
    }
    return prng_below(prng, 2000);
}

/* Inserts an address into a lookup's result: at a random position at an untidy site, and otherwise last. */
static void add_address(struct site *site, struct agent_lookup *result, enum route_kind kind,
                        uint32_t network, uint32_t index)
{
    uint32_t position = result->count;

    assert(result->count < AGENT_ADDRESSES_MAX);
    if (site->is_untidy) {
        position = prng_below(&site->prng, result->count + 1);
    }
    result->addresses[result->count++] = result->addresses[position];
    (void)snprintf(result->addresses[position].text, sizeof result->addresses[position].text, "10.%u.%u.%u",
                   (unsigned)kind, network, index);
}

static void add_arbiters(struct node *node, size_t host, struct agent_lookup *result)
{
    struct world *world = node->world;
    struct site *site = &world->site;

    if (!world->several) {
        /* Give some nodes two addresses, so that they reconnect while their lease still runs. */
        for (uint32_t i = 0; i <= node->id % 2; i++) {
            add_address(site, result, ROUTE_ARBITER, site->network + i, 0);
        }
    } else if (world->host_list) {
        add_address(site, result, ROUTE_ARBITER, site->network,
                    ((uint32_t)host + node->id) % world->host_count);
    } else {
        uint32_t first = device_some_address(node);

        for (uint32_t i = 0; i < world->host_count; i++) {
            add_address(site, result, ROUTE_ARBITER, site->network, (first + i) % world->host_count);
        }
    }
}

static void add_dead_addresses(struct site *site, struct agent_lookup *result)
{
    for (uint32_t i = 0; i < site->silent_count; i++) {
        add_address(site, result, ROUTE_SILENT, site->network, i);
    }
    if (site->has_unreachable) {
        add_address(site, result, ROUTE_UNREACHABLE, 0, 0);
    }
    if (site->has_mute) {
        add_address(site, result, ROUTE_MUTE, site->network, 0);
    }
}

void site_resolve(struct node *node, size_t host, struct agent_lookup *result)
{
    struct world *world = node->world;
    struct site *site = &world->site;

    memset(result, 0, sizeof *result);
    if (draw_fault(world)) {
        if (prng_chance(&site->prng, 500)) {
            (void)snprintf(result->text, sizeof result->text, "temporary failure");
            return;
        }
        site->network = prng_below(&site->prng, 4); /* the records change, but the old addresses still work */
    }
    add_arbiters(node, host, result);
    add_dead_addresses(site, result);
    if (site->is_untidy && prng_chance(&site->prng, 200)) {
        add_arbiters(node, host, result); /* duplicates */
    }
}

/* Parses the number after the next dot, and advances *text to that number. */
static uint32_t next_number(const char **text)
{
    *text = strchr(*text, '.') + 1;
    return (uint32_t)strtoul(*text, NULL, 10);
}

struct route site_route(const struct node *node, const char *address)
{
    struct world *world = node->world;
    struct route route = {.kind = (enum route_kind)next_number(&address)};
    uint32_t network = next_number(&address);

    route.arbiter = next_number(&address);
    if ((network + route.arbiter) % 2 == 1) {
        route.distance_ms = world->site.distance_ms;
    }
    if (draw_fault(world)) {
        route.syn_delay_ms = prng_below(&world->site.prng, 2500);
    }
    if (route.kind == ROUTE_MUTE && world->no_more_faults_ms != 0) {
        route.kind = ROUTE_REFUSED;
    }
    return route;
}
