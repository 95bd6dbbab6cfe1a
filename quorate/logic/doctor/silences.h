/* SPDX-License-Identifier: BSD-3-Clause */
/* Decides whether quorate silence would do what the administrator expects of it. Pure. */
#ifndef QUORATE_QUORATE_SILENCES_H
#define QUORATE_QUORATE_SILENCES_H

#include "quorate/logic/doctor/findings.h"

/*
 * Checks a new silence against this host. `subject` is NULL for the whole check. Fails with Q_ERR_INVALID if
 * the silence would have no effect. On success, `limit` says what will still be reported, or is "".
 */
enum q_err silences_check(const struct facts *facts, const struct findings *findings, const char *name,
                          const char *subject, struct words *limit, struct q_failure *why);

#endif
