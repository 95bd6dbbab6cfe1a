/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the device with a misbehaving arbiter, or events at awkward moments. Most cases were found by
 * tests/fuzz/fuzz_agent.c. The heartbeat interval is 2000 ms, the lease 2500 ms, and the echo interval 500
 * ms.
 */
#include <string.h>
#include <sys/param.h>

#include "common/base/array.h"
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

/* ---- messages that close the connection ---- */

/* Starts a new device, and leads its first connection to this step. */
static void reach(enum agent_link step)
{
    agent_driver_init(&d, true);
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 8);
    agent_driver_resolved(&d, 1);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    if (step >= AGENT_SECURING)
        agent_driver_preinit_reply(&d, WIRE_TLS_REQUIRED);
    if (step >= AGENT_INIT)
        agent_driver_event(&d, AGENT_EV_SECURED);
    if (step == AGENT_READY)
        agent_driver_init_reply(&d, WIRE_ERROR_NONE);
}

/* Asserts that the device has closed its connection and tries again. Then frees the device. */
static void expect_new_attempt(void)
{
    assert_int_equal(d.connection.conn, 0);
    assert_non_null(strstr(agent_driver_pass(&d, 200), "RESOLVE a"));
    agent_driver_fini(&d);
}

/* The message may have been a NACK, and echoes would go on renewing the ACK before it. */
TEST(unreadable_message_closes_the_connection)
{
    reach(AGENT_READY);
    agent_driver_event(&d, AGENT_EV_UNREADABLE);
    expect_new_attempt();
}

TEST(error_request_or_incomplete_vote_from_the_arbiter_closes_the_connection)
{
    static const enum wire_type types[] = {WIRE_SERVER_ERROR, WIRE_ECHO_REQUEST, WIRE_VOTE_INFO};

    for (size_t i = 0; i < ARRAY_COUNT(types); i++) {
        reach(AGENT_READY);
        d.message.type = types[i];
        d.message.present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_REPLY_ERROR_CODE);
        agent_driver_message(&d);
        expect_new_attempt();
    }
}

TEST(vote_or_echo_reply_during_the_handshake_closes_the_connection)
{
    for (enum agent_link step = AGENT_PREINIT; step < AGENT_READY; step++) {
        reach(step);
        assert_string_equal(agent_driver_vote(&d, WIRE_VOTE_ACK, 8), "CLOSE; NO");
        expect_new_attempt();
        reach(step);
        agent_driver_echo_reply(&d, 1);
        expect_new_attempt();
    }
}

TEST(handshake_reply_at_the_wrong_step_or_with_the_wrong_number_closes_the_connection)
{
    for (enum agent_link step = AGENT_PREINIT; step <= AGENT_READY; step++) {
        reach(step);
        if (step == AGENT_PREINIT)
            d.seq++; /* the step is right, so make the number wrong */
        agent_driver_preinit_reply(&d, WIRE_TLS_UNSUPPORTED);
        expect_new_attempt();
        reach(step);
        if (step == AGENT_INIT)
            d.seq++; /* the step is right, so make the number wrong */
        agent_driver_init_reply(&d, WIRE_ERROR_NONE);
        expect_new_attempt();
    }
}

TEST(end_of_a_tls_handshake_that_is_not_under_way_is_ignored)
{
    for (enum agent_link step = AGENT_PREINIT; step <= AGENT_READY; step++) {
        reach(step);
        assert_string_equal(agent_driver_event(&d, AGENT_EV_SECURED),
                            step == AGENT_SECURING ? "SEND INIT" : "");
        agent_driver_fini(&d);
    }
}

TEST(refused_init_closes_the_connection)
{
    static const enum wire_error errors[] = {WIRE_ERROR_DUPLICATE_NODE_ID, WIRE_ERROR_TIE_BREAKER_DIFFERS,
                                             WIRE_ERROR_ALGORITHM_DIFFERS, WIRE_ERROR_NAME_TAKEN,
                                             WIRE_ERROR_INTERNAL};

    for (size_t i = 0; i < ARRAY_COUNT(errors); i++) {
        reach(AGENT_INIT);
        agent_driver_init_reply(&d, errors[i]);
        expect_new_attempt();
    }
}

TEST(arbiter_that_requires_tls_is_left_if_tls_is_off)
{
    agent_driver_init(&d, true);
    d.config.tls = DEVICE_TLS_OFF;
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 8);
    agent_driver_resolved(&d, 2);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    assert_string_equal(agent_driver_preinit_reply(&d, WIRE_TLS_REQUIRED), "CLOSE; CONNECT 1; NO");
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    assert_string_equal(agent_driver_preinit_reply(&d, WIRE_TLS_SUPPORTED), "SEND INIT");
    agent_driver_fini(&d);
}

/* ---- arbiters that offer less ---- */

/* Leads a new device to its INIT. Returns an ordinary reply, which the test may change before it sends it. */
static struct wire_init_reply *prepare_init_reply(void)
{
    static struct wire_message ordinary;

    reach(AGENT_READY);
    ordinary = d.message;
    agent_driver_fini(&d);
    reach(AGENT_INIT);
    d.message = ordinary;
    return &d.message.u.init_reply;
}

static const struct wire_bytes only_zero = {(const uint8_t *)"\0", 2};

TEST(arbiter_that_lacks_the_algorithm_is_left)
{
    prepare_init_reply()->supported_algorithms = only_zero;
    agent_driver_message(&d);
    expect_new_attempt();
}

TEST(arbiter_that_lacks_heuristics_is_left_if_they_are_on)
{
    prepare_init_reply()->supported_options = only_zero;
    d.config.heuristics_active = true;
    agent_driver_config(&d);
    agent_driver_message(&d);
    expect_new_attempt();
}

TEST(keep_active_partition_is_not_sent_to_an_arbiter_that_lacks_it)
{
    prepare_init_reply()->supported_options = only_zero;
    assert_string_equal(agent_driver_message(&d), "SEND ECHO_REQUEST; SEND NODE_LIST 0; SEND NODE_LIST 2");
    d.config.keep_active_partition = false;
    assert_string_equal(agent_driver_config(&d), "");
    agent_driver_fini(&d);
}

TEST(arbiter_can_shorten_the_lease_but_not_lengthen_it)
{
    for (uint32_t honoured_ms = 2000; honoured_ms <= 3000; honoured_ms += 1000) {
        prepare_init_reply()->lease.lease_ms = honoured_ms;
        agent_driver_message(&d);
        agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
        assert_int_equal(d.until_ms - d.now_ms, MIN(honoured_ms, 2500));
        agent_driver_fini(&d);
    }
}
