/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/core/group.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <corosync/cpg.h>

#include "common/log/condition.h"
#include "common/log/log.h"
#include "common/os/qb_listener.h"
#include "qdevice/helper.h"

#define GROUP_NAME "quorate-device"
#define MESSAGE_SIZE_MAX 128 /* a longer message is truncated, and the agent then rejects it */
#define TRY_AGAIN_MS 20
#define NO_CORE_MS 500
#define RESTART_MS 1000

/* A packet from the helper to the daemon. Packets in the other direction are just the message to send. */
struct report {
    uint32_t sender; /* the sender's node ID, or 0 for a change of the members */
    uint32_t count;  /* the length of u.bytes or u.members */
    union {
        uint8_t bytes[MESSAGE_SIZE_MAX];
        uint32_t members[CPG_MEMBERS_MAX];
    } u;
};

/* ---- the helper process ---- */

static void tell_daemon(cpg_handle_t cpg, const struct report *report)
{
    void *fd;

    if (cpg_context_get(cpg, &fd) != CS_OK || send(*(int *)fd, report, sizeof(*report), MSG_NOSIGNAL) < 0)
        _exit(1);
}

static void on_message(cpg_handle_t cpg, const struct cpg_name *name, uint32_t node_id, uint32_t pid,
                       void *bytes, size_t size)
{
    struct report report = {.sender = node_id, .count = (uint32_t)MIN(size, MESSAGE_SIZE_MAX)};

    (void)name, (void)pid;
    memcpy(report.u.bytes, bytes, report.count);
    tell_daemon(cpg, &report);
}

static void on_members(cpg_handle_t cpg, const struct cpg_name *name, const struct cpg_address *members,
                       size_t member_count, const struct cpg_address *left, size_t left_count,
                       const struct cpg_address *joined, size_t joined_count)
{
    struct report report = {.count = (uint32_t)MIN(member_count, CPG_MEMBERS_MAX)};

    (void)name, (void)left, (void)left_count, (void)joined, (void)joined_count;
    for (uint32_t i = 0; i < report.count; i++)
        report.u.members[i] = members[i].nodeid;
    tell_daemon(cpg, &report);
}

static bool join(cpg_handle_t *cpg)
{
    static cpg_callbacks_t callbacks = {.cpg_deliver_fn = on_message, .cpg_confchg_fn = on_members};
    static const struct cpg_name name = {sizeof(GROUP_NAME) - 1, GROUP_NAME};
    cs_error_t result;

    while (qb_listener_check("cpg", NULL) != Q_OK || cpg_initialize(cpg, &callbacks) != CS_OK)
        poll(NULL, 0, NO_CORE_MS);
    if (qb_connections_check("cpg", NULL, NULL) != Q_OK)
        return false;
    while ((result = cpg_join(*cpg, &name)) == CS_ERR_TRY_AGAIN)
        poll(NULL, 0, TRY_AGAIN_MS);
    return result == CS_OK;
}

/* Relays messages between the daemon and the CPG group, until the core or the daemon has gone. */
static void relay(cpg_handle_t cpg, int fd)
{
    struct pollfd fds[2] = {{.fd = fd, .events = POLLIN}, {.events = POLLIN}};
    uint8_t bytes[MESSAGE_SIZE_MAX];
    struct iovec waiting = {bytes, 0};
    cs_error_t result = cpg_fd_get(cpg, &fds[1].fd);

    while (result == CS_OK || result == CS_ERR_TRY_AGAIN) {
        int wait_ms = waiting.iov_len > 0 ? TRY_AGAIN_MS : -1;

        if (poll(fds, 2, wait_ms) < 0)
            continue;
        if (fds[0].revents != 0) {
            ssize_t size = recv(fd, bytes, sizeof(bytes), 0);

            if (size <= 0)
                return;
            waiting.iov_len = (size_t)size;
        }
        result = cpg_dispatch(cpg, CS_DISPATCH_ALL);
        if ((fds[1].revents & (POLLHUP | POLLNVAL)) != 0)
            return;
        if (waiting.iov_len == 0 || result != CS_OK)
            continue;
        result = cpg_mcast_joined(cpg, CPG_TYPE_AGREED, &waiting, 1);
        if (result == CS_OK)
            waiting.iov_len = 0;
    }
}

static _Noreturn void run_helper(int fd, pid_t daemon)
{
    cpg_handle_t cpg;

    /*
     * Exit when the daemon does. While we are in the group, the other device assumes that our daemon is
     * running.
     */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == daemon && join(&cpg) &&
        cpg_context_set(cpg, &fd) == CS_OK)
        relay(cpg, fd);
    _exit(0);
}

/* ---- the daemon's side ---- */

static void stop_helper(struct group *group)
{
    if (group->pid <= 0)
        return;
    qb_loop_poll_del(group->loop, group->fd);
    close(group->fd);
    helper_kill(group->pid);
    group->pid = 0;
}

static void restart_later(struct group *group)
{
    stop_helper(group);
    loop_timer_set_in_ms(&group->restart_timer, RESTART_MS);
}

static int32_t on_readable(int32_t fd, int32_t revents, void *data)
{
    struct agent_event event = {.type = AGENT_EV_GROUP, .u.group = {NULL, 0}};
    struct group *group = data;
    struct report report;
    ssize_t size = recv(fd, &report, sizeof(report), MSG_DONTWAIT);

    (void)revents;
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return 0;
    if (size != (ssize_t)sizeof(report)) {
        log_line(LOG_INFO, "Lost the devices' CPG group; joining it again");
        restart_later(group);
    } else if (report.sender == 0) {
        event.u.group.members = report.u.members;
        event.u.group.member_count = report.count;
    } else {
        event.type = AGENT_EV_GROUP_MESSAGE;
        event.u.group_message.node_id = report.sender;
        event.u.group_message.bytes = (struct wire_bytes){report.u.bytes, report.count};
    }
    group->on_event(group->context, &event);
    return 0;
}

static void start_helper(void *data)
{
    struct group *group = data;
    pid_t daemon = getpid();

    group->pid = helper_fork("qdevice-group", 0, &group->fd);
    if (group->pid == 0)
        run_helper(group->fd, daemon);
    if (group->pid > 0 &&
        qb_loop_poll_add(group->loop, QB_LOOP_MED, group->fd, POLLIN, group, on_readable) == 0) {
        condition_clear(CONDITION_GROUP_PROCESS);
        return;
    }
    condition_set(CONDITION_GROUP_PROCESS, LOG_ERR,
                  "Cannot start the process for the devices' CPG group, trying again: %s", strerror(errno));
    restart_later(group);
}

enum q_err group_init(struct group *group, qb_loop_t *loop,
                      void (*on_event)(void *context, struct agent_event *event), void *context)
{
    *group = (struct group){.loop = loop, .on_event = on_event, .context = context};
    return loop_timer_open(&group->restart_timer, loop, QB_LOOP_LOW, start_helper, group);
}

void group_join(struct group *group)
{
    start_helper(group);
}

/* If the helper has stopped reading, it is killed. on_readable() then notices that, and replaces it. */
void group_send(struct group *group, const uint8_t *bytes, size_t size)
{
    if (group->pid > 0 && send(group->fd, bytes, size, MSG_DONTWAIT | MSG_NOSIGNAL) < 0)
        kill(group->pid, SIGKILL);
}

void group_leave(struct group *group)
{
    loop_timer_close(&group->restart_timer);
    stop_helper(group);
}
