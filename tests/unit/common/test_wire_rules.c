/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the rules for each TLV: lengths, values, repetition and nesting (docs/spec/qnet-protocol.md sections
 * 4 and 5.2).
 */
#include <stdio.h>

#include "tests/unit/support/unit.h"
#include "common/base/array.h"
#include "tests/unit/support/wire_help.h"
#include "tests/unit/support/wire_text.h"

static struct q_buf bytes;

static int set_up(void **state)
{
    (void)state;
    q_buf_init(&bytes);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    q_buf_fini(&bytes);
    return 0;
}

FIXTURE(set_up, tear_down);

/* Returns whether a TLV may have this size. This is an independent copy of the table in spec section 4. */
static bool expected_length(uint32_t slot, size_t size)
{
    static const uint8_t exact[WIRE_SLOT_COUNT] = {
        [0] = 4,   [2] = 1,
        [3] = 1,   [6] = 2,
        [7] = 4,   [8] = 4,
        [9] = 4,   [11] = 2,
        [12] = 4,  [13] = 12,
        [14] = 8,  [15] = 4,
        [16] = 1,  [18] = 1,
        [19] = 1,  [20] = 1,
        [21] = 5,  [22] = 1,
        [23] = 1,  [24] = 8,
        [26] = 8,  [27] = 8,
        [29] = 45, [30] = 16,
        [31] = 16, [WIRE_SLOT_WEIGHT] = 8,
    };

    if (exact[slot] != 0 || slot == WIRE_SLOT_CAN_WAIT) {
        return size == exact[slot];
    }
    if (slot == WIRE_TLV_SUPPORTED_MESSAGES || slot == WIRE_TLV_SUPPORTED_OPTIONS ||
        slot == WIRE_TLV_SUPPORTED_DECISION_ALGORITHMS) {
        return size % 2 == 0;
    }
    if (slot == WIRE_SLOT_ENDED || slot == WIRE_SLOT_OFF) {
        return size % 8 == 0 && size <= 256;
    }
    if (slot == WIRE_SLOT_WEIGHTS) {
        return size <= 768;
    }
    if (slot == WIRE_SLOT_NODE_NAME) {
        return size <= 255;
    }
    return slot != WIRE_TLV_NODE_INFO && (slot != WIRE_SLOT_REASON || size <= 1024);
}

/* Fills a TLV's value with zeros, except for a first byte of 1, since some enumerations reject 0. */
static void fill_value(uint8_t *value, size_t size)
{
    memset(value, 0, size);
    if (size > 0) {
        value[0] = 1;
    }
}

TEST(tlv_of_invalid_length_is_rejected_in_every_message_type)
{
    uint8_t value[1100];

    for (uint16_t type = 0; type < WIRE_TYPE_COUNT; type++) {
        for (uint32_t slot = 0; slot < WIRE_SLOT_COUNT; slot++) {
            for (size_t size = 0; size <= sizeof(value); size += size < 48 || size > 1015 ? 1 : 39) {
                if (slot == WIRE_TLV_NODE_INFO) {
                    continue;
                }
                fill_value(value, size);
                message_begin(&bytes, type);
                append_tlv(&bytes, wire_slot_tlv(slot), value, size);
                message_end(&bytes);
                assert_int_equal(decode(&bytes), expected_length(slot, size));
            }
        }
    }
}

TEST(cluster_name_of_the_maximum_tlv_length_is_decoded)
{
    static const uint8_t name[UINT16_MAX];

    message_begin(&bytes, WIRE_PREINIT);
    append_tlv(&bytes, WIRE_TLV_CLUSTER_NAME, name, sizeof(name));
    message_end(&bytes);
    assert_true(wire_decode(q_buf_bytes(&bytes), bytes.size, &decoded));
    assert_int_equal(decoded.u.preinit.cluster_name.size, sizeof(name));
    assert_memory_equal(decoded.u.preinit.cluster_name.data, name, sizeof(name));
}

TEST(tlv_value_out_of_range_is_rejected_in_every_message_type)
{
    static const struct {
        uint32_t tlv;
        unsigned min;
        unsigned max;
    } ranges[] = {
        {WIRE_TLV_TLS_SUPPORTED, 0, 2},
        {WIRE_TLV_TLS_CLIENT_CERT_REQUIRED, 0, 255},
        {WIRE_TLV_NODE_STATE, 1, 3},
        {WIRE_TLV_NODE_LIST_TYPE, 0, 3},
        {WIRE_TLV_VOTE, 1, 5},
        {WIRE_TLV_QUORATE, 0, 1},
        {WIRE_TLV_TIE_BREAKER, 1, 3},
        {WIRE_TLV_HEURISTICS, 1, 2},
        {WIRE_TLV_MSG_SEQ_NUMBER, 0, 255},
        {WIRE_TLV_DECISION_ALGORITHM, 0, 255},
        {WIRE_TLV_REPLY_ERROR_CODE, 0, 255},
        {WIRE_TLV_KEEP_ACTIVE_PARTITION, 0, 1},
    };

    for (size_t i = 0; i < ARRAY_COUNT(ranges); i++) {
        for (uint16_t type = 0; type < WIRE_TYPE_COUNT; type++) {
            for (unsigned byte = 0; byte <= UINT8_MAX; byte++) {
                uint8_t value[5] = {(uint8_t)byte, 0, 0, 0, 1};

                message_begin(&bytes, type);
                append_tlv(&bytes, (uint16_t)ranges[i].tlv, value, wire_tlv_rules[ranges[i].tlv].size);
                message_end(&bytes);
                assert_int_equal(decode(&bytes), byte >= ranges[i].min && byte <= ranges[i].max);
            }
        }
    }
}

TEST(unknown_tlvs_are_ignored)
{
    for (unsigned tlv = WIRE_TLV_COUNT; tlv <= UINT16_MAX; tlv++) {
        if (wire_slot((uint16_t)tlv) != WIRE_SLOT_NONE) {
            continue;
        }
        message_begin(&bytes, WIRE_ECHO_REQUEST);
        append_tlv(&bytes, (uint16_t)tlv, "whatever", tlv % 9);
        append_tlv_u32(&bytes, WIRE_TLV_MSG_SEQ_NUMBER, tlv);
        message_end(&bytes);
        assert_true(wire_decode(q_buf_bytes(&bytes), bytes.size, &decoded));
        assert_int_equal(decoded.present, WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER));
        assert_int_equal(decoded.seq, tlv);
    }
}

TEST(unknown_tlv_that_overruns_the_message_is_rejected)
{
    for (uint16_t size = 1; size < 300; size++) {
        message_begin(&bytes, WIRE_ECHO_REQUEST);
        q_buf_append_u16(&bytes, 999);
        q_buf_append_u16(&bytes, size);
        for (uint16_t i = 1; i < size; i++) {
            q_buf_append_u8(&bytes, 0);
        }
        message_end(&bytes);
        assert_false(decode(&bytes));
    }
}

TEST(empty_body_is_rejected)
{
    for (uint16_t type = 0; type < WIRE_TYPE_COUNT; type++) {
        message_begin(&bytes, type);
        assert_false(decode(&bytes));
        assert_int_equal(decoded.type, type);
        assert_int_equal(decoded.present, 0);
    }
}

TEST(trailing_bytes_are_rejected_but_the_sequence_number_is_kept)
{
    for (size_t stray = 1; stray < WIRE_TLV_HEADER_SIZE; stray++) {
        message_begin(&bytes, WIRE_ECHO_REQUEST);
        append_tlv_u32(&bytes, WIRE_TLV_MSG_SEQ_NUMBER, 77);
        for (size_t i = 0; i < stray; i++) {
            q_buf_append_u8(&bytes, 0);
        }
        message_end(&bytes);
        assert_false(decode(&bytes));
        assert_int_equal(decoded.present, WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER));
        assert_int_equal(decoded.seq, 77);
    }
}

TEST(failed_decode_keeps_the_sequence_number_only_if_it_precedes_the_error)
{
    for (uint32_t slot = 1; slot < WIRE_SLOT_COUNT; slot++) {
        static const uint8_t long_value[2001];

        if (wire_tlv_rules[slot].length == WIRE_LENGTH_ANY) {
            continue;
        }
        message_begin(&bytes, WIRE_NODE_LIST);
        append_tlv_u32(&bytes, WIRE_TLV_MSG_SEQ_NUMBER, 5);
        append_tlv(&bytes, wire_slot_tlv(slot), long_value, sizeof(long_value));
        message_end(&bytes);
        assert_false(decode(&bytes));
        assert_int_equal(decoded.type, WIRE_NODE_LIST);
        assert_int_equal(decoded.present, WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER));
        assert_int_equal(decoded.seq, 5);

        message_begin(&bytes, WIRE_NODE_LIST);
        append_tlv(&bytes, wire_slot_tlv(slot), long_value, sizeof(long_value));
        append_tlv_u32(&bytes, WIRE_TLV_MSG_SEQ_NUMBER, 5);
        message_end(&bytes);
        assert_false(decode(&bytes));
        assert_int_equal(decoded.present, 0);
        assert_int_equal(decoded.seq, 0);
    }
}

TEST(last_value_of_a_repeated_tlv_wins)
{
    message_begin(&bytes, WIRE_VOTE_INFO);
    append_tlv_u32(&bytes, WIRE_TLV_MSG_SEQ_NUMBER, 1);
    append_tlv_u8(&bytes, WIRE_TLV_VOTE, WIRE_VOTE_ACK);
    append_tlv_u32(&bytes, WIRE_TLV_MSG_SEQ_NUMBER, 2);
    append_tlv_u8(&bytes, WIRE_TLV_VOTE, WIRE_VOTE_NACK);
    message_end(&bytes);
    assert_true(decode(&bytes));
    assert_int_equal(decoded.seq, 2);
    assert_int_equal(decoded.u.vote.vote, WIRE_VOTE_NACK);
}

TEST(invalid_tlv_is_rejected_even_if_repeated_with_a_valid_value)
{
    message_begin(&bytes, WIRE_VOTE_INFO);
    append_tlv_u8(&bytes, WIRE_TLV_VOTE, 9);
    append_tlv_u8(&bytes, WIRE_TLV_VOTE, WIRE_VOTE_NACK);
    message_end(&bytes);
    assert_false(decode(&bytes));
}

TEST(tlv_that_belongs_to_another_message_type_is_ignored)
{
    for (uint16_t type = 0; type < WIRE_TYPE_COUNT; type++) {
        uint64_t mask = wire_type_mask((enum wire_type)type);

        for (uint32_t slot = 0; slot < WIRE_SLOT_COUNT; slot++) {
            message_begin(&bytes, type);
            append_valid_tlv(&bytes, slot);
            message_end(&bytes);
            assert_true(decode(&bytes));
            assert_int_equal(decoded.present, mask & WIRE_HAS(slot));
        }
    }
}

/* Each message has only an unknown TLV. All its fields must be zero, whatever the struct held before. */
TEST(absent_fields_are_decoded_as_zero)
{
    static struct wire_message zeros;
    char text[WIRE_TEXT_SIZE], expected[WIRE_TEXT_SIZE];

    for (uint16_t type = 0; type < WIRE_TYPE_COUNT; type++) {
        message_begin(&bytes, type);
        append_tlv_u32(&bytes, 999, 0);
        message_end(&bytes);
        assert_true(decode(&bytes));
        assert_int_equal(decoded.present, 0);
        assert_int_equal(decoded.seq, 0);
        /*
         * Compare the messages as text with all fields marked as present, because memcmp() would see padding.
         */
        zeros.type = decoded.type;
        zeros.present = decoded.present = UINT64_MAX;
        wire_text(expected, sizeof(expected), &zeros);
        wire_text(text, sizeof(text), &decoded);
        assert_string_equal(text, expected);
    }
}

TEST(tie_breaker_node_id_is_decoded_only_in_node_id_mode)
{
    for (uint8_t mode = 1; mode <= 3; mode++) {
        uint8_t value[5] = {mode, 0, 0, 0, 9};

        message_begin(&bytes, WIRE_INIT);
        append_tlv(&bytes, WIRE_TLV_TIE_BREAKER, value, sizeof(value));
        message_end(&bytes);
        assert_true(decode(&bytes));
        assert_int_equal(decoded.u.init.tie_breaker.mode, mode);
        assert_int_equal(decoded.u.init.tie_breaker.node_id, mode == WIRE_TIE_BREAKER_NODE_ID ? 9 : 0);
    }
}

/* ---- node infos ---------------------------------------------------------------------------------- */

static bool decode_node_info_hex(const char *hex)
{
    message_begin(&bytes, WIRE_NODE_LIST);
    q_buf_append_u16(&bytes, WIRE_TLV_NODE_INFO);
    q_buf_append_u16(&bytes, (uint16_t)(strlen(hex) / 2));
    append_hex(&bytes, hex);
    message_end(&bytes);
    return decode(&bytes);
}

TEST(node_info_without_a_node_id_is_rejected)
{
    assert_false(decode_node_info_hex(""));
    assert_false(decode_node_info_hex("000900040000"
                                      "0000"));
    assert_false(decode_node_info_hex("0010000101"));
    assert_false(decode_node_info_hex("000f000400000001"));
    assert_true(decode_node_info_hex("0009000400000001"));
    assert_int_equal(decoded.u.node_list.node_count, 1);
    assert_int_equal(decoded.u.node_list.nodes[0].node_id, 1);
    assert_int_equal(decoded.u.node_list.nodes[0].data_center_id, 0);
    assert_int_equal(decoded.u.node_list.nodes[0].state, WIRE_NODE_STATE_NOT_SET);
}

TEST(tlvs_nested_in_a_node_info_are_validated_like_top_level_tlvs)
{
    assert_true(decode_node_info_hex("03e8000212340009000400000001")); /* unknown TLV inside */
    assert_true(decode_node_info_hex("00090004000000010009000400000002"));
    assert_int_equal(decoded.u.node_list.nodes[0].node_id, 2); /* the last node ID wins */
    assert_false(decode_node_info_hex("00090004000000010009000400000000"));
    assert_true(decode_node_info_hex("00090004000000000009000400000002"));
    assert_false(decode_node_info_hex("000900040000000100")); /* stray bytes */
    assert_false(decode_node_info_hex("00090004000000010000"));
    assert_false(decode_node_info_hex("0009000400000001000000"));
    assert_false(decode_node_info_hex("0009000400000001000f0005000000")); /* overrun */
    assert_false(decode_node_info_hex("000900030000010009000400000001")); /* wrong length */
    assert_false(decode_node_info_hex("00090004000000010010000100"));     /* state 0 */
    assert_false(decode_node_info_hex("00090004000000010010000104"));     /* state 4 */
    assert_true(decode_node_info_hex("00090004000000010010000103"));
    assert_int_equal(decoded.u.node_list.nodes[0].state, WIRE_NODE_STATE_LEAVING);
}

TEST(nested_tlv_that_overruns_its_node_info_is_rejected)
{
    message_begin(&bytes, WIRE_NODE_LIST);
    append_hex(&bytes, "00110004"
                       "00090004"); /* the node id's value would lie outside */
    append_hex(&bytes, "00000001"
                       "00000000");
    message_end(&bytes);
    assert_false(decode(&bytes));
}

TEST(nested_tlvs_do_not_set_top_level_fields)
{
    assert_true(decode_node_info_hex("00090004000000010000000400000063"));
    assert_int_equal(decoded.present, WIRE_HAS(WIRE_TLV_NODE_INFO)); /* no sequence number, no node id */
    assert_int_equal(decoded.seq, 0);
}

/*
 * As in upstream's arbiter, a TLV that does not belong in a node info is not validated, as long as it fits.
 */
TEST(unrelated_tlvs_in_a_node_info_are_ignored)
{
    char hex[64];

    for (uint32_t slot = 0; slot < WIRE_SLOT_COUNT; slot++) {
        bool known =
            slot == WIRE_TLV_NODE_ID || slot == WIRE_TLV_DATA_CENTER_ID || slot == WIRE_TLV_NODE_STATE;

        snprintf(hex, sizeof(hex),
                 "0009000400000001"
                 "%04x0003ffffff",
                 (unsigned)wire_slot_tlv(slot));
        assert_int_equal(decode_node_info_hex(hex), !known);
    }
    assert_true(decode_node_info_hex("0009000400000001"
                                     "00110008"
                                     "0009000400000002"));
    assert_int_equal(decoded.u.node_list.node_count, 1);
    assert_int_equal(decoded.u.node_list.nodes[0].node_id, 1);
}

TEST(invalid_node_info_is_rejected_in_every_message_type)
{
    static const uint8_t no_node[] = {0, WIRE_TLV_NODE_STATE, 0, 1, 1};

    for (uint16_t type = 0; type < WIRE_TYPE_COUNT; type++) {
        message_begin(&bytes, type);
        append_tlv(&bytes, WIRE_TLV_NODE_INFO, no_node, sizeof(no_node));
        message_end(&bytes);
        assert_false(decode(&bytes));
    }
}

TEST(node_infos_accumulate_in_order_up_to_the_limit)
{
    for (uint32_t count = WIRE_NODES_MAX - 1; count <= WIRE_NODES_MAX + 1; count++) {
        message_begin(&bytes, WIRE_NODE_LIST);
        for (uint32_t i = 0; i < count; i++) {
            q_buf_append_u16(&bytes, WIRE_TLV_NODE_INFO);
            q_buf_append_u16(&bytes, 8);
            append_tlv_u32(&bytes, WIRE_TLV_NODE_ID, i / 2 + 1); /* every id twice: duplicates are kept */
        }
        message_end(&bytes);
        assert_int_equal(decode(&bytes), count <= WIRE_NODES_MAX);
        if (count == WIRE_NODES_MAX) {
            assert_true(bytes.size <= WIRE_SIZE_DEFAULT);
            assert_true(bytes.size + 12 > WIRE_SIZE_DEFAULT);
            assert_int_equal(decoded.u.node_list.node_count, count);
            for (uint32_t i = 0; i < count; i++) {
                assert_int_equal(decoded.u.node_list.nodes[i].node_id, i / 2 + 1);
            }
        }
    }
}

/* ---- our extensions ------------------------------------------------------------------------------ */

TEST(lease_survives_encoding_and_decoding)
{
    struct q_buf encoded;
    static struct wire_message message;

    q_buf_init(&encoded);
    message = (struct wire_message){.type = WIRE_INIT, .present = WIRE_HAS_LEASE};
    message.u.init.lease = (struct wire_lease){8000, 0xfedcba98};
    wire_encode(&encoded, &message);
    append_hex(&bytes, "00030000000c5101000800001f40fedcba98");
    assert_int_equal(encoded.size, bytes.size);
    assert_memory_equal(q_buf_bytes(&encoded), q_buf_bytes(&bytes), bytes.size);
    assert_true(decode(&encoded));
    assert_int_equal(decoded.present, WIRE_HAS_LEASE);
    assert_int_equal(decoded.u.init.lease.lease_ms, 8000);
    assert_int_equal(decoded.u.init.lease.hold_ms, 0xfedcba98);
    q_buf_fini(&encoded);
}

TEST(instance_id_survives_encoding_and_decoding)
{
    struct q_buf encoded;
    static struct wire_message message;

    q_buf_init(&encoded);
    message = (struct wire_message){.type = WIRE_INIT, .present = WIRE_HAS_INSTANCE};
    message.u.init.instance = UINT64_C(0x0123456789abcdef);
    wire_encode(&encoded, &message);
    append_hex(&bytes, "00030000000c510300080123456789abcdef");
    assert_int_equal(encoded.size, bytes.size);
    assert_memory_equal(q_buf_bytes(&encoded), q_buf_bytes(&bytes), bytes.size);
    assert_true(decode(&encoded));
    assert_int_equal(decoded.present, WIRE_HAS_INSTANCE);
    assert_true(decoded.u.init.instance == UINT64_C(0x0123456789abcdef));
    q_buf_fini(&encoded);
}

TEST(node_name_survives_encoding_and_decoding)
{
    static struct wire_message message = {.type = WIRE_INIT, .present = WIRE_HAS_NODE_NAME};

    message.u.init.node_name = (struct wire_bytes){(const uint8_t *)"n1", 2};
    wire_encode(&bytes, &message);
    assert_int_equal(bytes.size, 12);
    assert_memory_equal(q_buf_bytes(&bytes), "\0\3\0\0\0\6\x51\x09\0\2n1", 12);
    assert_true(wire_decode(q_buf_bytes(&bytes), bytes.size, &decoded));
    assert_true(decoded.present == WIRE_HAS_NODE_NAME);
    assert_int_equal(decoded.u.init.node_name.size, 2);
    assert_memory_equal(decoded.u.init.node_name.data, "n1", 2);
}

/* Encodes an ACK with a reason and returns the size of the reason that arrives. */
static size_t reason_size_after(const char *text, size_t size)
{
    static struct wire_message message;
    size_t result;

    message =
        (struct wire_message){.type = WIRE_VOTE_INFO, .present = WIRE_HAS_REASON | WIRE_HAS(WIRE_TLV_VOTE)};
    message.u.vote.vote = WIRE_VOTE_ACK;
    message.u.vote.reason = (struct wire_bytes){(const uint8_t *)text, size};
    q_buf_reset(&bytes);
    wire_encode(&bytes, &message);
    assert_true(wire_decode(q_buf_bytes(&bytes), bytes.size, &decoded));
    assert_true((decoded.present & WIRE_HAS_REASON) != 0);
    result = decoded.u.vote.reason.size;
    assert_true(result <= size);
    assert_memory_equal(decoded.u.vote.reason.data, text, result);
    return result;
}

TEST(long_reason_is_truncated_at_a_utf8_character_boundary)
{
    char text[WIRE_REASON_SIZE_MAX + 8];

    memset(text, 'x', sizeof(text));
    assert_int_equal(reason_size_after(text, 12), 12);
    assert_int_equal(reason_size_after(text, WIRE_REASON_SIZE_MAX), WIRE_REASON_SIZE_MAX);
    assert_int_equal(reason_size_after(text, WIRE_REASON_SIZE_MAX + 1), WIRE_REASON_SIZE_MAX);
    memcpy(text + WIRE_REASON_SIZE_MAX - 2, "\xe2\x82\xac", 3); /* a euro sign across the limit */
    assert_int_equal(reason_size_after(text, sizeof(text)), WIRE_REASON_SIZE_MAX - 2);
    memset(text, 0x80, sizeof(text)); /* no character begins anywhere */
    assert_int_equal(reason_size_after(text, sizeof(text)), 0);
}
