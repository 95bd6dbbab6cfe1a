/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/facts/words.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/base/text.h"

#define NAMES_MAX 6
/* Longer lines are hard to read, and shorter ones have no room for a word. */
#define COLUMNS_MIN 20
#define COLUMNS_MAX 120

static size_t line_columns = 80;

void words_set_columns(unsigned columns)
{
    line_columns = columns < COLUMNS_MIN ? COLUMNS_MIN : columns > COLUMNS_MAX ? COLUMNS_MAX : columns;
}

void words_add(char *text, size_t size, const char *format, ...)
{
    size_t used = strlen(text);
    va_list args;

    va_start(args, format);
    vsnprintf(text + used, size - used, format, args);
    va_end(args);
}

uint32_t words_chosen(const struct core_facts *core, const bool *chosen, const char *conjunction, char *text,
                      size_t size)
{
    uint32_t count = 0, said = 0;

    text[0] = '\0';
    for (uint32_t i = 0; i < core->node_count; i++)
        count += chosen[i];
    for (uint32_t i = 0; i < core->node_count && said < count; i++) {
        if (!chosen[i])
            continue;
        if (said == NAMES_MAX && count > NAMES_MAX + 1) {
            words_add(text, size, " %s %" PRIu32 " more", conjunction, count - said);
            break;
        }
        if (said > 0 && said + 1 == count)
            words_add(text, size, " %s ", conjunction);
        else if (said > 0)
            words_add(text, size, ", ");
        words_add(text, size, "%s", core->nodes[i].name);
        said++;
    }
    return count;
}

uint32_t words_nodes(const struct core_facts *core, bool (*wanted)(const struct node_facts *), char *text,
                     size_t size)
{
    bool chosen[FACTS_NODES_MAX] = {0};

    for (uint32_t i = 0; i < core->node_count; i++)
        chosen[i] = wanted(&core->nodes[i]);
    return words_chosen(core, chosen, "and", text, size);
}

void words_add_unsaid(char *text, size_t size, const char *sentences, const char *said)
{
    while (*sentences != '\0') {
        const char *stop = strstr(sentences, ". ");
        size_t length = stop != NULL ? (size_t)(stop + 1 - sentences) : strlen(sentences);
        char sentence[2 * FACTS_WHY_SIZE];

        snprintf(sentence, sizeof(sentence), "%.*s", (int)length, sentences);
        if (strstr(said, sentence) == NULL && strstr(text, sentence) == NULL)
            words_add(text, size, "%s%s", text[0] != '\0' ? " " : "", sentence);
        sentences += length + strspn(sentences + length, " ");
    }
}

void words_add_time_left(char *text, size_t size, uint32_t seconds)
{
    if (seconds >= 60)
        words_add(text, size, "%" PRIu32 " min ", seconds / 60);
    words_add(text, size, "%" PRIu32 " s", seconds % 60);
}

void words_add_votes(char *text, size_t size, const struct core_facts *core)
{
    words_add(text, size, "This node counts %" PRIu32 " of %" PRIu32 " votes, and needs %" PRIu32 ".",
              core->total_votes, facts_all_votes(core), core->quorum);
}

void words_add_wait(char *text, size_t size, uint32_t seconds)
{
    if (seconds == WIRE_FOREVER_S) {
        words_add(text, size, " The wait does not end by itself.");
        return;
    }
    words_add(text, size, " The wait ends in ");
    words_add_time_left(text, size, seconds);
    words_add(text, size, ".");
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
    size_t column = width(first, strlen(first));
    size_t indent = column <= line_columns * 2 / 3 ? column : 4;
    bool is_start = true;

    text_append(out, "%s", first);
    while (text[0] != '\0') {
        size_t length = strcspn(text, " \n"), columns = width(text, length);

        if (column > indent && column + !is_start + columns > line_columns) {
            text_append(out, "\n%*s", (int)indent, "");
            column = indent;
        } else if (!is_start) {
            text_append(out, " ");
            column++;
        }
        q_buf_append(out, text, length);
        column = text[length] == '\n' ? line_columns : column + columns;
        is_start = false;
        text += length + strspn(text + length, " \n");
    }
    text_append(out, "\n");
}
