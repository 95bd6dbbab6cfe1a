/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A daemon's control socket: a Unix stream socket that takes one request line and sends one reply per
 * connection (docs/spec/tools.md section 3). The daemon supplies a table of commands and its libqb loop. The
 * number of clients, their bytes and their time are limited, so a stuck client cannot lock the administrator
 * out.
 */
#ifndef QUORATE_COMMON_CONTROL_SERVER_H
#define QUORATE_COMMON_CONTROL_SERVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/control/request.h"
#include "common/daemon/daemon.h"

/* A command's reply. Either the body, or an error text. */
struct control_reply {
    struct q_buf body;
    const char *error; /* NULL on success */
    bool stop_daemon;  /* stop the daemon once the reply has been delivered */
};

struct control_command {
    const char *name; /* in lower case; requests may use any case */
    void (*run)(void *context, const struct control_request *request, struct control_reply *reply);
    const char *too_large; /* the error text if the body exceeds ipc_max_send_size */
};

struct control_server_config {
    qb_loop_t *loop;
    const struct daemon_options *options; /* only local_socket_* and ipc_* are used */
    bool quoting;
    const struct control_command *commands;
    size_t command_count;
    void *context; /* passed to the commands and to on_stop */
    /* Called when a reply with stop_daemon has been delivered. If NULL, the event loop is stopped. */
    void (*on_stop)(void *context);
};

struct control_server;

/*
 * Starts to listen on the control socket. `config` is copied, but its options and its command table are
 * borrowed. After Q_ERR_IO or Q_ERR_NO_MEMORY, `why` explains the failure.
 */
enum q_err control_server_new(const struct control_server_config *config, struct control_server **out,
                              struct q_failure *why);

/* Handles the command "shutdown", which all daemons have. */
void control_on_shutdown(void *context, const struct control_request *request, struct control_reply *reply);

/* Removes the socket and drops its clients. NULL is allowed. */
void control_server_free(struct control_server *server);

/*
 * Runs one complete request, and appends its reply to `out`. Sets *stop to whether the daemon should stop
 * afterwards. It does not touch the socket, so tests and fuzzers can call it too.
 */
void control_server_answer(const struct control_server_config *config, const char *bytes, size_t size,
                           struct q_buf *out, bool *stop);

#endif
