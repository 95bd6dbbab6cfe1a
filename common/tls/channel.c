/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/tls/channel.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "common/tls/channel_internal.h"
#include "common/tls/credentials_internal.h"
#include "common/tls/peer_names.h"
#include "common/tls/vetting.h"

/* The most a TLS record can carry. */
#define RECORD_SIZE_MAX 16384

/* A peer may send this many more control records, such as key updates, than data records. */
#define IDLE_RECORDS_MAX 32

/*
 * One call may read from the socket READS_PER_CALL times, and a handshake fails if more than
 * HANDSHAKE_CUTS_MAX calls reach that limit. Otherwise OpenSSL would read all that has arrived, and a
 * ClientHello in one-byte records would block the loop for a tenth of a second.
 */
#define READS_PER_CALL 64
#define HANDSHAKE_CUTS_MAX 300

/* --- Failure and end ------------------------------------------------------------------------------ */

/* Returns the error that every call on a dead channel returns. */
static enum q_err dead_err(const struct tls_channel *ch)
{
    switch ((enum tls_end)ch->end) {
    case TLS_END_CLEAN:
    case TLS_END_EOF:
    case TLS_END_RESET:
        return Q_ERR_CLOSED;
    case TLS_END_REFUSED:
        return Q_ERR_INVALID;
    case TLS_END_NONE:
        break;
    }
    return Q_ERR_IO;
}

static enum q_err die(struct tls_channel *ch, enum tls_end end)
{
    ch->state = TLS_CHANNEL_DEAD;
    ch->want = TLS_WANT_NOTHING;
    ch->end = end;
    ERR_clear_error();
    return dead_err(ch);
}

static enum q_err die_of_socket(struct tls_channel *ch, int reason)
{
    switch (reason) {
    case ECONNRESET:
    case EPIPE:
    case ETIMEDOUT:
    case EHOSTUNREACH:
    case ENETUNREACH:
    case ECONNABORTED:
        tls_explain(&ch->error, "the connection broke: %s", strerror(reason));
        return die(ch, TLS_END_RESET);
    default:
        tls_explain(&ch->error, "the socket failed: %s", strerror(reason));
        return die(ch, TLS_END_NONE);
    }
}

static enum q_err die_of_tls(struct tls_channel *ch)
{
    const char *phase = ch->state == TLS_CHANNEL_HANDSHAKE ? "TLS handshake failed" : "TLS failed";

    if (ch->alert_in != TLS_ALERT_NONE)
        tls_explain(&ch->error, "%s: the peer refused with alert \"%s\"", phase,
                    SSL_alert_desc_string_long(ch->alert_in));
    else
        tls_explain(&ch->error, "%s: %s", phase, tls_openssl_reason());
    return die(ch, TLS_END_REFUSED);
}

/* Ends the channel after a failed OpenSSL call, and records the most specific reason. */
static enum q_err die_of_ssl(struct tls_channel *ch, int ssl_error)
{
    if (ssl_error == SSL_ERROR_ZERO_RETURN) {
        tls_explain(&ch->error, "the peer closed the connection");
        return die(ch, TLS_END_CLEAN);
    }
    if (ch->not_tls) {
        tls_explain(&ch->error, "TLS handshake failed: the peer sent plain text where TLS has to begin");
        return die(ch, TLS_END_REFUSED);
    }
    /* A TLS error takes precedence: a peer that refuses us often resets the connection as well. */
    if (ssl_error == SSL_ERROR_SSL && !ch->eof && ch->socket_errno == 0)
        return die_of_tls(ch);
    if (ch->alert_in != TLS_ALERT_NONE)
        return die_of_tls(ch);
    if (ch->socket_errno != 0)
        return die_of_socket(ch, ch->socket_errno);
    if (ch->eof) {
        tls_explain(&ch->error, ch->state == TLS_CHANNEL_HANDSHAKE
                                    ? "the peer closed the connection during the TLS handshake"
                                    : "the peer closed the connection without a TLS close_notify");
        return die(ch, TLS_END_EOF);
    }
    return die_of_tls(ch);
}

/*
 * Classifies an unsuccessful OpenSSL call. Returns Q_OK if it only consumed a record without data, and should
 * be repeated.
 */
static enum q_err sort_out(struct tls_channel *ch, int result)
{
    int ssl_error = SSL_get_error(ch->ssl, result);

    switch (ssl_error) {
    case SSL_ERROR_WANT_READ:
        ch->want = TLS_WANT_READ;
        break;
    case SSL_ERROR_WANT_WRITE:
        ch->want = TLS_WANT_WRITE;
        break;
    default:
        return die_of_ssl(ch, ssl_error);
    }
    if (ch->would_block)
        return Q_ERR_AGAIN;
    if (++ch->idle_records <= IDLE_RECORDS_MAX)
        return Q_OK;
    tls_explain(&ch->error, "TLS failed: the peer sends more TLS control records than data");
    return die(ch, TLS_END_REFUSED);
}

static void begin_call(struct tls_channel *ch)
{
    ch->want = TLS_WANT_NOTHING;
    ch->would_block = false;
    ch->reads_left = READS_PER_CALL;
    ch->cut_short = false;
    ch->socket_errno = 0;
    ERR_clear_error();
}

/* --- Setup, handshake and shutdown --- */

void tls_channel_init(struct tls_channel *ch, int fd)
{
    assert(fd >= 0);
    *ch = (struct tls_channel){
        .fd = fd, .state = TLS_CHANNEL_PLAIN, .alert_in = TLS_ALERT_NONE, .alert_out = TLS_ALERT_NONE};
}

/* Notes alerts, which OpenSSL reports in no other way. */
static void on_info(const SSL *ssl, int where, int value)
{
    struct tls_channel *ch;
    int alert = value & 0xff;

    if ((where & SSL_CB_ALERT) == 0 || alert == SSL_AD_CLOSE_NOTIFY)
        return;
    ch = BIO_get_data(SSL_get_rbio(ssl));
    if ((where & SSL_CB_READ) != 0)
        ch->alert_in = (uint8_t)alert;
    else
        ch->alert_out = (uint8_t)alert;
}

enum q_err tls_channel_start(struct tls_channel *ch, struct tls_credentials *creds)
{
    BIO *bio;

    assert(ch->state == TLS_CHANNEL_PLAIN && ch->ssl == NULL);
    ERR_clear_error();
    ch->ssl = SSL_new(creds->ctx);
    bio = tls_bio_new(ch);
    if (ch->ssl == NULL || bio == NULL) {
        BIO_free(bio);
        goto no_memory;
    }
    SSL_set_bio(ch->ssl, bio, bio);
    SSL_set_info_callback(ch->ssl, on_info);
    SSL_set_app_data(ch->ssl, &ch->error); /* verify.c stores its reason for a refusal there */
    if (creds->role == TLS_ROLE_SERVER) {
        SSL_set_accept_state(ch->ssl);
    } else {
        /* Send the name as SNI, as upstream does. OpenSSL does not mind the space in "Qnetd Server". */
        if (SSL_set_tlsext_host_name(ch->ssl, creds->peer_name) != 1)
            goto no_memory;
        SSL_set_connect_state(ch->ssl);
    }
    ch->creds = tls_credentials_ref(creds);
    ch->state = TLS_CHANNEL_HANDSHAKE;
    return Q_OK;

no_memory:
    SSL_free(ch->ssl);
    ch->ssl = NULL;
    ERR_clear_error();
    tls_explain(&ch->error, "out of memory");
    ch->state = TLS_CHANNEL_DEAD;
    return Q_ERR_NO_MEMORY;
}

/* Copies the names from the peer's certificate into ch->peer. */
static enum q_err note_peer(struct tls_channel *ch)
{
    const X509 *cert = SSL_get0_peer_certificate(ch->ssl);
    struct q_failure why;
    enum q_err err;

    if (cert == NULL)
        return Q_OK;
    err = tls_peer_names_new(cert, &ch->peer, &why);
    if (err == Q_OK)
        return Q_OK;
    tls_explain(&ch->error, "the peer's certificate is refused: %s", why.text);
    return die(ch, err == Q_ERR_INVALID ? TLS_END_REFUSED : TLS_END_NONE);
}

enum q_err tls_channel_handshake(struct tls_channel *ch)
{
    enum q_err err;
    int result;

    if (ch->state == TLS_CHANNEL_DEAD)
        return dead_err(ch);
    assert(ch->state == TLS_CHANNEL_HANDSHAKE);
    do {
        const char *refusal;

        begin_call(ch);
        result = tls_vetting_handshake(ch->ssl, &refusal);
        if (refusal != NULL)
            tls_explain(&ch->error, "TLS handshake failed: the peer is refused: %s", refusal);
        err = result == 1 ? Q_OK : sort_out(ch, result);
    } while (result != 1 && err == Q_OK);
    if (err == Q_ERR_AGAIN && ch->cut_short && ++ch->cut_count > HANDSHAKE_CUTS_MAX) {
        tls_explain(&ch->error, "TLS handshake failed: the peer sent it in too many fragments");
        return die(ch, TLS_END_REFUSED);
    }
    if (err != Q_OK)
        return err;
    err = note_peer(ch);
    if (err != Q_OK)
        return err;
    ch->state = TLS_CHANNEL_SECURE;
    ch->handshake_done = true;
    ch->idle_records = 0;
    return Q_OK;
}

void tls_channel_shutdown(struct tls_channel *ch)
{
    if (ch->state != TLS_CHANNEL_SECURE && !(ch->state == TLS_CHANNEL_DEAD && ch->end == TLS_END_CLEAN))
        return;
    if (ch->ssl == NULL)
        return;
    begin_call(ch);
    (void)SSL_shutdown(ch->ssl);
    ERR_clear_error();
}

void tls_channel_fini(struct tls_channel *ch)
{
    SSL_free(ch->ssl);
    ch->ssl = NULL;
    tls_credentials_unref(ch->creds);
    ch->creds = NULL;
    tls_peer_names_free(ch->peer);
    ch->peer = NULL;
    free(ch->error);
    ch->error = NULL;
    ch->state = TLS_CHANNEL_DEAD;
}

/* --- Data ----------------------------------------------------------------------------------------- */

static enum q_err plain_read(struct tls_channel *ch, void *buf, size_t size, size_t *count)
{
    ssize_t n = TEMP_FAILURE_RETRY(recv(ch->fd, buf, size, MSG_DONTWAIT));

    if (n > 0) {
        *count = (size_t)n;
        return Q_OK;
    }
    if (n == 0) {
        ch->eof = true;
        tls_explain(&ch->error, "the peer closed the connection");
        return die(ch, TLS_END_CLEAN);
    }
    if (errno != EAGAIN && errno != EWOULDBLOCK)
        return die_of_socket(ch, errno);
    ch->want = TLS_WANT_READ;
    return Q_ERR_AGAIN;
}

enum q_err tls_channel_read(struct tls_channel *ch, void *buf, size_t size, size_t *count)
{
    enum q_err err;

    assert(size > 0 && ch->state != TLS_CHANNEL_HANDSHAKE);
    *count = 0;
    if (ch->state == TLS_CHANNEL_DEAD)
        return dead_err(ch);
    if (ch->state == TLS_CHANNEL_PLAIN) {
        ch->want = TLS_WANT_NOTHING;
        return plain_read(ch, buf, size, count);
    }
    do {
        int result;

        begin_call(ch);
        result = SSL_read_ex(ch->ssl, buf, size, count);
        if (result == 1) {
            ch->idle_records -= ch->idle_records > 0;
            return Q_OK;
        }
        err = sort_out(ch, result);
    } while (err == Q_OK);
    /* Give up if OpenSSL has to write before it can read on, but the socket can no longer be written. */
    if (err == Q_ERR_AGAIN && ch->want == TLS_WANT_WRITE && ch->send_broken)
        return die_of_socket(ch, EPIPE);
    return err;
}

static enum q_err plain_write(struct tls_channel *ch, const void *buf, size_t size, size_t *count)
{
    ssize_t n = TEMP_FAILURE_RETRY(send(ch->fd, buf, size, MSG_DONTWAIT | MSG_NOSIGNAL));

    if (n >= 0) {
        *count = (size_t)n;
        return Q_OK;
    }
    if (errno != EAGAIN && errno != EWOULDBLOCK)
        return die_of_socket(ch, errno);
    ch->want = TLS_WANT_WRITE;
    return Q_ERR_AGAIN;
}

static enum q_err secure_write(struct tls_channel *ch, const void *buf, size_t size, size_t *count)
{
    enum q_err err;

    if (size > RECORD_SIZE_MAX)
        size = RECORD_SIZE_MAX;
    /*
     * After a partial write, the caller must offer the same bytes again: OpenSSL has already encrypted them.
     */
    assert(size >= ch->write_offered);
    do {
        int result;

        begin_call(ch);
        result = SSL_write_ex(ch->ssl, buf, size, count);
        if (result == 1) {
            ch->write_offered = 0;
            return Q_OK;
        }
        err = sort_out(ch, result);
    } while (err == Q_OK);
    if (err == Q_ERR_AGAIN && ch->write_offered == 0)
        ch->write_offered = (uint32_t)size;
    return err;
}

enum q_err tls_channel_write(struct tls_channel *ch, const void *buf, size_t size, size_t *count)
{
    assert(ch->state != TLS_CHANNEL_HANDSHAKE);
    *count = 0;
    if (ch->state == TLS_CHANNEL_DEAD)
        return dead_err(ch);
    ch->want = TLS_WANT_NOTHING;
    if (ch->state == TLS_CHANNEL_PLAIN)
        return plain_write(ch, buf, size, count);
    return secure_write(ch, buf, size, count);
}

/* --- Accessors --- */

bool tls_channel_pending(const struct tls_channel *ch)
{
    return ch->state == TLS_CHANNEL_SECURE && SSL_pending(ch->ssl) > 0;
}

enum tls_want tls_channel_want(const struct tls_channel *ch)
{
    return (enum tls_want)ch->want;
}

enum tls_channel_state tls_channel_state(const struct tls_channel *ch)
{
    return (enum tls_channel_state)ch->state;
}

enum tls_end tls_channel_end(const struct tls_channel *ch)
{
    return (enum tls_end)ch->end;
}

static bool is_about_certificates(uint8_t alert)
{
    return (alert >= SSL_AD_NO_CERTIFICATE && alert <= SSL_AD_CERTIFICATE_UNKNOWN) ||
           alert == SSL_AD_UNKNOWN_CA || alert == SSL_AD_CERTIFICATE_REQUIRED;
}

bool tls_channel_disputed(const struct tls_channel *ch)
{
    return ch->end == TLS_END_REFUSED &&
           (is_about_certificates(ch->alert_in) || is_about_certificates(ch->alert_out));
}

enum obstacle tls_channel_obstacle(const struct tls_channel *ch)
{
    if (ch->alert_in == SSL_AD_CERTIFICATE_EXPIRED)
        return OBSTACLE_EXPIRED_THERE;
    if (ch->alert_out == SSL_AD_CERTIFICATE_EXPIRED)
        return OBSTACLE_EXPIRED_HERE;
    return ch->end == TLS_END_REFUSED ? OBSTACLE_REFUSED : obstacle_of_errno(ch->socket_errno);
}

const char *tls_channel_error(const struct tls_channel *ch)
{
    return ch->error != NULL ? ch->error : "";
}

const struct tls_peer_names *tls_channel_peer(const struct tls_channel *ch)
{
    return ch->peer;
}

const char *tls_channel_version(const struct tls_channel *ch)
{
    return ch->ssl != NULL && ch->handshake_done ? SSL_get_version(ch->ssl) : "";
}
