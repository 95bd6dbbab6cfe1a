/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests how a device finds and reaches an arbiter, how often it retries, and what it reports on failure. */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "tests/unit/qdevice/agent_driver.h"
#include "tests/unit/support/unit.h"

#define OURS true

static struct agent_driver d;

TEST(reconnect_delay_backs_off_with_jitter)
{
    uint64_t last = 0;

    agent_driver_init(&d, OURS);
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 8);
    for (int i = 0; i < 6; i++) {
        agent_driver_resolved(&d, 0);
        uint64_t pause = agent_deadline_ms(d.agent) - d.now_ms;
        assert_true(pause >= last && pause <= 1001);
        last = pause;
        agent_driver_pass(&d, pause);
    }
    assert_true(last >= 500);
    agent_driver_resolved(&d, 0);
    d.random = 12345;
    agent_driver_pass(&d, 1001);
    agent_driver_resolved(&d, 0);
    assert_true(agent_deadline_ms(d.agent) - d.now_ms != last);
    agent_driver_fini(&d);
}

/* After a power cut all arbiters are silent for minutes, and the first one may never return. */
TEST(second_address_is_tried_even_if_the_first_never_answers)
{
    agent_driver_init(&d, OURS);
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 8);
    for (int round = 0; round < 10; round++) {
        bool tried = false;

        agent_driver_resolved(&d, 2);
        while (strstr(agent_driver_pass(&d, 10), "RESOLVE") == NULL)
            tried = tried || strstr(d.output, "CONNECT 1") != NULL;
        assert_true(tried);
    }
    agent_driver_fini(&d);
}

TEST(every_lost_session_logs_a_warning)
{
    agent_driver_ready(&d, OURS);
    for (uint32_t i = 1; i <= 3; i++) {
        agent_driver_pass_answered(&d, 2000);
        agent_driver_event(&d, AGENT_EV_DISCONNECTED);
        assert_int_equal(d.warning_count, i);
        agent_driver_pass(&d, agent_deadline_ms(d.agent) - d.now_ms);
        agent_driver_resolved(&d, 1);
        agent_driver_event(&d, AGENT_EV_CONNECTED);
        agent_driver_preinit_reply(&d, WIRE_TLS_UNSUPPORTED);
        agent_driver_init_reply(&d, WIRE_ERROR_NONE);
    }
    agent_driver_fini(&d);
}

static void introduce(void)
{
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    agent_driver_preinit_reply(&d, WIRE_TLS_UNSUPPORTED);
    agent_driver_init_reply(&d, WIRE_ERROR_NONE);
}

/* Connects to a host with `address_count` addresses, gets the vote, and exchanges echoes for a second. */
static void granted_at(bool ours, uint32_t address_count)
{
    agent_driver_init(&d, ours);
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 8);
    agent_driver_resolved(&d, address_count);
    introduce();
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    agent_driver_pass_answered(&d, 1000);
}

TEST(device_tries_the_next_address_after_half_a_lease_of_silence)
{
    granted_at(OURS, 3);
    for (uint32_t next = 1; next <= 4; next++) {
        char expected[32];

        snprintf(expected, sizeof(expected), "CONNECT %u", next % 3);
        assert_null(strstr(agent_driver_pass(&d, 1249), "CONNECT"));
        assert_string_equal(agent_driver_pass(&d, 1), expected);
        assert_int_equal(d.until_ms - d.now_ms, 1250);
        introduce();
        agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
        assert_int_equal(d.cast, AGENT_CAST_YES);
        assert_int_equal(d.until_ms - d.now_ms, 2500);
        agent_driver_pass_answered(&d, 1000);
    }
    agent_driver_fini(&d);
}

TEST(device_waits_the_whole_lease_if_it_cannot_fail_over)
{
    granted_at(OURS, 1);
    assert_null(strstr(agent_driver_pass(&d, 2499), "CLOSE"));
    agent_driver_fini(&d);
    /* An upstream arbiter would refuse a second connection as a duplicate node ID. */
    granted_at(!OURS, 2);
    assert_null(strstr(agent_driver_pass(&d, 2499), "CONNECT"));
    agent_driver_fini(&d);
}

/* Configures the hosts "a" and "b". Host "a", in this group, gives the verdict and answers for a second. */
static void decided_by_group(uint64_t group, const char *members, enum wire_vote verdict)
{
    agent_driver_init(&d, OURS);
    d.group = group;
    d.config.hosts[d.config.host_count++] = "b";
    agent_driver_config(&d);
    agent_driver_nodelist(&d, members, 8);
    agent_driver_resolved(&d, 1);
    introduce();
    agent_driver_vote(&d, verdict, 8);
    agent_driver_pass_answered(&d, 1000);
}

TEST(vote_is_kept_on_failover_within_an_arbiter_group)
{
    decided_by_group(7, "1", WIRE_VOTE_ACK);
    assert_null(strstr(agent_driver_pass(&d, 1249), "CLOSE"));
    assert_string_equal(agent_driver_pass(&d, 1), "CLOSE; RESOLVE b");
    assert_int_equal(agent_driver_logged(&d, "at a: no answer for half of the lease"), 1);
    agent_driver_resolved(&d, 1);
    introduce();
    assert_int_equal(d.cast, AGENT_CAST_YES);
    assert_int_equal(d.until_ms - d.now_ms, 1250);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
    assert_int_equal(d.until_ms - d.now_ms, 2500);
    agent_driver_fini(&d);
    decided_by_group(0, "1", WIRE_VOTE_ACK);
    assert_null(strstr(agent_driver_pass(&d, 2499), "CLOSE"));
    agent_driver_fini(&d);
}

/* Leaves the silent host "a" for host "b" of the same group. */
static void fail_over(void)
{
    decided_by_group(7, "1", WIRE_VOTE_ACK);
    agent_driver_pass(&d, 1250);
    agent_driver_resolved(&d, 1);
    introduce();
    assert_int_equal(d.connection.host, 1);
}

TEST(device_begins_with_the_first_host_after_corosync_restarts)
{
    fail_over();
    agent_driver_core_ended(&d);
    assert_string_equal(agent_driver_nodelist(&d, "1", 12), "RESOLVE a; NOTHING");
    agent_driver_fini(&d);
}

TEST(shutdown_completes_if_the_connected_host_is_removed_meanwhile)
{
    fail_over();
    d.hold_casts = true;
    agent_driver_event(&d, AGENT_EV_SHUTDOWN);
    d.config.host_count = 1;
    agent_driver_config(&d);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_string_equal(agent_driver_cast_done(&d), "STOP");
    agent_driver_fini(&d);
}

/* Answers `count` echoes, each after this round trip. Those that are sent meanwhile get no answer. */
static void answer_echoes(int count, uint32_t round_trip_ms)
{
    for (int i = 0; i < count; i++) {
        uint32_t seq = d.echo_seq + 1;

        while (d.echo_seq < seq)
            agent_driver_pass(&d, 1);
        agent_driver_pass(&d, round_trip_ms);
        agent_driver_echo_reply(&d, seq);
    }
}

static void expect_close_after(uint32_t ms)
{
    assert_null(strstr(agent_driver_pass(&d, ms - 1), "CLOSE"));
    assert_non_null(strstr(agent_driver_pass(&d, 1), "CLOSE"));
    agent_driver_fini(&d);
}

TEST(group_member_is_left_early_unless_its_last_four_answers_were_slow)
{
    decided_by_group(7, "1", WIRE_VOTE_ACK);
    answer_echoes(4, 251);
    expect_close_after(2500 - 251);
    decided_by_group(7, "1", WIRE_VOTE_ACK);
    answer_echoes(4, 250);
    expect_close_after(1250 - 250);
    decided_by_group(7, "1", WIRE_VOTE_ACK);
    answer_echoes(3, 400);
    expect_close_after(1250 - 400);
    decided_by_group(7, "1", WIRE_VOTE_ACK);
    answer_echoes(20, 400);
    answer_echoes(1, 0);
    expect_close_after(1250);
}

/* Begins a session with a group's arbiter that has two addresses, and that takes 700 ms to answer INIT. */
static void begin_slow_session(void)
{
    decided_by_group(7, "1", WIRE_VOTE_ACK);
    agent_driver_pass(&d, 1250);
    agent_driver_resolved(&d, 2);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    agent_driver_preinit_reply(&d, WIRE_TLS_UNSUPPORTED);
    agent_driver_pass(&d, 700);
    agent_driver_init_reply(&d, WIRE_ERROR_NONE);
}

TEST(slow_session_is_kept_while_other_addresses_are_tried_for_a_missing_answer)
{
    begin_slow_session();
    assert_null(strstr(agent_driver_pass(&d, 700 + 500 - 1), "CONNECT"));
    assert_non_null(strstr(agent_driver_pass(&d, 1), "CONNECT 1"));
    expect_close_after(2500 - 700 - 1200);
}

/* The other address may be a nearer arbiter of the group, which would win and then turn the node away. */
TEST(no_other_address_is_tried_while_a_distant_group_member_keeps_answering)
{
    uint32_t seq;

    begin_slow_session();
    seq = d.echo_seq;
    assert_null(strstr(agent_driver_pass(&d, 400), "CONNECT"));
    for (int i = 0; i < 20; i++) {
        assert_null(strstr(agent_driver_pass(&d, 500), "CONNECT"));
        agent_driver_echo_reply(&d, seq++);
    }
    assert_null(strstr(agent_driver_pass(&d, 1), "CLOSE"));
    agent_driver_fini(&d);
}

static const char *next_attempt(void)
{
    while (strstr(d.output, "RESOLVE") == NULL)
        agent_driver_pass(&d, 1);
    agent_driver_resolved(&d, 1);
    return agent_driver_event(&d, AGENT_EV_CONNECTED);
}

static bool next_attempt_reports(void)
{
    next_attempt();
    agent_driver_preinit_reply(&d, WIRE_TLS_UNSUPPORTED);
    return strstr(agent_driver_init_reply(&d, WIRE_ERROR_NONE), "NODE_LIST") != NULL;
}

TEST(node_list_is_not_sent_to_an_unrelated_arbiter_until_the_vote_is_withdrawn)
{
    for (uint64_t other = 0; other <= 1; other++) {
        decided_by_group(7, "1", WIRE_VOTE_ACK);
        d.group = other;
        d.hold_casts = true;
        while (d.cast == AGENT_CAST_YES)
            assert_false(next_attempt_reports());
        assert_false(next_attempt_reports());
        assert_int_equal(d.connection.conn, 0);
        agent_driver_cast_done(&d);
        assert_true(next_attempt_reports());
        agent_driver_fini(&d);
    }
}

TEST(node_list_is_not_sent_if_the_lease_expires_during_the_handshake)
{
    decided_by_group(7, "1", WIRE_VOTE_ACK);
    next_attempt();
    agent_driver_preinit_reply(&d, WIRE_TLS_UNSUPPORTED);
    agent_driver_pass(&d, 1300);
    assert_int_equal(d.cast, AGENT_CAST_NO);
    assert_null(strstr(agent_driver_init_reply(&d, WIRE_ERROR_NONE), "NODE_LIST"));
    assert_int_equal(d.connection.conn, 0);
    assert_true(next_attempt_reports());
    agent_driver_fini(&d);
}

TEST(preinit_offers_to_wait_only_if_the_node_does_not_need_the_vote)
{
    static const struct {
        uint64_t group;
        const char *members;
        enum wire_vote verdict;
        bool can_wait;
    } cases[] = {
        {7, "1,2", WIRE_VOTE_ACK, true},  {7, "1", WIRE_VOTE_NACK, true},
        {7, "1", WIRE_VOTE_ACK, false},   {7, "1,2", WIRE_VOTE_ASK_LATER, false},
        {0, "1,2", WIRE_VOTE_ACK, false},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        decided_by_group(cases[i].group, cases[i].members, cases[i].verdict);
        agent_driver_event(&d, AGENT_EV_DISCONNECTED);
        assert_int_equal(strstr(next_attempt(), "can wait") != NULL, cases[i].can_wait);
        /* After a timeout, the device no longer offers to wait. */
        assert_string_equal(next_attempt(), "SEND PREINIT");
        agent_driver_fini(&d);
    }
}

TEST(reconnect_within_the_lease_does_not_wait_for_heuristics)
{
    granted_at(OURS, 1);
    d.config.heuristics_active = true;
    agent_driver_config(&d);
    agent_driver_heuristics(&d, AGENT_RUN_REGULAR, WIRE_HEURISTICS_FAIL);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_true(next_attempt_reports());
    assert_int_equal(d.list_heuristics, WIRE_HEURISTICS_FAIL);
    assert_false(next_attempt_reports()); /* the lease has ended, so heuristics run first */
    assert_non_null(strstr(d.output, "HEURISTICS"));
    agent_driver_fini(&d);
}

TEST(paused_device_reads_pending_replies_before_failing_over)
{
    granted_at(OURS, 2);
    d.now_ms += 1400;
    assert_string_equal(agent_driver_event(&d, AGENT_EV_TIME), "SEND ECHO_REQUEST");
    agent_driver_echo_reply(&d, d.echo_seq - 1);
    agent_driver_echo_reply(&d, d.echo_seq);
    assert_null(strstr(agent_driver_pass(&d, 1249), "CONNECT"));
    agent_driver_fini(&d);
}

/* Another service may listen at that address, or a firewall may drop all but the first packets. */
TEST(next_address_is_tried_when_a_handshake_fails)
{
    agent_driver_init(&d, OURS);
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 8);
    agent_driver_resolved(&d, 3);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_DISCONNECTED), "CONNECT 1; NO");
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    assert_string_equal(agent_driver_pass(&d, d.config.timing.connect_timeout_ms), "CLOSE; CONNECT 2");
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_DISCONNECTED), "");
    agent_driver_fini(&d);
}

TEST(tls_mode_mismatch_closes_the_connection_and_retries)
{
    agent_driver_init(&d, OURS);
    d.config.tls = DEVICE_TLS_REQUIRED;
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 8);
    agent_driver_resolved(&d, 1);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    assert_string_equal(agent_driver_preinit_reply(&d, WIRE_TLS_UNSUPPORTED), "CLOSE; NO");
    assert_non_null(strstr(agent_driver_pass(&d, 200), "RESOLVE a"));
    agent_driver_fini(&d);
}

/* An impostor between node and arbiter could say that there is no TLS, and grant each side of a split cluster
 * the vote. */
TEST(node_with_a_certificate_refuses_plain_text_unless_tls_is_off)
{
    static const enum device_tls settings[] = {DEVICE_TLS_OFF, DEVICE_TLS_ON, DEVICE_TLS_REQUIRED};

    for (size_t i = 0; i < 6; i++) {
        bool has_certificate = i >= 3;
        enum device_tls tls = settings[i % 3];
        bool taken = tls == DEVICE_TLS_OFF || (tls == DEVICE_TLS_ON && !has_certificate);

        agent_driver_init(&d, OURS);
        d.config.tls = tls;
        d.has_certificate = has_certificate;
        agent_driver_config(&d);
        agent_driver_nodelist(&d, "1,2", 8);
        agent_driver_resolved(&d, 1);
        agent_driver_event(&d, AGENT_EV_CONNECTED);
        assert_string_equal(agent_driver_preinit_reply(&d, WIRE_TLS_UNSUPPORTED),
                            taken ? "SEND INIT" : "CLOSE; NO");
        agent_driver_fini(&d);
    }
}

TEST(hanging_dns_lookup_times_out_and_the_next_host_is_tried)
{
    agent_driver_init(&d, OURS);
    d.config.hosts[1] = "b";
    d.config.host_count = 2;
    agent_driver_config(&d);
    assert_string_equal(agent_driver_nodelist(&d, "1,2", 8), "RESOLVE a; NOTHING");
    assert_null(strstr(agent_driver_pass(&d, d.config.timing.connect_timeout_ms - 1), "RESOLVE"));
    assert_non_null(strstr(agent_driver_pass(&d, 1), "NO")); /* the node need not wait for ever */
    assert_non_null(strstr(agent_driver_pass(&d, 200), "RESOLVE b"));
    agent_driver_fini(&d);
}

static const char *why(void)
{
    static struct agent_status status;

    agent_get_status(d.agent, &status);
    return status.why;
}

/* A DNS failure must not cost the vote while the arbiter is still at its old address. */
TEST(last_known_address_is_used_when_dns_fails)
{
    for (int silent = 0; silent < 2; silent++) {
        granted_at(OURS, 1);
        agent_driver_pass_answered(&d, 600);
        agent_driver_event(&d, AGENT_EV_DISCONNECTED);
        assert_non_null(strstr(agent_driver_pass(&d, agent_deadline_ms(d.agent) - d.now_ms), "RESOLVE a"));
        if (silent) {
            assert_string_equal(agent_driver_pass(&d, d.config.timing.attempt_ms - 1), "");
            assert_string_equal(agent_driver_pass(&d, 1), "CONNECT 0");
            assert_non_null(strstr(why(), "the name service does not answer"));
        } else {
            assert_string_equal(agent_driver_resolved(&d, 0), "CONNECT 0");
            assert_non_null(strstr(why(), "name cannot be resolved"));
        }
        assert_non_null(strstr(why(), "Yes, for another"));
        for (int i = 0; i < 2; i++) {
            agent_driver_event(&d, AGENT_EV_DISCONNECTED);
            assert_non_null(strstr(why(), "; at its last known address: "));
            agent_driver_resolved(&d, 0); /* a silent lookup fails in the end */
            while (strstr(d.output, "RESOLVE a") == NULL)
                agent_driver_pass(&d, agent_deadline_ms(d.agent) - d.now_ms);
            assert_string_equal(agent_driver_resolved(&d, 0), "CONNECT 0");
        }
        agent_driver_event(&d, AGENT_EV_CONNECTED);
        agent_driver_preinit_reply(&d, WIRE_TLS_REQUIRED);
        agent_driver_event(&d, AGENT_EV_SECURED);
        agent_driver_init_reply(&d, WIRE_ERROR_NONE);
        assert_int_equal(d.cast, AGENT_CAST_YES);
        assert_null(strstr(why(), "name"));
        agent_driver_event(&d, AGENT_EV_DISCONNECTED);
        assert_non_null(strstr(why(), "cannot be reached ("));
        assert_null(strstr(why(), "last known address"));
        agent_driver_fini(&d);
    }
}

/* An arbiter that refuses a certificate just hangs up, which must not be reported as a network failure. */
TEST(status_distinguishes_a_refusing_arbiter_from_an_unreachable_one)
{
    agent_driver_init(&d, OURS);
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 8);
    agent_driver_resolved(&d, 1);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    agent_driver_preinit_reply(&d, WIRE_TLS_REQUIRED);
    agent_driver_event(&d, AGENT_EV_SECURED);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_ptr_equal(strstr(why(), "No: the arbiter refuses this node (quorate doctor shows why; "), why());
    assert_int_equal(why()[strlen(why()) - 1], ')');
    while (strstr(d.output, "CONNECT 0") == NULL) {
        agent_driver_pass(&d, agent_deadline_ms(d.agent) - d.now_ms);
        if (strstr(d.output, "RESOLVE a") != NULL)
            agent_driver_resolved(&d, 1);
    }
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_non_null(strstr(why(), "No: no arbiter can be reached ("));
    agent_driver_fini(&d);
}

TEST(status_gives_the_error_of_a_failed_tls_handshake)
{
    agent_driver_init(&d, OURS);
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 8);
    next_attempt();
    agent_driver_preinit_reply(&d, WIRE_TLS_REQUIRED);
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_string_equal(why(), "No: no arbiter can be reached (connection reset; quorate doctor shows why)");
    agent_driver_fini(&d);
}

/* The cached address includes the port. */
TEST(changing_the_port_discards_the_cached_address)
{
    granted_at(OURS, 1);
    d.config.port++;
    assert_non_null(strstr(agent_driver_config(&d), "RESOLVE a"));
    assert_null(strstr(agent_driver_resolved(&d, 0), "CONNECT"));
    agent_driver_fini(&d);
}

/* An arbiter without records serves a sole holder at once, so a false claim could cause split brain. */
TEST(device_claims_to_be_sole_holder_only_while_voting_in_an_exact_half)
{
    static const struct {
        uint32_t node_count;
        const char *members;
        enum wire_vote verdict;
        bool has_new_ring;
        uint32_t silence_ms;
        enum wire_claim claim;
    } cases[] = {
        {2, "1", WIRE_VOTE_ACK, false, 0, WIRE_CLAIM_SOLE_HOLDER},
        {2, "1", WIRE_VOTE_NACK, false, 0, WIRE_CLAIM_NONE},
        {2, "1,2", WIRE_VOTE_ACK, false, 0, WIRE_CLAIM_LAST_HOLDER},
        {4, "1,2", WIRE_VOTE_ACK, false, 0, WIRE_CLAIM_SOLE_HOLDER},
        {4, "1,2,3", WIRE_VOTE_ACK, false, 0, WIRE_CLAIM_LAST_HOLDER},
        {4, "1,2", WIRE_VOTE_ACK, true, 0, WIRE_CLAIM_LAST_HOLDER},
        {4, "1,2", WIRE_VOTE_ACK, false, 3000, WIRE_CLAIM_LAST_HOLDER},
        {4, "1,2", WIRE_VOTE_ACK, true, 3000, WIRE_CLAIM_NONE},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        granted_at(OURS, 1);
        agent_driver_list_nodes(&d, cases[i].node_count);
        agent_driver_nodelist(&d, cases[i].members, 12);
        agent_driver_vote(&d, cases[i].verdict, 12);
        if (cases[i].has_new_ring)
            agent_driver_nodelist(&d, cases[i].members, 16);
        agent_driver_pass(&d, cases[i].silence_ms);
        agent_driver_reconnect(&d);
        assert_int_equal(d.init.state.claim, cases[i].claim);
        agent_driver_fini(&d);
    }
}

/* In both cases the node has no lease left, so waiting for slow heuristics cannot cost it the vote. */
TEST(heuristics_run_again_after_an_arbiter_change_or_a_corosync_restart)
{
    granted_at(OURS, 1);
    d.config.heuristics_active = true;
    d.config.port = 5999;
    agent_driver_config(&d);
    agent_driver_heuristics(&d, AGENT_RUN_REGULAR, WIRE_HEURISTICS_PASS);
    agent_driver_reconnect(&d);
    assert_non_null(strstr(d.output, "HEURISTICS"));
    agent_driver_heuristics(&d, AGENT_RUN_CONNECT, WIRE_HEURISTICS_PASS);
    agent_driver_vote(&d, WIRE_VOTE_ACK, 8);

    agent_driver_core_ended(&d);
    agent_driver_nodelist(&d, "1", 12);
    agent_driver_heuristics(&d, AGENT_RUN_MEMBERSHIP, WIRE_HEURISTICS_PASS);
    agent_driver_reconnect(&d);
    assert_non_null(strstr(d.output, "HEURISTICS"));
    agent_driver_fini(&d);
}

TEST(host_information_is_resent_after_corosync_restarts)
{
    agent_driver_ready(&d, OURS);
    agent_describe_host(d.agent, true, false, 3, 1);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_TIME), "SEND SET_OPTION");
    agent_driver_core_ended(&d);
    agent_driver_nodelist(&d, "1,2", 12);
    agent_driver_reconnect(&d);
    assert_string_equal(
        d.output, "SEND ECHO_REQUEST; SEND SET_OPTION; SEND NODE_LIST 0; SEND NODE_LIST 2; SEND SET_OPTION");
    assert_string_equal(agent_driver_vote(&d, WIRE_VOTE_NACK, 12), "NO; SEND VOTE_INFO_REPLY");
    agent_driver_fini(&d);
}
