/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/logic/algorithms/verdict.h"

#include <stdio.h>

/*
 * 2nodelms can share lms_decide(). With one client on each side, the score is 2 if heuristics pass, 1 if they
 * are undefined, and 0 if they fail. That is upstream's order. If the scores are equal, the tie-breaker
 * decides (docs/spec/arbitration.md sections 5, 7.4; docs/spec/defects.md U8).
 */
const struct algorithm algorithm_table[WIRE_ALGORITHM_COUNT] = {
    [WIRE_ALGORITHM_TEST] = {.decide = NULL},
    [WIRE_ALGORITHM_FFSPLIT] = {.decide = ffsplit_decide,
                                .needs_config = true,
                                .single_vote = true,
                                .keeps_active = true,
                                .pushes_votes = true},
    [WIRE_ALGORITHM_2NODELMS] = {.decide = lms_decide,
                                 .two_nodes_only = true,
                                 .keeps_incumbent = true,
                                 .asks_again = true,
                                 .votes_after_shutdown = true},
    [WIRE_ALGORITHM_LMS] = {.decide = lms_decide, .keeps_incumbent = true, .votes_on_quorum = true},
};

bool view_is_disputed(const struct view *view)
{
    for (size_t i = 0; i < view->partition_count; i++)
        if (view->partitions[i].disputed)
            return true;
    return false;
}

bool algorithm_needs_vote(enum wire_algorithm algorithm, uint32_t ring_size, uint32_t node_count)
{
    uint32_t device_votes = algorithm_table[algorithm].single_vote ? 1 : node_count - 1;

    return 2 * ring_size <= node_count + device_votes;
}

/* A stale partition that is quorate without the vote is not refused, because it would run anyway. */
bool view_refuses(const struct view *view, const struct view_partition *partition)
{
    return view->refuses_stale && partition->stale &&
           algorithm_needs_vote(view->algorithm, partition->members.count, view->config->count);
}

bool view_is_promised(const struct view *view)
{
    for (size_t i = 0; i < view->partition_count; i++)
        if (!view->partitions[i].promised)
            return false;
    return true;
}

/* Appends text to the verdict's reason at offset *used, truncating it if necessary. */
static void append(struct verdict *verdict, size_t *used, const char *text)
{
    size_t room = sizeof(verdict->reason) - *used;
    int n = snprintf(verdict->reason + *used, room, "%s", text);

    *used += (size_t)n < room ? (size_t)n : room - 1;
}

static void append_nodes(struct verdict *verdict, size_t *used, const struct node_set *nodes)
{
    char text[64];

    node_set_text(nodes, text, sizeof(text));
    append(verdict, used, text);
}

static void append_winner(struct verdict *verdict, size_t *used, const struct node_set *nodes)
{
    append(verdict, used, nodes->count == 1 ? "node " : "nodes ");
    append_nodes(verdict, used, nodes);
    append(verdict, used, nodes->count == 1 ? " gets the vote" : " get the vote");
}

/* Appends the losing partitions to the verdict's reason, such as "nodes 3,4 | 5 do not". */
static void append_losers(struct verdict *verdict, size_t *used, const struct view *view)
{
    const char *separator = "";
    uint32_t count = 0;
    size_t winner_count = verdict->winner == VERDICT_NOBODY ? 0 : 1;

    for (size_t i = 0; i < view->partition_count; i++)
        count += (int)i == verdict->winner ? 0 : view->partitions[i].members.count;
    if (view->partition_count == winner_count)
        return;
    append(verdict, used, verdict->winner == VERDICT_NOBODY ? "" : ", ");
    append(verdict, used, count == 1 ? "node " : "nodes ");
    for (size_t i = 0; i < view->partition_count; i++) {
        if ((int)i == verdict->winner)
            continue;
        append(verdict, used, separator);
        append_nodes(verdict, used, &view->partitions[i].members);
        separator = " | ";
    }
    append(verdict, used, count == 1 ? " does not" : " do not");
    append(verdict, used, verdict->winner == VERDICT_NOBODY ? " get the vote" : "");
}

static void add_members(struct verdict *verdict, const char *key, const struct view_partition *partition)
{
    for (uint32_t i = 0; i < partition->members.count; i++)
        fields_add_id(verdict->cause, key, partition->members.ids[i]);
}

static void set_cause(struct verdict *verdict, const struct view *view, enum cause_rule rule)
{
    verdict->cause[0] = '\0';
    fields_add(verdict->cause, "rule=%s", cause_rule_names[rule]);
    if (algorithm_table[view->algorithm].needs_config)
        fields_add(verdict->cause, "nodes=%u", view->config->count);
    if (verdict->winner != VERDICT_NOBODY)
        add_members(verdict, "winners", &view->partitions[verdict->winner]);
    for (size_t i = 0; i < view->partition_count; i++)
        if ((int)i != verdict->winner)
            add_members(verdict, "losers", &view->partitions[i]);
}

void verdict_set(struct verdict *verdict, const struct view *view, int winner, enum verdict_rank rank,
                 enum cause_rule rule, const char *why)
{
    size_t used = 0;

    verdict->winner = winner;
    verdict->rank = winner == VERDICT_NOBODY ? VERDICT_NONE : rank;
    verdict->is_tie_by_id = false;
    set_cause(verdict, view, rule);
    append(verdict, &used, wire_algorithm_name(view->algorithm));
    append(verdict, &used, ": ");
    append(verdict, &used, why);
    append(verdict, &used, ": ");
    if (winner != VERDICT_NOBODY)
        append_winner(verdict, &used, &view->partitions[winner].members);
    append_losers(verdict, &used, view);
}
