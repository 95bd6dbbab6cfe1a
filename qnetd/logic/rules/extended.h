/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Offers, counts and ends extended leases, and says who has to wait for them. The opening comment of
 * extended.c lists all that can end such a lease.
 */
#ifndef QUORATE_QNETD_LOGIC_RULES_EXTENDED_H
#define QUORATE_QNETD_LOGIC_RULES_EXTENDED_H

#include "qnetd/logic/state.h"

/*
 * Records that an absent node may hold this lease from an earlier arbiter. The lease is assumed to run for
 * its full length from now. Returns the node's member, which is added if necessary.
 */
struct member *extended_inherit(struct arbiter *a, struct cluster *cluster,
                                const struct extended_holder *lease);

/* Forgets the member's extended lease, since it can no longer hold one. */
void extended_end(struct member *member);

/*
 * Counts the extended lease that a member has named in its INIT. Returns true if it counted one, in which
 * case the cluster must be decided again.
 */
bool extended_on_join(struct arbiter *a, struct cluster *cluster, struct member *member);

/* Limits the member's extended lease to what its INIT named. Called at the member's first report. */
void extended_on_reporting(struct member *member);

/*
 * Ends the extended leases whose numbers a node has reported as ended. Returns true if the arbiter was still
 * counting any of them.
 */
bool extended_on_ended(struct arbiter *a, struct cluster *cluster, const struct member *reporter,
                       const struct wire_numbers *ended);

/* Takes note of what the reports prove about the leases of absent nodes. Called before a decision. */
void extended_review(struct arbiter *a, struct cluster *cluster);

/* Handles the end of the member's connection. Called before its grant begins to expire. */
void extended_on_departure(struct arbiter *a, struct cluster *cluster, struct member *member,
                           enum arbiter_disconnect how);

/* Handles the confirmation of the newest VOTE_INFO. Returns true if that shortens the extended lease. */
bool extended_on_confirmation(struct arbiter *a, struct cluster *cluster, struct member *member);

/* Postpones extended leases if the member has just regained the vote. Called before a new ACK is sent. */
void extended_on_grant(const struct arbiter *a, struct cluster *cluster, const struct member *member);

/* Decides who is to be offered an extended lease: sets planned_s of all members. */
void extended_plan(struct arbiter *a, struct cluster *cluster);

/* Returns the extended lease that an ACK for this member may carry now, in seconds; 0: none. */
uint32_t extended_offer_s(const struct member *member);

/*
 * Adds an extended lease to a VOTE_INFO, if one applies. An ACK carries the lease that it grants. A NACK
 * names the absent node that blocks the vote, and how long the wait lasts.
 */
void extended_add_to(struct arbiter *a, const struct cluster *cluster, struct member *member,
                     struct wire_message *message);

/*
 * Returns whether the holder's extended lease keeps the vote from `partition`. node_count is the number of
 * configured nodes, or 0 if that is unknown.
 */
bool extended_excludes(const struct cluster *cluster, const struct member *holder,
                       const struct node_set *partition, uint32_t node_count);

/*
 * Returns an absent node whose extended lease keeps the vote from this member's partition, or NULL. If there
 * are several, it returns the node whose lease ends last.
 */
const struct member *extended_find_blocker(const struct cluster *cluster, const struct member *member);

/* Fills in the reason and the cause of a verdict that refuses everybody because of this holder's lease. */
void extended_explain_refusal(const struct cluster *cluster, const struct member *holder,
                              struct verdict *verdict);

/* Returns when an extended lease that has been put off may begin, or ARBITER_NEVER. */
uint64_t extended_deadline_ms(const struct cluster *cluster, uint64_t now_ms);

#endif
