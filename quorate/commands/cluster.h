/* SPDX-License-Identifier: BSD-3-Clause */
/* Runs a rollout (quorate/logic/setup/rollout.h) on this node, and tells the user how it goes. */
#ifndef QUORATE_QUORATE_COMMANDS_CLUSTER_H
#define QUORATE_QUORATE_COMMANDS_CLUSTER_H

#include "quorate/commands/change.h"
#include "quorate/commands/setup.h"

/*
 * Stages, commits and verifies a change that the user has confirmed, or undoes it. Only nodes with the same
 * `command` work together. `checked` has the facts on which the user decided; nodes that were missing then
 * are not waited for.
 *
 * Blocks. If it has to wait for other nodes, the process exits with EXIT_WAITING, and the function
 * returns in the background (job.h). Returns Q_ERR_AGAIN if the change is made, but a node lacks the
 * arbiter's vote.
 */
enum q_err cluster_change(struct change *change, const char *command, const struct facts *checked,
                          const struct setup_options *options, struct q_failure *why);

#endif
