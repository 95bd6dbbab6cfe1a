/* SPDX-License-Identifier: BSD-3-Clause */
#include <string.h>

#include "common/base/array.h"
#include "common/base/buf.h"
#include "tests/unit/support/unit.h"

TEST(empty_buffer_allocates_no_memory)
{
    struct q_buf buf;

    q_buf_init(&buf);
    assert_null(buf.data);
    assert_non_null(q_buf_bytes(&buf)); /* callers may do pointer arithmetic on it */
    assert_int_equal(buf.size, 0);
    q_buf_append(&buf, NULL, 0);
    q_buf_consume(&buf, 0);
    assert_null(buf.data);
    q_buf_fini(&buf);
}

TEST(numbers_are_appended_in_big_endian_order)
{
    static const uint8_t expected[] = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15};
    struct q_buf buf;

    q_buf_init(&buf);
    q_buf_append_u8(&buf, 0x01);
    q_buf_append_u16(&buf, 0x0203);
    q_buf_append_u32(&buf, 0x04050607);
    q_buf_append_u64(&buf, UINT64_C(0x08090a0b0c0d0e0f));
    assert_int_equal(buf.size, sizeof(expected));
    assert_memory_equal(q_buf_bytes(&buf), expected, sizeof(expected));
    q_buf_fini(&buf);
}

TEST(put_offsets_are_relative_to_the_first_unconsumed_byte)
{
    static const uint8_t expected[] = {0, 0xab, 0xcd, 0x11, 0x22, 0x33, 0x44};
    struct q_buf buf;

    q_buf_init(&buf);
    q_buf_append_u64(&buf, 0);
    q_buf_consume(&buf, 1);
    q_buf_put_u16(&buf, 1, 0xabcd);
    q_buf_put_u32(&buf, 3, 0x11223344);
    assert_memory_equal(q_buf_bytes(&buf), expected, sizeof(expected));
    q_buf_fini(&buf);
}

/* The bytes come from a counter, so a second counter can check their order as they are consumed. */
TEST(random_appends_and_consumes_keep_fifo_order)
{
    struct q_buf buf;
    uint8_t in = 0;
    uint8_t out = 0;
    uint32_t random = 1;

    q_buf_init(&buf);
    for (unsigned round = 0; round < 20000; round++) {
        size_t amount;

        random = random * 1103515245 + 12345;
        amount = (random >> 16) % 97;
        if (random >> 31 != 0) {
            for (size_t i = 0; i < amount; i++) {
                q_buf_append_u8(&buf, in++);
            }
        } else {
            amount = amount < buf.size ? amount : buf.size;
            for (size_t i = 0; i < amount; i++) {
                assert_int_equal(q_buf_bytes(&buf)[i], out++);
            }
            q_buf_consume(&buf, amount);
        }
        assert_int_equal((uint8_t)(in - out), (uint8_t)buf.size);
        assert_true(buf.start + buf.size <= buf.capacity);
    }
    assert_false(buf.failed);
    q_buf_fini(&buf);
}

TEST(buffer_that_is_consumed_steadily_does_not_grow)
{
    struct q_buf buf;

    q_buf_init(&buf);
    for (unsigned i = 0; i < 10000; i++) {
        q_buf_append(&buf, "0123456789", 10);
        if (i > 2) {
            q_buf_consume(&buf, 10);
        }
    }
    assert_true(buf.capacity <= 128);
    q_buf_fini(&buf);
}

TEST(reserved_bytes_count_only_after_commit)
{
    struct q_buf buf;
    uint8_t *room;

    q_buf_init(&buf);
    room = q_buf_reserve(&buf, 1000);
    assert_non_null(room);
    assert_int_equal(buf.size, 0);
    memset(room, 'x', 1000);
    q_buf_commit(&buf, 3);
    assert_int_equal(buf.size, 3);
    q_buf_append(&buf, "y", 1);
    assert_memory_equal(q_buf_bytes(&buf), "xxxy", 4);
    q_buf_fini(&buf);
}

TEST(failed_buffer_keeps_its_content_and_ignores_appends_until_reset)
{
    struct q_buf buf;

    q_buf_init(&buf);
    q_buf_append(&buf, "kept", 4);
    assert_null(q_buf_reserve(&buf, SIZE_MAX));
    assert_true(buf.failed);
    q_buf_append(&buf, "lost", 4);
    q_buf_append_u32(&buf, 1);
    assert_null(q_buf_reserve(&buf, 1));
    assert_int_equal(buf.size, 4);
    assert_memory_equal(q_buf_bytes(&buf), "kept", 4);
    q_buf_reset(&buf);
    assert_false(buf.failed);
    assert_int_equal(buf.size, 0);
    assert_non_null(buf.data);
    q_buf_append(&buf, "new", 3);
    assert_memory_equal(q_buf_bytes(&buf), "new", 3);
    q_buf_fini(&buf);
}

TEST(reserving_a_huge_size_fails)
{
    static const size_t sizes[] = {SIZE_MAX, SIZE_MAX - 1, SIZE_MAX - 63, SIZE_MAX / 2 + 2, SIZE_MAX / 2};

    for (size_t i = 0; i < ARRAY_COUNT(sizes); i++) {
        struct q_buf buf;

        q_buf_init(&buf);
        q_buf_append_u8(&buf, 1);
        assert_null(q_buf_reserve(&buf, sizes[i]));
        assert_true(buf.failed);
        q_buf_fini(&buf);
    }
}

TEST(buffer_is_empty_and_reusable_after_fini)
{
    struct q_buf buf;

    q_buf_init(&buf);
    q_buf_append(&buf, "bytes", 5);
    q_buf_fini(&buf);
    assert_null(buf.data);
    assert_int_equal(buf.capacity, 0);
    assert_int_equal(buf.size, 0);
    q_buf_append(&buf, "again", 5);
    assert_memory_equal(q_buf_bytes(&buf), "again", 5);
    q_buf_fini(&buf);
}
