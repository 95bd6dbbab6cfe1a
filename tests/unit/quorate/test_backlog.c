/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests when and in which order `quorate notify` retries its messages. Each message is named by a letter. */
#include <string.h>

#include "quorate/logic/notify/backlog.h"
#include "tests/unit/support/unit.h"

static struct backlog backlog;
static struct backlog_removals removed;
static uint64_t now_ms;
static char given_up[BACKLOG_MAX];

static void note_given_up(void)
{
    for (size_t i = 0; i < removed.count; i++) {
        if (!removed.list[i].has_arrived)
            SAY(given_up, "%c", (char)removed.list[i].number);
    }
}

static void record(enum attempt result, uint64_t at_ms)
{
    backlog_record(&backlog, result, at_ms, &removed);
    note_given_up();
}

static void add(char letter)
{
    backlog_add(&backlog, (uint64_t)letter, &(struct notice){0}, 0, now_ms, &removed);
    note_given_up();
}

/* Starts a test at time 0, with message A in the backlog. */
static int start(void **state)
{
    (void)state;
    memset(&backlog, 0, sizeof(backlog));
    now_ms = 0;
    given_up[0] = '\0';
    add('A');
    return 0;
}

FIXTURE(start, NULL);

/*
 * Runs until second `end_s` and ends every delivery attempt with `result`. Returns the message and the second
 * of each attempt, as in "A0 A5 B5".
 */
static const char *run_until(uint64_t end_s, enum attempt result)
{
    static char tried[4096];

    tried[0] = '\0';
    while (backlog.count > 0 && backlog.due_ms <= end_s * 1000) {
        now_ms = backlog.due_ms;
        SAY(tried, "%s%c%u", tried[0] != '\0' ? " " : "", (char)backlog.messages[backlog.next].number,
            (unsigned)(now_ms / 1000));
        record(result, now_ms);
    }
    now_ms = end_s * 1000;
    return tried;
}

static void answer(char letter, enum attempt result)
{
    assert_int_equal(backlog.due_ms, now_ms);
    assert_int_equal(backlog.messages[backlog.next].number, letter);
    record(result, now_ms);
}

TEST(unsent_message_is_retried_at_least_once_a_minute)
{
    assert_string_equal(run_until(200, ATTEMPT_UNSENT), "A0 A1 A3 A7 A15 A31 A63 A123 A183");
}

TEST(refused_or_failed_message_is_retried_with_growing_backoff)
{
    for (enum attempt result = ATTEMPT_REFUSED; result <= ATTEMPT_FAILED; result++) {
        start(state);
        assert_string_equal(run_until(4 * 3600, result),
                            "A0 A5 A60 A360 A1260 A2160 A3060 A3960 A4860 A5760 A6660 A10260 A13860");
    }
}

TEST(any_mix_of_failures_is_reported_within_seven_seconds)
{
    for (unsigned mix = 0; mix < 16; mix++) {
        start(state);
        for (unsigned i = 0; backlog.due_ms <= 7000; i++) {
            record((mix >> i) & 1 ? ATTEMPT_FAILED : ATTEMPT_UNSENT, backlog.due_ms);
            assert_false(i == 0 && backlog.is_failing);
        }
        assert_true(backlog.is_failing);
        run_until(3600, ATTEMPT_ARRIVED);
        assert_false(backlog.is_failing);
    }
}

TEST(new_message_is_tried_at_once_and_last_in_each_retry_round)
{
    run_until(100, ATTEMPT_REFUSED);
    add('B');
    assert_string_equal(run_until(1400, ATTEMPT_REFUSED), "A100 B100 B105 B160 B460 A1360 B1360");
    assert_string_equal(run_until(9000, ATTEMPT_ARRIVED), "A2260 B2260");
}

TEST(after_a_timeout_the_newest_message_is_tried_next)
{
    add('B');
    add('C');
    assert_string_equal(run_until(0, ATTEMPT_FAILED), "A0 C0");
    assert_string_equal(run_until(9000, ATTEMPT_ARRIVED), "A5 B5 C5");
}

TEST(message_delivered_out_of_order_is_resent_after_the_older_one)
{
    run_until(400, ATTEMPT_FAILED);
    add('B');
    assert_string_equal(run_until(9000, ATTEMPT_ARRIVED), "B400 A400 B400");
}

TEST(alarm_follows_at_once_even_if_the_newest_message_needed_many_attempts)
{
    run_until(100, ATTEMPT_FAILED);
    add('B');
    run_until(400, ATTEMPT_FAILED);
    assert_string_equal(run_until(9000, ATTEMPT_ARRIVED), "B460 A460 B460");
}

TEST(attempts_are_given_back_only_once)
{
    run_until(400, ATTEMPT_FAILED);
    add('B');
    answer('B', ATTEMPT_ARRIVED);
    assert_string_equal(run_until(1600, ATTEMPT_REFUSED), "A400 B400 A405 B405 A460 B460 A760 B760");
}

TEST(refused_message_is_dropped_once_a_newer_one_is_delivered)
{
    add('B');
    answer('A', ATTEMPT_REFUSED);
    assert_string_equal(run_until(9000, ATTEMPT_ARRIVED), "B0");
    assert_string_equal(given_up, "A");
}

TEST(failing_message_is_dropped_after_two_newer_deliveries)
{
    add('B');
    answer('A', ATTEMPT_FAILED);
    answer('B', ATTEMPT_ARRIVED);
    answer('A', ATTEMPT_FAILED);
    assert_string_equal(run_until(9000, ATTEMPT_ARRIVED), "B0");
    assert_string_equal(given_up, "A");
}

TEST(only_the_newest_message_is_kept_after_a_day_of_failures)
{
    for (enum attempt result = ATTEMPT_UNSENT; result <= ATTEMPT_FAILED; result++) {
        start(state);
        add('B');
        add('C');
        run_until(3599, result);
        assert_string_equal(given_up, "");
        run_until(86400, result);
        assert_string_equal(given_up, "AB");
        assert_int_equal(backlog.count, 1);
    }
}

TEST(full_backlog_drops_its_oldest_message)
{
    for (int i = 0; i < BACKLOG_MAX; i++)
        add('B');
    assert_string_equal(given_up, "A");
}

TEST(rate_limited_target_gets_all_messages_as_fast_as_it_allows)
{
    unsigned allowed = 5;

    for (char letter = 'B'; letter <= 'P'; letter++)
        add(letter);
    for (char letter = 'A'; letter <= 'P'; letter++) {
        if (allowed-- == 0) {
            answer(letter, ATTEMPT_UNSENT);
            backlog_hold(&backlog, 2, now_ms);
            now_ms = backlog.due_ms;
            allowed = 4;
        }
        answer(letter, ATTEMPT_ARRIVED);
    }
    assert_int_equal(backlog.count, 0);
    assert_int_equal(now_ms, 6000);
    assert_false(backlog.is_failing);
}

TEST(new_message_waits_for_retry_after_which_has_a_cap)
{
    answer('A', ATTEMPT_UNSENT);
    backlog_hold(&backlog, UINT64_MAX, now_ms);
    assert_true(backlog.is_failing);
    add('B');
    assert_string_equal(run_until(3600, ATTEMPT_ARRIVED), "A300 B300");
}
