/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A thread that exits the core when its main loop is stuck. The other nodes form a ring without this one, so
 * its clients must not go on believing that it is quorate. The limit is generous, because a slow disk or name
 * server can stall all nodes at once, and should not make them all exit.
 *
 * One per process, called from the loop.
 */
#ifndef QUORATE_CORE_HOST_WATCHDOG_H
#define QUORATE_CORE_HOST_WATCHDOG_H

#include <stdbool.h>
#include <stdint.h>

/* Starts the thread, which lives until the process exits. Returns false if the thread cannot be created. */
bool watchdog_start(int exit_status);

/*
 * Tells the watchdog that the loop is alive, and will call again within `limit_ms`. The first call arms it.
 */
void watchdog_feed(uint64_t limit_ms);

/*
 * Shuts down all client sockets. Call this before exiting abruptly. Exiting alone is not enough: while any
 * thread waits for a hung disk, the process cannot finish exiting, its sockets stay open, and its clients
 * notice nothing.
 */
void watchdog_disconnect_clients(void);

#endif
