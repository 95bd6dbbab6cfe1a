/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/logic/algorithms/ranking.h"

#include <stdio.h>

/* Returns the node that wins an exact tie, according to the tie-breaker and the configured nodes. */
static uint32_t preferred_node(const struct view *view)
{
    switch (view->tie_breaker.mode) {
    case WIRE_TIE_BREAKER_LOWEST:
        return node_set_lowest(view->config);
    case WIRE_TIE_BREAKER_HIGHEST:
        return node_set_highest(view->config);
    case WIRE_TIE_BREAKER_NODE_ID:
        return view->tie_breaker.node_id;
    }
    return 0;
}

/*
 * Returns whether the tie-breakers "lowest" and "highest" refer to the reporting nodes instead of the
 * configured ones. They do under lms, which needs no node list.
 */
static bool tie_breaker_is_among_reporting(const struct view *view)
{
    return !algorithm_table[view->algorithm].needs_config &&
           view->tie_breaker.mode != WIRE_TIE_BREAKER_NODE_ID;
}

static int64_t tie_breaker_key(const struct view *view, const struct view_partition *partition)
{
    if (!tie_breaker_is_among_reporting(view))
        return node_set_has(&partition->members, preferred_node(view)) ? 1 : 0;
    if (view->tie_breaker.mode == WIRE_TIE_BREAKER_LOWEST)
        return -(int64_t)partition->lowest_reporting;
    return (int64_t)partition->highest_reporting;
}

static bool has_last_holder(const struct view *view)
{
    for (size_t i = 0; i < view->partition_count; i++)
        if (view->partitions[i].held)
            return true;
    return false;
}

static bool ranks_as_holder(const struct view_partition *partition)
{
    return partition->has_vote || partition->had_vote;
}

/*
 * Returns whether the vote must stay among the partitions that have it, because one of them works.
 *
 * That never holds while the node lists differ. A ring of all the nodes in its own list is quorate without
 * the vote. If a node that was removed from that list kept the vote, both would be quorate for good.
 * For the same reason, a partition must have a listed node, even if it has been given the new list too.
 */
static bool incumbent_keeps_vote(const struct view *view)
{
    if (!algorithm_table[view->algorithm].keeps_incumbent || view->config_disputed)
        return false;
    for (size_t i = 0; i < view->partition_count; i++) {
        const struct view_partition *partition = &view->partitions[i];

        if (partition->disputed || !node_set_overlap(&partition->members, view->config))
            continue;
        if (ranks_as_holder(partition) && partition->works && partition->fail == 0)
            return true;
    }
    return false;
}

/*
 * Returns whether service weights may break a tie. They may only with the tie-breaker "lowest", which is the
 * default: any other value is an administrator's choice of a side. Every reporting node must also have a
 * weight, since a node without one may be running anything.
 */
static bool weights_apply(const struct view *view)
{
    for (size_t i = 0; i < view->partition_count; i++)
        if (view->partitions[i].weighed < view->partitions[i].reporting)
            return false;
    return view->tie_breaker.mode == WIRE_TIE_BREAKER_LOWEST;
}

/* Returns whether the partition runs any service. An idle node has a weight of 1. */
static bool runs_services(const struct view_partition *partition)
{
    return partition->weight > partition->reporting;
}

static int64_t key(const struct view *view, const struct view_partition *partition,
                   enum ranking_criterion criterion)
{
    switch (criterion) {
    case RANKING_NOT_REFUSED:
        return view_refuses(view, partition) ? 0 : 1;
    case RANKING_RECOVERY:
        if (partition->excluded)
            return -1;
        if (partition->resumes)
            return 2;
        return view->recovering && partition->incumbent ? 1 : 0;
    case RANKING_INCUMBENT:
        return ranks_as_holder(partition) && incumbent_keeps_vote(view) ? 1 : 0;
    case RANKING_ARRIVAL:
        return partition->defers && has_last_holder(view) ? 0 : 1;
    case RANKING_SCORE:
        return (int64_t)partition->reporting + partition->pass - partition->fail;
    case RANKING_REPORTING:
        return (int64_t)partition->reporting;
    case RANKING_KEEP_ACTIVE:
        return view->keep_active_partition && partition->incumbent ? 1 : 0;
    case RANKING_NOT_STALE:
        return partition->stale && view->tie_breaker.mode == WIRE_TIE_BREAKER_LOWEST ? 0 : 1;
    case RANKING_WEIGHT:
        return partition->weight > 0 && weights_apply(view) ? (int64_t)partition->weight : 0;
    case RANKING_TIE_BREAKER:
        return tie_breaker_key(view, partition);
    case RANKING_LOWEST_NODE:
        return -(int64_t)partition->lowest_reporting;
    case RANKING_NO_RIVAL:
        break;
    }
    return 0;
}

/*
 * Returns the first criterion, from `criterion` on, in which two partitions differ. If there is none, which
 * can only happen if they overlap, it returns RANKING_NO_RIVAL.
 */
static enum ranking_criterion first_difference(const struct view *view, const struct view_partition *a,
                                               const struct view_partition *b,
                                               enum ranking_criterion criterion)
{
    while (criterion < RANKING_NO_RIVAL && key(view, a, criterion) == key(view, b, criterion))
        criterion++;
    return criterion;
}

/*
 * Chooses the criterion to name as the reason for a win. Normally that is the first in which the partitions
 * differ, with three exceptions:
 *  - A rival counts as just arrived for only a few seconds, so a lasting reason is preferred.
 *  - Every winner becomes the incumbent. That is named only if the winner would otherwise lose.
 *  - The winner of a tie becomes the active partition, and its rival becomes stale. Those are results of the
 *    win, so the criterion that broke the tie is preferred.
 */
static enum ranking_criterion deciding_criterion(const struct view *view, const struct view_partition *winner,
                                                 const struct view_partition *rival)
{
    enum ranking_criterion first = first_difference(view, winner, rival, RANKING_NOT_REFUSED);
    enum ranking_criterion lasting = first_difference(view, winner, rival, RANKING_SCORE);
    enum ranking_criterion tie = first_difference(view, winner, rival, RANKING_WEIGHT);

    if ((first == RANKING_INCUMBENT || first == RANKING_ARRIVAL) &&
        key(view, winner, lasting) > key(view, rival, lasting))
        first = lasting;
    if (first == RANKING_NOT_REFUSED && lasting < RANKING_KEEP_ACTIVE)
        return first; /* the partitions also differ in score or size, so this was no tie */
    if (first != RANKING_KEEP_ACTIVE && first != RANKING_NOT_REFUSED && first != RANKING_NOT_STALE)
        return first;
    return winner->incumbent && key(view, winner, tie) > key(view, rival, tie) ? tie : first;
}

struct ranking_result ranking_best(const struct view *view, ranking_filter may_win)
{
    const struct view_partition *all = view->partitions;
    struct ranking_result result = {VERDICT_NOBODY, VERDICT_NOBODY, RANKING_NO_RIVAL};

    for (size_t i = 0; i < view->partition_count; i++) {
        enum ranking_criterion difference;

        if (!may_win(view, &all[i]))
            continue;
        if (result.winner == VERDICT_NOBODY) {
            result.winner = (int)i;
            continue;
        }
        difference = first_difference(view, &all[i], &all[result.winner], RANKING_NOT_REFUSED);
        if (difference < RANKING_NO_RIVAL &&
            key(view, &all[i], difference) > key(view, &all[result.winner], difference))
            result.winner = (int)i;
    }
    if (result.winner == VERDICT_NOBODY)
        return result;
    /*
     * The closest rival is the partition that loses to the winner on the least important criterion. But a
     * partition that loses only to the incumbent's advantage is closer still: it would otherwise have won.
     */
    for (size_t i = 0; i < view->partition_count; i++) {
        enum ranking_criterion difference;

        if ((int)i == result.winner || !may_win(view, &all[i]))
            continue;
        difference = deciding_criterion(view, &all[result.winner], &all[i]);
        if (difference == RANKING_INCUMBENT)
            return (struct ranking_result){result.winner, (int)i, difference};
        if (result.rival == VERDICT_NOBODY || difference > result.decided_by) {
            result.rival = (int)i;
            result.decided_by = difference;
        }
    }
    return result;
}

static void tie_breaker_text(const struct view *view, const struct view_partition *winner, char *text,
                             size_t size)
{
    bool among_reporting = tie_breaker_is_among_reporting(view);

    switch (view->tie_breaker.mode) {
    case WIRE_TIE_BREAKER_LOWEST:
        snprintf(text, size, "tie-breaker lowest=%u",
                 among_reporting ? winner->lowest_reporting : preferred_node(view));
        return;
    case WIRE_TIE_BREAKER_HIGHEST:
        snprintf(text, size, "tie-breaker highest=%u",
                 among_reporting ? winner->highest_reporting : preferred_node(view));
        return;
    case WIRE_TIE_BREAKER_NODE_ID:
        snprintf(text, size, "tie-breaker node=%u", view->tie_breaker.node_id);
        return;
    }
}

void ranking_text(const struct view *view, const struct ranking_result *result, char *text, size_t size)
{
    const struct view_partition *winner = &view->partitions[result->winner];
    const struct view_partition *rival =
        result->rival == VERDICT_NOBODY ? winner : &view->partitions[result->rival];

    switch (result->decided_by) {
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
                 (long long)key(view, winner, RANKING_SCORE), (long long)key(view, rival, RANKING_SCORE));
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
        tie_breaker_text(view, winner, text, size);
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
static enum cause_rule rule_against_rival(const struct view *view, const struct ranking_result *result)
{
    switch (result->decided_by) {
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
        return runs_services(&view->partitions[result->winner]) ? RULE_SERVICES : RULE_AVAILABLE;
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
static bool also_explains(const struct view *view, const struct ranking_result *result,
                          const struct view_partition *loser)
{
    const struct view_partition *winner = &view->partitions[result->winner];
    enum ranking_criterion criterion = result->decided_by;

    if (loser->disputed || key(view, winner, criterion) <= key(view, loser, criterion))
        return false;
    return criterion == deciding_criterion(view, winner, loser) ||
           criterion == first_difference(view, winner, loser, RANKING_NOT_REFUSED);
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

enum cause_rule ranking_rule(const struct view *view, const struct ranking_result *result)
{
    const struct view_partition *winner = &view->partitions[result->winner];
    enum cause_rule rule = rule_against_rival(view, result);

    for (size_t i = 0; i < view->partition_count && rule != RULE_NO_RIVAL; i++) {
        const struct view_partition *loser = &view->partitions[i];

        if (loser == winner)
            continue;
        if (!also_explains(view, result, loser) || contradicts(rule, &winner->members, &loser->members))
            return RULE_SEVERAL;
    }
    return rule;
}
