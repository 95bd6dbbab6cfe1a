/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The records that survive a reboot (qnetd/logic/durable.c): one file per cluster, read once at the start and
 * written in the background. A lost or damaged file is safe, because the nodes then come with an agreement
 * that the arbiter does not know.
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

struct durable_dir {
    const char *path; /* borrowed */
    struct file_writer *writer;
    durable_dir_event_fn on_event;
    void *context;
    int error; /* errno value of the newest write; 0: it succeeded, or there was none */
};

/* Does not touch the disk. Q_ERR_NO_MEMORY. */
enum q_err durable_dir_open(struct durable_dir *dir, qb_loop_t *loop, const char *path,
                            durable_dir_event_fn on_event, void *context);

/* Reports every record that can be read, and logs the others. Blocks. */
void durable_dir_restore(struct durable_dir *dir);

/* Carries out ARBITER_ACT_SAVE. The event follows from the loop. False without memory. */
bool durable_dir_save(struct durable_dir *dir, const struct actions *list,
                      const struct arbiter_action *action);

/* Also allowed on a zeroed struct. */
void durable_dir_close(struct durable_dir *dir);

#endif
