/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/notify/queue.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "quorate/notify/send.h"

#define QUEUE_SIZE (1024 * 1024) /* bytes: 256 messages */
#define FIRST_PAUSE_MS 1000
#define FAILING_PAUSE_MS 8000 /* reached with the fourth failure, which is reported */
#define LAST_PAUSE_MS 60000
#define RETRY_MS 3600000

/* A byte follows each message, and is read after the delivery. So an empty pipe means that all is done. */
_Static_assert(sizeof(struct notice) + 1 <= PIPE_BUF, "a message is written at once");

static struct queue {
    struct target target;
    pid_t pid;
    int pipe;
} queues[NOTIFY_TARGETS_MAX];
static unsigned queue_count;

static int unread_bytes(int pipe)
{
    int count;

    return ioctl(pipe, FIONREAD, &count) == 0 ? count : 0;
}

/* ---- the process of one target ---- */

static bool has_newer_message(void)
{
    return unread_bytes(STDIN_FILENO) > 1;
}

/* An old message gives way to newer ones, but the latest is still true, so it is never given up. */
static void deliver(const struct target *target, const struct notice *notice)
{
    struct q_failure why;

    for (int pause_ms = FIRST_PAUSE_MS; notify_send(target, notice, &why) != Q_OK;
         pause_ms = MIN(2 * pause_ms, LAST_PAUSE_MS)) {
        if (pause_ms == FIRST_PAUSE_MS)
            fprintf(stderr, "%s Trying again.\n", why.text);
        if (pause_ms >= FAILING_PAUSE_MS)
            notify_note_failure(target, why.text);
        if (clock_wall_ms() - notice->time_ms > RETRY_MS && has_newer_message())
            return;
        if (poll(&(struct pollfd){.fd = STDIN_FILENO}, 1, pause_ms) > 0)
            _exit(0); /* the sender has ended */
    }
    notify_note_failure(target, NULL);
}

/* A hook may do anything, so it is never repeated. Ignoring an event does not show that it works. */
static void run_hook(const struct target *target, const struct notice *notice)
{
    struct q_failure why;
    bool has_failed = notify_send(target, notice, &why) != Q_OK;

    if (has_failed)
        fprintf(stderr, "%s The event was %s.\n", why.text, notice->event);
    if (strcmp(notice->event, NOTICE_EVENT) == 0)
        notify_note_failure(target, has_failed ? why.text : NULL);
}

static _Noreturn void work(const struct target *target, int pipe)
{
    struct notice notice;

    dup2(pipe, STDIN_FILENO);
    closefrom(STDERR_FILENO + 1);
    while (read(STDIN_FILENO, &notice, sizeof(notice)) == (ssize_t)sizeof(notice)) {
        if (target->kind == TARGET_HOOK)
            run_hook(target, &notice);
        else
            deliver(target, &notice);
        (void)!read(STDIN_FILENO, &(char){0}, 1);
    }
    _exit(0);
}

/* ---- the sender ---- */

static bool is_same(const struct target *a, const struct target *b)
{
    return a->kind == b->kind && strcmp(a->address, b->address) == 0;
}

/* NULL, with errno: it cannot be started. */
static const struct queue *find_or_start(const struct target *target)
{
    int ends[2];
    pid_t child;

    for (unsigned i = 0; i < queue_count; i++) {
        if (is_same(&queues[i].target, target))
            return &queues[i];
    }
    if (queue_count == NOTIFY_TARGETS_MAX || pipe2(ends, O_CLOEXEC) != 0)
        return NULL;
    child = fork();
    if (child == 0)
        work(target, ends[0]);
    close(ends[0]);
    if (child < 0) {
        close(ends[1]);
        return NULL;
    }
    fcntl(ends[1], F_SETFL, O_NONBLOCK);
    fcntl(ends[1], F_SETPIPE_SZ, QUEUE_SIZE);
    queues[queue_count] = (struct queue){*target, child, ends[1]};
    return &queues[queue_count++];
}

void queue_add(const struct target *target, const struct notice *notice)
{
    const struct queue *queue = find_or_start(target);
    char bytes[sizeof(*notice) + 1] = "";

    memcpy(bytes, notice, sizeof(*notice));
    if (queue == NULL || write(queue->pipe, bytes, sizeof(bytes)) < 0)
        fprintf(stderr, "Cannot notify %s of %s: %s.\n", target->label, notice->event,
                queue != NULL && errno == EAGAIN ? "too many messages are waiting" : strerror(errno));
}

bool queue_is_done(void)
{
    for (unsigned i = 0; i < queue_count; i++) {
        if (unread_bytes(queues[i].pipe) > 0)
            return false;
    }
    return true;
}

void queue_prune(const struct notify_list *list)
{
    for (unsigned i = queue_count; i-- > 0;) {
        bool is_listed = false;

        for (unsigned k = 0; k < list->count; k++)
            is_listed = is_listed || is_same(&queues[i].target, &list->entries[k].target);
        if (!is_listed)
            kill(queues[i].pid, SIGKILL);
        if (waitpid(queues[i].pid, NULL, is_listed ? WNOHANG : 0) == 0)
            continue;
        close(queues[i].pipe);
        queues[i] = queues[--queue_count];
    }
}
