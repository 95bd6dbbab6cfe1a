/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/tls/message_stream.h"

#include <assert.h>
#include <sys/socket.h>
#include <unistd.h>

/* The smallest read under TLS. It holds an echo or a typical node list, and is still cheap to allocate. */
#define READ_SIZE_MIN 512
#define READ_SIZE_MAX 16384

#define DISCARDED_READS_MAX 16 /* more than a well-behaved peer ever has in flight */

void message_stream_init(struct message_stream *stream, int fd, const struct message_stream_limits *limits)
{
    *stream = (struct message_stream){.fd = fd};
    tls_channel_init(&stream->channel, fd);
    wire_framer_init(&stream->framer, limits->receive_size);
}

/*
 * Discards unread input. Closing a socket with unread input resets the connection, and the peer may lose what
 * was sent last.
 */
static void discard_input(int fd)
{
    char scratch[4096];

    for (int reads = 0; reads < DISCARDED_READS_MAX; reads++)
        if (recv(fd, scratch, sizeof(scratch), MSG_DONTWAIT) <= 0)
            return;
}

void message_stream_close(struct message_stream *stream, bool clean_shutdown)
{
    enum tls_channel_state state = tls_channel_state(&stream->channel);
    bool works = state == TLS_CHANNEL_PLAIN || state == TLS_CHANNEL_SECURE;

    assert(stream->fd >= 0);
    if (clean_shutdown && works && message_stream_flush(stream) == Q_OK &&
        !message_stream_has_output(stream)) {
        tls_channel_shutdown(&stream->channel);
        discard_input(stream->fd);
    }
    tls_channel_fini(&stream->channel);
    close(stream->fd);
    stream->fd = -1;
}

void message_stream_fini(struct message_stream *stream)
{
    assert(stream->fd < 0);
    wire_framer_fini(&stream->framer);
    q_buf_fini(&stream->out);
}

static enum q_err read_more(struct message_stream *stream, struct message_stream_turn *turn)
{
    bool plain = tls_channel_state(&stream->channel) == TLS_CHANNEL_PLAIN;
    size_t size = wire_framer_wanted(&stream->framer);
    size_t room, count;
    uint8_t *into;
    enum q_err err;

    if (!plain && size < READ_SIZE_MIN)
        size = READ_SIZE_MIN;
    if (size > READ_SIZE_MAX)
        size = READ_SIZE_MAX;
    into = wire_framer_room(&stream->framer, size, &room);
    if (into == NULL)
        return Q_ERR_NO_MEMORY;
    err = tls_channel_read(&stream->channel, into, room, &count);
    if (err != Q_OK) {
        wire_framer_fed(&stream->framer, 0); /* frees an empty buffer, so idle connections cost less */
        turn->drained = true;
        return err;
    }
    wire_framer_fed(&stream->framer, count);
    /* After a short read, assume that the socket is empty. If it is not, poll will report it again. */
    turn->drained = count < room && !tls_channel_pending(&stream->channel);
    return Q_OK;
}

enum q_err message_stream_receive(struct message_stream *stream, struct message_stream_turn *turn,
                                  enum wire_frame *frame, struct wire_frame_message *message)
{
    for (;;) {
        enum q_err err;

        if (turn->steps_left == 0) {
            bool hidden = wire_framer_buffered(&stream->framer) > 0 || tls_channel_pending(&stream->channel);

            return hidden ? Q_ERR_BUSY : Q_ERR_AGAIN;
        }
        *frame = wire_framer_next(&stream->framer, message);
        switch (*frame) {
        case WIRE_FRAME_MESSAGE:
        case WIRE_FRAME_SKIPPED:
            turn->steps_left--;
            /*
             * In plain text, end the turn here, which saves a read that would usually find nothing. No input
             * is buffered beyond this message, so poll will report any further message.
             */
            if (tls_channel_state(&stream->channel) == TLS_CHANNEL_PLAIN)
                turn->drained = true;
            return Q_OK;
        case WIRE_FRAME_NO_MEMORY:
            return Q_ERR_NO_MEMORY;
        case WIRE_FRAME_MORE:
            break;
        }
        if (turn->drained)
            return Q_ERR_AGAIN;
        turn->steps_left--;
        err = read_more(stream, turn);
        if (err != Q_OK)
            return err;
    }
}

/* Removes `count` sent bytes from the queue, and updates its count of messages. */
static void count_sent(struct message_stream *stream, size_t count)
{
    while (count >= stream->out_first_remaining && stream->out_messages > 0) {
        count -= stream->out_first_remaining;
        q_buf_consume(&stream->out, stream->out_first_remaining);
        stream->out_messages--;
        if (stream->out_messages > 0)
            stream->out_first_remaining = (size_t)wire_announced_size(q_buf_bytes(&stream->out));
        else
            stream->out_first_remaining = 0;
    }
    if (count > 0) {
        stream->out_first_remaining -= count;
        q_buf_consume(&stream->out, count);
    }
}

bool message_stream_has_output(const struct message_stream *stream)
{
    return stream->out.size > 0;
}

enum q_err message_stream_flush(struct message_stream *stream)
{
    while (stream->out.size > 0) {
        size_t count;
        enum q_err err =
            tls_channel_write(&stream->channel, q_buf_bytes(&stream->out), stream->out.size, &count);

        if (err == Q_ERR_AGAIN)
            return Q_OK;
        if (err != Q_OK)
            return err;
        count_sent(stream, count);
    }
    q_buf_fini(&stream->out);
    return Q_OK;
}

enum q_err message_stream_send(struct message_stream *stream, const struct message_stream_limits *limits,
                               const uint8_t *bytes, size_t size, bool more)
{
    size_t count = 0;

    assert(size >= WIRE_HEADER_SIZE && size == wire_announced_size(bytes));
    if (stream->out.size == 0 && !more) {
        enum q_err err = tls_channel_write(&stream->channel, bytes, size, &count);

        if (err != Q_OK && err != Q_ERR_AGAIN)
            return err;
        if (count == size)
            return Q_OK;
    }
    if (stream->out_messages >= limits->queued_messages ||
        stream->out.size + size - count > limits->queued_bytes)
        return Q_ERR_LIMIT;
    q_buf_append(&stream->out, bytes + count, size - count);
    if (stream->out.failed)
        return Q_ERR_NO_MEMORY;
    if (stream->out_messages++ == 0)
        stream->out_first_remaining = size - count;
    return more ? Q_OK : message_stream_flush(stream);
}
