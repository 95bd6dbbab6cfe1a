/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/server_internal.h"

#include <assert.h>
#include <errno.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/tls/peer_names.h"
#include "qnetd/identity.h"

#define NEWCOMERS_ID 0 /* in an epoll instance, instead of a connection's, which is never 0 */
#define STEPS_PER_TURN 64
#define MEMBERS_SHARE_MS 20
#define UNAUTHENTICATED_SHARE_MS 5
#define NEWCOMER_STEPS_PER_TURN 4 /* they have one short message to send at a time */
#define STALLED_MS 700
#define LINE_LOOK_MAX 256
#define PAUSE_MS UINT64_C(250)
#define TIDY_CONNECTIONS 50
#define STRANGER_MESSAGE_SIZE 4096 /* until INIT is accepted; PREINIT and INIT take a few hundred bytes */
#define TIMER_STEP_MS 10
#define TIMER_LATE_MS 500

/* Descriptors that are not connections: logs, control socket and its clients, state files, credentials. */
#define DESCRIPTORS_RESERVED 64

/* ---- steps and the timer ------------------------------------------------------------------------------- */

/*
 * Only ever moved to an earlier time: a timer that fires too early finds nothing to do and is set again.
 * Deadlines of thousands of clients are met in steps.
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

/* Stamps the event with the current time: events must not go back in time, whenever they were created. */
static void one_step(struct server *server, struct arbiter_event *event)
{
    assert(!server->stepping);
    server->stepping = true;
    event->now_ms = clock_monotonic_ms();
    history_before_step(&server->history, server->arbiter, event);
    /*
     * Some actions are missing, and there is no telling which. Grants are on record, and the service manager
     * restarts the daemon.
     */
    if (arbiter_step(server->arbiter, event, &server->actions) == Q_ERR_NO_MEMORY) {
        log_line(LOG_CRIT, "Out of memory: stopping so that systemd can start the arbiter again. Votes that "
                           "were granted stay valid");
        abort();
    }
    history_after_step(&server->history, server->arbiter, event, &server->actions);
    server_carry_out(server);
    server->stepping = false;
}

void server_step(struct server *server, struct arbiter_event *event)
{
    one_step(server, event);
    server_follow_up(server);
}

void server_follow_up(struct server *server)
{
    for (size_t i = 0; i < server->follow_up_count; i++) {
        struct arbiter_event event = server->follow_ups[i]; /* a copy: the step may queue more */

        one_step(server, &event);
    }
    server->follow_up_count = 0;
    arm_timer(server);
}

static void on_timer(void *data)
{
    struct server *server = data;
    struct arbiter_event event = {.type = ARBITER_EV_TIME};
    uint64_t now_ms = clock_monotonic_ms();

    /*
     * Being this late means that this process was stopped: the messages of clients that seem silent are
     * waiting in their sockets.
     */
    server->timer_postponed = now_ms >= server->timer_at_ms + TIMER_LATE_MS && !server->timer_postponed;
    if (server->timer_postponed) {
        loop_timer_set(&server->timer, now_ms + TIMER_LATE_MS);
        return;
    }
    server->timer_at_ms = ARBITER_NEVER;
    server_step(server, &event);
    server_free_closed(server);
}

/* Where a connection that exchanges messages waits for its turn. */
static int epoll_for(const struct server *server, const struct connection *connection)
{
    return connection->member ? server->members_epoll : server->unauthenticated_epoll;
}

/* ---- what connections do ------------------------------------------------------------------------------- */

static bool is_open(const struct connection *connection)
{
    return connection->stream.fd >= 0;
}

/* No input waits in its socket. */
static bool is_drained(const struct connection *connection)
{
    int size;

    return ioctl(connection->stream.fd, FIONREAD, &size) == 0 && size == 0;
}

/* Closes the connection and tells the arbiter: the peer disconnected, broke a rule, or must make room. */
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
    }
    server_drop(server, connection);
    server_step(server, &event);
}

static void on_frame(struct server *server, struct connection *connection, enum wire_frame frame,
                     const struct wire_frame_message *bytes)
{
    struct arbiter_event event = {.conn = connection->id};

    if (frame == WIRE_FRAME_SKIPPED) {
        event.type = ARBITER_EV_SKIPPED;
        event.u.skipped.error = bytes->skip_error;
    } else {
        event.type = wire_decode(bytes->bytes, bytes->size, &server->message) ? ARBITER_EV_MESSAGE
                                                                              : ARBITER_EV_UNDECODABLE;
        event.u.message.message = &server->message;
        event.u.message.raw = (struct wire_bytes){bytes->bytes, bytes->size};
        connection->can_wait |= (server->message.present & WIRE_HAS_CAN_WAIT) != 0;
    }
    server_step(server, &event);
    server_note_member(server, connection);
}

/*
 * The qnet protocol begins in plain text, so a client that begins with TLS wants to enrol. Another process
 * handles that.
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

/* At the first input of a connection: whether it was handed over. */
static bool begins_with_tls(struct server *server, struct connection *connection)
{
    if (connection->begun || !enrolment_offered(server->enrolment))
        return false;
    connection->begun = true;
    return enrolment_is_wanted(connection->stream.fd);
}

static void on_input(struct server *server, struct connection *connection)
{
    struct message_stream_turn turn = {.steps_left =
                                           connection->member ? STEPS_PER_TURN : NEWCOMER_STEPS_PER_TURN};
    uint64_t start_ms = clock_monotonic_ms();

    if (is_open(connection) && begins_with_tls(server, connection)) {
        pass_on(server, connection);
        return;
    }
    while (is_open(connection) && connection->phase == CONNECTION_TALKING) {
        struct wire_frame_message message;
        enum wire_frame frame;
        enum q_err err = connection_is_behind(connection)
                             ? Q_ERR_AGAIN /* read again when it has taken what it was sent */
                             : message_stream_receive(&connection->stream, &turn, &frame, &message);

        if (err != Q_OK) {
            connection->has_input = err == Q_ERR_BUSY || connection_is_behind(connection);
            if ((err != Q_ERR_BUSY && err != Q_ERR_AGAIN) ||
                connection_watch(connection, epoll_for(server, connection)) != Q_OK)
                disconnect(server, connection);
            return;
        }
        on_frame(server, connection, frame, &message);
        /* Messages can be expensive, so a turn also ends after a millisecond at most. */
        if (clock_monotonic_ms() != start_ms)
            turn.steps_left = 0;
    }
}

/* Logs that the client's certificate has been revoked, or may have been, and disconnects it. */
static bool turn_away(struct server *server, struct connection *connection)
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
            (void)turn_away(server, server->connections.by_fd[i]);
    }
    server_free_closed(server);
}

static void on_secured(struct server *server, struct connection *connection)
{
    const struct tls_peer_names *peer = tls_channel_peer(&connection->stream.channel);
    struct arbiter_event event = {.type = ARBITER_EV_TLS_ESTABLISHED, .conn = connection->id};

    if (turn_away(server, connection))
        return;
    server_set_phase(server, connection, CONNECTION_TALKING);
    if (connection_watch(connection, epoll_for(server, connection)) != Q_OK) {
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
    /* INIT may have come with the end of the handshake. */
    on_input(server, connection);
}

static void on_handshake(struct server *server, struct connection *connection)
{
    enum q_err err = tls_channel_handshake(&connection->stream.channel);

    if (err == Q_OK)
        on_secured(server, connection);
    else if (err != Q_ERR_AGAIN || connection_watch(connection, server->unauthenticated_epoll) != Q_OK)
        disconnect(server, connection);
}

/*
 * Lets the oldest handshake go on out of turn. Otherwise, when many nodes arrive at once, none would finish
 * before all had begun, and all would be late.
 */
static void advance_oldest_handshake(struct server *server)
{
    struct connection *oldest = TAILQ_FIRST(&server->handshakes);

    if (oldest != NULL && !is_drained(oldest))
        on_handshake(server, oldest);
}

/*
 * The client has begun to send its part of the handshake; only now does the handshake take memory. A client
 * that is not in line goes first, but joins the line if too many handshakes are under way.
 */
static void begin_handshake(struct server *server, struct connection *connection)
{
    bool full = server->handshake_count >= server->settings->max_handshakes;

    if (full && connection->epoll_fd != server->queue_epoll) {
        if (connection_watch(connection, server->queue_epoll) != Q_OK)
            disconnect(server, connection);
        return;
    }
    if (tls_channel_start(&connection->stream.channel, server->identity->credentials) != Q_OK) {
        disconnect(server, connection);
        return;
    }
    server_set_phase(server, connection, CONNECTION_HANDSHAKING);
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
    else if (connection_watch(connection, connection->epoll_fd) != Q_OK)
        disconnect(server, connection);
}

/* ---- newcomers ----------------------------------------------------------------------------------------- */

/* Makes room: closes the connection that has gone without INIT for longest. False: there is none. */
static bool evict_newcomer(struct server *server)
{
    struct connection *victim =
        connection_table_get(&server->connections, arbiter_oldest_uninitialised(server->arbiter));

    if (victim == NULL)
        return false;
    disconnect(server, victim);
    return true;
}

/*
 * Ends the handshake that has been under way for longest, if its client has stalled: if input is waiting, the
 * delay is ours.
 */
static bool end_stalled_handshake(struct server *server)
{
    struct connection *oldest = TAILQ_FIRST(&server->handshakes);

    if (oldest == NULL || clock_monotonic_ms() - oldest->since_ms < STALLED_MS || !is_drained(oldest))
        return false;
    disconnect(server, oldest);
    return true;
}

/* While epoll does not report them, newcomers wait in the listener's queue or in line. */
static void watch_newcomers(int epoll_fd, int fd, bool on)
{
    struct epoll_event event = {.events = on ? EPOLLIN : 0, .data.u64 = NEWCOMERS_ID};

    if (epoll_ctl(epoll_fd, EPOLL_CTL_MOD, fd, &event) != 0)
        log_line(LOG_ERR, "Cannot wait for clients: %s", strerror(errno));
}

static void on_pause_over(void *data)
{
    struct server *server = data;

    watch_newcomers(server->members_epoll, server->listener_fd, true);
    watch_newcomers(server->unauthenticated_epoll, server->queue_epoll, true);
}

/* There is no room. Looks again in a moment: epoll would report the same newcomers over and over. */
static void pause_newcomers(struct server *server, int epoll_fd, int fd)
{
    if (qb_loop_timer_is_running(server->loop, server->pause_timer) ||
        qb_loop_timer_add(server->loop, QB_LOOP_LOW, PAUSE_MS * 1000000, server, on_pause_over,
                          &server->pause_timer) == 0)
        watch_newcomers(epoll_fd, fd, false);
}

/*
 * Begins a handshake of those in line. They may fill half of the room, so that others find some; then they
 * take the places of those that have stalled. The newest comes first: a crowd that waits from the same
 * address as a node, however large, does not delay the node.
 */
static void on_line(struct server *server)
{
    struct epoll_event ready[LINE_LOOK_MAX];
    struct connection *newest = NULL;
    int count;

    if (server->handshake_count > server->settings->max_handshakes / 2 && !end_stalled_handshake(server)) {
        pause_newcomers(server, server->unauthenticated_epoll, server->queue_epoll);
        return;
    }
    /* epoll moves those that it reports to the end of its queue: soon it has reported all. */
    count = epoll_wait(server->queue_epoll, ready, LINE_LOOK_MAX, 0);
    for (int i = 0; i < count; i++) {
        struct connection *one = connection_table_get(&server->connections, ready[i].data.u64);

        if (one != NULL && (newest == NULL || one->since_ms >= newest->since_ms))
            newest = one;
    }
    if (newest != NULL)
        on_readiness(server, newest);
}

static void refuse(struct server *server, const char *reason)
{
    if (!server->accept_refused)
        log_line(LOG_ERR, "Clients are refused: %s. Raise the limit on open files (LimitNOFILE=)", reason);
    server->accept_refused = true;
}

static void on_accepted(struct server *server, int fd, const struct listener_peer *peer)
{
    struct arbiter_event event = {.type = ARBITER_EV_CONNECTED};
    struct connection *connection;

    if (server->group != NULL && group_is_cut_off(server->group)) {
        close(fd);
        return;
    }
    if (server->connections.count >= server->connections_max && !evict_newcomer(server)) {
        refuse(server, "no free file descriptor");
        close(fd);
        return;
    }
    connection = connection_new(&server->connections, fd, peer, &server->limits);
    if (connection == NULL) {
        refuse(server, "out of memory");
        close(fd);
        return;
    }
    server->accept_refused = false;
    if (server->settings->logic.maximum_request_size > STRANGER_MESSAGE_SIZE)
        wire_framer_set_size_max(&connection->stream.framer, STRANGER_MESSAGE_SIZE);
    ++*server_newcomers(server, connection);
    if (connection_watch(connection, epoll_for(server, connection)) != Q_OK) {
        server_drop(server, connection);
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

        if (server->connections.count >= server->connections_max && server->hangup_count > 0) {
            pause_newcomers(server, server->members_epoll, server->listener_fd); /* there will soon be room */
            return;
        }
        err = listener_accept(server->listener_fd, &fd, &peer);
        if (err == Q_ERR_AGAIN)
            return;
        if (err == Q_OK) {
            on_accepted(server, fd, &peer);
        } else if (err == Q_ERR_LIMIT && !evict_newcomer(server)) {
            refuse(server, strerror(errno));
            pause_newcomers(server, server->members_epoll, server->listener_fd);
            return;
        }
    }
}

/* ---- the loop's callbacks ------------------------------------------------------------------------------ */

/*
 * When thousands of clients hang up at once, closing their connections takes seconds, and the remaining
 * members would lose their leases if they had to wait that long. So while the arbiter is behind, a member
 * that has hung up is moved among the unauthenticated clients, where it is still ahead of its own next
 * connection. Its last messages, which may announce a clean shutdown, are read first.
 */
static bool postpone_hangup(struct server *server, struct connection *connection, uint32_t events)
{
    if ((events & EPOLLRDHUP) == 0 || !server->is_behind || connection->epoll_fd != server->members_epoll ||
        !is_drained(connection))
        return false;
    server_set_phase(server, connection, CONNECTION_HUNG_UP);
    return connection_watch(connection, server->unauthenticated_epoll) == Q_OK;
}

/*
 * Serves the ready connections of an epoll instance in turn until its share of the time is used up. They are
 * fetched one by one, because epoll moves whatever it reports to the end of its queue.
 */
static void serve(struct server *server, int epoll_fd, uint64_t share_ms,
                  void (*on_newcomers)(struct server *server))
{
    uint64_t now_ms = clock_monotonic_ms();
    struct epoll_event event;

    server->turn_until_ms = now_ms + share_ms;
    while (now_ms < server->turn_until_ms && epoll_wait(epoll_fd, &event, 1, 0) == 1) {
        struct connection *connection = connection_table_get(&server->connections, event.data.u64);

        if (event.data.u64 == NEWCOMERS_ID)
            on_newcomers(server);
        else if (connection != NULL && !postpone_hangup(server, connection, event.events))
            on_readiness(server, connection);
        now_ms = clock_monotonic_ms();
    }
    server_free_closed(server);
}

static int32_t on_members(int32_t fd, int32_t revents, void *data)
{
    struct server *server = data;

    (void)revents;
    serve(server, fd, MEMBERS_SHARE_MS, on_listener);
    server->is_behind = clock_monotonic_ms() >= server->turn_until_ms;
    return 0;
}

static int32_t on_unauthenticated(int32_t fd, int32_t revents, void *data)
{
    (void)revents;
    serve(data, fd, UNAUTHENTICATED_SHARE_MS, on_line);
    return 0;
}

/* ---- start and end ------------------------------------------------------------------------------------- */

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

enum q_err server_init(struct server *server, struct q_failure *why)
{
    const struct settings *settings = server->settings;
    struct epoll_event event = {.events = EPOLLIN, .data.u64 = NEWCOMERS_ID};

    server->members_epoll = server->unauthenticated_epoll = server->queue_epoll = server->timer.fd = -1;
    server->timer_at_ms = ARBITER_NEVER;
    server->connections_max = raise_descriptor_limit();
    server->limits = (struct message_stream_limits){
        .receive_size = settings->logic.maximum_request_size,
        .queued_messages = (uint32_t)settings->max_client_send_buffers,
        .queued_bytes = settings->max_client_send_buffers * settings->logic.maximum_reply_size,
    };
    TAILQ_INIT(&server->handshakes);
    actions_init(&server->actions, sizeof(struct arbiter_action));
    note_log_init(&server->note_log);

    if (listener_open(settings, &server->listener_fd, why) != Q_OK)
        return Q_ERR_IO;
    server->members_epoll = epoll_create1(EPOLL_CLOEXEC);
    server->unauthenticated_epoll = epoll_create1(EPOLL_CLOEXEC);
    server->queue_epoll = epoll_create1(EPOLL_CLOEXEC);
    if (server->members_epoll < 0 || server->unauthenticated_epoll < 0 || server->queue_epoll < 0 ||
        loop_timer_open(&server->timer, server->loop, QB_LOOP_HIGH, on_timer, server) != Q_OK ||
        epoll_ctl(server->members_epoll, EPOLL_CTL_ADD, server->listener_fd, &event) != 0 ||
        epoll_ctl(server->unauthenticated_epoll, EPOLL_CTL_ADD, server->queue_epoll, &event) != 0)
        return q_fail(why, Q_ERR_IO, "Can't create epoll instances and a timer: %s", strerror(errno));
    if (qb_loop_poll_add(server->loop, QB_LOOP_HIGH, server->members_epoll, EPOLLIN, server, on_members) !=
            0 ||
        qb_loop_poll_add(server->loop, QB_LOOP_HIGH, server->unauthenticated_epoll, EPOLLIN, server,
                         on_unauthenticated) != 0)
        return q_fail(why, Q_ERR_NO_MEMORY, "Can't register with the event loop");
    return settings->etcd != NULL ? group_open(server, why) : Q_OK;
}

void server_tidy(struct server *server)
{
    /* After thousands of connections this takes a second, in which nobody gets a vote. Clients that have lost
     * their connections come back at once, and use the memory again: wait until that is over. */
    bool is_calm = server->closed_count == server->closed_before && server->handshake_count == 0;

    if (is_calm && server->closed_count >= TIDY_CONNECTIONS) {
        malloc_trim(0);
        server->closed_count = 0;
    }
    server->closed_before = server->closed_count;
}

void server_fini(struct server *server)
{
    const int fds[] = {server->members_epoll, server->unauthenticated_epoll, server->queue_epoll,
                       server->listener_fd};

    server_drop_all(server);
    group_close(server->group);
    server_free_closed(server);
    free(server->connections.by_fd);
    loop_timer_close(&server->timer);
    for (size_t i = 0; i < sizeof(fds) / sizeof(fds[0]); i++) {
        if (fds[i] < 0)
            continue;
        qb_loop_poll_del(server->loop, fds[i]); /* those that are registered */
        close(fds[i]);
    }
    free(server->follow_ups);
    actions_fini(&server->actions);
    decisions_fini(&server->decisions);
    history_fini(&server->history);
}
