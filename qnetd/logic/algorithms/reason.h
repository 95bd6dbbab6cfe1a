/* SPDX-License-Identifier: BSD-3-Clause */
/* Chooses what to say about why a partition has won (ranking.h). No vote depends on it. Pure. */
#ifndef QUORATE_QNETD_LOGIC_ALGORITHMS_REASON_H
#define QUORATE_QNETD_LOGIC_ALGORITHMS_REASON_H

#include "qnetd/logic/algorithms/ranking.h"

struct reason {
    int winner;                        /* the index of the best partition */
    int rival;                         /* the index of the closest rival, or VERDICT_NOBODY */
    enum ranking_criterion decided_by; /* what separated winner and rival */
};

/* Finds the closest rival of the partition that ranking_best() has chosen with the same filter. */
struct reason reason_find(const struct view *view, int winner, ranking_filter may_win);

/*
 * Writes what decided between the winner and its closest rival, such as "score 3 against 2", "tie-breaker
 * lowest=1" or "no rival reports".
 */
void reason_text(const struct view *view, const struct reason *reason, char *text, size_t size);

/*
 * Returns the rule that decided, for a verdict's cause. Every node is told the same cause, so the result is
 * RULE_SEVERAL unless one rule is true of all the partitions that have lost.
 */
enum cause_rule reason_rule(const struct view *view, const struct reason *reason);

#endif
