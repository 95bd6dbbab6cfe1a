/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Simulates the name service that our agents use, and decides where each address leads.
 *
 * At a tidy site, lookups succeed at once and every address leads to an arbiter. At an untidy one, names also
 * have dead and distant addresses, and their records rotate and repeat. Until the faults heal, lookups may be
 * late or fail, records change, and SYNs are delayed. Dead addresses stay, so LIVENESS must hold with them.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_SITE_H
#define QUORATE_TESTS_SIM_CLUSTER_SITE_H

#include "tests/sim/cluster/world.h"

enum route_kind {
    ROUTE_ARBITER,
    ROUTE_SILENT,      /* packets are dropped */
    ROUTE_UNREACHABLE, /* there is no route */
    ROUTE_REFUSED,     /* the port is closed */
    ROUTE_MUTE         /* something accepts the connection, and never answers */
};

/* What happens to one attempt. */
struct route {
    enum route_kind kind;
    uint32_t arbiter;      /* for ROUTE_ARBITER: the arbiter's index */
    uint32_t distance_ms;  /* for ROUTE_ARBITER: an extra delay of every packet */
    uint32_t syn_delay_ms; /* an extra delay of the first packet */
};

/* Makes the site untidy in half of the seeds. Without this call, it is tidy. */
void site_roll(struct world *world);

/* Returns how long a lookup takes that begins now. */
uint32_t site_lookup_ms(struct world *world);

/* Answers a node's lookup of the host with this index in its configuration. */
void site_resolve(struct node *node, size_t host, struct agent_lookup *result);

/* Returns the route for a new attempt at an address from site_resolve(). */
struct route site_route(const struct node *node, const char *address);

#endif
