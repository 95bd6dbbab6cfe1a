/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/http/snapshot.h"

/*
 * A snapshot's header has the version, the problem flag and each part's size, big-endian. The parts follow.
 */
#define HEAD_SIZE (8 + 1 + 4 * SNAPSHOT_PARTS)

static uint64_t number(const uint8_t *bytes, size_t size)
{
    uint64_t value = 0;

    for (size_t i = 0; i < size; i++)
        value = value << 8 | bytes[i];
    return value;
}

void snapshot_write(const struct snapshot *snapshot, struct q_buf *out)
{
    q_buf_append_u64(out, snapshot->version);
    q_buf_append_u8(out, snapshot->problem);
    for (int i = 0; i < SNAPSHOT_PARTS; i++)
        q_buf_append_u32(out, (uint32_t)snapshot->parts[i].size);
    for (int i = 0; i < SNAPSHOT_PARTS; i++)
        q_buf_append(out, snapshot->parts[i].bytes, snapshot->parts[i].size);
}

enum q_err snapshot_read(const uint8_t *bytes, size_t size, struct snapshot *snapshot, size_t *length)
{
    if (size < HEAD_SIZE)
        return Q_ERR_AGAIN;
    *length = HEAD_SIZE;
    for (int i = 0; i < SNAPSHOT_PARTS; i++) {
        snapshot->parts[i].size = (size_t)number(bytes + 9 + 4 * i, 4);
        /* Written this way so that the sum cannot overflow. */
        if (snapshot->parts[i].size > SNAPSHOT_SIZE_MAX - *length)
            return Q_ERR_INVALID;
        *length += snapshot->parts[i].size;
    }
    if (*length > size)
        return Q_ERR_AGAIN;
    snapshot->version = number(bytes, 8);
    snapshot->problem = bytes[8] != 0;
    bytes += HEAD_SIZE;
    for (int i = 0; i < SNAPSHOT_PARTS; i++) {
        snapshot->parts[i].bytes = bytes;
        bytes += snapshot->parts[i].size;
    }
    return Q_OK;
}
