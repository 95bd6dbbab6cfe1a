/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides how serious it is that a service does not work. Pure.
 *
 * The probe reports an issue for every such service, unless the administrator has disabled the service. Each
 * of these issues leads to a finding. This module decides only how severe the finding is.
 */
#ifndef QUORATE_QUORATE_LOGIC_OUTAGES_H
#define QUORATE_QUORATE_LOGIC_OUTAGES_H

#include "quorate/logic/words/words.h"

/*
 * Returns the state of a service. Besides the probe's answer, it considers quorum, the ring's members, and
 * the administrator's silences. Everything that quorate says about a service is based on this state.
 */
enum service_state outages_state(const struct facts *facts, const struct service_summary *service);

/*
 * Returns the state of the issue's service. Returns SERVICE_UNKNOWN if the issue does not keep the service
 * from working.
 */
enum service_state outages_issue_state(const struct facts *facts, const struct service *issue);

/* Returns for how long the service has been pending while the manager could have started it. */
int64_t outages_pending_s(const struct facts *facts, const struct service *issue);

/* Sets of states for outages_list(). */
#define STATES(state) (1U << (state))
#define STATES_UNSETTLED (STATES(SERVICE_PENDING) | STATES(SERVICE_UNPROVEN))

/* Lists the services that are in one of these states: "db and web". */
struct words outages_list(const struct facts *facts, unsigned states);

/* Returns whether it is known where the services run, and none is SERVICE_PENDING or SERVICE_UNPROVEN. */
bool outages_are_settled(const struct facts *facts);

/* Returns whether each replicated service has a primary, which Pacemaker will keep when a node joins. */
bool outages_have_primary(const struct facts *facts);

/*
 * Returns whether Pacemaker may have to choose a new primary. In maintenance mode, it does not look, so a
 * primary that it last saw on a member counts as running.
 */
bool outages_lack_primary(const struct facts *facts);

#endif
