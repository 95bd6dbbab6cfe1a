/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/watchdog.h"

#include <dirent.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "common/array.h"
#include "common/log.h"
#include "common/log_writer.h"
#include "common/thread.h"

/* The thread counts its wake-ups, not the time, so a pause of the whole process counts only once. */
#define TICKS_MAX 64
#define SECOND_MS 1000

static const struct totem_settings *timeouts;
static int timer_fd, status;
static atomic_uint ticks;                /* spent in /dev/shm */
static atomic_uint seconds, seconds_max; /* since the last feeding */
static struct sigaction former_actions[NSIG];
static DIR *descriptors; /* opened in advance: a user can lock the directories above it */

/* Only clients and their listeners have stream sockets. */
void watchdog_disconnect_clients(void)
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
    watchdog_disconnect_clients();
    sigaction(number, &former_actions[number], NULL);
    if (info->si_code <= 0) /* a process has sent it */
        raise(number);
}

/* Waits for a tick, or for a second. Returns what is wrong, or NULL. */
static const char *look(void)
{
    struct pollfd timer = {.fd = timer_fd, .events = POLLIN};
    uint64_t expirations;

    if (poll(&timer, 1, SECOND_MS) == 0 && ++seconds > seconds_max && seconds_max > 0)
        return "the daemon has hung for too long. Look for a disk, a directory or a name server that does "
               "not answer";
    if (read(timer_fd, &expirations, sizeof(expirations)) > 0 && ++ticks >= TICKS_MAX)
        return "/proc or /dev/shm has been blocked for so long that this node drops out of the ring. Look "
               "for a process that keeps it locked, for example by means of a FUSE mount";
    return NULL;
}

static void *run(void *unused)
{
    const char *trouble;

    (void)unused;
    while ((trouble = look()) == NULL)
        continue;
    log_line(LOG_CRIT, "Exiting: %s", trouble);
    watchdog_disconnect_clients();
    log_writer_drain();
    _exit(status);
}

bool watchdog_start(const struct totem_settings *settings, int exit_status)
{
    static const int crashes[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV};
    const struct sigaction action = {.sa_sigaction = on_crash, .sa_flags = SA_SIGINFO};
    pthread_t thread;

    for (size_t i = 0; i < ARRAY_COUNT(crashes); i++)
        sigaction(crashes[i], &action, &former_actions[crashes[i]]);
    timeouts = settings;
    status = exit_status;
    timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
    descriptors = opendir("/proc/self/fd");
    return timer_fd >= 0 && descriptors != NULL && thread_start(&thread, run, NULL);
}

void watchdog_feed(uint64_t limit_ms)
{
    seconds = 0;
    seconds_max = (unsigned)((limit_ms + SECOND_MS - 1) / SECOND_MS);
}

void watchdog_enter_shm(void)
{
    uint64_t tick_ms = ((uint64_t)timeouts->consensus_ms + timeouts->token_ms / 2) / TICKS_MAX + 1;
    struct timespec tick = {.tv_sec = (time_t)(tick_ms / 1000), .tv_nsec = (long)(tick_ms % 1000) * 1000000};

    (void)timerfd_settime(timer_fd, 0, &(struct itimerspec){tick, tick}, NULL);
}

void watchdog_leave_shm(void)
{
    (void)timerfd_settime(timer_fd, 0, &(struct itimerspec){0}, NULL);
    while (ticks >= TICKS_MAX)
        pause(); /* too late: the thread disconnects the clients, and then ends the process */
}

void watchdog_forget_stalls(void)
{
    ticks = 0;
}
