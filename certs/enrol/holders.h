/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps a second cluster from enrolling under a name that is in use. This module collects the certificates,
 * used invitations and connected devices that have the name, and certs/logic/enrollee.h makes the decision.
 * The check blocks.
 */
#ifndef QUORATE_CERTS_ENROL_HOLDERS_H
#define QUORATE_CERTS_ENROL_HOLDERS_H

#include "certs/enrol/invitations.h"

struct holders_sources {
    const struct certs_ca *ca;
    const struct revocations *revoked;
    const struct certs_directory *invitations;
    const char *socket; /* the arbiter's control socket; NULL: do not ask it */
};

/*
 * Checks whether a node may redeem an invitation, given who already holds certificates for its cluster's
 * name. The caller must have set the invitation's `node`, `ring` and used_from. Returns Q_ERR_ACCESS if the
 * node is refused, and `why` then says what the administrator can do.
 */
enum q_err holders_check(const struct holders_sources *sources, const struct invitation *invitation,
                         const struct enrollee *enrollee, struct q_failure *why);

#endif
