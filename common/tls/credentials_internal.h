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
    char *source;             /* becomes tls_facts.source */
    char *warning;            /* becomes tls_facts.warning; may be NULL */
};

/* Loads the material into `m`, which starts out zeroed. On failure the caller frees what is there. */
enum q_err tls_material_from_pem(const struct tls_source_pem *src, struct tls_material *m,
                                 struct q_failure *why);
enum q_err tls_material_from_nss(const struct tls_source_nss *src, enum tls_role role, struct tls_material *m,
                                 struct q_failure *why);

/* Builds m->chain from the issuers of m->cert among `candidates`, leaving out the root CA. */
enum q_err tls_material_chain_from(struct tls_material *m, const STACK_OF(X509) * candidates);

/* Appends a sentence to the allocated *warning, which may be NULL. If memory runs out, it is dropped. */
void tls_warn(char **warning, const char *sentence);

/* Warns if the file is world-readable or world-writable. `kind` describes the file in that warning. */
void tls_material_warn_if_exposed(struct tls_material *m, const char *kind, const char *path);

/*
 * Makes creds->ctx verify the peer's certificate in each handshake. Beyond OpenSSL's check of the chain, a
 * client checks the server's name, and honours accept_expired_peer. The reason for a refusal is stored with
 * tls_explain() in the string that the SSL object's app data points to.
 */
void tls_verify_install(struct tls_credentials *creds);

/* Allocates a message in *error unless there is one already, since the first error is the real cause. */
void tls_explain(char **error, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Returns the reason of the oldest error in OpenSSL's queue, never NULL; empties the queue. */
const char *tls_openssl_reason(void);

/* Writes a name as "CN=Qnetd Server", with printable characters only, and cut off if it does not fit. */
void tls_name_text(const X509_NAME *name, char *text, size_t size);

#endif
