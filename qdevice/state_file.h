/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The file in which the device keeps its agreement and its promise (struct agent_stored). It is read once at
 * the start and written in the background, so that a slow disk never costs the vote.
 */
#ifndef QUORATE_QDEVICE_STATE_FILE_H
#define QUORATE_QDEVICE_STATE_FILE_H

#include <qb/qbloop.h>

#include "common/base/err.h"
#include "common/os/file_writer.h"
#include "qdevice/logic/agent/agent.h"

struct state_file {
    const char *directory; /* borrowed */
    struct file_writer *writer;
    void (*on_event)(void *context, struct agent_event *event); /* receives AGENT_EV_STORED */
    void *context;
};

/* Prepares to keep the state in `directory`, but does not touch the disk. May fail with Q_ERR_NO_MEMORY. */
enum q_err state_file_open(struct state_file *file, qb_loop_t *loop, const char *directory,
                           void (*on_event)(void *context, struct agent_event *event), void *context);

/* Reads the file into an AGENT_EV_RESTORED event, and logs any problem. This blocks on the disk. */
void state_file_read(const struct state_file *file, struct agent_event *event);

/* Starts AGENT_ACT_STORE. The event loop delivers AGENT_EV_STORED later. False if out of memory. */
bool state_file_write(struct state_file *file, const struct agent_stored *stored);

/* Frees the writer. Also allowed on a zeroed struct. */
void state_file_close(struct state_file *file);

#endif
