/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A byte stream over a connected non-blocking socket that starts in plain text and can be upgraded to
 * TLS in place (qnet-protocol 10). The caller owns the descriptor and the readiness loop and closes the
 * descriptor after tls_channel_fini. The structure is embedded and must not move once started, since
 * OpenSSL keeps its address. The order of calls is: init, any reads and writes in plain text, optionally
 * start, handshake until Q_OK, reads and writes under TLS, optionally shutdown, fini. After any error other
 * than Q_ERR_AGAIN only tls_channel_error, _end, _shutdown and _fini make sense; other calls repeat the
 * error.
 *
 * After Q_ERR_AGAIN, tls_channel_want() says what to wait for. A read may need a writable socket, and a write
 * a readable one. Decrypted bytes may be waiting inside the channel while the socket is silent: read until
 * Q_ERR_AGAIN, or keep reading while tls_channel_pending() is true. The loop must be level triggered, since a
 * call that has reached its limit of reads returns Q_ERR_AGAIN even if the socket has more data. No call
 * raises SIGPIPE. The OpenSSL error queue is left empty.
 */
#ifndef QUORATE_COMMON_TLS_CHANNEL_H
#define QUORATE_COMMON_TLS_CHANNEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "common/base/obstacle.h"

/* The value of alert_in and alert_out if there was no alert. No TLS alert has this number. */
#define TLS_ALERT_NONE 255

struct ssl_st;
struct tls_credentials;
struct tls_peer_names;

enum tls_channel_state {
    TLS_CHANNEL_PLAIN,
    TLS_CHANNEL_HANDSHAKE, /* started; tls_channel_handshake has not succeeded yet */
    TLS_CHANNEL_SECURE,
    TLS_CHANNEL_DEAD /* ended or failed; see tls_channel_end and tls_channel_error */
};

enum tls_want { TLS_WANT_NOTHING, TLS_WANT_READ, TLS_WANT_WRITE };

/* How a channel ended. */
enum tls_end {
    TLS_END_NONE,   /* still open, or failed for a local reason */
    TLS_END_CLEAN,  /* TLS close_notify, or in plain text the end of the stream */
    TLS_END_EOF,    /* the stream ended without close_notify (usual for peers that just exit) */
    TLS_END_RESET,  /* connection reset, broken pipe, timed out, host unreachable */
    TLS_END_REFUSED /* TLS failed: bad data, no common version, or a certificate was refused */
};

/* The fields are private to the channel's code. The struct is public only so that it can be embedded. */
struct tls_channel {
    int fd;
    uint8_t state; /* enum tls_channel_state */
    uint8_t want;  /* enum tls_want */
    uint8_t end;   /* enum tls_end */
    bool handshake_done;
    bool first_byte_seen; /* the first byte of the peer's handshake has been checked */
    bool would_block;     /* the current call has to wait for the socket */
    bool eof;             /* the socket reported the end of the stream */
    bool send_broken;     /* writing has failed; there may still be unread input */
    bool not_tls;         /* the first byte was not TLS */
    uint8_t alert_in;     /* the alert received, or TLS_ALERT_NONE */
    uint8_t alert_out;    /* the alert sent, or TLS_ALERT_NONE */
    uint8_t idle_records; /* control records received, minus data records; never below 0 */
    uint8_t reads_left;   /* how many more socket reads the current call may do */
    bool cut_short;       /* the current call ended because reads_left reached 0 */
    uint16_t cut_count;   /* how many calls were cut short during the handshake */
    int socket_errno;     /* errno of the last failed socket call */
    /* The size of a write that OpenSSL has only partly sent. The caller must offer these bytes again. */
    uint32_t write_offered;
    struct ssl_st *ssl;
    struct tls_credentials *creds;
    struct tls_peer_names *peer;
    char *error; /* why the channel has ended or failed; NULL until then */
};

/* Starts a plain-text channel over a connected, non-blocking socket. The caller still owns `fd`. */
void tls_channel_init(struct tls_channel *ch, int fd);

/*
 * Switches the channel to TLS, as a server or a client according to `creds`, and takes a reference to
 * `creds`. Call it at most once. It can fail with Q_ERR_NO_MEMORY.
 *
 * The next byte in each direction must be the start of the handshake. So flush all plain-text output first,
 * and read no part of the handshake. This function does no I/O. Call tls_channel_handshake() right after it:
 * a client has to send its ClientHello, and a server may already have received one.
 */
enum q_err tls_channel_start(struct tls_channel *ch, struct tls_credentials *creds);

/*
 * Continues the handshake. The results are:
 *  - Q_OK: the handshake is complete, and any certificate has been checked (see tls_channel_peer). Read at
 *    once, because application data may already be waiting.
 *  - Q_ERR_AGAIN: wait as tls_channel_want() says, and call again.
 *  - Q_ERR_INVALID: TLS has failed, for example because of a certificate. An alert was sent if possible.
 *  - Q_ERR_CLOSED: the peer has disconnected.
 *  - Q_ERR_IO: there was a local error.
 */
enum q_err tls_channel_handshake(struct tls_channel *ch);

/*
 * Reads up to `size` bytes, which must be above 0. Do not call it during the handshake. *count is above 0
 * after Q_OK, and 0 otherwise. The errors are:
 *  - Q_ERR_AGAIN: wait as tls_channel_want() says.
 *  - Q_ERR_CLOSED: the peer has closed or reset the connection; tls_channel_end() says which.
 *  - Q_ERR_INVALID: the peer has violated TLS, or sent an alert.
 *  - Q_ERR_IO: there was a local error.
 */
enum q_err tls_channel_read(struct tls_channel *ch, void *buf, size_t size, size_t *count);

/*
 * Writes up to `size` bytes, which must be above 0. After Q_OK, *count says how many were accepted, which is
 * at least 1. After Q_ERR_AGAIN, the next write must begin with the same bytes, but may be longer. A caller
 * meets that rule if it keeps a queue, and removes only *count bytes from it.
 */
enum q_err tls_channel_write(struct tls_channel *ch, const void *buf, size_t size, size_t *count);

/* Returns whether decrypted bytes are waiting in the channel. Polling the socket would not report them. */
bool tls_channel_pending(const struct tls_channel *ch);

/* Returns the direction to wait for after Q_ERR_AGAIN. */
enum tls_want tls_channel_want(const struct tls_channel *ch);

enum tls_channel_state tls_channel_state(const struct tls_channel *ch);

enum tls_end tls_channel_end(const struct tls_channel *ch);

/* Returns whether the channel has failed because either side's certificate was refused or missing. */
bool tls_channel_disputed(const struct tls_channel *ch);

/* Classifies why a client's channel has failed. Returns OBSTACLE_UNKNOWN as long as the channel works. */
enum obstacle tls_channel_obstacle(const struct tls_channel *ch);

/*
 * Returns why the channel has ended or failed, or "" while it works. An example is "TLS handshake failed: the
 * peer's certificate CN=alpha: certificate has expired". The text is valid until tls_channel_fini().
 */
const char *tls_channel_error(const struct tls_channel *ch);

/*
 * Returns the names and dates in the peer's certificate. Returns NULL before the handshake is complete, or if
 * the peer sent no certificate.
 */
const struct tls_peer_names *tls_channel_peer(const struct tls_channel *ch);

/* Returns "TLSv1.3" or "TLSv1.2" after a successful handshake, even if the channel has ended; else "". */
const char *tls_channel_version(const struct tls_channel *ch);

/* Sends close_notify, if the socket accepts it right now. This never blocks, and errors are ignored. */
void tls_channel_shutdown(struct tls_channel *ch);

/* Frees everything but the descriptor. It may be called in any state after init, and more than once. */
void tls_channel_fini(struct tls_channel *ch);

#endif
