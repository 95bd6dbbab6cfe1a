/* SPDX-License-Identifier: BSD-3-Clause */
/* The device's side of the extended lease. The ordinary lease is 2,500 ms, and quorum.device.timeout 10 s. */
#include <string.h>

#include "tests/unit/qdevice/agent_driver.h"
#include "tests/unit/support/unit.h"

static struct agent_driver d;
static uint64_t number; /* the number of the extended lease that offer() grants */

static void offer(uint32_t seconds, uint64_t ring_seq)
{
    agent_driver_vote_extended(&d, WIRE_VOTE_ACK, ring_seq, (struct wire_extended){1, seconds, number});
}

static const char *propose(uint64_t id)
{
    d.message.type = WIRE_SET_OPTION_REPLY;
    d.message.present = WIRE_HAS_AGREEMENT;
    d.message.u.set_option = (struct wire_set_option){.agreement = {id, 300, 300}};
    return agent_driver_message(&d);
}

/* Starts each test with node 1 alone in ring 12, holding an extended lease of 300 s. */
static int set_up(void **state)
{
    (void)state;
    agent_driver_ready(&d, true);
    d.config.without_arbiter_s = 300;
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1", 12);
    number = 7;
    offer(300, 12);
    agent_driver_stored(&d, true);
    return 0;
}

AGENT_DRIVER_FIXTURE(d, set_up);

/* Asserts that the device casts YES for exactly `ms`, while the arbiter stays silent. */
static void expect_yes_for(uint64_t ms)
{
    while (ms > 1) {
        uint64_t part = ms > 1000 ? 1000 : ms - 1;

        assert_null(strstr(agent_driver_pass(&d, part), "NO"));
        assert_int_equal(d.cast, AGENT_CAST_YES);
        assert_true(d.until_ms > d.now_ms && d.until_ms <= d.now_ms + 10000);
        ms -= part;
    }
    agent_driver_pass(&d, 1);
    assert_int_equal(d.cast, AGENT_CAST_NO);
}

TEST(extended_lease_runs_from_the_last_answered_request)
{
    agent_driver_pass_answered(&d, 400000);
    expect_yes_for(300000);
}

TEST(echo_replies_after_a_reconnect_do_not_renew_the_extended_lease)
{
    uint64_t end_ms = d.now_ms + 300000;

    agent_driver_reconnect(&d);
    agent_driver_pass_answered(&d, 100000);
    expect_yes_for(end_ms - d.now_ms);
}

TEST(extended_lease_is_capped_by_the_configured_duration)
{
    offer(WIRE_FOREVER_S, 12);
    expect_yes_for(300000);
}

TEST(lowering_the_setting_shortens_a_running_extended_lease)
{
    d.config.without_arbiter_s = 20;
    agent_driver_config(&d);
    expect_yes_for(20000);
}

TEST(plain_ack_ends_the_extended_lease_before_the_device_confirms)
{
    d.hold_casts = true;
    assert_string_equal(agent_driver_vote(&d, WIRE_VOTE_ACK, 12),
                        "YES until +2500; STORE 0/0 promise 0; SEND SET_OPTION");
    d.hold_casts = false;
    assert_string_equal(agent_driver_cast_done(&d), "SEND VOTE_INFO_REPLY");
    expect_yes_for(2500);
}

/* The arbiter treats any confirmation of an ordinary vote as the end of the lease, even for an old ring. */
TEST(vote_for_an_earlier_ring_also_ends_the_extended_lease)
{
    agent_driver_nodelist(&d, "1", 16);
    assert_non_null(strstr(agent_driver_vote(&d, WIRE_VOTE_ACK, 12), "VOTE_INFO_REPLY"));
    assert_int_equal(d.cast, AGENT_CAST_NO);
    offer(300, 12);
    assert_int_equal(d.cast, AGENT_CAST_NO);
}

TEST(shorter_offer_for_an_earlier_ring_also_runs_from_the_last_answered_request)
{
    agent_driver_nodelist(&d, "1", 16);
    agent_driver_pass(&d, 1000);
    offer(20, 12);
    expect_yes_for(19000);
}

TEST(nack_ends_the_extended_lease)
{
    assert_string_equal(agent_driver_vote(&d, WIRE_VOTE_NACK, 12),
                        "NO; SEND VOTE_INFO_REPLY; STORE 0/0 promise 0; SEND SET_OPTION");
    assert_int_equal(agent_driver_status(&d).extended_until_ms, 0);
}

TEST(reload_ends_the_extended_lease_only_if_the_node_list_changes)
{
    agent_driver_pass(&d, 10000);
    d.config.has_config_version = true;
    agent_driver_config(&d);
    assert_int_equal(d.cast, AGENT_CAST_YES);
    d.nodes[1].node_id = 3;
    agent_driver_config(&d);
    assert_int_equal(d.cast, AGENT_CAST_NO);
}

TEST(reordering_the_node_list_does_not_end_the_extended_lease)
{
    agent_driver_list_nodes(&d, 4);
    agent_driver_nodelist(&d, "1,2", 16);
    number++;
    offer(300, 16);
    d.nodes[2].node_id = 4;
    d.nodes[3].node_id = 3;
    agent_driver_config(&d);
    expect_yes_for(300000);
}

TEST(init_states_the_extended_lease_that_the_device_holds)
{
    agent_driver_reconnect(&d);
    assert_int_equal(d.init.state.extended_s, 300);
    assert_int_equal(d.init.state.extended_number, number);
}

TEST(connecting_to_an_upstream_arbiter_ends_the_extended_lease)
{
    d.ours = false;
    agent_driver_reconnect(&d);
    agent_driver_pass_answered(&d, 2500);
    assert_int_not_equal(d.cast, AGENT_CAST_YES);
}

TEST(extended_lease_ends_when_corosync_exits)
{
    agent_driver_core_ended(&d);
    agent_driver_nodelist(&d, "1", 16);
    assert_int_not_equal(d.cast, AGENT_CAST_YES);
}

TEST(only_a_long_pause_makes_the_device_cast_no_before_resuming_yes)
{
    d.now_ms += 8000;
    assert_null(strstr(agent_driver_event(&d, AGENT_EV_TIME), "NO"));
    d.now_ms += 60000;
    assert_non_null(strstr(agent_driver_event(&d, AGENT_EV_TIME), "NO; YES until"));
}

TEST(only_a_long_corosync_hang_makes_the_device_cast_no_before_resuming_yes)
{
    agent_driver_pass_answered(&d, 10000);
    agent_driver_core_hung(&d, true);
    agent_driver_pass(&d, 3000);
    assert_null(strstr(agent_driver_core_hung(&d, false), "NO"));
    agent_driver_core_hung(&d, true);
    d.hold_casts = true;
    agent_driver_pass(&d, 6000);
    agent_driver_core_hung(&d, false);
    assert_int_equal(d.cast, AGENT_CAST_NO);
    agent_driver_cast_done(&d);
    assert_int_equal(d.cast, AGENT_CAST_YES);
}

TEST(lease_agreement_is_confirmed_only_after_it_is_stored_on_disk)
{
    assert_string_equal(propose(0xa), "STORE a/300 promise 0");
    assert_string_equal(propose(0xb), "");
    assert_string_equal(agent_driver_stored(&d, false), "");
    assert_non_null(strstr(agent_driver_pass_answered(&d, 10000), "STORE b/300 promise 0"));
    assert_non_null(strstr(agent_driver_stored(&d, true), "SEND SET_OPTION"));
}

TEST(extended_lease_ends_when_another_node_joins)
{
    agent_driver_pass(&d, 10000);
    assert_non_null(strstr(agent_driver_nodelist(&d, "1", 16), "YES until"));
    assert_null(strstr(agent_driver_nodelist(&d, "1,2", 20), "YES"));
    assert_true(wire_numbers_have(&d.storing.ended, number));
    assert_null(strstr(agent_driver_nodelist(&d, "1", 24), "YES"));
}

TEST(ended_extended_lease_is_not_accepted_again)
{
    agent_driver_nodelist(&d, "1,2", 16);
    agent_driver_nodelist(&d, "1", 20);
    offer(300, 20);
    expect_yes_for(2500);
}

TEST(any_new_ring_ends_the_extended_lease_of_a_multi_node_partition)
{
    agent_driver_list_nodes(&d, 4);
    agent_driver_nodelist(&d, "1,2", 16);
    number++;
    offer(300, 16);
    agent_driver_pass(&d, 30000);
    assert_int_equal(d.cast, AGENT_CAST_YES);
    agent_driver_nodelist(&d, "1,2", 20);
    assert_int_equal(d.cast, AGENT_CAST_NO);
}

/* The voter enforces next_ring_until_ms by itself, in case the agent is blocked when the ring changes. */
TEST(multi_node_partition_delays_a_new_ring_only_within_the_ordinary_lease)
{
    assert_int_equal(d.next_ring_until_ms, 0); /* a lone node keeps its lease in a new ring */
    agent_driver_list_nodes(&d, 4);
    agent_driver_nodelist(&d, "1,2", 16);
    number++;
    offer(300, 16);
    assert_int_equal(d.next_ring_until_ms, d.now_ms + 2500);
    agent_driver_pass(&d, 30000);
    assert_in_range(d.next_ring_until_ms, 1, d.now_ms);
}

TEST(extended_lease_is_accepted_only_by_exactly_half_of_the_nodes)
{
    static const char *const rings[] = {"1", "1,2", "1,2,3", "1,2,3,4"};

    agent_driver_list_nodes(&d, 4);
    for (uint64_t count = 1; count <= 4; count++) {
        agent_driver_nodelist(&d, rings[count - 1], 12 + count);
        number++;
        offer(300, 12 + count);
        expect_yes_for(count == 2 ? 300000 : 2500);
        agent_driver_reconnect(&d);
    }
}

TEST(extended_lease_is_accepted_only_in_an_ack_that_names_this_node)
{
    agent_driver_vote_extended(&d, WIRE_VOTE_NACK, 12, (struct wire_extended){1, 300, 8});
    assert_int_equal(d.cast, AGENT_CAST_NO);
    agent_driver_vote_extended(&d, WIRE_VOTE_ACK, 12, (struct wire_extended){2, 300, 9});
    expect_yes_for(2500);
}

TEST(only_the_extended_lease_carries_over_into_a_new_ring)
{
    offer(1, 12);
    assert_int_equal(d.until_ms, d.now_ms + 2500);
    assert_non_null(strstr(agent_driver_nodelist(&d, "1", 16), "YES until +1000"));
}

TEST(corosync_hang_during_one_lease_does_not_interrupt_the_next)
{
    agent_driver_core_hung(&d, true);
    agent_driver_pass(&d, 300000);
    agent_driver_core_hung(&d, false);
    agent_driver_reconnect(&d);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 12);
    number++;
    offer(300, 12);
    assert_null(strstr(d.output, "NO"));
}

/* The devices use the process group to tell each other that a lease has ended. */
TEST(device_in_a_four_node_cluster_joins_cpg_after_storing_the_lease_agreement)
{
    agent_driver_fini(&d);
    agent_driver_init(&d, true);
    agent_driver_list_nodes(&d, 4);
    agent_driver_nodelist(&d, "1,2,3,4", 8);
    agent_driver_reconnect(&d);
    assert_false(d.joined);
    propose(0xa);
    agent_driver_stored(&d, true);
    assert_true(d.joined);
}

static void force(void)
{
    struct agent_event event = {.type = AGENT_EV_CONFIRM_OFF, .u.confirm_off = {{1, {2}}, .force = true}};

    assert_non_null(strstr(agent_check_confirm_off(d.agent, &event.u.confirm_off), "can be reached"));
    expect_yes_for(300000);
    agent_driver_step(&d, &event);
    assert_null(strstr(agent_driver_pass(&d, 30000), "NO"));
    assert_int_equal(d.cast, AGENT_CAST_YES);
}

TEST(forced_vote_ends_when_the_membership_changes)
{
    force();
    assert_non_null(strstr(agent_driver_nodelist(&d, "1", 16), "YES until"));
    agent_driver_nodelist(&d, "1,2", 20);
    agent_driver_nodelist(&d, "1", 24);
    assert_int_equal(d.cast, AGENT_CAST_NO);
}

TEST(forced_vote_ends_with_the_first_decision_of_the_arbiter)
{
    force();
    agent_driver_reconnect(&d);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8); /* for an earlier ring, so it decides nothing */
    assert_int_equal(d.cast, AGENT_CAST_YES);
    agent_driver_vote(&d, WIRE_VOTE_NACK, 12);
    assert_int_equal(d.cast, AGENT_CAST_NO);
}
