/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/voter_watch.h"

#include <errno.h>
#include <poll.h>
#include <string.h>

#include "common/clock.h"
#include "common/log.h"
#include "qdevice/helper.h"
#include "qdevice/logic/timing.h"

#define NS_PER_MS UINT64_C(1000000)
/* Half of what the arbiter allows for; the other half is for the successor. It grows while replacing voters
 * does not help, as when the core hangs and every voter with it. */
#define PATIENCE_MS (TIMING_HOLD_MS / 2)
#define PATIENCE_MS_MAX 3200
#define ASK_MS 250

static void arm(struct voter_watch *watch);
static void watch_socket(struct voter_watch *watch);

/* ---- telling ---- */

static void send_command(struct voter_watch *watch)
{
    enum q_err err;

    watch->command.number++;
    err = voter_tell(&watch->voter, &watch->command);
    watch->unsent = err == Q_ERR_AGAIN;
    if (watch->owes_since_ms == 0)
        watch->owes_since_ms = clock_monotonic_ms();
    if (err != Q_ERR_CLOSED) /* the closed socket is noticed and handled too */
        watch_socket(watch);
    arm(watch);
}

void voter_watch_tell(struct voter_watch *watch, const struct voting_command *command)
{
    uint64_t number = watch->command.number;
    bool poll = watch->unsent && watch->command.poll; /* a poll that could not be sent is still due */

    watch->command = *command;
    watch->command.number = number;
    watch->command.poll = command->poll || poll;
    send_command(watch);
}

/* ---- another voter ---- */

/* On a busy machine a killed process can take a while to end. */
static void reap_former(struct voter_watch *watch)
{
    if (watch->former != 0 && helper_reap(watch->former, 0))
        watch->former = 0;
}

static void end_voter(struct voter_watch *watch, struct voter *voter)
{
    if (voter->pid < 0)
        return;
    reap_former(watch);
    watch->former = voter->pid;
    qb_loop_poll_del(watch->loop, voter->fd);
    voter_kill(voter);
}

/* In place of the present one, if there is any. */
static bool start_successor(struct voter_watch *watch)
{
    end_voter(watch, &watch->successor);
    if (voter_start(&watch->successor, watch->device_name, watch->lock_file) == Q_OK)
        return true;
    log_line(LOG_CRIT, "The voter cannot be started: %s", strerror(errno));
    watch->handlers->on_failed(watch->context);
    return false;
}

static void hand_over(struct voter_watch *watch)
{
    end_voter(watch, &watch->voter);
    watch->voter = watch->successor;
    watch->successor = VOTER_NONE;
    watch->owes_since_ms = 0;
    watch->command.poll = true;
    watch_socket(watch);
    if (watch->command.sequence != 0)
        send_command(watch);
}

static int32_t on_successor(int32_t fd, int32_t revents, void *data)
{
    struct voter_watch *watch = data;
    struct voting_report report;
    enum q_err err = voter_hear(&watch->successor, &report);

    (void)fd;
    (void)revents;
    if (err == Q_OK && (report.attached || !watch->report.attached))
        hand_over(watch);
    else if (err != Q_ERR_AGAIN)
        end_voter(watch, &watch->successor);
    return 0;
}

/* ---- hearing ---- */

static void tell_hung(struct voter_watch *watch, bool hung)
{
    if (watch->core_hung == hung)
        return;
    watch->core_hung = hung;
    watch->handlers->on_core_hung(watch->context, hung);
}

/* A core that refuses the voter gets no vote either, so the arbiter should give it to another node. */
static bool is_shut_out(const struct voter_watch *watch)
{
    if (watch->shut_out_since_ms == 0 || clock_monotonic_ms() - watch->shut_out_since_ms < PATIENCE_MS_MAX)
        return false;
    if (!watch->core_hung)
        log_line(LOG_ERR, "The voter cannot connect to votequorum. Check whether /dev/shm is full");
    return true;
}

static void on_report(struct voter_watch *watch, const struct voting_report *report)
{
    bool progress = report->sequence > watch->report.sequence;

    watch->report = *report;
    if (report->attached || watch->command.cast == AGENT_CAST_NOTHING)
        watch->shut_out_since_ms = 0;
    else if (watch->shut_out_since_ms == 0)
        watch->shut_out_since_ms = clock_monotonic_ms();
    watch->owes_since_ms = report->number == watch->command.number ? 0 : clock_monotonic_ms();
    if (watch->owes_since_ms == 0) {
        end_voter(watch, &watch->successor);
        watch->patience_ms = PATIENCE_MS;
        tell_hung(watch, is_shut_out(watch));
    }
    if (progress)
        watch->handlers->on_carried_out(watch->context, report->sequence);
}

/* Reads all pending reports; Q_ERR_CLOSED: the voter has died. */
static enum q_err hear(struct voter_watch *watch)
{
    struct voting_report report;
    enum q_err err;

    while ((err = voter_hear(&watch->voter, &report)) == Q_OK)
        on_report(watch, &report);
    return err;
}

static int32_t on_socket(int32_t fd, int32_t revents, void *data)
{
    struct voter_watch *watch = data;

    (void)fd;
    if ((revents & POLLOUT) != 0 && watch->unsent)
        send_command(watch);
    if (hear(watch) == Q_ERR_CLOSED) {
        log_line(LOG_ERR, "The voter has died: starting another");
        if (watch->successor.pid > 0 || start_successor(watch))
            hand_over(watch);
    }
    arm(watch);
    return 0;
}

static void watch_socket(struct voter_watch *watch)
{
    int32_t events = watch->unsent ? POLLIN | POLLOUT : POLLIN;

    if (qb_loop_poll_mod(watch->loop, QB_LOOP_HIGH, watch->voter.fd, events, watch, on_socket) != 0)
        qb_loop_poll_add(watch->loop, QB_LOOP_HIGH, watch->voter.fd, events, watch, on_socket);
}

/* ---- time ---- */

/* If a voter was stopped, its successor answers; if no successor does, the core is to blame. */
static void lose_patience(struct voter_watch *watch)
{
    /* It needs the times in case the agent dies before the hand-over. */
    const struct voting_command attach_only = {.cast = AGENT_CAST_NOTHING,
                                               .ring_id = watch->command.ring_id,
                                               .until_ms = VOTING_NEVER,
                                               .poll_ms = watch->command.poll_ms,
                                               .device_timeout_ms = watch->command.device_timeout_ms};

    log_line(watch->core_hung ? LOG_DEBUG : LOG_ERR,
             "The voter has not answered for %u ms (stopped?): starting another",
             (unsigned)watch->patience_ms);
    watch->patience_ms = watch->patience_ms * 2 < PATIENCE_MS_MAX ? watch->patience_ms * 2 : PATIENCE_MS_MAX;
    watch->owes_since_ms = clock_monotonic_ms();
    if (start_successor(watch)) {
        (void)voter_tell(&watch->successor, &attach_only); /* if it has died, its socket says so */
        qb_loop_poll_add(watch->loop, QB_LOOP_HIGH, watch->successor.fd, POLLIN, watch, on_successor);
    }
    if (watch->patience_ms == PATIENCE_MS_MAX)
        tell_hung(watch, true);
}

static void on_time(void *data)
{
    struct voter_watch *watch = data;

    reap_former(watch);
    /* This process may have been stopped itself: read what has arrived meanwhile first. */
    if (hear(watch) == Q_ERR_CLOSED) {
        arm(watch);
        return; /* the socket is served next */
    }
    if (watch->owes_since_ms == 0) {
        watch->command.poll = false;
        send_command(watch);
    } else if (clock_monotonic_ms() >= watch->owes_since_ms + watch->patience_ms) {
        lose_patience(watch);
    }
    arm(watch);
}

static void arm(struct voter_watch *watch)
{
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t at_ms = now_ms + ASK_MS;

    qb_loop_timer_del(watch->loop, watch->timer);
    if (watch->owes_since_ms != 0)
        at_ms = watch->owes_since_ms + watch->patience_ms;
    else if (watch->command.cast == AGENT_CAST_NOTHING)
        return;
    qb_loop_timer_add(watch->loop, QB_LOOP_HIGH, ((at_ms > now_ms ? at_ms - now_ms : 0) + 1) * NS_PER_MS,
                      watch, on_time, &watch->timer);
}

/* ---- life ---- */

enum q_err voter_watch_start(struct voter_watch *watch, const char *device_name, const char *lock_file)
{
    memset(watch, 0, sizeof(*watch));
    watch->successor = VOTER_NONE;
    watch->device_name = device_name;
    watch->lock_file = lock_file;
    watch->patience_ms = PATIENCE_MS;
    return voter_start(&watch->voter, device_name, lock_file);
}

void voter_watch_attach(struct voter_watch *watch, qb_loop_t *loop,
                        const struct voter_watch_handlers *handlers, void *context)
{
    watch->loop = loop;
    watch->handlers = handlers;
    watch->context = context;
    watch_socket(watch);
}

bool voter_watch_is_voter(const struct voter_watch *watch, pid_t pid)
{
    return pid == watch->voter.pid || pid == watch->successor.pid;
}

void voter_watch_stop(struct voter_watch *watch, uint32_t timeout_ms)
{
    if (watch->loop != NULL)
        qb_loop_timer_del(watch->loop, watch->timer);
    voter_stop(&watch->successor, 0);
    voter_stop(&watch->voter, timeout_ms);
}
