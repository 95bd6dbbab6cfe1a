/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/logic/algorithms/ranking.h"

/*
 * Returns whether the tie-breakers "lowest" and "highest" refer to the reporting nodes instead of the
 * configured ones. They do under lms, which needs no node list.
 */
static bool tie_breaker_is_among_reporting(const struct view *view)
{
    return !algorithm_table[view->algorithm].needs_config &&
           view->tie_breaker.mode != WIRE_TIE_BREAKER_NODE_ID;
}

uint32_t ranking_preferred_node(const struct view *view, const struct view_partition *partition)
{
    bool among_reporting = tie_breaker_is_among_reporting(view);

    switch (view->tie_breaker.mode) {
    case WIRE_TIE_BREAKER_LOWEST:
        return among_reporting ? partition->lowest_reporting : node_set_lowest(view->config);
    case WIRE_TIE_BREAKER_HIGHEST:
        return among_reporting ? partition->highest_reporting : node_set_highest(view->config);
    case WIRE_TIE_BREAKER_NODE_ID:
        break;
    }
    return view->tie_breaker.node_id;
}

static int64_t tie_breaker_key(const struct view *view, const struct view_partition *partition)
{
    int64_t preferred = ranking_preferred_node(view, partition);

    if (!tie_breaker_is_among_reporting(view))
        return node_set_has(&partition->members, (uint32_t)preferred) ? 1 : 0;
    return view->tie_breaker.mode == WIRE_TIE_BREAKER_LOWEST ? -preferred : preferred;
}

static bool has_last_holder(const struct view *view)
{
    for (size_t i = 0; i < view->partition_count; i++)
        if (view->partitions[i].held)
            return true;
    return false;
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
        if (partition->has_vote && partition->works && partition->fail == 0)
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

int64_t ranking_key(const struct view *view, const struct view_partition *partition,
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
        return partition->has_vote && incumbent_keeps_vote(view) ? 1 : 0;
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

bool ranking_is_by_id(enum ranking_criterion criterion)
{
    return criterion == RANKING_TIE_BREAKER || criterion == RANKING_LOWEST_NODE;
}

bool ranking_is_ahead(const struct view *view, const struct view_partition *a, const struct view_partition *b,
                      enum ranking_criterion criterion)
{
    return ranking_key(view, a, criterion) > ranking_key(view, b, criterion);
}

enum ranking_criterion ranking_difference(const struct view *view, const struct view_partition *a,
                                          const struct view_partition *b, enum ranking_criterion criterion)
{
    while (criterion < RANKING_NO_RIVAL && ranking_key(view, a, criterion) == ranking_key(view, b, criterion))
        criterion++;
    return criterion;
}

int ranking_best(const struct view *view, ranking_filter may_win)
{
    const struct view_partition *all = view->partitions;
    int best = VERDICT_NOBODY;

    for (size_t i = 0; i < view->partition_count; i++) {
        if (!may_win(view, &all[i]))
            continue;
        if (best == VERDICT_NOBODY ||
            ranking_is_ahead(view, &all[i], &all[best],
                             ranking_difference(view, &all[i], &all[best], RANKING_NOT_REFUSED)))
            best = (int)i;
    }
    return best;
}
