/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the Pacemaker services that do not work as the administrator wants, and says why they do not.
 */
#ifndef QUORATE_PROBE_OUTAGES_H
#define QUORATE_PROBE_OUTAGES_H

#include "probe/state.h"

/*
 * Sets the answer's members "issues" and "disabled". A service has an issue if it does not work in its wanted
 * role, has failed often or permanently on a node, or is unmanaged.
 *
 * If a service does not work but Pacemaker may still start it, the service is added to the set `suspects`. In
 * `confirmed`, pass the services on which Pacemaker is known to have given up. Either set may be NULL.
 */
void outages_describe(const struct state *state, const json_t *confirmed, json_t *suspects, json_t *answer);

#endif
