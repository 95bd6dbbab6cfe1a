/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The HTTP server of `quorate serve`, built on libmicrohttpd and owned by main.c. It holds at most
 * CLIENTS_MAX connections, and never waits for a client.
 */
#ifndef QUORATE_QUORATE_HTTP_SERVER_H
#define QUORATE_QUORATE_HTTP_SERVER_H

#include <stdbool.h>

#include "quorate/logic/http/snapshot.h"

#define SNAPSHOT_LIFE_MS 10000 /* after that, clients get an error instead */

struct http_server;

/*
 * Takes over a listening, non-blocking socket; -1: connections come from http_server_connect only.
 * `any_host`: see site.h. The server lasts as long as the process. NULL: no memory.
 */
struct http_server *http_server_new(int listener, bool any_host);

/* Serves a connected, non-blocking socket, which it takes over. This is for tests and fuzzers. */
bool http_server_connect(struct http_server *server, int fd);

/* Copies new answers. Clients that are still reading the former ones keep them. False without memory. */
bool http_server_update(struct http_server *server, const struct snapshot *snapshot);

/* Returns a descriptor that is readable when there is something to do. */
int http_server_fd(const struct http_server *server);

/* Serves the clients. Returns the milliseconds after which it must be called again at the latest, or -1. */
int http_server_turn(struct http_server *server);

#endif
