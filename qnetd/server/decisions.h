/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A ring buffer of the latest decisions, numbered from 1 since the daemon started. The server adds to it, and
 * the control socket reads it. decision_file.h saves it for later runs.
 *
 * Nodes that arrive and leave get entries too, because the page of quorate takes its history from here.
 */
#ifndef QUORATE_QNETD_SERVER_DECISIONS_H
#define QUORATE_QNETD_SERVER_DECISIONS_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/cause.h"
#include "common/wire/wire.h"

#define DECISIONS_KEPT 1024

/* Longer cluster names, which no certificate can carry, are truncated. */
#define DECISION_NAME_MAX 256

struct decision {
    uint64_t seq;
    int64_t wall_ms;
    struct wire_bytes cluster_name;
    const char *text, *cause; /* stored in the same allocation as this struct */
};

/* The ring buffer of decisions. Initialise it with zeros, and set started_ms. */
struct decisions {
    struct decision *entries[DECISIONS_KEPT]; /* decision n is at index n % DECISIONS_KEPT */
    uint64_t newest_seq;                      /* 0 before the first decision */
    /* How many of all entries since the start were arrivals or departures. */
    uint64_t presence_count;
    /* When the daemon started, in milliseconds since 1970. */
    int64_t started_ms;
    /* The entries of earlier runs, or NULL. They have their own numbers, so nobody takes them for new. */
    const struct decisions *earlier;
};

void decisions_fini(struct decisions *decisions);

/* Appends a decision. If memory runs out, the entry is left out, and its number is skipped. */
void decisions_add(struct decisions *decisions, int64_t wall_ms, struct wire_bytes cluster_name,
                   const char *cause, const char *text);

/*
 * Appends an entry for a node that has arrived or left. `what` is DECIDED_CONNECTED, DECIDED_STOPPED,
 * DECIDED_DISCONNECTED or DECIDED_LOST. The node was last heard `silent_s` earlier.
 */
void decisions_add_presence(struct decisions *decisions, int64_t wall_ms, struct wire_bytes cluster_name,
                            enum cause_decided what, uint32_t node_id, uint32_t silent_s);

/* Returns the oldest decision that is kept and has a number above `seq`; NULL: none. */
const struct decision *decisions_after(const struct decisions *decisions, uint64_t seq);

/*
 * Returns the oldest entry of earlier runs that is among the latest DECISIONS_KEPT of all, or NULL. For the
 * following ones, call decisions_after() on decisions->earlier.
 */
const struct decision *decisions_first_earlier(const struct decisions *decisions);

/* Returns since when no entry has been dropped, in milliseconds since 1970. At first that is `started_ms`. */
int64_t decisions_since_ms(const struct decisions *decisions, int64_t started_ms);

#endif
