/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The records that survive a reboot (qnetd/logic/rules/durable.c): one file per cluster, read once at the
 * start and written in the background. A lost or damaged file is safe, because the nodes then come with an
 * agreement that the arbiter does not know. The roster (roster.h) keeps its files here too.
 */
#ifndef QUORATE_QNETD_STATE_DURABLE_DIR_H
#define QUORATE_QNETD_STATE_DURABLE_DIR_H

#include <stdbool.h>
#include <stddef.h>

#include <qb/qbloop.h>

#include "common/base/err.h"
#include "common/os/file_writer.h"
#include "qnetd/logic/arbiter.h"

/* Receives ARBITER_EV_RESTORE and ARBITER_EV_SAVED. */
typedef void (*durable_dir_event_fn)(void *context, struct arbiter_event *event);

/* Receives the result of durable_dir_write(): 0 or an errno value. */
typedef void (*durable_dir_written_fn)(void *context, int error);
/* Receives the contents of a file. Returns false if they are damaged. */
typedef bool (*durable_dir_file_fn)(void *context, const struct q_buf *bytes);

struct durable_dir {
    const char *path; /* borrowed */
    struct file_writer *writer;
    durable_dir_event_fn on_event;
    void *context;
    durable_dir_written_fn on_written;
    void *written_context;
    int error; /* errno value of the newest write; 0: it succeeded, or there was none */
};

/* Prepares to write records to `path`, but does not touch the disk. May fail with Q_ERR_NO_MEMORY. */
enum q_err durable_dir_open(struct durable_dir *dir, qb_loop_t *loop, const char *path,
                            durable_dir_event_fn on_event, void *context);

/* Passes each readable record to on_event, and logs the unreadable ones. This blocks on the disk. */
void durable_dir_restore(struct durable_dir *dir);

/* Starts ARBITER_ACT_SAVE. The event loop delivers ARBITER_EV_SAVED later. False if out of memory. */
bool durable_dir_save(struct durable_dir *dir, const struct actions *list,
                      const struct arbiter_action *action);

/*
 * Passes the contents of each file with this prefix to on_file. If a file is unreadable, it logs an error
 * that ends with the sentence `consequence`. This blocks on the disk.
 */
void durable_dir_read(struct durable_dir *dir, const char *prefix, durable_dir_file_fn on_file, void *context,
                      const char *consequence);

/*
 * Replaces the cluster's file with this prefix, or removes it if `bytes` is NULL. Returns false if memory
 * runs out.
 */
bool durable_dir_write(struct durable_dir *dir, const char *prefix, struct wire_bytes cluster_name,
                       const void *bytes, size_t size);
void durable_dir_on_written(struct durable_dir *dir, durable_dir_written_fn on_written, void *context);

/* Frees the writer. Also allowed on a zeroed struct. */
void durable_dir_close(struct durable_dir *dir);

#endif
