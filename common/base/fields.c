/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/base/fields.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void append(char line[FIELDS_SIZE], const char *separator, const char *text)
{
    size_t used = strlen(line);

    if ((size_t)snprintf(line + used, FIELDS_SIZE - used, "%s%s", separator, text) >= FIELDS_SIZE - used)
        line[used] = '\0';
}

void fields_add(char line[FIELDS_SIZE], const char *format, ...)
{
    char text[FIELDS_SIZE + 1];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    append(line, line[0] != '\0' && text[0] != '\0' ? " " : "", text);
}

struct fields fields_of(const char *format, ...)
{
    struct fields fields;
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(fields.line, sizeof(fields.line), format, arguments);
    va_end(arguments);
    return fields;
}

void fields_add_id(char line[FIELDS_SIZE], const char *key, uint32_t id)
{
    char number[16];

    snprintf(number, sizeof(number), "%u", id);
    if (fields_find(line, key) == NULL)
        fields_add(line, "%s=%s", key, number);
    else
        append(line, ",", number);
}

const char *fields_find(const char *line, const char *key)
{
    size_t length = strlen(key);

    while (*line != '\0') {
        if (strncmp(line, key, length) == 0 && line[length] == '=')
            return line + length + 1;
        line += strcspn(line, " ");
        line += strspn(line, " ");
    }
    return NULL;
}

bool fields_is(const char *line, const char *key, const char *value)
{
    const char *found = fields_find(line, key);

    return found != NULL && strcspn(found, " ") == strlen(value) && strncmp(found, value, strlen(value)) == 0;
}

uint32_t fields_next_id(const char **list)
{
    char *end;
    uint32_t id;

    if (*list == NULL || **list < '0' || **list > '9')
        return 0;
    id = (uint32_t)strtoul(*list, &end, 10);
    *list = *end == ',' ? end + 1 : NULL;
    return id;
}

uint32_t fields_number(const char *line, const char *key)
{
    const char *value = fields_find(line, key);

    return fields_next_id(&value);
}

bool fields_has_id(const char *line, const char *key, uint32_t id)
{
    const char *list = fields_find(line, key);

    for (uint32_t next; (next = fields_next_id(&list)) != 0;) {
        if (next == id)
            return true;
    }
    return false;
}
