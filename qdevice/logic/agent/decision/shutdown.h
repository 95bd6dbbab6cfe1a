/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The end of the device: it withdraws its vote, lets the other node be elected, and only then leaves the
 * arbiter.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_DECISION_SHUTDOWN_H
#define QUORATE_QDEVICE_LOGIC_AGENT_DECISION_SHUTDOWN_H

#include "qdevice/logic/agent/state.h"

/* Begins to withdraw the vote. Without a core there is none, and the agent stops at once. */
void shutdown_begin(struct agent *a);

/* Stops cleanly if the vote is withdrawn and the election handed over. Called at the end of every step. */
void shutdown_finish(struct agent *a);

/* Stops if the shutdown has taken too long. */
void shutdown_on_time(struct agent *a);

/* Stops if a shutdown is waiting for a withdrawal of the vote, which the lost core cannot confirm. */
void shutdown_on_core_lost(struct agent *a);

/* Returns when the shutdown will have taken too long, or AGENT_NEVER. */
uint64_t shutdown_deadline_ms(const struct agent *a);

#endif
