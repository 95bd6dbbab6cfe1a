/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/loop_timer.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "common/os/clock.h"

static bool may_fall_back;

void loop_timer_allow_fallback(void)
{
    may_fall_back = true;
}

static int32_t on_ready(int32_t fd, int32_t revents, void *data)
{
    struct loop_timer *timer = data;
    uint64_t count;

    (void)revents;
    if (read(fd, &count, sizeof(count)) != (ssize_t)sizeof(count))
        return 0; /* the timer was set again after it fired */
    timer->at_ms = LOOP_TIMER_NEVER;
    timer->on_due(timer->data);
    return 0;
}

enum q_err loop_timer_open(struct loop_timer *timer, qb_loop_t *loop, enum qb_loop_priority priority,
                           void (*on_due)(void *data), void *data)
{
    *timer = (struct loop_timer){.at_ms = LOOP_TIMER_NEVER, .on_due = on_due, .data = data};
    timer->fd = timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
    if (timer->fd < 0 && errno == EINVAL && may_fall_back) {
        timer->fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
        timer->is_fallback = true;
    }
    if (timer->fd < 0)
        return Q_ERR_IO;
    timer->loop = loop;
    return qb_loop_poll_add(loop, priority, timer->fd, POLLIN, timer, on_ready) == 0 ? Q_OK : Q_ERR_IO;
}

void loop_timer_close(struct loop_timer *timer)
{
    if (timer->loop == NULL)
        return;
    qb_loop_poll_del(timer->loop, timer->fd);
    close(timer->fd);
    timer->loop = NULL;
}

static void set(struct loop_timer *timer, int flags, const struct itimerspec *when)
{
    if (timerfd_settime(timer->fd, flags, when, NULL) != 0)
        assert(0); /* cannot fail: the descriptor and the time are valid */
}

static void set_ms(struct loop_timer *timer, int flags, uint64_t ms)
{
    struct itimerspec when = {
        .it_value = {.tv_sec = (time_t)(ms / 1000), .tv_nsec = (long)(ms % 1000) * 1000000}};

    if (ms == 0)
        when.it_value.tv_nsec = 1; /* fire at once; a zero time would disarm the timer */
    set(timer, flags, &when);
}

static uint64_t ms_until(uint64_t at_ms)
{
    uint64_t now_ms = clock_monotonic_ms();

    return at_ms > now_ms ? at_ms - now_ms : 0;
}

void loop_timer_set(struct loop_timer *timer, uint64_t at_ms)
{
    static const struct itimerspec never = {{0, 0}, {0, 0}};

    if (at_ms == timer->at_ms)
        return;
    timer->at_ms = at_ms;
    if (at_ms == LOOP_TIMER_NEVER)
        set(timer, 0, &never);
    else if (timer->is_fallback)
        /* Use a relative time: the fallback clock lags by the time that the machine has been suspended. */
        set_ms(timer, 0, ms_until(at_ms));
    else
        set_ms(timer, TFD_TIMER_ABSTIME, at_ms);
}

void loop_timer_set_in_ms(struct loop_timer *timer, uint64_t ms)
{
    loop_timer_set(timer, clock_monotonic_ms() + ms);
}

void loop_timer_set_in_us(struct loop_timer *timer, uint32_t us)
{
    assert(us > 0 && us < 1000000);
    timer->at_ms = 0;
    set(timer, 0, &(struct itimerspec){.it_value.tv_nsec = (long)us * 1000});
}

bool loop_timer_is_set(const struct loop_timer *timer)
{
    return timer->at_ms != LOOP_TIMER_NEVER;
}
