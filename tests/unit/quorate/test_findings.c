/* SPDX-License-Identifier: BSD-3-Clause */
/* quorate: the exit status follows quorate(8); causes hide their effects; remedies fit the cause. */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "quorate/logic/findings.h"
#include "tests/unit/support/unit.h"

#define NOW 1800000000
#define DAY_S 86400

static struct facts facts;
static struct findings findings;

static void set(enum conf_key key, const char *value)
{
    snprintf(facts.core.running.value[key], FACTS_TEXT_SIZE, "%s", value);
    snprintf(facts.file.value[key], FACTS_TEXT_SIZE, "%s", value);
}

enum arbiter { NONE, TWO_NODE, VOTES, GONE };

/* This is n1, and the first `online` nodes are its members. One network, no encryption, no fencing. */
static void cluster(uint32_t nodes, uint32_t online, enum arbiter arbiter)
{
    struct core_facts *core = &facts.core;
    bool has_device = arbiter == VOTES || arbiter == GONE, yes = arbiter == VOTES;

    facts = (struct facts){
        .now = NOW, .today = "2027-01-15", .services.without_fencing = true, .file.known = true};
    *core = (struct core_facts){.state = SOURCE_ANSWERS,
                                .counts_votes = true,
                                .running.known = true,
                                .own_id = 1,
                                .node_count = nodes,
                                .two_node = arbiter == TWO_NODE,
                                .device_votes = has_device,
                                .own_expected_votes = nodes + has_device,
                                .expected_votes = nodes + has_device,
                                .total_votes = online + yes};
    core->quorum = core->two_node ? 1 : core->expected_votes / 2 + 1;
    core->quorate = core->total_votes >= core->quorum;
    for (uint32_t i = 0; i < nodes; i++) {
        core->nodes[i] = (struct node_facts){.id = i + 1,
                                             .votes = 1,
                                             .is_configured = true,
                                             .is_member = i < online,
                                             .has_device = i < online && has_device,
                                             .has_registered_device = i < online && has_device,
                                             .has_device_vote = i < online && yes,
                                             .links[0] = {.known = i > 0, .up = i < online}};
        snprintf(core->nodes[i].name, FACTS_TEXT_SIZE, "n%u", i + 1);
    }
    set(CONF_CLUSTER_NAME, "alpha");
    if (!has_device)
        return;
    set(CONF_DEVICE_MODEL, "net");
    facts.device = (struct device_facts){.state = SOURCE_ANSWERS,
                                         .connected = yes,
                                         .votes_yes = yes,
                                         .arbiter = "arbiter:5403",
                                         .algorithm = "Fifty-Fifty split",
                                         .tie_breaker = "Node with lowest node ID"};
    facts.certificate = (struct certificate_facts){true, NOW - DAY_S, NOW + 400 * DAY_S};
}

static int exit_status(void)
{
    findings_find(&facts, &findings);
    return findings_exit_status(&findings);
}

static const struct finding *found(const char *name)
{
    findings_find(&facts, &findings);
    for (unsigned i = 0; i < findings.count; i++) {
        if (strcmp(findings.list[i].name, name) == 0)
            return &findings.list[i];
    }
    return NULL;
}

static void assert_says(const char *text, const char *words, bool wanted)
{
    if ((strstr(text, words) != NULL) != wanted)
        fail_msg("\"%s\" is %s in: %s", words, wanted ? "missing" : "wrong", text);
}

static void silence(const char *name)
{
    snprintf(facts.silenced[facts.silenced_count++], FACTS_TEXT_SIZE, "%s", name);
}

/* /health is 503 exactly if the status is 2. */
static void the_exit_status_follows_the_manual(void **state)
{
    static const struct {
        uint32_t nodes, online;
        enum arbiter arbiter;
        uint32_t extended_s;
        int status;
    } rows[] = {
        {2, 2, VOTES, 0, 0},    {2, 1, VOTES, 0, 2},
        {2, 1, VOTES, 300, 2},  {2, 1, VOTES, WIRE_FOREVER_S, 1},
        {2, 2, GONE, 0, 2},     {2, 1, GONE, 0, 2},
        {4, 4, VOTES, 0, 0},    {4, 3, VOTES, 0, 1},
        {4, 2, VOTES, 0, 2},    {4, 4, GONE, 0, 1},
        {4, 3, GONE, 0, 2},     {1, 1, NONE, 0, 0},
        {2, 2, NONE, 0, 2},     {3, 3, NONE, 0, 0},
        {3, 2, NONE, 0, 2},     {3, 1, NONE, 0, 2},
        {4, 4, NONE, 0, 0},     {4, 3, NONE, 0, 2},
        {5, 4, NONE, 0, 1},     {5, 3, NONE, 0, 2},
        {2, 2, TWO_NODE, 0, 0}, {2, 1, TWO_NODE, 0, 1},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        cluster(rows[i].nodes, rows[i].online, rows[i].arbiter);
        facts.device.extended_left_s = rows[i].extended_s;
        if (exit_status() != rows[i].status)
            fail_msg("row %zu: status %d because of %s", i, exit_status(), findings.list[0].name);
    }
}

static void a_problem_is_never_silenced(void **state)
{
    (void)state;
    cluster(5, 4, NONE);
    silence("node_missing");
    assert_int_equal(exit_status(), 0);
    assert_true(found("node_missing")->silenced);
    cluster(5, 3, NONE);
    silence("node_missing");
    assert_int_equal(exit_status(), 2);
    cluster(3, 3, NONE);
    silence("no_quorum");
    assert_int_equal(exit_status(), 1);
    assert_says(found("silenced_unknown")->evidence, "one_link", true);
}

static void each_obstacle_has_its_remedy(void **state)
{
    static const struct {
        const char *why, *right, *wrong;
    } rows[] = {
        {"obstacle=network", "firewall", "quorate invite"},
        {"obstacle=no_certificate", "quorate invite alpha", "port"},
        {"obstacle=tls_off_here", "tls: on", "port"},
        {"obstacle=tls_off_there", "-s off", "port"},
        {"obstacle=expired_there", "clock", "quorate invite"},
        {"obstacle=expired_here", "clock", "quorate invite"},
        {"obstacle=settings", "same algorithm", "port"},
        {"", "quorate doctor", "port"},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        cluster(2, 2, GONE);
        snprintf(facts.device.cause, FIELDS_SIZE, "%s", rows[i].why);
        assert_says(found("arbiter")->remedy, rows[i].right, true);
        assert_says(found("arbiter")->remedy, rows[i].wrong, false);
    }
}

static void effects_are_left_out(void **state)
{
    (void)state;
    cluster(2, 2, GONE);
    facts.certificate.not_after = NOW - 1;
    assert_says(found("certificate_ended")->what, "0 days", false);
    assert_null(found("arbiter"));
    assert_int_equal(findings.problems, 1);

    cluster(2, 2, GONE);
    facts.core.state = facts.device.state = SOURCE_ABSENT;
    facts.core.counts_votes = false;
    assert_null(found("device"));

    /* The path to a node that is leaving cannot be measured. */
    cluster(3, 3, NONE);
    facts.core.interfaces[0] = (struct interface_facts){"eth0", 1500};
    facts.core.nodes[1].links[0].mtu = 522;
    assert_null(found("packet_size"));

    /* A node that was removed while it was off still has three nodes in its list. */
    cluster(3, 1, GONE);
    assert_null(found("odd_with_ffsplit"));
}

static void no_vote_is_promised(void **state)
{
    (void)state;
    cluster(2, 1, GONE);
    facts.device.connected = true;
    assert_says(found("no_quorum")->remedy, "gets the vote", false);
    snprintf(facts.device.cause, FIELDS_SIZE, "%s", "vote=refused rule=highest_id winners=2 losers=1");
    assert_says(found("no_quorum")->remedy, "went to n2", true);
}

static void no_count_is_zero(void **state)
{
    (void)state;
    for (uint32_t online = 2; online <= 3; online++) {
        cluster(3, online, NONE);
        facts.core.quorate = false; /* as with auto_tie_breaker, although there are enough votes */
        assert_says(found("no_quorum")->remedy, " 0 ", false);
        assert_says(found("no_quorum")->remedy, "missing nodes", online < 3);
    }
}

static void the_last_node_is_not_told_to_restart(void **state)
{
    (void)state;
    cluster(2, 1, VOTES);
    facts.corosync_started = NOW - 600;
    facts.core.nodes[1].links[0].down_count = 9;
    facts.without_locked_memory = facts.without_real_time = true;
    findings_find(&facts, &findings);
    for (unsigned i = 0; i < findings.count; i++) {
        assert_says(findings.list[i].remedy, "estart corosync", false);
        assert_says(findings.list[i].remedy, "estart the cluster", false);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_exit_status_follows_the_manual),
        cmocka_unit_test(a_problem_is_never_silenced),
        cmocka_unit_test(each_obstacle_has_its_remedy),
        cmocka_unit_test(effects_are_left_out),
        cmocka_unit_test(no_vote_is_promised),
        cmocka_unit_test(no_count_is_zero),
        cmocka_unit_test(the_last_node_is_not_told_to_restart),
    };

    cmocka_set_message_output(CM_OUTPUT_TAP);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
