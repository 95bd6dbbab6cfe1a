/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/http/openmetrics.h"

#include <string.h>

#include "common/base/text.h"

/*
 * The length of the name in "# TYPE NAME counter", without the "_total" that only its samples have here; 0:
 * another line.
 */
static size_t counter_name(const char *line, size_t length, const char **name)
{
    static const char total[] = "_total";
    const char *end = length > 7 ? memchr(line + 7, ' ', length - 7) : NULL;

    if (end == NULL || (strncmp(line, "# HELP ", 7) != 0 && strncmp(line, "# TYPE ", 7) != 0))
        return 0;
    *name = line + 7;
    length = (size_t)(end - *name);
    if (length < sizeof(total) || strncmp(end - strlen(total), total, strlen(total)) != 0)
        return 0;
    return length - strlen(total);
}

void openmetrics_put(const struct q_buf *metrics, struct q_buf *out)
{
    const char *line = (const char *)q_buf_bytes(metrics), *end = line + metrics->size;

    while (line < end) {
        const char *newline = memchr(line, '\n', (size_t)(end - line)), *name;
        size_t length = newline == NULL ? (size_t)(end - line) : (size_t)(newline + 1 - line);
        size_t name_length = counter_name(line, length, &name);

        if (name_length > 0) {
            q_buf_append(out, line, (size_t)(name + name_length - line));
            name += name_length + strlen("_total");
            q_buf_append(out, name, (size_t)(line + length - name));
        } else {
            q_buf_append(out, line, length);
        }
        line += length;
    }
    text_append(out, "# EOF\n");
}
