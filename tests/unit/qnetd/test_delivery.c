/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the order in which the arbiter sends votes: losers first, and winners after leases and records. */
#include <string.h>

#include "tests/unit/qnetd/arbiter_driver.h"
#include "tests/unit/support/unit.h"

#define FF WIRE_ALGORITHM_FFSPLIT
#define U WIRE_HEURISTICS_UNDEFINED

static struct driver d;

DRIVER_FIXTURE(d);

/* Connects nodes 1 and 2 in ring 1.8, until both have the vote. Each node's slot is its ID. */
static void two_nodes(enum wire_algorithm algorithm)
{
    driver_join(&d, 1, 1, algorithm, "1,2");
    driver_join(&d, 2, 2, algorithm, "1,2");
    driver_membership(&d, 1, "1,2", 1, 8, U);
    driver_membership(&d, 2, "1,2", 1, 8, U);
    driver_confirm(&d, 1);
    driver_confirm(&d, 2);
    assert_int_equal(driver_grant(&d, 1), GRANT_HELD);
    assert_int_equal(driver_grant(&d, 2), GRANT_HELD);
}

TEST(client_that_reports_no_membership_does_not_block_the_ack)
{
    driver_join(&d, 1, 1, FF, "1,2");
    driver_join(&d, 2, 2, FF, "1,2");
    assert_string_equal(driver_membership(&d, 1, "1,2", 1, 8, U),
                        "1<NODE_LIST_REPLY WAIT_FOR_REPLY 1.8; 1<VOTE_INFO ACK 1.8");
}

TEST(winner_gets_its_ack_only_after_the_loser_confirms_its_nack)
{
    two_nodes(FF);
    assert_string_equal(driver_membership(&d, 2, "2", 2, 12, U), "2<NODE_LIST_REPLY WAIT_FOR_REPLY 2.12");
    assert_string_equal(driver_membership(&d, 1, "1", 1, 12, U),
                        "2<VOTE_INFO NACK 2.12; 1<NODE_LIST_REPLY WAIT_FOR_REPLY 1.12");
    assert_int_equal(driver_grant(&d, 2), GRANT_HELD);
    assert_string_equal(driver_confirm(&d, 2), "1<VOTE_INFO ACK 1.12");
    assert_int_equal(driver_grant(&d, 2), GRANT_NONE);
}

TEST(confirmation_with_a_wrong_sequence_number_is_ignored)
{
    two_nodes(FF);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_membership(&d, 1, "1", 1, 12, U);
    d.vote_seq[2]--;
    assert_string_equal(driver_confirm(&d, 2), "");
    d.vote_seq[2] += 2;
    assert_string_equal(driver_confirm(&d, 2), "");
    assert_int_equal(driver_grant(&d, 2), GRANT_HELD);
}

/*
 * A client confirms a vote for a ring that it has left, but does not apply it. So that confirmation proves
 * nothing. Node 2's new report contradicts node 1's, so that no newer NACK makes the number outdated.
 */
TEST(confirmation_for_a_previous_ring_is_ignored)
{
    two_nodes(FF);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_membership(&d, 1, "1", 1, 12, U);
    assert_string_equal(driver_membership(&d, 2, "1,2", 1, 16, U), "2<NODE_LIST_REPLY WAIT_FOR_REPLY 1.16");
    driver_confirm(&d, 2);
    assert_string_equal(driver_disconnect(&d, 2, ARBITER_GONE_EOF), "");
    assert_int_equal(driver_grant(&d, 2), GRANT_EXPIRING);
}

TEST(vote_of_a_killed_holder_is_reassigned_only_after_it_expires)
{
    two_nodes(FF);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_disconnect(&d, 1, ARBITER_GONE_EOF);
    /* The vote expires 19 s after node 1 was last heard: 2.25 heartbeats of 8 s, plus 1 s. */
    assert_string_equal(driver_pass(&d, 11000), "");
    driver_echo(&d, 2);
    assert_string_equal(driver_pass(&d, 7999), "");
    assert_string_equal(driver_pass(&d, 1), "2<VOTE_INFO ACK 2.12");
}

/* This happens if the winner's sync_timeout is shorter than the arbiter's wait for the dead node's vote. */
TEST(warning_is_logged_if_the_winner_loses_quorum_while_waiting_for_the_vote)
{
    two_nodes(FF);
    driver_quorum(&d, 2, "1,2", true);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_disconnect(&d, 1, ARBITER_GONE_EOF);
    driver_pass(&d, 7000);
    assert_string_equal(driver_cluster(&d)->warning, "");
    driver_quorum(&d, 2, "1,2", false);
    assert_non_null(strstr(d.notes, "node 2 lost quorum"));
    assert_non_null(strstr(d.notes, "quorum.device.sync_timeout to 19000 or more"));
    assert_non_null(strstr(d.notes, driver_cluster(&d)->warning));
    driver_quorum(&d, 2, "1,2", false);
    assert_string_equal(d.notes, "");
    driver_echo(&d, 2);
    driver_pass(&d, 12000);
    assert_non_null(strstr(driver_cluster(&d)->warning, "node 2")); /* the warning stays in the status */
}

TEST(inquorate_loser_or_starting_node_causes_no_warning)
{
    two_nodes(FF);
    driver_quorum(&d, 1, "1,2", true);
    driver_quorum(&d, 2, "1,2", true);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_membership(&d, 1, "1", 1, 12, U);
    driver_quorum(&d, 2, "1,2", false);
    assert_string_equal(driver_cluster(&d)->warning, "");
    driver_init(&d);
    two_nodes(FF);
    driver_disconnect(&d, 1, ARBITER_GONE_EOF);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_quorum(&d, 2, "1,2", false);
    assert_string_equal(driver_cluster(&d)->warning, "");
}

TEST(clean_shutdown_over_tls_ends_the_grant_at_once_under_ffsplit)
{
    two_nodes(FF);
    driver_membership(&d, 2, "2", 2, 12, U);
    assert_string_equal(driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY), "2<VOTE_INFO ACK 2.12");
}

TEST(clean_shutdown_over_tls_ends_the_grant_at_once_under_lms)
{
    two_nodes(WIRE_ALGORITHM_LMS);
    driver_membership(&d, 2, "2", 2, 12, U);
    assert_string_equal(driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY), "2<VOTE_INFO ACK 2.12");
}

TEST(clean_shutdown_does_not_end_the_grant_under_2nodelms)
{
    two_nodes(WIRE_ALGORITHM_2NODELMS);
    driver_membership(&d, 2, "2", 2, 12, U);
    assert_string_equal(driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY), "");
    assert_int_equal(driver_grant(&d, 1), GRANT_EXPIRING);
}

TEST(upstream_timing_mode_reassigns_the_vote_without_waiting)
{
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_UNSUPPORTED;
    settings.strict = false;
    driver_init_with(&d, &settings, true);
    two_nodes(FF);
    driver_membership(&d, 2, "2", 2, 12, U);
    assert_string_equal(driver_disconnect(&d, 1, ARBITER_GONE_EOF), "2<VOTE_INFO ACK 2.12");
}

TEST(silent_holder_is_disconnected_and_its_grant_expires_later)
{
    two_nodes(FF);
    driver_pass(&d, 4000);
    driver_membership(&d, 2, "2", 2, 12, U);
    assert_string_equal(driver_pass(&d, 8000), "1<CLOSE");
    driver_echo(&d, 2);
    assert_string_equal(driver_pass(&d, 6999), "");
    assert_string_equal(driver_pass(&d, 1), "2<VOTE_INFO ACK 2.12");
}

TEST(loser_that_never_confirms_its_nack_is_disconnected)
{
    two_nodes(FF);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_membership(&d, 1, "1", 1, 12, U);
    for (int i = 0; i < 7; i++) {
        driver_pass(&d, 1000);
        driver_echo(&d, 2); /* alive, but it does not confirm */
    }
    assert_string_equal(driver_pass(&d, 1000), "2<CLOSE");
    driver_echo(&d, 1);
    driver_pass(&d, 10000);
    driver_echo(&d, 1);
    assert_non_null(strstr(driver_pass(&d, 9000), "1<VOTE_INFO ACK 1.12"));
}

TEST(majority_gets_the_vote_without_waiting_for_old_grants)
{
    for (int node = 1; node <= 4; node++)
        driver_join(&d, node, (uint32_t)node, FF, "1,2,3,4");
    for (int node = 1; node <= 4; node++)
        driver_membership(&d, node, "1,2,3,4", 1, 8, U);
    driver_disconnect(&d, 1, ARBITER_GONE_EOF);
    driver_membership(&d, 2, "2,3,4", 2, 12, U);
    driver_membership(&d, 3, "2,3,4", 2, 12, U);
    assert_non_null(
        strstr(driver_membership(&d, 4, "2,3,4", 2, 12, U), "2<VOTE_INFO ACK 2.12; 3<VOTE_INFO ACK"));
}

/*
 * Node 1 has the vote as one of two nodes, and then the other side adds a third node. Nodes 2 and 3 are now a
 * majority, but node 1 still counts two nodes, and so has quorum as long as it has the vote.
 */
TEST(majority_under_a_changed_node_list_waits_for_the_old_grant)
{
    for (int gone = 0; gone < 2; gone++) {
        driver_init(&d);
        two_nodes(FF);
        driver_membership(&d, 2, "2", 2, 12, U);
        driver_membership(&d, 1, "1", 1, 12, U);
        driver_confirm(&d, 2);
        if (gone)
            driver_disconnect(&d, 1, ARBITER_GONE_EOF);
        driver_join(&d, 3, 3, FF, "1,2,3");
        driver_membership(&d, 3, "2,3", 2, 16, U);
        driver_config(&d, 2, "1,2,3");
        driver_membership(&d, 2, "2,3", 2, 16, U);
        for (int i = 0; i < 16; i++) {
            assert_null(strstr(driver_pass(&d, 1000), "VOTE_INFO ACK"));
            for (int node = gone ? 2 : 1; node <= 3; node++)
                driver_echo(&d, node);
        }
        if (gone) {
            assert_int_equal(driver_grant(&d, 1), GRANT_EXPIRING);
            driver_pass(&d, 3000);
        } else {
            assert_int_equal(driver_grant(&d, 1), GRANT_HELD);
            driver_confirm(&d, 1);
        }
        assert_int_equal(driver_grant(&d, 1), GRANT_NONE);
        assert_int_equal(driver_grant(&d, 2), GRANT_HELD);
        assert_int_equal(driver_grant(&d, 3), GRANT_HELD);
    }
}

TEST(holder_that_reconnects_gets_its_vote_back_at_once)
{
    two_nodes(FF);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_membership(&d, 1, "1", 1, 12, U);
    driver_confirm(&d, 2);
    driver_confirm(&d, 1);
    driver_disconnect(&d, 1, ARBITER_GONE_EOF);
    assert_string_equal(driver_pass(&d, 1000), "");
    driver_join(&d, 1, 1, FF, "1,2");
    assert_non_null(strstr(driver_membership(&d, 1, "1", 1, 12, U), "1<VOTE_INFO ACK 1.12"));
}

TEST(ack_is_sent_only_after_the_grant_is_persisted)
{
    d.hold_persist = true;
    driver_join(&d, 1, 1, FF, "1,2");
    assert_string_equal(driver_membership(&d, 1, "1,2", 1, 8, U), "1<NODE_LIST_REPLY WAIT_FOR_REPLY 1.8");
    assert_string_equal(driver_persisted(&d, ARBITER_PERSIST_DONE), "1<VOTE_INFO ACK 1.8");
}

TEST(ack_is_withheld_while_the_grant_cannot_be_persisted)
{
    d.persist_result = ARBITER_PERSIST_FAILED;
    driver_join(&d, 1, 1, FF, "1,2");
    assert_string_equal(driver_membership(&d, 1, "1,2", 1, 8, U), "1<NODE_LIST_REPLY WAIT_FOR_REPLY 1.8");
    assert_string_equal(driver_pass(&d, 2500), "");
    d.persist_result = ARBITER_PERSIST_VOLATILE;
    assert_string_equal(driver_pass(&d, 1000), "1<VOTE_INFO ACK 1.8");
}

TEST(completion_of_an_outdated_write_does_not_release_the_ack)
{
    d.hold_persist = true;
    driver_join(&d, 1, 1, FF, "1,2");
    driver_membership(&d, 1, "1,2", 1, 8, U);
    uint64_t old = d.held_generation;
    driver_membership(&d, 1, "1", 1, 12, U);
    uint64_t fresh = d.held_generation;
    assert_true(fresh > old);
    d.held_generation = old;
    assert_string_equal(driver_persisted(&d, ARBITER_PERSIST_DONE), "");
    d.held_generation = fresh;
    assert_string_equal(driver_persisted(&d, ARBITER_PERSIST_DONE), "1<VOTE_INFO ACK 1.12");
}

/* Start with a record naming node 1 as the only holder; node 2 returns first. */
TEST(previous_holder_gets_the_vote_back_after_an_arbiter_restart)
{
    struct arbiter_settings settings;
    struct grant_holder holder = {1, 19000};
    uint32_t one = 1;
    struct grant_record record = {
        .name = {(const uint8_t *)"C", 1}, .active = {&one, 1}, .holders = &holder, .holder_count = 1};
    struct arbiter_event event = {.type = ARBITER_EV_RESTORE, .u.record = &record};

    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_UNSUPPORTED;
    driver_init_with(&d, &settings, true);
    event.now_ms = d.now_ms;
    arbiter_step(d.arbiter, &event, &d.actions);
    driver_join(&d, 2, 2, FF, "1,2");
    assert_string_equal(driver_membership(&d, 2, "2", 2, 12, U), "2<NODE_LIST_REPLY WAIT_FOR_REPLY 2.12");
    driver_pass(&d, 5000);
    driver_join(&d, 1, 1, FF, "1,2");
    assert_string_equal(driver_membership(&d, 1, "1", 1, 12, U),
                        "2<VOTE_INFO NACK 2.12; 1<NODE_LIST_REPLY WAIT_FOR_REPLY 1.12");
    assert_string_equal(driver_confirm(&d, 2), "1<VOTE_INFO ACK 1.12");
}

TEST(half_of_a_cluster_waits_for_the_grace_period_if_records_are_missing)
{
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_UNSUPPORTED;
    driver_init_with(&d, &settings, false);
    driver_join(&d, 2, 2, FF, "1,2");
    assert_string_equal(driver_membership(&d, 2, "2", 2, 12, U), "2<NODE_LIST_REPLY WAIT_FOR_REPLY 2.12");
    driver_pass(&d, 9000);
    driver_echo(&d, 2);
    assert_string_equal(driver_pass(&d, 9999), "");
    assert_string_equal(driver_pass(&d, 1), "2<VOTE_INFO ACK 2.12");
}

TEST(whole_cluster_gets_the_vote_at_once_if_records_are_missing)
{
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_UNSUPPORTED;
    driver_init_with(&d, &settings, false);
    driver_join(&d, 2, 2, FF, "1,2");
    assert_non_null(strstr(driver_membership(&d, 2, "1,2", 1, 12, U), "2<VOTE_INFO ACK 1.12"));
}

TEST(wait_on_conflicting_memberships_times_out)
{
    two_nodes(FF);
    /* Node 1 insists on a membership that node 2 has left, and both stay connected. */
    assert_string_equal(driver_membership(&d, 2, "2", 2, 12, U), "2<NODE_LIST_REPLY WAIT_FOR_REPLY 2.12");
    for (int i = 0; i < 15; i++) {
        assert_string_equal(driver_pass(&d, 1000), "");
        driver_echo(&d, 1);
        driver_echo(&d, 2);
    }
    /* Node 2's ring is newer, so node 1's report is out of date, and node 2 does not count as its member. */
    assert_string_equal(driver_pass(&d, 1000), "1<VOTE_INFO NACK 1.8");
}

TEST(nodes_keep_the_vote_during_a_node_list_change)
{
    two_nodes(FF);
    assert_string_equal(driver_config(&d, 1, "1,2,3,4"), "1<NODE_LIST_REPLY NO_CHANGE 1.8");
    assert_int_equal(driver_grant(&d, 1), GRANT_HELD);
    assert_string_equal(driver_config(&d, 2, "1,2,3,4"), "2<NODE_LIST_REPLY NO_CHANGE 1.8");
    assert_int_equal(driver_grant(&d, 2), GRANT_HELD);
}

/* Upstream's votequorum can reinstate a withdrawn vote (docs/spec/observed.md). */
TEST(loser_that_reports_quorum_gets_another_nack)
{
    two_nodes(FF);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_membership(&d, 1, "1", 1, 12, U);
    driver_confirm(&d, 2);
    assert_string_equal(driver_quorum(&d, 2, "2", false), "2<NODE_LIST_REPLY NO_CHANGE 2.12");
    assert_string_equal(driver_quorum(&d, 2, "2", true),
                        "2<VOTE_INFO NACK 2.12; 2<NODE_LIST_REPLY NO_CHANGE 2.12");
    assert_string_equal(driver_quorum(&d, 1, "1", true), "1<NODE_LIST_REPLY NO_CHANGE 1.12");
}

/* Without the token, upstream's votequorum keeps counting a withdrawn vote (docs/spec/observed.md). */
TEST(winner_waits_until_the_loser_reports_loss_of_quorum)
{
    two_nodes(FF);
    driver_quorum(&d, 1, "1,2", true);
    driver_quorum(&d, 2, "1,2", true);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_membership(&d, 1, "1", 1, 12, U);
    assert_string_equal(driver_confirm(&d, 2), "");
    assert_int_equal(driver_grant(&d, 2), GRANT_HELD);
    assert_non_null(strstr(driver_quorum(&d, 2, "2", false), "1<VOTE_INFO ACK 1.12"));
    assert_int_equal(driver_grant(&d, 2), GRANT_NONE);
}

TEST(wait_for_the_loser_to_report_loss_of_quorum_times_out)
{
    two_nodes(FF);
    driver_quorum(&d, 2, "1,2", true);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_membership(&d, 1, "1", 1, 12, U);
    driver_confirm(&d, 2);
    for (int i = 0; i < 29; i++) {
        assert_string_equal(driver_pass(&d, 1000), "");
        driver_echo(&d, 1);
        driver_echo(&d, 2);
    }
    assert_string_equal(driver_pass(&d, 1000), "1<VOTE_INFO ACK 1.12");
}

TEST(reconnect_with_the_same_instance_id_replaces_the_old_connection)
{
    d.instance = 77;
    two_nodes(FF);
    driver_connect(&d, 3);
    driver_preinit(&d, 3, "C");
    assert_string_equal(driver_init_message(&d, 3, 1, FF), "1<CLOSE; 3<INIT_REPLY 0");
    assert_int_equal(driver_grant(&d, 1), GRANT_EXPIRING);
    driver_config(&d, 3, "1,2");
    assert_non_null(strstr(driver_membership(&d, 3, "1,2", 1, 8, U), "3<VOTE_INFO ACK 1.8"));
    assert_int_equal(driver_grant(&d, 1), GRANT_HELD);
    d.instance = 78; /* another device */
    driver_connect(&d, 4);
    driver_preinit(&d, 4, "C");
    assert_string_equal(driver_init_message(&d, 4, 1, FF), "4<INIT_REPLY 17");
}

TEST(grant_of_our_device_expires_after_its_announced_lease)
{
    d.instance = 77;
    two_nodes(FF);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_disconnect(&d, 1, ARBITER_GONE_EOF);
    assert_string_equal(driver_pass(&d, 2776), ""); /* 2.7 s, plus a margin of 1 % and 50 ms */
    assert_non_null(strstr(driver_pass(&d, 1), "2<VOTE_INFO ACK 2.12"));
}

TEST(cluster_is_removed_when_its_last_grant_expires)
{
    two_nodes(FF);
    driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY);
    driver_disconnect(&d, 2, ARBITER_GONE_EOF);
    assert_non_null(driver_cluster(&d));
    driver_pass(&d, 19000);
    assert_null(driver_cluster(&d));
}
