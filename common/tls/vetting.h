/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks a peer's certificates before OpenSSL decodes them. OpenSSL decodes all keys and extensions before it
 * verifies any signature, so a stranger could choose ones that take a minute, or gigabytes. Refused are:
 *  - keys that bring their own curve or group (RFC 5480 forbids such curves);
 *  - CRL distribution points that are relative to the issuer (RFC 5280 advises against them): each gets a
 *    copy of the issuer's name;
 *  - more than 10 certificates, and compressed ones.
 */
#ifndef QUORATE_COMMON_TLS_VETTING_H
#define QUORATE_COMMON_TLS_VETTING_H

#include <openssl/ssl.h>

/*
 * From now on such certificates make the handshakes of ctx fail with the alert decode_error. For one thread
 * only.
 */
void tls_vetting_install(SSL_CTX *ctx);

/* Optional: a refusal on this connection is explained in *error, if that is NULL. The caller frees it. */
void tls_vetting_explain_in(SSL *ssl, char **error);

#endif
