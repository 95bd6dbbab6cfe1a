/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The algorithm ffsplit ("fifty-fifty split"). The vote goes to the partition with more than half of the
 * configured nodes. If there is none, it goes to one of the exact halves, chosen by ranking.h.
 *
 * See docs/spec/arbitration.md sections 4.4, 7.1, 7.2, and docs/spec/defects.md U2, U3, U6, U14 and U18.
 */
#include <stdio.h>

#include "qnetd/logic/algorithms/reason.h"
#include "qnetd/logic/algorithms/verdict.h"

static bool has_majority(const struct view *view, const struct view_partition *partition)
{
    return 2 * (uint64_t)partition->members.count > view->config->count;
}

static bool has_half(const struct view *view, const struct view_partition *partition)
{
    return 2 * (uint64_t)partition->members.count == view->config->count && !partition->disputed &&
           !partition->promised;
}

void ffsplit_decide(const struct view *view, struct verdict *verdict)
{
    int winner = ranking_best(view, has_majority);
    struct reason reason;
    char why[VERDICT_REASON_SIZE];
    char tie[VERDICT_REASON_SIZE / 2];

    if (winner != VERDICT_NOBODY) {
        snprintf(why, sizeof(why), "%u of %u nodes", view->partitions[winner].members.count,
                 view->config->count);
        /*
         * If the node lists differ, even a majority must wait for other votes to end: a node with a shorter
         * list could be quorate with its vote.
         */
        verdict_set(verdict, view, winner, view->config_disputed ? VERDICT_EXCLUSIVE : VERDICT_MAJORITY,
                    RULE_MAJORITY, why);
        return;
    }
    winner = ranking_best(view, has_half);
    if (winner == VERDICT_NOBODY && view_is_promised(view)) {
        verdict_set(verdict, view, VERDICT_NOBODY, VERDICT_NONE, RULE_PROMISED, VERDICT_PROMISED);
        return;
    }
    if (winner == VERDICT_NOBODY) {
        if (view_is_disputed(view))
            snprintf(why, sizeof(why),
                     "nodes do not agree on the membership, no partition has more than half of the %u nodes",
                     view->config->count);
        else
            snprintf(why, sizeof(why), "no partition has half of the %u nodes", view->config->count);
        verdict_set(verdict, view, VERDICT_NOBODY, VERDICT_NONE,
                    view_is_disputed(view) ? RULE_DISPUTED : RULE_NO_HALF, why);
        return;
    }
    reason = reason_find(view, winner, has_half);
    reason_text(view, &reason, tie, sizeof(tie));
    snprintf(why, sizeof(why), "%u against %u, %s", view->config->count / 2, view->config->count / 2, tie);
    verdict_set(verdict, view, winner, VERDICT_EXCLUSIVE, reason_rule(view, &reason), why);
    verdict->is_tie_by_id = ranking_is_by_id(reason.decided_by);
}
