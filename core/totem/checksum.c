/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/totem/checksum.h"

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
