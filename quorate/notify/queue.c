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

#include "common/base/hash.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "quorate/logic/notify/backlog.h"
#include "quorate/notify/notice_file.h"
#include "quorate/notify/send.h"

#define QUEUE_SIZE (BACKLOG_MAX * PIPE_BUF)

struct entry {
    uint64_t number; /* the number of the message's file in the outbox, or 0 */
    struct notice notice;
};

_Static_assert(sizeof(struct entry) <= PIPE_BUF, "a message is written at once");

static struct queue {
    struct target target;
    pid_t pid;
    int pipe;
    uint64_t number; /* the number of this target's latest file in the outbox */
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

/* ---- the process of one target ---- */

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

/*
 * Reads an entry from the pipe. An alert joins the backlog. An event for a hook is delivered at once and is
 * never retried, because the hook may have side effects.
 */
static void receive(const struct target *target, struct backlog *backlog)
{
    static struct backlog_removals removed;
    struct q_failure why;
    struct entry entry;
    int64_t age_ms;

    if (read(STDIN_FILENO, &entry, sizeof(entry)) != (ssize_t)sizeof(entry))
        _exit(0); /* the sender has ended */
    if (strcmp(entry.notice.event, NOTICE_EVENT) != 0) {
        if (notify_send(target, &entry.notice, &(uint64_t){0}, &why) != Q_OK)
            fprintf(stderr, "%s The event was %s.\n", why.text, entry.notice.event);
        return;
    }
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

static _Noreturn void work(const struct target *target, int pipe)
{
    static struct backlog backlog;

    /* Die with the parent. The next sender will deliver the remaining messages from the outbox. */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    dup2(pipe, STDIN_FILENO);
    closefrom(STDERR_FILENO + 1);
    for (;;) {
        int timeout_ms = time_until_attempt_ms(&backlog);
        /* Try a new alert before reading more from the pipe, so that alerts and events stay in order. */
        bool is_fresh = timeout_ms == 0 && backlog.failures == 0;

        if (!is_fresh && poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, timeout_ms) > 0)
            receive(target, &backlog);
        else if (backlog.count > 0)
            attempt(target, &backlog);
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
        (void)!write(queue->pipe, &entry, sizeof(entry));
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

/* Starts the target's process. If that fails, messages wait in the outbox until queue_update() retries. */
static void start(struct queue *queue)
{
    int ends[2] = {-1, -1};

    queue->pid = pipe2(ends, O_CLOEXEC) == 0 ? fork() : -1;
    if (queue->pid == 0)
        work(&queue->target, ends[0]);
    close(ends[0]);
    close(queue->pipe);
    queue->pipe = ends[1];
    fcntl(queue->pipe, F_SETFL, O_NONBLOCK);
    fcntl(queue->pipe, F_SETPIPE_SZ, QUEUE_SIZE);
    read_outbox(queue, true);
}

void queue_add(const struct target *target, const struct notice *notice)
{
    struct queue *queue = find(target);
    struct entry entry = {.notice = *notice};

    if (strcmp(notice->event, NOTICE_EVENT) == 0) {
        entry.number = ++queue->number;
        (void)file_make_directory(notify_path(NOTIFY_PATH_OUTBOX), 0700);
        if (!notice_file_write(file_of(target, entry.number), notice))
            fprintf(stderr, "Cannot save a message in %s: %s. Sending it anyway.\n",
                    notify_path(NOTIFY_PATH_OUTBOX), strerror(errno));
    }
    if (write(queue->pipe, &entry, sizeof(entry)) < 0 && errno == EAGAIN) {
        fprintf(stderr, "Cannot notify %s of %s: too many messages are waiting.\n", target->label,
                notice->event);
        (void)unlink(file_of(target, entry.number));
    }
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
        close(queues[i].pipe);
        queues[i] = queues[--queue_count];
    }
    for (unsigned i = 0; i < list->count; i++) {
        if (find(&list->entries[i].target) == NULL)
            queues[queue_count++] = (struct queue){.target = list->entries[i].target, .pid = -1, .pipe = -1};
    }
    for (unsigned i = 0; i < queue_count; i++) {
        if (queues[i].pid < 0 || waitpid(queues[i].pid, NULL, WNOHANG) != 0)
            start(&queues[i]);
    }
}
