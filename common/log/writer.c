/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/log/writer.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "common/os/file.h"
#include "common/os/thread.h"

#define DRAIN_S 1

struct log_entry {
    int fd;
    uint32_t size; /* the size of the line that follows, or 0 to close `fd` */
};

static struct {
    bool running;
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t wanted, idle;
    /* The queued entries, each followed by its line. The mutex protects this and the following fields. */
    struct q_buf waiting;
    uint64_t lost_count;
    bool stopping, busy;
} state;

/* ---- writing ---- */

static void carry_out(const struct log_entry *record, const void *line)
{
    if (record->size == 0)
        close(record->fd);
    else
        (void)file_write_all(record->fd, line, record->size); /* keep running when the disk is full */
}

static void write_records(const struct q_buf *records, uint64_t lost_count)
{
    const uint8_t *bytes = q_buf_bytes(records);
    struct log_entry record = {.fd = -1};

    for (size_t at = 0; at < records->size; at += sizeof(record) + record.size) {
        memcpy(&record, bytes + at, sizeof(record));
        carry_out(&record, bytes + at + sizeof(record));
        if (lost_count > 0 && record.size > 0) {
            char told[96];
            int length = snprintf(
                told, sizeof(told),
                "%" PRIu64 " lines were dropped: the log could not be written fast enough\n", lost_count);

            (void)file_write_all(record.fd, told, (size_t)length);
            lost_count = 0;
        }
    }
}

/* ---- the thread ---- */

static void *run(void *data)
{
    struct q_buf taken = {0};

    (void)data;
    pthread_mutex_lock(&state.mutex);
    while (!state.stopping || state.waiting.size > 0) {
        struct q_buf swapped = taken;
        uint64_t lost_count = state.lost_count;

        if (state.waiting.size == 0) {
            pthread_cond_signal(&state.idle);
            pthread_cond_wait(&state.wanted, &state.mutex);
            continue;
        }
        taken = state.waiting;
        state.waiting = swapped;
        state.lost_count = 0;
        state.busy = true;
        pthread_mutex_unlock(&state.mutex);
        write_records(&taken, lost_count);
        q_buf_reset(&taken);
        pthread_mutex_lock(&state.mutex);
        state.busy = false;
    }
    pthread_mutex_unlock(&state.mutex);
    q_buf_fini(&taken);
    return NULL;
}

/*
 * Creates the mutex with priority inheritance, so that the real-time loop never waits for a starved writer.
 */
static void init_mutex(void)
{
    pthread_mutexattr_t attributes;

    pthread_mutexattr_init(&attributes);
    (void)pthread_mutexattr_setprotocol(&attributes, PTHREAD_PRIO_INHERIT);
    pthread_mutex_init(&state.mutex, &attributes);
    pthread_mutexattr_destroy(&attributes);
}

void log_writer_start(void)
{
    q_buf_init(&state.waiting);
    state.stopping = state.busy = false;
    init_mutex();
    pthread_cond_init(&state.wanted, NULL);
    pthread_cond_init(&state.idle, NULL);
    state.running = thread_start(&state.thread, run, NULL);
}

/* Waits up to DRAIN_S for the thread. Returns whether everything has been written. */
static bool drain(void)
{
    struct timespec until;
    bool is_idle;

    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += DRAIN_S;
    pthread_mutex_lock(&state.mutex);
    while ((state.busy || state.waiting.size > 0) &&
           pthread_cond_timedwait(&state.idle, &state.mutex, &until) != ETIMEDOUT)
        ;
    is_idle = !state.busy && state.waiting.size == 0;
    pthread_mutex_unlock(&state.mutex);
    return is_idle;
}

void log_writer_drain(void)
{
    if (state.running)
        (void)drain();
}

void log_writer_stop(void)
{
    if (!state.running)
        return;
    state.running = false;
    if (!drain()) {
        pthread_detach(state.thread); /* the thread is stuck in a write; exit without it */
        return;
    }
    pthread_mutex_lock(&state.mutex);
    state.stopping = true;
    pthread_cond_signal(&state.wanted);
    pthread_mutex_unlock(&state.mutex);
    pthread_join(state.thread, NULL);
    q_buf_fini(&state.waiting);
}

/* ---- queueing ---- */

static void add(struct log_entry record, const char *line)
{
    if (!state.running) {
        carry_out(&record, line);
        return;
    }
    pthread_mutex_lock(&state.mutex);
    if (record.size > 0 && state.waiting.size > LOG_WRITER_MAX) {
        state.lost_count++;
    } else if (q_buf_reserve(&state.waiting, sizeof(record) + record.size) == NULL) {
        state.waiting.failed = false;
        state.lost_count++;
    } else {
        q_buf_append(&state.waiting, &record, sizeof(record));
        q_buf_append(&state.waiting, line, record.size);
        pthread_cond_signal(&state.wanted);
    }
    pthread_mutex_unlock(&state.mutex);
}

void log_writer_add(int fd, const char *line, size_t size)
{
    if (size > 0)
        add((struct log_entry){.fd = fd, .size = (uint32_t)size}, line);
}

void log_writer_close(int fd)
{
    add((struct log_entry){.fd = fd}, "");
}
