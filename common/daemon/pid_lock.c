/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/daemon/pid_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static void take_identity(const struct stat *status, struct pid_lock_trace *trace)
{
    trace->exists = true;
    trace->device = status->st_dev;
    trace->inode = status->st_ino;
    trace->modified_ns = (int64_t)status->st_mtim.tv_sec * 1000000000 + status->st_mtim.tv_nsec;
}

/* Creates the file's directory if it is missing, one level only. Returns mkdir's errno, or 0. */
static int prepare_directory(const char *path, struct pid_lock_trace *before)
{
    char *copy = strdup(path);
    struct stat status;
    const char *directory;
    int error = 0;

    if (copy == NULL)
        return ENOMEM;
    directory = dirname(copy);
    if (stat(directory, &status) == 0)
        take_identity(&status, before);
    else if (mkdir(directory, 0770) != 0 && errno != EEXIST)
        error = errno;
    free(copy);
    return error;
}

static enum q_err fail_to_open(const char *path, int error, struct q_failure *why)
{
    if (error == EACCES && geteuid() != 0)
        return q_fail(why, Q_ERR_IO,
                      "Cannot open lock file %s: %s. Start the daemon with systemctl, or with sudo", path,
                      strerror(error));
    return q_fail(why, Q_ERR_IO, "Cannot open lock file %s: %s", path, strerror(error));
}

static void read_trace(int fd, struct pid_lock_trace *trace)
{
    struct stat status;
    char text[32];
    ssize_t count;
    char *end;

    *trace = (struct pid_lock_trace){.pid = -1};
    if (fstat(fd, &status) != 0)
        return;
    take_identity(&status, trace);
    count = pread(fd, text, sizeof(text) - 1, 0);
    if (count <= 0)
        return;
    text[count] = '\0';
    trace->pid = strtoll(text, &end, 10);
    if (end == text || (*end != '\n' && *end != '\0'))
        trace->pid = -1;
}

bool pid_lock_trace_equal(const struct pid_lock_trace *a, const struct pid_lock_trace *b)
{
    return a->exists && b->exists && a->device == b->device && a->inode == b->inode &&
           a->modified_ns == b->modified_ns && a->pid == b->pid;
}

/*
 * Returns whether `fd` is still the file at `path`. A previous holder may have removed the file between our
 * open and our lock.
 */
static bool is_still_at(int fd, const char *path)
{
    struct stat opened, present;

    return fstat(fd, &opened) == 0 && stat(path, &present) == 0 && opened.st_dev == present.st_dev &&
           opened.st_ino == present.st_ino;
}

/* Closes `fd` and returns `err`, for the error paths of pid_lock_take(). */
static enum q_err close_with(int fd, enum q_err err)
{
    close(fd);
    return err;
}

enum q_err pid_lock_take(struct pid_lock *lock, const char *path, struct q_failure *why)
{
    struct flock request = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    char text[32];
    int length, directory_error;
    bool existed;
    int fd;

    memset(lock, 0, sizeof(*lock));
    lock->fd = -1;
    lock->before.pid = lock->directory_before.pid = -1;
    directory_error = prepare_directory(path, &lock->directory_before);
    fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    existed = fd >= 0;
    if (fd < 0 && errno == ENOENT)
        fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0640);
    if (fd < 0)
        return fail_to_open(path, directory_error != 0 ? directory_error : errno, why);
    if (fcntl(fd, F_SETLK, &request) != 0) {
        if (errno == EACCES || errno == EAGAIN)
            return close_with(
                fd, q_fail(why, Q_ERR_BUSY, "This daemon runs already, and holds the lock file %s", path));
        return close_with(fd, q_fail(why, Q_ERR_IO, "Cannot lock %s: %s", path, strerror(errno)));
    }
    if (!is_still_at(fd, path))
        return close_with(
            fd, q_fail(why, Q_ERR_BUSY, "Another instance is just stopping: lock file %s was removed", path));
    if (existed)
        read_trace(fd, &lock->before);

    length = snprintf(text, sizeof(text), "%ld\n", (long)getpid());
    if (ftruncate(fd, 0) != 0 || pwrite(fd, text, (size_t)length, 0) != length)
        return close_with(fd, q_fail(why, Q_ERR_IO, "Cannot write lock file %s: %s", path, strerror(errno)));
    read_trace(fd, &lock->own);
    lock->path = strdup(path);
    if (lock->path == NULL)
        return close_with(fd, q_fail(why, Q_ERR_NO_MEMORY, "Out of memory"));
    lock->fd = fd;
    return Q_OK;
}

pid_t pid_lock_holder(const char *path)
{
    struct flock request = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    bool is_held = fd >= 0 && fcntl(fd, F_GETLK, &request) == 0 && request.l_type != F_UNLCK;

    if (fd >= 0)
        close(fd);
    if (!is_held)
        return -1;
    return request.l_pid > 0 ? request.l_pid : 0;
}

bool pid_lock_is_held(const char *path)
{
    return pid_lock_holder(path) >= 0;
}

void pid_lock_remove(struct pid_lock *lock, struct pid_lock_trace *directory)
{
    struct stat status;

    *directory = (struct pid_lock_trace){.pid = -1};
    if (lock->fd < 0)
        return;
    /* Remove the file while we still hold the lock, so that it cannot belong to another instance. */
    unlink(lock->path);
    if (stat(dirname(lock->path), &status) == 0)
        take_identity(&status, directory);
}

void pid_lock_release(struct pid_lock *lock)
{
    if (lock->fd < 0)
        return;
    close(lock->fd);
    free(lock->path);
    lock->fd = -1;
    lock->path = NULL;
}
