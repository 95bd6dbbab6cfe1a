/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <string.h>

#include <openssl/x509.h>
#include <openssl/x509_vfy.h>

#include "common/base/cert_names.h"
#include "common/tls/bare_ca.h"
#include "common/tls/credentials_internal.h"
#include "common/tls/flaw.h"
#include "common/tls/peer_names.h"
#include "common/tls/vetting.h"

/* The limit on the depth of a peer's chain. Real chains have a leaf, a few intermediate CAs and a root. */
#define CHAIN_DEPTH_MAX 8

static SSL *ssl_of(X509_STORE_CTX *store_ctx)
{
    return X509_STORE_CTX_get_ex_data(store_ctx, SSL_get_ex_data_X509_STORE_CTX_idx());
}

static void explain(X509_STORE_CTX *store_ctx, X509 *cert, const char *reason)
{
    char subject[128] = "?";
    char issuer[128] = "?";

    if (cert != NULL) {
        tls_name_text(X509_get_subject_name(cert), subject, sizeof(subject));
        tls_name_text(X509_get_issuer_name(cert), issuer, sizeof(issuer));
    }
    tls_explain(SSL_get_app_data(ssl_of(store_ctx)),
                "TLS handshake failed: the peer's certificate %s (issued by %s): %s", subject, issuer,
                reason);
}

/* Returns a plain-language prefix for OpenSSL's text if the error means an untrusted issuer, or else "". */
static const char *reason_of(int code)
{
    switch (code) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
        return "it was not issued by a trusted CA: ";
    default:
        return "";
    }
}

/*
 * Decides whether verification goes on. OpenSSL calls this for each error, with `ok` set to 0, and for each
 * certificate that has passed.
 */
static int on_finding(int ok, X509_STORE_CTX *store_ctx)
{
    const struct tls_credentials *creds = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl_of(store_ctx)));
    int code = X509_STORE_CTX_get_error(store_ctx);
    int depth = X509_STORE_CTX_get_error_depth(store_ctx);
    X509 *cert = X509_STORE_CTX_get_current_cert(store_ctx);
    char reason[256];

    if (ok)
        return 1;
    /*
     * Tolerate a certificate that is not valid yet (expiry.h), a bare CA (bare_ca.h) and, if configured, an
     * expired server. OpenSSL goes on with its other checks.
     */
    if (code == X509_V_ERR_CERT_NOT_YET_VALID || tls_bare_ca_excuses(store_ctx) ||
        (code == X509_V_ERR_CERT_HAS_EXPIRED && creds->accept_expired_peer && depth == 0)) {
        X509_STORE_CTX_set_error(store_ctx, X509_V_OK);
        return 1;
    }
    snprintf(reason, sizeof(reason), "%s%s", reason_of(code), tls_flaw_text(code, cert));
    explain(store_ctx, cert, reason);
    return 0;
}

/* Returns whether the certificate has the wanted name, ignoring ASCII case. There are no wildcards. */
static bool carries_name(const X509 *cert, const char *wanted, struct q_failure *why)
{
    struct tls_peer_names *names;
    bool found;

    if (tls_peer_names_new(cert, &names, why) != Q_OK)
        return false;
    found = cert_names_match(names->names, names->count, wanted, strlen(wanted)) != CERT_NAMES_OTHER;
    if (!found)
        (void)q_fail(why, Q_ERR_INVALID, "its name is not \"%s\"", wanted);
    tls_peer_names_free(names);
    return found;
}

/*
 * Verifies the peer's chain and, on a client, the server's name. OpenSSL calls this in place of
 * X509_verify_cert().
 */
static int on_verify(X509_STORE_CTX *store_ctx, void *arg)
{
    const struct tls_credentials *creds = arg;
    X509 *cert = X509_STORE_CTX_get0_cert(store_ctx);
    struct q_failure why;
    int result = tls_vetting_refuses(store_ctx) ? 0 : X509_verify_cert(store_ctx);

    if (result <= 0 || creds->peer_name == NULL)
        return result;
    if (carries_name(cert, creds->peer_name, &why))
        return 1;
    explain(store_ctx, cert, why.text);
    X509_STORE_CTX_set_error(store_ctx, X509_V_ERR_HOSTNAME_MISMATCH);
    return 0;
}

void tls_verify_install(struct tls_credentials *creds)
{
    int mode = SSL_VERIFY_NONE;

    if (creds->role == TLS_ROLE_CLIENT)
        mode = SSL_VERIFY_PEER;
    else if (creds->client_cert_required)
        mode = SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
    SSL_CTX_set_app_data(creds->ctx, creds);
    SSL_CTX_set_verify(creds->ctx, mode, on_finding);
    SSL_CTX_set_verify_depth(creds->ctx, CHAIN_DEPTH_MAX);
    SSL_CTX_set_cert_verify_callback(creds->ctx, on_verify, creds);
}
