/* SPDX-License-Identifier: BSD-3-Clause */
/* The pure parts of `quorate join` and `leave`: the editor of corosync.conf, and the order of steps. */
#include <stdio.h>
#include <string.h>

#include "quorate/logic/conf_edit.h"
#include "quorate/logic/rollout.h"
#include "tests/unit/support/unit.h"

#define NODE "  node {\n    ring0_addr: n\n  }\n"
#define TWO_NODES "nodelist {\n" NODE NODE "}\n"
#define QUORUM(lines) "quorum {\n  provider: corosync_votequorum\n" lines "}\n"
#define DEVICE(notes, address)                                                                               \
    "  device {\n" notes "    model: net\n    votes: 1\n    net {\n" address                                 \
    "      tls: required\n      algorithm: ffsplit\n    }\n  }\n"
#define AT_ARB "      host: arb\n"

static const struct conf_request join = {"arb", CONF_EDIT_PORT_DEFAULT, false, false};
static const struct conf_request leave = {0};

/* The new text, or the reason for a refusal. */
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

static void two_node_is_replaced_and_comes_back(void **state)
{
    (void)state;
    expect_both_ways(
        "# two_node: 1\n" TWO_NODES QUORUM("  # why\n  two_node: 1\n"),
        "# two_node: 1\n" TWO_NODES QUORUM("  # why\n" DEVICE("    # Replaces two_node: 1\n", AT_ARB)));
}

static void so_do_the_expected_votes_that_crmsh_writes(void **state)
{
    (void)state;
    expect_both_ways(QUORUM("  expected_votes: 2\n  two_node: 1\n") TWO_NODES,
                     QUORUM(DEVICE("    # Replaces two_node: 1\n    # Replaces expected_votes: 2\n", AT_ARB))
                         TWO_NODES);
}

static void leaving_does_not_introduce_two_node(void **state)
{
    (void)state;
    expect_both_ways(TWO_NODES QUORUM(""), TWO_NODES QUORUM(DEVICE("", AT_ARB)));
    assert_null(strstr(edited("nodelist {\n" NODE NODE NODE
                              "}\n" QUORUM(DEVICE("    # Replaces two_node: 1\n", AT_ARB)),
                              &leave, Q_OK),
                       "two_node"));
}

static void tabs_line_ends_and_an_open_last_line_are_kept(void **state)
{
    (void)state;
    expect_both_ways("nodelist {\n" NODE NODE NODE "}\nquorum {\r\n\tprovider: corosync_votequorum\r\n}",
                     "nodelist {\n" NODE NODE NODE "}\nquorum {\r\n\tprovider: corosync_votequorum\r\n"
                     "\tdevice {\r\n\t\tmodel: net\r\n\t\tnet {\r\n\t\t\thost: arb\r\n\t\t\ttls: required\r\n"
                     "\t\t\talgorithm: lms\r\n\t\t}\r\n\t}\r\n}");
}

static void the_version_is_raised_only_with_a_change(void **state)
{
    static const char after[] = TWO_NODES QUORUM(DEVICE("", AT_ARB)) "totem {\n  config_version: 10\n}\n";
    const struct conf_request shared = {.host = "arb", .port = CONF_EDIT_PORT_DEFAULT, .raise_version = true};

    (void)state;
    assert_string_equal(edited(TWO_NODES QUORUM("") "totem {\n  config_version: 9\n}\n", &shared, Q_OK),
                        after);
    assert_string_equal(edited(after, &shared, Q_OK), after);
    assert_non_null(strstr(edited(TWO_NODES QUORUM(""), &shared, Q_ERR_INVALID), "config_version"));
}

static void another_arbiter_is_replaced_only_on_request(void **state)
{
    static const char old[] = TWO_NODES QUORUM(DEVICE("", "      port: 99\n      host: old\n"));
    const struct conf_request replace = {.host = "arb", .port = CONF_EDIT_PORT_DEFAULT, .replace = true};

    (void)state;
    assert_non_null(strstr(edited(old, &join, Q_ERR_BUSY), "old, port 99"));
    assert_string_equal(edited(old, &replace, Q_OK), TWO_NODES QUORUM(DEVICE("", AT_ARB)));
}

#define THREE_NODES "nodelist {\n" NODE NODE NODE "}\n"
#define SECTION(before, net, after)                                                                          \
    QUORUM("  device {\n    model: net\n" before "    net {\n" AT_ARB net "    }\n" after "  }\n")
#define USES(algorithm) "      algorithm: " algorithm "\n"

static void the_algorithm_follows_the_number_of_nodes(void **state)
{
    static const char odd[] = THREE_NODES SECTION("", USES("lms"), "");
    static const char even[] = TWO_NODES SECTION("", USES("ffsplit"), "    votes: 1\n");
    static const char *const cases[][2] = {
        {THREE_NODES SECTION("    votes: 1\n", USES("ffsplit"), ""), odd},
        {THREE_NODES SECTION("", "", "    votes: 1\n"), odd},
        {THREE_NODES SECTION("", USES("2nodelms"), ""), odd},
        {TWO_NODES SECTION("", USES("lms"), ""), even},
        {TWO_NODES SECTION("", USES("lms"), "    votes: 2\n"), even},
    };
    const struct conf_request replace = {.host = "arb", .port = CONF_EDIT_PORT_DEFAULT, .replace = true};

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_string_equal(edited(cases[i][0], &join, Q_OK), cases[i][1]);
        assert_string_equal(edited(cases[i][0], &replace, Q_OK), cases[i][0]);
    }
}

static void a_special_algorithm_or_count_of_votes_is_kept(void **state)
{
    static const char *const cases[] = {
        TWO_NODES SECTION("", USES("2nodelms"), ""),
        "nodelist {\n" NODE
        "  node {\n    quorum_votes: 2\n  }\n}\n" SECTION("    votes: 2\n", USES("lms"), ""),
        THREE_NODES QUORUM("  expected_votes: 4\n" DEVICE("", AT_ARB)),
    };

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        assert_string_equal(edited(cases[i], &join, Q_OK), cases[i]);
}

static void a_text_that_is_in_doubt_is_refused(void **state)
{
    static const char *const cases[][2] = {
        {"", "provider"},
        {QUORUM(""), "fewer than two"},
        {TWO_NODES QUORUM("") QUORUM(""), "Line 12 has a second \"quorum\""},
        {TWO_NODES QUORUM("  two_node: 1\n  two_node: 0\n"), "second \"two_node\""},
        {TWO_NODES QUORUM("") "quorum.two_node: 1\n", "dot"},
        {TWO_NODES QUORUM("") "quorum.device {\n}\n", "unknown"},
        {TWO_NODES QUORUM("  device { # later\n  }\n"), "Line 11 has an error"},
        {TWO_NODES QUORUM("  auto_tie_breaker: 1\n"), "auto_tie_breaker"},
        {TWO_NODES QUORUM("  last_man_standing: 1\n"), "last_man_standing"},
        {TWO_NODES QUORUM("  expected_votes: 3\n"), "expected_votes"},
        {TWO_NODES QUORUM("  two_node: 1\n" DEVICE("", AT_ARB)), "both"},
        {"nodelist {\n" NODE "  node {\n    quorum_votes: 2\n  }\n}\n" QUORUM(""), "one vote"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        assert_non_null(strstr(edited(cases[i][0], &join, Q_ERR_INVALID), cases[i][1]));
}

static void a_host_cannot_smuggle_in_other_lines(void **state)
{
    (void)state;
    assert_true(conf_edit_is_host("arb-1.example") && conf_edit_is_host("fe80::1%eth0"));
    assert_false(conf_edit_is_host("") || conf_edit_is_host("a\n}") || conf_edit_is_host("a {") ||
                 conf_edit_is_host("--yes"));
}

static void nothing_changes_before_all_nodes_have_passed_the_barrier(void **state)
{
    (void)state;
    for (unsigned bits = 0; bits < 1 << 11; bits++) {
        const struct rollout_state s = {bits & 1,  bits & 2,   bits & 4,   bits & 8,   bits & 16,  bits & 32,
                                        bits & 64, bits & 128, bits & 256, bits & 512, bits & 1024};
        enum rollout_step step = rollout_next(&s);
        bool is_applied = s.is_edited && s.is_running;

        if (step == ROLLOUT_PREPARE)
            assert_true(is_applied || s.all_ready || s.all_prepared);
        if (step == ROLLOUT_RELOAD)
            assert_true(s.all_prepared && s.is_edited);
        if (step == ROLLOUT_EDIT_SHARED)
            assert_true(s.all_prepared && s.is_shared && s.is_lowest);
        if (step == ROLLOUT_FINISH || step == ROLLOUT_DONE)
            assert_true(is_applied && s.is_prepared && s.has_confirmed && s.all_confirmed);
        if (step == ROLLOUT_CONFIRM)
            assert_true(is_applied);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(two_node_is_replaced_and_comes_back),
        cmocka_unit_test(so_do_the_expected_votes_that_crmsh_writes),
        cmocka_unit_test(leaving_does_not_introduce_two_node),
        cmocka_unit_test(tabs_line_ends_and_an_open_last_line_are_kept),
        cmocka_unit_test(the_version_is_raised_only_with_a_change),
        cmocka_unit_test(another_arbiter_is_replaced_only_on_request),
        cmocka_unit_test(the_algorithm_follows_the_number_of_nodes),
        cmocka_unit_test(a_special_algorithm_or_count_of_votes_is_kept),
        cmocka_unit_test(a_text_that_is_in_doubt_is_refused),
        cmocka_unit_test(a_host_cannot_smuggle_in_other_lines),
        cmocka_unit_test(nothing_changes_before_all_nodes_have_passed_the_barrier),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
