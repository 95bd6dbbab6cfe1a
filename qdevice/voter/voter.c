/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The daemon's side of the voter: starts it, sends commands, receives reports. The process itself is
 * process.c.
 */
#include "qdevice/helper.h"
#include "qdevice/voter/voter.h"

#include <errno.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include "qdevice/voter/process.h"

#define REAP_MS 100 /* a killed process normally ends at once */

enum q_err voter_start(struct voter *voter, const char *device_name, const char *lock_file)
{
    voter->pid = helper_fork("qdevice-voter", SOCK_NONBLOCK, &voter->fd);
    if (voter->pid == 0)
        voter_process_run(voter->fd, device_name, lock_file);
    return voter->pid > 0 ? Q_OK : Q_ERR_IO;
}

enum q_err voter_tell(struct voter *voter, const struct voting_command *command)
{
    if (send(voter->fd, command, sizeof(*command), MSG_NOSIGNAL) == (ssize_t)sizeof(*command))
        return Q_OK;
    return errno == EAGAIN || errno == EWOULDBLOCK || errno == ENOBUFS ? Q_ERR_AGAIN : Q_ERR_CLOSED;
}

enum q_err voter_hear(struct voter *voter, struct voting_report *report)
{
    ssize_t size = recv(voter->fd, report, sizeof(*report), 0);

    if (size == (ssize_t)sizeof(*report))
        return Q_OK;
    return size < 0 && (errno == EAGAIN || errno == EINTR) ? Q_ERR_AGAIN : Q_ERR_CLOSED;
}

static void close_socket(struct voter *voter)
{
    if (voter->fd >= 0)
        close(voter->fd);
    voter->fd = -1;
}

void voter_kill(struct voter *voter)
{
    if (voter->pid > 0)
        helper_kill(voter->pid);
    close_socket(voter);
    voter->pid = -1;
}

void voter_stop(struct voter *voter, uint32_t timeout_ms)
{
    struct voting_command end = {.end = true};
    pid_t pid = voter->pid;

    if (pid < 0)
        return;
    (void)voter_tell(voter, &end);
    close_socket(voter);
    if (!helper_reap(pid, timeout_ms)) {
        voter_kill(voter);
        (void)helper_reap(pid, REAP_MS);
    }
    voter->pid = -1;
}
