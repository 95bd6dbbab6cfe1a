/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Formats the arbiter's status for the control socket. The text matches upstream's byte for byte
 * (docs/spec/tools.md section 5), with our own lines only at the end of verbose blocks. For JSON, see
 * docs/reference/json.md. These functions only read the daemon's state.
 */
#ifndef QUORATE_QNETD_STATUS_STATUS_H
#define QUORATE_QNETD_STATUS_STATUS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buf.h"
#include "qnetd/etcd/view.h"
#include "qnetd/logic/arbiter.h"
#include "qnetd/server/decisions.h"
#include "qnetd/server/history.h"
#include "qnetd/server/identity.h"
#include "qnetd/server/refusals.h"
#include "qnetd/settings.h"
#include "qnetd/state/durable_dir.h"
#include "qnetd/state/roster.h"
#include "qnetd/state/state_dir.h"

/* What the status is made from. All pointers are borrowed. `identity` and `state` may be NULL in tests. */
struct status_source {
    const struct arbiter *arbiter;
    const struct settings *settings;
    const struct identity *identity;
    const struct state_dir *state;
    const struct durable_dir *durable; /* NULL in tests */
    const struct decisions *decisions;
    const struct refusals *refusals; /* NULL in tests */
    const struct history *history;   /* NULL in tests */
    const struct group_view *group;  /* NULL: a single arbiter */
    struct roster *roster;           /* only the command forget changes it; NULL in tests */
    /* For the command confirm-off: hands an event to the arbiter. NULL in tests. */
    void (*step)(void *context, struct arbiter_event *event);
    void *step_context;
    int64_t started_wall_ms;
    uint64_t now_ms;     /* the time of the request, on the monotonic clock */
    int64_t now_wall_ms; /* the time of the request, in ms since 1970 */
};

/* Appends the arbiter's status as text. */
void status_text(const struct status_source *source, bool verbose, struct q_buf *out);

/* Appends the named cluster and its nodes as text, or all clusters if cluster_name.data is NULL. */
void status_list_text(const struct status_source *source, bool verbose, struct wire_bytes cluster_name,
                      struct q_buf *out);

/* Appends the status as JSON. Without memory, out->failed is set. */
void status_json(const struct status_source *source, struct q_buf *out);

/* Unless `limit` is UINT64_MAX, a page ends with the cluster that brings it to this many nodes. */
#define STATUS_LIST_PAGE_NODES 200
#define STATUS_OVERVIEW_PAGE_NODES 2000

/* Appends at most `limit` clusters from index `offset` on; "next" tells where the next page begins. */
void status_list_json(const struct status_source *source, struct wire_bytes cluster_name, uint64_t offset,
                      uint64_t limit, struct q_buf *out);
/* Appends one page of the roster: a summary of each cluster, including those that have vanished. */
void status_overview_json(const struct status_source *source, uint64_t offset, uint64_t limit,
                          struct q_buf *out);
/*
 * Appends one cluster of the roster, with the name and the identity from each node's certificate. For an
 * unknown cluster, the list of nodes is empty.
 */
void status_roster_json(const struct status_source *source, struct wire_bytes cluster_name,
                        struct q_buf *out);

/*
 * Appends this run's decisions whose numbers are above `since`. STATUS_ALL_RUNS asks for all, beginning with
 * those of earlier runs, which get the number 0.
 */
#define STATUS_ALL_RUNS UINT64_MAX
void status_decisions_json(const struct status_source *source, struct wire_bytes cluster_name, uint64_t since,
                           struct q_buf *out);

#define STATUS_WARNING_SIZE 512

/* Sets and clears the conditions that are about the daemon as a whole. */
void status_review(const struct status_source *source);

/*
 * Sets and clears the conditions that are about single clusters. This visits every cluster, so call it from a
 * timer.
 */
void status_review_clusters(const struct status_source *source);

/*
 * Describes the clients that were refused recently, in a sentence that says what to do; NULL if there are
 * none. The plain status shows it too.
 */
const char *status_refusals(const struct status_source *source, char text[STATUS_WARNING_SIZE]);

/* Returns whether "stale_node: wait" is set on a connected node, but that is not in force. */
bool status_lacks_stale_rule(const struct cluster *cluster);

/* Says in a sentence or two what happens to this cluster's vote if the arbiter fails, or why it waits. */
const char *status_without_arbiter(const struct status_source *source, const struct cluster *cluster,
                                   char text[STATUS_WARNING_SIZE]);

/* Converts a monotonic time to milliseconds since 1970. */
int64_t status_wall_ms(const struct status_source *source, uint64_t at_ms);

#endif
