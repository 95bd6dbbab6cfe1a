/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/totem/checksum.h"

#include <string.h>

/* Unlike their successors, these functions cannot fail, allocate nothing and read no configuration file. */
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/sha.h>

#define HAS_CHECKSUM UINT32_C(0x80000000) /* in `guarantee`; the other bits are the salt */

void checksum_set(struct totem_mcast *mcast, uint32_t salt)
{
    uint8_t prefix[4], digest[SHA256_DIGEST_LENGTH];
    SHA256_CTX context;

    mcast->guarantee = salt | HAS_CHECKSUM;
    totem_put_u32(prefix, mcast->guarantee, TOTEM_BIG_ENDIAN);
    SHA256_Init(&context);
    SHA256_Update(&context, prefix, sizeof(prefix));
    SHA256_Update(&context, mcast->payload, mcast->payload_size);
    SHA256_Final(digest, &context);
    mcast->this_seqno = (int32_t)totem_get_u32(digest, TOTEM_BIG_ENDIAN);
    mcast->node_id = totem_get_u32(digest + 4, TOTEM_BIG_ENDIAN);
}

bool checksum_is_wrong(const struct totem_mcast *mcast)
{
    struct totem_mcast right = *mcast;

    if ((mcast->guarantee & HAS_CHECKSUM) != 0)
        checksum_set(&right, mcast->guarantee);
    return right.this_seqno != mcast->this_seqno || right.node_id != mcast->node_id;
}

bool checksum_type_has_trailer(enum totem_type type)
{
    return type == TOTEM_TOKEN || type == TOTEM_COMMIT || type == TOTEM_JOIN;
}

static uint8_t mark_of(const uint8_t *bytes, enum totem_order order)
{
    /* token_seq is the second field of a token, and the first of a commit token. */
    size_t at = TOTEM_HEADER_SIZE + (totem_type_of(bytes) == TOTEM_TOKEN ? 4 : 0);

    return CHECKSUM_MARK |
           (totem_type_of(bytes) == TOTEM_JOIN ? 0 : (uint8_t)totem_get_u32(bytes + at, order));
}

static void digest_before_trailer(const uint8_t *bytes, size_t size, uint8_t digest[SHA256_DIGEST_LENGTH])
{
    SHA256_CTX context;

    SHA256_Init(&context);
    SHA256_Update(&context, bytes, size - CHECKSUM_TRAILER_SIZE);
    SHA256_Final(digest, &context);
}

void checksum_set_trailer(uint8_t *bytes, size_t size)
{
    uint8_t digest[SHA256_DIGEST_LENGTH];

    bytes[TOTEM_AT_ENCAPSULATED] = mark_of(bytes, TOTEM_ORDER_OURS);
    digest_before_trailer(bytes, size, digest);
    memcpy(bytes + size - CHECKSUM_TRAILER_SIZE, digest, CHECKSUM_TRAILER_SIZE);
}

bool checksum_trailer_is_wrong(const uint8_t *bytes, size_t size, enum totem_order order)
{
    uint8_t digest[SHA256_DIGEST_LENGTH];

    if (bytes[TOTEM_AT_ENCAPSULATED] != mark_of(bytes, order))
        return false;
    digest_before_trailer(bytes, size, digest);
    return memcmp(bytes + size - CHECKSUM_TRAILER_SIZE, digest, CHECKSUM_TRAILER_SIZE) != 0;
}
