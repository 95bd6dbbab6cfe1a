/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules STALE and CURRENT (README.md). Each node has a version of the data, which it passes on to the
 * members of its ring. Nothing here looks at the arbiter's record.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_CHECK_DATA_H
#define QUORATE_TESTS_SIM_CLUSTER_CHECK_DATA_H

#include "tests/sim/cluster/world.h"

/* Lets the nodes replicate and write their data. Call it after every event. */
void data_follow(struct sim_cluster *cluster);
/*
 * Notes that all listed nodes have had the vote together for a while, so "stale_node: wait" must be in force.
 */
void data_on_all_served(struct sim_cluster *cluster);
/*
 * Notes that an administrator has confirmed, on this node, that another node is off. That accepts the loss of
 * the other node's data.
 */
void data_on_confirm_off(struct node *node);
/* Checks STALE and CURRENT when the arbiter sends a VOTE_INFO. */
void data_on_verdict(const struct conn *conn, const struct wire_message *message);
/* Notes whether a device reports a promoted service in a message to the arbiter. */
void data_on_received(const struct conn *conn, const struct wire_message *message);

/* Notes a device's clean shutdown, which may make the previous nodes current again. */
void data_on_shutdown(const struct conn *conn);

#endif
