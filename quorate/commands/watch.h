/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * quorate watch: on a terminal the first screen stays at the bottom while events scroll by above it; to a
 * file or pipe, and in JSON, only the events are printed, one per line.
 */
#ifndef QUORATE_QUORATE_COMMANDS_WATCH_H
#define QUORATE_QUORATE_COMMANDS_WATCH_H

#include <stdbool.h>
#include <stdint.h>

/*
 * Until interrupted, or until standard output is closed; returns false, with errno, if there are no
 * processes.
 */
bool watch_run(uint64_t timeout_ms, bool json);

#endif
