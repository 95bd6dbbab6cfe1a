/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal to common/tls: the definition of struct tls_credentials, the raw material that the NSS and PEM
 * loaders return, and small helpers for certificates.
 */
#ifndef QUORATE_COMMON_TLS_CREDENTIALS_INTERNAL_H
#define QUORATE_COMMON_TLS_CREDENTIALS_INTERNAL_H

#include <openssl/ssl.h>

#include "common/tls/credentials.h"

struct tls_credentials {
    size_t references;
    enum tls_role role;
    SSL_CTX *ctx;
    bool client_cert_required;
    bool accept_expired_peer;
    char *peer_name;
    struct tls_facts facts;
};

/* The objects loaded from a source; every pointer is owned. */
struct tls_material {
    X509 *cert;
    EVP_PKEY *key;
    STACK_OF(X509) * chain;   /* intermediate CAs to send along, own issuer first */
    STACK_OF(X509) * trusted; /* trusted CAs */
    char *source;             /* see struct tls_facts */
    char *warning;            /* or NULL */
};

/* Loads the material into `m`, which starts out zeroed. On failure the caller frees what is there. */
enum q_err tls_material_from_pem(const struct tls_source_pem *src, struct tls_material *m,
                                 struct q_failure *why);
enum q_err tls_material_from_nss(const struct tls_source_nss *src, enum tls_role role, struct tls_material *m,
                                 struct q_failure *why);

/* Puts into m->chain the issuers of m->cert found among candidates, up to and without the root. */
enum q_err tls_material_chain_from(struct tls_material *m, const STACK_OF(X509) * candidates);

/*
 * Warns if anyone but owner and group may read or write the file, called kind in the text. Appends to
 * m->warning; without memory the warning is dropped.
 */
void tls_material_warn_if_exposed(struct tls_material *m, const char *kind, const char *path);

/*
 * Lets creds->ctx check the peer's certificate in each handshake. OpenSSL checks the chain; this adds the
 * exact name for clients, the switch that accepts expired servers, and the reason of a refusal, for
 * tls_explain with the SSL object's app data. creds outlives its context.
 */
void tls_verify_install(struct tls_credentials *creds);

/* Sets the text unless there is one: the first explanation is the cause. NULL without memory. */
void tls_explain(char **error, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Returns the reason of the oldest error in OpenSSL's queue, never NULL; empties the queue. */
const char *tls_openssl_reason(void);

/* Writes a name as "CN=Qnetd Server", with printable characters only, and cut off if it does not fit. */
void tls_name_text(const X509_NAME *name, char *text, size_t size);

#endif
