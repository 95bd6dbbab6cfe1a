/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arbiter's copy of the list of revoked certificates (certs/store/revoked.h). The file is read at startup
 * and whenever it is replaced, so quorate revoke does not have to talk to the daemon.
 *
 * If the file is unreadable, the previous list stays in force. At startup there is no previous list, so all
 * certificates are refused until the file is repaired.
 *
 * A missing file is an empty list, unless a list with entries is in force. The daemon keeps its certificates
 * when their directory is deleted, as by a late purge of upstream's package, so it must keep that list too.
 */
#ifndef QUORATE_QNETD_SERVER_REVOCATION_H
#define QUORATE_QNETD_SERVER_REVOCATION_H

#include <stdbool.h>

#include <qb/qbloop.h>

#include "certs/logic/revocations.h"
#include "common/tls/peer_names.h"
#include "qnetd/settings.h"

struct revocation_watch {
    qb_loop_t *loop;
    const struct settings *settings;
    struct revocations list;
    bool unknown;                  /* the list has not been readable since the start */
    int fd;                        /* inotify; -1: not watched */
    void (*on_change)(void *data); /* called after the list has been reloaded */
    void *data;
};

/* Reads the list, and starts to watch its file. Failures are logged. */
void revocation_open(struct revocation_watch *watch, qb_loop_t *loop, const struct settings *settings,
                     void (*on_change)(void *data), void *data);
void revocation_close(struct revocation_watch *watch);

/* Reads the list again; calls on_change if that succeeds. */
void revocation_reload(struct revocation_watch *watch);

/*
 * Returns why a client with this certificate must be disconnected, or NULL if it may stay. The text is a
 * clause for a log line. `peer` is NULL for a client without a certificate.
 */
const char *revocation_reason(const struct revocation_watch *watch, const struct tls_peer_names *peer);

#endif
