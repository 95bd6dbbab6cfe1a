/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Opens the arbiter's listening TCP socket, once at startup. By default it is a wildcard socket for IPv4 and
 * IPv6; -4, -6 and -l restrict it (docs/spec/qnet-protocol.md section 1).
 */
#ifndef QUORATE_QNETD_SERVER_LISTENER_H
#define QUORATE_QNETD_SERVER_LISTENER_H

#include <stddef.h>

#include "common/base/err.h"
#include "qnetd/settings.h"

/* The size of an address with its port, as the tools show it: "::ffff:10.77.0.1:33390". */
#define LISTENER_PEER_SIZE 64

/* Opens the socket, non-blocking and close-on-exec. After Q_ERR_IO, `why` names the step that failed. */
enum q_err listener_open(const struct settings *settings, int *fd, struct q_failure *why);

/* Where a connection comes from. */
struct listener_peer {
    char text[LISTENER_PEER_SIZE]; /* address and port */
    /*
     * A hash of the IPv4 address, or of the /64 prefix of an IPv6 address, since one user usually has a whole
     * /64.
     */
    uint32_t origin;
};

/*
 * Accepts one connection. The new socket is non-blocking and close-on-exec, and has TCP_NODELAY. Errors:
 *  - Q_ERR_AGAIN: no client is waiting.
 *  - Q_ERR_LIMIT: descriptors or memory have run out.
 *  - Q_ERR_IO: this connection was lost, so try the next one.
 */
enum q_err listener_accept(int listener_fd, int *fd, struct listener_peer *peer);

#endif
