/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Closes UNIX sockets of strangers without blocking the loop. Unread messages may carry descriptors
 * (SCM_RIGHTS). Whoever closes the socket closes these too, and their sender decides how long that takes: a
 * TCP socket with SO_LINGER can wait for days. So a thread does it. That thread has its own table of
 * descriptors: while it waits, it must not keep the sockets of a core that has ended open, or the clients
 * would go on believing their last answer. One per process, called from the loop.
 */
#ifndef QUORATE_CORE_CLOSER_H
#define QUORATE_CORE_CLOSER_H

#include <stdbool.h>

/* Starts the thread, which lives until the process ends. False: no memory or descriptors. */
bool closer_start(void);

/* Takes over the last descriptor of a connected or listening stream socket. The peer sees its end at once. */
void closer_take(int fd);

/* Whether so many sockets are waiting that the caller should accept no more for now. */
bool closer_is_behind(void);

/* Interrupts the close() that is under way, if the kernel allows that. Uses SIGURG. */
void closer_hurry(void);

#endif
