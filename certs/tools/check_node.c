/* SPDX-License-Identifier: BSD-3-Clause */
/* Implements --check on a node: are its certificates usable, and can it reach the arbiter? */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "certs/enrol/ask.h"
#include "certs/logic/conf_value.h"
#include "certs/store/directory.h"
#include "certs/store/node_store.h"
#include "certs/tools/check.h"
#include "certs/tools/check_host.h"
#include "certs/tools/probe.h"
#include "certs/x509/chain.h"
#include "common/base/text.h"
#include "common/tls/expiry.h"

#define PORT_DEFAULT 5403

/* From the configuration or the command line. */
struct target {
    char cluster_name[CONF_VALUE_SIZE]; /* "": not known */
    char hosts[CONF_VALUE_SIZE];        /* separated by commas */
    const char *host;                   /* the one that is being checked */
    uint16_t port;
};

/* --- The configuration ------------------------------------------------------------------------------- */

static void find_port(struct check *check, const char *text, size_t size, struct target *target)
{
    char value[CONF_VALUE_SIZE];
    uint64_t port;

    if (!conf_value(text, size, "quorum.device.net.port", value))
        return;
    if (text_parse_number(value, 1, 65535, &port))
        target->port = (uint16_t)port;
    else
        check_find(check, CHECK_PROBLEM, "configuration",
                   "quorum.device.net.port is \"%s\": it must be a number from 1 to 65535.", value);
}

static void read_configuration(struct check *check, const struct check_node_params *params,
                               struct target *target)
{
    struct q_failure why;
    char value[CONF_VALUE_SIZE];
    char *text = NULL;
    size_t size = 0;

    if (certs_file_read(params->conf_path, &text, &size, &why) != Q_OK) {
        check_find(check, CHECK_WARNING, "configuration",
                   "%s cannot be read; cluster and arbiter are taken from the command line only.",
                   params->conf_path);
        return;
    }
    (void)conf_value(text, size, "totem.cluster_name", target->cluster_name);
    if (conf_value(text, size, "quorum.device.net.host", target->hosts)) {
        find_port(check, text, size, target);
        check_device_section(check, params->conf_path, text, size);
        check_unit(check, "corosync-qdevice");
    } else {
        check_find(
            check, params->host != NULL ? CHECK_WARNING : CHECK_PROBLEM, "configuration",
            "%s has no quorum.device.net.host: without it the device has no arbiter. Add the section shown "
            "in corosync-qdevice(8).",
            params->conf_path);
    }
    if (conf_value(text, size, "quorum.device.net.tls", value) && strcmp(value, "off") == 0)
        check_find(check, CHECK_WARNING, "configuration",
                   "quorum.device.net.tls is off: certificates are not used, and anybody can pose as this "
                   "cluster. Set it to on or required.");
    free(text);
}

static void find_target(struct check *check, const struct check_node_params *params, struct target *target)
{
    *target = (struct target){.port = PORT_DEFAULT};
    read_configuration(check, params, target);
    if (params->cluster_name != NULL)
        snprintf(target->cluster_name, sizeof(target->cluster_name), "%s", params->cluster_name);
    if (params->host != NULL)
        snprintf(target->hosts, sizeof(target->hosts), "%s", params->host);
    if (params->port != 0)
        target->port = params->port;
}

/* --- The certificates -------------------------------------------------------------------------------- */

static void check_names(struct check *check, X509 *cert, const struct target *target)
{
    struct q_failure why;

    if (target->cluster_name[0] == '\0')
        check_find(check, CHECK_WARNING, "name",
                   "the cluster's name is not known: totem.cluster_name is not set, and -n was not given.");
    else if (chain_check_name(cert, target->cluster_name, &why) != Q_OK)
        check_find(check, CHECK_PROBLEM, "name", "%s", why.text);
    else
        check_find(check, CHECK_GOOD, "name", "the certificate is for the cluster \"%s\".",
                   target->cluster_name);
}

/* Whether it is worth asking the arbiter. */
static bool check_identity(struct check *check, const struct certs_identity *identity,
                           const struct target *target)
{
    struct q_failure why;
    enum q_err err;

    if (sk_X509_num(identity->ca_certs) < 1) {
        check_find(check, CHECK_PROBLEM, "authority",
                   "no CA is trusted. Run -i -c with the arbiter's qnetd-cacert.crt, or --join.");
        return false;
    }
    for (int i = 0; i < sk_X509_num(identity->ca_certs); i++)
        check_dates(check, "authority", sk_X509_value(identity->ca_certs, i));
    if (identity->cert == NULL || identity->key == NULL) {
        check_find(check, CHECK_PROBLEM, "certificate",
                   "there is no certificate with a matching key. Get one with --join, or with -r on one "
                   "node, -s on the arbiter, -M and -m.");
        return false;
    }
    check_dates(check, "certificate", identity->cert);
    err = chain_check_client(identity, &why);
    if (err == Q_OK)
        check_find(check, CHECK_GOOD, "certificate",
                   "it is a client certificate from the CA above, and its key is present.");
    else if (err != Q_ERR_EXPIRED)
        check_find(check, CHECK_PROBLEM, "certificate", "%s", why.text);
    check_names(check, identity->cert, target);
    return true;
}

/* --- The arbiter ------------------------------------------------------------------------------------- */

/* The way of a device, up to its last step. False: there is nobody to ask further. */
static bool probe_as_device(struct check *check, const struct certs_place *place, const struct target *target,
                            bool *accepted)
{
    static const char *const what[] = {[PROBE_CONNECT] = "address",
                                       [PROBE_GREETING] = "port",
                                       [PROBE_HANDSHAKE] = "TLS",
                                       [PROBE_ACCEPTED] = "acceptance"};
    const struct probe_params params = {
        .place = place, .cluster_name = target->cluster_name, .host = target->host, .port = target->port};
    struct probe_result result;
    char expiry[EXPIRY_TEXT_SIZE];
    struct q_failure why;

    *accepted = probe_arbiter(&params, &result, &why) == Q_OK;
    if (!*accepted)
        check_find(check, CHECK_PROBLEM, what[result.step], "%s", why.text);
    if (result.step <= PROBE_HANDSHAKE)
        return result.step == PROBE_HANDSHAKE;
    check_find(check, CHECK_GOOD, "arbiter",
               "%s, port %u, speaks %s and presents a certificate that this node trusts.", target->host,
               target->port, result.tls_version);
    if (expiry_check(0, result.arbiter_not_after, (time_t)check->now) != EXPIRY_VALID) {
        expiry_text(0, result.arbiter_not_after, (time_t)check->now, expiry, sizeof(expiry));
        check_find(check, CHECK_WARNING, "arbiter", "its certificate %s: renew it.", expiry);
    }
    return true;
}

/* The arbiter's own word on the certificate, and its clock. */
static void ask_whether_accepted(struct check *check, const struct certs_identity *identity,
                                 const struct target *target, bool accepted)
{
    const struct exchange_side side = {.own = identity, .any_time = true};
    const struct q_buf nothing = {0};
    struct q_failure why;
    struct ask_answer answer;

    if (ask_arbiter(target->host, target->port, &side, &nothing, &answer, &why) != Q_OK) {
        if (accepted)
            check_find(check, CHECK_GOOD, "acceptance",
                       "the arbiter does not object to this node's certificate. (Only Quorate's arbiter, "
                       "with enrolment on, can confirm that it accepts it.)");
        check_find(check, CHECK_WARNING, "clock",
                   "cannot be compared with the arbiter's: compare the output of \"date -u\" on both hosts.");
        return;
    }
    if (answer.outcome != ASK_GRANTED)
        check_find(check, answer.outcome == ASK_REFUSED ? CHECK_PROBLEM : CHECK_WARNING, "acceptance",
                   "the arbiter says: %s",
                   answer.outcome == ASK_REFUSED
                       ? answer.reason
                       : "the arbiter could not check the certificate. See its log.");
    else if (accepted)
        check_find(check, CHECK_GOOD, "acceptance",
                   "the arbiter says that it accepts this node's certificate.");
    check_clock_offset(check, answer.arbiter_ms - (answer.before_ms + answer.after_ms) / 2);
    ask_answer_fini(&answer);
}

static void check_arbiters(struct check *check, const struct certs_place *place,
                           const struct certs_identity *identity, struct target *target)
{
    bool accepted;
    char *rest;

    target->host = strtok_r(target->hosts, ", \t", &rest);
    if (target->host == NULL || target->cluster_name[0] == '\0') {
        check_find(check, CHECK_WARNING, "arbiter",
                   "was not asked: name it with --host, and the cluster with -n.");
        return;
    }
    for (; target->host != NULL; target->host = strtok_r(NULL, ", \t", &rest))
        if (probe_as_device(check, place, target, &accepted))
            ask_whether_accepted(check, identity, target, accepted);
}

/* --- All --------------------------------------------------------------------------------------------- */

void check_node(struct check *check, const struct certs_place *place, const struct check_node_params *params)
{
    static const char *const secrets[] = {
        "key4.db", "key3.db", CERTS_PEM_NODE, CERTS_PEM_PENDING_KEY, "qdevice-net-node.p12", NULL};
    const struct check_other arbiter = {CERTS_ARBITER_NSS, CERTS_ARBITER_PEM, "an arbiter",
                                        "corosync-qnetd-certutil"};
    struct certs_identity identity;
    struct q_failure why;
    struct target target;
    enum q_err err;

    find_target(check, params, &target);
    err = certs_node_load(place, &identity, &why);
    if (err == Q_ERR_NOT_FOUND)
        check_no_store(check, why.text, &arbiter);
    else if (err != Q_OK)
        check_find(check, CHECK_PROBLEM, "files", "%s", why.text);
    if (err != Q_OK)
        return;
    check_find(check, CHECK_GOOD, "files", "certificates in %s can be read.", place->dir);
    check_permissions(check, place->dir, secrets);
    if (check_identity(check, &identity, &target))
        check_arbiters(check, place, &identity, &target);
    certs_identity_fini(&identity);
}
