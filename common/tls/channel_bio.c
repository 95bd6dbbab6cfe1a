/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/tls/channel_internal.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include <openssl/ssl.h>

/* The type number of our BIO, outside the range that OpenSSL uses. */
#define BIO_TYPE_CHANNEL (120 | BIO_TYPE_SOURCE_SINK)

#define RECORD_TYPE_ALERT 0x15
#define RECORD_TYPE_HANDSHAKE 0x16

/* Returns whether a TLS handshake can begin with this byte. OpenSSL itself would wait for five bytes. */
static bool begins_tls(const struct tls_channel *ch, unsigned char first)
{
    return first == RECORD_TYPE_HANDSHAKE || (first == RECORD_TYPE_ALERT && !SSL_is_server(ch->ssl));
}

static int on_read(BIO *bio, char *buf, size_t size, size_t *count)
{
    struct tls_channel *ch = BIO_get_data(bio);
    ssize_t n;

    BIO_clear_retry_flags(bio);
    *count = 0;
    if (ch->reads_left == 0) {
        ch->cut_short = true;
        ch->would_block = true;
        BIO_set_retry_read(bio);
        return 0;
    }
    ch->reads_left--;
    n = TEMP_FAILURE_RETRY(recv(ch->fd, buf, size, MSG_DONTWAIT));
    if (n < 0) {
        if (errno == EAGAIN || errno == EWOULDBLOCK) {
            ch->would_block = true;
            BIO_set_retry_read(bio);
        } else {
            ch->socket_errno = errno;
        }
        return 0;
    }
    if (n == 0) {
        ch->eof = true;
        return 0;
    }
    if (!ch->first_byte_seen) {
        ch->first_byte_seen = true;
        if (!begins_tls(ch, (unsigned char)buf[0])) {
            ch->not_tls = true;
            return 0;
        }
    }
    *count = (size_t)n;
    return 1;
}

/*
 * Returns whether reading may go on after this write error. When a peer has shut down cleanly, our next write
 * fails while its last messages and its close_notify are still unread. They must be read, so that the
 * shutdown is recognised as clean.
 */
static bool only_stops_writing(const struct tls_channel *ch, int reason)
{
    return ch->state == TLS_CHANNEL_SECURE && (reason == EPIPE || reason == ECONNRESET);
}

static int on_write(BIO *bio, const char *buf, size_t size, size_t *count)
{
    struct tls_channel *ch = BIO_get_data(bio);
    ssize_t n;

    BIO_clear_retry_flags(bio);
    *count = 0;
    n = TEMP_FAILURE_RETRY(send(ch->fd, buf, size, MSG_DONTWAIT | MSG_NOSIGNAL));
    if (n < 0) {
        ch->send_broken = ch->send_broken || only_stops_writing(ch, errno);
        if (errno == EAGAIN || errno == EWOULDBLOCK || ch->send_broken) {
            ch->would_block = true;
            BIO_set_retry_write(bio);
        } else {
            ch->socket_errno = errno;
        }
        return 0;
    }
    *count = (size_t)n;
    return 1;
}

static long on_ctrl(BIO *bio, int command, long number, void *pointer)
{
    const struct tls_channel *ch = BIO_get_data(bio);

    (void)number;
    (void)pointer;
    switch (command) {
    case BIO_CTRL_FLUSH:
    case BIO_CTRL_DUP:
        return 1;
    case BIO_CTRL_EOF:
        return ch->eof;
    default:
        return 0;
    }
}

static BIO_METHOD *new_method(void)
{
    BIO_METHOD *method = BIO_meth_new(BIO_TYPE_CHANNEL, "channel socket");

    if (method == NULL)
        return NULL;
    if (!BIO_meth_set_read_ex(method, on_read) || !BIO_meth_set_write_ex(method, on_write) ||
        !BIO_meth_set_ctrl(method, on_ctrl)) {
        BIO_meth_free(method);
        return NULL;
    }
    return method;
}

BIO *tls_bio_new(struct tls_channel *ch)
{
    static BIO_METHOD *method; /* shared by all channels, and never freed */
    BIO *bio;

    if (method == NULL)
        method = new_method();
    bio = method == NULL ? NULL : BIO_new(method);
    if (bio == NULL)
        return NULL;
    BIO_set_data(bio, ch);
    BIO_set_init(bio, 1);
    return bio;
}
