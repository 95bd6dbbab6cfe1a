/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Implements core.h with the real core. Each machine runs core/stack, and sends its datagrams over the
 * simulated LAN (lan.h). The number of its newest ring survives a crash, as it would on disk.
 *
 * The core has three clients, which send the same bytes as the real libraries:
 *  - The "keeper" is a votequorum client that connects after the first synchronisation. It sees what any
 *    client on the node can see, and the voter polls through it.
 *  - The device's client registers and tracks, as qdevice/core/core.c does.
 *  - The CPG client is described in cpg_client.h.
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
