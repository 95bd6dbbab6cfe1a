/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A log of lines on the disk, of limited size. A thread appends the lines and flushes them, so a disk that is
 * full or hangs costs only those lines. Several processes may write to one log.
 */
#ifndef QUORATE_COMMON_OS_SAVED_LOG_H
#define QUORATE_COMMON_OS_SAVED_LOG_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* A full file is renamed with this suffix, which replaces any older file of that name. */
#define SAVED_LOG_OLD ".old"

/* The most bytes that one call of saved_log_send() takes. */
#define SAVED_LOG_PACKET_SIZE 8192

/* Set the first four fields, and zero the others. The texts are borrowed. */
struct saved_log {
    const char *path;
    const char *directory; /* contains `path`, and is created if it is missing */
    mode_t directory_mode;
    off_t full_size;

    bool is_started;
    pthread_t saver;
    /* A socket pair that carries packets of whole lines from [1] to the saver thread at [0]. */
    int queue[2];
};

/* Starts the thread, which leaves the disk alone until it has lines. Without it, saved_log_send() fails. */
void saved_log_start(struct saved_log *log);

/*
 * Queues whole lines without blocking. Returns false if the queue is full. Begin each line with its newline:
 * if a power failure truncates a line, the next one is then still intact.
 */
bool saved_log_send(const struct saved_log *log, const void *lines, size_t size);

/* Waits up to a second for the queue to be written. The thread may use `log` until the process exits. */
void saved_log_stop(struct saved_log *log);

/* Appends lines to a log that is in memory, as under /run, in this thread and without flushing. */
void saved_log_append_now(const char *path, off_t full_size, const void *lines, size_t size);

#endif
