/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The real core behind core.h: a whole node of core/stack per machine, its datagrams on the LAN (lan.h), and
 * its clients, which use the bytes of their libraries. There are three kinds of clients: one of votequorum
 * from the first synchronisation on, which sees what any client on the node can see and through which the
 * voter polls (the "keeper"); the device's, which registers and tracks as qdevice/core/core.c does; and
 * one of process groups (cpg_client.h). The number of a machine's newest ring survives its crashes here, as
 * on disk.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_CORE_STACK_H
#define QUORATE_TESTS_SIM_CLUSTER_CORE_STACK_H

#include "tests/sim/cluster/core.h"

extern const struct core_ops core_stack;

/* Starts the node's CPG client, which joins the group. */
void core_stack_client_start(struct node *node);
void core_stack_client_kill(struct node *node);
/* Stops expecting deliveries to the node's CPG client, because its core hangs for good. */
void core_stack_client_give_up(struct node *node);
/* Makes the node's CPG client send `count` messages, or fewer if the core applies back pressure. */
void core_stack_client_send(struct node *node, unsigned count);

/* Shuts the core down cleanly, and then powers off the machine. */
void core_stack_leave(struct node *node);

/* Returns the running nodes in this node's partition, ignoring individual broken paths. */
node_mask core_stack_neighbours(const struct node *node);
/* Returns how long the nodes of each partition may take to form one ring after the last fault. */
uint64_t core_stack_reform_bound_ms(const struct sim_cluster *cluster);
/* Returns whether each partition has formed one ring. If not, `why` names a node that is not in it. */
bool core_stack_is_reformed(const struct sim_cluster *cluster, char *why, size_t size);

#endif
