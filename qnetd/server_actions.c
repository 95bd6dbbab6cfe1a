/* SPDX-License-Identifier: BSD-3-Clause */
/* Carries out the arbiter's actions. Never calls the arbiter: resulting events are queued. */
#include <stdlib.h>

#include "common/array.h"
#include "common/clock.h"
#include "common/log.h"
#include "qnetd/server_internal.h"

/* Up to this many newcomers from one address are normal: several nodes may share a site's gateway. */
#define ADDRESS_NEWCOMERS_MAX 16

uint32_t *server_newcomers(struct server *server, const struct connection *connection)
{
    return &server->newcomers[connection->origin % SERVER_ADDRESS_BUCKETS];
}

void server_note_member(struct server *server, struct connection *connection)
{
    if (connection->member || arbiter_member(server->arbiter, connection->id, NULL) == NULL)
        return;
    connection->member = true;
    --*server_newcomers(server, connection);
    wire_framer_set_size_max(&connection->stream.framer, server->settings->logic.maximum_request_size);
}

void server_set_phase(struct server *server, struct connection *connection, enum connection_phase phase)
{
    if (connection->phase == CONNECTION_HANDSHAKING) {
        TAILQ_REMOVE(&server->handshakes, connection, handshaking);
        server->handshake_count--;
    }
    server->hangup_count -= connection->phase == CONNECTION_HUNG_UP;
    connection->phase = phase;
    server->hangup_count += phase == CONNECTION_HUNG_UP;
    if (phase == CONNECTION_HANDSHAKING) {
        TAILQ_INSERT_TAIL(&server->handshakes, connection, handshaking);
        server->handshake_count++;
        connection->since_ms = clock_monotonic_ms();
    }
}

void server_drop(struct server *server, struct connection *connection)
{
    if (!connection->member)
        --*server_newcomers(server, connection);
    connection_close(&server->connections, connection);
    server_set_phase(server, connection, CONNECTION_TALKING); /* no longer counted */
    connection->closed_next = server->closed;
    server->closed = connection;
}

void server_drop_all(struct server *server)
{
    for (size_t i = 0; i < server->connections.size; i++) {
        if (server->connections.by_fd[i] != NULL)
            server_drop(server, server->connections.by_fd[i]);
    }
}

void server_free_closed(struct server *server)
{
    while (server->closed != NULL) {
        struct connection *connection = server->closed;

        server->closed = connection->closed_next;
        connection_free(connection);
        server->closed_count++;
    }
}

static void follow_up(struct server *server, const struct arbiter_event *event)
{
    /* Losing one would break the contract with the arbiter: a vote could be given twice. */
    if (!ARRAY_HAS_ROOM(server->follow_ups, server->follow_up_count, server->follow_up_capacity)) {
        log_line(LOG_CRIT, "Out of memory");
        abort();
    }
    server->follow_ups[server->follow_up_count++] = *event;
}

/* A connection that fails while actions are carried out is closed at once and reported afterwards. */
static void lose(struct server *server, struct connection *connection)
{
    struct arbiter_event event = {.type = ARBITER_EV_DISCONNECTED,
                                  .conn = connection->id,
                                  .u.disconnected.how = ARBITER_GONE_SEND_FAILED};

    server_drop(server, connection);
    follow_up(server, &event);
}

bool server_send(struct server *server, struct connection *connection, const uint8_t *bytes, size_t size,
                 bool more)
{
    enum q_err err = message_stream_send(&connection->stream, &server->limits, bytes, size, more);

    if (err == Q_OK)
        err = more ? Q_OK : connection_watch(connection, connection->epoll_fd);
    if (err == Q_OK)
        return true;
    if (err == Q_ERR_LIMIT)
        note_log_closed(&server->note_log, connection->peer,
                        "it does not read its messages (max_client_send_buffers)", clock_monotonic_ms());
    else if (log_enabled(LOG_DEBUG))
        log_line(LOG_DEBUG, "client %s: cannot send: %s", connection->peer,
                 tls_channel_error(&connection->stream.channel));
    lose(server, connection);
    return false;
}

static void carry_out_send(struct server *server, size_t index)
{
    const struct actions *actions = &server->actions;
    const struct arbiter_action *action = actions_at(actions, index);
    struct connection *connection = connection_table_get(&server->connections, action->conn);
    /* Two messages to the same peer leave in one segment. */
    const struct arbiter_action *next = index + 1 < actions->count ? actions_at(actions, index + 1) : NULL;
    bool more = next != NULL && next->type == ARBITER_ACT_SEND && next->conn == action->conn;
    const uint8_t *bytes = actions_bytes(actions, action->data);

    if (connection == NULL) /* it has just failed, and the arbiter will be told */
        return;
    /* INIT_REPLY is the first message that depends on the cluster. A stranger never gets one. */
    if (server->group != NULL && (bytes[0] << 8 | bytes[1]) == WIRE_INIT_REPLY)
        connection->needs_proof = true;
    if (!connection->needs_proof) {
        (void)server_send(server, connection, bytes, action->data.size, more);
        return;
    }
    server_note_member(server, connection); /* its INIT may have waited for etcd */
    if (group_hold(server->group, connection, bytes, action->data.size))
        return;
    note_log_closed(&server->note_log, connection->peer,
                    "too many answers to it wait for etcd (max_client_send_buffers)", clock_monotonic_ms());
    lose(server, connection);
}

static void carry_out_start_tls(struct server *server, uint64_t conn)
{
    struct connection *connection = connection_table_get(&server->connections, conn);
    bool in_line;

    if (connection == NULL)
        return;
    if (wire_framer_buffered(&connection->stream.framer) > 0 || connection->held_count > 0 ||
        server->identity->credentials == NULL) {
        note_log_closed(&server->note_log, connection->peer, "plain text after STARTTLS",
                        clock_monotonic_ms());
        lose(server, connection);
        return;
    }
    server_set_phase(server, connection, CONNECTION_GREETING);
    in_line = connection->can_wait || *server_newcomers(server, connection) > ADDRESS_NEWCOMERS_MAX;
    if (connection_watch(connection, in_line ? server->queue_epoll : server->unauthenticated_epoll) != Q_OK)
        lose(server, connection);
}

static void carry_out_close(struct server *server, const struct arbiter_action *action)
{
    struct connection *connection = connection_table_get(&server->connections, action->conn);

    note_log_write(&server->note_log, server->arbiter, &server->actions, action,
                   connection == NULL ? "(gone)" : connection->peer, clock_monotonic_ms());
    if (connection != NULL)
        server_drop(server, connection);
}

static void carry_out_persist(struct server *server, const struct arbiter_action *action)
{
    const struct actions *actions = &server->actions;
    struct wire_bytes name = {actions_bytes(actions, action->name), action->name.size};
    struct arbiter_event event = {
        .type = ARBITER_EV_PERSISTED,
        .u.persisted = {.cluster_id = action->cluster_id, .generation = action->generation}};

    event.u.persisted.result =
        state_dir_persist(server->state, name, actions_bytes(actions, action->data), action->data.size);
    follow_up(server, &event);
}

static void carry_out_note(struct server *server, const struct arbiter_action *action)
{
    const struct actions *actions = &server->actions;
    struct connection *connection = connection_table_get(&server->connections, action->conn);

    struct wire_bytes name = {actions_bytes(actions, action->name), action->name.size};

    if (note_log_write(&server->note_log, server->arbiter, actions, action,
                       connection == NULL ? NULL : connection->peer, clock_monotonic_ms()) &&
        action->kind == ARBITER_NOTE_DECISION)
        decisions_add(&server->decisions, clock_wall_ms(), action->priority, name, action->node_id,
                      actions_text(actions, action->data));
}

void server_carry_out(struct server *server)
{
    for (size_t i = 0; i < server->actions.count; i++) {
        const struct arbiter_action *action = actions_at(&server->actions, i);
        struct wire_bytes name;

        switch (action->type) {
        case ARBITER_ACT_SEND:
            carry_out_send(server, i);
            break;
        case ARBITER_ACT_START_TLS:
            carry_out_start_tls(server, action->conn);
            break;
        case ARBITER_ACT_CLOSE:
            carry_out_close(server, action);
            break;
        case ARBITER_ACT_PERSIST:
        case ARBITER_ACT_FORGET:
        case ARBITER_ACT_CLAIM:
            name = (struct wire_bytes){actions_bytes(&server->actions, action->name), action->name.size};
            if (server->group != NULL)
                group_carry_out(server->group, action, &server->actions);
            else if (action->type == ARBITER_ACT_PERSIST)
                carry_out_persist(server, action);
            else
                state_dir_forget(server->state, name);
            break;
        case ARBITER_ACT_NOTE:
            carry_out_note(server, action);
            break;
        }
    }
    actions_reset(&server->actions);
}
