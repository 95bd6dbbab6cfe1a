/* SPDX-License-Identifier: BSD-3-Clause */
/* Clocks for the code that does I/O. Pure logic receives the time in events, and never reads a clock. */
#ifndef QUORATE_COMMON_OS_CLOCK_H
#define QUORATE_COMMON_OS_CLOCK_H

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

/*
 * Returns the time for deadlines, in milliseconds. It never goes back, and all processes share it until the
 * next boot. This is CLOCK_BOOTTIME, because a lease must also run out while the machine is suspended.
 */
uint64_t clock_monotonic_ms(void);

/* Returns CLOCK_REALTIME in milliseconds since 1970: only for people to read. */
int64_t clock_wall_ms(void);

/* clock_text() writes local time as "2026-11-22T08:43:49.123+01:00"; clock_text_s() omits the ms. */
#define CLOCK_TEXT_SIZE 40
void clock_text(int64_t wall_ms, char text[CLOCK_TEXT_SIZE]);
void clock_text_s(time_t wall_s, char text[CLOCK_TEXT_SIZE]);

/* Waits for the poll(2) events until the monotonic time until_ms. Returns false on a timeout or a signal. */
bool clock_poll_until(int fd, short events, uint64_t until_ms);

/* Returns how many seconds the host's time zone is ahead of UTC at this time. */
int64_t clock_utc_offset_s(int64_t wall_s);

#endif
