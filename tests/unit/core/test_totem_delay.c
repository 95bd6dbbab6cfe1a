/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests holding the token for a few microseconds (core/totem/token_delay.c): when, how long, and what is
 * sent.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/core/support/totem_driver.h"
#include "tests/unit/support/unit.h"

FIXTURE(set_up, tear_down);

/* Forms a synchronised ring with node 2, and passes on the token with token_seq 9. */
static void be_two(void)
{
    be_the_captured_node();
    join_node_2();
    synced();
    receive_token(9, 0, 0, 0);
    decode_sent(0, TOTEM_TOKEN);
}

/* In a quiet ring, a client that sends again after each delivery need not wait for another rotation. */
TEST(token_is_held_briefly_so_that_a_client_can_send_again)
{
    be_two();
    send_text("one");
    receive_token(11, 0, 0, 0);
    decode_sent(0, TOTEM_MCAST);
    assert_int_equal(sent_count, 1);
    assert_non_null(strstr(happened, "1 says one"));
    assert_true(delay_us > 0 && delay_us < 1000);
    send_text("two");
    decode_sent(0, TOTEM_MCAST);
    assert_int_equal(message.u.mcast.seq, 2);
    assert_int_equal(sent_count, 1);
    assert_non_null(strstr(happened, "1 says two"));
    assert_true(delay_us > 0);
    delay_over();
    assert_int_equal(sent_count, 1);
    decode_sent(0, TOTEM_TOKEN);
    assert_int_equal(message.u.token.seq, 2);
    assert_int_equal(message.u.token.token_seq, 12);
    assert_int_equal(message.u.token.aru, 2);
    assert_int_equal(message.u.token.fcc, 2);
    send_text("too late");
    assert_int_equal(sent_count, 0);
    delay_over();
    assert_int_equal(sent_count, 0);
    /*
     * The token's flow control count (fcc) arrives as 0. The node subtracts the two messages of its previous
     * visit, and adds one for this visit.
     */
    receive_token(13, 2, 2, 0);
    delay_over();
    decode_sent(0, TOTEM_TOKEN);
    assert_int_equal(message.u.token.fcc, (uint32_t)(1 - 2));
}

/* The other nodes must get their turn, however quickly the client sends its next message. */
TEST(token_is_passed_on_even_if_a_client_keeps_sending)
{
    unsigned answers = 0;

    be_two();
    send_text("one");
    receive_token(11, 0, 0, 0);
    do {
        assert_true(answers++ < 100);
        send_text("another");
    } while (delay_us > 0);
    assert_true(sent_count > 0);
    decode_sent(sent_count - 1, TOTEM_TOKEN);
    assert_int_equal(message.u.token.seq, answers + 1);
}

/*
 * Messages that were sent one by one during a hold must not make the node delay the next token for batching.
 */
TEST(client_that_sent_during_a_hold_is_served_at_once_on_the_next_visit)
{
    unsigned answers = 0;

    be_two();
    send_text("one");
    receive_token(11, 0, 0, 0);
    do {
        send_text("another");
        answers++;
    } while (delay_us > 0);
    assert_true(answers > 4);
    send_text("the next");
    receive_token(13, answers + 1, answers + 1, 0);
    assert_int_equal(sent_count, 1);
    decode_sent(0, TOTEM_MCAST);
    assert_int_equal(message.u.mcast.seq, answers + 2);
    assert_non_null(strstr(happened, "1 says the next"));
}

/* Only a faulty node or an attacker sends a second token while this node still holds the first. */
TEST(newer_token_cancels_the_hold_of_the_previous_one)
{
    bool was_held = false;

    for (uint32_t idle_visits = 0; idle_visits < 40 && !was_held; idle_visits++) {
        uint32_t token_seq = 9;

        be_two();
        for (uint32_t i = 0; i < idle_visits; i++)
            receive_token(token_seq += 2, 0, 0, 0);
        send_text("one");
        receive_token(token_seq += 2, 0, 0, 0);
        assert_true(delay_us > 0);
        receive_token(token_seq += 2, 0, 0, 0);
        /* After enough idle rotations, this node, as the representative, holds the second token. */
        was_held = sent_count == 0;
        send_text("two");
        for (size_t i = 0; i < sent_count; i++)
            assert_int_not_equal(sent[i].bytes[3], TOTEM_MCAST);
        if (was_held) {
            decode_sent(sent_count - 1, TOTEM_TOKEN);
            assert_int_equal(message.u.token.token_seq, token_seq + 1);
        }
        delay_over();
        assert_int_equal(sent_count, 0);
        assert_int_equal(tear_down(state), 0);
        assert_int_equal(set_up(state), 0);
    }
    assert_true(was_held);
}

TEST(token_is_not_held_when_other_nodes_are_sending)
{
    be_two();
    send_text("one");
    receive_text(1, "so do I");
    receive_token(11, 1, 1, 0);
    assert_int_equal(delay_us, 0);
    decode_sent(sent_count - 1, TOTEM_TOKEN);
}

/* Sends a burst of messages, so that the node delays the token `token_seq` in order to batch more. */
static void be_talkative(uint32_t token_seq)
{
    for (int i = 0; i < 4; i++)
        send_text("and another");
    receive_token(token_seq - 2, 0, 0, 0);
    assert_int_equal(sent_count, 2);
    receive_token(token_seq, 1, 1, 0);
    assert_int_equal(sent_count, 0);
    assert_true(delay_us > 0 && delay_us < 1000);
}

/* The token is delayed after a busy visit, unless the queue can already fill the next visit. */
TEST(token_is_delayed_to_batch_messages_from_busy_clients)
{
    static char large[1400];

    be_two();
    be_talkative(13);
    for (int i = 0; i < 4; i++) {
        send_text("one more");
        assert_int_equal(sent_count, 0);
    }
    delay_over();
    decode_sent(0, TOTEM_MCAST);
    assert_int_equal(message.u.mcast.seq, 2);
    decode_sent(1, TOTEM_TOKEN);
    assert_int_equal(message.u.token.seq, 2);
    memset(large, 'x', sizeof(large) - 1);
    for (int i = 0; i < 20; i++)
        send_text(large);
    receive_token(15, 2, 2, 0);
    assert_int_equal(delay_us, 0);
    decode_sent(sent_count - 1, TOTEM_TOKEN);
}

TEST(delayed_token_is_released_when_enough_data_is_queued)
{
    static char large[1400];
    int count = 0;

    be_two();
    be_talkative(13);
    memset(large, 'x', sizeof(large) - 1);
    do {
        assert_true(count++ < 40);
        send_text(large);
    } while (sent_count == 0);
    decode_sent(sent_count - 1, TOTEM_TOKEN);
    delay_over();
    assert_int_equal(sent_count, 0);
}

/* Node 2 retransmits the token if it has not seen the ring make progress. */
TEST(retransmitted_token_is_forwarded_only_once_during_a_delay)
{
    be_two();
    be_talkative(13);
    receive_token(13, 1, 1, 0);
    assert_int_equal(sent_count, 1);
    decode_sent(0, TOTEM_TOKEN);
    assert_int_equal(message.u.token.token_seq, 14);
    delay_over();
    assert_int_equal(sent_count, 0);
}

TEST(delayed_token_is_not_used_after_the_token_timeout)
{
    static char large[1400];

    be_two();
    be_talkative(13);
    now_ms += 2000;
    memset(large, 'x', sizeof(large) - 1);
    for (int i = 0; i < 40; i++) {
        send_text(large);
        assert_int_equal(sent_count, 0);
    }
}

/* The process was paused while it held the token, so the other nodes may have formed a ring without it. */
TEST(token_held_across_a_process_pause_sends_no_messages)
{
    be_two();
    send_text("one");
    receive_token(11, 0, 0, 0);
    assert_true(delay_us > 0);
    now_ms += 600;
    send_text("two");
    assert_int_equal(sent_count, 0);
    delay_over();
    assert_int_equal(sent_count, 0);
    now_ms += 600;
    delay_over();
    decode_sent(0, TOTEM_JOIN);
}

/* Once a timer has passed the held token on, the node has lost the right to send. */
TEST(no_messages_are_sent_after_a_timer_forwards_the_held_token)
{
    be_two();
    send_text("one");
    receive_token(11, 0, 0, 0);
    assert_true(delay_us > 0);
    do {
        wait_for_deadline();
    } while (sent_count == 0 || sent[0].bytes[3] != TOTEM_TOKEN);
    send_text("two");
    assert_int_equal(sent_count, 0);
}
