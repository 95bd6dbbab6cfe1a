/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/enrol/serve.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <openssl/err.h>

#include "certs/enrol/exchange.h"
#include "certs/enrol/holders.h"
#include "certs/enrol/invitations.h"
#include "certs/store/revoked.h"
#include "certs/x509/decode.h"
#include "certs/x509/encode.h"
#include "certs/x509/issue.h"
#include "common/base/shell_word.h"
#include "common/base/text.h"
#include "common/control/json.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/tls/peer_names.h"

#define REQUEST_SIZE_MAX 16384 /* a request for ML-DSA-87 alone has 10 KB */
#define WHO_SIZE (CERTS_CLUSTER_NAME_LENGTH_MAX + CERTS_NODE_NAME_LENGTH_MAX + 32)

/*
 * The state of one connection. In this file, Q_ERR_ACCESS means that the request is refused, and `why` is
 * both logged and sent to the node. After any other error, the node is told only that the arbiter failed.
 */
struct enrol_session {
    const struct serve_setting *setting;
    struct certs_ca *ca;
    struct exchange exchange;
    struct enrollee enrollee;
    struct q_failure why;
    char who[WHO_SIZE]; /* for the log, such as: cluster "alpha", node "n1" */
    X509 *cert;         /* the certificate to send to the node */
};

/* Refuses the request. The reason needs no final full stop. */
#define REFUSE(session, ...) q_fail(&(session)->why, Q_ERR_ACCESS, __VA_ARGS__)

static void set_who(struct enrol_session *v, const char *cluster, const char *node)
{
    if (node[0] == '\0')
        snprintf(v->who, sizeof(v->who), "cluster \"%s\"", cluster);
    else
        snprintf(v->who, sizeof(v->who), "cluster \"%s\", node \"%s\"", cluster, node);
}

static enum q_err refuse_revoked(struct enrol_session *v, const char *what)
{
    return REFUSE(v, "%s is revoked: join again, with a new code", what);
}

/* ---- with a code --------------------------------------------------------------------------------------- */

static bool find_code(void *context, const char *id, char code[CODE_SIZE])
{
    const struct enrol_session *v = context;
    struct certs_directory directory;
    struct invitation one;
    bool found = false;

    if (certs_directory_open(&directory, v->setting->invitations, CERTS_READ, NULL, NULL) != Q_OK)
        return false;
    if (invitation_read(&directory, id, &one, NULL) == Q_OK) {
        found = one.code[0] != '\0';
        memcpy(code, one.code, CODE_SIZE);
        invitation_fini(&one);
    }
    certs_directory_close(&directory);
    return found;
}

/* Checks that the code has not been revoked, and that no other cluster uses its cluster's name. */
static enum q_err check_records(struct enrol_session *v, const struct certs_directory *directory,
                                const struct invitation *one)
{
    const struct revocation_subject subject = invitation_subject(one);
    struct revocations revoked;
    const struct holders_sources sources = {v->ca, &revoked, directory, v->setting->socket};
    enum q_err err = revoked_read(v->setting->place.dir, &revoked, &v->why);

    if (err == Q_OK && revocations_when(&revoked, &subject) != 0)
        err = refuse_revoked(v, "the certificate that belongs to this code");
    if (err == Q_OK && one->certificate == NULL)
        err = holders_check(&sources, one, &v->enrollee, &v->why);
    revocations_fini(&revoked);
    return err;
}

/*
 * Loads the invitation for the node's code, and checks that the node may redeem it. `says` is the subject of
 * the request: it has the node's name, and the cluster's name if the node knows it.
 */
static enum q_err find_invitation(struct enrol_session *v, const struct certs_directory *directory,
                                  const X509_NAME *says, EVP_PKEY *key, struct invitation *one)
{
    char cluster[CERTS_CLUSTER_NAME_LENGTH_MAX + 1], node[CERTS_NODE_NAME_LENGTH_MAX + 1];
    int64_t now_s = time(NULL);
    enum q_err err = invitation_read(directory, v->exchange.id, one, &v->why);

    if (err != Q_OK)
        return err == Q_ERR_NOT_FOUND ? REFUSE(v, "the code has just been withdrawn") : err;
    tls_name_field(says, NID_commonName, cluster, sizeof(cluster));
    tls_name_field(says, NID_organizationalUnitName, node, sizeof(node));
    if (one->node[0] == '\0' && certs_node_name_problem(node) == NULL)
        memcpy(one->node, node, sizeof(node));
    set_who(v, one->cluster, one->node);
    if (!invitation_is_for_ca(one, v->ca))
        return REFUSE(
            v, "the code was made before the arbiter's CA was replaced: create a new one on the arbiter");
    if (cluster[0] != '\0' && strcmp(cluster, one->cluster) != 0)
        return REFUSE(v, "the code is for cluster \"%s\", the node is in cluster \"%s\"", one->cluster,
                      cluster);
    if (one->certificate != NULL && EVP_PKEY_eq(X509_get0_pubkey(one->certificate), key) != 1)
        return REFUSE(v,
                      "the code was used %" PRId64
                      " minutes ago, from %s. Each node needs a code of its own. If it was not one of "
                      "your nodes, revoke its certificate",
                      (now_s - one->used_s) / 60, one->used_from);
    if (now_s >= one->expires_s)
        return REFUSE(v, "the code expired %" PRId64 " minutes ago: create a new one on the arbiter",
                      (now_s - one->expires_s) / 60);
    if (one->certificate == NULL && strcmp(node, one->node) != 0 &&
        !enrollee_is_node(&v->enrollee, one->node))
        return REFUSE(v,
                      "the code is for node \"%s\", but this node is \"%s\". The code is still valid. Enter "
                      "this node's own code, or get one with quorate invite %s",
                      one->node, node, shell_operands(one->cluster, node).text);
    one->ring = v->enrollee.ring;
    snprintf(one->used_from, sizeof(one->used_from), "%s", v->setting->peer);
    return check_records(v, directory, one);
}

/* ---- with a certificate -------------------------------------------------------------------------------- */

/* Checks that the node's certificate is trusted and not revoked. The caller frees *names. */
static enum q_err check_certificate(struct enrol_session *v, struct tls_peer_names **names)
{
    struct revocations revoked;
    struct q_failure reason;
    enum q_err err;

    *names = NULL;
    if (v->exchange.peer_err != Q_OK)
        return REFUSE(v, "%s", v->exchange.why.text);
    if (v->exchange.peer == NULL)
        return REFUSE(v, "the node presented neither a code nor a certificate");
    if (tls_peer_names_new(v->exchange.peer, names, &reason) != Q_OK)
        return REFUSE(v, "%s", reason.text);
    err = revoked_read(v->setting->place.dir, &revoked, &v->why);
    if (err == Q_OK && revoked_when(&revoked, *names) != 0)
        err = refuse_revoked(v, "the node's certificate");
    revocations_fini(&revoked);
    return err;
}

/* Returns the lifetime that `cert` was issued with, so that its renewal gets the same. */
static int64_t lifetime_of(const X509 *cert)
{
    int days = 0, seconds = 0;
    int64_t lifetime_s;

    (void)ASN1_TIME_diff(&days, &seconds, X509_get0_notBefore(cert), X509_get0_notAfter(cert));
    lifetime_s = (int64_t)days * 86400 + seconds - CERTS_CLOCK_TOLERANCE_S;
    if (lifetime_s > CERTS_LIFETIME_MAX_S)
        return CERTS_LIFETIME_MAX_S;
    return lifetime_s < CERTS_LIFETIME_MIN_S ? CERTS_LIFETIME_MIN_S : lifetime_s;
}

/*
 * Fills in an invitation for a renewal, with the names in the node's certificate. Its ID, and so its file
 * name, is derived from those names, so that repeated renewals cannot fill the disk.
 */
static enum q_err find_renewal(struct enrol_session *v, struct invitation *one)
{
    char identity[CLUSTER_IDENTITY_TEXT_SIZE], text[WHO_SIZE + CLUSTER_IDENTITY_TEXT_SIZE];
    struct tls_peer_names *names = NULL;
    enum q_err err = check_certificate(v, &names);

    assert(err != Q_OK || names != NULL);
    *one = (struct invitation){.created_ms = clock_wall_ms(), .expires_s = time(NULL)};
    snprintf(one->used_from, sizeof(one->used_from), "%s", v->setting->peer);
    if (err == Q_OK && (names->count != 1 || certs_name_problem(names->names[0]) != NULL))
        err = REFUSE(v, "the node's certificate does not belong to a cluster");
    if (err == Q_OK) {
        set_who(v, names->names[0], names->node);
        snprintf(one->cluster, sizeof(one->cluster), "%s", names->names[0]);
        snprintf(one->node, sizeof(one->node), "%s", names->node);
        one->identity = names->cluster;
        cluster_identity_text(&one->identity, identity);
        snprintf(text, sizeof(text), "%s %s", identity, v->who);
        code_id(text, one->id);
    }
    tls_peer_names_free(names);
    return err;
}

/* ---- the conversation ---------------------------------------------------------------------------------- */

/*
 * Issues the certificate. The caller has locked the directory, so nothing is revoked meanwhile. A node that
 * repeats its request with the same code and key gets the same certificate.
 */
static enum q_err certify(struct enrol_session *v, struct certs_directory *directory, const X509_NAME *says,
                          EVP_PKEY *key)
{
    struct invitation one;
    enum q_err err =
        v->exchange.by_code ? find_invitation(v, directory, says, key, &one) : find_renewal(v, &one);
    const struct certs_order order = {.common_name = one.cluster,
                                      .cluster = one.identity,
                                      .node_name = one.node[0] == '\0' ? NULL : one.node,
                                      .former = v->exchange.by_code ? NULL : v->exchange.peer,
                                      .public_key = key,
                                      .lifetime_s =
                                          v->exchange.peer == NULL ? 0 : lifetime_of(v->exchange.peer)};

    if (err == Q_OK && one.certificate == NULL) {
        one.used_s = time(NULL);
        err = certs_ca_issue(v->ca, &order, &one.certificate, &v->why);
        if (err == Q_OK)
            err = invitation_write(directory, &one, &v->why);
    }
    if (err == Q_OK) {
        v->cert = one.certificate;
        one.certificate = NULL;
    }
    invitation_fini(&one);
    return err;
}

/* Parses the line of JSON in front of the request. Returns its size, or 0 if there is no such line. */
static size_t read_enrollee(const struct q_buf *text, struct enrollee *enrollee)
{
    const char *start = (const char *)q_buf_bytes(text), *end = memchr(start, '\n', text->size);
    json_t *json = end != NULL ? json_loadb(start, (size_t)(end - start), 0, NULL) : NULL;

    if (json == NULL)
        return 0;
    snprintf(enrollee->names, ENROLLEE_LIST_SIZE, "%s", q_json_string(json, "names"));
    snprintf(enrollee->other_names, ENROLLEE_LIST_SIZE, "%s", q_json_string(json, "other_names"));
    snprintf(enrollee->host_name, ENROLLEE_LIST_SIZE, "%s", q_json_string(json, "host_name"));
    snprintf(enrollee->ring.addresses, ENROLLEE_LIST_SIZE, "%s", q_json_string(json, "ring_addresses"));
    snprintf(enrollee->ring.key, ENROLLEE_KEY_SIZE, "%s", q_json_string(json, "ring_key"));
    enrollee->has_device = json_is_true(json_object_get(json, "has_device"));
    enrollee->is_served = json_is_true(json_object_get(json, "is_served"));
    json_decref(json);
    return (size_t)(end + 1 - start);
}

static enum q_err grant(struct enrol_session *v, const struct q_buf *text)
{
    struct certs_directory directory;
    X509_REQ *request = NULL;
    EVP_PKEY *key = NULL;
    size_t skip = v->exchange.by_code ? read_enrollee(text, &v->enrollee) : 0;
    enum q_err err =
        certs_decode_request("the message", q_buf_bytes(text) + skip, text->size - skip, &request, &v->why);

    if (err == Q_OK)
        err = certs_request_key(request, &key, &v->why);
    if (err == Q_ERR_INVALID)
        err = Q_ERR_ACCESS;
    if (err == Q_OK)
        err = certs_directory_open(&directory, v->setting->invitations, CERTS_CREATE, NULL, &v->why);
    if (err == Q_OK) {
        err = certify(v, &directory, X509_REQ_get_subject_name(request), key);
        certs_directory_close(&directory);
    }
    EVP_PKEY_free(key);
    X509_REQ_free(request);
    return err;
}

/* Handles the request. An empty request only asks whether the arbiter accepts the node's certificate. */
static enum q_err decide(struct enrol_session *v, const struct q_buf *request)
{
    struct tls_peer_names *names;
    enum q_err err;

    if (request->size > 0)
        return grant(v, request);
    err = check_certificate(v, &names);
    tls_peer_names_free(names);
    return err;
}

/*
 * Sends the answer: "TIME granted", "TIME refused WHY" or "TIME failed". If a certificate was issued, it
 * follows, and then the CAs to trust.
 */
static void answer(struct enrol_session *v, enum q_err err)
{
    struct q_buf text = {0};

    text_append(&text, "%" PRId64 " ", clock_wall_ms());
    if (err == Q_OK)
        text_append(&text, "granted\n");
    else if (err == Q_ERR_ACCESS)
        text_append(&text, "refused %s\n", v->why.text);
    else
        text_append(&text, "failed\n");
    if (err == Q_OK && v->cert != NULL &&
        (certs_encode_pem(v->cert, &text, &v->why) != Q_OK ||
         certs_encode_pem_list(certs_ca_identity(v->ca)->ca_certs, &text, &v->why) != Q_OK))
        log_line(LOG_ERR, "Enrolment: %s", v->why.text);
    else
        (void)exchange_send(&v->exchange, &text);
    q_buf_fini(&text);
}

static void log_result(const struct enrol_session *v, bool asked, enum q_err err)
{
    const char *peer = v->setting->peer;
    char who[sizeof(v->who) + 3] = "";

    if (v->who[0] != '\0')
        snprintf(who, sizeof(who), " (%s)", v->who);
    if (asked)
        log_line(LOG_INFO, "Enrolment: %s has asked about its certificate: %s", peer,
                 err == Q_OK ? "it is accepted" : v->why.text);
    else if (err == Q_OK)
        log_line(LOG_NOTICE, "Enrolment: %s was issued a certificate (%s)", peer, v->who);
    else if (err == Q_ERR_ACCESS)
        log_line(LOG_WARNING, "Enrolment: %s refused: %s%s", peer, v->why.text, who);
    else
        log_line(LOG_ERR, "Enrolment: %s got no certificate: %s%s", peer, v->why.text, who);
}

static bool talk(struct enrol_session *v, const struct certs_identity *own, int fd)
{
    const struct exchange_side side = {.own = own, .find_code = find_code, .context = v};
    struct q_buf request = {0};
    bool known = false;
    enum q_err err;

    err = exchange_open(&v->exchange, &side, fd, SERVE_TIMEOUT_MS);
    if (err == Q_OK)
        err = exchange_receive(&v->exchange, &request, REQUEST_SIZE_MAX);
    if (err == Q_OK) {
        known = v->exchange.by_code || (v->exchange.peer != NULL && v->exchange.peer_err == Q_OK);
        err = decide(v, &request);
        answer(v, err);
        log_result(v, request.size == 0 && v->exchange.id[0] == '\0', err);
    } else {
        log_line(LOG_NOTICE, "Enrolment: %s refused: %s", v->setting->peer, v->exchange.why.text);
    }
    q_buf_fini(&request);
    exchange_close(&v->exchange);
    return known;
}

bool serve_node(const struct serve_setting *setting, int fd)
{
    struct enrol_session v = {.setting = setting};
    bool known = false;

    if (certs_ca_open_as(&setting->place, &setting->nicknames, CERTS_READ, &v.ca, &v.why) == Q_OK) {
        known = talk(&v, certs_ca_identity(v.ca), fd);
    } else {
        log_line(LOG_ERR, "Enrolment: %s", v.why.text);
        close(fd);
    }
    X509_free(v.cert);
    certs_ca_close(v.ca);
    return known;
}
