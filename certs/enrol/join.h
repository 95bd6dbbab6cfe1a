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
#include "certs/logic/key_kind.h"
#include "certs/logic/name.h"
#include "certs/store/place.h"

struct join_params {
    const struct certs_place *place;
    /* The invitation code as the user typed it, or NULL to renew the node's certificate. */
    const char *code;
    const char *host; /* name or address of the arbiter */
    uint16_t port;
    /* The name of this node's cluster. If empty, the code determines the cluster. */
    const char *cluster;
    const char *node;                /* this node's name, or NULL */
    const struct enrollee *enrollee; /* NULL for a renewal */
    struct key_words key;            /* the options for the new key */
    /* Overwrite certificates that the node has from another arbiter, or for another cluster. */
    bool replace;
};

/*
 * Enrols the node or renews its certificate, and prints each step to standard output. `cluster` receives the
 * name in the new certificate. Q_ERR_ACCESS: the arbiter refuses.
 */
enum q_err join_cluster(const struct join_params *params, char cluster[CERTS_CLUSTER_NAME_LENGTH_MAX + 1],
                        struct q_failure *why);

#endif
