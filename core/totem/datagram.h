/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A reference-counted block of bytes: a datagram, or a message assembled from several. The ring keeps a
 * multicast until all nodes have it, resends it, and delivers parts of it, all without copying. No I/O.
 */
#ifndef QUORATE_CORE_TOTEM_DATAGRAM_H
#define QUORATE_CORE_TOTEM_DATAGRAM_H

#include <stddef.h>
#include <stdint.h>

#include "core/totem/wire.h"

struct datagram {
    uint32_t references;
    uint32_t size;
    uint8_t bytes[];
};

/* Allocates a datagram with one reference. Its bytes are not initialised. */
struct datagram *datagram_new(size_t size);
struct datagram *datagram_ref(struct datagram *datagram);
/* Drops a reference, and frees the datagram if it was the last. Accepts NULL. */
void datagram_unref(struct datagram *datagram);

/* A FIFO queue of datagrams. */
struct datagram_queue {
    struct datagram **items;
    size_t first;
    size_t count;
    size_t capacity; /* a power of two, or 0 */
};

void datagram_queue_fini(struct datagram_queue *queue);
void datagram_queue_clear(struct datagram_queue *queue);
/* Appends a datagram, and takes over the caller's reference. */
void datagram_queue_push(struct datagram_queue *queue, struct datagram *datagram);
/* Removes the oldest datagram, and passes its reference to the caller. Returns NULL if the queue is empty. */
struct datagram *datagram_queue_pop(struct datagram_queue *queue);

/* Returns the datagram at `index`, where 0 is the oldest. The queue keeps the reference. */
static inline struct datagram *datagram_queue_at(const struct datagram_queue *queue, size_t index)
{
    return queue->items[(queue->first + index) & (queue->capacity - 1)];
}

#endif
