/* SPDX-License-Identifier: BSD-3-Clause */
/* A set of small files that are kept in memory, to be written later. A zeroed struct is an empty set. */
#ifndef QUORATE_QNETD_STATE_DEFERRED_FILES_H
#define QUORATE_QNETD_STATE_DEFERRED_FILES_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/queue.h>

struct deferred_files {
    LIST_HEAD(, deferred_file) list;
    void *by_name; /* the same files, in a tsearch(3) tree */
};

/* Adds or replaces a file, and copies the arguments. Ends the process if memory runs out (alloc.h). */
void deferred_files_put(struct deferred_files *files, const char *name, const void *bytes, size_t size);

/* Removes a file from the set, if it is there. */
void deferred_files_remove(struct deferred_files *files, const char *name);

/*
 * Writes all files into a directory, each by way of `temporary_name`. This blocks on the disk. At the first
 * failure it returns false, with errno set.
 */
bool deferred_files_write(const struct deferred_files *files, int directory_fd, const char *temporary_name);

/* Frees all files, which leaves an empty set. */
void deferred_files_fini(struct deferred_files *files);

#endif
