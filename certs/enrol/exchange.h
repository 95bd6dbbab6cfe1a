/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The transport of the enrolment protocol: one message each way over TLS 1.3 (docs/design/enrolment.md). The
 * handshake authenticates both sides, with the code as pre-shared key or with certificates. Calls block until
 * a deadline. The arbiter and the node use the same functions.
 */
#ifndef QUORATE_CERTS_ENROL_EXCHANGE_H
#define QUORATE_CERTS_ENROL_EXCHANGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <openssl/ssl.h>

#include "certs/enrol/code.h"
#include "certs/failure.h"
#include "certs/x509/identity.h"
#include "common/base/buf.h"

/* Our side of the exchange; all fields are borrowed. */
struct exchange_side {
    /* Our certificate and key, if we have any, and the CAs that we trust. */
    const struct certs_identity *own;
    /* On a node: the invitation code to authenticate with, or NULL to use certificates. */
    const char *code;
    /* On a node: accept the arbiter's certificate even if it has expired. */
    bool any_time;
    /* On the arbiter: looks up the code with this ID, and returns false if it is unknown. NULL on a node. */
    bool (*find_code)(void *context, const char *id, char code[CODE_SIZE]);
    void *context;
};

struct exchange {
    const struct exchange_side *side;
    int fd;
    uint64_t until_ms;
    SSL_CTX *ctx;
    SSL *ssl;
    bool by_code;          /* the peer knows the code */
    char id[CODE_ID_SIZE]; /* the ID of the code that the node has offered */
    X509 *peer;            /* the peer's certificate, or NULL */
    /* On the arbiter: what is wrong with the node's certificate or code. The message is in `why`. */
    enum q_err peer_err;
    struct q_failure why;
};

/*
 * Performs the handshake on a connected, non-blocking socket, which exchange_close() closes. The arbiter also
 * completes it with an untrusted node, and must then check by_code, peer and peer_err. A node completes it
 * only with an authenticated arbiter.
 *
 * Fails with Q_ERR_CLOSED if the peer disconnects, Q_ERR_AGAIN on a timeout, or Q_ERR_INVALID. The message is
 * in x->why.
 */
enum q_err exchange_open(struct exchange *x, const struct exchange_side *side, int fd, unsigned timeout_ms);

/* Sends our only message. Fails like exchange_open(). */
enum q_err exchange_send(struct exchange *x, const struct q_buf *message);

/* Appends the peer's message, of at most `max` bytes, to `message`. Fails like exchange_open(). */
enum q_err exchange_receive(struct exchange *x, struct q_buf *message, size_t max);

void exchange_close(struct exchange *x);

#endif
