/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The weight of this node's services, which the arbiter compares with that of a rival partition.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_REPORTS_WEIGHT_H
#define QUORATE_QDEVICE_LOGIC_AGENT_REPORTS_WEIGHT_H

#include "qdevice/logic/agent/state.h"

/* Takes a result of the services probe. */
void weight_on_measured(struct agent *a, struct wire_weight weight, bool is_promoted);

/*
 * Chooses the weight to report with a new ring, and tells the arbiter that no promoted resource has been seen
 * in it yet. Call it before in_sync is set for that ring, and before the ring is reported.
 */
void weight_on_ring(struct agent *a);

#endif
