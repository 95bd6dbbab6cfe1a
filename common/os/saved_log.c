/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/saved_log.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/os/file.h"
#include "common/os/thread.h"

/* Appends with a single write(), so that the lines of several writers do not mix. */
static void append(const char *path, off_t full_size, const void *lines, size_t size, bool flush)
{
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    char old_path[PATH_MAX];
    bool is_new;

    if (fd < 0)
        return;
    is_new = lseek(fd, 0, SEEK_END) == 0;
    snprintf(old_path, sizeof(old_path), "%s" SAVED_LOG_OLD, path);
    if (write(fd, lines, size) > 0 && lseek(fd, 0, SEEK_CUR) > full_size)
        (void)rename(path, old_path);
    if (flush) {
        (void)fsync(fd);
        if (is_new)
            (void)file_sync_parent(path);
    }
    close(fd);
}

void saved_log_append_now(const char *path, off_t full_size, const void *lines, size_t size)
{
    append(path, full_size, lines, size, false);
}

/* Runs the saver thread, which writes the queue to the disk. */
static void *save(void *context)
{
    const struct saved_log *log = context;
    char packet[SAVED_LOG_PACKET_SIZE];
    ssize_t size;

    while ((size = recv(log->queue[0], packet, sizeof(packet), 0)) > 0) {
        (void)file_make_directory(log->directory, log->directory_mode);
        append(log->path, log->full_size, packet, (size_t)size, true);
    }
    return NULL;
}

void saved_log_start(struct saved_log *log)
{
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, log->queue) != 0)
        return;
    log->is_started = thread_start(&log->saver, save, log);
    if (log->is_started)
        return;
    close(log->queue[0]);
    close(log->queue[1]);
}

bool saved_log_send(const struct saved_log *log, const void *lines, size_t size)
{
    return log->is_started && send(log->queue[1], lines, size, MSG_DONTWAIT | MSG_NOSIGNAL) == (ssize_t)size;
}

void saved_log_stop(struct saved_log *log)
{
    struct timespec limit;

    if (!log->is_started || shutdown(log->queue[1], SHUT_WR) != 0)
        return;
    log->is_started = false;
    /* Not pthread_clockjoin_np(), which ThreadSanitizer does not recognise as a join. */
    clock_gettime(CLOCK_REALTIME, &limit);
    limit.tv_sec++;
    if (pthread_timedjoin_np(log->saver, NULL, &limit) != 0)
        return;
    close(log->queue[0]);
    close(log->queue[1]);
}
