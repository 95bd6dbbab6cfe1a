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

/* Returns whether a reporting member shows that its partition uses the vote, or is about to. */
bool incumbent_member_works(const struct member *member, uint64_t now_ms);

/* Sets `has_vote` in the partitions that have the vote. `node_count` is the number of configured nodes. */
void incumbent_mark(const struct cluster *cluster, uint32_t node_count, struct view_partition *partitions,
                    size_t partition_count);

/* Returns when a winner stops working, if that can change the verdict; otherwise ARBITER_NEVER. */
uint64_t incumbent_deadline_ms(const struct cluster *cluster, uint64_t now_ms);

#endif
