/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides what it means that a service does not work. Pure.
 *
 * The probe names every such service, unless the administrator has disabled it. So the burden of proof lies
 * on the good news: each of these issues leads to a finding, and only its weight is decided here.
 */
#ifndef QUORATE_QUORATE_LOGIC_OUTAGES_H
#define QUORATE_QUORATE_LOGIC_OUTAGES_H

#include "quorate/logic/words/words.h"

/*
 * Returns the state of a service, with what this node knows beyond the probe's answer: quorum, the members,
 * and what the administrator has silenced. Everything that quorate says about a service goes by this.
 */
enum service_state outages_state(const struct facts *facts, const struct service_summary *service);

/* Sets of states for outages_list(). */
#define STATES(state) (1U << (state))
#define STATES_UNSETTLED (STATES(SERVICE_PENDING) | STATES(SERVICE_UNPROVEN))

/* Lists the services that are in one of these states: "db and web". */
struct words outages_list(const struct facts *facts, unsigned states);

/* Returns whether it is known where the services run, and no service is pending or unproven. */
bool outages_are_settled(const struct facts *facts);

#endif
