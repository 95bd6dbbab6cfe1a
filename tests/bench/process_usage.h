/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads another process's resident memory and CPU time (user and kernel, all threads). The load generator
 * calls this before and after each phase.
 */
#ifndef QUORATE_TESTS_BENCH_PROCESS_USAGE_H
#define QUORATE_TESTS_BENCH_PROCESS_USAGE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct process_usage {
    uint64_t cpu_ns; /* since the process started */
    uint64_t resident_bytes;
};

/* Reads the usage of a process. Returns false if it has ended. */
bool process_usage_read(pid_t pid, struct process_usage *usage);

/* Returns the monotonic time in nanoseconds. */
uint64_t bench_now_ns(void);

#endif
