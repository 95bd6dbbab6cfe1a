/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The parts of a random run (scenario.h, which calls all of this) with several arbiters that share a store:
 * arbiters that lose the store or all nodes, a store that answers nobody for a while, or loses, delays and
 * repeats. In some runs one arbiter stays dead for good.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_SCENARIO_SEVERAL_H
#define QUORATE_TESTS_SIM_CLUSTER_SCENARIO_SEVERAL_H

#include "tests/sim/cluster/world.h"

/* Sets up two or three arbiters, all with the first arbiter's settings, and their store. */
void scenario_several_prepare(struct world *world);
void scenario_several_fault(struct sim_cluster *cluster);
void scenario_several_calm(struct world *world);
/* Returns whether an arbiter is paused or has yet to restart. Also works in runs with a single arbiter. */
bool scenario_several_busy(const struct world *world);

#endif
