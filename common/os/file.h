/* SPDX-License-Identifier: BSD-3-Clause */
/* Whole files, read and written at once. All functions block, and return false with errno set. */
#ifndef QUORATE_COMMON_OS_FILE_H
#define QUORATE_COMMON_OS_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>

#include "common/base/buf.h"

/*
 * Appends what an open file holds, and closes it. EFBIG: more than `limit` bytes. On success, the bytes are
 * followed by a terminator, which their size does not count. Free the buffer after a failure too.
 */
bool file_read(int fd, size_t limit, struct q_buf *bytes);

/* Reads a file by its path like file_read, up to 16 MiB. */
bool file_read_path(const char *path, struct q_buf *bytes);

/* Writes all the bytes to a descriptor, which stays open. */
bool file_write_all(int fd, const void *bytes, size_t size);

/* Makes a new file of mode 0600. It never writes to an existing one, which another user may own. */
bool file_write(int directory_fd, const char *name, const void *bytes, size_t size);

/* Writes like file_write, and flushes. Owner, group and mode are those of `like`, unless that is NULL. */
bool file_write_durably(int directory_fd, const char *name, const void *bytes, size_t size,
                        const struct stat *like);

/* Gives an open file or directory the owner, group and mode of `like`. An ID of -1 stays as it is. */
bool file_set_access(int fd, const struct stat *like);

/* Writes the file as `name_new`, and renames it to `name`, so that readers never see a partial file. */
bool file_replace(int directory_fd, const char *name, const char *name_new, const void *bytes, size_t size);

/* Replaces like file_replace, and flushes: after a power failure the file is the old or the new one. */
bool file_replace_durably(int directory_fd, const char *name, const char *name_new, const void *bytes,
                          size_t size);

/* Returns whether root could make a file in this directory. Writes nothing. ENOSPC: the disk is full. */
bool file_has_room(const char *directory);

/* Returns whether anything is at this path. A mount point counts even if its file system hangs. */
bool file_may_exist(const char *path);

#endif
