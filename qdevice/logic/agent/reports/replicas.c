/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Unless an administrator has set stale_node, it follows the data. The device then has three answers:
 *
 *  - "wait", if the latest probe has seen replicated data;
 *  - "vote", if the probe has shown that there is none, while all nodes are in the ring;
 *  - no answer in all other cases, as at the start, or while the probe fails.
 *
 * The arbiter begins the rule when all nodes say "wait", and ends it at any "vote". Two answers would not do.
 * If doubt meant "wait", a cluster without replicated data would wait whenever its probes fail. If it meant
 * "vote", each restart of a device would end the rule.
 *
 * "vote" needs the whole ring because a node that was away may have an old configuration, or an erased one.
 * Such a node must not lift the very rule that keeps it waiting.
 */
#include "qdevice/logic/agent/reports/replicas.h"

#include "qdevice/logic/agent/base/nodes.h"

void replicas_on_measured(struct agent *a, enum services_data data)
{
    a->replicas.data = data;
}

/* Only the next probe can say whether a returning node learns of replicated data from the others. */
void replicas_on_ring(struct agent *a)
{
    if (a->replicas.data == SERVICES_DATA_NOT_REPLICATED)
        a->replicas.data = SERVICES_DATA_UNKNOWN;
}

bool replicas_ask_for_wait(const struct agent *a)
{
    return a->config.stale_is_set ? a->config.stale_waits : a->replicas.data == SERVICES_DATA_REPLICATED;
}

bool replicas_keep_default(const struct agent *a)
{
    bool has_none = a->replicas.data == SERVICES_DATA_NOT_REPLICATED && nodes_all_in_ring(a);

    return !a->config.stale_is_set && !has_none;
}
