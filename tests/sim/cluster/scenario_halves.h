/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The part of a random run that is about voting without the arbiter: settings and disks, outages that last
 * for minutes, and an administrator who confirms that a node is off. Called by scenario.c.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_SCENARIO_HALVES_H
#define QUORATE_TESTS_SIM_CLUSTER_SCENARIO_HALVES_H

#include "tests/sim/cluster/world.h"

void scenario_halves_prepare(struct sim_cluster *cluster);
/* Returns whether the cluster can have extended leases, and all its nodes run our agent. */
bool scenario_has_halves(const struct sim_cluster *cluster);
void scenario_halves_fault(struct sim_cluster *cluster, struct node *node);
/* May inject a fault right now. Called at the steps of an agreement, an extended lease or an election. */
void scenario_halves_strike(struct node *node);
/* Ends the faults: repairs the disks, and brings back the arbiters. */
void scenario_halves_calm(struct world *world);

#endif
