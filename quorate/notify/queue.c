/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/notify/queue.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/array.h"
#include "common/base/hash.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "quorate/logic/notify/backlog.h"
#include "quorate/notify/notice_file.h"
#include "quorate/notify/send.h"

#define PIPE_SIZE (BACKLOG_MAX * PIPE_BUF)

/* The descriptors on which a target's process reads. */
#define MESSAGES_FD STDIN_FILENO
#define EVENTS_FD (STDERR_FILENO + 1)

/* A message in the pipe. */
struct entry {
    uint64_t number;        /* the number of the message's file in the outbox */
    uint64_t events_before; /* how many events have been queued before the message */
    uint64_t queued_ms;
    struct notice notice;
};

_Static_assert(sizeof(struct entry) <= PIPE_BUF, "a message is written at once");

static struct queue {
    struct target target;
    pid_t pid;
    int messages, events;    /* the pipes to the process */
    uint64_t number;         /* the number of this target's latest file in the outbox */
    uint64_t events_queued;  /* since the process was started */
    uint64_t events_dropped; /* since that was last logged */
} queues[NOTIFY_TARGETS_MAX];
static unsigned queue_count;

#define ALL_FILES 0

/* Returns the path of a message in the outbox, or a glob pattern for ALL_FILES. The names sort by number. */
static const char *file_of(const struct target *target, uint64_t number)
{
    static char path[PATH_MAX];

    path[0] = '\0';
    SAY(path, "%s/%08" PRIx32 "-", notify_path(NOTIFY_PATH_OUTBOX),
        hash_bytes_32(target->address, strlen(target->address)));
    SAY(path, number == ALL_FILES ? "*[0-9]" : "%020" PRIu64, number);
    return path;
}

/* ---- events in a pipe ---- */

/*
 * An event is written as the size of its texts, and then those texts with their terminators. A pipe holds
 * only BACKLOG_MAX whole notices, but thousands of these.
 */
struct packed_event {
    size_t size;
    char texts[sizeof(struct notice)];
};

static bool write_event(int fd, const struct notice *event)
{
    const char *const texts[] = {event->event, event->host, event->title, event->body};
    struct packed_event packed = {0};

    for (size_t i = 0; i < ARRAY_COUNT(texts); i++)
        packed.size = (size_t)(stpcpy(packed.texts + packed.size, texts[i]) + 1 - packed.texts);
    return write(fd, &packed, offsetof(struct packed_event, texts) + packed.size) > 0;
}

static bool read_event(int fd, struct notice *event)
{
    char *const texts[] = {event->event, event->host, event->title, event->body};
    struct packed_event packed;
    const char *at = packed.texts;

    if (read(fd, &packed.size, sizeof(packed.size)) != (ssize_t)sizeof(packed.size) ||
        read(fd, packed.texts, packed.size) != (ssize_t)packed.size)
        return false;
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        memcpy(texts[i], at, strlen(at) + 1);
        at += strlen(at) + 1;
    }
    return true;
}

/* ---- the process of one target ---- */

static uint64_t events_run;

/* Deletes the files of the messages that have left the backlog, and logs each message that was given up. */
static void clean_outbox(const struct target *target, const struct backlog_removals *removed)
{
    for (size_t i = 0; i < removed->count; i++) {
        const struct backlog_removal *message = &removed->list[i];

        if (!message->has_arrived)
            fprintf(stderr, "Giving up the message \"%s\" for %s.\n", message->title, target->label);
        (void)unlink(file_of(target, message->number));
    }
}

static enum attempt result_of(enum q_err err)
{
    if (err == Q_OK)
        return ATTEMPT_ARRIVED;
    if (err == Q_ERR_AGAIN)
        return ATTEMPT_UNSENT;
    return err == Q_ERR_INVALID ? ATTEMPT_REFUSED : ATTEMPT_FAILED;
}

/* Tries the message that is due. */
static void attempt(const struct target *target, struct backlog *backlog)
{
    static struct backlog_removals removed;
    struct q_failure why;
    uint64_t retry_after_s;
    enum q_err err = notify_send(target, &backlog->messages[backlog->next].notice, &retry_after_s, &why);

    if (err != Q_OK && backlog->failures == 0)
        fprintf(stderr, "%s Trying again.\n", why.text);
    backlog_record(backlog, result_of(err), clock_monotonic_ms(), &removed);
    if (retry_after_s > 0)
        backlog_hold(backlog, retry_after_s, clock_monotonic_ms());
    clean_outbox(target, &removed);
    if (err == Q_OK)
        notify_note_failure(target, NULL);
    else if (backlog->is_failing)
        notify_note_failure(target, why.text);
}

/* Runs the hook for the next event. That is never retried, because the hook may have side effects. */
static void run_event(const struct target *target)
{
    struct notice event = {0};
    struct q_failure why;
    uint64_t retry_after_s;

    if (!read_event(EVENTS_FD, &event))
        _exit(0); /* the sender has ended */
    events_run++;
    if (notify_send(target, &event, &retry_after_s, &why) != Q_OK)
        fprintf(stderr, "%s The event was %s.\n", why.text, event.event);
}

/*
 * Moves a message from its pipe to the backlog. Earlier events go first, so that a hook sees everything in
 * order, unless they would hold the message up.
 */
static void receive(const struct target *target, struct backlog *backlog)
{
    static struct backlog_removals removed;
    struct entry entry;
    int64_t age_ms;

    if (read(MESSAGES_FD, &entry, sizeof(entry)) != (ssize_t)sizeof(entry))
        _exit(0); /* the sender has ended */
    while (events_run < entry.events_before && clock_monotonic_ms() < entry.queued_ms + QUEUE_ORDER_MS)
        run_event(target);
    age_ms = clock_wall_ms() - entry.notice.time_ms;
    backlog_add(backlog, entry.number, &entry.notice, (uint64_t)MAX(age_ms, 0), clock_monotonic_ms(),
                &removed);
    clean_outbox(target, &removed);
}

/* Returns the timeout for poll(). */
static int time_until_attempt_ms(const struct backlog *backlog)
{
    uint64_t now_ms = clock_monotonic_ms();

    if (backlog->count == 0)
        return -1;
    return backlog->due_ms > now_ms ? (int)(backlog->due_ms - now_ms) : 0;
}

static _Noreturn void work(const struct target *target, int messages, int events)
{
    static struct backlog backlog;

    /* Die with the parent. The next sender will deliver the remaining messages from the outbox. */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    dup2(messages, MESSAGES_FD);
    dup2(events, EVENTS_FD);
    closefrom(EVENTS_FD + 1);
    for (;;) {
        struct pollfd pipes[] = {{.fd = MESSAGES_FD, .events = POLLIN}, {.fd = EVENTS_FD, .events = POLLIN}};
        int timeout_ms = time_until_attempt_ms(&backlog);
        /* Try a new alert before reading more from the pipes, so that alerts and events stay in order. */
        bool is_fresh = timeout_ms == 0 && backlog.failures == 0;

        if (!is_fresh)
            (void)poll(pipes, ARRAY_COUNT(pipes), timeout_ms);
        if (pipes[0].revents != 0)
            receive(target, &backlog);
        else if (time_until_attempt_ms(&backlog) == 0)
            attempt(target, &backlog);
        else if (pipes[1].revents != 0)
            run_event(target);
    }
}

/* ---- the sender ---- */

static bool is_same(const struct target *a, const struct target *b)
{
    return a->kind == b->kind && strcmp(a->address, b->address) == 0;
}

static struct queue *find(const struct target *target)
{
    for (unsigned i = 0; i < queue_count; i++) {
        if (is_same(&queues[i].target, target))
            return &queues[i];
    }
    return NULL;
}

/* Puts the message in a file into the target's pipe. An unreadable file is reported, and set aside. */
static void requeue(struct queue *queue, const char *path)
{
    const char *problem = "its name is invalid";
    char aside[PATH_MAX] = "";
    struct entry entry = {0};

    if (text_parse_number(strrchr(path, '-') + 1, 1, INT64_MAX, &entry.number) &&
        strcmp(file_of(&queue->target, entry.number), path) == 0) {
        queue->number = entry.number;
        problem = notice_file_read(path, &entry.notice);
    }
    if (problem == NULL) {
        (void)!write(queue->messages, &entry, sizeof(entry));
        return;
    }
    SAY(aside, "%s.damaged", path);
    fprintf(stderr, "Cannot read a message for %s: %s. Check and remove %s.\n", queue->target.label, problem,
            rename(path, aside) == 0 ? aside : path);
}

/* Queues the target's messages from the outbox. Without `is_wanted`, it deletes their files instead. */
static void read_outbox(struct queue *queue, bool is_wanted)
{
    glob_t files = {0};

    (void)glob(file_of(&queue->target, ALL_FILES), 0, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        if (is_wanted)
            requeue(queue, files.gl_pathv[i]);
        else
            (void)unlink(files.gl_pathv[i]);
    }
    globfree(&files);
}

/* Makes the writing end of a pipe the one in *kept, and closes the reading end. */
static void keep_pipe(int *kept, const int ends[2])
{
    close(ends[0]);
    close(*kept);
    *kept = ends[1];
    fcntl(*kept, F_SETFL, O_NONBLOCK);
}

/* Starts the target's process. If that fails, messages wait in the outbox until queue_update() retries. */
static void start(struct queue *queue)
{
    int messages[2] = {-1, -1}, events[2] = {-1, -1};

    queue->pid = pipe2(messages, O_CLOEXEC) == 0 && pipe2(events, O_CLOEXEC) == 0 ? fork() : -1;
    if (queue->pid == 0)
        work(&queue->target, messages[0], events[0]);
    keep_pipe(&queue->messages, messages);
    keep_pipe(&queue->events, events);
    fcntl(queue->messages, F_SETPIPE_SZ, PIPE_SIZE);
    if (queue->target.kind == TARGET_HOOK)
        fcntl(queue->events, F_SETPIPE_SZ, PIPE_SIZE);
    queue->events_queued = 0;
    read_outbox(queue, true);
}

void queue_add(const struct target *target, const struct notice *notice)
{
    struct queue *queue = find(target);
    const struct entry entry = {.number = ++queue->number,
                                .events_before = queue->events_queued,
                                .queued_ms = clock_monotonic_ms(),
                                .notice = *notice};

    (void)file_make_directory(notify_path(NOTIFY_PATH_OUTBOX), 0700);
    if (!notice_file_write(file_of(target, entry.number), notice))
        fprintf(stderr, "Cannot save a message in %s: %s. Sending it anyway.\n",
                notify_path(NOTIFY_PATH_OUTBOX), strerror(errno));
    if (write(queue->messages, &entry, sizeof(entry)) < 0 && errno == EAGAIN) {
        fprintf(stderr, "Giving up the message \"%s\" for %s: too many messages are waiting.\n",
                notice->title, target->label);
        (void)unlink(file_of(target, entry.number));
    }
}

void queue_add_event(const struct target *hook, const struct notice *event)
{
    struct queue *queue = find(hook);

    if (write_event(queue->events, event))
        queue->events_queued++;
    else
        queue->events_dropped++;
}

static void log_dropped_events(struct queue *queue)
{
    if (queue->events_dropped > 0)
        fprintf(stderr, "Dropped %" PRIu64 " event%s for %s, which does not keep up. No message is lost.\n",
                queue->events_dropped, words_plural(queue->events_dropped), queue->target.label);
    queue->events_dropped = 0;
}

void queue_update(const struct notify_list *list)
{
    for (unsigned i = queue_count; i-- > 0;) {
        bool is_listed = false;

        for (unsigned k = 0; k < list->count; k++)
            is_listed = is_listed || is_same(&queues[i].target, &list->entries[k].target);
        if (is_listed)
            continue;
        if (queues[i].pid > 0 && kill(queues[i].pid, SIGKILL) == 0)
            (void)waitpid(queues[i].pid, NULL, 0);
        /* Keep the outbox if any file was ignored, because the target may only be unreadable for now. */
        if (list->ignored[0] == '\0')
            read_outbox(&queues[i], false);
        close(queues[i].messages);
        close(queues[i].events);
        queues[i] = queues[--queue_count];
    }
    for (unsigned i = 0; i < list->count; i++) {
        if (find(&list->entries[i].target) == NULL)
            queues[queue_count++] =
                (struct queue){.target = list->entries[i].target, .pid = -1, .messages = -1, .events = -1};
    }
    for (unsigned i = 0; i < queue_count; i++) {
        log_dropped_events(&queues[i]);
        if (queues[i].pid < 0 || waitpid(queues[i].pid, NULL, WNOHANG) != 0)
            start(&queues[i]);
    }
}
