/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/enrol/exchange.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <openssl/err.h>

#include "certs/x509/chain.h"
#include "common/os/clock.h"
#include "common/tls/vetting.h"

#define READ_SIZE 4096

/* Only one cipher suite is allowed, so that both sides use the same hash with the pre-shared key. */
#define SUITE "TLS_AES_128_GCM_SHA256"
static const unsigned char suite_number[] = {0x13, 0x01};

static bool is_arbiter(const struct exchange *x)
{
    return x->side->find_code != NULL;
}

/* ---- the code ------------------------------------------------------------------------------------------ */

/* Wraps the code in an SSL_SESSION, which is how OpenSSL takes a pre-shared key. NULL if out of memory. */
static SSL_SESSION *session_of(SSL *ssl, const char *code)
{
    const SSL_CIPHER *suite = SSL_CIPHER_find(ssl, suite_number);
    SSL_SESSION *session = SSL_SESSION_new();

    if (session != NULL && suite != NULL && SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) == 1 &&
        SSL_SESSION_set_cipher(session, suite) == 1 &&
        SSL_SESSION_set1_master_key(session, (const unsigned char *)code, strlen(code)) == 1)
        return session;
    SSL_SESSION_free(session);
    return NULL;
}

static int offer_code(SSL *ssl, const EVP_MD *md, const unsigned char **id, size_t *size,
                      SSL_SESSION **session)
{
    struct exchange *x = SSL_get_app_data(ssl);

    (void)md;
    code_id(x->side->code, x->id);
    *id = (const unsigned char *)x->id;
    *size = strlen(x->id);
    *session = session_of(ssl, x->side->code);
    return *session != NULL;
}

/*
 * Finds the pre-shared key for the ID that a node offers. If the ID is unknown, the handshake falls back to
 * the arbiter's certificate, which a joining node rejects.
 */
static int look_code_up(SSL *ssl, const unsigned char *id, size_t size, SSL_SESSION **session)
{
    struct exchange *x = SSL_get_app_data(ssl);
    char code[CODE_SIZE];

    *session = NULL;
    if (size == CODE_ID_SIZE - 1) {
        memcpy(x->id, id, size);
        x->id[size] = '\0';
        if (strspn(x->id, "0123456789abcdef") == size && x->side->find_code(x->side->context, x->id, code)) {
            *session = session_of(ssl, code);
            explicit_bzero(code, sizeof(code));
            return *session != NULL;
        }
    }
    x->peer_err = q_fail(&x->why, Q_ERR_ACCESS,
                         "no invitation has this code (it was withdrawn, or comes from another arbiter)");
    return 1;
}

/* ---- certificates -------------------------------------------------------------------------------------- */

/*
 * Verifies the peer's certificate, in place of OpenSSL's own check. The arbiter continues the handshake with
 * an untrusted node, so that it can tell the node why it is refused.
 */
static int verify_peer(X509_STORE_CTX *store, void *context)
{
    struct exchange *x = context;
    const struct certs_identity shown = {.cert = X509_STORE_CTX_get0_cert(store),
                                         .intermediates = X509_STORE_CTX_get0_untrusted(store),
                                         .ca_certs = x->side->own->ca_certs};

    if (tls_vetting_refuses(store))
        return 0;
    if (is_arbiter(x)) {
        x->peer_err = chain_check_client(&shown, &x->why);
        return 1;
    }
    if (x->side->code != NULL)
        x->peer_err =
            q_fail(&x->why, Q_ERR_INVALID,
                   "This host does not know the code. Either the code was withdrawn, it comes from a "
                   "different arbiter, or the connection is being intercepted. Nothing was sent.");
    else
        x->peer_err = chain_check_server(&shown, &x->why);
    if (x->peer_err == Q_OK || (x->peer_err == Q_ERR_EXPIRED && x->side->any_time)) {
        x->peer_err = Q_OK;
        x->why.text[0] = '\0';
        return 1;
    }
    X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_UNTRUSTED);
    return 0;
}

/* ---- the connection ------------------------------------------------------------------------------------ */

static SSL_CTX *new_context(struct exchange *x)
{
    const struct certs_identity *own = x->side->own;
    SSL_CTX *ctx = SSL_CTX_new(TLS_method());

    if (ctx == NULL || SSL_CTX_set_min_proto_version(ctx, TLS1_3_VERSION) != 1 ||
        SSL_CTX_set_ciphersuites(ctx, SUITE) != 1 || SSL_CTX_set_num_tickets(ctx, 0) != 1 ||
        (is_arbiter(x) && SSL_CTX_set_session_id_context(ctx, suite_number, sizeof(suite_number)) != 1) ||
        (own->cert != NULL && own->key != NULL &&
         SSL_CTX_use_cert_and_key(ctx, own->cert, own->key, own->intermediates, 1) != 1)) {
        SSL_CTX_free(ctx);
        return NULL;
    }
    tls_vetting_install(ctx);
    SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_cert_verify_callback(ctx, verify_peer, x);
    if (is_arbiter(x))
        SSL_CTX_set_psk_find_session_callback(ctx, look_code_up);
    else if (x->side->code != NULL)
        SSL_CTX_set_psk_use_session_callback(ctx, offer_code);
    return ctx;
}

/* Waits until an unfinished OpenSSL call can be retried. Returns false on a real error or a timeout. */
static bool again(const struct exchange *x, int result)
{
    switch (SSL_get_error(x->ssl, result)) {
    case SSL_ERROR_WANT_READ:
        return clock_poll_until(x->fd, POLLIN, x->until_ms);
    case SSL_ERROR_WANT_WRITE:
        return clock_poll_until(x->fd, POLLOUT, x->until_ms);
    default:
        return false;
    }
}

/* Describes a failed OpenSSL call in x->why, unless a callback has already recorded the real cause. */
static enum q_err explain(struct exchange *x, int result)
{
    int error = SSL_get_error(x->ssl, result);
    bool closed = error == SSL_ERROR_SYSCALL || error == SSL_ERROR_ZERO_RETURN ||
                  ERR_GET_REASON(ERR_peek_last_error()) == SSL_R_UNEXPECTED_EOF_WHILE_READING;
    enum q_err err = Q_ERR_INVALID;

    if (x->why.text[0] != '\0')
        err = x->peer_err != Q_OK ? x->peer_err : Q_ERR_INVALID;
    else if (clock_monotonic_ms() >= x->until_ms)
        err = q_fail(&x->why, Q_ERR_AGAIN, "the peer does not answer in time");
    else if (closed)
        err = q_fail(&x->why, Q_ERR_CLOSED, "the peer closed the connection");
    else
        err = certs_fail_openssl(&x->why, "TLS failed");
    ERR_clear_error();
    return err;
}

enum q_err exchange_open(struct exchange *x, const struct exchange_side *side, int fd, unsigned timeout_ms)
{
    const char *refusal;
    int result, on = 1;

    *x = (struct exchange){.side = side, .fd = fd, .until_ms = clock_monotonic_ms() + timeout_ms};
    ERR_clear_error();
    /* Disable Nagle's algorithm, which would delay the small TLS alert that ends each message. */
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    x->ctx = new_context(x);
    x->ssl = x->ctx == NULL ? NULL : SSL_new(x->ctx);
    if (x->ssl == NULL || SSL_set_fd(x->ssl, fd) != 1)
        return certs_fail_openssl(&x->why, "TLS cannot be set up");
    SSL_set_app_data(x->ssl, x);
    if (is_arbiter(x))
        SSL_set_accept_state(x->ssl);
    else
        SSL_set_connect_state(x->ssl);
    while ((result = tls_vetting_handshake(x->ssl, &refusal)) != 1) {
        if (refusal != NULL)
            (void)q_fail(&x->why, Q_ERR_INVALID, "the peer is refused: %s", refusal);
        if (!again(x, result))
            return explain(x, result);
    }
    x->by_code = SSL_session_reused(x->ssl) == 1;
    x->peer = SSL_get1_peer_certificate(x->ssl);
    return Q_OK;
}

enum q_err exchange_send(struct exchange *x, const struct q_buf *message)
{
    int result;

    while (message->size > 0 && (result = SSL_write(x->ssl, q_buf_bytes(message), (int)message->size)) <= 0) {
        if (!again(x, result))
            return explain(x, result);
    }
    /* Mark the end of the message. This closes only our direction of the connection. */
    while ((result = SSL_shutdown(x->ssl)) < 0) {
        if (!again(x, result))
            return explain(x, result);
    }
    return Q_OK;
}

enum q_err exchange_receive(struct exchange *x, struct q_buf *message, size_t max)
{
    for (;;) {
        uint8_t *room = q_buf_reserve(message, READ_SIZE);
        int result = room == NULL ? 0 : SSL_read(x->ssl, room, READ_SIZE);

        if (room == NULL)
            return certs_fail_memory(&x->why);
        if (result > 0)
            q_buf_commit(message, (size_t)result);
        else if (SSL_get_error(x->ssl, result) == SSL_ERROR_ZERO_RETURN)
            return Q_OK;
        else if (!again(x, result))
            return explain(x, result);
        if (message->size > max)
            return q_fail(&x->why, Q_ERR_INVALID, "the peer's message is too long");
    }
}

void exchange_close(struct exchange *x)
{
    X509_free(x->peer);
    SSL_free(x->ssl);
    SSL_CTX_free(x->ctx);
    close(x->fd);
    ERR_clear_error();
}
