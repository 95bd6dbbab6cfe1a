/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps the token from having to wait for other programs: real-time priority, locked memory, and leaving a
 * control group that does not allow real-time priority (docs/spec/corosync-conf.md section 7.3). Applied
 * once, before threads are made and after the configuration is read. Whatever the system refuses is logged,
 * and the daemon continues without it.
 */
#ifndef QUORATE_CORE_HOST_SCHEDULING_H
#define QUORATE_CORE_HOST_SCHEDULING_H

#include "core/config/core_config.h"

/* priority: checked by config_start_check. */
void scheduling_apply(const struct core_system *settings);

/* Existing mappings are loaded and locked; later ones are locked on first use. */
void scheduling_lock_memory(void);

#endif
