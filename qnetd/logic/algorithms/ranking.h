/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Chooses between rival partitions, for all algorithms. Pure. The first criterion that differs decides:
 *
 *   1. It is not stale, under "stale_node: wait" (stale.c).
 *   2. Its claim to the vote. In descending order: it is still casting the vote while a node reconnects
 *      (arrival.c); it held the vote before an outage, and not all former holders are back; it has no claim;
 *      an absent node's extended lease excludes it (extended.c).
 *   3. Under lms, it has the vote, if a partition that has the vote still works (incumbent.c). If that
 *      partition has split, the later criteria choose among its parts. An heir does not count.
 *   4. It has not only just connected, if some partition held the vote last (arrival.c).
 *   5. Score: reporting nodes, plus those whose heuristics pass, minus those whose heuristics fail.
 *   6. The number of reporting nodes.
 *   7. It is the active partition, if keep-active-partition is on.
 *   8. It is not stale, if the tie-breaker is "lowest".
 *   9. The weight of its services, if the tie-breaker is "lowest" and every reporting node has a weight.
 *  10. The tie-breaker.
 *  11. The lowest reporting node ID, if the tie-breaker names a node in neither.
 *
 * Two disjoint partitions therefore never compare equal.
 */
#ifndef QUORATE_QNETD_LOGIC_ALGORITHMS_RANKING_H
#define QUORATE_QNETD_LOGIC_ALGORITHMS_RANKING_H

#include "qnetd/logic/algorithms/verdict.h"

enum ranking_criterion {
    RANKING_NOT_REFUSED,
    RANKING_RECOVERY,
    RANKING_INCUMBENT,
    RANKING_ARRIVAL,
    RANKING_SCORE,
    RANKING_REPORTING,
    RANKING_KEEP_ACTIVE,
    RANKING_NOT_STALE,
    RANKING_WEIGHT,
    RANKING_TIE_BREAKER,
    RANKING_LOWEST_NODE,
    RANKING_NO_RIVAL /* there was nothing to compare */
};

/* Whether a partition may win at all. */
typedef bool (*ranking_filter)(const struct view *view, const struct view_partition *partition);

/* Returns the index of the best partition, or VERDICT_NOBODY if none may win. */
int ranking_best(const struct view *view, ranking_filter may_win);

/* Returns how a partition does in one criterion. More is better. */
int64_t ranking_key(const struct view *view, const struct view_partition *partition,
                    enum ranking_criterion criterion);

/* Returns whether `a` beats `b` in this criterion. */
bool ranking_is_ahead(const struct view *view, const struct view_partition *a, const struct view_partition *b,
                      enum ranking_criterion criterion);

/*
 * Returns the first criterion, from `criterion` on, in which two partitions differ. If there is none, which
 * can only happen if they overlap, it returns RANKING_NO_RIVAL.
 */
enum ranking_criterion ranking_difference(const struct view *view, const struct view_partition *a,
                                          const struct view_partition *b, enum ranking_criterion criterion);

/* Returns whether the criterion goes only by node IDs. */
bool ranking_is_by_id(enum ranking_criterion criterion);

/* Returns the node that the tie-breaker prefers. Under lms, that depends on the partition. */
uint32_t ranking_preferred_node(const struct view *view, const struct view_partition *partition);

#endif
