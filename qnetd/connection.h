/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * One client's TCP connection: its stream of messages, and what the server waits for. Made by the server when
 * it accepts, freed by it after the connection was closed. Knows nothing of votes.
 */
#ifndef QUORATE_QNETD_CONNECTION_H
#define QUORATE_QNETD_CONNECTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/tls/message_stream.h"
#include "qnetd/listener.h"

enum connection_phase {
    CONNECTION_TALKING,  /* messages, in plain text or under TLS */
    CONNECTION_GREETING, /* TLS starts when the queue has been sent and the client begins */
    CONNECTION_HANDSHAKING,
    CONNECTION_HUNG_UP /* the client has closed its end; ours waits to be closed */
};

struct connection {
    uint64_t id; /* see connection_table */
    struct message_stream stream;
    uint32_t epoll_events; /* registered now */
    int epoll_fd;          /* where */

    enum connection_phase phase;
    bool has_input;                      /* some is buffered that epoll does not know of */
    bool member;                         /* INIT has been accepted */
    bool begun;                          /* its first byte has been looked at */
    bool can_wait;                       /* its PREINIT lets other handshakes go first */
    bool passed_on;                      /* its socket was handed to another process */
    uint64_t since_ms;                   /* accepted, or in the handshake */
    struct connection *closed_next;      /* the server's list of those to be freed */
    TAILQ_ENTRY(connection) handshaking; /* the server's list of those in the handshake */
    char peer[LISTENER_PEER_SIZE];
    uint32_t origin; /* see listener_peer */

    /* With several arbiters (server_group.c). */
    bool needs_proof;    /* from INIT_REPLY on, answers wait for a pulse */
    uint32_t held_count; /* messages that wait; they are discarded if the connection closes */
    struct q_buf held;
    LIST_ENTRY(connection) holding; /* the group's list of those with held_count > 0 */
};

/*
 * All open connections; initially zero. An id is the descriptor in the low 32 bits, which the kernel keeps
 * small, and a serial number above, so that an id kept by the arbiter never means a later connection.
 */
struct connection_table {
    struct connection **by_fd; /* NULL: not a connection; the owner frees the array */
    size_t size, capacity;
    uint32_t count;  /* open connections */
    uint32_t serial; /* of the newest; skips 0 */
};

/* NULL: no open connection has that id. */
struct connection *connection_table_get(const struct connection_table *table, uint64_t id);

/* Takes ownership of the descriptor. NULL without memory (the caller then still owns it). */
struct connection *connection_new(struct connection_table *table, int fd, const struct listener_peer *peer,
                                  const struct message_stream_limits *limits);

/* Sends what the socket takes right now, says goodbye under TLS, closes the descriptor. */
void connection_close(struct connection_table *table, struct connection *connection);

/* After connection_close. */
void connection_free(struct connection *connection);

/* Waits, in that epoll instance, for what the connection wants now. Q_ERR_IO. */
enum q_err connection_watch(struct connection *connection, int epoll_fd);

/*
 * Another process handles this socket now; without this, epoll would keep reporting it as long as that
 * process has it open.
 */
void connection_unwatch(struct connection *connection);

/* It does not read what it is sent: until it does, its messages are not read either. */
bool connection_is_behind(const struct connection *connection);

#endif
