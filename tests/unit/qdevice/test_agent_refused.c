/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests how often a device retries while its certificate is refused, or it distrusts the arbiter's. */
#include <string.h>
#include <sys/param.h>

#include "tests/unit/qdevice/agent_driver.h"
#include "tests/unit/support/unit.h"

/* How an attempt ends. Those before PORT_CLOSED are about certificates. */
enum outcome {
    ALERT_IN_HANDSHAKE,
    ALERT_AFTER_HANDSHAKE,
    ARBITER_EXPIRED,
    NODE_EXPIRED,
    CLOSED_AFTER_HANDSHAKE,
    NAME_TAKEN,
    PORT_CLOSED,
    CLOSED_IN_HANDSHAKE,
    LOST_AFTER_HANDSHAKE,
    DUPLICATE_ID,
    LOST_SESSION,
    OUTCOME_COUNT
};

static const struct {
    enum agent_link reached;
    enum obstacle obstacle;
    enum wire_error error;
} endings[OUTCOME_COUNT] = {
    [ALERT_IN_HANDSHAKE] = {AGENT_SECURING, .obstacle = OBSTACLE_REFUSED},
    [ALERT_AFTER_HANDSHAKE] = {AGENT_INIT, .obstacle = OBSTACLE_REFUSED},
    [ARBITER_EXPIRED] = {AGENT_SECURING, .obstacle = OBSTACLE_EXPIRED_HERE},
    [NODE_EXPIRED] = {AGENT_INIT, .obstacle = OBSTACLE_EXPIRED_THERE},
    [CLOSED_AFTER_HANDSHAKE] = {AGENT_INIT, .obstacle = OBSTACLE_UNKNOWN},
    [NAME_TAKEN] = {AGENT_READY, .error = WIRE_ERROR_NAME_TAKEN},
    [PORT_CLOSED] = {AGENT_CONNECTING, .obstacle = OBSTACLE_PORT},
    [CLOSED_IN_HANDSHAKE] = {AGENT_SECURING, .obstacle = OBSTACLE_UNKNOWN},
    [LOST_AFTER_HANDSHAKE] = {AGENT_INIT, .obstacle = OBSTACLE_NETWORK},
    [DUPLICATE_ID] = {AGENT_READY, .error = WIRE_ERROR_DUPLICATE_NODE_ID},
    [LOST_SESSION] = {AGENT_READY, .obstacle = OBSTACLE_UNKNOWN},
};

static struct agent_driver d;
static enum outcome outcomes[2][2]; /* by host and address */
static uint32_t address_count;

static void set_all(enum outcome outcome)
{
    outcomes[0][0] = outcomes[0][1] = outcomes[1][0] = outcomes[1][1] = outcome;
}

/* Starts each test with a device that has had a session, and is refused from now on. */
static int set_up(void **state)
{
    (void)state;
    agent_driver_ready(&d, true);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    set_all(CLOSED_AFTER_HANDSHAKE);
    address_count = 1;
    return 0;
}

AGENT_DRIVER_FIXTURE(d, set_up);

static void end_attempt(enum outcome outcome)
{
    struct agent_event end = {.type = AGENT_EV_DISCONNECTED,
                              .u.disconnected = {.text = "closed", .obstacle = endings[outcome].obstacle}};

    if (endings[outcome].reached >= AGENT_SECURING) {
        agent_driver_event(&d, AGENT_EV_CONNECTED);
        agent_driver_preinit_reply(&d, WIRE_TLS_REQUIRED);
    }
    if (endings[outcome].reached >= AGENT_INIT)
        agent_driver_event(&d, AGENT_EV_SECURED);
    if (endings[outcome].reached == AGENT_READY)
        agent_driver_init_reply(&d, endings[outcome].error);
    if (endings[outcome].error == WIRE_ERROR_NONE)
        agent_driver_step(&d, &end);
}

/* Waits for the next attempt, and lets it fail at all addresses of its host. Returns the pause before it. */
static uint64_t fail_next_host(void)
{
    uint64_t start_ms = d.now_ms;

    while (agent_driver_status(&d).link == AGENT_IDLE)
        agent_driver_pass(&d, agent_deadline_ms(d.agent) - d.now_ms);
    d.random += 7919;
    agent_driver_resolved(&d, address_count);
    for (uint32_t i = 0; i < address_count; i++)
        end_attempt(outcomes[agent_driver_status(&d).host][i]);
    return d.now_ms - start_ms;
}

static uint64_t longest_pause_within(uint64_t ms)
{
    uint64_t until_ms = d.now_ms + ms, longest_ms = 0;

    while (d.now_ms < until_ms) {
        uint64_t pause_ms = fail_next_host();

        longest_ms = MAX(longest_ms, pause_ms);
    }
    return longest_ms;
}

static void expect_normal_pace_for(uint64_t ms)
{
    assert_in_range(longest_pause_within(ms), 1, 1001);
}

static void expect_long_pauses_after_a_minute(void)
{
    expect_normal_pace_for(60000);
    assert_in_range(longest_pause_within(6000), 7500, 15000);
    assert_in_range(longest_pause_within(600000), 7500, 15000);
}

TEST(each_kind_of_refusal_leads_to_long_pauses_after_a_minute)
{
    for (enum outcome outcome = 0; outcome < PORT_CLOSED; outcome++) {
        set_all(outcome);
        expect_long_pauses_after_a_minute();
        agent_driver_event(&d, AGENT_EV_CREDENTIALS);
    }
}

TEST(any_other_failure_restores_the_normal_pace_and_keeps_it)
{
    for (enum outcome outcome = PORT_CLOSED; outcome < OUTCOME_COUNT; outcome++) {
        set_all(ALERT_IN_HANDSHAKE);
        expect_long_pauses_after_a_minute();
        set_all(outcome);
        fail_next_host();
        expect_normal_pace_for(120000);
    }
}

TEST(plain_text_connection_that_closes_after_init_keeps_the_normal_pace)
{
    for (uint64_t until_ms = d.now_ms + 120000; d.now_ms < until_ms;) {
        assert_non_null(strstr(agent_driver_pass(&d, 1001), "RESOLVE"));
        agent_driver_resolved(&d, 1);
        agent_driver_event(&d, AGENT_EV_CONNECTED);
        agent_driver_preinit_reply(&d, WIRE_TLS_UNSUPPORTED);
        agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    }
}

TEST(first_failure_of_any_kind_ends_the_wait_for_the_first_vote)
{
    for (uint32_t addresses = 1; addresses <= 2; addresses++) {
        for (enum outcome outcome = 0; outcome < OUTCOME_COUNT; outcome++) {
            agent_driver_core_ended(&d);
            agent_driver_nodelist(&d, "1,2", 12);
            agent_driver_resolved(&d, addresses);
            assert_int_equal(d.cast, AGENT_CAST_NOTHING);
            end_attempt(outcome);
            assert_int_equal(d.cast, AGENT_CAST_NO);
        }
    }
}

TEST(new_ring_certificate_or_reload_ends_the_pause_and_restarts_the_minute)
{
    expect_long_pauses_after_a_minute();
    agent_driver_nodelist(&d, "1", 12);
    expect_long_pauses_after_a_minute();
    agent_driver_event(&d, AGENT_EV_CREDENTIALS);
    expect_long_pauses_after_a_minute();
    agent_driver_config(&d);
    expect_long_pauses_after_a_minute();
}

TEST(working_session_restarts_the_minute)
{
    expect_long_pauses_after_a_minute();
    agent_driver_reconnect(&d);
    agent_driver_pass_answered(&d, 1000);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    expect_long_pauses_after_a_minute();
}

TEST(long_pauses_have_jitter)
{
    expect_long_pauses_after_a_minute();
    assert_int_not_equal(fail_next_host(), fail_next_host());
}

TEST(new_certificate_does_not_cut_short_the_lookup_after_a_long_pause)
{
    expect_long_pauses_after_a_minute();
    assert_string_equal(agent_driver_pass(&d, agent_deadline_ms(d.agent) - d.now_ms), "RESOLVE a");
    agent_driver_event(&d, AGENT_EV_CREDENTIALS);
    assert_string_equal(agent_driver_pass(&d, 1), "");
}

static const char *replace_cas(void)
{
    return agent_driver_step(
        &d, &(struct agent_event){.type = AGENT_EV_CREDENTIALS, .u.credentials.has_replaced_cas = true});
}

TEST(replacing_all_cas_ends_the_session_but_keeping_one_does_not)
{
    agent_driver_reconnect(&d);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_CREDENTIALS), "");
    assert_non_null(strstr(replace_cas(), "CLOSE"));
    agent_driver_reconnect(&d);
}

TEST(new_certificate_does_not_connect_a_device_whose_core_has_gone)
{
    expect_long_pauses_after_a_minute();
    agent_driver_core_ended(&d);
    agent_driver_event(&d, AGENT_EV_CREDENTIALS);
    assert_null(strstr(agent_driver_pass(&d, 20000), "RESOLVE"));
}

TEST(long_pause_needs_refusals_from_all_hosts_and_comes_once_in_a_round)
{
    d.config.hosts[1] = "b";
    d.config.host_count = 2;
    agent_driver_config(&d);
    outcomes[0][0] = PORT_CLOSED;
    expect_normal_pace_for(120000);
    set_all(ALERT_IN_HANDSHAKE);
    agent_driver_config(&d);
    expect_long_pauses_after_a_minute();
    assert_in_range(fail_next_host() + fail_next_host(), 7500, 16001);
}

TEST(unreachable_address_keeps_the_normal_pace_only_in_a_group)
{
    address_count = 2;
    outcomes[0][1] = PORT_CLOSED;
    expect_long_pauses_after_a_minute();
    d.group = 7;
    outcomes[0][0] = LOST_SESSION;
    fail_next_host();
    outcomes[0][0] = CLOSED_AFTER_HANDSHAKE;
    expect_normal_pace_for(120000);
    set_all(CLOSED_AFTER_HANDSHAKE);
    expect_long_pauses_after_a_minute();
}

TEST(node_with_an_extended_lease_keeps_the_normal_pace_until_it_ends)
{
    agent_driver_reconnect(&d);
    d.config.without_arbiter_s = 300;
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1", 12);
    agent_driver_vote_extended(&d, WIRE_VOTE_ACK, 12, (struct wire_extended){1, 300, 7});
    agent_driver_stored(&d, true);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    expect_normal_pace_for(295000);
    assert_int_equal(d.cast, AGENT_CAST_YES);
    assert_in_range(longest_pause_within(10000), 7500, 15000);
}
