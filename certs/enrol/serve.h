/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arbiter's side of one enrolment, renewal or question (docs/design/enrolment.md), from the handshake to
 * the answer; what comes of it is in the arbiter's log. Blocks for SERVE_PATIENCE_MS at most for the node,
 * and may wait for the lock on the invitations. Called once by the enrolment program, in a process of its
 * own.
 */
#ifndef QUORATE_CERTS_ENROL_SERVE_H
#define QUORATE_CERTS_ENROL_SERVE_H

#include <stdbool.h>

#include "certs/store/place.h"

#define SERVE_PATIENCE_MS 10000

struct serve_setting {
    struct certs_place place; /* where the arbiter's certificates are */
    const char *invitations;  /* directory */
    const char *peer;         /* address and port of the node, for the log */
};

/* On a connected, non-blocking socket, which is closed in the end. False: it knew no code and had no
 * certificate of ours. */
bool serve_node(const struct serve_setting *setting, int fd);

#endif
