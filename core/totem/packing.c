/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/totem/packing.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "core/totem/frame.h"

#define QUEUE_BYTES (4 * TOTEM_MESSAGE_MAX)

/*
 * Returns the number of a message's next fragment. The numbers wrap around to 1, because 0 ends the message.
 */
static uint8_t next_fragment(uint8_t number)
{
    return number == UINT8_MAX ? 1 : (uint8_t)(number + 1);
}

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

void packing_init(struct packing *packing, uint32_t netmtu)
{
    *packing = (struct packing){0};
    assert(netmtu > 2 * TOTEM_MCAST_SIZE + 256);
    packing->frame_size_max = netmtu - 2 * TOTEM_MCAST_SIZE;
    packing->queue_max = QUEUE_BYTES / packing->frame_size_max;
    packing->items = q_malloc(packing->frame_size_max);
    packing->sizes = q_malloc(packing->frame_size_max / TOTEM_FRAME_ITEM_SIZE * sizeof(packing->sizes[0]));
}

void packing_fini(struct packing *packing)
{
    free(packing->items);
    free(packing->sizes);
    *packing = (struct packing){0};
}

/* Returns how many bytes one more item may have in the unfinished frame. */
static size_t room(const struct packing *packing)
{
    size_t used =
        TOTEM_FRAME_SIZE + TOTEM_FRAME_ITEM_SIZE * (size_t)(packing->item_count + 1) + packing->items_size;

    return packing->frame_size_max - smaller(used, packing->frame_size_max);
}

static void finish_frame(struct packing *packing, struct datagram_queue *queue, uint8_t fragmented)
{
    size_t lengths_size = (size_t)packing->item_count * TOTEM_FRAME_ITEM_SIZE;
    struct datagram *datagram =
        datagram_new(TOTEM_MCAST_SIZE + TOTEM_FRAME_SIZE + lengths_size + packing->items_size);
    uint8_t *at;

    at = datagram->bytes + TOTEM_MCAST_SIZE;
    totem_frame_encode_header(at, fragmented, packing->continuation, packing->item_count);
    at += TOTEM_FRAME_SIZE;
    for (uint16_t i = 0; i < packing->item_count; i++)
        totem_put_u16(at + (size_t)i * TOTEM_FRAME_ITEM_SIZE, packing->sizes[i], TOTEM_ORDER_OURS);
    memcpy(at + lengths_size, packing->items, packing->items_size);
    packing->item_count = 0;
    packing->items_size = 0;
    packing->continuation = fragmented;
    datagram_queue_push(queue, datagram);
}

bool packing_has_room(const struct packing *packing, const struct datagram_queue *queue, size_t size)
{
    size_t frames = size / (packing->frame_size_max - TOTEM_FRAME_SIZE - TOTEM_FRAME_ITEM_SIZE) + 2;

    return queue->count + frames <= packing->queue_max;
}

/* Copies `size` bytes of the message, from offset `at` on. */
static void copy_parts(uint8_t *out, const struct totem_part *part, size_t at, size_t size)
{
    for (; size > 0; part++) {
        size_t skipped = smaller(at, part->size), piece = smaller(size, part->size - skipped);

        if (piece > 0)
            memcpy(out, part->bytes + skipped, piece);
        out += piece;
        size -= piece;
        at -= skipped;
    }
}

void packing_add(struct packing *packing, struct datagram_queue *queue, const struct totem_part *parts,
                 size_t count)
{
    uint8_t fragment = 0;
    size_t size = 0;

    for (size_t i = 0; i < count; i++)
        size += parts[i].size;
    for (size_t at = 0; at < size;) {
        size_t piece = smaller(room(packing), size - at);

        assert(piece > 0); /* a frame is finished as soon as it is full */
        copy_parts(packing->items + packing->items_size, parts, at, piece);
        packing->sizes[packing->item_count++] = (uint16_t)piece;
        packing->items_size += (uint32_t)piece;
        at += piece;
        fragment = at == size ? 0 : next_fragment(fragment);
        if (room(packing) == 0)
            finish_frame(packing, queue, fragment);
    }
}

void packing_flush(struct packing *packing, struct datagram_queue *queue)
{
    if (packing->item_count > 0)
        finish_frame(packing, queue, 0);
}

static struct totem_frame frame_of(const struct datagram *datagram)
{
    struct totem_frame frame;
    bool fits = totem_frame_decode(datagram->bytes + TOTEM_MCAST_SIZE, datagram->size - TOTEM_MCAST_SIZE,
                                   TOTEM_ORDER_OURS, &frame);

    assert(fits);
    return frame;
}

/*
 * If the queue begins with the rest of a partly sent message, returns the index of that message's last frame.
 * Returns queue->count otherwise, or if the last frame is not in the queue.
 */
static size_t end_of_rest(const struct datagram_queue *queue)
{
    for (size_t i = 0; i < queue->count; i++) {
        struct totem_frame frame = frame_of(datagram_queue_at(queue, i));

        if (i == 0 && frame.continuation == 0)
            break;
        if (frame.item_count > 1 || frame.fragmented == 0)
            return i;
    }
    return queue->count;
}

/* Queues a frame with a single item, which is a message or a fragment. */
static void push_piece(struct datagram_queue *queue, const uint8_t *bytes, uint16_t size,
                       uint8_t continuation, uint8_t fragmented)
{
    struct datagram *datagram =
        datagram_new(TOTEM_MCAST_SIZE + TOTEM_FRAME_SIZE + TOTEM_FRAME_ITEM_SIZE + size);
    uint8_t *at;

    at = datagram->bytes + TOTEM_MCAST_SIZE;
    totem_frame_encode_header(at, fragmented, continuation, 1);
    totem_put_u16(at + TOTEM_FRAME_SIZE, size, TOTEM_ORDER_OURS);
    memcpy(at + TOTEM_FRAME_SIZE + TOTEM_FRAME_ITEM_SIZE, bytes, size);
    datagram_queue_push(queue, datagram);
}

/* Queues a copy of a frame without its first item. */
static void push_others(struct datagram_queue *queue, const struct totem_frame *frame)
{
    uint16_t first_size = totem_frame_item_size(frame, 0);
    size_t lengths_size = (size_t)(frame->item_count - 1) * TOTEM_FRAME_ITEM_SIZE;
    struct datagram *datagram =
        datagram_new(TOTEM_MCAST_SIZE + TOTEM_FRAME_SIZE + lengths_size + frame->items_size - first_size);
    uint8_t *at;

    at = datagram->bytes + TOTEM_MCAST_SIZE;
    totem_frame_encode_header(at, frame->fragmented, 0, (uint16_t)(frame->item_count - 1));
    at += TOTEM_FRAME_SIZE;
    memcpy(at, frame->sizes + TOTEM_FRAME_ITEM_SIZE, lengths_size);
    memcpy(at + lengths_size, frame->items + first_size, frame->items_size - first_size);
    datagram_queue_push(queue, datagram);
}

void packing_keep(struct datagram_queue *sent, struct datagram *datagram)
{
    struct totem_frame frame;
    bool begins;

    totem_frame_decode_header(datagram->bytes + TOTEM_MCAST_SIZE, TOTEM_ORDER_OURS, &frame);
    begins = frame.continuation == 0 || frame.item_count > 1;
    if (begins || frame.fragmented == 0)
        datagram_queue_clear(sent);
    if (frame.fragmented != 0 && (begins || sent->count > 0))
        datagram_queue_push(sent, datagram_ref(datagram));
}

/*
 * Queues two dummy frames that reset all receivers. A receiver with the beginning of a message drops it, and
 * an upstream receiver without the beginning becomes ready for the next message. The fragment number 1 is
 * avoided: it would make an upstream receiver stop dropping in the first of the two frames, and start again
 * in the second.
 */
static void push_dummies(struct datagram_queue *queue, uint8_t expected)
{
    static const uint8_t nothing = 0;

    push_piece(queue, &nothing, 1, expected == 2 ? 3 : 2, 2);
    push_piece(queue, &nothing, 1, 2, 0);
}

struct whole {
    uint8_t *bytes;
    size_t size;
};

static void add_item(struct whole *whole, const struct totem_frame *frame, uint16_t index)
{
    const uint8_t *item = frame->items;

    for (uint16_t i = 0; i < index; i++)
        item += totem_frame_item_size(frame, i);
    memcpy(whole->bytes + whole->size, item, totem_frame_item_size(frame, index));
    whole->size += totem_frame_item_size(frame, index);
}

/*
 * Queues a partly sent message again, from its start. `sent` has the beginning of the message, and `rest` the
 * end, up to frame number `end`.
 */
static void push_whole(struct datagram_queue *queue, uint32_t frame_size_max,
                       const struct datagram_queue *sent, const struct datagram_queue *rest, size_t end)
{
    const size_t piece_max = frame_size_max - TOTEM_FRAME_SIZE - TOTEM_FRAME_ITEM_SIZE;
    struct whole whole = {q_malloc((sent->count + end + 1) * frame_size_max), 0};
    uint8_t number = 0;

    for (size_t i = 0; i < sent->count; i++) {
        struct totem_frame frame = frame_of(datagram_queue_at(sent, i));

        add_item(&whole, &frame, frame.item_count - 1);
    }
    for (size_t i = 0; i <= end; i++) {
        struct totem_frame frame = frame_of(datagram_queue_at(rest, i));

        add_item(&whole, &frame, 0);
    }
    for (size_t at = 0; at < whole.size; at += piece_max) {
        size_t piece = smaller(whole.size - at, piece_max);
        uint8_t next = at + piece == whole.size ? 0 : next_fragment(number);

        push_piece(queue, whole.bytes + at, (uint16_t)piece, number, next);
        number = next;
    }
    free(whole.bytes);
}

void packing_begin_again(const struct packing *packing, struct datagram_queue *queue,
                         struct datagram_queue *sent)
{
    struct datagram_queue again = {0};
    size_t end = end_of_rest(queue);
    struct totem_frame frame;

    if (end == queue->count || sent->count == 0)
        return;
    frame = frame_of(datagram_queue_at(queue, 0));
    push_dummies(&again, frame.continuation);
    push_whole(&again, packing->frame_size_max, sent, queue, end);
    frame = frame_of(datagram_queue_at(queue, end));
    if (frame.item_count != 1)
        push_others(&again, &frame);
    for (size_t i = 0; queue->count > 0; i++) {
        struct datagram *datagram = datagram_queue_pop(queue);

        if (i <= end)
            datagram_unref(datagram);
        else
            datagram_queue_push(&again, datagram);
    }
    datagram_queue_clear(sent);
    datagram_queue_fini(queue);
    *queue = again;
}
