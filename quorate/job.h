/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Only one `quorate join`, `leave` or `set` works on a node at a time, and the newest one counts. A command
 * takes a lock once and holds it until it exits, also after it has moved to the background. A newer command
 * asks for the lock, and the older one stops when that is safe.
 *
 * A command also keeps a record on disk for as long as the administrator needs to know about it. That is how
 * the doctor and the next command learn of a change that a crash has interrupted.
 */
#ifndef QUORATE_QUORATE_JOB_H
#define QUORATE_QUORATE_JOB_H

#include "common/base/err.h"
#include "common/os/event_log.h"
#include "quorate/logic/facts/facts.h"

#define JOB_LOG EVENT_LOG_DIRECTORY "/setup.log"

/* Blocks until an earlier command has stopped. From then on, signals only make job_is_cancelled() true. */
enum q_err job_begin(struct q_failure *why);

bool job_is_superseded(void); /* a newer command is waiting for this one to stop */
bool job_is_cancelled(void);  /* the same, or there was a signal */

/*
 * Exits with `status`, and returns true in a child process, which has the lock and the connections, and whose
 * output goes to JOB_LOG. False: there is no child.
 */
bool job_detach(int status);

/* Replaces the record; CHANGE_NONE removes it. Both texts are single lines. */
enum q_err job_record(enum change_state state, const char *command, const char *detail,
                      struct q_failure *why);
void job_read_record(struct change_facts *change);

#endif
