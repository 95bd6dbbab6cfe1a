/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the nodes told the arbiter lately, and what it decided, written as traces
 * (tests/trace/README.md): whoever gets a bug report can play them against the same logic. A trace
 * begins whenever all nodes of a cluster are connected and have the vote, a state that is described in a few
 * lines; what changes nothing in that state is left out. So a healthy cluster takes no room, and the
 * oldest lines of the others make room for new ones. The server reports each step of the arbiter, before
 * and after. Never fails: without memory, lines are missing.
 */
#ifndef QUORATE_QNETD_SERVER_HISTORY_H
#define QUORATE_QNETD_SERVER_HISTORY_H

#include "common/base/buf.h"
#include "qnetd/logic/arbiter.h"

/* Of all clusters. */
#define HISTORY_LINES 8192
#define HISTORY_SIZE 4000000 /* bytes */

struct history_line {
    uint64_t number; /* from 0 since the start */
    size_t size;     /* in memory */
    uint64_t at_ms;
    uint64_t cluster_id;
    bool begins; /* a trace */
    char text[];
};

struct history {
    struct history_line *lines[HISTORY_LINES]; /* the n-th at n % HISTORY_LINES */
    uint64_t first, count;                     /* numbers of the oldest line and of the next */
    size_t size;
    /* Before the present step. */
    bool was_whole;    /* the cluster that it is about */
    uint32_t vote_seq; /* of the newest vote sent to the node that speaks */
};

/* A zeroed structure is an empty history. */
void history_fini(struct history *history);

void history_before_step(struct history *history, const struct arbiter *arbiter,
                         const struct arbiter_event *event);
void history_after_step(struct history *history, const struct arbiter *arbiter,
                        const struct arbiter_event *event, const struct actions *actions);

/* All traces, cluster by cluster; `now_wall_ms` is the time of day at `now_ms`. */
void history_write(const struct history *history, uint64_t now_ms, int64_t now_wall_ms, struct q_buf *out);

#endif
