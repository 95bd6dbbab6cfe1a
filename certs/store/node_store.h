/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A node's certificate store: the CAs that it trusts, its key and certificate, and the keys of pending
 * requests. The store is an NSS database or PEM files (place.h), with the same operations.
 *
 * Each operation is atomic (directory.h). The next one cleans up or completes whatever an interrupted run has
 * left. NSS is initialised and shut down within each call.
 */
#ifndef QUORATE_CERTS_NODE_STORE_H
#define QUORATE_CERTS_NODE_STORE_H

#include <sys/types.h>

#include <openssl/x509.h>

#include "certs/failure.h"
#include "certs/store/place.h"
#include "certs/x509/identity.h"
#include "common/base/buf.h"

/* Checks that the node has a store. Q_ERR_NOT_FOUND: it has none. Q_ERR_ACCESS: the caller may not look. */
enum q_err certs_node_exists(const struct certs_place *place, struct q_failure *why);

/*
 * Creates the store with these CAs (borrowed), of which the first is the arbiter's. This implements option
 * -i. Fails with Q_ERR_BUSY if a store with a CA exists. A store without a CA, as an interrupted run leaves
 * it, is completed. An existing directory keeps its mode.
 */
enum q_err certs_node_create(const struct certs_place *place, const STACK_OF(X509) * ca_certs,
                             struct q_failure *why);

/* Stores the key of a request until its certificate arrives (option -r). Q_ERR_NOT_FOUND: no store. */
enum q_err certs_node_add_key(const struct certs_place *place, EVP_PKEY *key, struct q_failure *why);

/*
 * Installs `cert` as the node's certificate (option -M). Its key must already be in the store. The previous
 * certificate and key are dropped, as are the keys of unanswered requests. Unless `identity` is NULL, it
 * receives the store's new contents, which the caller frees.
 *
 * Q_ERR_NOT_FOUND: there is no store, or no key for `cert`. Q_ERR_INVALID: no CA of the store has signed
 * `cert`.
 */
enum q_err certs_node_accept(const struct certs_place *place, X509 *cert,
                             const STACK_OF(X509) * intermediates, struct certs_identity *identity,
                             struct q_failure *why);

/* What certs_node_install() does if the given CAs differ from those in the store. */
enum certs_replace {
    CERTS_KEEP_CA_CERTS,   /* fail with Q_ERR_BUSY unless the store already has all given CAs */
    CERTS_REPLACE_CA_CERTS /* afterwards, the store trusts only the given CAs */
};

/*
 * Installs the certificate and key of `identity` (borrowed) as the node's own, for option -m and for
 * enrolment. If `identity` has CAs, a missing store is created; if it has none, the store keeps its CAs. The
 * call can be repeated. Q_ERR_INVALID: the key does not match the certificate, or no trusted CA has signed
 * the certificate.
 */
enum q_err certs_node_install(const struct certs_place *place, const struct certs_identity *identity,
                              enum certs_replace replace, struct q_failure *why);

/*
 * Writes a file that will be copied to another host, such as a request, into the store's directory. `mode` is
 * one of the modes in directory.h. Q_ERR_NOT_FOUND: no store.
 */
enum q_err certs_node_write(const struct certs_place *place, const char *name, const struct q_buf *bytes,
                            mode_t mode, struct q_failure *why);

/*
 * Loads the store without locking or writing. Missing parts are NULL. Q_ERR_NOT_FOUND: no store.
 * Q_ERR_UNTRUSTED: it has a CA, but trusts none.
 */
enum q_err certs_node_load(const struct certs_place *place, struct certs_identity *out,
                           struct q_failure *why);

#endif
