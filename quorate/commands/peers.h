/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Carries the reports of a rollout (quorate/logic/setup/rollout.h) between the nodes. It uses a CPG group, so
 * the nodes need nothing but their ring, and all see the reports in the same order. A process has one
 * rollout.
 */
#ifndef QUORATE_QUORATE_COMMANDS_PEERS_H
#define QUORATE_QUORATE_COMMANDS_PEERS_H

#include "common/base/err.h"
#include "quorate/logic/setup/rollout.h"

/*
 * Joins the CPG group. `rollout` must stay valid until peers_leave(), which is safe to call even if joining
 * has failed.
 */
enum q_err peers_join(struct rollout *rollout, struct q_failure *why);
void peers_leave(void);

/*
 * Sends rollout->own if it has changed or a node has not received it yet, waits up to `timeout_ms` for
 * something to arrive, and updates the rollout. Fails with Q_ERR_IO if corosync has stopped.
 */
enum q_err peers_exchange(int timeout_ms, struct q_failure *why);

#endif
