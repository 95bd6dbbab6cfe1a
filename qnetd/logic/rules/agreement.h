/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes and checks the agreement on extended leases, which the arbiter and all nodes of a cluster have on
 * their disks. agreement.c describes the exchange.
 */
#ifndef QUORATE_QNETD_LOGIC_RULES_AGREEMENT_H
#define QUORATE_QNETD_LOGIC_RULES_AGREEMENT_H

#include "qnetd/logic/state.h"

/* Brings the agreement into line with the connected nodes. Called before a decision. */
void agreement_review(struct arbiter *a, struct cluster *cluster);

/* Takes the next step towards a new agreement, if one is needed. Called after a decision. */
void agreement_negotiate(struct arbiter *a, struct cluster *cluster);

/*
 * Abandons the proposal, because a node has come or gone. All nodes must confirm an ID on the connections on
 * which it was proposed.
 */
void agreement_interrupt(struct cluster *cluster);

/*
 * Returns whether the member's agreement ID is in the arbiter's record. If it is, the record is up to date,
 * and lists all extended leases.
 */
bool agreement_is_known(const struct cluster *cluster, const struct member *member);

/* Tells the devices which extended lease they would be offered, if that has changed. */
void agreement_announce(struct arbiter *a, struct cluster *cluster);

#endif
