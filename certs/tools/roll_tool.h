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
 * Runs the `step` of --roll-over, or --renew if that is NULL. With `force`, it goes ahead even if nodes are
 * locked out. Returns the exit status.
 */
int roll_run(const struct certs_place *place, const struct certs_ca_params *params, const char *step,
             bool force);

#endif
