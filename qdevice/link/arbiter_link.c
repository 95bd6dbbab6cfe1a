/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/link/arbiter_link.h"

#include <assert.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/array.h"
#include "common/log/log.h"
#include "common/os/event_log.h"
#include "common/os/tcp.h"
#include "common/tls/peer_names.h"

#define STEPS_PER_TURN 64

static int32_t on_ready(int32_t fd, int32_t revents, void *data);

static void close_connection(struct arbiter_link *link, bool clean_shutdown)
{
    if (link->state == ARBITER_LINK_NONE)
        return;
    qb_loop_poll_del(link->loop, link->stream.fd);
    message_stream_close(&link->stream, clean_shutdown);
    message_stream_fini(&link->stream);
    tls_credentials_unref(link->credentials);
    link->credentials = NULL;
    link->state = ARBITER_LINK_NONE;
}

/* ---- events ---- */

static void tell(struct arbiter_link *link, struct agent_event *event)
{
    event->conn = link->conn;
    link->on_event(link->context, event);
}

static void tell_simply(struct arbiter_link *link, enum agent_event_type type)
{
    struct agent_event event = {.type = type};

    tell(link, &event);
}

/* Reports a lost connection. It is closed first, because the agent may reconnect at once. */
static void lost(struct arbiter_link *link, enum obstacle obstacle, const char *text)
{
    struct agent_event event = {.type = AGENT_EV_DISCONNECTED};
    char copy[AGENT_TEXT_SIZE];

    snprintf(copy, sizeof(copy), "%s", text);
    event.u.disconnected.text = copy;
    event.u.disconnected.obstacle = obstacle;
    close_connection(link, false);
    tell(link, &event);
}

static void lost_stream(struct arbiter_link *link, enum q_err err)
{
    const char *text = tls_channel_error(&link->stream.channel);

    /*
     * Only TLS can show a clean shutdown of the arbiter. In plain text, a crash looks the same. An arbiter
     * that closes the connection without having said anything over TLS has refused this node instead.
     */
    if (tls_channel_end(&link->stream.channel) == TLS_END_CLEAN && link->has_answered_over_tls) {
        link->was_closed_cleanly = true;
        event_log_arbiter_closed();
    }
    if (text[0] != '\0')
        lost(link, tls_channel_obstacle(&link->stream.channel), text);
    else
        lost(link, OBSTACLE_UNKNOWN,
             err == Q_ERR_CLOSED ? "the arbiter closed the connection" : q_err_text(err));
}

/* ---- readiness ---- */

static int32_t wanted_events(const struct arbiter_link *link)
{
    enum tls_want want = tls_channel_want(&link->stream.channel);

    switch (link->state) {
    case ARBITER_LINK_NONE:
        return 0;
    case ARBITER_LINK_TLS_DUE:
        return POLLOUT;
    case ARBITER_LINK_HANDSHAKE:
        return want == TLS_WANT_WRITE ? POLLOUT : POLLIN;
    case ARBITER_LINK_OPEN:
        break;
    }
    /* poll does not know about buffered input. Asking for POLLOUT gets the link another turn at once. */
    return message_stream_has_output(&link->stream) || want == TLS_WANT_WRITE || link->has_input
               ? POLLIN | POLLOUT
               : POLLIN;
}

static void watch(struct arbiter_link *link)
{
    int32_t events = wanted_events(link);

    if (link->state == ARBITER_LINK_NONE || events == link->events)
        return;
    if (qb_loop_poll_mod(link->loop, QB_LOOP_HIGH, link->stream.fd, events, link, on_ready) == 0)
        link->events = events;
}

/* Reads a limited number of messages, so that a flood from the arbiter cannot starve the rest of the loop. */
static void read_messages(struct arbiter_link *link)
{
    struct message_stream_turn turn = {.steps_left = STEPS_PER_TURN};
    uint64_t conn = link->conn;
    enum q_err err = Q_OK;

    while (link->state == ARBITER_LINK_OPEN && link->conn == conn) {
        struct wire_frame_message bytes;
        struct agent_event event = {.type = AGENT_EV_UNREADABLE};
        enum wire_frame frame;

        err = message_stream_receive(&link->stream, &turn, &frame, &bytes);
        if (err != Q_OK)
            break;
        if (frame == WIRE_FRAME_MESSAGE && wire_decode(bytes.bytes, bytes.size, &link->message)) {
            event.type = AGENT_EV_MESSAGE;
            event.u.message.message = &link->message;
            link->has_answered_over_tls = tls_channel_version(&link->stream.channel)[0] != '\0';
        }
        tell(link, &event);
    }
    if (link->conn != conn || link->state != ARBITER_LINK_OPEN || err == Q_OK)
        return;
    link->has_input = err == Q_ERR_BUSY;
    if (err != Q_ERR_AGAIN && err != Q_ERR_BUSY)
        lost_stream(link, err);
}

/* Warns if the arbiter's certificate is not valid yet, but only once: a refused device keeps reconnecting. */
static void warn_of_clock(struct arbiter_link *link)
{
    const struct tls_peer_names *peer = tls_channel_peer(&link->stream.channel);
    char warning[EXPIRY_CLOCK_WARNING_SIZE];

    if (peer == NULL || peer->not_before == link->warned_not_before ||
        !expiry_clock_warning("the arbiter's certificate", peer->not_before, time(NULL), warning))
        return;
    link->warned_not_before = peer->not_before;
    log_line(LOG_WARNING, "TLS: %s", warning);
}

static void shake_hands(struct arbiter_link *link)
{
    enum q_err err = tls_channel_handshake(&link->stream.channel);

    if (err == Q_ERR_AGAIN)
        return;
    if (err != Q_OK) {
        lost_stream(link, err);
        return;
    }
    warn_of_clock(link);
    link->state = ARBITER_LINK_OPEN;
    link->was_closed_cleanly = false;
    tell_simply(link, AGENT_EV_SECURED);
    if (link->state == ARBITER_LINK_OPEN)
        /* Read at once: poll would not report data that arrived with the end of the handshake. */
        read_messages(link);
}

/* Begins the TLS handshake, as soon as all plain-text output has been sent. */
static void begin_handshake(struct arbiter_link *link)
{
    enum q_err err = message_stream_flush(&link->stream);

    if (err != Q_OK) {
        lost_stream(link, err);
        return;
    }
    if (message_stream_has_output(&link->stream))
        return;
    err = tls_channel_start(&link->stream.channel, link->credentials);
    if (err != Q_OK) {
        lost(link, OBSTACLE_UNKNOWN, "TLS cannot be started: out of memory");
        return;
    }
    link->state = ARBITER_LINK_HANDSHAKE;
    shake_hands(link);
}

static int32_t on_ready(int32_t fd, int32_t revents, void *data)
{
    struct arbiter_link *link = data;
    uint64_t conn = link->conn;

    (void)fd;
    (void)revents;
    switch (link->state) {
    case ARBITER_LINK_NONE:
        return 0;
    case ARBITER_LINK_TLS_DUE:
        begin_handshake(link);
        break;
    case ARBITER_LINK_HANDSHAKE:
        shake_hands(link);
        break;
    case ARBITER_LINK_OPEN: {
        enum q_err err = message_stream_flush(&link->stream);

        if (err != Q_OK)
            lost_stream(link, err);
        else
            read_messages(link);
        break;
    }
    }
    if (link->conn == conn)
        watch(link);
    return 0;
}

/* ---- attempts ---- */

/* Returns the attempt with this number, or NULL. The number 0 finds a free slot. */
static struct arbiter_attempt *find_attempt(struct arbiter_link *link, uint64_t conn)
{
    for (size_t i = 0; i < AGENT_ATTEMPTS_MAX; i++) {
        if (link->attempts[i].conn == conn)
            return &link->attempts[i];
    }
    return NULL;
}

static void close_attempt(struct arbiter_attempt *attempt)
{
    if (attempt == NULL || attempt->conn == 0)
        return;
    qb_loop_poll_del(attempt->link->loop, attempt->fd);
    close(attempt->fd);
    attempt->conn = 0;
}

static int32_t on_attempt_ready(int32_t fd, int32_t revents, void *data)
{
    struct arbiter_attempt *attempt = data;
    struct arbiter_link *link = attempt->link;
    struct agent_event event = {.type = AGENT_EV_CONNECTED, .conn = attempt->conn};
    int error = tcp_connect_error(fd);
    char text[AGENT_TEXT_SIZE];

    (void)revents;
    if (error != 0) {
        snprintf(text, sizeof(text), "%s: %s", attempt->peer, strerror(error));
        event.type = AGENT_EV_DISCONNECTED;
        event.u.disconnected.text = text;
        event.u.disconnected.obstacle = obstacle_of_errno(error);
        close_attempt(attempt);
    }
    link->on_event(link->context, &event);
    return 0;
}

/* ---- actions ---- */

static void on_answer(void *context, uint64_t conn, const struct agent_lookup *answer)
{
    struct arbiter_link *link = context;
    struct agent_event event = {.type = AGENT_EV_RESOLVED, .conn = conn, .u.resolved = answer};

    link->on_event(link->context, &event);
}

void arbiter_link_init(struct arbiter_link *link, qb_loop_t *loop, const struct message_stream_limits *limits,
                       void (*on_event)(void *context, struct agent_event *event), void *context)
{
    memset(link, 0, sizeof(*link));
    link->loop = loop;
    link->limits = *limits;
    link->on_event = on_event;
    link->context = context;
    for (size_t i = 0; i < ARRAY_COUNT(link->resolvers); i++)
        resolver_init(&link->resolvers[i], loop, on_answer, link);
}

enum q_err arbiter_link_resolve(struct arbiter_link *link, uint64_t conn, const char *host, int ip_version,
                                struct q_failure *why)
{
    size_t i = 0;

    while (resolver_is_busy(&link->resolvers[i])) {
        i++;
        assert(i < ARRAY_COUNT(link->resolvers));
    }
    if (resolver_ask(&link->resolvers[i], conn, host, ip_version) == Q_OK)
        return Q_OK;
    return q_fail(why, Q_ERR_IO, "the lookup cannot be started: %s", strerror(errno));
}

enum q_err arbiter_link_connect(struct arbiter_link *link, uint64_t conn, const char *address, uint16_t port,
                                struct q_failure *why)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV}, *to;
    struct arbiter_attempt *attempt = find_attempt(link, 0);
    char service[8];
    int error;

    assert(attempt != NULL);
    snprintf(service, sizeof(service), "%u", port);
    snprintf(attempt->peer, sizeof(attempt->peer), strchr(address, ':') != NULL ? "[%s]:%s" : "%s:%s",
             address, service);
    error = getaddrinfo(address, service, &hints, &to);
    if (error != 0)
        return q_fail(why, Q_ERR_IO, "%s: %s", attempt->peer, gai_strerror(error));
    error = tcp_connect(to, &attempt->fd);
    freeaddrinfo(to);
    if (error != 0)
        return q_fail(why, Q_ERR_IO, "%s: %s", attempt->peer, strerror(error));
    error = -qb_loop_poll_add(link->loop, QB_LOOP_HIGH, attempt->fd, POLLOUT, attempt, on_attempt_ready);
    if (error != 0) {
        close(attempt->fd);
        return q_fail(why, Q_ERR_IO, "%s: %s", attempt->peer, strerror(error));
    }
    tcp_be_prompt(attempt->fd);
    attempt->link = link;
    attempt->conn = conn;
    return Q_OK;
}

void arbiter_link_adopt(struct arbiter_link *link, uint64_t conn)
{
    struct arbiter_attempt *attempt = find_attempt(link, conn);

    assert(attempt != NULL && link->state == ARBITER_LINK_NONE);
    attempt->conn = 0;
    link->conn = conn;
    memcpy(link->peer, attempt->peer, sizeof(link->peer));
    message_stream_init(&link->stream, attempt->fd, &link->limits);
    link->state = ARBITER_LINK_OPEN;
    link->has_input = false;
    link->has_answered_over_tls = false;
    link->events = 0; /* so that watch() replaces the attempt's handler */
    watch(link);
}

void arbiter_link_start_tls(struct arbiter_link *link, struct tls_credentials *credentials)
{
    if (link->state == ARBITER_LINK_NONE)
        return; /* an earlier action of this step has closed the link */
    tls_credentials_unref(link->credentials);
    link->credentials = tls_credentials_ref(credentials);
    link->state = ARBITER_LINK_TLS_DUE;
    watch(link);
}

enum q_err arbiter_link_send(struct arbiter_link *link, const uint8_t *bytes, size_t size,
                             struct q_failure *why)
{
    enum q_err err;

    if (link->state == ARBITER_LINK_NONE)
        return Q_OK; /* an earlier action of this step has closed the link */
    err = message_stream_send(&link->stream, &link->limits, bytes, size, false);
    if (err == Q_OK) {
        watch(link);
        return Q_OK;
    }
    (void)q_fail(why, err, "%s",
                 err == Q_ERR_LIMIT ? "it does not read our messages"
                                    : tls_channel_error(&link->stream.channel));
    close_connection(link, false);
    return err;
}

void arbiter_link_close(struct arbiter_link *link, uint64_t conn, bool clean_shutdown)
{
    for (size_t i = 0; i < ARRAY_COUNT(link->resolvers); i++) {
        if (link->resolvers[i].conn == conn)
            resolver_cancel(&link->resolvers[i]);
    }
    close_attempt(find_attempt(link, conn));
    if (link->conn == conn)
        close_connection(link, clean_shutdown);
}

void arbiter_link_fini(struct arbiter_link *link)
{
    for (size_t i = 0; i < ARRAY_COUNT(link->resolvers); i++)
        resolver_cancel(&link->resolvers[i]);
    for (size_t i = 0; i < AGENT_ATTEMPTS_MAX; i++)
        close_attempt(&link->attempts[i]);
    close_connection(link, false);
}

bool arbiter_link_is_resolver(const struct arbiter_link *link, pid_t pid)
{
    for (size_t i = 0; i < ARRAY_COUNT(link->resolvers); i++) {
        if (link->resolvers[i].pid == pid)
            return true;
    }
    return false;
}

const char *arbiter_link_peer(const struct arbiter_link *link)
{
    return link->state == ARBITER_LINK_NONE ? "" : link->peer;
}
