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

/*
 * Checks that there is at least one CA, and that each is allowed to sign certificates. Expired ones are
 * accepted, so that they can be renewed.
 */
enum q_err chain_check_ca_certs(const STACK_OF(X509) * ca_certs, struct q_failure *why);

/*
 * Checks the identity's certificate against its CAs, with the help of its intermediates, as the arbiter
 * checks a client. Q_ERR_INVALID, or Q_ERR_EXPIRED if nothing is wrong but that a certificate has expired.
 */
enum q_err chain_check_client(const struct certs_identity *identity, struct q_failure *why);

/*
 * Checks the identity as a device checks the arbiter's: its name must be CERTS_SERVER_NAME. Q_ERR_INVALID and
 * Q_ERR_EXPIRED are as above.
 */
enum q_err chain_check_server(const struct certs_identity *identity, struct q_failure *why);

/* Returns whether the arbiter would take the certificate for this cluster's: Q_ERR_INVALID if not. */
enum q_err chain_check_name(X509 *cert, const char *cluster_name, struct q_failure *why);

#endif
