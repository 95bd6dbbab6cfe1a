/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides which of several returning nodes comes first after an outage. This keeps the vote from changing
 * sides needlessly, and has no effect on safety.
 */
#ifndef QUORATE_QNETD_LOGIC_RULES_ARRIVAL_H
#define QUORATE_QNETD_LOGIC_RULES_ARRIVAL_H

#include "qnetd/logic/state.h"

/* Takes note of the claim of a member that has completed INIT. */
void arrival_on_join(struct member *member, uint64_t now_ms);

/* Notes a message from the member. Returns true if it was silent before: the cluster must decide again. */
bool arrival_on_message(struct member *member, uint64_t now_ms);

/* Updates the member's claim to the vote when it is sent ACK or NACK. */
void arrival_on_verdict(struct member *member, enum wire_vote vote);

/*
 * Updates the partition's claim to the vote (`resumes`, `held` and `defers`). Call it for each reporting
 * member, after updating `faces_heir` and before incrementing partition->reporting.
 */
void arrival_add_member(struct view_partition *partition, const struct cluster *cluster,
                        const struct member *member, uint64_t now_ms);

/*
 * Returns until when the winner waits for other nodes to return, or 0 if it need not. ARBITER_NEVER means
 * that the winner is silent, and waits until it is heard again.
 */
uint64_t arrival_wait_until_ms(const struct cluster *cluster, const struct view_partition *winner,
                               uint64_t now_ms);

/* Returns until when running heuristics may delay a node's report. The time may be 0 or in the past. */
uint64_t arrival_report_due_ms(const struct cluster *cluster);

/*
 * Returns until when a winner with failing heuristics waits for a rival's first report. If it need not wait,
 * the result is 0 or in the past.
 */
uint64_t arrival_rival_due_ms(const struct cluster *cluster, const struct view_partition *winner);

/* Returns when a member stops counting as new, if that can change the verdict; otherwise ARBITER_NEVER. */
uint64_t arrival_deadline_ms(const struct cluster *cluster, uint64_t now_ms);

#endif
