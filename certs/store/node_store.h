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
 * Makes the store with these CAs (borrowed), the first one being the arbiter's: -i. Q_ERR_BUSY: there is one
 * already with a CA in it. One without (a run that was interrupted, or failed in the upstream script) is
 * completed. The directory may exist; its mode is then left alone.
 */
enum q_err certs_node_create(const struct certs_place *place, const STACK_OF(X509) * ca_certs,
                             struct q_failure *why);

/* Keeps the private key of a request until its certificate comes: -r. Q_ERR_NOT_FOUND: no store. */
enum q_err certs_node_add_key(const struct certs_place *place, EVP_PKEY *key, struct q_failure *why);

/*
 * Makes cert, whose key the store has, the node's own: -M. Certificates and keys that it had in this place
 * before, and keys of requests never answered, are dropped. identity, if not NULL, gets all that the store
 * then has (free it). Q_ERR_NOT_FOUND: no store, or it has no key for this certificate. Q_ERR_INVALID: not
 * signed by a CA of the store.
 */
enum q_err certs_node_accept(const struct certs_place *place, X509 *cert,
                             const STACK_OF(X509) * intermediates, struct certs_identity *identity,
                             struct q_failure *why);

/* How certs_node_install treats a store whose CAs are others than the ones it is given. */
enum certs_replace {
    CERTS_KEEP_CA_CERTS,   /* refuse with Q_ERR_BUSY unless the store has all of them already */
    CERTS_REPLACE_CA_CERTS /* the store trusts the given ones afterwards, and no other */
};

/*
 * Makes identity (borrowed) the node's own, key included: -m, and enrolment. Without a store one is made, if
 * identity has CAs. CAs of identity may be NULL: those of the store are kept. The same identity again is
 * fine. Q_ERR_INVALID: key and certificate do not belong together, or the certificate is not signed by a CA.
 */
enum q_err certs_node_install(const struct certs_place *place, const struct certs_identity *identity,
                              enum certs_replace replace, struct q_failure *why);

/*
 * Writes a file into the directory of the store, for others to carry away (request, PKCS #12).
 * Modes are those of directory.h. Q_ERR_NOT_FOUND: no store.
 */
enum q_err certs_node_write(const struct certs_place *place, const char *name, const struct q_buf *bytes,
                            mode_t mode, struct q_failure *why);

/* Loads the store without locking or writing. What it lacks is NULL. Q_ERR_NOT_FOUND: no store. */
enum q_err certs_node_load(const struct certs_place *place, struct certs_identity *out,
                           struct q_failure *why);

#endif
