/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/one_line.h"

#include <string.h>

#include "common/base/array.h"
#include "common/base/text.h"

/* All of Unicode's spaces, and the invisible characters that editors, chats and web pages add. */
/* NOLINTBEGIN(misc-misleading-bidirectional): the marks are escaped, so they reorder nothing here. */
static const struct odd_blank odd_blanks[] = {
    {ONE_LINE_BOM, "a byte order mark (BOM, U+FEFF)"},
    {"\xc2\xa0", "a non-breaking space (U+00A0)"},
    {"\xc2\xad", "a soft hyphen (U+00AD)"},
    {"\xcd\x8f", "a grapheme joiner (U+034F)"},
    {"\xd8\x9c", "a direction mark (U+061C)"},
    {"\xe1\x85\x9f", "a Hangul filler (U+115F)"},
    {"\xe1\x85\xa0", "a Hangul filler (U+1160)"},
    {"\xe1\x9a\x80", "a space (U+1680)"},
    {"\xe1\xa0\x8e", "a vowel separator (U+180E)"},
    {"\xe2\x80\x80", "a space (U+2000)"},
    {"\xe2\x80\x81", "a space (U+2001)"},
    {"\xe2\x80\x82", "an en space (U+2002)"},
    {"\xe2\x80\x83", "an em space (U+2003)"},
    {"\xe2\x80\x84", "a space (U+2004)"},
    {"\xe2\x80\x85", "a space (U+2005)"},
    {"\xe2\x80\x86", "a space (U+2006)"},
    {"\xe2\x80\x87", "a non-breaking space (U+2007)"},
    {"\xe2\x80\x88", "a space (U+2008)"},
    {"\xe2\x80\x89", "a thin space (U+2009)"},
    {"\xe2\x80\x8a", "a hair space (U+200A)"},
    {"\xe2\x80\x8b", "a zero-width space (U+200B)"},
    {"\xe2\x80\x8c", "a zero-width non-joiner (U+200C)"},
    {"\xe2\x80\x8d", "a zero-width joiner (U+200D)"},
    {"\xe2\x80\x8e", "a left-to-right mark (U+200E)"},
    {"\xe2\x80\x8f", "a right-to-left mark (U+200F)"},
    {"\xe2\x80\xa8", "a line separator (U+2028)"},
    {"\xe2\x80\xa9", "a paragraph separator (U+2029)"},
    {"\xe2\x80\xaa", "a direction mark (U+202A)"},
    {"\xe2\x80\xab", "a direction mark (U+202B)"},
    {"\xe2\x80\xac", "a direction mark (U+202C)"},
    {"\xe2\x80\xad", "a direction mark (U+202D)"},
    {"\xe2\x80\xae", "a direction mark (U+202E)"},
    {"\xe2\x80\xaf", "a non-breaking space (U+202F)"},
    {"\xe2\x81\x9f", "a space (U+205F)"},
    {"\xe2\x81\xa0", "a word joiner (U+2060)"},
    {"\xe2\x81\xa1", "an invisible operator (U+2061)"},
    {"\xe2\x81\xa2", "an invisible operator (U+2062)"},
    {"\xe2\x81\xa3", "an invisible operator (U+2063)"},
    {"\xe2\x81\xa4", "an invisible operator (U+2064)"},
    {"\xe2\x81\xa6", "a direction mark (U+2066)"},
    {"\xe2\x81\xa7", "a direction mark (U+2067)"},
    {"\xe2\x81\xa8", "a direction mark (U+2068)"},
    {"\xe2\x81\xa9", "a direction mark (U+2069)"},
    {"\xe2\xa0\x80", "a Braille blank (U+2800)"},
    {"\xe3\x80\x80", "an ideographic space (U+3000)"},
    {"\xe3\x85\xa4", "a Hangul filler (U+3164)"},
    {"\xef\xb8\x8e", "a variation selector (U+FE0E)"},
    {"\xef\xb8\x8f", "a variation selector (U+FE0F)"},
    {"\xef\xbe\xa0", "a Hangul filler (U+FFA0)"},
};
/* NOLINTEND(misc-misleading-bidirectional) */

const struct odd_blank *one_line_odd_blank(const char *text, size_t size)
{
    if (size == 0 || (unsigned char)text[0] < 0x80)
        return NULL;
    for (size_t i = 0; i < ARRAY_COUNT(odd_blanks); i++) {
        size_t length = strlen(odd_blanks[i].bytes);

        if (length <= size && memcmp(text, odd_blanks[i].bytes, length) == 0)
            return &odd_blanks[i];
    }
    return NULL;
}

const struct odd_blank *one_line_find_odd_blank(const char *text)
{
    const struct odd_blank *found = NULL;

    for (size_t size = strlen(text); size > 0 && found == NULL; size--)
        found = one_line_odd_blank(text++, size);
    return found;
}

size_t one_line_blank_size(const char *text, size_t size)
{
    const struct odd_blank *odd = one_line_odd_blank(text, size);

    if (odd != NULL)
        return strlen(odd->bytes);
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
