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

/* Everything is borrowed. `identity` and `state` may be NULL in tests: then they are left out. */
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
    uint64_t now_ms;     /* of the arbiter's clock */
    int64_t now_wall_ms; /* the same moment for people */
};

/* Only the cluster of that name; data == NULL: all. */
void status_text(const struct status_source *source, bool verbose, struct q_buf *out);
void status_list_text(const struct status_source *source, bool verbose, struct wire_bytes cluster_name,
                      struct q_buf *out);

/* out->failed without memory. */
void status_json(const struct status_source *source, struct q_buf *out);
/* A page of at most `limit` clusters from the one of index `offset` on; "next" tells where the following
 * begins. */
void status_list_json(const struct status_source *source, struct wire_bytes cluster_name, uint64_t offset,
                      uint64_t limit, struct q_buf *out);
/* The same for the roster: a summary of each cluster, including those that have vanished. */
void status_overview_json(const struct status_source *source, uint64_t offset, uint64_t limit,
                          struct q_buf *out);
/* One cluster of the roster, with the name and identity in each node's certificate. No nodes: unknown. */
void status_roster_json(const struct status_source *source, struct wire_bytes cluster_name,
                        struct q_buf *out);
void status_decisions_json(const struct status_source *source, struct wire_bytes cluster_name,
                           struct q_buf *out);

#define STATUS_WARNING_SIZE 512

/* Begins and ends the conditions that follow from the daemon's state. Takes constant time. */
void status_review(const struct status_source *source);

/* The same for those about clusters. It visits every cluster, so it is for a timer. */
void status_review_clusters(const struct status_source *source);

/*
 * The clients that were refused recently, in a sentence that says what to do; NULL: none. Also shown in the
 * plain status.
 */
const char *status_refusals(const struct status_source *source, char text[STATUS_WARNING_SIZE]);

/* Whether a connected node says "stale_node: wait", but that is not in force. */
bool status_lacks_stale_rule(const struct cluster *cluster);

/* What happens to this cluster's vote if the arbiter fails, or why it is waiting: one or two sentences. */
const char *status_without_arbiter(const struct status_source *source, const struct cluster *cluster,
                                   char text[STATUS_WARNING_SIZE]);

/* The wall clock time of a moment of the arbiter's clock. */
int64_t status_wall_ms(const struct status_source *source, uint64_t at_ms);

/* ACK or NACK: what the node may be casting. "held" and "expiring" mean ACK. */
const char *status_grant_text(int grant_state);
const char *status_phase_text(int phase);

#endif
