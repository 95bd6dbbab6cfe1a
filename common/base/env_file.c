/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/env_file.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/base/text.h"

/* Returns whether a backslash makes the next character plain. In double quotes it does so only for a few. */
static bool is_escape(const char *at, char quote)
{
    if (at[0] != '\\' || at[1] == '\0' || at[1] == '\n' || quote == '\'')
        return false;
    return quote == '\0' || strchr("\"\\`$", at[1]) != NULL;
}

/* Copies a value, and returns where it ends. Inside quotes or after a backslash, it may span lines. */
static const char *read_value(const char *at, char *value, size_t size)
{
    size_t length = 0;
    char quote = '\0';

    at += strspn(at, " \t");
    if (*at == '"' || *at == '\'')
        quote = *at++;
    for (; *at != '\0' && (*at != '\n' || quote != '\0'); at++) {
        bool is_plain = is_escape(at, quote);

        at += is_plain;
        if (!is_plain && at[0] == '\\' && at[1] == '\n')
            at++;
        else if (!is_plain && *at == quote)
            quote = '\0';
        else if (length < size - 1)
            value[length++] = (unsigned char)*at < ' ' ? ' ' : *at;
    }
    value[length] = '\0';
    return at;
}

void env_file_get(const char *text, const char *name, char *value, size_t size)
{
    for (; *text != '\0'; text += strcspn(text, "\n")) {
        text += strspn(text, " \t\r\n");
        if (!text_starts_with(text, name))
            continue;
        text += strlen(name);
        text += strspn(text, " \t");
        if (*text == '=')
            text = read_value(text + 1, value, size);
    }
}

/* Returns whether the `length` bytes before an equals sign end with `name`, but are not exactly that. */
static bool is_near_miss(const char *key, size_t length, const char *name)
{
    size_t name_length = strlen(name);
    const char *last;

    while (length > 0 && (key[length - 1] == ' ' || key[length - 1] == '\t'))
        length--;
    if (length < name_length)
        return false;
    last = key + length - name_length;
    if (strncasecmp(last, name, name_length) != 0)
        return false;
    if (last == key)
        return strncmp(key, name, name_length) != 0;
    return last[-1] != '_'; /* OLD_NAME is another variable */
}

bool env_file_find_skipped(const char *text, const char *name, char *line, size_t size)
{
    for (; *text != '\0'; text += strcspn(text, "\n")) {
        const char *start = text + strspn(text, " \t\r\n");
        size_t key_length = strcspn(start, "=#;\n");

        text = start + key_length;
        if (*text != '=')
            continue;
        text = read_value(text + 1, line, size);
        if (line[strspn(line, " ")] != '\0' && is_near_miss(start, key_length, name)) {
            snprintf(line, size, "%.*s", (int)strcspn(start, "\r\n"), start);
            return true;
        }
    }
    return false;
}
