/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Terminal output for tools that keep a status block at the bottom of the screen while log lines scroll above
 * it. To update the screen, erase the block, print the lines, draw the block again, and flush standard
 * output.
 */
#ifndef QUORATE_COMMON_OS_TERMINAL_H
#define QUORATE_COMMON_OS_TERMINAL_H

#include <stdbool.h>

#include "common/base/buf.h"

/* Returns the width of standard output, or 80 if that is not a terminal. */
unsigned terminal_columns(void);

/* Returns whether standard output is a terminal that understands escape sequences (not TERM=dumb). */
bool terminal_can_draw(void);

/* Returns whether terminal_can_draw() holds, and the user has not set NO_COLOR. */
bool terminal_has_colour(void);

struct terminal {
    int drawn; /* the number of status lines on the screen; initially 0 */
};

void terminal_erase(struct terminal *terminal);

/* Draws the status block, cut to the terminal's width and height. The text may contain colour codes. */
void terminal_draw(struct terminal *terminal, const struct q_buf *text);

/*
 * Prints a line of advice on standard error, but only if that is a terminal. Use it after an error that
 * another program reads (docs/reference/upstream-texts.md).
 */
void terminal_hint(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
