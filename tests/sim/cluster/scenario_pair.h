/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The part of a random run that is about voting without the arbiter: settings and disks, outages that last
 * for minutes, and an administrator who confirms that a node is off. Called by scenario.c.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_SCENARIO_PAIR_H
#define QUORATE_TESTS_SIM_CLUSTER_SCENARIO_PAIR_H

#include "tests/sim/cluster/world.h"

void scenario_pair_prepare(struct sim_cluster *cluster);
/* Whether the cluster has two nodes, both with our agent. */
bool scenario_is_pair(const struct sim_cluster *cluster);
void scenario_pair_fault(struct sim_cluster *cluster, struct node *node);
/* A step of an agreement, an extended lease or an election is under way: a fault may strike just now. */
void scenario_pair_strike(struct node *node);
/* The faults end. */
void scenario_pair_calm(struct world *world);
/*
 * After the last fault: true if a node waits for an absent one, which is the price of these features. The
 * administrator sits out a short wait. Otherwise the absent node is switched off, and that is confirmed.
 */
bool scenario_pair_attend(struct sim_cluster *cluster);

#endif
