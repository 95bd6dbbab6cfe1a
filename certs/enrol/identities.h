/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The identities of the clusters that this arbiter has invited (common/base/cluster_identity.h). Each has a
 * file IDENTITY.cluster in the directory of invitations, which is never deleted, because certificates with
 * that identity may still be in use. If the file is lost, the identity is recovered from the issued
 * certificates. Free the result with identities_fini().
 */
#ifndef QUORATE_CERTS_ENROL_IDENTITIES_H
#define QUORATE_CERTS_ENROL_IDENTITIES_H

#include <stdbool.h>
#include <stddef.h>

#include <openssl/x509.h>

#include "certs/failure.h"
#include "certs/logic/name.h"
#include "certs/store/directory.h"
#include "common/base/cluster_identity.h"

struct identities_entry {
    struct cluster_identity identity;
    char name[CERTS_CLUSTER_NAME_LENGTH_MAX + 1];
};

struct identities {
    struct identities_entry *items;
    size_t count, capacity;
    bool failed; /* some entries are missing for lack of memory */
};

/* Collects the identities in the directory of invitations and in these certificates. */
enum q_err identities_read(const struct certs_directory *directory, const STACK_OF(X509) * issued,
                           struct identities *out, struct q_failure *why);
void identities_fini(struct identities *identities);

/*
 * Finds the identity of the cluster called `name`. If several clusters have that name, `wanted` chooses one
 * by the first digits of its identity. Otherwise `wanted` may be NULL.
 *
 * If `wanted` is a complete identity that the arbiter does not know, it is accepted, and *known is false. The
 * errors are:
 *  - Q_ERR_NOT_FOUND: no cluster has this name, and `wanted` is NULL.
 *  - Q_ERR_INVALID: several clusters match, none matches `wanted`, or the identity belongs to another name.
 */
enum q_err identities_choose(const struct identities *identities, const char *name, const char *wanted,
                             struct cluster_identity *identity, bool *known, struct q_failure *why);

/* Records a new cluster identity. It is on disk when this returns. */
enum q_err identities_add(struct certs_directory *directory, const char *name,
                          const struct cluster_identity *identity, struct q_failure *why);

#endif
