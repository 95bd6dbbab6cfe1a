/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends and receives whole qnet messages over one TCP connection, for both the arbiter and the device. A
 * stream combines the socket, its TLS channel, the input framer and the queue of unsent output. It is
 * embedded in its owner, and must not be moved once it is in use.
 *
 * In plain text it never reads beyond the current message, so that a TLS handshake stays in the socket. The
 * queue never exceeds its two limits. After a failure, the stream can only be closed.
 */
#ifndef QUORATE_COMMON_TLS_MESSAGE_STREAM_H
#define QUORATE_COMMON_TLS_MESSAGE_STREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/tls/channel.h"
#include "common/wire/framer.h"

struct message_stream_limits {
    size_t receive_size;      /* the largest message that is accepted */
    uint32_t queued_messages; /* the most messages that may wait to be sent */
    size_t queued_bytes;
};

struct message_stream {
    int fd; /* -1: closed */
    struct tls_channel channel;
    struct wire_framer framer;

    struct q_buf out;           /* the send queue; its first message may be partly sent */
    uint32_t out_messages;      /* the number of messages in `out` */
    size_t out_first_remaining; /* the unsent bytes of the first message in `out` */
};

/* Takes ownership of a non-blocking socket. While that is still connecting, the stream may only be closed. */
void message_stream_init(struct message_stream *stream, int fd, const struct message_stream_limits *limits);

/*
 * Closes the descriptor. With clean_shutdown, it first sends as much queued output as the socket accepts now.
 * If all of it was sent, it then sends a TLS close_notify, and discards unread input. In every other case the
 * peer just sees the connection end.
 */
void message_stream_close(struct message_stream *stream, bool clean_shutdown);

/* Frees the buffers. Call it after message_stream_close(). */
void message_stream_fini(struct message_stream *stream);

/* Bookkeeping for one turn of reading, so that no peer keeps the others waiting. */
struct message_stream_turn {
    /* The budget of this turn. Each read and each message costs one step, so tiny fragments count too. */
    uint32_t steps_left;
    bool drained; /* do not read again in this turn; epoll reports any further input */
};

/*
 * Receives the next message of this turn. The results are:
 *  - Q_OK: *frame is WIRE_FRAME_MESSAGE or WIRE_FRAME_SKIPPED. *message is valid until the next call.
 *  - Q_ERR_AGAIN: there is nothing more to do until the socket is ready again.
 *  - Q_ERR_BUSY: the turn is over, but input is buffered that epoll may not report.
 *  - Any other error: the connection is lost.
 */
enum q_err message_stream_receive(struct message_stream *stream, struct message_stream_turn *turn,
                                  enum wire_frame *frame, struct wire_frame_message *message);

/*
 * Sends as much of one message as the socket accepts, and queues the rest. With `more`, the message is only
 * queued, because another follows at once. Q_ERR_LIMIT: the peer is not reading, and the queue is full. After
 * any other error, the connection is lost.
 */
enum q_err message_stream_send(struct message_stream *stream, const struct message_stream_limits *limits,
                               const uint8_t *bytes, size_t size, bool more);

/* Sends as much of the queue as the socket accepts. After an error, the connection is lost. */
enum q_err message_stream_flush(struct message_stream *stream);

bool message_stream_has_output(const struct message_stream *stream);

#endif
