/* SPDX-License-Identifier: BSD-3-Clause */
/* Answers the questions about the node list and the ring that several of the agent's files ask. */
#include "qdevice/logic/agent/base/nodes.h"

bool nodes_all_in_ring(const struct agent *a)
{
    return a->config.node_count > 1 && a->core.members.count >= a->config.node_count;
}

bool nodes_half_in_ring(const struct agent *a)
{
    return wire_has_halves(a->config.algorithm, a->config.node_count) &&
           2 * a->core.members.count == a->config.node_count;
}

uint32_t nodes_other_of_two(const struct agent *a)
{
    if (a->config.node_count != 2)
        return 0;
    return a->nodes[a->nodes[0].node_id == a->config.node_id ? 1 : 0].node_id;
}

bool nodes_are_minority(const struct agent *a)
{
    return a->config.algorithm == WIRE_ALGORITHM_FFSPLIT && 2 * a->core.members.count < a->config.node_count;
}
