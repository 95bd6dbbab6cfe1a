/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/one_line.h"

#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/printable.h"
#include "common/base/text.h"

#define NON_BREAKING_SPACE 0xa0

/* All of Unicode's spaces, and the invisible characters that editors, chats and web pages add. */
static const struct {
    uint32_t first, last;
} odd_blanks[] = {
    {0x00a0, 0x00a0}, {0x00ad, 0x00ad}, {0x034f, 0x034f}, {0x061c, 0x061c}, {0x115f, 0x1160},
    {0x1680, 0x1680}, {0x180e, 0x180e}, {0x2000, 0x200f}, {0x2028, 0x202f}, {0x205f, 0x2064},
    {0x2066, 0x2069}, {0x2800, 0x2800}, {0x3000, 0x3000}, {0x3164, 0x3164}, {0xfe0e, 0xfe0f},
    {0xfeff, 0xfeff}, {0xffa0, 0xffa0},
};

static bool is_odd_blank(uint32_t code)
{
    for (size_t i = 0; i < ARRAY_COUNT(odd_blanks); i++) {
        if (code >= odd_blanks[i].first && code <= odd_blanks[i].last)
            return true;
    }
    return false;
}

struct odd_blank one_line_odd_blank(const char *text, size_t size)
{
    struct odd_blank odd = {0};

    if (size == 0 || (unsigned char)text[0] < 0x80)
        return odd;
    odd.size = printable_character(text, size, &odd.code);
    if (odd.size == 0 || !is_odd_blank(odd.code))
        return (struct odd_blank){0};
    if (odd.code == NON_BREAKING_SPACE)
        snprintf(odd.name, sizeof(odd.name), "a non-breaking space (U+00A0)");
    else if (odd.code == ONE_LINE_BOM_CODE)
        snprintf(odd.name, sizeof(odd.name), "a byte order mark (BOM, U+FEFF)");
    else
        snprintf(odd.name, sizeof(odd.name), "an invisible character (U+%04X)", (unsigned)odd.code);
    return odd;
}

struct odd_blank one_line_find_odd_blank(const char *text)
{
    struct odd_blank found = {0};

    for (size_t size = strlen(text); size > 0 && found.size == 0; size--)
        found = one_line_odd_blank(text++, size);
    return found;
}

size_t one_line_blank_size(const char *text, size_t size)
{
    struct odd_blank odd = one_line_odd_blank(text, size);

    if (odd.size > 0)
        return odd.size;
    return size > 0 && text[0] != '\0' && strchr(" \t\r\n\v\f", text[0]) != NULL ? 1 : 0;
}

char *one_line_trim(char *text)
{
    size_t size = strlen(text), kept = 0, end = 0;

    for (size_t at = 0; at < size;) {
        size_t blank = one_line_blank_size(text + at, size - at);
        size_t step = blank > 0 ? blank : 1;

        if (blank == 0 || kept > 0) {
            memmove(text + kept, text + at, step);
            kept += step;
        }
        if (blank == 0)
            end = kept;
        at += step;
    }
    text[end] = '\0';
    return text;
}

char *one_line_password(char *text)
{
    const char *start = text_starts_with(text, ONE_LINE_BOM) ? text + strlen(ONE_LINE_BOM) : text;
    size_t length = strcspn(start, "\r\n");

    memmove(text, start, length);
    text[length] = '\0';
    return text;
}
