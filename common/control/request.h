/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Splits a request line from a daemon's control socket into words (docs/spec/tools.md section 3.1). Pure. A
 * word may contain any byte except NUL, so use common/base/printable.h to display it.
 */
#ifndef QUORATE_COMMON_CONTROL_REQUEST_H
#define QUORATE_COMMON_CONTROL_REQUEST_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/buf.h"
#include "common/base/err.h"

/* Words beyond this many are ignored. */
#define CONTROL_WORDS_MAX 32

struct control_request {
    char *storage; /* the words, each terminated */
    const char *words[CONTROL_WORDS_MAX];
    size_t word_count;
};

/*
 * Splits `bytes` into words, up to the first CR or LF. With `quoting`, double quotes group words and a
 * backslash escapes; the arbiter's socket uses that, and the device's does not. Can fail with
 * Q_ERR_NO_MEMORY.
 */
enum q_err control_request_parse(struct control_request *request, const char *bytes, size_t size,
                                 bool quoting);
void control_request_fini(struct control_request *request);

/* Returns whether word `index` exists and equals `word`, ignoring case. */
bool control_request_is(const struct control_request *request, size_t index, const char *word);

/* Appends `text` as one quoted word, followed by a blank. The tools send cluster names this way. */
void control_request_append_quoted(struct q_buf *buf, const char *text);

#endif
