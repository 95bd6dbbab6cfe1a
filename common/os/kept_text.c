/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/kept_text.h"

#include <err.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/base/array.h"

static char **kept;
static size_t kept_count, kept_capacity;

char *kept_text(const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    if (!ARRAY_HAS_ROOM(kept, kept_count, kept_capacity) ||
        vasprintf(&kept[kept_count], format, arguments) < 0)
        errx(EXIT_FAILURE, "Out of memory");
    va_end(arguments);
    return kept[kept_count++];
}

void kept_text_free_all(void)
{
    while (kept_count > 0)
        free(kept[--kept_count]);
}
