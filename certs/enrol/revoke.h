/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Revokes certificates: adds an entry to the list of revocations, and withdraws unused
 * codes.
 */
#ifndef QUORATE_CERTS_ENROL_REVOKE_H
#define QUORATE_CERTS_ENROL_REVOKE_H

#include <stdbool.h>
#include <stddef.h>

#include "certs/failure.h"
#include "certs/store/place.h"

/*
 * Special values of --identity. "all" selects all clusters with the name, and "none" selects only the
 * certificates that have no identity.
 */
#define IDENTITY_ALL "all"
#define IDENTITY_NONE "none"

struct revoke_params {
    const struct certs_place *place;
    const char *cluster; /* must have passed certs_name_problem() */
    /* The node to revoke, or NULL for the whole cluster. Must have passed certs_node_name_problem(). */
    const char *node;
    /*
     * Chooses among clusters with the same name: the first digits of an identity, IDENTITY_ALL or
     * IDENTITY_NONE. May be NULL if only one cluster has the name.
     */
    const char *identity;
};

/* Checks that the text is a possible value of revoke_params.identity. Q_ERR_INVALID if not. */
enum q_err revoke_check_identity(const char *text, struct q_failure *why);

/*
 * Revokes all certificates of a cluster or of one node, and withdraws the unused invitations. The change is
 * on disk when this returns. *count receives the number of recorded certificates that are affected.
 *
 * Q_ERR_NOT_FOUND: the certificates come from an external CA. Q_ERR_INVALID: name and identity match no
 * cluster, or several.
 */
enum q_err revoke_certificates(const struct revoke_params *params, size_t *count, struct q_failure *why);

#endif
