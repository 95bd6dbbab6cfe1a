/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Puts a condition before every remedy that may get an old copy of the data promoted. Does no I/O.
 *
 * A check only marks where such advice begins, with remedy_begin_takeover(). It does not decide whether there
 * is a condition, or which, so that no check can forget one, and no two can disagree. findings.c then calls
 * guard_takeovers(), which is declared in checks.h, like everything else that it runs.
 */
#ifndef QUORATE_QUORATE_LOGIC_DOCTOR_GUARD_H
#define QUORATE_QUORATE_LOGIC_DOCTOR_GUARD_H

#include "quorate/logic/doctor/finding.h"

/* Returns whether repairing the service with this name may get a copy promoted. */
bool guard_covers_service(const struct facts *facts, const char *name);

/* Returns whether a successful fencing may get a copy promoted that is not running as a replica. */
bool guard_covers_fencing(const struct facts *facts);

#endif
