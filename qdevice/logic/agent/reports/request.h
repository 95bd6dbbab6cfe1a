/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The requests to the arbiter. They are sent on the present connection, and conversation.c handles their
 * answers.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_REPORTS_REQUEST_H
#define QUORATE_QDEVICE_LOGIC_AGENT_REPORTS_REQUEST_H

#include "qdevice/logic/agent/state.h"

/* Each of these sends one message of the handshake. */
void request_preinit(struct agent *a);
void request_starttls(struct agent *a);
void request_init(struct agent *a);

/* Sends the numbers of the extended leases that have ended, on a connection that will have no session. */
void request_ended_leases(struct agent *a);

/* Forgets what the previous session's arbiter was sent. */
void request_on_session_begin(struct agent *a);

/* Sends everything that an arbiter has to know, once in each session. Called when the heuristics allow. */
void request_first_lists(struct agent *a);

/* Returns whether there is a session, and its first lists have been sent. */
bool request_has_reported(const struct agent *a);

/* Each of these reports one change, if request_has_reported(). Otherwise the first lists will carry it. */
void request_config_list(struct agent *a);
void request_membership_list(struct agent *a);
void request_quorum_list(struct agent *a);
void request_keep_active(struct agent *a);
void request_heuristics(struct agent *a);

/* Tells an arbiter of ours what has changed in this device's state. Called at the end of every step. */
void request_state(struct agent *a);

/* Sends this node's weight to an arbiter of ours, if it has changed. Called at the end of every step. */
void request_weight(struct agent *a);

/* Sends a line of fields. Returns false if there is no arbiter of ours to send it to. */
bool request_fields(struct agent *a, const char *line);

#endif
