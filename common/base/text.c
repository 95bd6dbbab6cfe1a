/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* The room for the first attempt to format a text. Most texts fit, and need no second attempt. */
#define GUESS 128

void text_append(struct q_buf *buf, const char *format, ...)
{
    size_t room = GUESS;

    for (int i = 0; i < 2; i++) {
        uint8_t *into = q_buf_reserve(buf, room);
        va_list args;
        int length;

        if (into == NULL)
            return;
        va_start(args, format);
        length = vsnprintf((char *)into, room, format, args);
        va_end(args);
        if (length < 0) {
            buf->failed = true;
            return;
        }
        if ((size_t)length < room) {
            q_buf_commit(buf, (size_t)length);
            return;
        }
        room = (size_t)length + 1;
    }
}

struct duration_text text_duration(uint64_t seconds)
{
    static const char *const names[] = {"second", "minute", "hour", "day"};
    static const unsigned lengths_s[] = {1, 60, 3600, 86400};
    struct duration_text result;
    unsigned unit = 3, smaller, count, rest;
    int used;

    while (unit > 0 && seconds + lengths_s[unit - 1] / 2 < 2 * lengths_s[unit])
        unit--;
    smaller = unit > 0 && seconds < 7 * 86400 ? unit - 1 : unit; /* from a week on, show only days */
    seconds += lengths_s[smaller] / 2;
    count = (unsigned)(seconds / lengths_s[unit]);
    rest = (unsigned)(seconds % lengths_s[unit] / lengths_s[smaller]);
    used = snprintf(result.text, sizeof(result.text), "%u %s%s", count, names[unit], count == 1 ? "" : "s");
    if (rest > 0)
        snprintf(result.text + used, sizeof(result.text) - (size_t)used, " %u %s%s", rest, names[smaller],
                 rest == 1 ? "" : "s");
    return result;
}

/*
 * The Gregorian date is computed by hand, because gmtime_r consults the time zone database of the machine.
 * Counting years from March puts the leap day last, so that month lengths follow one formula.
 */
struct utc_text text_utc(int64_t seconds)
{
    int of_day_s = (int)((seconds % 86400 + 86400) % 86400);
    long long days = (seconds - of_day_s) / 86400 + 719468; /* since 0000-03-01 */
    long long era = (days >= 0 ? days : days - 146096) / 146097;
    long long day_of_era = days - era * 146097;
    long long year_of_era = (day_of_era - day_of_era / 1460 + day_of_era / 36524 - day_of_era / 146096) / 365;
    long long day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    int month_from_march = (int)((5 * day_of_year + 2) / 153);
    int day = (int)(day_of_year - (153 * month_from_march + 2) / 5 + 1);
    int month = month_from_march < 10 ? month_from_march + 3 : month_from_march - 9;
    struct utc_text utc;

    snprintf(utc.date, sizeof(utc.date), "%04lld-%02d-%02d", year_of_era + era * 400 + (month <= 2), month,
             day);
    snprintf(utc.minute, sizeof(utc.minute), "%s %02d:%02d", utc.date, of_day_s / 3600, of_day_s / 60 % 60);
    return utc;
}

bool text_starts_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

bool text_has_setting(const char *text, const char *key, const char *value)
{
    bool is_continued = false, has_key = false;

    while (*text != '\0') {
        const char *line = text + strspn(text, " \t");
        size_t length = strcspn(line, "\n");

        text = line + length;
        if (*text == '\n')
            text++;
        if (*line == '#' || *line == ';')
            continue;
        if (!is_continued)
            has_key = text_starts_with(line, key);
        if (has_key && memmem(line, length, value, strlen(value)) != NULL)
            return true;
        is_continued = length > 0 && line[length - 1] == '\\';
    }
    return false;
}

bool text_parse_number(const char *text, uint64_t minimum, uint64_t maximum, uint64_t *value)
{
    uint64_t number = 0;

    if (*text == '\0')
        return false;
    for (; *text != '\0'; text++) {
        if (*text < '0' || *text > '9')
            return false;
        if (__builtin_mul_overflow(number, 10, &number) ||
            __builtin_add_overflow(number, (uint64_t)(*text - '0'), &number))
            return false;
    }
    if (number < minimum || number > maximum)
        return false;
    *value = number;
    return true;
}

bool text_parse_choice(const char *text, const char *const *choices, int *value)
{
    for (int i = 0; choices[i] != NULL; i++) {
        if (strcasecmp(text, choices[i]) == 0) {
            *value = i;
            return true;
        }
    }
    return false;
}

bool text_parse_bool(const char *text, bool *value)
{
    static const char *const words[] = {"off", "on", "no", "yes", "0", "1", NULL};
    int index;

    if (!text_parse_choice(text, words, &index))
        return false;
    *value = index % 2 == 1;
    return true;
}
