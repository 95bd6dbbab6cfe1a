/* SPDX-License-Identifier: BSD-3-Clause */
#include "common/os/file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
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
        if (got == 0)
            *room = '\0';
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

    return fd >= 0 && file_read(fd, FILE_SIZE_MAX, bytes);
}

/*
 * Creates a fresh file. Callers must go on with the descriptor, never the name: the directory's owner could
 * replace the name with a link at any time.
 */
static int create(int directory_fd, const char *name)
{
    (void)unlinkat(directory_fd, name, 0);
    return openat(directory_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
}

bool file_write_all(int fd, const void *bytes, size_t size)
{
    const char *next = bytes;

    while (size > 0) {
        ssize_t done = TEMP_FAILURE_RETRY(write(fd, next, size));

        if (done == 0)
            errno = ENOSPC;
        if (done <= 0)
            return false;
        next += done;
        size -= (size_t)done;
    }
    return true;
}

bool file_write(int directory_fd, const char *name, const void *bytes, size_t size)
{
    int fd = create(directory_fd, name);

    return fd >= 0 && close_with(fd, file_write_all(fd, bytes, size));
}

/* Changes only what differs. Proxmox's file system sets owner and mode by itself, and refuses these calls. */
bool file_set_access(int fd, const struct stat *like)
{
    struct stat has;

    if (fstat(fd, &has) != 0)
        return false;
    if ((has.st_uid != like->st_uid || has.st_gid != like->st_gid) &&
        fchown(fd, like->st_uid, like->st_gid) != 0)
        return false;
    return (has.st_mode & ALLPERMS) == (like->st_mode & ALLPERMS) ||
           fchmod(fd, like->st_mode & ALLPERMS) == 0;
}

bool file_write_durably(int directory_fd, const char *name, const void *bytes, size_t size,
                        const struct stat *like)
{
    int fd = create(directory_fd, name);

    if (fd < 0)
        return false;
    if (like != NULL && !file_set_access(fd, like))
        return close_with(fd, false);
    return close_with(fd, file_write_all(fd, bytes, size) && fsync(fd) == 0);
}

/* Removes the temporary file of a replacement that has failed, and keeps errno. Returns false. */
static bool give_up(int directory_fd, const char *name_new)
{
    int error = errno;

    (void)unlinkat(directory_fd, name_new, 0);
    errno = error;
    return false;
}

bool file_replace(int directory_fd, const char *name, const char *name_new, const void *bytes, size_t size)
{
    if (file_write(directory_fd, name_new, bytes, size) &&
        renameat(directory_fd, name_new, directory_fd, name) == 0)
        return true;
    return give_up(directory_fd, name_new);
}

bool file_replace_durably(int directory_fd, const char *name, const char *name_new, const void *bytes,
                          size_t size)
{
    if (file_write_durably(directory_fd, name_new, bytes, size, NULL) &&
        renameat(directory_fd, name_new, directory_fd, name) == 0)
        return fsync(directory_fd) == 0;
    return give_up(directory_fd, name_new);
}

bool file_replace_path_durably(const char *path, const void *bytes, size_t size)
{
    char new_path[PATH_MAX + sizeof(".new")];

    snprintf(new_path, sizeof(new_path), "%s.new", path);
    if (file_write_durably(AT_FDCWD, new_path, bytes, size, NULL) && rename(new_path, path) == 0)
        return file_sync_parent(path);
    return give_up(AT_FDCWD, new_path);
}

bool file_sync_parent(const char *path)
{
    char copy[PATH_MAX];
    int fd;

    snprintf(copy, sizeof(copy), "%s", path);
    fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    /* EINVAL means that this file system cannot flush directories. */
    return fd >= 0 && close_with(fd, fsync(fd) == 0 || errno == EINVAL);
}

bool file_make_directory(const char *path, mode_t mode)
{
    if (mkdir(path, mode) != 0)
        return errno == EEXIST;
    (void)file_sync_parent(path);
    return true;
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
