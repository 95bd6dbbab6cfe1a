/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes a server with several certificates offer them in a given order. Internal to common/tls.
 *
 * OpenSSL holds one certificate for each kind of key, and ignores the order in which they were loaded. It
 * takes the one that fits the first signature algorithm, or in TLS 1.2 the first cipher, that the client has
 * too. So the order of those two lists is what decides.
 */
#ifndef QUORATE_COMMON_TLS_PREFERENCE_H
#define QUORATE_COMMON_TLS_PREFERENCE_H

#include <stdbool.h>

#include <openssl/ssl.h>

/* Orders both lists by the keys of `certificates`, the preferred one first. Returns false if that fails. */
bool tls_prefer(SSL_CTX *ctx, const STACK_OF(X509) * certificates);

#endif
