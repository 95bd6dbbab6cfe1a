/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/expiry.h"

#include <stdio.h>

#include "common/base/text.h"

#define SECONDS_PER_DAY 86400

bool expiry_needs_warning(int64_t left_s)
{
    return left_s <= (int64_t)EXPIRY_WARN_DAYS * SECONDS_PER_DAY;
}

enum expiry_state expiry_check(int64_t not_before, int64_t not_after, int64_t now)
{
    if (now > not_after)
        return EXPIRY_EXPIRED;
    if (now < not_before)
        return EXPIRY_NOT_YET_VALID;
    return expiry_needs_warning(not_after - now) ? EXPIRY_SOON : EXPIRY_VALID;
}

static long long floor_days(long long seconds)
{
    long long days = seconds / SECONDS_PER_DAY;

    return seconds % SECONDS_PER_DAY < 0 ? days - 1 : days;
}

long long expiry_days_left(int64_t not_after, int64_t now)
{
    return floor_days((long long)not_after - (long long)now);
}

void expiry_text(int64_t not_before, int64_t not_after, int64_t now, char *text, size_t size)
{
    long long days;

    switch (expiry_check(not_before, not_after, now)) {
    case EXPIRY_EXPIRED:
        days = floor_days((long long)now - (long long)not_after);
        if (days == 0)
            snprintf(text, size, "expired %s (today)", text_utc(not_after).date);
        else
            snprintf(text, size, "expired %s (%lld day%s ago)", text_utc(not_after).date, days,
                     days == 1 ? "" : "s");
        return;
    case EXPIRY_NOT_YET_VALID:
        days = floor_days((long long)not_before - (long long)now);
        snprintf(text, size, "not valid before %s (in %lld day%s)", text_utc(not_before).date, days,
                 days == 1 ? "" : "s");
        return;
    case EXPIRY_VALID:
    case EXPIRY_SOON:
        days = expiry_days_left(not_after, now);
        snprintf(text, size, "expires %s (%lld day%s left)", text_utc(not_after).date, days,
                 days == 1 ? "" : "s");
        return;
    }
}

bool expiry_clock_warning(const char *what, int64_t not_before, int64_t now,
                          char text[EXPIRY_CLOCK_WARNING_SIZE])
{
    if (now >= not_before)
        return false;
    snprintf(text, EXPIRY_CLOCK_WARNING_SIZE,
             "This machine's clock is behind: it shows %.20s UTC, and %.80s is not valid before %.20s. It is "
             "accepted anyway. Set the clock, preferably with NTP.",
             text_utc(now).minute, what, text_utc(not_before).minute);
    return true;
}
