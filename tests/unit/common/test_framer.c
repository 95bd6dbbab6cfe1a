/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests how the framer divides a stream into messages (docs/spec/qnet-protocol.md section 5.1), and how much
 * memory it uses.
 */
#include "common/wire/framer.h"
#include "tests/unit/support/unit.h"
#include "tests/unit/support/wire_help.h"
#include "tests/unit/support/wire_vectors.h"

static struct wire_framer framer;
static struct q_buf stream; /* what the peer sends */

static int set_up(void **state)
{
    (void)state;
    wire_framer_init(&framer, WIRE_SIZE_DEFAULT);
    q_buf_init(&stream);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    wire_framer_fini(&framer);
    q_buf_fini(&stream);
    return 0;
}

FIXTURE(set_up, tear_down);

/* Moves up to `size` bytes of the stream into the framer; returns how many. */
static size_t feed(size_t size)
{
    size_t fed = 0;

    while (fed < size && stream.size > 0) {
        size_t wanted = size - fed < stream.size ? size - fed : stream.size;
        size_t room;
        uint8_t *memory = wire_framer_room(&framer, wanted, &room);

        assert_non_null(memory);
        assert_true(room > 0 && room <= wanted);
        memcpy(memory, q_buf_bytes(&stream), room);
        wire_framer_fed(&framer, room);
        q_buf_consume(&stream, room);
        fed += room;
    }
    return fed;
}

static void append_message(uint16_t type, size_t body_size)
{
    q_buf_append_u16(&stream, type);
    q_buf_append_u32(&stream, (uint32_t)body_size);
    for (size_t i = 0; i < body_size; i++) {
        q_buf_append_u8(&stream, (uint8_t)i);
    }
}

static void expect_message(uint16_t type, size_t size)
{
    struct wire_frame_message out;

    assert_int_equal(wire_framer_next(&framer, &out), WIRE_FRAME_MESSAGE);
    assert_int_equal(out.size, size);
    assert_int_equal(out.bytes[0] << 8 | out.bytes[1], type);
}

static void expect_skipped(enum wire_error error)
{
    struct wire_frame_message out;

    assert_int_equal(wire_framer_next(&framer, &out), WIRE_FRAME_SKIPPED);
    assert_int_equal(out.skip_error, error);
}

static void expect_more(void)
{
    struct wire_frame_message out;

    assert_int_equal(wire_framer_next(&framer, &out), WIRE_FRAME_MORE);
}

static void append_all_vectors(void)
{
    for (size_t i = 0; i < WIRE_VECTOR_COUNT; i++) {
        append_hex(&stream, wire_vectors[i].hex);
    }
}

/* Feeds all captured messages in pieces of `chunk` bytes and takes them out again. */
static void check_vectors_in_chunks(size_t chunk)
{
    struct wire_frame_message out;
    struct q_buf expected;
    size_t next = 0;

    q_buf_init(&expected);
    append_all_vectors();
    while (stream.size > 0) {
        feed(chunk);
        while (wire_framer_next(&framer, &out) == WIRE_FRAME_MESSAGE) {
            assert_true(next < WIRE_VECTOR_COUNT);
            q_buf_reset(&expected);
            append_hex(&expected, wire_vectors[next++].hex);
            assert_int_equal(out.size, expected.size);
            assert_memory_equal(out.bytes, q_buf_bytes(&expected), out.size);
        }
    }
    assert_int_equal(next, WIRE_VECTOR_COUNT);
    assert_int_equal(wire_framer_buffered(&framer), 0);
    q_buf_fini(&expected);
}

TEST(stream_yields_the_same_messages_for_any_chunk_size)
{
    for (size_t chunk = 1; chunk < 200; chunk++) {
        check_vectors_in_chunks(chunk);
    }
    check_vectors_in_chunks(SIZE_MAX);
}

TEST(wanted_size_never_reaches_beyond_the_current_message)
{
    append_all_vectors();
    for (size_t i = 0; i < WIRE_VECTOR_COUNT; i++) {
        size_t size = strlen(wire_vectors[i].hex) / 2;
        char type[5] = "";
        size_t fed = 0;

        while (fed < size) {
            size_t wanted;

            expect_more();
            wanted = wire_framer_wanted(&framer);
            assert_int_equal(wanted, fed < WIRE_HEADER_SIZE ? WIRE_HEADER_SIZE - fed : size - fed);
            fed += feed(fed % 2 == 0 ? wanted : 1); /* whole or in part */
        }
        memcpy(type, wire_vectors[i].hex, 4);
        expect_message((uint16_t)strtoul(type, NULL, 16), size);
        assert_int_equal(wire_framer_buffered(&framer), 0);
    }
}

TEST(bytes_after_a_message_are_reported_as_buffered)
{
    append_message(WIRE_STARTTLS, 8);
    append_hex(&stream, "160301");
    feed(SIZE_MAX);
    expect_message(WIRE_STARTTLS, 14);
    assert_int_equal(wire_framer_buffered(&framer), 3);
}

TEST(message_at_the_size_limit_is_accepted_and_a_larger_one_skipped)
{
    append_message(WIRE_ECHO_REQUEST, 32762);
    append_message(WIRE_ECHO_REQUEST, 32763);
    append_message(WIRE_PREINIT, 8);
    feed(SIZE_MAX);
    expect_message(WIRE_ECHO_REQUEST, 32768);
    expect_skipped(WIRE_ERROR_MESSAGE_TOO_LONG);
    expect_message(WIRE_PREINIT, 14);
    expect_more();
}

TEST(lowered_size_limit_applies_to_the_next_message)
{
    append_message(WIRE_ECHO_REQUEST, 100);
    append_message(WIRE_ECHO_REQUEST, 100);
    feed(106);
    expect_message(WIRE_ECHO_REQUEST, 106);
    wire_framer_set_size_max(&framer, 105);
    feed(106);
    expect_skipped(WIRE_ERROR_MESSAGE_TOO_LONG);
    expect_more();
}

TEST(unknown_types_are_skipped_whatever_their_length)
{
    append_message(18, 0);
    append_message(99, 3);
    append_message(UINT16_MAX, 40000); /* too long as well, but the type is looked at first */
    append_message(WIRE_PREINIT, 8);
    for (size_t chunk = 1; chunk < 7; chunk++) {
        feed(chunk);
    }
    expect_skipped(WIRE_ERROR_UNSUPPORTED_MESSAGE);
    feed(SIZE_MAX);
    expect_skipped(WIRE_ERROR_UNSUPPORTED_MESSAGE);
    expect_skipped(WIRE_ERROR_UNSUPPORTED_MESSAGE);
    expect_message(WIRE_PREINIT, 14);
}

TEST(empty_message_of_unknown_type_is_reported_once_its_header_is_complete)
{
    append_message(99, 0);
    feed(5);
    expect_more();
    feed(1);
    expect_skipped(WIRE_ERROR_UNSUPPORTED_MESSAGE);
    expect_more();
    assert_int_equal(wire_framer_wanted(&framer), WIRE_HEADER_SIZE);
}

TEST(empty_message_of_a_known_type_is_delivered)
{
    append_message(WIRE_STARTTLS, 0);
    feed(SIZE_MAX);
    expect_message(WIRE_STARTTLS, 6); /* rejecting an empty body is the decoder's job */
}

/* Discards 4 GiB, and finds the message after them. */
TEST(four_gigabyte_message_is_skipped_without_being_buffered)
{
    uint64_t left = UINT32_MAX;
    static const uint8_t header[] = {0, WIRE_PREINIT, 0xff, 0xff, 0xff, 0xff};

    q_buf_append(&stream, header, sizeof(header));
    feed(SIZE_MAX);
    expect_more();
    while (left > 0) {
        size_t wanted = wire_framer_wanted(&framer);
        size_t room;
        uint8_t *memory;

        assert_int_equal(wanted, left);
        memory = wire_framer_room(&framer, wanted, &room);
        assert_non_null(memory);
        assert_true(framer.buf.capacity <= 16384);
        wire_framer_fed(&framer, room);
        left -= room;
        if (left > 0) {
            expect_more();
            assert_int_equal(framer.buf.capacity, 0);
        }
    }
    expect_skipped(WIRE_ERROR_MESSAGE_TOO_LONG);
    append_message(WIRE_PREINIT, 8);
    feed(SIZE_MAX);
    expect_message(WIRE_PREINIT, 14);
}

TEST(memory_grows_with_received_bytes_not_with_the_announced_length)
{
    size_t room;

    append_message(WIRE_ECHO_REQUEST, 32762);
    feed(WIRE_HEADER_SIZE);
    expect_more();
    while (stream.size > 0) {
        assert_non_null(wire_framer_room(&framer, wire_framer_wanted(&framer), &room));
        assert_true(framer.buf.capacity <= 4 * framer.buf.size + 2048);
        feed(1 + framer.buf.size / 3);
    }
    expect_message(WIRE_ECHO_REQUEST, 32768);
}

TEST(idle_framer_frees_its_buffer)
{
    size_t room;

    append_message(WIRE_ECHO_REQUEST, 8);
    feed(SIZE_MAX);
    expect_message(WIRE_ECHO_REQUEST, 14);
    expect_more();
    assert_int_equal(framer.buf.capacity, 0);
    /* The buffer is also freed after a read that has returned nothing. */
    assert_non_null(wire_framer_room(&framer, WIRE_HEADER_SIZE, &room));
    wire_framer_fed(&framer, 0);
    assert_int_equal(framer.buf.capacity, 0);
}

TEST(allocation_failure_is_reported)
{
    struct wire_frame_message out;
    size_t room;

    framer.buf.failed = true;
    assert_null(wire_framer_room(&framer, 1, &room));
    assert_int_equal(wire_framer_next(&framer, &out), WIRE_FRAME_NO_MEMORY);
}
