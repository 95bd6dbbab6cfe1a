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

/* Scenarios: the node's client of process groups. */
void core_stack_client_start(struct node *node);
void core_stack_client_kill(struct node *node);
/* Its core hangs for good: it is told nothing more. */
void core_stack_client_give_up(struct node *node);
/* Sends so many messages; fewer if the node cannot accept them. */
void core_stack_client_send(struct node *node, unsigned count);

/* The machine is shut down cleanly: its core shuts down cleanly, then it is off. */
void core_stack_leave(struct node *node);

/* The running nodes in the same partition, whatever single paths are broken. */
node_mask core_stack_neighbours(const struct node *node);
/* The time from the last fault until all nodes that hear each other are one ring. */
uint64_t core_stack_reform_bound_ms(const struct sim_cluster *cluster);
/* Is there one? `why` says which nodes are not in it. */
bool core_stack_is_reformed(const struct sim_cluster *cluster, char *why, size_t size);

#endif
