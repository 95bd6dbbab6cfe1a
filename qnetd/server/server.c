/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/server/server.h"

#include <assert.h>
#include <errno.h>
#include <malloc.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/log/condition.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/tls/peer_names.h"

/* The epoll data of the listening socket. No connection has this ID. */
#define LISTENER_ID 0

/* How long each epoll set is served before the event loop moves on. */
#define MEMBERS_SHARE_MS 20
#define UNAUTHENTICATED_SHARE_MS 5
#define QUEUE_SHARE_MS 2

/*
 * The limits on reads and messages in one turn of a connection. Before INIT the limit is low, because a real
 * client then sends one short message at a time.
 */
#define MEMBER_STEPS_PER_TURN 64
#define UNAUTHENTICATED_STEPS_PER_TURN 4
#define HANGUP_TURNS_MAX 4 /* enough for the last messages of any real device */

#define STALLED_MS 700     /* a handshake that takes longer may have to make room for a queued one */
#define QUEUE_LOOK_MAX 256 /* how many queued clients are compared to find the newest */
#define PAUSE_MS UINT64_C(250)
#define TIDY_CONNECTIONS 50
#define TIMER_STEP_MS 10
#define TIMER_LATE_MS 500

/* Descriptors that are not connections: logs, control socket and its clients, state files, credentials. */
#define DESCRIPTORS_RESERVED 64

/* ---- steps and the timer ------------------------------------------------------------------------------- */

/*
 * Sets the timer for the arbiter's next deadline. The timer is only ever moved to an earlier time. If it
 * fires too early, it finds nothing to do and is set again. Deadlines are rounded up, so that thousands of
 * clients do not cause a wake-up each.
 */
static void arm_timer(struct server *server)
{
    uint64_t deadline_ms = arbiter_deadline_ms(server->arbiter);
    uint64_t at_ms;

    if (deadline_ms == ARBITER_NEVER)
        return;
    at_ms = (deadline_ms / TIMER_STEP_MS + 1) * TIMER_STEP_MS;
    if (at_ms < server->timer_at_ms) {
        server->timer_at_ms = at_ms;
        loop_timer_set(&server->timer, at_ms);
    }
}

/*
 * Runs one step of the arbiter, and carries out its actions. The event gets its time only here, so that time
 * never goes backwards for queued events.
 */
static void one_step(struct server *server, struct arbiter_event *event)
{
    assert(!server->stepping);
    server->stepping = true;
    event->now_ms = clock_monotonic_ms();
    event->wall_s = (uint32_t)(clock_wall_ms() / 1000);
    history_before_step(&server->history, server->arbiter, event);
    arbiter_step(server->arbiter, event, &server->action_list);
    history_after_step(&server->history, server->arbiter, event, &server->action_list);
    server_actions_carry_out(&server->actions, &server->action_list);
    actions_reset(&server->action_list);
    server->stepping = false;
}

/* Tells the arbiter the outcomes of its actions. These steps may queue further outcomes. */
static void follow_up(struct server *server)
{
    struct arbiter_event event;

    while (server_actions_take_event(&server->actions, &event))
        one_step(server, &event);
    arm_timer(server);
}

void server_step(struct server *server, struct arbiter_event *event)
{
    one_step(server, event);
    follow_up(server);
}

static void on_timer(void *data)
{
    struct server *server = data;
    struct arbiter_event event = {.type = ARBITER_EV_TIME};
    uint64_t now_ms = clock_monotonic_ms();

    /*
     * A timer this late means that the process was stopped. Clients may seem silent although their messages
     * are waiting in the sockets, so read those before any deadline is enforced.
     */
    server->timer_postponed = now_ms >= server->timer_at_ms + TIMER_LATE_MS && !server->timer_postponed;
    if (server->timer_postponed) {
        loop_timer_set(&server->timer, now_ms + TIMER_LATE_MS);
        return;
    }
    server->timer_at_ms = ARBITER_NEVER;
    server_step(server, &event);
    connection_table_free_closed(&server->connections);
}

/* ---- input and handshakes ------------------------------------------------------------------------------ */

static bool is_open(const struct connection *connection)
{
    return connection->stream.fd >= 0;
}

/* Returns whether the socket has no unread input. */
static bool is_drained(const struct connection *connection)
{
    int size;

    return ioctl(connection->stream.fd, FIONREAD, &size) == 0 && size == 0;
}

/* Closes the connection and tells the arbiter. */
static void disconnect(struct server *server, struct connection *connection)
{
    struct arbiter_event event = {.type = ARBITER_EV_DISCONNECTED, .conn = connection->id};
    bool secure = tls_channel_state(&connection->stream.channel) != TLS_CHANNEL_PLAIN &&
                  tls_channel_version(&connection->stream.channel)[0] != '\0';

    event.u.disconnected.how = secure && tls_channel_end(&connection->stream.channel) == TLS_END_CLEAN
                                   ? ARBITER_GONE_CLOSE_NOTIFY
                                   : ARBITER_GONE_EOF;
    if (tls_channel_end(&connection->stream.channel) == TLS_END_REFUSED) {
        const char *why = tls_channel_error(&connection->stream.channel);

        note_log_closed(&server->note_log, connection->peer, why, clock_monotonic_ms());
        if (tls_channel_disputed(&connection->stream.channel))
            refusals_add(&server->refusals, connection->peer, why, clock_monotonic_ms());
    } else if (connection->has_only_greeted && !secure) {
        note_log_tls_mismatch(&server->note_log, connection->peer, server->settings->logic.tls,
                              clock_monotonic_ms());
    }
    connection_close(&server->connections, connection);
    server_step(server, &event);
}

static void on_readiness(struct server *server, struct connection *connection);

/*
 * Handles the hang-up of the node's previous connection, if one is pending. Returns true if it did, in which
 * case server->message may have been overwritten.
 *
 * The epoll sets are served independently, so a new INIT can be read before that hang-up. The INIT would then
 * be refused as a duplicate.
 */
static bool finish_previous_connection(struct server *server, const struct connection *connection)
{
    uint64_t id = arbiter_node_connection(server->arbiter, connection->id, server->message.u.init.node_id);
    struct connection *previous = connection_table_get(&server->connections, id);
    struct pollfd hangup = {.fd = previous != NULL ? previous->stream.fd : -1, .events = POLLRDHUP};

    if (previous == NULL || poll(&hangup, 1, 0) != 1)
        return false;
    /* Read the old connection's last messages, which may announce a clean shutdown. */
    for (int turn = 0; turn < HANGUP_TURNS_MAX && is_open(previous); turn++)
        on_readiness(server, previous);
    return true;
}

static bool decode(struct server *server, const struct connection *connection,
                   const struct wire_frame_message *bytes)
{
    bool is_valid = wire_decode(bytes->bytes, bytes->size, &server->message);

    if (is_valid && server->message.type == WIRE_INIT && !connection->member &&
        finish_previous_connection(server, connection))
        return wire_decode(bytes->bytes, bytes->size, &server->message);
    return is_valid;
}

static void on_frame(struct server *server, struct connection *connection, enum wire_frame frame,
                     const struct wire_frame_message *bytes)
{
    struct arbiter_event event = {.conn = connection->id};

    if (frame == WIRE_FRAME_SKIPPED) {
        event.type = ARBITER_EV_SKIPPED;
        event.u.skipped.error = bytes->skip_error;
    } else {
        event.type = decode(server, connection, bytes) ? ARBITER_EV_MESSAGE : ARBITER_EV_UNDECODABLE;
        event.u.message.message = &server->message;
        event.u.message.raw = (struct wire_bytes){bytes->bytes, bytes->size};
        connection->can_wait |= (server->message.present & WIRE_HAS_CAN_WAIT) != 0;
        connection->has_only_greeted =
            server->message.type == WIRE_PREINIT && (server->message.present & WIRE_HAS_FIELDS) == 0;
    }
    connection->heard_ms = clock_monotonic_ms();
    if (event.type == ARBITER_EV_MESSAGE && server_actions_note_stop(connection, &server->message))
        return;
    if (event.type == ARBITER_EV_MESSAGE)
        server_actions_note_name(connection, &server->message);
    server_step(server, &event);
    if (event.type == ARBITER_EV_MESSAGE)
        server_actions_note_nodes(&server->actions, connection, &server->message);
    server_actions_note_member(&server->actions, connection);
}

/*
 * Hands the connection to the enrolment program. The qnet protocol begins in plain text, so a client that
 * begins with TLS wants to enrol.
 */
static void pass_on(struct server *server, struct connection *connection)
{
    enum q_err err;

    connection_unwatch(connection);
    err = enrolment_pass_on(server->enrolment, connection->stream.fd, connection->peer, connection->origin);
    if (err == Q_OK)
        connection->passed_on = true;
    else
        note_log_closed(&server->note_log, connection->peer,
                        err == Q_ERR_AGAIN ? "too many nodes are enrolling at once"
                                           : "the program that enrols nodes cannot be started",
                        clock_monotonic_ms());
    disconnect(server, connection);
}

/*
 * Returns whether the client wants to enrol: enrolment is offered, and its first byte begins a TLS handshake.
 */
static bool begins_with_tls(struct server *server, struct connection *connection)
{
    if (connection->begun || !enrolment_offered(server->enrolment))
        return false;
    connection->begun = true;
    return enrolment_is_wanted(connection->stream.fd);
}

static void on_input(struct server *server, struct connection *connection)
{
    struct message_stream_turn turn = {.steps_left = connection->member ? MEMBER_STEPS_PER_TURN
                                                                        : UNAUTHENTICATED_STEPS_PER_TURN};
    uint64_t start_ms = clock_monotonic_ms();

    if (is_open(connection) && begins_with_tls(server, connection)) {
        pass_on(server, connection);
        return;
    }
    while (is_open(connection) && connection->phase == CONNECTION_TALKING) {
        struct wire_frame_message message;
        enum wire_frame frame;
        enum q_err err = connection_is_behind(connection)
                             ? Q_ERR_AGAIN /* resume when the client has read our output */
                             : message_stream_receive(&connection->stream, &turn, &frame, &message);

        if (err != Q_OK) {
            connection->has_input = err == Q_ERR_BUSY || connection_is_behind(connection);
            connection->was_closed_by_peer = err == Q_ERR_CLOSED;
            if ((err != Q_ERR_BUSY && err != Q_ERR_AGAIN) ||
                connection_watch(&server->connections, connection) != Q_OK)
                disconnect(server, connection);
            return;
        }
        on_frame(server, connection, frame, &message);
        /* A message can be expensive, so the turn also ends as soon as the clock has advanced. */
        if (clock_monotonic_ms() != start_ms)
            turn.steps_left = 0;
    }
}

/* Disconnects the client, and returns true, if its certificate has been revoked or may have been. */
static bool disconnect_if_revoked(struct server *server, struct connection *connection)
{
    const char *reason = revocation_reason(server->revoked, tls_channel_peer(&connection->stream.channel));

    if (reason == NULL)
        return false;
    note_log_closed(&server->note_log, connection->peer, reason, clock_monotonic_ms());
    refusals_add(&server->refusals, connection->peer, reason, clock_monotonic_ms());
    disconnect(server, connection);
    return true;
}

void server_drop_revoked(struct server *server)
{
    for (size_t i = 0; i < server->connections.size; i++) {
        if (server->connections.by_fd[i] != NULL)
            (void)disconnect_if_revoked(server, server->connections.by_fd[i]);
    }
    connection_table_free_closed(&server->connections);
}

static void on_secured(struct server *server, struct connection *connection)
{
    const struct tls_peer_names *peer = tls_channel_peer(&connection->stream.channel);
    struct arbiter_event event = {.type = ARBITER_EV_TLS_ESTABLISHED, .conn = connection->id};

    if (disconnect_if_revoked(server, connection))
        return;
    connection_set_phase(&server->connections, connection, CONNECTION_TALKING);
    if (connection_watch(&server->connections, connection) != Q_OK) {
        disconnect(server, connection);
        return;
    }
    event.u.tls.names = peer == NULL ? NULL : (const char *const *)peer->names;
    event.u.tls.name_count = peer == NULL ? 0 : peer->count;
    if (peer != NULL) {
        event.u.tls.cluster = peer->cluster;
        identity_warn_of_peer(peer, connection->peer);
    }
    server_step(server, &event);
    if (!is_open(connection)) {
        refusals_add(&server->refusals, connection->peer, "the certificate is for another cluster",
                     clock_monotonic_ms());
        return;
    }
    refusals_forget(&server->refusals, connection->peer);
    /* Read at once, because INIT may have arrived together with the end of the handshake. */
    on_input(server, connection);
}

static void on_handshake(struct server *server, struct connection *connection)
{
    enum q_err err = tls_channel_handshake(&connection->stream.channel);

    if (err == Q_OK)
        on_secured(server, connection);
    else if (err != Q_ERR_AGAIN || connection_watch(&server->connections, connection) != Q_OK)
        disconnect(server, connection);
}

/*
 * Advances the oldest handshake out of turn. Otherwise, when many nodes arrive at once, no handshake would
 * finish before all had begun, and all of them would be late.
 */
static void advance_oldest_handshake(struct server *server)
{
    struct connection *oldest = TAILQ_FIRST(&server->connections.handshakes);

    if (oldest != NULL && !is_drained(oldest))
        on_handshake(server, oldest);
}

/*
 * Begins or queues a TLS handshake. Called when the ClientHello arrives; only from then on does the handshake
 * use memory. A client that is not in the queue starts at once, unless max_handshakes are under way. In that
 * case it joins the queue.
 */
static void begin_handshake(struct server *server, struct connection *connection)
{
    bool full = server->connections.handshake_count >= server->settings->max_handshakes;

    if (full && !connection->queued) {
        connection->queued = true;
        if (connection_watch(&server->connections, connection) != Q_OK)
            disconnect(server, connection);
        return;
    }
    if (tls_channel_start(&connection->stream.channel, server->identity->credentials) != Q_OK) {
        disconnect(server, connection);
        return;
    }
    connection_set_phase(&server->connections, connection, CONNECTION_HANDSHAKING);
    on_handshake(server, connection);
    advance_oldest_handshake(server);
}

static void on_readiness(struct server *server, struct connection *connection)
{
    bool had_output = message_stream_has_output(&connection->stream);

    if (connection->phase == CONNECTION_HANDSHAKING)
        on_handshake(server, connection);
    else if (connection->phase == CONNECTION_HUNG_UP ||
             (had_output && message_stream_flush(&connection->stream) != Q_OK))
        disconnect(server, connection);
    else if (connection->phase == CONNECTION_TALKING)
        on_input(server, connection);
    else if (!had_output)
        begin_handshake(server, connection);
    else if (connection_watch(&server->connections, connection) != Q_OK)
        disconnect(server, connection);
}

/* ---- new connections ----------------------------------------------------------------------------------- */

/* Makes room by closing the oldest connection without INIT. Returns false if there is none. */
static bool evict_unauthenticated(struct server *server)
{
    struct connection *victim =
        connection_table_get(&server->connections, arbiter_oldest_uninitialised(server->arbiter));

    if (victim == NULL)
        return false;
    disconnect(server, victim);
    return true;
}

/*
 * Closes the oldest handshake if its client has stalled. If input from the client is waiting, the delay is
 * ours and the handshake stays.
 */
static bool end_stalled_handshake(struct server *server)
{
    struct connection *oldest = TAILQ_FIRST(&server->connections.handshakes);

    if (oldest == NULL || clock_monotonic_ms() - oldest->since_ms < STALLED_MS || !is_drained(oldest))
        return false;
    disconnect(server, oldest);
    return true;
}

static int32_t on_queue(int32_t fd, int32_t revents, void *data);

static void watch_listener(struct server *server, bool on)
{
    struct epoll_event event = {.events = on ? EPOLLIN : 0, .data.u64 = LISTENER_ID};

    if (epoll_ctl(server->connections.members_epoll, EPOLL_CTL_MOD, server->listener_fd, &event) != 0)
        log_line(LOG_ERR, "Cannot wait for clients: %s", strerror(errno));
}

static void watch_queue(struct server *server, bool on)
{
    int32_t result = qb_loop_poll_mod(server->loop, QB_LOOP_HIGH, server->connections.queue_epoll,
                                      on ? EPOLLIN : 0, server, on_queue);

    if (result != 0)
        log_line(LOG_ERR, "Cannot wait for queued clients: %s", strerror(-result));
}

static void on_pause_over(void *data)
{
    watch_listener(data, true);
    watch_queue(data, true);
}

/*
 * Ignores the listening socket or the queue for a moment. When there is no room for their clients, epoll
 * would otherwise keep reporting them.
 */
static void pause_new_connections(struct server *server, void (*watch)(struct server *server, bool on))
{
    if (!loop_timer_is_set(&server->pause_timer))
        loop_timer_set_in_ms(&server->pause_timer, PAUSE_MS);
    watch(server, false);
}

/*
 * Starts one queued handshake. Queued clients may use half of max_handshakes, which leaves room for other
 * clients; beyond that, they only replace stalled handshakes. The newest client goes first, so that a backlog
 * from the same address as a node, however large, does not delay that node. Returns false if nobody is
 * waiting or there is no room.
 */
static bool start_queued_handshake(struct server *server)
{
    struct epoll_event ready[QUEUE_LOOK_MAX];
    struct connection *newest = NULL;
    int count;

    if (server->connections.handshake_count > server->settings->max_handshakes / 2 &&
        !end_stalled_handshake(server)) {
        pause_new_connections(server, watch_queue);
        return false;
    }
    /* epoll moves what it reports to the end of its ready list, so repeated calls see every client. */
    count = epoll_wait(server->connections.queue_epoll, ready, QUEUE_LOOK_MAX, 0);
    for (int i = 0; i < count; i++) {
        struct connection *one = connection_table_get(&server->connections, ready[i].data.u64);

        if (one != NULL && (newest == NULL || one->since_ms >= newest->since_ms))
            newest = one;
    }
    if (newest != NULL)
        on_readiness(server, newest);
    return newest != NULL;
}

static void refuse(const char *reason)
{
    condition_set(CONDITION_OUT_OF_RESOURCES, LOG_ERR,
                  "Clients are refused: %s. Raise the limit on open files (LimitNOFILE=)", reason);
    condition_expire(CONDITION_OUT_OF_RESOURCES, 60000);
}

static void on_accepted(struct server *server, int fd, const struct listener_peer *peer)
{
    struct arbiter_event event = {.type = ARBITER_EV_CONNECTED};
    struct connection *connection;

    if (server->group != NULL && group_is_isolated(server->group)) {
        close(fd);
        return;
    }
    if (server->connections.count >= server->connections_max && !evict_unauthenticated(server)) {
        refuse("no free file descriptor");
        close(fd);
        return;
    }
    connection = connection_new(&server->connections, fd, peer);
    if (connection == NULL) {
        refuse("out of memory");
        close(fd);
        return;
    }
    if (connection_watch(&server->connections, connection) != Q_OK) {
        connection_close(&server->connections, connection);
        return;
    }
    event.conn = connection->id;
    event.u.connected.peer = connection->peer;
    event.u.connected.origin = connection->origin;
    server_step(server, &event);
}

static void on_listener(struct server *server)
{
    while (clock_monotonic_ms() < server->turn_until_ms) {
        struct listener_peer peer;
        int fd;
        enum q_err err;

        /* Do not evict anybody if postponed hang-ups are about to make room. */
        if (server->connections.count >= server->connections_max && server->connections.hangup_count > 0) {
            pause_new_connections(server, watch_listener);
            return;
        }
        err = listener_accept(server->listener_fd, &fd, &peer);
        if (err == Q_ERR_AGAIN)
            return;
        if (err == Q_OK) {
            on_accepted(server, fd, &peer);
        } else if (err == Q_ERR_LIMIT && !evict_unauthenticated(server)) {
            refuse(strerror(errno));
            pause_new_connections(server, watch_listener);
            return;
        }
    }
}

/* ---- the loop's callbacks ------------------------------------------------------------------------------ */

/*
 * Postpones closing a connection that the client has closed, and returns true if it did. When thousands of
 * clients hang up at once, closing their connections takes seconds, and the remaining members would lose
 * their leases if they had to wait that long. So while the arbiter is behind, a member that has hung up is
 * moved among the unauthenticated clients. Its last messages, which may announce a clean shutdown, are read
 * first.
 */
static bool postpone_hangup(struct server *server, struct connection *connection, uint32_t events)
{
    if ((events & EPOLLRDHUP) == 0 || !server->is_behind ||
        connection->epoll_fd != server->connections.members_epoll || !is_drained(connection))
        return false;
    connection_set_phase(&server->connections, connection, CONNECTION_HUNG_UP);
    return connection_watch(&server->connections, connection) == Q_OK;
}

/*
 * Gives the ready connections of an epoll set one turn each, until the set has used its share of the time.
 * They are fetched one by one: epoll moves whatever it reports to the end of its ready list, so a connection
 * that was fetched but not served would lose its turn.
 */
static void serve(struct server *server, int epoll_fd, uint64_t share_ms)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct epoll_event event;

    server->turn_until_ms = now_ms + share_ms;
    while (now_ms < server->turn_until_ms && epoll_wait(epoll_fd, &event, 1, 0) == 1) {
        struct connection *connection = connection_table_get(&server->connections, event.data.u64);

        if (event.data.u64 == LISTENER_ID)
            on_listener(server);
        else if (connection != NULL && !postpone_hangup(server, connection, event.events))
            on_readiness(server, connection);
        now_ms = clock_monotonic_ms();
    }
    connection_table_free_closed(&server->connections);
}

static int32_t on_members(int32_t fd, int32_t revents, void *data)
{
    struct server *server = data;

    (void)revents;
    serve(server, fd, MEMBERS_SHARE_MS);
    server->is_behind = clock_monotonic_ms() >= server->turn_until_ms;
    return 0;
}

static int32_t on_unauthenticated(int32_t fd, int32_t revents, void *data)
{
    (void)revents;
    serve(data, fd, UNAUTHENTICATED_SHARE_MS);
    return 0;
}

static int32_t on_queue(int32_t fd, int32_t revents, void *data)
{
    struct server *server = data;
    uint64_t until_ms = clock_monotonic_ms() + QUEUE_SHARE_MS;

    (void)fd;
    (void)revents;
    while (start_queued_handshake(server) && clock_monotonic_ms() < until_ms)
        continue;
    connection_table_free_closed(&server->connections);
    return 0;
}

/* ---- the group's callbacks ----------------------------------------------------------------------------- */

static void on_group_event(void *data, struct arbiter_event *event)
{
    server_step(data, event);
}

static void on_group_proven(void *data, uint64_t keepalive)
{
    struct server *server = data;

    server_actions_release(&server->actions, keepalive);
    follow_up(server);
}

static void on_group_evicted(void *data)
{
    struct server *server = data;

    connection_table_close_all(&server->connections);
    arbiter_reset(server->arbiter);
}

static void on_group_owner(void *data, struct wire_bytes name, bool is_another)
{
    struct server *server = data;

    roster_on_answer(server->roster, name, is_another);
}

static char *describe_for_group(void *data)
{
    const struct server *server = data;

    return group_view_describe(server->arbiter, tls_credentials_facts(server->identity->credentials),
                               &server->revoked->list);
}

/* ---- start and shutdown -------------------------------------------------------------------------------- */

static uint32_t raise_descriptor_limit(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return 1024 - DESCRIPTORS_RESERVED;
    if (limit.rlim_cur < limit.rlim_max) {
        struct rlimit raised = {limit.rlim_max, limit.rlim_max};

        if (setrlimit(RLIMIT_NOFILE, &raised) == 0)
            limit = raised;
    }
    if (limit.rlim_cur == RLIM_INFINITY || limit.rlim_cur > UINT32_MAX / 2)
        return UINT32_MAX / 2;
    return limit.rlim_cur > 2 * DESCRIPTORS_RESERVED ? (uint32_t)limit.rlim_cur - DESCRIPTORS_RESERVED
                                                     : DESCRIPTORS_RESERVED;
}

static enum q_err open_group(struct server *server, struct q_failure *why)
{
    const struct group_callbacks callbacks = {
        .on_event = on_group_event,
        .on_proven = on_group_proven,
        .on_evicted = on_group_evicted,
        .on_owner = on_group_owner,
        .describe = describe_for_group,
        .data = server,
    };
    enum q_err err = group_open(server->loop, server->settings, &callbacks, &server->group, why);

    server->actions.group = server->group;
    return err;
}

enum q_err server_init(struct server *server, struct q_failure *why)
{
    const struct settings *settings = server->settings;
    const struct message_stream_limits limits = {
        .receive_size = settings->logic.maximum_request_size,
        .queued_messages = (uint32_t)settings->max_client_send_buffers,
        .queued_bytes = settings->max_client_send_buffers * settings->logic.maximum_reply_size,
    };
    struct connection_table *table = &server->connections;
    struct epoll_event event = {.events = EPOLLIN, .data.u64 = LISTENER_ID};

    server->listener_fd = -1;
    server->timer_at_ms = ARBITER_NEVER;
    server->connections_max = raise_descriptor_limit();
    server->actions = (struct server_actions){
        .arbiter = server->arbiter,
        .identity = server->identity,
        .connections = table,
        .note_log = &server->note_log,
        .decisions = &server->decisions,
        .state = server->state,
        .durable = server->durable,
        .roster = server->roster,
    };
    actions_init(&server->action_list, sizeof(struct arbiter_action));
    decision_file_open(&server->decision_file, settings->durable_dir);
    server->decisions.earlier = &server->decision_file.earlier;

    if (connection_table_init(table, &limits) != Q_OK ||
        loop_timer_open(&server->timer, server->loop, QB_LOOP_HIGH, on_timer, server) != Q_OK ||
        loop_timer_open(&server->pause_timer, server->loop, QB_LOOP_LOW, on_pause_over, server) != Q_OK)
        return q_fail(why, Q_ERR_IO, "Cannot create epoll instances and timers: %s", strerror(errno));
    table->on_member_closed = server_actions_on_member_closed;
    table->context = &server->actions;
    if (listener_open(settings, &server->listener_fd, why) != Q_OK)
        return Q_ERR_IO;
    if (epoll_ctl(table->members_epoll, EPOLL_CTL_ADD, server->listener_fd, &event) != 0 ||
        qb_loop_poll_add(server->loop, QB_LOOP_HIGH, table->queue_epoll, EPOLLIN, server, on_queue) != 0 ||
        qb_loop_poll_add(server->loop, QB_LOOP_HIGH, table->members_epoll, EPOLLIN, server, on_members) !=
            0 ||
        qb_loop_poll_add(server->loop, QB_LOOP_HIGH, table->unauthenticated_epoll, EPOLLIN, server,
                         on_unauthenticated) != 0)
        return q_fail(why, Q_ERR_NO_MEMORY, "Cannot register with the event loop");
    return settings->etcd != NULL ? open_group(server, why) : Q_OK;
}

void server_tick(struct server *server)
{
    const struct roster_cluster *absent;

    roster_tick(server->roster);
    decision_file_save(&server->decision_file, &server->decisions);
    while (server->group != NULL && group_can_ask_owner(server->group) &&
           (absent = roster_next_to_ask(server->roster)) != NULL)
        group_ask_owner(server->group, absent->name);
}

void server_tidy(struct server *server)
{
    struct connection_table *table = &server->connections;
    bool is_calm;

    connection_table_free_closed(table); /* the group's callbacks may have closed some */
    /*
     * Return memory only once no more connections are closing, and no handshake is under way. After thousands
     * of connections, malloc_trim() takes a second, during which nobody gets a vote. Besides, clients that
     * have just lost their connections return at once, and need the memory again.
     */
    is_calm = table->freed_count == server->freed_before && table->handshake_count == 0;
    if (is_calm && table->freed_count >= TIDY_CONNECTIONS) {
        malloc_trim(0);
        table->freed_count = 0;
    }
    server->freed_before = table->freed_count;
}

void server_fini(struct server *server)
{
    struct connection_table *table = &server->connections;

    if (table->members_epoll >= 0)
        qb_loop_poll_del(server->loop, table->members_epoll);
    if (table->unauthenticated_epoll >= 0)
        qb_loop_poll_del(server->loop, table->unauthenticated_epoll);
    if (table->queue_epoll >= 0)
        qb_loop_poll_del(server->loop, table->queue_epoll);
    table->on_member_closed = NULL; /* the nodes have not left, so their files need not change */
    connection_table_fini(table);
    group_close(server->group);
    loop_timer_close(&server->timer);
    loop_timer_close(&server->pause_timer);
    if (server->listener_fd >= 0)
        close(server->listener_fd);
    server_actions_fini(&server->actions);
    actions_fini(&server->action_list);
    decision_file_close(&server->decision_file, &server->decisions);
    decisions_fini(&server->decisions);
    history_fini(&server->history);
}
