/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Only one `quorate join` or `quorate leave` works on a node at a time, and the newest one counts. A command
 * takes a lock once and holds it until it exits, also after it has moved to the background. A newer command
 * asks for the lock, and the older one stops between two steps.
 */
#ifndef QUORATE_QUORATE_SETUP_JOB_H
#define QUORATE_QUORATE_SETUP_JOB_H

#include <stdbool.h>

#include "common/base/err.h"

/* Blocks until an earlier command has stopped. */
enum q_err job_begin(struct q_failure *why);

/* Whether a newer command is waiting for this one to stop. */
bool job_is_superseded(void);

/*
 * Prints `last_line`, and exits with status 0. The function returns in a child process, which has the lock
 * and the connections, and whose output goes to a log. No facts from gather() may be in use.
 */
enum q_err job_detach(const char *last_line, struct q_failure *why);

#endif
