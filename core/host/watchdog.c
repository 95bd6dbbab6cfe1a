/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/host/watchdog.h"

#include <dirent.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/log/log.h"
#include "common/log/writer.h"
#include "common/os/thread.h"

#define SECOND_MS 1000

static int status;
/*
 * The seconds since the last watchdog_feed(), and their limit. The thread counts its wake-ups instead of
 * reading the clock, so a pause of the whole process counts as only one second.
 */
static atomic_uint seconds, seconds_max;

/* Shuts down every stream socket of the process. Only clients and their listeners use such sockets. */
void watchdog_disconnect_clients(void)
{
    DIR *descriptors = opendir("/proc/self/fd");
    const struct dirent *entry;

    if (descriptors == NULL)
        return;
    while ((entry = readdir(descriptors)) != NULL) {
        int fd = atoi(entry->d_name), type;
        socklen_t size = sizeof(type);

        if (fd > STDERR_FILENO && getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) == 0 &&
            type == SOCK_STREAM)
            shutdown(fd, SHUT_RDWR);
    }
    closedir(descriptors);
}

static void *run(void *unused)
{
    (void)unused;
    do
        poll(NULL, 0, SECOND_MS);
    while (++seconds <= seconds_max || seconds_max == 0);
    log_line(LOG_CRIT, "Main loop blocked for %u s; exiting. Check storage and DNS.", (unsigned)seconds_max);
    watchdog_disconnect_clients();
    log_writer_drain();
    _exit(status);
}

bool watchdog_start(int exit_status)
{
    pthread_t thread;

    status = exit_status;
    return thread_start(&thread, run, NULL);
}

void watchdog_feed(uint64_t limit_ms)
{
    seconds = 0;
    seconds_max = (unsigned)((limit_ms + SECOND_MS - 1) / SECOND_MS);
}
