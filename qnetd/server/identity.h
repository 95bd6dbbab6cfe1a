/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arbiter's certificates and its trusted CAs. They are loaded at startup, reloaded on SIGHUP or when
 * their files change, and checked for expiry. If a reload fails, the old ones stay in use. With -s off,
 * nothing is loaded.
 */
#ifndef QUORATE_QNETD_SERVER_IDENTITY_H
#define QUORATE_QNETD_SERVER_IDENTITY_H

#include <stdbool.h>
#include <stddef.h>

#include "certs/store/place.h"
#include "common/base/err.h"
#include "common/tls/credentials.h"
#include "common/tls/file_watch.h"
#include "common/tls/peer_names.h"
#include "qnetd/settings.h"

struct identity {
    struct tls_credentials *credentials; /* NULL without TLS */
    struct tls_file_watch files;         /* detects changes to the credentials' files */
};

/* Returns the directory and the format of the certificates. The result points into `settings` or `buffer`. */
struct certs_place identity_place(const struct settings *settings, char buffer[CERTS_PATH_SIZE]);

/*
 * Loads the credentials at startup, and logs what an administrator should know. After an error, `why` says
 * what is wrong and what to do.
 */
enum q_err identity_open(struct identity *identity, const struct settings *settings, struct q_failure *why);
void identity_close(struct identity *identity);

/* Reloads the credentials for new connections. After an error, which is logged, the old ones stay. */
void identity_reload(struct identity *identity, const struct settings *settings);

/* Returns whether the files have changed, so that identity_reload is due. Call it every second. */
bool identity_is_old(struct identity *identity, const struct settings *settings);

/* Warns if the client's certificate is not yet valid by this machine's clock. Call it after a handshake. */
void identity_warn_of_peer(const struct tls_peer_names *peer, const char *address);

#endif
