/* SPDX-License-Identifier: BSD-3-Clause */
/* quorate notify: which changes become messages, and what URLs mean. */
#include "common/base/array.h"
#include "quorate/logic/facts/events.h"
#include "quorate/logic/notify/notice.h"
#include "quorate/logic/notify/target.h"
#include "tests/unit/support/unit.h"

static struct notice_tracker tracker;
static int64_t outage_ms;
static uint64_t standing; /* the warnings beside anything worse */

static int start(void **state)
{
    (void)state;
    tracker = (struct notice_tracker){0};
    outage_ms = 0;
    standing = 0;
    return 0;
}

/* Returns the number of messages. */
static unsigned stay(enum notice_level level, uint64_t digest, unsigned seconds)
{
    static struct history history;
    static struct findings findings;
    static struct facts facts;
    static uint64_t now_ms;
    struct notice_state state = {level, digest, outage_ms, level == NOTICE_WARNING ? digest : standing};
    struct notice notice;
    unsigned count = 0;

    facts.history = &history;
    while (seconds-- > 0) {
        if (!notice_is_due(&tracker, state, now_ms += 1000))
            continue;
        notice_tell(&tracker, &facts, &findings, &notice);
        count++;
    }
    return count;
}

static void a_slow_reboot_is_two_messages(void **state)
{
    (void)state;
    assert_int_equal(stay(NOTICE_OK, 0, 600), 0);
    assert_int_equal(stay(NOTICE_WARNING, 1, 90), 0);
    assert_int_equal(stay(NOTICE_DEGRADED, 2, 3), 0);
    assert_int_equal(stay(NOTICE_DEGRADED, 3, 600), 1);
    assert_int_equal(stay(NOTICE_DOWN, 4, 2), 0);
    assert_int_equal(stay(NOTICE_WARNING, 1, 90), 0);
    assert_int_equal(stay(NOTICE_OK, 0, 600), 1);
}

static void an_old_warning_does_not_delay_the_all_clear(void **state)
{
    (void)state;
    standing = 1;
    assert_int_equal(stay(NOTICE_DEGRADED, 2, 60), 1);
    assert_int_equal(stay(NOTICE_WARNING, 3, 30), 0); /* the node is still booting */
    assert_int_equal(stay(NOTICE_WARNING, 1, 10), 1);
    assert_int_equal(stay(NOTICE_WARNING, 1, 600), 0);
}

static void a_restless_state_is_reported_too(void **state)
{
    unsigned count = 0;

    (void)state;
    for (unsigned i = 1; i <= 20; i++)
        count += stay(NOTICE_DOWN, i, 1);
    assert_int_equal(count, 1);
    assert_int_equal(stay(NOTICE_WARNING, 1, 10), 1);
    assert_int_equal(stay(NOTICE_WARNING, 2, 100), 0);
    assert_int_equal(stay(NOTICE_WARNING, 3, 30), 1);
}

static void an_outage_is_reported_even_if_it_is_over(void **state)
{
    (void)state;
    outage_ms = 5;
    assert_int_equal(stay(NOTICE_OK, 0, 600), 1);
    outage_ms = 0; /* it has left the history */
    assert_int_equal(stay(NOTICE_OK, 0, 600), 0);
}

static void brief_spells_of_a_problem_add_up(void **state)
{
    unsigned count = 0;

    (void)state;
    for (unsigned i = 0; i < 10; i++)
        count += stay(NOTICE_DEGRADED, 1, 5) + stay(NOTICE_OK, 0, 600);
    assert_int_equal(count, 0);
    for (unsigned i = 0; i < 100; i++)
        count += stay(NOTICE_DEGRADED, 1, 5) + stay(NOTICE_OK, 0, 5);
    assert_int_equal(count, 1);
    assert_int_equal(stay(NOTICE_OK, 0, 10), 1);
}

static void flapping_does_not_flood(void **state)
{
    unsigned count = 0;

    (void)state;
    for (unsigned i = 0; i < 90; i++)
        count += stay(NOTICE_OK, 0, 20) + stay(NOTICE_DEGRADED, 1, 20);
    assert_int_equal(count, 5);
    assert_int_equal(stay(NOTICE_DEGRADED, 2, 10), 1);
    assert_int_equal(stay(NOTICE_DOWN, 3, 10), 1);
    for (count = 0; outage_ms < 90; outage_ms++)
        count += stay(NOTICE_DOWN, 3, 20) + stay(NOTICE_OK, 0, 20);
    assert_int_equal(count, 0);
    assert_int_equal(stay(NOTICE_OK, 0, 600), 1);
    assert_int_equal(stay(NOTICE_DEGRADED, 1, 10) + stay(NOTICE_OK, 0, 10), 2);
}

static void labels_have_no_secrets(void **state)
{
    static const char *const good[][2] = {{"https://ntfy.sh/secret", "ntfy at ntfy.sh"},
                                          {"ntfy+http://me:se@cret@[::1]:80/secret", "ntfy at [::1]"},
                                          {"https://example.org?secret@secret", "the webhook at example.org"},
                                          {"https://secret.m.example.net", "the webhook at *.example.net"},
                                          {"http://192.0.2.1:80/secret", "the webhook at 192.0.2.1"},
                                          {"https://me:sec/ret@example.org/", "the webhook at me"},
                                          {"mailto:root", "root by mail"}};
    static const char *const bad[] = {"",          "ntfy.sh/x", "https://ntfy.sh/", "https:///x",
                                      "file:///x", "mailto:",   "mailto:a\nBcc:b",  "mailto://a:b@c"};
    struct target target;

    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(good); i++) {
        assert_true(target_parse(good[i][0], &target));
        assert_string_equal(target.label, good[i][1]);
    }
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++)
        assert_false(target_parse(bad[i], &target));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_slow_reboot_is_two_messages, start),
        cmocka_unit_test_setup(an_old_warning_does_not_delay_the_all_clear, start),
        cmocka_unit_test_setup(a_restless_state_is_reported_too, start),
        cmocka_unit_test_setup(an_outage_is_reported_even_if_it_is_over, start),
        cmocka_unit_test_setup(brief_spells_of_a_problem_add_up, start),
        cmocka_unit_test_setup(flapping_does_not_flood, start),
        cmocka_unit_test(labels_have_no_secrets),
    };

    cmocka_set_message_output(CM_OUTPUT_TAP);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
