/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the protocol of one connection: every message in every state under every TLS policy, the client's
 * identity, certificates and deadlines. See the table in qnetd/logic/arbiter.h, and
 * docs/spec/qnet-protocol.md sections 5.3, 6, 8.7, 9 and 10.2.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "tests/unit/qnetd/arbiter_driver.h"
#include "tests/unit/support/unit.h"

#define FF WIRE_ALGORITHM_FFSPLIT
#define U WIRE_HEURISTICS_UNDEFINED

static struct driver d;

DRIVER_FIXTURE(d);

static void start(enum wire_tls_supported tls, bool cert_required)
{
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    settings.tls = tls;
    settings.client_cert_required = cert_required;
    driver_init_with(&d, &settings, true);
}

/* ---- every message in every state ---- */

enum position { CONNECTED, PREINITED, SECURING, PREINITED_SECURED, READY, READY_SECURED, POSITION_COUNT };

/*
 * Connects slot 1 and advances it to `position`. Returns false if the TLS policy makes that position
 * unreachable.
 */
static bool go_to(enum position position, enum wire_tls_supported tls)
{
    bool secured = position == PREINITED_SECURED || position == READY_SECURED;

    if (tls == WIRE_TLS_UNSUPPORTED && (secured || position == SECURING))
        return false;
    if (tls == WIRE_TLS_REQUIRED && position == READY)
        return false;
    driver_connect(&d, 1);
    if (position == CONNECTED)
        return true;
    assert_string_equal(driver_preinit(&d, 1, "C"), "1<PREINIT_REPLY");
    if (position == SECURING || secured)
        assert_string_equal(
            driver_message(&d, 1, &(struct wire_message){.type = WIRE_STARTTLS, .present = 1}),
            "1<START_TLS");
    if (secured)
        assert_string_equal(driver_tls(&d, 1, "C"), "");
    if (position == READY || position == READY_SECURED)
        assert_string_equal(driver_init_message(&d, 1, 1, FF), "1<INIT_REPLY 0");
    return true;
}

/*
 * Sends a well-formed message of the given type from the client in slot 1, and returns the arbiter's output.
 */
static const char *send_type(enum wire_type type)
{
    struct wire_message *m = calloc(1, sizeof(*m));
    const char *output;

    assert_non_null(m);
    m->type = type;
    m->present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER);
    m->seq = 7;
    switch (type) {
    case WIRE_PREINIT:
        m->present |= WIRE_HAS(WIRE_TLV_CLUSTER_NAME);
        m->u.preinit.cluster_name = (struct wire_bytes){(const uint8_t *)"C", 1};
        break;
    case WIRE_PREINIT_REPLY:
        m->present |= WIRE_HAS(WIRE_TLV_TLS_SUPPORTED) | WIRE_HAS(WIRE_TLV_TLS_CLIENT_CERT_REQUIRED);
        break;
    case WIRE_INIT:
        free(m);
        return driver_init_message(&d, 1, 1, FF);
    case WIRE_INIT_REPLY:
        m->present |= WIRE_HAS(WIRE_TLV_REPLY_ERROR_CODE);
        break;
    case WIRE_SERVER_ERROR:
        m->present |= WIRE_HAS(WIRE_TLV_REPLY_ERROR_CODE);
        m->u.server_error.error = 1;
        break;
    case WIRE_SET_OPTION:
    case WIRE_SET_OPTION_REPLY:
        m->present |= WIRE_HAS(WIRE_TLV_KEEP_ACTIVE_PARTITION);
        break;
    case WIRE_NODE_LIST:
        m->present |= WIRE_HAS(WIRE_TLV_NODE_LIST_TYPE);
        m->u.node_list.node_count = 1;
        m->u.node_list.nodes[0].node_id = 1;
        break;
    case WIRE_NODE_LIST_REPLY:
        m->present |=
            WIRE_HAS(WIRE_TLV_NODE_LIST_TYPE) | WIRE_HAS(WIRE_TLV_VOTE) | WIRE_HAS(WIRE_TLV_RING_ID);
        m->u.vote.vote = WIRE_VOTE_ACK;
        break;
    case WIRE_ASK_FOR_VOTE_REPLY:
    case WIRE_VOTE_INFO:
        m->present |= WIRE_HAS(WIRE_TLV_VOTE) | WIRE_HAS(WIRE_TLV_RING_ID);
        m->u.vote.vote = WIRE_VOTE_ACK;
        break;
    case WIRE_HEURISTICS_CHANGE:
        m->present |= WIRE_HAS(WIRE_TLV_HEURISTICS);
        m->u.heuristics_change.heuristics = WIRE_HEURISTICS_PASS;
        break;
    case WIRE_HEURISTICS_CHANGE_REPLY:
        m->present |= WIRE_HAS(WIRE_TLV_VOTE) | WIRE_HAS(WIRE_TLV_RING_ID) | WIRE_HAS(WIRE_TLV_HEURISTICS);
        m->u.vote.vote = WIRE_VOTE_ACK;
        m->u.vote.heuristics = WIRE_HEURISTICS_PASS;
        break;
    case WIRE_STARTTLS:
    case WIRE_ECHO_REQUEST:
    case WIRE_ECHO_REPLY:
    case WIRE_ASK_FOR_VOTE:
    case WIRE_VOTE_INFO_REPLY:
        break;
    }
    output = driver_message(&d, 1, m);
    free(m);
    return output;
}

static const char *expected(enum wire_type type, enum position position, enum wire_tls_supported tls)
{
    static const char *const handled[WIRE_TYPE_COUNT] = {
        [WIRE_SET_OPTION] = "1<SET_OPTION_REPLY",
        [WIRE_ECHO_REQUEST] = "1<ECHO_REPLY",
        [WIRE_NODE_LIST] = "1<NODE_LIST_REPLY ASK_LATER 1.1",
        [WIRE_ASK_FOR_VOTE] = "1<SERVER_ERROR 14",
        [WIRE_VOTE_INFO_REPLY] = "",
        [WIRE_HEURISTICS_CHANGE] = "1<HEURISTICS_CHANGE_REPLY ASK_LATER 1.1",
    };
    bool secured = position == PREINITED_SECURED || position == READY_SECURED;
    bool ready = position == READY || position == READY_SECURED;

    if (position == SECURING)
        return "1<CLOSE";
    if (wire_type_is_server_only(type))
        return "1<SERVER_ERROR 8";
    if (type == WIRE_PREINIT)
        return position == CONNECTED ? "1<PREINIT_REPLY" : "1<SERVER_ERROR 8";
    if (type == WIRE_STARTTLS && position == CONNECTED)
        return "1<SERVER_ERROR 6";
    if (type == WIRE_STARTTLS && (ready || secured))
        return "1<SERVER_ERROR 8";
    if (type == WIRE_STARTTLS)
        return tls == WIRE_TLS_UNSUPPORTED ? "1<CLOSE" : "1<START_TLS";
    if (tls == WIRE_TLS_REQUIRED && !secured)
        return "1<SERVER_ERROR 3";
    if (type == WIRE_INIT)
        return position == CONNECTED ? "1<INIT_REPLY 6" : ready ? "1<INIT_REPLY 17" : "1<INIT_REPLY 0";
    return ready ? handled[type] : "1<SERVER_ERROR 11";
}

static void for_each_position(void (*check)(enum position, enum wire_tls_supported))
{
    for (int tls = WIRE_TLS_UNSUPPORTED; tls <= WIRE_TLS_REQUIRED; tls++)
        for (int cert_required = 0; cert_required < 2; cert_required++)
            for (int position = 0; position < POSITION_COUNT; position++) {
                start((enum wire_tls_supported)tls, cert_required != 0);
                if (go_to((enum position)position, (enum wire_tls_supported)tls))
                    check((enum position)position, (enum wire_tls_supported)tls);
            }
}

static void check_types(enum position position, enum wire_tls_supported tls)
{
    for (int type = 0; type < WIRE_TYPE_COUNT; type++) {
        const char *wanted = expected((enum wire_type)type, position, tls);
        const char *output;

        driver_disconnect(&d, 1, ARBITER_GONE_EOF);
        assert_true(go_to(position, tls));
        output = send_type((enum wire_type)type);
        if (strcmp(output, wanted) != 0)
            fail_msg("%s in position %d, tls %d: %s instead of %s", wire_type_name((enum wire_type)type),
                     position, tls, output, wanted);
    }
}

TEST(every_message_gets_the_specified_reply_in_every_session_state)
{
    for_each_position(check_types);
}

static void check_undecodable(enum position position, enum wire_tls_supported tls)
{
    (void)tls;
    for (int type = 0; type < WIRE_TYPE_COUNT && position != SECURING; type++) {
        assert_string_equal(driver_undecodable(&d, 1, (enum wire_type)type, 0), "1<SERVER_ERROR 9");
        assert_false(wire_has(&d.message, WIRE_TLV_MSG_SEQ_NUMBER));
        assert_string_equal(driver_undecodable(&d, 1, (enum wire_type)type, 1234), "1<SERVER_ERROR 9");
        assert_int_equal(d.message.seq, 1234);
        assert_string_equal(driver_skipped(&d, 1, WIRE_ERROR_UNSUPPORTED_MESSAGE), "1<SERVER_ERROR 4");
        assert_false(wire_has(&d.message, WIRE_TLV_MSG_SEQ_NUMBER));
        assert_string_equal(driver_skipped(&d, 1, WIRE_ERROR_MESSAGE_TOO_LONG), "1<SERVER_ERROR 5");
    }
    if (position == SECURING)
        assert_string_equal(driver_undecodable(&d, 1, WIRE_INIT, 0), "1<CLOSE");
}

/*
 * A decoding error is reported before the state and the TLS policy are checked, and the connection stays
 * open.
 */
TEST(undecodable_message_gets_an_error_reply_outside_the_tls_handshake)
{
    for_each_position(check_undecodable);
}

static void check_skipped(enum position position, enum wire_tls_supported tls)
{
    (void)tls;
    if (position == SECURING)
        assert_string_equal(driver_skipped(&d, 1, WIRE_ERROR_MESSAGE_TOO_LONG), "1<CLOSE");
}

TEST(oversized_plain_text_after_starttls_closes_the_connection)
{
    for_each_position(check_skipped);
}

TEST(preinit_reply_states_the_tls_policy)
{
    for (int tls = WIRE_TLS_UNSUPPORTED; tls <= WIRE_TLS_REQUIRED; tls++)
        for (int cert_required = 0; cert_required < 2; cert_required++) {
            start((enum wire_tls_supported)tls, cert_required != 0);
            driver_connect(&d, 1);
            driver_preinit(&d, 1, "C");
            assert_int_equal(d.message.u.preinit_reply.tls_supported, tls);
            /* The flag is reported even if TLS is switched off (-s off). */
            assert_int_equal(d.message.u.preinit_reply.tls_client_cert_required, cert_required);
            assert_int_equal(d.message.seq, 7);
        }
}

TEST(preinit_reply_identifies_the_arbiter_only_if_asked)
{
    static struct wire_message preinit = {.type = WIRE_PREINIT};
    struct arbiter_settings settings = d.settings;

    preinit.present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_CLUSTER_NAME);
    wire_set_fields(&preinit, "test=1");
    for (int shared = 0; shared < 2; shared++) {
        settings.shared = shared != 0;
        driver_init_with(&d, &settings, true);
        driver_connect(&d, 1);
        driver_preinit(&d, 1, "C");
        assert_false(d.message.present & WIRE_HAS_FIELDS);
        driver_connect(&d, 2);
        assert_string_equal(driver_message(&d, 2, &preinit), "2<PREINIT_REPLY");
        assert_true(d.message.present & WIRE_HAS_FIELDS);
    }
}

TEST(preinit_without_a_cluster_name_fails_and_can_be_retried)
{
    struct wire_message *m = calloc(1, sizeof(*m));

    assert_non_null(m);
    m->type = WIRE_PREINIT;
    m->present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER);
    driver_init(&d);
    driver_connect(&d, 1);
    assert_string_equal(driver_message(&d, 1, m), "1<SERVER_ERROR 7");
    assert_string_equal(driver_preinit(&d, 1, "C"), "1<PREINIT_REPLY");
    free(m);
}

/* ---- a connection cannot change its identity ---- */

static const struct member *only_member(void)
{
    const struct cluster *cluster = driver_cluster(&d);

    assert_non_null(cluster);
    assert_non_null(cluster->members);
    assert_null(cluster->members->next);
    return cluster->members;
}

/* Covers defect P2 of docs/spec/defects.md. */
TEST(second_init_does_not_change_the_session)
{
    static const enum wire_algorithm algorithms[] = {WIRE_ALGORITHM_TEST, FF, WIRE_ALGORITHM_2NODELMS,
                                                     WIRE_ALGORITHM_LMS};

    for (int first = 0; first < 4; first++)
        for (int second = 0; second < 4; second++) {
            driver_init(&d);
            driver_join(&d, 1, 1, algorithms[first], "1,2");
            driver_membership(&d, 1, "1,2", 1, 8, U);
            d.heartbeat_ms = 1000;
            d.tie_breaker.mode = WIRE_TIE_BREAKER_HIGHEST;
            assert_string_equal(driver_init_message(&d, 1, 2, algorithms[second]), "1<INIT_REPLY 17");
            assert_int_equal(only_member()->node_id, 1);
            assert_int_equal(only_member()->heartbeat_ms, 8000);
            assert_int_equal(only_member()->reported.ring.seq, 8);
            assert_true(only_member()->reported.has_config && only_member()->reported.has_membership);
            assert_int_equal(driver_cluster(&d)->algorithm, algorithms[first]);
            assert_int_equal(driver_cluster(&d)->tie_breaker.mode, WIRE_TIE_BREAKER_LOWEST);
            assert_non_null(strstr(driver_membership(&d, 1, "1,2", 1, 12, U), "1<NODE_LIST_REPLY"));
            /* The dead peer timer also keeps the heartbeat interval of the first INIT. */
            assert_string_equal(driver_pass(&d, 11999), "");
            assert_string_equal(driver_pass(&d, 1), "1<CLOSE");
        }
}

/* Covers defect P2 of docs/spec/defects.md. */
TEST(refused_init_creates_no_cluster_and_can_be_retried)
{
    driver_connect(&d, 1);
    driver_preinit(&d, 1, "C");
    d.heartbeat_ms = 999;
    assert_string_equal(driver_init_message(&d, 1, 5, WIRE_ALGORITHM_LMS), "1<INIT_REPLY 13");
    assert_null(driver_cluster(&d));
    assert_int_equal(arbiter_cluster_count(d.arbiter), 0);
    d.heartbeat_ms = 8000;
    assert_string_equal(driver_init_message(&d, 1, 1, FF), "1<INIT_REPLY 0");
    assert_int_equal(only_member()->node_id, 1);
}

/*
 * Covers defects P3 and P9 of docs/spec/defects.md. A certificate for cluster C must not become one for
 * cluster D by sending PREINIT again.
 */
TEST(second_preinit_cannot_change_the_cluster_name)
{
    /* The second PREINIT is sent before the handshake, after the handshake, or after INIT. */
    for (int when = 0; when < 3; when++) {
        start(WIRE_TLS_REQUIRED, true);
        driver_connect(&d, 1);
        driver_preinit(&d, 1, "C");
        if (when == 0)
            assert_string_equal(driver_preinit(&d, 1, "D"), "1<SERVER_ERROR 8");
        send_type(WIRE_STARTTLS);
        driver_tls(&d, 1, "C");
        if (when == 1)
            assert_string_equal(driver_preinit(&d, 1, "D"), "1<SERVER_ERROR 8");
        assert_string_equal(driver_init_message(&d, 1, 1, FF), "1<INIT_REPLY 0");
        if (when == 2)
            assert_string_equal(driver_preinit(&d, 1, "D"), "1<SERVER_ERROR 8");
        assert_string_equal(driver_config(&d, 1, "1"), "1<NODE_LIST_REPLY ASK_LATER 1.1");
        assert_int_equal(only_member()->node_id, 1);
        assert_null(arbiter_find_cluster(d.arbiter, (struct wire_bytes){(const uint8_t *)"D", 1}));
    }
}

/* Covers defect P3 of docs/spec/defects.md. */
TEST(second_starttls_is_rejected)
{
    start(WIRE_TLS_REQUIRED, true);
    assert_true(go_to(READY_SECURED, WIRE_TLS_REQUIRED));
    assert_string_equal(send_type(WIRE_STARTTLS), "1<SERVER_ERROR 8");
    /* A handshake result is ignored while no handshake is under way. */
    assert_string_equal(driver_tls(&d, 1, "D"), "");
    assert_true(only_member()->tls_cert_verified);
    assert_string_equal(driver_echo(&d, 1), "1<ECHO_REPLY");
}

/* ---- certificates ---- */

/*
 * Connects a client for `cluster` whose certificate has the given names. Returns the arbiter's output at the
 * end of the handshake.
 */
static const char *present(const char *cluster, const char *const *names, size_t count)
{
    driver_connect(&d, 1);
    driver_preinit(&d, 1, cluster);
    send_type(WIRE_STARTTLS);
    return driver_tls_names(&d, 1, names, count);
}

/* Covers defect P12 of docs/spec/defects.md. */
TEST(certificate_for_another_cluster_is_rejected_and_logged)
{
    static const struct {
        const char *cluster;
        const char *names[3];
        bool accepted;
    } cases[] = {
        {"Alpha", {"Alpha"}, true},
        {"Alpha", {"alpha"}, false},
        {"alpha", {"ALPHA"}, false},
        {"my_cluster 1", {"my_cluster 1"}, true},
        {"Alpha", {"alpha", "Alpha"}, false}, /* only the first name counts */
        {"Alpha", {"Alpha", "Beta"}, true},
        {"Alpha", {NULL}, false},
        {"Alpha", {"Alph"}, false},
        {"Alpha", {"Alphas"}, false},
        {"Alpha", {""}, false},
        {"Alpha", {"Beta"}, false},
        {"Alpha", {"Beta", "Gamma"}, false},
        {"a.wild.org", {"*.wild.org"}, false}, /* no wildcards */
        {"*.wild.org", {"a.wild.org"}, false},
        {"", {""}, false}, /* an empty cluster name never matches */
        {"", {NULL}, false},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        size_t count = 0;

        start(WIRE_TLS_REQUIRED, true);
        while (cases[i].names[count] != NULL)
            count++;
        assert_string_equal(present(cases[i].cluster, cases[i].names, count),
                            cases[i].accepted ? "" : "1<CLOSE");
        if (cases[i].accepted) {
            assert_string_equal(driver_init_message(&d, 1, 1, FF), "1<INIT_REPLY 0");
        } else { /* only the arbiter's log gives the reason */
            assert_non_null(strstr(d.notes, "the client's certificate is for"));
        }
    }
}

/*
 * Otherwise a client from cluster "c" could pose as node 1 of "C" and announce a clean shutdown. Node 2 would
 * then get the vote that the real node 1 still holds.
 */
TEST(certificate_name_that_differs_in_case_is_rejected)
{
    start(WIRE_TLS_REQUIRED, true);
    driver_restore(&d, "1", 19000);
    assert_string_equal(present("C", (const char *const[]){"c"}, 1), "1<CLOSE");
    assert_non_null(strstr(d.notes, "exactly as it is spelled"));
    assert_int_equal(driver_grant(&d, 1), GRANT_EXPIRING);
}

/* A cluster name may contain any byte, so it must not be compared as a C string. */
TEST(cluster_name_with_a_nul_byte_does_not_match_its_prefix)
{
    struct wire_message *m = calloc(1, sizeof(*m));

    assert_non_null(m);
    m->type = WIRE_PREINIT;
    m->present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_CLUSTER_NAME);
    m->u.preinit.cluster_name = (struct wire_bytes){(const uint8_t *)"C\0D", 3};
    start(WIRE_TLS_REQUIRED, true);
    driver_connect(&d, 1);
    driver_message(&d, 1, m);
    send_type(WIRE_STARTTLS);
    assert_string_equal(driver_tls(&d, 1, "C"), "1<CLOSE");
    free(m);
}

TEST(client_certificate_is_not_checked_unless_required)
{
    for (int with = 0; with < 2; with++) {
        start(WIRE_TLS_REQUIRED, false);
        assert_string_equal(present("C", (const char *const[]){"another"}, (size_t)with), "");
        assert_string_equal(driver_init_message(&d, 1, 1, FF), "1<INIT_REPLY 0");
        assert_false(only_member()->tls_cert_verified);
    }
}

/*
 * Upstream's default TLS mode, "on", accepts plain text without any check (defect P4 of
 * docs/spec/defects.md). Quorate's default requires TLS.
 */
TEST(tls_and_client_certificates_are_required_by_default)
{
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    assert_int_equal(settings.tls, WIRE_TLS_REQUIRED);
    assert_true(settings.client_cert_required);
    driver_init_with(&d, &settings, true);
    driver_connect(&d, 1);
    driver_preinit(&d, 1, "C");
    assert_string_equal(driver_init_message(&d, 1, 1, FF), "1<SERVER_ERROR 3");
    driver_init(&d); /* the driver's default makes TLS optional */
    driver_connect(&d, 1);
    driver_preinit(&d, 1, "C");
    assert_string_equal(driver_init_message(&d, 1, 1, FF), "1<INIT_REPLY 0");
    assert_non_null(strstr(d.notes, "in plain text"));
}

/* ---- deadlines ---- */

TEST(connection_without_init_is_closed_after_one_minute)
{
    for (int said = 0; said < 3; said++) {
        driver_init(&d);
        driver_connect(&d, 1);
        if (said >= 1)
            driver_preinit(&d, 1, "C");
        if (said >= 2)
            send_type(WIRE_STARTTLS);
        for (int second = 1; second < 60; second++) {
            assert_string_equal(driver_pass(&d, 1000), "");
            if (said < 2) /* other messages do not extend the deadline */
                driver_undecodable(&d, 1, WIRE_PREINIT, 0);
        }
        assert_string_equal(driver_pass(&d, 999), "");
        assert_string_equal(driver_pass(&d, 1), "1<CLOSE");
    }
}

TEST(silent_client_is_dropped_after_one_and_a_half_heartbeats)
{
    static const struct {
        uint32_t heartbeat_ms;
        uint32_t coefficient_permille;
        uint64_t silence_ms;
    } cases[] = {{8000, 1500, 12000}, {2000, 1500, 3000},     {1001, 1250, 1251},
                 {1000, 1000, 1000},  {120000, 1500, 180000}, {120000, 1000000, 120000000}};

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct arbiter_settings settings;

        arbiter_settings_default(&settings);
        settings.tls = WIRE_TLS_UNSUPPORTED;
        settings.dpd_coefficient_permille = cases[i].coefficient_permille;
        driver_init_with(&d, &settings, true);
        d.heartbeat_ms = cases[i].heartbeat_ms;
        driver_join(&d, 1, 1, FF, "1,2");
        driver_pass(&d, cases[i].heartbeat_ms / 2);
        driver_echo(&d, 1);
        assert_string_equal(driver_pass(&d, cases[i].silence_ms - 1), "");
        assert_string_equal(driver_pass(&d, 1), "1<CLOSE");
    }
}

/*
 * Any complete message of a known type shows that the client is alive, even if it is invalid. A message that
 * the framer has skipped does not.
 */
TEST(only_messages_of_known_types_reset_the_dead_peer_timer)
{
    for (int kind = 0; kind < 5; kind++) {
        driver_init(&d);
        driver_join(&d, 1, 1, FF, "1,2");
        assert_string_equal(driver_pass(&d, 11999), "");
        if (kind == 0)
            driver_echo(&d, 1);
        else if (kind == 1)
            driver_undecodable(&d, 1, WIRE_ECHO_REQUEST, 0);
        else if (kind == 2)
            send_type(WIRE_VOTE_INFO); /* a type that only the server may send */
        else if (kind == 3)
            send_type(WIRE_PREINIT); /* not allowed in this state */
        else
            driver_skipped(&d, 1, WIRE_ERROR_UNSUPPORTED_MESSAGE);
        assert_string_equal(driver_pass(&d, 1), kind < 4 ? "" : "1<CLOSE");
        if (kind < 4)
            assert_string_equal(driver_pass(&d, 11998), "");
    }
}

/* Echo requests do not update the timer heap. The timer is moved only when its old deadline expires. */
TEST(echo_does_not_reschedule_the_dead_peer_timer_until_it_fires)
{
    uint64_t deadline_ms;

    driver_join(&d, 1, 1, FF, "1,2");
    deadline_ms = arbiter_deadline_ms(d.arbiter);
    for (int i = 0; i < 11; i++) {
        driver_pass(&d, 1000);
        driver_echo(&d, 1);
        assert_true(arbiter_deadline_ms(d.arbiter) == deadline_ms);
    }
    assert_string_equal(driver_pass(&d, 1000), "");
    assert_true(arbiter_deadline_ms(d.arbiter) == deadline_ms + 11000);
}

TEST(set_option_changes_the_dead_peer_interval_at_once)
{
    driver_join(&d, 1, 1, FF, "1,2");
    assert_string_equal(driver_heartbeat(&d, 1, 2000), "1<SET_OPTION_REPLY");
    assert_int_equal(d.message.u.set_option.heartbeat_ms, 2000);
    assert_string_equal(driver_pass(&d, 2999), "");
    assert_string_equal(driver_pass(&d, 1), "1<CLOSE");
}

TEST(silent_client_stays_connected_if_dead_peer_detection_is_off)
{
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_UNSUPPORTED;
    settings.dpd_enabled = false;
    driver_init_with(&d, &settings, true);
    driver_join(&d, 1, 1, FF, "1,2");
    assert_string_equal(driver_pass(&d, 100000000), "");
    assert_true(arbiter_deadline_ms(d.arbiter) == ARBITER_NEVER);
    driver_connect(&d, 2); /* the deadline for INIT still applies */
    assert_string_equal(driver_pass(&d, 60000), "2<CLOSE");
}

/* Closing connections takes time, during which the daemon answers no other client. */
TEST(many_timed_out_connections_are_closed_in_batches)
{
    for (int slot = 1; slot <= 60; slot++)
        driver_connect(&d, slot);
    driver_pass(&d, 60000);
    assert_int_equal(arbiter_client_count(d.arbiter), 28);
    driver_pass(&d, 10);
    assert_int_equal(arbiter_client_count(d.arbiter), 0);
}

/* ---- limits ---- */

/* Covers defect P10 of docs/spec/defects.md. */
TEST(client_limit_closes_connections_without_init_but_never_members)
{
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    settings.tls = WIRE_TLS_UNSUPPORTED;
    settings.clients_max = 2;
    driver_init_with(&d, &settings, true);
    assert_string_equal(driver_connect(&d, 1), "");
    assert_string_equal(driver_connect(&d, 2), "");
    /* At the limit, a new connection displaces one that has not sent INIT. */
    assert_string_equal(driver_connect(&d, 3), "1<CLOSE");
    assert_int_equal(arbiter_client_count(d.arbiter), 2);
    assert_string_equal(driver_preinit(&d, 1, "C"), ""); /* slot 1 is already closed */
    driver_disconnect(&d, 2, ARBITER_GONE_EOF);
    driver_disconnect(&d, 3, ARBITER_GONE_EOF);
    driver_join(&d, 2, 1, FF, "");
    driver_join(&d, 3, 2, FF, "");
    for (int i = 0; i < 3; i++)
        assert_string_equal(driver_connect(&d, 4), "4<CLOSE"); /* members are never displaced */
    driver_disconnect(&d, 2, ARBITER_GONE_EOF);
    assert_string_equal(driver_connect(&d, 4), "");
}

TEST(echo_too_large_to_answer_closes_the_connection)
{
    static const struct wire_message echo = {.type = WIRE_ECHO_REQUEST,
                                             .present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER)};
    static const uint8_t raw[WIRE_SIZE_DEFAULT + 1];
    struct arbiter_event event = {.type = ARBITER_EV_MESSAGE, .u.message = {&echo, {raw, sizeof(raw)}}};

    driver_join(&d, 1, 1, FF, "1,2");
    event.conn = driver_cluster(&d)->members->conn;
    assert_string_equal(driver_event(&d, &event), "1<CLOSE");
}

TEST(connection_flood_from_one_address_evicts_only_that_address)
{
    struct arbiter_settings settings;

    arbiter_settings_default(&settings);
    settings.clients_max = 2;
    driver_init_with(&d, &settings, true);
    driver_connect(&d, 1);
    driver_connect(&d, 2);
    d.origin = 1;
    assert_string_equal(driver_connect(&d, 3), "1<CLOSE"); /* a real node, from another address */
    d.origin = 0;
    assert_string_equal(driver_connect(&d, 1), "2<CLOSE");
    for (int i = 0; i < 3; i++)
        assert_string_equal(driver_connect(&d, 2), "2<CLOSE");
}

TEST(oldest_connection_without_init_is_chosen_for_eviction)
{
    assert_int_equal(arbiter_oldest_uninitialised(d.arbiter), 0);
    for (int slot = 1; slot <= 4; slot++)
        driver_connect(&d, slot);
    assert_int_equal((uint32_t)arbiter_oldest_uninitialised(d.arbiter), 1);
    driver_preinit(&d, 1, "C");
    assert_int_equal((uint32_t)arbiter_oldest_uninitialised(d.arbiter), 1);
    driver_init_message(&d, 1, 1, FF);
    assert_int_equal((uint32_t)arbiter_oldest_uninitialised(d.arbiter), 2);
    driver_disconnect(&d, 3, ARBITER_GONE_EOF);
    driver_disconnect(&d, 2, ARBITER_GONE_EOF);
    assert_int_equal((uint32_t)arbiter_oldest_uninitialised(d.arbiter), 4);
    driver_disconnect(&d, 4, ARBITER_GONE_EOF);
    assert_int_equal(arbiter_oldest_uninitialised(d.arbiter), 0);
}

/* Data still under way from a closed connection must not reach its successor in the same slot. */
TEST(events_for_a_closed_connection_do_not_reach_its_reused_slot)
{
    driver_join(&d, 1, 1, FF, "1,2");
    driver_disconnect(&d, 1, ARBITER_GONE_EOF);
    assert_string_equal(driver_echo(&d, 1), "");
    assert_string_equal(driver_disconnect(&d, 1, ARBITER_GONE_EOF), "");
    driver_connect(&d, 1);
    d.generation[1]--;
    assert_string_equal(driver_preinit(&d, 1, "C"), "");
    d.generation[1]++;
    assert_string_equal(driver_preinit(&d, 1, "C"), "1<PREINIT_REPLY");
    assert_int_equal(arbiter_client_count(d.arbiter), 1);
}
