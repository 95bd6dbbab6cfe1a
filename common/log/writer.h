/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes log lines to files and to standard error from a separate thread, so that a busy disk or a full pipe
 * cannot delay the token or a vote. Lines keep their order. Beyond LOG_WRITER_MAX they are dropped, and their
 * number is logged. There is one instance, owned by log.c. Start it before the process gets real-time
 * priority, so that the thread does not inherit that.
 */
#ifndef QUORATE_COMMON_LOG_WRITER_H
#define QUORATE_COMMON_LOG_WRITER_H

#include <stddef.h>
#include <stdint.h>

#define LOG_WRITER_MAX (4u << 20) /* queued bytes */

/* Starts the thread that writes. Until then, or if it cannot be started, every line is written at once. */
void log_writer_start(void);
/* Waits until everything is written, for a second at most. */
void log_writer_drain(void);
/* Drains the waiting lines like log_writer_drain, and ends the thread. */
void log_writer_stop(void);

/* Queues one line, which includes its newline, for `fd`. */
void log_writer_add(int fd, const char *line, size_t size);
/* Closes the descriptor once the lines that are already queued have been written. */
void log_writer_close(int fd);

#endif
