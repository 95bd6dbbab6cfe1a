/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/control/server.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/base/log_budget.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/os/loop_timer.h"

#define READ_SIZE 256
#define ACCEPTS_PER_TURN 16
/* A refused tool tries again many times a second, so refusals are logged sparingly. */
#define REFUSALS_BURST 3
#define REFUSALS_REFILL_MS 60000

struct control_client {
    struct control_server *server;
    struct control_client *next;
    int fd;
    struct q_buf in;
    struct q_buf out;
    bool answered;
    bool stop_daemon;
    uint64_t deadline_ms;
};

struct control_server {
    struct control_server_config config;
    int fd;
    struct control_client *clients;
    uint64_t client_count;
    struct loop_timer timer; /* due at the oldest client's deadline, or earlier */
    struct log_budget refusals;
};

static int32_t on_client(int32_t fd, int32_t revents, void *data);

static void client_free(struct control_client *client)
{
    struct control_server *server = client->server;
    struct control_client **link = &server->clients;

    while (*link != client)
        link = &(*link)->next;
    *link = client->next;
    server->client_count--;
    qb_loop_poll_del(server->config.loop, client->fd);
    close(client->fd);
    q_buf_fini(&client->in);
    q_buf_fini(&client->out);
    free(client);
}

static void on_timeout(void *data)
{
    struct control_server *server = data;
    uint64_t now_ms = clock_monotonic_ms(), next_ms = LOOP_TIMER_NEVER;

    for (struct control_client *client = server->clients, *next; client != NULL; client = next) {
        next = client->next;
        if (client->deadline_ms > now_ms) {
            next_ms = client->deadline_ms; /* the oldest client comes last, so its deadline wins */
            continue;
        }
        log_line(LOG_WARNING, "Control socket: a client was dropped: it %s in time (ipc_timeout)",
                 client->answered ? "did not read its reply" : "did not send a request");
        client_free(client);
    }
    loop_timer_set(&server->timer, next_ms);
}

/* Reads what the client has sent. Returns Q_OK once a whole request has arrived. */
static enum q_err read_request(struct control_client *client)
{
    size_t limit = client->server->config.options->ipc_max_receive_size;

    for (;;) {
        uint8_t *room = q_buf_reserve(&client->in, READ_SIZE);
        ssize_t count;

        if (room == NULL)
            return Q_ERR_NO_MEMORY;
        count = recv(client->fd, room, READ_SIZE, MSG_DONTWAIT);
        if (count < 0)
            return errno == EAGAIN || errno == EINTR ? Q_ERR_AGAIN : Q_ERR_CLOSED;
        if (count == 0)
            return Q_ERR_CLOSED;
        q_buf_commit(&client->in, (size_t)count);
        if (client->in.size > limit)
            return Q_ERR_LIMIT;
        if (memchr(room, '\n', (size_t)count) != NULL)
            return Q_OK;
    }
}

/* Sends as much of the reply as the socket takes. Returns Q_OK once all of it has been sent. */
static enum q_err write_reply(struct control_client *client)
{
    while (client->out.size > 0) {
        ssize_t count =
            send(client->fd, q_buf_bytes(&client->out), client->out.size, MSG_DONTWAIT | MSG_NOSIGNAL);

        if (count < 0)
            return errno == EAGAIN || errno == EINTR ? Q_ERR_AGAIN : Q_ERR_CLOSED;
        q_buf_consume(&client->out, (size_t)count);
    }
    return Q_OK;
}

/* Reads the client's request, or goes on sending the reply. Returns false when the client is done. */
static bool advance(struct control_client *client)
{
    const struct control_server_config *config = &client->server->config;
    enum q_err err;

    if (!client->answered) {
        err = read_request(client);
        if (err == Q_ERR_AGAIN)
            return true;
        if (err == Q_ERR_LIMIT)
            log_line(LOG_ERR,
                     "Control socket: a client was dropped: its request is too long (ipc_max_receive_size)");
        if (err != Q_OK)
            return false;
        client->answered = true;
        control_server_answer(config, (const char *)q_buf_bytes(&client->in), client->in.size, &client->out,
                              &client->stop_daemon);
        q_buf_fini(&client->in);
        if (client->out.failed)
            return false;
    }
    err = write_reply(client);
    if (err == Q_ERR_AGAIN)
        return qb_loop_poll_mod(config->loop, QB_LOOP_MED, client->fd, POLLOUT, client, on_client) == 0;
    if (err == Q_OK && client->stop_daemon && config->on_stop != NULL)
        config->on_stop(config->context);
    else if (err == Q_OK && client->stop_daemon)
        qb_loop_stop(config->loop);
    return false;
}

static int32_t on_client(int32_t fd, int32_t revents, void *data)
{
    struct control_client *client = data;

    (void)fd;
    (void)revents;
    if (advance(client))
        return 0;
    client_free(client);
    return -1;
}

/*
 * Drops the oldest client that has not sent a request, and returns false if there is none. Otherwise a few
 * silent clients could lock the tools out.
 */
static bool dismiss_silent(struct control_server *server)
{
    struct control_client *oldest = NULL;

    for (struct control_client *client = server->clients; client != NULL; client = client->next)
        if (!client->answered)
            oldest = client; /* the list begins with the newest */
    if (oldest == NULL)
        return false;
    log_line(LOG_WARNING, "Control socket: a client was dropped: it had sent no request, and others were "
                          "waiting (ipc_max_clients)");
    client_free(oldest);
    return true;
}

static bool is_full(const struct control_server *server)
{
    uint64_t clients_max = server->config.options->ipc_max_clients;

    return clients_max != 0 && server->client_count >= clients_max;
}

/* Returns whether a client has sent something that the loop is about to read. */
static bool has_unread_request(const struct control_server *server)
{
    char byte;

    for (const struct control_client *client = server->clients; client != NULL; client = client->next) {
        if (!client->answered && recv(client->fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) >= 0)
            return true;
    }
    return false;
}

static void add_client(struct control_server *server, int fd)
{
    struct control_client *client;
    uint64_t left_out;

    if (is_full(server) && !dismiss_silent(server)) {
        if (log_budget_take(&server->refusals, REFUSALS_BURST, REFUSALS_REFILL_MS, clock_monotonic_ms(),
                            &left_out))
            log_line(LOG_WARNING,
                     "Control socket: a client was refused: there are %llu already (ipc_max_clients)",
                     (unsigned long long)server->client_count);
        close(fd);
        return;
    }
    client = calloc(1, sizeof(*client));
    if (client == NULL) {
        close(fd);
        return;
    }
    client->server = server;
    client->fd = fd;
    client->deadline_ms = clock_monotonic_ms() + server->config.options->ipc_timeout;
    if (qb_loop_poll_add(server->config.loop, QB_LOOP_MED, fd, POLLIN, client, on_client) != 0) {
        free(client);
        close(fd);
        return;
    }
    client->next = server->clients;
    server->clients = client;
    server->client_count++;
    if (!loop_timer_is_set(&server->timer))
        loop_timer_set(&server->timer, client->deadline_ms);
}

static int32_t on_listener(int32_t fd, int32_t revents, void *data)
{
    (void)revents;
    for (int i = 0; i < ACCEPTS_PER_TURN; i++) {
        int client_fd;

        /* Those requests will soon make room. Until then, new clients wait in the backlog. */
        if (is_full(data) && has_unread_request(data))
            break;
        client_fd = accept4(fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (client_fd < 0)
            break;
        add_client(data, client_fd);
    }
    return 0;
}

/* Returns the bound and listening descriptor, or -1 with errno. */
static int open_socket(const struct daemon_options *options)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t length = strlen(options->local_socket_file);
    mode_t old_mask = 0;
    int fd, result, error;

    if (length == 0 || length >= sizeof(address.sun_path)) {
        errno = ENAMETOOLONG;
        return -1;
    }
    memcpy(address.sun_path, options->local_socket_file, length);
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    /* Remove a socket left by a crash. We hold the PID lock, so no other instance is using it. */
    unlink(options->local_socket_file);
    if (options->local_socket_umask >= 0)
        old_mask = umask((mode_t)options->local_socket_umask);
    result = bind(fd, (struct sockaddr *)&address, sizeof(address));
    error = errno;
    if (options->local_socket_umask >= 0)
        umask(old_mask);
    errno = error;
    if (result == 0 && options->local_socket_gid >= 0)
        result = lchown(options->local_socket_file, (uid_t)-1, (gid_t)options->local_socket_gid);
    if (result == 0)
        result = listen(fd, (int)options->local_socket_backlog);
    if (result == 0)
        return fd;
    error = errno;
    close(fd);
    errno = error;
    return -1;
}

enum q_err control_server_new(const struct control_server_config *config, struct control_server **out,
                              struct q_failure *why)
{
    struct control_server *server = calloc(1, sizeof(*server));

    *out = NULL;
    if (server == NULL)
        return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory");
    server->config = *config;
    server->fd = open_socket(config->options);
    if (server->fd < 0 ||
        loop_timer_open(&server->timer, config->loop, QB_LOOP_MED, on_timeout, server) != Q_OK) {
        (void)q_fail(why, Q_ERR_IO, "Cannot open control socket %s: %s", config->options->local_socket_file,
                     strerror(errno));
        control_server_free(server);
        return Q_ERR_IO;
    }
    if (qb_loop_poll_add(config->loop, QB_LOOP_MED, server->fd, POLLIN, server, on_listener) != 0) {
        control_server_free(server);
        return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory");
    }
    *out = server;
    return Q_OK;
}

void control_on_shutdown(void *context, const struct control_request *request, struct control_reply *reply)
{
    (void)context;
    (void)request;
    log_line(LOG_NOTICE, "Stopping: requested at the control socket");
    reply->stop_daemon = true;
}

void control_server_free(struct control_server *server)
{
    if (server == NULL)
        return;
    for (struct control_client *client = server->clients, *next; client != NULL; client = next) {
        next = client->next;
        client_free(client);
    }
    loop_timer_close(&server->timer);
    if (server->fd >= 0) {
        qb_loop_poll_del(server->config.loop, server->fd);
        close(server->fd);
        unlink(server->config.options->local_socket_file);
    }
    free(server);
}
