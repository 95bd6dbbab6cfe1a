/* SPDX-License-Identifier: BSD-3-Clause */
/* The main program of corosync-qdevice-net-certutil, which manages a node's certificates. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "certs/enrol/join.h"
#include "certs/enrol/reach.h"
#include "certs/logic/conf_value.h"
#include "certs/logic/name.h"
#include "certs/store/daemon_options.h"
#include "certs/store/directory.h"
#include "certs/store/node_store.h"
#include "certs/tools/listing.h"
#include "certs/tools/tool.h"
#include "certs/tools/transfer.h"
#include "certs/x509/chain.h"
#include "certs/x509/decode.h"
#include "certs/x509/encode.h"
#include "certs/x509/issue.h"
#include "common/base/array.h"
#include "common/base/text.h"
#include "common/base/well_known.h"
#include "common/os/file.h"
#include "common/os/kept_text.h"

#define REQUEST_FILE "qdevice-net-node.crq"
#define PKCS12_FILE "qdevice-net-node.p12"

enum { OPTION_RENEW = COMMON_END };

/* The text of certs/tools/quick-start.sh, which the build compiles in. */
extern const char quick_start_script[];

struct node_certutil {
    struct certutil_options common;
    struct certs_place place; /* where the node's certificates are now */
    const char *file;
    const char *name;
    const char *ssh, *scp;
    uint64_t port; /* 0: not given */
    const char *host;
};

static void usage(const char *program)
{
    printf("Usage: %s [-i|-m|-M|-r|-Q] [-c certificate] [-n cluster_name]\n"
           "       [-k type] [-g bits] [-q set]\n"
           "\n"
           "Manages this node's certificate for the arbiter. To get one, run quorate enrol.\n"
           "\n"
           "  --renew [--host ARBITER]    get a new certificate and key\n"
           "    --port PORT                 default: from corosync.conf, or 5403\n"
           "  --list                      list the certificates and their expiry dates\n"
           "  --import -n CLUSTER --cert FILE --key FILE --ca FILE\n"
           "                              install a certificate from an external CA\n"
           "  --convert pem|nss           copy the certificates to the other format\n"
           "\n"
           "Upstream's procedure:\n"
           "  -i -c FILE                  trust the arbiter's CA (qnetd-cacert.crt)\n"
           "  -r -n CLUSTER               create a key and a certificate request\n"
           "  -M -c FILE                  import the signed certificate, and export it\n"
           "                              with its key for the other nodes\n"
           "  -m -c FILE                  import what another node has exported\n"
           "  -Q -n CLUSTER ARBITER NODE...\n"
           "                              do all of that as root over ssh\n"
           "    -S COMMAND, -C COMMAND      use these instead of ssh and scp\n"
           "\n"
           "The new key, for -r, -Q and --renew:\n" TOOL_KEY_HELP "\n"
           "  --pem                       use PEM files instead of the NSS database\n"
           "  --format=text|json          output of --list\n"
           "  -h, --help                  print this text\n"
           "  --version                   print the version\n"
           "\n"
           "The database is " CERTS_NODE_NSS ", the PEM files are in\n"
           "" CERTS_NODE_PEM ". See corosync-qdevice-net-certutil(8).\n",
           program);
}

/* --- -i: create the store --- */

static int initialize(const struct node_certutil *call)
{
    const struct certs_place place = {.form = call->common.pem ? CERTS_PEM : CERTS_NSS,
                                      .dir = call->common.pem ? CERTS_NODE_PEM : CERTS_NODE_NSS};
    STACK_OF(X509) *ca_certs = NULL;
    struct q_failure why;
    int status = tool_decode_file(call->file, &ca_certs, NULL);

    if (status != TOOL_OK)
        return status == TOOL_CONTENT ? TOOL_NOT_CA : status;
    if (certs_node_create(&place, ca_certs, &why) != Q_OK)
        status = tool_fail(&why, TOOL_FAILED);
    else
        puts("Creating new key and cert db\nImporting CA");
    sk_X509_pop_free(ca_certs, X509_free);
    return status;
}

/* --- -r: create a request --- */

/*
 * Writes `bytes` to a file in the store and prints its path, unless `err` already is an error. Wipes `bytes`,
 * and returns the exit status.
 */
static int store_file(const struct certs_place *place, const char *name, struct q_buf *bytes, mode_t mode,
                      const char *label, enum q_err err, struct q_failure *why)
{
    char path[CERTS_PATH_SIZE];

    if (err == Q_OK)
        err = certs_node_write(place, name, bytes, mode, why);
    if (err == Q_OK)
        tool_stored(label, certs_path(place->dir, name, path));
    certs_buf_clean(bytes);
    return err == Q_OK ? TOOL_OK : tool_fail(why, TOOL_FAILED);
}

static int request(const struct node_certutil *call)
{
    X509_REQ *request = NULL;
    struct q_failure why;
    struct key_kind kind;
    EVP_PKEY *key = NULL;
    struct q_buf bytes = {0};
    enum q_err err;

    if (!tool_check_name(call->name))
        return TOOL_ARGUMENT;
    err = daemon_options_key(TLS_ROLE_CLIENT, call->place.form, &call->common.key, &kind, &why);
    if (err == Q_OK)
        err = certs_key_new(CERTS_KIND_CLIENT, &kind, NULL, &key, &why);
    if (err == Q_OK)
        err = certs_node_add_key(&call->place, key, &why);
    if (err == Q_OK) {
        puts("Creating new certificate request");
        err = certs_request_new(key, call->name, NULL, &request, &why);
    }
    if (err == Q_OK)
        err = certs_encode_request(request, call->place.form == CERTS_PEM, &bytes, &why);
    X509_REQ_free(request);
    EVP_PKEY_free(key);
    return store_file(&call->place, REQUEST_FILE, &bytes, CERTS_MODE_SHARED, "Certificate request", err,
                      &why);
}

/* --- -M and -m: import a certificate --- */

static int accept_certificate(const struct node_certutil *call)
{
    STACK_OF(X509) *certs = NULL;
    struct certs_identity identity;
    struct q_failure why;
    struct q_buf packed = {0};
    X509 *own;
    enum q_err err;
    int status = tool_decode_file(call->file, &certs, NULL);

    if (status != TOOL_OK)
        return status;
    own = sk_X509_shift(certs);
    puts("Importing signed cluster certificate");
    err = certs_node_accept(&call->place, own, certs, &identity, &why);
    if (err == Q_OK) {
        /* Export certificate and key in one file for all other nodes, as upstream's script does. */
        err = certs_encode_pkcs12(&identity, &packed, &why);
        certs_identity_fini(&identity);
    }
    sk_X509_pop_free(certs, X509_free);
    X509_free(own);
    return store_file(&call->place, PKCS12_FILE, &packed, CERTS_MODE_SECRET, "Certificate", err, &why);
}

/* Reads a key of corosync.conf. The value is "" if the key is not set or the file cannot be read. */
static void read_setting(const char *key, char value[CONF_VALUE_SIZE])
{
    struct q_buf text = {0};

    value[0] = '\0';
    if (file_read_path(COROSYNC_CONF, &text))
        (void)conf_value(q_buf_bytes(&text), text.size, key, value);
    q_buf_fini(&text);
}

/*
 * Warns if the certificate is not for the cluster in corosync.conf. That is not an error: when a cluster is
 * renamed, its certificate may change first.
 */
static void warn_of_other_cluster(X509 *cert)
{
    char name[CONF_VALUE_SIZE];
    struct q_failure why;

    read_setting("totem.cluster_name", name);
    if (name[0] != '\0' && chain_check_name(cert, name, &why) != Q_OK)
        fprintf(stderr,
                "Warning: this certificate is not for the cluster \"%s\" of corosync.conf, so the arbiter "
                "will refuse this node. Unless you are renaming the cluster, import the right file.\n",
                name);
}

static int import_packed(const struct node_certutil *call)
{
    struct certs_identity identity;
    struct q_failure why;
    enum q_err err;
    struct q_buf bytes = {0};

    if (!tool_read_file(call->file, &bytes))
        return TOOL_ARGUMENT;
    err = certs_decode_pkcs12(call->file, q_buf_bytes(&bytes), bytes.size, &identity, &why);
    certs_buf_clean(&bytes);
    if (err != Q_OK)
        return tool_fail(&why, TOOL_NOT_PKCS12);
    err = certs_node_exists(&call->place, &why);
    if (err == Q_OK) {
        puts("Importing cluster certificate and key");
        err = certs_node_install(&call->place, &identity, CERTS_KEEP_CA_CERTS, &why);
    }
    if (err == Q_OK)
        warn_of_other_cluster(identity.cert);
    certs_identity_fini(&identity);
    return err == Q_OK ? TOOL_OK : tool_fail(&why, TOOL_FAILED);
}

/* --- --renew --------------------------------------------------------------------------------------- */

/*
 * Takes the arbiter's host and port from corosync.conf, for a renewal without --host. Returns NULL, or an
 * error message. It fails if several arbiters are listed, because only the administrator knows which one
 * issues the certificates.
 */
static const char *use_configured_arbiter(const struct node_certutil *call, char host[CONF_VALUE_SIZE],
                                          struct join_params *params)
{
    char port_text[CONF_VALUE_SIZE];
    uint64_t port = params->port;

    read_setting("quorum.device.net.host", host);
    read_setting("quorum.device.net.port", port_text);
    if (host[0] == '\0')
        return "Name the arbiter with --host.";
    if (strpbrk(host, ", \t") != NULL)
        return "corosync.conf lists several arbiters. Name the one that invited this node with --host.";
    if (call->port == 0 && port_text[0] != '\0' && !text_parse_number(port_text, 1, UINT16_MAX, &port))
        return "quorum.device.net.port in corosync.conf is not valid. Correct it, or use --port.";
    params->host = host;
    params->port = (uint16_t)port;
    return NULL;
}

static int renew(const struct node_certutil *call)
{
    char arbiter[CONF_VALUE_SIZE], cluster[CERTS_CLUSTER_NAME_LENGTH_MAX + 1] = "";
    struct join_params params = {.place = &call->place,
                                 .host = call->host,
                                 .port = call->port != 0 ? (uint16_t)call->port : ARBITER_PORT_DEFAULT,
                                 .cluster = "",
                                 .key = call->common.key};
    const char *problem = call->host == NULL ? use_configured_arbiter(call, arbiter, &params) : NULL;
    struct q_failure why;
    enum q_err err;

    if (problem != NULL)
        return tool_fail_text(TOOL_ARGUMENT, "%s", problem);
    if (call->host != NULL && certs_check_host(call->host, &why) != Q_OK)
        return tool_fail(&why, TOOL_ARGUMENT);
    err = join_cluster(&params, cluster, &why);
    if (err != Q_OK)
        return tool_fail(&why, err == Q_ERR_ACCESS ? TOOL_CONTENT : TOOL_FAILED);
    printf("This node has its certificate for cluster \"%s\", in %s\n", cluster, call->place.dir);
    return TOOL_OK;
}

/* --- Whole stores ------------------------------------------------------------------------------------ */

static int import_foreign(const struct node_certutil *call)
{
    struct certs_identity identity;
    struct q_failure why;
    int status;

    if (!tool_check_name(call->name))
        return TOOL_ARGUMENT;
    status = transfer_read(&call->common.files, &identity);
    if (status != TOOL_OK)
        return status;
    if (chain_check_name(identity.cert, call->name, &why) != Q_OK)
        status = tool_fail(&why, TOOL_CONTENT);
    else if (certs_node_install(&call->place, &identity, CERTS_KEEP_CA_CERTS, &why) != Q_OK)
        status = tool_fail(&why, TOOL_FAILED);
    else
        printf("This node has its certificate for cluster \"%s\", in %s\n", call->name, call->place.dir);
    certs_identity_fini(&identity);
    return status;
}

static int convert(const struct node_certutil *call)
{
    struct certs_identity identity;
    struct certs_place from, to;
    struct q_failure why;
    int status = transfer_places(call->common.form, CERTS_NODE_NSS, CERTS_NODE_PEM, &from, &to);
    enum q_err err;

    if (status != TOOL_OK)
        return status;
    err = certs_node_load(&from, &identity, &why);
    if (err == Q_OK && identity.cert != NULL && identity.key != NULL)
        err = certs_node_install(&to, &identity, CERTS_KEEP_CA_CERTS, &why);
    else if (err == Q_OK)
        err = certs_node_create(&to, identity.ca_certs, &why);
    certs_identity_fini(&identity);
    if (err != Q_OK)
        return tool_fail(&why, TOOL_FAILED);
    transfer_done("corosync-qdevice", &from, &to);
    return TOOL_OK;
}

static int list(const struct node_certutil *call)
{
    struct certs_identity identity;
    struct listing listing;
    struct q_failure why;

    if (certs_node_load(&call->place, &identity, &why) != Q_OK)
        return tool_fail(&why, TOOL_FAILED);
    listing_begin(&listing, call->common.json);
    listing.ca_certs = identity.ca_certs;
    for (int i = 0; i < sk_X509_num(identity.ca_certs); i++)
        listing_add(&listing, "ca", sk_X509_value(identity.ca_certs, i));
    listing_add(&listing, "cluster", identity.cert);
    certs_identity_fini(&identity);
    return listing_end(&listing) ? TOOL_OK : TOOL_FAILED;
}

/* --- -Q -------------------------------------------------------------------------------------------- */

/* Returns the options that ask for this kind of key, spelled so that upstream's tools understand them too. */
static const char *key_options(const struct key_kind *kind)
{
    if (kind->type == KEY_UNSPECIFIED)
        return "";
    if (kind->type == KEY_RSA)
        return kept_text("-k rsa -g %u", kind->bits);
    return kept_text("-k %s -q %s", key_type_name(kind->type), kind->set->nss_name);
}

/*
 * Runs the script. The arguments after the options are the hosts, beginning with the arbiter. That has
 * defaults of its own, so it hears of the `kind` of key only if the options have asked for it.
 */
static int run_quick_start(const struct node_certutil *call, const struct key_kind *kind, int argc,
                           char **argv)
{
    const char *node_key = key_options(kind);
    const char *arbiter_key = key_words_are_given(&call->common.key) ? node_key : "";
    const char *arbiter_db = CERTS_ARBITER_NSS, *node_parent = CERTS_NODE_PARENT;
    const char *const first[] = {"sh",        "-c",       quick_start_script, argv[0],   arbiter_db,
                                 node_parent, call->name, call->ssh,          call->scp, arbiter_key,
                                 node_key};
    const size_t count = ARRAY_COUNT(first);
    const char **words = calloc(count + (size_t)argc + 1, sizeof(*words));
    int status;

    if (words != NULL) {
        memcpy(words, first, sizeof(first));
        memcpy(words + count, argv + optind, (size_t)(argc - optind) * sizeof(*words));
        execv("/bin/sh", (char **)(uintptr_t)words);
    }
    status = tool_fail_text(TOOL_FAILED, "Cannot run /bin/sh: %s", strerror(errno));
    free(words);
    return status;
}

static int quick_start(const struct node_certutil *call, int argc, char **argv)
{
    struct key_kind kind;
    struct q_failure why;

    if (!tool_check_name(call->name))
        return TOOL_ARGUMENT;
    if (daemon_options_key(TLS_ROLE_CLIENT, CERTS_NSS, &call->common.key, &kind, &why) != Q_OK)
        return tool_fail_text(TOOL_FAILED, "%s%s", why.text,
                              kind.type == KEY_MLDSA ? " -Q makes only NSS databases." : "");
    return run_quick_start(call, &kind, argc, argv);
}

/* --- Command line ---------------------------------------------------------------------------------- */

static void take_port(void *port, const char *argument)
{
    if (!text_parse_number(argument, 1, 65535, port))
        exit(tool_fail_text(TOOL_ARGUMENT, "\"%s\" is not a port (1 to 65535)", argument));
}

int main(int argc, char **argv)
{
    struct node_certutil call = {.ssh = "ssh", .scp = "scp"};
    const struct option_row rows[] = {
        {'i', .select = &call.common.operation},
        {'m', .select = &call.common.operation},
        {'M', .select = &call.common.operation},
        {'r', .select = &call.common.operation},
        {'Q', .select = &call.common.operation},
        {'c', .text = &call.file},
        {'n', .text = &call.name},
        {'S', .text = &call.ssh},
        {'C', .text = &call.scp},
        {OPTION_RENEW, "renew", .select = &call.common.operation},
        {0, "port", .take = take_port, .context = &call.port},
        {0, "host", .text = &call.host},
        {0},
    };

    tool_init(&call.common, rows, argc, argv);
    certs_place_choose(call.common.pem, CERTS_NODE_NSS, CERTS_NODE_PEM, &call.place);
    switch (call.common.operation) {
    case 'i':
        return initialize(&call);
    case 'r':
        return request(&call);
    case 'M':
        return accept_certificate(&call);
    case 'm':
        return import_packed(&call);
    case OPTION_RENEW:
        return renew(&call);
    case COMMON_IMPORT:
        return import_foreign(&call);
    case COMMON_CONVERT:
        return convert(&call);
    case COMMON_LIST:
        return list(&call);
    case 'Q':
        return quick_start(&call, argc, argv);
    default:
        usage(argv[0]);
        /*
         * Succeed without arguments: upstream's quick start runs the tool like that to see whether it exists.
         */
        return call.common.operation == 'h' || argc == 1 ? TOOL_OK : TOOL_FAILED;
    }
}
