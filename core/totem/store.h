/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Holds up to TOTEM_WINDOW messages of one ring, by sequence number. Messages that all nodes have received
 * are freed ("released"), and the window starts after them. No I/O.
 *
 * The store also has a counter for each number. Until the message arrives, it counts how often this node
 * found it missing. After that, it counts how often this node resent it.
 */
#ifndef QUORATE_CORE_TOTEM_STORE_H
#define QUORATE_CORE_TOTEM_STORE_H

#include "core/totem/datagram.h"

#define TOTEM_WINDOW 16384

struct store {
    uint32_t released; /* every message up to this one has been freed */
    uint32_t highest;  /* the highest number stored or missed; at least `released` */
    struct datagram *slots[TOTEM_WINDOW];
    uint32_t missed[TOTEM_WINDOW];
};

/* Creates an empty store, in which nothing has been released. */
struct store *store_new(void);
void store_free(struct store *store);
/* Frees all messages, and restarts the numbering. */
void store_clear(struct store *store);

/* Returns whether `seq` is among the TOTEM_WINDOW numbers after the last released message. */
static inline bool store_in_window(const struct store *store, uint32_t seq)
{
    return seq - store->released - 1 < TOTEM_WINDOW;
}

/* Returns the message with this number, or NULL. */
static inline struct datagram *store_get(const struct store *store, uint32_t seq)
{
    return store_in_window(store, seq) ? store->slots[seq % TOTEM_WINDOW] : NULL;
}

/* Stores a message, and takes over the reference. `seq` must be in the window, and not in use. */
void store_put(struct store *store, uint32_t seq, struct datagram *datagram);
/* Frees all messages up to and including this number; does nothing if that has been done. */
void store_release(struct store *store, uint32_t seq);
/* Counts that message `seq` was found missing, and returns the new count. `seq` must be in the window. */
uint32_t store_miss(struct store *store, uint32_t seq);

#endif
