/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Helpers for text that people read: sentences in fixed buffers, lists of node names, and wrapped paragraphs.
 * Pure. Text that does not fit is truncated, and is always NUL-terminated.
 */
#ifndef QUORATE_QUORATE_WORDS_H
#define QUORATE_QUORATE_WORDS_H

#include <stddef.h>

#include "common/base/buf.h"
#include "quorate/logic/facts/facts.h"

/* Appends to a terminated text in a buffer of `size` bytes. */
void words_add(char *text, size_t size, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* "n1", "n1 and n2", "n1, n2 and n3", "n1, n2, n3 and 12 more" of the nodes that `wanted` accepts; their
 * number. */
uint32_t words_nodes(const struct core_facts *core, bool (*wanted)(const struct node_facts *), char *text,
                     size_t size);

/* The same for the nodes whose index is set in `chosen`, with "and" or "or". */
uint32_t words_chosen(const struct core_facts *core, const bool *chosen, const char *conjunction, char *text,
                      size_t size);

/* Appends those of `sentences` that are neither in `said` nor in `text`, each after a blank if need be. */
void words_add_unsaid(char *text, size_t size, const char *sentences, const char *said);

/* Appends "4 min 40 s", or "9 s". */
void words_add_time_left(char *text, size_t size, uint32_t seconds);

/* Appends "This node counts 1 of 3 votes, and needs 2." */
void words_add_votes(char *text, size_t size, const struct core_facts *core);

/* Appends " The wait ends in 4 min 5 s.", or that it has no end if `seconds` is WIRE_FOREVER_S. */
void words_add_wait(char *text, size_t size, uint32_t seconds);

/* "1 vote", "2 votes" and the like: the ending of a plural. */
const char *words_plural(uint64_t count);

/* The width of the terminal, for all paragraphs from now on. It is 80 until this is called. */
void words_set_columns(unsigned columns);

/*
 * Appends the text in lines that fit the terminal: `first` before the first line, and as many blanks before
 * the others, or fewer if the terminal is narrow. A newline in the text begins a new line.
 */
void words_wrap(struct q_buf *out, const char *first, const char *text);

#endif
