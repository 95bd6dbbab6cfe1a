/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/logic/conf_value.h"

#include <stdio.h>
#include <string.h>

#include "common/base/conf_reader.h"

struct position {
    /* The path of the current section, with a dot after each name. */
    char path[CONF_VALUE_SIZE];
    size_t ends[CONF_DEPTH_MAX + 1];
    size_t depth; /* sections deeper than CONF_DEPTH_MAX are only counted */
};

static void enter(struct position *w, const char *name)
{
    if (w->depth < CONF_DEPTH_MAX) {
        size_t at = w->ends[w->depth];
        int length = snprintf(w->path + at, sizeof(w->path) - at, "%s.", name);

        w->ends[w->depth + 1] =
            at + (size_t)length < sizeof(w->path) ? at + (size_t)length : sizeof(w->path) - 1;
    }
    w->depth++;
}

static bool is_wanted(const struct position *w, const char *path, const char *name)
{
    size_t length = w->depth <= CONF_DEPTH_MAX ? w->ends[w->depth] : 0;

    return w->depth <= CONF_DEPTH_MAX && strncmp(path, w->path, length) == 0 &&
           strcmp(path + length, name) == 0;
}

bool conf_value(const void *text, size_t size, const char *path, char *value)
{
    struct conf_reader reader;
    struct position w = {.depth = 0};
    bool found = false;

    conf_reader_init(&reader, text, size);
    for (;;) {
        switch (conf_reader_next(&reader)) {
        case CONF_EVENT_SECTION:
            enter(&w, reader.name);
            break;
        case CONF_EVENT_END:
            w.depth--;
            break;
        case CONF_EVENT_KEY:
            if (is_wanted(&w, path, reader.name) && reader.value[0] != '\0') {
                snprintf(value, CONF_VALUE_SIZE, "%s", reader.value);
                found = true;
            }
            break;
        case CONF_EVENT_ERROR:
            break;
        case CONF_EVENT_END_OF_TEXT:
            return found;
        }
    }
}
