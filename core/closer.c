/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/closer.h"

#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/thread.h"

#define WAITING_MAX 32

static pthread_t thread;
static int queue[2]; /* a pipe of descriptors' numbers */

static void on_signal(int number)
{
    (void)number;
}

static void *run(void *unused)
{
    sigset_t hurry;
    int fd;

    sigemptyset(&hurry);
    sigaddset(&hurry, SIGURG);
    pthread_sigmask(SIG_UNBLOCK, &hurry, NULL);
    (void)pthread_setschedparam(pthread_self(), SCHED_OTHER, &(struct sched_param){0});
    while (read(queue[0], &fd, sizeof(fd)) == (ssize_t)sizeof(fd))
        close(fd);
    return unused;
}

bool closer_start(void)
{
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};

    return sigaction(SIGURG, &action, NULL) == 0 && pipe2(queue, O_CLOEXEC) == 0 &&
           thread_start(&thread, run);
}

/* -1: unknown, as for a listener. */
static int unread_bytes(int fd)
{
    int count;

    return ioctl(fd, FIONREAD, &count) == 0 ? count : -1;
}

void closer_take(int fd)
{
    /* Nothing can arrive after this, and descriptors travel only with bytes. */
    shutdown(fd, SHUT_RDWR);
    if (unread_bytes(fd) == 0 || write(queue[1], &fd, sizeof(fd)) != (ssize_t)sizeof(fd))
        close(fd);
}

bool closer_is_behind(void)
{
    return unread_bytes(queue[0]) >= WAITING_MAX * (int)sizeof(int);
}

void closer_hurry(void)
{
    pthread_kill(thread, SIGURG);
}
