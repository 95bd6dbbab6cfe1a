/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests reloading the configuration (docs/spec/corosync-conf.md section 9): which values change, which are
 * kept, which are refused, and the order in which keys are updated.
 */
#include "common/base/array.h"
#include "core/config/votequorum_config.h"
#include "tests/unit/core/support/config_host.h"
#include "tests/unit/support/unit.h"

static struct config_host_loaded now, next;
static struct cmap_store live;
static struct cmap_changes changes;
static struct cmap_client client;

/* Returns a two-node configuration, with extra lines for the totem section, each node, and the top level. */
static const char *conf(const char *totem, const char *one, const char *two, const char *rest)
{
    static char text[4096];

    snprintf(text, sizeof(text),
             "totem {\nversion: 2\ncluster_name: demo\n%s}\nnodelist {\nnode {\nname: n1\nnodeid: 1\n%s}\n"
             "node {\nname: n2\nnodeid: 2\n%s}\n}\nquorum {\nprovider: corosync_votequorum\n}\n%s",
             totem, one, two, rest);
    return text;
}

#define ONE "ring0_addr: 10.4.0.1\n"
#define TWO "ring0_addr: 10.4.0.2\n"

static void start(const char *text)
{
    struct cmap_value value;

    assert_int_equal(config_host_load(&now, text, strlen(text), NULL), Q_OK);
    assert_int_equal(core_config_publish(&now.config, &now.map.keys, NULL), CS_ERROR_OK);
    cmap_store_init(&live);
    for (const char *name = cmap_store_next(&now.map.keys, "", "", &value); name != NULL;
         name = cmap_store_next(&now.map.keys, "", name, &value))
        assert_int_equal(cmap_store_set(&live, name, value, NULL), CS_ERROR_OK);
    cmap_client_init(&client, 1);
    cmap_changes_init(&changes);
}

static int set_up(void **state)
{
    (void)state;
    start(conf("", ONE, TWO, ""));
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    config_host_loaded_fini(&now);
    config_host_loaded_fini(&next);
    cmap_client_fini(&live, &client);
    cmap_changes_fini(&changes);
    cmap_store_fini(&live);
    return 0;
}

FIXTURE(set_up, tear_down);

static enum q_err reload(const char *text)
{
    enum q_err err;

    config_host_loaded_fini(&next);
    err = config_host_load(&next, text, strlen(text), &live);
    if (err == Q_OK)
        err = config_reload_check(&now.config, &next.config, &next.map, &next.report);
    return err;
}

static void load_good(const char *text, size_t warning_count)
{
    enum q_err err = reload(text);

    if (err != Q_OK)
        fail_msg("refused: %s", next.report.items[0].text);
    assert_int_equal(next.report.count, warning_count);
    assert_int_equal(config_reload_apply(&live, &next.map, &next.config, &changes), CS_ERROR_OK);
}

static void load_bad(const char *text, const char *sentence)
{
    assert_int_equal(reload(text), Q_ERR_INVALID);
    assert_non_null(strstr(conf_report_first_error(&next.report)->text, sentence));
}

static const char *live_text(const char *key)
{
    const char *text = cmap_store_text(&live, key);

    return text == NULL ? "" : text;
}

static uint64_t live_u32(const char *key)
{
    uint64_t number = UINT64_MAX;

    cmap_store_number(&live, key, CMAP_U32, &number);
    return number;
}

TEST(reloading_an_unchanged_file_changes_no_key)
{
    uint64_t handle;

    assert_int_equal(cmap_tracker_add(&live, &client, "", 15, 0, &handle), CS_ERROR_OK);
    load_good(conf("", ONE, TWO, ""), 0);
    assert_int_equal(changes.count, 0);
}

TEST(reload_of_the_token_timeout_updates_derived_timeouts)
{
    load_good(conf("token: 2000\njoin: 60\n", ONE, TWO, ""), 0);
    assert_int_equal(live_u32("totem.token"), 2000);
    assert_int_equal(live_u32("runtime.config.totem.consensus"), 2400);
    assert_int_equal(live_u32("runtime.config.totem.interface.0.knet_ping_timeout"), 1000);
    load_bad(conf("token: 5\n", ONE, TWO, ""), "totem.token is only 5 ms");
    assert_int_equal(live_u32("totem.token"), 2000);
}

TEST(keys_that_cannot_be_reloaded_keep_their_value)
{
    static const char *const changed[] = {"transport: udpu\n", "ip_version: ipv4\n", "threads: 3\n",
                                          "netmtu: 1200\n",    "rrp_mode: x\n",      "version: 3\n",
                                          "cluster_name: x\n"};

    for (size_t i = 0; i < ARRAY_COUNT(changed); i++) {
        load_good(conf(changed[i], ONE, TWO, ""), 1);
        assert_non_null(strstr(next.report.items[0].text, "keeps its previous value at a reload"));
    }
    assert_string_equal(live_text("totem.cluster_name"), "demo");
    assert_string_equal(live_text("totem.transport"), "");
    load_good(
        conf("", ONE, TWO, "system {\nsched_rr: no\nstate_dir: /tmp\nfoo: x\n}\nquorum {\nprovider: x\n}\n"),
        3);
    assert_string_equal(live_text("system.sched_rr"), "");
    assert_string_equal(live_text("system.foo"), "x");
    assert_string_equal(live_text("quorum.provider"), "corosync_votequorum");
}

TEST(key_that_cannot_be_reloaded_survives_removal_from_the_file)
{
    tear_down(state);
    start(conf("transport: udpu\n", ONE, TWO, ""));
    load_good(conf("", ONE, TWO, ""), 1);
    assert_int_equal(next.config.transport, CORE_TRANSPORT_UDPU);
    assert_string_equal(live_text("totem.transport"), "udpu");
}

TEST(reload_can_add_and_remove_nodes)
{
    load_good(conf("", ONE, TWO "}\nnode {\nnodeid: 7\nname: n7\nring0_addr: n7\n", ""), 0);
    assert_int_equal(live_u32("runtime.config.totem.token"), 3650);
    load_good(conf("", ONE, "ring0_addr: 10.4.0.2\nnodeid: 4\n", ""), 0);
    assert_null(cmap_store_text(&live, "nodelist.node.2.name"));
    assert_int_equal(live_u32("nodelist.local_node_pos"), 0);
    load_good(conf("", ONE, TWO "quorum_votes: 3\n", ""), 0);
}

TEST(reload_rejects_address_changes_and_invalid_files)
{
    load_bad(conf("", ONE, "ring0_addr: 10.4.0.3\n", ""),
             "a reload cannot change nodelist.node.1.ring0_addr from 10.4.0.2 to 10.4.0.3");
    load_bad(conf("", "ring0_addr: 10.5.0.1\n", TWO, ""), "ring0_addr from 10.4.0.1 to 10.5.0.1");
    load_bad(conf("interface {\nknet_transport: sctp\n}\n", ONE, TWO, ""),
             "totem.interface.0.knet_transport from udp to sctp");
    load_bad(conf("ip_dscp: ef\n", ONE, TWO, ""), "totem.ip_dscp from 0 to 46");
    load_bad(conf("", "ring0_addr: 10.4.0.1\nnodeid: 5\n", TWO, ""),
             "the nodeid of this node cannot change from 1 to 5");
    load_bad(conf("", "ring0_addr: 10.4.0.9\nname: x\n", TWO, ""), "is missing from the nodelist");
    load_bad(conf("", ONE, TWO, "}\n"), "closes no section");
    load_bad(conf("interface {\nmcastport: 6000\n}\n", ONE, TWO, ""),
             "totem.interface.0.mcastport from 5405 to");
    load_bad(conf("", ONE, TWO, "logging {\ndebug: foo\n}\n"), "logging.debug cannot be \"foo\"");
    assert_string_equal(live_text("logging.debug"), "");
}

/* A reload must refuse the same conflicts as a start does. */
TEST(reload_rejects_conflicting_quorum_options)
{
    load_bad(conf("", ONE, TWO, "quorum {\ntwo_node: 1\ndevice {\nmodel: net\nvotes: 1\n}\n}\n"),
             "quorum.two_node is on, which conflicts");
    assert_non_null(strstr(conf_report_first_error(&next.report)->advice, "remove two_node"));
    load_bad(conf("", ONE, TWO, "quorum {\nexpected_votes: 3\ndevice {\nmodel: net\n}\n}\n"),
             "quorum.device.votes has no default");
    load_bad(conf("", ONE, TWO "quorum_votes: 2\n", "quorum {\ndevice {\nmodel: net\n}\n}\n"),
             "quorum.device.votes has no default");
    /* auto_tie_breaker is gone from the file, but stays in effect until a restart, so it still conflicts. */
    tear_down(state);
    start(conf("", ONE, TWO, "quorum {\nauto_tie_breaker: 1\n}\n"));
    load_bad(conf("", ONE, TWO, "quorum {\ndevice {\nmodel: net\nvotes: 1\n}\n}\n"),
             "quorum.auto_tie_breaker is on, which conflicts");
}

TEST(reload_rejects_changed_multicast_settings)
{
    tear_down(state);
    start(conf("transport: udp\n", ONE, TWO, ""));
    load_good(conf("transport: udp\n", ONE, TWO, ""), 0);
    load_bad(conf("transport: udp\ninterface {\nmcastaddr: 239.1.1.1\n}\n", ONE, TWO, ""),
             "cannot change totem.interface.0.mcastaddr");
    load_bad(conf("transport: udp\ninterface {\nttl: 3\n}\n", ONE, TWO, ""),
             "cannot change totem.interface.0.ttl");
    load_bad(conf("transport: udp\ninterface {\nbroadcast: yes\n}\n", ONE, TWO, ""),
             "cannot change totem.interface.0.mcastaddr");
}

TEST(reload_can_add_and_remove_a_link)
{
    load_good(conf("interface {\nlinknumber: 1\nknet_ping_timeout: 99\n}\n", ONE "ring1_addr: 10.5.0.1\n",
                   TWO "ring1_addr: 10.5.0.2\n", ""),
              0);
    assert_int_equal(live_u32("runtime.config.totem.interface.1.knet_ping_timeout"), 99);
    assert_string_equal(live_text("totem.interface.1.bindnetaddr"), "10.5.0.1");
    config_host_loaded_fini(&now);
    now = next;
    config_host_loaded_init(&next);
    load_good(conf("interface {\nknet_link_priority: 4\n}\n", ONE, TWO, ""), 0);
    assert_int_equal(live_u32("runtime.config.totem.interface.1.knet_ping_timeout"), UINT64_MAX);
    assert_string_equal(live_text("totem.interface.1.bindnetaddr"), "");
}

TEST(options_that_need_a_restart_are_not_applied_by_a_reload)
{
    struct votequorum_config quorum;

    load_good(conf("link_mode: active\n", ONE, TWO,
                   "quorum {\nwait_for_all: 1\nlast_man_standing: 1\nlast_man_standing_window: "
                   "7\nauto_tie_breaker: 1\n"
                   "auto_tie_breaker_node: 2\nexpected_votes_tracking: 1\n}\n"),
              7);
    assert_int_equal(next.config.link_mode, CORE_LINK_PASSIVE);
    /* Cmap shows the value in effect, not the file's. */
    assert_string_equal(live_text("totem.link_mode"), "");
    votequorum_config_read(&quorum, &live);
    assert_false(quorum.wait_for_all || quorum.last_man_standing);
    assert_int_equal(quorum.last_man_standing_window_ms, 10000);
}

TEST(reload_accepts_crypto_logging_and_quorum_changes)
{
    load_good(conf("secauth: on\nkeyfile: /key128\n", ONE, TWO, ""), 0);
    load_bad(conf("crypto_hash: sha256\nkeyfile: /key128\n", ONE, TWO, ""), "without crypto_cipher");
    load_bad(conf("crypto_hash: sha256\nkeyfile: /missing\n", ONE, TWO, ""), "No such file");
    load_good(conf("", ONE, TWO, "logging {\ndebug: on\n}\n"), 0);
    assert_string_equal(live_text("logging.debug"), "on");
    load_good(conf("", ONE, TWO, "quorum {\nexpected_votes: 5\n}\n"), 0);
    load_good(conf("", ONE, TWO, "quorum {\ndevice {\nmodel: net\nvotes: 1\n}\n}\n"), 0);
}

TEST(reload_notifies_trackers_of_key_changes_in_a_fixed_order)
{
    uint64_t handle;

    assert_int_equal(cmap_store_set_text(&live, "totem.own", "set by a client", NULL), CS_ERROR_OK);
    assert_int_equal(cmap_store_set_text(&live, "own.key", "set by a client", NULL), CS_ERROR_OK);
    assert_int_equal(cmap_tracker_add(&live, &client, "", 15, 0, &handle), CS_ERROR_OK);
    assert_int_equal(config_reload_begin(&live, &changes), CS_ERROR_OK);
    load_good(conf("merge: 300\n", ONE, TWO, "uidgid {\nuid: 5\n}\n"), 0);
    assert_int_equal(config_reload_end(&live, CS_ERROR_OK, NULL, &changes), CS_ERROR_OK);
    const char *const expected[] = {"config.totemconfig_reload_in_progress",
                                    "config.reload_in_progress",
                                    "totem.own",
                                    "runtime.config.totem.merge",
                                    "totem.merge",
                                    "uidgid.config.uid.5",
                                    "config.reload_status",
                                    "config.totemconfig_reload_in_progress",
                                    "config.reload_in_progress"};
    assert_int_equal(changes.count, ARRAY_COUNT(expected));
    for (size_t i = 0; i < changes.count; i++)
        assert_string_equal(changes.items[i].name, expected[i]);
    assert_int_equal(changes.items[2].event, CMAP_ON_DELETE);
    assert_int_equal(changes.items[3].event, CMAP_ON_MODIFY);
    assert_string_equal(live_text("own.key"), "set by a client");
}

/* ---- a file that does not say whether the ring is encrypted ---- */

static void restart(const char *text)
{
    tear_down(NULL);
    config_host_loaded_init(&next);
    start(text);
}

TEST(reload_after_a_key_has_appeared_is_applied_and_stays_in_plain_text)
{
    load_good(conf("keyfile: /key128\ntoken: 5000\n", ONE, TWO, ""), 1);
    assert_non_null(strstr(next.report.items[0].advice, "\"secauth: on\" or \"secauth: off\""));
    assert_string_equal(next.config.crypto_hash, "none");
    assert_int_equal(next.config.totem.token_ms, 5000);
}

TEST(reload_without_the_keys_of_encryption_keeps_the_cipher_in_use)
{
    restart(conf("crypto_cipher: aes128\ncrypto_hash: sha1\nkeyfile: /key128\n", ONE, TWO, ""));
    load_good(conf("keyfile: /key128\n", ONE, TWO, ""), 1);
    assert_string_equal(next.config.crypto_cipher, "aes128");
    assert_string_equal(next.config.crypto_hash, "sha1");
    assert_string_equal(cmap_store_text(&next.map.keys, "totem.crypto_hash"), "sha1");
}

TEST(reload_turns_encryption_off_if_the_file_says_so_or_the_key_is_gone)
{
    restart(conf("secauth: on\nkeyfile: /key128\n", ONE, TWO, ""));
    load_good(conf("secauth: off\nkeyfile: /key128\n", ONE, TWO, ""), 0);
    assert_string_equal(next.config.crypto_hash, "none");
    load_good(conf("keyfile: /missing\n", ONE, TWO, ""), 0);
    assert_string_equal(next.config.crypto_hash, "none");
}
