/* SPDX-License-Identifier: BSD-3-Clause */
/* Datagrams that libknet has put together from fragments that do not belong together. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <string.h>
#include <cmocka.h>

#include "core/totem/checksum.h"
#include "tests/unit/ring_settings.h"
#include "tests/unit/totem_driver.h"

/* A message of node 1 on an encrypted ring, changed into the next message of node 2. Returns its size. */
static size_t make_message(uint8_t *bytes)
{
    struct totem_settings settings = ring_settings(1000);

    settings.checksums = true;
    be_the_captured_node();
    join_node_2();
    synced();
    assert_int_equal(step((struct totem_event){.type = TOTEM_EV_SETTINGS, .u.settings = &settings}), Q_OK);
    receive_token(9, 0, 0, 0);
    send_text("one");
    receive_token(11, 0, 0, 0);
    decode_sent(0, TOTEM_MCAST);
    message.header.node_id = message.u.mcast.system_from = 2;
    message.u.mcast.seq++;
    totem_encode(bytes, &message);
    return totem_encoded_size(&message);
}

static void a_changed_message_is_not_delivered(void **state)
{
    uint8_t bytes[256];
    size_t size = make_message(bytes);

    (void)state;
    bytes[size - 1] ^= 1;
    receive_bytes(bytes, size);
    assert_string_equal(happened, "");
    assert_non_null(strstr(warnings, "its checksum is wrong"));
    bytes[size - 1] ^= 1;
    receive_bytes(bytes, size);
    assert_string_equal(happened, "2 says one; ");
}

/* A node that kept it would send it again, and each such hop could make it longer. */
static void a_lengthened_message_is_not_kept(void **state)
{
    uint8_t bytes[256] = {0};
    size_t size = make_message(bytes);

    (void)state;
    receive_bytes(bytes, size + 100);
    receive_bytes(bytes, size);
    assert_string_equal(happened, "2 says one; ");
}

/* Otherwise 2^32 attempts would find two payloads with the same checksum. */
static void the_checksum_depends_on_the_salt(void **state)
{
    struct totem_mcast one = {.payload = (const uint8_t *)"one", .payload_size = 3}, other = one;

    (void)state;
    checksum_set(&one, 1);
    checksum_set(&other, 2);
    assert_false(checksum_is_wrong(&one) || checksum_is_wrong(&other));
    other.guarantee = one.guarantee;
    assert_true(checksum_is_wrong(&other));
}

static void the_salt_is_the_random_number_of_the_event(void **state)
{
    uint8_t bytes[256];

    (void)state;
    next_random = 12345;
    make_message(bytes);
    assert_int_equal(message.u.mcast.guarantee & INT32_MAX, 12345);
}

/* Every changed byte and every other length is refused. A packaged daemon's next hop is accepted. */
static void check_trailer(enum totem_type type, size_t token_seq_at)
{
    struct sent copy = sent[sent_count - 1];

    decode_sent(sent_count - 1, type);
    for (size_t size = 0; size < copy.size + 20; size++)
        assert_int_equal(totem_decode(copy.bytes, size, &message) == TOTEM_WIRE_OK, size == copy.size);
    for (size_t at = TOTEM_HEADER_SIZE + 8; at < copy.size; at++) {
        copy.bytes[at] ^= 1;
        assert_int_not_equal(totem_decode(copy.bytes, copy.size, &message), TOTEM_WIRE_OK);
        copy.bytes[at] ^= 1;
    }
    if (type == TOTEM_JOIN)
        return;
    totem_put_u32(copy.bytes + token_seq_at, totem_get_u32(copy.bytes + token_seq_at, TOTEM_ORDER_OURS) + 1,
                  TOTEM_ORDER_OURS);
    assert_int_equal(totem_decode(copy.bytes, copy.size - CHECKSUM_TRAILER_SIZE, &message), TOTEM_WIRE_OK);
}

static void joins_and_tokens_cannot_be_spliced(void **state)
{
    struct totem_settings settings = ring_settings(1000);

    (void)state;
    settings.checksums = true;
    be_the_captured_node();
    assert_int_equal(step((struct totem_event){.type = TOTEM_EV_SETTINGS, .u.settings = &settings}), Q_OK);
    receive("70c00303000200000000000000020000000100000000000000010000000000000002000000");
    check_trailer(TOTEM_JOIN, 0);
    settings.checksums = false; /* a reload without encryption: the key stays in use for now */
    assert_int_equal(step((struct totem_event){.type = TOTEM_EV_SETTINGS, .u.settings = &settings}), Q_OK);
    receive(node2_join);
    check_trailer(TOTEM_COMMIT, TOTEM_HEADER_SIZE);
    receive(node2_commit);
    receive(node2_commit_again);
    check_trailer(TOTEM_TOKEN, TOTEM_HEADER_SIZE + 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_changed_message_is_not_delivered, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_lengthened_message_is_not_kept, set_up, tear_down),
        cmocka_unit_test_setup_teardown(joins_and_tokens_cannot_be_spliced, set_up, tear_down),
        cmocka_unit_test(the_checksum_depends_on_the_salt),
        cmocka_unit_test_setup_teardown(the_salt_is_the_random_number_of_the_event, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
