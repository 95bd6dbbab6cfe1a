/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Upstream's procedure, and so pcs, carries a node's key in a PKCS #12 file with an empty password. The key
 * derivation for such a file's checksum is not in OpenSSL's FIPS provider. Without a password it protects
 * nothing anyway, so the certificate tool reads and writes these files with the default provider. Not for
 * programs with threads.
 */
#ifndef QUORATE_CERTS_X509_FIPS_H
#define QUORATE_CERTS_X509_FIPS_H

#include <stdbool.h>

#include <openssl/evp.h>
#include <openssl/provider.h>

/* Switches FIPS mode off. Returns whether it was on; pass that to fips_resume(). */
static inline bool fips_suspend(void)
{
    if (!OSSL_PROVIDER_available(NULL, "default"))
        (void)OSSL_PROVIDER_load(NULL, "default");
    return EVP_default_properties_is_fips_enabled(NULL) && EVP_default_properties_enable_fips(NULL, 0);
}

static inline void fips_resume(bool was_on)
{
    if (was_on)
        (void)EVP_default_properties_enable_fips(NULL, 1);
}

#endif
