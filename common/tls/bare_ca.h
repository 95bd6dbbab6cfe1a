/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Accepts a root CA that lacks basicConstraints, here called bare.
 *
 * `certutil -S -x` makes such a CA unless it is asked for extensions. NSS accepts it because it is
 * marked as trusted, so it works with upstream. OpenSSL reports it as an invalid CA.
 *
 * The exception must be narrow, because the nodes' certificates from upstream's tools have no extensions
 * either. A node that passed for a CA could issue certificates for other clusters, and for the arbiter. So a
 * bare CA must be signed with its own key, be the top of the chain, and be identical to an installed CA. All
 * of OpenSSL's other checks still apply.
 */
#ifndef QUORATE_COMMON_TLS_BARE_CA_H
#define QUORATE_COMMON_TLS_BARE_CA_H

#include <stdbool.h>

#include <openssl/x509.h>

/* Returns whether `cert` is self-signed, and has no extension that says what it may be used for. */
bool tls_ca_is_bare(X509 *cert);

/* Returns whether the current verification error only says that a trusted CA is bare, and may be ignored. */
bool tls_bare_ca_excuses(X509_STORE_CTX *context);

#endif
