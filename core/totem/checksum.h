/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libknet authenticates each fragment of a datagram, but not that the fragments belong together. So someone
 * without the key can put a recorded fragment into a new datagram. To reveal that, an MCAST carries 64 bits
 * of its payload's SHA-256 in its header, which is in the first fragment. They replace `this_seqno` and
 * `node_id`. `guarantee` says so, and holds a random salt, so that nobody can prepare two payloads with the
 * same checksum. The packaged daemon ignores all three fields (docs/spec/totem-wire.md section 4). Pure.
 */
#ifndef QUORATE_CORE_TOTEM_CHECKSUM_H
#define QUORATE_CORE_TOTEM_CHECKSUM_H

#include "core/totem/wire.h"

void checksum_set(struct totem_mcast *mcast, uint32_t salt);
/* False for a message without one. */
bool checksum_is_wrong(const struct totem_mcast *mcast);

#endif
