/* SPDX-License-Identifier: BSD-3-Clause */
/* The 64-bit FNV-1a hash. It detects accidents, but does not resist someone who chooses the input. Pure. */
#ifndef QUORATE_COMMON_BASE_HASH_H
#define QUORATE_COMMON_BASE_HASH_H

#include <stddef.h>
#include <stdint.h>

#define HASH_START UINT64_C(0xcbf29ce484222325)

/* Hashes bytes. `hash` is HASH_START, or the result for the bytes before these. */
static inline uint64_t hash_bytes(uint64_t hash, const void *bytes, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        /*
         * Suppress a false warning: clang-tidy 14 thinks that only the first byte of a wide element is set.
         */
        /* NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult) */
        hash = (hash ^ ((const uint8_t *)bytes)[i]) * UINT64_C(0x100000001b3);
    }
    return hash;
}

/* Hashes bytes into 32 bits, each of which depends on all bits of the input. */
static inline uint32_t hash_bytes_32(const void *bytes, size_t size)
{
    uint64_t hash = hash_bytes(HASH_START, bytes, size);

    return (uint32_t)(hash ^ hash >> 32);
}

#endif
