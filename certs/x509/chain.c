/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/x509/chain.h"

#include <string.h>

#include <openssl/err.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include "certs/logic/name.h"
#include "certs/x509/key.h"
#include "common/base/cert_names.h"
#include "common/tls/bare_ca.h"
#include "common/tls/flaw.h"
#include "common/tls/peer_names.h"
#include "common/tls/vetting.h"

#define SUBJECT_SIZE 256

static const char *subject_of(X509 *cert, char text[SUBJECT_SIZE])
{
    text[0] = '\0';
    if (cert != NULL)
        X509_NAME_oneline(X509_get_subject_name(cert), text, SUBJECT_SIZE);
    return text;
}

enum q_err chain_check_ca_certs(const STACK_OF(X509) * ca_certs, struct q_failure *why)
{
    char subject[SUBJECT_SIZE];

    if (sk_X509_num(ca_certs) < 1)
        return q_fail(why, Q_ERR_INVALID, "There is no CA certificate.");
    for (int i = 0; i < sk_X509_num(ca_certs); i++) {
        X509 *cert = sk_X509_value(ca_certs, i);

        if (X509_check_ca(cert) == 0 && !tls_ca_is_bare(cert))
            return q_fail(why, Q_ERR_INVALID,
                          "The certificate %s is not a CA certificate (%s). Use the signing CA's "
                          "certificate, normally the arbiter's qnetd-cacert.crt.",
                          subject_of(cert, subject), tls_flaw_text(X509_V_ERR_INVALID_CA, cert));
    }
    return Q_OK;
}

/* --- One certificate ------------------------------------------------------------------------------- */

static bool means_unknown_issuer(int code)
{
    switch (code) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
        return true;
    default:
        return false;
    }
}

/* Returns advice for a verification error from OpenSSL. */
static const char *remedy(int code)
{
    if (means_unknown_issuer(code))
        return " (field issuer: none of the CAs signed it). Use the CA that signed it, and append any "
               "intermediates to the certificate file";
    switch (code) {
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
        return " (field issuer: a CA of this name is trusted here, but another one signed it). The "
               "arbiter's "
               "certificates have probably been recreated: begin again with its qnetd-cacert.crt";
    case X509_V_ERR_CERT_HAS_EXPIRED:
        return " (field notAfter). Get a new certificate";
    case X509_V_ERR_EE_KEY_TOO_SMALL:
    case X509_V_ERR_CA_KEY_TOO_SMALL:
        return " (field subjectPublicKey). Make a key of 2048 bits or more";
    case X509_V_ERR_CA_MD_TOO_WEAK:
        return " (field signatureAlgorithm). Have it signed with SHA-256";
    default:
        return "";
    }
}

static enum q_err report(int code, X509 *at, struct q_failure *why)
{
    char subject[SUBJECT_SIZE];

    return q_fail(why, code == X509_V_ERR_CERT_HAS_EXPIRED ? Q_ERR_EXPIRED : Q_ERR_INVALID,
                  "The certificate %s would not be accepted: %s%s.", subject_of(at, subject),
                  tls_flaw_text(code, at), remedy(code));
}

/*
 * A verify callback that tolerates what the daemons tolerate: a certificate that is not valid yet
 * (common/base/expiry.h), and a CA without extensions (common/tls/bare_ca.h).
 */
static int on_finding(int ok, X509_STORE_CTX *context)
{
    return ok || X509_STORE_CTX_get_error(context) == X509_V_ERR_CERT_NOT_YET_VALID ||
           tls_bare_ca_excuses(context);
}

/* The options and the outcome of one call of X509_verify_cert. */
struct verification {
    int purpose;
    unsigned long flags;
    /* Level 0 accepts keys and hashes of any strength. */
    int security_level;
    /* This is set to OpenSSL's error if the chain is refused. */
    int code;
};

static enum q_err verify_with(const struct certs_identity *identity, struct verification *v,
                              struct q_failure *why)
{
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    enum q_err err = Q_OK;

    if (store == NULL || context == NULL ||
        X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN | v->flags) != 1)
        err = certs_fail_memory(why);
    if (err == Q_OK)
        X509_STORE_set_verify_cb(store, on_finding);
    for (int i = 0; err == Q_OK && i < sk_X509_num(identity->ca_certs); i++) {
        if (X509_STORE_add_cert(store, sk_X509_value(identity->ca_certs, i)) != 1)
            err = certs_fail_memory(why);
    }
    if (err == Q_OK && (X509_STORE_CTX_init(context, store, identity->cert, identity->intermediates) != 1 ||
                        X509_STORE_CTX_set_purpose(context, v->purpose) != 1))
        err = certs_fail_memory(why);
    if (err == Q_OK)
        X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(context), v->security_level);
    if (err == Q_OK && X509_verify_cert(context) <= 0) {
        v->code = X509_STORE_CTX_get_error(context);
        err = report(v->code, X509_STORE_CTX_get_current_cert(context), why);
    }
    X509_STORE_CTX_free(context);
    X509_STORE_free(store);
    ERR_clear_error();
    return err;
}

/*
 * Verifies the chain, and returns Q_ERR_EXPIRED only if expiry is the only problem. OpenSSL stops at the
 * first error, so an expired chain is verified again with the time check switched off.
 */
static enum q_err verify(const struct certs_identity *identity, int purpose, struct q_failure *why)
{
    struct verification now = {.purpose = purpose};
    struct verification any_time = {.purpose = purpose, .flags = X509_V_FLAG_NO_CHECK_TIME};
    enum q_err err = verify_with(identity, &now, why);
    struct q_failure other;

    if (err != Q_ERR_EXPIRED || verify_with(identity, &any_time, &other) == Q_OK)
        return err;
    return q_fail(why, Q_ERR_INVALID, "%s", other.text);
}

/* Returns whether the certificate has the wanted name. Case is ignored only for the arbiter's name. */
static bool goes_by(const struct tls_peer_names *names, const char *wanted)
{
    enum cert_names_match match = cert_names_match(names->names, names->count, wanted, strlen(wanted));

    return match == CERT_NAMES_EXACT || (match == CERT_NAMES_SAME && strcmp(wanted, CERTS_SERVER_NAME) == 0);
}

/* Checks that the certificate has the name `wanted`, or, if that is NULL, that it has any name. */
static enum q_err check_name(X509 *cert, const char *wanted, const char *who, struct q_failure *why)
{
    struct tls_peer_names *names;
    struct q_failure reason;
    enum q_err err = Q_OK;

    if (tls_peer_names_new(cert, &names, &reason) != Q_OK)
        return q_fail(why, Q_ERR_INVALID,
                      "The certificate cannot be used, field subject or subjectAltName: %s.", reason.text);
    if (names->count == 0)
        err = q_fail(why, Q_ERR_INVALID,
                     "The certificate has no name: field subject needs a CN, the name of the cluster%s.",
                     wanted != NULL ? " or of the arbiter" : "");
    else if (wanted != NULL && !goes_by(names, wanted))
        err = q_fail(
            why, Q_ERR_INVALID,
            "The certificate is for \"%s\", but %s \"%s\": the CN in field subject must be that or, if "
            "there is a field subjectAltName with dNSNames, %s of those.",
            names->names[0], who, wanted, strcmp(wanted, CERTS_SERVER_NAME) == 0 ? "one" : "the first");
    tls_peer_names_free(names);
    return err;
}

static enum q_err check(const struct certs_identity *identity, int purpose, const char *name,
                        struct q_failure *why)
{
    EVP_PKEY *key = X509_get0_pubkey(identity->cert);
    enum q_err err;

    if (key == NULL)
        return certs_fail_openssl(why, "The field subjectPublicKey of the certificate cannot be read");
    err = certs_key_check(key, why);
    if (err == Q_OK)
        err = check_name(identity->cert, name, "devices look for", why);
    return err == Q_OK ? verify(identity, purpose, why) : err;
}

enum q_err chain_check_client(const struct certs_identity *identity, struct q_failure *why)
{
    return check(identity, X509_PURPOSE_SSL_CLIENT, NULL, why);
}

enum q_err chain_check_server(const struct certs_identity *identity, struct q_failure *why)
{
    return check(identity, X509_PURPOSE_SSL_SERVER, CERTS_SERVER_NAME, why);
}

enum q_err chain_check_name(X509 *cert, const char *cluster_name, struct q_failure *why)
{
    return check_name(cert, cluster_name, "the arbiter knows the cluster as", why);
}

/* --- Certificates that the daemons refuse ------------------------------------------------------------ */

/* Checks that the daemons would load each CA, and that some CA allows the peers' `usage` (XKU_...). */
static enum q_err check_trusted(const STACK_OF(X509) * ca_certs, uint32_t usage, struct q_failure *why)
{
    char subject[SUBJECT_SIZE];
    uint32_t allowed = 0;

    for (int i = 0; i < sk_X509_num(ca_certs); i++) {
        X509 *ca = sk_X509_value(ca_certs, i);
        const char *problem = tls_vetting_certificate(ca, &(int){0});

        if (problem != NULL)
            return q_fail(why, Q_ERR_INVALID, "The CA %s is refused: %s.", subject_of(ca, subject), problem);
        allowed |= X509_get_extended_key_usage(ca);
    }
    return (allowed & usage) != 0 ? Q_OK
                                  : report(X509_V_ERR_INVALID_PURPOSE, sk_X509_value(ca_certs, 0), why);
}

bool chain_is_unsuitable(const struct certs_identity *identity, enum tls_role role, struct q_failure *why)
{
    bool is_server = role == TLS_ROLE_SERVER;
    struct verification v = {.purpose = is_server ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT,
                             .flags = X509_V_FLAG_NO_CHECK_TIME,
                             .security_level = certs_security_level()};
    EVP_PKEY *key = X509_get0_pubkey(identity->cert);

    if (key == NULL)
        return false;
    if (verify_with(identity, &v, why) == Q_ERR_INVALID)
        return !means_unknown_issuer(v.code) && v.code != X509_V_ERR_CERT_SIGNATURE_FAILURE;
    return certs_key_check(key, why) != Q_OK ||
           check_trusted(identity->ca_certs, is_server ? XKU_SSL_CLIENT : XKU_SSL_SERVER, why) != Q_OK;
}
