/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/daemon/systemd.h"

#include <inttypes.h>
#include <sys/param.h>

#include "common/os/clock.h"

#ifdef HAVE_SYSTEMD
#include <systemd/sd-daemon.h>
#else
#define sd_notify(unset, state) ((void)0)
#define sd_notifyf(unset, format, value) ((void)(value))
#define sd_watchdog_enabled(unset, interval_us) 0
#endif

void systemd_ready(void)
{
    sd_notify(0, "READY=1");
}

void systemd_reloading(void)
{
    sd_notifyf(0, "RELOADING=1\nMONOTONIC_USEC=%" PRIu64, clock_monotonic_ms() * 1000);
}

void systemd_stopping(void)
{
    sd_notify(0, "STOPPING=1");
}

void systemd_extend(unsigned s)
{
    sd_notifyf(0, "EXTEND_TIMEOUT_USEC=%u000000", s);
}

void systemd_watchdog(void)
{
    sd_notify(0, "WATCHDOG=1");
}

void systemd_watchdog_tolerate(uint64_t stall_ms)
{
    static uint64_t told_ms;
    uint64_t interval_ms = systemd_watchdog_interval_ms();
    /* Add one interval, because a stall can begin just before the next notification is due. */
    uint64_t limit_ms = interval_ms + MAX(interval_ms, stall_ms);

    if (interval_ms == 0 || limit_ms == told_ms)
        return;
    told_ms = limit_ms;
    sd_notifyf(0, "WATCHDOG_USEC=%" PRIu64, limit_ms * 1000);
}

uint64_t systemd_watchdog_interval_ms(void)
{
    uint64_t interval_us = 0;

    if (sd_watchdog_enabled(0, &interval_us) <= 0)
        return 0;
    return interval_us / 2000 > 0 ? interval_us / 2000 : 1;
}
