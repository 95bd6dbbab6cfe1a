/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests what the device's requests tell the arbiter about the node, its ring and its heuristics. */
#include <string.h>

#include "tests/unit/qdevice/agent_driver.h"
#include "tests/unit/support/unit.h"

static struct agent_driver d;

/* Starts each test with node 1 in a ring of both nodes. It is connected, but has no verdict yet. */
static int set_up(void **state)
{
    (void)state;
    agent_driver_ready(&d, true);
    return 0;
}

AGENT_DRIVER_FIXTURE(d, set_up);

/* ---- INIT and the node lists ---- */

TEST(init_states_the_node_its_settings_its_ring_and_its_lease)
{
    d.config.algorithm = WIRE_ALGORITHM_LMS;
    d.config.tie_breaker = (struct wire_tie_breaker){WIRE_TIE_BREAKER_NODE_ID, 2};
    strcpy(d.config.node_name, "n1");
    agent_driver_config(&d);
    agent_driver_reconnect(&d);
    assert_int_equal(d.init.node_id, 1);
    assert_int_equal(d.init.node_name.size, 2);
    assert_int_equal(d.init.instance, d.config.instance);
    assert_int_equal(d.init.algorithm, WIRE_ALGORITHM_LMS);
    assert_true(wire_tie_breaker_equal(d.init.tie_breaker, d.config.tie_breaker));
    assert_int_equal(d.init.ring_id.seq, 8);
    assert_int_equal(d.init.heartbeat_ms, d.config.timing.heartbeat_ms);
    assert_int_equal(d.init.lease.lease_ms, d.config.timing.lease_ms);
    assert_int_equal(d.init.lease.hold_ms, d.config.timing.hold_ms);
    assert_int_not_equal(d.init.supported_messages.size, 0);
    assert_int_not_equal(d.init.supported_options.size, 0);
}

TEST(session_begins_with_the_node_list_the_ring_and_the_quorum)
{
    assert_string_equal(d.lists[WIRE_LIST_INITIAL_CONFIG].nodes, "1,2");
    assert_string_equal(d.lists[WIRE_LIST_MEMBERSHIP].nodes, "1,2");
    assert_string_equal(d.lists[WIRE_LIST_QUORUM].nodes, "1,2");
}

TEST(new_ring_is_reported_with_its_members)
{
    agent_driver_nodelist(&d, "1,3", 12);
    assert_string_equal(d.lists[WIRE_LIST_MEMBERSHIP].nodes, "1,3");
    assert_int_equal(d.lists[WIRE_LIST_MEMBERSHIP].ring_id.seq, 12);
}

/* After a NACK, the arbiter makes the winner wait for this report. */
TEST(loss_and_return_of_quorum_are_reported)
{
    for (int quorate = 0; quorate < 2; quorate++) {
        assert_string_equal(agent_driver_quorum(&d, quorate), "SEND NODE_LIST 3");
        assert_int_equal(d.lists[WIRE_LIST_QUORUM].quorate, quorate);
    }
}

TEST(host_information_is_sent_when_it_changes_but_only_in_a_session)
{
    for (uint32_t expected_votes = 3; expected_votes <= 4; expected_votes++) {
        agent_describe_host(d.agent, false, false, expected_votes, 1);
        assert_string_equal(agent_driver_event(&d, AGENT_EV_TIME), "SEND SET_OPTION");
    }
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    agent_describe_host(d.agent, false, false, 5, 1);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_TIME), "");
}

TEST(arbiter_is_told_why_the_device_stops_before_the_connection_closes)
{
    struct agent_event event = {.type = AGENT_EV_SHUTDOWN, .u.stopping = "leave"};

    assert_string_equal(agent_driver_step(&d, &event), "SEND SET_OPTION; NO; CLEAN_SHUTDOWN; STOP");
}

/* ---- heuristics ---- */

static void switch_heuristics(bool is_on)
{
    d.config.heuristics_active = is_on;
    agent_driver_config(&d);
}

TEST(each_change_of_the_heuristics_is_reported)
{
    switch_heuristics(true);
    agent_driver_heuristics(&d, AGENT_RUN_REGULAR, WIRE_HEURISTICS_FAIL);
    assert_int_equal(d.heuristics, WIRE_HEURISTICS_FAIL);
    agent_driver_heuristics(&d, AGENT_RUN_REGULAR, WIRE_HEURISTICS_PASS);
    assert_int_equal(d.heuristics, WIRE_HEURISTICS_PASS);
}

TEST(ring_is_reported_only_with_the_result_of_its_own_run)
{
    struct agent_event outdated = {.type = AGENT_EV_HEURISTICS};

    switch_heuristics(true);
    agent_driver_nodelist(&d, "1", 12);
    outdated.u.heuristics.run = AGENT_RUN_MEMBERSHIP;
    outdated.u.heuristics.sequence = d.run_sequence;
    outdated.u.heuristics.result = WIRE_HEURISTICS_PASS;
    agent_driver_nodelist(&d, "1", 16);
    assert_string_equal(agent_driver_step(&d, &outdated), "");
    assert_string_equal(agent_driver_heuristics(&d, AGENT_RUN_REGULAR, WIRE_HEURISTICS_PASS), "");
    assert_string_equal(agent_driver_heuristics(&d, AGENT_RUN_MEMBERSHIP, WIRE_HEURISTICS_FAIL),
                        "SEND NODE_LIST 2");
    assert_int_equal(d.list_heuristics, WIRE_HEURISTICS_FAIL);
}

TEST(new_session_does_not_report_a_new_ring_with_the_result_of_the_previous_ring)
{
    switch_heuristics(true);
    agent_driver_heuristics(&d, AGENT_RUN_REGULAR, WIRE_HEURISTICS_PASS);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    agent_driver_nodelist(&d, "1", 12);
    agent_driver_reconnect(&d);
    assert_string_equal(d.output, "SEND ECHO_REQUEST");
    agent_driver_heuristics(&d, AGENT_RUN_MEMBERSHIP, WIRE_HEURISTICS_FAIL);
    assert_int_equal(d.lists[WIRE_LIST_MEMBERSHIP].ring_id.seq, 12);
    assert_int_equal(d.list_heuristics, WIRE_HEURISTICS_FAIL);
}

TEST(result_that_arrives_after_the_heuristics_were_switched_off_is_not_reported)
{
    switch_heuristics(true);
    agent_driver_nodelist(&d, "1", 12);
    switch_heuristics(false);
    assert_string_equal(agent_driver_heuristics(&d, AGENT_RUN_MEMBERSHIP, WIRE_HEURISTICS_FAIL),
                        "SEND NODE_LIST 2");
    assert_int_equal(d.list_heuristics, WIRE_HEURISTICS_UNDEFINED);
    assert_string_equal(agent_driver_heuristics(&d, AGENT_RUN_REGULAR, WIRE_HEURISTICS_FAIL), "");
}

TEST(run_of_the_heuristics_does_not_outlast_corosync)
{
    switch_heuristics(true);
    agent_driver_nodelist(&d, "1", 12);
    agent_driver_core_ended(&d);
    switch_heuristics(false);
    agent_driver_nodelist(&d, "1", 16);
    agent_driver_reconnect(&d);
    assert_string_equal(agent_driver_heuristics(&d, AGENT_RUN_MEMBERSHIP, WIRE_HEURISTICS_FAIL), "");
}
