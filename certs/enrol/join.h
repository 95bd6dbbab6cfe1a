/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Implements a node's enrolment and renewal: generates a key, has the arbiter certify it,
 * and installs the result. An interrupted run can be repeated, and then reuses the same key. These functions
 * block.
 */
#ifndef QUORATE_CERTS_ENROL_JOIN_H
#define QUORATE_CERTS_ENROL_JOIN_H

#include <stdbool.h>
#include <stdint.h>

#include "certs/failure.h"
#include "certs/logic/enrollee.h"
#include "certs/logic/name.h"
#include "certs/store/place.h"

struct join_params {
    const struct certs_place *place;
    const char *code; /* as typed; NULL: renew the certificate that the node has */
    const char *host; /* name or address of the arbiter */
    uint16_t port;
    const char *cluster;             /* the one that this node is in; "": as the code says */
    const char *node;                /* what the node calls itself; NULL: nothing */
    const struct enrollee *enrollee; /* NULL for a renewal */
    bool replace; /* another arbiter's or cluster's certificates that the node has already */
};

/* Says each step on standard output. `cluster` gets the name in the certificate. Q_ERR_ACCESS: the arbiter
 * refuses. */
enum q_err join_cluster(const struct join_params *params, char cluster[CERTS_CLUSTER_NAME_LENGTH_MAX + 1],
                        struct q_failure *why);

#endif
