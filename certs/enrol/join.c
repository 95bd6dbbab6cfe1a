/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/enrol/join.h"

#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "certs/enrol/ask.h"
#include "certs/store/daemon_options.h"
#include "certs/store/directory.h"
#include "certs/store/node_store.h"
#include "certs/x509/encode.h"
#include "certs/x509/issue.h"
#include "common/base/expiry.h"
#include "common/control/json.h"
#include "common/tls/peer_names.h"

#define TRIES 6

struct joining {
    const struct join_params *params;
    struct q_failure *why;
    char code[CODE_SIZE];
    struct certs_identity present; /* the present contents of the node's store */
    /* The cluster that the new certificate must be for. If empty, any cluster will do. */
    char cluster[CERTS_CLUSTER_NAME_LENGTH_MAX + 1];
    struct key_kind kind;
    EVP_PKEY *key;
    /* The file that holds the key until its certificate is installed. */
    char pending[CODE_ID_SIZE + 16];
    /* The key was generated in this run, and no request for it has been sent yet. */
    bool key_is_unseen;
};

/* ---- the key ------------------------------------------------------------------------------------------- */

/*
 * Chooses the kind of key. A renewal keeps the present kind, whatever the defaults are, unless asked not to.
 */
static enum q_err choose_kind(struct joining *j)
{
    if (j->params->code == NULL && !key_words_are_given(&j->params->key))
        return Q_OK;
    return daemon_options_key(TLS_ROLE_CLIENT, j->params->place->form, &j->params->key, &j->kind, j->why);
}

/* Reuses the key of an interrupted run, which the arbiter may have certified already, or makes a new one. */
static enum q_err prepare_key(struct joining *j)
{
    bool renews = j->params->code == NULL;
    char id[CODE_ID_SIZE] = "renewal";
    struct certs_directory directory;
    enum q_err err = certs_directory_open(&directory, CERTS_NODE_PARENT, CERTS_CREATE, NULL, j->why);

    if (err != Q_OK)
        return err;
    if (!renews)
        code_id(j->code, id);
    snprintf(j->pending, sizeof(j->pending), "enrol-%s.key", id);
    err = certs_directory_read_pem(&directory, j->pending, NULL, &j->key, j->why);
    /* A code is tied to its first key. A renewal is not, and may ask for another kind this time. */
    j->key_is_unseen = err == Q_OK && (j->key == NULL || (renews && !certs_key_fits(j->key, &j->kind)));
    puts(j->key_is_unseen ? "Making a key" : "Reusing the key from an interrupted run");
    if (j->key_is_unseen) {
        EVP_PKEY_free(j->key);
        err = certs_key_new(CERTS_KIND_CLIENT, &j->kind, renews ? j->present.cert : NULL, &j->key, j->why);
    }
    if (err == Q_OK && j->key_is_unseen)
        err = certs_directory_write_pem(&directory, j->pending, (struct certs_identity){.key = j->key},
                                        CERTS_MODE_SECRET, j->why);
    certs_directory_close(&directory);
    return err;
}

/* Removes the file with the pending key. A failure is only printed. */
static void remove_key(struct joining *j)
{
    struct certs_directory directory;
    struct q_failure why;

    if (certs_directory_open(&directory, CERTS_NODE_PARENT, CERTS_CHANGE, NULL, &why) != Q_OK ||
        certs_directory_remove(&directory, j->pending, &why) != Q_OK)
        fprintf(stderr, "%s\n", why.text);
    certs_directory_close(&directory);
}

/* ---- the request ---- */

/* Appends the node's description as one line of JSON, for read_enrollee() in serve.c. */
static void write_enrollee(const struct enrollee *enrollee, struct q_buf *out)
{
    json_t *object = json_object();

    q_json_set_text(&object, "names", enrollee->names);
    q_json_set_text(&object, "other_names", enrollee->other_names);
    q_json_set_text(&object, "host_name", enrollee->host_name);
    q_json_set_text(&object, "ring_addresses", enrollee->ring.addresses);
    q_json_set_text(&object, "ring_key", enrollee->ring.key);
    q_json_set_bool(&object, "has_device", enrollee->has_device);
    q_json_set_bool(&object, "is_served", enrollee->is_served);
    q_json_write(object, JSON_COMPACT, out);
}

static enum q_err ask(struct joining *j, struct ask_answer *answer)
{
    const struct join_params *params = j->params;
    const struct certs_identity nothing = {0};
    const struct exchange_side side = {.own = params->code != NULL ? &nothing : &j->present,
                                       .code = params->code != NULL ? j->code : NULL};
    X509_REQ *request = NULL;
    struct q_buf pem = {0};
    enum q_err err = certs_request_new(j->key, j->cluster, params->node, &request, j->why);

    if (params->enrollee != NULL)
        write_enrollee(params->enrollee, &pem);
    if (err == Q_OK)
        err = certs_encode_request(request, true, &pem, j->why);
    if (err == Q_OK)
        printf("Asking the arbiter at %s, port %u\n", params->host, params->port);
    for (int attempt = 1; err == Q_OK; attempt++) {
        struct timespec pause = {.tv_sec = attempt};

        err = ask_arbiter(params->host, params->port, &side, &pem, answer, j->why);
        j->key_is_unseen = j->key_is_unseen && answer->before_ms == 0;
        if (err != Q_ERR_CLOSED || attempt == TRIES)
            break;
        if (attempt == 1)
            printf("%s\n", j->why->text);
        printf("Trying again in %d s\n", attempt);
        nanosleep(&pause, NULL);
        err = Q_OK;
    }
    X509_REQ_free(request);
    q_buf_fini(&pem);
    return err;
}

/* ---- the answer ---- */

static enum q_err refused(struct joining *j, const struct ask_answer *answer)
{
    char own[CERTS_CLUSTER_NAME_LENGTH_MAX + 1] = "";
    bool ended = answer->reason[0] != '\0' && answer->reason[strlen(answer->reason) - 1] == '.';

    if (answer->outcome == ASK_FAILED)
        return q_fail(j->why, Q_ERR_IO,
                      "The arbiter could not issue the certificate. Check its log, then retry.");
    remove_key(j);
    if (j->present.cert != NULL)
        tls_name_field(X509_get_subject_name(j->present.cert), NID_commonName, own, sizeof(own));
    if (j->params->code == NULL || own[0] == '\0')
        return q_fail(j->why, Q_ERR_ACCESS, "The arbiter refuses: %s%s", answer->reason, ended ? "" : ".");
    return q_fail(j->why, Q_ERR_ACCESS,
                  "The arbiter refuses: %s%s This node already has a certificate for cluster \"%s\". If you "
                  "used this code here before, nothing is wrong; quorate doctor confirms that.",
                  answer->reason, ended ? "" : ".", own);
}

static void warn_of_clock(const X509 *cert)
{
    char warning[EXPIRY_CLOCK_WARNING_SIZE];

    if (expiry_clock_warning("the new certificate", tls_time(X509_get0_notBefore(cert)), time(NULL), warning))
        fprintf(stderr, "Warning: %s\n", warning);
}

static enum q_err install(struct joining *j, struct ask_answer *answer, char *cluster)
{
    struct certs_identity identity = {
        .cert = sk_X509_shift(answer->certificates), .key = j->key, .ca_certs = answer->certificates};
    /*
     * Decide whether the store may be overwritten. If it already trusts one of the new CAs, this is the same
     * arbiter, perhaps during a CA rollover.
     */
    bool replace = j->params->replace || j->params->code == NULL || sk_X509_num(j->present.ca_certs) < 1 ||
                   certs_count_on_list(j->present.ca_certs, identity.ca_certs) > 0;
    enum q_err err = Q_OK;

    if (identity.cert == NULL || X509_check_private_key(identity.cert, identity.key) != 1)
        err =
            q_fail(j->why, Q_ERR_INVALID, "The arbiter sent a certificate that does not match the request.");
    else if (!replace)
        err = q_fail(
            j->why, Q_ERR_BUSY,
            "%s has the certificates of another arbiter, so nothing was changed. To move this node to the "
            "new arbiter, run the command again with --replace; the code can still be used here.",
            j->params->place->dir);
    if (err == Q_OK) {
        puts("Saving the certificate");
        tls_name_field(X509_get_subject_name(identity.cert), NID_commonName, cluster,
                       CERTS_CLUSTER_NAME_LENGTH_MAX + 1);
        err = certs_node_install(j->params->place, &identity, CERTS_REPLACE_CA_CERTS, j->why);
    }
    if (err == Q_OK) {
        remove_key(j);
        warn_of_clock(identity.cert);
    }
    X509_free(identity.cert);
    return err;
}

/* ---- the whole procedure ---- */

static enum q_err read_store(struct joining *j)
{
    const struct join_params *params = j->params;
    enum q_err err = certs_node_load(params->place, &j->present, j->why);
    bool complete = j->present.cert != NULL && j->present.key != NULL;

    if (params->code != NULL && (err == Q_ERR_NOT_FOUND || (err == Q_ERR_UNTRUSTED && params->replace)))
        err = Q_OK;
    if (err == Q_OK && params->code == NULL && !complete)
        err =
            q_fail(j->why, Q_ERR_NOT_FOUND,
                   "There is no certificate to renew in %s. Get one with quorate enrol.", params->place->dir);
    if (params->code != NULL && params->cluster[0] != '\0')
        snprintf(j->cluster, sizeof(j->cluster), "%s", params->cluster);
    else if (err == Q_OK && complete && !params->replace)
        tls_name_field(X509_get_subject_name(j->present.cert), NID_commonName, j->cluster,
                       sizeof(j->cluster));
    return err;
}

enum q_err join_cluster(const struct join_params *params, char cluster[CERTS_CLUSTER_NAME_LENGTH_MAX + 1],
                        struct q_failure *why)
{
    struct joining j = {.params = params, .why = why};
    struct ask_answer answer = {.outcome = ASK_FAILED};
    enum q_err err = params->code == NULL ? Q_OK : code_read(params->code, j.code, why);

    if (err == Q_OK)
        err = choose_kind(&j);
    if (err == Q_OK)
        err = read_store(&j);
    if (err == Q_OK)
        err = prepare_key(&j);
    if (err == Q_OK) {
        err = ask(&j, &answer);
        if (err != Q_OK && j.key_is_unseen)
            remove_key(&j);
    }
    if (err == Q_OK)
        err = answer.outcome == ASK_GRANTED ? install(&j, &answer, cluster) : refused(&j, &answer);
    ask_answer_fini(&answer);
    EVP_PKEY_free(j.key);
    certs_identity_fini(&j.present);
    explicit_bzero(j.code, sizeof(j.code));
    return err;
}
