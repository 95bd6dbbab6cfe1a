/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Breaks the network in one way, repairs it after a while, and checks the ring until it is whole again.
 * repair.c has the rules. ringsim.c calls this when all nodes are running and form one ring.
 */
#ifndef QUORATE_TESTS_SIM_RING_REPAIR_H
#define QUORATE_TESTS_SIM_RING_REPAIR_H

#include "tests/sim/ring/world.h"

/*
 * Cuts off fewer than half of the nodes. *whole_us is set to the time from the repair until all nodes are in
 * one ring.
 */
void repair_partition(struct ring_world *world, uint64_t *whole_us);

/* Breaks a link briefly, so that the token is lost. One of its ends is told when the link is up again. */
void repair_link(struct ring_world *world, uint64_t *whole_us);

/*
 * Makes one node after another leave, die, pause or be cut off, and then return. Some nodes may run
 * upstream's core.
 */
void repair_restarts(struct ring_world *world, uint64_t *whole_us);
/* Like repair_restarts(), but each node returns just when the others declare it failed. */
void repair_races(struct ring_world *world, uint64_t *whole_us);

/* Drops large datagrams to or from one node for some seconds. */
void repair_hiccup(struct ring_world *world, uint64_t *whole_us);
/* Drops large datagrams to or from one node until the rings have settled. */
void repair_narrow(struct ring_world *world, uint64_t *whole_us);

/* Breaks the paths between random pairs of nodes, in one direction or in both. */
void repair_deaf(struct ring_world *world, uint64_t *whole_us);
/*
 * Breaks the path between two of three nodes. Either those two run upstream's core, or the third node does.
 */
void repair_mixed(struct ring_world *world, uint64_t *whole_us);
/* Breaks one path while random nodes run upstream's core. Checks the table in docs/design/ring.md. */
void repair_mixed_any(struct ring_world *world, uint64_t *whole_us);
/* Starts all nodes at once. They must form one ring before any token timeout expires. */
void repair_start(struct ring_world *world, uint64_t *whole_us);

/*
 * In a quarrel, the nodes at the ends of a broken path declare each other failed. This enum says which of
 * them run upstream's core. In each case, at least one other node (a bystander) does too.
 */
enum quarrel { QUARREL_ONE_END, QUARREL_BOTH_ENDS, QUARREL_BOOTING_END, QUARREL_COUNT };

/* The cost of quarrels, summed over several runs. */
struct quarrel_cost {
    uint64_t watched_ms;
    uint64_t outage_ms;  /* time without a majority in an operational, synchronised ring */
    uint64_t expulsions; /* runs in which a bystander was in a ring without a majority */
};

/*
 * Runs one quarrel, and adds its cost to *cost. At least one node runs our core, unless `all_upstream` is
 * set. QUARREL_BOTH_ENDS needs four nodes or more.
 */
void repair_quarrel(struct ring_world *world, enum quarrel quarrel, bool all_upstream,
                    struct quarrel_cost *cost);

#endif
