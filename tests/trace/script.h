/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Splits a trace file into scenarios and lines, without interpreting them.
 *
 * A scenario begins with `== title`, and `#` begins a comment. A line is a command, followed by `->` and the
 * expected result. Further expectations may follow on lines that begin with `->`. The script owns the text of
 * all its lines.
 */
#ifndef QUORATE_TESTS_TRACE_SCRIPT_H
#define QUORATE_TESTS_TRACE_SCRIPT_H

#include <stddef.h>

#define SCRIPT_WORDS_MAX 64
#define SCRIPT_TEXT_SIZE 512

struct script_line {
    const char *file;
    unsigned number;
    char command[SCRIPT_TEXT_SIZE];
    /* The expected outputs, separated by commas and without the arrows; "" if there are none. */
    char expected[SCRIPT_TEXT_SIZE];
    char text[SCRIPT_TEXT_SIZE];   /* the storage that `words` points into */
    char *words[SCRIPT_WORDS_MAX]; /* the command, split at blanks outside braces */
    unsigned word_count;
};

struct script;

/* Reads a trace file. Prints a message and returns NULL if it cannot be read, or a line is too long. */
struct script *script_read(const char *path);
void script_free(struct script *script);
unsigned script_scenario_count(const struct script *script);
const char *script_title(const struct script *script, unsigned scenario);
/* Returns the lines of one scenario, and their number in *count. */
struct script_line *script_lines(struct script *script, unsigned scenario, size_t *count);

#endif
