/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define CHUNK_SIZE 16384
#define FILE_SIZE_MAX ((size_t)16 << 20)

static bool close_with(int fd, bool good)
{
    int error = errno;

    if (close(fd) != 0 && good)
        return false;
    errno = error;
    return good;
}

bool file_read(int fd, size_t limit, struct q_buf *bytes)
{
    size_t before = bytes->size;
    ssize_t got;

    do {
        uint8_t *room = q_buf_reserve(bytes, CHUNK_SIZE);

        got = room != NULL ? read(fd, room, CHUNK_SIZE) : -1;
        if (got > 0)
            q_buf_commit(bytes, (size_t)got);
        if (bytes->size - before > limit) {
            errno = EFBIG;
            got = -1;
        }
    } while (got > 0 || (got < 0 && errno == EINTR));
    return close_with(fd, got == 0);
}

bool file_read_path(const char *path, struct q_buf *bytes)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    uint8_t *end;

    if (fd < 0 || !file_read(fd, FILE_SIZE_MAX, bytes))
        return false;
    end = q_buf_reserve(bytes, 1);
    if (end != NULL)
        *end = '\0';
    return end != NULL;
}

bool file_write(int directory_fd, const char *name, const void *bytes, size_t size)
{
    const char *next = bytes;
    int fd;

    (void)unlinkat(directory_fd, name, 0);
    fd = openat(directory_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return false;
    while (size > 0) {
        ssize_t done = write(fd, next, size);

        if (done < 0 && errno != EINTR)
            return close_with(fd, false);
        next += done > 0 ? done : 0;
        size -= done > 0 ? (size_t)done : 0;
    }
    return close_with(fd, true);
}

bool file_replace(int directory_fd, const char *name, const char *name_new, const void *bytes, size_t size)
{
    return file_write(directory_fd, name_new, bytes, size) &&
           renameat(directory_fd, name_new, directory_fd, name) == 0;
}

bool file_replace_durably(int directory_fd, const char *name, const char *name_new, const void *bytes,
                          size_t size)
{
    int fd = file_write(directory_fd, name_new, bytes, size)
                 ? openat(directory_fd, name_new, O_RDONLY | O_CLOEXEC)
                 : -1;

    return fd >= 0 && close_with(fd, fsync(fd) == 0) &&
           renameat(directory_fd, name_new, directory_fd, name) == 0 && fsync(directory_fd) == 0;
}

bool file_has_room(const char *directory)
{
    struct statvfs disk;

    if (access(directory, W_OK) != 0 || statvfs(directory, &disk) != 0)
        return false;
    errno = ENOSPC;
    return (disk.f_blocks == 0 || disk.f_bfree > 0) && (disk.f_files == 0 || disk.f_ffree > 0);
}

bool file_may_exist(const char *path)
{
    return access(path, F_OK) == 0 || errno != ENOENT;
}
