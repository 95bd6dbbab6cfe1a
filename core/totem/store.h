/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Holds up to TOTEM_WINDOW messages of one ring by sequence number, starting after the newest one that all
 * nodes have ("released"). For each number it also counts how often the message was found missing: by this
 * node until it arrives, and by other nodes afterwards. No I/O.
 */
#ifndef QUORATE_CORE_TOTEM_STORE_H
#define QUORATE_CORE_TOTEM_STORE_H

#include "core/totem/datagram.h"

#define TOTEM_WINDOW 16384

struct store {
    uint32_t released; /* every message up to this one has been freed */
    uint32_t highest;  /* that was put or missed; at least `released` */
    struct datagram *slots[TOTEM_WINDOW];
    uint32_t missed[TOTEM_WINDOW];
};

/* Creates an empty store, in which nothing has been released. */
struct store *store_new(void);
void store_free(struct store *store);
/* Empty, nothing released. */
void store_clear(struct store *store);

/* Released numbers are not in the window. */
static inline bool store_in_window(const struct store *store, uint32_t seq)
{
    return seq - store->released - 1 < TOTEM_WINDOW;
}

/* NULL if it is not there. */
static inline struct datagram *store_get(const struct store *store, uint32_t seq)
{
    return store_in_window(store, seq) ? store->slots[seq % TOTEM_WINDOW] : NULL;
}

/* Takes over the reference; the number is in the window and not in use. */
void store_put(struct store *store, uint32_t seq, struct datagram *datagram);
/* Frees all messages up to and including this number; does nothing if that has been done. */
void store_release(struct store *store, uint32_t seq);
/* How often this number has been missed, this time included. It is in the window. */
uint32_t store_miss(struct store *store, uint32_t seq);

#endif
