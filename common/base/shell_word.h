/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Quotes a name or a path for a command that we print, so that the command can be pasted into a shell. Pure.
 * The results are returned by value, so that shell_word(name).text can be a printf argument.
 */
#ifndef QUORATE_COMMON_BASE_SHELL_WORD_H
#define QUORATE_COMMON_BASE_SHELL_WORD_H

#include <stdbool.h>

struct shell_word {
    char text[512];
};

/* Returns whether a text needs no quotes, and does not look like an option. */
bool shell_is_plain(const char *text);

/*
 * Returns the text as one word, in quotes unless it is plain. Use it for a path, or for an option's value. A
 * text that is too long is replaced by "NAME", because a part of it could name something else.
 */
struct shell_word shell_word(const char *text);

/*
 * Returns the same for a command's operand. If that looks like an option, "-- " precedes it. So the command's
 * options must come first.
 */
struct shell_word shell_operand(const char *text);

/* Returns two operands with a blank between them. "-- " precedes them if either looks like an option. */
struct shell_word shell_operands(const char *first, const char *second);

#endif
