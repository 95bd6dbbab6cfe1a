/* SPDX-License-Identifier: BSD-3-Clause */
/* quorate notify: adds, lists, tests and removes targets, and makes sure that a sender runs. */
#ifndef QUORATE_QUORATE_COMMANDS_NOTIFY_H
#define QUORATE_QUORATE_COMMANDS_NOTIFY_H

#include <stdint.h>

/* Runs the sender in a child process, which ends with this one, also if this one runs another program. */
void notify_start_sender(uint64_t timeout_ms);

#endif
