/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Last man standing: the device brings N-1 votes, so the partition that holds the vote is quorate, down to a
 * single node. Invariant: two partitions never hold it at once, whatever their sizes. There is one decision
 * for the whole cluster; the upstream arbiter decides for each client alone. (docs/spec/arbitration.md
 * sections 6, 7.3; docs/spec/defects.md U7, U9 to U12.)
 */
#include <stdio.h>
#include <string.h>

#include "qnetd/logic/algorithms/reason.h"
#include "qnetd/logic/algorithms/verdict.h"

static bool may_win(const struct view *view, const struct view_partition *partition)
{
    (void)view;
    return !partition->disputed && !partition->promised;
}

/*
 * Returns whether the partition has a majority of the configured nodes. lms accepts other nodes in a
 * membership, but they do not count (docs/spec/defects.md, U14). A majority that would be refused as stale is
 * skipped, or it would keep the vote from the current nodes too.
 */
static bool majority(const struct view *view, const struct view_partition *partition)
{
    uint64_t configured = 0;

    for (uint32_t i = 0; i < partition->members.count; i++)
        configured += node_set_has(view->config, partition->members.ids[i]);
    return 2 * configured > view->config->count && !view_refuses(view, partition);
}

/* Appends the rival to a reason that does not apply to the other losers. */
static void name_rival(const struct view_partition *rival, char *why, size_t size)
{
    size_t used = strlen(why);
    char nodes[64];

    node_set_text(&rival->members, nodes, sizeof(nodes));
    snprintf(why + used, size - used, ", compared with %s %s", rival->members.count == 1 ? "node" : "nodes",
             nodes);
}

void lms_decide(const struct view *view, struct verdict *verdict)
{
    bool has_majority = view_is_disputed(view) && ranking_best(view, majority) != VERDICT_NOBODY;
    ranking_filter filter = has_majority ? majority : may_win;
    int winner = ranking_best(view, filter);
    struct reason reason;
    char why[VERDICT_REASON_SIZE];
    enum cause_rule rule;

    if (winner == VERDICT_NOBODY) {
        if (view_is_promised(view))
            verdict_set(verdict, view, VERDICT_NOBODY, VERDICT_NONE, RULE_PROMISED, VERDICT_PROMISED);
        else
            verdict_set(verdict, view, VERDICT_NOBODY, VERDICT_NONE, RULE_DISPUTED,
                        "nodes do not agree on the membership, no partition has more than half of them");
        return;
    }
    reason = reason_find(view, winner, filter);
    rule = reason_rule(view, &reason);
    if (view->partition_count == 1)
        snprintf(why, sizeof(why), "one partition");
    else
        reason_text(view, &reason, why, sizeof(why));
    if (rule == RULE_SEVERAL && view->partition_count > 2)
        name_rival(&view->partitions[reason.rival], why, sizeof(why));
    verdict_set(verdict, view, winner, VERDICT_EXCLUSIVE, rule, why);
    verdict->is_tie_by_id = ranking_is_by_id(reason.decided_by);
}
