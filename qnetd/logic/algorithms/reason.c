/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/logic/algorithms/reason.h"

#include <stdio.h>

/* Returns whether the partition runs any service. An idle node has a weight of 1. */
static bool runs_services(const struct view_partition *partition)
{
    return partition->weight > partition->reporting;
}

/*
 * Chooses the criterion to name as the reason for a win. Normally that is the first in which the partitions
 * differ, with three exceptions:
 *  - A rival counts as just arrived for only a few seconds, so a lasting reason is preferred.
 *  - Every winner becomes the incumbent. That is named only if the winner would otherwise lose.
 *  - The winner of a tie becomes the active partition, and its rival becomes stale. Those are results of the
 *    win, so the criterion that broke the tie is preferred. But a rival that has just rebooted is stale, or
 *    has no weight yet, and never had a tie with the winner. There, node IDs are named only if they were the
 *    reason all along.
 */
static enum ranking_criterion deciding_criterion(const struct view *view, const struct view_partition *winner,
                                                 const struct view_partition *rival)
{
    enum ranking_criterion first = ranking_difference(view, winner, rival, RANKING_NOT_REFUSED);
    enum ranking_criterion lasting = ranking_difference(view, winner, rival, RANKING_SCORE);
    enum ranking_criterion tie = ranking_difference(view, winner, rival, RANKING_WEIGHT);

    if ((first == RANKING_INCUMBENT || first == RANKING_ARRIVAL) &&
        ranking_is_ahead(view, winner, rival, lasting))
        first = lasting;
    if (first == RANKING_NOT_REFUSED && lasting < RANKING_KEEP_ACTIVE)
        return first; /* the partitions also differ in score or size, so this was no tie */
    if (first != RANKING_KEEP_ACTIVE && first != RANKING_NOT_REFUSED && first != RANKING_NOT_STALE)
        return first;
    if (ranking_is_by_id(tie) && !view->was_tie_by_id && (rival->stale || runs_services(winner)))
        return first;
    return winner->incumbent && ranking_is_ahead(view, winner, rival, tie) ? tie : first;
}

/*
 * The closest rival is the partition that loses to the winner on the least important criterion. But a
 * partition that loses only to the incumbent's advantage is closer still: it would otherwise have won.
 */
struct reason reason_find(const struct view *view, int winner, ranking_filter may_win)
{
    const struct view_partition *all = view->partitions;
    struct reason reason = {winner, VERDICT_NOBODY, RANKING_NO_RIVAL};

    for (size_t i = 0; i < view->partition_count; i++) {
        enum ranking_criterion difference;

        if ((int)i == winner || !may_win(view, &all[i]))
            continue;
        difference = deciding_criterion(view, &all[winner], &all[i]);
        if (difference == RANKING_INCUMBENT)
            return (struct reason){winner, (int)i, difference};
        if (reason.rival == VERDICT_NOBODY || difference > reason.decided_by) {
            reason.rival = (int)i;
            reason.decided_by = difference;
        }
    }
    return reason;
}

void reason_text(const struct view *view, const struct reason *reason, char *text, size_t size)
{
    static const char *const modes[] = {[WIRE_TIE_BREAKER_LOWEST] = "lowest",
                                        [WIRE_TIE_BREAKER_HIGHEST] = "highest",
                                        [WIRE_TIE_BREAKER_NODE_ID] = "node"};
    const struct view_partition *winner = &view->partitions[reason->winner];
    const struct view_partition *rival =
        reason->rival == VERDICT_NOBODY ? winner : &view->partitions[reason->rival];

    switch (reason->decided_by) {
    case RANKING_NOT_REFUSED:
    case RANKING_NOT_STALE:
        snprintf(text, size, "the rival is stale");
        return;
    case RANKING_RECOVERY:
        snprintf(text, size,
                 winner->resumes || rival->excluded ? "still holds the vote"
                                                    : "held the vote before the restart");
        return;
    case RANKING_INCUMBENT:
        snprintf(text, size, "has the vote and works");
        return;
    case RANKING_ARRIVAL:
        snprintf(text, size, "the rival has only just connected");
        return;
    case RANKING_SCORE:
        snprintf(text, size, "score %lld against %lld (reporting + heuristics pass - fail)",
                 (long long)ranking_key(view, winner, RANKING_SCORE),
                 (long long)ranking_key(view, rival, RANKING_SCORE));
        return;
    case RANKING_REPORTING:
        snprintf(text, size, "%u against %u nodes reporting", winner->reporting, rival->reporting);
        return;
    case RANKING_KEEP_ACTIVE:
        snprintf(text, size, "keep active partition");
        return;
    case RANKING_WEIGHT:
        snprintf(text, size, "%s services (weight %llu against %llu)",
                 runs_services(winner) ? "runs the" : "can take", (unsigned long long)winner->weight,
                 (unsigned long long)rival->weight);
        return;
    case RANKING_TIE_BREAKER:
        snprintf(text, size, "tie-breaker %s=%u", modes[view->tie_breaker.mode],
                 ranking_preferred_node(view, winner));
        return;
    case RANKING_LOWEST_NODE:
        snprintf(text, size, "tie-breaker node %u is in neither, lowest reporting node=%u",
                 view->tie_breaker.node_id, winner->lowest_reporting);
        return;
    case RANKING_NO_RIVAL:
        snprintf(text, size, "no rival reports");
        return;
    }
}

/* Returns the rule by which the winner has beaten its closest rival. */
static enum cause_rule rule_against_rival(const struct view *view, const struct reason *reason)
{
    switch (reason->decided_by) {
    case RANKING_NOT_REFUSED:
    case RANKING_NOT_STALE:
        return RULE_RAN_LAST;
    case RANKING_RECOVERY:
    case RANKING_ARRIVAL:
    case RANKING_KEEP_ACTIVE:
        return RULE_HELD_BEFORE;
    case RANKING_INCUMBENT:
        return RULE_INCUMBENT;
    case RANKING_SCORE:
        return RULE_SCORE;
    case RANKING_REPORTING:
        return RULE_MORE_CONNECTED;
    case RANKING_WEIGHT:
        return runs_services(&view->partitions[reason->winner]) ? RULE_SERVICES : RULE_AVAILABLE;
    case RANKING_TIE_BREAKER:
        if (view->tie_breaker.mode == WIRE_TIE_BREAKER_NODE_ID)
            return RULE_NAMED_NODE;
        return view->tie_breaker.mode == WIRE_TIE_BREAKER_HIGHEST ? RULE_HIGHEST_ID : RULE_LOWEST_ID;
    case RANKING_LOWEST_NODE:
        return RULE_LOWEST_ID;
    case RANKING_NO_RIVAL:
        break;
    }
    return RULE_NO_RIVAL;
}

/* Returns whether the criterion that beat the closest rival is also why this partition has lost. */
static bool also_explains(const struct view *view, const struct reason *reason,
                          const struct view_partition *loser)
{
    const struct view_partition *winner = &view->partitions[reason->winner];
    enum ranking_criterion criterion = reason->decided_by;

    if (loser->disputed || !ranking_is_ahead(view, winner, loser, criterion))
        return false;
    return criterion == deciding_criterion(view, winner, loser) ||
           criterion == ranking_difference(view, winner, loser, RANKING_NOT_REFUSED);
}

/*
 * Returns whether a rule about node IDs is false of this loser's members. That happens if the loser's lowest
 * or highest node does not report, because a tie-breaker may consider only the nodes that do.
 */
static bool contradicts(enum cause_rule rule, const struct node_set *winners, const struct node_set *losers)
{
    if (rule == RULE_LOWEST_ID)
        return node_set_lowest(losers) < node_set_lowest(winners);
    if (rule == RULE_HIGHEST_ID)
        return node_set_highest(losers) > node_set_highest(winners);
    return false;
}

enum cause_rule reason_rule(const struct view *view, const struct reason *reason)
{
    const struct view_partition *winner = &view->partitions[reason->winner];
    enum cause_rule rule = rule_against_rival(view, reason);

    for (size_t i = 0; i < view->partition_count && rule != RULE_NO_RIVAL; i++) {
        const struct view_partition *loser = &view->partitions[i];

        if (loser == winner)
            continue;
        if (!also_explains(view, reason, loser) || contradicts(rule, &winner->members, &loser->members))
            return RULE_SEVERAL;
    }
    return rule;
}
