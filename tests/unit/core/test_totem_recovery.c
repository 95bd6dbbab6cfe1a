/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the ring's recovery after many messages have piled up behind a missing message. */
#include <string.h>

#include "tests/unit/core/support/totem_driver.h"
#include "tests/unit/support/unit.h"

FIXTURE(set_up, tear_down);

#define OLD_COUNT 12000 /* twice this number exceeds the message store */

static uint32_t resent_by_2; /* the last old message that node 2 has resent */

static void receive_message_from_2(void)
{
    uint8_t bytes[1024];

    message.header.node_id = 2;
    totem_encode(bytes, &message);
    receive_bytes(bytes, totem_encoded_size(&message));
}

/*
 * Starts a recovery in which node 1 lacks the first message of ring 1.9, and node 2 has all messages. Returns
 * at the first token of ring 1.13.
 */
static void begin_recovery(void)
{
    be_the_captured_node();
    join_node_2();
    synced();
    for (uint32_t seq = 2; seq <= OLD_COUNT; seq++)
        receive_text(seq, "later");
    message.header = (struct totem_header){TOTEM_ORDER_OURS, TOTEM_JOIN, TOTEM_NOT_MCAST, 2, 0};
    message.u.join = (struct totem_join){.system_from = 2, .ring_seq = 9, .proc_count = 2, .proc = {1, 2}};
    receive_message_from_2();
    decode_sent(sent_count - 1, TOTEM_COMMIT);
    message.u.commit.entries[message.u.commit.filled_count++] =
        (struct totem_commit_entry){{1, 9}, OLD_COUNT, OLD_COUNT, 1};
    for (int pass = 0; pass < 2; pass++) {
        message.u.commit.token_seq++;
        receive_message_from_2();
        decode_sent(sent_count - 1, pass == 0 ? TOTEM_COMMIT : TOTEM_TOKEN);
    }
    resent_by_2 = 0;
}

static void receive_copy(uint32_t seq, uint32_t old_seq)
{
    uint8_t old[256];
    size_t size = encode_text(old, 2, old_seq, old_seq == 1 ? "first" : "later");

    message.header.encapsulated = TOTEM_OLD_RING;
    message.u.mcast = (struct totem_mcast){
        .system_from = 2, .seq = seq, .ring = {1, 13}, .payload = old, .payload_size = size};
    receive_message_from_2();
}

/* Plays node 2's turn with the token, in which it resends old messages. Returns the token's new `seq`. */
static uint32_t visit_node_2(void)
{
    struct totem_token token;
    bool has_all;

    decode_sent(sent_count - 1, TOTEM_TOKEN);
    token = message.u.token;
    has_all = token.aru == token.seq;
    for (int i = 0; i < 17 && resent_by_2 < OLD_COUNT; i++)
        receive_copy(++token.seq, ++resent_by_2);
    if (has_all)
        token.aru = token.seq;
    token.token_seq++;
    message.header = (struct totem_header){TOTEM_ORDER_OURS, TOTEM_TOKEN, TOTEM_NOT_MCAST, 2, 1};
    message.u.token = token;
    receive_message_from_2();
    return token.seq;
}

TEST(recovery_can_resend_more_messages_than_the_store_holds)
{
    struct totem_status status;
    uint32_t seq = 0;

    begin_recovery();
    for (int i = 0; i < 2000 && state_of_ring() == TOTEM_RECOVERY; i++)
        seq = visit_node_2();
    assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);
    assert_int_equal(seq, 2 * OLD_COUNT - 1);
    assert_ptr_equal(strstr(happened, "2 says first; 2 says later; "), happened);
    totem_get_status(ring, &status);
    assert_int_equal(status.high_delivered, seq);
}

TEST(aborted_recovery_still_delivers_the_recovered_messages)
{
    struct totem_status status;

    begin_recovery();
    for (int i = 0; i < 10; i++)
        visit_node_2();
    while (state_of_ring() == TOTEM_RECOVERY)
        wait_for_deadline();
    totem_get_status(ring, &status);
    assert_int_equal(status.aru, OLD_COUNT);
    while (state_of_ring() == TOTEM_GATHER)
        wait_for_deadline();
    assert_ptr_equal(strstr(happened, "persist 17; 2 says first; 2 says later; "), happened);
}

/* In a recovery, both members would resend all these messages, and an upstream node must store every copy. */
TEST(messages_after_a_sequence_gap_fill_at_most_half_of_the_store)
{
    struct totem_status status = {0};

    be_the_captured_node();
    join_node_2();
    synced();
    for (uint32_t visit = 0; visit < 10000; visit++) {
        send_text("one");
        receive_token(9 + 2 * visit, status.aru, 0, 2);
        totem_get_status(ring, &status);
    }
    assert_in_range(status.aru, 8000, 16384 / 2);
}

/* An upstream member does not stop at half of the store, and can fill all of it. */
TEST(node_left_alone_with_a_full_message_store_still_forms_a_ring)
{
    be_the_captured_node();
    join_node_2();
    synced();
    for (uint32_t seq = 2; seq < 16380; seq++)
        receive_text(seq, "after the gap");
    for (int i = 0; i < 100 && strstr(happened, "regular") == NULL; i++)
        wait_for_deadline();
    assert_non_null(strstr(happened, "regular 1.13 [1]"));
}
