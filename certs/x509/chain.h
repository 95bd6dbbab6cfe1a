/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks that a peer would accept a certificate: that a trusted CA signed it, and that its purpose, name and
 * expiry are right. It is used for certificates from external CAs, so each error names the field that is
 * wrong (docs/reference/certificate-files.md). No I/O.
 */
#ifndef QUORATE_CERTS_CHAIN_H
#define QUORATE_CERTS_CHAIN_H

#include "certs/failure.h"
#include "certs/x509/identity.h"
#include "common/tls/credentials.h"

/* Checks that the list is not empty, and holds only CAs. Expired CAs pass, so that they can be renewed. */
enum q_err chain_check_ca_certs(const STACK_OF(X509) * ca_certs, struct q_failure *why);

/*
 * Verifies the identity's certificate against its CAs and intermediates, as the arbiter verifies a client.
 * Returns Q_ERR_EXPIRED if expiry is the only problem, and Q_ERR_INVALID for any other flaw.
 */
enum q_err chain_check_client(const struct certs_identity *identity, struct q_failure *why);

/* Checks a server certificate as a device would, for CERTS_SERVER_NAME. Fails like chain_check_client(). */
enum q_err chain_check_server(const struct certs_identity *identity, struct q_failure *why);

/* Checks that the certificate's name matches the cluster, as the arbiter would. Q_ERR_INVALID if not. */
enum q_err chain_check_name(X509 *cert, const char *cluster_name, struct q_failure *why);

/*
 * Returns whether a daemon in this role would refuse the identity's certificates although they are intact,
 * for example because a key is too short. `why` then names the field. The identity must have a certificate
 * and a CA. Names and times are not checked.
 *
 * Unlike the checks above, this applies OpenSSL's security level, as the daemons do. The tools must still
 * work with a weak CA, so that it can be backed up and replaced.
 */
bool chain_is_unsuitable(const struct certs_identity *identity, enum tls_role role, struct q_failure *why);

#endif
