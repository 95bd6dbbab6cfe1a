/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the verdicts of ffsplit for every way in which two to six nodes can be split, compared with the rules
 * as written in the specification, and with its tables. (docs/spec/arbitration.md sections 4.4, 7.1, 7.2,
 * 8.).
 */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "tests/unit/qnetd/split.h"
#include "tests/unit/support/unit.h"

#define FF WIRE_ALGORITHM_FFSPLIT

static struct verdict verdict;

/* ---- the rules, for a pair of halves ---- */

struct half {
    uint32_t members;
    int active;
    int score;
    bool held; /* contains a node that had the vote last */
    bool preferred;
    uint32_t lowest_reporting;
};

static uint32_t preferred_node(const struct split *split)
{
    uint32_t best = split->ids[0];

    if (split->tie_breaker.mode == WIRE_TIE_BREAKER_NODE_ID)
        return split->tie_breaker.node_id;
    for (uint32_t i = 1; i < split->node_count; i++)
        if (split->tie_breaker.mode == WIRE_TIE_BREAKER_LOWEST ? split->ids[i] < best : split->ids[i] > best)
            best = split->ids[i];
    return best;
}

static struct half look_at(const struct split *split, uint32_t group)
{
    struct half half = {.members = split_group(split, group), .lowest_reporting = UINT32_MAX};

    for (uint32_t i = 0; i < split->node_count; i++) {
        if ((half.members >> i & 1) == 0)
            continue;
        half.held = half.held || (split->granted >> i & 1) != 0;
        half.preferred = half.preferred || split->ids[i] == preferred_node(split);
        if ((split->reporting >> i & 1) == 0)
            continue;
        half.active++;
        half.score += split->heuristics[i] == WIRE_HEURISTICS_PASS   ? 2
                      : split->heuristics[i] == WIRE_HEURISTICS_FAIL ? 0
                                                                     : 1;
        if (split->ids[i] < half.lowest_reporting)
            half.lowest_reporting = split->ids[i];
    }
    return half;
}

static bool goes_before(const struct split *split, const struct half *a, const struct half *b)
{
    if (split->recovering && a->held != b->held)
        return a->held;
    if (a->score != b->score)
        return a->score > b->score;
    if (a->active != b->active)
        return a->active > b->active;
    if (split->keep_active_partition && a->held != b->held)
        return a->held;
    if (a->preferred != b->preferred)
        return a->preferred;
    return a->lowest_reporting < b->lowest_reporting;
}

static uint32_t expected(const struct split *split, enum verdict_rank *rank)
{
    struct half best = {0};

    *rank = VERDICT_NONE;
    for (uint32_t group = 0; group < split->group_count; group++) {
        struct half half = look_at(split, group);
        uint32_t size = split_bits(half.members);

        if (half.active == 0 || 2 * size < split->node_count)
            continue;
        if (2 * size > split->node_count) {
            *rank = VERDICT_MAJORITY;
            return half.members;
        }
        if (split->disputed)
            continue;
        *rank = VERDICT_EXCLUSIVE;
        if (best.members == 0 || goes_before(split, &half, &best))
            best = half;
    }
    return best.members;
}

/* ---- all splits ---- */

static void check(struct split *split)
{
    enum verdict_rank rank;
    uint32_t wanted = expected(split, &rank);
    uint32_t winner = split_decide(split, &verdict);

    assert_int_equal(winner, wanted);
    assert_int_equal(verdict.rank, rank);
    assert_true(winner == 0 || 2 * split_bits(winner) >= split->node_count);
    assert_true((verdict.rank == VERDICT_MAJORITY) == (2 * split_bits(winner) > split->node_count));
    assert_true((verdict.winner == VERDICT_NOBODY) == (winner == 0));
}

static void check_tie_breakers(struct split *split)
{
    split_each_tie_breaker(split, check);
}

static void check_histories(struct split *split)
{
    split_each_history(split, check_tie_breakers);
}

static void check_heuristics(struct split *split)
{
    split_each_heuristics(split, check_histories);
}

TEST(winner_of_every_possible_split_matches_the_spec)
{
    struct split split;

    for (uint32_t nodes = 1; nodes <= 4; nodes++) {
        split_init(&split, FF, nodes);
        split_each(&split, check_heuristics);
    }
    for (uint32_t nodes = 5; nodes <= SPLIT_NODES_MAX; nodes++) {
        split_init(&split, FF, nodes);
        split_each(&split, nodes == 5 ? check_histories : check_tie_breakers);
    }
}

TEST(winner_of_every_split_after_an_arbiter_restart_matches_the_spec)
{
    struct split split;

    for (uint32_t nodes = 1; nodes <= 4; nodes++) {
        split_init(&split, FF, nodes);
        split.recovering = true;
        split_each(&split, check_heuristics);
    }
}

/*
 * Defect U15: if the nodes' reports keep conflicting, the arbiter still decides, but only for a clear
 * majority.
 */
TEST(only_a_strict_majority_wins_when_memberships_conflict)
{
    struct split split;

    for (uint32_t nodes = 1; nodes <= SPLIT_NODES_MAX; nodes++) {
        split_init(&split, FF, nodes);
        split.disputed = true;
        split_each(&split, nodes <= 4 ? check_histories : check_tie_breakers);
    }
}

/* ---- numbering ---- */

static uint32_t mirrored(uint32_t mask, uint32_t nodes)
{
    uint32_t mirror = 0;

    for (uint32_t i = 0; i < nodes; i++)
        mirror |= (mask >> i & 1) << (nodes - 1 - i);
    return mirror;
}

/* Checks symmetry: reversing the node numbers and the tie-breaker must reverse the result. */
static void check_mirror(struct split *split)
{
    struct split other = *split;
    uint32_t n = split->node_count;

    for (uint32_t i = 0; i < n; i++) {
        other.group_of[i] = split->group_of[n - 1 - i];
        other.heuristics[i] = split->heuristics[n - 1 - i];
    }
    other.reporting = mirrored(split->reporting, n);
    split->tie_breaker.mode = WIRE_TIE_BREAKER_LOWEST;
    other.tie_breaker.mode = WIRE_TIE_BREAKER_HIGHEST;
    assert_int_equal(split_decide(&other, &verdict), mirrored(split_decide(split, &verdict), n));
    for (uint32_t i = 0; i < n; i++) {
        split->tie_breaker = (struct wire_tie_breaker){WIRE_TIE_BREAKER_NODE_ID, split->ids[i]};
        other.tie_breaker = (struct wire_tie_breaker){WIRE_TIE_BREAKER_NODE_ID, other.ids[n - 1 - i]};
        assert_int_equal(split_decide(&other, &verdict), mirrored(split_decide(split, &verdict), n));
    }
}

static void check_mirror_of_heuristics(struct split *split)
{
    split_each_heuristics(split, check_mirror);
}

TEST(node_ids_affect_only_the_tie_breaker)
{
    struct split split;

    for (uint32_t nodes = 2; nodes <= SPLIT_NODES_MAX; nodes += 2) {
        split_init(&split, FF, nodes);
        split_each(&split, nodes <= 4 ? check_mirror_of_heuristics : check_mirror);
    }
}

/* Upstream's lms mishandles node IDs from 2^31 up (defect U9), so check ffsplit with them too. */
TEST(large_node_ids_are_compared_unsigned)
{
    struct split split;

    split_parse(&split, FF, "UU|UU");
    for (uint32_t i = 0; i < 4; i++)
        split.ids[i] = 0x7ffffffe + i;
    assert_int_equal(split_decide(&split, &verdict), 3);
    split.tie_breaker.mode = WIRE_TIE_BREAKER_HIGHEST;
    assert_int_equal(split_decide(&split, &verdict), 12);
    split.ids[0] = UINT32_MAX;
    assert_int_equal(split_decide(&split, &verdict), 3);
}

/* ---- the specification's tables ---- */

struct line {
    const char *split;
    enum wire_tie_breaker_mode mode;
    uint32_t node;
    bool keep;
    uint32_t winner; /* the mask of the expected winners */
};

static void check_lines(const struct line *lines, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct split split;

        split_parse(&split, FF, lines[i].split);
        split.tie_breaker = (struct wire_tie_breaker){lines[i].mode, lines[i].node};
        split.keep_active_partition = lines[i].keep;
        if (split_decide(&split, &verdict) != lines[i].winner)
            fail_msg("line %zu, %s: %s", i, lines[i].split, verdict.reason);
    }
}

TEST(majority_always_wins_and_less_than_half_never_does)
{
    static const struct line lines[] = {
        {"UUU|U", WIRE_TIE_BREAKER_HIGHEST, 0, false, 7}, /* a majority always wins */
        {"FFF|P", WIRE_TIE_BREAKER_HIGHEST, 0, false, 7},
        {"FFF|*P", WIRE_TIE_BREAKER_NODE_ID, 4, true, 7},
        {"DDF|P", WIRE_TIE_BREAKER_HIGHEST, 0, false, 7},
        {"UU|UU", WIRE_TIE_BREAKER_LOWEST, 0, false, 3}, /* halves, both connected */
        {"UU|UU", WIRE_TIE_BREAKER_HIGHEST, 0, false, 12},
        {"FF|DD", WIRE_TIE_BREAKER_HIGHEST, 0, false, 3}, /* halves, one connected */
        {"DD|FD", WIRE_TIE_BREAKER_LOWEST, 0, false, 12},
        {"FD|P|P", WIRE_TIE_BREAKER_HIGHEST, 0, false, 3}, /* one half against smaller groups */
        {"P|P|FD", WIRE_TIE_BREAKER_LOWEST, 0, false, 12},
        {"U|U|U|U", WIRE_TIE_BREAKER_LOWEST, 0, false, 0}, /* all less than half */
        {"P|D|D|D", WIRE_TIE_BREAKER_LOWEST, 0, false, 0},
        {"UU|UU|UU", WIRE_TIE_BREAKER_LOWEST, 0, false, 0},
        {"U|UU", WIRE_TIE_BREAKER_LOWEST, 0, false, 6}, /* an odd number of nodes */
        {"D|D|U", WIRE_TIE_BREAKER_LOWEST, 0, false, 0},
    };

    check_lines(lines, ARRAY_COUNT(lines));
}

TEST(even_split_is_decided_by_score_then_active_partition_then_tie_breaker)
{
    static const struct line lines[] = {
        {"UP|UU", WIRE_TIE_BREAKER_HIGHEST, 0, false, 3}, /* the higher score wins */
        {"UP|*UU", WIRE_TIE_BREAKER_HIGHEST, 0, true, 3},
        {"UU|PD", WIRE_TIE_BREAKER_HIGHEST, 0, false, 3}, /* then more connected nodes */
        {"UU|*PD", WIRE_TIE_BREAKER_HIGHEST, 0, true, 3},
        {"*UU|UU", WIRE_TIE_BREAKER_HIGHEST, 0, true, 3}, /* then the previous holder */
        {"UU|*UU", WIRE_TIE_BREAKER_LOWEST, 0, true, 12},
        {"UU|*UU", WIRE_TIE_BREAKER_LOWEST, 0, false, 3},   /* only with keep_active_partition */
        {"*UU|*UU", WIRE_TIE_BREAKER_HIGHEST, 0, true, 12}, /* both sides held the vote */
        {"UU|UU", WIRE_TIE_BREAKER_HIGHEST, 0, true, 12},   /* neither side held the vote */
        {"UU|UU", WIRE_TIE_BREAKER_NODE_ID, 3, false, 12},
        {"UU|UU", WIRE_TIE_BREAKER_NODE_ID, 2, false, 3},
        {"DU|UD", WIRE_TIE_BREAKER_LOWEST, 0, false, 3}, /* the tie-break node need not be connected */
        /* If the tie-breaker node does not exist, the lowest connected ID wins. */
        {"UU|UU", WIRE_TIE_BREAKER_NODE_ID, 99, false, 3},
        {"DU|UD", WIRE_TIE_BREAKER_NODE_ID, 99, false, 3},
    };

    check_lines(lines, ARRAY_COUNT(lines));
}

/* A node scores 2 for P, 1 for U, and 0 for F or D. With equal scores, more connected nodes win. */
TEST(half_with_the_higher_heuristics_score_wins)
{
    static const struct {
        const char *half;
        int score;
        int active;
    } halves[] = {{"UU", 2, 2}, {"UD", 1, 1}, {"PP", 4, 2}, {"PU", 3, 2}, {"PF", 2, 2},
                  {"FF", 0, 2}, {"PD", 2, 1}, {"FD", 0, 1}, {"FU", 1, 2}};
    const size_t count = ARRAY_COUNT(halves);

    for (size_t a = 0; a < count; a++)
        for (size_t b = 0; b < count; b++) {
            struct split split;
            char text[8];
            bool tie = halves[a].score == halves[b].score && halves[a].active == halves[b].active;
            bool a_first = halves[a].score != halves[b].score ? halves[a].score > halves[b].score
                                                              : halves[a].active > halves[b].active;

            snprintf(text, sizeof(text), "%s|%s", halves[a].half, halves[b].half);
            split_parse(&split, FF, text);
            assert_int_equal(split_decide(&split, &verdict), tie || a_first ? 3 : 12);
            split.tie_breaker.mode = WIRE_TIE_BREAKER_HIGHEST;
            assert_int_equal(split_decide(&split, &verdict), tie || !a_first ? 12 : 3);
        }
}

/* ---- defects of the upstream arbiter ---- */

/* Covers defects U2 and U3 of docs/spec/defects.md. */
TEST(score_uses_the_current_heuristics_of_connected_nodes_only)
{
    static const struct line lines[] = {
        {"*FP|PP", WIRE_TIE_BREAKER_LOWEST, 0, false, 12},
        {"*DU|UU", WIRE_TIE_BREAKER_LOWEST, 0, false, 12},
    };

    check_lines(lines, ARRAY_COUNT(lines));
}

/* Defect U6: with the overlapping reports {1,2,3} and {3,4}, upstream lets node 4 win by the tie-breaker. */
TEST(majority_beats_a_half_in_either_evaluation_order)
{
    uint32_t left[] = {1, 2, 3};
    uint32_t right[] = {3, 4};
    uint32_t all[] = {1, 2, 3, 4};
    struct node_set config = {all, 4};
    struct view_partition partitions[2] = {{.members = {left, 3},
                                            .reporting = 1,
                                            .lowest_reporting = 1,
                                            .highest_reporting = 1,
                                            .disputed = true},
                                           {.members = {right, 2},
                                            .reporting = 1,
                                            .pass = 1,
                                            .lowest_reporting = 4,
                                            .highest_reporting = 4,
                                            .disputed = true}};
    struct view view = {.algorithm = FF,
                        .tie_breaker = {WIRE_TIE_BREAKER_HIGHEST, 0},
                        .config = &config,
                        .partitions = partitions,
                        .partition_count = 2};

    for (int order = 0; order < 2; order++) {
        struct view_partition first = partitions[0];

        algorithm_table[view.algorithm].decide(&view, &verdict);
        assert_int_equal(verdict.rank, VERDICT_MAJORITY);
        assert_int_equal(partitions[verdict.winner].members.count, 3);
        partitions[0] = partitions[1];
        partitions[1] = first;
    }
}

/* Covers defect U18 of docs/spec/defects.md. */
TEST(one_former_holder_makes_a_partition_the_active_partition)
{
    static const struct line lines[] = {
        {"UU|*UU", WIRE_TIE_BREAKER_LOWEST, 0, true, 12}, {"UU|U*U", WIRE_TIE_BREAKER_LOWEST, 0, true, 12},
        {"UU|D*U", WIRE_TIE_BREAKER_HIGHEST, 0, true, 3}, /* but a higher score comes first */
        {"UU|U*D", WIRE_TIE_BREAKER_HIGHEST, 0, true, 3}, {"UD|U*D", WIRE_TIE_BREAKER_LOWEST, 0, true, 12},
    };

    check_lines(lines, ARRAY_COUNT(lines));
}

/* Covers defect U20 of docs/spec/defects.md. */
TEST(smallest_majority_of_an_odd_cluster_gets_the_vote)
{
    static const struct line lines[] = {
        {"UU|U", WIRE_TIE_BREAKER_HIGHEST, 0, false, 3},
        {"UD|U", WIRE_TIE_BREAKER_HIGHEST, 0, false, 3},
        {"UUU|U|U", WIRE_TIE_BREAKER_HIGHEST, 0, false, 7},
        {"U|UU|UU", WIRE_TIE_BREAKER_LOWEST, 0, false, 0},
    };

    check_lines(lines, ARRAY_COUNT(lines));
}

/* ---- messages ---- */

TEST(reason_text_names_winners_losers_and_the_deciding_rule)
{
    static const struct {
        const char *split;
        bool disputed;
        const char *reason;
    } cases[] = {
        {"UU|UU", false,
         "ffsplit: 2 against 2, tie-breaker lowest=1: nodes 1,2 get the vote, nodes 3,4 do not"},
        {"UUU|U", false, "ffsplit: 3 of 4 nodes: nodes 1,2,3 get the vote, node 4 does not"},
        {"U|U|UU", false,
         "ffsplit: 2 against 2, no rival reports: nodes 3,4 get the vote, nodes 1 | 2 do not"},
        {"U|U|U|U", false,
         "ffsplit: no partition has half of the 4 nodes: nodes 1 | 2 | 3 | 4 do not get the vote"},
        {"PP|UF", false,
         "ffsplit: 2 against 2, score 4 against 1 (reporting + heuristics pass - fail): nodes 1,2 get the "
         "vote, nodes 3,4 do not"},
        {"UU", false, "ffsplit: 2 of 2 nodes: nodes 1,2 get the vote"},
        {"UU|UU", true,
         "ffsplit: nodes do not agree on the membership, no partition has more than half of the 4 nodes: "
         "nodes 1,2 | 3,4 do not get the vote"},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct split split;

        split_parse(&split, FF, cases[i].split);
        split.disputed = cases[i].disputed;
        split_decide(&split, &verdict);
        assert_string_equal(verdict.reason, cases[i].reason);
    }
}

/* Node lists of any length are truncated, never written past the end. */
TEST(long_reason_text_is_truncated)
{
    static uint32_t ids[4][500];
    static uint32_t all[2000];
    struct view_partition partitions[4] = {0};
    struct node_set config = {all, 2000};
    struct view view = {.algorithm = FF,
                        .tie_breaker = {WIRE_TIE_BREAKER_NODE_ID, UINT32_MAX},
                        .config = &config,
                        .partitions = partitions,
                        .partition_count = 4};

    for (uint32_t i = 0; i < 2000; i++)
        all[i] = ids[i / 500][i % 500] = UINT32_MAX - 2000 + i;
    for (uint32_t i = 0; i < 4; i++)
        partitions[i] = (struct view_partition){.members = {ids[i], 500},
                                                .reporting = 1,
                                                .lowest_reporting = ids[i][0],
                                                .highest_reporting = ids[i][499]};
    algorithm_table[view.algorithm].decide(&view, &verdict);
    assert_true(strlen(verdict.reason) < sizeof(verdict.reason));
    assert_non_null(strstr(verdict.reason, "..."));
}
