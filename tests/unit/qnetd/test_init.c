/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests INIT (docs/spec/qnet-protocol.md section 7): every combination of missing and wrong fields, the
 * settings that all nodes must share, and when clusters are created and removed.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "qnetd/logic/state.h"
#include "tests/unit/qnetd/arbiter_driver.h"
#include "tests/unit/support/unit.h"

#define FF WIRE_ALGORITHM_FFSPLIT
#define LMS WIRE_ALGORITHM_LMS
#define U WIRE_HEURISTICS_UNDEFINED

#define NEEDED                                                                                               \
    (WIRE_HAS(WIRE_TLV_NODE_ID) | WIRE_HAS(WIRE_TLV_RING_ID) | WIRE_HAS(WIRE_TLV_HEARTBEAT_INTERVAL) |       \
     WIRE_HAS(WIRE_TLV_TIE_BREAKER) | WIRE_HAS(WIRE_TLV_DECISION_ALGORITHM))

static struct driver d;
static struct wire_message *m; /* an INIT to be changed and sent */

DRIVER_FIXTURE(d);

static void reset_message(void)
{
    memset(m, 0, sizeof(*m));
    m->type = WIRE_INIT;
    m->present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | NEEDED;
    m->seq = 4711;
    m->u.init.node_id = 1;
    m->u.init.ring_id = (struct wire_ring_id){1, 5};
    m->u.init.heartbeat_ms = 8000;
    m->u.init.tie_breaker.mode = WIRE_TIE_BREAKER_LOWEST;
    m->u.init.algorithm = FF;
}

static int prepare(void **state)
{
    (void)state;
    m = malloc(sizeof(*m));
    assert_non_null(m);
    reset_message();
    return 0;
}

static int finish(void **state)
{
    (void)state;
    free(m);
    return 0;
}

GROUP_FIXTURE(prepare, finish);

/* Sends the message on a new connection, with or without PREINIT; returns the code in INIT_REPLY. */
static int init_code(int slot, bool preinit)
{
    driver_connect(&d, slot);
    if (preinit)
        driver_preinit(&d, slot, "C");
    driver_message(&d, slot, m);
    assert_int_equal(d.message.type, WIRE_INIT_REPLY);
    assert_int_equal(d.message.seq, m->seq);
    return (int)d.message.u.init_reply.error;
}

/* ---- the truth table ---- */

/*
 * Returns the error code that qnet-protocol.md section 7 demands. A later check can override an earlier one.
 */
static int expected_code(bool preinit)
{
    const struct wire_init *init = &m->u.init;
    uint32_t heartbeat_ms = wire_has(m, WIRE_TLV_HEARTBEAT_INTERVAL) ? init->heartbeat_ms : 0;
    uint32_t algorithm = wire_has(m, WIRE_TLV_DECISION_ALGORITHM) ? init->algorithm : 0;
    int code = preinit ? 0 : 6;

    if (code == 0 && !wire_has(m, WIRE_TLV_NODE_ID))
        code = 7;
    if (code == 0 && !wire_has(m, WIRE_TLV_RING_ID))
        code = 7;
    if (code == 0 && !wire_has(m, WIRE_TLV_HEARTBEAT_INTERVAL))
        code = 7;
    else if (heartbeat_ms < 1000 || heartbeat_ms > 120000)
        code = 13;
    if (code == 0 && !wire_has(m, WIRE_TLV_TIE_BREAKER))
        code = 7;
    if (code == 0 && !wire_has(m, WIRE_TLV_DECISION_ALGORITHM))
        code = 7;
    else if (algorithm > 3)
        code = 12;
    return code;
}

TEST(invalid_init_gets_the_same_error_code_as_from_upstream)
{
    static const uint32_t heartbeats[] = {0, 999, 1000, 120000, 120001, UINT32_MAX};
    static const uint32_t algorithms[] = {0, 1, 2, 3, 4, 65535};
    uint32_t missing;

    for (int preinit = 0; preinit < 2; preinit++)
        for (int bits = 0; bits < 32; bits++)
            for (int h = 0; h < 6; h++)
                for (int a = 0; a < 6; a++) {
                    reset_message();
                    missing = ((bits & 1) != 0 ? WIRE_HAS(WIRE_TLV_NODE_ID) : 0) |
                              ((bits & 2) != 0 ? WIRE_HAS(WIRE_TLV_RING_ID) : 0) |
                              ((bits & 4) != 0 ? WIRE_HAS(WIRE_TLV_HEARTBEAT_INTERVAL) : 0) |
                              ((bits & 8) != 0 ? WIRE_HAS(WIRE_TLV_TIE_BREAKER) : 0) |
                              ((bits & 16) != 0 ? WIRE_HAS(WIRE_TLV_DECISION_ALGORITHM) : 0);
                    m->present &= ~missing;
                    m->u.init.heartbeat_ms = heartbeats[h];
                    m->u.init.algorithm = algorithms[a];
                    driver_init(&d);
                    assert_int_equal(init_code(1, preinit != 0), expected_code(preinit != 0));
                    assert_int_equal(driver_cluster(&d) != NULL, d.message.u.init_reply.error == 0);
                    assert_int_equal(d.closed, 0);
                }
}

/* An upstream device exits if a reply lacks these arrays, even a refusal (qnet-protocol.md section 11). */
TEST(init_reply_includes_the_requested_arrays_even_on_error)
{
    for (int good = 0; good < 2; good++)
        for (int arrays = 0; arrays < 4; arrays++) {
            reset_message();
            m->present |= ((arrays & 1) != 0 ? WIRE_HAS(WIRE_TLV_SUPPORTED_MESSAGES) : 0) |
                          ((arrays & 2) != 0 ? WIRE_HAS(WIRE_TLV_SUPPORTED_OPTIONS) : 0);
            m->u.init.supported_messages = (struct wire_bytes){NULL, 1};
            m->u.init.supported_options = (struct wire_bytes){NULL, 1};
            driver_init(&d);
            assert_int_equal(init_code(1, good != 0), good != 0 ? 0 : 6);
            assert_int_equal(wire_has(&d.message, WIRE_TLV_SUPPORTED_MESSAGES), arrays & 1);
            assert_int_equal(wire_has(&d.message, WIRE_TLV_SUPPORTED_OPTIONS), arrays >> 1);
            assert_true(wire_has(&d.message, WIRE_TLV_SUPPORTED_DECISION_ALGORITHMS));
            assert_int_equal(d.message.u.init_reply.maximum_request_size, 32768);
            assert_int_equal(d.message.u.init_reply.maximum_reply_size, 32768);
            assert_int_equal(d.message.present & WIRE_HAS_LEASE, 0);
        }
}

TEST(node_id_zero_is_accepted_and_does_no_harm)
{
    static const enum wire_algorithm algorithms[] = {WIRE_ALGORITHM_TEST, FF, WIRE_ALGORITHM_2NODELMS, LMS};

    for (int i = 0; i < 4; i++) {
        reset_message();
        m->u.init.node_id = 0;
        m->u.init.algorithm = algorithms[i];
        driver_init(&d);
        assert_int_equal(init_code(1, true), 0);
        driver_config(&d, 1, "1,2");
        driver_membership(&d, 1, "1,2", 1, 8, U);
        driver_disconnect(&d, 1, ARBITER_GONE_EOF);
        driver_pass(&d, 100000);
        assert_null(driver_cluster(&d));
    }
}

/* ---- agreeing with the cluster ---- */

TEST(init_is_refused_for_another_tie_breaker_or_algorithm_or_a_duplicate_id)
{
    static const struct wire_tie_breaker theirs[] = {
        {WIRE_TIE_BREAKER_LOWEST, 0}, {WIRE_TIE_BREAKER_HIGHEST, 0}, {WIRE_TIE_BREAKER_NODE_ID, 2}};
    static const struct wire_tie_breaker others[] = {
        {WIRE_TIE_BREAKER_HIGHEST, 0}, {WIRE_TIE_BREAKER_NODE_ID, 2}, {WIRE_TIE_BREAKER_NODE_ID, 3}};

    for (int kind = 0; kind < 3; kind++)
        for (int bits = 0; bits < 8; bits++) {
            int expected = (bits & 1) != 0 ? 15 : (bits & 2) != 0 ? 16 : (bits & 4) != 0 ? 17 : 0;

            driver_init(&d);
            reset_message();
            m->u.init.tie_breaker = theirs[kind];
            for (uint32_t node = 2; node <= 4; node++) {
                m->u.init.node_id = node;
                assert_int_equal(init_code((int)node, true), 0);
            }
            m->u.init.node_id = (bits & 4) != 0 ? 3 : 1;
            m->u.init.algorithm = (bits & 2) != 0 ? LMS : FF;
            m->u.init.tie_breaker = (bits & 1) != 0 ? others[kind] : theirs[kind];
            assert_int_equal(init_code(9, true), expected);
            assert_int_equal(driver_cluster(&d)->connected_count, expected == 0 ? 4 : 3);
        }
}

TEST(duplicate_node_id_is_refused_until_the_first_connection_closes)
{
    reset_message();
    assert_int_equal(init_code(1, true), 0);
    assert_int_equal(init_code(2, true), 17);
    assert_string_equal(driver_echo(&d, 1), "1<ECHO_REPLY");
    driver_disconnect(&d, 1, ARBITER_GONE_EOF);
    driver_message(&d, 2, m); /* a refusal leaves the connection open */
    assert_int_equal(d.message.u.init_reply.error, 0);
}

/* Names are compared as bytes, so case, length and embedded NULs all matter. */
TEST(cluster_names_that_differ_in_any_byte_are_separate_clusters)
{
    static const struct wire_bytes names[] = {{(const uint8_t *)"C", 1},   {(const uint8_t *)"c", 1},
                                              {(const uint8_t *)"C\0", 2}, {(const uint8_t *)"\0C", 2},
                                              {(const uint8_t *)"", 0},    {(const uint8_t *)"CC", 2}};
    struct wire_message *preinit = calloc(1, sizeof(*preinit));

    assert_non_null(preinit);
    driver_init(&d);
    reset_message();
    preinit->type = WIRE_PREINIT;
    preinit->present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_CLUSTER_NAME);
    for (int i = 0; i < 6; i++) {
        preinit->u.preinit.cluster_name = names[i];
        driver_connect(&d, i + 1);
        driver_message(&d, i + 1, preinit);
        driver_message(&d, i + 1, m); /* the same node id each time */
        assert_int_equal(d.message.u.init_reply.error, 0);
        driver_config(&d, i + 1, "1,2");
        driver_membership(&d, i + 1, i % 2 == 0 ? "1" : "1,2", 1, 8, U);
    }
    assert_int_equal(arbiter_cluster_count(d.arbiter), 6);
    for (int i = 0; i < 6; i++)
        assert_non_null(arbiter_find_cluster(d.arbiter, names[i]));
    free(preinit);
}

/* ---- coming and going ---- */

TEST(cluster_is_removed_when_its_last_node_disconnects)
{
    reset_message();
    assert_int_equal(init_code(1, true), 0);
    driver_disconnect(&d, 1, ARBITER_GONE_EOF);
    assert_null(driver_cluster(&d));
    m->u.init.algorithm = LMS;
    m->u.init.tie_breaker.mode = WIRE_TIE_BREAKER_HIGHEST;
    assert_int_equal(init_code(2, true), 0);
    assert_int_equal(driver_cluster(&d)->algorithm, LMS);
}

/* Clients without certificates can invent any name, and would otherwise fill the memory. */
TEST(lms_cluster_without_certificates_is_forgotten_when_its_nodes_have_shut_down)
{
    driver_join(&d, 1, 1, LMS, "1,2,3");
    assert_non_null(strstr(driver_membership(&d, 1, "1", 1, 8, U), "VOTE_INFO ACK"));
    driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY);
    assert_null(arbiter_find_agreement(d.arbiter, (struct wire_bytes){(const uint8_t *)"C", 1}));
}

/* Gives both nodes the vote, and shuts node 2 down. The record is then written again without node 2. */
static void shut_one_of_two_holders_down(enum arbiter_persist_result result)
{
    driver_join(&d, 1, 1, FF, "1,2");
    driver_join(&d, 2, 2, FF, "1,2");
    driver_membership(&d, 1, "1,2", 1, 8, U);
    driver_membership(&d, 2, "1,2", 1, 8, U);
    assert_false(d.is_rewrite);
    d.persist_result = result;
    driver_disconnect(&d, 2, ARBITER_GONE_CLOSE_NOTIFY);
}

/* If such a write fails, the stored record is still trusted, and a restart needs no grace period. */
TEST(write_that_only_drops_a_holder_is_marked_as_a_rewrite)
{
    shut_one_of_two_holders_down(ARBITER_PERSIST_DONE);
    assert_true(d.is_rewrite);
}

TEST(removed_cluster_leaves_no_timer_behind)
{
    shut_one_of_two_holders_down(ARBITER_PERSIST_FAILED); /* sets a timer for the next attempt */
    driver_disconnect(&d, 1, ARBITER_GONE_CLOSE_NOTIFY);
    assert_int_equal(arbiter_deadline_ms(d.arbiter), ARBITER_NEVER);
}

/* With no node connected, the next client may change the algorithm, but the old grants still count. */
TEST(client_with_a_new_algorithm_still_waits_for_expiring_grants)
{
    driver_join(&d, 1, 1, FF, "1,2");
    driver_membership(&d, 1, "1", 1, 8, U);
    driver_disconnect(&d, 1, ARBITER_GONE_EOF);
    assert_non_null(driver_cluster(&d));
    driver_join(&d, 2, 2, LMS, "1,2");
    assert_string_equal(driver_membership(&d, 2, "2", 2, 8, U), "2<NODE_LIST_REPLY WAIT_FOR_REPLY 2.8");
}

TEST(keep_active_partition_defaults_to_the_arbiter_setting)
{
    struct arbiter_settings settings;

    for (int on = 0; on < 2; on++) {
        arbiter_settings_default(&settings);
        assert_false(settings.keep_active_partition);
        settings.tls = WIRE_TLS_UNSUPPORTED;
        settings.keep_active_partition = on != 0;
        driver_init_with(&d, &settings, true);
        reset_message();
        init_code(1, true);
        assert_int_equal(driver_cluster(&d)->members->reported.keep_active_partition, on);
    }
}

/* ---- limits ---- */

/* Covers defect P10 of docs/spec/defects.md. */
TEST(node_beyond_the_cluster_size_limit_is_disconnected)
{
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_UNSUPPORTED;
    settings.nodes_per_cluster_max = 3;
    driver_init_with(&d, &settings, true);
    reset_message();
    for (uint32_t node = 1; node <= 3; node++) {
        m->u.init.node_id = node;
        assert_int_equal(init_code((int)node, true), 0);
    }
    m->u.init.node_id = 4;
    driver_connect(&d, 4);
    driver_preinit(&d, 4, "C");
    /*
     * The arbiter closes the connection instead of sending error 10, which would make an upstream device
     * exit.
     */
    assert_string_equal(driver_message(&d, 4, m), "4<CLOSE");
    m->u.init.node_id = 2;
    assert_int_equal(init_code(5, true), 17);
    driver_disconnect(&d, 2, ARBITER_GONE_EOF);
    m->u.init.node_id = 4;
    assert_int_equal(init_code(4, true), 0);
}

/* Defect P10: one new node after another gets the vote and vanishes. Their grants must not pile up. */
TEST(expiring_grants_count_towards_the_cluster_size_limit)
{
    struct arbiter_settings settings;
    uint32_t members = 0;

    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_UNSUPPORTED;
    settings.nodes_per_cluster_max = 5;
    driver_init_with(&d, &settings, true);
    for (uint32_t node = 1; node <= 20; node++) {
        char nodes[64] = "1";

        for (uint32_t other = 2; other <= node && other <= 5; other++)
            sprintf(nodes + strlen(nodes), ",%u", other);
        driver_join(&d, 1, node, LMS, "1,2,3,4,5");
        driver_membership(&d, 1, nodes, 1, node, U);
        driver_disconnect(&d, 1, ARBITER_GONE_EOF);
    }
    for (const struct member *member = driver_cluster(&d)->members; member != NULL; member = member->next)
        members++;
    assert_int_equal(members, 5);
    driver_join(&d, 1, 3, LMS, "1,2,3,4,5"); /* a known node is admitted */
    assert_int_equal(driver_cluster(&d)->connected_count, 1);
}

/* Connects node 1 of the cluster whose name is `number`. Returns the arbiter's answer to INIT. */
static const char *join_numbered_cluster(int slot, unsigned number)
{
    char name[16];

    snprintf(name, sizeof(name), "%u", number);
    driver_connect(&d, slot);
    driver_preinit(&d, slot, name);
    return driver_init_message(&d, slot, 1, FF);
}

TEST(clusters_without_certificates_are_limited_per_address_until_they_are_removed)
{
    for (unsigned i = 0; i < UNVERIFIED_CLUSTERS_MAX; i++) {
        assert_string_equal(join_numbered_cluster(1, i), "1<INIT_REPLY 0");
        driver_config(&d, 1, "1,2");
        driver_membership(&d, 1, "1", 1, 8, U);
        driver_disconnect(&d, 1, ARBITER_GONE_EOF); /* the expiring grant keeps the cluster */
    }
    assert_string_equal(join_numbered_cluster(1, 1000), "1<CLOSE");
    d.origin = 1;
    assert_string_equal(join_numbered_cluster(1, 1001), "1<INIT_REPLY 0");
    d.origin = 0;
    driver_pass(&d, 20000);
    assert_string_equal(join_numbered_cluster(2, 1000), "2<INIT_REPLY 0");
}

/* ---- our extension ---- */

TEST(init_reply_returns_the_requested_lease_capped_to_the_limit)
{
    static const struct {
        struct wire_lease stated;
        struct wire_lease honoured;
    } cases[] = {{{2500, 200}, {2500, 200}},
                 {{0, 0}, {0, 0}},
                 {{UINT32_MAX, 1000}, {269000, 1000}},
                 {{1000, UINT32_MAX}, {0, 270000}}};

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        driver_init(&d);
        reset_message();
        m->present |= WIRE_HAS_OUR_INIT;
        m->u.init.lease = cases[i].stated;
        init_code(1, true);
        assert_true((d.message.present & WIRE_HAS_LEASE) != 0);
        assert_false(d.message.present & WIRE_HAS_GROUP); /* this arbiter belongs to no group */
        assert_int_equal(d.message.u.init_reply.lease.lease_ms, cases[i].honoured.lease_ms);
        assert_int_equal(d.message.u.init_reply.lease.hold_ms, cases[i].honoured.hold_ms);
    }
}

/* The device asks for 49 days, but the arbiter waits only about four and a half minutes. */
TEST(huge_requested_lease_expires_after_the_configured_maximum)
{
    reset_message();
    m->present |= WIRE_HAS_OUR_INIT;
    m->u.init.lease = (struct wire_lease){UINT32_MAX, UINT32_MAX};
    m->u.init.state.claim = WIRE_CLAIM_SOLE_HOLDER;
    init_code(1, true);
    driver_config(&d, 1, "1,2");
    driver_membership(&d, 1, "1", 1, 8, U);
    driver_disconnect(&d, 1, ARBITER_GONE_EOF);
    driver_pass(&d, 272749); /* 2.25 x 120 s, plus 1 % and 50 ms */
    assert_int_equal(driver_grant(&d, 1), GRANT_EXPIRING);
    driver_pass(&d, 1);
    assert_null(driver_cluster(&d));
}
