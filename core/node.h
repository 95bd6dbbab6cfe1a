/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The shell around the stack (core/stack/stack.h). It turns datagrams, client requests, timers and signals
 * into events, and carries out the resulting actions. The daemon owns it.
 *
 * Steps never nest. A reloaded configuration is passed in right after the step that asked for it, and a
 * disconnected client is reported from the loop.
 */
#ifndef QUORATE_CORE_NODE_H
#define QUORATE_CORE_NODE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/base/err.h"
#include "common/os/loop_timer.h"
#include "core/host/config_loader.h"
#include "core/host/ring_store.h"
#include "core/ipc/server.h"
#include "core/stack/stack.h"
#include "core/transport/transport.h"

/* Exit statuses of the upstream daemon. */
#define NODE_EXIT_IPC 13
#define NODE_EXIT_FATAL 15
#define NODE_EXIT_SERVICE 20
#define NODE_EXIT_RING_STORE 21
#define NODE_EXIT_TOLD_TO 255

struct node {
    qb_loop_t *loop;
    const char *config_file;
    struct config_loaded *config; /* the configuration in effect; a reload replaces it */
    uint32_t id;
    struct stack *stack;
    struct transport *transport;
    struct ipc_server *ipc;
    struct ring_store store;
    struct stack_actions actions;
    uint64_t random;
    bool stepping;
    bool is_left; /* the node has left the ring: the loop ends */
    uint32_t reloads_due;
    bool reloading;
    struct loop_timer timer; /* fires at or before the stack's deadline */
    uint64_t timer_set_ms;
    struct loop_timer token_delay; /* ends the delay that TOTEM_ACT_DELAY asks for */
    int exit_status;
};

/*
 * Opens the state directory, the transport, the stack and the listening sockets for clients. On failure,
 * `why` has the reason, and node->exit_status is set. Even then, the node owns `config`, and the caller must
 * call node_stop().
 */
enum q_err node_start(struct node *node, qb_loop_t *loop, struct config_loaded *config,
                      const char *config_file, struct q_failure *why);
/* Loads the stored ring sequence number, and starts the stack. The event loop drives the node afterwards. */
void node_run(struct node *node);
void node_stop(struct node *node);

/* Starts a clean shutdown. */
void node_shut_down(struct node *node);

/* Returns the plug-ins that a configuration may name. */
const struct config_plugins *node_plugins(void);

/* Logs the findings about a configuration. */
void node_log_findings(const struct conf_report *report);

#endif
