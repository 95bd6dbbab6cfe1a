/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Starts a daemon's auxiliary threads. They get small stacks, because the daemon's memory may be locked, and
 * they leave all signals to the main thread.
 */
#ifndef QUORATE_COMMON_OS_THREAD_H
#define QUORATE_COMMON_OS_THREAD_H

#include <pthread.h>
#include <stdbool.h>

/* Starts a thread that calls `run`, with a small stack and all signals blocked. Returns false on failure. */
bool thread_start(pthread_t *thread, void *(*run)(void *), void *argument);

#endif
