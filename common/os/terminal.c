/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/terminal.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

static struct winsize measure(void)
{
    struct winsize size;

    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 || size.ws_row == 0)
        size = (struct winsize){.ws_col = 80, .ws_row = 24};
    return size;
}

unsigned terminal_columns(void)
{
    return measure().ws_col;
}

bool terminal_can_draw(void)
{
    const char *type = getenv("TERM");

    return isatty(STDOUT_FILENO) == 1 && (type == NULL || strcmp(type, "dumb") != 0);
}

bool terminal_has_colour(void)
{
    const char *refusal = getenv("NO_COLOR");

    return terminal_can_draw() && (refusal == NULL || refusal[0] == '\0');
}

void terminal_erase(struct terminal *terminal)
{
    if (terminal->drawn > 0)
        printf("\033[%dA\r\033[J", terminal->drawn);
    terminal->drawn = 0;
}

/*
 * Returns how many bytes of a line fit into `columns`. Colour codes ("ESC [ ... m") take no space, and each
 * UTF-8 character counts as one column.
 */
static size_t fitting(const char *line, size_t size, unsigned columns)
{
    size_t at = 0;

    while (at < size) {
        if (line[at] == '\033') {
            const char *end = memchr(line + at, 'm', size - at);

            at = end == NULL ? size : (size_t)(end + 1 - line);
            continue;
        }
        if (columns-- == 0)
            return at;
        do
            at++;
        while (at < size && (line[at] & 0xc0) == 0x80);
    }
    return size;
}

void terminal_draw(struct terminal *terminal, const struct q_buf *text)
{
    const char *at = (const char *)q_buf_bytes(text), *end = at + text->size;
    struct winsize size = measure();

    while (at < end && terminal->drawn < size.ws_row - 1) {
        const char *newline = memchr(at, '\n', (size_t)(end - at));
        size_t length = (size_t)((newline == NULL ? end : newline) - at),
               fits = fitting(at, length, size.ws_col);

        printf("%.*s%s\n", (int)fits, at, fits < length && terminal_has_colour() ? "\033[0m" : "");
        terminal->drawn++;
        at += length + 1;
    }
}

void terminal_hint(const char *format, ...)
{
    va_list arguments;

    if (isatty(STDERR_FILENO) != 1)
        return;
    fputs("Hint: ", stderr);
    va_start(arguments, format);
    vfprintf(stderr, format, arguments);
    va_end(arguments);
    fputc('\n', stderr);
}
