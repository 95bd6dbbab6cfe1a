/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the output of the status and list commands. The text must match the upstream arbiter's byte for byte
 * (docs/spec/tools.md section 5). The JSON form is tested too.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "qnetd/settings.h"
#include "qnetd/status/status.h"
#include "tests/unit/qnetd/arbiter_driver.h"
#include "tests/unit/support/unit.h"

static struct driver driver;
static struct settings settings;
static struct decisions decisions;
static struct status_source source;
static char shown[16384];

static int set_up(void **state)
{
    char *argv[] = {(char *)"corosync-qnetd", NULL};
    struct q_failure why;

    (void)state;
    driver_init(&driver);
    assert_int_equal(settings_parse(&settings, 1, argv, &why), Q_OK);
    source =
        (struct status_source){.arbiter = driver.arbiter, .settings = &settings, .decisions = &decisions};
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    decisions_fini(&decisions);
    driver_fini(&driver);
    return 0;
}

FIXTURE(set_up, tear_down);

static const char *take(struct q_buf *buf)
{
    assert_false(buf->failed);
    snprintf(shown, sizeof(shown), "%.*s", (int)buf->size,
             buf->size == 0 ? "" : (const char *)q_buf_bytes(buf));
    q_buf_fini(buf);
    return shown;
}

static const char *list(bool verbose, const char *name)
{
    struct wire_bytes bytes = {(const uint8_t *)name, name == NULL ? 0 : strlen(name)};
    struct q_buf buf;

    q_buf_init(&buf);
    status_list_text(&source, verbose, bytes, &buf);
    return take(&buf);
}

static const char *status(bool verbose)
{
    struct q_buf buf;

    q_buf_init(&buf);
    status_text(&source, verbose, &buf);
    return take(&buf);
}

static void two_nodes_with_votes(void)
{
    driver_join(&driver, 1, 1, WIRE_ALGORITHM_FFSPLIT, "1,2");
    driver_join(&driver, 2, 2, WIRE_ALGORITHM_FFSPLIT, "1,2");
    driver_membership(&driver, 1, "1,2", 1, 0x1e, WIRE_HEURISTICS_UNDEFINED);
    driver_membership(&driver, 2, "1,2", 1, 0x1e, WIRE_HEURISTICS_UNDEFINED);
    driver_confirm(&driver, 1);
    driver_confirm(&driver, 2);
    driver_quorum(&driver, 1, "1,2", true);
    driver_quorum(&driver, 2, "1,2", true);
    source.now_ms = driver.now_ms;
}

TEST(idle_status_matches_the_upstream_format)
{
    assert_string_equal(status(false), "QNetd address:\t\t\t*:5403\n"
                                       "TLS:\t\t\t\tRequired (client certificate required)\n"
                                       "Connected clients:\t\t0\n"
                                       "Connected clusters:\t\t0\n");
}

TEST(status_shows_listen_address_and_client_counts)
{
    two_nodes_with_votes();
    driver_connect(&driver, 3);
    settings.listen_address = "fd77::4";
    settings.listen_port = 6000;
    settings.logic.tls = WIRE_TLS_SUPPORTED;
    settings.logic.client_cert_required = false;
    assert_string_equal(status(false), "QNetd address:\t\t\tfd77::4:6000\n"
                                       "TLS:\t\t\t\tSupported\n"
                                       "Connected clients:\t\t3\n"
                                       "Connected clusters:\t\t1\n");
}

TEST(verbose_status_starts_with_the_upstream_lines)
{
    static const char expected[] = "QNetd address:\t\t\t*:5403\n"
                                   "TLS:\t\t\t\tUnsupported\n"
                                   "Connected clients:\t\t0\n"
                                   "Connected clusters:\t\t0\n"
                                   "Maximum allowed clients:\t5\n"
                                   "Maximum send/receive size:\t32768/32768 bytes\n";

    settings.clients_max = 5;
    settings.logic.tls = WIRE_TLS_UNSUPPORTED;
    assert_memory_equal(status(true), expected, strlen(expected));
    assert_non_null(strstr(shown, "Warning:\t\t\tTLS is off (-s off)"));
}

TEST(list_shows_cluster_and_nodes_in_the_upstream_format)
{
    two_nodes_with_votes();
    list(false, NULL);
    /* The client address is made up by the test driver, so it is not compared. */
    assert_non_null(strstr(shown, "Cluster \"C\":\n"
                                  "    Algorithm:\t\tFifty-Fifty split\n"
                                  "    Tie-breaker:\tNode with lowest node ID\n"
                                  "    Node ID 1:\n"
                                  "        Client address:\t\t"));
    assert_non_null(strstr(shown, "        Configured node list:\t1, 2\n"
                                  "        Membership node list:\t1, 2\n"
                                  "        Vote:\t\t\tNo change (ACK)\n"));
    assert_null(strstr(shown, "Heuristics"));
    assert_null(strstr(shown, "Effective"));
}

TEST(verbose_list_adds_the_upstream_lines_in_their_order)
{
    two_nodes_with_votes();
    list(true, NULL);
    assert_non_null(strstr(shown,
                           "        Ring ID:\t\t1.1e\n"
                           "        Membership node list:\t1, 2\n"
                           "        Heuristics:\t\tUndefined (membership: Undefined, regular: Undefined)\n"
                           "        TLS active:\t\tNo\n"
                           "        Vote:\t\t\tNo change (ACK)\n"
                           "        Effective vote:\t\tACK\n"
                           "    Node ID 2:\n"));
    assert_non_null(strstr(shown, "        HB interval:\t\t"));
    assert_non_null(strstr(shown, "    Decision:\t\tffsplit: 2 of 2 nodes"));
}

TEST(list_shows_heuristics_once_a_node_reports_them)
{
    two_nodes_with_votes();
    driver_heuristics(&driver, 1, WIRE_HEURISTICS_FAIL);
    assert_non_null(strstr(list(false, NULL), "        Heuristics:\t\tFail\n"));
    assert_non_null(
        strstr(list(true, NULL), "        Heuristics:\t\tFail (membership: Undefined, regular: Fail)\n"));
}

TEST(list_shows_keep_active_partition_only_if_all_nodes_enable_it)
{
    two_nodes_with_votes();
    driver_keep_active(&driver, 1, true);
    assert_null(strstr(list(false, NULL), "KAP"));
    driver_keep_active(&driver, 2, true);
    assert_non_null(strstr(list(false, NULL), "    Algorithm:\t\tFifty-Fifty split (KAP Tie-breaker)\n"));
}

TEST(cluster_filter_is_case_sensitive)
{
    two_nodes_with_votes();
    assert_string_equal(list(false, "c"), "");
    assert_string_not_equal(list(false, "C"), "");
}

TEST(disconnected_nodes_with_expiring_grants_are_not_listed_as_connected)
{
    two_nodes_with_votes();
    driver_disconnect(&driver, 1, ARBITER_GONE_EOF);
    list(true, NULL);
    assert_null(strstr(shown, "Node ID 1:"));
    assert_non_null(strstr(shown, "    Vote left with:\tnode 1 until "));
    driver_disconnect(&driver, 2, ARBITER_GONE_EOF);
    assert_string_equal(list(true, NULL), "");
}

static json_t *load(struct q_buf *buf)
{
    json_t *value;

    assert_false(buf->failed);
    value = json_loadb((const char *)q_buf_bytes(buf), buf->size, 0, NULL);
    assert_non_null(value);
    q_buf_fini(buf);
    return value;
}

TEST(json_list_includes_votes_and_reasons)
{
    struct q_buf buf;
    json_t *root, *cluster, *node;

    two_nodes_with_votes();
    q_buf_init(&buf);
    status_list_json(&source, (struct wire_bytes){0}, 0, UINT64_MAX, &buf);
    root = load(&buf);
    assert_true(json_is_null(json_object_get(root, "next")));
    cluster = json_array_get(json_object_get(root, "clusters"), 0);
    assert_string_equal(json_string_value(json_object_get(cluster, "name")), "C");
    assert_string_equal(json_string_value(json_object_get(cluster, "algorithm")), "ffsplit");
    assert_int_equal(json_array_size(json_object_get(cluster, "partitions")), 1);
    assert_int_equal(json_array_size(json_object_get(cluster, "winner")), 2);
    node = json_array_get(json_object_get(cluster, "nodes"), 1);
    assert_int_equal(json_integer_value(json_object_get(node, "node_id")), 2);
    assert_string_equal(json_string_value(json_object_get(node, "effective_vote")), "ACK");
    assert_string_equal(json_string_value(json_object_get(json_object_get(node, "ring"), "text")), "1.1e");
    assert_int_equal(json_integer_value(json_object_get(json_object_get(node, "ring"), "seq")), 30);
    json_decref(root);
}

/* Returns the overview's entry for the cluster, which the caller must release. */
static json_t *overview(void)
{
    struct roster_arrival arrival = {{(const uint8_t *)"C", 1}, 1, "n1", "10.0.0.1:1", .is_verified = true};
    json_t *root, *cluster;
    struct roster roster;
    struct q_buf buf;

    roster_init(&roster, NULL, false);
    roster_configure(&roster, driver.arbiter, roster_join(&roster, &arrival)->cluster);
    source.roster = &roster;
    source.now_ms = driver.now_ms;
    q_buf_init(&buf);
    status_overview_json(&source, 0, 5, &buf);
    root = load(&buf);
    cluster = json_incref(json_array_get(json_object_get(root, "clusters"), 0));
    json_decref(root);
    roster_fini(&roster);
    return cluster;
}

TEST(json_overview_names_the_current_nodes_while_nobody_has_the_vote)
{
    struct cluster *cluster;
    json_t *entry;

    driver_join(&driver, 1, 1, WIRE_ALGORITHM_FFSPLIT, "1,2,3,4");
    driver_membership(&driver, 1, "1", 1, 8, WIRE_HEURISTICS_UNDEFINED);
    cluster = (struct cluster *)arbiter_first_cluster(driver.arbiter);
    node_set_add(&cluster->agreement.freshness.current, 3);
    entry = overview();
    assert_string_equal(json_string_value(json_object_get(entry, "cause")),
                        "rule=no_half nodes=4 losers=1 current=3");
    json_decref(entry);
}

static bool overview_has_vote(size_t index)
{
    json_t *entry = overview();
    bool has_vote = json_is_true(json_array_get(json_array_get(json_object_get(entry, "nodes"), index), 4));

    json_decref(entry);
    return has_vote;
}

TEST(json_overview_gives_no_vote_to_a_node_that_waits_for_the_grace_period)
{
    struct arbiter_settings logic;

    arbiter_settings_default(&logic);
    logic.tls = WIRE_TLS_UNSUPPORTED;
    driver_fini(&driver);
    driver_init_with(&driver, &logic, false);
    source.arbiter = driver.arbiter;
    driver_join(&driver, 1, 1, WIRE_ALGORITHM_FFSPLIT, "1,2");
    driver_membership(&driver, 1, "1", 1, 8, WIRE_HEURISTICS_UNDEFINED);
    assert_int_equal(arbiter_first_cluster(driver.arbiter)->waiting_code, WAIT_GRACE_PERIOD);
    assert_false(overview_has_vote(0));
}

TEST(json_overview_gives_no_vote_to_a_node_that_was_refused_or_has_lost_quorum_while_waiting)
{
    two_nodes_with_votes();
    driver_membership(&driver, 1, "1", 1, 0x22, WIRE_HEURISTICS_UNDEFINED);
    driver_membership(&driver, 2, "2", 2, 0x22, WIRE_HEURISTICS_UNDEFINED);
    assert_true(overview_has_vote(0)); /* votequorum still counts the vote for the previous ring */
    assert_false(overview_has_vote(1));
    driver_quorum(&driver, 1, "1", false);
    assert_false(overview_has_vote(0));
}

TEST(json_overview_lists_the_nodes_of_each_cluster)
{
    struct roster_arrival arrival = {{(const uint8_t *)"C", 1}, 2, "n2", "10.0.0.2:1", .is_verified = true};
    json_t *root, *cluster, *nodes;
    struct roster roster;
    struct q_buf buf;

    two_nodes_with_votes();
    roster_init(&roster, NULL, false);
    roster_configure(&roster, driver.arbiter, roster_join(&roster, &arrival)->cluster);
    source.roster = &roster;
    q_buf_init(&buf);
    status_overview_json(&source, 0, 5, &buf);
    root = load(&buf);
    assert_true(json_is_null(json_object_get(root, "next")));
    cluster = json_array_get(json_object_get(root, "clusters"), 0);
    assert_string_equal(json_string_value(json_object_get(cluster, "name")), "C");
    assert_non_null(json_string_value(json_object_get(cluster, "decision")));
    nodes = json_object_get(cluster, "nodes");
    assert_int_equal(json_array_size(nodes), 2);
    assert_string_equal(json_string_value(json_array_get(json_array_get(nodes, 1), 1)), "n2");
    assert_true(json_is_true(json_array_get(json_array_get(nodes, 1), 4)));
    assert_int_equal(json_integer_value(json_array_get(json_array_get(nodes, 1), 6)), 1);
    json_decref(root);
    roster_fini(&roster);
}

TEST(json_list_is_paginated)
{
    struct q_buf buf;
    json_t *root;

    two_nodes_with_votes();
    q_buf_init(&buf);
    status_list_json(&source, (struct wire_bytes){0}, 0, 0, &buf);
    root = load(&buf);
    assert_int_equal(json_integer_value(json_object_get(root, "next")), 0);
    assert_int_equal(json_array_size(json_object_get(root, "clusters")), 0);
    json_decref(root);
    q_buf_init(&buf);
    status_list_json(&source, (struct wire_bytes){0}, 1, 5, &buf);
    root = load(&buf);
    assert_true(json_is_null(json_object_get(root, "next")));
    assert_int_equal(json_array_size(json_object_get(root, "clusters")), 0);
    json_decref(root);
}

TEST(json_decision_log_can_be_filtered_by_cluster)
{
    static const struct wire_bytes name = {(const uint8_t *)"a\xff", 2};
    struct q_buf buf;
    json_t *root, *first;

    for (int i = 0; i < 3; i++)
        decisions_add(&decisions, 1000 * i, name, "", "text");
    q_buf_init(&buf);
    status_decisions_json(&source, (struct wire_bytes){0}, 0, &buf);
    root = load(&buf);
    assert_int_equal(json_integer_value(json_object_get(root, "newest")), 3);
    assert_int_equal(json_array_size(json_object_get(root, "decisions")), 3);
    first = json_array_get(json_object_get(root, "decisions"), 0);
    assert_int_equal(json_integer_value(json_object_get(first, "seq")), 1);
    assert_string_equal(json_string_value(json_object_get(first, "cluster")), "a\\xff");
    json_decref(root);
    q_buf_init(&buf);
    status_decisions_json(&source, (struct wire_bytes){(const uint8_t *)"b", 1}, 0, &buf);
    root = load(&buf);
    assert_int_equal(json_array_size(json_object_get(root, "decisions")), 0);
    json_decref(root);
}

TEST(decision_log_returns_only_entries_after_the_given_sequence_number)
{
    static const struct wire_bytes name = {(const uint8_t *)"a", 1};
    struct q_buf buf = {0};
    json_t *root, *entries;

    decisions_add_presence(&decisions, 1000, name, DECIDED_CONNECTED, 2, 0);
    decisions_add_presence(&decisions, 20000, name, DECIDED_LOST, 2, 12);
    status_decisions_json(&source, (struct wire_bytes){0}, 1, &buf);
    root = load(&buf);
    entries = json_object_get(root, "decisions");
    assert_int_equal(json_array_size(entries), 1);
    assert_string_equal(json_string_value(json_object_get(json_array_get(entries, 0), "cause")),
                        "decided=lost node=2 silent_s=12");
    json_decref(root);
}

TEST(full_decision_log_drops_its_oldest_entries)
{
    static const struct wire_bytes name = {(const uint8_t *)"C", 1};
    const struct decision *oldest;

    assert_null(decisions_after(&decisions, 0));
    for (int i = 0; i < DECISIONS_KEPT + 10; i++)
        decisions_add(&decisions, 0, name, "", "text");
    oldest = decisions_after(&decisions, 0);
    assert_int_equal(oldest->seq, 11);
    assert_int_equal(decisions_after(&decisions, DECISIONS_KEPT + 9)->seq, DECISIONS_KEPT + 10);
    assert_null(decisions_after(&decisions, DECISIONS_KEPT + 10));
}
