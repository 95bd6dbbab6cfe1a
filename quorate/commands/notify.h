/* SPDX-License-Identifier: BSD-3-Clause */
/* quorate notify: adds, lists, tests and removes targets, and makes sure that a sender runs. */
#ifndef QUORATE_QUORATE_COMMANDS_NOTIFY_H
#define QUORATE_QUORATE_COMMANDS_NOTIFY_H

#include <stdint.h>

/*
 * Runs the alert sender in a child process. The child ends with its parent, even after the parent's exec().
 */
void notify_start_sender(uint64_t timeout_ms);

#endif
