/* SPDX-License-Identifier: BSD-3-Clause */
/* What the commands share that change something: asking the user, and checking that this is a node. */
#ifndef QUORATE_QUORATE_COMMANDS_SETUP_H
#define QUORATE_QUORATE_COMMANDS_SETUP_H

#include "quorate/commands/commands.h"

struct facts;

/* Asks a question on the terminal; the default is no. */
bool setup_ask(const char *question);

/*
 * Asks "Continue?", unless --yes or --force answers for the user. A change is risky if the caller has warned
 * that it is unsafe, or that the cluster will survive less; then --yes is not enough. Q_ERR_INVALID: stop.
 */
enum q_err setup_confirm(const struct setup_options *options, bool is_risky, struct q_failure *why);

/* Returns a copy of the facts, which outlives a fork. NULL unless root asks and corosync runs: see `why`. */
struct facts *setup_check_node(const struct setup_options *options, struct q_failure *why);

#endif
