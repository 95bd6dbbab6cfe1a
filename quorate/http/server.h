/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The HTTP server of `quorate serve`, built on libmicrohttpd and owned by main.c. It holds at most
 * CLIENTS_MAX connections, and never waits for a client.
 */
#ifndef QUORATE_QUORATE_HTTP_SERVER_H
#define QUORATE_QUORATE_HTTP_SERVER_H

#include <stdbool.h>

#include "quorate/logic/http/snapshot.h"

/* Once the latest snapshot is this old, clients get an error instead. */
#define SNAPSHOT_LIFE_MS 10000

struct http_server;

/*
 * Creates a server that lasts as long as the process, and takes over a listening, non-blocking socket. With a
 * `listener` of -1, connections come only from http_server_connect(). site.h explains `any_host`. Returns
 * NULL on failure.
 */
struct http_server *http_server_new(int listener, bool any_host);

/* Serves a connected, non-blocking socket, which it takes over. This is for tests and fuzzers. */
bool http_server_connect(struct http_server *server, int fd);

/*
 * Copies a new snapshot. Responses that are being sent keep their old content. Returns false without memory.
 */
bool http_server_update(struct http_server *server, const struct snapshot *snapshot);

/* Returns a descriptor that is readable when there is something to do. */
int http_server_fd(const struct http_server *server);

/* Serves the clients. Returns the longest time in milliseconds until the next call, or -1 for no limit. */
int http_server_turn(struct http_server *server);

#endif
