/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/settings.h"

#include <string.h>

#include "common/base/text.h"
#include "qdevice/voter/process.h"

static void set_defaults(struct qdevice_settings *settings)
{
    *settings = (struct qdevice_settings){
        .daemon = {.lock_file = Q_RUNDIR "/corosync-qdevice/corosync-qdevice.pid",
                   .local_socket_file = Q_RUNDIR "/corosync-qdevice/corosync-qdevice.sock",
                   .ipc_max_send_size = 65536},
        .nss = {.dir = Q_CONFDIR "/qdevice/net/nssdb", .nickname = "Cluster Cert"},
        .durable_dir = Q_STATEDIR "/corosync-qdevice",
        .election_delay_ms = AGENT_ELECTION_DELAY_DEFAULT_MS,
        .votequorum_device_name = "Qdevice",
        .heuristics_max_processes = 160,
        .net_min_msg_send_size = WIRE_SIZE_DEFAULT,
        .net_max_msg_receive_size = 16777216,
        .net_max_send_buffers = 10,
        .net_nss_qnetd_cn = "Qnetd Server",
    };
    device_limits_default(&settings->limits);
}

static enum q_err check_together(const struct qdevice_settings *settings, struct q_failure *why)
{
    if (daemon_check_pem("net_", settings->pem.cert_file, settings->pem.key_file, settings->pem.ca_file,
                         why) != Q_OK)
        return Q_ERR_INVALID;
    if (settings->limits.heartbeat_ms_min > settings->limits.heartbeat_ms_max)
        return q_fail(why, Q_ERR_INVALID, "net_heartbeat_interval_min is above net_heartbeat_interval_max");
    if (strlen(settings->votequorum_device_name) >= VOTER_DEVICE_NAME_SIZE)
        return q_fail(why, Q_ERR_INVALID, "votequorum_device_name is longer than %d bytes",
                      VOTER_DEVICE_NAME_SIZE - 1);
    return Q_OK;
}

enum q_err qdevice_settings_parse(struct qdevice_settings *settings, int argc, char **argv,
                                  struct q_failure *why)
{
    static const char *const master_wins_words[] = {"model", "off", "no", "0", "on", "yes", "1", NULL};
    int master_wins = 0;
    /* Some upstream settings have no effect: the device waits for the core as long as it takes, grows its
     * buffers as needed, and kills leftover processes within a second. */
    uint64_t ignored;
    const struct option_row advanced[] = {
        {0, "max_cs_try_again", .number = &ignored, .min = 1, .max = INT32_MAX},
        {0, "votequorum_device_name", .text = &settings->votequorum_device_name},
        {0, "heuristics_ipc_max_send_buffers", .number = &ignored, .min = 10},
        {0, "heuristics_ipc_max_send_receive_size", .number = &ignored, .min = 1024},
        {0, "heuristics_min_timeout", .number32 = &settings->limits.heuristics_timeout_ms_min, .min = 250},
        {0, "heuristics_max_timeout", .number32 = &settings->limits.heuristics_timeout_ms_max, .min = 250},
        {0, "heuristics_min_interval", .number32 = &settings->limits.heuristics_interval_ms_min, .min = 250},
        {0, "heuristics_max_interval", .number32 = &settings->limits.heuristics_interval_ms_max, .min = 250},
        {0, "heuristics_max_execs", .number32 = &settings->limits.heuristics_execs_max, .min = 1, .max = 256},
        {0, "heuristics_use_execvp", .on_off = &settings->heuristics_use_execvp},
        {0, "heuristics_max_processes", .number = &settings->heuristics_max_processes, .min = 1,
         .max = INT32_MAX},
        {0, "heuristics_kill_list_interval", .number = &ignored, .min = 250},
        {0, "net_nss_db_dir", .text = &settings->nss.dir},
        {0, "net_initial_msg_receive_size", .number = &ignored, .min = 16},
        {0, "net_initial_msg_send_size", .number = &ignored, .min = 16},
        {0, "net_min_msg_send_size", .number = &settings->net_min_msg_send_size, .min = 16},
        {0, "net_max_msg_receive_size", .number = &settings->net_max_msg_receive_size, .min = 16},
        {0, "net_max_send_buffers", .number = &settings->net_max_send_buffers, .min = 2},
        {0, "net_nss_qnetd_cn", .text = &settings->net_nss_qnetd_cn},
        {0, "net_nss_client_cert_nickname", .text = &settings->nss.nickname},
        {0, "net_heartbeat_interval_min", .number32 = &settings->limits.heartbeat_ms_min, .min = 1},
        {0, "net_heartbeat_interval_max", .number32 = &settings->limits.heartbeat_ms_max, .min = 1},
        {0, "net_min_connect_timeout", .number32 = &settings->limits.connect_timeout_ms_min, .min = 1},
        {0, "net_max_connect_timeout", .number32 = &settings->limits.connect_timeout_ms_max, .min = 1},
        {0, "net_test_algorithm_enabled", .on_off = &settings->limits.test_algorithm_enabled},
        {0, "net_tls_cert_file", .text = &settings->pem.cert_file},
        {0, "net_tls_key_file", .text = &settings->pem.key_file},
        {0, "net_tls_ca_file", .text = &settings->pem.ca_file},
        {0, "net_nss_pwd_file", .text = &settings->nss.password_file},
        {0, "net_accept_expired_cert", .on_off = &settings->net_accept_expired_cert},
        {0, "durable_dir", .text = &settings->durable_dir},
        {0, "election_delay", .number32 = &settings->election_delay_ms, .min = 1000},
        {0, "master_wins", .choice = &master_wins, .choices = master_wins_words},
        {0},
    };
    enum q_err err;

    set_defaults(settings);
    err = daemon_parse(&settings->daemon, NULL, advanced, argc, argv, why);
    if (err != Q_OK || settings->daemon.command != SETTINGS_RUN)
        return err;
    /* The value "model" is not a boolean, and so leaves master_wins off. */
    (void)text_parse_bool(master_wins_words[master_wins], &settings->master_wins);
    return check_together(settings, why);
}
