/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Ends a core that is stuck in /dev/shm. libqb makes and removes a directory there for each client, and a
 * local user can keep /dev/shm locked, for example by listing it into memory that is mapped from FUSE. The
 * other nodes then go on without this one, so its clients must not keep their last answer. Killing the
 * process is not enough: its sockets stay open while it waits in the kernel. So a thread shuts them down.
 *
 * The same applies to /proc, where the core looks up each new client.
 *
 * Other waits are not timed: a slow disk or name server may hold up all nodes at once, and they recover. But
 * when systemd's watchdog gives up and sends SIGABRT, the thread disconnects the clients, wherever the core
 * waits. All other threads must block that signal.
 *
 * One per process, called from the loop.
 */
#ifndef QUORATE_CORE_SHM_WATCHDOG_H
#define QUORATE_CORE_SHM_WATCHDOG_H

#include <stdbool.h>

#include "core/totem/settings.h"

/*
 * Starts the thread, which lives until the process ends. `settings` is borrowed, and read by each
 * shm_watchdog_arm. False: no memory, descriptors or /proc.
 */
bool shm_watchdog_start(const struct totem_settings *settings, int exit_status);

/*
 * Call these around work in /dev/shm; they do not nest. All such work together may take the consensus timeout
 * and half the token timeout: a little less than the other nodes need to form a ring without this one.
 */
void shm_watchdog_arm(void);
void shm_watchdog_disarm(void);

/*
 * Call it before the process ends abruptly; a crash does so by itself. A user can keep the closer's thread in
 * the kernel (closer.h), and a core dump waits for that thread before any socket is closed.
 */
void shm_watchdog_disconnect_clients(void);

/* The stalls so far have done no harm: no node waits for this one's ring. Not while the watchdog is armed. */
void shm_watchdog_reset(void);

#endif
