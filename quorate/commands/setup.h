/* SPDX-License-Identifier: BSD-3-Clause */
/* Helpers for the commands that change something: asking the user, and checking that this host is a node. */
#ifndef QUORATE_QUORATE_COMMANDS_SETUP_H
#define QUORATE_QUORATE_COMMANDS_SETUP_H

#include "quorate/commands/commands.h"

struct facts;

/*
 * Asks "Continue?", unless --yes or --force answers for the user. Pass `is_risky` after a warning that the
 * change is unsafe or reduces fault tolerance. --yes is then not enough. Returns Q_ERR_INVALID for no.
 */
enum q_err setup_confirm(const struct setup_options *options, bool is_risky, struct q_failure *why);

/*
 * Checks that the user is root and that corosync runs with votequorum and a cluster name. Returns a static
 * copy of the facts, which stays valid after a fork, or NULL with the reason in `why`.
 */
struct facts *setup_check_node(uint64_t timeout_ms, struct q_failure *why);

#endif
