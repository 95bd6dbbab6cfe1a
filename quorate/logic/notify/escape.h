/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps each target of notifications from interpreting our text. Pure.
 *
 * The sender (quorate/notify/send.c) calls this for every title and message that it puts into a chat's text
 * or a header. The caller owns the buffer, and nothing is kept between calls.
 */
#ifndef QUORATE_QUORATE_ESCAPE_H
#define QUORATE_QUORATE_ESCAPE_H

#include <stddef.h>

#include "quorate/logic/notify/target.h"

/*
 * Appends text for a chat to `out`, so that the chat shows it as it is. Names come from other hosts, and must
 * not become mentions, links or formatting.
 */
void escape_for_chat(const struct target *target, const char *text, char *out, size_t size);

/*
 * Appends valid UTF-8 without control characters to `out`, as the value of a header of mail or ntfy. Where
 * the receiver needs it, that is written as the encoded words of RFC 2047.
 */
void escape_for_header(const struct target *target, const char *text, char *out, size_t size);

#endif
