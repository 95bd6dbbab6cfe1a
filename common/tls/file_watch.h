/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Detects that the files of the credentials have changed, so that a daemon can reload them. It compares
 * inode, time and size every few seconds. A change is reported only when two checks in a row agree, because
 * the two files of an NSS database are replaced one after the other.
 */
#ifndef QUORATE_COMMON_TLS_FILE_WATCH_H
#define QUORATE_COMMON_TLS_FILE_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "common/tls/credentials.h"

struct tls_file_watch {
    uint64_t loaded; /* hash of the files' state when they were loaded */
    uint64_t seen;   /* hash of the files' state at the last check */
};

/* Notes the present state of the files. Call it right before the credentials are loaded. */
void tls_file_watch_reset(struct tls_file_watch *files, const struct tls_credentials_source *source);

/* Checks whether the credentials should be reloaded. A missing file and new permissions count as changes. */
bool tls_file_watch_changed(struct tls_file_watch *files, const struct tls_credentials_source *source);

#endif
