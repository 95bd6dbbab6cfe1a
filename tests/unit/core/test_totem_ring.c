/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Drives one ring state machine step by step, to test its state changes and timers. Some of its input was
 * captured from an upstream node that joined over udpu, with a token timeout of 1000 ms. tests/sim/ring tests
 * several machines together. Long because all its tests share the helpers that play the other nodes.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "tests/unit/core/support/totem_driver.h"
#include "tests/unit/support/unit.h"

FIXTURE(set_up, tear_down);

TEST(single_node_forms_a_ring_immediately)
{
    start();
    assert_string_equal(happened, "persist 5; transitional 1.5 [] -[] +[]; regular 1.5 [1] -[] +[1]; ");
    assert_sent(0, 0, "70c00303000100000000000000010000000100000000000000010000000000000001000000");
    send_text("sync");
    assert_string_equal(happened, "1 says sync; ");
    synced();
    send_text("hello");
    assert_string_equal(happened, "1 says hello; ");
    assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);
}

TEST(ring_formation_sends_the_same_datagrams_as_upstream)
{
    be_the_captured_node();
    receive("70c00303000200000000000000020000000100000000000000010000000000000002000000");
    assert_sent(0, 0, "70c0030300010000000000000001000000020000000000000005000000000000000100000002000000");
    assert_int_equal(state_of_ring(), TOTEM_GATHER);
    receive(node2_join);
    assert_string_equal(happened, "persist 9; ");
    assert_sent(0, 2,
                "70c00304000100000000000000010000000100000009000000000000000000000001000000020000000100000002"
                "0000000100000005000000"
                "00000000080000000800000001000000000000000000000000000000000000000000000000000000");
    receive(node2_commit);
    assert_int_equal(state_of_ring(), TOTEM_RECOVERY);
    assert_sent(0, 2,
                "70c00304000100000000000000030000000100000009000000000000000000000002000000020000000100000002"
                "0000000100000005000000"
                "000000000800000008000000010000000200000005000000000000000200000002000000"
                "01000000");
    receive(node2_commit_again);
    assert_sent(0, 2,
                "70c003000001000000000000020000000000000000ffffffff010000000100000009000000000000000000000000"
                "0000000000000000000000");
    receive("70c003000002000000000000020000000001000000ffffffff0100000001000000090000000000000000000000000000"
            "000000000000000000");
    assert_sent(0, 2,
                "70c00300000100000000000002000000000200000000000000000000000100000009000000000000000000000000"
                "0000000000000000000000");
    receive("70c003000002000000000000020000000003000000000000000000000001000000090000000000000000000000000000"
            "000000000000000000");
    assert_sent(0, 2,
                "70c00300000100000000000002000000000400000000000000000000000100000009000000000000000000000000"
                "0000000000000000000000");
    receive("70c003000002000000000000020000000005000000000000000000000001000000090000000000000000000000000000"
            "000000000000000000");
    assert_sent(0, 2,
                "70c00300000100000000000002000000000600000000000000000000000100000009000000000000000000000000"
                "0000000000000000000000");
    assert_string_equal(happened, "");
    receive("70c003000002000000000000020000000007000000000000000000000001000000090000000000000000000000000000"
            "000000000000000000");
    assert_string_equal(happened, "transitional 1.9 [1] -[] +[]; regular 1.9 [1,2] -[] +[2]; ");
    assert_sent(0, 2,
                "70c00300000100000000000002000000000800000000000000000000000100000009000000000000000000000000"
                "0000000000000000000000");
    assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);
}

TEST(messages_are_delivered_in_order_and_gaps_are_requested_again)
{
    be_the_captured_node();
    join_node_2();
    synced();
    receive_text(1, "one");
    assert_string_equal(happened, "2 says one; ");
    receive_text(3, "three");
    receive_text(3, "three");
    assert_string_equal(happened, "");
    for (uint32_t visit = 0; visit < 4; visit++) {
        receive_token(9 + 2 * visit, 3, 3, 0);
        decode_sent(sent_count - 1, TOTEM_TOKEN);
        assert_int_equal(message.u.token.aru, 1);
        assert_int_equal(message.u.token.aru_node, 1);
        assert_int_equal(message.u.token.retransmit_count, 0);
    }
    receive_token(17, 3, 3, 0);
    decode_sent(sent_count - 1, TOTEM_TOKEN);
    assert_int_equal(message.u.token.retransmit_count, 1);
    assert_int_equal(message.u.token.retransmits[0].seq, 2);
    receive_text(2, "two");
    assert_string_equal(happened, "2 says two; 2 says three; ");
    receive_token(17, 3, 3, 0);
    assert_int_equal(sent_count, 0);
}

TEST(queued_messages_are_sent_and_delivered_when_the_token_arrives)
{
    be_the_captured_node();
    join_node_2();
    synced();
    send_text("first");
    send_text("second");
    assert_int_equal(sent_count, 0);
    receive_token(9, 0, 0, 0);
    assert_string_equal(happened, "1 says first; 1 says second; ");
    assert_int_equal(sent_count, 1);
    decode_sent(0, TOTEM_MCAST);
    assert_int_equal(message.u.mcast.seq, 1);
    delay_over();
    decode_sent(0, TOTEM_TOKEN);
    assert_int_equal(message.u.token.seq, 1);
    assert_int_equal(message.u.token.aru, 1);
    assert_int_equal(message.u.token.fcc, 1);
    assert_int_equal(message.u.token.backlog, 1);
    assert_int_equal(message.u.token.token_seq, 10);
}

/*
 * Receives a JOIN that lists nodes 1 to 3 and the sender. With `without_3`, it also lists node 3 as failed.
 */
static void receive_join(uint32_t from, uint64_t ring_seq, bool without_3)
{
    uint8_t bytes[512];

    memset(&message, 0, sizeof(message));
    message.header = (struct totem_header){TOTEM_ORDER_OURS, TOTEM_JOIN, TOTEM_NOT_MCAST, from, 0};
    message.u.join = (struct totem_join){.system_from = from,
                                         .ring_seq = ring_seq,
                                         .proc_count = from > 3 ? 4 : 3,
                                         .proc = {1, 2, 3, from},
                                         .failed_count = without_3 ? 1 : 0,
                                         .failed = {3}};
    totem_encode(bytes, &message);
    receive_bytes(bytes, totem_encoded_size(&message));
}

/* Node 2 reports that it hears only itself. Returns whether this node joins the survey. */
static bool heeds_report(uint64_t ring_seq)
{
    uint8_t bytes[512];

    message.header = (struct totem_header){TOTEM_ORDER_OURS, TOTEM_HOLD_CANCEL, TOTEM_NOT_MCAST, 2, 0};
    message.u.hold_cancel = (struct totem_hold_cancel){
        .ring = {0, ring_seq}, .report = {.row_count = 1, .rows = {{2, 1, 1, TOTEM_ROW_DEGRADED, 255}}}};
    totem_encode(bytes, &message);
    receive_bytes(bytes, totem_encoded_size(&message));
    step((struct totem_event){.type = TOTEM_EV_TIME});
    return sent_count > 0;
}

TEST(connectivity_reports_for_an_older_ring_are_ignored)
{
    be_the_captured_node();
    join_node_2();
    assert_false(heeds_report(0));
    assert_false(heeds_report(5));
    assert_true(heeds_report(9));
    decode_sent(0, TOTEM_HOLD_CANCEL);
    assert_int_equal(message.u.hold_cancel.ring.seq, 9);
    assert_int_equal(message.u.hold_cancel.report.row_count, 2);
}

/* Makes this node form a ring alone, after node 3 has stayed silent and node 2 has not agreed in time. */
static void give_up_2_and_3(void)
{
    receive_join(2, 40, false);
    assert_int_equal(state_of_ring(), TOTEM_GATHER);
    receive_join(2, 40, true);
    for (int i = 0; i < 200 && state_of_ring() == TOTEM_GATHER; i++)
        wait_for_deadline();
    assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);
    synced();
}

TEST(excluded_node_ignores_joins_until_it_has_synchronised)
{
    uint8_t bytes[512];

    be_the_captured_node();
    receive_join(2, 40, false);
    message.u.join.failed[message.u.join.failed_count++] = 1;
    totem_encode(bytes, &message);
    receive_bytes(bytes, totem_encoded_size(&message));
    for (int i = 0; i < 200 && state_of_ring() == TOTEM_GATHER; i++)
        wait_for_deadline();
    receive_join(2, 44, false);
    assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);
    synced();
    receive_join(2, 44, false);
    assert_int_equal(state_of_ring(), TOTEM_GATHER);
}

/*
 * A commit token is sent only once all remaining nodes agree. So it shows that the node has stopped waiting.
 */
TEST(node_already_declared_failed_is_not_waited_for_again)
{
    be_the_captured_node();
    give_up_2_and_3();
    receive_join(2, 60, true);
    assert_true(sent_count > 0);
    decode_sent(sent_count - 1, TOTEM_COMMIT);
    assert_int_equal(message.u.commit.member_count, 2);
}

TEST(new_ring_waits_for_a_previously_failed_node_that_sends_a_join)
{
    be_the_captured_node();
    give_up_2_and_3();
    receive_join(3, 60, false);
    receive_join(2, 60, true);
    for (size_t i = 0; i < sent_count; i++)
        assert_int_not_equal(sent[i].bytes[3], TOTEM_COMMIT);
    assert_int_equal(state_of_ring(), TOTEM_GATHER);
}

static void receive_commit(uint32_t filled)
{
    uint8_t bytes[512];

    memset(&message, 0, sizeof(message));
    message.header = (struct totem_header){TOTEM_ORDER_OURS, TOTEM_COMMIT, TOTEM_NOT_MCAST, 1, 2};
    message.u.commit = (struct totem_commit){.token_seq = filled,
                                             .ring = {1, 64},
                                             .filled_count = filled,
                                             .member_count = 3,
                                             .members = {1, 2, 3}};
    totem_encode(bytes, &message);
    receive_bytes(bytes, totem_encoded_size(&message));
}

static void receive_token_of_1_64(const struct totem_token *token)
{
    uint8_t bytes[512];

    memset(&message, 0, sizeof(message));
    message.header = (struct totem_header){TOTEM_ORDER_OURS, TOTEM_TOKEN, TOTEM_NOT_MCAST, 1, 2};
    message.u.token = *token;
    totem_encode(bytes, &message);
    receive_bytes(bytes, totem_encoded_size(&message));
}

/* Takes node 2 into the recovery of ring 1.64 with nodes 1 and 3, although it has heard only from node 1. */
static void recover_with_1_and_3(void)
{
    receive_join(1, 60, false);
    receive_commit(1);
    receive_commit(3);
    assert_int_equal(state_of_ring(), TOTEM_RECOVERY);
}

static void be_in_the_ring_of_1_and_3(void)
{
    recover_with_1_and_3();
    for (uint32_t token_seq = 1; token_seq < 30 && state_of_ring() != TOTEM_OPERATIONAL; token_seq += 3)
        receive_token_of_1_64(&(struct totem_token){.token_seq = token_seq, .ring = {1, 64}});
    assert_non_null(strstr(happened, "regular 1.64 [1,2,3]"));
}

static uint32_t known_up_to(void)
{
    struct totem_status status;

    totem_get_status(ring, &status);
    return status.aru;
}

/* After the aborted recovery, the node must still know the messages of its previous ring. */
TEST_WITH(recovery_is_aborted_when_its_messages_never_arrive, set_up_as_2, tear_down)
{
    uint32_t aru;

    start();
    synced();
    send_text("said before");
    aru = known_up_to();
    assert_true(aru > 0);
    recover_with_1_and_3();
    for (uint32_t visit = 0; visit < 3000 && state_of_ring() == TOTEM_RECOVERY; visit++) {
        now_ms += 5;
        receive_token_of_1_64(&(struct totem_token){
            .token_seq = 1 + 3 * visit, .seq = 9, .aru_node = 2, .retrans_flag = 1, .ring = {1, 64}});
    }
    assert_int_equal(state_of_ring(), TOTEM_GATHER);
    assert_int_equal(known_up_to(), aru);
}

/* Node 4's JOIN lists node 3 as failed, as this node once did. But node 3 is now a member of this ring. */
TEST_WITH(stale_join_does_not_mark_a_current_member_as_failed, set_up_as_2, tear_down)
{
    start();
    synced();
    receive_join(1, 40, false);
    for (int i = 0; i < 200 && state_of_ring() == TOTEM_GATHER; i++)
        wait_for_deadline();
    assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);
    be_in_the_ring_of_1_and_3();
    receive_join(4, 60, true);
    decode_sent(0, TOTEM_JOIN);
    assert_int_equal(message.u.join.proc_count, 4);
    assert_int_equal(message.u.join.failed_count, 0);
}

/*
 * Returns how long a gather takes to end in a ring of one, after a late JOIN from node 2 with this ring
 * number.
 */
static uint64_t alone_after_ms(uint64_t ring_seq_of_2)
{
    uint64_t began_ms;

    be_the_captured_node();
    began_ms = now_ms;
    receive_join(3, 40, false);
    receive_join(2, 40, true);
    while (now_ms < began_ms + 1200)
        wait_for_deadline();
    assert_int_equal(state_of_ring(), TOTEM_GATHER);
    began_ms = now_ms;
    receive_join(2, ring_seq_of_2, false);
    while (state_of_ring() == TOTEM_GATHER)
        wait_for_deadline();
    assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);
    return now_ms - began_ms;
}

TEST(ring_attempt_is_abandoned_early_when_an_excluded_node_returns)
{
    assert_in_range(alone_after_ms(60), 0, 200);
}

TEST(old_join_from_an_excluded_node_does_not_abort_a_ring_attempt)
{
    assert_in_range(alone_after_ms(40), 1000, 1300);
}

static void receive_lists(uint32_t from, uint64_t ring_seq, const struct totem_nodes *proc,
                          const struct totem_nodes *failed)
{
    static uint8_t bytes[4096];

    memset(&message, 0, sizeof(message));
    message.header = (struct totem_header){TOTEM_ORDER_OURS, TOTEM_JOIN, TOTEM_NOT_MCAST, from, 0};
    message.u.join.system_from = from;
    message.u.join.ring_seq = ring_seq;
    message.u.join.proc_count = proc->count;
    message.u.join.failed_count = failed->count;
    memcpy(message.u.join.proc, proc->ids, proc->count * sizeof(proc->ids[0]));
    memcpy(message.u.join.failed, failed->ids, failed->count * sizeof(failed->ids[0]));
    totem_encode(bytes, &message);
    receive_bytes(bytes, totem_encoded_size(&message));
}

/* ---- wrong ring numbers: a broken peer, or a stray node of another cluster ---- */

static uint64_t persisted_seq(uint64_t before)
{
    const char *text = strstr(happened, "persist ");

    return text != NULL ? strtoull(text + strlen("persist "), NULL, 10) : before;
}

/* Waits until node 1 is a ring of one again; returns the number that is then on its disk. */
static uint64_t form_a_ring_alone(uint64_t stored)
{
    for (int i = 0; i < 200 && state_of_ring() != TOTEM_OPERATIONAL; i++) {
        wait_for_deadline();
        stored = persisted_seq(stored);
    }
    assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);
    return stored;
}

static void start_again(uint64_t stored)
{
    assert_int_equal(tear_down(NULL), 0);
    assert_int_equal(set_up(NULL), 0);
    assert_int_equal(step((struct totem_event){.type = TOTEM_EV_START, .u.ring_seq = stored}), Q_OK);
}

TEST(huge_ring_number_from_a_peer_does_not_block_later_rings)
{
    static const uint64_t stray[] = {(UINT64_C(1) << 62) - 1, (UINT64_C(1) << 62) + 1,
                                     (UINT64_C(1) << 63) - 5, (UINT64_C(1) << 63) - 2,
                                     (UINT64_C(1) << 63) + 1, UINT64_MAX - (UINT64_C(1) << 56),
                                     UINT64_MAX - 4,          UINT64_MAX};
    const struct totem_nodes nodes = {2, {1, 2}};
    const struct totem_nodes none = {0};

    for (size_t i = 0; i < ARRAY_COUNT(stray); i++) {
        uint64_t stored;

        start_again(0);
        stored = persisted_seq(0);
        for (int round = 0; round < 3; round++) {
            receive_lists(2, stray[i], &nodes, &none);
            stored = form_a_ring_alone(persisted_seq(stored));
        }
        start_again(stored);
        assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);
        assert_true(persisted_seq(0) > stored);
    }
}

/* Whatever eight bytes the file holds, the node must be able to start and to join a ring. */
TEST(damaged_ring_number_is_reported_and_replaced)
{
    static const uint64_t damaged[] = {UINT64_MAX, UINT64_MAX - 1, UINT64_MAX - 4};

    for (size_t i = 0; i < ARRAY_COUNT(damaged); i++) {
        start_again(damaged[i]);
        assert_non_null(strstr(warnings, "ringid_1"));
        assert_int_equal(persisted_seq(0), 5);
    }
    start_again((UINT64_C(1) << 63) - 1);
    assert_string_equal(warnings, "");
    assert_int_equal(persisted_seq(0), (UINT64_C(1) << 63) + 4);
}

/* A stray or forged message with a peer's ID must not make this node ignore the real peer. */
TEST(bogus_merge_message_does_not_block_a_later_join)
{
    uint8_t bytes[TOTEM_MERGE_SIZE];
    const struct totem_nodes nodes = {2, {1, 2}};
    const struct totem_nodes none = {0};

    be_the_captured_node();
    memset(&message, 0, sizeof(message));
    message.header = (struct totem_header){TOTEM_ORDER_OURS, TOTEM_MERGE, TOTEM_NOT_MCAST, 2, 0};
    message.u.merge = (struct totem_merge){2, {2, UINT64_MAX}};
    totem_encode(bytes, &message);
    receive_bytes(bytes, sizeof(bytes));
    now_ms += 10;
    receive_lists(2, 5, &nodes, &none);
    decode_sent(sent_count - 1, TOTEM_COMMIT);
    assert_int_equal(message.u.commit.member_count, 2);
}

TEST(bogus_join_with_a_high_ring_number_does_not_block_a_later_join)
{
    const struct totem_nodes stray = {3, {1, 2, 9}};
    const struct totem_nodes nodes = {3, {1, 2, 3}};
    const struct totem_nodes none = {0};

    be_the_captured_node();
    receive_lists(2, 1000, &stray, &none);
    now_ms += 10;
    receive_lists(2, 5, &nodes, &none);
    decode_sent(0, TOTEM_JOIN);
    assert_int_equal(message.u.join.proc_count, 4);
}

/* A late duplicate of a member's old JOIN must not exclude other nodes, however old the ring is. */
TEST(replayed_old_join_marks_no_node_as_failed)
{
    const struct totem_nodes nodes = {3, {1, 2, 3}};
    const struct totem_nodes third = {1, {3}};
    const struct totem_nodes none = {0};

    be_the_captured_node();
    join_node_2();
    for (uint32_t token_seq = 9; token_seq < 69; token_seq += 2) {
        now_ms += 100;
        assert_int_equal(step((struct totem_event){.type = TOTEM_EV_TIME}), Q_OK);
        receive_token(token_seq, 0, 0, 0);
    }
    assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);
    receive_lists(2, 9, &nodes, &none);
    assert_int_equal(state_of_ring(), TOTEM_GATHER);
    receive_lists(2, 5, &nodes, &third);
    sent_count = 0;
    while (sent_count == 0)
        wait_for_deadline();
    decode_sent(0, TOTEM_JOIN);
    assert_int_equal(message.u.join.proc_count, 3);
    assert_int_equal(message.u.join.failed_count, 0);

    /* Repeats of the old JOIN must not keep this node from forming a ring without the silent member. */
    for (uint64_t until_ms = now_ms + 2500; state_of_ring() != TOTEM_OPERATIONAL; wait_for_deadline()) {
        assert_true(now_ms < until_ms);
        receive_lists(2, 5, &nodes, &third);
    }

    /* The old JOIN must not interrupt the new ring before the services have dropped the old ring's quorum. */
    receive_lists(2, 5, &nodes, &none);
    assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);

    /* Later the same JOIN is heeded, because its sender may really have lost its ring number. */
    for (uint64_t until_ms = now_ms + 1000; now_ms < until_ms;)
        wait_for_deadline();
    receive_lists(2, 5, &nodes, &none);
    assert_int_equal(state_of_ring(), TOTEM_GATHER);
}

TEST(idle_ring_holds_the_token_until_a_message_is_sent)
{
    uint32_t token_seq = 9;

    be_the_captured_node();
    join_node_2();
    synced();
    do {
        receive_token(token_seq, 0, 0, 0);
        token_seq += 2;
    } while (sent_count > 0 && token_seq < 200);
    /* The token is held at the 31st idle visit. Four of those visits came before the ring was complete. */
    assert_int_equal(token_seq, 9 + 2 * 27);
    now_ms += 180;
    assert_int_equal(step((struct totem_event){.type = TOTEM_EV_TIME}), Q_OK);
    decode_sent(0, TOTEM_TOKEN);
    receive_token(token_seq, 0, 0, 0);
    assert_int_equal(sent_count, 0);
    send_text("wake up");
    decode_sent(0, TOTEM_HOLD_CANCEL);
    decode_sent(1, TOTEM_TOKEN);
    assert_int_equal(sent[0].target, 0);
    assert_int_equal(sent[1].target, 2);
}

TEST(new_ring_forms_after_token_plus_consensus_timeout_on_token_loss)
{
    uint64_t began_ms;

    be_the_captured_node();
    join_node_2();
    synced();
    began_ms = now_ms;
    while (state_of_ring() != TOTEM_GATHER)
        wait_for_deadline();
    assert_int_equal(now_ms - began_ms, 1000);
    while (state_of_ring() == TOTEM_GATHER)
        wait_for_deadline();
    assert_int_equal(now_ms - began_ms, 2200);
    assert_string_equal(happened, "persist 13; transitional 1.13 [1] -[2] +[]; regular 1.13 [1] -[] +[]; ");
}

TEST(leave_message_forms_a_new_ring_immediately)
{
    be_the_captured_node();
    join_node_2();
    synced();
    receive("70c0030300000000000000000002000000010000000100000009000000000000000100000002000000");
    assert_string_equal(happened, "persist 13; transitional 1.13 [1] -[2] +[]; regular 1.13 [1] -[] +[]; ");
}

TEST(leaving_node_announces_its_leave_and_then_stays_silent)
{
    be_the_captured_node();
    join_node_2();
    assert_int_equal(step((struct totem_event){.type = TOTEM_EV_LEAVE}), Q_OK);
    assert_sent(0, 0, "70c0030300000000000000000001000000010000000100000009000000000000000200000001000000");
    assert_int_equal(state_of_ring(), TOTEM_LEFT);
    assert_true(totem_deadline_ms(ring) == TOTEM_NEVER);
    receive(node2_join);
    assert_int_equal(sent_count, 0);
}

TEST(late_and_random_datagrams_do_not_disturb_a_ring)
{
    static const char *const late[] = {
        "70c00303000200000000000000020000000100000000000000010000000000000002000000",
        "70c0030300010000000000000001000000020000000000000005000000000000000100000002000000",
        "70c00302000200000000000000020000000200000005000000"
        "00000000",
        "70c00302000100000000000000010000000100000005000000"
        "00000000",
        "70c0030102020000000000000002000000010000000000000002000000050000000000000000000000000000000000000000"
        "000100020000"
        "4141",
        "70c00300000200000000000002020000000900000002000000000000000200000005000000000000000200000002000000"
        "0000000000000000",
    };
    uint32_t random = 1;

    be_the_captured_node();
    join_node_2();
    synced();
    for (size_t i = 0; i < ARRAY_COUNT(late); i++) {
        receive(late[i]);
        assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);
        assert_string_equal(happened, "");
        assert_int_equal(sent_count, 0);
    }
    receive(node2_join);
    receive(node2_commit);
    receive(node2_commit_again);
    assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);
    for (int i = 0; i < 20000; i++) {
        uint8_t bytes[200];
        size_t size = (random >> 8) % sizeof(bytes);

        for (size_t at = 0; at < size; at++) {
            random = random * 1664525 + 1013904223;
            bytes[at] = (uint8_t)(random >> 24);
        }
        receive_bytes(bytes, size);
        assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);
    }
}

TEST(sending_fails_for_a_full_queue_or_an_invalid_size)
{
    static uint8_t large[TOTEM_MESSAGE_MAX + 1];
    struct totem_part part = {large, TOTEM_MESSAGE_MAX};
    struct totem_event event = {.type = TOTEM_EV_MESSAGE, .u.message = {&part, 1}};
    enum q_err result;

    be_the_captured_node();
    join_node_2();
    synced();
    do {
        assert_true(sent_count == 0);
        result = step(event);
    } while (result == Q_OK);
    assert_int_equal(result, Q_ERR_AGAIN);
    assert_false(totem_has_room(ring, TOTEM_MESSAGE_MAX));
    part.size++;
    assert_int_equal(step(event), Q_ERR_INVALID);
    part.size = 0;
    assert_int_equal(step(event), Q_ERR_INVALID);
}

TEST(first_join_after_a_pause_discards_the_stale_socket_backlog)
{
    be_the_captured_node();
    now_ms += 600;
    receive("70c00303000200000000000000020000000100000000000000010000000000000002000000");
    assert_string_equal(happened, "drain; ");
    assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);
    receive("70c00303000200000000000000020000000100000000000000010000000000000002000000");
    assert_int_equal(state_of_ring(), TOTEM_GATHER);
}

/* By the time such a token is read, the others have timed out too, and may have formed a ring without us. */
TEST(token_read_after_the_token_timeout_counts_as_lost)
{
    be_the_captured_node();
    join_node_2();
    synced();
    now_ms += 999;
    receive_token(9, 0, 0, 0);
    assert_int_equal(state_of_ring(), TOTEM_OPERATIONAL);
    now_ms += 1000;
    receive_token(11, 0, 0, 0);
    assert_int_equal(state_of_ring(), TOTEM_GATHER);
}

TEST(token_is_accepted_when_its_sequence_number_wraps)
{
    static const uint32_t numbers[] = {0x40000000, 0xc0000000, UINT32_MAX, 1, 0x20000};

    be_the_captured_node();
    join_node_2();
    synced();
    for (uint32_t i = 0; i < ARRAY_COUNT(numbers); i++) {
        receive_token(numbers[i], i + 1, 0, 0);
        decode_sent(sent_count - 1, TOTEM_TOKEN);
        assert_int_equal(message.u.token.token_seq, numbers[i] + 1);
    }
    receive_token(UINT32_MAX, 3, 0, 0); /* a late duplicate */
    assert_int_equal(sent_count, 0);
}

TEST(messages_from_non_members_are_not_delivered)
{
    be_the_captured_node();
    join_node_2();
    synced();
    receive_text_from(99, 1, "stray");
    assert_string_equal(happened, "");
    receive_text(2, "two");
    assert_string_equal(happened, "2 says two; ");
}
