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

/* Returns whether a rollover has begun, and is not finished yet. */
bool roll_over_has_begun(const struct certs_ca *ca);

/*
 * Creates a new key and certificate for the arbiter, from the same CA. If params->alternatives is NULL, the
 * names stay the same. Q_ERR_BUSY: a rollover is in progress. Q_ERR_NOT_FOUND: the store lacks the CA's key
 * or the arbiter's certificate.
 */
enum q_err roll_over_renew(struct certs_ca *ca, const struct certs_ca_params *params, struct q_failure *why);

/*
 * Checks that the store's CA can be replaced, as both steps do. Q_ERR_NOT_FOUND: the store lacks the CA's key
 * or the arbiter's certificate. Q_ERR_INVALID: the arbiter uses several CAs or server certificates.
 */
enum q_err roll_over_check(const struct certs_ca *ca, struct q_failure *why);

/* Adds a new CA, which signs the nodes' certificates from now on. The old CA stays trusted. */
enum q_err roll_over_begin(struct certs_ca *ca, const struct certs_ca_params *params, struct q_failure *why);

/*
 * Returns whether a node that has only this certificate gets in now, but may not after roll_over_finish().
 * That can be so even if no rollover has begun: a CA that was restored without its key can look like a former
 * one.
 */
bool roll_over_locks_out(const struct certs_ca *ca, X509 *cert);

/* Gives the arbiter a certificate from the new CA, and stops trusting the old CA. */
enum q_err roll_over_finish(struct certs_ca *ca, const struct certs_ca_params *params, struct q_failure *why);

/*
 * Describes the CAs that the arbiter trusts beside the signing one, each with the command that removes it. It
 * gives one for each index from 0 on, and then returns false. Call it after roll_over_finish().
 */
bool roll_over_other_ca(const struct certs_ca *ca, size_t index, struct q_failure *advice);

#endif
