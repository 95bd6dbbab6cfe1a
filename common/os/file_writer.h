/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Replaces small files in one directory and flushes them to the disk, without ever blocking the event loop:
 * an SD card can take seconds for that, or never finish. Files are written in order, by a thread.
 */
#ifndef QUORATE_COMMON_OS_FILE_WRITER_H
#define QUORATE_COMMON_OS_FILE_WRITER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <qb/qbloop.h>

struct file_writer;

/* Identifies a write. The caller chooses the values, and gets them back with the result. */
struct file_writer_tag {
    uint64_t id;
    uint64_t generation;
};

/* Called from the event loop, once for each file. `error` is 0 or an errno value. */
typedef void (*file_writer_done_fn)(void *context, struct file_writer_tag tag, int error);

/*
 * Creates a writer for `directory`, which it borrows. Whenever a write finds the directory missing, it is
 * created with mode 0700, if its parent exists. Returns NULL if memory or descriptors have run out.
 */
struct file_writer *file_writer_new(qb_loop_t *loop, const char *directory, file_writer_done_fn done,
                                    void *context);

/*
 * Copies its arguments and queues the write. If `bytes` is NULL, the file is removed instead. Returns false
 * if memory runs out, and `done` is then not called.
 */
bool file_writer_replace(struct file_writer *writer, const char *name, const void *bytes, size_t size,
                         struct file_writer_tag tag);

/* Returns the age of the oldest write that has not finished, or 0 if there is none. */
uint64_t file_writer_waiting_ms(const struct file_writer *writer);

/* Waits up to two seconds for the queued writes, without calling `done`. NULL is allowed. */
void file_writer_free(struct file_writer *writer);

#endif
