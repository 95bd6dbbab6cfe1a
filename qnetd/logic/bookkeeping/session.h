/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of sessions, and their timeouts. A session is the state of one connection (state.h). It begins
 * here, and departure.h ends it.
 */
#ifndef QUORATE_QNETD_LOGIC_BOOKKEEPING_SESSION_H
#define QUORATE_QNETD_LOGIC_BOOKKEEPING_SESSION_H

#include "qnetd/logic/state.h"

/*
 * Creates the session for ARBITER_EV_CONNECTED. If there are then too many clients, it closes one that has
 * not completed INIT, which may be the new one.
 */
void session_open(struct arbiter *a, const struct arbiter_event *event);

/* Returns the session of this connection, or NULL if it has ended. */
struct session *session_find(const struct arbiter *a, uint64_t conn);

/* Closes a member's session if it has timed out, and otherwise sets its deadline again. */
void session_on_deadline(struct arbiter *a, struct session *session);

/* Returns when the next connection times out for lack of INIT, or ARBITER_NEVER. */
uint64_t session_init_deadline_ms(const struct arbiter *a);

/* Closes a limited batch of the connections that have not sent INIT in time. */
void session_expire_uninitialised(struct arbiter *a);

/* Moves the session's entry in the deadline heap to an earlier time, if that is needed. */
void session_schedule(struct arbiter *a, struct session *session);

/* Removes a session from the list of those without INIT, when it joins a cluster or ends. */
void session_leave_uninitialised(struct arbiter *a, struct session *session);

/* Takes a session that is ending out of the table, and cancels its timeout. */
void session_unregister(struct arbiter *a, struct session *session);

/* Frees a session that has been unregistered. */
void session_free(struct session *session);

#endif
