/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Suspends FIPS mode while a PKCS #12 file is read or written. This is not thread-safe.
 *
 * Upstream's procedure, which pcs uses, carries a node's key in such a file, with an empty password.
 * OpenSSL's FIPS provider lacks the key derivation for the file's checksum. Without a password that checksum
 * protects nothing, so using the default provider does no harm.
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
