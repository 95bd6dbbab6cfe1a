/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests quorate's text helpers and its parser for the status of upstream's device. The doctor's findings are
 * tested in tests/cases.
 */
#include <string.h>

#include "quorate/logic/words/words.h"
#include "tests/unit/support/unit.h"

TEST(durations_are_formatted_in_rounded_readable_units)
{
    assert_string_equal(text_duration(1).text, "1 second");
    assert_string_equal(text_duration(119).text, "119 seconds");
    assert_string_equal(text_duration(121).text, "2 minutes 1 second");
    assert_string_equal(text_duration(9000).text, "2 hours 30 minutes");
    assert_string_equal(text_duration(2 * 86400 - 1).text, "2 days");
    assert_string_equal(text_duration(400 * 86400 + 3600).text, "400 days");
}

TEST(long_text_is_wrapped_at_word_boundaries)
{
    struct q_buf out;

    q_buf_init(&out);
    words_wrap(&out, "1234567890 ", "aaaaaaaaaaaaaaaaaaaa bbbbbbbbbbbbbbbbbbbb cccccccccccccccccccc ddddd e");
    q_buf_append_u8(&out, '\0');
    assert_string_equal(
        (const char *)q_buf_bytes(&out),
        "1234567890 aaaaaaaaaaaaaaaaaaaa bbbbbbbbbbbbbbbbbbbb cccccccccccccccccccc ddddd\n           e\n");
    q_buf_fini(&out);
}

/* ---- the device's answer ---- */

TEST(status_output_of_the_upstream_device_is_parsed)
{
    struct device_facts device = {0};

    facts_read_upstream_device(
        "Qdevice information\n-------------------\nModel:\t\t\tNet\nNode ID:\t\t1\n\nQdevice-net "
        "information\n"
        "QNetd host:\t\t10.77.0.100:5403\nAlgorithm:\t\tFifty-Fifty split\nTie-breaker:\t\tNode with node ID "
        "2\n"
        "KAP Tie-breaker:\tEnabled\nPoll timer running:\tYes (cast vote)\nState:\t\t\tConnected\n",
        &device);
    assert_string_equal(device.arbiter, "10.77.0.100:5403");
    assert_int_equal(device.rules.tie_breaker.node_id, 2);
    assert_true(device.connected && device.votes_yes);
    assert_false(device.is_ours);
    facts_read_upstream_device("Poll timer running:\tYes\nState:\t\t\tConnect failed\n", &device);
    assert_false(device.connected || device.votes_yes);
}
