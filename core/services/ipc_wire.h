/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads and writes the headers and fields of messages between local clients and the daemon
 * (docs/spec/corosync-ipc.md sections 1.2 and 2). Numbers are in host byte order, and the caller owns the
 * bytes. Pure.
 */
#ifndef QUORATE_CORE_SERVICES_IPC_WIRE_H
#define QUORATE_CORE_SERVICES_IPC_WIRE_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "core/cmap/cs_error.h"
#include "core/totem/wire.h"

/* The size of a request's header, which has the ID at offset 0 and the size at offset 8. */
#define IPC_REQUEST_SIZE 16
/* The size of the header of an answer or event, which also has the error code at offset 16. */
#define IPC_ANSWER_SIZE 24
#define IPC_RING_ID_SIZE 16
#define IPC_MESSAGE_MAX 1048576

static inline void ipc_put_u8(uint8_t *bytes, size_t offset, uint8_t value)
{
    bytes[offset] = value;
}

static inline void ipc_put_u16(uint8_t *bytes, size_t offset, uint16_t value)
{
    memcpy(bytes + offset, &value, sizeof(value));
}

static inline void ipc_put_u32(uint8_t *bytes, size_t offset, uint32_t value)
{
    memcpy(bytes + offset, &value, sizeof(value));
}

static inline void ipc_put_u64(uint8_t *bytes, size_t offset, uint64_t value)
{
    memcpy(bytes + offset, &value, sizeof(value));
}

static inline uint8_t ipc_get_u8(const uint8_t *bytes, size_t offset)
{
    return bytes[offset];
}

static inline uint16_t ipc_get_u16(const uint8_t *bytes, size_t offset)
{
    uint16_t value;

    memcpy(&value, bytes + offset, sizeof(value));
    return value;
}

static inline uint32_t ipc_get_u32(const uint8_t *bytes, size_t offset)
{
    uint32_t value;

    memcpy(&value, bytes + offset, sizeof(value));
    return value;
}

static inline uint64_t ipc_get_u64(const uint8_t *bytes, size_t offset)
{
    uint64_t value;

    memcpy(&value, bytes + offset, sizeof(value));
    return value;
}

/* Writes the header of an answer or event. The bytes must be zeroed. */
static inline void ipc_put_answer(uint8_t *bytes, int32_t id, size_t size, enum cs_error error)
{
    ipc_put_u32(bytes, 0, (uint32_t)id);
    ipc_put_u32(bytes, 8, (uint32_t)size);
    ipc_put_u32(bytes, 16, (uint32_t)error);
}

static inline void ipc_put_ring_id(uint8_t *bytes, size_t offset, struct totem_ring_id ring_id)
{
    ipc_put_u32(bytes, offset, ring_id.rep);
    ipc_put_u64(bytes, offset + 8, ring_id.seq);
}

static inline struct totem_ring_id ipc_get_ring_id(const uint8_t *bytes, size_t offset)
{
    return (struct totem_ring_id){ipc_get_u32(bytes, offset), ipc_get_u64(bytes, offset + 8)};
}

/* Returns the size that a client claims to have sent. */
static inline uint32_t ipc_request_size(const uint8_t *bytes)
{
    return ipc_get_u32(bytes, 8);
}

/* Returns whether the request's claimed size is at least `needed`, and at most the `size` that arrived. */
static inline bool ipc_request_is_whole(const uint8_t *bytes, size_t size, size_t needed)
{
    return ipc_request_size(bytes) <= size && ipc_request_size(bytes) >= needed;
}

static inline int32_t ipc_request_id(const uint8_t *bytes)
{
    return (int32_t)ipc_get_u32(bytes, 0);
}

#endif
