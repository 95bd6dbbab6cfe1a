/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The list of revoked certificates, and the format of the file "revoked". Pure.
 *
 * An entry covers all certificates that a cluster or node was issued up to some moment, including their
 * renewals and those from upstream's script, which keeps no record. Later certificates are valid. If clusters
 * share a name, an entry can be limited to one identity, or to certificates without one.
 */
#ifndef QUORATE_CERTS_LOGIC_REVOCATIONS_H
#define QUORATE_CERTS_LOGIC_REVOCATIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "certs/logic/name.h"
#include "common/base/buf.h"
#include "common/base/cluster_identity.h"
#include "common/base/err.h"

#define REVOCATIONS_MAX 4096

struct revocation {
    /* Certificates issued up to and including this time are revoked. In ms since 1970; never 0. */
    int64_t until_ms;
    /*
     * If set, the entry covers only certificates with `identity`. An unset `identity` then stands for the
     * certificates that have none.
     */
    bool narrow;
    struct cluster_identity identity;
    /* The entry covers only the certificates of this node. If empty, it covers all nodes. */
    char node[CERTS_NODE_NAME_LENGTH_MAX + 1];
    char cluster[CERTS_CLUSTER_NAME_LENGTH_MAX + 1];
};

/* A zeroed list is empty. */
struct revocations {
    struct revocation *items;
    size_t count;
};

void revocations_fini(struct revocations *revocations);

/* Returns whether some entry of the list already covers every certificate that `revocation` covers. */
bool revocations_include(const struct revocations *revocations, const struct revocation *revocation);

/*
 * Adds a revocation unless the list already covers it, and drops the entries that it makes redundant. Fails
 * with Q_ERR_LIMIT or Q_ERR_NO_MEMORY.
 */
enum q_err revocations_add(struct revocations *revocations, const struct revocation *revocation);

/* Adds each entry of `more` with revocations_add(), and stops at the first failure. */
enum q_err revocations_merge(struct revocations *revocations, const struct revocations *more);

/* The attributes of a certificate, or of an invitation code, that revocations are matched against. */
struct revocation_subject {
    const char *cluster;
    const char *node; /* empty if no node is named */
    struct cluster_identity identity;
    int64_t made_ms; /* the time of issue; see certs_serial_made_ms() */
};

bool revocation_covers(const struct revocation *revocation, const struct revocation_subject *subject);

/* Returns when the subject was revoked, in milliseconds since 1970, or 0 if it was not. */
int64_t revocations_when(const struct revocations *revocations, const struct revocation_subject *subject);

/* Returns a time that is later than every revocation: normally now_ms, unless the clock was set back. */
int64_t revocations_next_ms(const struct revocations *revocations, int64_t now_ms);

/* Appends the list to `out`, as text. An allocation that failed shows in out->failed. */
void revocations_encode(const struct revocations *revocations, struct q_buf *out);

/*
 * Parses the text from revocations_encode(). It can fail with Q_ERR_INVALID, Q_ERR_LIMIT or Q_ERR_NO_MEMORY,
 * and *out is then empty.
 */
enum q_err revocations_decode(const uint8_t *bytes, size_t size, struct revocations *out);

/*
 * Adds the entries that can still be read in a damaged list, whatever its line ends, stray blanks and
 * zeroed parts. Fails like revocations_add().
 */
enum q_err revocations_salvage(const uint8_t *bytes, size_t size, struct revocations *revocations);

#endif
