/* SPDX-License-Identifier: BSD-3-Clause */
/* The simulated administrator, who confirms that nodes are off, and never lies about that. */
#ifndef QUORATE_TESTS_SIM_CLUSTER_ADMIN_H
#define QUORATE_TESTS_SIM_CLUSTER_ADMIN_H

#include "tests/sim/cluster/world.h"

/* Confirms on the arbiter that `node` is off. */
void admin_confirm_off(struct node *node);

/* Confirms on `peer` that `node` is off. Uses the arbiter instead if `peer` runs upstream's device. */
void admin_confirm_off_on(struct node *peer, struct node *node);

/*
 * Lets the administrator help nodes that, after the last fault, still wait for absent nodes. Returns true if
 * the administrator has just ended such a wait, or is letting it run out.
 */
bool admin_attend(struct sim_cluster *cluster);

#endif
