/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests which weight the device sends with its report of a ring. */
#include "common/base/array.h"
#include "tests/unit/qdevice/agent_driver.h"
#include "tests/unit/support/unit.h"

#define RING_CHANGE_MS 6600
#define UNKNOWN (-1)

static struct agent_driver d;

static void begin(bool ours)
{
    agent_driver_ready(&d, ours);
    d.config.timing.ring_change_ms = RING_CHANGE_MS;
    agent_driver_config(&d);
    agent_driver_quorum(&d, true);
}

static const char *measure_role(int value, bool is_promoted)
{
    struct wire_weight weight = {value != UNKNOWN, value != UNKNOWN ? (uint64_t)value : 0};

    return agent_driver_step(
        &d, &(struct agent_event){.type = AGENT_EV_WEIGHT,
                                  .u.measured = {.weight = weight, .is_promoted = is_promoted}});
}

static const char *measure(int value)
{
    return measure_role(value, false);
}

static int reported(void)
{
    return d.list_weight.is_known ? (int)d.list_weight.value : UNKNOWN;
}

TEST(device_reports_its_latest_weight_in_a_new_ring_despite_a_recent_probe_failure)
{
    static const struct {
        int first, second, age_ms, wanted;
    } cases[] = {
        {5, 9, 0, 9},       {5, UNKNOWN, RING_CHANGE_MS - 1, 5}, {5, UNKNOWN, RING_CHANGE_MS, UNKNOWN},
        {UNKNOWN, 0, 0, 0}, {UNKNOWN, UNKNOWN, 0, UNKNOWN},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        begin(true);
        measure(cases[i].first);
        agent_driver_pass_answered(&d, 1000);
        measure(cases[i].second);
        agent_driver_pass_answered(&d, (uint64_t)cases[i].age_ms);
        agent_driver_nodelist(&d, "1", 12);
        assert_int_equal(reported(), cases[i].wanted);
        agent_driver_fini(&d);
    }
}

TEST(weight_is_frozen_across_consecutive_ring_changes)
{
    begin(true);
    measure(5);
    agent_driver_pass_answered(&d, RING_CHANGE_MS);
    agent_driver_nodelist(&d, "1", 12);
    measure(1);
    agent_driver_pass_answered(&d, RING_CHANGE_MS);
    agent_driver_nodelist(&d, "1", 16);
    assert_int_equal(reported(), 5);
    agent_driver_quorum(&d, true);
    agent_driver_nodelist(&d, "1", 20);
    assert_int_equal(reported(), 1);
    agent_driver_fini(&d);
}

TEST(only_the_first_measured_weight_updates_the_current_ring)
{
    begin(true);
    agent_driver_nodelist(&d, "1", 12);
    assert_int_equal(reported(), UNKNOWN);
    measure(5);
    assert_int_equal(reported(), 5);
    assert_string_equal(measure(5), "");
    assert_string_equal(measure(9), "SEND SET_OPTION");
    assert_int_equal(d.option.weight.value, 9);
    agent_driver_fini(&d);
}

TEST(weight_is_sent_again_in_a_new_session)
{
    begin(true);
    measure(5);
    agent_driver_reconnect(&d);
    assert_int_equal(d.option.weight.value, 5);
    agent_driver_fini(&d);
}

TEST(weight_becomes_unknown_if_the_probe_keeps_failing)
{
    begin(true);
    measure(5);
    measure(UNKNOWN);
    agent_driver_pass_answered(&d, RING_CHANGE_MS);
    measure(UNKNOWN);
    agent_driver_nodelist(&d, "1", 12);
    assert_int_equal(reported(), UNKNOWN);
    agent_driver_fini(&d);
}

TEST(promoted_flag_survives_a_failed_probe)
{
    begin(true);
    assert_string_equal(measure(5), "SEND SET_OPTION");
    assert_false(d.state.promoted);
    measure_role(5, true);
    assert_true(d.state.promoted);
    measure(UNKNOWN);
    assert_true(d.state.promoted);
    measure(5);
    assert_false(d.state.promoted);
    agent_driver_fini(&d);
}

TEST(promoted_flag_is_withdrawn_before_a_new_ring_is_reported)
{
    begin(true);
    measure_role(5, true);
    assert_string_equal(agent_driver_nodelist(&d, "1", 12), "SEND SET_OPTION; SEND NODE_LIST 2; NO");
    assert_false(d.state.promoted);
    measure(UNKNOWN);
    assert_false(d.state.promoted);
    measure_role(5, true);
    assert_true(d.state.promoted);
    agent_driver_nodelist(&d, "1", 16); /* also if the previous ring has not finished synchronising */
    assert_false(d.state.promoted);
    agent_driver_fini(&d);
}

TEST(weight_is_not_sent_to_an_upstream_arbiter)
{
    begin(false);
    assert_string_equal(measure(5), "");
    agent_driver_nodelist(&d, "1", 12);
    assert_int_equal(reported(), UNKNOWN);
    agent_driver_fini(&d);
}
