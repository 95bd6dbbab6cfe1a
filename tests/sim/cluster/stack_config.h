/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The corosync.conf of a node with the real core, made from what the simulation knows of its cluster, and
 * read by core/config.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_STACK_CONFIG_H
#define QUORATE_TESTS_SIM_CLUSTER_STACK_CONFIG_H

#include "tests/sim/cluster/world.h"
#include "tests/unit/core/support/config_host.h"

/*
 * Builds and reads the node's configuration, with node->config as the node list. `live` is the running core's
 * keys, or NULL. Aborts if the core refuses the configuration.
 */
struct config_host_loaded *stack_config_load(const struct node *node, const struct cmap_store *live);
void stack_config_free(struct config_host_loaded *loaded);

#endif
