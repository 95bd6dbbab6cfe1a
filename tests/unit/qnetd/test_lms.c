/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the verdicts of lms and 2nodelms for every split of one to six nodes. They are compared with our own
 * rules, and with the tables in docs/spec/arbitration.md sections 5, 6, 7.3 and 7.4. Also tests that
 * upstream's defects (docs/spec/defects.md) are absent.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "tests/unit/qnetd/split.h"
#include "tests/unit/support/unit.h"

#define LMS WIRE_ALGORITHM_LMS
#define TWO WIRE_ALGORITHM_2NODELMS

static struct verdict verdict;

/* ---- the rules: narrow the candidates down to one ---- */

struct group {
    int score;
    int size;
    bool held;
    bool fails;      /* a reporting node's heuristics fail */
    uint32_t lowest; /* the lowest ID among the reporting nodes */
    uint32_t highest;
    bool named; /* contains the tie-breaker's node */
};

static struct group look_at(const struct split *split, uint32_t index)
{
    struct group group = {.lowest = UINT32_MAX};
    uint32_t members = split_group(split, index);

    group.held = (members & split->granted) != 0;
    for (uint32_t i = 0; i < split->node_count; i++) {
        if ((members >> i & 1) == 0)
            continue;
        group.named = group.named || split->ids[i] == split->tie_breaker.node_id;
        if ((split->reporting >> i & 1) == 0)
            continue;
        group.size++;
        group.fails = group.fails || split->heuristics[i] == WIRE_HEURISTICS_FAIL;
        group.score += split->heuristics[i] == WIRE_HEURISTICS_PASS   ? 2
                       : split->heuristics[i] == WIRE_HEURISTICS_FAIL ? 0
                                                                      : 1;
        group.lowest = split->ids[i] < group.lowest ? split->ids[i] : group.lowest;
        group.highest = split->ids[i] > group.highest ? split->ids[i] : group.highest;
    }
    return group;
}

static bool has_working_holder(const struct split *split)
{
    for (uint32_t i = 0; i < split->group_count; i++) {
        struct group group = look_at(split, i);

        if (group.held && group.size > 0 && !group.fails && !split->lacks_quorum && !split->disputed)
            return true;
    }
    return false;
}

enum step {
    STEP_RECOVERY,
    STEP_INCUMBENT,
    STEP_SCORE,
    STEP_SIZE,
    STEP_HELD,
    STEP_TIE,
    STEP_LOWEST,
    STEP_COUNT
};

static int64_t value(const struct split *split, const struct group *group, enum step step)
{
    switch (step) {
    case STEP_RECOVERY:
        return split->recovering && group->held;
    case STEP_INCUMBENT:
        return group->held && has_working_holder(split);
    case STEP_SCORE:
        return group->score;
    case STEP_SIZE:
        return group->size;
    case STEP_HELD:
        return split->keep_active_partition && group->held;
    case STEP_TIE:
        if (split->tie_breaker.mode == WIRE_TIE_BREAKER_NODE_ID)
            return group->named;
        return split->tie_breaker.mode == WIRE_TIE_BREAKER_LOWEST ? -(int64_t)group->lowest
                                                                  : (int64_t)group->highest;
    case STEP_LOWEST:
        return -(int64_t)group->lowest;
    case STEP_COUNT:
        break;
    }
    return 0;
}

static uint32_t expected(const struct split *split)
{
    uint32_t left = 0;

    for (uint32_t i = 0; i < split->group_count; i++) {
        uint32_t members = split_group(split, i);

        if ((members & split->reporting) != 0 &&
            (!split->disputed || 2 * split_bits(members) > split->node_count))
            left |= 1u << i;
    }
    for (int step = 0; step < STEP_COUNT && split_bits(left) > 1; step++) {
        int64_t best = INT64_MIN;
        uint32_t still = 0;

        for (uint32_t i = 0; i < split->group_count; i++) {
            struct group group = look_at(split, i);
            int64_t it = value(split, &group, (enum step)step);

            if ((left >> i & 1) == 0 || it < best)
                continue;
            still = it > best ? 0 : still;
            still |= 1u << i;
            best = it;
        }
        left = still;
    }
    for (uint32_t i = 0; i < split->group_count; i++)
        if ((left >> i & 1) != 0)
            return split_group(split, i);
    return 0;
}

/* ---- all splits ---- */

static void check(struct split *split)
{
    uint32_t winner = split_decide(split, &verdict);

    assert_int_equal(winner, expected(split));
    assert_true(winner != 0 || split->disputed); /* somebody always wins */
    /*
     * An lms verdict is always exclusive, since any other vote still in force could make its holder quorate.
     */
    assert_int_equal(verdict.rank, winner != 0 ? VERDICT_EXCLUSIVE : VERDICT_NONE);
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

TEST(winner_of_every_possible_split_matches_the_lms_rules)
{
    struct split split;

    for (uint32_t nodes = 1; nodes <= 4; nodes++) {
        split_init(&split, LMS, nodes);
        split_each(&split, check_heuristics);
    }
    for (uint32_t nodes = 5; nodes <= SPLIT_NODES_MAX; nodes++) {
        split_init(&split, LMS, nodes);
        split_each(&split, nodes == 5 ? check_histories : check_tie_breakers);
    }
}

TEST(two_node_lms_picks_the_same_winners_as_lms)
{
    struct split split;

    split_init(&split, TWO, 2);
    split_each(&split, check_heuristics);
    split_init(&split, TWO, 2);
    split.recovering = true;
    split_each(&split, check_heuristics);
}

TEST(winner_of_every_split_after_an_arbiter_restart_matches_the_lms_rules)
{
    struct split split;

    for (uint32_t nodes = 1; nodes <= 4; nodes++) {
        split_init(&split, LMS, nodes);
        split.recovering = true;
        split_each(&split, check_heuristics);
    }
}

TEST(holder_without_quorum_is_ranked_like_any_other_partition)
{
    struct split split;

    for (uint32_t nodes = 1; nodes <= 4; nodes++) {
        split_init(&split, LMS, nodes);
        split.lacks_quorum = true;
        split_each(&split, check_histories);
    }
}

/* Covers defect U15 of docs/spec/defects.md. */
TEST(only_a_strict_majority_wins_when_memberships_conflict)
{
    struct split split;

    for (uint32_t nodes = 1; nodes <= SPLIT_NODES_MAX; nodes++) {
        split_init(&split, LMS, nodes);
        split.disputed = true;
        split_each(&split, nodes <= 4 ? check_histories : check_tie_breakers);
    }
}

/* ---- the specification's tables ---- */

struct line {
    const char *split;
    enum wire_tie_breaker_mode mode;
    uint32_t node;
    uint32_t winner; /* the mask of the expected winners */
};

/*
 * Checks the winner of each line. keep_active_partition is on, because view_build() always sets it for lms.
 */
static void check_lines(enum wire_algorithm algorithm, const struct line *lines, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct split split;

        split_parse(&split, algorithm, lines[i].split);
        split.tie_breaker = (struct wire_tie_breaker){lines[i].mode, lines[i].node};
        split.keep_active_partition = true;
        if (split_decide(&split, &verdict) != lines[i].winner)
            fail_msg("line %zu, %s: %s", i, lines[i].split, verdict.reason);
    }
}

TEST(partitions_are_ranked_by_score_then_size_then_tie_breaker)
{
    static const struct line lines[] = {
        {"U", WIRE_TIE_BREAKER_LOWEST, 0, 1}, /* one group: ACK everyone */
        {"FFF", WIRE_TIE_BREAKER_NODE_ID, 99, 7},    {"DDU", WIRE_TIE_BREAKER_LOWEST, 0, 7},
        {"*U|U", WIRE_TIE_BREAKER_HIGHEST, 0, 1},    /* the holder beats an equal rival */
        {"*U|PP", WIRE_TIE_BREAKER_HIGHEST, 0, 1},   /* and a stronger one */
        {"*PF|UUU", WIRE_TIE_BREAKER_LOWEST, 0, 28}, /* unless one of its heuristics fails */
        {"*P|*PPF", WIRE_TIE_BREAKER_LOWEST, 0, 14}, /* the holder's own parts are ranked by score */
        {"U|UU", WIRE_TIE_BREAKER_LOWEST, 0, 6},     /* the highest score wins */
        {"P|FF", WIRE_TIE_BREAKER_HIGHEST, 0, 1},    {"P|UU", WIRE_TIE_BREAKER_LOWEST, 0, 6}, /* then size */
        {"UU|UU", WIRE_TIE_BREAKER_LOWEST, 0, 3}, /* then the tie-breaker */
        {"UU|UU", WIRE_TIE_BREAKER_HIGHEST, 0, 12},
    };

    check_lines(LMS, lines, ARRAY_COUNT(lines));
}

/* Tries all pairs of heuristics with all tie-breakers. Pass beats undefined, which beats fail. */
TEST(two_node_split_is_decided_by_heuristics_then_tie_breaker)
{
    static const char order[] = "FUP";

    for (int a = 0; a < 3; a++)
        for (int b = 0; b < 3; b++) {
            char text[] = {order[a], '|', order[b], '\0'};
            uint32_t better = a > b ? 1 : 2;
            struct line lines[] = {
                {text, WIRE_TIE_BREAKER_LOWEST, 0, a == b ? 1 : better},
                {text, WIRE_TIE_BREAKER_HIGHEST, 0, a == b ? 2 : better},
                {text, WIRE_TIE_BREAKER_NODE_ID, 1, a == b ? 1 : better},
                {text, WIRE_TIE_BREAKER_NODE_ID, 2, a == b ? 2 : better},
            };

            check_lines(TWO, lines, 4);
        }
}

/* Upstream's arbiter silently refuses both nodes in this case (defect U23). */
TEST(unknown_tie_breaker_node_falls_back_to_the_lowest_id)
{
    static const struct line lines[] = {
        {"U|U", WIRE_TIE_BREAKER_NODE_ID, 9, 1},
        {"P|P", WIRE_TIE_BREAKER_NODE_ID, 9, 1},
        {"U|P", WIRE_TIE_BREAKER_NODE_ID, 9, 2},
    };

    check_lines(TWO, lines, ARRAY_COUNT(lines));
    check_lines(LMS, lines, ARRAY_COUNT(lines));
}

/* ---- defects of the upstream arbiter ---- */

/* Covers defect U9 of docs/spec/defects.md. */
TEST(whole_partition_of_the_tie_breaker_node_gets_the_vote)
{
    static const struct line lines[] = {
        {"UU|UU", WIRE_TIE_BREAKER_NODE_ID, 3, 12},
        {"UU|UU", WIRE_TIE_BREAKER_NODE_ID, 4, 12},
        {"UU|UU", WIRE_TIE_BREAKER_NODE_ID, 2, 3},
    };
    struct split split;

    check_lines(LMS, lines, ARRAY_COUNT(lines));
    split_parse(&split, LMS, "U|U");
    split.ids[0] = 0x80000000u;
    split.ids[1] = 0x80000001u;
    assert_int_equal(split_decide(&split, &verdict), 1);
    split.tie_breaker.mode = WIRE_TIE_BREAKER_HIGHEST;
    assert_int_equal(split_decide(&split, &verdict), 2);
}

/* Covers defect U10 of docs/spec/defects.md. */
TEST(tie_breaker_considers_only_the_tied_partitions)
{
    static const struct line lines[] = {
        /* The scores are 2, 2 and 0, so the size of the third group does not matter. */
        {"P|P|FFF", WIRE_TIE_BREAKER_LOWEST, 0, 1},   {"P|P|FFF", WIRE_TIE_BREAKER_HIGHEST, 0, 2},
        {"U|UU|UU", WIRE_TIE_BREAKER_LOWEST, 0, 6}, /* node 1's group is not in the tie */
        {"U|UU|UU", WIRE_TIE_BREAKER_HIGHEST, 0, 24}, {"U|UU|UU", WIRE_TIE_BREAKER_NODE_ID, 1, 6},
        {"U|UU|UU", WIRE_TIE_BREAKER_NODE_ID, 5, 24},
    };

    check_lines(LMS, lines, ARRAY_COUNT(lines));
}

/* Defect U14, with conflicting reports: three unknown IDs must not make one node of four a majority. */
TEST(only_configured_nodes_count_towards_a_majority)
{
    uint32_t padded[] = {1, 7, 8, 9};
    uint32_t real[] = {2, 3, 4, 7};
    uint32_t all[] = {1, 2, 3, 4};
    struct node_set config = {all, 4};
    struct view_partition partitions[2] = {{.members = {padded, 4},
                                            .reporting = 1,
                                            .pass = 1,
                                            .lowest_reporting = 1,
                                            .highest_reporting = 1,
                                            .disputed = true},
                                           {.members = {real, 4},
                                            .reporting = 1,
                                            .lowest_reporting = 2,
                                            .highest_reporting = 2,
                                            .disputed = true}};
    struct view view = {.algorithm = LMS,
                        .tie_breaker = {WIRE_TIE_BREAKER_LOWEST, 0},
                        .config = &config,
                        .partitions = partitions,
                        .partition_count = 2};

    algorithm_table[view.algorithm].decide(&view, &verdict);
    assert_int_equal(verdict.winner, 1);
}

/* ---- messages ---- */

TEST(reason_text_names_winners_losers_and_the_deciding_rule)
{
    static const struct {
        enum wire_algorithm algorithm;
        const char *split;
        bool disputed;
        const char *reason;
    } cases[] = {
        {LMS, "UU", false, "lms: one partition: nodes 1,2 get the vote"},
        {LMS, "U|UU", false,
         "lms: score 2 against 1 (reporting + heuristics pass - fail): nodes 2,3 get the vote, node 1 does "
         "not"},
        {LMS, "U|*U", false, "lms: keep active partition: node 2 gets the vote, node 1 does not"},
        {LMS, "U|UU|UU", false,
         "lms: tie-breaker lowest=2, compared with nodes 4,5: nodes 2,3 get the vote, nodes 1 | 4,5 do not"},
        {LMS, "UU|UU", true,
         "lms: nodes do not agree on the membership, no partition has more than half of them: nodes 1,2 | "
         "3,4 do not get the vote"},
        {TWO, "U|U", false, "2nodelms: tie-breaker lowest=1: node 1 gets the vote, node 2 does not"},
        {TWO, "UU", false, "2nodelms: one partition: nodes 1,2 get the vote"},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct split split;

        split_parse(&split, cases[i].algorithm, cases[i].split);
        split.disputed = cases[i].disputed;
        split.keep_active_partition = true;
        split_decide(&split, &verdict);
        assert_string_equal(verdict.reason, cases[i].reason);
    }
}

TEST(cause_names_a_rule_only_if_it_is_true_of_every_loser)
{
    static const struct {
        const char *split;
        enum wire_tie_breaker_mode mode;
        enum cause_rule rule;
    } cases[] = {
        {"U|U|U", WIRE_TIE_BREAKER_LOWEST, RULE_LOWEST_ID},
        {"U|U|U", WIRE_TIE_BREAKER_HIGHEST, RULE_HIGHEST_ID},
        {"U|UU|U", WIRE_TIE_BREAKER_LOWEST, RULE_SCORE},
        {"F|U|U", WIRE_TIE_BREAKER_LOWEST, RULE_SEVERAL},   /* node 1 is lower than the winner */
        {"UU|UU|U", WIRE_TIE_BREAKER_LOWEST, RULE_SEVERAL}, /* node 5 has lost by score */
        {"U|UU|*U", WIRE_TIE_BREAKER_HIGHEST, RULE_INCUMBENT},
        {"UU|*U|U", WIRE_TIE_BREAKER_LOWEST, RULE_INCUMBENT},
        {"UU|*U|*U", WIRE_TIE_BREAKER_LOWEST, RULE_SEVERAL}, /* node 4 had the vote too */
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct split split;

        split_parse(&split, LMS, cases[i].split);
        split.tie_breaker.mode = cases[i].mode;
        split.keep_active_partition = true;
        split_decide(&split, &verdict);
        if (cause_read(verdict.cause).rule != cases[i].rule)
            fail_msg("%s: %s", cases[i].split, verdict.cause);
    }
}

/* The tie-breaker of lms considers only the nodes that report. Here, each side has one that does not. */
TEST(cause_does_not_credit_the_winner_with_an_id_that_a_loser_has)
{
    struct split split;

    split_parse(&split, LMS, "DU|UD");
    split.ids[1] = 3;
    split.ids[2] = 2;
    assert_int_equal(split_decide(&split, &verdict), 12);
    assert_int_equal(cause_read(verdict.cause).rule, RULE_SEVERAL);
    split.tie_breaker.mode = WIRE_TIE_BREAKER_HIGHEST;
    assert_int_equal(split_decide(&split, &verdict), 3);
    assert_int_equal(cause_read(verdict.cause).rule, RULE_SEVERAL);
}
