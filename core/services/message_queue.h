/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A FIFO queue of messages that cannot be sent yet, because the ring has no room or a client is not reading.
 * All zeros is an empty queue. No I/O.
 */
#ifndef QUORATE_CORE_SERVICES_MESSAGE_QUEUE_H
#define QUORATE_CORE_SERVICES_MESSAGE_QUEUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct queued_message {
    struct queued_message *next;
    size_t size;
    bool for_this_ring; /* obsolete once the membership has changed */
    uint8_t bytes[];
};

struct message_queue {
    struct queued_message *first, *last;
    size_t count;
    size_t byte_count;
};

/*
 * Appends a message that consists of `head` followed by `body`, which may be NULL. The bytes are copied.
 * Returns false if memory runs out.
 */
bool message_queue_add(struct message_queue *queue, const void *head, size_t head_size, const void *body,
                       size_t body_size, bool for_this_ring);
void message_queue_remove_first(struct message_queue *queue);
void message_queue_clear(struct message_queue *queue);
/* Removes the messages that are marked for_this_ring. Call it when the membership changes. */
void message_queue_drop_obsolete(struct message_queue *queue);

#endif
