/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/settings.h"

#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/well_known.h"
#include "common/os/arbiter_paths.h"
#include "common/os/kept_text.h"

#ifdef Q_STATIC
#define ENROL_PROGRAM "/proc/self/exe" /* the static executable chooses its role by argv[0] */
#else
#define ENROL_PROGRAM Q_LIBEXECDIR "/corosync-qnetd-enrol"
#endif

static void set_defaults(struct settings *settings)
{
    *settings = (struct settings){
        .daemon = {.lock_file = arbiter_path(ARBITER_PATH_LOCK),
                   .local_socket_file = arbiter_path(ARBITER_PATH_SOCKET),
                   .ipc_max_send_size = 10485760},
        .listen_port = ARBITER_PORT_DEFAULT,
        .listen_backlog = 4096, /* enough for a whole site that reconnects at once */
        .max_client_send_buffers = 32,
        .max_handshakes = 1000,
        .nss = {.dir = arbiter_path(ARBITER_PATH_NSS), .nickname = "QNetd Cert"},
        .durable_dir = arbiter_path(ARBITER_PATH_DURABLE),
        .enrolment = true,
        .enrol_program = ENROL_PROGRAM,
    };
    arbiter_settings_default(&settings->logic);
}

/* Adds a value of cert_nickname. Those beyond the limit are only counted, for read_options() to refuse. */
static void add_nickname(void *context, const char *nickname)
{
    struct settings *settings = context;

    for (size_t i = 0; i < MIN(settings->nickname_count, SETTINGS_NICKNAMES_MAX); i++) {
        if (strcmp(settings->nicknames[i], nickname) == 0)
            return;
    }
    if (settings->nickname_count < SETTINGS_NICKNAMES_MAX)
        settings->nicknames[settings->nickname_count] = nickname;
    settings->nickname_count++;
    settings->nss.nickname = settings->nicknames[0];
}

static enum q_err read_options(struct settings *settings, int argc, char **argv, struct q_failure *why)
{
    static const char *const leases[] = {"upstream", "strict", NULL};
    static const char *const tls_modes[] = {"off", "on", "req", "required", NULL};
    int tls = (int)settings->logic.tls, strict = settings->logic.strict;
    const struct option_row advanced[] = {
        {0, "listen_backlog", .number = &settings->listen_backlog, .min = 1, .max = INT32_MAX},
        {0, "max_client_send_buffers", .number = &settings->max_client_send_buffers, .min = 2},
        {0, "max_client_send_size", .number32 = &settings->logic.maximum_reply_size, .min = 16},
        {0, "max_client_receive_size", .number32 = &settings->logic.maximum_request_size, .min = 16},
        {0, "nss_db_dir", .text = &settings->nss.dir},
        {0, "cert_nickname", .take = add_nickname, .context = settings},
        {0, "heartbeat_interval_min", .number32 = &settings->logic.heartbeat_ms_min, .min = 1},
        {0, "heartbeat_interval_max", .number32 = &settings->logic.heartbeat_ms_max, .min = 1},
        {0, "dpd_enabled", .on_off = &settings->logic.dpd_enabled},
        {0, "dpd_interval_coefficient", .permille = &settings->logic.dpd_coefficient_permille, .min = 1000,
         .max = 1000000},
        {0, "keep_active_partition_tie_breaker", .on_off = &settings->logic.keep_active_partition},
        {0, "state_dir", .text = &settings->state_dir},
        {0, "durable_dir", .text = &settings->durable_dir},
        {0, "lease_margin", .number32 = &settings->logic.lease_margin_ms, .max = 600000},
        {0, "init_timeout", .number32 = &settings->logic.init_timeout_ms, .min = 1000, .max = 3600000},
        {0, "max_nodes_per_cluster", .number32 = &settings->logic.nodes_per_cluster_max, .min = 1,
         .max = WIRE_NODES_MAX},
        {0, "max_handshakes", .number = &settings->max_handshakes, .min = 1},
        {0, "tls_cert_file", .text = &settings->pem.cert_file},
        {0, "tls_key_file", .text = &settings->pem.key_file},
        {0, "tls_ca_file", .text = &settings->pem.ca_file},
        {0, "nss_pwd_file", .text = &settings->nss.password_file},
        {0, "enrolment", .on_off = &settings->enrolment},
        {0, "enrol_program", .text = &settings->enrol_program},
        {0, "etcd", .text = &settings->etcd},
        {0, "etcd_prefix", .text = &settings->etcd_prefix},
        {0, "etcd_ca_file", .text = &settings->etcd_ca_file},
        {0, "etcd_cert_file", .text = &settings->etcd_cert_file},
        {0, "etcd_key_file", .text = &settings->etcd_key_file},
        {0, "etcd_user", .text = &settings->etcd_user},
        {0, "etcd_password_file", .text = &settings->etcd_password_file},
        {0, "vote_lease", .choice = &strict, .choices = leases},
        {0, "dpd_interval", .is_obsolete = true},
        {0},
    };
    const struct option_row rows[] = {
        {'4', .select = &settings->family},
        {'6', .select = &settings->family},
        {'l', .text = &settings->listen_address},
        {'p', .number = &settings->listen_port, .min = 1, .max = 65535,
         .expected = "is not a port number (1 to 65535)"},
        {'s', .choice = &tls, .choices = tls_modes, .expected = "must be on, off, req or required"},
        {'c', .on_off = &settings->logic.client_cert_required, .expected = "must be on or off"},
        {'m', .number = &settings->clients_max, .max = INT64_MAX, .expected = "is not a number of clients"},
        {0},
    };
    enum q_err err = daemon_parse(&settings->daemon, rows, advanced, argc, argv, why);

    settings->logic.tls = tls >= (int)WIRE_TLS_REQUIRED ? WIRE_TLS_REQUIRED : (enum wire_tls_supported)tls;
    settings->logic.strict = strict == 1;
    settings->logic.clients_max =
        settings->clients_max > UINT32_MAX ? UINT32_MAX : (uint32_t)settings->clients_max;
    settings->logic.shared = settings->etcd != NULL;
    if (err == Q_OK && settings->nickname_count > SETTINGS_NICKNAMES_MAX)
        return q_fail(why, Q_ERR_INVALID, "Option -S: cert_nickname can be given at most %d times",
                      SETTINGS_NICKNAMES_MAX);
    return err;
}

static bool add_etcd_member(struct settings *settings, const char *url, size_t length)
{
    size_t scheme = 0;

    if (strncmp(url, "https://", 8) == 0)
        scheme = 8;
    else if (strncmp(url, "http://", 7) == 0)
        scheme = 7;
    if (length > 0 && url[length - 1] == '/')
        length--;
    if (scheme == 0 || length <= scheme || scheme + strcspn(url + scheme, "+/@; ") != length ||
        length >= SETTINGS_ETCD_URL_SIZE || settings->etcd_member_count == SETTINGS_ETCD_MEMBERS_MAX)
        return false;
    memcpy(settings->etcd_members[settings->etcd_member_count++], url, length);
    return true;
}

static enum q_err read_etcd(struct settings *settings, struct q_failure *why)
{
    const char *url = settings->etcd;

    if ((settings->etcd_cert_file == NULL) != (settings->etcd_key_file == NULL))
        return q_fail(why, Q_ERR_INVALID, "etcd_cert_file and etcd_key_file must be set together");
    if ((settings->etcd_user == NULL) != (settings->etcd_password_file == NULL))
        return q_fail(why, Q_ERR_INVALID, "etcd_user and etcd_password_file must be set together");
    /*
     * Refuse etcd_* settings without `etcd`: an arbiter that was meant for a group must not run on its own.
     */
    if (url == NULL && (settings->etcd_prefix != NULL || settings->etcd_ca_file != NULL ||
                        settings->etcd_cert_file != NULL || settings->etcd_user != NULL))
        return q_fail(why, Q_ERR_INVALID, "The etcd_* settings require the etcd setting");
    if (url == NULL)
        return Q_OK;
    if (!settings->logic.strict)
        return q_fail(why, Q_ERR_INVALID, "etcd needs vote_lease=strict: otherwise votes are not recorded");
    if (settings->logic.tls != WIRE_TLS_REQUIRED || !settings->logic.client_cert_required)
        return q_fail(why, Q_ERR_INVALID,
                      "etcd needs -s req and -c on: otherwise anybody can fill it with clusters");
    do {
        size_t length = strcspn(url, "+");

        if (!add_etcd_member(settings, url, length))
            return q_fail(
                why, Q_ERR_INVALID,
                "etcd must be 1 to %d URLs joined by +, such as https://10.0.0.1:2379+https://10.0.0.2:2379",
                SETTINGS_ETCD_MEMBERS_MAX);
        url += length;
    } while (*url++ != '\0');
    if (settings->etcd_prefix == NULL)
        settings->etcd_prefix = "/quorate";
    return Q_OK;
}

enum q_err settings_parse(struct settings *settings, int argc, char **argv, struct q_failure *why)
{
    enum q_err err;

    set_defaults(settings);
    err = read_options(settings, argc, argv, why);
    if (err != Q_OK || settings->daemon.command != SETTINGS_RUN)
        return err;
    /*
     * By default, the state is kept beside the lock file, which shows whether another arbiter has run since.
     */
    settings->state_dir_is_default = settings->state_dir == NULL;
    if (settings->state_dir_is_default)
        settings->state_dir = kept_text("%s/state", dirname(kept_text("%s", settings->daemon.lock_file)));
    if (daemon_check_pem("", settings->pem.cert_file, settings->pem.key_file, settings->pem.ca_file, why) !=
        Q_OK)
        return Q_ERR_INVALID;
    if (settings->logic.heartbeat_ms_min > settings->logic.heartbeat_ms_max)
        return q_fail(why, Q_ERR_INVALID, "heartbeat_interval_min is above heartbeat_interval_max");
    return read_etcd(settings, why);
}
