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

/* Opens the socket, non-blocking and close-on-exec. Q_ERR_IO: `why` names the step, and what to do. */
enum q_err listener_open(const struct settings *settings, int *fd, struct q_failure *why);

/* Where a connection comes from. */
struct listener_peer {
    char text[LISTENER_PEER_SIZE]; /* address and port */
    /* Hash of the IPv4 address, or of the IPv6 network (64 bits) that one customer usually has. */
    uint32_t origin;
};

/*
 * Accepts one connection: non-blocking, close-on-exec, without Nagle's delay. Q_ERR_AGAIN: none is waiting;
 * Q_ERR_LIMIT: no descriptor or memory left; Q_ERR_IO: this connection was lost, try the next.
 */
enum q_err listener_accept(int listener_fd, int *fd, struct listener_peer *peer);

#endif
