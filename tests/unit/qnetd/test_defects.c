/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the upstream arbiter does wrong, tried on ours: one test for each defect that takes more than one
 * module to show. The U and P numbers are those of docs/spec/defects.md, which lists them all.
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

/* Time passes while these slots send echoes; all that was sent. */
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

/* Nodes 1 .. count together in ring 1.8, all with ACK. Slot = node id. */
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

/* A 2/2 split of four nodes under ffsplit, tie-breaker lowest: 1 and 2 have the vote, 3 and 4 confirmed their
 * NACK. */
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

/* Defect U1. Upstream's: ACK to node 2 after 1.5 H, while node 1 keeps its own until 2 H. */
TEST(other_partition_waits_until_the_vote_of_a_silent_holder_expires)
{
    whole_cluster(FF, 2, U);
    assert_string_equal(driver_membership(&d, 2, "2", 2, 12, U), "2<NODE_LIST_REPLY WAIT_FOR_REPLY 2.12");
    assert_string_equal(pass_alive(12000, "2"), "1<CLOSE");
    assert_string_equal(pass_alive(6999, "2"), "");
    assert_string_equal(driver_pass(&d, 1), "2<VOTE_INFO ACK 2.12");
}

/*
 * Defect U7. S26: the link of one of the holders dies; the upstream arbiter ACKs the other partition while
 * node 2 holds its ACK.
 */
TEST(lms_revokes_before_granting_when_a_holder_disconnects)
{
    split_evenly(LMS, U);
    assert_string_equal(driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY), "2<VOTE_INFO NACK 1.12");
    assert_int_equal(driver_grant(&d, 3), GRANT_NONE);
    assert_string_equal(driver_quorum(&d, 3, "3,4", false), "3<NODE_LIST_REPLY NACK 3.12");
    assert_int_equal(driver_grant(&d, 2), GRANT_HELD); /* told NACK, and not confirmed yet */
    assert_non_null(strstr(driver_confirm(&d, 2), "3<VOTE_INFO ACK 3.12; 4<VOTE_INFO ACK 3.12"));
}

/* Defect U7. S27: heuristics fail at the holder; upstream's ACKs the other side while it still casts. */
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

/*
 * Defect U8. S33: node 2, compared with what node 1 had reported before, gets an ACK, then node 1 gets one
 * too.
 */
TEST(two_node_lms_never_acks_both_sides_of_a_split)
{
    whole_cluster(TWO, 2, U);
    assert_string_equal(driver_membership(&d, 2, "2", 2, 12, PASS), "2<NODE_LIST_REPLY WAIT_FOR_REPLY 2.12");
    assert_string_equal(driver_membership(&d, 1, "1", 1, 12, PASS),
                        "2<VOTE_INFO NACK 2.12; 1<NODE_LIST_REPLY WAIT_FOR_REPLY 1.12");
    assert_string_equal(driver_confirm(&d, 2), "1<VOTE_INFO ACK 1.12");
}

/* Defect U21. */
TEST(vote_of_a_killed_device_is_not_reassigned_before_it_expires)
{
    whole_cluster(FF, 2, U);
    driver_membership(&d, 2, "2", 2, 12, U);
    assert_string_equal(pass_alive(7000, "12"), "");
    assert_string_equal(driver_disconnect(&d, 1, ARBITER_GONE_EOF), "");
    assert_null(strstr(pass_alive(10999, "2"), "VOTE_INFO")); /* 1.25 H = 10 s, and a margin */
}

/* ---- which clients count ---- */

/* Defect U2. S17 on the whole machine: the partner's candidate sees the new value at once. */
TEST(heuristics_change_immediately_affects_the_whole_partition)
{
    split_evenly(FF, PASS);
    assert_string_equal(
        driver_heuristics(&d, 1, FAIL),
        "1<VOTE_INFO NACK 1.12; 2<VOTE_INFO NACK 1.12; 1<HEURISTICS_CHANGE_REPLY NO_CHANGE 1.12");
    driver_confirm(&d, 1);
    assert_string_equal(driver_confirm(&d, 2), "3<VOTE_INFO ACK 3.12; 4<VOTE_INFO ACK 3.12");
}

/* Defect U3. S7b. */
TEST(disconnected_node_no_longer_counts_for_its_partition)
{
    split_evenly(FF, U);
    assert_string_equal(driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY), "2<VOTE_INFO NACK 1.12");
    assert_string_equal(driver_confirm(&d, 2), "3<VOTE_INFO ACK 3.12; 4<VOTE_INFO ACK 3.12");
}

/*
 * Defect U4. S16: node 2 withholds its confirmation of a NACK when it is about to win; nobody may lose an ACK
 * because of that.
 */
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

/* Defect U11. S24: with the sender's old data a healthy rejoin gets NACK, then ACK. */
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

/* Defect U12. S26 step 1, S31: the winners leave, and the losers are told without asking. */
TEST(loser_gets_an_ack_when_the_winner_shuts_down)
{
    static const enum wire_algorithm algorithms[] = {LMS, TWO};

    for (int i = 0; i < 2; i++) {
        driver_init(&d);
        d.instance = 77; /* ours: a clean shutdown ends the vote under either */
        whole_cluster(algorithms[i], 2, U);
        driver_membership(&d, 2, "2", 2, 12, U);
        driver_membership(&d, 1, "1", 1, 12, U);
        driver_confirm(&d, 2);
        assert_non_null(strstr(driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY), "2<VOTE_INFO ACK 2.12"));
    }
}

/* DET: after a split the same nodes hold the vote, in whatever order the reports came and were confirmed. */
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

/* Defects U7 and U11. */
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

/* Defects U13 and P8. */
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

/* Defects P1 and P11. */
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

/* Defect U14. [1,1,1] of four is one node, and [1,7,8] is one configured node. */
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

/* Defect U14. */
TEST(duplicate_ids_in_the_configured_list_are_counted_once)
{
    driver_join(&d, 1, 1, FF, "1,2,2,2,2,1");
    driver_join(&d, 2, 2, FF, "1,2");
    driver_membership(&d, 1, "1", 1, 12, U);
    assert_int_equal(driver_grant(&d, 1), GRANT_HELD);
}

/* ---- waiting ---- */

/*
 * Defect U15. Node 1 keeps reporting that all are together; the rest is two of three. Decided after 2 H, and
 * delivered at once.
 */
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
    assert_string_equal(driver_confirm(&d, 1), ""); /* it has just said that it is quorate */
    assert_non_null(
        strstr(driver_quorum(&d, 1, "1,2,3", false), "2<VOTE_INFO ACK 2.12; 3<VOTE_INFO ACK 2.12"));
    assert_string_equal(driver_heuristics(&d, 2, PASS), "2<HEURISTICS_CHANGE_REPLY NO_CHANGE 2.12");
}

/* Defect U15. */
TEST(new_membership_restarts_the_wait_for_matching_reports)
{
    whole_cluster(FF, 4, U);
    driver_membership(&d, 2, "2", 2, 12, U);
    assert_non_null(strstr(pass_alive(16000, "1234"), "2<VOTE_INFO NACK 2.12"));
    driver_confirm(&d, 2);
    /* The rest notices one after the other: no decision against the first one to report. */
    assert_string_equal(driver_membership(&d, 3, "1,3,4", 1, 16, U), "3<NODE_LIST_REPLY WAIT_FOR_REPLY 1.16");
    assert_string_equal(driver_membership(&d, 4, "1,3,4", 1, 16, U), "4<NODE_LIST_REPLY WAIT_FOR_REPLY 1.16");
    assert_non_null(strstr(driver_membership(&d, 1, "1,3,4", 1, 16, U), "4<VOTE_INFO ACK 1.16"));
}

/* Defect U16. S10: the holders of the vote keep it while the configuration is changing. */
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

/* Defect U17. Chosen is not granted: a side that had to wait and then lost was never active. */
TEST(partition_becomes_active_only_when_it_actually_gets_the_vote)
{
    whole_cluster(FF, 2, U);
    for (int node = 1; node <= 2; node++)
        driver_keep_active(&d, node, true);
    driver_membership(&d, 2, "2", 2, 12, PASS);
    driver_membership(&d, 1, "1", 1, 12, U); /* node 2 is chosen; node 1 does not confirm its NACK */
    assert_int_equal(driver_cluster(&d)->granted.nodes.count, 2);
    driver_heuristics(&d, 1, PASS); /* equal again, both were active before: the tie-breaker decides */
    driver_confirm(&d, 2);
    assert_int_equal(driver_grant(&d, 1), GRANT_HELD);
    assert_int_equal(driver_grant(&d, 2), GRANT_NONE);
}

/* Defect U17. It is remembered while there is no winner. */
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

/* Defect U20. */
TEST(odd_node_count_under_ffsplit_causes_one_warning)
{
    driver_join(&d, 1, 1, FF, "1,2,3");
    driver_membership(&d, 1, "1,2,3", 1, 8, U);
    assert_non_null(strstr(d.notes, "ffsplit with an odd number of nodes"));
    driver_membership(&d, 1, "1,2", 1, 12, U);
    assert_null(strstr(d.notes, "an odd number"));
    assert_int_equal(driver_grant(&d, 1), GRANT_HELD);
}

/* Defect U23. */
TEST(unknown_tie_breaker_node_causes_a_warning)
{
    d.tie_breaker = (struct wire_tie_breaker){WIRE_TIE_BREAKER_NODE_ID, 9};
    driver_join(&d, 1, 1, FF, "1,2");
    driver_membership(&d, 1, "1,2", 1, 8, U);
    assert_non_null(strstr(d.notes, "tie-breaker names node 9, which is not configured"));
}

/* ---- sending: U19, P5 ---- */

/* Defects U19 and P5. */
TEST(send_failure_disconnects_only_the_recipient)
{
    whole_cluster(FF, 2, U);
    driver_membership(&d, 2, "2", 2, 12, U);
    driver_membership(&d, 1, "1", 1, 12, U); /* NACK to node 2, whose queue is full */
    assert_string_equal(driver_disconnect(&d, 2, ARBITER_GONE_SEND_FAILED), "");
    assert_int_equal(driver_grant(&d, 2), GRANT_EXPIRING);
    assert_non_null(strstr(pass_alive(19000, "1"), "1<VOTE_INFO ACK 1.12"));
    assert_int_equal(d.closed, 0);
}

/* Defect P5. */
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
    assert_string_equal(driver_init_message(&d, 1, 1, FF), "1<CLOSE"); /* INIT_REPLY with all arrays */
    assert_null(driver_cluster(&d));
    assert_string_equal(driver_preinit(&d, 2, "C"), "2<PREINIT_REPLY");
}
