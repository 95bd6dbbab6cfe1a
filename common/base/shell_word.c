/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/shell_word.h"

#include <stddef.h>
#include <string.h>

/* A word under construction. `length` keeps growing when the text no longer fits. */
struct builder {
    struct shell_word word;
    size_t length;
};

static void add(struct builder *builder, const char *bytes, size_t count)
{
    if (builder->length + count < sizeof(builder->word.text))
        memcpy(builder->word.text + builder->length, bytes, count);
    builder->length += count;
}

static void add_text(struct builder *builder, const char *text)
{
    add(builder, text, strlen(text));
}

/* The quoting uses no backslash, because printable_text() would double it in most of the JSON. */
static void add_quoted(struct builder *builder, const char *text)
{
    if (shell_is_plain(text)) {
        add_text(builder, text);
        return;
    }
    add_text(builder, "'");
    for (; *text != '\0'; text++) {
        if (*text == '\'')
            add_text(builder, "'\"'\"'");
        else
            add(builder, text, 1);
    }
    add_text(builder, "'");
}

static struct shell_word finish(const struct builder *builder)
{
    return builder->length < sizeof(builder->word.text) ? builder->word : (struct shell_word){"NAME"};
}

bool shell_is_plain(const char *text)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.:/-";

    return text[0] != '\0' && text[0] != '-' && text[strspn(text, plain)] == '\0';
}

struct shell_word shell_word(const char *text)
{
    struct builder builder = {0};

    add_quoted(&builder, text);
    return finish(&builder);
}

struct shell_word shell_operand(const char *text)
{
    struct builder builder = {0};

    if (text[0] == '-')
        add_text(&builder, "-- ");
    add_quoted(&builder, text);
    return finish(&builder);
}

struct shell_word shell_operands(const char *first, const char *second)
{
    struct builder builder = {0};

    if (first[0] == '-' || second[0] == '-')
        add_text(&builder, "-- ");
    add_quoted(&builder, first);
    add_text(&builder, " ");
    add_quoted(&builder, second);
    return finish(&builder);
}
