/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Connects libqb's IPC servers to libqb's loop. There is one instance, used only by server.c. It adds:
 *   - Priority: clients always come after datagrams, whatever rate libqb is given.
 *   - Back pressure: a client that must wait is not polled. libqb by itself would retry in a busy loop.
 *   - Fairness: a client's turn ends when it has had its share.
 *   - Limits: a user other than root may have USER_MAX connections. The last descriptors are
 *     reserved for root, and the very last for the daemon itself.
 */
#ifndef QUORATE_CORE_IPC_WATCH_H
#define QUORATE_CORE_IPC_WATCH_H

#include <stdbool.h>
#include <stddef.h>

#include <qb/qbipcs.h>
#include <qb/qbloop.h>

void ipc_watch_init(qb_loop_t *loop);
void ipc_watch_fini(void);

/* Returns the poll handlers to pass to each of libqb's IPC servers. */
struct qb_ipcs_poll_handlers *ipc_watch_handlers(void);

/* Returns the descriptor that libqb watches for this connection, or -1 if there is none. */
int ipc_watch_find(const qb_ipcs_connection_t *connection);
/* Pauses or resumes a client. While it is paused, its descriptor is watched only for a hang-up. */
void ipc_watch_pause(int fd, bool paused);

/* Charges a request to the current client's turn. Returns false if that turn is over. */
bool ipc_watch_spend(size_t size);

#endif
