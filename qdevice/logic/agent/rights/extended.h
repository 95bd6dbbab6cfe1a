/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * This node's extended lease, with which half of a cluster keeps the vote while the arbiter is away.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_RIGHTS_EXTENDED_H
#define QUORATE_QDEVICE_LOGIC_AGENT_RIGHTS_EXTENDED_H

#include "qdevice/logic/agent/state.h"

/* Applies a VOTE_INFO, each of which grants, shortens or ends the extended lease. */
void extended_on_info(struct agent *a, const struct wire_message *message);

/* Renews the extended lease, since the arbiter has answered a request. */
void extended_on_answer(struct agent *a);

/* Shortens the extended lease to at most this length; 0 ends it. `why` is logged if it ends. */
void extended_limit(struct agent *a, uint32_t seconds, const char *why);

/* Returns what is left of the extended lease, in seconds; WIRE_FOREVER_S if it has no end. */
uint32_t extended_left_s(const struct agent *a);

#endif
