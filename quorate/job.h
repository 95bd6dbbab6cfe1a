/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Only one `quorate join`, `leave` or `set` works on a node at a time, and a newer command supersedes an
 * older one. A command takes a lock once and holds it until it exits, also after it has moved to the
 * background. A newer command asks for the lock, and the older one stops when that is safe.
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

/*
 * Takes the lock, after waiting for any earlier command to stop. From then on, SIGINT and SIGTERM only make
 * job_is_cancelled() true.
 */
enum q_err job_begin(struct q_failure *why);

/* Returns whether a newer command is waiting for this one to stop. */
bool job_is_superseded(void);
/* Returns whether this command is superseded, or has received SIGINT or SIGTERM. */
bool job_is_cancelled(void);

/*
 * Moves the command to the background. The parent exits with `status`. The call returns true in the child,
 * which keeps the lock and the connections, and writes its output to JOB_LOG. Returns false on failure.
 */
bool job_detach(int status);

/* Replaces the record on disk, or removes it for CHANGE_NONE. `command` and `detail` must be single lines. */
enum q_err job_record(enum change_state state, const char *command, const char *detail,
                      struct q_failure *why);
void job_read_record(struct change_facts *change);

#endif
