/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks whether Pacemaker can fence its nodes, from the CIB, the fencing history and the fencer's own
 * answers.
 */
#ifndef QUORATE_PROBE_FENCING_H
#define QUORATE_PROBE_FENCING_H

#include "probe/state.h"

/* Returns a new set for state.fence_devices, from the CIB and crm_mon's output. */
xmlNodeSet *fencing_list_devices(xmlDoc *cib, xmlDoc *status);

/* Updates "device" in the answer's member "fencing", now that it is known which devices are disabled. */
void fencing_correct_device(const struct state *state, json_t *answer);

/*
 * Returns whether the node has to be fenced and fencing has failed. `state` must include the fencing history.
 */
bool fencing_has_failed(const struct state *state, const xmlNode *node);

/* Adds an issue to the answer for each failed fence device, and for each node that no device can fence. */
void fencing_add_issues(const struct state *state, json_t *answer);

/*
 * Asks the fencer which nodes cannot be fenced, unless the query might run a fence agent. Returns false if
 * the fencer does not answer.
 */
bool fencing_forecast(const struct state *state, json_t *issues);
#define FENCER_SILENT "Pacemaker's fencer does not answer stonith_admin."

#endif
