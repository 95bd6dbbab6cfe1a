/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the certificate logic that does not need OpenSSL: names, serial numbers and validity. */
#include <string.h>

#include "certs/logic/conf_value.h"
#include "certs/logic/name.h"
#include "certs/logic/profile.h"
#include "certs/logic/serial.h"
#include "common/base/array.h"
#include "tests/unit/support/unit.h"

TEST(ordinary_cluster_names_are_accepted)
{
    static const char *const good[] = {"alpha", "My Cluster", "a,b", "x=\"y\"+z", "Universit\xc3\xa4t",
                                       "..",    "a.b-c_d",    "1"};
    char longest[CERTS_CLUSTER_NAME_LENGTH_MAX + 1];

    for (size_t i = 0; i < ARRAY_COUNT(good); i++)
        assert_null(certs_name_problem(good[i]));
    memset(longest, 'x', sizeof(longest) - 1);
    longest[sizeof(longest) - 1] = '\0';
    assert_null(certs_name_problem(longest));
}

TEST(reserved_or_unsafe_cluster_names_are_rejected)
{
    static const char *const bad[] = {
        "",      "a/b",           "../x", " a",           "a ",           "a\nb",
        "a\x7f", "\xc3\x28",      "\xff", "Qnetd Server", "QNETD SERVER", "qnet ca",
        "*",     "*.example.org", "x*",   "\x1b[2J",      "\xc2\x85"};
    char too_long[CERTS_CLUSTER_NAME_LENGTH_MAX + 2];

    for (size_t i = 0; i < ARRAY_COUNT(bad); i++) {
        if (certs_name_problem(bad[i]) == NULL)
            fail_msg("accepted: %s", bad[i]);
    }
    memset(too_long, 'x', sizeof(too_long) - 1);
    too_long[sizeof(too_long) - 1] = '\0';
    assert_non_null(certs_name_problem(too_long));
    assert_non_null(certs_node_name_problem("a/b"));
    assert_null(certs_node_name_problem("node-1.example.org"));
}

TEST(name_comparison_ignores_ascii_case)
{
    assert_true(certs_name_same("Alpha", "aLPHA"));
    assert_false(certs_name_same("alpha", "alpha "));
    assert_false(certs_name_same("\xc3\xa4", "\xc3\x84"));
    assert_false(certs_name_same("", "a"));
}

/* A revocation covers all certificates issued before some time, so a renewal must not escape it. */
TEST(renewed_serial_number_keeps_the_original_issue_time)
{
    const int64_t now_ms = 1800000000000;
    const uint64_t of_upstream = certs_serial_renewed(101, now_ms, 0);

    assert_int_equal(certs_serial_renewed(certs_serial_new(now_ms - 9, 1), now_ms, 2),
                     certs_serial_new(now_ms - 9, 2));
    assert_int_equal(certs_serial_renewed(UINT64_MAX, now_ms, 2), certs_serial_new(now_ms, 2));
    assert_true(of_upstream > UINT32_MAX);
    assert_in_range(certs_serial_made_ms(certs_serial_renewed(101, now_ms, UINT64_MAX)), 1, 86400000);
    assert_int_not_equal(certs_serial_renewed(101, now_ms, 1 << 20), of_upstream);
    assert_int_equal(certs_serial_renewed(of_upstream, now_ms, 1 << 20), of_upstream);
}

TEST(serial_number_encodes_the_issue_time)
{
    static const int64_t times_ms[] = {1, 1800000000000, ((int64_t)1 << 43) - 1};
    static const uint64_t randoms[] = {0, 1, UINT64_MAX};

    for (size_t i = 0; i < 3; i++) {
        for (size_t k = 0; k < 3; k++) {
            uint64_t serial = certs_serial_new(times_ms[i], randoms[k]);

            assert_true(serial > 0 && serial <= CERTS_SERIAL_MAX);
            assert_int_equal(certs_serial_made_ms(serial), times_ms[i]);
        }
    }
    assert_int_not_equal(certs_serial_new(1, 1), certs_serial_new(1, 2));
    /* The small serial numbers of upstream's script and of NSS count as issued long ago. */
    assert_int_equal(certs_serial_made_ms(103), 0);
    assert_in_range(certs_serial_made_ms(UINT32_MAX), 0, 5000);
}

TEST(validity_is_backdated_and_capped_at_the_expiry_of_the_issuer)
{
    const int64_t now = 1800000000;
    struct certs_validity v;

    assert_true(certs_validity(now, 86400, INT64_MAX, &v));
    assert_int_equal(v.not_before, now - CERTS_CLOCK_TOLERANCE_S);
    assert_int_equal(v.not_after, now + 86400);
    assert_true(certs_validity(now, 0, INT64_MAX, &v));
    assert_int_equal(v.not_after, now + CERTS_LIFETIME_DEFAULT_S);
    assert_true(certs_validity(now, 86400, now + 10, &v));
    assert_int_equal(v.not_after, now + 10);
    assert_false(certs_validity(now, 86400, now, &v));
}

/* --- corosync.conf ------------------------------------------------------------------------------------ */

static const char conf[] =
    "# quorum.device.net.host: no\n"
    "totem {\n  version: 2\n  cluster_name:  My Cluster \r\n  interface {\n    cluster_name: inner\n  }\n}\n"
    "quorum {\n provider: corosync_votequorum\n device {\n  model: net\n  net {\n   host: first\n"
    "   tls: on\n   host : arbiter.example\n  }\n }\n}\n"
    "device {\n net {\n  host: elsewhere\n }\n}\n";

TEST(config_value_is_found_by_its_dotted_path)
{
    char value[CONF_VALUE_SIZE] = "";

    assert_true(conf_value(conf, sizeof(conf) - 1, "totem.cluster_name", value));
    assert_string_equal(value, "My Cluster");
    assert_true(conf_value(conf, sizeof(conf) - 1, "quorum.device.net.host", value));
    assert_string_equal(value, "arbiter.example");
    assert_true(conf_value(conf, sizeof(conf) - 1, "device.net.host", value));
    assert_string_equal(value, "elsewhere");
    assert_false(conf_value(conf, sizeof(conf) - 1, "quorum.device.net.port", value));
    assert_false(conf_value(conf, sizeof(conf) - 1, "quorum.device", value));
    assert_false(conf_value(conf, sizeof(conf) - 1, "host", value));
    assert_false(conf_value("", 0, "a", value));
}

TEST(lookup_in_a_malformed_config_does_not_crash)
{
    static const char *const texts[] = {
        "}}}}\na: b", "a {\na {\na {\na {\na {\na {\na {\na {\na {\na {\nb: c", "{\n{\n", ":\n::\n", "a:",
        "{"};
    char value[CONF_VALUE_SIZE], line[CONF_VALUE_SIZE + 8];

    for (size_t i = 0; i < ARRAY_COUNT(texts); i++)
        (void)conf_value(texts[i], strlen(texts[i]), "a.a.a.a.a.a.a.a.a.a.b", value);
    memset(line, 'x', sizeof(line));
    memcpy(line, "a: ", 3);
    assert_false(conf_value(line, sizeof(line), "a", value));
    assert_true(conf_value(line, 500, "a", value));
}
