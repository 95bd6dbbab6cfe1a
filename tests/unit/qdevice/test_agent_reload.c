/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests which changes of the configuration the device reports, and for which it reconnects. */
#include <string.h>

#include "tests/unit/qdevice/agent_driver.h"
#include "tests/unit/support/unit.h"

static struct agent_driver d;

/* Starts each test with node 1 in a ring of both nodes, holding the vote. */
static int set_up(void **state)
{
    (void)state;
    agent_driver_ready(&d, true);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    return 0;
}

AGENT_DRIVER_FIXTURE(d, set_up);

/* ---- changes that are reported ---- */

static void expect_node_list(const char *nodes)
{
    assert_string_equal(agent_driver_config(&d), "SEND NODE_LIST 1");
    assert_string_equal(d.lists[WIRE_LIST_CHANGED_CONFIG].nodes, nodes);
}

TEST(changed_node_list_is_sent_to_the_arbiter)
{
    d.config.node_count = 3;
    expect_node_list("1,2,3");
    d.config.node_count = 2;
    expect_node_list("1,2");
    d.nodes[1].node_id = 5;
    expect_node_list("1,5");
}

TEST(changed_config_version_is_sent_to_the_arbiter)
{
    d.config.has_config_version = true;
    expect_node_list("1,2");
    d.config.config_version = 9;
    expect_node_list("1,2");
    assert_int_equal(d.lists[WIRE_LIST_CHANGED_CONFIG].config_version, 9);
}

TEST(changed_keep_active_partition_is_sent_to_the_arbiter)
{
    for (int keeps = 0; keeps < 2; keeps++) {
        d.config.keep_active_partition = keeps;
        assert_string_equal(agent_driver_config(&d), "SEND SET_OPTION");
        assert_int_equal(d.option.keep_active_partition, keeps);
    }
}

TEST(changed_without_arbiter_setting_is_sent_to_the_arbiter)
{
    d.config.without_arbiter_s = 20;
    agent_driver_config(&d);
    assert_int_equal(d.state.setting_s, 20);
}

TEST(changes_are_not_sent_without_a_session)
{
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    d.config.keep_active_partition = false;
    d.config.node_count = 3;
    assert_string_equal(agent_driver_config(&d), "");
}

TEST(reload_resets_the_result_of_the_heuristics_only_if_it_switches_them_off)
{
    d.config.heuristics_active = true;
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 12);
    agent_driver_heuristics(&d, AGENT_RUN_MEMBERSHIP, WIRE_HEURISTICS_FAIL);
    assert_string_equal(agent_driver_config(&d), "");
    d.config.heuristics_active = false;
    assert_string_equal(agent_driver_config(&d), "SEND NODE_LIST 2");
    assert_int_equal(d.list_heuristics, WIRE_HEURISTICS_UNDEFINED);
}

/* ---- changes that need a new connection ---- */

static void expect_reconnect(void)
{
    assert_non_null(strstr(agent_driver_config(&d), "CLOSE; RESOLVE"));
    agent_driver_reconnect(&d);
}

TEST(device_reconnects_when_a_setting_of_the_connection_changes)
{
    d.config.hosts[0] = "b";
    expect_reconnect();
    d.config.ip_version = 6;
    expect_reconnect();
    d.config.tls = DEVICE_TLS_REQUIRED;
    expect_reconnect();
    d.config.algorithm = WIRE_ALGORITHM_LMS;
    expect_reconnect();
    d.config.tie_breaker.mode = WIRE_TIE_BREAKER_HIGHEST;
    expect_reconnect();
}

TEST(device_timeout_that_changes_the_lease_reconnects_even_in_a_partition)
{
    agent_driver_nodelist(&d, "1", 12);
    d.config.timing.device_timeout_ms = d.config.timing.lease_ms = 2000;
    expect_reconnect();
}

/* Reconnecting can cost the vote for a moment. */
TEST(token_timeout_that_changes_the_lease_reconnects_only_when_the_cluster_is_whole)
{
    agent_driver_nodelist(&d, "1", 12);
    agent_driver_quorum(&d, true);
    d.config.timing.lease_ms = 3000;
    assert_string_equal(agent_driver_config(&d), "");
    assert_null(strstr(agent_driver_nodelist(&d, "1,2", 16), "CLOSE"));
    assert_non_null(strstr(agent_driver_quorum(&d, true), "CLOSE; RESOLVE a"));
}

TEST(changed_host_is_tried_at_once_by_a_device_that_is_searching)
{
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    d.config.hosts[0] = "b";
    assert_string_equal(agent_driver_config(&d), "RESOLVE b");
}

TEST(reload_does_not_connect_a_device_whose_core_has_gone)
{
    agent_driver_core_ended(&d);
    d.config.hosts[0] = "b";
    assert_string_equal(agent_driver_config(&d), "");
}

/* A connection that is closed before the NO has been cast would make the other nodes wait for the lease. */
TEST(reload_does_not_close_the_connection_of_a_device_that_is_stopping)
{
    d.hold_casts = true;
    agent_driver_event(&d, AGENT_EV_SHUTDOWN);
    d.config.hosts[0] = "b";
    agent_driver_config(&d);
    assert_string_equal(agent_driver_cast_done(&d), "CLEAN_SHUTDOWN; STOP");
}
