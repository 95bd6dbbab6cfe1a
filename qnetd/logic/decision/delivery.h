/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides a cluster, and sends the votes in a safe order. The protocol calls these functions after it has
 * committed a change. The opening comment of delivery.c states the guarantee.
 */
#ifndef QUORATE_QNETD_LOGIC_DECISION_DELIVERY_H
#define QUORATE_QNETD_LOGIC_DECISION_DELIVERY_H

#include "qnetd/logic/state.h"

/* Decides again from the committed reports and sends the resulting votes. */
void delivery_evaluate(struct arbiter *a, struct cluster *cluster);

/*
 * Handles VOTE_INFO_REPLY. A confirmed NACK ends the member's grant, unless the member must still report that
 * it has lost quorum. Only the newest VOTE_INFO can be confirmed.
 */
void delivery_on_confirmation(struct arbiter *a, struct session *session, uint32_t seq);

/* Logs advice if a member that has just lost quorum was waiting for another grant to expire. */
void delivery_advise_on_timeouts(struct arbiter *a, struct session *session);

/*
 * Handles a member that reports that it is not quorate. If it was withdrawing its vote, that is now done. If
 * it is a winner, the cluster may have to be decided again when its quorum is overdue (incumbent.c).
 */
void delivery_on_inquorate(struct arbiter *a, struct session *session);

/*
 * Handles a member that reports a changed list. If the wait for contradicting reports to agree had already
 * run out, a new wait may begin.
 */
void delivery_on_new_lists(const struct arbiter *a, struct cluster *cluster);

/* Handles a member that is quorate after a NACK: votequorum has brought its former vote back. */
void delivery_on_relapse(struct arbiter *a, struct session *session);

/* Handles the answer to PERSIST. Sends the ACKs that waited for the record, unless the write has failed. */
void delivery_on_persisted(struct arbiter *a, struct cluster *cluster, uint64_t generation,
                           enum arbiter_persist_result result);

/* Ends the grants that have expired, and decides again. Frees the cluster if nothing of it is left. */
void delivery_on_deadline(struct arbiter *a, struct cluster *cluster);

/*
 * Handles a member that has disconnected. Its grant begins to expire; if it can hold no vote, the member is
 * removed. Call delivery_evaluate() afterwards.
 */
void delivery_on_departure(struct arbiter *a, struct cluster *cluster, struct member *member,
                           enum arbiter_disconnect how);

#endif
