/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks that the core at the other end of a libqb connection runs as root. While the core is down, another
 * user may be listening in its place, and libqb's clients do not check who answers. The device must not
 * accept such a server, because it runs the heuristics of the core's configuration as root.
 */
#ifndef QUORATE_COMMON_OS_QB_LISTENER_H
#define QUORATE_COMMON_OS_QB_LISTENER_H

#include <sys/types.h>

#include "common/base/err.h"

/*
 * Checks that the server of a connection runs as root. Call this after connecting to a service ("cmap",
 * "votequorum", ...) and before using the connection. It checks all connections that this process has to the
 * service. `pid`, which may be NULL, gets the server's process ID, or 0 if this PID namespace cannot see the
 * server.
 *
 * Q_ERR_BUSY: the server does not run as root; `why` identifies it. Q_ERR_IO: no connection was found.
 */
enum q_err qb_connections_check(const char *service, pid_t *pid, struct q_failure *why);

/*
 * Checks that the listener of a service runs as root. Call this before connecting, in programs that keep
 * trying while the core is down. libqb 2.0.6 trusts the server while it sets up the connection, which is
 * before qb_connections_check can run.
 *
 * Q_ERR_BUSY: the listener does not run as root; `why` identifies it. Q_ERR_CLOSED: there is no listener.
 * With libqb's force-filesystem-sockets, the result is always Q_OK, because we cannot find the sockets.
 */
enum q_err qb_listener_check(const char *service, struct q_failure *why);

#endif
