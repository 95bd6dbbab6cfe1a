/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The parts of a random run (scenario.h) that apply to several arbiters with a shared store. An arbiter may
 * be cut off from the store or from all nodes, and in some runs one stays dead. The store may be down for a
 * while, and may lose, delay or repeat requests.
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
