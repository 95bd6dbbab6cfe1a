/* SPDX-License-Identifier: BSD-3-Clause */
/* quorate notify: adds, lists, tests and removes targets, and makes sure that a sender runs. */
#ifndef QUORATE_QUORATE_COMMANDS_NOTIFY_H
#define QUORATE_QUORATE_COMMANDS_NOTIFY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/err.h"

struct notify_options {
    bool test, remove, run;
};

/* `word` is a URL, "-" for a URL on standard input, a target's name, or NULL. Not for `run`. */
enum q_err setup_notify(const struct notify_options *options, const char *word, struct q_failure *why);

/* Looks at the host and sends its alerts, for ever. `timeout_ms` is as for gather(). */
_Noreturn void notify_run_sender(uint64_t timeout_ms);

/* Runs the sender in a child process, which ends with this one, also if this one runs another program. */
void notify_start_sender(uint64_t timeout_ms);

#endif
