/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Adds or removes the device on this node, in step with the same command on the other nodes
 * (quorate/logic/rollout.h). The barriers are CPG groups, so the nodes need nothing but their ring.
 */
#ifndef QUORATE_QUORATE_SETUP_CLUSTER_H
#define QUORATE_QUORATE_SETUP_CLUSTER_H

#include "quorate/logic/conf_edit.h"

struct cluster_change {
    struct conf_request request;
    bool has_new_certificate; /* then a running device is restarted */
    bool stays_in_foreground; /* while it waits for the other nodes */
    uint64_t timeout_ms;      /* for an answer from a daemon */
};

/*
 * Blocks, and reports each step on standard output. The last line says how many votes the cluster has.
 * If other nodes have not got that far, it names them and continues in the background (job.h).
 */
enum q_err cluster_change(const struct cluster_change *change, struct q_failure *why);

#endif
