/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/hooks.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define TIME_LIMIT_S "30"
#define QUEUE_SIZE (1024 * 1024) /* bytes: more than EVENTS_MAX events can wait for a slow hook */

/* So that it is read whole, whatever else is in the pipe. */
_Static_assert(sizeof(struct event) <= PIPE_BUF, "an event is written at once");

/* ---- the process of one hook ---- */

/* timeout(1) ends the hook with all that belongs to its process group. */
static int run_once(const char *path, const struct event *event)
{
    int status = 0;
    pid_t child = fork();

    if (child == 0) {
        signal(SIGPIPE, SIG_DFL);
        signal(SIGUSR2, SIG_DFL);
        close(STDIN_FILENO);
        open("/dev/null", O_RDONLY);
        execlp("timeout", "timeout", "--kill-after=1", TIME_LIMIT_S, path, event->name, event->node,
               event->text, event->cause, NULL);
        _exit(127);
    }
    return child > 0 && waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status) : 127;
}

/* Runs until the collector has exited and the queue is empty. */
_Noreturn static void work(const char *name)
{
    char path[PATH_MAX];
    struct event event;

    setsid();
    snprintf(path, sizeof(path), "%s/%s", HOOKS_DIRECTORY, name);
    while (read(STDIN_FILENO, &event, sizeof(event)) == (ssize_t)sizeof(event)) {
        int status = run_once(path, &event);

        if (status == 124 || status == 137)
            fprintf(stderr, "Hook %s did not end within " TIME_LIMIT_S " s on %s, and was killed\n", path,
                    event.name);
        else if (status != 0)
            fprintf(stderr, "Hook %s ended with status %d on %s\n", path, status, event.name);
    }
    _exit(0);
}

/* ---- the collector ---- */

static struct hook *start(struct hooks *hooks, const char *name)
{
    struct hook *hook = &hooks->list[hooks->count];
    int ends[2];
    pid_t child;

    if (hooks->count == HOOKS_MAX || pipe2(ends, O_CLOEXEC) != 0)
        return NULL;
    child = fork();
    if (child == 0) {
        dup2(ends[0], STDIN_FILENO);
        closefrom(STDERR_FILENO + 1);
        work(name);
    }
    close(ends[0]);
    if (child < 0) {
        close(ends[1]);
        return NULL;
    }
    fcntl(ends[1], F_SETFL, O_NONBLOCK);
    fcntl(ends[1], F_SETPIPE_SZ, QUEUE_SIZE);
    snprintf(hook->name, sizeof(hook->name), "%s", name);
    hook->queue = ends[1];
    hooks->count++;
    return hook;
}

static void hand_over(struct hooks *hooks, const char *name, const struct event *event)
{
    struct hook *hook = NULL;

    for (unsigned i = 0; i < hooks->count && hook == NULL; i++)
        if (strcmp(hooks->list[i].name, name) == 0)
            hook = &hooks->list[i];
    if (hook == NULL)
        hook = start(hooks, name);
    if (hook != NULL && write(hook->queue, event, sizeof(*event)) == (ssize_t)sizeof(*event))
        return;
    fprintf(stderr, "Hook %s/%s is not run on %s: %s\n", HOOKS_DIRECTORY, name, event->name,
            errno == EAGAIN ? "too many events are waiting for it" : strerror(errno));
    if (hook != NULL && errno == EPIPE) { /* its process was killed: the next event makes a new one */
        close(hook->queue);
        *hook = hooks->list[--hooks->count];
    }
}

/* As for run-parts(8), what an editor or a package manager leaves behind is not a hook. */
static int is_hook(const struct dirent *entry)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
    char path[PATH_MAX];
    struct stat st;

    snprintf(path, sizeof(path), "%s/%s", HOOKS_DIRECTORY, entry->d_name);
    return entry->d_name[strspn(entry->d_name, letters)] == '\0' && stat(path, &st) == 0 &&
           S_ISREG(st.st_mode) && (st.st_mode & S_IXUSR) != 0;
}

void hooks_run(struct hooks *hooks, const struct event *event)
{
    struct dirent **entries;
    int count = scandir(HOOKS_DIRECTORY, &entries, is_hook, alphasort);

    for (int i = 0; i < count; i++) {
        hand_over(hooks, entries[i]->d_name, event);
        free(entries[i]);
    }
    if (count >= 0)
        free(entries);
}
