/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Splits a byte stream into messages (docs/spec/qnet-protocol.md section 5.1). Pure; one per connection.
 *
 * The owner asks how many bytes it may read, reads at most that many into the framer's buffer, and learns
 * whether a message is complete or was skipped. The buffer grows with the bytes that have arrived, never with
 * the length that the peer announces, and is freed when the connection is idle.
 */
#ifndef QUORATE_COMMON_WIRE_FRAMER_H
#define QUORATE_COMMON_WIRE_FRAMER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buf.h"
#include "common/wire/wire.h"

enum wire_frame {
    WIRE_FRAME_MORE,    /* feed more bytes */
    WIRE_FRAME_MESSAGE, /* a whole message is available, until the next call */
    WIRE_FRAME_SKIPPED, /* a whole message was thrown away; skip_error says why */
    WIRE_FRAME_NO_MEMORY
};

struct wire_framer {
    struct q_buf buf;
    size_t size_max;            /* largest message accepted, header included */
    size_t message_size;        /* the size of the message last returned, which is still in `buf` */
    uint64_t skip_remaining;    /* bytes of a refused message still to be thrown away */
    enum wire_error skip_error; /* WIRE_ERROR_NONE when not skipping */
};

struct wire_frame_message {
    const uint8_t *bytes;
    size_t size;
    enum wire_error skip_error; /* WIRE_FRAME_SKIPPED: unsupported message or message too long */
};

/* Returns the size of the whole message that begins with this header: up to 2^32 + 5. */
uint64_t wire_announced_size(const uint8_t *header);

void wire_framer_init(struct wire_framer *framer, size_t size_max);
void wire_framer_fini(struct wire_framer *framer);
void wire_framer_set_size_max(struct wire_framer *framer, size_t size_max);

/*
 * Returns how many bytes are needed to complete the header or, once the header is there, the message. The
 * result is at least 1. Call it after wire_framer_next() has returned WIRE_FRAME_MORE. A reader that takes no
 * more than this never reads past the end of a message, which STARTTLS requires.
 */
size_t wire_framer_wanted(const struct wire_framer *framer);

/*
 * Returns a buffer to read into, and its size in *room: from 1 to `size` bytes. Returns NULL if out of
 * memory. Afterwards call wire_framer_fed() with the number of bytes read, even if that is 0. Invalidates the
 * previous message.
 */
uint8_t *wire_framer_room(struct wire_framer *framer, size_t size, size_t *room);
void wire_framer_fed(struct wire_framer *framer, size_t size);

/* Takes the next message from the bytes fed so far. Call it until it returns WIRE_FRAME_MORE. */
enum wire_frame wire_framer_next(struct wire_framer *framer, struct wire_frame_message *out);

/*
 * Returns how many bytes were fed and not yet handed out. If there are any right after a STARTTLS, the peer
 * has pipelined plain text.
 */
size_t wire_framer_buffered(const struct wire_framer *framer);

#endif
