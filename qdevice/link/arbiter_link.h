/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The device's connection to its arbiter. It carries out the agent's actions (resolve, connect, start TLS,
 * send, close) and reports the results as events. It has one connection at a time, and never blocks. No
 * events are delivered for a connection that the agent has closed.
 */
#ifndef QUORATE_QDEVICE_LINK_ARBITER_LINK_H
#define QUORATE_QDEVICE_LINK_ARBITER_LINK_H

#include <stdbool.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/tls/credentials.h"
#include "common/tls/message_stream.h"
#include "qdevice/link/resolver.h"
#include "qdevice/logic/agent.h"

enum arbiter_link_state {
    ARBITER_LINK_NONE,
    ARBITER_LINK_CONNECTING,
    ARBITER_LINK_OPEN,
    ARBITER_LINK_TLS_DUE,
    ARBITER_LINK_HANDSHAKE
};

struct arbiter_link {
    qb_loop_t *loop;
    struct message_stream_limits limits;
    void (*on_event)(void *context, struct agent_event *event); /* fills in time and randomness */
    void *context;

    struct resolver resolver;
    struct resolver_answer addresses; /* of the newest lookup that brought any */
    uint64_t conn;
    enum arbiter_link_state state;
    struct message_stream stream;        /* unless ARBITER_LINK_NONE */
    int32_t events;                      /* registered */
    struct tls_credentials *credentials; /* for the handshake that is due; a reference of ours */
    bool has_input;                      /* some is buffered that the loop does not know of */
    bool was_closed_cleanly;             /* the latest TLS connection, by the arbiter */
    char peer[64];
    time_t warned_not_before;    /* of the arbiter's certificate that the clock was last found to be behind */
    struct wire_message message; /* scratch */
};

void arbiter_link_init(struct arbiter_link *link, qb_loop_t *loop, const struct message_stream_limits *limits,
                       void (*on_event)(void *context, struct agent_event *event), void *context);

/*
 * Carries out one action each. An error means that it failed at once; report it to the agent as the event
 * that the action would have been answered with (RESOLVED without addresses, DISCONNECTED), after all actions
 * of the step.
 */
enum q_err arbiter_link_resolve(struct arbiter_link *link, uint64_t conn, const char *host, uint16_t port,
                                int ip_version, struct q_failure *why);
enum q_err arbiter_link_connect(struct arbiter_link *link, uint64_t conn, uint32_t address,
                                struct q_failure *why);
enum q_err arbiter_link_send(struct arbiter_link *link, const uint8_t *bytes, size_t size,
                             struct q_failure *why);
/* Begins the handshake; SECURED or DISCONNECTED follows. */
void arbiter_link_start_tls(struct arbiter_link *link, struct tls_credentials *credentials);
void arbiter_link_close(struct arbiter_link *link, bool clean_shutdown);

/* Returns the address of the present connection, as in "192.0.2.1:5403"; "" without one. */
const char *arbiter_link_peer(const struct arbiter_link *link);

#endif
