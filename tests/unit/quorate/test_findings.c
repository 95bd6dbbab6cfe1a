/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests that quorate's exit status follows quorate(8), and that a finding hides the findings that it causes.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "quorate/logic/doctor/findings.h"
#include "quorate/logic/facts/settings.h"
#include "tests/unit/support/unit.h"

#define NOW 1800000000

static struct facts facts;
static struct findings findings;

static void set(enum conf_key key, const char *value)
{
    snprintf(facts.core.running.value[key], FACTS_TEXT_SIZE, "%s", value);
    snprintf(facts.file.value[key], FACTS_TEXT_SIZE, "%s", value);
}

enum arbiter { NONE, TWO_NODE, VOTES, GONE };

/*
 * Sets up the facts as n1 sees them, with the first `online` nodes as members. The cluster has one network,
 * no encryption and no fencing.
 */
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
    facts.device = (struct device_facts){
        .state = SOURCE_ANSWERS, .connected = yes, .votes_yes = yes, .arbiter = "arbiter:5403"};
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

/* The exit status also determines /health, which answers 503 if and only if the status is 2. */
TEST(exit_status_for_each_cluster_state_matches_the_manual)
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
        {4, 3, GONE, 0, 2},     {1, 1, NONE, 0, 1},
        {2, 2, NONE, 0, 2},     {3, 3, NONE, 0, 0},
        {3, 2, NONE, 0, 2},     {3, 1, NONE, 0, 2},
        {4, 4, NONE, 0, 1},     {4, 3, NONE, 0, 2},
        {5, 4, NONE, 0, 1},     {5, 3, NONE, 0, 2},
        {2, 2, TWO_NODE, 0, 1}, {2, 1, TWO_NODE, 0, 1},
    };

    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        cluster(rows[i].nodes, rows[i].online, rows[i].arbiter);
        facts.device.extended_left_s = rows[i].extended_s;
        if (exit_status() != rows[i].status)
            fail_msg("row %zu: status %d because of %s", i, exit_status(), findings.list[0].name);
    }
}

TEST(findings_caused_by_another_finding_are_suppressed)
{
    cluster(2, 2, GONE);
    facts.certificate.not_after = NOW - 1;
    assert_says(found("certificate_expired")->what, "0 days", false);
    assert_null(found("arbiter"));
    assert_int_equal(findings.problems, 1);

    cluster(2, 2, GONE);
    facts.core.state = facts.device.state = SOURCE_ABSENT;
    facts.core.counts_votes = false;
    assert_null(found("device"));

    /* The MTU of the path to a node that is leaving cannot be measured, so a tiny value is not reported. */
    cluster(3, 3, NONE);
    facts.core.interfaces[0] = (struct interface_facts){"eth0", 1500};
    facts.core.nodes[1].links[0].mtu = 522;
    assert_null(found("packet_size"));

    /* A node that was removed while it was off still has three nodes in its list. */
    cluster(3, 1, GONE);
    assert_null(found("odd_with_ffsplit"));
}

TEST(node_problems_seen_by_the_arbiter_become_findings)
{
    static const struct {
        const char *presence;
        int for_s, status;
        const char *finding;
    } rows[] = {
        {"absent=2", 60, 2, "different_arbiters"},
        {"absent=2", 3, 1, "neighbour_absent"},
        {"leased=2 absent=2", 60, 1, "neighbour_absent"},
        {"local=2", 0, 2, "arbiter_on_node"},
        {"local=1", 0, 1, "arbiter_on_node"},
        {"local=1,2", 0, 0, NULL},
        {"long_token=2", 0, 1, "unequal_tokens"},
        {"node_lists=differ connected=1,2", 0, 1, "node_lists_differ"},
        {"read_only=2", 0, 1, "neighbour_disk"},
    };

    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        cluster(2, 2, VOTES);
        strcpy(facts.device.presence, rows[i].presence);
        facts.device.presence_since = NOW - rows[i].for_s;
        facts.device.lease_ms = 5500;
        assert_int_equal(exit_status(), rows[i].status);
        if (rows[i].finding != NULL)
            assert_string_equal(findings.list[0].name, rows[i].finding);
    }
}

TEST(difference_between_file_and_running_config_is_reported)
{
    static const char text[] = "totem {\ntoken: 1\ntoken: 03000\ninterface {\nttl: 2\nlinknumber: 1\n}\n}\n"
                               "nodelist {\nnode {\n}\nnode {\nname: b\n}\n}\nlogging {\ndebug: on\n}\n";
    static const char *const rows[][3] = {
        {"nodelist.local_node_pos", "0", NULL},
        {"nodelist.node.1.name", "c", "is b in the file, and c in corosync"},
        {"totem.interface.1.ttl", "1", "is 2 in the file"},
        {"quorum.device.timeout", "5", "is not set in the file"},
        {"quorum.device.heuristics.exec_a", "secret", "exec_a differs."},
    };

    for (size_t i = 0; i < ARRAY_COUNT(rows); i++) {
        cluster(2, 2, VOTES);
        settings_read_file(text, strlen(text), &facts.file_settings);
        facts.core.settings.is_complete = true;
        settings_add(&facts.core.settings, "totem.token", "3000");
        settings_add(&facts.core.settings, "totem.interface.1.ttl", "2");
        settings_add(&facts.core.settings, "nodelist.node.1.name", "b");
        settings_add(&facts.core.settings, rows[i][0], rows[i][1]);
        assert_int_equal(exit_status(), rows[i][2] != NULL);
        if (rows[i][2] != NULL)
            assert_says(found("file_not_read")->evidence, rows[i][2], true);
    }
}

TEST(remedies_never_advise_restarting_the_last_running_node)
{
    cluster(2, 1, VOTES);
    facts.corosync_started = NOW - 600;
    facts.core.nodes[1].links[0].down_count = 9;
    facts.without_locked_memory = facts.without_real_time = true;
    findings_find(&facts, &findings);
    for (unsigned i = 0; i < findings.count; i++) {
        assert_says(findings.list[i].remedy.text, "estart corosync", false);
        assert_says(findings.list[i].remedy.text, "estart the cluster", false);
    }
}
