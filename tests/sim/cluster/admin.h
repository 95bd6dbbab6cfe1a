/* SPDX-License-Identifier: BSD-3-Clause */
/* The simulated administrator, who confirms that nodes are off, and never lies about that. */
#ifndef QUORATE_TESTS_SIM_CLUSTER_ADMIN_H
#define QUORATE_TESTS_SIM_CLUSTER_ADMIN_H

#include "tests/sim/cluster/world.h"

/* On the arbiter, and on another node. */
void admin_confirm_off(struct node *node);
void admin_confirm_off_on(struct node *peer, struct node *node);

/* After the last fault: ends the waits for absent nodes. True: one is sat out, or was ended now. */
bool admin_attend(struct sim_cluster *cluster);

#endif
