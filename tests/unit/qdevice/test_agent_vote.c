/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests how the device votes in each situation, and that a YES ends with its lease. The heartbeat interval is
 * 2000 ms, the lease 2500 ms, and the echo interval 500 ms.
 */
#include <string.h>

#include "tests/unit/qdevice/agent_driver.h"
#include "tests/unit/support/unit.h"

#define OURS true
#define UPSTREAM false

static struct agent_driver d;

static void granted(bool ours)
{
    agent_driver_ready(&d, ours);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    assert_int_equal(d.cast, AGENT_CAST_YES);
}

TEST(connection_handshake_sends_its_messages_in_protocol_order)
{
    agent_driver_init(&d, OURS);
    assert_string_equal(agent_driver_config(&d), "");
    assert_string_equal(agent_driver_nodelist(&d, "1,2", 8), "RESOLVE a; NOTHING");
    assert_string_equal(agent_driver_resolved(&d, 2), "CONNECT 0");
    assert_string_equal(agent_driver_event(&d, AGENT_EV_DISCONNECTED), "CONNECT 1; NO");
    assert_string_equal(agent_driver_event(&d, AGENT_EV_CONNECTED), "SEND PREINIT");
    assert_string_equal(agent_driver_preinit_reply(&d, WIRE_TLS_SUPPORTED), "SEND STARTTLS; START_TLS");
    assert_string_equal(agent_driver_event(&d, AGENT_EV_SECURED), "SEND INIT");
    assert_string_equal(agent_driver_init_reply(&d, WIRE_ERROR_NONE),
                        "SEND ECHO_REQUEST; SEND SET_OPTION; SEND NODE_LIST 0; SEND NODE_LIST 2; NOTHING");
    agent_driver_fini(&d);
}

TEST(ack_casts_yes_for_the_duration_of_the_lease)
{
    agent_driver_ready(&d, OURS);
    assert_string_equal(agent_driver_vote(&d, WIRE_VOTE_ACK, 8), "YES until +2500; SEND VOTE_INFO_REPLY");
    agent_driver_fini(&d);
}

TEST(confirmation_repeats_the_number_of_its_vote)
{
    granted(OURS);
    d.seq = 4711;
    agent_driver_vote(&d, WIRE_VOTE_NACK, 8);
    assert_int_equal(d.confirmed_seq, 4711);
    agent_driver_fini(&d);
}

TEST(echo_replies_renew_the_lease)
{
    granted(OURS);
    agent_driver_pass_answered(&d, 60000);
    assert_int_equal(d.cast, AGENT_CAST_YES);
    assert_true(d.until_ms > d.now_ms && d.until_ms <= d.now_ms + 2500);
    agent_driver_fini(&d);
}

TEST(lease_is_counted_from_the_echo_request_not_from_its_reply)
{
    granted(OURS);
    agent_driver_pass(&d, 2400);
    assert_string_equal(agent_driver_echo_reply(&d, 2), "YES still until +600");
    agent_driver_fini(&d);
}

TEST(vote_is_withdrawn_when_the_lease_expires_without_replies)
{
    granted(OURS);
    agent_driver_pass(&d, 2499);
    assert_int_equal(d.cast, AGENT_CAST_YES);
    assert_non_null(strstr(agent_driver_pass(&d, 1), "CLOSE"));
    assert_int_equal(d.cast, AGENT_CAST_NO);
    assert_int_equal(agent_driver_logged(&d, "lease has expired"), 1);
    agent_driver_fini(&d);
}

TEST(nack_is_confirmed_only_after_no_has_been_cast)
{
    granted(OURS);
    d.hold_casts = true;
    assert_string_equal(agent_driver_vote(&d, WIRE_VOTE_NACK, 8), "NO");
    assert_string_equal(agent_driver_cast_done(&d), "SEND VOTE_INFO_REPLY");
    agent_driver_fini(&d);
}

/* Upstream's votequorum can reinstate a withdrawn vote (docs/spec/observed.md), so NO is repeated. */
TEST(device_casts_no_again_when_a_nack_is_repeated)
{
    granted(OURS);
    agent_driver_vote(&d, WIRE_VOTE_NACK, 8);
    assert_string_equal(agent_driver_vote(&d, WIRE_VOTE_NACK, 8), "NO; SEND VOTE_INFO_REPLY");
    agent_driver_fini(&d);
}

TEST(ack_for_a_previous_ring_is_confirmed_but_not_cast)
{
    granted(OURS);
    agent_driver_nodelist(&d, "1", 12);
    assert_int_equal(d.cast, AGENT_CAST_NOTHING);
    assert_string_equal(agent_driver_vote(&d, WIRE_VOTE_ACK, 8), "NOTHING; SEND VOTE_INFO_REPLY");
    agent_driver_fini(&d);
}

/* While the device waits, votequorum shows the previous ring's quorum, and a rival may get the vote. */
TEST(ack_for_a_previous_ring_does_not_prolong_the_wait_in_a_new_ring)
{
    uint64_t until_ms;

    granted(OURS);
    until_ms = d.until_ms;
    agent_driver_reconnect(&d);
    agent_driver_nodelist(&d, "1", 12);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    agent_driver_pass_answered(&d, until_ms - d.now_ms - 1);
    assert_int_equal(d.cast, AGENT_CAST_NOTHING);
    agent_driver_pass_answered(&d, 1);
    assert_int_equal(d.cast, AGENT_CAST_NO);
    agent_driver_fini(&d);
}

/* While the device casts nothing, votequorum keeps the old ring's quorum, so that state must expire too. */
TEST(wait_for_a_decision_on_a_new_ring_is_bounded_by_the_lease)
{
    granted(OURS);
    agent_driver_nodelist(&d, "1", 12);
    assert_int_equal(d.cast, AGENT_CAST_NOTHING);
    assert_int_equal(d.until_ms, d.now_ms + 2500);
    agent_driver_pass(&d, 1000);
    agent_driver_echo_reply(&d, 2);
    assert_int_equal(d.cast, AGENT_CAST_NOTHING);
    assert_int_equal(d.until_ms, d.now_ms - 500 + 2500);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_int_equal(d.until_ms, d.now_ms - 500 + 2500);
    agent_driver_fini(&d);
}

TEST(wait_for_a_decision_on_a_new_ring_is_bounded_despite_echo_replies)
{
    granted(OURS);
    agent_driver_nodelist(&d, "1", 12);
    agent_driver_pass_answered(&d, 26000);
    assert_int_equal(d.cast, AGENT_CAST_NOTHING);
    assert_int_equal(d.until_ms, d.now_ms + 1000);
    agent_driver_fini(&d);
}

/*
 * The arbiter treats a confirmed NACK as the end of the vote, even if it has not heard of the new ring yet.
 */
TEST(device_casts_no_in_the_current_ring_after_a_nack_for_a_previous_ring)
{
    granted(OURS);
    agent_driver_nodelist(&d, "1", 12);
    assert_string_equal(agent_driver_vote(&d, WIRE_VOTE_NACK, 8), "NO; SEND VOTE_INFO_REPLY");
    assert_string_equal(agent_driver_vote(&d, WIRE_VOTE_ACK, 12), "YES until +2500; SEND VOTE_INFO_REPLY");
    agent_driver_fini(&d);
}

/* After the ring change, votequorum rejects the NO for the old ring, so that cast proves nothing. */
TEST(nack_is_confirmed_only_after_no_is_cast_for_the_new_ring)
{
    uint64_t former;

    granted(OURS);
    d.hold_casts = true;
    assert_string_equal(agent_driver_vote(&d, WIRE_VOTE_NACK, 8), "NO");
    former = d.cast_sequence;
    assert_string_equal(agent_driver_nodelist(&d, "1", 12), "SEND NODE_LIST 2; NO");
    assert_true(d.cast_sequence > former);
    d.cast_sequence = former;
    assert_string_equal(agent_driver_cast_done(&d), "");
    d.cast_sequence = former + 1;
    assert_string_equal(agent_driver_cast_done(&d), "SEND VOTE_INFO_REPLY");
    assert_string_equal(agent_driver_cast_done(&d), "");
    agent_driver_fini(&d);
}

TEST(node_without_quorum_also_casts_no_for_a_new_ring_that_overtakes_its_nack)
{
    granted(OURS);
    agent_driver_quorum(&d, false);
    d.hold_casts = true;
    agent_driver_vote(&d, WIRE_VOTE_NACK, 8);
    assert_string_equal(agent_driver_nodelist(&d, "1", 12), "SEND NODE_LIST 2; NO");
    assert_string_equal(agent_driver_cast_done(&d), "SEND VOTE_INFO_REPLY");
    agent_driver_fini(&d);
}

/* The synchronisation may still be waiting for another member, so votequorum still shows the old quorum. */
TEST(device_repeats_its_no_in_new_rings_until_votequorum_reports_quorum_loss)
{
    granted(OURS);
    agent_driver_nodelist(&d, "1", 12);
    agent_driver_vote(&d, WIRE_VOTE_NACK, 12);
    assert_string_equal(agent_driver_nodelist(&d, "1", 16), "SEND NODE_LIST 2; NO");
    agent_driver_quorum(&d, false);
    assert_string_equal(agent_driver_nodelist(&d, "1", 20), "SEND NODE_LIST 2; NOTHING");
    agent_driver_fini(&d);
}

TEST(ack_interrupted_by_a_ring_change_is_discarded)
{
    granted(OURS);
    d.hold_casts = true;
    assert_string_equal(agent_driver_vote(&d, WIRE_VOTE_ACK, 8), "YES until +2500");
    assert_string_equal(agent_driver_nodelist(&d, "1", 12), "SEND NODE_LIST 2; NOTHING");
    assert_string_equal(agent_driver_cast_done(&d), "");
    agent_driver_fini(&d);
}

/* The arbiter is about to decide again, so echoes must not renew its old ACK. */
TEST(lease_is_not_renewed_after_the_arbiter_defers_its_decision)
{
    enum wire_vote asks[] = {WIRE_VOTE_ASK_LATER, WIRE_VOTE_WAIT_FOR_REPLY};

    for (size_t i = 0; i < 2; i++) {
        granted(OURS);
        agent_driver_pass_answered(&d, 10000);
        agent_driver_vote(&d, asks[i], 8);
        uint64_t until = d.until_ms;
        assert_true(until <= d.now_ms + 2500);
        agent_driver_pass_answered(&d, until - d.now_ms - 1);
        assert_int_equal(d.cast, AGENT_CAST_YES);
        assert_int_equal(d.until_ms, until);
        assert_null(strstr(agent_driver_pass_answered(&d, 1), "CLOSE"));
        assert_int_equal(d.cast, AGENT_CAST_NO);
        assert_non_null(strstr(agent_driver_vote(&d, WIRE_VOTE_ACK, 8), "YES"));
        agent_driver_pass_answered(&d, 10000);
        assert_int_equal(d.cast, AGENT_CAST_YES);
        agent_driver_fini(&d);
    }
}

TEST(deferred_decision_does_not_shorten_the_wait_in_a_later_ring)
{
    granted(OURS);
    agent_driver_vote(&d, WIRE_VOTE_ASK_LATER, 8);
    agent_driver_pass_answered(&d, 2500);
    agent_driver_quorum(&d, false);
    agent_driver_nodelist(&d, "1", 12);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_int_equal(d.cast, AGENT_CAST_NOTHING);
    agent_driver_fini(&d);
}

TEST(lease_is_still_renewed_after_a_no_change_reply)
{
    granted(OURS);
    agent_driver_vote(&d, WIRE_VOTE_NO_CHANGE, 8);
    agent_driver_pass_answered(&d, 10000);
    assert_int_equal(d.cast, AGENT_CAST_YES);
    agent_driver_fini(&d);
}

/* quorum.device.timeout drops from 10 s to 2.5 s, while the heartbeat interval stays the same. */
TEST(changed_device_timeout_takes_effect_immediately)
{
    granted(OURS);
    assert_string_equal(agent_driver_config(&d), "");
    d.config.timing.device_timeout_ms = 2500;
    assert_string_equal(agent_driver_config(&d), "YES until +2500; SEND SET_OPTION");
    agent_driver_fini(&d);
}

TEST(device_casts_nothing_in_a_new_ring_until_the_arbiter_decides)
{
    granted(OURS);
    assert_string_equal(agent_driver_nodelist(&d, "1", 12), "SEND NODE_LIST 2; NOTHING");
    agent_driver_pass_answered(&d, 10000);
    assert_int_equal(d.cast, AGENT_CAST_NOTHING);
    assert_string_equal(agent_driver_vote(&d, WIRE_VOTE_ACK, 12), "YES until +2500; SEND VOTE_INFO_REPLY");
    agent_driver_fini(&d);
}

TEST(device_casts_no_if_the_arbiter_does_not_decide_in_time)
{
    granted(OURS);
    agent_driver_nodelist(&d, "1", 12);
    agent_driver_pass_answered(&d, 26999);
    assert_int_equal(d.cast, AGENT_CAST_NOTHING);
    agent_driver_pass_answered(&d, 1);
    assert_int_equal(d.cast, AGENT_CAST_NO);
    agent_driver_fini(&d);
}

/*
 * The voter may report its own NO before the agent's timer fires. The agent must still close the connection,
 * because the arbiter does not repeat an ACK within a session.
 */
TEST(lease_expiry_noticed_before_its_timer_fires_closes_the_connection)
{
    granted(OURS);
    d.now_ms += 2600;
    assert_non_null(strstr(agent_driver_cast_done(&d), "CLOSE"));
    assert_int_equal(d.cast, AGENT_CAST_NO);
    agent_driver_fini(&d);
}

TEST(device_in_a_new_ring_casts_no_at_lease_expiry_if_the_arbiter_is_silent)
{
    granted(OURS);
    agent_driver_nodelist(&d, "1", 12);
    agent_driver_pass(&d, 2500);
    assert_int_equal(d.cast, AGENT_CAST_NO);
    agent_driver_fini(&d);
}

TEST(vote_outlasts_a_disconnect_from_our_arbiter_until_the_lease_expires)
{
    granted(OURS);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_int_equal(d.cast, AGENT_CAST_YES);
    agent_driver_pass(&d, 2499);
    assert_int_equal(d.cast, AGENT_CAST_YES);
    agent_driver_pass(&d, 1);
    assert_int_equal(d.cast, AGENT_CAST_NO);
    agent_driver_fini(&d);
}

TEST(disconnect_from_an_upstream_arbiter_withdraws_the_vote_at_once)
{
    granted(UPSTREAM);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_DISCONNECTED), "NO");
    assert_int_equal(agent_driver_logged(&d, "lease has expired"), 0);
    agent_driver_fini(&d);
}

static void reconnect(void)
{
    agent_driver_pass(&d, 200);
    agent_driver_resolved(&d, 1);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    agent_driver_preinit_reply(&d, WIRE_TLS_REQUIRED);
    agent_driver_event(&d, AGENT_EV_SECURED);
    agent_driver_init_reply(&d, WIRE_ERROR_NONE);
}

/* The arbiter may already be counting down the old lease, so only an ACK in the new session renews it. */
TEST(reconnect_does_not_extend_the_lease_until_a_new_ack)
{
    granted(OURS);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    uint64_t until = d.until_ms;
    reconnect();
    assert_int_equal(d.cast, AGENT_CAST_YES);
    agent_driver_pass_answered(&d, until - d.now_ms - 1);
    assert_int_equal(d.cast, AGENT_CAST_YES);
    assert_int_equal(d.until_ms, until);
    agent_driver_pass_answered(&d, 1);
    assert_int_not_equal(d.cast, AGENT_CAST_YES);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    assert_int_equal(d.cast, AGENT_CAST_YES);
    assert_true(d.until_ms > d.now_ms + 1900);
    agent_driver_fini(&d);
}

/* The arbiter goes by the new, shorter lease, and so may give the vote away before the old lease ends. */
TEST(shorter_lease_of_a_new_session_also_limits_the_old_grant)
{
    for (int again = 0; again < 2; again++) {
        granted(OURS);
        d.config.timing.heartbeat_ms = 1000;
        d.config.timing.echo_ms = 250;
        d.config.timing.lease_ms = 1250;
        agent_driver_config(&d);
        uint64_t start_ms = d.now_ms;
        agent_driver_resolved(&d, 1);
        agent_driver_event(&d, AGENT_EV_CONNECTED);
        agent_driver_preinit_reply(&d, WIRE_TLS_REQUIRED);
        agent_driver_event(&d, AGENT_EV_SECURED);
        agent_driver_init_reply(&d, WIRE_ERROR_NONE);
        assert_int_equal(d.cast, AGENT_CAST_YES);
        assert_int_equal(d.until_ms, start_ms + 1250);
        if (again)
            agent_driver_event(&d, AGENT_EV_DISCONNECTED);
        agent_driver_pass(&d, 1249);
        assert_int_equal(d.cast, AGENT_CAST_YES);
        agent_driver_pass(&d, 1);
        assert_int_equal(d.cast, AGENT_CAST_NO);
        agent_driver_fini(&d);
    }
}

TEST(disconnected_device_in_a_new_ring_casts_no_when_its_lease_expires)
{
    granted(OURS);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    agent_driver_pass(&d, 1000);
    agent_driver_nodelist(&d, "1", 12);
    assert_int_equal(d.cast, AGENT_CAST_NOTHING);
    agent_driver_pass(&d, 1500);
    assert_int_equal(d.cast, AGENT_CAST_NO);
    agent_driver_fini(&d);
}

/*
 * The lease has just expired when the vote arrives, so the session ends. The next session has new message
 * numbers.
 */
TEST(vote_from_a_closed_session_is_not_confirmed_in_the_next)
{
    granted(OURS);
    d.hold_casts = true;
    d.now_ms += 2600;
    assert_non_null(strstr(agent_driver_vote(&d, WIRE_VOTE_ACK, 8), "CLOSE"));
    reconnect();
    assert_string_equal(agent_driver_cast_done(&d), "");
    agent_driver_fini(&d);
}

/* Gets an ACK from host a, and then reaches host b. INIT waits for a NO, which the voter has yet to cast. */
static void switch_to_another_arbiter(void)
{
    agent_driver_init(&d, OURS);
    d.config.hosts[1] = "b";
    d.config.host_count = 2;
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 8);
    agent_driver_resolved(&d, 1);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    agent_driver_preinit_reply(&d, WIRE_TLS_REQUIRED);
    agent_driver_event(&d, AGENT_EV_SECURED);
    agent_driver_init_reply(&d, WIRE_ERROR_NONE);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    agent_driver_pass_answered(&d, 600);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_non_null(strstr(agent_driver_pass(&d, 200), "RESOLVE a"));
    agent_driver_resolved(&d, 1);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_non_null(strstr(agent_driver_pass(&d, 200), "RESOLVE b"));
    agent_driver_resolved(&d, 1);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    assert_int_equal(d.cast, AGENT_CAST_YES);
    agent_driver_preinit_reply(&d, WIRE_TLS_REQUIRED);
    d.hold_casts = true;
    assert_string_equal(agent_driver_event(&d, AGENT_EV_SECURED), "NO");
}

TEST(vote_is_withdrawn_before_switching_to_another_arbiter)
{
    switch_to_another_arbiter();
    assert_string_equal(agent_driver_cast_done(&d), "SEND INIT");
    assert_string_equal(agent_driver_cast_done(&d), "");
    agent_driver_init_reply(&d, WIRE_ERROR_NONE);
    assert_int_equal(d.cast, AGENT_CAST_NO);

    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    d.hold_casts = false;
    agent_driver_reconnect(&d); /* back to the first host */
    assert_int_equal(agent_driver_status(&d).host, 0);
    assert_int_equal(d.cast, AGENT_CAST_NO);
    assert_int_equal(agent_driver_logged(&d, "lease has expired"), 0);
    agent_driver_fini(&d);
}

TEST(init_that_was_waiting_does_not_hold_up_the_next_connection)
{
    switch_to_another_arbiter();
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_non_null(strstr(agent_driver_pass(&d, 600), "RESOLVE a"));
    agent_driver_resolved(&d, 1);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    agent_driver_preinit_reply(&d, WIRE_TLS_REQUIRED);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_SECURED), "SEND INIT");
    agent_driver_fini(&d);
}

TEST(shutdown_while_init_waits_for_the_withdrawal_stops_without_sending_init)
{
    switch_to_another_arbiter();
    assert_string_equal(agent_driver_event(&d, AGENT_EV_SHUTDOWN), "NO");
    assert_false(d.stopped);
    assert_string_equal(agent_driver_cast_done(&d), "CLEAN_SHUTDOWN; STOP");
    agent_driver_fini(&d);
}

/* The node's lease has ended, so another node may have the vote by now. */
TEST(node_whose_lease_expired_casts_no_at_once_in_a_new_ring)
{
    agent_driver_ready(&d, OURS);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    agent_driver_pass(&d, 2700);
    agent_driver_resolved(&d, 1);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    agent_driver_preinit_reply(&d, WIRE_TLS_UNSUPPORTED);
    agent_driver_init_reply(&d, WIRE_ERROR_NONE);
    assert_string_equal(agent_driver_nodelist(&d, "1", 12), "SEND NODE_LIST 2; NO");
    agent_driver_fini(&d);
}

/* The arbiter knows of no vote that this node holds, and so would not make the other side wait for it. */
TEST(quorate_node_that_never_got_a_vote_casts_no_at_once_in_a_new_ring)
{
    agent_driver_ready(&d, OURS);
    agent_driver_quorum(&d, true);
    assert_string_equal(agent_driver_nodelist(&d, "1", 12), "SEND NODE_LIST 2; NO");
    agent_driver_fini(&d);
}

/* The majority gets its vote at once, whether or not this node's report arrives. */
TEST(ffsplit_minority_casts_no_without_waiting_for_the_arbiter)
{
    for (uint32_t count = 2; count <= 4; count++) {
        agent_driver_ready(&d, OURS);
        agent_driver_list_nodes(&d, count);
        agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
        agent_driver_quorum(&d, true);
        agent_driver_nodelist(&d, "1", 12);
        assert_int_equal(d.cast, count == 2 ? AGENT_CAST_NOTHING : AGENT_CAST_NO);
        agent_driver_fini(&d);
    }
}

TEST(heuristics_run_before_the_membership_is_reported)
{
    agent_driver_init(&d, OURS);
    d.config.heuristics_active = true;
    agent_driver_config(&d);
    assert_string_equal(agent_driver_nodelist(&d, "1,2", 8), "RESOLVE a; HEURISTICS 0; NOTHING");
    agent_driver_heuristics(&d, AGENT_RUN_MEMBERSHIP, WIRE_HEURISTICS_PASS);
    agent_driver_resolved(&d, 1);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    agent_driver_preinit_reply(&d, WIRE_TLS_UNSUPPORTED);
    assert_string_equal(agent_driver_init_reply(&d, WIRE_ERROR_NONE), "SEND ECHO_REQUEST; HEURISTICS 1");
    assert_string_equal(agent_driver_heuristics(&d, AGENT_RUN_CONNECT, WIRE_HEURISTICS_PASS),
                        "SEND SET_OPTION; SEND NODE_LIST 0; SEND NODE_LIST 2");
    assert_string_equal(agent_driver_heuristics(&d, AGENT_RUN_REGULAR, WIRE_HEURISTICS_PASS), "");
    assert_string_equal(agent_driver_heuristics(&d, AGENT_RUN_REGULAR, WIRE_HEURISTICS_FAIL),
                        "SEND HEURISTICS_CHANGE");
    agent_driver_fini(&d);
}

TEST(sessions_that_close_immediately_increase_the_reconnect_backoff)
{
    uint64_t first_ms = 0, last_ms = 0;

    agent_driver_init(&d, OURS);
    d.random = 0;
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 8);
    for (int i = 0; i < 8; i++) {
        uint64_t lost_ms;

        agent_driver_resolved(&d, 1);
        agent_driver_event(&d, AGENT_EV_CONNECTED);
        agent_driver_preinit_reply(&d, WIRE_TLS_UNSUPPORTED);
        agent_driver_init_reply(&d, WIRE_ERROR_NONE);
        agent_driver_event(&d, AGENT_EV_DISCONNECTED);
        lost_ms = d.now_ms;
        while (strstr(agent_driver_pass(&d, 10), "RESOLVE") == NULL)
            assert_true(d.now_ms < lost_ms + 5000);
        last_ms = d.now_ms - lost_ms;
        first_ms = i == 0 ? last_ms : first_ms;
    }
    assert_true(first_ms <= 110);
    assert_true(last_ms >= 500);
    agent_driver_fini(&d);
}

TEST(changing_the_port_reconnects_and_withdraws_the_vote)
{
    granted(OURS);
    d.config.port = 5999;
    assert_non_null(strstr(agent_driver_config(&d), "CLOSE; RESOLVE a"));
    agent_driver_resolved(&d, 1);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    agent_driver_preinit_reply(&d, WIRE_TLS_REQUIRED);
    agent_driver_event(&d, AGENT_EV_SECURED);
    assert_int_equal(d.cast, AGENT_CAST_NO); /* the old arbiter's vote ends before INIT */
    agent_driver_fini(&d);
}

TEST(disabling_heuristics_discards_their_last_result)
{
    agent_driver_init(&d, OURS);
    d.config.heuristics_active = true;
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 8);
    agent_driver_heuristics(&d, AGENT_RUN_MEMBERSHIP, WIRE_HEURISTICS_FAIL);
    d.config.heuristics_active = false;
    d.config.tie_breaker.mode = WIRE_TIE_BREAKER_HIGHEST;
    agent_driver_config(&d);
    agent_driver_pass(&d, 200);
    agent_driver_resolved(&d, 1);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    agent_driver_preinit_reply(&d, WIRE_TLS_UNSUPPORTED);
    d.list_heuristics = WIRE_HEURISTICS_FAIL;
    assert_non_null(strstr(agent_driver_init_reply(&d, WIRE_ERROR_NONE), "SEND NODE_LIST 2"));
    assert_int_equal(d.list_heuristics, WIRE_HEURISTICS_UNDEFINED);
    agent_driver_fini(&d);
}

TEST(shutdown_withdraws_the_vote_before_disconnecting)
{
    granted(OURS);
    d.hold_casts = true;
    assert_string_equal(agent_driver_event(&d, AGENT_EV_SHUTDOWN), "NO");
    assert_string_equal(agent_driver_cast_done(&d), "CLEAN_SHUTDOWN; STOP");
    assert_string_equal(agent_driver_quorum(&d, false), "");
    assert_int_equal(agent_deadline_ms(d.agent), AGENT_NEVER);
    agent_driver_fini(&d);
}

TEST(shutdown_times_out_if_the_voter_does_not_respond)
{
    granted(OURS);
    d.hold_casts = true;
    agent_driver_event(&d, AGENT_EV_SHUTDOWN);
    assert_string_equal(agent_driver_pass(&d, 2000), "CLOSE; STOP");
    agent_driver_fini(&d);
}

TEST(shutdown_waits_until_no_is_cast_in_the_newest_ring)
{
    uint64_t former;

    granted(OURS);
    d.hold_casts = true;
    assert_string_equal(agent_driver_event(&d, AGENT_EV_SHUTDOWN), "NO");
    former = d.cast_sequence;
    assert_string_equal(agent_driver_nodelist(&d, "1", 12), "SEND NODE_LIST 2; NO");
    d.cast_sequence = former;
    assert_string_equal(agent_driver_cast_done(&d), "");
    d.cast_sequence = former + 1;
    assert_string_equal(agent_driver_cast_done(&d), "CLEAN_SHUTDOWN; STOP");
    agent_driver_fini(&d);
}

TEST(shutdown_completes_at_once_if_corosync_is_gone)
{
    granted(OURS);
    d.hold_casts = true;
    agent_driver_event(&d, AGENT_EV_SHUTDOWN);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_CORE_LOST), "CLOSE; STOP");
    agent_driver_fini(&d);
}

TEST(stopped_device_does_not_act_on_a_late_first_ring)
{
    agent_driver_init(&d, OURS);
    agent_driver_config(&d);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_SHUTDOWN), "STOP");
    assert_string_equal(agent_driver_nodelist(&d, "1,2", 8), "");
    assert_false(d.joined);
    agent_driver_fini(&d);
}

TEST(losing_corosync_disconnects_from_the_arbiter_until_it_returns)
{
    granted(OURS);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_CORE_LOST), "CLOSE; NOTHING");
    assert_string_equal(agent_driver_pass(&d, 60000), "");
    assert_string_equal(agent_driver_nodelist(&d, "1", 16), "RESOLVE a; NOTHING");
    assert_int_equal(agent_driver_logged(&d, "lease has expired"), 0);
    agent_driver_fini(&d);
}

TEST(restarted_corosync_waits_for_the_arbiter_even_if_its_last_ring_never_synchronised)
{
    granted(OURS);
    agent_driver_nodelist(&d, "1", 12);
    agent_driver_core_ended(&d);
    assert_string_equal(agent_driver_nodelist(&d, "1", 16), "RESOLVE a; NOTHING");
    agent_driver_fini(&d);
}

/*
 * Once corosync has exited, the node has neither vote nor quorum, so the arbiter need not wait for a lease.
 */
TEST(corosync_exit_disconnects_cleanly_from_the_arbiter)
{
    granted(OURS);
    agent_driver_quorum(&d, false);
    assert_string_equal(agent_driver_core_ended(&d), "CLEAN_SHUTDOWN; NOTHING");
    agent_driver_fini(&d);

    granted(OURS);
    agent_driver_quorum(&d, true);
    assert_string_equal(agent_driver_core_ended(&d), "SEND NODE_LIST 3; CLEAN_SHUTDOWN; NOTHING");
    agent_driver_fini(&d);
}

/*
 * A hung corosync cannot withdraw the vote, so the device closes without a clean shutdown. It must not
 * reconnect, because it would report an outdated ring.
 */
TEST(device_stays_disconnected_while_corosync_hangs)
{
    struct agent_status status;

    granted(OURS);
    d.hold_casts = true;
    assert_string_equal(agent_driver_core_hung(&d, true), "CLOSE");
    assert_string_equal(agent_driver_pass(&d, 60000), "NO");
    agent_get_status(d.agent, &status);
    assert_non_null(strstr(status.why, "corosync does not answer"));
    assert_string_equal(agent_driver_core_hung(&d, true), "");
    assert_string_equal(agent_driver_core_hung(&d, false), "RESOLVE a");
    agent_driver_fini(&d);
}

TEST(corosync_hang_shorter_than_the_lease_keeps_the_vote)
{
    granted(OURS);
    agent_driver_core_hung(&d, true);
    agent_driver_pass(&d, 2000);
    assert_string_equal(agent_driver_core_hung(&d, false), "RESOLVE a");
    assert_int_equal(d.cast, AGENT_CAST_YES);
    agent_driver_fini(&d);
}

TEST(answer_from_a_corosync_that_never_hung_does_not_restart_the_wait_for_the_first_vote)
{
    agent_driver_init(&d, OURS);
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 8);
    assert_string_equal(agent_driver_resolved(&d, 0), "NO");
    assert_string_equal(agent_driver_core_hung(&d, false), "");
    agent_driver_fini(&d);
}

TEST(yes_is_cast_again_when_votequorum_reports_no_quorum)
{
    agent_driver_ready(&d, OURS);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    assert_null(strstr(agent_driver_quorum(&d, true), "YES"));
    assert_non_null(strstr(agent_driver_quorum(&d, false), "YES"));
    agent_driver_fini(&d);
}

/* Upstream's votequorum may have reinstated the vote since the NACK (docs/spec/observed.md). */
TEST(shutdown_casts_no_again_even_after_a_nack)
{
    granted(OURS);
    agent_driver_vote(&d, WIRE_VOTE_NACK, 8);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_SHUTDOWN), "NO; CLEAN_SHUTDOWN; STOP");
    agent_driver_fini(&d);
}

/* The arbiter would treat the confirmation as the end of a vote that is still being cast. */
TEST(nack_superseded_by_an_ack_is_not_confirmed)
{
    granted(OURS);
    d.hold_casts = true;
    agent_driver_vote(&d, WIRE_VOTE_NACK, 8);
    d.message.type = WIRE_ASK_FOR_VOTE_REPLY;
    d.message.u.vote.vote = WIRE_VOTE_ACK;
    assert_string_equal(agent_driver_message(&d), "YES until +2500");
    assert_string_equal(agent_driver_cast_done(&d), "");
    agent_driver_fini(&d);
}

TEST(device_keeps_its_vote_if_an_ack_soon_follows_an_ask_later_reply)
{
    granted(OURS);
    agent_driver_vote(&d, WIRE_VOTE_ASK_LATER, 8);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    assert_null(strstr(agent_driver_pass_answered(&d, 10000), "NO"));
    agent_driver_fini(&d);
}
