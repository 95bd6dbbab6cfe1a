/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/connection.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>

#include "common/array.h"
#include "common/clock.h"

struct connection *connection_table_get(const struct connection_table *table, uint64_t id)
{
    struct connection *connection = (uint32_t)id < table->size ? table->by_fd[(uint32_t)id] : NULL;

    return connection != NULL && connection->id == id ? connection : NULL;
}

struct connection *connection_new(struct connection_table *table, int fd, const struct listener_peer *peer,
                                  const struct message_stream_limits *limits)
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
    message_stream_init(&connection->stream, fd, limits);
    snprintf(connection->peer, sizeof(connection->peer), "%s", peer->text);
    connection->origin = peer->origin;
    return connection;
}

void connection_close(struct connection_table *table, struct connection *connection)
{
    table->by_fd[connection->stream.fd] = NULL;
    table->count--;
    if (connection->held_count > 0)
        LIST_REMOVE(connection, holding);
    connection->held_count = 0;
    message_stream_close(&connection->stream,
                         connection->phase != CONNECTION_HANDSHAKING && !connection->passed_on);
}

void connection_free(struct connection *connection)
{
    message_stream_fini(&connection->stream);
    q_buf_fini(&connection->held);
    free(connection);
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
    /* A socket that can be written to is reported at once: so is one whose input has already been read. */
    return has_output || wants_write || connection->has_input ? EPOLLIN | EPOLLOUT : EPOLLIN | EPOLLRDHUP;
}

enum q_err connection_watch(struct connection *connection, int epoll_fd)
{
    struct epoll_event event = {.events = wanted_events(connection), .data.u64 = connection->id};
    bool moves = connection->epoll_fd != epoll_fd;

    if (!moves && event.events == connection->epoll_events)
        return Q_OK;
    if (moves)
        connection_unwatch(connection);
    if (epoll_ctl(epoll_fd, moves ? EPOLL_CTL_ADD : EPOLL_CTL_MOD, connection->stream.fd, &event) != 0)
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
