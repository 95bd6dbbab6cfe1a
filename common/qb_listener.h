/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Identifies the process at the other end of libqb's sockets. Their names are in the abstract namespace,
 * which any local user, and any container with the host's network, can reach, and take while the daemon is
 * down. libqb's clients do not ask who answers, and open, resize and write the files that the answer names: a
 * false server could have root write to any file. Only root is trusted.
 *
 * libqb has no hook between connecting and believing the answer, and a name can change hands after any
 * earlier check. So this module defines connect(2) for the whole program: a connection to one of the core's
 * names fails with ECONNREFUSED unless its server is trusted. All other connections are as usual.
 *
 * When the server has ended, a client removes the connection's files by their names, which any user can have
 * made again. If that fails, libqb truncates the file, and follows links. So this module defines unlinkat(2)
 * as well: a file of libqb's that cannot be removed counts as missing.
 */
#ifndef QUORATE_COMMON_QB_LISTENER_H
#define QUORATE_COMMON_QB_LISTENER_H

#include <stdbool.h>
#include <sys/socket.h>
#include <sys/types.h>

#include "common/err.h"

/*
 * For a server that is about to end: from now on rmdir(2) does nothing. Its clients may still open or remove
 * their files by name, and if a directory were gone, any user could put files in its place that make a client
 * write to any file. So the empty directories stay in /dev/shm, as after a crash.
 */
void qb_keep_directories(void);

/* Whether this thread's connect(2) has distrusted a server since the last call; if so, `why` says who. */
bool qb_listener_take_refusal(struct q_failure *why);

/*
 * Whether root serves the service. Q_ERR_BUSY: somebody else does; `why` says who. Q_ERR_CLOSED: nobody does.
 * Waits for a server that is busy, for a second at most.
 */
enum q_err qb_listener_check(const char *service, struct q_failure *why);

/*
 * The same for the connections that this process has to the service, also if libqb's sockets are files.
 * `pid`, which may be NULL, gets the process at the other end, or 0 if this PID namespace cannot see it.
 * Q_ERR_IO: there is no such connection.
 */
enum q_err qb_connections_check(const char *service, pid_t *pid, struct q_failure *why);

#endif
