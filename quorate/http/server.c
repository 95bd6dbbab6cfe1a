/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/http/server.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <netinet/in.h>
#include <sys/queue.h>
#include <sys/socket.h>

#include <microhttpd.h>

#include "common/os/clock.h"
#include "quorate/http/page.h"
#include "quorate/logic/http/site.h"

#define CLIENTS_MAX 400 /* beyond this, the longest idle client is dropped */
/* A client is dropped this long after its latest request, even if it is still reading the answer. */
#define CLIENT_LIFE_MS 20000
/*
 * The bytes of memory per connection. We set no cookies, but need room for them, because browsers also send
 * the cookies of other services on this host.
 */
#define CLIENT_MEMORY 32768

struct client {
    TAILQ_ENTRY(client) link;
    int fd;
    uint64_t since_ms;    /* when the client connected, or last sent a request */
    bool is_disconnected; /* shut down, and removed from the list of clients */
};

struct http_server {
    struct MHD_Daemon *daemon;
    TAILQ_HEAD(, client) clients; /* the longest idle client comes first */
    unsigned client_count;
    struct MHD_Response *responses[SITE_CONTENTS];
    struct site_state state;
    char etag[24];
    uint64_t updated_ms; /* when the latest snapshot came */
};

/* ---- clients ---- */

static void remove_client(struct http_server *server, struct client *client)
{
    TAILQ_REMOVE(&server->clients, client, link);
    server->client_count--;
}

/* Drops a client by shutting its socket down. libmicrohttpd notices that, and closes the connection. */
static void disconnect(struct http_server *server, struct client *client)
{
    remove_client(server, client);
    client->is_disconnected = true;
    /* A linger time of zero makes the kernel discard unsent data on close. */
    (void)setsockopt(client->fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1},
                     sizeof(struct linger));
    shutdown(client->fd, SHUT_RDWR);
}

static void add_client(struct http_server *server, struct client *client)
{
    client->since_ms = clock_monotonic_ms();
    TAILQ_INSERT_TAIL(&server->clients, client, link);
    server->client_count++;
}

static void on_connection(void *context, struct MHD_Connection *connection, void **socket_context,
                          enum MHD_ConnectionNotificationCode code)
{
    struct http_server *server = context;
    struct client *client = *socket_context;

    if (code == MHD_CONNECTION_NOTIFY_CLOSED) {
        if (client != NULL && !client->is_disconnected)
            remove_client(server, client);
        free(client);
        return;
    }
    client = calloc(1, sizeof(*client));
    *socket_context = client;
    if (client == NULL)
        return; /* on_request() will refuse this connection */
    client->fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    if (server->client_count == CLIENTS_MAX)
        disconnect(server, TAILQ_FIRST(&server->clients));
    add_client(server, client);
}

/*
 * Drops the clients that have expired. Returns the milliseconds until the next expiry, or -1 without clients.
 */
static int end_idle_clients(struct http_server *server)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct client *client;

    while ((client = TAILQ_FIRST(&server->clients)) != NULL) {
        if (client->since_ms + CLIENT_LIFE_MS > now_ms)
            return (int)(client->since_ms + CLIENT_LIFE_MS - now_ms);
        disconnect(server, client);
    }
    return -1;
}

/* ---- requests ---- */

static enum MHD_Result on_request(void *context, struct MHD_Connection *connection, const char *path,
                                  const char *method, const char *version, const char *upload,
                                  size_t *upload_size, void **request_context)
{
    struct http_server *server = context;
    struct client *client =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
    struct site_request request = {
        .method = method,
        .path = path,
        .host = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_HOST),
        .if_none_match =
            MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_IF_NONE_MATCH),
    };
    enum site_content content;

    (void)version;
    (void)upload;
    (void)upload_size;
    if (client == NULL || client->is_disconnected)
        return MHD_NO;
    /*
     * Refuse chunked bodies. No request needs a body, and a long line in a chunked body sends libmicrohttpd
     * 0.9.75 into a busy loop.
     */
    if (MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_TRANSFER_ENCODING) != NULL)
        return MHD_NO;
    remove_client(server, client);
    add_client(server, client);
    server->state.is_up_to_date =
        server->updated_ms != 0 && clock_monotonic_ms() - server->updated_ms < SNAPSHOT_LIFE_MS;
    content = site_choose(&request, &server->state);
    if (*request_context == NULL && content != SITE_METHOD) {
        /*
         * libmicrohttpd calls us twice for each request. Wait for the second call, because it closes the
         * connection if we answer in the first.
         */
        *request_context = server;
        return MHD_YES;
    }
    return MHD_queue_response(connection, site_rows[content].status, server->responses[content]);
}

/*
 * Replaces the prepared response for `content`. Clients that are still reading the old response are not
 * affected.
 */
static bool set_response(struct http_server *server, enum site_content content, const void *bytes,
                         size_t size)
{
    /* The cast that drops const is safe, because libmicrohttpd copies the bytes. */
    struct MHD_Response *response =
        MHD_create_response_from_buffer(size, (void *)(uintptr_t)bytes, MHD_RESPMEM_MUST_COPY);

    if (response == NULL)
        return false;
    MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, site_rows[content].type);
    MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-cache");
    MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
    if (content == SITE_PAGE)
        MHD_add_response_header(response, "Content-Security-Policy", page_policy);
    if (content == SITE_METHOD)
        MHD_add_response_header(response, MHD_HTTP_HEADER_ALLOW, "GET, HEAD");
    if (content == SITE_JSON || content == SITE_UNCHANGED)
        MHD_add_response_header(response, MHD_HTTP_HEADER_ETAG, server->etag);
    if (server->responses[content] != NULL)
        MHD_destroy_response(server->responses[content]);
    server->responses[content] = response;
    return true;
}

bool http_server_update(struct http_server *server, const struct snapshot *snapshot)
{
    const struct snapshot_text *parts = snapshot->parts, *summary = &parts[SNAPSHOT_SUMMARY];

    server->updated_ms = clock_monotonic_ms();
    server->state.problem = snapshot->problem;
    snprintf(server->etag, sizeof(server->etag), "\"%" PRIx64 "\"", snapshot->version);
    return set_response(server, SITE_JSON, parts[SNAPSHOT_JSON].bytes, parts[SNAPSHOT_JSON].size) &&
           set_response(server, SITE_METRICS, parts[SNAPSHOT_METRICS].bytes, parts[SNAPSHOT_METRICS].size) &&
           set_response(server, SITE_HEALTH, summary->bytes, summary->size) &&
           set_response(server, SITE_HEALTH_PROBLEM, summary->bytes, summary->size) &&
           set_response(server, SITE_UNCHANGED, "", 0);
}

/* ---- set-up and main loop ---- */

static bool set_fixed_responses(struct http_server *server)
{
    for (int i = 0; i < SITE_CONTENTS; i++) {
        const char *text = i == SITE_PAGE ? page_html : site_rows[i].text;

        if (text != NULL && !set_response(server, (enum site_content)i, text, strlen(text)))
            return false;
    }
    return true;
}

static void free_server(struct http_server *server)
{
    for (int i = 0; i < SITE_CONTENTS; i++) {
        if (server->responses[i] != NULL)
            MHD_destroy_response(server->responses[i]);
    }
    free(server);
}

struct http_server *http_server_new(int listener, bool any_host)
{
    struct http_server *server = calloc(1, sizeof(*server));
    unsigned flags = MHD_USE_EPOLL | (listener < 0 ? MHD_USE_NO_LISTEN_SOCKET : 0);

    if (server == NULL)
        return NULL;
    TAILQ_INIT(&server->clients);
    server->state = (struct site_state){.any_host = any_host, .etag = server->etag};
    if (set_fixed_responses(server))
        server->daemon = MHD_start_daemon(
            flags, 0, NULL, NULL, on_request, server, MHD_OPTION_NOTIFY_CONNECTION, on_connection, server,
            MHD_OPTION_CONNECTION_LIMIT, 2U * CLIENTS_MAX, MHD_OPTION_CONNECTION_MEMORY_LIMIT,
            (size_t)CLIENT_MEMORY, listener < 0 ? MHD_OPTION_END : MHD_OPTION_LISTEN_SOCKET, listener,
            MHD_OPTION_END);
    if (server->daemon == NULL) {
        free_server(server);
        return NULL;
    }
    return server;
}

bool http_server_connect(struct http_server *server, int fd)
{
    const struct sockaddr_in nobody = {.sin_family = AF_INET};

    return MHD_add_connection(server->daemon, fd, (const struct sockaddr *)&nobody, sizeof(nobody)) ==
           MHD_YES;
}

int http_server_fd(const struct http_server *server)
{
    return MHD_get_daemon_info(server->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
}

int http_server_turn(struct http_server *server)
{
    int next_ms = end_idle_clients(server);
    MHD_UNSIGNED_LONG_LONG wait_ms;

    MHD_run(server->daemon);
    return MHD_get_timeout(server->daemon, &wait_ms) == MHD_YES && wait_ms == 0 ? 0 : next_ms;
}
