/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/printable.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

/* Returns the length (1 to 4) of the UTF-8 sequence that begins with this byte, or 0 if none does. */
static size_t utf8_length(uint8_t first)
{
    if (first < 0x80)
        return 1;
    if (first < 0xc0 || first >= 0xf8)
        return 0;
    if (first < 0xe0)
        return 2;
    return first < 0xf0 ? 3 : 4;
}

size_t printable_character(const void *text, size_t byte_count, uint32_t *code_point)
{
    const uint8_t *bytes = text;
    /* The lowest allowed code point for each length. Lower ones are controls, or overlong encodings. */
    static const uint32_t lowest[] = {[1] = 0x20, [2] = 0xa0, [3] = 0x800, [4] = 0x10000};
    size_t length = utf8_length(bytes[0]);
    uint32_t code = bytes[0] & (0xffu >> length);

    if (length == 0 || length > byte_count)
        return 0;
    for (size_t i = 1; i < length; i++) {
        if ((bytes[i] & 0xc0) != 0x80)
            return 0;
        code = code << 6 | (bytes[i] & 0x3f);
    }
    if (code >= 0xd800 && code <= 0xdfff) /* surrogates */
        return 0;
    *code_point = code;
    return code >= lowest[length] && code != 0x7f && code <= 0x10ffff ? length : 0;
}

static size_t plain_length(const uint8_t *bytes, size_t byte_count)
{
    return printable_character(bytes, byte_count, &(uint32_t){0});
}

bool printable_is_plain(const void *bytes, size_t byte_count)
{
    const uint8_t *at = bytes;

    while (byte_count > 0) {
        size_t length = plain_length(at, byte_count);

        if (length == 0)
            return false;
        at += length;
        byte_count -= length;
    }
    return true;
}

void printable_disarm(void *bytes, size_t byte_count, bool lines)
{
    uint8_t *at = bytes, *end = at + byte_count;

    while (at < end) {
        size_t length = plain_length(at, (size_t)(end - at));

        if (length > 0) {
            at += length;
        } else {
            *at = lines && (*at == '\t' || *at == '\n') ? *at : '?';
            at++;
        }
    }
}

bool printable_text(const void *bytes, size_t byte_count, char *text, size_t size)
{
    const uint8_t *at = bytes;
    size_t used = 0;
    size_t cut = 0; /* the last position at which "..." still fits */

    assert(size > 0);
    while (byte_count > 0) {
        size_t length = plain_length(at, byte_count);
        char piece[5];
        size_t piece_size;

        if (length == 0) {
            piece_size = (size_t)snprintf(piece, sizeof(piece), "\\x%02x", at[0]);
            length = 1;
        } else if (at[0] == '\\') {
            piece[0] = '\\';
            piece[1] = '\\';
            piece_size = 2;
        } else {
            memcpy(piece, at, length);
            piece_size = length;
        }
        if (used + piece_size >= size) {
            size_t dots = size - 1 - cut < 3 ? size - 1 - cut : 3;

            memset(text + cut, '.', dots);
            text[cut + dots] = '\0';
            return false;
        }
        memcpy(text + used, piece, piece_size);
        used += piece_size;
        if (used + 3 < size)
            cut = used;
        at += length;
        byte_count -= length;
    }
    text[used] = '\0';
    return true;
}

char *printable_undouble(char *text)
{
    char *to = text;

    for (const char *from = text; *from != '\0'; from++) {
        if (from[0] == '\\' && from[1] == '\\')
            from++;
        *to++ = *from;
    }
    *to = '\0';
    return text;
}
