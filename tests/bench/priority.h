/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Schedules the server and the load generator so that other load on the machine does not distort a
 * measurement. Without root, these functions only print a warning.
 */
#ifndef QUORATE_TESTS_BENCH_PRIORITY_H
#define QUORATE_TESTS_BENCH_PRIORITY_H

#include <sys/types.h>

/* Gives the server and this process real-time priority, for a phase that measures elapsed time. */
void priority_raise(pid_t server);
void priority_restore(pid_t server);

/*
 * Prepares for a phase that measures latency in the server's CPU time. From now on, the server shares one CPU
 * with this process and its children, and runs only while they are waiting.
 *
 * To the server, every client then answers at once, as separate machines would. Otherwise a generator that
 * is short of CPU falls behind, and later completes thousands of handshakes in one burst.
 */
void priority_preempt(pid_t server);

#endif
