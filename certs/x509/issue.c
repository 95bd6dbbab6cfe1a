/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/x509/issue.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "certs/logic/serial.h"
#include "certs/x509/identity.h"
#include "common/base/text.h"
#include "common/tls/peer_names.h"

/* OpenSSL then signs with SHA-256, except with ML-DSA, which takes no digest. */
#define DEFAULT_DIGEST NULL

#define NUMBER_PREFIX "number " /* begins the OU of a numbered CA */

/* --- Requests -------------------------------------------------------------------------------------- */

/*
 * Adds a field to the name as raw UTF-8. That avoids OpenSSL's limit of 64 characters, which upstream's tools
 * do not have.
 */
static bool add_to_name(X509_NAME *name, const char *field, const char *text)
{
    return X509_NAME_add_entry_by_txt(name, field, V_ASN1_UTF8STRING, (const unsigned char *)text,
                                      (int)strlen(text), -1, 0) == 1;
}

/*
 * Builds the name OU=unit,CN=common_name. A NULL unit or an empty common name is left out. Returns NULL on
 * failure.
 */
static X509_NAME *new_subject(const char *unit, const char *common_name)
{
    X509_NAME *name = X509_NAME_new();

    if (name == NULL || (unit != NULL && !add_to_name(name, "OU", unit)) ||
        (common_name[0] != '\0' && !add_to_name(name, "CN", common_name))) {
        X509_NAME_free(name);
        return NULL;
    }
    return name;
}

enum q_err certs_request_new(EVP_PKEY *key, const char *common_name, const char *node_name, X509_REQ **out,
                             struct q_failure *why)
{
    X509_REQ *request = X509_REQ_new();
    X509_NAME *subject = new_subject(node_name, common_name);
    bool is_named = request != NULL && subject != NULL && X509_REQ_set_subject_name(request, subject) == 1;

    X509_NAME_free(subject);
    *out = NULL;
    if (!is_named || X509_REQ_set_version(request, X509_REQ_VERSION_1) != 1 ||
        X509_REQ_set_pubkey(request, key) != 1 || X509_REQ_sign(request, key, DEFAULT_DIGEST) == 0) {
        X509_REQ_free(request);
        return certs_fail_openssl(why, "Cannot create a request");
    }
    *out = request;
    return Q_OK;
}

enum q_err certs_request_key(X509_REQ *request, EVP_PKEY **out, struct q_failure *why)
{
    EVP_PKEY *key = X509_REQ_get_pubkey(request);
    enum q_err err;

    *out = NULL;
    if (key == NULL)
        return certs_fail_openssl(why, "The public key of the request is damaged, or of a type that this "
                                       "host's OpenSSL lacks (ML-DSA needs 3.5)");
    err = certs_key_check(key, why);
    if (err == Q_OK && X509_REQ_verify(request, key) != 1) {
        ERR_clear_error();
        err = q_fail(
            why, Q_ERR_INVALID,
            "The request is not signed with its own key: it is damaged, or somebody else's key was put into "
            "it. Make a new request.");
    }
    if (err != Q_OK) {
        EVP_PKEY_free(key);
        return err;
    }
    *out = key;
    return Q_OK;
}

/* --- Certificates ---------------------------------------------------------------------------------- */

struct making {
    const struct certs_order *order;
    const struct certs_signer *signer;
    struct q_failure *why;
    X509 *cert;
};

static enum q_err set_serial(struct making *m)
{
    assert(m->order->serial >= 1 && m->order->serial <= CERTS_SERIAL_MAX);
    if (ASN1_INTEGER_set_uint64(X509_get_serialNumber(m->cert), m->order->serial) != 1)
        return certs_fail_memory(m->why);
    return Q_OK;
}

static enum q_err set_names(struct making *m)
{
    X509_NAME *subject;
    const X509_NAME *issuer;
    char number[32];
    bool is_named;

    snprintf(number, sizeof(number), NUMBER_PREFIX "%llu", (unsigned long long)m->order->serial);
    subject = new_subject(m->order->numbered ? number : NULL, m->order->common_name);
    is_named = subject != NULL && X509_set_subject_name(m->cert, subject) == 1;
    X509_NAME_free(subject);
    if (!is_named)
        return certs_fail_openssl(m->why, "Cannot add the name to the certificate");
    issuer = X509_get_subject_name(m->signer->cert != NULL ? m->signer->cert : m->cert);
    return X509_set_issuer_name(m->cert, issuer) == 1 ? Q_OK : certs_fail_memory(m->why);
}

bool certs_is_numbered(const X509 *ca)
{
    char unit[64];

    tls_name_field(X509_get_subject_name(ca), NID_organizationalUnitName, unit, sizeof(unit));
    return text_starts_with(unit, NUMBER_PREFIX);
}

/*
 * Corrects `now` for a clock that is behind. If `cert` is not valid yet, it returns the time when `cert` was
 * issued, and otherwise `now`. Without this, a new certificate with a short lifetime could be expired from
 * the start.
 */
static int64_t not_earlier_than(const X509 *cert, int64_t now)
{
    int64_t not_before = cert != NULL ? tls_time(X509_get0_notBefore(cert)) : now;

    return now < not_before ? not_before + CERTS_CLOCK_TOLERANCE_S : now;
}

static enum q_err set_times(struct making *m)
{
    int64_t now = not_earlier_than(m->order->former, not_earlier_than(m->signer->cert, m->order->now));
    int64_t issuer_end = INT64_MAX;
    struct certs_validity validity;

    if (m->signer->cert != NULL)
        issuer_end = tls_time(X509_get0_notAfter(m->signer->cert));
    if (!certs_validity(now, m->order->lifetime_s, issuer_end, &validity))
        return q_fail(m->why, Q_ERR_EXPIRED,
                      "The CA has expired. See \"Replace the CA\" in " Q_DOCDIR "/howto/certificates.md.");
    if (ASN1_TIME_set(X509_getm_notBefore(m->cert), (time_t)validity.not_before) == NULL ||
        ASN1_TIME_set(X509_getm_notAfter(m->cert), (time_t)validity.not_after) == NULL)
        return certs_fail_memory(m->why);
    return Q_OK;
}

static enum q_err add_extension(struct making *m, X509V3_CTX *context, const char *name, const char *value)
{
    X509_EXTENSION *extension = X509V3_EXT_nconf(NULL, context, name, value);
    int added = 0;

    if (extension != NULL)
        added = X509_add_ext(m->cert, extension, -1);
    X509_EXTENSION_free(extension);
    return added == 1 ? Q_OK : certs_fail_openssl(m->why, "Cannot create an extension");
}

/* Appends an alternative name to the list, and takes ownership of `value`. Fails if `value` is NULL. */
static bool append_name(GENERAL_NAMES *names, int type, void *value)
{
    GENERAL_NAME *name = GENERAL_NAME_new();

    if (name != NULL && value != NULL)
        GENERAL_NAME_set0_value(name, type, value);
    else if (type == GEN_DIRNAME)
        X509_NAME_free(value);
    else
        ASN1_STRING_free(value);
    if (name != NULL && value != NULL && sk_GENERAL_NAME_push(names, name) > 0)
        return true;
    GENERAL_NAME_free(name);
    return false;
}

/* Converts text to the string type of a GEN_DNS or GEN_URI name. */
static ASN1_IA5STRING *ascii(const char *text)
{
    ASN1_IA5STRING *string = ASN1_IA5STRING_new();

    if (string != NULL && ASN1_STRING_set(string, text, -1) == 1)
        return string;
    ASN1_IA5STRING_free(string);
    return NULL;
}

/* Builds the GEN_DIRNAME value CN=NODE. Unlike a DNS name, it may contain any text. */
static X509_NAME *directory_name(const char *node)
{
    X509_NAME *name = X509_NAME_new();

    if (name != NULL && add_to_name(name, "CN", node))
        return name;
    X509_NAME_free(name);
    return NULL;
}

/*
 * Adds the server's alternative names. The common name comes first, because clients ignore the subject of a
 * certificate that has dNSNames. The names by which other TLS clients reach the host follow (certificates.md,
 * pain point 8).
 */
static enum q_err name_server(const struct making *m, GENERAL_NAMES *names)
{
    if (!append_name(names, GEN_DNS, ascii(m->order->common_name)))
        return certs_fail_memory(m->why);
    for (const char *const *at = m->order->alternatives; at != NULL && *at != NULL; at++) {
        bool good = false;

        if (strncmp(*at, "DNS:", 4) == 0 && (*at)[4] != '\0')
            good = append_name(names, GEN_DNS, ascii(*at + 4));
        else if (strncmp(*at, "IP:", 3) == 0)
            good = append_name(names, GEN_IPADD, a2i_IPADDRESS(*at + 3));
        if (!good)
            return q_fail(m->why, Q_ERR_INVALID,
                          "\"%s\" is not a name for a server: use DNS:NAME or IP:ADDRESS.", *at);
    }
    return Q_OK;
}

/*
 * Adds the cluster identity and the node's name as alternative names. The subject stays CN=CLUSTER, by which
 * pcs and others recognise the certificate. No dNSName is added, because it would override the common name.
 */
static enum q_err name_member(const struct making *m, GENERAL_NAMES *names)
{
    char uri[CLUSTER_IDENTITY_URI_SIZE] = CLUSTER_IDENTITY_URI;

    cluster_identity_text(&m->order->cluster, uri + strlen(uri));
    if ((cluster_identity_is_set(&m->order->cluster) && !append_name(names, GEN_URI, ascii(uri))) ||
        (m->order->node_name != NULL &&
         !append_name(names, GEN_DIRNAME, directory_name(m->order->node_name))))
        return certs_fail_memory(m->why);
    return Q_OK;
}

static enum q_err add_names(struct making *m)
{
    GENERAL_NAMES *names = m->order->kind == CERTS_KIND_SERVER && m->order->former != NULL
                               ? X509_get_ext_d2i(m->order->former, NID_subject_alt_name, NULL, NULL)
                               : NULL;
    enum q_err err = Q_OK;

    if (names == NULL) {
        names = sk_GENERAL_NAME_new_null();
        if (names == NULL)
            err = certs_fail_memory(m->why);
        else if (m->order->kind == CERTS_KIND_SERVER)
            err = name_server(m, names);
        else
            err = name_member(m, names);
    }
    if (err == Q_OK && sk_GENERAL_NAME_num(names) > 0 &&
        X509_add1_ext_i2d(m->cert, NID_subject_alt_name, names, 0, X509V3_ADD_DEFAULT) != 1)
        err = certs_fail_openssl(m->why, "Cannot create an extension");
    GENERAL_NAMES_free(names);
    return err;
}

static enum q_err add_extensions(struct making *m)
{
    const struct certs_extension *extension =
        certs_extensions(m->order->kind, EVP_PKEY_is_a(m->order->public_key, "RSA"));
    enum q_err err = Q_OK;
    X509V3_CTX context;

    X509V3_set_ctx_nodb(&context);
    X509V3_set_ctx(&context, m->signer->cert != NULL ? m->signer->cert : m->cert, m->cert, NULL, NULL, 0);
    for (; err == Q_OK && extension->name != NULL; extension++)
        err = add_extension(m, &context, extension->name, extension->value);
    if (err == Q_OK)
        err = add_extension(m, &context, "subjectKeyIdentifier", "hash");
    /* Refer to the CA's key identifier only if it has one. A CA from upstream's script does not. */
    if (err == Q_OK && m->signer->cert != NULL && X509_get0_subject_key_id(m->signer->cert) != NULL)
        err = add_extension(m, &context, "authorityKeyIdentifier", "keyid:always");
    return err == Q_OK && m->order->kind != CERTS_KIND_CA ? add_names(m) : err;
}

static enum q_err make(struct making *m)
{
    enum q_err err = set_serial(m);

    if (err == Q_OK)
        err = set_names(m);
    if (err == Q_OK)
        err = set_times(m);
    if (err != Q_OK)
        return err;
    if (X509_set_version(m->cert, X509_VERSION_3) != 1 || X509_set_pubkey(m->cert, m->order->public_key) != 1)
        return certs_fail_openssl(m->why, "Cannot add the public key to the certificate");
    err = add_extensions(m);
    if (err != Q_OK)
        return err;
    if (X509_sign(m->cert, m->signer->key, DEFAULT_DIGEST) == 0)
        return certs_fail_openssl(m->why, "Cannot sign the certificate");
    return Q_OK;
}

enum q_err certs_issue(const struct certs_order *order, const struct certs_signer *signer, X509 **out,
                       struct q_failure *why)
{
    struct making m = {.order = order, .signer = signer, .why = why, .cert = X509_new()};
    enum q_err err = m.cert != NULL ? make(&m) : certs_fail_memory(why);

    /*
     * Return a parsed copy: the certificate that we built caches digests and extensions from when it was
     * incomplete.
     */
    *out = err == Q_OK ? X509_dup(m.cert) : NULL;
    X509_free(m.cert);
    return err != Q_OK || *out != NULL ? err : certs_fail_memory(why);
}
