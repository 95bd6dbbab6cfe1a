/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The answer of `quorate can-stop`. It combines the outlook for quorum, a place for each service, and the
 * clusters that depend on an arbiter on this host. Pure.
 */
#ifndef QUORATE_QUORATE_LOGIC_CAN_STOP_H
#define QUORATE_QUORATE_LOGIC_CAN_STOP_H

#include "common/base/err.h"
#include "quorate/logic/outlook/outlook.h"

/* Decides whether a node of this host's cluster can be shut down. NULL means its arbiter. */
void can_stop_node(const struct facts *facts, const struct node_facts *node, struct stop_advice *advice);

/*
 * Answers quorate can-stop. `word` is a node, "arbiter", or NULL for this host. *node becomes the node that
 * is meant, or NULL. Q_ERR_NOT_FOUND: the cluster has no such node.
 */
enum q_err can_stop_answer(const struct facts *facts, const char *word, const struct node_facts **node,
                           struct stop_advice *advice, struct q_failure *why);

#endif
