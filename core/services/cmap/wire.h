/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The only message of the cmap service, which announces a node's totem.config_version
 * (docs/spec/totem-wire.md section 8.5). The format allows other keys, but neither upstream nor we send any.
 * Pure.
 */
#ifndef QUORATE_CORE_SERVICES_CMAP_WIRE_H
#define QUORATE_CORE_SERVICES_CMAP_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/totem/octets.h"

#define CMAP_WIRE_SIZE_MAX 336
#define CMAP_WIRE_ITEMS_MAX 32

enum cmap_wire_reason { CMAP_WIRE_SYNC = 0, CMAP_WIRE_CHANGED = 1 };

/*
 * Encodes the message into zeroed bytes, in this host's byte order, and returns its size. `has_version` is
 * false if the key does not exist.
 */
size_t cmap_wire_encode(uint8_t bytes[CMAP_WIRE_SIZE_MAX], enum cmap_wire_reason reason, bool has_version,
                        uint64_t version);

/*
 * Decodes a message, which starts with its header. *version is 0 if the sender's key is missing or not a u64.
 * Returns false if the message is damaged or does not name the key.
 */
bool cmap_wire_decode(const uint8_t *bytes, size_t size, enum totem_order order, uint64_t *version);

#endif
