/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Gives the calling thread, and those it creates, real-time priority (SCHED_RR). If the system refuses, it
 * uses the highest priority that is allowed. Call it once, at startup.
 */
#ifndef QUORATE_COMMON_DAEMON_REAL_TIME_H
#define QUORATE_COMMON_DAEMON_REAL_TIME_H

#include <stdbool.h>

struct real_time_params {
    int priority; /* of SCHED_RR */
    /* by threads and child processes; otherwise those start with ordinary priority */
    bool is_inherited;
    /* if refused, move to the root control group and try again: others may not permit real time */
    bool may_change_group;
    const char *consequence; /* of being refused, for the log: "on a busy machine ..." */
};

/* Logs once what was refused, and what is used instead. */
void real_time_request(const struct real_time_params *params);

/* Switches to real-time scheduling, for a process without a log. Returns 0, or errno. */
int real_time_set(int priority, bool is_inherited);

/* Logs a refusal. */
void real_time_move_to_root_group(void);

#endif
