/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Probes Pacemaker. This is the top of that part of the probe: it runs crm_mon, builds the state (state.h),
 * and lets the other files add to the answer.
 */
#ifndef QUORATE_PROBE_PACEMAKER_H
#define QUORATE_PROBE_PACEMAKER_H

#include <jansson.h>
#include <stdbool.h>

/* Adds the state of Pacemaker. Returns false, and adds nothing, if this host does not have it. */
bool pacemaker_describe(json_t *answer);

/* Returns whether Pacemaker is installed here, and may be running on this node or another member. */
bool pacemaker_may_run(void);

#endif
