/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Ends a core whose loop is stuck. The other nodes go on without it, so its clients must not keep their last
 * answer. Killing the process is not enough: its sockets stay open while it waits in the kernel. So a thread
 * shuts them down. Nor can this be left to systemd, which a local user can stall too.
 *
 * Waits in /dev/shm and /proc have a short limit. libqb makes and removes a directory in /dev/shm for each
 * client, and the core looks the client up in /proc. A local user can keep either locked, for example by
 * listing it into memory that is mapped from FUSE. All other waits have a long limit: a slow disk or name
 * server may hold up all nodes at once, and should not end them all.
 *
 * One per process, called from the loop.
 */
#ifndef QUORATE_CORE_WATCHDOG_H
#define QUORATE_CORE_WATCHDOG_H

#include <stdbool.h>
#include <stdint.h>

#include "core/totem/settings.h"

/*
 * Starts the thread, which lives until the process ends. `settings` is borrowed, and read by each
 * watchdog_enter_shm. False: no memory, descriptors or /proc.
 */
bool watchdog_start(const struct totem_settings *settings, int exit_status);

/* The loop runs, and will call this again within `limit_ms`. There is no limit before the first call. */
void watchdog_feed(uint64_t limit_ms);

/*
 * Call these around work in /dev/shm; they do not nest. All such work together may take the consensus timeout
 * and half the token timeout: a little less than the other nodes need to form a ring without this one.
 */
void watchdog_enter_shm(void);
void watchdog_leave_shm(void);

/*
 * Call it before the process ends abruptly; a crash does so by itself. A user can keep the closer's thread in
 * the kernel (closer.h), and a core dump waits for that thread before any socket is closed.
 */
void watchdog_disconnect_clients(void);

/* The stalls so far have done no harm: no node waits for this one's ring. Not during work in /dev/shm. */
void watchdog_forget_stalls(void);

#endif
