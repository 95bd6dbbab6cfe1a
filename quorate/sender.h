/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Sends a message for each change of state (logic/notify/notice.h), and runs the hooks. `quorate notify
 * --run`, `quorate serve` and `quorate arbiter` all can; a lock decides which of them does.
 */
#ifndef QUORATE_QUORATE_SENDER_H
#define QUORATE_QUORATE_SENDER_H

#include "quorate/logic/doctor/findings.h"

/* Call it before each look at the host. False: there are no targets or hooks, or another process sends. */
bool sender_prepare(void);

/* Call it after that look, if sender_prepare() has returned true. SIGPIPE must be ignored. */
void sender_look(const struct facts *facts, const struct findings *findings);

/* Does both every second. `timeout_ms` is as for gather(). */
_Noreturn void sender_run(uint64_t timeout_ms);

/* The same in a child process, which ends with this one, also if that runs another program. */
void sender_start(uint64_t timeout_ms);

#endif
