/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the ranking of rival partitions. Two partitions never rank equal, the winner does not depend on the
 * order in which they are examined, and a criterion counts only if all earlier ones tie.
 */
#include <string.h>

#include "common/base/array.h"
#include "qnetd/logic/algorithms/reason.h"
#include "tests/unit/qnetd/split.h"
#include "tests/unit/support/unit.h"

static bool anybody(const struct view *view, const struct view_partition *partition)
{
    (void)view;
    (void)partition;
    return true;
}

static bool nobody(const struct view *view, const struct view_partition *partition)
{
    (void)view;
    (void)partition;
    return false;
}

static struct reason best_with_reason(const struct view *view)
{
    return reason_find(view, ranking_best(view, anybody), anybody);
}

static struct reason best_of(const char *text, enum wire_tie_breaker_mode mode, uint32_t node, bool keep)
{
    struct split split;
    struct split_view view;

    split_parse(&split, WIRE_ALGORITHM_LMS, text);
    split.tie_breaker = (struct wire_tie_breaker){mode, node};
    split.keep_active_partition = keep;
    split.lacks_quorum = !keep; /* otherwise a previous winner is preferred even without that option */
    split_to_view(&split, &view);
    return best_with_reason(&view.view);
}

TEST(each_criterion_applies_only_when_all_earlier_ones_tie)
{
    static const struct {
        const char *split;
        enum wire_tie_breaker_mode mode;
        uint32_t node;
        bool keep;
        int winner;
        enum ranking_criterion by;
    } cases[] = {
        {"U|PP", WIRE_TIE_BREAKER_LOWEST, 0, false, 1, RANKING_SCORE},
        {"*U|UU", WIRE_TIE_BREAKER_LOWEST, 0, true, 0, RANKING_INCUMBENT},
        {"*F|UU", WIRE_TIE_BREAKER_LOWEST, 0, true, 1, RANKING_SCORE},
        {"*UU|U", WIRE_TIE_BREAKER_LOWEST, 0, true, 0, RANKING_SCORE}, /* it would win anyway */
        {"P|UU", WIRE_TIE_BREAKER_LOWEST, 0, false, 1, RANKING_REPORTING},
        {"*P|*UU", WIRE_TIE_BREAKER_LOWEST, 0, true, 1, RANKING_REPORTING},
        {"U|*U", WIRE_TIE_BREAKER_LOWEST, 0, true, 1, RANKING_KEEP_ACTIVE},
        {"U|*U", WIRE_TIE_BREAKER_LOWEST, 0, false, 0, RANKING_TIE_BREAKER},
        /* If both partitions contain previous winners, the tie-breaker decides. */
        {"*U|*U", WIRE_TIE_BREAKER_HIGHEST, 0, true, 1, RANKING_TIE_BREAKER},
        {"U|U", WIRE_TIE_BREAKER_HIGHEST, 0, false, 1, RANKING_TIE_BREAKER},
        {"U|U", WIRE_TIE_BREAKER_NODE_ID, 2, false, 1, RANKING_TIE_BREAKER},
        {"U|U", WIRE_TIE_BREAKER_NODE_ID, 99, false, 0, RANKING_LOWEST_NODE},
        {"UU|DD", WIRE_TIE_BREAKER_HIGHEST, 0, false, 0,
         RANKING_NO_RIVAL}, /* a silent partition is not a rival */
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct reason result = best_of(cases[i].split, cases[i].mode, cases[i].node, cases[i].keep);

        assert_int_equal(result.winner, cases[i].winner);
        assert_int_equal(result.decided_by, cases[i].by);
    }
}

/*
 * Until all previous holders have reconnected, a partition with such a holder wins even against a better
 * score.
 */
TEST(previous_holder_outranks_a_better_score_after_an_arbiter_restart)
{
    struct split split;
    struct split_view view;

    split_parse(&split, WIRE_ALGORITHM_FFSPLIT, "PP|*FD");
    split.recovering = true;
    split_to_view(&split, &view);
    assert_int_equal(best_with_reason(&view.view).winner, 1);
    assert_int_equal(best_with_reason(&view.view).decided_by, RANKING_RECOVERY);
    view.view.recovering = false;
    assert_int_equal(best_with_reason(&view.view).winner, 0);
}

TEST(there_is_no_winner_if_no_partition_is_eligible)
{
    struct split split;
    struct split_view view;

    split_parse(&split, WIRE_ALGORITHM_FFSPLIT, "U|U|U");
    split_to_view(&split, &view);
    assert_int_equal(ranking_best(&view.view, nobody), VERDICT_NOBODY);
}

static void reverse(struct view_partition *partitions, size_t count)
{
    for (size_t i = 0; i < count / 2; i++) {
        struct view_partition other = partitions[i];

        partitions[i] = partitions[count - 1 - i];
        partitions[count - 1 - i] = other;
    }
}

static void check_any_order(struct split *split)
{
    struct split_view view;
    struct reason forward;
    struct reason backward;
    size_t count;

    split_to_view(split, &view);
    count = view.view.partition_count;
    forward = best_with_reason(&view.view);
    assert_true(forward.winner >= 0 && (size_t)forward.winner < count);
    assert_int_equal(forward.rival == VERDICT_NOBODY, count == 1);
    /* Some criterion always decides between two partitions. */
    assert_true(count == 1 || forward.decided_by < RANKING_NO_RIVAL);
    reverse(view.partitions, count);
    backward = best_with_reason(&view.view);
    assert_int_equal(backward.winner, (int)count - 1 - forward.winner);
    assert_int_equal(backward.decided_by, forward.decided_by);
}

static void check_tie_breakers(struct split *split)
{
    split_each_tie_breaker(split, check_any_order);
}

static void check_histories(struct split *split)
{
    split_each_history(split, check_tie_breakers);
}

static void check_heuristics(struct split *split)
{
    split_each_heuristics(split, check_histories);
}

/*
 * Covers defects U6 and U18 of docs/spec/defects.md: the upstream arbiter's answer depends on which client it
 * examines first.
 */
TEST(winner_is_independent_of_partition_order)
{
    static const enum wire_algorithm algorithms[] = {WIRE_ALGORITHM_FFSPLIT, WIRE_ALGORITHM_LMS};
    struct split split;

    for (size_t i = 0; i < 2; i++) {
        for (uint32_t nodes = 1; nodes <= 4; nodes++) {
            split_init(&split, algorithms[i], nodes);
            split_each(&split, check_heuristics);
        }
        for (uint32_t nodes = 5; nodes <= SPLIT_NODES_MAX; nodes++) {
            split_init(&split, algorithms[i], nodes);
            split_each(&split, check_tie_breakers);
        }
    }
}

TEST(reason_text_names_the_deciding_criterion)
{
    static const struct {
        const char *split;
        enum wire_algorithm algorithm;
        enum wire_tie_breaker_mode mode;
        uint32_t node;
        bool keep;
        const char *text;
    } cases[] = {
        {"PP|UU", WIRE_ALGORITHM_FFSPLIT, WIRE_TIE_BREAKER_LOWEST, 0, false,
         "score 4 against 2 (reporting + heuristics pass - fail)"},
        {"FF|FD", WIRE_ALGORITHM_FFSPLIT, WIRE_TIE_BREAKER_LOWEST, 0, false, "2 against 1 nodes reporting"},
        {"U|*U", WIRE_ALGORITHM_LMS, WIRE_TIE_BREAKER_LOWEST, 0, true, "keep active partition"},
        {"UU|*U", WIRE_ALGORITHM_LMS, WIRE_TIE_BREAKER_LOWEST, 0, true, "has the vote and works"},
        {"DU|DU", WIRE_ALGORITHM_FFSPLIT, WIRE_TIE_BREAKER_LOWEST, 0, false, "tie-breaker lowest=1"},
        {"DU|UD", WIRE_ALGORITHM_FFSPLIT, WIRE_TIE_BREAKER_HIGHEST, 0, false, "tie-breaker highest=4"},
        {"DU|DU", WIRE_ALGORITHM_LMS, WIRE_TIE_BREAKER_LOWEST, 0, false, "tie-breaker lowest=2"},
        {"DU|UD", WIRE_ALGORITHM_LMS, WIRE_TIE_BREAKER_HIGHEST, 0, false, "tie-breaker highest=3"},
        {"UU|UU", WIRE_ALGORITHM_FFSPLIT, WIRE_TIE_BREAKER_NODE_ID, 3, false, "tie-breaker node=3"},
        {"DU|UU", WIRE_ALGORITHM_LMS, WIRE_TIE_BREAKER_NODE_ID, 7, false,
         "score 2 against 1 (reporting + heuristics pass - fail)"},
        {"UU|UU", WIRE_ALGORITHM_FFSPLIT, WIRE_TIE_BREAKER_NODE_ID, 7, false,
         "tie-breaker node 7 is in neither, lowest reporting node=1"},
        {"UU|DD", WIRE_ALGORITHM_FFSPLIT, WIRE_TIE_BREAKER_LOWEST, 0, false, "no rival reports"},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct split split;
        struct split_view view;
        struct reason result;
        char text[VERDICT_REASON_SIZE];

        split_parse(&split, cases[i].algorithm, cases[i].split);
        split.tie_breaker = (struct wire_tie_breaker){cases[i].mode, cases[i].node};
        split.keep_active_partition = cases[i].keep;
        split_to_view(&split, &view);
        result = best_with_reason(&view.view);
        reason_text(&view.view, &result, text, sizeof(text));
        assert_string_equal(text, cases[i].text);
    }
}
