/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Encodes and decodes the two synchronisation messages, which are sent to the group "sync"
 * (docs/spec/totem-wire.md section 9). Pure.
 *
 * A set of services is a bit mask, so service IDs must be 0 to 63. No real node has other IDs. We read these
 * messages in the sender's byte order. Upstream nodes do not convert them, and so cannot share a ring with
 * nodes of the other byte order.
 */
#ifndef QUORATE_CORE_SERVICES_SYNC_WIRE_H
#define QUORATE_CORE_SERVICES_SYNC_WIRE_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "core/totem/octets.h"
#include "core/totem/wire.h"

#define SYNC_SERVICES_MAX 64
#define SYNC_MESSAGE_SIZE_MAX 552

/* The values are the message IDs on the wire. */
enum sync_message_type {
    SYNC_BARRIER = 0,
    SYNC_SERVICES = 1 /* lists the sender's services; upstream's "service build" */
};

struct sync_message {
    enum sync_message_type type;
    struct totem_ring_id ring_id; /* the ring that is being synchronised */
    uint64_t services;            /* SERVICES: bit i is service i */
};

/* Encodes a message, with zeros as padding. Returns the number of bytes written. */
size_t sync_message_encode(const struct sync_message *message, enum totem_order order,
                           uint8_t bytes[SYNC_MESSAGE_SIZE_MAX]);

/*
 * Decodes a message. Fails with Q_ERR_NOT_FOUND for an unknown type, and with Q_ERR_INVALID if the message is
 * damaged or has a service ID out of range.
 */
enum q_err sync_message_decode(const uint8_t *bytes, size_t size, enum totem_order order,
                               struct sync_message *message);

#endif
