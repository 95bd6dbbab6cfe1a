/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * For LD_PRELOAD: every new key is one on the curve P-256. A test that runs the certificate tools hundreds of
 * times to see how they write files would otherwise spend most of its time searching for RSA primes.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <openssl/evp.h>

EVP_PKEY *EVP_PKEY_Q_keygen(OSSL_LIB_CTX *library, const char *properties, const char *type, ...)
{
    typeof(EVP_PKEY_Q_keygen) *generate = dlsym(RTLD_NEXT, "EVP_PKEY_Q_keygen");

    (void)type;
    return generate(library, properties, "EC", "P-256");
}
