/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The end of a session. These functions free the session, and may free its member and its cluster too, so the
 * caller must keep no pointer to any of them.
 */
#ifndef QUORATE_QNETD_LOGIC_PROTOCOL_DEPARTURE_H
#define QUORATE_QNETD_LOGIC_PROTOCOL_DEPARTURE_H

#include "qnetd/logic/state.h"

/* Takes the session out of its cluster and frees it. */
void departure_end_session(struct arbiter *a, struct session *session, enum arbiter_disconnect how);

/* Closes a member's old session at once, so that the session being handled can take its node ID. */
void departure_replace_session(struct arbiter *a, struct session *session, const char *why);

#endif
