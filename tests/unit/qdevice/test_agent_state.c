/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests what the device tells our arbiter, so that other nodes wait for it as long as they must, and no
 * longer.
 */
#include <string.h>

#include "tests/unit/qdevice/agent_driver.h"
#include "tests/unit/support/unit.h"

#define LEASE_NUMBER 7

static struct agent_driver d;

/* Starts each test with node 1 alone in ring 12, holding an extended lease. */
static int set_up(void **state)
{
    (void)state;
    agent_driver_ready(&d, true);
    d.config.without_arbiter_s = 300;
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1", 12);
    agent_driver_vote_extended(&d, WIRE_VOTE_ACK, 12, (struct wire_extended){1, 300, LEASE_NUMBER});
    agent_driver_stored(&d, true);
    return 0;
}

AGENT_DRIVER_FIXTURE(d, set_up);

/*
 * Asserts that the device connects once more, reports only the end of its lease, and then stays disconnected.
 */
static void expect_report_of_end(void)
{
    d.ended.count = 0;
    agent_driver_reconnect(&d);
    assert_string_equal(d.output, "SEND SET_OPTION");
    assert_true(wire_numbers_have(&d.ended, LEASE_NUMBER));
    assert_int_equal(d.state.extended_s, 0);
    d.message.type = WIRE_SET_OPTION_REPLY;
    d.message.present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER);
    assert_string_equal(agent_driver_message(&d), "CLOSE");
    assert_string_equal(agent_driver_pass(&d, 60000), "");
}

TEST(lease_end_is_reported_when_corosync_exits_slowly)
{
    agent_driver_event(&d, AGENT_EV_CORE_LOST);
    assert_true(wire_numbers_have(&d.ended, LEASE_NUMBER));
    agent_driver_core_hung(&d, true); /* the voter is stuck in its last call */
    expect_report_of_end();
}

TEST(lease_end_is_reported_only_after_a_hung_corosync_is_killed)
{
    agent_driver_core_hung(&d, true);
    agent_driver_pass(&d, 30000);
    assert_int_equal(d.ended.count, 0);
    agent_driver_core_ended(&d);
    expect_report_of_end();
}

TEST(lease_end_is_reported_on_reconnect_if_corosync_exited_meanwhile)
{
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    agent_driver_core_ended(&d);
    agent_driver_pass(&d, 20000);
    expect_report_of_end();
}

TEST(lease_end_is_reported_if_corosync_exits_during_device_shutdown)
{
    d.hold_casts = true;
    agent_driver_event(&d, AGENT_EV_SHUTDOWN);
    assert_null(strstr(agent_driver_event(&d, AGENT_EV_CORE_LOST), "RESOLVE"));
    assert_true(d.stopped);
    assert_true(wire_numbers_have(&d.ended, LEASE_NUMBER));
}

TEST(device_regains_the_vote_if_corosync_returns_while_reporting_its_exit)
{
    agent_driver_event(&d, AGENT_EV_CORE_LOST);
    agent_driver_reconnect(&d);
    assert_non_null(strstr(agent_driver_nodelist(&d, "1", 16), "CLOSE; RESOLVE"));
    agent_driver_reconnect(&d);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 16);
    assert_int_equal(d.cast, AGENT_CAST_YES);
}

TEST(device_does_not_reconnect_after_reporting_a_corosync_exit)
{
    assert_null(strstr(agent_driver_core_ended(&d), "RESOLVE"));
    assert_string_equal(agent_driver_pass(&d, 60000), "");
}

/* The arbiter may have restarted, or the previous report may have been lost. */
TEST(lease_end_is_reported_once_in_each_session)
{
    agent_driver_nodelist(&d, "1,2", 16);
    d.ended.count = 0;
    agent_driver_nodelist(&d, "1,2", 20);
    assert_int_equal(d.ended.count, 0);
    agent_driver_reconnect(&d);
    assert_non_null(strstr(d.output, "SEND NODE_LIST 0; SEND SET_OPTION; SEND NODE_LIST 2"));
    assert_true(wire_numbers_have(&d.ended, LEASE_NUMBER));
}

TEST(changed_token_timeout_is_sent_to_the_arbiter_immediately)
{
    d.config.timing.ring_change_ms = 22000;
    agent_driver_config(&d);
    assert_int_equal(d.state.ring_change_ms, 22000);
}

TEST(heuristics_timeout_is_announced_only_while_heuristics_are_running)
{
    d.config.heuristics_active = true;
    d.config.heuristics_ms = 16000;
    agent_driver_config(&d);
    assert_int_equal(d.state.heuristics_ms, 0);
    agent_driver_reconnect(&d);
    assert_int_equal(d.state.heuristics_ms, 16000);
    agent_driver_heuristics(&d, AGENT_RUN_CONNECT, WIRE_HEURISTICS_PASS);
    assert_int_equal(d.state.heuristics_ms, 0);
    agent_driver_nodelist(&d, "1,2", 16);
    assert_int_equal(d.state.heuristics_ms, 16000);
    agent_driver_heuristics(&d, AGENT_RUN_MEMBERSHIP, WIRE_HEURISTICS_PASS);
    assert_int_equal(d.state.heuristics_ms, 0);
}

TEST(changed_stale_node_setting_is_sent_to_the_arbiter)
{
    assert_false(d.state.stale_waits);
    d.config.stale_is_set = d.config.stale_waits = true;
    agent_driver_config(&d);
    assert_true(d.state.stale_waits);
}

static void probe_shows(enum services_data data)
{
    struct agent_event event = {.type = AGENT_EV_WEIGHT, .u.measured.data = data};

    agent_driver_step(&d, &event);
}

/* Returns what the device has last told the arbiter about stale nodes. */
static const char *stale_answer(void)
{
    if (d.state.stale_is_default)
        return d.state.stale_waits ? "wait" : "nothing";
    return d.state.stale_waits ? "wait is set" : "vote";
}

TEST(without_the_key_replicated_data_asks_for_wait_in_any_ring)
{
    assert_string_equal(stale_answer(), "nothing");
    probe_shows(SERVICES_DATA_REPLICATED);
    assert_string_equal(stale_answer(), "wait");
    agent_driver_nodelist(&d, "1,2", 16);
    assert_string_equal(stale_answer(), "wait");
    probe_shows(SERVICES_DATA_UNKNOWN);
    assert_string_equal(stale_answer(), "nothing");
}

TEST(without_the_key_only_a_probe_in_the_whole_ring_asks_for_vote)
{
    probe_shows(SERVICES_DATA_NOT_REPLICATED);
    agent_driver_nodelist(&d, "1,2", 16);
    assert_int_equal(d.times_asked_for_vote, 0); /* a single such message would end the arbiter's rule */
    probe_shows(SERVICES_DATA_NOT_REPLICATED);
    assert_string_equal(stale_answer(), "vote");
    agent_driver_nodelist(&d, "1,2", 20);
    assert_string_equal(stale_answer(), "nothing");
    probe_shows(SERVICES_DATA_NOT_REPLICATED);
    assert_int_equal(d.times_asked_for_vote, 2);
    probe_shows(SERVICES_DATA_UNKNOWN);
    assert_string_equal(stale_answer(), "nothing");
}

TEST(damaged_state_file_stands_for_no_promise_beyond_two_nodes)
{
    d.config.without_arbiter_s = WIRE_FOREVER_S;
    agent_driver_list_nodes(&d, 3);
    agent_driver_config(&d);
    agent_driver_step(&d, &(struct agent_event){.type = AGENT_EV_RESTORED, .u.restored.damaged = true});
    assert_false(d.state.promised);
}

TEST(stale_node_setting_wins_over_the_data)
{
    probe_shows(SERVICES_DATA_REPLICATED);
    d.config.stale_is_set = true;
    agent_driver_config(&d);
    assert_string_equal(stale_answer(), "vote");
    d.config.stale_waits = true;
    agent_driver_nodelist(&d, "1,2", 16);
    probe_shows(SERVICES_DATA_NOT_REPLICATED);
    agent_driver_config(&d);
    assert_string_equal(stale_answer(), "wait is set");
}

TEST(shutdown_waits_until_the_last_change_is_being_written)
{
    agent_driver_nodelist(&d, "1,2", 16); /* ends the lease */
    assert_true(d.is_storing);
    d.message.type = WIRE_SET_OPTION_REPLY;
    d.message.present = WIRE_HAS_AGREEMENT;
    d.message.u.set_option.agreement = (struct wire_agreement){.id = 5, .seconds = 300, .common_s = 300};
    agent_driver_message(&d);
    agent_driver_event(&d, AGENT_EV_SHUTDOWN);
    assert_false(d.stopped);
    agent_driver_stored(&d, true);
    assert_int_equal(d.storing.agreement.id, 5);
    assert_true(d.stopped);
}

TEST(restart_does_not_store_the_end_of_a_lease_twice)
{
    struct agent_event restored = {
        .type = AGENT_EV_RESTORED,
        .u.restored.stored = {.lease_number = LEASE_NUMBER, .ended = {1, {LEASE_NUMBER}}},
    };

    agent_driver_fini(&d);
    agent_driver_init(&d, true);
    agent_driver_config(&d);
    assert_string_equal(agent_driver_step(&d, &restored), "");
}

TEST(outcome_of_a_write_that_was_never_requested_does_not_change_the_stored_state)
{
    struct agent_event restored = {.type = AGENT_EV_RESTORED, .u.restored.stored.agreement = {5, 300, 300}};

    agent_driver_fini(&d);
    agent_driver_init(&d, true);
    agent_driver_config(&d);
    agent_driver_step(&d, &restored);
    assert_string_equal(agent_driver_stored(&d, true), "");
    assert_int_equal(agent_driver_status(&d).stored.agreement.id, 5);
}

TEST(restart_ends_the_stored_lease_and_forgets_the_oldest_number_if_the_list_is_full)
{
    struct agent_event restored = {.type = AGENT_EV_RESTORED, .u.restored.stored.lease_number = LEASE_NUMBER};
    struct wire_numbers *ended = &restored.u.restored.stored.ended;

    for (; ended->count < WIRE_NUMBERS_MAX; ended->count++)
        ended->values[ended->count] = 100 + ended->count;
    agent_driver_fini(&d);
    agent_driver_init(&d, true);
    agent_driver_config(&d);
    agent_driver_step(&d, &restored);
    assert_true(wire_numbers_have(&d.storing.ended, LEASE_NUMBER));
    assert_false(wire_numbers_have(&d.storing.ended, 100));
    assert_true(wire_numbers_have(&d.storing.ended, 101));
}
