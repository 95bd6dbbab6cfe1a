/* SPDX-License-Identifier: BSD-3-Clause */
/* The main program of corosync-qnetd-certutil, which manages the arbiter's certificates. */
#include <arpa/inet.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <openssl/x509v3.h>

#include "certs/enrol/invitations.h"
#include "certs/logic/name.h"
#include "certs/store/ca.h"
#include "certs/store/daemon_options.h"
#include "certs/store/revoked.h"
#include "certs/store/roll_over.h"
#include "certs/tools/listing.h"
#include "certs/tools/roll_tool.h"
#include "certs/tools/tool.h"
#include "certs/tools/transfer.h"
#include "certs/x509/decode.h"
#include "certs/x509/identity.h"
#include "common/base/text.h"
#include "common/os/data_dir.h"
#include "common/tls/peer_names.h"

#define SERVER_NAMES_MAX 16
#define SERVER_NAME_SIZE 300

enum { OPTION_RENEW = COMMON_END, OPTION_ROLL_OVER };

struct qnetd_certutil {
    struct certutil_options common;
    struct certs_place place; /* where the arbiter's certificates are now */
    const char *file;
    const char *name;
    const char *ca_name, *nickname; /* the arguments of -C and -S */
    int64_t lifetime_s;
    char server_names[SERVER_NAMES_MAX][SERVER_NAME_SIZE];
    const char *alternatives[SERVER_NAMES_MAX + 1];
    size_t alternative_count;
    const char *step; /* the argument of --roll-over */
    bool force;
};

static void usage(const char *program)
{
    printf("Usage: %s [-i|-I|-s] [-c certificate] [-G] [-n cluster_name]\n"
           "       [-C name] [-S name] [-k type] [-g bits] [-q set] [--pem]\n"
           "\n"
           "Manages the arbiter's CA and certificates. To add or remove a node, run\n"
           "quorate invite or quorate revoke.\n"
           "\n"
           "  -i                      create the CA and the arbiter's certificate\n"
           "    --server-name NAME      add a host name or address; may be repeated\n"
           "    --days N                validity (default: 100 years)\n"
           "    -C NAME                 the name of the CA (default: QNet CA)\n"
           "    -S NAME                 the nickname of the arbiter's certificate\n"
           "  -I -C NAME -S NAME      add another CA and certificate, like -i\n"
           "  -s -c FILE -n CLUSTER   sign the request in FILE; accepts --days,\n"
           "                          and -C for the CA that signs\n"
           "  --renew                 replace the arbiter's certificates and keys;\n"
           "                          accepts --server-name, --days, and -S for one\n"
           "  --roll-over begin       add a new CA; then renew each node\n"
           "  --roll-over finish      stop accepting the old CA, and name any others\n"
           "    --force                 even if that locks nodes out\n"
           "  --list                  list certificates, codes and expiry dates\n"
           "  --import --cert FILE --key FILE --ca FILE\n"
           "                          install a certificate from an external CA\n"
           "  --convert pem|nss       copy the certificates to the other format\n"
           "\n"
           "The new keys, for -i, -I, --renew and --roll-over:\n" TOOL_KEY_HELP "\n"
           "  --pem                   use PEM files instead of the NSS database\n"
           "  --format=text|json      output of --list\n"
           "  -G                      ignored; files are never group writable\n"
           "  -h, --help              print this text\n"
           "  --version               print the version\n"
           "\n"
           "The database is %s, the PEM files are in\n"
           "%s. See corosync-qnetd-certutil(8).\n",
           program, CERTS_ARBITER_NSS, CERTS_ARBITER_PEM);
}

/* --- -i and -I: create a CA --- */

static bool add_server_name(struct qnetd_certutil *call, const char *name)
{
    char *to = call->server_names[call->alternative_count];
    unsigned char address[16];
    bool ip = inet_pton(AF_INET, name, address) == 1 || inet_pton(AF_INET6, name, address) == 1;

    if (call->alternative_count == SERVER_NAMES_MAX || strlen(name) > SERVER_NAME_SIZE - 5 ||
        name[0] == '\0' ||
        (!ip &&
         strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_") != strlen(name)))
        return false;
    snprintf(to, SERVER_NAME_SIZE, "%s%s", ip ? "IP:" : "DNS:", name);
    call->alternatives[call->alternative_count++] = to;
    return true;
}

/* Uses the host name as the server's name, unless --server-name was given. */
static void add_host_name(struct qnetd_certutil *call)
{
    char name[256] = "";

    if (call->alternative_count == 0 && gethostname(name, sizeof(name) - 1) == 0 &&
        strcmp(name, "localhost") != 0)
        (void)add_server_name(call, name);
}

/*
 * Returns false if root runs this before the daemon's user exists. The new files would then be readable only
 * by root, and the daemon would fail to start for an obscure reason.
 */
static bool daemon_has_user(void)
{
    return geteuid() != 0 || arbiter_data_dir() != NULL || getpwnam(INVITATIONS_USER) != NULL;
}

/* Returns whether the arguments of -C and -S can name new certificates. If not, it prints why. */
static bool check_new_names(const struct qnetd_certutil *call)
{
    const char *of_ca = call->ca_name != NULL ? certs_nickname_problem(call->ca_name) : NULL;
    const char *of_server = call->nickname != NULL ? certs_nickname_problem(call->nickname) : NULL;

    if (of_ca == NULL && call->ca_name != NULL && certs_name_same(call->ca_name, CERTS_SERVER_NAME))
        of_ca = "is the name of the arbiter itself";
    if (of_server == NULL && call->nickname != NULL && strchr(call->nickname, ',') != NULL)
        of_server = "contains a comma, which would end it in the setting cert_nickname";
    if (of_ca != NULL)
        fprintf(stderr, "The name after -C %s.\n", of_ca);
    if (of_server != NULL)
        fprintf(stderr, "The name after -S %s.\n", of_server);
    return of_ca == NULL && of_server == NULL;
}

/* Collects the settings for a new CA and server certificate. Returns the exit status. */
static int describe_new(struct qnetd_certutil *call, enum certs_form form, struct certs_ca_params *params)
{
    struct q_failure why;

    *params = (struct certs_ca_params){.alternatives = call->alternatives,
                                       .lifetime_s = call->lifetime_s,
                                       .ca_name = call->ca_name,
                                       .nickname = call->nickname};
    if (!check_new_names(call))
        return TOOL_ARGUMENT;
    if (daemon_options_key(TLS_ROLE_SERVER, form, &call->common.key, &params->key, &why) != Q_OK)
        return tool_fail(&why, TOOL_FAILED);
    add_host_name(call);
    return TOOL_OK;
}

/* Prints where the new CA is, and a note if the arbiter will not use the new certificate as it is set up. */
static void report_new(const struct qnetd_certutil *call, const struct certs_place *place)
{
    struct nicknames used;
    bool is_used;

    if (call->ca_name != NULL)
        printf("QNetd CA certificate is exported as %s/" CERTS_EXPORTED_NAMED_CA("%s") "\n", place->dir,
               call->ca_name);
    else
        printf("QNetd CA certificate is exported as %s/%s\n", place->dir,
               place->form == CERTS_PEM ? CERTS_PEM_CA : CERTS_EXPORTED_CA);
    if (call->nickname == NULL)
        return;
    daemon_options_nicknames(&used);
    is_used = used.count == 0 ? strcmp(call->nickname, CERTS_NICK_SERVER) == 0
                              : nicknames_have(&used, call->nickname);
    if (place->form == CERTS_PEM)
        fputs("Note: PEM files have no nicknames, so the arbiter needs no setting for this certificate.\n",
              stderr);
    else if (!is_used)
        fprintf(
            stderr,
            "Note: the arbiter uses the certificate \"%s\" only if its setting cert_nickname names it. That "
            "setting replaces the default, so name every certificate that is needed; see "
            "corosync-qnetd(8).\n",
            call->nickname);
}

static int initialize(struct qnetd_certutil *call)
{
    /* A new NSS database would hide PEM files that are in use, and with them the CA. */
    const bool pem = call->common.pem || arbiter_data_dir() != NULL || call->place.form == CERTS_PEM;
    const struct certs_place place = {.form = pem ? CERTS_PEM : CERTS_NSS,
                                      .dir = pem ? CERTS_ARBITER_PEM : CERTS_ARBITER_NSS};
    struct certs_ca_params params;
    struct q_failure why;
    enum q_err err;
    int status = describe_new(call, place.form, &params);

    if (status != TOOL_OK)
        return status;
    if (!daemon_has_user())
        return tool_fail_text(TOOL_FAILED,
                              "The user %s, which corosync-qnetd runs as, does not exist yet, so no "
                              "certificates were created. After make install, run systemd-sysusers, then "
                              "retry. " ARBITER_DATA_ADVICE,
                              INVITATIONS_USER);
    if (!certs_place_exists(&place))
        puts("Creating new key and cert db\nCreating new CA");
    (void)invitations_make_parent(NULL); /* a failure is ignored: the arbiter can run without it */
    err = certs_ca_create(&place, &params, &why);
    if (err == Q_ERR_ACCESS && geteuid() != 0 && arbiter_data_dir() == NULL)
        return tool_fail_text(TOOL_FAILED, "%s " ARBITER_DATA_ADVICE, why.text);
    if (err != Q_OK)
        return tool_fail(&why, TOOL_FAILED);
    report_new(call, &place);
    return TOOL_OK;
}

static int add_ca(struct qnetd_certutil *call)
{
    struct certs_ca_params params;
    struct q_failure why;
    int status = describe_new(call, call->place.form, &params);

    if (status != TOOL_OK)
        return status;
    if (certs_ca_add(&call->place, &params, &why) != Q_OK)
        return tool_fail(&why, TOOL_FAILED);
    puts("Creating new CA");
    report_new(call, &call->place);
    return TOOL_OK;
}

/* --- -s: sign a request --- */

/*
 * Prints a note if the cluster already has a shared certificate for a different key. That certificate stays
 * valid, and may belong to another cluster with the same name.
 */
static enum q_err note_other_key(const struct certs_ca *ca, const char *cluster, EVP_PKEY *key,
                                 struct q_failure *why)
{
    char name[CERTS_CLUSTER_NAME_LENGTH_MAX + 2];
    STACK_OF(X509) * issued;
    bool other = false; /* the cluster's newest shared certificate has a different key */
    enum q_err err = certs_ca_issued_to(ca, cluster, NULL, &issued, why);

    for (int i = 0; i < sk_X509_num(issued); i++) {
        X509 *cert = sk_X509_value(issued, i);

        tls_name_field(X509_get_subject_name(cert), NID_commonName, name, sizeof(name));
        if (strcmp(name, cluster) == 0 && X509_get_ext_by_NID(cert, NID_subject_alt_name, -1) < 0)
            other = EVP_PKEY_eq(X509_get0_pubkey(cert), key) != 1;
    }
    sk_X509_pop_free(issued, X509_free);
    if (other)
        fprintf(stderr,
                "Note: the cluster \"%s\" already has a certificate for another key, which stays valid until "
                "it is revoked. If this is another cluster of the same name, the arbiter cannot tell their "
                "nodes apart: give one of them another name (totem.cluster_name).\n",
                cluster);
    return err;
}

static int sign_key(const struct qnetd_certutil *call, EVP_PKEY *key)
{
    const struct certs_order order = {
        .common_name = call->name, .public_key = key, .lifetime_s = call->lifetime_s};
    struct certs_ca *ca;
    struct q_failure why;
    X509 *cert = NULL;
    char path[CERTS_PATH_SIZE];
    enum q_err err;

    if (certs_ca_open(&call->place, CERTS_CHANGE, &ca, &why) != Q_OK)
        return tool_fail(&why, TOOL_FAILED);
    err = certs_ca_choose(ca, call->ca_name, &why);
    if (err == Q_OK) {
        puts("Signing cluster certificate");
        err = note_other_key(ca, call->name, key, &why);
    }
    if (err == Q_OK)
        err = certs_ca_issue(ca, &order, &cert, &why);
    if (err == Q_OK)
        err = certs_ca_export(ca, call->name, cert, path, &why);
    if (err == Q_OK && roll_over_has_begun(ca))
        fputs("Note: a CA rollover is in progress. Make the node trust both CAs before you import this "
              "certificate with -M. On a new node, -i does that; for existing nodes, see " Q_DOCDIR
              "/howto/certificates.md.\n",
              stderr);
    if (err == Q_OK)
        tool_stored("Certificate", path);
    X509_free(cert);
    certs_ca_close(ca);
    return err == Q_OK ? TOOL_OK : tool_fail(&why, TOOL_FAILED);
}

static int sign_request(const struct qnetd_certutil *call)
{
    struct q_failure why;
    X509_REQ *request = NULL;
    EVP_PKEY *key = NULL;
    enum q_err err;
    struct q_buf bytes = {0};
    int status;

    if (!tool_read_file(call->file, &bytes) || !tool_check_name(call->name)) {
        q_buf_fini(&bytes);
        return TOOL_ARGUMENT;
    }
    err = certs_decode_request(call->file, q_buf_bytes(&bytes), bytes.size, &request, &why);
    if (err == Q_OK)
        err = certs_request_key(request, &key, &why);
    status = err == Q_OK ? sign_key(call, key) : tool_fail(&why, TOOL_CONTENT);
    EVP_PKEY_free(key);
    X509_REQ_free(request);
    q_buf_fini(&bytes);
    return status;
}

/* --- Whole stores ------------------------------------------------------------------------------------ */

static int import_foreign(const struct qnetd_certutil *call)
{
    struct certs_identity identity;
    struct q_failure why;
    int status = transfer_read(&call->common.files, &identity);

    if (status != TOOL_OK)
        return status;
    if (certs_ca_import(&call->place, &identity, &why) != Q_OK)
        status = tool_fail(&why, TOOL_FAILED);
    else
        printf("The arbiter has its certificate, in %s\n", call->place.dir);
    certs_identity_fini(&identity);
    return status;
}

static int convert(const struct qnetd_certutil *call)
{
    struct certs_place from, to;
    struct q_failure why;
    int status = transfer_places(call->common.form, CERTS_ARBITER_NSS, CERTS_ARBITER_PEM, &from, &to);

    if (status != TOOL_OK)
        return status;
    if (certs_ca_convert(&from, &to, &why) != Q_OK)
        return tool_fail(&why, TOOL_FAILED);
    transfer_done("corosync-qnetd", &from, &to);
    return TOOL_OK;
}

/* Lists the invitation codes, unless this user may not read them. Omits the unused codes of former CAs. */
static void list_invitations(struct listing *listing, const struct certs_ca *ca)
{
    struct invitation *all = invitations_readable(NULL);

    for (const struct invitation *one = all; one != NULL; one = one->next) {
        if (one->code[0] != '\0' && (one->used_s != 0 || invitation_is_for_ca(one, ca)))
            listing_add_invitation(listing, one);
    }
    invitations_free(all);
}

/*
 * Lists the CAs, the arbiter's certificates, and the issued certificates. Certificates from a CA that is no
 * longer trusted are listed as "dropped".
 */
static void list_certificates(struct listing *listing, const struct certs_ca *ca,
                              const STACK_OF(X509) * issued)
{
    listing->ca_certs = certs_ca_identity(ca)->ca_certs;
    for (int i = 0; i < sk_X509_num(listing->ca_certs); i++)
        listing_add(listing, i > 0 && roll_over_has_begun(ca) ? "former_ca" : "ca",
                    sk_X509_value(listing->ca_certs, i));
    listing_add(listing, "arbiter", certs_ca_identity(ca)->cert);
    for (size_t i = 0; certs_ca_other_server(ca, i) != NULL; i++)
        listing_add(listing, "arbiter", certs_ca_other_server(ca, i));
    for (int i = 0; i < sk_X509_num(issued); i++) {
        X509 *cert = sk_X509_value(issued, i);

        listing_add(listing, certs_ca_trusts(ca, cert) ? "cluster" : "dropped", cert);
    }
}

static int list(const struct qnetd_certutil *call)
{
    struct certs_ca *ca;
    struct revocations revoked = {0};
    STACK_OF(X509) *issued = NULL;
    struct listing listing;
    struct q_failure why;
    size_t unreadable = 0;
    enum q_err err = certs_ca_open(&call->place, CERTS_READ, &ca, &why);

    if (err == Q_OK)
        err = revoked_read(call->place.dir, &revoked, &why);
    if (err == Q_OK)
        err = invitations_issued(ca, &issued, &unreadable, &why);
    if (err == Q_OK) {
        listing_begin(&listing, call->common.json);
        listing.revoked = &revoked;
        list_certificates(&listing, ca, issued);
        list_invitations(&listing, ca);
        if (!listing_end(&listing))
            err = certs_fail_errno(&why, "Cannot write to", "standard output");
    }
    if (unreadable > 0)
        fprintf(stderr, "%zu files in %s that should hold certificates cannot be read\n", unreadable,
                call->place.dir);
    sk_X509_pop_free(issued, X509_free);
    revocations_fini(&revoked);
    certs_ca_close(ca);
    return err == Q_OK ? TOOL_OK : tool_fail(&why, TOOL_FAILED);
}

/* --- --renew and --roll-over ------------------------------------------------------------------------- */

static int roll_over(const struct qnetd_certutil *call)
{
    struct certs_ca_params params = {.alternatives = call->alternative_count > 0 ? call->alternatives : NULL,
                                     .lifetime_s = call->lifetime_s};
    struct q_failure why;

    /* Without an option, the new key is like the old one, whatever the defaults say. */
    if (key_words_are_given(&call->common.key) &&
        daemon_options_key(TLS_ROLE_SERVER, call->place.form, &call->common.key, &params.key, &why) != Q_OK)
        return tool_fail(&why, TOOL_FAILED);
    if (call->common.operation == OPTION_RENEW)
        return roll_renew(&call->place, &params, call->nickname);
    return roll_run(&call->place, &params, call->step, call->force);
}

/* --- Command line ---------------------------------------------------------------------------------- */

static void take_days(void *call, const char *argument)
{
    uint64_t days;

    if (!text_parse_number(argument, 1, CERTS_LIFETIME_MAX_S / 86400, &days))
        exit(tool_fail_text(TOOL_FAILED, "\"%s\" is not a number of days from 1 to %lld", argument,
                            (long long)(CERTS_LIFETIME_MAX_S / 86400)));
    ((struct qnetd_certutil *)call)->lifetime_s = (int64_t)days * 86400;
}

static void take_server_name(void *call, const char *argument)
{
    if (!add_server_name(call, argument))
        exit(tool_fail_text(TOOL_ARGUMENT,
                            "\"%s\" is not a host name or address, or there are too many names", argument));
}

/* Exits if the data directory is unusable. With -i or --import, a missing directory is created. */
static void check_data_dir(int operation)
{
    bool creates = operation == 'i' || operation == COMMON_IMPORT;
    struct q_failure why;
    enum q_err err;

    if (operation == 0 || operation == 'h')
        return;
    err = creates ? data_dir_create(&why) : data_dir_check(false, &why);
    if (err != Q_OK)
        exit(tool_fail(&why, TOOL_FAILED));
}

/*
 * Exits if one of our own commands is given a name that it would not follow, and so might change another
 * certificate than the one that is meant.
 */
static void check_names_apply(const struct qnetd_certutil *call)
{
    int operation = call->common.operation;

    if (operation < OPTION_LONG || operation == COMMON_LIST)
        return;
    if (call->ca_name != NULL)
        exit(tool_fail_text(TOOL_FAILED, "Option -C is only for -i, -I and -s."));
    if (call->nickname != NULL && operation != OPTION_RENEW)
        exit(tool_fail_text(TOOL_FAILED, "Option -S is only for -i, -I and --renew."));
}

int main(int argc, char **argv)
{
    static struct qnetd_certutil call;
    const struct option_row rows[] = {
        {'i', .select = &call.common.operation},
        {'I', .select = &call.common.operation},
        {'s', .select = &call.common.operation},
        {'G', .name = NULL}, /* accepted, but ignored: files are never group writable */
        {'c', .text = &call.file},
        {'n', .text = &call.name},
        {'C', .text = &call.ca_name},
        {'S', .text = &call.nickname},
        {0, "days", .take = take_days, .context = &call},
        {0, "server-name", .take = take_server_name, .context = &call},
        {OPTION_RENEW, "renew", .select = &call.common.operation},
        {OPTION_ROLL_OVER, "roll-over", .select = &call.common.operation, .text = &call.step},
        {0, "force", .flag = &call.force},
        {0},
    };

    tool_init(&call.common, rows, argc, argv);
    check_names_apply(&call);
    check_data_dir(call.common.operation);
    certs_place_choose(call.common.pem, CERTS_ARBITER_NSS, CERTS_ARBITER_PEM, &call.place);
    switch (call.common.operation) {
    case 'i':
        return initialize(&call);
    case 'I':
        return add_ca(&call);
    case 's':
        return sign_request(&call);
    case OPTION_RENEW:
    case OPTION_ROLL_OVER:
        return roll_over(&call);
    case COMMON_IMPORT:
        return import_foreign(&call);
    case COMMON_CONVERT:
        return convert(&call);
    case COMMON_LIST:
        return list(&call);
    default:
        usage(argv[0]);
        /*
         * Succeed without arguments: front ends run the tool like that to see whether it exists. Options
         * without an operation are an error.
         */
        return call.common.operation == 'h' || argc == 1 ? TOOL_OK : TOOL_FAILED;
    }
}
