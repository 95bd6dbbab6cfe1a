/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The runs of the heuristics, and the reports to the arbiter that wait for them. The shell runs the commands.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_REPORTS_HEURISTICS_H
#define QUORATE_QDEVICE_LOGIC_AGENT_REPORTS_HEURISTICS_H

#include "qdevice/logic/agent/state.h"

/* Reports a new ring to the arbiter, after a run if the heuristics are active. */
void agent_heuristics_on_ring(struct agent *a);

/* Sends the first lists of a new session, after a run if they need a result. */
void agent_heuristics_on_session_begin(struct agent *a);

/* Handles AGENT_EV_HEURISTICS, and sends what has waited for the result. An outdated result is ignored. */
void agent_heuristics_on_result(struct agent *a, const struct agent_event *event);

/* Discards the result, because a reload has switched the heuristics off. Returns whether there was one. */
bool agent_heuristics_on_switched_off(struct agent *a);

/* Stops waiting for a run, since its ring is gone. */
void agent_heuristics_on_core_lost(struct agent *a);

#endif
