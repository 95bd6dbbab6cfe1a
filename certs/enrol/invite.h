/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Implements `quorate invite`: generates a code for each node, and stores an invitation for
 * the enrolment program.
 */
#ifndef QUORATE_CERTS_ENROL_INVITE_H
#define QUORATE_CERTS_ENROL_INVITE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "certs/enrol/invitations.h"
#include "certs/failure.h"
#include "certs/logic/revocations.h"
#include "certs/store/ca.h"

#define INVITE_VALID_DEFAULT_S 3600
#define INVITE_VALID_MAX_S ((int64_t)30 * 86400)

struct invite_params {
    const struct certs_place *place;
    const char *cluster; /* must have passed certs_name_problem() */
    /* The first digits of an identity, to choose among clusters with the same name. May be NULL. */
    const char *identity;
    /* Create a new identity, even if a cluster with this name is already known. */
    bool another;
    const char *const *nodes; /* each must have passed certs_node_name_problem() */
    size_t node_count;        /* 0 creates one invitation that any node may use */
    int64_t valid_s;          /* 1 to INVITE_VALID_MAX_S */
    /* Called for each invitation, once it is on disk. */
    void (*show)(void *context, const struct invitation *invitation);
    void *context;
};

/* Creates and stores the invitations. Prints notes for the administrator to standard error. */
enum q_err invite_nodes(const struct invite_params *params, struct q_failure *why);

/* Parses "90", "90s", "30m", "2h" or "7d" into 1 to INVITE_VALID_MAX_S seconds. Otherwise Q_ERR_INVALID. */
enum q_err invite_parse_time(const char *text, int64_t *seconds);

/* The stores that root's commands change: the arbiter's certificates, and the directory of invitations. */
struct arbiter_stores {
    struct certs_ca *ca;
    struct certs_directory invitations;
    struct invitation *of_cluster; /* the invitations for the cluster's name, in any case */
};

/*
 * Opens and locks both stores, so that no node gets a certificate meanwhile. Also copies the certificates
 * from recent enrolments into the CA's record, and deletes unused invitations that expired long ago.
 * `cluster` selects the invitations for of_cluster, and may be NULL. Call arbiter_stores_close() even after a
 * failure.
 */
enum q_err arbiter_stores_open(const struct certs_place *place, const char *cluster,
                               struct arbiter_stores *stores, struct q_failure *why);
void arbiter_stores_close(struct arbiter_stores *stores);

/*
 * Withdraws every unused invitation that the revocation covers. Revoking one node also withdraws the
 * cluster's codes that name no node, and says so on standard error.
 */
enum q_err invite_withdraw(struct arbiter_stores *stores, const struct revocation *revocation,
                           struct q_failure *why);

#endif
