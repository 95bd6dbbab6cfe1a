/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests the command line of corosync-qnetd: the names and ranges of upstream's options and of Quorate's own
 * (docs/spec/tools.md sections 6 and 7).
 */
#include <stdio.h>
#include <string.h>

#include "common/base/array.h"
#include "qnetd/settings.h"
#include "tests/unit/support/unit.h"

static struct settings settings;
static struct q_failure why;

/* Splits `line` at spaces and parses the words as command-line arguments. */
static enum q_err parse(const char *line)
{
    static char copy[512];
    char *argv[16] = {(char *)"corosync-qnetd"};
    int argc = 1;
    char *rest = copy, *word;

    snprintf(copy, sizeof(copy), "%s", line);
    while ((word = strsep(&rest, " ")) != NULL) {
        if (*word != '\0')
            argv[argc++] = word;
    }
    return settings_parse(&settings, argc, argv, &why);
}

TEST(defaults_match_upstream_except_for_required_tls_and_strict_leases)
{
    struct arbiter_settings logic;

    assert_int_equal(parse(""), Q_OK);
    assert_int_equal(settings.listen_port, 5403);
    assert_int_equal(settings.logic.tls, WIRE_TLS_REQUIRED);
    assert_true(settings.logic.client_cert_required);
    assert_int_equal(settings.max_client_send_buffers, 32);
    assert_int_equal(settings.logic.maximum_reply_size, 32768);
    assert_int_equal(settings.daemon.ipc_max_clients, 10);
    assert_int_equal(settings.daemon.ipc_max_receive_size, 4096);
    assert_int_equal(settings.daemon.ipc_max_send_size, 10485760);
    assert_int_equal(settings.listen_backlog, 4096);
    assert_string_equal(settings.nss.dir, Q_CONFDIR "/qnetd/nssdb");
    assert_string_equal(settings.nss.nickname, "QNetd Cert");
    assert_string_equal(settings.daemon.lock_file, Q_RUNDIR "/corosync-qnetd/corosync-qnetd.pid");
    assert_string_equal(settings.state_dir, Q_RUNDIR "/corosync-qnetd/state");
    logic = settings.logic;
    assert_true(logic.strict);
    assert_int_equal(logic.heartbeat_ms_min, 1000);
    assert_int_equal(logic.heartbeat_ms_max, 120000);
    assert_int_equal(logic.dpd_coefficient_permille, 1500);
    assert_false(logic.keep_active_partition);
}

TEST(tls_option_accepts_req_required_on_and_off)
{
    assert_int_equal(parse("-s req"), Q_OK);
    assert_int_equal(settings.logic.tls, WIRE_TLS_REQUIRED);
    assert_int_equal(parse("-s Required"), Q_OK);
    assert_int_equal(settings.logic.tls, WIRE_TLS_REQUIRED);
    assert_int_equal(parse("-s ON"), Q_OK);
    assert_int_equal(settings.logic.tls, WIRE_TLS_SUPPORTED);
    assert_int_equal(parse("-s off"), Q_OK);
    assert_int_equal(settings.logic.tls, WIRE_TLS_UNSUPPORTED);
    assert_int_equal(parse("-s maybe"), Q_ERR_INVALID);
}

TEST(short_options_are_parsed_and_range_checked)
{
    assert_int_equal(parse("-4 -d -d -f -l 10.0.0.1 -p 6000 -c no -m 12"), Q_OK);
    assert_int_equal(settings.family, SETTINGS_FAMILY_IPV4);
    assert_int_equal(settings.daemon.debug_count, 2);
    assert_true(settings.daemon.foreground);
    assert_string_equal(settings.listen_address, "10.0.0.1");
    assert_int_equal(settings.listen_port, 6000);
    assert_false(settings.logic.client_cert_required);
    assert_int_equal(settings.clients_max, 12);
    assert_int_equal(parse("-m 9223372036854775807"), Q_OK);
    assert_int_equal(parse("-m 9223372036854775808"), Q_ERR_INVALID);
    assert_int_equal(parse("-p 0"), Q_ERR_INVALID);
    assert_int_equal(parse("-p 65536"), Q_ERR_INVALID);
    assert_int_equal(parse("-c perhaps"), Q_ERR_INVALID);
}

TEST(help_and_version_stop_parsing_of_later_options)
{
    assert_int_equal(parse("-h -p nonsense"), Q_OK);
    assert_int_equal(settings.daemon.command, SETTINGS_SHOW_HELP);
    assert_int_equal(parse("--help"), Q_OK);
    assert_int_equal(settings.daemon.command, SETTINGS_SHOW_HELP);
    assert_int_equal(parse("--version"), Q_OK);
    assert_int_equal(settings.daemon.command, SETTINGS_SHOW_VERSION);
    assert_int_equal(parse("-v"), Q_OK);
    assert_int_equal(settings.daemon.command, SETTINGS_SHOW_VERSION);
}

TEST(advanced_settings_accept_the_same_ranges_as_upstream)
{
    static const char *const good[] = {
        "listen_backlog=1",
        "max_client_send_buffers=2",
        "max_client_send_size=16",
        "max_client_receive_size=16",
        "heartbeat_interval_min=1",
        "heartbeat_interval_max=4294967295",
        "dpd_enabled=0",
        "dpd_interval_coefficient=1",
        "dpd_interval_coefficient=1000",
        "dpd_interval_coefficient=1.25",
        "dpd_interval=5",
        "local_socket_backlog=1",
        "ipc_max_clients=0",
        "ipc_max_receive_size=1024",
        "ipc_max_send_size=1024",
        "keep_active_partition_tie_breaker=on",
        "local_socket_umask=077",
        "local_socket_gid=-1",
        "NSS_DB_DIR=/x",
        "state_dir=/x",
        "vote_lease=upstream",
        "lease_margin=0",
        "init_timeout=1000",
        "max_nodes_per_cluster=1",
        "ipc_timeout=100",
        "nss_pwd_file=/x",
        "max_handshakes=1",
    };
    static const char *const bad[] = {
        "listen_backlog=0",
        "max_client_send_buffers=1",
        "max_client_send_size=15",
        "max_client_receive_size=15",
        "heartbeat_interval_min=0",
        "heartbeat_interval_max=4294967296",
        "dpd_enabled=2",
        "dpd_interval_coefficient=0.9",
        "dpd_interval_coefficient=1001",
        "dpd_interval_coefficient=nan",
        "local_socket_backlog=0",
        "ipc_max_receive_size=1023",
        "ipc_max_send_size=1023",
        "local_socket_umask=8",
        "vote_lease=loose",
        "max_nodes_per_cluster=0",
        "tls_cert_file=/x",
        "heartbeat_interval_min=5000,heartbeat_interval_max=4000",
    };
    char line[128];

    for (size_t i = 0; i < ARRAY_COUNT(good); i++) {
        snprintf(line, sizeof(line), "-S %s", good[i]);
        if (parse(line) != Q_OK)
            fail_msg("%s: %s", good[i], why.text);
    }
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++) {
        snprintf(line, sizeof(line), "-S %s", bad[i]);
        if (parse(line) != Q_ERR_INVALID)
            fail_msg("%s was taken", bad[i]);
        assert_string_not_equal(why.text, "");
    }
}

TEST(repeated_cert_nickname_adds_certificates_in_order_up_to_a_limit)
{
    char line[512] = "-S ";

    assert_int_equal(parse("-S cert_nickname=b,CERT_NICKNAME=a -S cert_nickname=b"), Q_OK);
    assert_int_equal(settings.nickname_count, 2);
    assert_string_equal(settings.nss.nickname, "b");
    assert_string_equal(settings.nicknames[1], "a");
    for (int i = 0; i <= SETTINGS_NICKNAMES_MAX; i++) {
        assert_int_equal(parse(i > 0 ? line : ""), Q_OK);
        snprintf(line + strlen(line), sizeof(line) - strlen(line), "cert_nickname=%d,", i);
    }
    assert_int_equal(parse(line), Q_ERR_INVALID);
}

TEST(obsolete_setting_is_accepted_with_a_warning)
{
    assert_int_equal(parse("-S dpd_interval=1,dpd_enabled=off"), Q_OK);
    assert_string_not_equal(why.text, "");
    assert_false(settings.logic.dpd_enabled);
}

TEST(state_directory_is_derived_from_the_lock_file_path)
{
    assert_int_equal(parse("-S lock_file=/a/b/c.pid"), Q_OK);
    assert_string_equal(settings.state_dir, "/a/b/state");
}

TEST(etcd_option_requires_valid_urls_tls_and_strict_leases)
{
    static const char *const bad[] = {
        "-S etcd=",
        "-S etcd=a:2379",
        "-S etcd=https://",
        "-S etcd=https://a+",
        "-S etcd=https://a;https://b",
        "-S etcd=https://user:password@a",
        "-S etcd=http://0+http://1+http://2+http://3+http://4+http://5+http://6+http://7+http://8+http://9",
        "-S etcd=https://a,vote_lease=upstream",
        "-S etcd=https://a -s on",
        "-S etcd=https://a -c off",
        "-S etcd=https://a,etcd_user=u",
        "-S etcd=https://a,etcd_key_file=k",
        "-S etcd_prefix=/p",
    };

    assert_int_equal(parse("-S etcd=https://a:2379/+http://[::1]:2379"), Q_OK);
    assert_int_equal(settings.etcd_member_count, 2);
    assert_string_equal(settings.etcd_members[0], "https://a:2379");
    assert_string_equal(settings.etcd_members[1], "http://[::1]:2379");
    assert_string_equal(settings.etcd_prefix, "/quorate");
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++)
        if (parse(bad[i]) != Q_ERR_INVALID)
            fail_msg("accepted: %s", bad[i]);
}
