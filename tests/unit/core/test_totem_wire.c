/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdlib.h>
#include <string.h>

#include "core/totem/frame.h"
#include "core/totem/wire.h"
#include "tests/unit/core/support/totem_vectors.h"
#include "tests/unit/support/unit.h"

#define BYTES_MAX 16384

static struct totem_message message;
static struct totem_message again;
static uint8_t bytes[BYTES_MAX];
static uint8_t encoded[BYTES_MAX];

static size_t load(const char *hex)
{
    size_t size = strlen(hex) / 2;

    assert_true(size <= BYTES_MAX);
    for (size_t i = 0; i < size; i++) {
        char digits[3] = {hex[2 * i], hex[2 * i + 1], '\0'};
        bytes[i] = (uint8_t)strtoul(digits, NULL, 16);
    }
    return size;
}

/* Loads the first test vector whose name starts with `name` into `bytes`, and returns its size. */
static size_t load_named(const char *name)
{
    for (size_t i = 0; i < TOTEM_VECTOR_COUNT; i++) {
        if (strncmp(totem_vectors[i].name, name, strlen(name)) == 0)
            return load(totem_vectors[i].hex);
    }
    fail_msg("no vector %s", name);
    return 0;
}

/* Decodes from a heap copy of the exact size, so that a sanitizer catches any overread. */
static enum totem_wire_error decode_exactly(const uint8_t *from, size_t size, struct totem_message *into)
{
    uint8_t *copy = malloc(size > 0 ? size : 1);
    enum totem_wire_error error;

    assert_non_null(copy);
    memcpy(copy, from, size);
    error = totem_decode(copy, size, into);
    free(copy);
    return error;
}

TEST(captured_datagrams_decode_and_encode_to_the_same_bytes)
{
    for (size_t i = 0; i < TOTEM_VECTOR_COUNT; i++) {
        size_t size = load(totem_vectors[i].hex);

        assert_int_equal(totem_decode(bytes, size, &message), TOTEM_WIRE_OK);
        assert_int_equal(message.header.type, totem_vectors[i].type);
        assert_int_equal(message.header.order, TOTEM_LITTLE_ENDIAN);
        assert_int_equal(totem_encoded_size(&message), size);
        totem_encode(encoded, &message);
        assert_memory_equal(encoded, bytes, size);
    }
}

TEST(captured_datagrams_round_trip_through_big_endian)
{
    for (size_t i = 0; i < TOTEM_VECTOR_COUNT; i++) {
        size_t size = load(totem_vectors[i].hex);
        static uint8_t swapped[BYTES_MAX];

        assert_int_equal(totem_decode(bytes, size, &message), TOTEM_WIRE_OK);
        message.header.order = TOTEM_BIG_ENDIAN;
        totem_encode(swapped, &message);
        assert_int_equal(swapped[0], 0xC0);
        assert_int_equal(swapped[1], 0x70);
        assert_int_equal(totem_decode(swapped, size, &again), TOTEM_WIRE_OK);
        assert_int_equal(again.header.order, TOTEM_BIG_ENDIAN);
        again.header.order = TOTEM_LITTLE_ENDIAN;
        totem_encode(encoded, &again);
        assert_memory_equal(encoded, bytes, size);
    }
}

/* A shorter MCAST is still an MCAST, as long as its header is complete. */
TEST(truncated_datagrams_are_rejected)
{
    for (size_t i = 0; i < TOTEM_VECTOR_COUNT; i++) {
        size_t size = load(totem_vectors[i].hex);
        size_t whole = totem_vectors[i].type == TOTEM_MCAST ? TOTEM_MCAST_SIZE : size;

        for (size_t cut = 0; cut < size; cut++)
            assert_int_equal(decode_exactly(bytes, cut, &message),
                             cut < whole ? TOTEM_WIRE_SHORT : TOTEM_WIRE_OK);
    }
}

TEST(trailing_bytes_are_ignored)
{
    for (size_t i = 0; i < TOTEM_VECTOR_COUNT; i++) {
        size_t size = load(totem_vectors[i].hex);

        memset(bytes + size, 0xff, 40);
        assert_int_equal(decode_exactly(bytes, size + 40, &message), TOTEM_WIRE_OK);
        if (totem_vectors[i].type != TOTEM_MCAST)
            assert_int_equal(totem_encoded_size(&message), size);
    }
}

TEST(captured_datagrams_decode_to_the_expected_fields)
{
    size_t size = load_named("udpu: commit token");

    assert_int_equal(totem_decode(bytes, size, &message), TOTEM_WIRE_OK);
    assert_int_equal(message.header.node_id, 1);
    assert_int_equal(message.u.commit.token_seq, 1);
    assert_int_equal(message.u.commit.ring.rep, 1);
    assert_int_equal(message.u.commit.ring.seq, 9);
    assert_int_equal(message.u.commit.filled_count, 1);
    assert_int_equal(message.u.commit.member_count, 2);
    assert_int_equal(message.u.commit.members[0], 1);
    assert_int_equal(message.u.commit.members[1], 2);
    assert_int_equal(message.u.commit.entries[0].ring.seq, 5);
    assert_int_equal(message.u.commit.entries[0].aru, 8);
    assert_int_equal(message.u.commit.entries[0].high_delivered, 8);
    assert_int_equal(message.u.commit.entries[0].received_flag, 1);
    assert_int_equal(message.u.commit.entries[1].ring.rep, 0);

    size = load_named("spec: token");
    assert_int_equal(totem_decode(bytes, size, &message), TOTEM_WIRE_OK);
    assert_int_equal(message.u.token.seq, 167);
    assert_int_equal(message.u.token.token_seq, 10);
    assert_int_equal(message.u.token.aru, 6);
    assert_int_equal(message.u.token.aru_node, 1);
    assert_int_equal(message.u.token.ring.seq, 0x46);
    assert_int_equal(message.u.token.backlog, 106);
    assert_int_equal(message.u.token.fcc, 33);
    assert_int_equal(message.u.token.retrans_flag, 1);
    assert_int_equal(message.u.token.retransmit_count, 2);
    assert_int_equal(message.u.token.retransmits[1].ring.seq, 0x46);
    assert_int_equal(message.u.token.retransmits[1].seq, 16);

    size = load_named("udpu: leave");
    assert_int_equal(totem_decode(bytes, size, &message), TOTEM_WIRE_OK);
    assert_int_equal(message.header.node_id, 0);
    assert_int_equal(message.u.join.system_from, 2);
    assert_int_equal(message.u.join.ring_seq, 9);
    assert_int_equal(message.u.join.proc_count, 1);
    assert_int_equal(message.u.join.proc[0], 1);
    assert_int_equal(message.u.join.failed_count, 1);
    assert_int_equal(message.u.join.failed[0], 2);

    size = load_named("spec: recovery");
    assert_int_equal(totem_decode(bytes, size, &message), TOTEM_WIRE_OK);
    assert_int_equal(message.header.encapsulated, TOTEM_OLD_RING);
    assert_int_equal(message.u.mcast.this_seqno, 118);
    assert_int_equal(totem_decode(message.u.mcast.payload, message.u.mcast.payload_size, &again),
                     TOTEM_WIRE_OK);
    assert_int_equal(again.header.encapsulated, TOTEM_PLAIN);
    assert_int_equal(again.u.mcast.seq, 212);
    assert_int_equal(again.u.mcast.ring.seq, 0x42);

    size = load_named("knet: token to node 2");
    assert_int_equal(totem_decode(bytes, size, &message), TOTEM_WIRE_OK);
    assert_int_equal(message.header.target_id, 2);
    assert_int_equal(message.u.token.aru, UINT32_MAX);
}

/* Writes `value` into the bytes of a vector at `offset`, little-endian, `width` bytes. */
static enum totem_wire_error decode_changed(const char *name, size_t offset, size_t width, uint32_t value)
{
    size_t size = load_named(name);

    for (size_t i = 0; i < width; i++)
        bytes[offset + i] = (uint8_t)(value >> (8 * i));
    return totem_decode(bytes, size, &message);
}

TEST(invalid_field_values_are_rejected)
{
    assert_int_equal(decode_changed("udpu: merge", 0, 2, 0xC071), TOTEM_WIRE_MAGIC);
    assert_int_equal(decode_changed("udpu: merge", 2, 1, 2), TOTEM_WIRE_VERSION);
    assert_int_equal(decode_changed("udpu: merge", 3, 1, 6), TOTEM_WIRE_TYPE);
    assert_int_equal(decode_changed("udpu: merge", 4, 1, 2), TOTEM_WIRE_VALUE);
    assert_int_equal(decode_changed("udpu: merge", 5, 4, 0), TOTEM_WIRE_VALUE);
    assert_int_equal(decode_changed("udpu: merge", 13, 4, 0), TOTEM_WIRE_VALUE);
    assert_int_equal(decode_changed("udpu: votequorum", 4, 1, 0), TOTEM_WIRE_VALUE);
    assert_int_equal(decode_changed("udpu: votequorum", 4, 1, 3), TOTEM_WIRE_VALUE);
    assert_int_equal(decode_changed("udpu: votequorum", 13, 4, 0), TOTEM_WIRE_VALUE);
    assert_int_equal(decode_changed("udpu: first token", 53, 4, 31), TOTEM_WIRE_COUNT);
    assert_int_equal(decode_changed("udpu: first token", 53, 4, UINT32_MAX), TOTEM_WIRE_COUNT);
    assert_int_equal(decode_changed("udpu: first token", 53, 4, 1), TOTEM_WIRE_SHORT);
    assert_int_equal(decode_changed("udpu: join with", 17, 4, 385), TOTEM_WIRE_COUNT);
    assert_int_equal(decode_changed("udpu: join with", 21, 4, UINT32_MAX), TOTEM_WIRE_COUNT);
    assert_int_equal(decode_changed("udpu: join with", 21, 4, 384), TOTEM_WIRE_SHORT);
    assert_int_equal(decode_changed("udpu: join with", 13, 4, 0), TOTEM_WIRE_VALUE);
    assert_int_equal(decode_changed("udpu: join with", 33, 4, 0), TOTEM_WIRE_VALUE);
    assert_int_equal(decode_changed("udpu: join with", 41, 4, 0), TOTEM_WIRE_VALUE);
    assert_int_equal(decode_changed("udpu: commit", 37, 4, 385), TOTEM_WIRE_COUNT);
    assert_int_equal(decode_changed("udpu: commit", 37, 4, 3), TOTEM_WIRE_SHORT);
    assert_int_equal(decode_changed("udpu: commit", 37, 4, 0), TOTEM_WIRE_VALUE);
    assert_int_equal(decode_changed("udpu: commit", 33, 4, 3), TOTEM_WIRE_VALUE);
    assert_int_equal(decode_changed("udpu: commit", 41, 4, 0), TOTEM_WIRE_VALUE);
    for (int error = TOTEM_WIRE_OK; error <= TOTEM_WIRE_VALUE; error++)
        assert_true(strlen(totem_wire_error_text((enum totem_wire_error)error)) > 0);
}

TEST(datagram_size_limits_match_upstream)
{
    static uint8_t large[TOTEM_DATAGRAM_MAX + 1];
    size_t size = load_named("udpu: first token");

    memcpy(large, bytes, size);
    assert_int_equal(totem_decode(large, TOTEM_TOKEN_SIZE_MAX, &message), TOTEM_WIRE_OK);
    assert_int_equal(totem_decode(large, TOTEM_TOKEN_SIZE_MAX + 1, &message), TOTEM_WIRE_LONG);
    size = load_named("udpu: votequorum");
    memcpy(large, bytes, size);
    assert_int_equal(totem_decode(large, TOTEM_DATAGRAM_MAX, &message), TOTEM_WIRE_OK);
    assert_int_equal(message.u.mcast.payload_size, TOTEM_DATAGRAM_MAX - TOTEM_MCAST_SIZE);
    assert_int_equal(totem_decode(large, TOTEM_DATAGRAM_MAX + 1, &message), TOTEM_WIRE_LONG);
}

TEST(member_lists_of_maximum_length_round_trip)
{
    memset(&message, 0, sizeof(message));
    message.header = (struct totem_header){TOTEM_ORDER_OURS, TOTEM_COMMIT, TOTEM_NOT_MCAST, 1, 2};
    message.u.commit.member_count = TOTEM_NODES_MAX;
    message.u.commit.filled_count = TOTEM_NODES_MAX;
    for (uint32_t i = 0; i < TOTEM_NODES_MAX; i++)
        message.u.commit.members[i] = i + 1;
    message.u.commit.entries[TOTEM_NODES_MAX - 1].received_flag = 7;
    assert_int_equal(totem_encoded_size(&message), TOTEM_COMMIT_SIZE_MAX);
    totem_encode(bytes, &message);
    assert_int_equal(decode_exactly(bytes, TOTEM_COMMIT_SIZE_MAX, &again), TOTEM_WIRE_OK);
    assert_int_equal(decode_exactly(bytes, TOTEM_COMMIT_SIZE_MAX - 1, &again), TOTEM_WIRE_SHORT);
    assert_int_equal(totem_decode(bytes, TOTEM_COMMIT_SIZE_MAX, &again), TOTEM_WIRE_OK);
    assert_int_equal(again.u.commit.entries[TOTEM_NODES_MAX - 1].received_flag, 7);

    memset(&message, 0, sizeof(message));
    message.header = (struct totem_header){TOTEM_ORDER_OURS, TOTEM_JOIN, TOTEM_NOT_MCAST, 1, 0};
    message.u.join.system_from = 1;
    message.u.join.proc_count = message.u.join.failed_count = TOTEM_NODES_MAX;
    for (uint32_t i = 0; i < TOTEM_NODES_MAX; i++)
        message.u.join.proc[i] = message.u.join.failed[i] = i + 1;
    totem_encode(bytes, &message);
    assert_int_equal(decode_exactly(bytes, totem_encoded_size(&message), &again), TOTEM_WIRE_OK);
    assert_int_equal(again.u.join.failed[TOTEM_NODES_MAX - 1], TOTEM_NODES_MAX);
}

TEST(sequence_number_comparison_handles_wraparound)
{
    assert_true(totem_seq_before(1, 2));
    assert_false(totem_seq_before(2, 1));
    assert_false(totem_seq_before(2, 2));
    assert_true(totem_seq_not_after(2, 2));
    assert_true(totem_seq_before(UINT32_MAX, 0));
    assert_false(totem_seq_before(0, UINT32_MAX));
    assert_true(totem_seq_before(0xFFFFFFF0, 0x10));
    assert_false(totem_seq_before(0x10, 0xFFFFFFF0));
    assert_true(totem_seq_before(0x7FFFFFFF, 0x80000001));
    assert_true(totem_seq_before(0x80000001, 0x80000002));
}

/* Builds a frame in `bytes` with these item sizes and `size` bytes of items; returns its whole size. */
static size_t make_frame(const uint16_t *sizes, uint16_t count, size_t size)
{
    totem_frame_encode_header(bytes, 3, 2, count);
    for (uint16_t i = 0; i < count; i++)
        totem_put_u16(bytes + TOTEM_FRAME_SIZE + 2 * (size_t)i, sizes[i], TOTEM_ORDER_OURS);
    return TOTEM_FRAME_SIZE + 2 * (size_t)count + size;
}

TEST(frame_is_rejected_unless_its_item_sizes_match_its_length)
{
    static const uint16_t sizes[] = {5, 0, 300};
    struct totem_frame frame;
    size_t size = make_frame(sizes, 3, 305);

    assert_true(totem_frame_decode(bytes, size, TOTEM_ORDER_OURS, &frame));
    assert_int_equal(frame.fragmented, 3);
    assert_int_equal(frame.continuation, 2);
    assert_int_equal(frame.item_count, 3);
    assert_int_equal(totem_frame_item_size(&frame, 2), 300);
    assert_int_equal(frame.items_size, 305);
    assert_ptr_equal(frame.items, bytes + 14);
    for (size_t cut = 0; cut < size; cut++)
        assert_false(totem_frame_decode(bytes, cut, TOTEM_ORDER_OURS, &frame));
    assert_false(totem_frame_decode(bytes, size + 1, TOTEM_ORDER_OURS, &frame));
    size = make_frame(sizes, 0, 0);
    assert_true(totem_frame_decode(bytes, size, TOTEM_ORDER_OURS, &frame));
    assert_int_equal(frame.items_size, 0);
}

TEST(group_name_is_decoded_from_a_captured_frame)
{
    struct totem_frame frame;
    struct totem_groups groups;
    size_t size = load_named("udpu: votequorum");

    assert_int_equal(totem_decode(bytes, size, &message), TOTEM_WIRE_OK);
    assert_true(totem_frame_decode(message.u.mcast.payload, message.u.mcast.payload_size,
                                   message.header.order, &frame));
    assert_int_equal(frame.item_count, 1);
    assert_int_equal(totem_frame_item_size(&frame, 0), 37);
    assert_true(totem_groups_decode(frame.items, 37, frame.order, &groups));
    assert_true(totem_groups_has(&groups, "a"));
    assert_false(totem_groups_has(&groups, "sync"));
    assert_int_equal(groups.body_size, 32);
    for (size_t cut = 0; cut < 5; cut++)
        assert_false(totem_groups_decode(frame.items, cut, frame.order, &groups));
}

TEST(group_prefix_survives_encoding_and_decoding)
{
    struct totem_groups groups;

    assert_int_equal(totem_group_prefix_size("sync"), 8);
    totem_group_prefix_encode(bytes, "sync");
    assert_true(totem_groups_decode(bytes, 10, TOTEM_ORDER_OURS, &groups));
    assert_true(totem_groups_has(&groups, "sync"));
    assert_false(totem_groups_has(&groups, "syn"));
    assert_int_equal(groups.body_size, 2);
}

TEST(connectivity_report_round_trips_and_malformed_ones_are_rejected)
{
    const size_t rows_end = TOTEM_REPORT_SIZE + 2 * TOTEM_REPORT_ROW_SIZE;
    const struct totem_report *report = &message.u.hold_cancel.report;

    message.header = (struct totem_header){TOTEM_ORDER_OURS, TOTEM_HOLD_CANCEL, TOTEM_NOT_MCAST, 7, 0};
    message.u.hold_cancel =
        (struct totem_hold_cancel){.report = {2, 100, {{7, 3, 1, 0, 255}, {9, 2, 3, 5, 80}}}};
    totem_encode(bytes, &message);
    memset(&message, 0, sizeof(message));
    assert_int_equal(totem_decode(bytes, rows_end + 100, &message), TOTEM_WIRE_OK);
    assert_int_equal(report->padding, 100);
    assert_int_equal(report->rows[1].node_id, 9);
    assert_int_equal(report->rows[1].hears, 2);
    assert_int_equal(report->rows[1].members, 3);
    assert_int_equal(report->rows[1].flags, 5);
    assert_int_equal(report->rows[1].life, 80);
    assert_int_equal(totem_decode(bytes, rows_end - 1, &message), TOTEM_WIRE_SHORT);
    memset(bytes + TOTEM_REPORT_SIZE, 0, 4);
    assert_int_equal(totem_decode(bytes, rows_end, &message), TOTEM_WIRE_VALUE);
    totem_put_u32(bytes + TOTEM_HOLD_CANCEL_SIZE, TOTEM_REPORT_ROWS_MAX + 1, TOTEM_ORDER_OURS);
    assert_int_equal(totem_decode(bytes, 1000, &message), TOTEM_WIRE_COUNT);
}
