/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/shm_watchdog.h"

#include <dirent.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "common/array.h"
#include "common/log.h"
#include "common/log_writer.h"
#include "common/thread.h"

/* The thread counts its wake-ups, not the time, so a pause of the whole process counts only once. */
#define TICKS_MAX 64

static const struct totem_settings *timeouts;
static int timer_fd, abort_fd, status;
static atomic_uint ticks;
static struct sigaction former_actions[NSIG];
static DIR *descriptors; /* opened in advance: a user can lock the directories above it */

/* Only clients and their listeners have stream sockets. */
void shm_watchdog_disconnect_clients(void)
{
    const struct dirent *entry;

    while (descriptors != NULL && (entry = readdir(descriptors)) != NULL) {
        int fd = atoi(entry->d_name), type;
        socklen_t size = sizeof(type);

        if (fd > STDERR_FILENO && getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) == 0 &&
            type == SOCK_STREAM)
            shutdown(fd, SHUT_RDWR);
    }
}

/* Then the signal takes its former course: a faulty instruction is repeated, and raises it again. */
static void on_crash(int number, siginfo_t *info, void *unused)
{
    (void)unused;
    shm_watchdog_disconnect_clients();
    sigaction(number, &former_actions[number], NULL);
    if (info->si_code <= 0) /* a process has sent it */
        raise(number);
}

/* False: the timer has not expired after all. */
static bool await_tick(void)
{
    struct pollfd fds[] = {{.fd = abort_fd, .events = POLLIN}, {.fd = timer_fd, .events = POLLIN}};
    uint64_t expirations;

    if (poll(fds, 2, -1) > 0 && fds[0].revents != 0)
        abort();
    return read(timer_fd, &expirations, sizeof(expirations)) > 0;
}

static void *run(void *unused)
{
    (void)unused;
    while (!await_tick() || ++ticks < TICKS_MAX)
        continue;
    log_line(LOG_CRIT,
             "Exiting: /proc or /dev/shm has been blocked for so long that this node drops out of the ring. "
             "Look for a process that keeps it locked, for example by means of a FUSE mount");
    shm_watchdog_disconnect_clients();
    log_writer_drain();
    _exit(status);
}

bool shm_watchdog_start(const struct totem_settings *settings, int exit_status)
{
    static const int crashes[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV};
    const struct sigaction action = {.sa_sigaction = on_crash, .sa_flags = SA_SIGINFO};
    pthread_t thread;
    sigset_t signals;

    for (size_t i = 0; i < ARRAY_COUNT(crashes); i++)
        sigaction(crashes[i], &action, &former_actions[crashes[i]]);
    sigemptyset(&signals);
    sigaddset(&signals, SIGABRT);
    pthread_sigmask(SIG_BLOCK, &signals, NULL); /* abort() unblocks it */
    abort_fd = signalfd(-1, &signals, SFD_CLOEXEC);
    timeouts = settings;
    status = exit_status;
    timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
    descriptors = opendir("/proc/self/fd");
    return abort_fd >= 0 && timer_fd >= 0 && descriptors != NULL && thread_start(&thread, run);
}

void shm_watchdog_arm(void)
{
    uint64_t tick_ms = ((uint64_t)timeouts->consensus_ms + timeouts->token_ms / 2) / TICKS_MAX + 1;
    struct timespec tick = {.tv_sec = (time_t)(tick_ms / 1000), .tv_nsec = (long)(tick_ms % 1000) * 1000000};

    (void)timerfd_settime(timer_fd, 0, &(struct itimerspec){tick, tick}, NULL);
}

void shm_watchdog_disarm(void)
{
    (void)timerfd_settime(timer_fd, 0, &(struct itimerspec){0}, NULL);
    while (ticks >= TICKS_MAX)
        pause(); /* too late: the thread disconnects the clients, and then ends the process */
}

void shm_watchdog_reset(void)
{
    ticks = 0;
}
