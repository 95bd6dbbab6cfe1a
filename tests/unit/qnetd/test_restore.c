/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests how the arbiter starts, with and without records of its earlier grants (docs/design/safety.md). The
 * upstream arbiter forgets its grants when it restarts (defects U5 and U22 of docs/spec/defects.md).
 */
#include <string.h>

#include "tests/unit/qnetd/arbiter_driver.h"
#include "tests/unit/support/unit.h"

#define FF WIRE_ALGORITHM_FFSPLIT
#define LMS WIRE_ALGORITHM_LMS
#define U WIRE_HEURISTICS_UNDEFINED

static struct driver d;

DRIVER_FIXTURE(d);

static void start(bool complete)
{
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_UNSUPPORTED;
    driver_init_with(&d, &settings, complete);
}

/*
 * Advances the time by `ms`, while the clients in `slots` (one digit each) send an echo request every second.
 * Returns the output of the arbiter's timers.
 */
static const char *pass_alive(uint64_t ms, const char *slots)
{
    static char all[4096];

    all[0] = '\0';
    while (ms > 0) {
        uint64_t part = ms > 1000 ? 1000 : ms;

        strcat(all, driver_pass(&d, part));
        for (const char *slot = slots; *slot != '\0'; slot++)
            driver_echo(&d, *slot - '0');
        ms -= part;
    }
    return all;
}

/* ---- with records ---- */

/*
 * Covers defects U5 and U22 of docs/spec/defects.md. The first partition to reconnect must not get a vote
 * that the other partition may still hold.
 */
TEST(arbiter_restart_does_not_move_the_vote_to_the_other_partition)
{
    start(true);
    driver_restore(&d, "1,2", 19000);
    for (int node = 3; node <= 4; node++) {
        driver_join(&d, node, (uint32_t)node, FF, "1,2,3,4");
        assert_null(strstr(driver_membership(&d, node, "3,4", 3, 12, U), "VOTE_INFO ACK"));
    }
    driver_join(&d, 1, 1, FF, "1,2,3,4");
    /* Nodes 3 and 4 get their NACK as soon as a previous holder reports. */
    assert_non_null(
        strstr(driver_membership(&d, 1, "1,2", 1, 12, U), "3<VOTE_INFO NACK 3.12; 4<VOTE_INFO NACK 3.12"));
    driver_confirm(&d, 3);
    driver_confirm(&d, 4);
    assert_int_equal(driver_grant(&d, 1), GRANT_HELD);
    driver_join(&d, 2, 2, FF, "1,2,3,4");
    assert_non_null(strstr(driver_membership(&d, 2, "1,2", 1, 12, U), "2<VOTE_INFO ACK 1.12"));
}

TEST(recorded_holders_win_against_the_tie_breaker_after_a_restart)
{
    start(true);
    driver_restore(&d, "3,4", 19000);
    for (int node = 1; node <= 2; node++) {
        driver_join(&d, node, (uint32_t)node, FF, "1,2,3,4");
        driver_membership(&d, node, "1,2", 1, 12, U);
    }
    driver_join(&d, 3, 3, FF, "1,2,3,4");
    driver_membership(&d, 3, "3,4", 3, 12, U);
    driver_confirm(&d, 1);
    driver_confirm(&d, 2);
    assert_int_equal(driver_grant(&d, 3), GRANT_HELD);
    assert_true(d.closed == 0);
}

TEST(other_partition_waits_exactly_the_recorded_lease_time)
{
    start(true);
    driver_restore(&d, "1", 19000);
    driver_join(&d, 2, 2, FF, "1,2");
    driver_membership(&d, 2, "2", 2, 12, U);
    assert_string_equal(pass_alive(18999, "2"), "");
    assert_string_equal(driver_pass(&d, 1), "2<VOTE_INFO ACK 2.12");
}

TEST(restored_grants_do_not_delay_other_clusters)
{
    start(true);
    driver_restore(&d, "1,2", 19000);
    driver_connect(&d, 5);
    driver_preinit(&d, 5, "another");
    driver_init_message(&d, 5, 1, FF);
    driver_config(&d, 5, "1,2");
    assert_non_null(strstr(driver_membership(&d, 5, "1", 1, 8, U), "5<VOTE_INFO ACK 1.8"));
}

TEST(restored_cluster_is_removed_when_its_grants_expire)
{
    start(true);
    driver_restore(&d, "1,2", 19000);
    assert_non_null(driver_cluster(&d));
    driver_pass(&d, 18999);
    assert_non_null(driver_cluster(&d));
    driver_pass(&d, 1);
    assert_null(driver_cluster(&d));
    assert_int_equal(d.forget_count, 1);
    assert_true(arbiter_deadline_ms(d.arbiter) == ARBITER_NEVER);
}

TEST(record_without_holders_creates_no_cluster)
{
    start(true);
    driver_restore(&d, "", 0);
    assert_null(driver_cluster(&d));
    assert_true(arbiter_deadline_ms(d.arbiter) == ARBITER_NEVER);
}

TEST(restoring_a_record_twice_keeps_one_cluster_with_the_longer_lease)
{
    start(true);
    driver_restore(&d, "1,2", 1000);
    driver_restore(&d, "1,2", 19000);
    driver_pass(&d, 18999);
    assert_non_null(driver_cluster(&d));
    driver_pass(&d, 1);
    assert_null(driver_cluster(&d));
}

/*
 * The record does not name the algorithm, so restored grants apply under whichever algorithm the cluster uses
 * now.
 */
TEST(restored_grants_also_apply_under_another_algorithm)
{
    start(true);
    driver_restore(&d, "1", 19000);
    driver_join(&d, 2, 2, LMS, "1,2");
    driver_membership(&d, 2, "2", 2, 12, U);
    assert_string_equal(pass_alive(18999, "2"), "");
    assert_string_equal(driver_pass(&d, 1), "2<VOTE_INFO ACK 2.12");
}

TEST(keep_active_partition_survives_a_restart)
{
    start(true);
    driver_restore(&d, "2", 5000);
    for (int node = 2; node >= 1; node--) {
        driver_join(&d, node, (uint32_t)node, FF, "1,2");
        driver_keep_active(&d, node, true);
        driver_membership(&d, node, node == 1 ? "1" : "2", (uint32_t)node, 12, U);
        driver_confirm(&d, node);
    }
    assert_int_equal(driver_grant(&d, 2), GRANT_HELD);
    assert_int_equal(driver_grant(&d, 1), GRANT_NONE);
    pass_alive(20000, "12");
    assert_int_equal(driver_grant(&d, 2), GRANT_HELD);
}

TEST(records_are_ignored_in_upstream_timing_mode)
{
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_UNSUPPORTED;
    settings.strict = false;
    driver_init_with(&d, &settings, false);
    driver_restore(&d, "1", 19000);
    driver_join(&d, 2, 2, FF, "1,2");
    assert_non_null(strstr(driver_membership(&d, 2, "2", 2, 12, U), "2<VOTE_INFO ACK 2.12"));
    assert_int_equal(d.persist_count, 0);
}

/* The holder from before the restart may still have a configuration of two nodes, and then be quorate with
 * its vote. */
TEST(majority_under_a_changed_node_list_waits_for_restored_grants)
{
    uint32_t two[] = {1, 2};
    struct grant_holder holder = {1, 19000};
    struct grant_record record = {.name = {(const uint8_t *)"C", 1},
                                  .active = {two, 2},
                                  .config = {two, 2},
                                  .holders = &holder,
                                  .holder_count = 1};
    struct arbiter_event event = {.type = ARBITER_EV_RESTORE, .u.record = &record};

    start(true);
    event.now_ms = d.now_ms;
    arbiter_step(d.arbiter, &event, &d.actions);
    for (int node = 2; node <= 4; node++) {
        driver_join(&d, node, (uint32_t)node, FF, "1,2,3,4");
        assert_null(strstr(driver_membership(&d, node, "2,3,4", 2, 12, U), "ACK"));
    }
    for (int i = 0; i < 18; i++) {
        assert_null(strstr(driver_pass(&d, 1000), "VOTE_INFO ACK"));
        for (int node = 2; node <= 4; node++)
            driver_echo(&d, node);
    }
    assert_non_null(strstr(driver_pass(&d, 1000), "2<VOTE_INFO ACK 2.12"));
}

/* ---- what is kept on record ---- */

TEST(winner_and_holders_are_persisted_before_an_ack_is_sent)
{
    start(true);
    d.hold_persist = true;
    driver_join(&d, 1, 1, FF, "1,2");
    assert_null(strstr(driver_membership(&d, 1, "1,2", 1, 8, U), "VOTE_INFO"));
    assert_non_null(strstr(d.record, "active 1,2\nconfig 1,2\nholder 1 19000\nend "));
    driver_persisted(&d, ARBITER_PERSIST_DONE);
    driver_join(&d, 2, 2, FF, "1,2");
    assert_null(strstr(driver_membership(&d, 2, "1,2", 1, 8, U), "VOTE_INFO"));
    assert_non_null(strstr(d.record, "active 1,2\nconfig 1,2\nholder 1 19000\nholder 2 19000\nend "));
    assert_string_equal(driver_persisted(&d, ARBITER_PERSIST_DONE), "2<VOTE_INFO ACK 1.8");
}

TEST(expiring_grant_stays_in_the_persisted_record)
{
    start(true);
    for (int node = 1; node <= 4; node++)
        driver_join(&d, node, (uint32_t)node, FF, "1,2,3,4");
    for (int node = 1; node <= 4; node++)
        driver_membership(&d, node, "1,2,3,4", 1, 8, U);
    driver_disconnect(&d, 1, ARBITER_GONE_EOF);
    for (int node = 2; node <= 4; node++)
        driver_membership(&d, node, "2,3,4", 2, 12, U);
    assert_non_null(strstr(d.record, "active 2,3,4\nconfig 1,2,3,4\nholder 1 19000\nholder 2 19000\n"));
}

TEST(restored_grant_stays_in_the_next_record)
{
    start(true);
    driver_restore(&d, "1", 30000);
    driver_join(&d, 2, 2, FF, "1,2,3,4");
    driver_membership(&d, 2, "2,3,4", 2, 12, U);
    assert_non_null(strstr(d.record, "holder 1 30000\nholder 2 19000\n"));
}

TEST(pruned_record_keeps_the_restored_identity)
{
    struct grant_holder holders[] = {{1, 1000}, {2, 19000}};
    struct grant_record record = {.name = {(const uint8_t *)"C", 1}, .holders = holders, .holder_count = 2};
    struct arbiter_event event = {.type = ARBITER_EV_RESTORE, .u.record = &record};

    start(true);
    memset(record.identity.bytes, 0x11, sizeof(record.identity.bytes));
    driver_event(&d, &event);
    driver_pass(&d, 1000);
    assert_non_null(strstr(d.record, "identity 1111"));
    assert_non_null(strstr(d.record, "\nholder 2 19000\nend "));
}

TEST(record_is_deleted_when_its_last_holder_is_confirmed_off)
{
    struct arbiter_event event = {.type = ARBITER_EV_NODE_OFF, .u.node_off = {{(const uint8_t *)"C", 1}, 1}};

    start(true);
    driver_restore(&d, "1", 19000);
    driver_event(&d, &event);
    assert_int_equal(d.forget_count, 1);
}

/* Messages that arrive while the disk is busy must not make the arbiter write, and so wait, for ever. */
TEST(unchanged_record_is_not_rewritten_while_its_write_is_pending)
{
    start(true);
    d.hold_persist = true;
    driver_join(&d, 1, 1, FF, "1,2");
    driver_membership(&d, 1, "1,2", 1, 8, U);
    for (int i = 0; i < 10; i++)
        driver_heuristics(&d, 1, i % 2 == 0 ? WIRE_HEURISTICS_PASS : WIRE_HEURISTICS_FAIL);
    assert_int_equal(d.persist_count, 1);
    assert_string_equal(driver_persisted(&d, ARBITER_PERSIST_DONE), "1<VOTE_INFO ACK 1.8");
}

/*
 * The write completes while the decision is blocked by conflicting reports. The arbiter must remember the
 * completion.
 */
TEST(write_completed_during_a_membership_conflict_is_not_repeated)
{
    start(true);
    d.hold_persist = true;
    driver_join(&d, 1, 1, FF, "1,2");
    driver_membership(&d, 1, "1", 1, 8, U); /* starts the write of node 1's grant */
    driver_join(&d, 2, 2, FF, "1,2");
    driver_membership(&d, 2, "1,2", 2, 8, U); /* contradicts node 1's report */
    assert_string_equal(driver_persisted(&d, ARBITER_PERSIST_DONE), "");
    assert_non_null(strstr(driver_membership(&d, 2, "2", 2, 9, U), "2<VOTE_INFO NACK 2.9"));
    assert_string_equal(driver_confirm(&d, 2), "1<VOTE_INFO ACK 1.8");
    assert_int_equal(d.persist_count, 1);
}

/* With a longer heartbeat interval, the node's vote would outlast the lease time in the record. */
TEST(longer_heartbeat_updates_the_persisted_lease_time)
{
    start(true);
    driver_join(&d, 1, 1, FF, "1,2");
    driver_membership(&d, 1, "1,2", 1, 8, U);
    assert_non_null(strstr(d.record, "holder 1 19000\n"));
    assert_string_equal(driver_heartbeat(&d, 1, 4000), "1<SET_OPTION_REPLY");
    assert_int_equal(d.persist_count, 1);
    assert_string_equal(driver_heartbeat(&d, 1, 20000), "1<SET_OPTION_REPLY");
    assert_non_null(strstr(d.record, "holder 1 46000\n"));
    assert_int_equal(driver_grant(&d, 1), GRANT_HELD);
}

/* A removed cluster must leave no record behind, even if the write is still pending. */
TEST(record_is_deleted_when_its_cluster_is_removed)
{
    for (int answered = 0; answered < 2; answered++) {
        start(true);
        d.hold_persist = answered == 0;
        driver_join(&d, 1, 1, FF, "1,2");
        driver_membership(&d, 1, "1,2", 1, 8, U);
        driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY);
        assert_null(driver_cluster(&d));
        assert_int_equal(d.forget_count, 1);
        assert_string_equal(driver_persisted(&d, ARBITER_PERSIST_DONE), "");
    }
}

/* ---- without records ---- */

TEST(half_of_a_cluster_waits_for_the_startup_grace_period)
{
    start(false);
    for (int node = 3; node <= 4; node++) {
        driver_join(&d, node, (uint32_t)node, FF, "1,2,3,4");
        assert_null(strstr(driver_membership(&d, node, "3,4", 3, 12, U), "VOTE_INFO"));
    }
    assert_string_equal(pass_alive(18999, "34"), "");
    assert_non_null(strstr(driver_pass(&d, 1), "3<VOTE_INFO ACK 3.12; 4<VOTE_INFO ACK 3.12"));
}

/*
 * Once all nodes are connected, the arbiter can ask each to withdraw any vote it holds, so it need not wait
 * for leases to expire.
 */
TEST(grace_period_ends_when_all_nodes_have_reported)
{
    start(false);
    driver_join(&d, 2, 2, FF, "1,2");
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_join(&d, 1, 1, FF, "1,2");
    assert_non_null(strstr(driver_membership(&d, 1, "1", 1, 12, U), "2<VOTE_INFO NACK 2.12"));
    /* Without records, the arbiter must assume that node 2 holds a vote. */
    assert_int_equal(driver_grant(&d, 2), GRANT_HELD);
    assert_string_equal(driver_confirm(&d, 2), "1<VOTE_INFO ACK 1.12");
}

TEST(majority_gets_the_vote_during_the_grace_period)
{
    start(false);
    driver_join(&d, 2, 2, FF, "1,2,3,4");
    assert_non_null(strstr(driver_membership(&d, 2, "1,2,3", 2, 12, U), "2<VOTE_INFO ACK 2.12"));
}

/*
 * Two of three nodes are quorate only with the arbiter's vote. The absent node may still hold that vote,
 * under a different configuration.
 */
TEST(two_of_three_nodes_wait_for_the_grace_period)
{
    start(false);
    driver_join(&d, 2, 2, FF, "1,2,3");
    driver_membership(&d, 2, "1,2", 2, 12, U);
    assert_string_equal(pass_alive(18999, "2"), "");
    assert_string_equal(driver_pass(&d, 1), "2<VOTE_INFO ACK 2.12");
}

/*
 * A Quorate device with a short lease connects first, but the absent node may run an upstream device. The
 * default heartbeat interval is 2 s for Quorate's device and 8 s for upstream's.
 */
TEST(grace_period_lasts_an_upstream_lease_even_if_the_connected_device_has_a_shorter_one)
{
    start(false);
    d.instance = 77;
    d.heartbeat_ms = 2000;
    driver_join(&d, 2, 2, FF, "1,2");
    driver_membership(&d, 2, "2", 2, 12, U);
    assert_string_equal(pass_alive(18999, "2"), "");
    assert_non_null(strstr(driver_pass(&d, 1), "2<VOTE_INFO ACK 2.12"));
}

/* A client with a long heartbeat interval lengthens the grace period of its own cluster only. */
TEST(each_cluster_has_its_own_grace_period)
{
    uint64_t start_ms;

    start(false);
    start_ms = d.now_ms;
    driver_join(&d, 2, 2, FF, "1,2");
    d.heartbeat_ms = 120000;
    driver_connect(&d, 5);
    driver_preinit(&d, 5, "another");
    driver_init_message(&d, 5, 1, FF);
    assert_int_equal(arbiter_grace_period_end_ms(d.arbiter, driver_cluster(&d)), start_ms + 19000);
    assert_int_equal(arbiter_last_grace_period_end_ms(d.arbiter), start_ms + 271000);
    driver_disconnect(&d, 5, ARBITER_GONE_CLOSE_NOTIFY);
    assert_int_equal(arbiter_last_grace_period_end_ms(d.arbiter), start_ms + 19000);
    pass_alive(19000, "2");
    assert_int_equal(arbiter_last_grace_period_end_ms(d.arbiter), 0);
}

TEST(incomplete_lms_cluster_waits_for_the_grace_period)
{
    start(false);
    driver_join(&d, 2, 2, LMS, "1,2,3");
    driver_membership(&d, 2, "2,3", 2, 12, U);
    assert_string_equal(pass_alive(18999, "2"), "");
    assert_string_equal(driver_pass(&d, 1), "2<VOTE_INFO ACK 2.12");
}

/* The partition contains every configured node, so no node outside it can hold a vote. */
TEST(complete_lms_cluster_gets_the_vote_during_the_grace_period)
{
    start(false);
    driver_join(&d, 2, 2, LMS, "1,2,3");
    assert_non_null(strstr(driver_membership(&d, 2, "1,2,3", 2, 12, U), "2<VOTE_INFO ACK 2.12"));
}

/*
 * Under lms, a client may send any list of configured nodes, or none. Without a usable list, the arbiter can
 * never be sure that all nodes are connected.
 */
TEST(cluster_of_unknown_size_waits_for_the_grace_period)
{
    static const char *const configs[] = {"", "1"}; /* an empty list, and one that omits the sender */

    for (int i = 0; i < 3; i++) {
        start(false);
        driver_connect(&d, 2);
        driver_preinit(&d, 2, "C");
        driver_init_message(&d, 2, 2, LMS);
        if (i < 2)
            driver_config(&d, 2, configs[i]);
        assert_string_equal(driver_membership(&d, 2, "2", 2, 12, U), "2<NODE_LIST_REPLY WAIT_FOR_REPLY 2.12");
        assert_string_equal(pass_alive(18999, "2"), "");
        assert_string_equal(driver_pass(&d, 1), "2<VOTE_INFO ACK 2.12");
    }
}

/*
 * Starts the arbiter without records. Both nodes of a cluster then connect, as Quorate devices with a 2 s
 * heartbeat, and report the full membership.
 */
static void start_without_records_and_have_all_report(enum wire_algorithm algorithm)
{
    start(false);
    d.instance = 77;
    d.heartbeat_ms = 2000;
    for (int node = 1; node <= 2; node++) {
        driver_join(&d, node, (uint32_t)node, algorithm, "1,2");
        driver_membership(&d, node, "1,2", 1, 8, U);
        driver_confirm(&d, node);
    }
}

/*
 * Once all nodes have reported, every vote is known. If a node then disconnects, the arbiter waits only for
 * that node's lease.
 */
TEST(disconnect_after_all_nodes_have_reported_does_not_resume_the_grace_period)
{
    static const enum wire_algorithm algorithms[] = {FF, LMS};

    for (int i = 0; i < 2; i++) {
        start_without_records_and_have_all_report(algorithms[i]);
        assert_int_equal(arbiter_grace_period_end_ms(d.arbiter, driver_cluster(&d)), 0);
        driver_disconnect(&d, 1, ARBITER_GONE_DROPPED);
        assert_int_equal(driver_grant(&d, 1), GRANT_EXPIRING);
        assert_null(strstr(driver_membership(&d, 2, "2", 2, 12, U), "VOTE_INFO ACK"));
        assert_non_null(strstr(driver_cluster(&d)->waiting_for, "node 1 (disconnected"));
        assert_string_equal(driver_pass(&d, 2000), "");
        driver_echo(&d, 2);
        assert_non_null(strstr(driver_pass(&d, 1000), "2<VOTE_INFO ACK 2.12"));
    }
}

TEST(report_from_only_one_node_does_not_end_the_grace_period)
{
    start(false);
    driver_join(&d, 2, 2, FF, "1,2");
    driver_membership(&d, 2, "1,2", 1, 8, U);
    assert_int_not_equal(arbiter_grace_period_end_ms(d.arbiter, driver_cluster(&d)), 0);
    driver_membership(&d, 2, "2", 2, 12, U);
    assert_string_equal(pass_alive(18999, "2"), "");
    assert_string_equal(driver_pass(&d, 1), "2<VOTE_INFO ACK 2.12");
}

/*
 * The arbiter knows nothing about a node that was not yet configured when all nodes reported, so that node
 * might hold a vote.
 */
TEST(adding_a_node_to_the_config_resumes_the_grace_period)
{
    uint64_t start_ms;

    start_without_records_and_have_all_report(LMS);
    start_ms = d.now_ms;
    for (int node = 1; node <= 2; node++)
        driver_list(&d, node, WIRE_LIST_CHANGED_CONFIG, "1,2,3");
    assert_int_equal(arbiter_grace_period_end_ms(d.arbiter, driver_cluster(&d)), start_ms + 19000);
    driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY);
    driver_membership(&d, 2, "2", 2, 12, U);
    assert_string_equal(pass_alive(18999, "2"), "");
    assert_non_null(strstr(driver_pass(&d, 1), "2<VOTE_INFO ACK 2.12"));
}

TEST(only_nodes_not_seen_since_startup_are_assumed_to_hold_a_vote)
{
    start_without_records_and_have_all_report(LMS);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_membership(&d, 1, "1", 1, 12, U);
    driver_confirm(&d, 2);
    assert_int_equal(driver_grant(&d, 2), GRANT_NONE);
    driver_disconnect(&d, 2, ARBITER_GONE_DROPPED);
    driver_join(&d, 2, 2, LMS, "1,2");
    assert_null(strstr(driver_membership(&d, 2, "2", 2, 12, U), "VOTE_INFO ACK"));
    assert_int_equal(driver_grant(&d, 2), GRANT_NONE);
    driver_join(&d, 3, 3, LMS, "1,2,3");
    driver_membership(&d, 3, "3", 3, 12, U);
    assert_int_equal(driver_grant(&d, 3), GRANT_HELD);
}

/* ---- in an etcd group ---- */

static void start_in_a_group(void)
{
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_UNSUPPORTED;
    settings.shared = true;
    driver_init_with(&d, &settings, true);
}

static void ask_to_join(int node)
{
    driver_connect(&d, node);
    driver_preinit(&d, node, "C");
    assert_string_equal(driver_init_message(&d, node, (uint32_t)node, FF), "0<ACQUIRE");
}

/* Another arbiter of the group may have granted a vote just before, however long this one has been up. */
TEST(grace_period_counts_from_the_takeover_of_the_cluster)
{
    start_in_a_group();
    driver_pass(&d, 60000);
    ask_to_join(2);
    driver_acquired_without(&d, true);
    driver_config(&d, 2, "1,2");
    assert_null(strstr(driver_membership(&d, 2, "2", 2, 12, U), "VOTE_INFO"));
    assert_string_equal(pass_alive(18999, "2"), "");
    assert_string_equal(driver_pass(&d, 1), "2<VOTE_INFO ACK 2.12");
}

/* The device keeps its vote across a change of arbiter only if both are in the same group. */
TEST(our_device_is_told_the_id_of_the_group)
{
    struct arbiter_event event = {.type = ARBITER_EV_ACQUIRE_DONE,
                                  .u.acquire_done = {{(const uint8_t *)"C", 1}, true, NULL, 77}};

    start_in_a_group();
    d.instance = 1;
    ask_to_join(1);
    driver_event(&d, &event);
    assert_int_equal(d.message.u.init_reply.group, 77);
}

TEST(reset_arbiter_must_acquire_its_clusters_again)
{
    start_in_a_group();
    ask_to_join(1);
    driver_acquired(&d, "1", 19000);
    arbiter_reset(d.arbiter);
    assert_true(arbiter_deadline_ms(d.arbiter) == ARBITER_NEVER);
    ask_to_join(1);
}
