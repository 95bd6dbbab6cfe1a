/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the rate limiting of log lines per peer: a burst, then a trickle, and a count of the suppressed
 * lines.
 */
#include "common/base/log_budget.h"
#include "tests/unit/support/unit.h"

#define BURST 5
#define REFILL_MS 100

static unsigned take_many(struct log_budget *budget, unsigned tries, uint64_t now_ms)
{
    unsigned taken = 0;
    uint64_t left_out;

    for (unsigned i = 0; i < tries; i++)
        taken += log_budget_take(budget, BURST, REFILL_MS, now_ms, &left_out);
    return taken;
}

TEST(log_lines_are_rate_limited_after_a_burst)
{
    struct log_budget budget = {0};

    assert_int_equal(take_many(&budget, 100, 50000), BURST);
    assert_int_equal(take_many(&budget, 100, 50099), 0);
    assert_int_equal(take_many(&budget, 100, 50100), 1);
    assert_int_equal(take_many(&budget, 100, 50300), 2);
    assert_int_equal(take_many(&budget, 100, 90000), BURST);
}

TEST(count_of_suppressed_lines_is_reported_with_the_next_line)
{
    struct log_budget budget = {0};
    uint64_t left_out = 77;

    assert_true(log_budget_take(&budget, BURST, REFILL_MS, 1000, &left_out));
    assert_int_equal(left_out, 0);
    take_many(&budget, BURST - 1 + 9, 1000);
    assert_true(log_budget_take(&budget, BURST, REFILL_MS, 1100, &left_out));
    assert_int_equal(left_out, 9);
    assert_true(log_budget_take(&budget, BURST, REFILL_MS, 1200, &left_out));
    assert_int_equal(left_out, 0);
}

TEST(lines_at_the_allowed_rate_are_never_suppressed)
{
    struct log_budget budget = {0};

    for (uint64_t now_ms = 0; now_ms < 1000 * REFILL_MS; now_ms += REFILL_MS)
        assert_int_equal(take_many(&budget, 1, now_ms), 1);
}
