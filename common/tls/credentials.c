/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/tls/credentials.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/err.h>

#include "common/base/expiry.h"
#include "common/tls/credentials_internal.h"
#include "common/tls/peer_names.h"
#include "common/tls/vetting.h"

/* Only ciphers with forward secrecy and authenticated encryption. Every client since NSS 3.16 has some. */
#define CIPHERS_TLS12 "ECDHE+AESGCM:ECDHE+CHACHA20"

/* --- Building the TLS context ------------------------------------------------------------------- */

static bool set_own_certificate(SSL_CTX *ctx, const struct tls_material *m)
{
    if (SSL_CTX_use_certificate(ctx, m->cert) != 1 || SSL_CTX_use_PrivateKey(ctx, m->key) != 1 ||
        SSL_CTX_check_private_key(ctx) != 1)
        return false;
    for (int i = 0; i < sk_X509_num(m->chain); i++) {
        X509 *ca = sk_X509_value(m->chain, i);

        /* Do not send a root CA. Peers trust only their own copy of it. */
        if (X509_self_signed(ca, 0) == 1)
            continue;
        if (SSL_CTX_add1_chain_cert(ctx, ca) != 1)
            return false;
    }
    return true;
}

/* Installs the trusted CAs. As in NSS, each is a trust anchor even if another CA has issued it. */
static bool set_trusted(SSL_CTX *ctx, const struct tls_material *m, enum tls_role role)
{
    X509_STORE *store = SSL_CTX_get_cert_store(ctx);

    if (X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN) != 1)
        return false;
    for (int i = 0; i < sk_X509_num(m->trusted); i++) {
        X509 *ca = sk_X509_value(m->trusted, i);

        if (X509_STORE_add_cert(store, ca) != 1)
            return false;
        /* Send the CAs' names to clients, because NSS clients choose their certificate by those names. */
        if (role == TLS_ROLE_SERVER && SSL_CTX_add_client_CA(ctx, ca) != 1)
            return false;
    }
    return true;
}

static SSL_CTX *new_ctx(const struct tls_material *m, enum tls_role role)
{
    SSL_CTX *ctx = SSL_CTX_new(role == TLS_ROLE_SERVER ? TLS_server_method() : TLS_client_method());

    if (ctx == NULL)
        return NULL;
    /*
     * Disable session tickets and the session cache. Clients reconnect so rarely that resumption is not worth
     * the memory. Also keep OpenSSL from building our chain in each handshake, since we set it once.
     */
    SSL_CTX_set_options(ctx, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION |
                                 SSL_OP_CIPHER_SERVER_PREFERENCE);
    SSL_CTX_set_session_cache_mode(ctx, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_mode(ctx, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
                              SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_NO_AUTO_CHAIN);
    SSL_CTX_clear_mode(ctx, SSL_MODE_AUTO_RETRY); /* channel.c retries, and counts records without data */
    tls_vetting_install(ctx);
    if (SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION) == 1 &&
        SSL_CTX_set_max_proto_version(ctx, TLS1_3_VERSION) == 1 && SSL_CTX_set_num_tickets(ctx, 0) == 1 &&
        SSL_CTX_set_cipher_list(ctx, CIPHERS_TLS12) == 1 && set_own_certificate(ctx, m) &&
        set_trusted(ctx, m, role))
        return ctx;
    SSL_CTX_free(ctx);
    return NULL;
}

/* Explains why new_ctx() has failed. OpenSSL applies its security level to our own certificates too. */
static const char *why_no_ctx(void)
{
    unsigned long code = ERR_peek_error();
    int reason = ERR_GET_LIB(code) == ERR_LIB_SSL ? ERR_GET_REASON(code) : 0;

    switch (reason) {
    case SSL_R_EE_KEY_TOO_SMALL:
        return "the certificate's key is too short";
    case SSL_R_CA_KEY_TOO_SMALL:
        return "an intermediate CA's key is too short";
    case SSL_R_CA_MD_TOO_WEAK:
        return "a certificate is signed with a weak hash, such as SHA-1";
    default:
        return tls_openssl_reason();
    }
}

/* --- Facts ---------------------------------------------------------------------------------------- */

static void note_certificate(const X509 *cert, struct tls_cert_facts *facts)
{
    tls_name_text(X509_get_subject_name(cert), facts->subject, sizeof(facts->subject));
    tls_name_text(X509_get_issuer_name(cert), facts->issuer, sizeof(facts->issuer));
    facts->not_before = tls_time(X509_get0_notBefore(cert));
    facts->not_after = tls_time(X509_get0_notAfter(cert));
    X509_digest(cert, EVP_sha256(), facts->fingerprint, NULL);
}

/* Fills in `facts`, and takes ownership of m->source and m->warning. */
static enum q_err note_facts(struct tls_facts *facts, struct tls_material *m, struct q_failure *why)
{
    size_t count = (size_t)sk_X509_num(m->trusted);

    facts->ca = calloc(count, sizeof(*facts->ca));
    if (facts->ca == NULL)
        return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory while loading credentials.");
    facts->ca_count = count;
    for (size_t i = 0; i < count; i++)
        note_certificate(sk_X509_value(m->trusted, (int)i), &facts->ca[i]);
    note_certificate(m->cert, &facts->own);
    facts->source = m->source;
    m->source = NULL;
    facts->warning = m->warning;
    m->warning = NULL;
    return Q_OK;
}

static enum q_err check_validity(const struct tls_facts *facts, time_t now, struct q_failure *why)
{
    char when[EXPIRY_TEXT_SIZE];
    const struct tls_cert_facts *own = &facts->own;

    if (expiry_check(own->not_before, own->not_after, now) == EXPIRY_EXPIRED) {
        expiry_text(own->not_before, own->not_after, now, when, sizeof(when));
        return q_fail(
            why, Q_ERR_EXPIRED,
            "This host's certificate %s (%s) %s. Peers refuse it: renew the certificate and reload.",
            own->subject, facts->source, when);
    }
    for (size_t i = 0; i < facts->ca_count; i++) {
        if (expiry_check(facts->ca[i].not_before, facts->ca[i].not_after, now) != EXPIRY_EXPIRED)
            return Q_OK;
    }
    expiry_text(facts->ca[0].not_before, facts->ca[0].not_after, now, when, sizeof(when));
    return q_fail(why, Q_ERR_EXPIRED,
                  "No trusted CA is valid now: %s (%s) %s. No peer can be accepted: renew the "
                  "CA or check the clock of this machine.",
                  facts->ca[0].subject, facts->source, when);
}

/* --- Loading and reference counting --- */

static void free_material(struct tls_material *m)
{
    X509_free(m->cert);
    EVP_PKEY_free(m->key);
    sk_X509_pop_free(m->chain, X509_free);
    sk_X509_pop_free(m->trusted, X509_free);
    free(m->source);
    free(m->warning);
}

static enum q_err load_material(const struct tls_credentials_source *src, enum tls_role role,
                                struct tls_material *m, struct q_failure *why)
{
    m->chain = sk_X509_new_null();
    m->trusted = sk_X509_new_null();
    if (m->chain == NULL || m->trusted == NULL)
        return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory while loading credentials.");
    if (src->kind == TLS_SOURCE_NSS)
        return tls_material_from_nss(&src->nss, role, m, why);
    return tls_material_from_pem(&src->pem, m, why);
}

static enum q_err build(struct tls_credentials *creds, struct tls_material *m,
                        const struct tls_credentials_source *src, struct q_failure *why)
{
    enum q_err err;

    if (src->peer_name != NULL) {
        creds->peer_name = strdup(src->peer_name);
        if (creds->peer_name == NULL)
            return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory while loading credentials.");
    }
    creds->ctx = new_ctx(m, creds->role);
    if (creds->ctx == NULL)
        return q_fail(why, Q_ERR_INVALID, "The credentials of %s cannot be used: %s.", m->source,
                      why_no_ctx());
    tls_verify_install(creds);
    err = note_facts(&creds->facts, m, why);
    if (err != Q_OK)
        return err;
    return check_validity(&creds->facts, time(NULL), why);
}

enum q_err tls_credentials_load(const struct tls_credentials_source *src, enum tls_role role,
                                struct tls_credentials **out, struct q_failure *why)
{
    struct tls_material m = {0};
    struct tls_credentials *creds;
    enum q_err err;

    assert((role == TLS_ROLE_CLIENT) == (src->peer_name != NULL));
    *out = NULL;
    ERR_clear_error();
    creds = calloc(1, sizeof(*creds));
    if (creds == NULL)
        return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory while loading credentials.");
    creds->references = 1;
    creds->role = role;
    creds->client_cert_required = role == TLS_ROLE_SERVER && src->client_cert_required;
    creds->accept_expired_peer = role == TLS_ROLE_CLIENT && src->accept_expired_peer;

    err = load_material(src, role, &m, why);
    if (err == Q_OK)
        err = build(creds, &m, src, why);
    if (err == Q_OK || (err == Q_ERR_EXPIRED && src->allow_expired))
        *out = creds;
    else
        tls_credentials_unref(creds);
    free_material(&m);
    ERR_clear_error();
    return err;
}

struct tls_credentials *tls_credentials_ref(struct tls_credentials *creds)
{
    assert(creds->references > 0);
    creds->references++;
    return creds;
}

void tls_credentials_unref(struct tls_credentials *creds)
{
    if (creds == NULL)
        return;
    assert(creds->references > 0);
    if (--creds->references > 0)
        return;
    SSL_CTX_free(creds->ctx);
    free(creds->peer_name);
    free(creds->facts.source);
    free(creds->facts.ca);
    free(creds->facts.warning);
    free(creds);
}

const struct tls_facts *tls_credentials_facts(const struct tls_credentials *creds)
{
    return &creds->facts;
}

bool tls_facts_clock_warning(const struct tls_facts *facts, time_t now, char text[EXPIRY_CLOCK_WARNING_SIZE])
{
    if (expiry_clock_warning("this host's certificate", facts->own.not_before, now, text))
        return true;
    for (size_t i = 0; i < facts->ca_count; i++) {
        if (expiry_clock_warning("the CA's certificate", facts->ca[i].not_before, now, text))
            return true;
    }
    return false;
}
