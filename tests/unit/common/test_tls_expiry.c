/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/expiry.h"
#include "tests/unit/support/unit.h"

#define DAY ((int64_t)86400)
#define NOON_2026_11_22 ((int64_t)1795348800) /* a Sunday, 12:00 UTC */

TEST(warning_begins_thirty_days_before_expiry)
{
    int64_t now = NOON_2026_11_22;

    assert_int_equal(expiry_check(0, now + 30 * DAY + 1, now), EXPIRY_VALID);
    assert_int_equal(expiry_check(0, now + 30 * DAY, now), EXPIRY_SOON);
    assert_int_equal(expiry_check(0, now, now), EXPIRY_SOON);
    assert_int_equal(expiry_check(0, now - 1, now), EXPIRY_EXPIRED);
    assert_int_equal(expiry_check(now, now + DAY, now), EXPIRY_SOON);
    assert_int_equal(expiry_check(now + 1, now + DAY, now), EXPIRY_NOT_YET_VALID);
}

TEST(days_left_are_rounded_down)
{
    int64_t now = NOON_2026_11_22;

    assert_int_equal(expiry_days_left(now, now), 0);
    assert_int_equal(expiry_days_left(now + DAY - 1, now), 0);
    assert_int_equal(expiry_days_left(now + DAY, now), 1);
    assert_int_equal(expiry_days_left(now - 1, now), -1);
    assert_int_equal(expiry_days_left(now - DAY, now), -1);
    assert_int_equal(expiry_days_left(now - DAY - 1, now), -2);
}

static void expect(int64_t not_before, int64_t not_after, const char *expected)
{
    char text[EXPIRY_TEXT_SIZE];

    expiry_text(not_before, not_after, NOON_2026_11_22, text, sizeof(text));
    assert_string_equal(text, expected);
}

TEST(expiry_text_shows_the_date_and_the_number_of_days)
{
    int64_t now = NOON_2026_11_22;

    expect(0, now + 9 * DAY, "expires 2026-12-01 (9 days left)");
    expect(0, now + DAY + 5, "expires 2026-11-23 (1 day left)");
    expect(0, now + 5, "expires 2026-11-22 (0 days left)");
    expect(0, now - 5, "expired 2026-11-22 (today)");
    expect(0, now - DAY, "expired 2026-11-21 (1 day ago)");
    expect(0, now - 2 * DAY - 5, "expired 2026-11-20 (2 days ago)");
    expect(now + 32 * DAY, now + 99 * DAY, "not valid before 2026-12-24 (in 32 days)");
}

TEST(distant_dates_and_leap_days_are_formatted_correctly)
{
    /* Upstream's certificates are valid for 1200 months. */
    expect(0, (int64_t)4951022400, "expires 2126-11-22 (36524 days left)");
    expect(0, (int64_t)0, "expired 1970-01-01 (20779 days ago)");
    expect(0, (int64_t)-1, "expired 1969-12-31 (20779 days ago)");
    expect(0, (int64_t)1709164800, "expired 2024-02-29 (997 days ago)");
    expect(0, (int64_t)951782400, "expired 2000-02-29 (9763 days ago)");
    expect(0, (int64_t)4107542399, "expires 2100-02-28 (26761 days left)");
    expect(0, (int64_t)4107542400, "expires 2100-03-01 (26761 days left)");
}

TEST(expiry_text_is_truncated_to_the_buffer_size)
{
    char text[8];

    expiry_text(0, NOON_2026_11_22 + 9 * DAY, NOON_2026_11_22, text, sizeof(text));
    assert_string_equal(text, "expires");
}
