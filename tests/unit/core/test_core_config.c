/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the core's configuration on a simulated host: error messages and their positions, lookups on the
 * host, defaults and derived keys. tests/integration/test_core_config.py compares the results with upstream's
 * daemon.
 */
#include "common/base/array.h"
#include "common/base/conf_reader.h"
#include "core/config/config_start.h"
#include "tests/unit/core/support/config_host.h"
#include "tests/unit/support/unit.h"

#define NODE_1 "node {\nring0_addr: 10.4.0.1\nnodeid: 1\nname: n1\n}\n"
#define NODE_2 "node {\nring0_addr: 10.4.0.2\nnodeid: 2\nname: n2\n}\n"
#define NODES "nodelist {\n" NODE_1 NODE_2 "}\n"

static struct config_host_loaded loaded;

static int tear_down(void **state)
{
    (void)state;
    config_host_loaded_fini(&loaded);
    return 0;
}

static int set_up(void **state)
{
    (void)state;
    config_host_loaded_init(&loaded);
    return 0;
}

FIXTURE(set_up, tear_down);

static enum q_err load(const char *text)
{
    config_host_loaded_fini(&loaded);
    return config_host_load(&loaded, text, strlen(text), NULL);
}

static const char *finding(size_t index)
{
    static char text[CONF_FINDING_TEXT_SIZE];

    assert_true(index < loaded.report.count);
    conf_finding_text(&loaded.report.items[index], text, sizeof(text));
    return text;
}

static void load_good(const char *text)
{
    if (load(text) != Q_OK)
        fail_msg("refused: %s", finding(0));
}

static void load_bad(const char *text, const char *sentence)
{
    assert_int_equal(load(text), Q_ERR_INVALID);
    if (strstr(finding(0), sentence) == NULL)
        fail_msg("\"%s\" does not say \"%s\"", finding(0), sentence);
}

static void expect_number(const char *key, enum cmap_type type, uint64_t expected)
{
    uint64_t number;

    assert_true(cmap_store_number(&loaded.map.keys, key, type, &number));
    assert_int_equal(number, expected);
}

/* ---- grammar ---- */

#define BOM "\357\273\277"
#define NBSP "\302\240"

TEST(invisible_character_is_named_once_with_its_line)
{
    static const char *const cases[][2] = {
        {BOM "totem {\nversion: 2\ncluster_name: a\n}\n", ":1: this line contains a byte order mark"},
        {BOM "# see: the manual\n", ":1: this line contains a byte order mark"},
        {"totem {\n" NBSP NBSP "version: 2\n}\n", ":2: this line contains a non-breaking space"},
        {"totem" NBSP "{\nversion: 2\n}\n", ":1: this line contains a non-breaking space"},
        {"totem {\nversion: 2\n}" NBSP, ":3: this line contains a non-breaking space"},
        {"\n" NBSP "\n", ":2: this line contains a non-breaking space"},
        {"# ours\rtotem {\rversion: 2\r}\r", ":1: the lines end with a carriage return alone"},
        {"totem {\ntoken:" NBSP "3000\n}\n", "(the value contains a non-breaking space"},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        load_bad(cases[i][0], cases[i][1]);
        assert_int_equal(loaded.report.error_count, 1);
    }
    load_bad("totem {\nsecauth:" NBSP "on\n}\n", ":2: totem.secauth contains a non-breaking space");
}

TEST(parser_emits_balanced_sections_even_for_malformed_input)
{
    static const char *const texts[] = {"a {\n",
                                        "a {\nb {\nc: d",
                                        "}\n}\n",
                                        "{\n}\n",
                                        "a { x\n}\n",
                                        "a { x }\nb: c\n",
                                        "a {\n} x\n",
                                        "a {\n{\n}\n}\n",
                                        "x\ny\n",
                                        "a {\nb }\n",
                                        "\302\240a {\nb: c\n\302\240}",
                                        ""};

    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        struct conf_reader reader;
        enum conf_event event;
        int depth = 0;
        conf_reader_init(&reader, texts[i], strlen(texts[i]));
        while ((event = conf_reader_next(&reader)) != CONF_EVENT_END_OF_TEXT) {
            depth += event == CONF_EVENT_SECTION ? 1 : event == CONF_EVENT_END ? -1 : 0;
            assert_true(depth >= 0);
        }
        assert_int_equal(depth, 0);
        assert_int_equal(conf_reader_next(&reader), CONF_EVENT_END_OF_TEXT);
    }
}

TEST(every_error_is_reported_with_its_line_number)
{
    assert_int_equal(
        load("totem {\nversion: x\nfoo\ntoken: 12 ms\nip_version: 4\n}\nuidgid {\nuid: nobody\n}\n}\n"),
        Q_ERR_INVALID);
    assert_int_equal(loaded.report.error_count, 6);
    assert_string_equal(finding(0), "/etc/conf:2: totem.version cannot be \"x\"; use a whole number from 0 "
                                    "to 4294967295, with nothing after it");
    assert_non_null(strstr(finding(1), "/etc/conf:3: this line has neither"));
    assert_non_null(strstr(finding(2), "/etc/conf:4: totem.token cannot be \"12 ms\""));
    assert_non_null(strstr(finding(3), "/etc/conf:5: totem.ip_version cannot be \"4\"; use ipv4, ipv6,"));
    assert_non_null(strstr(finding(4), "/etc/conf:8: uidgid.uid is \"nobody\""));
    assert_non_null(strstr(finding(5), "/etc/conf:10: this '}' closes no section"));
    assert_int_equal(conf_report_exit_status(&loaded.report), 8);
}

TEST(syntax_error_does_not_reveal_the_secret_key)
{
    load_bad("totem {\nkey secret:rest\n}\n", "\"totem.key...\" cannot be the name of a key");
    load_bad("totem {\nkey=secret:rest\n}\n", "\"totem.key...\" cannot be the name of a key");
    assert_null(strstr(finding(0), "secret"));
}

TEST(errors_beyond_the_report_limit_are_only_counted)
{
    char text[4000] = "";

    for (int i = 0; i < 150; i++)
        strcat(text, "x\n");
    assert_int_equal(load(text), Q_ERR_INVALID);
    assert_int_equal(loaded.report.count, CONF_FINDINGS_MAX);
    assert_int_equal(loaded.report.error_count, 150);
    assert_int_equal(loaded.report.left_out, 50);
}

TEST(section_with_too_many_keys_is_rejected)
{
    static char text[20000];

    strcpy(text, "logging {\nlogger_subsys {\nsubsys: CPG\n");
    for (int i = 0; i < 1025; i++)
        strcat(text, "debug: on\n");
    strcat(text, "}\nlogger_subsys {\nsubsys: CFG\n}\n}\n");
    load_bad(text, "/etc/conf:1027: section \"logging.logger_subsys\" has more than 1024 keys");
    assert_int_equal(loaded.report.error_count, 1);
    assert_string_equal(cmap_store_text(&loaded.map.keys, "logging.logger_subsys.CFG.subsys"), "CFG");
}

TEST(keys_inside_an_invalid_section_are_skipped)
{
    assert_int_equal(load("{\ntoken: x\na {\nb }\n}\nown {\nkey: 1\n}\n"), Q_ERR_INVALID);
    /* The errors are the missing section name, and "b }", which is treated as the end of section a. */
    assert_int_equal(loaded.report.error_count, 2);
    assert_string_equal(cmap_store_text(&loaded.map.keys, "own.key"), "1");
    assert_null(cmap_store_text(&loaded.map.keys, "token"));
}

TEST(invalid_value_is_reported_with_file_and_line)
{
    load_bad("totem {\nversion: 2\ntoken: 5\n}\n" NODES,
             "/etc/conf:3: totem.token is only 5 ms; set it to 30 or more, or leave it out");
    load_good("totem {\nversion: 2\ncrypto_hash: sha256\nkeyfile: /key128\n}\n" NODES);
    load_bad("totem {\nversion: 2\ncrypto_hash: sha256\nkeyfile: /key100\n}\n" NODES,
             "/etc/conf:4: totem.keyfile /key100 has 100 bytes, but needs at least 128; copy it");
    load_bad("totem {\nversion: 2\n}\nlogging {\nlogger_subsys {\nsubsys: CPG\ndebug: x\n}\n}\n" NODES,
             "/etc/conf:7: logging.logger_subsys.CPG.debug cannot be \"x\"; use one of: on, off, trace");
    assert_int_equal(conf_report_exit_status(&loaded.report), 7);
    load_bad("totem {\nversion: 2\n}\nsystem {\nstate_dir: /missing\n}\n" NODES,
             "system.state_dir /missing cannot be entered: No such file or directory");
    assert_int_equal(conf_report_exit_status(&loaded.report), 16);
    /* All errors are reported, not only the first. */
    assert_int_equal(load("totem {\nversion: 1\ntoken: 5\nlink_mode: x\n}\n" NODES), Q_ERR_INVALID);
    assert_int_equal(loaded.report.error_count, 3);
}

TEST(each_key_records_its_file_and_line)
{
    struct conf_place place;

    load_good("totem {\nversion: 2\ntoken: 1000\ntoken: 2000\ninterface {\nknet_pong_count: 3\n}\n}\n" NODES);
    place = conf_map_place(&loaded.map, "totem.token");
    assert_string_equal(place.file, "/etc/conf");
    assert_int_equal(place.line, 4);
    assert_int_equal(conf_map_place(&loaded.map, "totem.interface.0.knet_pong_count").line, 6);
    assert_int_equal(conf_map_place(&loaded.map, "nodelist.node.1.name").line, 18);
    assert_null(conf_map_place(&loaded.map, "totem.join").file);
}

/* ---- facts ---- */

TEST(host_names_are_resolved_only_when_needed)
{
    load_good("totem {\nversion: 2\n}\n" NODES);
    assert_int_equal(loaded.rounds, 1);
    /* No node is named n1 or has the address 10.4.0.1, so the local node is found by resolving the names. */
    load_good("totem {\nversion: 2\ntransport: udpu\n}\nnodelist {\nnode {\nring0_addr: n2\n}\nnode {\nname: "
              "fd04:0::1\n"
              "ring0_addr: 10.4.0.7\n}\n}\n");
    assert_int_equal(loaded.config.local_index, 1);
    assert_int_equal(loaded.config.nodes[0].id, 0x0a040002);
    assert_int_equal(loaded.config.nodes[1].id, 0x0a040007);
}

TEST(local_node_is_found_by_name_or_address)
{
    static const struct {
        const char *nodes;
        size_t position;
    } cases[] = {
        {NODE_1 NODE_2, 0},
        {NODE_2 NODE_1, 1},
        {NODE_2 "node {\nring0_addr: 10.4.0.9\nnodeid: 3\nname: n1.example\n}\n", 1},
        {NODE_2 "node {\nring0_addr: 10.5.0.1\nnodeid: 3\n}\n", 1},
        {NODE_2 "node {\nring0_addr: fd04:0::1\nnodeid: 3\n}\n", 1},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        char text[1024];
        snprintf(text, sizeof(text), "totem {\nversion: 2\n%s}\nnodelist {\n%s}\n",
                 i == 4 ? "version: 2\n" : "", cases[i].nodes);
        if (i == 4) {
            load_bad(text, "but another node has 10.4.0.2; use IPv4 or IPv6");
            continue;
        }
        load_good(text);
        assert_int_equal(loaded.config.local_index, cases[i].position);
    }
    load_bad("totem {\nversion: 2\n}\nnodelist {\n" NODE_2 "}\n", "is missing from the nodelist");
}

/* ---- values ---- */

TEST(minimal_config_gets_the_default_values)
{
    const struct core_config *c = &loaded.config;
    const struct totem_settings *t = &loaded.config.totem;

    load_good("totem {\nversion: 2\n}\n" NODES);
    assert_int_equal(c->transport, CORE_TRANSPORT_KNET);
    assert_int_equal(c->ip_version, CORE_IPV6_4);
    assert_string_equal(c->crypto_hash, "none");
    assert_null(c->key_file);
    assert_int_equal(c->link_mode, CORE_LINK_PASSIVE);
    assert_int_equal(t->token_ms, 3000);
    assert_int_equal(t->token_retransmit_ms, 714);
    assert_int_equal(t->hold_ms, 561);
    assert_int_equal(t->consensus_ms, 3600);
    assert_int_equal(t->join_ms, 50);
    assert_int_equal(t->send_join_ms, 0);
    assert_int_equal(t->merge_ms, 200);
    assert_int_equal(t->downcheck_ms, 1000);
    assert_int_equal(t->fail_recv_const, 2500);
    assert_int_equal(t->seqno_unchanged_const, 30);
    assert_int_equal(t->window_size, 50);
    assert_int_equal(t->max_messages, 17);
    assert_int_equal(t->miss_count_const, 5);
    assert_int_equal(t->token_retransmits_before_loss_const, 4);
    assert_int_equal(t->token_warning_percent, 75);
    assert_int_equal(t->heartbeat_failures_allowed, 0);
    assert_int_equal(t->max_network_delay_ms, 50);
    assert_int_equal(t->netmtu, 4096);
    assert_false(t->cancel_token_hold_on_retransmit);
    assert_int_equal(c->links[0].member_count, 2);
    assert_int_equal(c->links[0].port, 5405);
    assert_int_equal(c->links[0].knet_ping_interval_ms, 750);
    assert_int_equal(c->links[0].knet_ping_timeout_ms, 1500);
    assert_int_equal(c->links[0].knet_ping_precision, 2048);
    assert_int_equal(c->links[0].knet_priority, 1);
    assert_false(c->links[1].exists);
    assert_null(c->quorum_provider);
    assert_int_equal(c->logging.target_count, 1);
    assert_true(c->logging.targets[0].to_stderr && c->logging.targets[0].to_syslog);
    assert_int_equal(c->logging.timestamp, CORE_TIMESTAMP_HIRES);
    assert_true(c->system.sched_rr);
    assert_string_equal(c->system.state_dir, "/var/lib/corosync");
}

TEST(default_token_timeout_grows_with_the_node_count)
{
    char text[4096] = "totem {\nversion: 2\n}\nnodelist {\n" NODE_1;

    for (unsigned nodes = 2; nodes < 12; nodes++) {
        char node[128], whole[4200];
        snprintf(node, sizeof(node), "node {\nring0_addr: 10.4.0.%u\nnodeid: %u\n}\n", nodes, nodes);
        strcat(text, node);
        snprintf(whole, sizeof(whole), "%s}\n", text);
        load_good(whole);
        assert_int_equal(loaded.config.totem.token_ms, 3000 + (nodes - 2) * 650);
        assert_int_equal(loaded.config.totem.consensus_ms, (3000 + (nodes - 2) * 650) * 12 / 10);
    }
}

TEST(logging_subsystems_inherit_unset_options)
{
    const struct core_logging *logging = &loaded.config.logging;

    load_good("totem {\nversion: 2\n}\nlogging {\nto_syslog: no\nsyslog_priority: error\ndebug: "
              "on\nlogger_subsys {\n"
              "subsys: CPG\ndebug: trace\nsyslog_facility: local7\n}\n}\n" NODES);
    assert_int_equal(logging->target_count, 2);
    assert_string_equal(logging->targets[1].subsystem, "CPG");
    assert_false(logging->targets[1].to_syslog);
    assert_int_equal(logging->targets[1].syslog_priority, 3);
    assert_int_equal(logging->targets[1].syslog_facility, 23);
    assert_int_equal(logging->targets[1].debug, CORE_DEBUG_TRACE);
    assert_int_equal(logging->targets[0].debug, CORE_DEBUG_ON);
    assert_int_equal(logging->targets[0].syslog_facility, 3);
}

TEST(quorum_section_is_read_with_default_device_timeouts)
{
    struct votequorum_config quorum;

    load_good("totem {\nversion: 2\n}\nquorum {\ntwo_node: 1\nwait_for_all: 0\ndevice {\nmodel: net\nvotes: "
              "1\n}\n}\n" NODES);
    votequorum_config_read(&quorum, &loaded.map.keys);
    assert_true(quorum.two_node && quorum.has_wait_for_all && !quorum.wait_for_all);
    assert_true(quorum.has_device && quorum.has_device_votes);
    assert_int_equal(quorum.device_votes, 1);
    assert_int_equal(quorum.device_timeout_ms, 10000);
    assert_int_equal(quorum.device_sync_timeout_ms, 30000);
}

TEST(netmtu_defaults_to_4096_with_knet)
{
    load_good("totem {\nversion: 2\ncrypto_hash: sha256\nkeyfile: /key256\n}\n" NODES);
    assert_int_equal(loaded.config.totem.netmtu, 4096);
}

TEST(derived_values_are_published_as_cmap_keys)
{
    load_good("totem {\nversion: 2\ntransport: udp\ncluster_name: sp4\n}\nnodelist {\nnode {\nring0_addr: "
              "10.4.0.2\n}\n"
              "node {\nring0_addr: 10.4.0.1\n}\n}\n");
    assert_int_equal(core_config_publish(&loaded.config, &loaded.map.keys, NULL), CS_ERROR_OK);
    expect_number("nodelist.local_node_pos", CMAP_U32, 1);
    expect_number("nodelist.node.0.nodeid", CMAP_U32, 0x0a040002);
    expect_number("totem.interface.0.mcastport", CMAP_U16, 5405);
    assert_string_equal(cmap_store_text(&loaded.map.keys, "totem.interface.0.mcastaddr"), "239.192.2.226");
    assert_string_equal(cmap_store_text(&loaded.map.keys, "totem.interface.0.bindnetaddr"), "10.4.0.1");
    /* For the token timeout, two node sections that have only an address count as four nodes. */
    expect_number("runtime.config.totem.token", CMAP_U32, 4300);
}

TEST(nodelist_with_too_many_nodes_is_rejected)
{
    static char text[40000];

    for (unsigned nodes = CORE_NODES_MAX; nodes <= CORE_NODES_MAX + 1; nodes++) {
        size_t length = (size_t)snprintf(text, sizeof(text), "totem {\nversion: 2\n}\nnodelist {\n" NODE_1);
        for (unsigned i = 2; i <= nodes; i++)
            length += (size_t)snprintf(text + length, sizeof(text) - length,
                                       "node {\nring0_addr: 10.4.%u.%u\nnodeid: %u\n}\n", i >> 8, i & 255, i);
        snprintf(text + length, sizeof(text) - length, "}\n");
        if (nodes == CORE_NODES_MAX)
            load_good(text);
        else
            load_bad(text, "the nodelist has more than 384 nodes");
    }
}

/*
 * The expected values are what upstream's daemon published after these keys were set with corosync-cmapctl.
 */
TEST(derived_timeouts_match_upstream)
{
    static const struct {
        uint32_t token, retransmits, retransmit, expected_retransmit, expected_hold, expected_consensus;
    } cases[] = {
        {126, 0, 0, 30, 14, 151},
        {128, 0, 0, 30, 14, 153},
        {135, 0, 0, 32, 15, 162},
        {150, 0, 0, 35, 18, 180},
        {999, 0, 0, 237, 179, 1198},
        {1234, 0, 0, 293, 224, 1480},
        {3650, 0, 0, 869, 685, 4380},
        {4300, 0, 0, 1023, 808, 5160},
        {10000, 0, 0, 2380, 1894, 12000},
        {84312, 0, 0, 20074, 16049, 101174},
        {123456, 0, 0, 29394, 23505, 148147},
        {3000, 1, 0, 2500, 1990, 3600},
        {3000, 7, 0, 416, 322, 3600},
        {3000, 15, 0, 197, 147, 3600},
        {3000, 0, 30, 30, 14, 3600},
        {3000, 0, 99, 99, 69, 3600},
    };

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct totem_settings s = {0};
        struct cmap_store *keys = &loaded.map.keys;
        cmap_store_set_number(keys, "totem.token", CMAP_U32, cases[i].token, NULL);
        cmap_store_set_number(keys, "totem.token_retransmits_before_loss_const", CMAP_U32,
                              cases[i].retransmits, NULL);
        cmap_store_set_number(keys, "totem.token_retransmit", CMAP_U32, cases[i].retransmit, NULL);
        totem_config_read(&s, keys, 2);
        assert_int_equal(s.token_ms, cases[i].token);
        assert_int_equal(s.token_retransmit_ms, cases[i].expected_retransmit);
        assert_int_equal(s.hold_ms, cases[i].expected_hold);
        assert_int_equal(s.consensus_ms, cases[i].expected_consensus);
    }
}

TEST(values_below_their_minimum_are_rejected)
{
    static const struct {
        const char *lines, *sentence;
    } cases[] = {
        {"token: 20", "totem.token is only 20 ms; set it to 30 or more"},
        {"join: 29", "totem.join is only 29 ms; set it to 30 or more"},
        {"merge: 1", "totem.merge is only 1 ms; set it to 30 or more"},
        {"max_network_delay: 1", "totem.max_network_delay is only 1 ms; set it to 30 or more"},
        {"token_retransmit: 20", "totem.token_retransmit is only 20 ms; set it to 30 or more"},
        {"token: 100", "totem.token (100 ms) and totem.token_retransmits_before_loss_const (4) leave 23 ms"},
        {"hold: 5", "totem.hold is only 5 ms; set it to 14 or more"},
        {"consensus: 100\njoin: 200", "totem.consensus (100 ms) is shorter than totem.join (200 ms)"},
        {"token_warning: 101", "totem.token_warning cannot be 101; use a percentage"},
    };
    char text[512];

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        snprintf(text, sizeof(text), "totem {\nversion: 2\n%s\n}\n" NODES, cases[i].lines);
        load_bad(text, cases[i].sentence);
    }
    load_good("totem {\nversion: 2\nnetmtu: 100\n}\n" NODES);
    config_start_check(&loaded.config, &loaded.map, &loaded.report);
    assert_non_null(strstr(finding(0), "totem.netmtu cannot be 100; use 512 to 65536"));
}

TEST(timeouts_changed_at_run_time_are_applied_only_if_valid)
{
    struct totem_settings settings;
    struct cmap_store *keys = &loaded.map.keys;
    struct conf_report *report = &loaded.report;

    load_good("totem {\nversion: 2\n}\n" NODES);
    settings = loaded.config.totem;
    cmap_store_set_number(keys, "totem.token", CMAP_U32, 2000, NULL);
    assert_int_equal(totem_config_update(&settings, keys, 2, report), Q_OK);
    assert_int_equal(settings.consensus_ms, 2400);
    /* A value of the wrong type is treated as unset. */
    cmap_store_set_text(keys, "totem.token", "5000", NULL);
    assert_int_equal(totem_config_update(&settings, keys, 2, report), Q_OK);
    assert_int_equal(settings.token_ms, 3000);
    cmap_store_set_number(keys, "totem.token", CMAP_U32, 5, NULL);
    assert_int_equal(totem_config_update(&settings, keys, 2, report), Q_ERR_INVALID);
    assert_int_equal(settings.token_ms, 3000);
    assert_string_equal(finding(0), "totem.token is only 5 ms; set it to 30 or more, or leave it out");
    cmap_store_delete(keys, "totem.token", NULL);
    assert_int_equal(totem_config_update(&settings, keys, 4, report), Q_OK);
    assert_int_equal(settings.token_ms, 4300);
}

TEST(startup_check_rejects_settings_that_loading_accepts)
{
    int32_t number;

    load_good("totem {\nversion: 2\n}\nquorum {\nprovider: corosync_votequorum\ntwo_node: 1\ndevice "
              "{\nmodel: net\n}\n"
              "}\nsystem {\npriority: x\n}\n" NODES);
    config_start_check(&loaded.config, &loaded.map, &loaded.report);
    assert_int_equal(loaded.report.error_count, 2);
    assert_string_equal(finding(0),
                        "/etc/conf:12: system.priority cannot be \"x\"; use max, min or a nice value");
    assert_int_equal(conf_report_exit_status(&loaded.report), 8);
    assert_non_null(strstr(finding(1), "quorum.two_node is on, which conflicts with quorum.device"));
    load_good("totem {\nversion: 2\n}\nquorum {\nprovider: corosync_ykd\n}\n" NODES);
    config_start_check(&loaded.config, &loaded.map, &loaded.report);
    assert_int_equal(conf_report_exit_status(&loaded.report), 20);
    load_good("totem {\nversion: 2\ntransport: udpu\n}\n"
              "nodelist {\nnode {\nname: n1\nnodeid: 1\nring1_addr: n1\n}\n}\n");
    config_start_check(&loaded.config, &loaded.map, &loaded.report);
    assert_int_equal(conf_report_exit_status(&loaded.report), 8);
    assert_non_null(strstr(finding(0), "use only link 0"));
    assert_true(config_priority_number("-20", &number) && number == -20);
    assert_true(config_priority_number("", &number) && number == 0);
    assert_false(config_priority_number("max", &number));
}

TEST(startup_check_rejects_a_hash_without_a_cipher)
{
    static const char *const cases[] = {
        "crypto_model: nss\ncrypto_hash: sha256",
        "secauth: off\ncrypto_hash: md5",
        "secauth: on\ncrypto_cipher: none",
        "crypto_hash: sha256\ncrypto_cipher: none",
    };
    char text[512];

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        snprintf(text, sizeof(text), "totem {\nversion: 2\n%s\nkeyfile: /key128\n}\n" NODES, cases[i]);
        load_good(text);
        config_start_check(&loaded.config, &loaded.map, &loaded.report);
        assert_int_equal(conf_report_exit_status(&loaded.report), 8);
        assert_non_null(strstr(finding(0), "/etc/conf:4: totem.crypto_hash without crypto_cipher"));
    }
    load_good("totem {\nversion: 2\ncrypto_hash: md5\ncrypto_cipher: aes256\nkeyfile: /key128\n}\n" NODES);
    config_start_check(&loaded.config, &loaded.map, &loaded.report);
    assert_int_equal(loaded.report.error_count, 0);
}

TEST(dns_timeout_is_a_transient_error_but_an_unknown_name_is_not)
{
    assert_int_equal(load("totem {\nversion: 2\n}\nnodelist {\nnode {\nring0_addr: n1\nnodeid: 1\n}\n"
                          "node {\nring0_addr: silent2\nnodeid: 2\n}\n}\n"),
                     Q_ERR_INVALID);
    assert_int_equal(loaded.report.transient_count, loaded.report.error_count);
    assert_string_equal(finding(0),
                        "/etc/conf:10: nodelist.node.1.ring0_addr is \"silent2\", and the name service did "
                        "not answer: Temporary failure; check DNS, or write the address here");
    assert_int_equal(
        load("totem {\nversion: 2\n}\nnodelist {\nnode {\nring0_addr: n1\nnodeid: 1\n}\n"
             "node {\nring0_addr: unknown\nnodeid: 2\n}\nnode {\nring0_addr: silent3\nnodeid: 3\n}\n}\n"),
        Q_ERR_INVALID);
    assert_int_equal(loaded.report.error_count, 2);
    assert_int_equal(loaded.report.transient_count, 1);
}

static bool waits_for_reverse_lookup(const char *text)
{
    config_host_loaded_fini(&loaded);
    assert_int_equal(config_host_load_at(&loaded, CONFIG_HOST_SILENT_ADDRESS, text, strlen(text), NULL),
                     Q_ERR_INVALID);
    return loaded.report.transient_count == loaded.report.error_count;
}

TEST(start_waits_for_the_name_server_only_if_the_node_list_could_name_this_host)
{
    assert_true(waits_for_reverse_lookup(
        "totem {\nversion: 2\n}\nnodelist {\nnode {\nring0_addr: n2\nnodeid: 2\n}\n}\n"));
    assert_false(
        waits_for_reverse_lookup("totem {\nversion: 2\ntransport: udp\ninterface {\nbindnetaddr: 10.4.0.0\n"
                                 "mcastaddr: 239.1.1.1\n}\n}\n"));
    assert_false(waits_for_reverse_lookup(
        "totem {\nversion: 2\n}\nnodelist {\nnode {\nring1_addr: n2\nnodeid: 2\n}\n}\n"));
}

TEST(ip_dscp_accepts_only_valid_numbers_and_class_names)
{
    static const struct {
        const char *text;
        int dscp; /* -1: refused */
    } cases[] = {{"0", 0},     {"63", 63},   {"64", -1},   {"cs0", 0}, {"cs7", 56}, {"cs8", -1}, {"af11", 10},
                 {"af43", 38}, {"af44", -1}, {"af51", -1}, {"ef", 46}, {"EF", -1},  {"ef1", -1}, {"-1", -1}};

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        char text[256];

        snprintf(text, sizeof(text), "totem {\nversion: 2\nip_dscp: %s\n}\n" NODES, cases[i].text);
        assert_int_equal(load(text), cases[i].dscp < 0 ? Q_ERR_INVALID : Q_OK);
        if (cases[i].dscp >= 0)
            assert_int_equal(loaded.config.ip_dscp, cases[i].dscp);
        else
            assert_non_null(strstr(finding(0), "totem.ip_dscp cannot be"));
    }
}

TEST(loopback_address_among_real_node_addresses_causes_a_warning)
{
    load_good("totem {\nversion: 2\n}\nnodelist {\nnode {\nname: n1\nring0_addr: 127.0.1.1\nnodeid: 1\n}\n"
              "node {\nname: n2\nring0_addr: n2\nnodeid: 2\n}\n}\n");
    assert_int_equal(loaded.report.count, 1);
    assert_string_equal(
        finding(0),
        "/etc/conf:7: ring0_addr 127.0.1.1 of node 1 is 127.0.1.1, a loopback address that only reaches this "
        "host itself; correct the name in /etc/hosts, or write the node's address here");
    load_good("totem {\nversion: 2\n}\nnodelist {\nnode {\nname: n1\nring0_addr: 127.0.0.1\nnodeid: 1\n}\n"
              "node {\nname: n2\nring0_addr: 127.0.0.2\nnodeid: 2\n}\n}\n");
    assert_int_equal(loaded.report.count, 0);
}
