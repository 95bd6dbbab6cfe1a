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
 * Readiness. Q_ERR_AGAIN comes with tls_channel_want, the direction to wait for; a read may want
 * writing and the reverse. Decrypted bytes may be waiting inside the channel while the socket is silent:
 * read until Q_ERR_AGAIN, or come back on your own while tls_channel_pending says so. The loop must be level
 * triggered, since a call that has done enough for one peer ends with Q_ERR_AGAIN although the socket has
 * more. No call raises SIGPIPE. The OpenSSL error queue is left empty.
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
    TLS_END_REFUSED /* TLS failed: not TLS, no common version, certificate refused by a side, garbage */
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
    uint8_t idle_records; /* the peer's excess of control records over data records */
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
 * Switches to TLS in the role of creds; takes its own reference. Everything written before must have been
 * flushed, and nothing that belongs to the handshake may have been read: the next byte on the socket, in both
 * directions, is the handshake's. Does no I/O: call tls_channel_handshake right after it, since a server may
 * have the ClientHello in its socket already, and a client has to send one.
 * Once per channel. Q_ERR_NO_MEMORY.
 */
enum q_err tls_channel_start(struct tls_channel *ch, struct tls_credentials *creds);

/*
 * Continues the handshake. Q_OK: complete, certificate checked, tls_channel_peer is set if the peer showed
 * one, and application data may be waiting already: try to read at once. Q_ERR_AGAIN: see tls_channel_want.
 * Q_ERR_INVALID: TLS failed (plain text, version, certificate, name...); an alert has been sent where
 * possible. Q_ERR_CLOSED: the peer went away. Q_ERR_IO.
 */
enum q_err tls_channel_handshake(struct tls_channel *ch);

/*
 * Reads up to size (> 0) bytes; *count > 0 with Q_OK, 0 otherwise. Q_ERR_AGAIN; Q_ERR_CLOSED: the peer ended
 * the stream or reset it, tls_channel_end says how; Q_ERR_INVALID: it broke TLS; Q_ERR_IO.
 * Not to be called between start and the success of handshake.
 */
enum q_err tls_channel_read(struct tls_channel *ch, void *buf, size_t size, size_t *count);

/*
 * Writes up to size (> 0) bytes; Q_OK with *count > 0 if any has been taken over, possibly fewer than size.
 * After Q_ERR_AGAIN the next write must begin with the same bytes, of which more may follow; that holds by
 * itself when the caller keeps a queue and removes only what *count covered.
 */
enum q_err tls_channel_write(struct tls_channel *ch, const void *buf, size_t size, size_t *count);

/* Returns whether a read can give bytes although the socket may be silent. */
bool tls_channel_pending(const struct tls_channel *ch);

/* Returns the direction to wait for after Q_ERR_AGAIN. */
enum tls_want tls_channel_want(const struct tls_channel *ch);

enum tls_channel_state tls_channel_state(const struct tls_channel *ch);

enum tls_end tls_channel_end(const struct tls_channel *ch);

/* Returns whether it failed because a side did not accept the other's certificate, or the lack of one. */
bool tls_channel_disputed(const struct tls_channel *ch);

/* Classifies why a client's channel has failed. Returns OBSTACLE_UNKNOWN as long as the channel works. */
enum obstacle tls_channel_obstacle(const struct tls_channel *ch);

/*
 * Returns why the channel ended or failed: a phrase like "TLS handshake failed: the peer's certificate
 * CN=alpha: certificate has expired"; "" as long as it works. Lives until fini.
 */
const char *tls_channel_error(const struct tls_channel *ch);

/* Returns names and validity of the peer's certificate; NULL before the handshake or if it showed none. */
const struct tls_peer_names *tls_channel_peer(const struct tls_channel *ch);

/* Returns "TLSv1.3" or "TLSv1.2" after a successful handshake, even if the channel has ended; else "". */
const char *tls_channel_version(const struct tls_channel *ch);

/* Shuts down cleanly (close_notify) as far as the socket takes it right now. Never blocks, never fails. */
void tls_channel_shutdown(struct tls_channel *ch);

/* Frees everything but the descriptor. It may be called in any state after init, and more than once. */
void tls_channel_fini(struct tls_channel *ch);

#endif
