/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/transport/knet/log.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libknet.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/os/thread.h"

/* The burst of log lines that is allowed: enough for a few per link when a large cluster starts. */
#define LINES_AT_ONCE 5000
#define LINE_INTERVAL_MS 50
#define MESSAGES_AT_ONCE 64
/* The queue's size in bytes. It is large because the loop does not run while the links are configured. */
#define QUEUE_SIZE (1 << 20)

/*
 * A repeated line is logged at intervals that double from REPEAT_MS_MIN to REPEAT_MS_MAX. After a silence of
 * REPEAT_FORGOTTEN_MS, the line counts as new.
 */
#define REPEAT_MS_MIN 10000
#define REPEAT_MS_MAX 3600000
#define REPEAT_FORGOTTEN_MS 60000

static int priority_of(uint8_t level)
{
    switch (level) {
    case KNET_LOG_ERR:
        return LOG_ERR;
    case KNET_LOG_WARN:
        return LOG_WARNING;
    case KNET_LOG_INFO:
        return LOG_INFO;
    default:
        return LOG_DEBUG;
    }
}

/* Builds the key by which repetitions are recognised. A packet size at the end varies, and is left out. */
static void key_of(const struct knet_log_msg *message, char key[KNET_LOG_KEY_SIZE])
{
    const char *end = strstr(message->msg, " (size ");
    int length = end != NULL ? (int)(end - message->msg) : (int)strlen(message->msg);

    snprintf(key, KNET_LOG_KEY_SIZE, "%u %.*s", message->subsystem, length, message->msg);
}

/* Finds or creates the entry for this message. A new entry replaces the one that was seen least recently. */
static struct knet_log_repeat *find_repeat(struct knet_log *log, const char *key, uint64_t now_ms)
{
    struct knet_log_repeat *oldest = &log->repeats[0];

    for (size_t i = 0; i < KNET_LOG_REPEATS; i++) {
        struct knet_log_repeat *one = &log->repeats[i];

        if (strcmp(one->key, key) == 0 && now_ms - one->seen_ms < REPEAT_FORGOTTEN_MS)
            return one;
        if (one->seen_ms < oldest->seen_ms || strcmp(one->key, key) == 0)
            oldest = one;
    }
    *oldest = (struct knet_log_repeat){.seen_ms = now_ms};
    snprintf(oldest->key, sizeof(oldest->key), "%s", key);
    return oldest;
}

/* Returns whether to log the message now. If so, *count is the number of repetitions that were skipped. */
static bool is_due(struct knet_log *log, const struct knet_log_msg *message, uint64_t *count)
{
    uint64_t now_ms = clock_monotonic_ms();
    char key[KNET_LOG_KEY_SIZE];
    struct knet_log_repeat *repeat;

    key_of(message, key);
    repeat = find_repeat(log, key, now_ms);
    repeat->seen_ms = now_ms;
    if (now_ms - repeat->logged_ms < repeat->interval_ms) {
        repeat->count++;
        return false;
    }
    *count = repeat->count;
    repeat->count = 0;
    repeat->logged_ms = now_ms;
    if (repeat->interval_ms == 0)
        repeat->interval_ms = REPEAT_MS_MIN;
    else if (repeat->interval_ms < REPEAT_MS_MAX / 2)
        repeat->interval_ms *= 2;
    else
        repeat->interval_ms = REPEAT_MS_MAX;
    return true;
}

static void take(struct knet_log *log, struct knet_log_msg *message)
{
    int priority = priority_of(message->msglevel);
    uint64_t count = 0, left_out = 0;

    if (!log_enabled_for(LOGGING_KNET, priority))
        return;
    message->msg[sizeof(message->msg) - 1] = '\0';
    message->msg[strcspn(message->msg, "\n")] = '\0';
    if (priority <= LOG_WARNING && !is_due(log, message, &count))
        return;
    if (priority != LOG_DEBUG &&
        !log_budget_take(&log->budget, LINES_AT_ONCE, LINE_INTERVAL_MS, clock_monotonic_ms(), &left_out))
        return;
    left_out += atomic_exchange(&log->dropped_count, 0);
    if (left_out > 0)
        log_line_for(LOGGING_KNET, LOG_WARNING, "%" PRIu64 " lines were suppressed", left_out);
    if (count > 0)
        log_line_for(LOGGING_KNET, priority, "%s: %s (and %" PRIu64 " times since it was last logged)",
                     knet_log_get_subsystem_name(message->subsystem), message->msg, count);
    else
        log_line_for(LOGGING_KNET, priority, "%s: %s", knet_log_get_subsystem_name(message->subsystem),
                     message->msg);
}

/*
 * Logs a batch of messages, and returns false once the pipe is empty. Messages are always complete: they are
 * shorter than a pipe's atomic write size.
 */
static bool read_some(struct knet_log *log)
{
    struct knet_log_msg messages[MESSAGES_AT_ONCE];
    ssize_t got = read(log->queue[0], messages, sizeof(messages));

    if (got <= 0)
        return got < 0 && errno == EINTR;
    for (size_t i = 0; i < (size_t)got / sizeof(messages[0]); i++)
        take(log, &messages[i]);
    return (size_t)got == sizeof(messages);
}

static int32_t on_readable(int32_t fd, int32_t events, void *data)
{
    (void)fd;
    (void)events;
    read_some(data);
    return 0;
}

/* The thread that moves messages from libknet's pipe to the queue, until that pipe is closed. */
static void *relay(void *data)
{
    struct knet_log *log = data;
    /* A write of at most PIPE_BUF bytes is atomic, so no message is ever split. */
    struct knet_log_msg messages[PIPE_BUF / sizeof(struct knet_log_msg)];
    ssize_t got;

    while ((got = read(log->pipe[0], messages, sizeof(messages))) > 0)
        if (write(log->queue[1], messages, (size_t)got) < 0)
            log->dropped_count += (unsigned)((size_t)got / sizeof(messages[0]));
    return NULL;
}

enum q_err knet_log_init(struct knet_log *log, qb_loop_t *loop)
{
    int result;

    *log = (struct knet_log){.loop = loop, .pipe = {-1, -1}, .queue = {-1, -1}};
    if (pipe2(log->pipe, O_CLOEXEC) != 0 || pipe2(log->queue, O_CLOEXEC | O_NONBLOCK) != 0)
        return Q_ERR_IO;
    (void)fcntl(log->queue[1], F_SETPIPE_SZ, QUEUE_SIZE);
    result = qb_loop_poll_add(loop, QB_LOOP_LOW, log->queue[0], POLLIN, log, on_readable);
    log->is_relaying = result == 0 && thread_start(&log->relay, relay, log);
    errno = result != 0 ? -result : EAGAIN;
    return log->is_relaying ? Q_OK : Q_ERR_IO;
}

void knet_log_fini(struct knet_log *log)
{
    if (log->pipe[1] < 0)
        return;
    close(log->pipe[1]);
    if (log->is_relaying)
        pthread_join(log->relay, NULL);
    close(log->pipe[0]);
    if (log->queue[0] < 0)
        return;
    while (read_some(log))
        continue;
    qb_loop_poll_del(log->loop, log->queue[0]);
    close(log->queue[0]);
    close(log->queue[1]);
}
