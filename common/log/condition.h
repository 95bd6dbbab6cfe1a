/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A daemon's conditions: its lasting problems, each with a code, a sentence and a start time. A condition is
 * logged when it begins, when it ends, and for its first few changes of text. A repeated text is not logged
 * again. The daemon publishes its conditions, and quorate shows each as a finding, whether or not it knows
 * the code.
 *
 * Use a condition for whatever an administrator has to fix, and log_line() for one-off events. Like the log,
 * the list belongs to the process, and is for shell code in the main thread.
 */
#ifndef QUORATE_COMMON_LOG_CONDITION_H
#define QUORATE_COMMON_LOG_CONDITION_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/condition_code.h"
#include "common/log/log.h"

#define CONDITIONS_MAX 32 /* more than the number of codes in any daemon */
#define CONDITION_TEXT_SIZE 1024

/*
 * The core has no control socket, so it publishes each condition in its statistics map. The key is this
 * prefix plus the code, and the value is "SEVERITY SINCE_S TEXT".
 */
#define CONDITION_KEYS "stats.conditions."

struct condition {
    enum condition_code code;
    const char *severity; /* "problem", "warning" or "advice" */
    int64_t since_ms;     /* when the condition began, in ms since 1970 */
    char text[CONDITION_TEXT_SIZE];
};

/*
 * Begins a condition, or updates its sentence, which says what is wrong and what to do. The first few
 * different sentences are logged. `priority` is that of syslog(3): LOG_CRIT is a problem, LOG_ERR and
 * LOG_WARNING are warnings, and the rest is advice.
 */
void condition_set(enum condition_code code, int priority, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/*
 * Makes a condition end after after_ms, unless it is set again. Use it if a problem's end cannot be detected.
 */
void condition_expire(enum condition_code code, uint64_t after_ms);

/* Ends the condition, if it has begun. */
void condition_clear(enum condition_code code);

/*
 * Sets the condition if `holds`, and otherwise clears it. The arguments after `code` are evaluated only if it
 * holds, so they may follow a pointer that `holds` has tested. Callers rely on that: this must stay a macro.
 */
#define CONDITION_UPDATE(holds, code, ...)                                                                   \
    ((holds) ? condition_set(code, __VA_ARGS__) : condition_clear(code))

/* Ends the conditions that have expired. Call it about once a second. */
void conditions_tick(void);

/*
 * Returns the condition at `index`, oldest first, or NULL after the last. The pointer is valid until any
 * condition is set or cleared.
 */
const struct condition *condition_at(size_t index);

#endif
