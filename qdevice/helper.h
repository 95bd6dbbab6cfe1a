/* SPDX-License-Identifier: BSD-3-Clause */
/* The device's helper processes: the voter, the heuristics worker and name lookups. */
#ifndef QUORATE_QDEVICE_HELPER_H
#define QUORATE_QDEVICE_HELPER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/*
 * Starts a helper process like fork(2). In both processes *fd becomes their end of a SOCK_SEQPACKET pair with
 * these flags, or -1 on failure. The child keeps no other descriptor, not even the terminal or pipe that the
 * daemon's caller may be waiting on. With a `name` it gets that name and its own session, and ignores the
 * signals that stop a service: it decides itself when to exit.
 */
pid_t helper_fork(const char *name, int socket_flags, int *fd);

/* Reaps the child; false if it is still running after that time. */
bool helper_reap(pid_t pid, uint32_t timeout_ms);

#endif
