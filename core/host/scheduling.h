/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps other programs from delaying the token: sets real-time priority, locks memory, and leaves a control
 * group that forbids real-time priority (docs/spec/corosync-conf.md section 7.3). Call it once, after reading
 * the configuration and before creating threads. If the system refuses a step, that is logged, and the daemon
 * continues.
 */
#ifndef QUORATE_CORE_HOST_SCHEDULING_H
#define QUORATE_CORE_HOST_SCHEDULING_H

#include "core/config/core_config.h"

/* Sets the process's priority and control group. The settings must have passed config_start_check(). */
void scheduling_apply(const struct core_system *settings);

/*
 * Locks the process's memory. Existing mappings are loaded now, and later mappings are locked on first use.
 */
void scheduling_lock_memory(void);

#endif
