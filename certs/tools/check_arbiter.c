/* SPDX-License-Identifier: BSD-3-Clause */
/* Implements --check on the arbiter: are its certificates usable by the daemon and by the nodes? */
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/timex.h>
#include <unistd.h>

#include <jansson.h>

#include "certs/enrol/ask.h"
#include "certs/enrol/invitations.h"
#include "certs/enrol/reach.h"
#include "certs/store/ca.h"
#include "certs/store/revoked.h"
#include "certs/tools/check.h"
#include "certs/tools/check_host.h"
#include "certs/tools/roll_tool.h"
#include "certs/x509/chain.h"
#include "common/control/json.h"
#include "common/tls/expiry.h"

#define DAEMON_USER "coroqnetd"
#define CONTROL_TIMEOUT_MS 5000

/* --- What the daemon can read ------------------------------------------------------------------------ */

static bool may(const struct stat *st, uid_t uid, gid_t gid, mode_t owner_bit)
{
    mode_t bit = st->st_uid == uid ? owner_bit : st->st_gid == gid ? owner_bit >> 3 : owner_bit >> 6;

    return (st->st_mode & bit) != 0;
}

static void check_daemon_reads(struct check *check, const struct certs_place *place)
{
    const char *const names[] = {".", place->form == CERTS_PEM ? CERTS_PEM_SERVER : "key4.db",
                                 place->form == CERTS_PEM ? CERTS_PEM_CA : "cert9.db", CERTS_REVOKED};
    const struct passwd *user = getpwnam(DAEMON_USER);

    if (user == NULL) {
        check_find(
            check, CHECK_PROBLEM, "daemon",
            "the user %s, which the daemon runs as, does not exist: run systemd-sysusers, and chgrp -R %s "
            "%s.",
            DAEMON_USER, DAEMON_USER, place->dir);
        return;
    }
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        char path[4096];
        struct stat st;

        snprintf(path, sizeof(path), "%s/%s", place->dir, names[i]);
        if (stat(path, &st) != 0 || may(&st, user->pw_uid, user->pw_gid, i == 0 ? S_IXUSR : S_IRUSR))
            continue;
        check_find(check, CHECK_PROBLEM, "daemon",
                   "%s cannot be read by the user %s, which the daemon runs as: run chgrp -R %s %s && chmod "
                   "-R g+rX %s",
                   path, DAEMON_USER, DAEMON_USER, place->dir, place->dir);
        return;
    }
    check_find(check, CHECK_GOOD, "daemon", "the user %s can read what the daemon needs.", DAEMON_USER);
}

/* --- What was issued --------------------------------------------------------------------------------- */

static void check_issued(struct check *check, const struct certs_ca *ca)
{
    STACK_OF(X509) * issued;
    struct q_failure why;
    size_t unreadable;
    unsigned ended = 0;

    if (invitations_issued(ca, &issued, &unreadable, &why) != Q_OK) {
        check_find(check, CHECK_PROBLEM, "issued", "%s", why.text);
        return;
    }
    for (int i = 0; i < sk_X509_num(issued); i++)
        ended += X509_cmp_current_time(X509_get0_notAfter(sk_X509_value(issued, i))) < 0;
    if (unreadable > 0)
        check_find(check, CHECK_WARNING, "issued",
                   "%zu files that should hold issued certificates cannot be read.", unreadable);
    else
        check_find(check, CHECK_GOOD, "issued",
                   "%d certificates were issued, %u of them have expired; --list shows them.",
                   sk_X509_num(issued), ended);
    sk_X509_pop_free(issued, X509_free);
}

/* --- What was revoked -------------------------------------------------------------------------------- */

static void check_revoked(struct check *check, const struct certs_place *place)
{
    struct revocations list;
    struct q_failure why;

    if (revoked_read(place->dir, &list, &why) != Q_OK) {
        check_find(check, CHECK_PROBLEM, "revoked", "%s", why.text);
        return;
    }
    check_find(check, CHECK_GOOD, "revoked", "%zu revocations are on the list.", list.count);
    revocations_fini(&list);
}

/* --- The daemon -------------------------------------------------------------------------------------- */

/* Checks the certificate that the daemon presents: it may have been started with other certificates, or not
 * have taken new ones yet. */
static void check_shown(struct check *check, const struct certs_identity *identity, uint16_t port)
{
    const struct certs_identity trust = {.ca_certs = identity->ca_certs};
    const struct exchange_side side = {.own = &trust, .any_time = true};
    const struct q_buf nothing = {0};
    struct ask_answer answer;
    struct q_failure why;
    enum q_err err = ask_arbiter("localhost", port, &side, &nothing, &answer, &why);

    if (err == Q_ERR_INVALID) {
        check_find(check, CHECK_PROBLEM, "daemon",
                   "the server on port %u does not present a certificate from this CA. %s Start "
                   "corosync-qnetd with these certificates, or name its port with --port.",
                   port, why.text);
        return;
    }
    if (err != Q_OK)
        return; /* an upstream one, or busy: it says nothing about itself */
    if (answer.arbiter != NULL && certs_same(answer.arbiter, identity->cert))
        check_find(check, CHECK_GOOD, "daemon", "the daemon uses the certificate above.");
    else
        check_find(check, CHECK_WARNING, "daemon",
                   "the daemon uses a different certificate. It loads new ones within seconds; if this "
                   "persists, check its -S options and its log.");
    ask_answer_fini(&answer);
}

static void check_listening(struct check *check, const struct certs_identity *identity, uint16_t port)
{
    struct q_failure why;
    int fd;

    if (certs_reach("localhost", port, &fd, &why) != Q_OK) {
        check_find(
            check, CHECK_WARNING, "port",
            "nothing answers on port %u of this machine: start corosync-qnetd, or name its port with --port.",
            port);
        return;
    }
    close(fd);
    check_find(check, CHECK_GOOD, "port",
               "corosync-qnetd answers on port %u. To test the firewall, run corosync-qdevice-net-certutil "
               "--check on a node.",
               port);
    check_shown(check, identity, port);
}

/* Nodes that it turns away: with new certificates of its own the arbiter looks healthy, and no cluster has
 * its vote. */
static void check_refused(struct check *check)
{
    static const char request[] = "status json\n";
    struct control_answer answer;
    size_t budget = CONTROL_JSON_BUDGET;
    json_t *status;

    control_ask(arbiter_path(ARBITER_PATH_SOCKET), request, sizeof(request) - 1, CONTROL_TIMEOUT_MS, &answer);
    status = answer.outcome == CONTROL_OK ? control_json(&answer, &budget) : NULL;
    control_answer_fini(&answer);
    if (json_is_string(json_object_get(status, "refused")))
        check_find(check, CHECK_PROBLEM, "clients", "%s.",
                   json_string_value(json_object_get(status, "refused")));
    json_decref(status);
}

/* Whether a time service keeps the clock; certificates are made and checked by it. */
static void check_clock_kept(struct check *check)
{
    struct timex status = {.modes = 0};

    if (adjtimex(&status) == TIME_ERROR)
        check_find(check, CHECK_WARNING, "clock",
                   "the clock is not synchronised, so certificate checks may fail. Install chrony or "
                   "systemd-timesyncd here and on the nodes.");
    else
        check_find(check, CHECK_GOOD, "clock", "the clock is synchronised.");
}

/* --- All --------------------------------------------------------------------------------------------- */

static void check_server(struct check *check, const struct certs_identity *identity)
{
    struct q_failure why;

    for (int i = 0; i < sk_X509_num(identity->ca_certs); i++)
        check_dates(check, "authority", sk_X509_value(identity->ca_certs, i));
    if (identity->cert == NULL) {
        check_find(check, CHECK_PROBLEM, "certificate",
                   "the arbiter has no certificate of its own. Run -i to create it.");
        return;
    }
    check_dates(check, "certificate", identity->cert);
    if (chain_check_server(identity, &why) == Q_OK)
        check_find(check, CHECK_GOOD, "certificate", "devices that trust the CA above will accept it.");
    else
        check_find(check, CHECK_PROBLEM, "certificate", "%s", why.text);
}

static void check_open(struct check *check, const struct certs_place *place, const struct certs_ca *ca,
                       uint16_t port)
{
    static const char *const secrets[] = {"key4.db", "key3.db", CERTS_PEM_SERVER, CERTS_PEM_CA_KEY, NULL};
    const struct certs_identity *identity = certs_ca_identity(ca);

    check_find(check, CHECK_GOOD, "files", "certificates in %s can be read.", place->dir);
    check_permissions(check, place->dir, secrets);
    if (arbiter_data_dir() == NULL)
        check_daemon_reads(check, place);
    check_server(check, identity);
    check_issued(check, ca);
    roll_check(check, ca, place);
    check_revoked(check, place);
    check_clock_kept(check);
    if (arbiter_data_dir() == NULL)
        check_unit(check, "corosync-qnetd");
    check_refused(check);
    if (identity->cert != NULL)
        check_listening(check, identity, port);
}

void check_arbiter_store(struct check *check, const struct certs_place *place, uint16_t port)
{
    static const struct check_other node = {CERTS_NODE_NSS, CERTS_NODE_PEM, "a node",
                                            "corosync-qdevice-net-certutil"};
    struct certs_ca *ca;
    struct q_failure why;
    enum q_err err = certs_ca_open(place, CERTS_READ, &ca, &why);

    if (err == Q_OK)
        check_open(check, place, ca, port);
    else if (err == Q_ERR_NOT_FOUND)
        check_no_store(check, why.text, &node);
    else
        check_find(check, CHECK_PROBLEM, "files", "%s", why.text);
    certs_ca_close(ca);
}
