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

/* Remembers the ring, if only the member's claim identifies it. Call it before a verdict ends that claim. */
void incumbent_on_verdict(struct cluster *cluster, const struct member *member);

/* Rebuilds from the restored record which ring has lost the vote to a smaller one. */
void incumbent_on_restore(struct cluster *cluster);

/* Notes whether the winner takes the vote from a larger ring. Call it before cluster->granted changes. */
void incumbent_on_grant(struct cluster *cluster);

/*
 * Updates the partition's `has_vote`, `had_vote` and `works`. Call it for each reporting member, after
 * updating `stale`. `node_count` is the number of configured nodes.
 */
void incumbent_add_member(struct view_partition *partition, const struct cluster *cluster,
                          const struct member *member, uint32_t node_count, uint64_t now_ms);

/* Returns when a winner stops working, if that can change the verdict; otherwise ARBITER_NEVER. */
uint64_t incumbent_deadline_ms(const struct cluster *cluster, uint64_t now_ms);

#endif
