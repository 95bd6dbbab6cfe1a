/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The answer of `quorate can-stop`. It combines the outlook for quorum, a place for each service, and the
 * clusters that depend on an arbiter on this host. Pure.
 */
#ifndef QUORATE_QUORATE_LOGIC_CAN_STOP_H
#define QUORATE_QUORATE_LOGIC_CAN_STOP_H

#include "quorate/logic/outlook/outlook.h"

/* For a node of this host's cluster. NULL means its arbiter. */
void can_stop_node(const struct facts *facts, const struct node_facts *node, struct stop_advice *advice);

/* For this host, which may be a node, an arbiter, or both. */
void can_stop_host(const struct facts *facts, struct stop_advice *advice);

#endif
