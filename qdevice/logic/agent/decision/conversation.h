/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What arrives on the present connection. agent.c passes it on, and ignores the events of connections that
 * have ended.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_DECISION_CONVERSATION_H
#define QUORATE_QDEVICE_LOGIC_AGENT_DECISION_CONVERSATION_H

#include "qdevice/logic/agent/state.h"

/* Handles a message on the present connection. */
void conversation_on_message(struct agent *a, const struct wire_message *message);

/* Drops the connection, because a message could not be read. */
void conversation_on_unreadable(struct agent *a);

/* Goes on to INIT, because the TLS handshake is complete. */
void conversation_on_secured(struct agent *a);

#endif
