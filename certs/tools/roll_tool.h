/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Implements corosync-qnetd-certutil --renew and --roll-over on top of certs/store/roll_over.h. It refuses to
 * finish a rollover while that would lock out nodes, and names them.
 */
#ifndef QUORATE_CERTS_ROLL_TOOL_H
#define QUORATE_CERTS_ROLL_TOOL_H

#include <stdbool.h>

#include "certs/store/ca.h"

/*
 * Runs --renew, for the certificate with this nickname or, if that is NULL, for all that the arbiter uses.
 * Returns the exit status.
 */
int roll_renew(const struct certs_place *place, const struct certs_ca_params *params, const char *nickname);

/* Runs the `step` of --roll-over, with `force` even if nodes are locked out. Returns the exit status. */
int roll_run(const struct certs_place *place, const struct certs_ca_params *params, const char *step,
             bool force);

#endif
