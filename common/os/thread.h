/* SPDX-License-Identifier: BSD-3-Clause */
/* Auxiliary threads of a daemon whose main thread handles the signals, and whose memory may be locked. */
#ifndef QUORATE_COMMON_OS_THREAD_H
#define QUORATE_COMMON_OS_THREAD_H

#include <pthread.h>
#include <stdbool.h>

/* Calls `run` with a small stack, all signals blocked and the caller's priority. False: it failed. */
bool thread_start(pthread_t *thread, void *(*run)(void *), void *argument);

#endif
