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
/* Like repair_restarts(), but each node returns just when the others declare it failed. */
void repair_races(struct ring_world *world, uint64_t *whole_us);

/* Large datagrams to or from one node are lost for some seconds. */
void repair_hiccup(struct ring_world *world, uint64_t *whole_us);
/* Large datagrams to or from one node are lost until the rings have settled. */
void repair_narrow(struct ring_world *world, uint64_t *whole_us);

/* Random pairs of nodes do not hear each other, in one direction or in both. */
void repair_deaf(struct ring_world *world, uint64_t *whole_us);
/* Two of three nodes do not hear each other. They are upstream nodes, or the third one is. */
void repair_mixed(struct ring_world *world, uint64_t *whole_us);
/*
 * One path is broken, and random nodes run upstream. Checks what the table in docs/design/ring.md promises.
 */
void repair_mixed_any(struct ring_world *world, uint64_t *whole_us);
/* All nodes start at once. They must be one ring before any token timeout expires. */
void repair_start(struct ring_world *world, uint64_t *whole_us);

/* Which ends of a broken path run upstream. In each case, some bystander (any other node) does too. */
enum quarrel { QUARREL_ONE_END, QUARREL_BOTH_ENDS, QUARREL_BOOTING_END, QUARREL_COUNT };

/* Sums over runs. */
struct quarrel_cost {
    uint64_t watched_ms;
    uint64_t outage_ms;  /* time without a majority in an operational, synchronised ring */
    uint64_t expulsions; /* runs in which a bystander was in a ring without a majority */
};

/*
 * Adds to *cost what such a fault costs a cluster with at least one node of ours, or the same cluster with
 * upstream nodes only. QUARREL_BOTH_ENDS needs four nodes or more.
 */
void repair_quarrel(struct ring_world *world, enum quarrel quarrel, bool all_upstream,
                    struct quarrel_cost *cost);

#endif
