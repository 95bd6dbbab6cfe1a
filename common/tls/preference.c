/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/tls/preference.h"

#include <stdio.h>
#include <string.h>

#include <openssl/err.h>

#include "common/base/array.h"

#define LIST_SIZE 1024 /* more than all rows of `kinds` need */
/* These are the two halves of CIPHERS_TLS12 in credentials.c. */
#define RSA_CIPHERS "ECDHE+aRSA+AESGCM:ECDHE+aRSA+CHACHA20"
#define CURVE_CIPHERS "ECDHE+aECDSA+AESGCM:ECDHE+aECDSA+CHACHA20"

struct key_kind {
    const char *name;
    const char *signatures;
    const char *ciphers; /* NULL if the kind needs TLS 1.3 */
};

static const struct key_kind kinds[] = {
    {"EC", "ECDSA+SHA256:ECDSA+SHA384:ECDSA+SHA512", CURVE_CIPHERS},
    {"RSA", "rsa_pss_rsae_sha256:rsa_pss_rsae_sha384:rsa_pss_rsae_sha512:RSA+SHA256:RSA+SHA384:RSA+SHA512",
     RSA_CIPHERS},
    {"RSA-PSS", "rsa_pss_pss_sha256:rsa_pss_pss_sha384:rsa_pss_pss_sha512", RSA_CIPHERS},
    {"ED25519", "ed25519", CURVE_CIPHERS},
    {"ED448", "ed448", CURVE_CIPHERS},
    {"ML-DSA-44", "mldsa44", NULL},
    {"ML-DSA-65", "mldsa65", NULL},
    {"ML-DSA-87", "mldsa87", NULL},
};

struct lists {
    char signatures[LIST_SIZE];
    char ciphers[LIST_SIZE];
    bool has_kind[ARRAY_COUNT(kinds)];
};

static void append(char list[LIST_SIZE], const char *items)
{
    size_t length = strlen(list);

    snprintf(list + length, LIST_SIZE - length, "%s%s", length > 0 ? ":" : "", items);
}

/* Appends a kind to the lists, unless they have it already, or this version of OpenSSL does not know it. */
static void add_kind(SSL_CTX *ctx, struct lists *lists, size_t kind)
{
    if (lists->has_kind[kind] || SSL_CTX_set1_sigalgs_list(ctx, kinds[kind].signatures) != 1)
        return;
    lists->has_kind[kind] = true;
    append(lists->signatures, kinds[kind].signatures);
    if (kinds[kind].ciphers != NULL)
        append(lists->ciphers, kinds[kind].ciphers);
}

bool tls_prefer(SSL_CTX *ctx, const STACK_OF(X509) * certificates)
{
    struct lists lists = {0};

    for (int i = 0; i < sk_X509_num(certificates); i++) {
        for (size_t kind = 0; kind < ARRAY_COUNT(kinds); kind++) {
            if (EVP_PKEY_is_a(X509_get0_pubkey(sk_X509_value(certificates, i)), kinds[kind].name))
                add_kind(ctx, &lists, kind);
        }
    }
    /* The other kinds follow, because the same signature algorithms apply to the clients' certificates. */
    for (size_t kind = 0; kind < ARRAY_COUNT(kinds); kind++)
        add_kind(ctx, &lists, kind);
    ERR_clear_error();
    return SSL_CTX_set1_sigalgs_list(ctx, lists.signatures) == 1 &&
           SSL_CTX_set_cipher_list(ctx, lists.ciphers) == 1;
}
