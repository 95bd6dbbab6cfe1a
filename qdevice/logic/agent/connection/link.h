/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The one connection that speaks the protocol, from its adoption to its end. agent.h draws its states.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_CONNECTION_LINK_H
#define QUORATE_QDEVICE_LOGIC_AGENT_CONNECTION_LINK_H

#include "qdevice/logic/agent/state.h"

/* Starts to connect, from the first host on. Does nothing while the core hangs. */
void link_begin(struct agent *a);

/* Closes the connection, and all attempts. The agent stays away until link_begin() or link_return(). */
void link_leave(struct agent *a, bool clean_shutdown);

/* Reconnects to the same host after link_leave(). */
void link_return(struct agent *a);

/* Reconnects after a change of the configuration, such as the list of hosts or a value that INIT carries. */
void link_restart(struct agent *a, const char *why);

/* Forgets everything that refers to the previous list of hosts. link_restart() has to follow. */
void link_on_new_hosts(struct agent *a);

/* Handles the outcome of the lookup `conn`, and drops a handshake at an address that is gone. */
void link_on_resolved(struct agent *a, uint64_t conn, const struct agent_lookup *result);

/* Adopts or closes the attempt `conn`, which has succeeded. An adopted attempt sends PREINIT. */
void link_on_connected(struct agent *a, uint64_t conn, bool has_certificate);

/* Sends STARTTLS, and begins the TLS handshake. */
void link_begin_tls(struct agent *a);

/* Begins the last step of the handshake, and starts its timeout. The caller sends INIT. */
void link_begin_init(struct agent *a, bool is_secured);

/* Begins a session, because the arbiter has accepted INIT. That ends all other attempts. */
void link_on_ready(struct agent *a, const struct wire_message *init_reply);

/* Handles the answer to an echo, which renews the lease and ends any attempts beside the session. */
void link_on_echo_reply(struct agent *a, uint32_t seq);

/* Handles the loss of the connection; the next attempt follows. */
void link_on_disconnected(struct agent *a, enum obstacle obstacle, const char *text);

/* Closes the connection for this reason; the next attempt follows. */
void link_drop(struct agent *a, enum obstacle obstacle, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Drops a session whose arbiter has not answered for a whole lease. */
void link_drop_expired(struct agent *a);

/* Does everything that is due by link_deadline_ms(). */
void link_on_time(struct agent *a);

/* Returns when the next timeout, echo or attempt is due, or AGENT_NEVER. */
uint64_t link_deadline_ms(const struct agent *a);

#endif
