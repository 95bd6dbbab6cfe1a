/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "core/totem/machine.h"
#include "tests/unit/support/unit.h"

#define MESSAGES_MAX 4096

static struct packing packing;
static struct datagram_queue queue;
static struct assembly_table table;
static uint8_t message[TOTEM_MESSAGE_MAX];
static size_t delivered_sizes[MESSAGES_MAX];
static size_t delivered_count;
static bool delivered_right;

static int set_up(void **state)
{
    (void)state;
    packing_init(&packing, TOTEM_NETMTU_UDP);
    delivered_count = 0;
    delivered_right = true;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    packing_fini(&packing);
    datagram_queue_fini(&queue);
    assembly_table_fini(&table);
    return 0;
}

FIXTURE(set_up, tear_down);

/* Every byte encodes the message's size and its position. */
static uint8_t byte_at(size_t size, size_t i)
{
    return (uint8_t)(size * 7 + i + (i >> 8));
}

static void add(size_t size)
{
    const struct totem_part parts[] = {{message, size / 2}, {NULL, 0}, {message + size / 2, size - size / 2}};

    for (size_t i = 0; i < size; i++)
        message[i] = byte_at(size, i);
    packing_add(&packing, &queue, parts, 3);
}

static void on_message(void *context, uint32_t sender, struct datagram *holder, const uint8_t *bytes,
                       size_t size)
{
    (void)context;
    assert_int_equal(sender, 7);
    assert_true(bytes >= holder->bytes && bytes + size <= holder->bytes + holder->size);
    for (size_t i = 0; i < size; i++)
        delivered_right = delivered_right && bytes[i] == byte_at(size, i);
    assert_true(delivered_count < MESSAGES_MAX);
    delivered_sizes[delivered_count++] = size;
}

static struct totem_frame frame_of(const struct datagram *datagram)
{
    struct totem_frame frame;

    assert_true(totem_frame_decode(datagram->bytes + TOTEM_MCAST_SIZE, datagram->size - TOTEM_MCAST_SIZE,
                                   TOTEM_ORDER_OURS, &frame));
    return frame;
}

/* Takes the next frame from the queue, checks what the upstream daemon would see, and delivers or loses
 * it. */
static void pass_frame(uint8_t fragmented, uint8_t continuation, uint16_t items, bool lose)
{
    struct datagram *datagram = datagram_queue_pop(&queue);
    struct totem_frame frame;

    assert_non_null(datagram);
    frame = frame_of(datagram);
    assert_int_equal(frame.fragmented, fragmented);
    assert_int_equal(frame.continuation, continuation);
    assert_int_equal(frame.item_count, items);
    if (!lose)
        assembly_add(&table, 7, &frame, datagram, on_message, NULL);
    datagram_unref(datagram);
}

TEST(small_messages_share_a_frame)
{
    add(341);
    add(40);
    assert_int_equal(queue.count, 0);
    packing_flush(&packing, &queue);
    packing_flush(&packing, &queue);
    assert_int_equal(queue.count, 1);
    pass_frame(0, 0, 2, false);
    assert_int_equal(delivered_count, 2);
    assert_int_equal(delivered_sizes[0], 341);
    assert_true(delivered_right);
}

/* In example 10 of docs/spec/totem-wire.md section 13, a message of 1573 bytes is split into 1400 and 173. */
TEST(large_message_is_fragmented_like_upstream)
{
    struct totem_frame frame;

    add(1573);
    assert_int_equal(queue.count, 1);
    assert_int_equal(queue.items[queue.first]->size, 1455);
    frame = frame_of(queue.items[queue.first]);
    assert_int_equal(totem_frame_item_size(&frame, 0), 1400);
    packing_flush(&packing, &queue);
    pass_frame(1, 0, 1, false);
    assert_int_equal(delivered_count, 0);
    pass_frame(0, 1, 1, false);
    assert_int_equal(delivered_count, 1);
    assert_int_equal(delivered_sizes[0], 1573);
    assert_true(delivered_right);
}

TEST(one_frame_can_end_a_message_and_begin_the_next)
{
    add(3000);
    add(2000);
    packing_flush(&packing, &queue);
    pass_frame(1, 0, 1, false);
    pass_frame(2, 1, 1, false);
    pass_frame(1, 2, 2, false);
    pass_frame(0, 1, 1, false);
    assert_int_equal(delivered_count, 2);
    assert_true(delivered_right);
}

TEST(exactly_full_frame_is_queued_without_a_flush)
{
    add(1400);
    assert_int_equal(queue.count, 1);
    pass_frame(0, 0, 1, false);
    add(1401);
    packing_flush(&packing, &queue);
    pass_frame(1, 0, 1, false);
    pass_frame(0, 1, 1, false);
    assert_int_equal(delivered_count, 2);
    assert_true(delivered_right);
}

TEST(largest_message_is_reassembled_although_fragment_numbers_wrap)
{
    struct datagram *datagram;
    uint8_t last = 0;

    assert_true(packing_has_room(&packing, &queue, TOTEM_MESSAGE_MAX));
    add(TOTEM_MESSAGE_MAX);
    packing_flush(&packing, &queue);
    assert_true(queue.count > 2 * UINT8_MAX);
    while ((datagram = datagram_queue_pop(&queue)) != NULL) {
        struct totem_frame frame = frame_of(datagram);

        assert_int_equal(frame.continuation, last);
        last = frame.fragmented;
        assert_true(last != 0 || queue.count == 0);
        assembly_add(&table, 7, &frame, datagram, on_message, NULL);
        datagram_unref(datagram);
    }
    assert_int_equal(delivered_count, 1);
    assert_int_equal(delivered_sizes[0], TOTEM_MESSAGE_MAX);
    assert_true(delivered_right);
}

TEST(mixed_messages_of_all_sizes_are_reassembled_intact)
{
    struct datagram *datagram;
    size_t count = 0;

    for (size_t size = 1; size < 3000; size += (size > 1380 && size < 1420) ? 1 : 17) {
        add(size);
        count++;
        if (count % 5 == 0)
            packing_flush(&packing, &queue);
    }
    packing_flush(&packing, &queue);
    while ((datagram = datagram_queue_pop(&queue)) != NULL) {
        struct totem_frame frame = frame_of(datagram);

        assert_true(datagram->size <= TOTEM_NETMTU_UDP - TOTEM_MCAST_SIZE);
        assembly_add(&table, 7, &frame, datagram, on_message, NULL);
        datagram_unref(datagram);
    }
    assert_int_equal(delivered_count, count);
    assert_true(delivered_right);
}

TEST(lost_first_fragment_drops_only_that_message)
{
    add(3000);
    add(100);
    add(2000);
    add(50);
    packing_flush(&packing, &queue);
    pass_frame(1, 0, 1, true);
    pass_frame(2, 1, 1, false);
    pass_frame(1, 2, 3, false);
    assert_int_equal(delivered_count, 1);
    assert_int_equal(delivered_sizes[0], 100);
    pass_frame(0, 1, 2, false);
    assert_int_equal(delivered_count, 3);
    assert_int_equal(delivered_sizes[1], 2000);
    assert_int_equal(delivered_sizes[2], 50);
    assert_true(delivered_right);
}

/* A synchronisation message can arrive between the fragments of a message that spans a ring change. */
TEST(whole_message_between_fragments_does_not_disturb_reassembly)
{
    struct totem_frame frame;
    struct datagram *between = datagram_new(64);

    add(2000);
    packing_flush(&packing, &queue);
    pass_frame(1, 0, 1, false);
    memset(between->bytes, 0, 64);
    totem_frame_encode_header(between->bytes, 0, 0, 1);
    totem_put_u16(between->bytes + TOTEM_FRAME_SIZE, 3, TOTEM_ORDER_OURS);
    assert_true(totem_frame_decode(between->bytes, TOTEM_FRAME_SIZE + TOTEM_FRAME_ITEM_SIZE + 3,
                                   TOTEM_ORDER_OURS, &frame));
    assembly_add(&table, 7, &frame, between, on_message, NULL);
    assert_int_equal(delivered_count, 1);
    assert_int_equal(delivered_sizes[0], 3);
    pass_frame(0, 1, 1, false);
    assert_int_equal(delivered_count, 2);
    assert_int_equal(delivered_sizes[1], 2000);
    datagram_unref(between);
}

TEST(reassembly_recovers_when_a_sender_abandons_a_message)
{
    struct totem_nodes left;

    add(3000);
    packing_flush(&packing, &queue);
    pass_frame(1, 0, 1, false);
    datagram_queue_clear(&queue);
    add(80);
    packing.continuation = 0;
    packing_flush(&packing, &queue);
    pass_frame(0, 0, 1, false);
    assert_int_equal(delivered_count, 1);

    add(3000);
    packing_flush(&packing, &queue);
    pass_frame(1, 0, 1, false);
    totem_nodes_set_one(&left, 7);
    assembly_forget(&table, &left);
    pass_frame(2, 1, 1, false);
    pass_frame(0, 2, 1, false);
    assert_int_equal(delivered_count, 1);
}

TEST(packing_reports_lack_of_room_before_the_queue_overflows)
{
    size_t taken = 0;

    while (packing_has_room(&packing, &queue, 1400)) {
        add(1400);
        taken++;
    }
    assert_true(queue.count <= packing.queue_max);
    assert_int_equal(packing.queue_max, 2974);
    assert_in_range(taken, 2970, 2974);
    assert_false(packing_has_room(&packing, &queue, TOTEM_MESSAGE_MAX));
}

/* A model of how upstream's daemon reassembles one sender's frames (docs/spec/totem-wire.md section 6.3). */
struct upstream_receiver {
    size_t delivered[16];
    size_t delivered_count;
    size_t buffered;
    uint8_t last_fragment;
    bool discards;
};

static void upstream_receive(struct upstream_receiver *receiver, const struct totem_frame *frame)
{
    if (receiver->discards) {
        receiver->discards = frame->fragmented > 1;
        receiver->buffered = 0;
        if (frame->fragmented == 0)
            receiver->last_fragment = 0;
        return;
    }
    if (frame->continuation != receiver->last_fragment) {
        receiver->discards = true;
        return;
    }
    receiver->last_fragment = frame->fragmented;
    for (uint16_t i = 0; i < frame->item_count; i++) {
        receiver->buffered += totem_frame_item_size(frame, i);
        if (i == frame->item_count - 1 && frame->fragmented != 0)
            return;
        assert_true(receiver->delivered_count < 16);
        receiver->delivered[receiver->delivered_count++] = receiver->buffered;
        receiver->buffered = 0;
    }
}

/*
 * Sends a message of `first_size` bytes, and then messages of `sizes`. After `frames` frames, the ring
 * changes twice and a node joins. Our receiver, and both an old and a new upstream member, must get each
 * message once.
 */
static void pass_a_new_member(size_t first_size, const size_t *sizes, size_t count, size_t frames)
{
    struct upstream_receiver upstream[2] = {0}; /* an old member and a new member */
    struct datagram_queue sent = {0};
    struct datagram *datagram;

    delivered_count = 0;
    add(first_size);
    for (size_t i = 0; i < count; i++)
        add(sizes[i]);
    packing_flush(&packing, &queue);
    for (size_t i = 0; (datagram = datagram_queue_pop(&queue)) != NULL; i++) {
        struct totem_frame frame = frame_of(datagram);

        assert_true(datagram->size <= TOTEM_NETMTU_UDP - TOTEM_MCAST_SIZE);
        packing_keep(&sent, datagram);
        assembly_add(&table, 7, &frame, datagram, on_message, NULL);
        upstream_receive(&upstream[0], &frame);
        if (i >= frames)
            upstream_receive(&upstream[1], &frame);
        datagram_unref(datagram);
        if (i == frames - 1) {
            packing_begin_again(&packing, &queue, &sent);
            packing_begin_again(&packing, &queue, &sent);
        }
    }
    datagram_queue_fini(&sent);
    assert_int_equal(delivered_count, count + 1);
    assert_true(delivered_right);
    for (size_t i = 0; i <= count; i++) {
        size_t size = i == 0 ? first_size : sizes[i - 1];

        assert_int_equal(delivered_sizes[i], size);
        assert_int_equal(upstream[0].delivered[i], size);
        assert_int_equal(upstream[1].delivered[i], size);
    }
}

TEST(partly_sent_message_is_resent_whole_for_new_members)
{
    static const size_t followers[] = {100, 2000, 1500, 1400, 50, 3000, 20};
    const size_t count = ARRAY_COUNT(followers);

    for (size_t frames = 1; frames <= 3; frames++)
        for (size_t size = 1400 * frames + 1; size < 1400 * 5; size += 331)
            for (size_t n = 0; n <= count; n++)
                pass_a_new_member(size, followers, n, frames);
}

/* The numbers of a message's frames restart with 1 after 255. */
TEST(resending_for_new_members_works_when_fragment_numbers_wrap)
{
    static const size_t followers[] = {1000, 2000, 1500};

    for (size_t frames = 254; frames < 260; frames++)
        for (size_t sent = frames - 4; sent < frames; sent++)
            pass_a_new_member(1400 * frames - 100, followers, 3, sent);
}

TEST(resend_is_a_no_op_if_no_message_is_partly_sent)
{
    struct datagram_queue sent = {0};

    packing_begin_again(&packing, &queue, &sent);
    add(3000);
    add(100);
    packing_flush(&packing, &queue);
    packing_begin_again(&packing, &queue, &sent);
    pass_frame(1, 0, 1, false);
    pass_frame(2, 1, 1, false);
    pass_frame(0, 2, 2, false);
    assert_int_equal(delivered_count, 2);
}
