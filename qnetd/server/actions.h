/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Carries out the actions of an arbiter's step: sends messages, closes connections, stores records and
 * writes the log. It never steps the arbiter. When an action has an outcome that the arbiter must learn of,
 * such as a stored record or a failed send, an event is queued, which the server fetches afterwards.
 *
 * In a group of arbiters, answers to members are held back here until a later keep-alive has succeeded
 * (etcd/group.h).
 */
#ifndef QUORATE_QNETD_SERVER_ACTIONS_H
#define QUORATE_QNETD_SERVER_ACTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "qnetd/etcd/group.h"
#include "qnetd/logic/arbiter.h"
#include "qnetd/server/connection.h"
#include "qnetd/server/decisions.h"
#include "qnetd/server/identity.h"
#include "qnetd/server/note_log.h"
#include "qnetd/state/durable_dir.h"
#include "qnetd/state/roster.h"
#include "qnetd/state/state_dir.h"

struct server_actions {
    /* The server sets these borrowed pointers, and zeroes the remaining fields. */
    const struct arbiter *arbiter;
    const struct identity *identity;
    struct connection_table *connections;
    struct note_log *note_log;
    struct decisions *decisions;
    struct state_dir *state;
    struct durable_dir *durable;
    struct roster *roster;
    struct etcd_group *group; /* NULL for a single arbiter, whose records go to `state` */

    struct arbiter_event *events; /* queued outcomes of actions, oldest first */
    size_t event_count, event_capacity;
    size_t events_taken;
    LIST_HEAD(, connection) holding; /* connections with answers that are held back */
};

/* Frees the queue of events. Close all connections first. */
void server_actions_fini(struct server_actions *actions);

/* Carries out a list of struct arbiter_action, in order. */
void server_actions_carry_out(struct server_actions *actions, const struct actions *list);

/* Sends the answers that were waiting for this keep-alive or an earlier one. May queue events. */
void server_actions_release(struct server_actions *actions, uint64_t keepalive);

/* Takes the oldest queued event. Returns false if there is none. */
bool server_actions_take_event(struct server_actions *actions, struct arbiter_event *event);

/* Marks the connection as a member's and tells the roster, if the arbiter has accepted its INIT. */
void server_actions_note_member(struct server_actions *actions, struct connection *connection);

/* Saves the node's name from an INIT, for the roster. Call it before the arbiter's step. */
void server_actions_note_name(struct connection *connection, const struct wire_message *message);

/* Updates the roster if the message is a list of configured nodes. Call it after the arbiter's step. */
void server_actions_note_nodes(struct server_actions *actions, struct connection *connection,
                               const struct wire_message *message);

/*
 * Returns whether the message is a device's notice that it is being stopped, and if so tells the roster. The
 * caller must not answer such a notice. The send could fail, and the arbiter would then miss the clean
 * shutdown that follows.
 */
bool server_actions_note_stop(struct connection *connection, const struct wire_message *message);

/* Tells the roster that a member has left. For on_member_closed, with a struct server_actions as context. */
void server_actions_on_member_closed(void *context, struct connection *connection);

#endif
