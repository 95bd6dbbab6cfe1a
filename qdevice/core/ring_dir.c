/* SPDX-License-Identifier: BSD-3-Clause */
#include "qdevice/core/ring_dir.h"

#include <errno.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unistd.h>

#include "common/os/file.h"
#include "common/os/thread.h"

#define INTERVAL_S 2

static char path[PATH_MAX];
static atomic_int last_error;

static void *watch(void *unused)
{
    bool has_existed = false;

    /* Ignore a directory that has never existed. Corosync is running, so it must be using another one. */
    for (;; sleep(INTERVAL_S)) {
        int error = file_has_room(path) ? 0 : errno;

        has_existed = has_existed || error != ENOENT;
        last_error = has_existed && error != EACCES ? error : 0;
    }
    return unused;
}

void ring_dir_watch(const char *directory)
{
    pthread_t thread;

    if (path[0] != '\0')
        return;
    snprintf(path, sizeof(path), "%s", directory != NULL ? directory : Q_STATEDIR "/corosync");
    if (thread_start(&thread, watch, NULL))
        pthread_detach(thread);
}

const char *ring_dir_path(void)
{
    return path;
}

int ring_dir_error(void)
{
    return last_error;
}
