/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/voter/watch.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/param.h>

#include "common/log/condition.h"
#include "common/log/log.h"
#include "common/os/clock.h"

static void step(struct voter_watch *watch, struct supervisor_event event);
static void send_command(struct voter_watch *watch);

/* ---- events ---- */

void voter_watch_tell(struct voter_watch *watch, const struct voting_command *command)
{
    step(watch, (struct supervisor_event){.type = SUPERVISOR_EV_COMMAND, .command = command});
}

/* Reads all pending reports. */
static void hear(struct voter_watch *watch)
{
    struct voting_report report;
    enum q_err err;

    while ((err = voter_hear(&watch->voter, &report)) == Q_OK) {
        step(watch, (struct supervisor_event){.type = SUPERVISOR_EV_REPORT, .report = &report});
        watch->handlers->on_report(watch->context);
    }
    if (err == Q_ERR_CLOSED) {
        log_line(LOG_ERR, "The voter has died: starting another");
        step(watch, (struct supervisor_event){.type = SUPERVISOR_EV_VOTER_DIED});
    }
}

static int32_t on_voter(int32_t fd, int32_t revents, void *data)
{
    struct voter_watch *watch = data;

    (void)fd;
    if ((revents & POLLOUT) != 0 && watch->unsent)
        send_command(watch);
    hear(watch);
    return 0;
}

static int32_t on_successor(int32_t fd, int32_t revents, void *data)
{
    struct voter_watch *watch = data;
    struct voting_report report;
    enum q_err err = voter_hear(&watch->successor, &report);

    (void)fd;
    (void)revents;
    if (err == Q_OK && report.attached)
        step(watch, (struct supervisor_event){.type = SUPERVISOR_EV_SUCCESSOR_ATTACHED});
    else if (err != Q_ERR_AGAIN)
        step(watch, (struct supervisor_event){.type = SUPERVISOR_EV_SUCCESSOR_FAILED});
    return 0;
}

static void on_time(void *data)
{
    /* Read pending reports first. If this process has stalled, the voter would otherwise seem silent. */
    hear(data);
    step(data, (struct supervisor_event){.type = SUPERVISOR_EV_TIME});
}

/* ---- actions ---- */

static void watch_voter(struct voter_watch *watch)
{
    int32_t events = watch->unsent ? POLLIN | POLLOUT : POLLIN;

    if (qb_loop_poll_mod(watch->loop, QB_LOOP_HIGH, watch->voter.fd, events, watch, on_voter) != 0)
        qb_loop_poll_add(watch->loop, QB_LOOP_HIGH, watch->voter.fd, events, watch, on_voter);
}

static void send_command(struct voter_watch *watch)
{
    struct voting_command command = watch->supervisor.command;

    command.poll = command.poll || watch->unsent_poll;
    /* If the voter has died, hear() will notice. */
    watch->unsent = voter_tell(&watch->voter, &command) == Q_ERR_AGAIN;
    watch->unsent_poll = watch->unsent && command.poll;
    watch_voter(watch);
}

static void end_voter(struct voter_watch *watch, struct voter *voter)
{
    if (voter->pid < 0)
        return;
    qb_loop_poll_del(watch->loop, voter->fd);
    voter_kill(voter);
}

static void watch_successor(struct voter_watch *watch)
{
    struct voting_command attach = supervisor_attach_command(&watch->supervisor);

    (void)voter_tell(&watch->successor, &attach); /* if the successor has died, on_successor() notices */
    qb_loop_poll_add(watch->loop, QB_LOOP_HIGH, watch->successor.fd, POLLIN, watch, on_successor);
}

/* Forks a successor. Returns false if that has failed, and the device cannot go on without one. */
static bool start_successor(struct voter_watch *watch, uint64_t now_ms)
{
    struct supervisor_event failure = {.type = SUPERVISOR_EV_FORK_FAILED, .now_ms = now_ms};

    if (voter_start(&watch->successor, watch->device_name, watch->lock_file) == Q_OK)
        return true;
    if (supervisor_step(&watch->supervisor, &failure).give_up) {
        log_line(LOG_CRIT, "The voter cannot be started: %s", strerror(errno));
        return false;
    }
    if (!watch->supervisor.core_hung)
        log_line(LOG_WARNING, "A spare voter cannot be started: %s. Keeping the present one",
                 strerror(errno));
    return true;
}

static void step(struct voter_watch *watch, struct supervisor_event event)
{
    struct supervisor_actions act;
    uint64_t at_ms;

    event.now_ms = clock_monotonic_ms();
    act = supervisor_step(&watch->supervisor, &event);
    if (act.shut_out)
        condition_set(CONDITION_VOTER, LOG_ERR,
                      "The voter cannot connect to votequorum. Check whether /dev/shm is full");
    else if (!watch->supervisor.core_hung)
        condition_clear(CONDITION_VOTER);
    if (act.end_successor)
        end_voter(watch, &watch->successor);
    if (act.start_successor && !start_successor(watch, event.now_ms)) {
        watch->handlers->on_failed(watch->context);
        return;
    }
    if (act.hand_over) {
        end_voter(watch, &watch->voter);
        watch->voter = watch->successor;
        watch->successor = VOTER_NONE;
        watch_voter(watch);
    } else if (act.start_successor && watch->supervisor.has_successor) {
        watch_successor(watch);
    }
    if (act.send)
        send_command(watch);
    /* Log only now, so that logging cannot delay the actions. */
    if (act.silent_ms != 0 && watch->supervisor.has_successor)
        log_line(LOG_INFO, "The voter has not answered for %u ms: starting another", act.silent_ms);
    if (event.type == SUPERVISOR_EV_SUCCESSOR_ATTACHED)
        log_line(LOG_WARNING, "The voter was stopped or stuck, and has been replaced");
    at_ms = supervisor_deadline_ms(&watch->supervisor);
    loop_timer_set(&watch->timer, at_ms == VOTING_NEVER ? LOOP_TIMER_NEVER : MAX(at_ms, event.now_ms) + 1);
    /* The handlers come last, because the agent may answer with a new command. */
    if (act.register_again)
        watch->handlers->on_unregistered(watch->context);
    if (act.tell_hung)
        watch->handlers->on_core_hung(watch->context, watch->supervisor.core_hung);
    if (act.tell_done)
        watch->handlers->on_carried_out(watch->context, watch->supervisor.report.sequence);
}

/* ---- start and stop ---- */

enum q_err voter_watch_start(struct voter_watch *watch, const char *device_name, const char *lock_file)
{
    memset(watch, 0, sizeof(*watch));
    watch->successor = VOTER_NONE;
    watch->device_name = device_name;
    watch->lock_file = lock_file;
    supervisor_init(&watch->supervisor);
    return voter_start(&watch->voter, device_name, lock_file);
}

enum q_err voter_watch_attach(struct voter_watch *watch, qb_loop_t *loop,
                              const struct voter_watch_handlers *handlers, void *context)
{
    watch->loop = loop;
    watch->handlers = handlers;
    watch->context = context;
    watch_voter(watch);
    return loop_timer_open(&watch->timer, loop, QB_LOOP_HIGH, on_time, watch);
}

bool voter_watch_is_voter(const struct voter_watch *watch, pid_t pid)
{
    return pid == watch->voter.pid || pid == watch->successor.pid;
}

void voter_watch_stop(struct voter_watch *watch, uint32_t timeout_ms)
{
    loop_timer_close(&watch->timer);
    voter_stop(&watch->successor, 0);
    voter_stop(&watch->voter, timeout_ms);
}
