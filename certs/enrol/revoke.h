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

/* Said for an identity: all clusters of that name; certificates that have none. */
#define IDENTITY_ALL "all"
#define IDENTITY_NONE "none"

struct revoke_params {
    const struct certs_place *place;
    const char *cluster; /* checked: certs_name_problem */
    const char *node;    /* checked: certs_node_name_problem; NULL: the whole cluster */
    /* of several of that name: how its identity begins, IDENTITY_ALL or IDENTITY_NONE; NULL: the only one */
    const char *identity;
};

/* Returns whether the text has the form of `identity` above. Q_ERR_INVALID. */
enum q_err revoke_check_identity(const char *text, struct q_failure *why);

/*
 * Revokes all certificates of a cluster, or of a node of it, and withdraws invitations that have not been
 * used. On disk when it returns. *count: how many certificates of the record these are. Q_ERR_NOT_FOUND: the
 * certificates are of someone else's CA. Q_ERR_INVALID: no
 * cluster of that name has that identity, or there are several.
 */
enum q_err revoke_certificates(const struct revoke_params *params, size_t *count, struct q_failure *why);

#endif
