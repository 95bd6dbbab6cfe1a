/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/voter/process.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include <corosync/corotypes.h>
#include <corosync/votequorum.h>

#include "common/daemon/real_time.h"
#include "common/os/clock.h"
#include "common/os/qb_listener.h"
#include "qdevice/logic/voter/voting.h"

#define ORPHAN_LOOK_MS 200 /* how often an orphaned voter checks whether another daemon has started */
#define SLEEP_MS_MAX 1000  /* the voter wakes at least this often, to set its wake-up timer again */
#define OVERDUE_MS 2000    /* longer than a running agent takes to replace a silent voter (supervisor.c) */

struct process {
    int fd; /* the socket to the agent; -1 once the agent has exited */
    char device_name[VOTER_DEVICE_NAME_SIZE];
    char lock_file[PATH_MAX];
    struct voting voting;
    bool has_new_command; /* a command has arrived that serve() has yet to answer */
    bool must_exit;       /* if this arrives between two polls, a NO that is due is still cast first */
    bool attached;
    votequorum_handle_t handle;
    struct voting_report report;
    bool has_wake_timer;
    timer_t wake_timer; /* sends SIGCONT; see sleep_in_poll() */
};

/* ---- votequorum ---- */

static void on_nodelist(votequorum_handle_t handle, uint64_t context, votequorum_ring_id_t ring_id,
                        uint32_t count, uint32_t nodes[])
{
    struct process *process = NULL;

    (void)context;
    (void)count;
    (void)nodes;
    if (votequorum_context_get(handle, (void **)&process) == CS_OK)
        voting_on_ring(&process->voting, (struct wire_ring_id){ring_id.nodeid, ring_id.seq});
}

static void detach(struct process *process)
{
    if (process->attached)
        votequorum_finalize(process->handle);
    process->attached = false;
}

static cs_error_t attach(struct process *process)
{
    static votequorum_callbacks_t callbacks = {.votequorum_nodelist_notify_fn = on_nodelist};
    cs_error_t result;

    if (process->attached)
        return CS_OK;
    if (qb_listener_check("votequorum", NULL) != Q_OK)
        return CS_ERR_LIBRARY;
    result = votequorum_initialize(&process->handle, &callbacks);
    if (result != CS_OK)
        return result;
    process->attached = true;
    votequorum_context_set(process->handle, process);
    if (qb_connections_check("votequorum", NULL, NULL) == Q_OK)
        result = votequorum_trackstart(process->handle, 0, CS_TRACK_CHANGES);
    else
        result = CS_ERR_LIBRARY;
    if (result != CS_OK)
        detach(process);
    return result;
}

static bool handle_is_dead(cs_error_t result)
{
    return result == CS_ERR_LIBRARY || result == CS_ERR_BAD_HANDLE;
}

static cs_error_t poll_once(struct process *process, const struct voting_poll *poll)
{
    votequorum_ring_id_t ring_id = {.nodeid = poll->ring_id.node_id, .seq = poll->ring_id.seq};
    cs_error_t result = attach(process);

    if (result != CS_OK)
        return result;
    return votequorum_qdevice_poll(process->handle, process->device_name, poll->yes, ring_id);
}

/*
 * Returns whether the device has 0 votes. A reload can leave the device registered with 0 votes, and its
 * polls are still accepted.
 */
static bool has_no_votes(const struct process *process)
{
    struct votequorum_info info;

    return votequorum_getinfo(process->handle, 0, &info) == CS_OK && info.qdevice_votes == 0;
}

static enum voting_result cast(struct process *process, const struct voting_poll *poll)
{
    cs_error_t result = poll_once(process, poll);

    if (handle_is_dead(result)) {
        /* The core may just have been restarted: try once more from the beginning. */
        detach(process);
        result = poll_once(process, poll);
    }
    process->report.result = (int32_t)result;
    process->report.cast = poll->yes ? AGENT_CAST_YES : AGENT_CAST_NO;
    process->report.polled_wall_ms = (uint64_t)clock_wall_ms();
    if (result == CS_OK) {
        /* Make the core send a message: renaming the device to its own name is harmless, but is broadcast. */
        if (poll->wakes_ring)
            (void)votequorum_qdevice_update(process->handle, process->device_name, process->device_name);
        process->report.has_no_votes = poll->yes && has_no_votes(process);
        return VOTING_ACCEPTED;
    }
    if (result == CS_ERR_NOT_EXIST || result == CS_ERR_INVALID_PARAM || result == CS_ERR_ACCESS)
        return VOTING_REFUSED;
    if (result == CS_ERR_TRY_AGAIN)
        return VOTING_TRY_AGAIN;
    return result == CS_ERR_MESSAGE_ERROR ? VOTING_FORMER_RING : VOTING_FAILED;
}

/* Dispatches votequorum's notifications, from which the voter learns the newest ring. */
static void look_at_core(struct process *process)
{
    if (process->attached && handle_is_dead(votequorum_dispatch(process->handle, CS_DISPATCH_ALL)))
        detach(process);
}

static int core_fd(const struct process *process)
{
    int fd = -1;

    if (!process->attached || votequorum_fd_get(process->handle, &fd) != CS_OK)
        return -1;
    return fd;
}

/* ---- the agent ---- */

static void report(struct process *process)
{
    process->report.number = process->voting.command.number;
    process->report.sequence = process->voting.done;
    process->report.accepted = process->voting.accepted;
    process->report.refused = process->voting.refused;
    process->report.attached = process->attached;
    /* A failed send is ignored: the agent is not reading, and a later report replaces this one. */
    (void)!send(process->fd, &process->report, sizeof(process->report), MSG_NOSIGNAL);
}

/* Reads all pending commands. */
static void take_commands(struct process *process)
{
    while (process->fd >= 0 && !process->must_exit) {
        struct voting_command command;
        ssize_t size = recv(process->fd, &command, sizeof(command), MSG_DONTWAIT);

        if (size == (ssize_t)sizeof(command)) {
            if (command.end)
                process->must_exit = true;
            else
                voting_on_command(&process->voting, &command, clock_monotonic_ms());
            process->has_new_command = true;
            continue;
        }
        if (size < 0 && (errno == EAGAIN || errno == EINTR))
            return;
        close(process->fd);
        process->fd = -1;
        voting_on_agent_gone(&process->voting);
    }
}

static struct timespec timespec_of_ms(uint64_t ms)
{
    return (struct timespec){.tv_sec = (time_t)(ms / 1000), .tv_nsec = (long)(ms % 1000) * 1000000};
}

/*
 * Calls poll(2), until the next vote is due or for `limit_ms`.
 *
 * A signal may stop the agent and the voter together, and then nobody would withdraw the vote. So a kernel
 * timer sends the voter SIGCONT when it is overdue, or when its command expires. A process that runs ignores
 * that signal. The timer's interval covers a voter that is stopped during a long call into the core. It is no
 * substitute for setting the timer often: since Linux 6.13, a timer whose signal was ignored does not repeat.
 */
static int sleep_in_poll(const struct process *process, struct pollfd *fds, nfds_t count, uint64_t limit_ms)
{
    uint64_t now_ms = clock_monotonic_ms();
    uint64_t until_ms = MIN(MAX(voting_deadline_ms(&process->voting, now_ms), now_ms), now_ms + limit_ms);
    uint64_t wake_ms = MIN(until_ms + OVERDUE_MS, voting_expiry_ms(&process->voting, now_ms));
    struct itimerspec wake = {.it_value = timespec_of_ms(wake_ms), .it_interval = timespec_of_ms(OVERDUE_MS)};

    if (process->has_wake_timer)
        (void)timer_settime(process->wake_timer, TIMER_ABSTIME, &wake, NULL);
    return poll(fds, count, (int)(until_ms - now_ms));
}

/*
 * Connects to votequorum as soon as a command names a ring. The voter needs its notifications, so that it can
 * cast NO for the newest ring if the agent dies.
 */
static void follow_rings(struct process *process)
{
    if (process->voting.command.ring_id.seq != 0)
        (void)attach(process);
}

/*
 * Finds the next poll that is due. Any call into the core may have blocked for seconds, so this first catches
 * up: with the rings, so that a NO of the voter's own names the right one, and with the commands, which may
 * have renewed the lease meanwhile. Neither waits, so a NO that is due is not delayed.
 */
static bool find_due_poll(struct process *process, struct voting_poll *poll)
{
    look_at_core(process);
    take_commands(process);
    return voting_next_poll(&process->voting, clock_monotonic_ms(), poll);
}

/*
 * Finds the next poll that is due, and attaches to the core if necessary. Attaching blocks while the core
 * hangs, so the poll is chosen again afterwards.
 */
static bool next_poll(struct process *process, struct voting_poll *poll)
{
    if (!find_due_poll(process, poll))
        return false;
    if (process->attached || attach(process) != CS_OK)
        return true;
    return find_due_poll(process, poll);
}

/* Makes all polls that are due. Returns true if there were any. */
static bool vote(struct process *process)
{
    struct voting_poll poll;
    bool any = false;

    while (next_poll(process, &poll)) {
        voting_on_polled(&process->voting, &poll, cast(process, &poll), clock_monotonic_ms());
        any = true;
    }
    return any;
}

static void serve(struct process *process)
{
    while (process->fd >= 0) {
        struct pollfd fds[2] = {{.fd = process->fd, .events = POLLIN},
                                {.fd = core_fd(process), .events = POLLIN}};
        bool updated;

        if (!process->has_new_command && sleep_in_poll(process, fds, 2, SLEEP_MS_MAX) < 0 && errno != EINTR)
            return;
        take_commands(process);
        if (process->must_exit)
            _exit(0);
        updated = process->has_new_command;
        process->has_new_command = false;
        if (process->fd < 0)
            return;
        if (updated)
            follow_rings(process);
        if (vote(process) || updated)
            report(process);
    }
}

/* ---- without an agent ---- */

static bool another_daemon_runs(const struct process *process)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    int fd = open(process->lock_file, O_RDWR | O_CLOEXEC);
    bool held;

    if (fd < 0)
        return false;
    held = fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
    close(fd);
    return held;
}

static void outlive_agent(struct process *process)
{
    uint64_t alive_ms = process->voting.command.device_timeout_ms;
    uint64_t until_ms = clock_monotonic_ms() + alive_ms;

    voting_on_agent_gone(&process->voting);
    vote(process);
    while (clock_monotonic_ms() < until_ms && process->attached) {
        struct pollfd core = {.fd = core_fd(process), .events = POLLIN};

        sleep_in_poll(process, &core, 1, ORPHAN_LOOK_MS);
        if (vote(process))
            until_ms = clock_monotonic_ms() + alive_ms;
        if (voting_is_withdrawn(&process->voting) && another_daemon_runs(process))
            return;
    }
}

/* ---- the process ---- */

/* Raises the priority and locks the memory, so that load cannot delay a NO. Failures are ignored. */
static void be_prompt(void)
{
    if (real_time_set(false) != 0)
        (void)setpriority(PRIO_PROCESS, 0, PRIO_MIN);
    (void)mlockall(MCL_CURRENT | MCL_FUTURE);
}

_Noreturn void voter_process_run(int fd, const char *device_name, const char *lock_file)
{
    static struct process process;
    struct sigevent wake = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGCONT};

    voting_init(&process.voting);
    process.fd = fd;
    snprintf(process.device_name, sizeof(process.device_name), "%s", device_name);
    snprintf(process.lock_file, sizeof(process.lock_file), "%s", lock_file);
    process.has_wake_timer = timer_create(CLOCK_BOOTTIME, &wake, &process.wake_timer) == 0;
    be_prompt();
    serve(&process);
    outlive_agent(&process);
    detach(&process);
    _exit(0);
}
