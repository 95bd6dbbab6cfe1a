/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/wire/framer.h"

#include <assert.h>

/*
 * One read may add this many bytes, or as many as are already buffered if that is more. So a peer cannot make
 * us allocate much memory just by announcing a long message.
 */
#define ROOM_MIN 1024
/* The size of a read while a refused message is skipped. It can be large, because the bytes are not kept. */
#define ROOM_SKIP 16384

void wire_framer_init(struct wire_framer *framer, size_t size_max)
{
    *framer = (struct wire_framer){.size_max = size_max, .skip_error = WIRE_ERROR_NONE};
}

void wire_framer_fini(struct wire_framer *framer)
{
    q_buf_fini(&framer->buf);
}

void wire_framer_set_size_max(struct wire_framer *framer, size_t size_max)
{
    framer->size_max = size_max;
}

size_t wire_framer_buffered(const struct wire_framer *framer)
{
    return framer->buf.size - framer->message_size;
}

static bool is_skipping(const struct wire_framer *framer)
{
    return framer->skip_error != WIRE_ERROR_NONE;
}

uint64_t wire_announced_size(const uint8_t *header)
{
    return WIRE_HEADER_SIZE + q_big_endian(header + 2, 4);
}

size_t wire_framer_wanted(const struct wire_framer *framer)
{
    size_t buffered = wire_framer_buffered(framer);
    uint64_t end = framer->skip_remaining;

    if (!is_skipping(framer)) {
        end = buffered < WIRE_HEADER_SIZE
                  ? WIRE_HEADER_SIZE
                  : wire_announced_size(q_buf_bytes(&framer->buf) + framer->message_size);
    }
    if (end <= buffered) {
        return 1; /* a whole message is waiting: the owner should have called wire_framer_next */
    }
    return end - buffered > SIZE_MAX ? SIZE_MAX : (size_t)(end - buffered);
}

uint8_t *wire_framer_room(struct wire_framer *framer, size_t size, size_t *room)
{
    size_t limit = is_skipping(framer) ? ROOM_SKIP : ROOM_MIN;

    assert(size > 0);
    if (limit < framer->buf.size) {
        limit = framer->buf.size;
    }
    *room = size < limit ? size : limit;
    return q_buf_reserve(&framer->buf, *room);
}

void wire_framer_fed(struct wire_framer *framer, size_t size)
{
    q_buf_commit(&framer->buf, size);
    if (framer->buf.size == 0) {
        q_buf_fini(&framer->buf);
    }
}

static enum wire_frame skip(struct wire_framer *framer, struct wire_frame_message *out)
{
    size_t size = framer->buf.size;

    if (size > framer->skip_remaining) {
        size = (size_t)framer->skip_remaining;
    }
    q_buf_consume(&framer->buf, size);
    framer->skip_remaining -= size;
    if (framer->skip_remaining > 0) {
        q_buf_fini(&framer->buf);
        return WIRE_FRAME_MORE;
    }
    *out = (struct wire_frame_message){.skip_error = framer->skip_error};
    framer->skip_error = WIRE_ERROR_NONE;
    return WIRE_FRAME_SKIPPED;
}

/* Returns why the message with this header is refused, or WIRE_ERROR_NONE. */
static enum wire_error refusal(const struct wire_framer *framer, const uint8_t *bytes)
{
    if (!wire_type_is_known((uint32_t)q_big_endian(bytes, 2))) {
        return WIRE_ERROR_UNSUPPORTED_MESSAGE;
    }
    return wire_announced_size(bytes) > framer->size_max ? WIRE_ERROR_MESSAGE_TOO_LONG : WIRE_ERROR_NONE;
}

enum wire_frame wire_framer_next(struct wire_framer *framer, struct wire_frame_message *out)
{
    const uint8_t *bytes;
    uint64_t size;

    q_buf_consume(&framer->buf, framer->message_size);
    framer->message_size = 0;
    if (framer->buf.failed) {
        return WIRE_FRAME_NO_MEMORY;
    }
    if (is_skipping(framer)) {
        return skip(framer, out);
    }
    if (framer->buf.size == 0) {
        q_buf_fini(&framer->buf);
        return WIRE_FRAME_MORE;
    }
    if (framer->buf.size < WIRE_HEADER_SIZE) {
        return WIRE_FRAME_MORE;
    }
    bytes = q_buf_bytes(&framer->buf);
    size = wire_announced_size(bytes);
    framer->skip_error = refusal(framer, bytes);
    if (framer->skip_error != WIRE_ERROR_NONE) {
        framer->skip_remaining = size;
        return skip(framer, out);
    }
    if (framer->buf.size < size) {
        return WIRE_FRAME_MORE;
    }
    framer->message_size = (size_t)size;
    *out = (struct wire_frame_message){bytes, (size_t)size, WIRE_ERROR_NONE};
    return WIRE_FRAME_MESSAGE;
}
