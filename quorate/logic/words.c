/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/words.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/base/text.h"

#define COLUMNS 80
#define NAMES_MAX 6

void words_add(char *text, size_t size, const char *format, ...)
{
    size_t used = strlen(text);
    va_list args;

    va_start(args, format);
    vsnprintf(text + used, size - used, format, args);
    va_end(args);
}

uint32_t words_nodes(const struct core_facts *core, bool (*wanted)(const struct node_facts *), char *text,
                     size_t size)
{
    uint32_t count = 0, said = 0;

    text[0] = '\0';
    for (uint32_t i = 0; i < core->node_count; i++)
        count += wanted(&core->nodes[i]);
    for (uint32_t i = 0; i < core->node_count && said < count; i++) {
        if (!wanted(&core->nodes[i]))
            continue;
        if (said == NAMES_MAX && count > NAMES_MAX + 1) {
            words_add(text, size, " and %" PRIu32 " more", count - said);
            break;
        }
        words_add(text, size, "%s%s",
                  said == 0           ? ""
                  : said + 1 == count ? " and "
                                      : ", ",
                  core->nodes[i].name);
        said++;
    }
    return count;
}

const char *words_plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

/* Columns that a text takes: each character of UTF-8 is one. */
static size_t width(const char *text, size_t size)
{
    size_t columns = 0;

    for (size_t i = 0; i < size; i++)
        columns += ((unsigned char)text[i] & 0xc0) != 0x80;
    return columns;
}

void words_wrap(struct q_buf *out, const char *first, const char *text)
{
    size_t indent = width(first, strlen(first)), column = indent;

    text_append(out, "%s", first);
    while (text[0] != '\0') {
        size_t length = strcspn(text, " "), columns = width(text, length);

        if (column > indent && column + 1 + columns > COLUMNS) {
            text_append(out, "\n%*s", (int)indent, "");
            column = indent;
        } else if (column > indent) {
            text_append(out, " ");
            column++;
        }
        q_buf_append(out, text, length);
        column += columns;
        text += length + strspn(text + length, " ");
    }
    text_append(out, "\n");
}
