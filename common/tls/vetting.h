/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Limits what an unauthenticated peer may send in a TLS handshake, so that the time and memory which OpenSSL
 * spends on it stay small. This is needed with OpenSSL 3.0 (checked with 3.0.19); no later version is known
 * to make it unnecessary. The following are refused:
 *  - a ClientHello much longer than real clients send;
 *  - key shares of finite-field groups;
 *  - keys with explicit curve or group parameters (RFC 5480 forbids such curves);
 *  - CRL distribution points that are relative to the issuer (RFC 5280 advises against them);
 *  - more than 10 certificates, more than 16 KiB of them, or more than 200 name attributes and extensions;
 *  - compressed certificates.
 */
#ifndef QUORATE_COMMON_TLS_VETTING_H
#define QUORATE_COMMON_TLS_VETTING_H

#include <stdbool.h>

#include <openssl/ssl.h>

/*
 * Checks one certificate, which may also come from a file. Adds the number of its name attributes and
 * extensions to *parts. Returns why it is refused, or NULL.
 */
const char *tls_vetting_certificate(const X509 *cert, int *parts);

/* Limits what peers may send. ctx must use the default library context. */
void tls_vetting_install(SSL_CTX *ctx);

/*
 * Calls SSL_do_handshake() with the checks of this module. It is not thread-safe. If the checks refuse the
 * peer, *why is set to a constant text, and otherwise to NULL.
 */
int tls_vetting_handshake(SSL *ssl, const char **why);

/*
 * Returns whether the peer's certificates were refused. The callback of SSL_CTX_set_cert_verify_callback must
 * ask this first, and fail at once if so.
 */
bool tls_vetting_refuses(X509_STORE_CTX *store);

#endif
