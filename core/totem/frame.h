/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Parses the payload of an MCAST (docs/spec/totem-wire.md sections 6 and 7). It is a frame of items, each a
 * message or a fragment of one, and each message begins with a list of groups. The results point into the
 * caller's bytes. packing.c writes frames, and assembly.c joins fragments. Pure.
 */
#ifndef QUORATE_CORE_TOTEM_FRAME_H
#define QUORATE_CORE_TOTEM_FRAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/totem/octets.h"

#define TOTEM_FRAME_SIZE 8        /* the frame's header, which precedes the items' lengths */
#define TOTEM_FRAME_ITEM_SIZE 2   /* the length field of one item */
#define TOTEM_MESSAGE_MAX 1048576 /* largest message, groups included */

/* One piece of an outgoing message. The pieces are concatenated, as with struct iovec. */
struct totem_part {
    const uint8_t *bytes;
    size_t size;
};

struct totem_frame {
    enum totem_order order;
    /* Non-zero if the last item continues in the sender's next frame. */
    uint8_t fragmented;
    /*
     * If the first item continues a message, this equals `fragmented` in the sender's previous frame.
     * Otherwise it is 0.
     */
    uint8_t continuation;
    uint16_t item_count;
    const uint8_t *sizes;
    const uint8_t *items; /* the items' bytes, without gaps */
    size_t items_size;
};

/* Decodes a frame. Returns false if the lengths do not add up to `size` (such a frame is dropped whole). */
bool totem_frame_decode(const uint8_t *bytes, size_t size, enum totem_order order, struct totem_frame *frame);
/* Decodes only a frame's header, which sets the fields up to item_count. */
void totem_frame_decode_header(const uint8_t *bytes, enum totem_order order, struct totem_frame *frame);
uint16_t totem_frame_item_size(const struct totem_frame *frame, uint16_t index);

/* Writes a frame's header. Its version and type are zero. */
void totem_frame_encode_header(uint8_t *out, uint8_t fragmented, uint8_t continuation, uint16_t item_count);

/* The groups that a message is addressed to, and the message's body. */
struct totem_groups {
    enum totem_order order;
    uint16_t count;
    const uint8_t *sizes;
    const uint8_t *names;
    const uint8_t *body;
    size_t body_size;
};

/* Decodes a message's groups. Returns false if the message ends before its body begins. */
bool totem_groups_decode(const uint8_t *message, size_t size, enum totem_order order,
                         struct totem_groups *groups);
bool totem_groups_has(const struct totem_groups *groups, const char *name);

/* Returns the size of the prefix that addresses a message to one group. */
size_t totem_group_prefix_size(const char *name);

/* Writes the prefix that addresses a message to one group, in this host's byte order. */
void totem_group_prefix_encode(uint8_t *out, const char *name);

#endif
