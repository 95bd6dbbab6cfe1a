/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests every key of the device's configuration: its default, its valid values, and the error message for
 * invalid values (docs/spec/qdevice-daemon.md section 5).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "qdevice/logic/config/device_config.h"
#include "tests/unit/support/unit.h"

#define NET "quorum.device.net."
#define HEURISTICS "quorum.device.heuristics."

static struct keys keys;
static struct device_limits limits;
static struct device_config config;
static struct q_failure why;

static void text(const char *name, const char *value)
{
    assert_int_equal(keys_add_text(&keys, name, value, strlen(value)), Q_OK);
}

static void number(const char *name, enum key_type type, uint64_t value)
{
    assert_int_equal(keys_add_number(&keys, name, type, value), Q_OK);
}

/* Sets the smallest valid configuration: two nodes, and the default algorithm ffsplit. */
static int set_up(void **state)
{
    (void)state;
    keys_init(&keys);
    device_limits_default(&limits);
    text("quorum.device.model", "net");
    text("totem.cluster_name", "C");
    text(NET "host", "arbiter");
    number("quorum.device.votes", KEY_U32, 1);
    number("runtime.votequorum.this_node_id", KEY_U32, 2);
    text("nodelist.node.0.ring0_addr", "10.0.0.1");
    number("nodelist.node.0.nodeid", KEY_U32, 1);
    text("nodelist.node.1.ring0_addr", "10.0.0.2");
    number("nodelist.node.1.nodeid", KEY_U32, 2);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    keys_fini(&keys);
    return 0;
}

FIXTURE(set_up, tear_down);

static void accept(void)
{
    enum q_err err = device_config_parse(&keys, &limits, &config, &why);

    if (err != Q_OK)
        fail_msg("refused: %s", why.text);
}

static void refuse(const char *key)
{
    assert_int_equal(device_config_parse(&keys, &limits, &config, &why), Q_ERR_INVALID);
    if (strstr(why.text, key) == NULL)
        fail_msg("\"%s\" does not name %s", why.text, key);
}

static void remove_key(const char *name)
{
    for (size_t i = 0; i < keys.count; i++)
        if (strcmp(keys.items[i].name, name) == 0)
            keys.items[i].name[0] = '!';
}

TEST(minimal_config_gets_the_default_values)
{
    accept();
    assert_string_equal(config.agent.cluster_name, "C");
    assert_int_equal(config.agent.node_id, 2);
    assert_int_equal(config.agent.algorithm, WIRE_ALGORITHM_FFSPLIT);
    assert_int_equal(config.agent.tie_breaker.mode, WIRE_TIE_BREAKER_LOWEST);
    assert_int_equal(config.agent.tls, DEVICE_TLS_ON);
    assert_true(config.agent.keep_active_partition);
    assert_int_equal(config.agent.host_count, 1);
    assert_string_equal(config.agent.hosts[0], "arbiter");
    assert_int_equal(config.port, 5403);
    assert_int_equal(config.force_ip_version, 0);
    assert_int_equal(config.agent.node_count, 2);
    assert_int_equal(config.agent.nodes[1].node_id, 2);
    assert_false(config.agent.heuristics_active);
    assert_int_equal(config.heuristics.timeout_ms, 5000);
    assert_int_equal(config.heuristics.sync_timeout_ms, 15000);
    assert_int_equal(config.heuristics.interval_ms, 30000);
    assert_int_equal(config.agent.timing.heartbeat_ms, 2000);
    assert_string_equal(config.warning, "");
    device_config_fini(&config);
}

TEST(configured_values_reach_the_agent)
{
    text(NET "port", "5404");
    text(NET "force_ip_version", "6");
    text(NET "connect_timeout", "1500");
    number("totem.config_version", KEY_U64, 42);
    number("nodelist.node.1.datacenterid", KEY_U32, 9);
    accept();
    assert_int_equal(config.agent.port, 5404);
    assert_int_equal(config.agent.ip_version, 6);
    assert_int_equal(config.agent.timing.connect_timeout_ms, 1500);
    assert_true(config.agent.has_config_version);
    assert_int_equal(config.agent.config_version, 42);
    assert_int_equal(config.agent.nodes[1].data_center_id, 9);
    device_config_fini(&config);
}

TEST(node_is_called_by_its_name_or_else_by_its_address)
{
    text("nodelist.node.0.name", "n1");
    text("nodelist.node.1.ring1_addr", "10.0.1.2");
    accept();
    assert_string_equal(config.agent.node_name, "10.0.0.2");
    device_config_fini(&config);
    text("nodelist.node.1.name", "n2");
    accept();
    assert_string_equal(config.agent.node_name, "n2");
    device_config_fini(&config);
    remove_key("nodelist.node.1.ring0_addr"); /* now the address comes after the name */
    text("nodelist.node.1.ring0_addr", "10.0.0.2");
    accept();
    assert_string_equal(config.agent.node_name, "n2");
    device_config_fini(&config);
}

TEST(error_names_each_missing_required_key)
{
    static const char *const needed[] = {"totem.cluster_name", NET "host", "quorum.device.votes",
                                         "runtime.votequorum.this_node_id"};

    for (size_t i = 0; i < ARRAY_COUNT(needed); i++) {
        remove_key(needed[i]);
        refuse(needed[i]);
        keys_fini(&keys);
        set_up(NULL);
    }
}

/*
 * A running device also logs this message if its section is removed, so the message must not blame a value.
 */
TEST(missing_device_section_has_its_own_error_message)
{
    remove_key("quorum.device.model");
    remove_key("quorum.device.votes");
    remove_key(NET "host");
    refuse(
        "the running corosync has no quorum.device section. If corosync.conf has one, run corosync-cfgtool "
        "-R");
}

struct value {
    const char *key;
    const char *good[6];
    const char *bad[8];
};

/* The daemon must come up with every good value and refuse every bad one, whatever else is configured. */
TEST(each_key_accepts_valid_values_and_rejects_invalid_ones)
{
    static const struct value values[] = {
        {"quorum.device.model", {"net"}, {"disk", ""}},
        {NET "port", {"1", "5403", "65535"}, {"0", "65536", "-1", "", "x", "5403 ", "0x10"}},
        {NET "tls", {"on", "OFF", "yes", "0", "Required"}, {"maybe", "", "2"}},
        {NET "tie_breaker",
         {"lowest", "highest", "1", "4294967295"},
         {"Lowest", "0", "4294967296", "", "node1"}},
        {NET "connect_timeout", {"1000", "120000"}, {"999", "120001", "", "1s"}},
        {NET "force_ip_version", {"0", "4", "6"}, {"5", "", "ipv4"}},
        {NET "keep_active_partition_tie_breaker", {"on", "off", "Yes", "0"}, {"", "2", "true"}},
        {NET "algorithm", {"ffsplit", "lms", "2nodelms"}, {"FFSPLIT", "test", "", "lmss"}},
        {NET "host", {"a", "10.0.0.1", "::1", "a,b , c"}, {"", ",", "a,", "a,,b", " "}},
        {HEURISTICS "mode", {"on", "off", "Sync", "1"}, {"", "both"}},
        {HEURISTICS "timeout", {"1000", "120000"}, {"999", "120001", "x"}},
        {HEURISTICS "sync_timeout", {"1000", "120000"}, {"999", "120001", "x"}},
        {HEURISTICS "interval", {"1000", "3600000"}, {"999", "3600001", "x"}},
    };

    for (size_t v = 0; v < ARRAY_COUNT(values); v++) {
        for (int i = 0; i < 6 && values[v].good[i] != NULL; i++) {
            remove_key(NET "host");
            if (strcmp(values[v].key, NET "host") != 0)
                text(NET "host", "arbiter");
            text(values[v].key, values[v].good[i]);
            accept();
            device_config_fini(&config);
            keys_fini(&keys);
            set_up(NULL);
        }
        for (int i = 0; i < 8 && values[v].bad[i] != NULL; i++) {
            remove_key(values[v].key);
            text(values[v].key, values[v].bad[i]);
            refuse(values[v].key);
            keys_fini(&keys);
            set_up(NULL);
        }
    }
}

TEST(invisible_character_in_the_only_host_is_named)
{
    static const char *const cases[][2] = {{"\302\240arbiter", "U+00A0"},
                                           {"arbiter\342\200\212", "U+200A"},
                                           {"arb\302\255iter", "U+00AD"},
                                           {"10.0.0.1\342\200\217", "U+200F"}};

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        remove_key(NET "host");
        text(NET "host", cases[i][0]);
        refuse(cases[i][1]);
    }
}

TEST(invisible_character_in_one_of_several_hosts_is_only_a_warning)
{
    remove_key(NET "host");
    text(NET "host", "a,\302\240b");
    accept();
    assert_non_null(strstr(config.warning, "U+00A0"));
    device_config_fini(&config);
}

TEST(key_of_the_wrong_type_is_treated_as_absent)
{
    number(NET "port", KEY_U16, 77);
    number(NET "algorithm", KEY_U8, 3);
    accept();
    assert_int_equal(config.port, 5403);
    assert_int_equal(config.agent.algorithm, WIRE_ALGORITHM_FFSPLIT);
    device_config_fini(&config);
}

static void expect_mistake(const char *mistake)
{
    accept();
    assert_string_equal(config.mistake, mistake);
    device_config_fini(&config);
}

TEST(unknown_key_is_reported_only_in_the_device_section)
{
    text("totem.token", "3000"); /* this name is shorter than the section's */
    text(HEURISTICS "exec_ping", "/bin/true");
    expect_mistake("");
    text(NET "prot", "5404");
    expect_mistake(NET "prot has no effect: it is misspelt, or in the wrong section");
}

TEST(tie_breaker_is_reported_if_it_names_no_listed_node)
{
    text(NET "tie_breaker", "1");
    expect_mistake("");
    remove_key(NET "tie_breaker");
    text(NET "tie_breaker", "3");
    expect_mistake(NET "tie_breaker names node 3, which is not in the node list");
}

TEST(host_list_keeps_its_order)
{
    remove_key(NET "host");
    text(NET "host", "a, 10.0.0.9 ,c");
    accept();
    assert_int_equal(config.agent.host_count, 3);
    assert_string_equal(config.agent.hosts[1], "10.0.0.9");
    assert_string_equal(config.agent.hosts[2], "c");
    device_config_fini(&config);
}

TEST(too_many_hosts_are_rejected)
{
    remove_key(NET "host");
    text(NET "host", "1,2,3,4,5,6,7,8,9");
    refuse(NET "host");
}

TEST(lease_and_heartbeat_are_derived_from_the_token_timeout)
{
    static const struct {
        uint32_t token, consensus, timeout, sync_timeout; /* 0: not set */
        uint32_t heartbeat, lease;
    } cases[] = {
        {3000, 3600, 0, 0, 4000, 5500},         /* the defaults */
        {3000, 3600, 10000, 30000, 4000, 5500}, /* the default timeouts, set explicitly */
        {3000, 3600, 60000, 0, 4000, 5500},     /* a longer timeout does not extend the lease */
        {3000, 3600, 2500, 0, 2000, 2500},
        {3000, 3600, 5000, 0, 4000, 5000},
        {3000, 3600, 0, 5000, 3000, 4000},
        {1000, 1200, 0, 0, 2000, 2500},
        {0, 0, 0, 0, 2000, 2500},
        {10000, 2000, 0, 0, 6666, 9499},
        {30000, 36000, 0, 0, 8000, 10000},
        {30000, 36000, 60000, 0, 8000, 11500},
    };
    const char *const names[] = {"runtime.config.totem.token", "runtime.config.totem.consensus",
                                 "quorum.device.timeout", "quorum.device.sync_timeout"};

    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        const uint32_t values[] = {cases[i].token, cases[i].consensus, cases[i].timeout,
                                   cases[i].sync_timeout};
        const struct timing *timing = &config.agent.timing;

        for (size_t key = 0; key < 4; key++)
            if (values[key] != 0)
                number(names[key], KEY_U32, values[key]);
        accept();
        assert_int_equal(timing->heartbeat_ms, cases[i].heartbeat);
        assert_int_equal(timing->lease_ms, cases[i].lease);
        assert_int_equal(timing->echo_ms, 500);
        /* An upstream arbiter gives the vote away after 1.5 heartbeat intervals. */
        assert_true(timing->lease_ms + timing->hold_ms < timing->heartbeat_ms * 3 / 2);
        device_config_fini(&config);
        for (size_t key = 0; key < 4; key++)
            if (values[key] != 0)
                remove_key(names[key]);
    }
}

TEST(times_for_a_ring_change_are_derived_from_the_token_timeout)
{
    number("runtime.config.totem.token", KEY_U32, 3000);
    number("runtime.config.totem.consensus", KEY_U32, 3600);
    accept();
    assert_int_equal(config.agent.timing.token_ms, 3000);
    assert_int_equal(config.agent.timing.ring_change_ms, 6600);
    assert_int_equal(config.agent.timing.skew_ms, 3800);
    device_config_fini(&config);
}

TEST(without_arbiter_option_accepts_seconds_or_always)
{
    static const struct {
        const char *text;
        uint32_t seconds;
    } good[] = {{"0", 0}, {"20", 20}, {"86400", 86400}, {"always", WIRE_FOREVER_S}};
    static const char *const bad[] = {"", "-1", "86401", "4294967295", "5m", "on", "forever"};

    accept();
    assert_int_equal(config.agent.without_arbiter_s, 300);
    device_config_fini(&config);
    for (size_t i = 0; i < ARRAY_COUNT(good); i++) {
        text(NET "without_arbiter", good[i].text);
        accept();
        assert_int_equal(config.agent.without_arbiter_s, good[i].seconds);
        device_config_fini(&config);
        remove_key(NET "without_arbiter");
    }
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++) {
        text(NET "without_arbiter", bad[i]);
        refuse("0 (off), a number of seconds up to 86400, or always");
        remove_key(NET "without_arbiter");
    }
}

static void expect_hint(bool wanted)
{
    accept();
    assert_int_equal(strstr(config.warning, "without_arbiter: always") != NULL, wanted);
    device_config_fini(&config);
}

TEST(lms_with_wait_for_all_and_2nodelms_suggest_without_arbiter_always)
{
    text(NET "algorithm", "lms");
    expect_hint(false);
    number("quorum.wait_for_all", KEY_U8, 1);
    expect_hint(true);
    remove_key("quorum.wait_for_all");
    remove_key(NET "algorithm");
    text(NET "algorithm", "2nodelms");
    expect_hint(true);
    text(NET "without_arbiter", "300"); /* an explicit value silences the hint */
    expect_hint(false);
}

TEST(lms_does_not_require_the_device_votes_key)
{
    remove_key("quorum.device.votes");
    text(NET "algorithm", "lms");
    accept();
    device_config_fini(&config);
}

TEST(ffsplit_refuses_a_device_with_two_votes)
{
    remove_key("quorum.device.votes");
    number("quorum.device.votes", KEY_U32, 2);
    refuse("quorum.device.votes");
}

TEST(ffsplit_requires_exactly_one_vote_per_node)
{
    number("nodelist.node.0.quorum_votes", KEY_U32, 1);
    accept();
    device_config_fini(&config);
    text("nodelist.node.1.name", "n2");
    number("nodelist.node.1.quorum_votes", KEY_U32, 2);
    refuse("node 2 (n2) has 2 votes");
    remove_key("nodelist.node.1.quorum_votes");
    number("nodelist.node.1.quorum_votes", KEY_U32, 0);
    refuse("node 2 (n2) has 0 votes");
    text(NET "algorithm", "lms");
    accept();
    device_config_fini(&config);
}

TEST(running_device_accepts_a_node_with_two_votes_and_warns)
{
    limits.is_running = true;
    number("nodelist.node.1.quorum_votes", KEY_U32, 2);
    accept();
    assert_int_equal(config.unequal_node, 2);
    assert_non_null(strstr(config.warning, "has 2 votes"));
    device_config_fini(&config);
}

TEST(lms_with_zero_device_votes_causes_a_warning)
{
    remove_key("quorum.device.votes");
    number("quorum.device.votes", KEY_U32, 0);
    text(NET "algorithm", "lms");
    accept();
    assert_non_null(strstr(config.warning, "quorum.device.votes is 0"));
    device_config_fini(&config);
}

TEST(node_list_is_read_in_order_without_duplicates)
{
    text("nodelist.node.2.name", "again");
    number("nodelist.node.2.nodeid", KEY_U32, 1);
    text("nodelist.node.10.ring0_addr", "10.0.0.7");
    text("nodelist.node.11.other", "x");
    text("nodelist.node.12", "x");
    text("nodelist.node..name", "x");
    number("nodelist.local_node_pos", KEY_U32, 1);
    accept();
    assert_int_equal(config.agent.node_count, 3);
    assert_int_equal(config.agent.nodes[2].node_id, 10u << 24 | 7);
    device_config_fini(&config);
}

TEST(clear_node_high_bit_applies_to_ids_derived_from_addresses)
{
    text("nodelist.node.2.ring0_addr", "192.0.2.1");
    text("totem.clear_node_high_bit", "yes");
    accept();
    assert_int_equal(config.agent.nodes[2].node_id, (192u << 24 | 2 << 8 | 1) & INT32_MAX);
    device_config_fini(&config);
}

TEST(node_without_an_id_is_rejected_with_its_list_position)
{
    static const char *const not_ipv4[] = {"node7.example", "10.0.0.+7", "10.0.0.256", "10.0.0.7.example"};

    for (size_t i = 0; i < ARRAY_COUNT(not_ipv4); i++) {
        text("nodelist.node.7.ring0_addr", not_ipv4[i]);
        refuse("nodelist.node.7");
        remove_key("nodelist.node.7.ring0_addr");
    }
}

TEST(empty_nodelist_is_rejected)
{
    remove_key("nodelist.node.0.ring0_addr");
    remove_key("nodelist.node.1.ring0_addr");
    refuse("nodelist");
}

TEST(heuristics_are_active_only_with_a_mode_and_a_command)
{
    text(HEURISTICS "mode", "sync");
    accept();
    assert_false(config.agent.heuristics_active);
    assert_non_null(strstr(config.warning, "exec_NAME"));
    device_config_fini(&config);
    text(HEURISTICS "exec_ping", "/bin/ping\n-c1 a");
    accept();
    assert_true(config.agent.heuristics_active);
    assert_string_equal(config.heuristics.execs[0].name, "ping");
    assert_string_equal(config.heuristics.execs[0].command, "/bin/ping -c1 a");
    device_config_fini(&config);
}

TEST(malformed_heuristics_command_is_rejected)
{
    static const char *const bad[] = {"'/bin/false", "/bin/echo \"a", "/bin/true \\", "   "};

    text(HEURISTICS "mode", "on");
    text(HEURISTICS "exec_good", "/bin/true 'a\nb'"); /* a newline counts as a blank */
    accept();
    device_config_fini(&config);
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++) {
        text(HEURISTICS "exec_bad", bad[i]);
        refuse("exec_bad");
        remove_key(HEURISTICS "exec_bad");
    }
}

TEST(heuristics_command_with_an_invalid_key_name_is_ignored_with_a_warning)
{
    text(HEURISTICS "exec_", "/bin/true");
    text(HEURISTICS "exec_a.b", "/bin/true");
    accept();
    assert_int_equal(config.heuristics.exec_count, 0);
    assert_non_null(strstr(config.warning, "exec_a.b"));
    device_config_fini(&config);
}

TEST(too_many_heuristics_commands_are_rejected)
{
    for (int i = 0; i < 33; i++) {
        char name[64];

        snprintf(name, sizeof(name), HEURISTICS "exec_%d", i);
        text(name, "/bin/true");
    }
    refuse("exec_NAME");
}

TEST(keys_beyond_the_limit_are_refused)
{
    static const char overlong[KEYS_TEXT_MAX + 1];

    assert_int_equal(keys_add_text(&keys, "key", overlong, sizeof(overlong)), Q_ERR_LIMIT);
    while (keys.count < KEYS_MAX)
        text("key", "value");
    assert_int_equal(keys_add_number(&keys, "key", KEY_U8, 1), Q_ERR_LIMIT);
}

TEST(subsystem_debug_level_overrides_the_global_one)
{
    text("logging.debug", "on");
    accept();
    assert_int_equal(config.debug, DEVICE_DEBUG_ON);
    device_config_fini(&config);
    text("logging.logger_subsys.QDEVICE.debug", "trace");
    accept();
    assert_int_equal(config.debug, DEVICE_DEBUG_TRACE);
    device_config_fini(&config);
}

/* The log does no escaping of its own. */
TEST(invalid_values_are_escaped_in_messages)
{
    text("logging.debug", "\x1b[31m\n");
    accept();
    assert_non_null(strstr(config.warning, "\"\\x1b[31m\\x0a\""));
    device_config_fini(&config);
    text(NET "tls", "o\x07n\xff");
    refuse(NET "tls is \"o\\x07n\\xff\"");
}

TEST(overlong_or_unprintable_host_name_is_rejected)
{
    char longer[300];

    memset(longer, 'a', sizeof(longer) - 1);
    longer[sizeof(longer) - 1] = '\0';
    remove_key(NET "host");
    text(NET "host", longer);
    refuse(NET "host");
    remove_key(NET "host");
    text(NET "host", "a\nb");
    refuse(NET "host contains \"a\\x0ab\"");
}

/* No arbiter would accept a message with this value. */
TEST(cluster_name_too_long_for_a_message_is_rejected)
{
    static char longer[60000];

    memset(longer, 'a', sizeof(longer) - 1);
    remove_key("totem.cluster_name");
    text("totem.cluster_name", longer);
    refuse("totem.cluster_name");
}

TEST(node_id_zero_is_rejected)
{
    remove_key("runtime.votequorum.this_node_id");
    number("runtime.votequorum.this_node_id", KEY_U32, 0);
    refuse("runtime.votequorum.this_node_id");
}

/* An interval of zero would make the device spin. */
TEST(zero_timeouts_are_raised_to_a_minimum)
{
    limits.heartbeat_ms_min = 1;
    number("quorum.device.timeout", KEY_U32, 0);
    number("quorum.device.sync_timeout", KEY_U32, 0);
    accept();
    assert_int_equal(config.agent.timing.echo_ms, 1);
    assert_int_equal(config.heuristics.interval_ms, limits.heuristics_interval_ms_min);
    assert_int_equal(config.heuristics.timeout_ms, 1);
    assert_int_equal(config.heuristics.sync_timeout_ms, 1);
    device_config_fini(&config);
}

TEST(announced_heuristics_time_stays_below_sync_timeout)
{
    text("quorum.device.heuristics.mode", "sync");
    text("quorum.device.heuristics.exec_ping", "/bin/true");
    accept();
    assert_int_equal(config.agent.heuristics_ms, 16000);
    assert_int_equal(timing_heuristics_ms(&config.agent.timing, 60000), 24000);
    device_config_fini(&config);
}

TEST(stale_node_option_accepts_only_wait_or_vote)
{
    accept();
    assert_false(config.agent.stale_is_set);
    device_config_fini(&config);
    for (int waits = 0; waits <= 1; waits++) {
        text(NET "stale_node", waits ? "wait" : "vote");
        accept();
        assert_true(config.agent.stale_is_set);
        assert_int_equal(config.agent.stale_waits, waits);
        device_config_fini(&config);
        remove_key(NET "stale_node");
    }
    text(NET "stale_node", "yes");
    refuse("wait or vote");
}

/* A rolling upgrade would cause a false warning if the value changed. */
TEST(quorum_digest_is_that_of_version_0_1_0_and_ignores_explicit_defaults)
{
    const uint32_t digest = 2990096590u;

    assert_int_equal(device_config_quorum_digest(&keys), digest);
    number("quorum.two_node", KEY_U8, 0);
    number("quorum.device.timeout", KEY_U32, 10000);
    number("quorum.device.sync_timeout", KEY_U32, 30000);
    text(NET "port", "5404");
    assert_int_equal(device_config_quorum_digest(&keys), digest);
}

TEST(quorum_digest_changes_with_each_setting)
{
    static const char *const names[] = {"quorum.two_node",         "quorum.wait_for_all",
                                        "quorum.auto_tie_breaker", "quorum.last_man_standing",
                                        "quorum.allow_downscale",  "quorum.device.votes",
                                        "quorum.device.timeout",   "quorum.device.sync_timeout"};

    remove_key("quorum.device.votes");
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        uint32_t before = device_config_quorum_digest(&keys);

        number(names[i], strstr(names[i], "device") != NULL ? KEY_U32 : KEY_U8, 1);
        assert_int_not_equal(device_config_quorum_digest(&keys), before);
    }
}

static bool lease_is_too_long(uint32_t token_ms, uint32_t sync_timeout_ms, uint32_t heartbeat_ms_min)
{
    const struct timing_input input = {.token_ms = token_ms,
                                       .consensus_ms = token_ms * 6 / 5,
                                       .device_timeout_ms = TIMING_DEVICE_TIMEOUT_DEFAULT_MS,
                                       .sync_timeout_ms = sync_timeout_ms,
                                       .heartbeat_ms_min = heartbeat_ms_min,
                                       .heartbeat_ms_max = limits.heartbeat_ms_max};
    struct timing timing;

    timing_derive(&input, &timing);
    return timing.lease_is_too_long;
}

TEST(lease_is_too_long_if_it_outlasts_the_survivors_wait_for_a_verdict)
{
    for (uint32_t token_ms = 1000; token_ms <= 30000; token_ms += 500)
        for (uint32_t sync_timeout_ms = 1000; sync_timeout_ms <= 60000; sync_timeout_ms += 1000)
            assert_false(lease_is_too_long(token_ms, sync_timeout_ms, limits.heartbeat_ms_min));
    assert_true(lease_is_too_long(3000, 30000, 30000));
    assert_false(lease_is_too_long(3000, 40000, 30000));
    assert_true(lease_is_too_long(3000, 4000, 8000));
    assert_true(lease_is_too_long(500, 1000, limits.heartbeat_ms_min));
}

/* ---- without memory ---- */

/*
 * The linker's --wrap would miss the allocations inside strdup(), so these tests replace the allocator. That
 * needs glibc, and the sanitizers have an allocator of their own.
 */
#if defined(__GLIBC__) && !defined(Q_SANITIZED)
void *__libc_malloc(size_t size);
void *__libc_calloc(size_t count, size_t size);
void *__libc_realloc(void *old, size_t size);

/* Each allocation counts this down, and the allocation that reaches 0 fails. */
static volatile unsigned countdown;

static bool fails(void)
{
    return countdown > 0 && --countdown == 0;
}

void *malloc(size_t size)
{
    return fails() ? NULL : __libc_malloc(size);
}

void *calloc(size_t count, size_t size)
{
    return fails() ? NULL : __libc_calloc(count, size);
}

void *realloc(void *old, size_t size)
{
    return fails() ? NULL : __libc_realloc(old, size);
}

TEST(configuration_is_refused_if_any_allocation_fails)
{
    enum q_err err;
    unsigned nth = 0;

    text(HEURISTICS "exec_ping", "/bin/ping a");
    do {
        strcpy(why.text, "uninitialised");
        countdown = ++nth;
        err = device_config_parse(&keys, &limits, &config, &why);
        assert_int_equal(err, countdown == 0 ? Q_ERR_NO_MEMORY : Q_OK);
        assert_string_equal(why.text, ""); /* the caller logs any other text */
    } while (err != Q_OK);
    countdown = 0;
    assert_true(nth > 1);
    device_config_fini(&config);
}

TEST(key_is_not_added_if_its_name_or_its_text_cannot_be_copied)
{
    size_t count = keys.count;

    for (unsigned nth = 1; nth <= 2; nth++) {
        countdown = nth;
        assert_int_equal(keys_add_text(&keys, "key", "value", strlen("value")), Q_ERR_NO_MEMORY);
        assert_int_equal(keys.count, count);
    }
}

TEST(key_is_not_added_if_the_list_cannot_grow)
{
    while (keys.count < keys.capacity)
        text("key", "value");
    countdown = 1;
    assert_int_equal(keys_add_number(&keys, "key", KEY_U8, 1), Q_ERR_NO_MEMORY);
    assert_int_equal(keys.count, keys.capacity);
}
#endif
