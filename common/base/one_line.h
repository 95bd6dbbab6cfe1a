/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Cleans the one-line values that people type, paste or save: URLs, host names, codes and passwords. Editors
 * and web pages add characters that nobody can see. The text is taken to be UTF-8. Pure.
 */
#ifndef QUORATE_COMMON_BASE_ONE_LINE_H
#define QUORATE_COMMON_BASE_ONE_LINE_H

#include <stddef.h>
#include <stdint.h>

#define ONE_LINE_BOM "\xef\xbb\xbf"
#define ONE_LINE_BOM_CODE 0xfeff

/* A character outside ASCII that looks like a blank, or like nothing at all. */
struct odd_blank {
    uint32_t code; /* its code point */
    size_t size;   /* in bytes; 0 if there is no such character */
    char name[40]; /* for messages: "a non-breaking space (U+00A0)" */
};

/* Returns the odd blank at the start of `size` bytes of text. */
struct odd_blank one_line_odd_blank(const char *text, size_t size);

/* Returns the first odd blank anywhere in the text. */
struct odd_blank one_line_find_odd_blank(const char *text);

/* Returns the size of the ASCII white space or odd blank at the start of `size` bytes of text, or 0. */
size_t one_line_blank_size(const char *text, size_t size);

/* Removes white space and odd blanks from both ends of the text, in place. Returns `text`. */
char *one_line_trim(char *text);

/*
 * Cuts the text at the end of its first line, and removes a byte order mark, in place. Blanks stay, because
 * they may be part of a password. Returns `text`.
 */
char *one_line_password(char *text);

#endif
