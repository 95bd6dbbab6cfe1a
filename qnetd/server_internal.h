/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The server's insides, shared by server.c (events), server_actions.c and server_group.c, and by nobody else.
 * A connection that is dropped stays in memory until server_free_closed, because callers up the stack may
 * hold it.
 */
#ifndef QUORATE_QNETD_SERVER_INTERNAL_H
#define QUORATE_QNETD_SERVER_INTERNAL_H

#include "qnetd/server.h"

/* The number of connections without INIT from this connection's address. */
uint32_t *server_newcomers(struct server *server, const struct connection *connection);

/* Every change of phase goes through here, which keeps track of handshakes and postponed hang-ups. */
void server_set_phase(struct server *server, struct connection *connection, enum connection_phase phase);

/* Closes the connection; the arbiter is not told. */
void server_drop(struct server *server, struct connection *connection);
void server_drop_all(struct server *server);
void server_free_closed(struct server *server);

/* Lifts the limits for strangers from a connection whose INIT has been accepted. */
void server_note_member(struct server *server, struct connection *connection);

/* Sends one message. False: the connection was dropped, and an event that says so is queued. */
bool server_send(struct server *server, struct connection *connection, const uint8_t *bytes, size_t size,
                 bool more);
/* Hands the arbiter the events that were queued outside of a step. */
void server_follow_up(struct server *server);

/* Carries out all actions of a step, in their order. */
void server_carry_out(struct server *server);

/* ---- server_group.c: one of several arbiters ---- */

/* Sets server->group. etcd need not be reachable yet. group_close is needed in any case. */
enum q_err group_open(struct server *server, struct q_failure *why);

/* Deletes this arbiter's key, so others take over at once. Close all connections first. Accepts NULL. */
void group_close(struct server_group *group);

/* ARBITER_ACT_CLAIM, PERSIST or FORGET. The arbiter gets the outcome later, from the loop. */
void group_carry_out(struct server_group *group, const struct arbiter_action *action,
                     const struct actions *list);

/* Queues one message for a client that has sent INIT. False: max_client_send_buffers are already waiting. */
bool group_hold(struct server_group *group, struct connection *connection, const uint8_t *bytes, size_t size);

/* Pulses have failed for so long that new clients should try another arbiter instead of waiting here. */
bool group_is_cut_off(const struct server_group *group);

#endif
