/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes untrusted bytes (cluster names, words from a socket, texts from peers) safe to show in a log line, on
 * a terminal or in JSON. Pure. Valid UTF-8 without control characters stays as it is, every other byte
 * becomes \xNN, and a backslash is doubled so that the text is unambiguous.
 */
#ifndef QUORATE_COMMON_BASE_PRINTABLE_H
#define QUORATE_COMMON_BASE_PRINTABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * Writes a printable version of any bytes, including NULs, to `text`, and terminates it. `size` must be above
 * 0. If the result does not fit, it ends in "...", and the function returns false.
 */
bool printable_text(const void *bytes, size_t byte_count, char *text, size_t size);

/*
 * Makes the doubled backslashes of printable_text() single again, in place, and returns `text`. Use it for a
 * name that will be compared, or become part of a command. \xNN stays, so the text remains safe to show.
 */
char *printable_undouble(char *text);

/*
 * Replaces control characters and invalid UTF-8 with '?', in place, because such bytes could control a
 * terminal. If `lines` is true, tabs and newlines are kept. Use it for text from other programs.
 */
void printable_disarm(void *bytes, size_t byte_count, bool lines);

/*
 * Decodes the first character of a text that is not empty. Returns its length in bytes, or 0 if it is a
 * control character or invalid UTF-8. Only a length above 0 comes with a code point.
 */
size_t printable_character(const void *text, size_t byte_count, uint32_t *code_point);

/* Returns whether the bytes are valid UTF-8 without control characters (U+0000-001F, U+007F-009F). */
bool printable_is_plain(const void *bytes, size_t byte_count);

#endif
