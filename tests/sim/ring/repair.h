/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Breaks the network in one way, repairs it after a while, and checks the ring until it is whole again.
 * repair.c has the rules. ringsim.c calls this when all nodes are running and form one ring.
 */
#ifndef QUORATE_TESTS_SIM_RING_REPAIR_H
#define QUORATE_TESTS_SIM_RING_REPAIR_H

#include "tests/sim/ring/world.h"

/* Fewer than half of the nodes are cut off. *whole_us: from the repair until all are one ring. */
void repair_partition(struct ring_world *world, uint64_t *whole_us);

/* A link swallows the token for a moment; one of its ends learns when it is up again. */
void repair_link(struct ring_world *world, uint64_t *whole_us);

/* One node after the other leaves, dies, pauses or is cut off, and returns. Some may be upstream nodes. */
void repair_restarts(struct ring_world *world, uint64_t *whole_us);
/* The same, but it returns just while the others give it up. */
void repair_races(struct ring_world *world, uint64_t *whole_us);

/* Large datagrams to or from one node are lost for some seconds. */
void repair_hiccup(struct ring_world *world, uint64_t *whole_us);
/* The same until the rings have settled. */
void repair_narrow(struct ring_world *world, uint64_t *whole_us);

/* Any pairs of nodes do not hear each other, in one direction or in both. */
void repair_deaf(struct ring_world *world, uint64_t *whole_us);
/* Two of three nodes do not hear each other. They are upstream nodes, or the third one is. */
void repair_mixed(struct ring_world *world, uint64_t *whole_us);
/* One pair, and upstream nodes anywhere. It demands what the table in docs/design/ring.md promises. */
void repair_mixed_any(struct ring_world *world, uint64_t *whole_us);
/* All nodes start at once. They must be one ring before any token timeout expires. */
void repair_start(struct ring_world *world, uint64_t *whole_us);

/* One path is broken, and a bystander (a node that is not one of its ends) is upstream. So are: */
enum quarrel { QUARREL_ONE_END, QUARREL_BOTH_ENDS, QUARREL_BOOTING_END, QUARREL_COUNT };

/* Sums over runs. */
struct quarrel_cost {
    uint64_t watched_ms;
    uint64_t outage_ms;  /* no majority was in an operational, synchronised ring */
    uint64_t expulsions; /* runs in which a bystander was in a ring without a majority */
};

/*
 * Adds to *cost what such a fault costs a cluster with at least one node of ours, or the same cluster with
 * upstream nodes only. QUARREL_BOTH_ENDS needs four nodes or more.
 */
void repair_quarrel(struct ring_world *world, enum quarrel quarrel, bool all_upstream,
                    struct quarrel_cost *cost);

#endif
