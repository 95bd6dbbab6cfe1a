/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks what a peer sends in the handshake before OpenSSL works on it. OpenSSL decodes all keys and
 * extensions before it verifies any signature, so a stranger could choose ones that take a minute, or
 * gigabytes. Refused are:
 *  - a long ClientHello: the work grows with the square of its size, and decoded it can be 45 times as large;
 *  - key shares of finite-field groups, which cost a hundred times as much as those of a curve;
 *  - keys that bring their own curve or group (RFC 5480 forbids such curves);
 *  - CRL distribution points that are relative to the issuer (RFC 5280 advises against them): each gets a
 *    copy of the issuer's name;
 *  - more than 10 certificates or 16 KiB of them, and compressed ones.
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

/* SSL_do_handshake, for one thread only. *why: a constant text if the peer was refused, else NULL. */
int tls_vetting_handshake(SSL *ssl, const char **why);

/* The callback of SSL_CTX_set_cert_verify_callback must ask this first, and fail at once if it is true. */
bool tls_vetting_refuses(X509_STORE_CTX *store);

#endif
