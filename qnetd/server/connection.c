/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/server/connection.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/base/array.h"
#include "common/os/clock.h"

/* The largest message before INIT is accepted. PREINIT and INIT take a few hundred bytes. */
#define UNAUTHENTICATED_MESSAGE_SIZE 4096

/* This many unauthenticated clients from one origin are normal: several nodes may share a gateway. */
#define UNAUTHENTICATED_PER_ORIGIN 16

enum q_err connection_table_init(struct connection_table *table, const struct message_stream_limits *limits)
{
    *table = (struct connection_table){.limits = *limits};
    TAILQ_INIT(&table->handshakes);
    table->members_epoll = epoll_create1(EPOLL_CLOEXEC);
    table->unauthenticated_epoll = epoll_create1(EPOLL_CLOEXEC);
    table->queue_epoll = epoll_create1(EPOLL_CLOEXEC);
    if (table->members_epoll < 0 || table->unauthenticated_epoll < 0 || table->queue_epoll < 0)
        return Q_ERR_IO;
    return Q_OK;
}

void connection_table_fini(struct connection_table *table)
{
    const int fds[] = {table->members_epoll, table->unauthenticated_epoll, table->queue_epoll};

    connection_table_close_all(table);
    connection_table_free_closed(table);
    free(table->by_fd);
    for (size_t i = 0; i < ARRAY_COUNT(fds); i++) {
        if (fds[i] >= 0)
            close(fds[i]);
    }
}

struct connection *connection_table_get(const struct connection_table *table, uint64_t id)
{
    struct connection *connection = (uint32_t)id < table->size ? table->by_fd[(uint32_t)id] : NULL;

    return connection != NULL && connection->id == id ? connection : NULL;
}

void connection_table_close_all(struct connection_table *table)
{
    for (size_t i = 0; i < table->size; i++) {
        if (table->by_fd[i] != NULL)
            connection_close(table, table->by_fd[i]);
    }
}

void connection_table_free_closed(struct connection_table *table)
{
    while (table->closed != NULL) {
        struct connection *connection = table->closed;

        table->closed = connection->closed_next;
        message_stream_fini(&connection->stream);
        q_buf_fini(&connection->held);
        free(connection->node_name);
        free(connection);
        table->freed_count++;
    }
}

static size_t bucket_of(const struct connection *connection)
{
    return connection->origin % CONNECTION_ORIGIN_BUCKETS;
}

struct connection *connection_new(struct connection_table *table, int fd, const struct listener_peer *peer)
{
    struct connection *connection;

    while (table->size <= (size_t)fd) {
        if (!ARRAY_HAS_ROOM(table->by_fd, table->size, table->capacity))
            return NULL;
        table->by_fd[table->size++] = NULL;
    }
    connection = table->by_fd[fd] = calloc(1, sizeof(*connection));
    if (connection == NULL)
        return NULL;
    table->count++;
    table->serial = table->serial % UINT32_MAX + 1;
    connection->id = (uint64_t)table->serial << 32 | (uint32_t)fd;
    connection->epoll_fd = -1;
    connection->since_ms = clock_monotonic_ms();
    message_stream_init(&connection->stream, fd, &table->limits);
    wire_framer_set_size_max(&connection->stream.framer,
                             MIN(table->limits.receive_size, UNAUTHENTICATED_MESSAGE_SIZE));
    snprintf(connection->peer, sizeof(connection->peer), "%s", peer->text);
    connection->origin = peer->origin;
    table->unauthenticated[bucket_of(connection)]++;
    return connection;
}

void connection_close(struct connection_table *table, struct connection *connection)
{
    table->by_fd[connection->stream.fd] = NULL;
    table->count--;
    if (!connection->member)
        table->unauthenticated[bucket_of(connection)]--;
    if (connection->held_count > 0)
        LIST_REMOVE(connection, holding);
    connection->held_count = 0;
    message_stream_close(&connection->stream,
                         connection->phase != CONNECTION_HANDSHAKING && !connection->passed_on);
    /* Leaving the present phase updates the counts of handshakes and hang-ups. */
    connection_set_phase(table, connection, CONNECTION_TALKING);
    connection->closed_next = table->closed;
    table->closed = connection;
    if (connection->member && table->on_member_closed != NULL)
        table->on_member_closed(table->context, connection);
}

void connection_set_phase(struct connection_table *table, struct connection *connection,
                          enum connection_phase phase)
{
    if (connection->phase == CONNECTION_HANDSHAKING) {
        TAILQ_REMOVE(&table->handshakes, connection, handshaking);
        table->handshake_count--;
    } else if (connection->phase == CONNECTION_HUNG_UP) {
        table->hangup_count--;
    }
    connection->phase = phase;
    if (phase == CONNECTION_HANDSHAKING) {
        TAILQ_INSERT_TAIL(&table->handshakes, connection, handshaking);
        table->handshake_count++;
        connection->since_ms = clock_monotonic_ms();
    } else if (phase == CONNECTION_HUNG_UP) {
        table->hangup_count++;
    }
}

void connection_set_member(struct connection_table *table, struct connection *connection)
{
    connection->member = true;
    table->unauthenticated[bucket_of(connection)]--;
    wire_framer_set_size_max(&connection->stream.framer, table->limits.receive_size);
}

bool connection_origin_is_crowded(const struct connection_table *table, const struct connection *connection)
{
    return table->unauthenticated[bucket_of(connection)] > UNAUTHENTICATED_PER_ORIGIN;
}

static int wanted_epoll(const struct connection_table *table, const struct connection *connection)
{
    if (connection->phase == CONNECTION_TALKING && connection->member)
        return table->members_epoll;
    if (connection->phase == CONNECTION_GREETING && connection->queued)
        return table->queue_epoll;
    return table->unauthenticated_epoll;
}

static uint32_t wanted_events(const struct connection *connection)
{
    bool wants_write = tls_channel_want(&connection->stream.channel) == TLS_WANT_WRITE;
    bool has_output = message_stream_has_output(&connection->stream);

    switch (connection->phase) {
    case CONNECTION_HANDSHAKING:
        return wants_write ? EPOLLOUT : EPOLLIN;
    case CONNECTION_HUNG_UP:
        return EPOLLIN;
    case CONNECTION_GREETING:
        return has_output ? EPOLLOUT : EPOLLIN;
    case CONNECTION_TALKING:
        break;
    }
    if (connection_is_behind(connection))
        return EPOLLOUT;
    /* epoll does not know about buffered input. Asking for EPOLLOUT gets the connection another turn. */
    return has_output || wants_write || connection->has_input ? EPOLLIN | EPOLLOUT : EPOLLIN | EPOLLRDHUP;
}

enum q_err connection_watch(const struct connection_table *table, struct connection *connection)
{
    int epoll_fd = wanted_epoll(table, connection);
    struct epoll_event event = {.events = wanted_events(connection), .data.u64 = connection->id};
    bool moves = connection->epoll_fd != epoll_fd;
    int operation = moves ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;

    if (!moves && event.events == connection->epoll_events)
        return Q_OK;
    if (moves)
        connection_unwatch(connection);
    if (epoll_ctl(epoll_fd, operation, connection->stream.fd, &event) != 0)
        return Q_ERR_IO;
    connection->epoll_fd = epoll_fd;
    connection->epoll_events = event.events;
    return Q_OK;
}

void connection_unwatch(struct connection *connection)
{
    if (connection->epoll_fd >= 0)
        epoll_ctl(connection->epoll_fd, EPOLL_CTL_DEL, connection->stream.fd, NULL);
    connection->epoll_fd = -1;
}

bool connection_is_behind(const struct connection *connection)
{
    return connection->stream.out_messages > 1 && !connection->stream.channel.send_broken;
}
