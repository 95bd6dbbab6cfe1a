/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Handles what a member reports and asks. The session must be in SESSION_READY, and the message must have its
 * required fields. Each function sends the reply, or an error.
 */
#ifndef QUORATE_QNETD_LOGIC_PROTOCOL_REPORT_H
#define QUORATE_QNETD_LOGIC_PROTOCOL_REPORT_H

#include "qnetd/logic/state.h"

/* Commits a list of the configured nodes, a membership or a quorum state, and acts on it. */
void report_on_node_list(struct arbiter *a, struct session *session, const struct wire_message *message);

/* Commits a new result of the heuristics, and decides the cluster again. */
void report_on_heuristics(struct arbiter *a, struct session *session, const struct wire_message *message);

/* Answers ASK_FOR_VOTE with what has already been decided. */
void report_on_ask(struct arbiter *a, struct session *session, const struct wire_message *message);

/*
 * Handles SET_OPTION. Our device also uses it to report its state, its weight, the extended leases that have
 * ended, and the nodes that are confirmed off.
 */
void report_on_set_option(struct arbiter *a, struct session *session, const struct wire_message *message);

#endif
