/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The transport of the enrolment protocol: one message each way over TLS 1.3 (docs/design/enrolment.md). The
 * handshake authenticates both sides, with the code as pre-shared key or with certificates. Calls block until
 * a deadline. The names of the functions say whether the arbiter or the node calls them.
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
    const struct certs_identity *own; /* what to show, if it has a certificate, and what to trust */
    const char *code;                 /* node: join with this one; NULL: certificates decide */
    /* node: an arbiter whose certificate is valid but for the time is fine */
    bool any_time;
    /* arbiter, where a node has none: the code with this id. False: there is none. */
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
    char id[CODE_ID_SIZE]; /* arbiter: of that code */
    X509 *peer;            /* the certificate that the peer has shown, and whose key it has; NULL: none */
    enum q_err peer_err;   /* arbiter: what is wrong with it; the sentence is in why */
    struct q_failure why;
};

/*
 * Performs the handshake on a connected, non-blocking socket, which exchange_close closes. An arbiter accepts
 * every node, and then looks at by_code, peer and peer_err; a node goes on with the right arbiter only. On
 * failure x->why says why: Q_ERR_CLOSED, the peer closed the connection; Q_ERR_AGAIN, the time is up;
 * Q_ERR_INVALID.
 */
enum q_err exchange_open(struct exchange *x, const struct exchange_side *side, int fd, unsigned timeout_ms);

/* Sends our only message. Errors as above. */
enum q_err exchange_send(struct exchange *x, const struct q_buf *message);

/* Appends the peer's message, at most `max` bytes. Errors as above. */
enum q_err exchange_receive(struct exchange *x, struct q_buf *message, size_t max);

void exchange_close(struct exchange *x);

#endif
