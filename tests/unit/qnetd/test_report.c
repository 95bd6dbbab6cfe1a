/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests how the arbiter answers the reports and requests of an admitted client: the vote in each reply, for
 * each algorithm and kind of node list, and which reports are refused. See docs/spec/qnet-protocol.md section
 * 8 and docs/spec/arbitration.md sections 3 to 6.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "tests/unit/qnetd/arbiter_driver.h"
#include "tests/unit/support/unit.h"

#define FF WIRE_ALGORITHM_FFSPLIT
#define TWO WIRE_ALGORITHM_2NODELMS
#define LMS WIRE_ALGORITHM_LMS
#define U WIRE_HEURISTICS_UNDEFINED
#define PASS WIRE_HEURISTICS_PASS
#define FAIL WIRE_HEURISTICS_FAIL

static struct driver d;

DRIVER_FIXTURE(d);

/*
 * Connects a client and sends PREINIT and INIT, but no reports. The node ID is the slot number, and node 1
 * names ring 1.1.
 */
static void ready(int slot, enum wire_algorithm algorithm)
{
    driver_connect(&d, slot);
    driver_preinit(&d, slot, "C");
    driver_init_message(&d, slot, (uint32_t)slot, algorithm);
    assert_int_equal(d.message.u.init_reply.error, 0);
}

/* ---- the votes ---- */

struct votes {
    const char *config;
    const char *membership;
    const char *quorum;
    const char *heuristics;
    const char *ask; /* NULL if SERVER_ERROR 14 is expected */
};

/*
 * Sends each kind of report or request once and compares the replies with `votes`. `ring` is the ring ID that
 * the replies must carry. The membership is sent last, and only if `votes` has a reply for it.
 */
static void check_votes(int slot, const struct votes *votes, const char *nodes, const char *ring)
{
    char expected[256];

    snprintf(expected, sizeof(expected), "%d<NODE_LIST_REPLY %s %s", slot, votes->quorum, ring);
    assert_string_equal(driver_quorum(&d, slot, nodes, false), expected);
    snprintf(expected, sizeof(expected), "%d<HEURISTICS_CHANGE_REPLY %s %s", slot, votes->heuristics, ring);
    assert_string_equal(driver_heuristics(&d, slot, PASS), expected);
    snprintf(expected, sizeof(expected), "%d<ASK_FOR_VOTE_REPLY %s %s", slot, votes->ask, ring);
    assert_string_equal(driver_ask(&d, slot), votes->ask != NULL ? expected
                                              : slot == 1        ? "1<SERVER_ERROR 14"
                                                                 : "2<SERVER_ERROR 14");
    snprintf(expected, sizeof(expected), "%d<NODE_LIST_REPLY %s %s", slot, votes->config, ring);
    assert_string_equal(driver_list(&d, slot, WIRE_LIST_CHANGED_CONFIG, "1,2"), expected);
    if (votes->membership != NULL)
        assert_string_equal(driver_membership(&d, slot, nodes, (uint32_t)slot, 1, PASS), votes->membership);
}

TEST(replies_before_any_membership_report_match_the_spec)
{
    static const struct votes test = {"NO_CHANGE", NULL, "NO_CHANGE", "NO_CHANGE", "ACK"};
    static const struct votes ff = {"ASK_LATER", NULL, "NO_CHANGE", "ASK_LATER", NULL};
    static const struct votes two = {"NO_CHANGE", NULL, "NO_CHANGE", "NO_CHANGE", "ASK_LATER"};
    static const struct votes lms = {"NO_CHANGE", NULL, "ASK_LATER", "NO_CHANGE", "ASK_LATER"};
    static const struct votes *const all[] = {&test, &ff, &two, &lms};

    for (int algorithm = WIRE_ALGORITHM_TEST; algorithm <= LMS; algorithm++) {
        driver_init(&d);
        ready(1, (enum wire_algorithm)algorithm);
        check_votes(1, all[algorithm], "1,2", "1.1"); /* 1.1 is the ring ID sent in INIT */
    }
}

/* The first report is answered "wait" because the grant must be recorded first; the ACK follows at once. */
TEST(first_membership_report_of_a_single_client_gets_an_ack)
{
    static const char *const expected[] = {
        "1<NODE_LIST_REPLY ACK 1.8",
        "1<NODE_LIST_REPLY WAIT_FOR_REPLY 1.8; 1<VOTE_INFO ACK 1.8",
        "1<NODE_LIST_REPLY WAIT_FOR_REPLY 1.8; 1<VOTE_INFO ACK 1.8",
        "1<NODE_LIST_REPLY WAIT_FOR_REPLY 1.8; 1<VOTE_INFO ACK 1.8",
    };

    for (int algorithm = WIRE_ALGORITHM_TEST; algorithm <= LMS; algorithm++) {
        driver_init(&d);
        ready(1, (enum wire_algorithm)algorithm);
        driver_config(&d, 1, "1,2");
        assert_string_equal(driver_membership(&d, 1, "1,2", 1, 8, U), expected[algorithm]);
    }
}

TEST(replies_to_a_winning_node_match_the_spec)
{
    static const struct votes test = {"NO_CHANGE", "1<NODE_LIST_REPLY ACK 1.1", "NO_CHANGE", "NO_CHANGE",
                                      "ACK"};
    static const struct votes ff = {"NO_CHANGE", "1<VOTE_INFO ACK 1.1; 1<NODE_LIST_REPLY NO_CHANGE 1.1",
                                    "NO_CHANGE", "NO_CHANGE", NULL};
    static const struct votes two = {"NO_CHANGE", "1<VOTE_INFO ACK 1.1; 1<NODE_LIST_REPLY ACK 1.1",
                                     "NO_CHANGE", "NO_CHANGE", "ACK"};
    static const struct votes lms = {"NO_CHANGE", "1<VOTE_INFO ACK 1.1; 1<NODE_LIST_REPLY ACK 1.1", "ACK",
                                     "NO_CHANGE", "ACK"};
    static const struct votes *const all[] = {&test, &ff, &two, &lms};

    for (int algorithm = WIRE_ALGORITHM_TEST; algorithm <= LMS; algorithm++) {
        driver_init(&d);
        ready(1, (enum wire_algorithm)algorithm);
        driver_config(&d, 1, "1,2");
        driver_membership(&d, 1, "1,2", 1, 1, U);
        check_votes(1, all[algorithm], "1,2", "1.1");
    }
}

TEST(replies_to_a_losing_node_match_the_spec)
{
    static const struct votes ff = {"NO_CHANGE", "2<VOTE_INFO NACK 2.1; 2<NODE_LIST_REPLY NO_CHANGE 2.1",
                                    "NO_CHANGE", "NO_CHANGE", NULL};
    static const struct votes two = {"NO_CHANGE", "2<VOTE_INFO NACK 2.1; 2<NODE_LIST_REPLY NACK 2.1",
                                     "NO_CHANGE", "NO_CHANGE", "NACK"};
    static const struct votes lms = {"NO_CHANGE", "2<VOTE_INFO NACK 2.1; 2<NODE_LIST_REPLY NACK 2.1", "NACK",
                                     "NO_CHANGE", "NACK"};
    static const struct votes *const all[] = {&ff, &two, &lms};

    for (int algorithm = FF; algorithm <= LMS; algorithm++) {
        driver_init(&d);
        for (int node = 1; node <= 2; node++) {
            ready(node, (enum wire_algorithm)algorithm);
            driver_config(&d, node, "1,2");
            driver_membership(&d, node, node == 1 ? "1" : "2", (uint32_t)node, 1, PASS);
            driver_confirm(&d, node);
        }
        assert_int_equal(driver_grant(&d, 1), GRANT_HELD);
        check_votes(2, all[algorithm - 1], "2", "2.1");
    }
}

/*
 * While the arbiter cannot decide, it tells the client to wait. Such a reply does not withdraw a vote that is
 * already in force.
 */
TEST(conflicting_memberships_get_wait_replies_and_change_no_vote)
{
    static const char *const asked[] = {NULL, "2<SERVER_ERROR 14", "2<ASK_FOR_VOTE_REPLY ASK_LATER 2.12",
                                        "2<ASK_FOR_VOTE_REPLY WAIT_FOR_REPLY 2.12"};

    for (int algorithm = FF; algorithm <= LMS; algorithm++) {
        driver_init(&d);
        for (int node = 1; node <= 2; node++) {
            ready(node, (enum wire_algorithm)algorithm);
            driver_config(&d, node, "1,2");
        }
        for (int node = 1; node <= 2; node++)
            driver_membership(&d, node, "1,2", 1, 8, U);
        assert_string_equal(driver_membership(&d, 2, "2", 2, 12, U), "2<NODE_LIST_REPLY WAIT_FOR_REPLY 2.12");
        assert_string_equal(driver_ask(&d, 2), asked[algorithm]);
        assert_string_equal(driver_heuristics(&d, 2, PASS), "2<HEURISTICS_CHANGE_REPLY NO_CHANGE 2.12");
        assert_string_equal(driver_heuristics(&d, 1, PASS), "1<HEURISTICS_CHANGE_REPLY NO_CHANGE 1.8");
        assert_string_equal(driver_config(&d, 1, "1,2"), "1<NODE_LIST_REPLY NO_CHANGE 1.8");
    }
}

TEST(ffsplit_decides_only_after_both_config_and_membership_arrive)
{
    ready(1, FF);
    assert_string_equal(driver_membership(&d, 1, "1,2", 1, 8, U), "1<NODE_LIST_REPLY ASK_LATER 1.8");
    assert_string_equal(driver_config(&d, 1, "1,2"),
                        "1<NODE_LIST_REPLY WAIT_FOR_REPLY 1.8; 1<VOTE_INFO ACK 1.8");
}

TEST(lms_grants_the_vote_without_a_configured_node_list)
{
    static const char *const configs[] = {NULL, "", "2,3", "1,1"};

    for (int i = 0; i < 4; i++) {
        driver_init(&d);
        ready(1, LMS);
        if (configs[i] != NULL)
            assert_string_equal(driver_config(&d, 1, configs[i]), "1<NODE_LIST_REPLY NO_CHANGE 1.1");
        assert_non_null(strstr(driver_membership(&d, 1, "1", 1, 8, U), "1<VOTE_INFO ACK 1.8"));
    }
}

/* The "test" algorithm gives no safety. The arbiter keeps no grants, writes no records and never waits. */
TEST(every_partition_gets_an_ack_under_the_test_algorithm)
{
    for (int node = 1; node <= 2; node++) {
        ready(node, WIRE_ALGORITHM_TEST);
        assert_string_equal(driver_membership(&d, node, node == 1 ? "1" : "2", 1, 8, U),
                            node == 1 ? "1<NODE_LIST_REPLY ACK 1.8" : "2<NODE_LIST_REPLY ACK 1.8");
        assert_int_equal(driver_grant(&d, (uint32_t)node), GRANT_NONE);
    }
    assert_string_equal(driver_disconnect(&d, 1, ARBITER_GONE_EOF), "");
    driver_disconnect(&d, 2, ARBITER_GONE_EOF);
    assert_null(driver_cluster(&d));
    assert_int_equal(d.persist_count + d.forget_count, 0);
}

TEST(reply_repeats_the_number_of_its_request_and_the_type_of_its_list)
{
    driver_join(&d, 1, 1, FF, "1,2");
    driver_membership(&d, 1, "1,2", 1, 8, U); /* this ends with a VOTE_INFO, which has its own number */
    driver_quorum(&d, 1, "1,2", true);
    assert_int_equal(d.message.seq, 7);
    assert_int_equal(d.message.u.vote.list_type, WIRE_LIST_QUORUM);
    driver_membership(&d, 1, "1", 1, 12, U);
    driver_keep_active(&d, 1, true);
    assert_int_equal(d.message.seq, 7);
}

/* ---- what is refused ---- */

TEST(ffsplit_rejects_node_lists_that_omit_the_sender)
{
    static const char *const lists[] = {"", "2", "2,3,2"};

    for (int i = 0; i < 3; i++) {
        driver_init(&d);
        ready(1, FF);
        assert_string_equal(driver_config(&d, 1, lists[i]), "1<SERVER_ERROR 18");
        assert_string_equal(driver_list(&d, 1, WIRE_LIST_CHANGED_CONFIG, lists[i]), "1<SERVER_ERROR 18");
        assert_string_equal(driver_membership(&d, 1, lists[i], 1, 8, U), "1<SERVER_ERROR 19");
        assert_false(driver_cluster(&d)->members->reported.has_config ||
                     driver_cluster(&d)->members->reported.has_membership);
        /* A rejected list leaves the previously accepted one in place. */
        driver_config(&d, 1, "1,2");
        driver_membership(&d, 1, "1,2", 1, 8, PASS);
        driver_config(&d, 1, lists[i]);
        driver_membership(&d, 1, lists[i], 1, 12, FAIL);
        assert_int_equal(driver_cluster(&d)->members->reported.config.count, 2);
        assert_int_equal(driver_cluster(&d)->members->reported.membership.count, 2);
        assert_int_equal(driver_cluster(&d)->members->reported.ring.seq, 8);
        assert_int_equal(driver_cluster(&d)->members->reported.heuristics, PASS);
    }
}

TEST(two_node_lms_rejects_a_config_without_exactly_two_nodes)
{
    static const struct {
        const char *config;
        bool accepted;
    } cases[] = {{"", false}, {"1", false}, {"1,2", true}, {"1,2,3", false}, {"2,3", true}, {"1,1", false}};

    for (int i = 0; i < 6; i++) {
        driver_init(&d);
        ready(1, TWO);
        assert_string_equal(driver_config(&d, 1, cases[i].config),
                            cases[i].accepted ? "1<NODE_LIST_REPLY NO_CHANGE 1.1" : "1<SERVER_ERROR 12");
    }
}

/* Covers defect U14 of docs/spec/defects.md. */
TEST(lms_adds_the_sender_to_its_reported_membership)
{
    ready(1, LMS);
    driver_config(&d, 1, "1,2");
    driver_membership(&d, 1, "", 1, 8, U);
    assert_int_equal(driver_cluster(&d)->members->reported.membership.count, 1);
    assert_int_equal(driver_grant(&d, 1), GRANT_HELD);
    driver_membership(&d, 1, "2,2,2", 1, 12, U);
    assert_int_equal(driver_cluster(&d)->members->reported.membership.count, 2);
}

TEST(node_list_beyond_the_cluster_size_limit_is_rejected)
{
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_UNSUPPORTED;
    settings.nodes_per_cluster_max = 3;
    for (int algorithm = WIRE_ALGORITHM_TEST; algorithm <= LMS; algorithm++) {
        driver_init_with(&d, &settings, true);
        ready(1, (enum wire_algorithm)algorithm);
        assert_string_equal(driver_config(&d, 1, "1,2,3,4"),
                            algorithm == TWO ? "1<SERVER_ERROR 12" : "1<SERVER_ERROR 18");
        assert_string_equal(driver_membership(&d, 1, "1,2,3,4", 1, 8, U), "1<SERVER_ERROR 19");
    }
}

TEST(our_device_is_told_the_limit_that_its_node_list_exceeds)
{
    static const char limit[] = "max_nodes=3";
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_UNSUPPORTED;
    settings.nodes_per_cluster_max = 3;
    driver_init_with(&d, &settings, true);
    d.instance = 77;
    ready(1, FF);
    assert_string_equal(driver_config(&d, 1, "1,2,3,4"), "1<SERVER_ERROR 18");
    assert_int_equal(d.message.fields.size, strlen(limit));
    assert_memory_equal(d.message.fields.data, limit, strlen(limit));
    assert_string_equal(driver_config(&d, 1, "2,3"), "1<SERVER_ERROR 18"); /* for another reason */
    assert_false(d.message.present & WIRE_HAS_FIELDS);
}

/* Each case omits one required TLV (docs/spec/qnet-protocol.md section 3). */
TEST(messages_without_required_tlvs_are_rejected)
{
    static const struct {
        enum wire_type type;
        enum wire_node_list_type list_type;
        uint64_t present;
    } cases[] = {
        {WIRE_NODE_LIST, 0, WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER)},
        {WIRE_NODE_LIST, 0, WIRE_HAS(WIRE_TLV_NODE_LIST_TYPE)},
        {WIRE_NODE_LIST, WIRE_LIST_MEMBERSHIP,
         WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_NODE_LIST_TYPE)},
        {WIRE_NODE_LIST, WIRE_LIST_QUORUM,
         WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_NODE_LIST_TYPE)},
        {WIRE_HEURISTICS_CHANGE, 0, WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER)},
        {WIRE_HEURISTICS_CHANGE, 0, WIRE_HAS(WIRE_TLV_HEURISTICS)},
    };
    struct wire_message *m = calloc(1, sizeof(*m));

    assert_non_null(m);
    driver_init(&d);
    ready(1, FF);
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        memset(m, 0, sizeof(*m));
        m->type = cases[i].type;
        m->present = cases[i].present;
        if (cases[i].type == WIRE_NODE_LIST) {
            m->u.node_list.list_type = cases[i].list_type;
            m->u.node_list.node_count = 1;
            m->u.node_list.nodes[0].node_id = 1;
        } else {
            m->u.heuristics_change.heuristics = PASS;
        }
        assert_string_equal(driver_message(&d, 1, m), "1<SERVER_ERROR 7");
    }
    free(m);
}

/* ---- options ---- */

TEST(set_option_with_an_invalid_heartbeat_changes_nothing)
{
    static const uint32_t bad[] = {0, 999, 120001, UINT32_MAX};
    struct wire_message *m = calloc(1, sizeof(*m));

    assert_non_null(m);
    driver_init(&d);
    ready(1, FF);
    for (int i = 0; i < 4; i++) {
        m->type = WIRE_SET_OPTION;
        m->present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_HEARTBEAT_INTERVAL) |
                     WIRE_HAS(WIRE_TLV_KEEP_ACTIVE_PARTITION);
        m->u.set_option.heartbeat_ms = bad[i];
        m->u.set_option.keep_active_partition = true;
        assert_string_equal(driver_message(&d, 1, m), "1<SERVER_ERROR 13");
        assert_int_equal(driver_cluster(&d)->members->heartbeat_ms, 8000);
        assert_false(driver_cluster(&d)->members->reported.keep_active_partition);
    }
    assert_string_equal(driver_heartbeat(&d, 1, 1000), "1<SET_OPTION_REPLY");
    assert_string_equal(driver_heartbeat(&d, 1, 120000), "1<SET_OPTION_REPLY");
    free(m);
}

/*
 * A reply with HEARTBEAT_INTERVAL makes an upstream client restart its echo requests, so the TLV is included
 * only if the request had it.
 */
TEST(set_option_reply_contains_only_the_requested_options)
{
    ready(1, FF);
    driver_keep_active(&d, 1, true);
    assert_true(wire_has(&d.message, WIRE_TLV_KEEP_ACTIVE_PARTITION) &&
                d.message.u.set_option.keep_active_partition);
    assert_false(wire_has(&d.message, WIRE_TLV_HEARTBEAT_INTERVAL));
    driver_heartbeat(&d, 1, 5000);
    assert_false(wire_has(&d.message, WIRE_TLV_KEEP_ACTIVE_PARTITION));
    assert_int_equal(d.message.u.set_option.heartbeat_ms, 5000);
}

TEST(enabling_keep_active_partition_triggers_no_new_decision)
{
    for (int node = 1; node <= 2; node++) {
        driver_join(&d, node, (uint32_t)node, FF, "1,2");
        driver_membership(&d, node, node == 1 ? "1" : "2", (uint32_t)node, 8, U);
        driver_confirm(&d, node);
    }
    for (int node = 1; node <= 2; node++)
        assert_string_equal(driver_keep_active(&d, node, true),
                            node == 1 ? "1<SET_OPTION_REPLY" : "2<SET_OPTION_REPLY");
}

/*
 * The keep-active-partition rule applies only if every reporting client has enabled it. Clients that have not
 * reported do not count (defect U3 of docs/spec/defects.md).
 */
TEST(one_reporting_client_can_switch_keep_active_partition_off)
{
    for (int with = 0; with < 2; with++) {
        driver_init(&d);
        /* The partition {3,4} reports first and gets the vote. */
        for (int node = 3; node <= 4; node++) {
            driver_join(&d, node, (uint32_t)node, FF, "1,2,3,4");
            driver_keep_active(&d, node, true);
            driver_membership(&d, node, "3,4", 3, 12, U);
        }
        for (int node = 1; node <= 2; node++) {
            driver_join(&d, node, (uint32_t)node, FF, "1,2,3,4");
            driver_keep_active(&d, node, node == 1 || with == 1);
            driver_membership(&d, node, "1,2", 1, 12, U);
        }
        for (int node = 1; node <= 4; node++)
            driver_confirm(&d, node);
        /* Wait until nodes 1 and 2 no longer count as newly connected. */
        driver_pass(&d, 4000);
        for (int node = 1; node <= 4; node++)
            driver_confirm(&d, node);
        assert_int_equal(driver_grant(&d, 3), with == 1 ? GRANT_HELD : GRANT_NONE);
        assert_int_equal(driver_grant(&d, 1), with == 1 ? GRANT_NONE : GRANT_HELD);
    }
}

/* ---- heuristics ---- */

/*
 * The latest heuristics result counts, whether it came with a membership list or in HEURISTICS_CHANGE. A
 * membership list without the TLV resets the result to "undefined".
 */
TEST(membership_report_without_heuristics_resets_them_to_undefined)
{
    for (int node = 1; node <= 2; node++) {
        driver_join(&d, node, (uint32_t)node, FF, "1,2");
        /* Wait until the node no longer counts as newly connected. */
        driver_pass(&d, 4000);
        driver_membership(&d, node, node == 1 ? "1" : "2", (uint32_t)node, 8, node == 1 ? FAIL : U);
    }
    driver_confirm(&d, 1);
    assert_int_equal(driver_grant(&d, 2), GRANT_HELD);
    assert_int_equal(driver_cluster(&d)->members->reported.heuristics_membership, FAIL);
    assert_non_null(strstr(driver_membership(&d, 1, "1", 1, 9, U), "2<VOTE_INFO NACK 2.8"));
    assert_string_equal(driver_confirm(&d, 2), "1<VOTE_INFO ACK 1.9");
    driver_heuristics(&d, 1, PASS);
    assert_int_equal(driver_cluster(&d)->members->reported.heuristics_regular, PASS);
    assert_int_equal(driver_cluster(&d)->members->reported.heuristics, PASS);
}

/* ---- no unnecessary messages ---- */

/* An unchanged decision is not sent again, unless a client has reported again. */
TEST(unchanged_decision_is_resent_only_after_a_new_membership_report)
{
    for (int algorithm = FF; algorithm <= LMS; algorithm++) {
        driver_init(&d);
        for (int node = 1; node <= 2; node++)
            driver_join(&d, node, (uint32_t)node, (enum wire_algorithm)algorithm, "1,2");
        for (int node = 1; node <= 2; node++)
            driver_membership(&d, node, node == 1 ? "1" : "2", (uint32_t)node, 8, U);
        for (int node = 1; node <= 2; node++)
            driver_confirm(&d, node);
        assert_string_equal(driver_heuristics(&d, 1, PASS), "1<HEURISTICS_CHANGE_REPLY NO_CHANGE 1.8");
        assert_string_equal(driver_config(&d, 2, "1,2"), "2<NODE_LIST_REPLY NO_CHANGE 2.8");
        assert_string_equal(driver_membership(&d, 2, "2", 2, 8, U),
                            algorithm == FF ? "2<VOTE_INFO NACK 2.8; 2<NODE_LIST_REPLY NO_CHANGE 2.8"
                                            : "2<VOTE_INFO NACK 2.8; 2<NODE_LIST_REPLY NACK 2.8");
    }
}

TEST(vote_carries_the_ring_id_last_reported_by_its_recipient)
{
    for (int node = 1; node <= 3; node++)
        driver_join(&d, node, (uint32_t)node, FF, "1,2,3,4");
    for (int node = 1; node <= 3; node++)
        driver_membership(&d, node, "1,2,3", 1, 8, U);
    assert_string_equal(driver_membership(&d, 1, "1,2,3", 1, 12, U), "1<NODE_LIST_REPLY WAIT_FOR_REPLY 1.12");
    assert_string_equal(driver_membership(&d, 2, "1,2,3", 1, 12, U), "2<NODE_LIST_REPLY WAIT_FOR_REPLY 1.12");
    assert_string_equal(driver_membership(&d, 3, "1,2,3", 1, 12, U),
                        "1<VOTE_INFO ACK 1.12; 2<VOTE_INFO ACK 1.12; 3<VOTE_INFO ACK 1.12; "
                        "3<NODE_LIST_REPLY NO_CHANGE 1.12");
}

/* ---- what the shell asks ---- */

/* The shell reads the hang-up of that connection first, so that the node is not refused as a duplicate. */
TEST(previous_connection_of_a_node_is_found_by_the_name_in_preinit)
{
    const uint64_t first = UINT64_C(1) << 32 | 1, second = UINT64_C(1) << 32 | 2;

    ready(1, FF);
    assert_int_equal(arbiter_node_connection(d.arbiter, second, 1), 0);
    driver_connect(&d, 2);
    driver_preinit(&d, 2, "C");
    assert_int_equal(arbiter_node_connection(d.arbiter, second, 1), first);
    assert_int_equal(arbiter_node_connection(d.arbiter, second, 2), 0);
    assert_non_null(arbiter_member(d.arbiter, first, NULL));
    assert_null(arbiter_member(d.arbiter, second, NULL));
}

TEST(configured_nodes_are_kept_for_the_status_in_the_order_in_which_they_were_sent)
{
    const struct report *report;

    driver_join(&d, 1, 1, FF, "2,1");
    report = &driver_cluster(&d)->members->reported;
    assert_int_equal(report->config_node_count, 2);
    assert_non_null(report->config_nodes);
    assert_int_equal(report->config_nodes[0].node_id, 2);
    assert_int_equal(report->config_nodes[1].node_id, 1);
}

/* ---- our extension ---- */

TEST(reason_text_is_not_sent_to_upstream_devices)
{
    driver_join(&d, 1, 1, FF, "1,2");
    d.instance = 77;
    driver_join(&d, 2, 2, FF, "1,2");
    driver_membership(&d, 1, "1,2", 1, 8, U);
    assert_string_equal(driver_membership(&d, 2, "2", 2, 8, U),
                        "2<NODE_LIST_REPLY WAIT_FOR_REPLY 2.8 (node 1 reports members 1,2 (ring 1.8), "
                        "node 2 reports members 2 (ring 2.8))");
    assert_string_equal(
        driver_membership(&d, 1, "1", 1, 12, U),
        "2<VOTE_INFO NACK 2.8 (ffsplit: 1 against 1, tie-breaker lowest=1: node 1 gets the vote, node 2 "
        "does not); 1<NODE_LIST_REPLY WAIT_FOR_REPLY 1.12");
    assert_string_equal(driver_confirm(&d, 2), "1<VOTE_INFO ACK 1.12");
}

static const char *report_weight(int slot, uint64_t weight)
{
    static struct wire_message message = {.type = WIRE_SET_OPTION,
                                          .present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS_WEIGHT};

    message.u.set_option.weight = (struct wire_weight){true, weight};
    return driver_message(&d, slot, &message);
}

/* The arbiter builds all messages in one buffer, so this one could inherit parts of a VOTE_INFO. */
TEST(weights_are_announced_once_for_each_change_in_a_message_without_a_vote)
{
    for (int node = 1; node <= 2; node++) {
        driver_join(&d, node, (uint32_t)node, FF, "1,2");
        driver_membership(&d, node, "1,2", 1, 8, U);
    }
    assert_string_equal(report_weight(1, 5), "1<SET_OPTION_REPLY; 1<SET_OPTION_REPLY");
    assert_string_equal(report_weight(2, 7), "1<SET_OPTION_REPLY; 2<SET_OPTION_REPLY; 2<SET_OPTION_REPLY");
    assert_string_equal(driver_heuristics(&d, 1, PASS), "1<HEURISTICS_CHANGE_REPLY NO_CHANGE 1.8");
    assert_string_equal(driver_disconnect(&d, 2, ARBITER_GONE_CLOSE_NOTIFY), "1<SET_OPTION_REPLY");
    assert_true(d.message.present == WIRE_HAS_WEIGHTS);
    assert_int_equal(d.message.u.set_option.weights.count, 1);
    assert_int_equal(d.message.u.set_option.weights.values[0], 5);
}
