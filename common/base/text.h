/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Formats text into the caller's buffer, for status output, and parses the values of options, configuration
 * keys and requests. Pure.
 */
#ifndef QUORATE_COMMON_BASE_TEXT_H
#define QUORATE_COMMON_BASE_TEXT_H

#include "common/base/buf.h"

/* Appends formatted text, without a terminator. If memory runs out, it sets buf->failed. */
void text_append(struct q_buf *buf, const char *format, ...) __attribute__((format(printf, 2, 3)));

struct duration_text {
    char text[40];
};

/* Formats a duration, rounded to two units at most: "90 seconds", "4 minutes 40 seconds", "2 days 1 hour". */
struct duration_text text_duration(uint64_t seconds);

struct utc_text {
    char date[48];   /* "2026-12-31" */
    char minute[80]; /* "2026-12-31 23:59" */
};

/* Formats a time as UTC. `seconds` count from 1970, and may be negative. */
struct utc_text text_utc(int64_t seconds);

bool text_starts_with(const char *text, const char *start);

/*
 * Returns whether a line of the text begins with `key`, after any blanks, and contains `value`. As in a
 * systemd unit, a backslash at its end continues a line, and lines that begin with # or ; are skipped.
 */
bool text_has_setting(const char *text, const char *key, const char *value);

/*
 * Parses a text of decimal digits. If it is invalid or out of range, returns false and leaves *value alone.
 */
bool text_parse_number(const char *text, uint64_t minimum, uint64_t maximum, uint64_t *value);

/* Parses on, yes or 1, and off, no or 0, ignoring case. Returns false for anything else. */
bool text_parse_bool(const char *text, bool *value);
/* Sets *value to the text's index in the NULL-terminated `choices`, ignoring case. False if not found. */
bool text_parse_choice(const char *text, const char *const *choices, int *value);

#endif
