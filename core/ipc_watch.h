/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Connects libqb's servers to libqb's loop, and adds what the two lack: clients' descriptors always have a
 * lower priority than datagrams, whatever rate libqb is given; descriptors of clients that must wait are not
 * polled, where libqb would retry at once, again and again; and a client's turn ends when it has had its
 * share. One per process, used by ipc_server.c only.
 *
 * libqb also accepts a connection before it asks who connects, and waits for the answer for ever. Here the
 * kernel says who it is, and no user can use up the daemon's descriptors:
 *  - A client that did not connect as root must send its request with the ids with which it connected.
 *  - Users who will be refused hold STRANGERS_MAX descriptors together. If there are more, the oldest
 *    connection is closed: a client that asks for service at once is told that it is refused, and one that is
 *    silent costs nothing.
 *  - A user who is not root has USER_MAX connections, with buffers of BUFFER_MAX bytes.
 *  - Until a client is admitted, the loop neither reads nor closes descriptors that it sends (closer.h).
 *  - The last descriptors are for root, and the very last for the daemon itself.
 */
#ifndef QUORATE_CORE_IPC_WATCH_H
#define QUORATE_CORE_IPC_WATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include <qb/qbipcs.h>
#include <qb/qbloop.h>

/* `admits`: whether this user will be served. */
void ipc_watch_init(qb_loop_t *loop, bool (*admits)(uid_t uid, gid_t gid));
void ipc_watch_fini(void);

/* The handlers that each server is given. */
struct qb_ipcs_poll_handlers *ipc_watch_handlers(void);

/* The descriptor that libqb watches for this connection; -1: none. */
int ipc_watch_find(const qb_ipcs_connection_t *connection);
/* A paused descriptor only reports that the client hangs up. */
void ipc_watch_pause(int fd, bool paused);

/* Charges a request to the current turn; false: the turn is over. */
bool ipc_watch_spend(size_t size);

#endif
