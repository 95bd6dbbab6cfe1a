/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Two TLS channels over a socket pair, which a test drives step by step in one thread. The pair owns the
 * descriptors, and the test owns the credentials.
 */
#ifndef QUORATE_TESTS_UNIT_SUPPORT_TLS_PAIR_H
#define QUORATE_TESTS_UNIT_SUPPORT_TLS_PAIR_H

#include "common/tls/channel.h"
#include "common/tls/credentials.h"

struct tls_pair {
    int server_fd;
    int client_fd;
    struct tls_channel server;
    struct tls_channel client;
    enum q_err server_err; /* the result of the server's handshake */
    enum q_err client_err;
};

/* Creates two connected non-blocking stream sockets. */
void tls_pair_sockets(int *one, int *other);

/* Connects the two channels, and starts TLS on each end whose credentials are not NULL. */
void tls_pair_init(struct tls_pair *pair, struct tls_credentials *server, struct tls_credentials *client);

/*
 * Runs both handshakes to their end. Returns the server's error if it has one, and otherwise the client's
 * result. A stalled handshake gives Q_ERR_AGAIN.
 */
enum q_err tls_pair_handshake(struct tls_pair *pair);

/*
 * Reads all that is available, up to `size` bytes. Returns the count, and sets *end to the last read's
 * result.
 */
size_t tls_pair_read_all(struct tls_channel *ch, char *buf, size_t size, enum q_err *end);

/* Writes the whole buffer, and fails the test if the socket cannot take it. */
void tls_pair_write(struct tls_channel *ch, const void *buf, size_t size);

void tls_pair_fini(struct tls_pair *pair);

#endif
