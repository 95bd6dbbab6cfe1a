/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Gets this node a certificate that an arbiter accepts, in exchange for a code from `quorate invite`
 * (docs/design/enrolment.md). It does not change corosync.conf, and starts nothing.
 */
#ifndef QUORATE_QUORATE_COMMANDS_ENROL_H
#define QUORATE_QUORATE_COMMANDS_ENROL_H

#include "certs/store/place.h"
#include "common/base/err.h"
#include "quorate/commands/arbiter.h"
#include "quorate/logic/facts/facts.h"

struct enrol_request {
    const char *host;
    uint16_t port;
    bool replace; /* another arbiter's certificates may be replaced */
    /* The store that receives the new certificate, or NULL for the node's own store. */
    const struct certs_place *staging;
};

/*
 * Asks for a code and enrols, unless the arbiter already accepts the certificate in the node's store or in
 * `staging`. Sets *is_new unless the certificate in the node's own store was accepted. Blocks.
 */
enum q_err enrol_node(const struct facts *facts, const struct enrol_request *request, bool *is_new,
                      struct q_failure *why);

#endif
