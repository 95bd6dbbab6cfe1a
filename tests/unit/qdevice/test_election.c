/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the pre-election with two connected agents (agent_pair.h). Arrays are indexed by node ID. */
#include <string.h>

#include "common/base/array.h"
#include "tests/unit/qdevice/agent_pair.h"
#include "tests/unit/support/unit.h"

FIXTURE(set_up, tear_down);

/* ---- the election ---- */

TEST(node_is_elected_after_the_delay_and_keeps_the_vote_when_left_alone)
{
    pass(DELAY_MS - 1);
    settle();
    assert_no_election();
    pass(1);
    settle();
    assert_elected(1);
    for (uint32_t id = 1; id <= 2; id++)
        assert_string_equal(
            status(id).without_arbiter,
            "Node 1 was elected. If node 2 fails, node 1 continues; if node 1 fails, the cluster stops.");
    set_ring(false);
    pass(3600000);
    assert_elected(1);
    assert_non_null(strstr(status(1).why, "Yes: this node was elected"));
    assert_non_null(strstr(status(2).why, "quorate confirm-off 1"));
}

TEST(elected_node_delays_its_vote_until_the_peer_can_notice_the_partition)
{
    d[1].config.timing.skew_ms = 15000; /* longer than quorum.device.timeout */
    agent_driver_config(&d[1]);
    wait_for_election();
    set_ring(false);
    pass(7000);
    set_ring(false);
    for (int i = 0; i < 8; i++) {
        assert_int_equal(d[1].cast, AGENT_CAST_NOTHING);
        assert_true(d[1].until_ms > now_ms + 1000);
        pass(1000);
    }
    assert_elected(1);
    set_ring(true);
    set_ring(false);
    set_ring(true);
    assert_elected(1);
    set_ring(false);
    reach_arbiter(1);
    assert_elected(1);
}

TEST(elected_node_votes_as_soon_as_the_peer_must_have_noticed_the_partition)
{
    d[1].config.timing.skew_ms = 1500; /* between two polls */
    agent_driver_config(&d[1]);
    wait_for_election();
    set_ring(false);
    pass(1499);
    assert_int_equal(d[1].cast, AGENT_CAST_NOTHING);
    pass(1);
    assert_elected(1);
}

TEST(no_election_starts_while_one_node_reaches_the_arbiter)
{
    reach_arbiter(2);
    pass(10 * DELAY_MS);
    settle();
    assert_no_election();
    agent_driver_event(&d[2], AGENT_EV_DISCONNECTED);
    pass(DELAY_MS / 4);
    settle();
    assert_no_election();
    wait_for_election();
    assert_elected(1);
}

TEST(tie_breaker_decides_which_node_is_elected)
{
    static const struct {
        struct wire_tie_breaker of[3];
        uint32_t winner;
    } cases[] = {
        {{{0}, {WIRE_TIE_BREAKER_HIGHEST, 0}, {WIRE_TIE_BREAKER_HIGHEST, 0}}, 2},
        {{{0}, {WIRE_TIE_BREAKER_NODE_ID, 2}, {WIRE_TIE_BREAKER_NODE_ID, 2}}, 2},
        {{{0}, {WIRE_TIE_BREAKER_NODE_ID, 9}, {WIRE_TIE_BREAKER_NODE_ID, 9}}, 1},
        {{{0}, {WIRE_TIE_BREAKER_LOWEST, 0}, {WIRE_TIE_BREAKER_HIGHEST, 0}}, 1},
        {{{0}, {WIRE_TIE_BREAKER_HIGHEST, 0}, {WIRE_TIE_BREAKER_LOWEST, 0}}, 1},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        set_up(state);
        for (uint32_t id = 1; id <= 2; id++) {
            d[id].config.tie_breaker = cases[i].of[id];
            agent_driver_config(&d[id]);
        }
        wait_for_election();
        assert_elected(cases[i].winner);
    }
}

TEST(election_moves_to_the_peer_only_if_its_heuristics_are_better)
{
    set_heuristics(1, WIRE_HEURISTICS_FAIL);
    set_heuristics(2, WIRE_HEURISTICS_PASS);
    wait_for_election();
    assert_elected(2);
    set_heuristics(1, WIRE_HEURISTICS_PASS);
    settle();
    assert_elected(2);
    set_heuristics(2, WIRE_HEURISTICS_FAIL);
    settle();
    assert_elected(1);
}

TEST(simultaneous_proposals_elect_only_one_node)
{
    for (uint32_t id = 1; id <= 2; id++)
        set_heuristics(id, WIRE_HEURISTICS_FAIL);
    settle();
    pass(DELAY_MS);
    assert_true(deliver_from(1));
    set_heuristics(2, WIRE_HEURISTICS_PASS); /* node 2 proposes */
    assert_true(deliver_from(2));            /* an older message, so node 1 proposes too */
    settle();
    assert_elected(2);
}

TEST(election_ends_when_the_unelected_node_reaches_the_arbiter)
{
    wait_for_election();
    reach_arbiter(1);
    settle();
    assert_elected(1);
    agent_driver_event(&d[1], AGENT_EV_DISCONNECTED);
    reach_arbiter(2);
    settle();
    assert_no_election();
    for (uint32_t id = 1; id <= 2; id++)
        assert_int_equal(d[id].cast, AGENT_CAST_YES);
}

TEST(reaching_the_arbiter_during_a_partition_does_not_end_the_election)
{
    wait_for_election();
    set_ring(false);
    for (uint32_t id = 1; id <= 2; id++)
        reach_arbiter(id);
    settle();
    assert_elected(1);
}

TEST(extended_lease_holder_is_elected_as_soon_as_the_peer_returns)
{
    set_ring(false);
    reach_arbiter(2);
    agent_driver_vote_extended(&d[2], WIRE_VOTE_ACK, ring_seq, (struct wire_extended){2, WIRE_FOREVER_S, 7});
    agent_driver_event(&d[2], AGENT_EV_DISCONNECTED);
    set_ring(true);
    settle();
    assert_elected(2);
    assert_true(wire_numbers_have(&disk[1].ended, 7));
    assert_int_equal(status(2).extended_s, 0);

    set_heuristics(1, WIRE_HEURISTICS_PASS); /* the old lease does not decide the next election */
    wait_for_election();
    assert_elected(1);
}

TEST(former_lease_holder_is_not_elected_early_after_a_normal_ack)
{
    set_ring(false);
    reach_arbiter(2);
    agent_driver_vote_extended(&d[2], WIRE_VOTE_ACK, ring_seq, (struct wire_extended){2, WIRE_FOREVER_S, 7});
    set_ring(true);
    agent_driver_vote(&d[2], WIRE_VOTE_ACK, ring_seq);
    agent_driver_event(&d[2], AGENT_EV_DISCONNECTED);
    settle();
    assert_no_election();
}

TEST(former_lease_holder_is_elected_early_if_its_ack_arrives_after_the_lease)
{
    set_ring(false);
    reach_arbiter(2);
    agent_driver_vote_extended(&d[2], WIRE_VOTE_ACK, ring_seq, (struct wire_extended){2, WIRE_FOREVER_S, 7});
    set_ring(true);
    d[2].now_ms += 2600;
    agent_driver_vote(&d[2], WIRE_VOTE_ACK, ring_seq);
    settle();
    assert_elected(2);
}

TEST(promise_not_to_vote_is_sent_only_after_the_voter_confirms)
{
    agent_driver_resolved(&d[2], 0);
    pass(DELAY_MS);
    assert_int_equal(d[2].cast, AGENT_CAST_NO);
    d[2].hold_casts = true;
    settle();
    assert_true(disk[2].promise != 0);
    assert_false(is_elected(1));
    agent_driver_cast_done(&d[2]);
    settle();
    assert_elected(1);
}

TEST(promise_is_released_only_after_the_elected_node_has_cast_no)
{
    wait_for_election();
    d[1].hold_casts = true;
    d[1].config.without_arbiter_s = 0;
    agent_driver_config(&d[1]);
    settle();
    assert_true(status(2).promised);
    agent_driver_cast_done(&d[1]);
    settle();
    assert_false(status(2).promised);
}

TEST(node_stops_being_elected_when_its_corosync_exits)
{
    for (int is_alone = 0; is_alone <= 1; is_alone++) {
        set_up(state);
        wait_for_election();
        if (is_alone)
            set_ring(false);
        agent_driver_core_ended(&d[1]);
        assert_false(is_elected(1));
        assert_int_equal(d[1].multicast_count, 0);
    }
}

/* ---- stopping ---- */

TEST(elected_node_hands_over_to_the_peer_before_shutting_down)
{
    wait_for_election();
    d[1].hold_casts = true;
    agent_driver_event(&d[1], AGENT_EV_SHUTDOWN);
    assert_int_equal(d[1].cast, AGENT_CAST_NO);
    assert_int_equal(d[1].multicast_count, 0);
    d[1].hold_casts = false;
    agent_driver_cast_done(&d[1]);
    while (!d[1].stopped)
        assert_true(advance(1));
    assert_elected(2);
    set_ring(false);
    assert_elected(2);
}

TEST(shutdown_elects_the_peer_without_waiting_for_the_election_delay)
{
    agent_driver_event(&d[1], AGENT_EV_SHUTDOWN);
    settle();
    assert_true(d[1].stopped);
    assert_elected(2);
}

TEST(shutdown_is_immediate_if_no_handover_is_needed)
{
    wait_for_election();
    agent_driver_event(&d[2], AGENT_EV_SHUTDOWN);
    assert_true(d[2].stopped);
    settle();
    assert_elected(1);

    set_up(state);
    for (uint32_t id = 1; id <= 2; id++)
        reach_arbiter(id);
    settle();
    agent_driver_event(&d[1], AGENT_EV_SHUTDOWN);
    assert_true(d[1].stopped);
    settle();
    assert_no_election();

    set_up(state);
    wait_for_election();
    for (uint32_t id = 1; id <= 2; id++)
        agent_driver_event(&d[id], AGENT_EV_SHUTDOWN);
    settle();
    tell_group();
    assert_true(d[1].stopped && d[2].stopped);
}

TEST(handover_at_shutdown_times_out)
{
    wait_for_election();
    agent_driver_event(&d[1], AGENT_EV_SHUTDOWN);
    pass(3999);
    assert_false(d[1].stopped);
    pass(1);
    assert_true(d[1].stopped);
}

/* A release that is lost with the process would keep the peer from voting until this node returns. */
TEST(shutdown_waits_until_the_peer_has_seen_the_release_of_its_promise)
{
    wait_for_election();
    d[1].config.without_arbiter_s = 0;
    agent_driver_config(&d[1]);
    agent_driver_event(&d[1], AGENT_EV_SHUTDOWN);
    assert_false(d[1].stopped);
    settle();
    assert_true(d[1].stopped);
    assert_false(status(2).promised);
}

TEST(handover_gets_its_full_time_if_the_lease_has_ended_just_before_the_shutdown)
{
    for (uint32_t id = 1; id <= 2; id++)
        reach_arbiter(id);
    settle();
    d[1].now_ms += 2600;
    agent_driver_event(&d[1], AGENT_EV_SHUTDOWN);
    pass(3999);
    assert_false(d[1].stopped);
}

TEST(shutdown_of_the_only_node_that_reaches_the_arbiter_elects_the_peer)
{
    reach_arbiter(1);
    settle();
    agent_driver_event(&d[1], AGENT_EV_SHUTDOWN);
    settle();
    assert_elected(2);
}

TEST(shutdown_skips_the_handover_if_corosync_hangs)
{
    wait_for_election();
    d[1].hold_casts = true;
    agent_driver_core_hung(&d[1], true);
    agent_driver_event(&d[1], AGENT_EV_SHUTDOWN);
    pass(2000);
    assert_true(d[1].stopped);
}

/* ---- settings ---- */

TEST(no_election_takes_place_if_the_settings_of_the_nodes_differ)
{
    start(2, 300, false);
    wait_for_election();
    assert_no_election();
    assert_non_null(strstr(status(1).without_arbiter, "No pre-election: the other node has a different"));
}

TEST(restart_with_a_different_setting_ends_the_election)
{
    wait_for_election();
    assert_elected(1);
    start(1, 0, false);
    settle();
    assert_no_election();
}

TEST(reload_of_the_setting_or_node_list_on_either_node_ends_the_election)
{
    for (uint32_t id = 1; id <= 2; id++) {
        set_up(state);
        wait_for_election();
        d[id].config.without_arbiter_s = 300;
        agent_driver_config(&d[id]);
        wait_for_election();
        assert_no_election();
        assert_non_null(strstr(status(OTHER(id)).without_arbiter, "has a different without_arbiter"));

        set_up(state);
        wait_for_election();
        agent_driver_list_nodes(&d[id], 3);
        wait_for_election();
        assert_no_election();
    }
}

TEST(reload_during_a_partition_does_not_end_the_election)
{
    wait_for_election();
    set_ring(false);
    d[2].config.without_arbiter_s = 0;
    agent_driver_list_nodes(&d[2], 3);
    settle();
    assert_elected(1);
    agent_driver_nodelist(&d[1], "1,2,3", 100);
    assert_false(is_elected(1));
    agent_driver_nodelist(&d[2], "1,2,3", 100);
    settle();
    assert_no_election();
}

/* The new partner has promised nothing. */
TEST(election_ends_if_the_partner_is_replaced_during_a_partition)
{
    wait_for_election();
    set_ring(false);
    d[1].nodes[1].node_id = 3;
    agent_driver_config(&d[1]);
    assert_false(is_elected(1));
    assert_int_equal(d[1].cast, AGENT_CAST_NO);
}

/* If the node waited for the arbiter's verdict instead, votequorum would keep counting its YES. */
TEST(node_that_loses_its_elected_status_casts_no_immediately)
{
    wait_for_election();
    reach_arbiter(1);
    set_ring(false);
    assert_elected(1);
    d[1].config.without_arbiter_s = 0;
    agent_driver_config(&d[1]);
    assert_int_equal(d[1].cast, AGENT_CAST_NO);
}

TEST(node_that_withdraws_an_unanswered_proposal_goes_on_waiting_for_the_arbiter)
{
    disk_fails[2] = true;
    wait_for_election();
    reach_arbiter(1);
    set_ring(false);
    d[1].config.without_arbiter_s = 0;
    agent_driver_config(&d[1]);
    assert_int_equal(d[1].cast, AGENT_CAST_NOTHING);
}

TEST(correcting_the_node_list_unblocks_the_election)
{
    d[2].nodes[0].node_id = 3;
    agent_driver_config(&d[2]);
    settle();
    d[2].nodes[0].node_id = 1;
    agent_driver_config(&d[2]);
    assert_true(status(2).election_is_blocked);
    settle();
    assert_false(status(2).election_is_blocked);
}

TEST(status_says_which_device_is_missing_from_the_process_group)
{
    tell_group(); /* the peer has not spoken since */
    assert_non_null(strstr(status(1).without_arbiter, "the other node's device is not running"));
    agent_driver_event(&d[1], AGENT_EV_GROUP);
    assert_non_null(strstr(status(1).without_arbiter, "this device has not joined"));
}

TEST(election_ends_if_the_peer_votes_without_taking_part)
{
    wait_for_election();
    assert_int_equal(agent_watched_node(d[1].agent), 0);
    set_ring(false);
    assert_int_equal(agent_watched_node(d[1].agent), 0);
    agent_driver_event(&d[2], AGENT_EV_SHUTDOWN);
    pass(100000);
    set_ring(true);
    pass(100000);
    assert_elected(1);
    assert_int_equal(agent_watched_node(d[1].agent), 2);
    agent_driver_event(&d[1], AGENT_EV_PEER_VOTES);
    assert_false(is_elected(1));
    assert_int_equal(d[1].cast, AGENT_CAST_NO);
}

/* ---- the disk ---- */

TEST(no_node_is_elected_if_the_peer_cannot_store_its_promise)
{
    disk_fails[2] = true;
    wait_for_election();
    assert_false(is_elected(1));
    assert_non_null(strstr(status(2).without_arbiter, "cannot write its promise"));
    assert_null(strstr(status(2).without_arbiter, "was elected"));
    assert_non_null(strstr(status(1).without_arbiter, "has not stored its promise"));
    assert_int_equal(agent_driver_logged(&d[2], "cannot be written"), 1);
    restart(1); /* each new promise is logged once */
    wait_for_election();
    assert_int_equal(agent_driver_logged(&d[2], "cannot be written"), 1);
    disk_fails[2] = false;
    pass(10000);
    settle();
    assert_elected(1);
}

TEST(slow_disk_is_not_reported_as_failing)
{
    pass(DELAY_MS);
    while (advance(1))
        assert_false(status(2).election_is_blocked);
    assert_elected(1);
    assert_int_equal(agent_driver_logged(&d[2], "cannot be written"), 0);
}

TEST(damaged_state_file_blocks_voting_until_the_peer_returns)
{
    set_ring(false);
    start(2, WIRE_FOREVER_S, true);
    reach_arbiter(2);
    assert_int_equal(d[2].cast, AGENT_CAST_NO);
    set_ring(true);
    settle();
    assert_no_election();
}

TEST(node_with_a_damaged_state_file_stays_blocked_while_the_peer_is_elected)
{
    wait_for_election();
    start(2, WIRE_FOREVER_S, true);
    assert_true(deliver_from(2));
    agent_driver_nodelist(&d[2], "2", ring_seq - 1); /* votequorum lags behind the process group */
    settle();
    assert_elected(1);
    tell_ring(2);
    settle();
    assert_elected(1);
}

/* ---- confirm-off ---- */

TEST(confirm_off_lets_the_unelected_node_vote_again)
{
    wait_for_election();
    assert_non_null(strstr(confirm_off(2, 1), "member of the ring"));
    assert_true(status(2).promised);
    set_ring(false);
    restart(1);
    assert_non_null(confirm_off(2, 2));
    assert_non_null(confirm_off(2, 3));
    assert_non_null(strstr(confirm_off(2, 1), "cannot be reached"));
    d[2].ours = false; /* Quorate's arbiter would have to agree first */
    reach_arbiter(2);
    assert_int_equal(d[2].cast, AGENT_CAST_NO);
    assert_null(confirm_off(2, 1));
    settle();
    assert_no_election();
    assert_int_equal(d[2].cast, AGENT_CAST_YES);
}

TEST(proposal_of_a_node_that_was_confirmed_off_is_forgotten)
{
    wait_for_election();
    agent_driver_nodelist(&d[2], "2", ring_seq + 4); /* the process group lags behind votequorum */
    d[2].ours = false;
    reach_arbiter(2);
    assert_null(confirm_off(2, 1));
    agent_driver_nodelist(&d[2], "1,2", ring_seq + 8);
    assert_false(status(2).promised);
}

/* The disk still has the same promise, but the write that erases it is under way. */
TEST(election_after_a_mistaken_confirm_off_waits_for_the_new_disk_write)
{
    pass(DELAY_MS);
    while (disk[2].promise == 0)
        assert_true(advance(1));
    set_ring(false); /* before node 1 has heard of the promise */
    d[2].ours = false;
    reach_arbiter(2);
    assert_null(confirm_off(2, 1));
    agent_driver_event(&d[2], AGENT_EV_DISCONNECTED);
    set_ring(true);
    while (deliver_from(1) || deliver_from(2))
        assert_false(is_elected(1));
    settle();
    assert_elected(1);
}

/* ---- messages ---- */

TEST(malformed_election_messages_are_ignored_and_logged_once)
{
    uint8_t proposal[43] = {2, 0x03, 0, 0, 0, 2, 0, 0, 0, 1, 0x80, 0, 0, 0, 0, 0, 0, 7};
    uint32_t warnings = d[2].warning_count;

    for (size_t size = 0; size <= sizeof(proposal); size++)
        if (size != 42)
            receive(2, proposal, size);
    proposal[0] = 3;
    receive(2, proposal, 42);
    proposal[0] = 2;
    proposal[10] = 0;
    receive(2, proposal, 42);
    assert_false(status(2).promised);
    assert_int_equal(d[2].warning_count, warnings + 1);
    tell_group(); /* a new member may run another version, so warn again */
    receive(2, proposal, 42);
    assert_int_equal(d[2].warning_count, warnings + 2);
    proposal[10] = 0x80;
    receive(2, proposal, 42);
    assert_int_equal(d[2].storing.promise, UINT64_C(0x8000000000000007));
}

static const char *receive_from(uint32_t id, uint32_t sender, struct agent_driver_multicast message)
{
    struct agent_event event = {.type = AGENT_EV_GROUP_MESSAGE,
                                .u.group_message = {sender, {message.bytes, message.size}}};

    return agent_driver_step(&d[id], &event);
}

TEST(only_the_partner_can_release_a_promise)
{
    struct agent_driver_multicast release;

    wait_for_election();
    d[1].config.without_arbiter_s = 0;
    agent_driver_config(&d[1]);
    release = d[1].multicasts[0];
    receive_from(2, 3, release);
    assert_true(status(2).promised);
    receive_from(2, 1, release);
    assert_false(status(2).promised);
}

/* The process group delivers each message to its sender too. */
TEST(end_of_a_lease_is_stored_only_from_the_message_of_another_node)
{
    struct agent_driver_multicast lease_has_ended = {.bytes = {[0] = 2, [41] = 7}, .size = 42};

    assert_string_equal(receive_from(1, 1, lease_has_ended), "");
    receive_from(1, 3, lease_has_ended);
    assert_true(wire_numbers_have(&d[1].storing.ended, 7));
}

/* Records each message of an election and a handover, and replays it at each step of a new election. */
TEST(replayed_messages_never_make_an_election_unsafe)
{
    struct agent_driver_multicast old[64];
    uint32_t senders[64];
    size_t count = 0;

    pass(DELAY_MS);
    for (int round = 0; round < 2; round++) {
        do {
            senders[count] = d[1].multicast_count > 0 ? 1 : 2;
            old[count] = d[senders[count]].multicasts[0];
            count += d[senders[count]].multicast_count > 0;
        } while (advance(1));
        agent_driver_event(&d[1], AGENT_EV_SHUTDOWN);
    }
    assert_in_range(count, 8, 63);
    for (size_t i = 0; i < count; i++) {
        for (unsigned steps = 0; steps < 10; steps++) {
            set_up(state);
            pass(DELAY_MS);
            advance(steps);
            receive(OTHER(senders[i]), old[i].bytes, old[i].size);
            check_safety();
            settle();
        }
    }
}

/* ---- interleavings ---- */

enum accident { CRASH, CRASH_AFTER_WRITE, STOP, PARTITION, ACCIDENT_COUNT };

static void suffer(unsigned number)
{
    uint32_t id = number % 2 + 1;
    enum accident accident = (enum accident)(number / 2);

    if (accident == CRASH_AFTER_WRITE && d[id].is_storing)
        disk[id] = d[id].storing;
    if (accident == CRASH || accident == CRASH_AFTER_WRITE)
        restart(id);
    else if (accident == STOP && !d[id].stopped)
        agent_driver_event(&d[id], AGENT_EV_SHUTDOWN);
    else if (accident == PARTITION)
        set_ring(id == 1 ? !is_whole : is_whole);
    check_safety();
}

/* Injects two faults into an election. Returns whether the second came before everything had settled. */
static bool run_case(unsigned first_at, unsigned first, unsigned second_at, unsigned second)
{
    bool was_busy;

    set_up(NULL);
    pass(DELAY_MS);
    advance(first_at);
    suffer(first);
    was_busy = advance(second_at);
    suffer(second);
    settle();
    pass(4000);
    for (uint32_t id = 1; id <= 2; id++)
        if (d[id].stopped)
            restart(id);
    if (!is_whole)
        set_ring(true);
    wait_for_election();
    assert_elected(is_elected(1) ? 1 : 2);
    return was_busy;
}

TEST(election_completes_safely_after_any_two_failures)
{
    unsigned length = 0;

    pass(DELAY_MS);
    while (advance(1))
        length++;
    for (unsigned first_at = 0; first_at <= length; first_at++)
        for (unsigned first = 0; first < 2 * ACCIDENT_COUNT; first++)
            for (unsigned second = 0; second < 2 * ACCIDENT_COUNT; second++)
                for (unsigned second_at = 0; run_case(first_at, first, second_at, second); second_at++)
                    continue;
}

TEST(promise_to_a_replaced_node_ends_when_all_configured_nodes_join)
{
    wait_for_election();
    set_ring(false);
    d[2].nodes[0].node_id = 3;
    agent_driver_config(&d[2]);
    assert_true(status(2).promised);
    assert_non_null(strstr(status(2).why, "quorate confirm-off 1"));
    agent_driver_nodelist(&d[2], "2,3", 100);
    assert_false(status(2).promised);
}

TEST(restarted_device_tells_the_peer_that_its_extended_lease_has_ended)
{
    disk[2].lease_number = 7;
    restart(2);
    settle();
    assert_true(wire_numbers_have(&disk[1].ended, 7));
}
