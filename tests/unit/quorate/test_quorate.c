/* SPDX-License-Identifier: BSD-3-Clause */
/* quorate: a healthy cluster has no finding; each fault is named first, with its remedy; sentences
 * match the votes. */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "quorate/logic/doctor/findings.h"
#include "quorate/logic/facts/settings.h"
#include "quorate/logic/facts/words.h"
#include "quorate/logic/status/screen.h"
#include "tests/unit/support/unit.h"

#define NOW 1800000000
#define DAY_S 86400

static struct facts facts;

static void set(enum conf_key key, const char *value)
{
    snprintf(facts.core.running.value[key], FACTS_TEXT_SIZE, "%s", value);
    snprintf(facts.file.value[key], FACTS_TEXT_SIZE, "%s", value);
}

/* Counts votes as votequorum does, for member nodes with `yes` from the device. */
static void count_votes(bool yes)
{
    struct core_facts *core = &facts.core;

    core->total_votes = 0;
    core->expected_votes = core->device_votes;
    for (uint32_t i = 0; i < core->node_count; i++) {
        core->expected_votes += core->nodes[i].votes;
        core->nodes[i].has_device_vote = yes && core->nodes[i].is_member;
        core->total_votes += core->nodes[i].is_member ? core->nodes[i].votes : 0;
    }
    core->total_votes += yes ? core->device_votes : 0;
    core->quorum = core->two_node ? 1 : core->expected_votes / 2 + 1;
    core->quorate = core->total_votes >= core->quorum;
    facts.device.votes_yes = yes;
}

/* `nodes` nodes with two links each; with a device, if an algorithm is given. This is node 1. */
static void healthy(uint32_t nodes, const char *algorithm)
{
    memset(&facts, 0, sizeof(facts));
    facts.now = NOW;
    facts.timeout_ms = 2000;
    facts.core.state = SOURCE_ANSWERS;
    facts.core.counts_votes = facts.core.running.known = facts.file.known = true;
    facts.core.own_id = 1;
    facts.core.node_count = nodes;
    for (uint32_t i = 0; i < nodes; i++) {
        struct node_facts *node = &facts.core.nodes[i];

        *node = (struct node_facts){.id = i + 1,
                                    .votes = 1,
                                    .is_configured = true,
                                    .is_member = true,
                                    .has_device = algorithm != NULL,
                                    .has_registered_device = algorithm != NULL};
        snprintf(node->name, sizeof(node->name), "n%u", i + 1);
        for (int link = 0; link < 2 && i > 0; link++)
            node->links[link] =
                (struct link_facts){.known = true, .up = true, .latency_us = 300, .address = "10.0.0.9"};
    }
    set(CONF_CLUSTER_NAME, "alpha");
    set(CONF_CIPHER, "aes256");
    set(CONF_HASH, "sha256");
    if (algorithm != NULL) {
        bool lms = strcmp(algorithm, "lms") == 0;

        set(CONF_DEVICE_MODEL, "net");
        set(CONF_DEVICE_HOST, "arbiter");
        set(CONF_DEVICE_ALGORITHM, algorithm);
        facts.core.device_votes = lms ? nodes - 1 : 1;
        facts.device =
            (struct device_facts){.state = SOURCE_ANSWERS, .connected = true, .arbiter = "arbiter:5403"};
        facts.certificate = (struct certificate_facts){true, NOW - DAY_S, NOW + 400 * DAY_S};
        facts.device_unit.known = facts.device_unit.starts_at_boot = true;
    }
    count_votes(algorithm != NULL);
}

/* ---- findings ---- */

static void a_healthy_cluster_has_none(void **state)
{
    static const struct {
        uint32_t nodes;
        const char *algorithm;
    } clusters[] = {{2, "ffsplit"}, {4, "ffsplit"}, {3, "lms"}, {2, "lms"}, {3, NULL}, {5, NULL}};
    struct findings findings;

    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(clusters); i++) {
        healthy(clusters[i].nodes, clusters[i].algorithm);
        set(CONF_TWO_NODE, "0");
        findings_find(&facts, &findings);
        if (findings.count > 0)
            fail_msg("%u nodes: %s: %s", clusters[i].nodes, findings.list[0].name, findings.list[0].what);
        assert_int_equal(findings_worst(&findings), SEVERITY_GOOD);
    }
}

static void lose(uint32_t id, bool device_yes)
{
    facts.core.nodes[id - 1].is_member = facts.core.nodes[id - 1].has_device = false;
    count_votes(device_yes);
}

static void alone(void)
{
    lose(2, false);
    facts.device.connected = false;
}

static void alone_and_refused(void)
{
    lose(2, false);
}

static void three_without_two(void)
{
    healthy(3, NULL);
    lose(2, false);
    lose(3, false);
}

static void five_without_four(void)
{
    healthy(5, NULL);
    for (uint32_t id = 2; id <= 5; id++)
        lose(id, false);
}

static void one_lost(void)
{
    lose(2, true);
}

static void waits_for_all(void)
{
    facts.core.quorate = false;
    facts.core.waits_for_all = true;
}

static void waits_for_all_and_refused(void)
{
    waits_for_all();
    facts.device.votes_yes = false;
}

static void removed_nodes_count(void)
{
    healthy(2, NULL);
    facts.core.expected_votes = 5;
    facts.core.quorum = 3;
    facts.core.quorate = false;
}

static void two_node_in_file(void)
{
    snprintf(facts.file.value[CONF_TWO_NODE], FACTS_TEXT_SIZE, "1");
    facts.core.state = SOURCE_ABSENT;
    facts.core.running.known = false;
}

static void device_on_neighbour_only(void)
{
    facts.core.two_node = true;
    set(CONF_DEVICE_MODEL, "");
    facts.device = (struct device_facts){.state = SOURCE_ABSENT};
}

static void core_absent(void)
{
    facts.core.state = SOURCE_ABSENT;
}

static void core_silent(void)
{
    facts.core.state = SOURCE_SILENT;
}

static void core_denied(void)
{
    facts.core.state = SOURCE_DENIED;
}

static void device_absent(void)
{
    facts.device = (struct device_facts){.state = SOURCE_ABSENT};
    facts.device_unit.starts_at_boot = false;
    count_votes(false);
}

static void device_silent(void)
{
    count_votes(false);
    facts.device = (struct device_facts){.state = SOURCE_SILENT};
    facts.core.nodes[0].has_device_vote = false;
}

static void device_silent_while_its_vote_counts(void)
{
    device_silent();
    facts.core.nodes[0].has_device_vote = true;
}

static void device_not_at_boot(void)
{
    facts.device_unit.starts_at_boot = false;
}

static void arbiter_unreachable(void)
{
    facts.device.connected = false;
    count_votes(false);
}

static void arbiter_refuses(void)
{
    arbiter_unreachable();
    facts.connect_test.obstacle = OBSTACLE_REFUSED;
}

static void device_says_refused(void)
{
    arbiter_unreachable();
    snprintf(facts.device.cause, FIELDS_SIZE, "vote=denied obstacle=refused");
}

static void certificate_ended(void)
{
    arbiter_unreachable();
    facts.certificate.not_after = NOW - 3 * DAY_S;
}

static void certificate_ends(void)
{
    facts.certificate.not_after = NOW + 9 * DAY_S;
}

static void arbiter_not_at_boot(void)
{
    facts.arbiter.state = SOURCE_ANSWERS;
    facts.arbiter.unit.known = true;
}

static void arbiter_without_user(void)
{
    facts.arbiter.lacks_user = true;
}

static void ca_expires(void)
{
    facts.store.contents.ca_not_after = NOW + 9 * DAY_S;
}

static void arbiter_certificate_expired(void)
{
    facts.arbiter.store.contents.not_after = NOW - 1;
}

static void tls_is_off(void)
{
    strcpy(facts.file.value[CONF_DEVICE_TLS], "off");
    facts.core.running = facts.file;
}

static void neighbour_without_device(void)
{
    facts.core.nodes[1].has_device = false;
}

static void link_down(void)
{
    facts.core.nodes[1].links[1].up = false;
}

static void link_left_out(void)
{
    facts.core.nodes[1].links[0].known = false;
}

static void one_link(void)
{
    facts.core.nodes[1].links[1] = (struct link_facts){.known = false};
}

static void two_without_device(void)
{
    healthy(2, NULL);
}

static void two_node_without_device(void)
{
    healthy(2, NULL);
    facts.core.two_node = true;
    count_votes(false);
}

static void odd_with_ffsplit(void)
{
    healthy(3, "ffsplit");
}

static void unequal_votes(void)
{
    facts.core.running.value[CONF_DEVICE_ALGORITHM][0] = '\0'; /* ffsplit by default */
    facts.file = facts.core.running;
    facts.core.nodes[1].votes = 2;
}

static void loopback(void)
{
    alone();
    snprintf(facts.core.loopback_name, FACTS_TEXT_SIZE, "n1");
    snprintf(facts.core.loopback_address, FACTS_TEXT_SIZE, "127.0.1.1");
}

static void file_not_read(void)
{
    facts.file_settings.is_complete = facts.core.settings.is_complete = true;
    settings_add(&facts.file_settings, "totem.config_version", "8");
}

static void not_encrypted(void)
{
    set(CONF_CIPHER, "none");
    set(CONF_HASH, "");
}

static void public_key_file(void)
{
    facts.key_is_public = true;
}

static void ordinary_priority(void)
{
    facts.without_real_time = true;
}

/* ---- networks and machines ---- */

static void half_deaf(void)
{
    facts.core.nodes[1].links[0].up = false;
    facts.core.nodes[1].links[0].is_half_deaf = true;
}

static void link_unstable(void)
{
    facts.corosync_started = NOW - 2 * DAY_S;
    facts.core.nodes[1].links[0].down_count = 4;
}

static void packets_lost(void)
{
    facts.core.ring = (struct ring_facts){.messages = 5000, .sent_again = 100};
}

static void slow_network(void)
{
    facts.core.ring.token_ms = 1000;
    facts.core.nodes[1].links[0].latency_us = facts.core.nodes[1].links[1].latency_us = 210000;
}

static void large_packets_lost(void)
{
    facts.core.interfaces[1] = (struct interface_facts){"eth1", 9000};
    facts.core.nodes[1].links[1].mtu = 1397;
}

static void one_interface(void)
{
    facts.core.interfaces[0] = facts.core.interfaces[1] = (struct interface_facts){"eth0", 1500};
}

static void arbiter_on_the_same_network(void)
{
    facts.core.interfaces[0] = (struct interface_facts){"eth0", 1500};
    snprintf(facts.arbiter_interface, sizeof(facts.arbiter_interface), "eth0");
}

static void other_file_on_neighbour(void)
{
    facts.core.nodes[0].config_version = 4;
    facts.core.nodes[1].config_version = 3;
}

static void swappable(void)
{
    facts.without_locked_memory = true;
}

static void machine_pauses(void)
{
    facts.core.ring = (struct ring_facts){.token_ms = 1000, .pause_ms = 1400};
}

static void no_fencing(void)
{
    facts.services.without_fencing = true;
}

static void watchdog_too_short(void)
{
    facts.services.watchdog = WATCHDOG_SBD;
    facts.services.watchdog_s = 5;
}

static void clock_behind(void)
{
    facts.certificate.not_before = facts.now + 1;
}

static void clock_free(void)
{
    facts.clock_is_free = true;
}

/* On two nodes with ffsplit, unless the function makes another cluster. The first finding, its severity, and
 * words of its text. */
static const struct problem {
    void (*cause)(void);
    const char *name;
    enum severity severity;
    const char *words;
} problems[] = {
    {alone, "no_quorum", SEVERITY_PROBLEM, "switch n2 on, or get the arbiter's vote back"},
    {alone_and_refused, "no_quorum", SEVERITY_PROBLEM, "Do not force quorum on this node"},
    {three_without_two, "no_quorum", SEVERITY_PROBLEM, "switch n2 or n3 on."},
    {five_without_four, "no_quorum", SEVERITY_PROBLEM, "until 2 more votes are here"},
    {waits_for_all, "no_quorum", SEVERITY_PROBLEM,
     "Only if you have seen for yourself that they are switched off"},
    {waits_for_all_and_refused, "no_quorum", SEVERITY_PROBLEM, "Do not force quorum on this node"},
    {removed_nodes_count, "no_quorum", SEVERITY_PROBLEM, "corosync-quorumtool -e 2."},
    {one_lost, "node_missing", SEVERITY_PROBLEM, "n2 is missing"},
    {two_node_in_file, "two_node_with_device", SEVERITY_PROBLEM, "systemctl start corosync"},
    {device_on_neighbour_only, "two_node_with_device", SEVERITY_PROBLEM, "This node runs with two_node"},
    {core_absent, "corosync", SEVERITY_PROBLEM, "systemctl start corosync"},
    {core_silent, "corosync", SEVERITY_PROBLEM, "systemctl restart corosync"},
    {core_denied, "corosync", SEVERITY_PROBLEM, "sudo"},
    {device_absent, "device", SEVERITY_PROBLEM, "systemctl enable --now corosync-qdevice"},
    {device_silent, "device", SEVERITY_PROBLEM, "systemctl restart corosync-qdevice"},
    {device_silent_while_its_vote_counts, "device", SEVERITY_WARNING, "while all nodes are online"},
    {device_not_at_boot, "device_boot", SEVERITY_WARNING, "systemctl enable corosync-qdevice"},
    {arbiter_unreachable, "arbiter", SEVERITY_PROBLEM, "arbiter:5403"},
    {arbiter_refuses, "arbiter", SEVERITY_PROBLEM, "quorate invite alpha"},
    {device_says_refused, "arbiter", SEVERITY_PROBLEM, "quorate invite alpha"},
    {certificate_ended, "certificate_ended", SEVERITY_PROBLEM, "3 days ago"},
    {certificate_ends, "certificate_ends", SEVERITY_WARNING, "in 9 days"},
    {arbiter_not_at_boot, "arbiter_boot", SEVERITY_WARNING, "systemctl enable corosync-qnetd"},
    {arbiter_without_user, "arbiter_access", SEVERITY_WARNING, "systemd-sysusers"},
    {ca_expires, "arbiter_expiry", SEVERITY_WARNING, "--roll-over begin"},
    {arbiter_certificate_expired, "arbiter_expiry", SEVERITY_WARNING, "has expired"},
    {tls_is_off, "tls_off", SEVERITY_ADVICE, "tls: on"},
    {neighbour_without_device, "neighbour_device", SEVERITY_WARNING, "casts no vote on n2"},
    {link_left_out, "link_down", SEVERITY_WARNING, "Link 0 to n2 (10.0.0.9) could not be set up"},
    {link_down, "link_down", SEVERITY_WARNING, "Link 1 to n2 (10.0.0.9) is down"},
    {one_link, "one_link", SEVERITY_ADVICE, "ring1_addr"},
    {two_without_device, "no_reserve", SEVERITY_PROBLEM, "Add a node, or an arbiter"},
    {two_node_without_device, "even_without_device", SEVERITY_WARNING, "Only fencing"},
    {odd_with_ffsplit, "odd_with_ffsplit", SEVERITY_ADVICE, "quorate leave"},
    {unequal_votes, "unequal_votes", SEVERITY_PROBLEM, "n2 has 2 votes"},
    {loopback, "loopback_address", SEVERITY_PROBLEM, "/etc/hosts"},
    {file_not_read, "file_not_read", SEVERITY_WARNING,
     "totem.config_version is 8 in the file, and not set in corosync"},
    {not_encrypted, "not_encrypted", SEVERITY_ADVICE, "corosync-keygen"},
    {public_key_file, "key_file", SEVERITY_WARNING, "chmod 400 /etc/corosync/authkey"},
    {ordinary_priority, "priority", SEVERITY_ADVICE, "sched_rr"},
    {half_deaf, "half_deaf", SEVERITY_WARNING, "(10.0.0.9) n2 is heard here, but does not hear this node"},
    {link_unstable, "link_unstable", SEVERITY_WARNING, "Link 0 to n2 (10.0.0.9) went down 4 times."},
    {packets_lost, "packets_lost", SEVERITY_WARNING, "100 retransmissions"},
    {slow_network, "latency", SEVERITY_WARNING, "set token: 3000"},
    {large_packets_lost, "packet_size", SEVERITY_WARNING,
     "eth1 is set up for packets of 9000 bytes; those with more than 1397 bytes of data do not reach n2"},
    {one_interface, "shared_interface", SEVERITY_ADVICE, "the same interface, eth0"},
    {arbiter_on_the_same_network, "arbiter_network", SEVERITY_ADVICE, "only network, eth0"},
    {other_file_on_neighbour, "files_differ", SEVERITY_WARNING, "n2 runs with config_version 3"},
    {swappable, "memory_not_locked", SEVERITY_ADVICE, "LimitMEMLOCK=infinity"},
    {machine_pauses, "pauses", SEVERITY_WARNING, "set token: 3000"},
    {no_fencing, "no_fencing", SEVERITY_ADVICE, "stonith-enabled=true"},
    {watchdog_too_short, "sbd_watchdog", SEVERITY_WARNING, "SBD_WATCHDOG_TIMEOUT=31"},
    {clock_behind, "clock_behind", SEVERITY_WARNING, "clock is behind"},
    {clock_free, "clock", SEVERITY_ADVICE, "chrony"},
};

static void each_problem_is_named_first(void **state)
{
    struct findings findings;

    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(problems); i++) {
        const struct problem *problem = &problems[i];
        const struct finding *first = &findings.list[0];

        healthy(2, "ffsplit");
        problem->cause();
        findings_find(&facts, &findings);
        assert_true(findings.count > 0);
        assert_string_equal(first->name, problem->name);
        if (first->severity != problem->severity)
            fail_msg("%s (%s): severity %d", problem->name, problem->words, first->severity);
        assert_true(first->what[0] != '\0' && first->remedy[0] != '\0');
        if (strstr(first->what, problem->words) == NULL && strstr(first->evidence, problem->words) == NULL &&
            strstr(first->remedy, problem->words) == NULL)
            fail_msg("%s: no \"%s\" in: %s %s %s", problem->name, problem->words, first->what,
                     first->evidence, first->remedy);
    }
}

/* Only a node that knows why it has no arbiter is told that its own network is at fault. */
static void who_reaches_nobody(void **state)
{
    static const struct {
        const char *why;
        bool reaches_nobody;
    } samples[] = {
        {"obstacle=network", true}, {"obstacle=port", false}, {"obstacle=refused", false}, {"", false}};
    struct findings findings;

    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(samples); i++) {
        healthy(2, "ffsplit");
        alone();
        snprintf(facts.device.cause, FIELDS_SIZE, "%s", samples[i].why);
        findings_find(&facts, &findings);
        assert_int_equal(strstr(findings.list[0].remedy, "cannot reach any other host") != NULL,
                         samples[i].reaches_nobody);
    }
}

/* ---- text ---- */

static void assert_narrow(const struct q_buf *out)
{
    const char *at = (const char *)q_buf_bytes(out);

    for (size_t column = 0, i = 0; i < out->size; i++) {
        column = at[i] == '\n' ? 0 : column + 1;
        if (column > 80)
            fail_msg("more than 80 columns: %.*s", (int)out->size, at);
    }
}

static void all_is_within_80_columns(void **state)
{
    struct findings findings;

    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(problems); i++) {
        struct q_buf out;

        q_buf_init(&out);
        healthy(2, "ffsplit");
        problems[i].cause();
        findings_find(&facts, &findings);
        screen_put(&facts, &findings, false, &out);
        for (unsigned k = 0; k < findings.count; k++)
            findings_put(&findings.list[k], false, &out);
        assert_narrow(&out);
        q_buf_fini(&out);
    }
}

static void the_first_sentence(void **state)
{
    char text[512];

    (void)state;
    healthy(2, "ffsplit");
    screen_summary(&facts, text, sizeof(text));
    assert_string_equal(
        text, "Cluster alpha is quorate: n1 and n2, with the arbiter, have 3 of 3 votes; 2 are needed.");
    alone();
    screen_summary(&facts, text, sizeof(text));
    assert_string_equal(text,
                        "Cluster alpha is NOT QUORATE on this node: n1 has 1 of 3 votes; 2 are needed.");
}

static void paragraphs(void **state)
{
    struct q_buf out;

    (void)state;
    q_buf_init(&out);
    words_wrap(&out, "1234567890 ", "aaaaaaaaaaaaaaaaaaaa bbbbbbbbbbbbbbbbbbbb cccccccccccccccccccc ddddd e");
    q_buf_append_u8(&out, '\0');
    assert_string_equal(
        (const char *)q_buf_bytes(&out),
        "1234567890 aaaaaaaaaaaaaaaaaaaa bbbbbbbbbbbbbbbbbbbb cccccccccccccccccccc ddddd\n           e\n");
    q_buf_fini(&out);
}

/* ---- the device's answer ---- */

static void an_upstream_answer(void **state)
{
    struct device_facts device = {0};

    (void)state;
    facts_read_upstream_device(
        "Qdevice information\n-------------------\nModel:\t\t\tNet\nNode ID:\t\t1\n\nQdevice-net "
        "information\n"
        "QNetd host:\t\t10.77.0.100:5403\nAlgorithm:\t\tFifty-Fifty split\nTie-breaker:\t\tNode with node ID "
        "2\n"
        "KAP Tie-breaker:\tEnabled\nPoll timer running:\tYes (cast vote)\nState:\t\t\tConnected\n",
        &device);
    assert_string_equal(device.arbiter, "10.77.0.100:5403");
    assert_int_equal(device.rules.tie_breaker.node_id, 2);
    assert_true(device.connected && device.votes_yes);
    assert_false(device.is_ours);
    facts_read_upstream_device("Poll timer running:\tYes\nState:\t\t\tConnect failed\n", &device);
    assert_false(device.connected || device.votes_yes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_healthy_cluster_has_none),
        cmocka_unit_test(each_problem_is_named_first),
        cmocka_unit_test(all_is_within_80_columns),
        cmocka_unit_test(the_first_sentence),
        cmocka_unit_test(paragraphs),
        cmocka_unit_test(an_upstream_answer),
        cmocka_unit_test(who_reaches_nobody),
    };

    cmocka_set_message_output(CM_OUTPUT_TAP);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
