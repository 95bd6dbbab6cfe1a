/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Notifications to the service manager: ready, reloading, stopping, still alive. Without libsystemd, or when
 * not started by systemd, all of it does nothing.
 */
#ifndef QUORATE_COMMON_DAEMON_SYSTEMD_H
#define QUORATE_COMMON_DAEMON_SYSTEMD_H

#include <stdint.h>

void systemd_ready(void);
void systemd_reloading(void); /* to be followed by systemd_ready */
void systemd_stopping(void);
/* Asks for more time to start or stop: `s` seconds from now, unless this is called again. */
void systemd_extend(unsigned s);
void systemd_watchdog(void);

/*
 * Tells systemd that the loop may be blocked for stall_ms. This raises the watchdog's timeout if necessary,
 * but never sets it below the unit's WatchdogSec. Each call replaces the previous one.
 */
void systemd_watchdog_tolerate(uint64_t stall_ms);

/*
 * Returns how often to call systemd_watchdog(), which is half of WatchdogSec. Returns 0 without a watchdog.
 */
uint64_t systemd_watchdog_interval_ms(void);

#endif
