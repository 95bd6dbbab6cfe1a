/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/env_file.h"

#include <string.h>

#include "common/base/text.h"

/* Copies a value, and returns where it ends. Inside quotes or after a backslash, it may span lines. */
static const char *read_value(const char *at, char *value, size_t size)
{
    size_t length = 0;
    char quote = '\0';

    at += strspn(at, " \t");
    if (*at == '"' || *at == '\'')
        quote = *at++;
    for (; *at != '\0' && (*at != '\n' || quote != '\0'); at++) {
        if (at[0] == '\\' && at[1] == '\n')
            at++;
        else if (*at == quote)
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
        text += strspn(text, " \t\n");
        if (!text_starts_with(text, name))
            continue;
        text += strlen(name);
        text += strspn(text, " \t");
        if (*text == '=')
            text = read_value(text + 1, value, size);
    }
}
