/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/notify.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/thread.h"

#ifdef HAVE_SYSTEMD
#include <systemd/sd-daemon.h>
#else
#define sd_notify(unset, state) ((void)(state))
#define sd_watchdog_enabled(unset, interval_us) 0
#endif

struct message {
    char text[64];
};

static int queue[2]; /* a pipe; if it is full, after a thousand messages, newer ones are lost */
static bool has_thread;

static void *run(void *unused)
{
    struct message message;

    while (read(queue[0], &message, sizeof(message)) == (ssize_t)sizeof(message))
        sd_notify(0, message.text);
    return unused;
}

static bool start_thread(void)
{
    pthread_t thread;

    if (pipe2(queue, O_CLOEXEC) != 0)
        return false;
    if (fcntl(queue[1], F_SETFL, O_NONBLOCK) == 0 && thread_start(&thread, run, NULL))
        return true;
    close(queue[0]);
    close(queue[1]);
    return false;
}

static void notify(struct message message)
{
    has_thread = has_thread || (getenv("NOTIFY_SOCKET") != NULL && start_thread());
    if (has_thread)
        (void)!write(queue[1], &message, sizeof(message));
    else
        sd_notify(0, message.text);
}

void notify_ready(void)
{
    notify((struct message){"READY=1"});
}

void notify_reloading(void)
{
    struct message message = {""};

    snprintf(message.text, sizeof(message.text), "RELOADING=1\nMONOTONIC_USEC=%" PRIu64,
             clock_monotonic_ms() * 1000);
    notify(message);
}

void notify_stopping(void)
{
    notify((struct message){"STOPPING=1"});
}

void notify_extend(unsigned s)
{
    struct message message = {""};

    snprintf(message.text, sizeof(message.text), "EXTEND_TIMEOUT_USEC=%u000000", s);
    notify(message);
}

void notify_watchdog(void)
{
    notify((struct message){"WATCHDOG=1"});
}

void notify_watchdog_tolerate(uint64_t stall_ms)
{
    static uint64_t told_ms;
    uint64_t interval_ms = notify_watchdog_interval_ms();
    /* A stall can begin just before the next notification is due. */
    uint64_t limit_ms = interval_ms + MAX(interval_ms, stall_ms);
    struct message message = {""};

    if (interval_ms == 0 || limit_ms == told_ms)
        return;
    told_ms = limit_ms;
    snprintf(message.text, sizeof(message.text), "WATCHDOG_USEC=%" PRIu64, limit_ms * 1000);
    notify(message);
}

uint64_t notify_watchdog_interval_ms(void)
{
    uint64_t interval_us = 0;

    if (sd_watchdog_enabled(0, &interval_us) <= 0)
        return 0;
    return interval_us / 2000 > 0 ? interval_us / 2000 : 1;
}
