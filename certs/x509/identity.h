/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The credentials of a node or an arbiter: certificate, private key, intermediates and trusted CAs. The
 * struct owns its members, which certs_identity_fini() frees. Each function says which members may be NULL.
 */
#ifndef QUORATE_CERTS_IDENTITY_H
#define QUORATE_CERTS_IDENTITY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <openssl/evp.h>
#include <openssl/x509.h>

struct certs_identity {
    X509 *cert;
    EVP_PKEY *key; /* the private key of `cert` */
    /* The intermediates that are sent with `cert`, beginning with its issuer. May be NULL. */
    STACK_OF(X509) * intermediates;
    STACK_OF(X509) * ca_certs; /* the trusted CAs */
};

void certs_identity_fini(struct certs_identity *identity);

/*
 * Returns whether two certificates are the same, byte for byte. X509_cmp() is no substitute: it compares
 * cached digests, which may date from before a certificate was signed.
 */
bool certs_same(const X509 *a, const X509 *b);
bool certs_on_list(const X509 *cert, const STACK_OF(X509) * list);
/* Removes and frees the copies of `cert` on the list, which may be NULL. */
void certs_take_off_list(const X509 *cert, STACK_OF(X509) * list);
/* Returns how many of `certs` are on the list. */
int certs_count_on_list(const STACK_OF(X509) * certs, const STACK_OF(X509) * list);

/* Returns whether `cert` is signed with the key of `ca`. Names and times are not checked. */
bool certs_is_signed_by(X509 *cert, const X509 *ca);

#endif
