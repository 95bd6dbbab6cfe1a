/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Generates keys with OpenSSL, and checks that the daemons can use them. Which kinds exist depends on the
 * library at run time. The caller frees a new key; all others are borrowed. No I/O.
 */
#ifndef QUORATE_CERTS_X509_KEY_H
#define QUORATE_CERTS_X509_KEY_H

#include <openssl/evp.h>
#include <openssl/x509.h>

#include "certs/failure.h"
#include "certs/logic/key_kind.h"
#include "certs/logic/profile.h"

/*
 * Generates a private key of the kind that is `asked` for. Without one, the key is like that of `former`,
 * the certificate that it replaces, unless the daemons would reject that. Both may be NULL.
 *
 * The default depends on the `use`. The arbiter signs in every handshake, so its key is on the curve P-256,
 * which signs thirty times as fast as RSA. The arbiter only verifies the signatures of CAs and clients, and
 * RSA verifies faster. So they get RSA keys of 2048 bits, which take 0.1 s to generate.
 */
enum q_err certs_key_new(enum certs_kind use, const struct key_kind *asked, const X509 *former,
                         EVP_PKEY **out, struct q_failure *why);

/* Returns the kind of a key, which is unspecified if certs_key_check() would refuse its type or curve. */
struct key_kind certs_key_kind(const EVP_PKEY *key);

/* Returns whether the key is of the kind that is `asked` for. Any key is, if that is unspecified. */
bool certs_key_fits(const EVP_PKEY *key, const struct key_kind *asked);

/* Fails with Q_ERR_INVALID if this host's OpenSSL lacks that kind of key, or is set to reject it. */
enum q_err certs_key_check_kind(const struct key_kind *kind, struct q_failure *why);

/*
 * Checks that a public key is RSA of 2048 to 8192 bits, P-256, P-384, P-521 or ML-DSA. Q_ERR_INVALID: it is
 * too weak, or of a kind that the daemons cannot use.
 */
enum q_err certs_key_check(const EVP_PKEY *key, struct q_failure *why);

/* Returns the security level of the daemons' TLS, which comes from OpenSSL's build and configuration. */
int certs_security_level(void);

#endif
