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
 * Writes a terminated text of at most size - 1 bytes (size > 0); one that does not fit ends in "...".
 * Returns false if it was cut off. Works with any bytes, NUL included.
 */
bool printable_text(const void *bytes, size_t byte_count, char *text, size_t size);

/*
 * Replaces with '?' every byte that belongs to a control character or is not valid UTF-8, since that could
 * steer a terminal. Tabs and line ends stay if `lines`. Use it for the texts of other programs.
 */
void printable_disarm(void *bytes, size_t byte_count, bool lines);

/* Returns whether the bytes are valid UTF-8 without control characters (U+0000-001F, U+007F-009F). */
bool printable_is_plain(const void *bytes, size_t byte_count);

#endif
