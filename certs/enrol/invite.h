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
    const char *cluster;      /* checked: certs_name_problem */
    const char *identity;     /* of several of that name: how its identity begins; may be NULL */
    bool another;             /* another cluster of a name that there is already */
    const char *const *nodes; /* checked: certs_node_name_problem */
    size_t node_count;        /* 0: one invitation, for whichever node has the code */
    int64_t valid_s;          /* 1 to INVITE_VALID_MAX_S */
    void (*show)(void *context,
                 const struct invitation *invitation); /* called for each, once it is on disk */
    void *context;
};

/* Notes go to standard error. */
enum q_err invite_nodes(const struct invite_params *params, struct q_failure *why);

/* Parses "90", "90s", "30m", "2h" or "7d" into 1 to INVITE_VALID_MAX_S seconds. Otherwise Q_ERR_INVALID. */
enum q_err invite_parse_time(const char *text, int64_t *seconds);

/* The stores that root's commands change: the arbiter's certificates, and the directory of invitations. */
struct arbiter_stores {
    struct certs_ca *ca;
    struct certs_directory invitations;
};

/*
 * Opens both for change: no node gets a certificate meanwhile. Those that nodes have got before are on record
 * then, and unused invitations that ended long ago are gone. To be closed, also after a failure.
 */
enum q_err arbiter_stores_open(const struct certs_place *place, struct arbiter_stores *stores,
                               struct q_failure *why);
void arbiter_stores_close(struct arbiter_stores *stores);

/*
 * Withdraws every unused invitation that this revocation covers (NULL: all); if it is of a node also those
 * that name none, which a note on standard error says.
 */
enum q_err invite_withdraw(struct certs_directory *directory, const struct revocation *revocation,
                           struct q_failure *why);

#endif
