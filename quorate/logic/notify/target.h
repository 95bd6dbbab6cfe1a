/* SPDX-License-Identifier: BSD-3-Clause */
/* Where notifications go: the URLs of `quorate notify`, and how to name them without their secrets. Pure. */
#ifndef QUORATE_QUORATE_TARGET_H
#define QUORATE_QUORATE_TARGET_H

#include <stdbool.h>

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

#endif
