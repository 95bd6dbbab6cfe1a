/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tracks the lookups, TCP attempts and connection that an agent has open, from its events and actions alone.
 * The simulator and fuzz_agent both use this to check the rules SESSION, LEAK and ADDRESS (README.md).
 *
 * For each step, call sockets_on_event(), sockets_on_action() for each action, and sockets_after_step().
 * A zeroed struct is ready for use.
 */
#ifndef QUORATE_TESTS_SIM_SOCKETS_H
#define QUORATE_TESTS_SIM_SOCKETS_H

#include "qdevice/logic/agent/agent.h"

/* A lookup, an attempt or a connection. */
struct open_socket {
    uint64_t conn;
    size_t host;
    struct agent_address address; /* empty for a lookup */
    uint64_t began_ms;
};

struct sockets {
    struct open_socket lookups[AGENT_HOSTS_MAX * AGENT_LOOKUPS_MAX]; /* oldest first */
    size_t lookup_count;
    struct open_socket attempts[AGENT_ATTEMPTS_MAX]; /* oldest first */
    size_t attempt_count;
    struct open_socket adopted; /* its `conn` is 0 if there is no connection */
    bool is_session;            /* the adopted connection has completed its handshake */

    struct agent_lookup known[AGENT_HOSTS_MAX]; /* each host's latest successful lookup */
    uint64_t last_conn;                         /* the highest number that the agent has used */
    uint64_t obsolete_conn;                     /* numbers up to this one belong to a former list of hosts */
    bool has_ring;
    bool core_hangs;

    /* The present step. */
    uint64_t now_ms;
    uint64_t connected; /* the attempt that has succeeded, or 0 */
    uint64_t answered;  /* the connection on which INIT or an echo was answered, or 0 */

    /* The first rule that was broken, and how. Both are NULL until then. */
    const char *broken_rule;
    const char *violation;
};

void sockets_on_event(struct sockets *sockets, const struct agent_event *event);
void sockets_on_action(struct sockets *sockets, const struct actions *actions,
                       const struct agent_action *action);
void sockets_after_step(struct sockets *sockets);

/* Notes that the present event answers one of the session's echoes, which must end all attempts. */
void sockets_note_echo(struct sockets *sockets);

/* Notes that the present step changes the list of hosts, which makes all lookups and addresses obsolete. */
void sockets_forget_hosts(struct sockets *sockets);

/* These return the open lookup or attempt with this number, or NULL. */
const struct open_socket *sockets_lookup(const struct sockets *sockets, uint64_t conn);
const struct open_socket *sockets_attempt(const struct sockets *sockets, uint64_t conn);

/* Returns whether a lookup, an attempt or the connection has this number. */
bool sockets_is_open(const struct sockets *sockets, uint64_t conn);

/* Returns whether the latest successful lookup of the socket's host has returned its address. */
bool sockets_is_listed(const struct sockets *sockets, const struct open_socket *socket);

#endif
