/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The daemon's side of heuristics: keeps the worker running and up to date, and schedules the regular runs.
 */
#include "common/base/buf.h"
#include "common/base/hash.h"
#include "common/log/condition.h"
#include "qdevice/helper.h"
#include "qdevice/heuristics/heuristics.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/os/loop_timer.h"
#include "qdevice/heuristics/protocol.h"

#define RESTART_MS 1000
#define ORPHANS_MS 200
#define ANSWER_MS 1000 /* how long after a run's timeout the worker must have answered */

struct heuristics {
    bool use_path;
    uint32_t processes_max;
    pid_t pid;
    int fd; /* -1: no worker */
    qb_loop_t *loop;
    struct heuristics_handlers handlers;
    void *context;
    enum heuristics_mode mode;
    uint32_t timeout_ms;
    uint32_t sync_timeout_ms;
    uint32_t interval_ms;
    struct q_buf commands; /* for each command, its name and its command line as C strings */

    /* What the worker has yet to be told; its socket accepts only so much at a time. */
    bool clear_untold;
    size_t told; /* how many bytes of `commands` the worker has been sent */
    bool run_untold;

    bool pending; /* a run is under way */
    enum agent_run run;
    uint64_t sequence; /* the agent's number for the run */
    uint64_t number;   /* our own number for the run, by which late results are recognised */
    uint32_t run_timeout_ms;
    struct loop_timer regular_timer;
    struct loop_timer restart_timer;
    struct loop_timer answer_timer;
    struct loop_timer orphan_timer;
    uint64_t started_ms; /* when the latest worker was started */
    bool is_configured, is_untried;
    uint64_t logged_failure; /* a hash of the last logged failure; 0 if a run has passed since */
};

static void attach_worker(struct heuristics *h);

/* ---- the worker process ---- */

static enum q_err start_worker(struct heuristics *h)
{
    h->pid = helper_fork("qdevice-heur", 0, &h->fd);
    if (h->pid == 0)
        heuristics_worker_run(h->fd, h->use_path, h->processes_max);
    h->started_ms = clock_monotonic_ms();
    return h->pid > 0 ? Q_OK : Q_ERR_IO;
}

/* Stops the worker by closing its socket, which makes it kill the running commands and exit. */
static void let_worker_go(struct heuristics *h)
{
    if (h->fd < 0)
        return;
    if (h->loop != NULL)
        qb_loop_poll_del(h->loop, h->fd);
    close(h->fd);
    h->fd = -1;
    if (!helper_reap(h->pid, 1000))
        kill(h->pid, SIGKILL);
}

static int32_t on_ready(int32_t fd, int32_t revents, void *data);

/*
 * Sends a message to the worker. Returns false if the socket is full. On any other error it also returns
 * false, and kills the worker, which is then replaced.
 */
static bool send_message(struct heuristics *h, const struct heuristics_message *message, const void *text,
                         size_t size)
{
    struct iovec parts[2] = {{(void *)message, sizeof(*message)}, {(void *)text, size}};
    struct msghdr header = {.msg_iov = parts, .msg_iovlen = 2};

    if (sendmsg(h->fd, &header, MSG_NOSIGNAL | MSG_DONTWAIT) >= 0)
        return true;
    if (errno != EAGAIN && errno != ENOBUFS) {
        log_line(LOG_ERR, "Cannot tell the heuristics worker what to run: %s", strerror(errno));
        kill(h->pid, SIGKILL);
    }
    return false;
}

/* Sends the worker what it has not been told yet. Returns false if the socket did not accept everything. */
static bool send_untold(struct heuristics *h)
{
    struct heuristics_message clear = {.kind = HEURISTICS_CLEAR}, add = {.kind = HEURISTICS_ADD};
    struct heuristics_message run = {
        .kind = HEURISTICS_RUN, .timeout_ms = h->run_timeout_ms, .number = h->number};

    if (h->clear_untold && !send_message(h, &clear, NULL, 0))
        return false;
    h->clear_untold = false;
    while (h->told < h->commands.size) {
        const char *name = (const char *)q_buf_bytes(&h->commands) + h->told;
        size_t name_size = strlen(name) + 1, size = name_size + strlen(name + name_size);

        if (!send_message(h, &add, name, size))
            return false;
        h->told += size + 1;
    }
    h->run_untold = h->run_untold && !send_message(h, &run, NULL, 0);
    return !h->run_untold;
}

/* Sends as much as the socket accepts; the rest follows when the worker has read that. */
static void tell_worker(struct heuristics *h)
{
    if (h->fd >= 0)
        qb_loop_poll_mod(h->loop, QB_LOOP_MED, h->fd, send_untold(h) ? POLLIN : POLLIN | POLLOUT, h,
                         on_ready);
}

static void send_commands(struct heuristics *h)
{
    h->clear_untold = true;
    h->told = 0;
    tell_worker(h);
}

/* ---- runs ---- */

/*
 * Schedules the next periodic run.
 *
 * "mode: sync" has no periodic runs, so a broken command could go unnoticed until the next ring change, when
 * it matters. So in that mode, new commands are tried once after a reload, and failing commands are retried
 * until they pass. Such a trial run only updates the condition.
 */
static void arm_regular(struct heuristics *h)
{
    if (h->mode == HEURISTICS_ON && h->commands.size > 0)
        loop_timer_set_in_ms(&h->regular_timer, h->interval_ms);
    else if (h->mode == HEURISTICS_SYNC && h->commands.size > 0 && (h->is_untried || h->logged_failure != 0))
        loop_timer_set_in_ms(&h->regular_timer, h->is_untried ? 0 : h->interval_ms);
    else
        loop_timer_set(&h->regular_timer, LOOP_TIMER_NEVER);
}

static void send_run(struct heuristics *h)
{
    h->number++;
    h->run_untold = true;
    tell_worker(h);
    loop_timer_set_in_ms(&h->answer_timer, (uint64_t)h->run_timeout_ms + ANSWER_MS);
}

static void on_regular_timer(void *data)
{
    struct heuristics *h = data;

    if (!h->pending) /* otherwise the pending run's result restarts the timer */
        heuristics_run(h, AGENT_RUN_REGULAR, 0);
}

static void end_failure(struct heuristics *h)
{
    h->logged_failure = 0;
    condition_clear(CONDITION_HEURISTICS);
}

static void finish(struct heuristics *h, enum wire_heuristics result)
{
    h->pending = false;
    h->run_untold = false;
    loop_timer_set(&h->answer_timer, LOOP_TIMER_NEVER);
    h->is_untried = false;
    if (result == WIRE_HEURISTICS_PASS)
        end_failure(h);
    arm_regular(h);
    if (h->run != AGENT_RUN_REGULAR || h->mode != HEURISTICS_SYNC)
        h->handlers.on_result(h->context, h->run, h->sequence, result);
}

/* ---- what the worker says ---- */

static void restart_worker(void *data)
{
    struct heuristics *h = data;

    if (start_worker(h) != Q_OK) {
        condition_set(CONDITION_HEURISTICS, LOG_ERR, "The heuristics worker cannot be started: %s",
                      strerror(errno));
        loop_timer_set_in_ms(&h->restart_timer, RESTART_MS);
        return;
    }
    attach_worker(h);
    send_commands(h);
}

/*
 * Kills and reaps the processes that the daemon has inherited from a dead worker. The daemon then inherits
 * their children, so this repeats until none is left. A command that waits for a dead disk may never end, so
 * this function never blocks.
 */
static void kill_orphans(void *data)
{
    struct heuristics *h = data;
    FILE *children = fopen("/proc/thread-self/children", "re");
    bool found = false;
    int pid;

    while (children != NULL && fscanf(children, "%d", &pid) == 1) {
        if (pid == h->pid ||
            (h->handlers.is_other_child != NULL && h->handlers.is_other_child(h->context, pid)))
            continue;
        kill(pid, SIGKILL);
        (void)waitpid(pid, NULL, WNOHANG);
        found = true;
    }
    if (children != NULL)
        fclose(children);
    if (found)
        loop_timer_set_in_ms(&h->orphan_timer, ORPHANS_MS);
}

/*
 * Replaces a dead or hung worker. If it has only just started, the restart is delayed, to avoid a busy loop.
 */
static void replace_worker(struct heuristics *h)
{
    bool at_once = clock_monotonic_ms() - h->started_ms >= RESTART_MS;

    qb_loop_poll_del(h->loop, h->fd);
    close(h->fd);
    h->fd = -1;
    kill(h->pid, SIGKILL);
    h->pid = 0;
    kill_orphans(h);
    if (at_once)
        restart_worker(h);
    else
        loop_timer_set_in_ms(&h->restart_timer, RESTART_MS);
    if (h->pending)
        finish(h, WIRE_HEURISTICS_FAIL);
}

/* Fails the run when the worker is stopped, hangs or is missing, since the agent needs some result. */
static void on_no_answer(void *data)
{
    struct heuristics *h = data;

    if (h->fd < 0) {
        finish(h, WIRE_HEURISTICS_FAIL);
        return;
    }
    log_line(LOG_ERR, "The heuristics worker does not answer: starting another");
    replace_worker(h);
}

/*
 * Reports a failed command. The second line of `text` has the command's output. That may contain a password,
 * so it only goes to the log, and not into the condition, which ends up on the page and in notifications.
 */
static void on_failure(struct heuristics *h, int priority, const char *text)
{
    size_t length = strcspn(text, "\n");
    uint64_t failure = hash_bytes(HASH_START, text, length);

    /*
     * Ignore the failure if a reload has turned heuristics off during the run. No later run would clear the
     * condition.
     */
    if (h->mode == HEURISTICS_OFF || h->commands.size == 0)
        return;
    if (text[length] != '\0')
        log_line(failure != h->logged_failure ? priority : LOG_DEBUG, "%.*s: %s", (int)length, text,
                 text + length + 1);
    h->logged_failure = failure;
    condition_set(CONDITION_HEURISTICS, priority, "%.*s", (int)length, text);
}

static int32_t on_ready(int32_t fd, int32_t revents, void *data)
{
    struct heuristics *h = data;
    struct heuristics_message message;
    char text[1100];
    struct iovec parts[2] = {{&message, sizeof(message)}, {text, sizeof(text) - 1}};
    struct msghdr header = {.msg_iov = parts, .msg_iovlen = 2};
    ssize_t size;

    if ((revents & POLLOUT) != 0)
        tell_worker(h);
    size = recvmsg(fd, &header, MSG_DONTWAIT);
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return 0;
    if (size < (ssize_t)sizeof(message)) {
        log_line(LOG_ERR, "The heuristics worker has died: starting another");
        replace_worker(h);
        return 0;
    }
    text[(size_t)size - sizeof(message)] = '\0';
    if (message.kind == HEURISTICS_LOG && message.number <= LOG_WARNING)
        on_failure(h, (int)message.number, text);
    else if (message.kind == HEURISTICS_LOG)
        log_line((int)message.number, "%s", text);
    else if (message.kind == HEURISTICS_RESULT && h->pending && message.number == h->number)
        finish(h, message.passed ? WIRE_HEURISTICS_PASS : WIRE_HEURISTICS_FAIL);
    return 0;
}

static void attach_worker(struct heuristics *h)
{
    if (qb_loop_poll_add(h->loop, QB_LOOP_MED, h->fd, POLLIN, h, on_ready) != 0)
        log_line(LOG_CRIT, "Cannot listen to the heuristics worker");
}

/* ---- for the daemon ---- */

enum q_err heuristics_new(bool use_path, uint32_t processes_max, struct heuristics **out)
{
    struct heuristics *h = calloc(1, sizeof(*h));
    enum q_err err;

    if (h == NULL)
        return Q_ERR_NO_MEMORY;
    h->use_path = use_path;
    h->processes_max = processes_max;
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    err = start_worker(h);
    if (err != Q_OK) {
        free(h);
        return err;
    }
    *out = h;
    return Q_OK;
}

enum q_err heuristics_attach(struct heuristics *h, qb_loop_t *loop,
                             const struct heuristics_handlers *handlers, void *context)
{
    h->loop = loop;
    h->handlers = *handlers;
    h->context = context;
    if (loop_timer_open(&h->regular_timer, loop, QB_LOOP_LOW, on_regular_timer, h) != Q_OK ||
        loop_timer_open(&h->restart_timer, loop, QB_LOOP_LOW, restart_worker, h) != Q_OK ||
        loop_timer_open(&h->answer_timer, loop, QB_LOOP_MED, on_no_answer, h) != Q_OK ||
        loop_timer_open(&h->orphan_timer, loop, QB_LOOP_LOW, kill_orphans, h) != Q_OK)
        return Q_ERR_IO;
    attach_worker(h);
    return Q_OK;
}

enum q_err heuristics_configure(struct heuristics *h, const struct heuristics_config *config)
{
    bool same_timing = h->mode == config->mode && h->interval_ms == config->interval_ms;
    struct q_buf commands = {0};
    bool same;

    for (uint32_t i = 0; i < config->exec_count; i++) {
        q_buf_append(&commands, config->execs[i].name, strlen(config->execs[i].name) + 1);
        q_buf_append(&commands, config->execs[i].command, strlen(config->execs[i].command) + 1);
    }
    if (commands.failed)
        q_buf_consume(&commands, commands.size); /* without commands every run fails */
    same = commands.size == h->commands.size &&
           memcmp(q_buf_bytes(&commands), q_buf_bytes(&h->commands), commands.size) == 0;
    q_buf_fini(&h->commands);
    h->commands = commands;
    h->is_untried = h->is_untried || (h->is_configured && (!same || h->mode == HEURISTICS_OFF));
    h->is_configured = true;
    h->mode = config->mode;
    h->timeout_ms = config->timeout_ms;
    h->sync_timeout_ms = config->sync_timeout_ms;
    h->interval_ms = config->interval_ms;
    if (!same || h->mode == HEURISTICS_OFF)
        end_failure(h);
    if (!same) {
        send_commands(h);
        if (h->pending)
            send_run(h);
    }
    if (!h->pending && (!same || !same_timing))
        arm_regular(h);
    return commands.failed ? Q_ERR_NO_MEMORY : Q_OK;
}

void heuristics_run(struct heuristics *h, enum agent_run run, uint64_t sequence)
{
    h->pending = true;
    h->run = run;
    h->sequence = sequence;
    h->run_timeout_ms = run == AGENT_RUN_MEMBERSHIP ? h->sync_timeout_ms : h->timeout_ms;
    send_run(h);
}

void heuristics_free(struct heuristics *h)
{
    if (h == NULL)
        return;
    loop_timer_close(&h->regular_timer);
    loop_timer_close(&h->restart_timer);
    loop_timer_close(&h->answer_timer);
    loop_timer_close(&h->orphan_timer);
    let_worker_go(h);
    q_buf_fini(&h->commands);
    free(h);
}
