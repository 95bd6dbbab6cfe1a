/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tracks which nodes have the latest data, and which are stale. This protects data, and has no part in
 * preventing split brain.
 */
#ifndef QUORATE_QNETD_LOGIC_RULES_STALE_H
#define QUORATE_QNETD_LOGIC_RULES_STALE_H

#include "qnetd/logic/state.h"

/*
 * Ends "stale_node: wait" if a node asks for "vote", and forgets the set of current nodes if it may be
 * wrong. Called before a decision.
 */
void stale_review(struct cluster *cluster);

/* Handles a node that has come with an agreement that the record does not know. */
void stale_on_unknown_id(struct cluster *cluster, uint64_t id);

/*
 * Returns whether this member is stale: it is not current, shares no recent ring with a current node, and
 * would not run anyway. A partition is stale if all its reporting members are.
 */
bool stale_applies_to(const struct cluster *cluster, const struct member *member);

/* Returns whether every partition but cluster->winner would be refused as stale. */
bool stale_leaves_no_rival(const struct cluster *cluster);

/* Brings the set of current nodes into line with cluster->winner. May be called at any time. */
void stale_follow_winner(struct arbiter *a, struct cluster *cluster);

/* Notes that the vote moves to cluster->winner. Call it before cluster->granted changes. */
void stale_on_grant(struct cluster *cluster);

/* Notes that the member is about to be sent ACK. */
void stale_on_ack(struct member *member, uint64_t now_ms);

/* Notes that the member's connection has ended with a clean shutdown. */
void stale_on_shutdown(struct arbiter *a, struct cluster *cluster, const struct member *member);

/* Returns whether this member has had the vote for long enough to make another current node stale. */
bool stale_is_due(const struct cluster *cluster, const struct member *member);

/* Makes the sender's stale partition current, if all current nodes have now been confirmed off. */
void stale_on_confirm_off(struct arbiter *a, struct cluster *cluster, const struct member *sender);

/* Fills in the reason and the cause of a verdict that refuses everybody because the winner is stale. */
void stale_explain_refusal(const struct cluster *cluster, struct verdict *verdict);

/* Adds a field to the verdict's cause that lists the nodes which may have newer data than cluster->winner. */
void stale_add_newer(const struct cluster *cluster, struct verdict *verdict);

#endif
