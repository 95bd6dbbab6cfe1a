/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Questions about the configured nodes, and about which of them are in the ring. They change nothing.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_BASE_NODES_H
#define QUORATE_QDEVICE_LOGIC_AGENT_BASE_NODES_H

#include "qdevice/logic/agent/state.h"

/* Returns whether the cluster has several nodes, and the ring is as large as the node list. */
bool nodes_all_in_ring(const struct agent *a);

/* Returns whether the ring has exactly half of the nodes, of a cluster that can have extended leases. */
bool nodes_half_in_ring(const struct agent *a);

/* Returns the other node of a two-node cluster; 0 in any other cluster. */
uint32_t nodes_other_of_two(const struct agent *a);

/* Returns whether the algorithm is ffsplit, and the ring has fewer than half of the nodes. */
bool nodes_are_minority(const struct agent *a);

#endif
