/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/tls/bare_ca.h"

#include <openssl/err.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>

#include "common/base/array.h"

/* If a certificate has any of these extensions, OpenSSL alone decides whether it is a CA. */
static const int usage_extensions[] = {NID_basic_constraints, NID_key_usage, NID_ext_key_usage,
                                       NID_netscape_cert_type};

bool tls_ca_is_bare(X509 *cert)
{
    bool is_self_signed;

    for (size_t i = 0; i < ARRAY_COUNT(usage_extensions); i++) {
        if (X509_get_ext_by_NID(cert, usage_extensions[i], -1) >= 0)
            return false;
    }
    /* Verify the signature too: a node's certificate may have the same name as its issuer. */
    (void)ERR_set_mark();
    is_self_signed = X509_self_signed(cert, 1) == 1;
    (void)ERR_pop_to_mark();
    return is_self_signed;
}

static bool is_installed(const X509 *cert, X509_STORE *store)
{
    STACK_OF(X509) *installed = X509_STORE_get1_all_certs(store);
    bool found = false;

    for (int i = 0; i < sk_X509_num(installed) && !found; i++)
        found = X509_cmp(cert, sk_X509_value(installed, i)) == 0;
    sk_X509_pop_free(installed, X509_free);
    return found;
}

bool tls_bare_ca_excuses(X509_STORE_CTX *context)
{
    STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(context);
    int code = X509_STORE_CTX_get_error(context);
    int depth = X509_STORE_CTX_get_error_depth(context);
    X509 *top;

    /*
     * A bare CA causes these two errors: OpenSSL finds that it is not a CA, and so is not valid for TLS
     * either.
     */
    if (code != X509_V_ERR_INVALID_CA && code != X509_V_ERR_INVALID_PURPOSE)
        return false;
    if (depth == 0 || depth != sk_X509_num(chain) - 1)
        return false;
    top = sk_X509_value(chain, depth);
    return is_installed(top, X509_STORE_CTX_get0_store(context)) && tls_ca_is_bare(top);
}
