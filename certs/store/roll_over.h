/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Renews the arbiter's certificate, and replaces its CA. A rollover has two steps, between which the arbiter
 * and the nodes trust both CAs (docs/howto/certificates.md, "Replace the CA"). Each step is atomic and can be
 * repeated. The caller must check that the nodes are ready, open the store with CERTS_CHANGE, and close it
 * after a failure.
 *
 *            signs for nodes   signed the arbiter's own   the arbiter trusts, nodes are given
 *            A                 A                          A
 *   begin    B                 A                          A and B
 *   finish   B                 B                          B
 */
#ifndef QUORATE_CERTS_ROLL_OVER_H
#define QUORATE_CERTS_ROLL_OVER_H

#include "certs/store/ca.h"

/* Returns whether it is between the two steps. */
bool roll_over_has_begun(const struct certs_ca *ca);

/*
 * Makes a new key and certificate for the arbiter itself. params->alternatives NULL: the names of the present
 * one. Q_ERR_BUSY: between the two steps. Q_ERR_NOT_FOUND: the store has no CA of its own, or no certificate
 * of the arbiter; also of the others.
 */
enum q_err roll_over_renew(struct certs_ca *ca, const struct certs_ca_params *params, struct q_failure *why);

enum q_err roll_over_begin(struct certs_ca *ca, const struct certs_ca_params *params, struct q_failure *why);
enum q_err roll_over_finish(struct certs_ca *ca, const struct certs_ca_params *params, struct q_failure *why);

#endif
