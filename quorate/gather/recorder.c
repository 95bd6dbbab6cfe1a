/* SPDX-License-Identifier: BSD-3-Clause */
/* The recorder writes the event log. It is a separate process, so that a hung query cannot delay it. */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <corosync/votequorum.h>

#include "common/os/event_log.h"
#include "common/os/qb_listener.h"
#include "quorate/gather/gather.h"

/* The interval between attempts to connect to corosync, and between polls of the device's vote. */
#define LOOK_MS 200
#define READY_FD (STDERR_FILENO + 1)
#define END_S 2

static volatile sig_atomic_t is_ending;
/* The vote that was last logged, or -1 if no vote has been logged since corosync started. */
static int logged_vote = -1;

/*
 * Polls the device's vote, and logs any change. Polling is needed because votequorum sends a notification
 * only if quorum changes too. Our device logs its own changes, but upstream's device does not, and a killed
 * device cannot.
 */
static void look_at_vote(votequorum_handle_t votequorum)
{
    struct votequorum_info info;
    bool has_vote, is_registered;

    if (votequorum_getinfo(votequorum, 0, &info) != CS_OK)
        return;
    has_vote = (info.flags & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE) != 0;
    is_registered = (info.flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED) != 0;
    if (logged_vote == has_vote || (logged_vote < 0 && !is_registered))
        return;
    logged_vote = has_vote;
    event_log_vote(has_vote, is_registered ? "" : EVENT_LOG_DEVICE_STOPPED);
}

static void on_members(votequorum_handle_t votequorum, uint64_t context, votequorum_ring_id_t ring,
                       uint32_t count, uint32_t ids[])
{
    (void)votequorum;
    (void)context;
    (void)ring;
    event_log_members(ids, count);
}

/* Logs why nodes are missing. Without a device, nothing tells a shutdown from a crash. */
static void log_missing(votequorum_handle_t votequorum, uint32_t count, const votequorum_node_t nodes[])
{
    struct missing_nodes missing = {0};

    for (uint32_t i = 0; i < count && logged_vote >= 0; i++) {
        struct votequorum_info info;

        if (nodes[i].nodeid != 0 && nodes[i].state != VOTEQUORUM_NODESTATE_MEMBER &&
            votequorum_getinfo(votequorum, nodes[i].nodeid, &info) == CS_OK && info.qdevice_votes > 0)
            event_log_add_missing(&missing, nodes[i].nodeid,
                                  (info.flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED) != 0);
    }
    event_log_missing(&missing, "");
}

static void on_quorum(votequorum_handle_t votequorum, uint64_t context, uint32_t quorate, uint32_t count,
                      votequorum_node_t nodes[])
{
    (void)context;
    look_at_vote(votequorum);
    event_log_quorum(quorate != 0);
    log_missing(votequorum, count, nodes);
}

/* Tells the waiting parent that recording has begun, by closing the pipe. */
static void say_ready(void)
{
    static bool said;

    if (!said)
        close(READY_FD);
    said = true;
}

/* Logs notifications until corosync exits or SIGTERM arrives. Returns false if corosync is not running. */
static bool track(void)
{
    votequorum_callbacks_t callbacks = {.votequorum_quorum_notify_fn = on_quorum,
                                        .votequorum_nodelist_notify_fn = on_members};
    struct pollfd wait = {.events = POLLIN};
    votequorum_handle_t votequorum;
    cs_error_t result;

    if (qb_listener_check("votequorum", NULL) != Q_OK ||
        votequorum_initialize(&votequorum, &callbacks) != CS_OK)
        return false;
    if (qb_connections_check("votequorum", NULL, NULL) == Q_OK &&
        votequorum_fd_get(votequorum, &wait.fd) == CS_OK &&
        votequorum_trackstart(votequorum, 0, CS_TRACK_CHANGES) == CS_OK) {
        do {
            (void)poll(&wait, 1, LOOK_MS);
            result = votequorum_dispatch(votequorum, CS_DISPATCH_ALL);
            look_at_vote(votequorum);
            say_ready();
        } while ((result == CS_OK || result == CS_ERR_TRY_AGAIN) && (wait.revents & POLLHUP) == 0 &&
                 !is_ending);
        if (!is_ending)
            event_log_stopped();
        logged_vote = -1;
    }
    votequorum_finalize(votequorum);
    return true;
}

static void on_term(int number)
{
    (void)number;
    is_ending = true;
    alarm(END_S); /* in case corosync hangs */
}

static _Noreturn void record(pid_t parent, int ready)
{
    bool has_run = false;

    signal(SIGTERM, on_term);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (getppid() != parent)
        _exit(0);
    setsid(); /* Ctrl-Z on `quorate watch` must not stop the one process that logs notifications */
    dup2(ready, READY_FD);
    closefrom(READY_FD + 1);
    if (!event_log_open(EVENT_LOG_RECORDER)) {
        fprintf(stderr, "quorate: Changes of quorum are not recorded. Cannot write to %s: %s.\n",
                EVENT_LOG_DIRECTORY, strerror(errno));
        _exit(1);
    }
    while (!is_ending) {
        has_run = track() || has_run;
        if (has_run && !is_ending && access(CORE_PID_FILE, F_OK) != 0) {
            event_log_exited();
            has_run = false;
        }
        say_ready();
        if (!is_ending)
            (void)poll(NULL, 0, LOOK_MS);
    }
    event_log_close();
    _exit(0);
}

void gather_keep_recording(uint64_t timeout_ms)
{
    static pid_t recorder;
    pid_t parent = getpid();
    int ends[2], status;

    if (recorder > 0 &&
        (waitpid(recorder, &status, WNOHANG) != recorder || (WIFEXITED(status) && WEXITSTATUS(status) != 0)))
        return;
    recorder = 0;
    if (pipe(ends) != 0)
        return;
    recorder = fork();
    if (recorder == 0)
        record(parent, ends[1]);
    close(ends[1]);
    (void)poll(&(struct pollfd){.fd = ends[0], .events = POLLIN}, 1, (int)timeout_ms);
    close(ends[0]);
}
