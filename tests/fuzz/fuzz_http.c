/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Fuzzes the HTTP server of `quorate serve`, including libmicrohttpd, over a socket. The input starts with
 * the size of the pieces in which the rest is sent. Any response must have one of the site's status codes, or
 * the library's for a bad request, and the next client must still be served.
 */
#include <assert.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/array.h"
#include "quorate/http/server.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void update(struct http_server *server)
{
    struct snapshot snapshot = {.version = 1};

    for (int i = 0; i < SNAPSHOT_PARTS; i++)
        snapshot.parts[i] = (struct snapshot_text){.bytes = (const uint8_t *)"{}\n", .size = 3};
    assert(http_server_update(server, &snapshot));
}

/* Reads all available bytes, and checks the first status line. Returns `heard` plus the bytes read. */
static size_t listen_to(int fd, size_t heard)
{
    static const unsigned known[] = {200, 304, 400, 404, 405, 413, 414, 421, 431, 500, 501, 505};
    char bytes[65536];
    ssize_t got;

    while ((got = recv(fd, bytes, sizeof(bytes) - 1, MSG_DONTWAIT)) > 0) {
        unsigned status = 0, i = 0;

        bytes[got] = '\0';
        if (heard == 0) {
            assert(sscanf(bytes, "HTTP/1.%*c %u", &status) == 1);
            while (known[i] != status)
                assert(++i < ARRAY_COUNT(known));
        }
        heard += (size_t)got;
    }
    return heard;
}

/* Runs the server while it has work, as the main loop of the HTTP process does, but for ten turns at most. */
static void turn(struct http_server *server)
{
    struct pollfd wait = {.fd = http_server_fd(server), .events = POLLIN};

    for (int i = 0; i < 10 && (http_server_turn(server) == 0 || poll(&wait, 1, 0) > 0); i++)
        ;
}

static size_t talk(struct http_server *server, const uint8_t *data, size_t size, size_t piece)
{
    int ends[2];
    size_t heard = 0;

    assert(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
    assert(http_server_connect(server, ends[1]));
    while (size > 0) {
        size_t length = size < piece ? size : piece;

        if (send(ends[0], data, length, MSG_NOSIGNAL) <= 0)
            break; /* the server has closed the connection */
        data += length;
        size -= length;
        turn(server);
        heard = listen_to(ends[0], heard);
    }
    close(ends[0]);
    turn(server);
    return heard;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char good[] = "GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n";
    static struct http_server *server;

    if (server == NULL)
        server = http_server_new(-1, false);
    assert(server != NULL);
    update(server); /* keep the snapshot from expiring */
    if (size > 0)
        (void)talk(server, data + 1, size - 1, (size_t)data[0] * 16 + 1);
    assert(talk(server, (const uint8_t *)good, strlen(good), sizeof(good)) > 0);
    return 0;
}
