/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Computes the answer of `quorate can-stop`. It considers whether quorum would hold, whether each service
 * could run elsewhere, and whether a cluster depends on an arbiter on this host. Pure.
 */
#ifndef QUORATE_QUORATE_LOGIC_CAN_STOP_H
#define QUORATE_QUORATE_LOGIC_CAN_STOP_H

#include "common/base/err.h"
#include "quorate/logic/outlook/outlook.h"

/*
 * Decides whether a node of this host's cluster can be shut down. If `node` is NULL, the question is about
 * the cluster's arbiter. Replication is assumed to work, unless the probe has seen otherwise.
 */
void can_stop_node(const struct facts *facts, const struct node_facts *node, struct stop_advice *advice);

/* Returns the node that the `word` of can_stop_answer() means, or NULL if it means none. */
const struct node_facts *can_stop_find_node(const struct core_facts *core, const char *word);

/*
 * Answers quorate can-stop. `word` is a node, "arbiter", or NULL for this host. *node becomes the node that
 * is meant, or NULL. Fails with Q_ERR_NOT_FOUND if the cluster has no such node.
 *
 * For a node that runs a promotable service or may provide storage, the answer is Yes only with
 * `replication_ok`, by which the administrator says that the replicas have been checked.
 */
enum q_err can_stop_answer(const struct facts *facts, const char *word, bool replication_ok,
                           const struct node_facts **node, struct stop_advice *advice, struct q_failure *why);

#endif
