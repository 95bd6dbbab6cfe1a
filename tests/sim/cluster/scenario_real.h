/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The parts of a random run (scenario.h) that apply to clusters with the real core. The LAN loses datagrams,
 * paths break in one direction, CPG clients come and go, and machines shut down cleanly. At the end, the
 * nodes must form one ring again.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_SCENARIO_REAL_H
#define QUORATE_TESTS_SIM_CLUSTER_SCENARIO_REAL_H

#include "tests/sim/cluster/world.h"

/* Chooses a new cluster's LAN quality and CPG clients. */
void scenario_real_prepare(struct sim_cluster *cluster);
void scenario_real_fault(struct sim_cluster *cluster, struct node *node);
/*
 * For some seeds, breaks one path at `at_ms`, when the other faults end, to check SETTLE. Returns the time at
 * which all faults end.
 */
uint64_t scenario_real_stay_deaf(struct world *world, uint64_t at_ms);
/* Repairs the LAN: no more loss, delay or broken paths. */
void scenario_real_calm(struct sim_cluster *cluster);
/* Starts checking that the rings form again in time (LIVENESS in README.md). */
void scenario_real_look(struct world *world);

#endif
