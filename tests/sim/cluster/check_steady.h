/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules about how the vote moves (README.md). Like the ledger, they are derived from the messages alone.
 *   STEADY  the vote leaves a side that works, and whose ring has not changed
 *   PARTS   under lms, the side with the vote splits, and its best part loses the vote
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_CHECK_STEADY_H
#define QUORATE_TESTS_SIM_CLUSTER_CHECK_STEADY_H

#include "tests/sim/cluster/world.h"

/* Checks a VOTE_INFO that the arbiter is about to send, and notes which side has the vote. */
void steady_on_verdict(const struct conn *conn, const struct wire_message *message);

/* Returns whether these nodes have the vote under lms and work, so that a higher rank does not count. */
bool steady_keeps_vote(const struct sim_cluster *cluster, node_mask nodes);

#endif
