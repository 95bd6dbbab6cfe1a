/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/x509/identity.h"

#include <string.h>

#include <openssl/err.h>

void certs_identity_fini(struct certs_identity *identity)
{
    X509_free(identity->cert);
    EVP_PKEY_free(identity->key);
    sk_X509_pop_free(identity->intermediates, X509_free);
    sk_X509_pop_free(identity->ca_certs, X509_free);
    *identity = (struct certs_identity){0};
}

bool certs_same(const X509 *a, const X509 *b)
{
    unsigned char *a_der = NULL, *b_der = NULL;
    int a_length = i2d_X509(a, &a_der), b_length = i2d_X509(b, &b_der);
    bool same = a_length > 0 && a_length == b_length && memcmp(a_der, b_der, (size_t)a_length) == 0;

    OPENSSL_free(a_der);
    OPENSSL_free(b_der);
    return same;
}

bool certs_on_list(const X509 *cert, const STACK_OF(X509) * list)
{
    for (int i = 0; i < sk_X509_num(list); i++) {
        if (certs_same(sk_X509_value(list, i), cert))
            return true;
    }
    return false;
}

void certs_take_off_list(const X509 *cert, STACK_OF(X509) * list)
{
    for (int i = sk_X509_num(list) - 1; i >= 0; i--) {
        if (certs_same(sk_X509_value(list, i), cert))
            X509_free(sk_X509_delete(list, i));
    }
}

int certs_count_on_list(const STACK_OF(X509) * certs, const STACK_OF(X509) * list)
{
    int count = 0;

    for (int i = 0; i < sk_X509_num(certs); i++)
        count += certs_on_list(sk_X509_value(certs, i), list);
    return count;
}

bool certs_is_signed_by(X509 *cert, const X509 *ca)
{
    bool is_signed = X509_verify(cert, X509_get0_pubkey(ca)) == 1;

    ERR_clear_error();
    return is_signed;
}
