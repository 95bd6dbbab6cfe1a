/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Where notifications go: the URLs of `quorate notify`, how to name them without their secrets, and how to
 * keep each service from interpreting our text. Pure.
 */
#ifndef QUORATE_QUORATE_TARGET_H
#define QUORATE_QUORATE_TARGET_H

#include <stdbool.h>
#include <stddef.h>

#define TARGET_URL_SIZE 2048

enum target_kind {
    TARGET_NTFY,
    TARGET_WEBHOOK,
    TARGET_DISCORD,
    TARGET_GOTIFY,
    TARGET_MAIL,
    TARGET_HOOK,
    TARGET_SLACK
};

struct target {
    enum target_kind kind;
    char address[TARGET_URL_SIZE]; /* an HTTP URL, which is a secret; a mail address; or a hook's path */
    char label[384];               /* may be shown and logged: "ntfy at ntfy.sh" */
};

/* Parses a target's URL. Returns false unless it has one of the forms that quorate(8) lists. */
bool target_parse(const char *url, struct target *target);

/* Returns whether the header Retry-After in the target's answers is known to be in seconds. */
bool target_trusts_retry_after(const struct target *target);

/*
 * Replaces with asterisks any part of the target's URL that the server's answer quotes, as it may be secret.
 */
void target_redact(const struct target *target, char *answer);

/*
 * Appends text for a chat to `out`, so that the chat shows it as it is. Names come from other hosts, and must
 * not become mentions, links or formatting.
 */
void target_escape(const struct target *target, const char *text, char *out, size_t size);

/*
 * Appends valid UTF-8 without control characters to `out`, as the value of a header of mail or ntfy. Where
 * the receiver needs it, that is written as the encoded words of RFC 2047.
 */
void target_encode_header(const struct target *target, const char *text, char *out, size_t size);

#endif
