/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/totem/machine.h"
#include "tests/unit/core/support/ring_settings.h"
#include "tests/unit/support/unit.h"

TEST(heartbeat_is_disabled_unless_it_expires_before_the_token)
{
    struct totem_settings s = ring_settings(3000);

    assert_int_equal(totem_settings_heartbeat_ms(&s), 0);
    s.heartbeat_failures_allowed = 2;
    assert_int_equal(totem_settings_heartbeat_ms(&s), 2 * 714 + 50);
    s.heartbeat_failures_allowed = 5;
    assert_int_equal(totem_settings_heartbeat_ms(&s), 0);
}

TEST(flow_control_limits_messages_per_token_visit_and_per_rotation)
{
    struct totem_settings s = ring_settings(3000);

    assert_int_equal(flow_allowance(&s, 0, 0, 0, 0), 17);
    assert_int_equal(flow_allowance(&s, 40, 0, 100, 0), 10);
    assert_int_equal(flow_allowance(&s, 50, 0, 100, 0), 0);
    /* Beyond the window the difference wraps around, as in the upstream daemon. */
    assert_int_equal(flow_allowance(&s, 51, 0, 100, 0), 17);
    /* A node gets a share of the window in proportion to its share of the ring's backlog. */
    assert_int_equal(flow_allowance(&s, 0, 500, 100, 100), 10);
    assert_int_equal(flow_allowance(&s, 0, 100000, 1, 1), 17);
    assert_int_equal(flow_window_guard(&s, 1, 0, 16384 - 17 - 50, 17), 17);
    assert_int_equal(flow_window_guard(&s, 1, 0, 16384 - 17 - 49, 17), 0);
    assert_int_equal(flow_window_guard(&s, 384, 0, 150, 17), 17);
}
