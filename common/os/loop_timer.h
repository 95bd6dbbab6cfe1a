/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The daemons' timer, for libqb's loop. libqb's own timers are not used: they busy-wait during their last
 * millisecond, which would be most of an idle node's CPU time, and setting one can fail.
 *
 * A timer is a timerfd. Open it when the daemon starts, so that it still works when descriptors have run out.
 * A forked process shares the timer with its parent, and must only close() the descriptor, as helper_fork()
 * does.
 */
#ifndef QUORATE_COMMON_OS_LOOP_TIMER_H
#define QUORATE_COMMON_OS_LOOP_TIMER_H

#include <stdbool.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/base/err.h"

#define LOOP_TIMER_NEVER UINT64_MAX

struct loop_timer {
    qb_loop_t *loop; /* NULL while the timer is not open */
    int fd;
    /* The timerfd uses CLOCK_MONOTONIC instead of CLOCK_BOOTTIME: see loop_timer_allow_fallback(). */
    bool is_fallback;
    uint64_t at_ms;
    void (*on_due)(void *data);
    void *data;
};

/*
 * Lets this process's timers use CLOCK_MONOTONIC where timerfds lack CLOCK_BOOTTIME (before Linux 3.15).
 * Deadlines remain times of clock_monotonic_ms(). Such a timer is never early, but it stands still while the
 * machine is suspended. Only the arbiter may allow that. There, a late timer merely delays a vote. On a node,
 * it would keep a vote or a ring alive for too long.
 */
void loop_timer_allow_fallback(void);

/* Adds a timer to the loop, without setting it. On failure it returns Q_ERR_IO, with errno set. */
enum q_err loop_timer_open(struct loop_timer *timer, qb_loop_t *loop, enum qb_loop_priority priority,
                           void (*on_due)(void *data), void *data);

/* Removes the timer from its loop. Allowed on a zeroed struct, and after a failed loop_timer_open(). */
void loop_timer_close(struct loop_timer *timer);

/*
 * Makes the loop call on_due once, at at_ms of the monotonic clock or soon after. This replaces the previous
 * deadline. LOOP_TIMER_NEVER stops the timer.
 */
void loop_timer_set(struct loop_timer *timer, uint64_t at_ms);

/* Sets the timer to `ms` milliseconds from now. */
void loop_timer_set_in_ms(struct loop_timer *timer, uint64_t ms);

/* Sets the timer to `us` microseconds from now, which must be from 1 to 999,999. */
void loop_timer_set_in_us(struct loop_timer *timer, uint32_t us);

/* Returns whether a call of on_due is still to come. */
bool loop_timer_is_set(const struct loop_timer *timer);

#endif
