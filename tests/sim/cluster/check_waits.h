/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rule WAIT: no partition waits for a lease or a promise, except in the cases that
 * docs/howto/waiting.md lists. It is checked in runs with --halves, against what has really happened.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_CHECK_WAITS_H
#define QUORATE_TESTS_SIM_CLUSTER_CHECK_WAITS_H

#include "tests/sim/cluster/world.h"

/* From now on, notes once a second which nodes have had the time to tell each other what they know. */
void waits_watch(struct sim_cluster *cluster);
/* Returns whether a lost or bad disk, or a node that was added again, may have spoilt the agreement. */
bool waits_records_are_in_doubt(const struct sim_cluster *cluster);

/* Checks WAIT when the arbiter refuses a node because of another node's extended lease. */
void waits_on_refusal(const struct conn *conn, const struct wire_extended *lease);

#endif
