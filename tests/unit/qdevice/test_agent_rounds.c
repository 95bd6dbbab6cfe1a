/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests overlapping lookups and attempts, against a small model of a site with live and dead addresses. */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "tests/unit/qdevice/agent_driver.h"
#include "tests/unit/support/unit.h"

#define TICK_MS 10
#define LEASE_MS 2500 /* the driver's default */

/* What is at an address. */
enum peer { SILENT, NO_ROUTE, PORT_CLOSED, MUTE, REFUSING, LIVE };

static struct agent_driver d;

static struct {
    struct {
        enum peer peer;
        uint32_t round_trip_ms;
        uint64_t since_ms; /* earlier SYNs were lost, and the model does not repeat them */
    } at[AGENT_ADDRESSES_MAX];
    const char *records[2]; /* each host's addresses, one hexadecimal digit each */
    uint32_t lookup_ms;
    uint64_t dns_since_ms; /* earlier queries were lost */
    enum agent_link step;  /* the connection's step of the handshake */
    uint64_t step_began_ms;
    uint32_t answered_echo;
} site;

static void put(uint32_t address, enum peer peer, uint32_t round_trip_ms)
{
    site.at[address].peer = peer;
    site.at[address].round_trip_ms = round_trip_ms;
    site.at[address].since_ms = d.now_ms;
}

static void disconnect(uint64_t conn, enum obstacle obstacle)
{
    struct agent_event event = {
        .type = AGENT_EV_DISCONNECTED, .conn = conn, .u.disconnected = {"closed", obstacle}};

    agent_driver_step(&d, &event);
}

static void answer_lookup(struct agent_driver_request lookup)
{
    struct agent_lookup result = {0};
    struct agent_event event = {.type = AGENT_EV_RESOLVED, .conn = lookup.conn, .u.resolved = &result};
    unsigned address;

    if (d.now_ms < lookup.began_ms + site.lookup_ms || lookup.began_ms < site.dns_since_ms)
        return;
    for (const char *digit = site.records[lookup.host]; sscanf(digit, "%1x", &address) == 1; digit++)
        snprintf(result.addresses[result.count++].text, sizeof(result.addresses[0].text), "%u", address);
    agent_driver_step(&d, &event);
}

static void answer_attempt(struct agent_driver_request attempt)
{
    enum peer peer = site.at[attempt.address].peer;

    if (peer == SILENT || attempt.began_ms < site.at[attempt.address].since_ms ||
        d.now_ms < attempt.began_ms + site.at[attempt.address].round_trip_ms)
        return;
    if (peer == NO_ROUTE || peer == PORT_CLOSED) {
        disconnect(attempt.conn, peer == NO_ROUTE ? OBSTACLE_NETWORK : OBSTACLE_PORT);
        return;
    }
    agent_driver_step(&d, &(struct agent_event){.type = AGENT_EV_CONNECTED, .conn = attempt.conn});
    if (d.connection.conn == attempt.conn) {
        site.step = AGENT_PREINIT;
        site.step_began_ms = d.now_ms;
    }
}

/* Answers each step of the handshake after a round trip. In a session, answers arrive at once. */
static void answer_connection(void)
{
    enum peer peer = site.at[d.connection.address].peer;

    if (d.connection.conn == 0 || (peer != LIVE && peer != REFUSING))
        return;
    if (site.step == AGENT_READY) {
        if (site.answered_echo != d.echo_seq)
            agent_driver_echo_reply(&d, d.echo_seq);
        site.answered_echo = d.echo_seq;
        return;
    }
    if (d.now_ms < site.step_began_ms + site.at[d.connection.address].round_trip_ms)
        return;
    if (site.step == AGENT_PREINIT) {
        agent_driver_preinit_reply(&d, WIRE_TLS_REQUIRED);
    } else if (site.step == AGENT_SECURING) {
        agent_driver_event(&d, AGENT_EV_SECURED);
    } else if (peer == REFUSING) {
        disconnect(d.connection.conn, OBSTACLE_UNKNOWN);
    } else {
        agent_driver_init_reply(&d, WIRE_ERROR_NONE);
        agent_driver_vote(&d, WIRE_VOTE_ACK, 8);
        site.answered_echo = 0;
    }
    site.step++;
    site.step_began_ms = d.now_ms;
}

static void run_for(uint64_t ms)
{
    for (uint64_t end_ms = d.now_ms + ms; d.now_ms < end_ms;) {
        d.random += 7919;
        d.log[0] = '\0';
        agent_driver_pass(&d, TICK_MS);
        for (size_t i = 0; i < d.request_count; i++) {
            if (d.requests[i].is_lookup)
                answer_lookup(d.requests[i]);
            else
                answer_attempt(d.requests[i]);
        }
        answer_connection();
    }
}

static void expect_session_within(uint64_t ms, uint32_t address)
{
    uint64_t start_ms = d.now_ms;

    while (d.connection.conn == 0 || site.step != AGENT_READY || site.at[d.connection.address].peer != LIVE) {
        assert_in_range(d.now_ms - start_ms, 0, ms);
        run_for(TICK_MS);
    }
    assert_int_equal(d.connection.address, address);
    assert_int_equal(d.request_count, 0);
}

/* Starts a new device, for which every address is silent. `second` is NULL if there is only one host. */
static void start(const char *first, const char *second)
{
    agent_driver_fini(&d);
    memset(&site, 0, sizeof(site));
    site.records[0] = first;
    site.records[1] = second;
    agent_driver_init(&d, true);
    if (second != NULL)
        d.config.hosts[d.config.host_count++] = "b";
    agent_driver_config(&d);
    agent_driver_nodelist(&d, "1,2", 8);
}

/* Starts a device, and gives it a working session at address 0. */
static void start_session(const char *first, const char *second)
{
    start(first, second);
    put(0, LIVE, 0);
    expect_session_within(1000, 0);
    run_for(1000);
}

static void accept_oldest_attempt(void)
{
    agent_driver_step(&d, &(struct agent_event){.type = AGENT_EV_CONNECTED, .conn = d.requests[0].conn});
}

/* Lets the time pass until the agent's actions include this text. Returns how long that took. */
static uint64_t wait_for(const char *action)
{
    uint64_t start_ms = d.now_ms;

    while (strstr(agent_driver_pass(&d, 1), action) == NULL)
        assert_in_range(d.now_ms - start_ms, 0, 10000);
    return d.now_ms - start_ms;
}

/* ---- finding the arbiter ---- */

TEST(slow_arbiter_is_reached_whatever_is_at_the_other_address)
{
    static const char *const layouts[][2] = {{"01"}, {"10"}, {"2130"}, {"0", "1"}, {"1", "0"}, {"12", "30"}};
    static const uint32_t round_trips_ms[] = {0, 300, 800, 2400};

    for (size_t i = 0; i < ARRAY_COUNT(layouts); i++) {
        for (size_t k = 0; k < ARRAY_COUNT(round_trips_ms); k++) {
            for (enum peer other = SILENT; other < LIVE; other++) {
                start(layouts[i][0], layouts[i][1]);
                put(0, LIVE, round_trips_ms[k]);
                put(1, other, 20);
                expect_session_within((other == MUTE ? 18000 : 2500) + 5 * round_trips_ms[k], 0);
            }
        }
    }
}

TEST(addresses_start_250_ms_apart_and_stay_open)
{
    start("", NULL);
    assert_string_equal(agent_driver_resolved(&d, 2), "CONNECT 0");
    assert_string_equal(agent_driver_pass(&d, 249), "");
    assert_string_equal(agent_driver_pass(&d, 1), "CONNECT 1");
    assert_string_equal(agent_driver_pass(&d, 350), "NO");
    assert_string_equal(agent_driver_pass(&d, 351), "RESOLVE a");
}

TEST(only_the_failure_of_the_newest_attempt_hastens_the_next_address)
{
    start("", NULL);
    agent_driver_resolved(&d, 3);
    wait_for("CONNECT 1");
    disconnect(d.requests[0].conn, OBSTACLE_PORT);
    assert_string_equal(d.output, "NO");
    disconnect(d.requests[0].conn, OBSTACLE_PORT);
    assert_string_equal(d.output, "CONNECT 2");
}

TEST(slow_answer_gives_its_address_more_time_in_the_next_round_only)
{
    start("", NULL);
    agent_driver_resolved(&d, 2);
    agent_driver_pass(&d, 500);
    disconnect(d.requests[0].conn, OBSTACLE_PORT);
    wait_for("RESOLVE");
    agent_driver_resolved(&d, 2);
    assert_int_equal(wait_for("CONNECT 1"), 1000);
    wait_for("RESOLVE");
    agent_driver_resolved(&d, 2);
    assert_int_equal(wait_for("CONNECT 1"), 250);
}

TEST(slow_answer_before_a_session_does_not_delay_the_failover_after_it)
{
    start("01", NULL);
    put(0, LIVE, 2000);
    run_for(15000);
    put(0, SILENT, 0);
    put(1, LIVE, 0);
    disconnect(d.connection.conn, OBSTACLE_UNKNOWN);
    expect_session_within(800, 1);
}

TEST(address_that_came_second_is_tried_again_if_the_handshake_of_the_winner_fails)
{
    start("", NULL);
    agent_driver_resolved(&d, 2);
    wait_for("CONNECT 1");
    accept_oldest_attempt();
    accept_oldest_attempt();
    assert_string_equal(agent_driver_event(&d, AGENT_EV_DISCONNECTED), "CONNECT 1; NO");
}

TEST(winner_closes_the_other_attempt_at_its_address)
{
    start("", NULL);
    agent_driver_resolved(&d, 1);
    wait_for("RESOLVE");
    agent_driver_resolved(&d, 1);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_CONNECTED), "ABANDON 0; SEND PREINIT");
}

TEST(hosts_of_a_group_are_tried_without_a_pause_in_every_outage)
{
    start("0", "1");
    d.group = 7;
    run_for(30000);
    put(0, LIVE, 0);
    run_for(5000);
    disconnect(d.connection.conn, OBSTACLE_UNKNOWN);
    wait_for("RESOLVE a");
    agent_driver_resolved(&d, 1);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_DISCONNECTED), "RESOLVE b");
}

TEST(changed_record_is_followed_within_a_round_after_line_and_dns_were_dark)
{
    for (uint32_t dark_ms = 4000; dark_ms < 20000; dark_ms += 370) {
        start_session("0", NULL);
        put(0, SILENT, 0);
        site.records[0] = "1";
        site.dns_since_ms = d.now_ms + dark_ms;
        run_for(dark_ms);
        put(0, LIVE, 0);
        put(1, LIVE, 0);
        expect_session_within(800, 1);
    }
}

TEST(slow_second_host_does_not_take_a_node_whose_arbiter_restarts)
{
    for (uint32_t away_ms = 200; away_ms <= 1400; away_ms += 200) {
        start_session("0", "1");
        put(0, PORT_CLOSED, 0);
        put(1, LIVE, 1000);
        disconnect(d.connection.conn, OBSTACLE_UNKNOWN);
        run_for(away_ms);
        put(0, LIVE, 0);
        expect_session_within(1000, 0);
    }
}

TEST(node_without_the_vote_leaves_its_attempt_at_a_slow_second_host_open)
{
    start_session("0", "1");
    agent_driver_vote(&d, WIRE_VOTE_NACK, 8);
    put(0, PORT_CLOSED, 0);
    put(1, LIVE, 1000);
    disconnect(d.connection.conn, OBSTACLE_UNKNOWN);
    expect_session_within(4400, 1);
}

TEST(nearer_mute_address_does_not_overtake_one_that_has_worked)
{
    start("01", NULL);
    put(0, LIVE, 400);
    run_for(3000);
    put(1, MUTE, 0);
    disconnect(d.connection.conn, OBSTACLE_UNKNOWN);
    expect_session_within(1800, 0);
}

TEST(hours_of_a_dark_line_cost_few_sockets_and_leak_none)
{
    static const struct {
        const char *record;
        uint32_t sockets, attempts_per_minute;
    } cases[] = {{"0", 2, 90}, {"01", 4, 130}, {"0123456789abcdef", AGENT_ATTEMPTS_MAX, 240}};

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        start_session(cases[i].record, NULL);
        put(0, SILENT, 0);
        for (int second = 0; second < 2 * 3600; second++) {
            site.lookup_ms = second < 3600 ? 0 : UINT32_MAX;
            run_for(1000);
            assert_in_range(d.request_count, 0, cases[i].sockets + AGENT_LOOKUPS_MAX);
        }
        assert_in_range(d.attempt_total / 120, 60, cases[i].attempts_per_minute);
        put(0, LIVE, 0);
        expect_session_within(6000, 0);
    }
}

TEST(slow_handshake_does_not_delay_the_first_no)
{
    start("", NULL);
    agent_driver_resolved(&d, 1);
    agent_driver_event(&d, AGENT_EV_CONNECTED);
    agent_driver_pass(&d, 7000);
    agent_driver_preinit_reply(&d, WIRE_TLS_REQUIRED);
    assert_string_equal(agent_driver_pass(&d, 1000), "NO");
    assert_string_equal(agent_driver_pass(&d, 6999), "");
    assert_string_equal(agent_driver_pass(&d, 1), "CLOSE");
    start("01", NULL);
    put(1, MUTE, 0);
    run_for(620);
    assert_int_equal(d.cast, AGENT_CAST_NO);
}

TEST(later_attempt_does_not_hasten_the_first_no)
{
    start("", NULL);
    agent_driver_resolved(&d, 2);
    wait_for("CONNECT 1");
    accept_oldest_attempt();
    assert_string_equal(agent_driver_pass(&d, 7000), "");
}

static void start_searching(void)
{
    start_session("01", NULL);
    put(0, SILENT, 0);
    site.lookup_ms = UINT32_MAX;
    run_for(5000);
    assert_int_equal(d.request_count, 4 + AGENT_LOOKUPS_MAX);
}

TEST(attempts_and_lookups_end_with_a_hung_core_a_stop_or_new_settings)
{
    start_searching();
    agent_driver_core_hung(&d, true);
    assert_int_equal(d.request_count, 0);
    start_searching();
    agent_driver_event(&d, AGENT_EV_SHUTDOWN);
    assert_int_equal(d.request_count, 0);
    start_searching();
    d.config.port++;
    agent_driver_config(&d);
    assert_int_equal(d.request_count, 1);
    assert_int_equal(d.requests[0].began_ms, d.now_ms);
}

/* Only the session that has brought the vote can tell the arbiter of the clean shutdown. */
TEST(stopping_device_does_not_leave_its_session_for_another_address)
{
    start_session("01", NULL);
    wait_for("CONNECT 1");
    d.hold_casts = true;
    agent_driver_event(&d, AGENT_EV_SHUTDOWN);
    accept_oldest_attempt();
    assert_string_equal(d.output, "ABANDON 1");
    assert_string_equal(agent_driver_cast_done(&d), "CLEAN_SHUTDOWN; STOP");
}

/* ---- beside a silent session ---- */

TEST(silent_session_is_kept_unless_another_address_can_renew_the_lease)
{
    static const enum peer others[] = {SILENT, NO_ROUTE, PORT_CLOSED, LIVE};

    for (size_t i = 0; i < ARRAY_COUNT(others); i++) {
        uint64_t conn;

        start_session("01", NULL);
        conn = d.connection.conn;
        put(0, SILENT, 0);
        put(1, others[i], 220);
        run_for(LEASE_MS - 100);
        put(0, LIVE, 0);
        run_for(TICK_MS);
        assert_int_equal(d.connection.conn, conn);
        assert_int_equal(d.request_count, 0);
        assert_int_equal(d.warning_count, 0);
    }
}

TEST(silent_session_is_left_if_five_round_trips_fit_into_the_lease)
{
    start_session("01", NULL);
    put(0, SILENT, 0);
    put(1, LIVE, 200);
    expect_session_within(LEASE_MS - 400, 1);
    assert_int_equal(d.warning_count, 1);
}

TEST(reply_to_an_echo_that_was_never_sent_does_not_end_the_search_for_another_address)
{
    start_session("01", NULL);
    wait_for("CONNECT 1");
    assert_string_equal(agent_driver_echo_reply(&d, d.echo_seq + 1), "");
    assert_string_equal(agent_driver_echo_reply(&d, d.echo_seq), "ABANDON 1; YES still until +2250");
}

TEST(loss_of_a_silent_session_is_followed_by_a_round_and_the_shortest_pause)
{
    start("01", NULL);
    put(0, PORT_CLOSED, 0);
    put(1, PORT_CLOSED, 0);
    run_for(10000); /* the pauses grow */
    put(0, LIVE, 0);
    run_for(3000);
    wait_for("CONNECT 1");
    disconnect(d.requests[0].conn, OBSTACLE_PORT);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_DISCONNECTED), "CONNECT 1");
    assert_string_equal(agent_driver_event(&d, AGENT_EV_DISCONNECTED), "CONNECT 0");
    agent_driver_event(&d, AGENT_EV_DISCONNECTED);
    assert_in_range(wait_for("RESOLVE"), 1, 101);
}

/* The kernel of a frozen arbiter still accepts connections, and does so sooner than a distant arbiter. */
TEST(distant_address_comes_first_once_the_lease_has_ended)
{
    for (uint32_t round_trip_ms = 220; round_trip_ms < 600; round_trip_ms += 20) {
        start_session("01", NULL);
        put(0, MUTE, 0);
        put(1, LIVE, round_trip_ms);
        expect_session_within(LEASE_MS + 4 * round_trip_ms + 50, 1);
    }
}

TEST(name_whose_addresses_all_change_is_followed_within_the_lease)
{
    start_session("01", NULL);
    put(0, SILENT, 0);
    put(2, LIVE, 0);
    site.records[0] = "23";
    expect_session_within(LEASE_MS - 100, 2);
}

/* ---- lookups ---- */

TEST(changed_record_beats_an_old_arbiter_that_still_runs)
{
    /* The old arbiter is not tried yet, has not accepted the connection yet, or is in its handshake. */
    static const uint32_t lookups_ms[] = {550, 800, 1200};

    for (size_t i = 0; i < ARRAY_COUNT(lookups_ms); i++) {
        start_session("0", NULL);
        put(0, LIVE, i == 0 ? 0 : 300);
        put(1, LIVE, 500);
        site.records[0] = "1";
        site.lookup_ms = lookups_ms[i];
        disconnect(d.connection.conn, OBSTACLE_UNKNOWN);
        expect_session_within(lookups_ms[i] + 2200, 1);
    }
}

TEST(slow_lookup_finds_a_moved_arbiter_with_one_host_or_several)
{
    for (enum peer old = SILENT; old <= MUTE; old++) {
        for (int is_list = 0; is_list < 2; is_list++) {
            start_session("0", is_list ? "2" : NULL);
            put(0, old, 0);
            put(1, LIVE, 0);
            site.records[0] = "1";
            site.lookup_ms = 5000;
            disconnect(d.connection.conn, OBSTACLE_UNKNOWN);
            expect_session_within(is_list ? 8000 : 5200, 1);
        }
    }
}

TEST(lookup_may_take_up_to_a_minute)
{
    /*
     * With two hosts, the answer may arrive just as the other host's turn begins. That turn has a lookup and
     * an attempt. Then two lookups of the first host get a head start each, and there are two short pauses.
     */
    const uint32_t other_turn_ms = 8000 + 3 * 600 + 200;

    for (uint32_t lookup_ms = 15000; lookup_ms < 60000; lookup_ms += 22000) {
        for (int is_list = 0; is_list < 2; is_list++) {
            start("0", is_list ? "2" : NULL);
            put(0, LIVE, 0);
            site.lookup_ms = lookup_ms;
            expect_session_within(lookup_ms + (is_list ? other_turn_ms : 100), 0);
            run_for(1000);
            put(0, SILENT, 0);
            put(1, LIVE, 0);
            site.records[0] = "1";
            expect_session_within(LEASE_MS + lookup_ms + (is_list ? other_turn_ms : 300), 1);
        }
    }
}

TEST(lookup_is_abandoned_after_a_minute)
{
    start("0", NULL);
    site.lookup_ms = UINT32_MAX;
    run_for(70000);
    assert_in_range(d.now_ms - d.requests[0].began_ms, 0, 60000);
}

TEST(newer_lookup_prevails_whichever_is_answered_first)
{
    static const char *const records[] = {"0", "1"};

    for (int first = 0; first < 2; first++) {
        struct agent_driver_request lookups[2];

        start("", NULL);
        agent_driver_pass(&d, 30000);
        assert_int_equal(d.request_count, 2);
        memcpy(lookups, d.requests, sizeof(lookups));
        put(0, LIVE, 0);
        put(1, LIVE, 0);
        site.records[0] = records[first];
        answer_lookup(lookups[first]);
        site.records[0] = records[1 - first];
        answer_lookup(lookups[1 - first]);
        expect_session_within(100, 1);
    }
}

TEST(lost_query_does_not_cost_the_vote_when_the_arbiter_moves)
{
    start_session("0", NULL);
    put(0, PORT_CLOSED, 0);
    put(1, LIVE, 0);
    site.records[0] = "1";
    site.dns_since_ms = d.now_ms + 200;
    disconnect(d.connection.conn, OBSTACLE_UNKNOWN);
    expect_session_within(1000, 1);
}

TEST(host_that_was_left_long_ago_is_looked_up_however_slow_that_is)
{
    start_session("0", "1");
    put(0, SILENT, 0);
    put(1, LIVE, 0);
    run_for(10000);
    put(0, LIVE, 0);
    put(1, SILENT, 0);
    put(2, LIVE, 0);
    site.records[0] = "2";
    site.lookup_ms = 1000;
    expect_session_within(6000, 2);
}

TEST(rotated_or_repeated_records_do_not_disturb_an_attempt)
{
    start_session("01", NULL);
    put(0, LIVE, 1000);
    site.records[0] = "1100";
    site.lookup_ms = 1000;
    disconnect(d.connection.conn, OBSTACLE_UNKNOWN);
    expect_session_within(4750, 0);
}

TEST(repeated_record_is_tried_once_and_does_not_delay_the_next_address)
{
    start("001", NULL);
    answer_lookup(d.requests[0]);
    assert_string_equal(d.output, "CONNECT 0");
    assert_string_equal(agent_driver_pass(&d, 250), "CONNECT 1");
}

TEST(late_answer_with_the_known_addresses_does_not_restart_the_round)
{
    start("", NULL);
    agent_driver_resolved(&d, 1);
    wait_for("RESOLVE");
    wait_for("CONNECT 0");
    assert_string_equal(agent_driver_resolved(&d, 1), "");
}

TEST(late_answer_for_one_host_does_not_end_the_wait_for_the_lookup_of_another)
{
    start("0", "1");
    wait_for("RESOLVE b");
    answer_lookup(d.requests[0]);
    assert_string_equal(agent_driver_pass(&d, 7000), "");
}

TEST(failure_of_an_older_lookup_does_not_end_the_wait_for_the_newest)
{
    start("", NULL);
    wait_for("RESOLVE a");
    answer_lookup(d.requests[0]);
    assert_string_equal(agent_driver_pass(&d, 7000), "");
}

TEST(lookup_that_fails_during_a_handshake_does_not_restart_the_round)
{
    start("", NULL);
    agent_driver_resolved(&d, 1);
    wait_for("RESOLVE");
    accept_oldest_attempt();
    agent_driver_resolved(&d, 0);
    assert_string_equal(agent_driver_event(&d, AGENT_EV_DISCONNECTED), "");
}

TEST(name_is_looked_up_once_more_before_any_address_wins_after_each_long_outage)
{
    start_session("01", NULL);
    for (int outage = 0; outage < 2; outage++) {
        agent_driver_pass(&d, 6000);
        assert_non_null(strstr(agent_driver_event(&d, AGENT_EV_CONNECTED), "RESOLVE a"));
        assert_int_equal(d.request_count, AGENT_LOOKUPS_MAX); /* no attempt is left */
        expect_session_within(100, 0);
        run_for(1000);
    }
}

TEST(node_whose_lease_is_running_out_does_not_wait_for_another_lookup)
{
    start_session("0", NULL);
    disconnect(d.connection.conn, OBSTACLE_UNKNOWN);
    wait_for("RESOLVE");
    wait_for("RESOLVE");
    assert_string_equal(agent_driver_event(&d, AGENT_EV_CONNECTED), "SEND PREINIT");
}

/* ---- the debug log ---- */

static void expect_logged(const char *text)
{
    if (strstr(d.log, text) == NULL)
        fail_msg("\"%s\" is not in the log:\n%s", text, d.log);
}

TEST(debug_log_has_each_lookup_and_its_outcome)
{
    start("", NULL);
    expect_logged("lookup 1: started for a\n");
    agent_driver_pass(&d, 20);
    agent_driver_resolved(&d, 0);
    expect_logged("lookup 1: failed after 20 ms: no such host\n");
    agent_driver_pass(&d, 9051);
    agent_driver_resolved(&d, 2);
    expect_logged("lookup 3: found 0 after 899 ms\nlookup 3: found 1 after 899 ms\n");
    expect_logged("lookup 2: abandoned after 9000 ms: a newer lookup has succeeded\n");
}

TEST(debug_log_has_each_attempt_and_its_outcome)
{
    start("", NULL);
    agent_driver_resolved(&d, 4);
    expect_logged("attempt 2 at 0: started\n");
    agent_driver_pass(&d, 750);
    disconnect(2, OBSTACLE_PORT);
    expect_logged("attempt 2 at 0: failed after 750 ms: closed\n");
    accept_oldest_attempt();
    expect_logged("attempt 3 at 1: accepted after 500 ms\n");
    accept_oldest_attempt();
    expect_logged("attempt 4 at 2: closed: another address has answered first\n");
    disconnect(3, OBSTACLE_UNKNOWN);
    expect_logged("attempt 3 at 1: ended: closed\n");
    agent_driver_core_hung(&d, true);
    expect_logged("attempt 5 at 3: abandoned after 0 ms: it is no longer needed\n");
}

TEST(debug_log_says_why_an_accepted_attempt_is_closed)
{
    start_session("01", NULL);
    agent_driver_pass(&d, 1600);
    accept_oldest_attempt();
    expect_logged("at 1: closed: it is too slow to renew the lease in place of the silent session\n");
    start("", "");
    agent_driver_resolved(&d, 1);
    agent_driver_pass(&d, 700);
    accept_oldest_attempt();
    expect_logged("at 0: closed: it is now another host's turn\n");
    start("", NULL);
    agent_driver_resolved(&d, 1);
    agent_driver_pass(&d, 3000);
    accept_oldest_attempt();
    expect_logged("at 0: closed: the address may be outdated, so the name is looked up once more\n");
}

/* ---- what the status says ---- */

static void expect_lasting_cause(const char *cause)
{
    run_for(30000);
    for (int i = 0; i < 200; i++) {
        run_for(50);
        assert_string_equal(agent_driver_status(&d).cause, cause);
    }
}

TEST(answer_is_reported_rather_than_the_failure_of_another_address)
{
    static const char *const layouts[][2] = {{"01"}, {"10"}, {"0", "1"}, {"1", "0"}};

    for (size_t i = 0; i < ARRAY_COUNT(layouts); i++) {
        for (enum peer other = SILENT; other <= MUTE; other++) {
            for (uint32_t round_trip_ms = 0; round_trip_ms <= 800; round_trip_ms += 400) {
                start(layouts[i][0], layouts[i][1]);
                put(0, REFUSING, round_trip_ms);
                put(1, other, 0);
                expect_lasting_cause("vote=denied obstacle=refused");
                put(0, PORT_CLOSED, round_trip_ms);
                expect_lasting_cause("vote=unreachable obstacle=port");
            }
        }
    }
}

TEST(answer_is_forgotten_when_its_address_falls_silent_or_is_removed)
{
    start("01", NULL);
    put(0, REFUSING, 0);
    run_for(3000);
    put(0, SILENT, 0);
    expect_lasting_cause("vote=unreachable obstacle=network");
    put(0, REFUSING, 0);
    run_for(3000);
    site.records[0] = "1";
    expect_lasting_cause("vote=unreachable obstacle=network");
}
