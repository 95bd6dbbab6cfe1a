/* SPDX-License-Identifier: BSD-3-Clause */
/* Reads and writes whole files. All functions block. On failure they return false, with errno set. */
#ifndef QUORATE_COMMON_OS_FILE_H
#define QUORATE_COMMON_OS_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>

#include "common/base/buf.h"

/*
 * Appends the contents of an open file to `bytes`, and closes the file. Fails with EFBIG if it has more than
 * `limit` bytes. On success a NUL follows the contents, but is not counted in bytes->size. Free the buffer
 * after a failure too.
 */
bool file_read(int fd, size_t limit, struct q_buf *bytes);

/* Reads a file by its path like file_read, up to 16 MiB. */
bool file_read_path(const char *path, struct q_buf *bytes);

/* Writes all the bytes to a descriptor, which stays open. */
bool file_write_all(int fd, const void *bytes, size_t size);

/* Writes a new file with mode 0600. An existing file is removed first, because another user may own it. */
bool file_write(int directory_fd, const char *name, const void *bytes, size_t size);

/* Writes like file_write, and flushes. Owner, group and mode are those of `like`, unless that is NULL. */
bool file_write_durably(int directory_fd, const char *name, const void *bytes, size_t size,
                        const struct stat *like);

/* Gives an open file or directory the owner, group and mode of `like`. An ID of -1 stays as it is. */
bool file_set_access(int fd, const struct stat *like);

/*
 * Writes the file as `name_new`, and renames it to `name`, so that readers never see a partial file. A
 * failure removes `name_new`.
 */
bool file_replace(int directory_fd, const char *name, const char *name_new, const void *bytes, size_t size);

/* Replaces like file_replace, and flushes: after a power failure the file is the old or the new one. */
bool file_replace_durably(int directory_fd, const char *name, const char *name_new, const void *bytes,
                          size_t size);

/* Replaces the file at `path` like file_replace_durably, by way of PATH.new. */
bool file_replace_path_durably(const char *path, const void *bytes, size_t size);

/* Flushes the directory that contains `path`. Until then, a power failure may undo a creation or rename. */
bool file_sync_parent(const char *path);

/* Creates a directory unless the path exists, and then tries to flush its parent. */
bool file_make_directory(const char *path, mode_t mode);

/*
 * Returns whether root could create a file in this directory, without writing anything. If the disk is full,
 * errno is ENOSPC.
 */
bool file_has_room(const char *directory);

/*
 * Returns false only if the path is known not to exist. Any other error, as from a broken mount, gives true.
 */
bool file_may_exist(const char *path);

#endif
