/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Parsers for node lists, rings, tie-breakers and durations in trace files. Each returns whether the text is
 * valid; if it is not, the output is undefined.
 */
#ifndef QUORATE_TESTS_TRACE_WORDS_H
#define QUORATE_TESTS_TRACE_WORDS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/wire/wire.h"

/* Returns the value of "key=value" if the word has that key, else NULL. */
const char *value_of(const char *word, const char *key);

bool read_algorithm(const char *text, uint32_t *algorithm);                    /* "lms", or any number */
bool read_tie_breaker(const char *text, struct wire_tie_breaker *tie_breaker); /* "lowest", "highest", "3" */
bool read_ring(const char *text, struct wire_ring_id *ring);                   /* "1.8" */
bool read_heuristics(const char *text, enum wire_heuristics *heuristics); /* "pass", "fail", "undefined" */
bool read_duration(const char *text, uint64_t *duration_ms);              /* "+12s", "+500ms" */

/* Parses a node list such as "{1,2:dead}" into `list`, and points *rest at the text after it. */
bool read_nodes(const char *text, struct wire_node_list *list, const char **rest);

#endif
