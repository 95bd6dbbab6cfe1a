/* SPDX-License-Identifier: BSD-3-Clause */
/* Tests the corosync.conf editor that `quorate join`, `leave` and `set` use. */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/well_known.h"
#include "quorate/logic/setup/conf_edit.h"
#include "tests/unit/support/unit.h"

#define NODE "  node {\n    ring0_addr: n\n  }\n"
#define TWO_NODES "nodelist {\n" NODE NODE "}\n"
#define QUORUM(lines) "quorum {\n  provider: corosync_votequorum\n" lines "}\n"
#define DEVICE(first, address)                                                                               \
    "  device {\n" first "    model: net\n    votes: 1\n    net {\n" address                                 \
    "      tls: required\n      algorithm: ffsplit\n    }\n  }\n"
#define AT_ARB "      host: arb\n"

static const struct conf_request join = {CONF_JOIN, .host = "arb", .port = ARBITER_PORT_DEFAULT};
static const struct conf_request leave = {.action = CONF_LEAVE};

/* Applies `request` to `text`. Returns the edited text, or the reason why the edit was refused. */
static const char *edited(const char *text, const struct conf_request *request, enum q_err expected)
{
    static char result[4096];
    struct conf_edit edit;
    struct q_failure why;

    assert_int_equal(conf_edit(text, strlen(text), request, &edit, &why), expected);
    if (expected == Q_OK)
        snprintf(result, sizeof(result), "%.*s", (int)edit.text.size, (const char *)q_buf_bytes(&edit.text));
    else
        snprintf(result, sizeof(result), "%s", why.text);
    conf_edit_fini(&edit);
    return result;
}

static void expect_both_ways(const char *before, const char *after)
{
    assert_string_equal(edited(before, &join, Q_OK), after);
    assert_string_equal(edited(after, &join, Q_OK), after);
    assert_string_equal(edited(after, &leave, Q_OK), before);
}

TEST(join_replaces_two_node_and_expected_votes_with_a_device_section)
{
    assert_string_equal(
        edited("# two_node: 1\n" TWO_NODES QUORUM("  # why\n  expected_votes: 2\n  two_node: 1\n"), &join,
               Q_OK),
        "# two_node: 1\n" TWO_NODES QUORUM("  # why\n" DEVICE("", AT_ARB)));
}

TEST(leave_sets_two_node_only_on_request)
{
    const struct conf_request request = {CONF_LEAVE, .two_node = true};

    expect_both_ways(TWO_NODES QUORUM(""), TWO_NODES QUORUM(DEVICE("", AT_ARB)));
    assert_string_equal(edited(TWO_NODES QUORUM(DEVICE("", AT_ARB)), &request, Q_OK),
                        TWO_NODES QUORUM("  two_node: 1\n"));
    assert_string_equal(edited(TWO_NODES QUORUM("  two_node: 0\n" DEVICE("", AT_ARB)), &request, Q_OK),
                        TWO_NODES QUORUM("  two_node: 1\n"));
    edited("nodelist {\n" NODE NODE NODE "}\n" QUORUM(DEVICE("", AT_ARB)), &request, Q_ERR_NOT_FOUND);
}

TEST(join_completes_a_device_section_that_has_no_host)
{
    assert_string_equal(edited(TWO_NODES QUORUM("  device {\n    sync_timeout: 4000\n  }\n"), &join, Q_OK),
                        TWO_NODES QUORUM(DEVICE("    sync_timeout: 4000\n", AT_ARB)));
    assert_string_equal(
        edited(TWO_NODES QUORUM("  device {\n    net {\n      algorithm: lms\n    }\n  }\n"), &join, Q_OK),
        TWO_NODES QUORUM("  device {\n    net {\n      algorithm: lms\n" AT_ARB
                         "      tls: required\n    }\n    model: net\n  }\n"));
}

TEST(edits_preserve_tabs_crlf_and_a_missing_final_newline)
{
    expect_both_ways("nodelist {\n" NODE NODE NODE "}\nquorum {\r\n\tprovider: corosync_votequorum\r\n}",
                     "nodelist {\n" NODE NODE NODE "}\nquorum {\r\n\tprovider: corosync_votequorum\r\n"
                     "\tdevice {\r\n\t\tmodel: net\r\n\t\tnet {\r\n\t\t\thost: arb\r\n\t\t\ttls: required\r\n"
                     "\t\t\talgorithm: lms\r\n\t\t}\r\n\t}\r\n}");
}

TEST(config_version_is_raised_only_if_the_file_changes)
{
    static const char after[] = TWO_NODES QUORUM(DEVICE("", AT_ARB)) "totem {\n  config_version: 10\n}\n";
    const struct conf_request shared = {CONF_JOIN, .host = "arb", .port = ARBITER_PORT_DEFAULT,
                                        .raise_version = true};

    assert_string_equal(edited(TWO_NODES QUORUM("") "totem {\n  config_version: 9\n}\n", &shared, Q_OK),
                        after);
    assert_string_equal(edited(after, &shared, Q_OK), after);
    assert_non_null(strstr(edited(TWO_NODES QUORUM(""), &shared, Q_ERR_INVALID), "config_version"));
}

TEST(join_replaces_another_arbiter_only_on_request)
{
    static const char old[] = TWO_NODES QUORUM(DEVICE("", "      port: 99\n      host: old\n"));
    const struct conf_request replace = {CONF_JOIN, .host = "arb", .port = ARBITER_PORT_DEFAULT,
                                         .replace = true};

    assert_non_null(strstr(edited(old, &join, Q_ERR_BUSY), "old, port 99"));
    assert_string_equal(edited(old, &replace, Q_OK), TWO_NODES QUORUM(DEVICE("", AT_ARB)));
}

#define THREE_NODES "nodelist {\n" NODE NODE NODE "}\n"
#define SECTION(before, net, after)                                                                          \
    QUORUM("  device {\n    model: net\n" before "    net {\n" AT_ARB net "    }\n" after "  }\n")
#define USES(algorithm) "      algorithm: " algorithm "\n"

static const char *set(const char *text, const char *key, const char *value, enum q_err expected)
{
    return edited(text, &(struct conf_request){CONF_SET, .key = key, .value = value}, expected);
}

TEST(changing_the_algorithm_adjusts_the_device_votes)
{
    static const char lms[] = TWO_NODES SECTION("", USES("lms"), "");
    static const char ffsplit[] = TWO_NODES SECTION("", USES("ffsplit"), "    votes: 1\n");

    assert_string_equal(set(lms, "algorithm", "ffsplit", Q_OK), ffsplit);
    assert_string_equal(set(ffsplit, "algorithm", "lms", Q_OK), lms);
    assert_string_equal(set(lms, "tie_breaker", "2", Q_OK),
                        TWO_NODES SECTION("", USES("lms") "      tie_breaker: 2\n", ""));
    set(TWO_NODES QUORUM("  expected_votes: 3\n" DEVICE("", AT_ARB)), "algorithm", "lms", Q_ERR_INVALID);
    set(TWO_NODES QUORUM(""), "without_arbiter", "0", Q_ERR_NOT_FOUND);
}

TEST(revert_gets_a_higher_config_version_than_the_edit)
{
    const struct conf_request revert = {CONF_REVERT, .raise_version = true};

    assert_string_equal(edited(QUORUM("") "totem {\n  config_version: 9\n}\n", &revert, Q_OK),
                        QUORUM("") "totem {\n  config_version: 11\n}\n");
}

TEST(join_keeps_an_existing_algorithm_and_votes)
{
    static const char *const cases[] = {
        TWO_NODES SECTION("", USES("lms"), ""),
        THREE_NODES QUORUM(DEVICE("", AT_ARB)),
        TWO_NODES SECTION("", USES("2nodelms"), ""),
        "nodelist {\n" NODE
        "  node {\n    quorum_votes: 2\n  }\n}\n" SECTION("    votes: 2\n", USES("lms"), ""),
        THREE_NODES QUORUM("  expected_votes: 4\n" DEVICE("", AT_ARB)),
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++)
        assert_string_equal(edited(cases[i], &join, Q_OK), cases[i]);
}

TEST(ambiguous_or_malformed_config_is_not_edited)
{
    static const char *const cases[][2] = {
        {"", "provider"},
        {TWO_NODES QUORUM("") QUORUM(""), "Line 12 has a second \"quorum\""},
        {TWO_NODES QUORUM("  two_node: 1\n  two_node: 0\n"), "second \"two_node\""},
        {TWO_NODES QUORUM("") "quorum.two_node: 1\n", "dot"},
        {TWO_NODES QUORUM("") "quorum.device {\n}\n", "unknown"},
        {TWO_NODES QUORUM("  device { # later\n  }\n"), "Line 11 has an error"},
        {TWO_NODES QUORUM("  two_node: 1\n" DEVICE("", AT_ARB)), "both"},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++)
        assert_non_null(strstr(edited(cases[i][0], &join, Q_ERR_INVALID), cases[i][1]));
}

TEST(join_is_refused_if_the_config_is_incompatible_with_an_arbiter)
{
    static const char *const cases[][2] = {
        {QUORUM(""), "fewer than two"},
        {TWO_NODES QUORUM("  auto_tie_breaker: 1\n"), "auto_tie_breaker"},
        {TWO_NODES QUORUM("  last_man_standing: 1\n"), "last_man_standing"},
        {TWO_NODES QUORUM("  expected_votes: 3\n"), "expected_votes"},
        {"nodelist {\n" NODE "  node {\n    quorum_votes: 2\n  }\n}\n" QUORUM(""), "one vote"},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++)
        assert_non_null(strstr(edited(cases[i][0], &join, Q_ERR_NOT_FOUND), cases[i][1]));
}

TEST(host_name_that_could_inject_config_lines_is_rejected)
{
    assert_true(conf_edit_is_host("arb-1.example") && conf_edit_is_host("fe80::1%eth0"));
    assert_false(conf_edit_is_host("") || conf_edit_is_host("a\n}") || conf_edit_is_host("a {") ||
                 conf_edit_is_host("--yes"));
}
