/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/tls/credentials.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/err.h>

#include "common/base/expiry.h"
#include "common/tls/credentials_internal.h"
#include "common/tls/peer_names.h"
#include "common/tls/preference.h"
#include "common/tls/vetting.h"

/* Only ciphers with forward secrecy and authenticated encryption. Every client since NSS 3.16 has some. */
#define CIPHERS_TLS12 "ECDHE+AESGCM:ECDHE+CHACHA20"

/* --- Building the TLS context ------------------------------------------------------------------- */

/* Adds a certificate with its key and chain, or changes nothing. It never replaces one of the same kind. */
static bool add_own_certificate(SSL_CTX *ctx, struct tls_material *m)
{
    /* Do not send a root CA. Peers trust only their own copy of it. */
    for (int i = sk_X509_num(m->chain) - 1; i >= 0; i--) {
        if (X509_self_signed(sk_X509_value(m->chain, i), 0) == 1)
            X509_free(sk_X509_delete(m->chain, i));
    }
    ERR_clear_error();
    return SSL_CTX_use_cert_and_key(ctx, m->cert, m->key, m->chain, 0) == 1;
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
        SSL_CTX_set_cipher_list(ctx, CIPHERS_TLS12) == 1 && set_trusted(ctx, m, role))
        return ctx;
    SSL_CTX_free(ctx);
    return NULL;
}

/* Explains OpenSSL's last refusal. It applies its security level to our own certificates too. */
static const char *why_refused(void)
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
    case SSL_R_NOT_REPLACING_CERTIFICATE:
        return "an earlier certificate has the same kind of key";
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

/* Notes what all certificates of a source share, and takes ownership of m->source. */
static bool note_source(struct tls_facts *facts, struct tls_material *m)
{
    size_t count = (size_t)sk_X509_num(m->trusted);

    facts->ca = calloc(count, sizeof(*facts->ca));
    if (facts->ca == NULL)
        return false;
    facts->ca_count = count;
    for (size_t i = 0; i < count; i++)
        note_certificate(sk_X509_value(m->trusted, (int)i), &facts->ca[i]);
    facts->source = m->source;
    m->source = NULL;
    if (m->warning != NULL)
        tls_warn(&facts->warning, m->warning);
    return true;
}

static void note_offered(struct tls_facts *facts, const X509 *cert, const char *nickname)
{
    struct tls_cert_facts *offered = &facts->offered[facts->offered_count++];

    note_certificate(cert, offered);
    snprintf(offered->nickname, sizeof(offered->nickname), "%s", nickname);
    if (facts->offered_count == 1 || offered->not_after < facts->own.not_after)
        facts->own = *offered;
}

static bool has_valid(const struct tls_cert_facts *certificates, size_t count, time_t now)
{
    for (size_t i = 0; i < count; i++) {
        if (expiry_check(certificates[i].not_before, certificates[i].not_after, now) != EXPIRY_EXPIRED)
            return true;
    }
    return false;
}

/*
 * An expired certificate beside a valid one is no error, or it would block the renewal of the other. It stays
 * in its place, because upstream's devices accept it, and may trust no other.
 */
static enum q_err check_validity(const struct tls_facts *facts, time_t now, struct q_failure *why)
{
    char when[EXPIRY_TEXT_SIZE];
    const struct tls_cert_facts *own = &facts->offered[0];

    if (!has_valid(facts->offered, facts->offered_count, now)) {
        expiry_text(own->not_before, own->not_after, now, when, sizeof(when));
        return q_fail(
            why, Q_ERR_EXPIRED,
            "This host's certificate %s (%s) %s. Peers refuse it: renew the certificate and reload.",
            own->subject, facts->source, when);
    }
    if (has_valid(facts->ca, facts->ca_count, now))
        return Q_OK;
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

static enum q_err install(struct tls_credentials *creds, struct tls_material *m, struct q_failure *why)
{
    if (creds->ctx == NULL)
        creds->ctx = new_ctx(m, creds->role);
    if (creds->ctx == NULL || !add_own_certificate(creds->ctx, m))
        return q_fail(why, Q_ERR_INVALID, "The credentials of %s cannot be used: %s.", m->source,
                      why_refused());
    if (creds->facts.ca == NULL && !note_source(&creds->facts, m))
        return q_fail(why, Q_ERR_NO_MEMORY, "Out of memory while loading credentials.");
    return Q_OK;
}

/* Loads the one certificate of `src` into `creds`, and appends it to `loaded`, which has room for it. */
static enum q_err load_one(struct tls_credentials *creds, const struct tls_credentials_source *src,
                           const char *shown_nickname, STACK_OF(X509) * loaded, struct q_failure *why)
{
    struct tls_material m = {0};
    enum q_err err = load_material(src, creds->role, &m, why);

    if (err == Q_OK)
        err = install(creds, &m, why);
    if (err == Q_OK) {
        note_offered(&creds->facts, m.cert, shown_nickname);
        (void)sk_X509_push(loaded, m.cert);
        m.cert = NULL;
    }
    free_material(&m);
    ERR_clear_error();
    return err;
}

static enum q_err load_several(struct tls_credentials *creds, const struct tls_credentials_source *src,
                               STACK_OF(X509) * loaded, struct q_failure *why)
{
    struct tls_credentials_source one = *src;
    struct tls_facts *facts = &creds->facts;
    enum q_err err = Q_OK;

    for (size_t i = 0; i < src->nickname_count; i++) {
        struct q_failure reason, warning;

        one.nss.nickname = src->nicknames[i];
        err = load_one(creds, &one, one.nss.nickname, loaded, &reason);
        if (err == Q_OK)
            continue;
        (void)q_fail(&warning, err, "The certificate \"%s\" is skipped. %s", one.nss.nickname, reason.text);
        tls_warn(&facts->warning, warning.text);
    }
    if (facts->offered_count == 0)
        return q_fail(why, err, "No certificate is left. %s", facts->warning != NULL ? facts->warning : "");
    if (facts->offered_count > 1 && !tls_prefer(creds->ctx, loaded))
        return q_fail(why, Q_ERR_INVALID, "The certificates cannot be put in order: %s.",
                      tls_openssl_reason());
    return Q_OK;
}

static enum q_err build(struct tls_credentials *creds, const struct tls_credentials_source *src,
                        struct q_failure *why)
{
    size_t count = src->kind == TLS_SOURCE_NSS && src->nickname_count > 1 ? src->nickname_count : 1;
    STACK_OF(X509) *loaded = sk_X509_new_reserve(NULL, (int)count);
    enum q_err err;

    creds->facts.offered = calloc(count, sizeof(*creds->facts.offered));
    creds->peer_name = src->peer_name != NULL ? strdup(src->peer_name) : NULL;
    if (loaded == NULL || creds->facts.offered == NULL ||
        (src->peer_name != NULL && creds->peer_name == NULL))
        err = q_fail(why, Q_ERR_NO_MEMORY, "Out of memory while loading credentials.");
    else if (count > 1)
        err = load_several(creds, src, loaded, why);
    else
        err = load_one(creds, src, "", loaded, why);
    sk_X509_pop_free(loaded, X509_free);
    if (err != Q_OK)
        return err;
    tls_verify_install(creds);
    return check_validity(&creds->facts, time(NULL), why);
}

enum q_err tls_credentials_load(const struct tls_credentials_source *src, enum tls_role role,
                                struct tls_credentials **out, struct q_failure *why)
{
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

    err = build(creds, src, why);
    if (err == Q_OK || (err == Q_ERR_EXPIRED && src->allow_expired))
        *out = creds;
    else
        tls_credentials_unref(creds);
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
    free(creds->facts.offered);
    free(creds->facts.ca);
    free(creds->facts.warning);
    free(creds);
}

const struct tls_facts *tls_credentials_facts(const struct tls_credentials *creds)
{
    return &creds->facts;
}

struct tls_cert_label tls_cert_label(const struct tls_cert_facts *facts)
{
    struct tls_cert_label label;

    if (facts->nickname[0] == '\0')
        snprintf(label.text, sizeof(label.text), "%s", facts->subject);
    else
        snprintf(label.text, sizeof(label.text), "%s (\"%s\")", facts->subject, facts->nickname);
    return label;
}

bool tls_facts_clock_warning(const struct tls_facts *facts, time_t now, char text[EXPIRY_CLOCK_WARNING_SIZE])
{
    for (size_t i = 0; i < facts->offered_count; i++) {
        if (expiry_clock_warning("this host's certificate", facts->offered[i].not_before, now, text))
            return true;
    }
    for (size_t i = 0; i < facts->ca_count; i++) {
        if (expiry_clock_warning("the CA's certificate", facts->ca[i].not_before, now, text))
            return true;
    }
    return false;
}
