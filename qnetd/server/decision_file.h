/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps the log of decisions (decisions.h) across restarts, in the file "decisions" of the durable directory.
 * Each line is a JSON object with "time_ms", "cluster", "cause" and "text". Other lines are skipped.
 *
 * New entries are appended once a second. Saving them all at the exit would be simpler, but a slow disk would
 * then lengthen the restart, while the nodes' leases run out. The file has a thread of its own, so that the
 * durable records, for which a vote may wait, never queue behind it.
 */
#ifndef QUORATE_QNETD_SERVER_DECISION_FILE_H
#define QUORATE_QNETD_SERVER_DECISION_FILE_H

#include <limits.h>

#include "common/os/saved_log.h"
#include "qnetd/server/decisions.h"

/* A zeroed struct may be closed without having been opened. */
struct decision_file {
    char path[PATH_MAX];
    struct saved_log log;
    struct decisions earlier; /* what the file had at the start */
    uint64_t saved_seq;       /* the newest entry of this run that is queued or written */
};

/* Reads the entries of earlier runs from `directory`, which it borrows. This blocks on the disk. */
void decision_file_open(struct decision_file *file, const char *directory);

/* Queues the entries that are new since the last call, as far as there is room. Never blocks. */
void decision_file_save(struct decision_file *file, const struct decisions *decisions);

/* Saves the last entries, and waits up to a second if any are not written yet. */
void decision_file_close(struct decision_file *file, const struct decisions *decisions);

#endif
