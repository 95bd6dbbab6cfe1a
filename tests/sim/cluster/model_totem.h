/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A simple model of how memberships form (docs/spec/totem-protocol.md).
 *
 * A lost token is noticed after the token timeout, and missing members are dropped after the consensus
 * timeout. Merges are quick. Every ring has its own ID, and short-lived rings can occur in between. A node
 * serves no clients while it gathers or synchronises.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_MODEL_TOTEM_H
#define QUORATE_TESTS_SIM_CLUSTER_MODEL_TOTEM_H

#include "tests/sim/cluster/world.h"

/* Call this when nodes have started, stopped or paused, or when the network between them has changed. */
void model_totem_topology_changed(struct sim_cluster *cluster);
void model_totem_boot(struct node *node);
void model_totem_stop(struct node *node);
/* Call this after the machine was paused from `since_ms` until now. */
void model_totem_resumed(struct node *node, uint64_t since_ms);
/* Forms a new ring with all present nodes, without any fault. */
void model_totem_burst(struct node *node);
/* Returns whether what the node sends to its ring is delivered at once. */
bool model_totem_delivers(const struct node *node);
/* Completes the synchronisation of the node's ring, if no member waits for its device any more. */
void model_totem_check_barrier(struct node *node);

#endif
