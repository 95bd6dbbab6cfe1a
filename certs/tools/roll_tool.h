/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * corosync-qnetd-certutil --renew and --roll-over: a step of roll_over.h, said in words. The second step of a
 * CA rollover is refused, with their names, while there are nodes on record that it would lock out.
 * Called once per run of the tool.
 */
#ifndef QUORATE_CERTS_ROLL_TOOL_H
#define QUORATE_CERTS_ROLL_TOOL_H

#include <stdbool.h>

#include "certs/store/ca.h"
#include "certs/tools/check.h"

/* `step`: the argument of --roll-over; NULL: --renew. `force`: even if nodes are locked out. Returns the exit
 * status. */
int roll_run(const struct certs_place *place, const struct certs_ca_params *params, const char *step,
             bool force);

/* A finding if a CA rollover is under way. */
void roll_check(struct check *check, const struct certs_ca *ca, const struct certs_place *place);

#endif
