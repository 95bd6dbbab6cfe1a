/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/setup/job.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/event_log.h"
#include "quorate/gather/gather.h"

#define LOCK_FILE EVENT_LOG_DIRECTORY "/setup.lock"
#define LOG_FILE EVENT_LOG_DIRECTORY "/setup.log"

/* The bytes of LOCK_FILE. Their locks belong to the open file, so a child process inherits them. */
enum byte {
    WORKING, /* locked by the command that is at work */
    NEXT     /* locked by a command while it waits for WORKING */
};

static int lock_fd = -1;

static bool set_lock(enum byte byte, short type)
{
    const struct flock lock = {.l_type = type, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};

    return fcntl(lock_fd, F_OFD_SETLKW, &lock) == 0;
}

static bool is_locked_by_another(enum byte byte)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};

    return fcntl(lock_fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

enum q_err job_begin(struct q_failure *why)
{
    (void)mkdir(EVENT_LOG_DIRECTORY, 0755);
    lock_fd = open(LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (lock_fd >= 0 && is_locked_by_another(WORKING))
        printf("Stopping an earlier join or leave on this node.\n");
    if (lock_fd < 0 || !set_lock(NEXT, F_WRLCK) || !set_lock(WORKING, F_WRLCK) || !set_lock(NEXT, F_UNLCK))
        return q_fail(why, Q_ERR_IO, "Cannot lock " LOCK_FILE ": %s.", strerror(errno));
    return Q_OK;
}

bool job_is_superseded(void)
{
    return is_locked_by_another(NEXT);
}

enum q_err job_detach(const char *last_line, struct q_failure *why)
{
    int log = open(LOG_FILE, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    pid_t child = -1;

    gather_stop();
    fflush(stdout);
    signal(SIGHUP, SIG_IGN); /* the terminal may close before the child has left its session */
    if (log >= 0 && freopen("/dev/null", "r", stdin) != NULL)
        child = fork();
    if (child < 0)
        return q_fail(why, Q_ERR_IO, "Cannot wait in the background: %s. Add --wait.", strerror(errno));
    if (child > 0) {
        printf("This node finishes by itself within a day, and logs to " LOG_FILE ".\n%s\n", last_line);
        fflush(stdout);
        _exit(0);
    }
    (void)setsid();
    (void)dup2(log, STDOUT_FILENO);
    (void)dup2(log, STDERR_FILENO);
    close(log);
    printf("%s\n", last_line);
    return Q_OK;
}
