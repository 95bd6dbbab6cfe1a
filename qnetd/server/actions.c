/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/server/actions.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "common/base/array.h"
#include "common/base/printable.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/tls/peer_names.h"
#include "qnetd/logic/cluster.h"

/* Precedes each message in connection->held. */
struct held_header {
    uint64_t keepalive; /* the keep-alive that must succeed before the message is sent */
    size_t size;
};

/* ---- events for the arbiter ---------------------------------------------------------------------------- */

static void queue_event(struct server_actions *actions, const struct arbiter_event *event)
{
    /*
     * Abort if memory runs out. A lost event would break the step contract, and a vote could be given twice.
     */
    q_require_memory(ARRAY_HAS_ROOM(actions->events, actions->event_count, actions->event_capacity));
    actions->events[actions->event_count++] = *event;
}

bool server_actions_take_event(struct server_actions *actions, struct arbiter_event *event)
{
    if (actions->events_taken == actions->event_count) {
        actions->events_taken = actions->event_count = 0;
        return false;
    }
    *event = actions->events[actions->events_taken++];
    return true;
}

/* Closes a connection that has failed during an action, and queues an event that tells the arbiter. */
static void lose(struct server_actions *actions, struct connection *connection)
{
    struct arbiter_event event = {
        .type = ARBITER_EV_DISCONNECTED, .conn = connection->id, .u.disconnected.how = ARBITER_GONE_DROPPED};

    connection_close(actions->connections, connection);
    queue_event(actions, &event);
}

/* ---- the roster ---------------------------------------------------------------------------------------- */

void server_actions_note_member(struct server_actions *actions, struct connection *connection)
{
    const struct cluster *cluster;
    const struct member *member =
        connection->member ? NULL : arbiter_member(actions->arbiter, connection->id, &cluster);
    const struct tls_peer_names *certificate;
    struct roster_arrival arrival;

    /* Also skip a connection that failed while its INIT was answered. The arbiter has not been told yet. */
    if (member == NULL || connection_table_get(actions->connections, connection->id) == NULL)
        return;
    connection_set_member(actions->connections, connection);
    certificate = tls_channel_peer(&connection->stream.channel);
    arrival = (struct roster_arrival){.cluster_name = cluster->name,
                                      .node_id = member->node_id,
                                      .name = connection->node_name,
                                      .peer = connection->peer,
                                      .is_verified = member->tls_cert_verified};
    if (certificate != NULL) {
        arrival.certificate_expires_s = certificate->not_after;
        arrival.certified = certificate->node;
        arrival.identity = certificate->cluster;
        if (arrival.name == NULL)
            arrival.name = certificate->node;
    }
    connection->roster_node = roster_join(actions->roster, &arrival);
    free(connection->node_name);
    connection->node_name = NULL;
}

void server_actions_note_name(struct connection *connection, const struct wire_message *message)
{
    struct wire_bytes name = message->u.init.node_name;

    if (message->type == WIRE_INIT && !connection->member && name.size > 0 &&
        printable_is_plain(name.data, name.size)) {
        free(connection->node_name);
        connection->node_name = calloc(1, name.size + 1);
        if (connection->node_name != NULL)
            memcpy(connection->node_name, name.data, name.size);
    }
}

void server_actions_note_nodes(struct server_actions *actions, struct connection *connection,
                               const struct wire_message *message)
{
    const struct roster_node *node = connection->roster_node;

    if (message->type != WIRE_NODE_LIST || node == NULL ||
        (message->u.node_list.list_type != WIRE_LIST_INITIAL_CONFIG &&
         message->u.node_list.list_type != WIRE_LIST_CHANGED_CONFIG))
        return;
    /* The arrival is logged only with the node list, so that a mere connection test leaves no entry. */
    if (!connection->has_arrived)
        decisions_add_presence(actions->decisions, clock_wall_ms(), node->cluster->name, DECIDED_CONNECTED,
                               node->id, 0);
    connection->has_arrived = true;
    roster_configure(actions->roster, actions->arbiter, node->cluster);
}

bool server_actions_note_stop(struct connection *connection, const struct wire_message *message)
{
    struct roster_node *node = connection->roster_node;
    char line[FIELDS_SIZE];

    if (node == NULL || message->type != WIRE_SET_OPTION || (message->present & WIRE_HAS_FIELDS) == 0)
        return false;
    printable_text(message->fields.data, message->fields.size, line, sizeof(line));
    if (fields_find(line, "stopping") == NULL)
        return false;
    node->was_stopped = true;
    node->is_leaving = fields_is(line, "stopping", "leave");
    return true;
}

/*
 * Returns what is known about the end of a node's connection. Only our device announces that it stops.
 * Upstream's closes the connection in the same way when it is stopped, when corosync has crashed, and when it
 * is about to reconnect (docs/spec/observed.md).
 */
static enum cause_decided how_it_left(const struct connection *connection)
{
    if (connection->roster_node->was_stopped)
        return DECIDED_STOPPED;
    return connection->was_closed_by_peer ? DECIDED_DISCONNECTED : DECIDED_LOST;
}

void server_actions_on_member_closed(void *context, struct connection *connection)
{
    struct server_actions *actions = context;
    int64_t silent_ms = (int64_t)(clock_monotonic_ms() - connection->heard_ms);
    struct roster_node *node = connection->roster_node;

    if (node == NULL)
        return;
    if (connection->has_arrived)
        decisions_add_presence(actions->decisions, clock_wall_ms(), node->cluster->name,
                               how_it_left(connection), node->id, (uint32_t)(silent_ms / 1000));
    roster_leave(actions->roster, actions->arbiter, node, (clock_wall_ms() - silent_ms) / 1000);
    connection->roster_node = NULL;
}

/* ---- sending ------------------------------------------------------------------------------------------- */

/* Sends a message without holding it back. Returns false if the connection was lost. */
static bool send_now(struct server_actions *actions, struct connection *connection, const uint8_t *bytes,
                     size_t size, bool more)
{
    enum q_err err =
        message_stream_send(&connection->stream, &actions->connections->limits, bytes, size, more);

    if (err == Q_OK)
        err = more ? Q_OK : connection_watch(actions->connections, connection);
    if (err == Q_OK)
        return true;
    if (err == Q_ERR_LIMIT)
        note_log_closed(actions->note_log, connection->peer,
                        "it does not read its messages (max_client_send_buffers)", clock_monotonic_ms());
    else if (log_enabled(LOG_DEBUG))
        log_line(LOG_DEBUG, "client %s: cannot send: %s", connection->peer,
                 tls_channel_error(&connection->stream.channel));
    lose(actions, connection);
    return false;
}

static int message_type(const uint8_t *bytes)
{
    return (int)q_big_endian(bytes, 2);
}

/* Holds a message back until the next keep-alive has succeeded. */
static void hold(struct server_actions *actions, struct connection *connection, const uint8_t *bytes,
                 size_t size)
{
    struct held_header header = {group_next_keepalive(actions->group), size};
    /*
     * Hold only one answer for an unauthenticated client: there can be any number of such clients, and one
     * keep-alive releases all their answers at once.
     */
    uint32_t held_max = connection->member ? actions->connections->limits.queued_messages : 1;

    if (connection->held_count >= held_max) {
        note_log_closed(actions->note_log, connection->peer,
                        "too many answers to it wait for etcd (max_client_send_buffers)",
                        clock_monotonic_ms());
        lose(actions, connection);
        return;
    }
    q_buf_append(&connection->held, &header, sizeof(header));
    q_buf_append(&connection->held, bytes, size);
    q_require_memory(!connection->held.failed);
    if (connection->held_count++ == 0)
        LIST_INSERT_HEAD(&actions->holding, connection, holding);
    /*
     * Send the next keep-alive early, with two exceptions. Echo replies can wait for the regular keep-alive,
     * and unauthenticated clients must not be able to put load on etcd.
     */
    if (connection->member && message_type(bytes) != WIRE_ECHO_REPLY)
        group_hurry(actions->group);
}

static void release_connection(struct server_actions *actions, struct connection *connection,
                               uint64_t keepalive)
{
    struct held_header header;

    while (connection->held_count > 0) {
        const uint8_t *first = q_buf_bytes(&connection->held);

        memcpy(&header, first, sizeof(header));
        if (header.keepalive > keepalive ||
            !send_now(actions, connection, first + sizeof(header), header.size, false))
            return;
        q_buf_consume(&connection->held, sizeof(header) + header.size);
        connection->held_count--;
    }
    LIST_REMOVE(connection, holding);
    q_buf_fini(&connection->held);
}

void server_actions_release(struct server_actions *actions, uint64_t keepalive)
{
    struct connection *next;

    for (struct connection *one = LIST_FIRST(&actions->holding); one != NULL; one = next) {
        next = LIST_NEXT(one, holding);
        release_connection(actions, one, keepalive);
    }
}

/* ---- the actions --------------------------------------------------------------------------------------- */

static void carry_out_send(struct server_actions *actions, const struct actions *list, size_t index)
{
    const struct arbiter_action *action = actions_at(list, index);
    struct connection *connection = connection_table_get(actions->connections, action->conn);
    /* Consecutive messages to the same client are sent in one segment. */
    const struct arbiter_action *next = index + 1 < list->count ? actions_at(list, index + 1) : NULL;
    bool more = next != NULL && next->type == ARBITER_ACT_SEND && next->conn == action->conn;
    const uint8_t *bytes = actions_bytes(list, action->data);

    if (connection == NULL) /* the connection was just lost, and the arbiter will be told */
        return;
    /*
     * In an etcd group, messages that depend on the cluster's state are held until a later keep-alive
     * succeeds. INIT_REPLY is the first of them.
     */
    if (actions->group != NULL && message_type(bytes) == WIRE_INIT_REPLY)
        connection->needs_proof = true;
    if (!connection->needs_proof) {
        (void)send_now(actions, connection, bytes, action->data.size, more);
        return;
    }
    /* Check whether the client has become a member: an INIT that waited for etcd is accepted only now. */
    server_actions_note_member(actions, connection);
    hold(actions, connection, bytes, action->data.size);
}

static void carry_out_start_tls(struct server_actions *actions, uint64_t conn)
{
    struct connection *connection = connection_table_get(actions->connections, conn);

    if (connection == NULL)
        return;
    if (wire_framer_buffered(&connection->stream.framer) > 0 || connection->held_count > 0 ||
        actions->identity->credentials == NULL) {
        note_log_closed(actions->note_log, connection->peer, "plain text after STARTTLS",
                        clock_monotonic_ms());
        lose(actions, connection);
        return;
    }
    connection_set_phase(actions->connections, connection, CONNECTION_GREETING);
    connection->queued =
        connection->can_wait || connection_origin_is_crowded(actions->connections, connection);
    if (connection_watch(actions->connections, connection) != Q_OK)
        lose(actions, connection);
}

static void carry_out_close(struct server_actions *actions, const struct actions *list,
                            const struct arbiter_action *action)
{
    struct connection *connection = connection_table_get(actions->connections, action->conn);

    note_log_write(actions->note_log, actions->arbiter, list, action,
                   connection == NULL ? "(gone)" : connection->peer, clock_monotonic_ms());
    if (connection != NULL)
        connection_close(actions->connections, connection);
}

static void carry_out_persist(struct server_actions *actions, const struct actions *list,
                              const struct arbiter_action *action)
{
    struct wire_bytes name = {actions_bytes(list, action->name), action->name.size};
    struct arbiter_event event = {
        .type = ARBITER_EV_PERSISTED,
        .u.persisted = {.cluster_id = action->cluster_id, .generation = action->generation}};
    const uint8_t *bytes = actions_bytes(list, action->data);

    if (action->is_rewrite)
        event.u.persisted.result = state_dir_rewrite(actions->state, name, bytes, action->data.size);
    else
        event.u.persisted.result = state_dir_persist(actions->state, name, bytes, action->data.size);
    queue_event(actions, &event);
}

static void carry_out_note(struct server_actions *actions, const struct actions *list,
                           const struct arbiter_action *action)
{
    struct connection *connection = connection_table_get(actions->connections, action->conn);
    struct wire_bytes name = {actions_bytes(list, action->name), action->name.size};
    const char *peer = connection == NULL ? NULL : connection->peer;

    if (note_log_write(actions->note_log, actions->arbiter, list, action, peer, clock_monotonic_ms()) &&
        action->kind == ARBITER_NOTE_DECISION)
        decisions_add(actions->decisions, clock_wall_ms(), name, actions_text(list, action->cause),
                      actions_text(list, action->data));
}

void server_actions_carry_out(struct server_actions *actions, const struct actions *list)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct arbiter_action *action = actions_at(list, i);
        struct wire_bytes name;

        switch (action->type) {
        case ARBITER_ACT_SEND:
            carry_out_send(actions, list, i);
            break;
        case ARBITER_ACT_START_TLS:
            carry_out_start_tls(actions, action->conn);
            break;
        case ARBITER_ACT_CLOSE:
            carry_out_close(actions, list, action);
            break;
        case ARBITER_ACT_PERSIST:
        case ARBITER_ACT_FORGET:
        case ARBITER_ACT_ACQUIRE:
            name = (struct wire_bytes){actions_bytes(list, action->name), action->name.size};
            if (actions->group != NULL)
                group_carry_out(actions->group, action, list);
            else if (action->type == ARBITER_ACT_PERSIST)
                carry_out_persist(actions, list, action);
            else
                state_dir_forget(actions->state, name);
            break;
        case ARBITER_ACT_SAVE:
            q_require_memory(durable_dir_save(actions->durable, list, action));
            break;
        case ARBITER_ACT_NOTE:
            carry_out_note(actions, list, action);
            break;
        }
    }
}

void server_actions_fini(struct server_actions *actions)
{
    free(actions->events);
}
