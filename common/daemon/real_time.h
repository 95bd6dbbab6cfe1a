/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Gives the calling thread real-time priority (SCHED_RR). If the system refuses, it uses the highest priority
 * that is allowed. Call it once, at startup.
 *
 * Every caller gets the highest real-time priority, and so takes turns with upstream's corosync. That core
 * can spin while it waits for the device's vote (docs/spec/defects.md, "The upstream core"). On a single CPU,
 * a device with a lower real-time priority would not run at all.
 */
#ifndef QUORATE_COMMON_DAEMON_REAL_TIME_H
#define QUORATE_COMMON_DAEMON_REAL_TIME_H

#include <stdbool.h>

struct real_time_params {
    /* New threads and child processes inherit the priority. Otherwise they start with ordinary priority. */
    bool is_inherited;
    /* If real time is denied, retry in the root control group: other groups may not permit it. */
    bool may_change_group;
    /* What a denial means for this daemon, for the log: "on a busy machine ...". */
    const char *consequence;
};

/* Switches to real-time scheduling. If that is denied, logs a warning with the priority used instead. */
void real_time_request(const struct real_time_params *params);

/* Switches to real-time scheduling without logging anything. Returns 0, or an errno value. */
int real_time_set(bool is_inherited);

/* Moves the process into the root control group. Logs a warning if that fails. */
void real_time_move_to_root_group(void);

#endif
