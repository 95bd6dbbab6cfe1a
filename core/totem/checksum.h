/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * libknet authenticates each fragment of a datagram, but not that the fragments belong together. So someone
 * without the key can put a recorded fragment into a new datagram. To reveal that, an MCAST carries 64 bits
 * of its payload's SHA-256 in its header, which is in the first fragment. They replace `this_seqno` and
 * `node_id`. `guarantee` says so, and holds a random salt, so that nobody can prepare two payloads with the
 * same checksum. The packaged daemon ignores all three fields (docs/spec/totem-wire.md section 4).
 *
 * Tokens, commit tokens and JOINs have no spare fields, so their checksum is a trailer, which the packaged
 * daemon ignores. A mark in `encapsulated` announces it. The packaged daemon may forward a token with that
 * mark and without the trailer, so the mark includes 7 bits of `token_seq`, which each hop changes. A token
 * would be dropped by mistake only after a multiple of 128 packaged nodes in a row. Pure.
 */
#ifndef QUORATE_CORE_TOTEM_CHECKSUM_H
#define QUORATE_CORE_TOTEM_CHECKSUM_H

#include "core/totem/wire.h"

void checksum_set(struct totem_mcast *mcast, uint32_t salt);
/* False for a message without one. */
bool checksum_is_wrong(const struct totem_mcast *mcast);

#define CHECKSUM_TRAILER_SIZE 8
#define CHECKSUM_MARK 0x80 /* this bit of `encapsulated` is set in every mark */

bool checksum_type_has_trailer(enum totem_type type);
/* `bytes` holds an encoded message of such a type; `size` includes the room for its trailer. */
void checksum_set_trailer(uint8_t *bytes, size_t size);
/* For a datagram that has been decoded. False for one without a valid mark. */
bool checksum_trailer_is_wrong(const uint8_t *bytes, size_t size, enum totem_order order);

#endif
