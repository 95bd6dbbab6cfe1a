/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A session with an arbiter, from INIT_REPLY on: its terms, its echoes, and the lease that their answers
 * renew. link.c begins and ends it.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_CONNECTION_SESSION_H
#define QUORATE_QDEVICE_LOGIC_AGENT_CONNECTION_SESSION_H

#include "qdevice/logic/agent/state.h"

/*
 * A new TCP connection needs four round trips to renew the vote: PREINIT, TLS, INIT and the node lists. The
 * fifth is a margin for a lost packet.
 */
#define RENEWAL_ROUND_TRIPS 5

/* Begins a session with the terms in INIT_REPLY, and sends its first echo. */
void agent_session_begin(struct agent *a, const struct wire_message *init_reply);

/* Counts sessions from the start again, so that the next ring waits as it does when the device starts. */
void agent_session_on_core_lost(struct agent *a);

/* Sends an echo, and schedules the next one. */
void agent_session_send_echo(struct agent *a);

/* Renews the lease if this echo was still unanswered. Returns false if no such echo was ever sent. */
bool agent_session_on_echo_reply(struct agent *a, uint32_t seq);

/* Returns whether there is a session whose arbiter has not answered for a whole lease. */
bool agent_session_has_expired(const struct agent *a);

/* Returns whether the line is slow. A new session's line counts as slow until an answer shows otherwise. */
bool agent_session_is_slow(const struct agent *a);

#endif
