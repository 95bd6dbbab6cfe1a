/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/daemon/daemonize.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

static int completed_fd = -1;

/* Waits until the child reports success or exits, and then ends the parent with a matching status. */
static _Noreturn void await_child(pid_t child, int fd)
{
    char word;
    int status;

    if (TEMP_FAILURE_RETRY(read(fd, &word, 1)) == 1)
        _exit(0);
    (void)TEMP_FAILURE_RETRY(waitpid(child, &status, 0));
    _exit(WIFEXITED(status) && WEXITSTATUS(status) != 0 ? WEXITSTATUS(status) : 1);
}

enum q_err daemonize_begin(void)
{
    int fds[2];
    pid_t child;

    if (pipe2(fds, O_CLOEXEC) != 0)
        return Q_ERR_IO;
    child = fork();
    if (child < 0) {
        int error = errno;

        close(fds[0]);
        close(fds[1]);
        errno = error;
        return Q_ERR_IO;
    }
    if (child > 0) {
        close(fds[1]);
        await_child(child, fds[0]);
    }
    close(fds[0]);
    completed_fd = fds[1];
    setsid();
    return Q_OK;
}

void daemonize_completed(void)
{
    int null_fd;

    if (completed_fd < 0)
        return;
    null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (null_fd >= 0) {
        dup2(null_fd, 0);
        dup2(null_fd, 1);
        dup2(null_fd, 2);
        if (null_fd > 2)
            close(null_fd);
    }
    /* Ignore an error, which means that the parent has exited. All our daemons ignore SIGPIPE. */
    (void)TEMP_FAILURE_RETRY(write(completed_fd, "1", 1));
    close(completed_fd);
    completed_fd = -1;
}
