/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the device with a misbehaving arbiter, or events at awkward moments. Most cases were found by
 * tests/fuzz/fuzz_agent.c. The heartbeat interval is 2000 ms, the lease 2500 ms, and the echo interval 500
 * ms.
 */
#include <string.h>

#include "common/base/printable.h"
#include "tests/unit/qdevice/agent_driver.h"
#include "tests/unit/support/unit.h"

static struct agent_driver d;

/* docs/design/safety.md requires this order if several arbiter hosts are configured. */
TEST(vote_is_withdrawn_before_init_is_sent_to_another_arbiter)
{
    agent_driver_init(&d, true);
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
    agent_driver_pass(&d, 200);
    agent_driver_resolved(&d, 1);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    agent_driver_pass(&d, 200);
    agent_driver_resolved(&d, 1);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    agent_driver_preinit_reply(&d, WIRE_TLS_REQUIRED);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_SECURED), "NO; SEND INIT");
    agent_driver_fini(&d);
}

/*
 * The arbiter's reason ends up in the log and on terminals, so it must be printable, valid UTF-8 and bounded.
 */
TEST(reason_text_from_the_arbiter_is_escaped_and_truncated)
{
    static uint8_t words[WIRE_REASON_SIZE_MAX] = "a\n\x1b[2J\xff";
    struct agent_status status;

    for (size_t i = 7; i + 1 < sizeof(words); i += 2)
        memcpy(words + i, "\xc3\xa4", 2);
    agent_driver_ready(&d, true);
    memset(&d.message, 0, sizeof(d.message));
    d.message.type = WIRE_VOTE_INFO;
    d.message.present = UINT32_MAX;
    d.message.u.vote.vote = WIRE_VOTE_NACK;
    d.message.u.vote.ring_id = (struct wire_ring_id){1, 8};
    d.message.u.vote.reason = (struct wire_bytes){words, sizeof(words)};
    agent_driver_message(&d);
    agent_get_status(d.agent, &status);
    assert_non_null(strstr(status.why, "a\\x0a\\x1b[2J\\xff"));
    assert_true(printable_is_plain(status.why, strlen(status.why)));
    assert_int_equal(status.why[strlen(status.why) - 1], ')');
    agent_driver_fini(&d);
}

/*
 * Without a ring, the device does not reconnect at once. When it does, it must try a host that is still
 * configured.
 */
TEST(host_index_is_reset_when_the_host_is_removed_from_the_config)
{
    struct agent_status status;

    agent_driver_init(&d, true);
    d.config.hosts[1] = "b";
    d.config.host_count = 2;
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 8);
    agent_driver_resolved(&d, 0);
    agent_driver_event(&d, AGENT_EV_CORE_LOST);
    d.config.host_count = 1;
    agent_driver_config(&d);
    agent_get_status(d.agent, &status);
    assert_int_equal(status.host, 0);
    agent_driver_fini(&d);
}

TEST(reply_to_an_echo_that_was_never_sent_does_not_renew_the_lease)
{
    agent_driver_ready(&d, true);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    agent_driver_pass(&d, 1000);
    assert_string_equal(agent_driver_echo_reply(&d, d.echo_seq + 1), "");
    assert_string_equal(agent_driver_echo_reply(&d, d.echo_seq), "YES still until +2500");
    agent_driver_fini(&d);
}
