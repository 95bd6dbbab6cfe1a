/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Records what the nodes recently reported and what the arbiter decided, as traces (tests/trace/README.md). A
 * developer can replay them against the same logic to reproduce a bug.
 *
 * A new trace starts whenever the cluster is healthy, with a short snapshot. Messages that change nothing are
 * left out, so a healthy cluster takes no space. When the buffer is full, the oldest lines are dropped. The
 * server calls this module before and after each step. If memory runs out, lines are missing.
 */
#ifndef QUORATE_QNETD_SERVER_HISTORY_H
#define QUORATE_QNETD_SERVER_HISTORY_H

#include "common/base/buf.h"
#include "qnetd/logic/arbiter.h"

/* The limits of the history, for all clusters together. */
#define HISTORY_LINES 8192
#define HISTORY_SIZE 4000000 /* bytes */

struct history_line {
    uint64_t number; /* lines are numbered from 0 since the daemon started */
    size_t size;     /* the bytes allocated for this line */
    uint64_t at_ms;
    uint64_t cluster_id;
    bool begins; /* this line begins a new trace */
    char text[];
};

struct history {
    struct history_line *lines[HISTORY_LINES]; /* line n is at index n % HISTORY_LINES */
    uint64_t first, count;                     /* the numbers of the oldest line and of the next new line */
    size_t size;
    /* Before this step, all nodes of the event's cluster were connected and had the vote. */
    bool was_whole;
    /* Before this step, the newest VOTE_INFO to the event's node had this sequence number. */
    uint32_t vote_seq;
};

/* Frees all lines. A zeroed structure is an empty history. */
void history_fini(struct history *history);

void history_before_step(struct history *history, const struct arbiter *arbiter,
                         const struct arbiter_event *event);
void history_after_step(struct history *history, const struct arbiter *arbiter,
                        const struct arbiter_event *event, const struct actions *actions);

/* Appends all traces, cluster by cluster; `now_wall_ms` is the time of day at `now_ms`. */
void history_write(const struct history *history, uint64_t now_ms, int64_t now_wall_ms, struct q_buf *out);

#endif
