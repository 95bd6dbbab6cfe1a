/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/attempts.h"

#include <assert.h>

#include "tests/sim/cluster/device.h"
#include "tests/sim/cluster/network.h"
#include "tests/sim/cluster/node.h"
#include "tests/sim/cluster/site.h"

/* Ends the lookup with the number `b`. */
static void on_resolved(const struct occurrence *occurrence)
{
    struct device_event event = {.type = DEVICE_EV_RESOLVED, .number = occurrence->b};

    if (node_deliverable(occurrence)) {
        node_give(occurrence->who, &event);
    }
}

void attempts_resolve(struct node *node, uint64_t number)
{
    struct world *world = node->world;

    schedule_add(&world->schedule, world->now_ms + site_lookup_ms(world), on_resolved, node,
                 node->device_epoch, number, 0);
}

/* Answers the attempt with the number `b` at an address without an arbiter. `c` is the kind of its route. */
static void on_dead_end(const struct occurrence *occurrence)
{
    struct device_event event = {.type = DEVICE_EV_CLOSED, .number = occurrence->b};

    if (occurrence->c == ROUTE_MUTE) {
        event.type = DEVICE_EV_CONNECTED;
    } else if (occurrence->c == ROUTE_REFUSED) {
        event.obstacle = OBSTACLE_PORT;
    } else {
        event.obstacle = OBSTACLE_NETWORK;
    }
    if (node_deliverable(occurrence)) {
        node_give(occurrence->who, &event);
    }
}

void attempts_connect(struct node *node, uint64_t number, const char *address)
{
    struct world *world = node->world;
    struct route route = site_route(node, address);

    NOTE(world, node, "attempt %llu at %s", (unsigned long long)number, address);
    if (route.kind == ROUTE_ARBITER) {
        struct conn *conn =
            network_connect(node, device_arbiter(node, route.arbiter), route.distance_ms, route.syn_delay_ms);

        conn->number = number;
        assert(node->attempt_count < AGENT_ATTEMPTS_MAX);
        node->attempts[node->attempt_count++] = conn;
    } else if (route.kind != ROUTE_SILENT) {
        schedule_add(&world->schedule, world->now_ms + route.syn_delay_ms, on_dead_end, node,
                     node->device_epoch, number, route.kind);
    }
}

struct conn *attempts_take(struct node *node, uint64_t number)
{
    for (size_t i = 0; i < node->attempt_count; i++) {
        struct conn *conn = node->attempts[i];

        if (conn->number == number) {
            node->attempts[i] = node->attempts[--node->attempt_count];
            return conn;
        }
    }
    return NULL;
}

void attempts_close(struct node *node, uint64_t number)
{
    struct conn *conn = attempts_take(node, number);

    if (conn != NULL) {
        network_device_close(conn, false);
    }
}

void attempts_close_all(struct node *node)
{
    while (node->attempt_count > 0) {
        network_device_died(node->attempts[--node->attempt_count]);
    }
}
