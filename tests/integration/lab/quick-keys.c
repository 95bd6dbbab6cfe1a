/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * An LD_PRELOAD library that generates a P-256 key whenever an RSA key is requested. A test that runs the
 * certificate tools hundreds of times to see how they write files would otherwise spend most of its time
 * searching for RSA primes.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <openssl/evp.h>
#include <stdarg.h>
#include <string.h>

EVP_PKEY *EVP_PKEY_Q_keygen(OSSL_LIB_CTX *library, const char *properties, const char *type, ...)
{
    typeof(EVP_PKEY_Q_keygen) *generate = dlsym(RTLD_NEXT, "EVP_PKEY_Q_keygen");
    const char *curve = "P-256";
    va_list arguments;

    /*
     * Pass other key types through, because OpenSSL 3.5 itself calls this function for the hybrid key
     * exchange of a TLS handshake.
     */
    if (strcmp(type, "EC") == 0) {
        va_start(arguments, type);
        curve = va_arg(arguments, const char *);
        va_end(arguments);
    } else if (strcmp(type, "RSA") != 0) {
        return generate(library, properties, type);
    }
    return generate(library, properties, "EC", curve);
}
