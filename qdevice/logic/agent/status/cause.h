/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The cause of the vote, as a line of fields for programs. explain.c gives the same explanation to people.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_STATUS_CAUSE_H
#define QUORATE_QDEVICE_LOGIC_AGENT_STATUS_CAUSE_H

#include "qdevice/logic/agent/state.h"

/* Sets status->cause, once the rest of the status is filled in. */
void cause_of_vote(const struct agent *a, struct agent_status *status);

#endif
