/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Serves local clients over libqb, under upstream's service names (docs/spec/corosync-ipc.md section 1).
 * There is one instance per process, because libqb's handlers take no context. The daemon's handler is called
 * only from the loop, never from a sending function.
 *
 * Requests are copied out of the memory shared with the client before they are parsed. A client gets only a
 * few requests per turn, so that it cannot delay datagrams. Events that a client does not read are queued and
 * retried from a timer. Beyond IPC_QUEUE_MAX, the client is disconnected.
 */
#ifndef QUORATE_CORE_IPC_SERVER_H
#define QUORATE_CORE_IPC_SERVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/base/err.h"
#include "core/cmap/store.h"
#include "core/services/service.h"
#include "core/stack/stack.h"

/*
 * The most bytes that may be queued for one client. Without a limit, as in upstream's daemon, a client that
 * stops reading could use up all memory, and our memory cannot be swapped out.
 */
#define IPC_QUEUE_MAX (256u << 20)

/*
 * When more than this many bytes are queued for a service's clients, the service takes no requests until the
 * backlog has halved. That slows a sender down to the rate at which clients read. (Upstream's queues grow
 * without limit instead.) A client that has read nothing for 100 ms does not count, so it cannot slow down
 * the others.
 */
#define IPC_BACKLOG_MAX (8u << 20)

struct ipc_server;

/* The handler for STACK_EV_CONNECT, STACK_EV_REQUEST and STACK_EV_GONE. It must set the event's time. */
typedef void ipc_event_fn(void *context, struct stack_event *event);

/* Creates the server; NULL if that fails. The stack decides who may connect, and must outlive the server. */
struct ipc_server *ipc_server_new(qb_loop_t *loop, const struct stack *stack, ipc_event_fn *on_event,
                                  void *context);
/* Disconnects the remaining clients, in the upstream order of services; the handler is not called. */
void ipc_server_free(struct ipc_server *server);

/* Opens the listening socket of a service. On failure, `why` has the message. */
enum q_err ipc_server_listen(struct ipc_server *server, enum service_id service, struct q_failure *why);

enum ipc_message { IPC_ANSWER, IPC_EVENT };

/*
 * Sends or queues `head` and `body` as one message. `body` may be NULL. Does nothing if the connection has
 * ended.
 */
void ipc_server_send(struct ipc_server *server, uint64_t conn, enum ipc_message kind, const void *head,
                     size_t head_size, const void *body, size_t body_size);

/* Adjusts each service's request rate to what stack_flow() allows. This is cheap if nothing has changed. */
void ipc_server_update_flow(struct ipc_server *server);

/*
 * Sets the keys stats.ipcs.* (docs/spec/corosync-ipc.md section 5.9), and deletes the keys of former clients.
 */
void ipc_server_statistics(struct ipc_server *server, struct cmap_store *keys);
void ipc_server_clear_statistics(struct ipc_server *server);

#endif
