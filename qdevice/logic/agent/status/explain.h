/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The sentences of the device's status. They change nothing. cause.c gives the same explanation to programs.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_STATUS_EXPLAIN_H
#define QUORATE_QDEVICE_LOGIC_AGENT_STATUS_EXPLAIN_H

#include "qdevice/logic/agent/state.h"

/* Writes one sentence that says why this node has or lacks the vote. */
void explain_own_vote(const struct agent *a, char *text, size_t size);

/* Writes what happens to the vote if the arbiter is away. */
void explain_without_arbiter(const struct agent *a, char *text, size_t size);

#endif
