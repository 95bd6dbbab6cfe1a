/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Raises the priority of the server and the load generator while a phase measures latency, so that other load
 * on the machine does not distort it. Without root, it only prints a warning.
 */
#ifndef QUORATE_TESTS_BENCH_PRIORITY_H
#define QUORATE_TESTS_BENCH_PRIORITY_H

#include <sys/types.h>

void priority_raise(pid_t server);
void priority_restore(pid_t server);

#endif
