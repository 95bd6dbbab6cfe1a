/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Computes and describes when a certificate expires, for status and for the daemons' daily warning. Pure.
 * Times are seconds since 1970 UTC.
 *
 * A certificate that is not valid yet is accepted, with a warning. The usual cause is a clock that is behind,
 * as on a board without a battery before NTP has answered, and that must not cost a cluster its quorum.
 */
#ifndef QUORATE_COMMON_BASE_EXPIRY_H
#define QUORATE_COMMON_BASE_EXPIRY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Warnings begin this many days before a certificate expires. */
#define EXPIRY_WARN_DAYS 30

enum expiry_state {
    EXPIRY_NOT_YET_VALID,
    EXPIRY_VALID,
    EXPIRY_SOON, /* valid, at most EXPIRY_WARN_DAYS days left: warn */
    EXPIRY_EXPIRED
};

/* The size of a buffer that holds any text from expiry_text(). */
#define EXPIRY_TEXT_SIZE 80

/* Returns whether a certificate with this many seconds left needs a warning. The number may be negative. */
bool expiry_needs_warning(int64_t left_s);

enum expiry_state expiry_check(int64_t not_before, int64_t not_after, int64_t now);

/*
 * Returns the whole days from `now` to not_after, rounded down. So it is -1 during the first day after
 * expiry.
 */
long long expiry_days_left(int64_t not_after, int64_t now);

/*
 * Describes the validity, with dates in UTC. Examples are "expires 2026-12-01 (9 days left)", "expired
 * 2026-11-20 (2 days ago)" and "not valid before 2026-12-24 (in 3 days)".
 */
void expiry_text(int64_t not_before, int64_t not_after, int64_t now, char *text, size_t size);

/* The size of the buffer for expiry_clock_warning(). */
#define EXPIRY_CLOCK_WARNING_SIZE 256

/*
 * Returns whether a certificate is not valid yet, and if so writes a warning that this machine's clock is
 * behind. `what` names the certificate, as in "the arbiter's certificate".
 */
bool expiry_clock_warning(const char *what, int64_t not_before, int64_t now,
                          char text[EXPIRY_CLOCK_WARNING_SIZE]);

#endif
