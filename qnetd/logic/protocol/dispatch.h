/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The entry point for all that arrives on a connection. arbiter.c looks up the session, and calls one of
 * these functions for each event.
 */
#ifndef QUORATE_QNETD_LOGIC_PROTOCOL_DISPATCH_H
#define QUORATE_QNETD_LOGIC_PROTOCOL_DISPATCH_H

#include "qnetd/logic/state.h"

/* Handles a decoded message, or refuses it if the session's state does not allow it. */
void dispatch_on_message(struct arbiter *a, struct session *session, const struct arbiter_event *event);

/* Answers a message that could not be decoded with an error. */
void dispatch_on_undecodable(struct arbiter *a, struct session *session, const struct wire_message *message);

/* Answers a message that the framer has thrown away with this error. */
void dispatch_on_skipped(struct arbiter *a, struct session *session, enum wire_error error);

/*
 * Handles the end of the handshake. Closes the session if a certificate is required, and the client's does
 * not name its cluster.
 */
void dispatch_on_tls(struct arbiter *a, struct session *session, const struct arbiter_event *event);

#endif
