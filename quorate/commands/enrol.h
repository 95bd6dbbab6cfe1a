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
    bool replace;                      /* another arbiter's certificates may be replaced */
    const struct certs_place *staging; /* receives the new certificate; NULL: the node's own store does */
};

/*
 * Asks for a code, unless the arbiter already accepts the certificate in the node's store, or the one in
 * `staging`. *is_new is false in the first of these cases only. Blocks.
 */
enum q_err enrol_node(const struct facts *facts, const struct enrol_request *request, bool *is_new,
                      struct q_failure *why);

#endif
