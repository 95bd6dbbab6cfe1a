/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arbiter's side of one enrolment, renewal or check, from the handshake to the answer
 * (docs/design/enrolment.md). It logs the result. It waits up to SERVE_TIMEOUT_MS for the node, and may also
 * wait for the lock on the invitations, so each call has its own process.
 */
#ifndef QUORATE_CERTS_ENROL_SERVE_H
#define QUORATE_CERTS_ENROL_SERVE_H

#include <stdbool.h>

#include "certs/logic/nicknames.h"
#include "certs/store/place.h"

#define SERVE_TIMEOUT_MS 10000

struct serve_setting {
    struct nicknames nicknames; /* of the arbiter's certificate */
    struct certs_place place;   /* where the arbiter's certificates are */
    const char *invitations;    /* the directory of invitations */
    const char *socket;         /* the arbiter's control socket; may be NULL */
    const char *peer;           /* address and port of the node, for the log */
};

/*
 * Serves one node on a connected, non-blocking socket, and closes the socket. Returns whether the node has
 * authenticated itself, with a code or with one of our certificates.
 */
bool serve_node(const struct serve_setting *setting, int fd);

#endif
