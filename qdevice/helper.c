/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/helper.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/alloc.h"
#include "common/base/array.h"

/* The children that have been killed, but not reaped yet. */
static struct {
    pid_t *pids;
    size_t count, capacity;
} killed;

static void keep_only(int fd)
{
    for (int i = 0; i < fd; i++)
        close(i);
    closefrom(fd + 1); /* unlike close_range(), this also works on old kernels */
    /* Open /dev/null as descriptors 0, 1 and 2, because libraries expect those to be open. */
    for (int i = 0; i < 3; i++)
        if (i != fd)
            (void)!open("/dev/null", O_RDWR);
}

pid_t helper_fork(const char *name, int socket_flags, int *fd)
{
    int ends[2];
    pid_t pid;

    *fd = -1;
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | socket_flags, 0, ends) != 0)
        return -1;
    pid = fork();
    if (pid != 0) {
        close(ends[1]);
        if (pid > 0)
            *fd = ends[0];
        else
            close(ends[0]);
        return pid;
    }
    if (name != NULL) {
        setsid();
        prctl(PR_SET_NAME, name);
    }
    signal(SIGINT, name != NULL ? SIG_IGN : SIG_DFL);
    signal(SIGTERM, name != NULL ? SIG_IGN : SIG_DFL);
    signal(SIGHUP, SIG_IGN);
    signal(SIGPIPE, SIG_IGN);
    *fd = ends[1];
    keep_only(*fd);
    return 0;
}

bool helper_reap(pid_t pid, uint32_t timeout_ms)
{
    for (uint32_t waited_ms = 0; waitpid(pid, NULL, WNOHANG) == 0; waited_ms++) {
        if (waited_ms >= timeout_ms)
            return false;
        poll(NULL, 0, 1);
    }
    return true;
}

void helper_kill(pid_t pid)
{
    kill(pid, SIGKILL);
    q_require_memory(ARRAY_HAS_ROOM(killed.pids, killed.count, killed.capacity));
    killed.pids[killed.count++] = pid;
}

void helper_reap_killed(void)
{
    for (size_t i = killed.count; i-- > 0;) {
        if (helper_reap(killed.pids[i], 0))
            ARRAY_REMOVE(killed.pids, killed.count, i);
    }
}
