/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The clients' TCP connections, and the table that owns them. The table finds a connection by its ID, and
 * keeps each connection in the epoll set that its state calls for (server.h explains the three sets). This
 * module knows nothing about votes.
 *
 * A closed connection stays in memory until connection_table_free_closed(), because callers further up the
 * stack may still point to it.
 */
#ifndef QUORATE_QNETD_SERVER_CONNECTION_H
#define QUORATE_QNETD_SERVER_CONNECTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/tls/message_stream.h"
#include "qnetd/server/listener.h"

#define CONNECTION_ORIGIN_BUCKETS 1024

enum connection_phase {
    CONNECTION_TALKING,  /* exchanging messages, in plain text or over TLS */
    CONNECTION_GREETING, /* after STARTTLS: waiting for our output to be sent, then for the ClientHello */
    CONNECTION_HANDSHAKING,
    CONNECTION_HUNG_UP /* the client has closed its end, and closing ours has been postponed */
};

struct connection {
    uint64_t id; /* see connection_table */
    struct message_stream stream;
    int epoll_fd;          /* the set in which the socket is registered, or -1 */
    uint32_t epoll_events; /* the events for which the socket is registered */

    enum connection_phase phase; /* change it with connection_set_phase() */
    bool has_input;              /* input is buffered that epoll does not know about */
    bool member;                 /* INIT has been accepted; until then the client counts as unauthenticated */
    bool begun;                  /* the first byte has been checked for an enrolment request */
    bool can_wait;               /* the client's PREINIT allows other handshakes to go first */
    bool queued;                 /* in CONNECTION_GREETING: the client waits in the handshake queue */
    bool passed_on;              /* the socket was handed to the enrolment process */
    uint64_t since_ms;           /* when the connection was accepted, or when its handshake began */
    struct connection *closed_next;      /* link in connection_table.closed */
    TAILQ_ENTRY(connection) handshaking; /* link in connection_table.handshakes */
    char peer[LISTENER_PEER_SIZE];
    uint32_t origin; /* a hash of the peer's address or network */
    /* The client's last message was a PREINIT, and the client is not a connection test. */
    bool has_only_greeted;

    /* The following fields are for the roster. */
    char *node_name;                 /* the name from INIT, kept until INIT is accepted; or NULL */
    uint64_t heard_ms;               /* when the last complete message arrived */
    struct roster_node *roster_node; /* NULL until INIT is accepted */
    /* The node's arrival is in the log of decisions, so its departure must be logged too. */
    bool has_arrived;
    bool was_closed_by_peer;

    /* In a group of arbiters, answers are held back (actions.h). */
    bool needs_proof;    /* answers must wait for a keep-alive; set from INIT_REPLY on */
    uint32_t held_count; /* messages in `held`; they are discarded if the connection closes */
    struct q_buf held;
    LIST_ENTRY(connection) holding; /* in server_actions.holding, while held_count > 0 */
};

/*
 * A connection's ID has the descriptor in its low 32 bits, which makes it an index into by_fd. The high bits
 * are a serial number, so that an ID which the arbiter has kept never refers to a later connection.
 */
struct connection_table {
    struct connection **by_fd; /* NULL where a descriptor is not an open connection */
    size_t size, capacity;
    uint32_t count;  /* open connections */
    uint32_t serial; /* the serial number of the newest connection; never 0 */
    struct message_stream_limits limits;

    int members_epoll;
    int unauthenticated_epoll;
    int queue_epoll;

    TAILQ_HEAD(, connection) handshakes; /* connections in CONNECTION_HANDSHAKING, oldest first */
    uint32_t handshake_count;
    uint32_t hangup_count;                               /* connections in CONNECTION_HUNG_UP */
    uint32_t unauthenticated[CONNECTION_ORIGIN_BUCKETS]; /* connections without INIT, per origin */

    /* Optional: called when a member's connection has been closed. */
    void (*on_member_closed)(void *context, struct connection *connection);
    void *context;

    struct connection *closed; /* closed connections that are not freed yet */
    uint32_t freed_count;      /* how many connections were freed; the server resets this */
};

/*
 * Creates an empty table. On failure it returns Q_ERR_IO, with errno set. Call connection_table_fini() even
 * then.
 */
enum q_err connection_table_init(struct connection_table *table, const struct message_stream_limits *limits);

/* Closes and frees all connections, and closes the epoll sets. */
void connection_table_fini(struct connection_table *table);

/* Returns NULL if no open connection has that ID. */
struct connection *connection_table_get(const struct connection_table *table, uint64_t id);

void connection_table_close_all(struct connection_table *table);
void connection_table_free_closed(struct connection_table *table);

/* Adds a connection, which then owns `fd`. Returns NULL if out of memory, and leaves `fd` to the caller. */
struct connection *connection_new(struct connection_table *table, int fd, const struct listener_peer *peer);

/* Sends what the socket accepts now, shuts TLS down and closes the socket. The arbiter is not told. */
void connection_close(struct connection_table *table, struct connection *connection);

void connection_set_phase(struct connection_table *table, struct connection *connection,
                          enum connection_phase phase);

/* Lifts the limits for unauthenticated clients. Call it once, when the client's INIT has been accepted. */
void connection_set_member(struct connection_table *table, struct connection *connection);

/* Returns whether unusually many unauthenticated clients share this connection's origin. */
bool connection_origin_is_crowded(const struct connection_table *table, const struct connection *connection);

/* Updates the socket's epoll set and events to match the connection's state. Returns Q_ERR_IO on failure. */
enum q_err connection_watch(const struct connection_table *table, struct connection *connection);

/*
 * Removes the socket from its epoll set. Call this before the socket is passed to another process. Otherwise
 * epoll keeps reporting the socket for as long as that process has it open.
 */
void connection_unwatch(struct connection *connection);

/* Returns whether the client has stopped reading. Until it catches up, we do not read from it. */
bool connection_is_behind(const struct connection *connection);

#endif
