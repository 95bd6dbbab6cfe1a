/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps a second cluster from enrolling under a name that is in use. It collects the certificates, used
 * invitations and connected devices of that name; certs/logic/enrollee.h decides. Blocks.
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
 * name. `invitation` already has its node, ring and used_from. Q_ERR_ACCESS: refused; `why` says what the
 * administrator can do.
 */
enum q_err holders_check(const struct holders_sources *sources, const struct invitation *invitation,
                         const struct enrollee *enrollee, struct q_failure *why);

#endif
