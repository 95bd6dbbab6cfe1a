/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides whether this device asks the arbiter to let stale nodes wait (qnetd/logic/rules/stale.c). */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_REPORTS_REPLICAS_H
#define QUORATE_QDEVICE_LOGIC_AGENT_REPORTS_REPLICAS_H

#include "qdevice/logic/agent/state.h"

/* Takes what the latest run of the probe has shown. */
void replicas_on_measured(struct agent *a, enum services_data data);

/* Handles a new ring. */
void replicas_on_ring(struct agent *a);

/* Returns whether the device asks that stale nodes wait. */
bool replicas_ask_for_wait(const struct agent *a);

/* Returns whether nobody has set stale_node, and the device does not ask that stale nodes get the vote. */
bool replicas_keep_default(const struct agent *a);

#endif
