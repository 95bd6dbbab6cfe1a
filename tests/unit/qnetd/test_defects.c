/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks that our arbiter lacks the defects of upstream's, with one test for each defect that involves more
 * than one module. The U and P numbers are from docs/spec/defects.md. H is the heartbeat interval.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "tests/unit/qnetd/arbiter_driver.h"
#include "tests/unit/support/unit.h"

#define FF WIRE_ALGORITHM_FFSPLIT
#define LMS WIRE_ALGORITHM_LMS
#define TWO WIRE_ALGORITHM_2NODELMS
#define U WIRE_HEURISTICS_UNDEFINED
#define PASS WIRE_HEURISTICS_PASS
#define FAIL WIRE_HEURISTICS_FAIL

static struct driver d;

DRIVER_FIXTURE(d);

/* Advances the time while these slots, given as digits, send echoes. Returns the output of the timers. */
static const char *pass_alive(uint64_t ms, const char *slots)
{
    static char all[8192];

    all[0] = '\0';
    while (ms > 0) {
        uint64_t part = ms > 500 ? 500 : ms;

        strcat(all, driver_pass(&d, part));
        for (const char *slot = slots; *slot != '\0'; slot++)
            driver_echo(&d, *slot - '0');
        ms -= part;
    }
    return all;
}

/* Connects nodes 1 to `count` in ring 1.8, until all have the vote. Each node's slot is its ID. */
static void whole_cluster(enum wire_algorithm algorithm, int count, enum wire_heuristics heuristics)
{
    char nodes[32] = "1";

    for (int node = 2; node <= count; node++)
        sprintf(nodes + strlen(nodes), ",%d", node);
    for (int node = 1; node <= count; node++)
        driver_join(&d, node, (uint32_t)node, algorithm, nodes);
    for (int node = 1; node <= count; node++)
        driver_membership(&d, node, nodes, 1, 8, heuristics);
    for (int node = 1; node <= count; node++) {
        driver_confirm(&d, node);
        assert_int_equal(driver_grant(&d, (uint32_t)node), GRANT_HELD);
    }
}

/* Splits four nodes in half. Nodes 1 and 2 get the vote, and nodes 3 and 4 confirm their NACK. */
static void split_evenly(enum wire_algorithm algorithm, enum wire_heuristics heuristics)
{
    whole_cluster(algorithm, 4, heuristics);
    for (int node = 4; node >= 1; node--)
        driver_membership(&d, node, node <= 2 ? "1,2" : "3,4", node <= 2 ? 1 : 3, 12, heuristics);
    for (int node = 4; node >= 1; node--)
        driver_confirm(&d, node);
    for (uint32_t node = 1; node <= 4; node++)
        assert_int_equal(driver_grant(&d, node), node <= 2 ? GRANT_HELD : GRANT_NONE);
}

/* ---- safety ---- */

/* Defect U1: upstream gives node 2 the vote after 1.5 heartbeats, while node 1 keeps its own for 2. */
TEST(other_partition_waits_until_the_vote_of_a_silent_holder_expires)
{
    whole_cluster(FF, 2, U);
    assert_string_equal(driver_membership(&d, 2, "2", 2, 12, U), "2<NODE_LIST_REPLY WAIT_FOR_REPLY 2.12");
    assert_string_equal(pass_alive(12000, "2"), "1<CLOSE");
    assert_string_equal(pass_alive(6999, "2"), "");
    assert_string_equal(driver_pass(&d, 1), "2<VOTE_INFO ACK 2.12");
}

/*
 * Defect U7: when one holder disconnects, upstream gives the other side the vote while node 2 still has it.
 */
TEST(lms_grants_no_second_vote_when_a_holder_disconnects)
{
    split_evenly(LMS, U);
    assert_string_equal(driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY), "");
    assert_string_equal(driver_quorum(&d, 3, "3,4", false), "3<NODE_LIST_REPLY NACK 3.12");
    assert_int_equal(driver_grant(&d, 2), GRANT_HELD);
    assert_int_equal(driver_grant(&d, 3), GRANT_NONE);
    assert_string_equal(driver_disconnect(&d, 2, ARBITER_GONE_CLOSE_NOTIFY),
                        "3<VOTE_INFO ACK 3.12; 4<VOTE_INFO ACK 3.12");
}

/* Defect U7: when the holder's heuristics fail, upstream gives the other side the vote before revoking it. */
TEST(lms_revokes_before_granting_when_heuristics_change)
{
    whole_cluster(LMS, 2, U);
    driver_membership(&d, 1, "1", 1, 12, U);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_confirm(&d, 2);
    assert_int_equal(driver_grant(&d, 1), GRANT_HELD);
    assert_string_equal(driver_heuristics(&d, 1, FAIL),
                        "1<VOTE_INFO NACK 1.12; 1<HEURISTICS_CHANGE_REPLY NO_CHANGE 1.12");
    assert_int_equal(driver_grant(&d, 2), GRANT_NONE);
    assert_string_equal(driver_confirm(&d, 1), "2<VOTE_INFO ACK 2.12");
}

/* Defect U8: upstream compares node 2 with node 1's outdated report, and so gives both nodes the vote. */
TEST(two_node_lms_never_acks_both_sides_of_a_split)
{
    whole_cluster(TWO, 2, U);
    assert_string_equal(driver_membership(&d, 2, "2", 2, 12, PASS), "2<NODE_LIST_REPLY WAIT_FOR_REPLY 2.12");
    assert_string_equal(driver_membership(&d, 1, "1", 1, 12, PASS),
                        "2<VOTE_INFO NACK 2.12; 1<NODE_LIST_REPLY WAIT_FOR_REPLY 1.12");
    assert_string_equal(driver_confirm(&d, 2), "1<VOTE_INFO ACK 1.12");
}

/* Defect U21: a killed device's vote keeps counting until votequorum times it out. */
TEST(vote_of_a_killed_device_is_not_reassigned_before_it_expires)
{
    whole_cluster(FF, 2, U);
    driver_membership(&d, 2, "2", 2, 12, U);
    assert_string_equal(pass_alive(7000, "12"), "");
    assert_string_equal(driver_disconnect(&d, 1, ARBITER_GONE_EOF), "");
    assert_null(strstr(pass_alive(10999, "2"), "VOTE_INFO")); /* the vote may last 10 s, plus a margin */
}

/* ---- which clients count ---- */

/* Defect U2: one node's new heuristics must count for the other nodes of its partition too. */
TEST(heuristics_change_immediately_affects_the_whole_partition)
{
    split_evenly(FF, PASS);
    assert_string_equal(
        driver_heuristics(&d, 1, FAIL),
        "1<VOTE_INFO NACK 1.12; 2<VOTE_INFO NACK 1.12; 1<HEURISTICS_CHANGE_REPLY NO_CHANGE 1.12");
    driver_confirm(&d, 1);
    assert_string_equal(driver_confirm(&d, 2), "3<VOTE_INFO ACK 3.12; 4<VOTE_INFO ACK 3.12");
}

/* Covers defect U3 of docs/spec/defects.md. */
TEST(disconnected_node_no_longer_counts_for_its_partition)
{
    split_evenly(FF, U);
    assert_string_equal(driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY), "2<VOTE_INFO NACK 1.12");
    assert_string_equal(driver_confirm(&d, 2), "3<VOTE_INFO ACK 3.12; 4<VOTE_INFO ACK 3.12");
}

/* Defect U4: node 2 confirms an old NACK only after it has become the winner, and must still get its ACK. */
TEST(late_nack_confirmation_does_not_suppress_a_later_ack)
{
    uint32_t late;

    whole_cluster(FF, 2, U);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_membership(&d, 1, "1", 1, 12, U);
    late = d.vote_seq[2];
    driver_heuristics(&d, 1, FAIL); /* now node 2 must win, and node 1 give up */
    d.vote_seq[2] = late;
    driver_confirm(&d, 2);
    assert_string_equal(driver_confirm(&d, 1), "2<VOTE_INFO ACK 2.12");
}

/*
 * Defect U11: upstream uses the sender's old report, so a node that rejoins first gets a NACK, then an ACK.
 */
TEST(no_node_gets_a_nack_when_partitions_merge)
{
    whole_cluster(LMS, 3, U);
    driver_membership(&d, 1, "1", 1, 12, U);
    driver_membership(&d, 2, "2,3", 2, 12, U);
    driver_membership(&d, 3, "2,3", 2, 12, U);
    driver_confirm(&d, 1);
    for (int node = 1; node <= 3; node++)
        assert_null(strstr(driver_membership(&d, node, "1,2,3", 1, 16, U), "NACK"));
    for (uint32_t node = 1; node <= 3; node++)
        assert_int_equal(driver_grant(&d, node), GRANT_HELD);
}

/* Defect U12: when the winner leaves, the loser must get the vote without having to ask. */
TEST(loser_gets_an_ack_when_the_winner_shuts_down)
{
    static const enum wire_algorithm algorithms[] = {LMS, TWO};

    for (int i = 0; i < 2; i++) {
        driver_init(&d);
        d.instance = 77; /* Quorate's device, whose clean shutdown always ends its vote */
        whole_cluster(algorithms[i], 2, U);
        driver_membership(&d, 2, "2", 2, 12, U);
        driver_membership(&d, 1, "1", 1, 12, U);
        driver_confirm(&d, 2);
        assert_non_null(strstr(driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY), "2<VOTE_INFO ACK 2.12"));
    }
}

/* Asserts that the same nodes get the vote after a split, whatever the order of reports and confirmations. */
static void check_any_order(enum wire_algorithm algorithm, bool keep_active, const char *const memberships[4])
{
    uint32_t first = UINT32_MAX;

    for (int permutation = 0; permutation < 24; permutation++) {
        int left[4] = {1, 2, 3, 4};
        uint32_t holders = 0;

        driver_init(&d);
        whole_cluster(algorithm, 4, U);
        for (int node = 1; node <= 4; node++)
            driver_keep_active(&d, node, keep_active);
        for (int i = 0, rest = permutation; i < 4; rest /= 4 - i, i++) {
            int place = rest % (4 - i);
            int node = left[place];
            const char *nodes = memberships[node - 1];

            left[place] = left[3 - i];
            driver_membership(&d, node, nodes, (uint32_t)(nodes[0] - '0'), 12, U);
            driver_confirm(&d, permutation % 4 + 1); /* somebody confirms early */
        }
        for (int node = 1; node <= 4; node++)
            driver_confirm(&d, node);
        for (uint32_t node = 1; node <= 4; node++)
            holders |= driver_grant(&d, node) == GRANT_HELD ? 1u << node : 0;
        assert_true(first == UINT32_MAX || holders == first);
        first = holders;
    }
}

/* Covers defects U7 and U11 of docs/spec/defects.md. */
TEST(decision_is_independent_of_the_order_of_reports)
{
    static const char *const splits[][4] = {{"1,2", "1,2", "3,4", "3,4"},
                                            {"1", "2,3,4", "2,3,4", "2,3,4"},
                                            {"1", "2", "3,4", "3,4"},
                                            {"1", "2", "3", "4"},
                                            {"1,2,3,4", "1,2,3,4", "1,2,3,4", "1,2,3,4"},
                                            {"1,4", "2,3", "2,3", "1,4"},
                                            {"1,3", "2", "1,3", "4"},
                                            {"1,2,3", "1,2,3", "1,2,3", "4"}};

    for (size_t i = 0; i < ARRAY_COUNT(splits); i++) {
        check_any_order(FF, false, splits[i]);
        check_any_order(FF, true, splits[i]);
        check_any_order(LMS, true, splits[i]);
    }
}

/* ---- half-initialised clients: U13, P1, P8, P11 ---- */

/* Covers defects U13 and P8 of docs/spec/defects.md. */
TEST(client_that_reports_no_membership_does_not_block_the_decision)
{
    driver_connect(&d, 3);
    driver_preinit(&d, 3, "C");
    driver_init_message(&d, 3, 3, FF);
    driver_join(&d, 4, 4, FF, "1,2,3,4"); /* a configuration, but no membership */
    driver_join(&d, 1, 1, FF, "1,2,3,4");
    assert_non_null(strstr(driver_membership(&d, 1, "1,2", 1, 8, U), "1<VOTE_INFO ACK 1.8"));
    driver_join(&d, 2, 2, FF, "1,2,3,4");
    assert_non_null(strstr(driver_membership(&d, 2, "1,2", 1, 8, U), "2<VOTE_INFO ACK 1.8"));
}

/* Covers defects P1 and P11 of docs/spec/defects.md. */
TEST(client_without_a_membership_is_unaffected_when_another_disconnects)
{
    static const enum wire_algorithm algorithms[] = {WIRE_ALGORITHM_TEST, FF, TWO, LMS};

    for (int i = 0; i < 4; i++)
        for (int said = 0; said < 3; said++)
            for (int leaver = 0; leaver < 3; leaver++) {
                driver_init(&d);
                driver_connect(&d, 1);
                driver_preinit(&d, 1, "C");
                driver_init_message(&d, 1, 1, algorithms[i]);
                if (said >= 1)
                    driver_keep_active(&d, 1, true);
                if (said >= 2)
                    driver_config(&d, 1, "1,2");
                driver_connect(&d, 2);
                driver_preinit(&d, 2, "C");
                driver_init_message(&d, 2, 2, algorithms[i]);
                if (leaver >= 1)
                    driver_config(&d, 2, "1,2");
                if (leaver >= 2)
                    driver_membership(&d, 2, "1,2", 2, 8, U);
                assert_string_equal(driver_disconnect(&d, 2, ARBITER_GONE_EOF), "");
                assert_string_equal(pass_alive(30000, "1"), "");
                assert_int_equal(d.closed, 0);
            }
}

/* ---- lists ---- */

/* Defect U14: in a cluster of nodes 1 to 4, the lists "1,1,1" and "1,7,8" each count as one node. */
TEST(duplicate_and_unconfigured_ids_in_a_membership_are_not_counted)
{
    static const char *const lists[] = {"1,1,1", "1,7,8", "1,7,7,8,1"};

    for (int i = 0; i < 3; i++) {
        driver_init(&d);
        driver_join(&d, 1, 1, FF, "1,2,3,4");
        driver_join(&d, 3, 3, FF, "1,2,3,4");
        assert_null(strstr(driver_membership(&d, 1, lists[i], 1, 12, PASS), "VOTE_INFO ACK"));
        assert_int_equal(driver_grant(&d, 1), GRANT_NONE);
        driver_membership(&d, 3, "3,4", 3, 12, FAIL);
        driver_confirm(&d, 1);
        assert_int_equal(driver_grant(&d, 1), GRANT_NONE);
        assert_int_equal(driver_grant(&d, 3), GRANT_HELD);
    }
}

/* Covers defect U14 of docs/spec/defects.md. */
TEST(duplicate_ids_in_the_configured_list_are_counted_once)
{
    driver_join(&d, 1, 1, FF, "1,2,2,2,2,1");
    driver_join(&d, 2, 2, FF, "1,2");
    driver_membership(&d, 1, "1", 1, 12, U);
    assert_int_equal(driver_grant(&d, 1), GRANT_HELD);
}

/* ---- waiting ---- */

/* Defect U15: node 1 still reports all three nodes, while nodes 2 and 3 report a ring without it. */
TEST(conflicting_memberships_are_decided_after_two_heartbeats)
{
    whole_cluster(LMS, 3, U);
    driver_membership(&d, 2, "2,3", 2, 12, U);
    driver_membership(&d, 3, "2,3", 2, 12, U);
    assert_string_equal(pass_alive(15999, "123"), "");
    assert_string_equal(driver_pass(&d, 1), "1<VOTE_INFO NACK 1.8");
    assert_string_equal(driver_confirm(&d, 1), "2<VOTE_INFO ACK 2.12; 3<VOTE_INFO ACK 2.12");
}

/* Defect U15. Messages other than a new list do not restart the wait, however often they come. */
TEST(repeated_messages_do_not_extend_the_wait_for_matching_memberships)
{
    whole_cluster(LMS, 3, U);
    driver_membership(&d, 2, "2,3", 2, 12, U);
    driver_membership(&d, 3, "2,3", 2, 12, U);
    for (int i = 0; i < 16; i++) {
        pass_alive(1000, "123");
        driver_heuristics(&d, 2, i % 2 == 0 ? PASS : FAIL);
        driver_membership(&d, 3, "2,3", 2, 12, U);
        driver_quorum(&d, 1, "1,2,3", true);
    }
    assert_string_equal(driver_confirm(&d, 1), ""); /* node 1 still reports quorum */
    assert_non_null(
        strstr(driver_quorum(&d, 1, "1,2,3", false), "2<VOTE_INFO ACK 2.12; 3<VOTE_INFO ACK 2.12"));
    assert_string_equal(driver_heuristics(&d, 2, PASS), "2<HEURISTICS_CHANGE_REPLY NO_CHANGE 2.12");
}

/* Covers defect U15 of docs/spec/defects.md. */
TEST(new_membership_restarts_the_wait_for_matching_reports)
{
    whole_cluster(FF, 4, U);
    driver_membership(&d, 2, "2", 2, 12, U);
    assert_non_null(strstr(pass_alive(16000, "1234"), "2<VOTE_INFO NACK 2.12"));
    driver_confirm(&d, 2);
    /* The other nodes report their new ring one by one, and the arbiter waits for all of them. */
    assert_string_equal(driver_membership(&d, 3, "1,3,4", 1, 16, U), "3<NODE_LIST_REPLY WAIT_FOR_REPLY 1.16");
    assert_string_equal(driver_membership(&d, 4, "1,3,4", 1, 16, U), "4<NODE_LIST_REPLY WAIT_FOR_REPLY 1.16");
    assert_non_null(strstr(driver_membership(&d, 1, "1,3,4", 1, 16, U), "4<VOTE_INFO ACK 1.16"));
}

/* Covers defect U16 of docs/spec/defects.md. */
TEST(nodes_keep_the_vote_during_a_node_list_change)
{
    whole_cluster(FF, 2, U);
    assert_string_equal(driver_list(&d, 1, WIRE_LIST_CHANGED_CONFIG, "1,2,3,4"),
                        "1<NODE_LIST_REPLY NO_CHANGE 1.8");
    assert_string_equal(pass_alive(60000, "12"), "");
    assert_string_equal(driver_list(&d, 2, WIRE_LIST_CHANGED_CONFIG, "1,2,3,4"),
                        "2<NODE_LIST_REPLY NO_CHANGE 1.8");
    for (uint32_t node = 1; node <= 2; node++)
        assert_int_equal(driver_grant(&d, node), GRANT_HELD);
}

/* ---- keep active partition ---- */

/* Defect U17: a side that was chosen, but lost again before it got the vote, does not count as active. */
TEST(partition_becomes_active_only_when_it_actually_gets_the_vote)
{
    whole_cluster(FF, 2, U);
    for (int node = 1; node <= 2; node++)
        driver_keep_active(&d, node, true);
    driver_membership(&d, 2, "2", 2, 12, PASS);
    driver_membership(&d, 1, "1", 1, 12, U); /* node 2 is chosen; node 1 does not confirm its NACK */
    assert_int_equal(driver_cluster(&d)->granted.nodes.count, 2);
    driver_heuristics(&d, 1, PASS); /* a tie again, so the tie-breaker decides */
    driver_confirm(&d, 2);
    assert_int_equal(driver_grant(&d, 1), GRANT_HELD);
    assert_int_equal(driver_grant(&d, 2), GRANT_NONE);
}

/* Covers defect U17 of docs/spec/defects.md. */
TEST(active_partition_is_remembered_while_no_partition_wins)
{
    split_evenly(FF, U);
    for (int node = 1; node <= 4; node++)
        driver_keep_active(&d, node, true);
    driver_membership(&d, 1, "1", 1, 16, U);
    driver_membership(&d, 2, "2", 2, 16, U);
    driver_membership(&d, 3, "3", 3, 16, U);
    driver_membership(&d, 4, "4", 4, 16, U);
    for (int node = 1; node <= 4; node++)
        driver_confirm(&d, node);
    for (uint32_t node = 1; node <= 4; node++)
        assert_int_equal(driver_grant(&d, node), GRANT_NONE);
    assert_true(node_set_has(&driver_cluster(&d)->granted.nodes, 1));
    assert_true(node_set_has(&driver_cluster(&d)->granted.nodes, 2));
}

/* ---- warnings: U20, U23 ---- */

/* Covers defect U20 of docs/spec/defects.md. */
TEST(odd_node_count_under_ffsplit_causes_one_warning)
{
    driver_join(&d, 1, 1, FF, "1,2,3");
    driver_membership(&d, 1, "1,2,3", 1, 8, U);
    assert_non_null(strstr(d.notes, "ffsplit with an odd number of nodes"));
    driver_membership(&d, 1, "1,2", 1, 12, U);
    assert_null(strstr(d.notes, "an odd number"));
    assert_int_equal(driver_grant(&d, 1), GRANT_HELD);
}

/* Covers defect U23 of docs/spec/defects.md. */
TEST(unknown_tie_breaker_node_causes_a_warning)
{
    d.tie_breaker = (struct wire_tie_breaker){WIRE_TIE_BREAKER_NODE_ID, 9};
    driver_join(&d, 1, 1, FF, "1,2");
    driver_membership(&d, 1, "1,2", 1, 8, U);
    assert_non_null(strstr(d.notes, "tie-breaker names node 9, which is not configured"));
}

/* ---- sending: U19, P5 ---- */

/* Covers defects U19 and P5 of docs/spec/defects.md. */
TEST(send_failure_disconnects_only_the_recipient)
{
    whole_cluster(FF, 2, U);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_membership(&d, 1, "1", 1, 12, U); /* NACK to node 2, whose queue is full */
    assert_string_equal(driver_disconnect(&d, 2, ARBITER_GONE_DROPPED), "");
    assert_int_equal(driver_grant(&d, 2), GRANT_EXPIRING);
    assert_non_null(strstr(pass_alive(19000, "1"), "1<VOTE_INFO ACK 1.12"));
    assert_int_equal(d.closed, 0);
}

/* Covers defect P5 of docs/spec/defects.md. */
TEST(oversized_reply_closes_only_the_affected_connection)
{
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_UNSUPPORTED;
    settings.maximum_reply_size = 64;
    driver_init_with(&d, &settings, true);
    driver_connect(&d, 1);
    driver_connect(&d, 2);
    driver_preinit(&d, 1, "C");
    assert_string_equal(driver_init_message(&d, 1, 1, FF), "1<CLOSE"); /* its INIT_REPLY exceeds 64 bytes */
    assert_null(driver_cluster(&d));
    assert_string_equal(driver_preinit(&d, 2, "C"), "2<PREINIT_REPLY");
}
