/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Last man standing: the device brings N-1 votes, so the partition that holds the vote is quorate, down to a
 * single node. Invariant: two partitions never hold it at once, whatever their sizes. There is one decision
 * for the whole cluster; the upstream arbiter decides for each client alone. (docs/spec/arbitration.md
 * sections 6, 7.3; docs/spec/defects.md U7, U9 to U12.)
 */
#include <stdio.h>

#include "qnetd/logic/algorithms/ranking.h"
#include "qnetd/logic/algorithms/verdict.h"

static bool may_win(const struct view *view, const struct view_partition *partition)
{
    (void)view;
    return !partition->disputed && !partition->promised;
}

/*
 * Returns whether the partition has a majority of the configured nodes. lms accepts other nodes in a
 * membership, but they do not count (docs/spec/defects.md, U14).
 */
static bool majority(const struct view *view, const struct view_partition *partition)
{
    uint64_t configured = 0;

    for (uint32_t i = 0; i < partition->members.count; i++)
        configured += node_set_has(view->config, partition->members.ids[i]);
    return 2 * configured > view->config->count;
}

void lms_decide(const struct view *view, struct verdict *verdict)
{
    struct ranking_result best = {.winner = VERDICT_NOBODY};
    char why[VERDICT_REASON_SIZE];

    if (view_is_disputed(view))
        best = ranking_best(view, majority);
    if (best.winner == VERDICT_NOBODY)
        best = ranking_best(view, may_win);
    if (best.winner == VERDICT_NOBODY) {
        if (view_is_promised(view))
            verdict_set(verdict, view, VERDICT_NOBODY, VERDICT_NONE, RULE_PROMISED, VERDICT_PROMISED);
        else
            verdict_set(verdict, view, VERDICT_NOBODY, VERDICT_NONE, RULE_DISPUTED,
                        "nodes do not agree on the membership, no partition has more than half of them");
        return;
    }
    if (view->partition_count == 1)
        snprintf(why, sizeof(why), "one partition");
    else
        ranking_text(view, &best, why, sizeof(why));
    verdict_set(verdict, view, best.winner, VERDICT_EXCLUSIVE, ranking_rule(view, &best), why);
}
