/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The rules about voting without the arbiter (README.md has them in full):
 *   RIGHTS   nodes of two disjoint halves are entitled to vote without the arbiter
 *   PROMISE  a node is elected, and the other node has no promise on its disk
 *   KEEP     a node is without quorum although its extended lease is running
 * and the extended lease's part of ORDER (check.h) and VOTE (device_agent.c).
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_CHECK_RIGHTS_H
#define QUORATE_TESTS_SIM_CLUSTER_CHECK_RIGHTS_H

#include "tests/sim/cluster/world.h"

/*
 * The next three functions track extended leases in the ledger. check.c calls them for messages on the node's
 * current connection.
 */
void rights_on_report(const struct conn *conn); /* call it once the node list is in the ledger */
void rights_on_sent(const struct conn *conn, const struct wire_message *message);
void rights_on_received(const struct conn *conn, const struct wire_message *message);
/* Returns whether the arbiter must still expect this node to hold an extended lease. */
bool rights_extended_in_force(const struct node *node);

/* The next four functions track what our agent knows: its messages, status, ring and configuration. */
void rights_on_message(struct node *node, const struct wire_message *message, uint32_t lease_ms);
void rights_on_status(struct node *node, const struct agent_status *status);
void rights_on_ring(struct node *node, node_mask members);
void rights_on_config(struct node *node);
/* Returns whether the messages that the agent has received allow a YES without an ACK for the ring. */
bool rights_may_vote(const struct node *node);

/* Checks RIGHTS, PROMISE and KEEP. Call it after every event. */
void check_rights(struct sim_cluster *cluster);

#endif
