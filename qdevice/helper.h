/* SPDX-License-Identifier: BSD-3-Clause */
/* The device's helper processes: the voter, the heuristics worker and name lookups. */
#ifndef QUORATE_QDEVICE_HELPER_H
#define QUORATE_QDEVICE_HELPER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/*
 * Forks a helper process, and returns what fork(2) returns.
 *
 * The two processes are connected by a SOCK_SEQPACKET pair with these flags. In each process, *fd is set to
 * its own end, or to -1 on failure. The child closes all other descriptors, including any terminal or pipe on
 * which the daemon's caller may be waiting.
 *
 * If `name` is not NULL, the child gets that name and its own session. It also ignores the signals that stop
 * a service, so that it can decide for itself when to exit.
 */
pid_t helper_fork(const char *name, int socket_flags, int *fd);

/* Waits up to timeout_ms for the child to exit, and reaps it. Returns false if it is still running. */
bool helper_reap(pid_t pid, uint32_t timeout_ms);

/*
 * Kills a child without waiting for it. On a busy machine, even a killed process can take seconds to exit,
 * and the agent must renew its lease meanwhile. helper_reap_killed() reaps the child later.
 */
void helper_kill(pid_t pid);

/* Reaps the children of helper_kill() that have exited. Never blocks. The device calls it once a second. */
void helper_reap_killed(void);

#endif
