/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The device's connection to its arbiter. It carries out the agent's actions (resolve, connect, adopt, start
 * TLS, send, close) and reports the results as events. It has several lookups and TCP attempts at a time, but
 * one connection, and never blocks. No events are delivered for anything that the agent has closed.
 */
#ifndef QUORATE_QDEVICE_LINK_ARBITER_LINK_H
#define QUORATE_QDEVICE_LINK_ARBITER_LINK_H

#include <stdbool.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/tls/credentials.h"
#include "common/tls/message_stream.h"
#include "qdevice/link/resolver.h"
#include "qdevice/logic/agent/agent.h"

enum arbiter_link_state {
    ARBITER_LINK_NONE,
    ARBITER_LINK_OPEN,
    ARBITER_LINK_TLS_DUE,
    ARBITER_LINK_HANDSHAKE
};

#define ARBITER_LINK_PEER_SIZE 80

/* A socket from AGENT_ACT_CONNECT, until it fails or the agent adopts or closes it. */
struct arbiter_attempt {
    struct arbiter_link *link;
    uint64_t conn; /* 0 if this slot is free */
    int fd;
    char peer[ARBITER_LINK_PEER_SIZE];
};

struct arbiter_link {
    qb_loop_t *loop;
    struct message_stream_limits limits;
    /* Receives the link's events. The callee must fill in now_ms and `random`. */
    void (*on_event)(void *context, struct agent_event *event);
    void *context;

    struct resolver resolvers[AGENT_HOSTS_MAX * AGENT_LOOKUPS_MAX];
    struct arbiter_attempt attempts[AGENT_ATTEMPTS_MAX];

    uint64_t conn;
    enum arbiter_link_state state;
    struct message_stream stream;        /* not valid in ARBITER_LINK_NONE */
    int32_t events;                      /* the poll events that are registered in the loop */
    struct tls_credentials *credentials; /* our own reference, for the TLS handshake */
    bool has_input;                      /* input is buffered that poll would not report */
    bool has_answered_over_tls;          /* this connection has carried a message since its handshake */
    bool was_closed_cleanly;             /* the arbiter ended the latest TLS connection with close_notify */
    char peer[ARBITER_LINK_PEER_SIZE];
    /*
     * The not_before time of the last arbiter certificate that caused a clock warning. It prevents repeats.
     */
    time_t warned_not_before;
    struct wire_message message; /* scratch space for the received message */
};

void arbiter_link_init(struct arbiter_link *link, qb_loop_t *loop, const struct message_stream_limits *limits,
                       void (*on_event)(void *context, struct agent_event *event), void *context);

/*
 * Carries out AGENT_ACT_RESOLVE. On an error, the caller must give the agent a RESOLVED event without
 * addresses, after all actions of the step.
 */
enum q_err arbiter_link_resolve(struct arbiter_link *link, uint64_t conn, const char *host, int ip_version,
                                struct q_failure *why);

/* Carries out AGENT_ACT_CONNECT. On an error, the caller must report DISCONNECTED after the step. */
enum q_err arbiter_link_connect(struct arbiter_link *link, uint64_t conn, const char *address, uint16_t port,
                                struct q_failure *why);

/* Carries out AGENT_ACT_ADOPT. */
void arbiter_link_adopt(struct arbiter_link *link, uint64_t conn);

/* Carries out AGENT_ACT_SEND. On an error, the caller must report DISCONNECTED after the step. */
enum q_err arbiter_link_send(struct arbiter_link *link, const uint8_t *bytes, size_t size,
                             struct q_failure *why);
/* Begins the handshake; SECURED or DISCONNECTED follows. */
void arbiter_link_start_tls(struct arbiter_link *link, struct tls_credentials *credentials);
/* Carries out AGENT_ACT_CLOSE. Does nothing if that lookup, attempt or connection has ended already. */
void arbiter_link_close(struct arbiter_link *link, uint64_t conn, bool clean_shutdown);
/* Closes all lookups and attempts, and the connection. */
void arbiter_link_fini(struct arbiter_link *link);

/* Returns whether this child process is running a lookup. */
bool arbiter_link_is_resolver(const struct arbiter_link *link, pid_t pid);

/* Returns the address of the present connection, as in "192.0.2.1:5403"; "" without one. */
const char *arbiter_link_peer(const struct arbiter_link *link);

#endif
