/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Integers in the byte order of their sender (docs/spec/totem-wire.md section 2). Pure, no state. Everything
 * on the ring is in its sender's byte order, which the first two bytes of each datagram reveal; this node
 * sends in its own.
 */
#ifndef QUORATE_CORE_TOTEM_OCTETS_H
#define QUORATE_CORE_TOTEM_OCTETS_H

#include <stdint.h>
#include <string.h>

enum totem_order { TOTEM_LITTLE_ENDIAN, TOTEM_BIG_ENDIAN };

#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
#define TOTEM_ORDER_OURS TOTEM_LITTLE_ENDIAN
#else
#define TOTEM_ORDER_OURS TOTEM_BIG_ENDIAN
#endif

static inline uint16_t totem_get_u16(const uint8_t *at, enum totem_order order)
{
    uint16_t value;

    memcpy(&value, at, sizeof(value));
    return order == TOTEM_ORDER_OURS ? value : __builtin_bswap16(value);
}

static inline uint32_t totem_get_u32(const uint8_t *at, enum totem_order order)
{
    uint32_t value;

    memcpy(&value, at, sizeof(value));
    return order == TOTEM_ORDER_OURS ? value : __builtin_bswap32(value);
}

static inline uint64_t totem_get_u64(const uint8_t *at, enum totem_order order)
{
    uint64_t value;

    memcpy(&value, at, sizeof(value));
    return order == TOTEM_ORDER_OURS ? value : __builtin_bswap64(value);
}

static inline void totem_put_u16(uint8_t *at, uint16_t value, enum totem_order order)
{
    value = order == TOTEM_ORDER_OURS ? value : __builtin_bswap16(value);
    memcpy(at, &value, sizeof(value));
}

static inline void totem_put_u32(uint8_t *at, uint32_t value, enum totem_order order)
{
    value = order == TOTEM_ORDER_OURS ? value : __builtin_bswap32(value);
    memcpy(at, &value, sizeof(value));
}

static inline void totem_put_u64(uint8_t *at, uint64_t value, enum totem_order order)
{
    value = order == TOTEM_ORDER_OURS ? value : __builtin_bswap64(value);
    memcpy(at, &value, sizeof(value));
}

#endif
