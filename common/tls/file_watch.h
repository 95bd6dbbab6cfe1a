/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether the files that credentials come from have changed since they were loaded, so that a daemon loads
 * new ones by itself. Looked at every few seconds: inode, time and size of each, no content. A change counts
 * when it has been the same for two looks: a database is two files, which are replaced one after the other.
 * Embedded beside the credentials.
 */
#ifndef QUORATE_COMMON_TLS_FILE_WATCH_H
#define QUORATE_COMMON_TLS_FILE_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "common/tls/credentials.h"

struct tls_file_watch {
    uint64_t loaded; /* of the files that were loaded */
    uint64_t seen;   /* at the last look */
};

/* To be called right before the credentials are loaded. */
void tls_file_watch_reset(struct tls_file_watch *files, const struct tls_credentials_source *source);

/* Checks whether the credentials should be reloaded. False while any of the files is missing. */
bool tls_file_watch_changed(struct tls_file_watch *files, const struct tls_credentials_source *source);

#endif
