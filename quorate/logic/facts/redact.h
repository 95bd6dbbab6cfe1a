/* SPDX-License-Identifier: BSD-3-Clause */
/* Removes the secrets from the text of a corosync.conf, for `quorate report`. Pure. */
#ifndef QUORATE_QUORATE_REDACT_H
#define QUORATE_QUORATE_REDACT_H

#include "common/base/buf.h"

/*
 * Writes the sections and keys into the empty buffer `out`, without comments, the ring's key, or the
 * arguments of commands. After a syntax error a secret could be anywhere, so `out` then only has a comment
 * that names the error. The output is not NUL-terminated.
 */
void redact_conf(const char *text, size_t size, struct q_buf *out);

/* Returns whether the value of this key must not be shown. */
bool redact_is_secret(const char *name);

#endif
