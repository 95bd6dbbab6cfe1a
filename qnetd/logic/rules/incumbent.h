/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds out whether the partition that has the vote still works. Under lms, such a partition keeps the vote
 * against partitions that did not have it (ranking.h). This has no effect on safety.
 */
#ifndef QUORATE_QNETD_LOGIC_RULES_INCUMBENT_H
#define QUORATE_QNETD_LOGIC_RULES_INCUMBENT_H

#include "qnetd/logic/state.h"

/* Starts the time within which the member must report quorum. Call it at an ACK, and at a loss of quorum. */
void incumbent_expect_quorum(struct member *member, uint64_t now_ms);

/* Notes that the member is sent NACK for its present ring. */
void incumbent_on_refusal(struct cluster *cluster, const struct member *member);

/* Estimates from the restored record who was refused, and who is an heir. */
void incumbent_on_restore(struct cluster *cluster);

/*
 * Notes whether the winner only inherits the vote, and forgets old refusals. Call it for a grant to other
 * nodes or to another ring, before cluster->granted changes.
 */
void incumbent_on_grant(struct cluster *cluster);

/* Updates `has_vote`, `faces_heir` and `works`. Call it for each reporting member, after updating `stale`. */
void incumbent_add_member(struct view_partition *partition, const struct cluster *cluster,
                          const struct member *member, const struct node_set *config, uint64_t now_ms);

/* Returns when a winner stops working, if that can change the verdict; otherwise ARBITER_NEVER. */
uint64_t incumbent_deadline_ms(const struct cluster *cluster, uint64_t now_ms);

#endif
