/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Packs messages into frames: small ones share a frame, and large ones are fragmented
 * (docs/spec/totem-wire.md section 6). A frame that is not full waits for more messages or for the token.
 * Finished frames go to the ring's send queue, as datagrams with room for the MCAST header. No I/O.
 */
#ifndef QUORATE_CORE_TOTEM_PACKING_H
#define QUORATE_CORE_TOTEM_PACKING_H

#include "core/totem/datagram.h"
#include "core/totem/frame.h"

struct packing {
    uint32_t frame_size_max; /* netmtu minus two MCAST headers */
    size_t queue_max;        /* the most datagrams that a send queue may hold */
    uint8_t *items;          /* the unfinished frame's items; has room for frame_size_max bytes */
    uint16_t *sizes;
    uint32_t items_size;
    uint16_t item_count;
    uint8_t continuation; /* totem_frame.continuation of the unfinished frame */
};

void packing_init(struct packing *packing, uint32_t netmtu);
void packing_fini(struct packing *packing);

/* Returns whether a message of this size fits into the queue, after what is already in the frame. */
bool packing_has_room(const struct packing *packing, const struct datagram_queue *queue, size_t size);

/* Appends the message made up of these parts; full frames go to the queue. */
void packing_add(struct packing *packing, struct datagram_queue *queue, const struct totem_part *parts,
                 size_t count);

/* Puts a partly filled frame into the queue. */
void packing_flush(struct packing *packing, struct datagram_queue *queue);

/* Keeps the sent frames of a partly sent message in `sent`. Call it for each frame that is sent. */
void packing_keep(struct datagram_queue *sent, struct datagram *datagram);

/*
 * Queues a partly sent message again from its start. Call it when nodes join the ring, because they have
 * missed the beginning, and all members must deliver the message.
 *
 * Two dummy frames go first, which make the existing members discard the part that they have. It takes two,
 * because an upstream receiver keeps discarding until it has dropped a continuation frame, and then a frame
 * with only the end of a message (docs/spec/totem-wire.md section 6.3).
 */
void packing_begin_again(const struct packing *packing, struct datagram_queue *queue,
                         struct datagram_queue *sent);

#endif
