/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/conf_reader.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "common/base/one_line.h"

#define NOTHING CONF_EVENT_ERROR
#define UNCLOSED "the file ends inside a section"

void conf_reader_init(struct conf_reader *reader, const void *text, size_t size)
{
    *reader = (struct conf_reader){.next = text, .end = (const char *)text + size, .pending = NOTHING};
}

/* Reports a syntax error. `pending` is the event that the line was probably meant to be. */
static enum conf_event fail(struct conf_reader *reader, enum conf_event pending, const char *error,
                            const char *advice)
{
    reader->pending = pending;
    reader->error = error;
    reader->advice = advice;
    return CONF_EVENT_ERROR;
}

static enum conf_event enter(struct conf_reader *reader, enum conf_event event)
{
    if (event == CONF_EVENT_SECTION)
        reader->depth++;
    if (event == CONF_EVENT_END)
        reader->depth--;
    return event;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

/*
 * Copies `size` bytes to `to`, and trims blanks from both ends. The character `also` is trimmed from the end
 * too, unless it is NUL.
 */
static void copy_trimmed(char *to, const char *text, size_t size, char also)
{
    while (size > 0 && is_blank(text[0])) {
        text++;
        size--;
    }
    while (size > 0 && (is_blank(text[size - 1]) || (also != '\0' && text[size - 1] == also)))
        size--;
    memcpy(to, text, size);
    to[size] = '\0';
}

static enum conf_event read_section(struct conf_reader *reader, const char *line, const char *bracket)
{
    if (bracket == line) {
        reader->name[0] = '\0';
        return fail(reader, CONF_EVENT_SECTION, "this section has no name",
                    "write the section's name before the bracket");
    }
    copy_trimmed(reader->name, line, (size_t)(bracket - line), ':');
    if (reader->name[0] == '\0')
        strcpy(reader->name, ":"); /* upstream's parser does the same */
    if (bracket[1] != '\0')
        return fail(
            reader, strchr(bracket, '}') == NULL ? CONF_EVENT_SECTION : NOTHING, "text follows the '{'",
            "nothing may follow the bracket, not even a comment, and a value cannot contain a bracket");
    return enter(reader, CONF_EVENT_SECTION);
}

static enum conf_event read_key(struct conf_reader *reader, const char *line, const char *colon)
{
    copy_trimmed(reader->name, line, (size_t)(colon - line), '\0');
    if (reader->name[0] == '\0')
        strcpy(reader->name, ":");
    copy_trimmed(reader->value, colon + 1, strlen(colon + 1), '\0');
    return CONF_EVENT_KEY;
}

static enum conf_event read_end(struct conf_reader *reader, const char *line)
{
    if (strcmp(line, "}") != 0)
        return fail(reader, reader->depth > 0 ? CONF_EVENT_END : NOTHING,
                    "the '}' shares its line with other text", "put the bracket on a line of its own");
    if (reader->depth == 0)
        return fail(reader, NOTHING, "this '}' closes no section", "remove it, or a surplus one above it");
    return enter(reader, CONF_EVENT_END);
}

/* Reads the next line into `line`, trimmed. If the line is unusable, sets the error and returns false. */
static bool read_line(struct conf_reader *reader, char line[CONF_LINE_MAX + 1])
{
    const char *newline = memchr(reader->next, '\n', (size_t)(reader->end - reader->next));
    const char *stop = newline == NULL ? reader->end : newline;
    const char *start = reader->next;
    size_t size = (size_t)(stop - start);

    reader->next = newline == NULL ? reader->end : newline + 1;
    reader->line++;
    if (reader->line == 1 && newline == NULL && size > 1 && memchr(start, '\r', size - 1) != NULL) {
        fail(reader, NOTHING, "the lines end with a carriage return alone",
             "save the file with Unix line endings");
        return false;
    }
    if (size > CONF_LINE_MAX) {
        fail(reader, NOTHING, "this line exceeds 510 characters", "shorten it, even if it is a comment");
        return false;
    }
    if (memchr(start, '\0', size) != NULL) {
        fail(reader, NOTHING, "this line contains a NUL byte",
             "the file must be plain text, in UTF-8 and not UTF-16");
        return false;
    }
    while (size > 0 && (is_blank(start[size - 1]) || start[size - 1] == '\r'))
        size--;
    copy_trimmed(line, start, size, '\0');
    return true;
}

static enum conf_event read_end_of_text(struct conf_reader *reader)
{
    if (reader->depth == 0)
        return CONF_EVENT_END_OF_TEXT;
    if (reader->error == NULL || strcmp(reader->error, UNCLOSED) != 0)
        return fail(reader, NOTHING, UNCLOSED, "add the missing '}'");
    return enter(reader, CONF_EVENT_END);
}

/*
 * Turns the odd blanks in a line into spaces, except in a value or a comment, and trims the line. Returns the
 * first of them, if any.
 */
static struct odd_blank replace_odd_blanks(char line[CONF_LINE_MAX + 1])
{
    size_t size = strlen(line), end = strchr(line, '{') != NULL ? size : strcspn(line, ":");
    struct odd_blank first = {0};
    char copy[CONF_LINE_MAX + 1];

    memcpy(copy, line, size + 1);
    for (size_t i = 0; i < end && line[0] != '#'; i++) {
        struct odd_blank odd = one_line_odd_blank(copy + i, end - i);

        if (odd.size > 0)
            memset(copy + i, ' ', odd.size);
        if (first.size == 0)
            first = odd;
    }
    copy_trimmed(line, copy, size, '\0');
    return first;
}

/* Returns whether the line begins a section without keys. Upstream allows any name there. */
static bool begins_empty_section(const struct conf_reader *reader, const char *line)
{
    struct conf_reader ahead;
    const char *bracket = strchr(line, '{');
    char next[CONF_LINE_MAX + 1] = "";

    if (bracket == NULL || bracket[1] != '\0')
        return false;
    ahead = *reader;
    while (next[0] == '\0' || next[0] == '#') {
        if (ahead.next == ahead.end || !read_line(&ahead, next))
            return false;
    }
    return strcmp(next, "}") == 0;
}

/*
 * Reads the next line that is neither empty nor a comment, or leaves `line` empty at the end of the text. If
 * the line is unusable, sets the error and returns false.
 *
 * Upstream refuses a character that only looks like a blank, such as the byte order mark of some editors. So
 * that is an error here too. The next call reads the same line again, as if it had a space there.
 */
static bool read_statement(struct conf_reader *reader, char line[CONF_LINE_MAX + 1])
{
    for (line[0] = '\0'; reader->next != reader->end; line[0] = '\0') {
        const char *start = reader->next;
        bool is_again = reader->reads_again;
        struct odd_blank odd;

        reader->line -= is_again;
        reader->reads_again = false;
        if (!read_line(reader, line))
            return false;
        if (line[0] != '#' && begins_empty_section(reader, line))
            return true;
        odd = replace_odd_blanks(line);
        if (odd.size > 0 && !is_again) {
            reader->next = start;
            reader->reads_again = true;
            snprintf(reader->error_text, sizeof(reader->error_text), "this line contains %s", odd.name);
            fail(reader, NOTHING, reader->error_text,
                 odd.code == ONE_LINE_BOM_CODE ? "save the file as UTF-8 without a BOM"
                                               : "remove it, or replace it with an ordinary space");
            return false;
        }
        if (line[0] != '\0' && line[0] != '#')
            return true;
    }
    return true;
}

enum conf_event conf_reader_next(struct conf_reader *reader)
{
    char line[CONF_LINE_MAX + 1];
    const char *found;

    if (reader->pending != NOTHING) {
        enum conf_event event = reader->pending;
        reader->pending = NOTHING;
        return enter(reader, event);
    }
    if (!read_statement(reader, line))
        return CONF_EVENT_ERROR;
    if (line[0] == '\0')
        return read_end_of_text(reader);
    found = strchr(line, '{');
    if (found != NULL)
        return read_section(reader, line, found);
    found = strchr(line, ':');
    if (found != NULL)
        return read_key(reader, line, found);
    if (strchr(line, '}') != NULL)
        return read_end(reader, line);
    return fail(reader, NOTHING, "this line has neither a colon nor a bracket",
                "write \"key: value\", \"section {\" or \"}\"");
}
