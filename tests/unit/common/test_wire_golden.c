/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/unit/support/unit.h"
#include "tests/unit/support/wire_help.h"
#include "tests/unit/support/wire_text.h"
#include "tests/unit/support/wire_vectors.h"

static struct q_buf bytes;
static struct q_buf encoded;

static int set_up(void **state)
{
    (void)state;
    q_buf_init(&bytes);
    q_buf_init(&encoded);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    q_buf_fini(&bytes);
    q_buf_fini(&encoded);
    return 0;
}

FIXTURE(set_up, tear_down);

static void load(const struct wire_vector *vector)
{
    q_buf_reset(&bytes);
    append_hex(&bytes, vector->hex);
}

TEST(captured_messages_decode_to_the_expected_fields)
{
    char text[WIRE_TEXT_SIZE];

    for (size_t i = 0; i < WIRE_VECTOR_COUNT; i++) {
        load(&wire_vectors[i]);
        assert_true(wire_decode(q_buf_bytes(&bytes), bytes.size, &decoded));
        assert_int_equal(wire_text(text, sizeof(text), &decoded), strlen(wire_vectors[i].text));
        assert_string_equal(text, wire_vectors[i].text);
    }
}

TEST(captured_messages_encode_to_the_same_bytes)
{
    for (size_t i = 0; i < WIRE_VECTOR_COUNT; i++) {
        if (wire_vectors[i].has_unknown_tlvs) {
            continue;
        }
        load(&wire_vectors[i]);
        assert_true(wire_decode(q_buf_bytes(&bytes), bytes.size, &decoded));
        q_buf_reset(&encoded);
        wire_encode(&encoded, &decoded);
        assert_int_equal(encoded.size, bytes.size);
        assert_memory_equal(q_buf_bytes(&encoded), q_buf_bytes(&bytes), bytes.size);
    }
}

TEST(captured_messages_contain_the_required_tlvs)
{
    for (size_t i = 0; i < WIRE_VECTOR_COUNT; i++) {
        load(&wire_vectors[i]);
        assert_true(wire_decode(q_buf_bytes(&bytes), bytes.size, &decoded));
        /*
         * One captured INIT_REPLY lacks the required lists of supported messages and options, because the
         * INIT that it answers had no such lists.
         */
        assert_int_equal(wire_has_required(&decoded),
                         strncmp(wire_vectors[i].text, "INIT_REPLY error=0 seq", 22) != 0);
    }
}

/* Each truncated message gets a header with the correct new length. */
TEST(truncated_body_decodes_only_if_cut_at_a_tlv_boundary)
{
    for (size_t i = 0; i < WIRE_VECTOR_COUNT; i++) {
        size_t boundary = WIRE_HEADER_SIZE;

        load(&wire_vectors[i]);
        for (size_t size = WIRE_HEADER_SIZE; size < bytes.size; size++) {
            struct q_buf cut;
            bool at_boundary = size == boundary;

            q_buf_init(&cut);
            q_buf_append(&cut, q_buf_bytes(&bytes), size);
            message_end(&cut);
            if (at_boundary) {
                const uint8_t *tlv = q_buf_bytes(&bytes) + boundary;
                boundary += WIRE_TLV_HEADER_SIZE + (size_t)(tlv[2] << 8 | tlv[3]);
            }
            assert_int_equal(decode(&cut), at_boundary && size > WIRE_HEADER_SIZE);
            q_buf_fini(&cut);
        }
    }
}

/* The framer never passes on a message that is shorter than its header says, but the decoder must cope. */
TEST(decoding_fails_if_the_size_differs_from_the_header)
{
    for (size_t i = 0; i < WIRE_VECTOR_COUNT; i++) {
        load(&wire_vectors[i]);
        for (size_t size = 0; size < bytes.size; size++) {
            uint8_t *copy = malloc(size + 1);

            memcpy(copy, q_buf_bytes(&bytes), size);
            assert_false(wire_decode(copy, size, &decoded));
            free(copy);
        }
        q_buf_append_u8(&bytes, 0);
        assert_false(decode(&bytes));
    }
}

TEST(null_array_is_encoded_as_all_supported_values)
{
    static const struct wire_bytes all = {NULL, 1};

    load(&wire_vectors[4]);
    memset(&decoded, 0, sizeof(decoded));
    decoded.type = WIRE_INIT_REPLY;
    decoded.present = UINT32_MAX & ~(WIRE_HAS_LEASE | WIRE_HAS_INSTANCE | WIRE_HAS_GROUP);
    decoded.seq = 2;
    decoded.u.init_reply = (struct wire_init_reply){
        .maximum_request_size = WIRE_SIZE_DEFAULT,
        .maximum_reply_size = WIRE_SIZE_DEFAULT,
        .supported_messages = all,
        .supported_options = all,
        .supported_algorithms = all,
    };
    wire_encode(&encoded, &decoded);
    assert_int_equal(encoded.size, bytes.size);
    assert_memory_equal(q_buf_bytes(&encoded), q_buf_bytes(&bytes), bytes.size);
}

TEST(empty_array_stays_empty_in_a_round_trip)
{
    decoded = (struct wire_message){.type = WIRE_INIT, .present = WIRE_HAS(WIRE_TLV_SUPPORTED_MESSAGES)};
    wire_encode(&encoded, &decoded);
    append_hex(&bytes, "00030000000400040000");
    assert_int_equal(encoded.size, bytes.size);
    assert_memory_equal(q_buf_bytes(&encoded), q_buf_bytes(&bytes), bytes.size);
    assert_true(wire_decode(q_buf_bytes(&bytes), bytes.size, &decoded));
    assert_int_equal(decoded.u.init.supported_messages.size, 0);
}

TEST(encoding_appends_to_existing_buffer_content)
{
    static const uint8_t expected[] = {0xee, 0, WIRE_STARTTLS, 0, 0, 0, 8, 0, 0, 0, 4, 0, 0, 0, 9};

    q_buf_append_u8(&encoded, 0xee);
    decoded =
        (struct wire_message){.type = WIRE_STARTTLS, .present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER), .seq = 9};
    wire_encode(&encoded, &decoded);
    assert_int_equal(encoded.size, sizeof(expected));
    assert_memory_equal(q_buf_bytes(&encoded), expected, sizeof(expected));
}

TEST(encoding_into_a_failed_buffer_writes_nothing)
{
    decoded = (struct wire_message){.type = WIRE_STARTTLS, .present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER)};
    encoded.failed = true;
    wire_encode(&encoded, &decoded);
    assert_true(encoded.failed);
    assert_int_equal(encoded.size, 0);
}
