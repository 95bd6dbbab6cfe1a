/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A growable byte buffer. Pure. Embedded in its owner; bytes are appended at the end and consumed from the
 * front. An allocation failure is sticky: the buffer stays as it was, `failed` is set, and later appends do
 * nothing, so that a writer checks once at the end.
 */
#ifndef QUORATE_COMMON_BASE_BUF_H
#define QUORATE_COMMON_BASE_BUF_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct q_buf {
    uint8_t *data;   /* the start of the allocation; NULL if nothing is allocated */
    size_t start;    /* offset of the first byte not yet consumed */
    size_t size;     /* bytes held, counted from start */
    size_t capacity; /* bytes allocated */
    bool failed;     /* an append could not be carried out */
};

/* Makes an empty buffer, as {0} does. */
void q_buf_init(struct q_buf *buf);

/* Frees the memory. The buffer is then empty, and can be used again. */
void q_buf_fini(struct q_buf *buf);

/* Returns the buf->size bytes that are held; never NULL. Valid until the next append or reserve. */
const uint8_t *q_buf_bytes(const struct q_buf *buf);

/*
 * Returns room for `size` more bytes. After writing to it, call q_buf_commit(). If memory runs out, it sets
 * `failed` and returns NULL.
 */
uint8_t *q_buf_reserve(struct q_buf *buf, size_t size);
void q_buf_commit(struct q_buf *buf, size_t size);

void q_buf_append(struct q_buf *buf, const void *bytes, size_t size);

/* These append an integer in big-endian byte order. */
void q_buf_append_u8(struct q_buf *buf, uint8_t value);
void q_buf_append_u16(struct q_buf *buf, uint16_t value);
void q_buf_append_u32(struct q_buf *buf, uint32_t value);
void q_buf_append_u64(struct q_buf *buf, uint64_t value);

/* Returns the big-endian number in `size` bytes, at most eight. */
static inline uint64_t q_big_endian(const uint8_t *bytes, size_t size)
{
    uint64_t value = 0;

    for (size_t i = 0; i < size; i++) {
        value = value << 8 | bytes[i];
    }
    return value;
}

/* Overwrites two or four bytes already held, at `offset` from the first byte held. */
void q_buf_put_u16(struct q_buf *buf, size_t offset, uint16_t value);
void q_buf_put_u32(struct q_buf *buf, size_t offset, uint32_t value);

/* Drops `size` bytes (at most buf->size) from the front; the allocation is kept. */
void q_buf_consume(struct q_buf *buf, size_t size);

/* Empties the buffer; `failed` is cleared, the allocation kept. */
void q_buf_reset(struct q_buf *buf);

#endif
