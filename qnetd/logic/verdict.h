/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The interface of the algorithms (docs/spec/arbitration.md sections 4 to 6).
 *
 * The input is a view: the disjoint partitions that a cluster's clients report, sorted by their lowest
 * reporting node, with the data needed to rank them. The output is a verdict. An algorithm sends nothing and
 * has no state, so the same reports give the same verdict in whatever order they arrived. The predictions
 * of quorate call the same functions.
 */
#ifndef QUORATE_QNETD_LOGIC_VERDICT_H
#define QUORATE_QNETD_LOGIC_VERDICT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/cause.h"
#include "common/base/node_set.h"
#include "common/wire/wire.h"

#define VERDICT_REASON_SIZE 256
#define VERDICT_NOBODY (-1)

struct view_partition {
    /* What its clients report as their membership (owned by the view), without nodes that have moved on to
     * another ring. */
    struct node_set members;
    struct wire_ring_id ring;
    uint32_t reporting; /* of those, how many report to the arbiter */
    uint32_t pass;      /* reporting members whose heuristics pass */
    uint32_t fail;
    uint32_t weighed;          /* reporting members whose weight is known, */
    uint64_t weight;           /* and the sum of their weights */
    uint32_t lowest_reporting; /* node ids */
    uint32_t highest_reporting;
    bool incumbent; /* contains a node of the partition granted last */
    bool disputed;  /* another one names nodes of it too, and its ring is not older */
    bool resumes;   /* it is still casting the vote while a node reconnects (arrival.c) */
    bool held;      /* one of its nodes held the vote last, and has not been refused since (arrival.c) */
    bool defers;    /* all its nodes have only just arrived (arrival.c) */
    bool excluded;  /* an absent node's extended lease keeps the vote from it (extended.c) */
    bool promised;  /* its only node has promised the vote to another one, and would not cast it */
    bool stale;     /* other nodes have run without all of its nodes (stale.c) */
};

struct view {
    enum wire_algorithm algorithm;
    struct wire_tie_breaker tie_breaker;
    const struct node_set *config; /* all configured nodes, as the clients agree on */
    bool keep_active_partition;    /* every reporting client wants it */
    /* clients disagree on it: what is a majority for one may not be for another */
    bool config_disputed;
    /* holders known from before a restart have not all returned: they go first */
    bool recovering;
    bool refuses_stale; /* "stale_node: wait" is in force */
    const struct view_partition *partitions;
    size_t partition_count;
};

/* How strong the winner's claim is, which decides what delivery has to wait for. */
enum verdict_rank {
    VERDICT_NONE,      /* nobody wins */
    VERDICT_EXCLUSIVE, /* safe only if no node outside the winner may still hold a vote */
    /* ffsplit, more than half of the nodes: a vote left with others cannot make them quorate, unless they go
     * by another configuration */
    VERDICT_MAJORITY
};

struct verdict {
    int winner; /* index of the partition, or VERDICT_NOBODY */
    enum verdict_rank rank;
    /* "ffsplit: 2 against 2, tie-breaker lowest=1: nodes 1,2 get the vote, nodes 3,4 do not" */
    char reason[VERDICT_REASON_SIZE];
    /* The same for programs: "rule=lowest_id nodes=4 winners=1,2 losers=3,4" */
    char cause[FIELDS_SIZE];
};

/* Returns whether the wait for agreement has run out. A disputed partition then needs a majority to win. */
bool view_is_disputed(const struct view *view);

/* Returns whether the partition gets no vote because it is stale, even if the algorithm chooses it. */
bool view_refuses(const struct view *view, const struct view_partition *partition);

/* Returns whether every partition has promised the vote to another node. The reason to give follows. */
bool view_is_promised(const struct view *view);
#define VERDICT_PROMISED                                                                                     \
    "the vote is promised to the other node, which was elected while the arbiter was away"

/*
 * Fills the verdict; its reason reads "ALGORITHM: WHY: nodes 1,2 get the vote, nodes 3,4 | 5 do not", each
 * part where it applies. "Get", not "have": a dead node's vote may have to end first. `rule` is the code for
 * `why`.
 */
void verdict_set(struct verdict *verdict, const struct view *view, int winner, enum verdict_rank rank,
                 enum cause_rule rule, const char *why);

/* Preconditions: at least one partition, each with reporting > 0; disjoint unless disputed. */
void ffsplit_decide(const struct view *view, struct verdict *verdict);
void lms_decide(const struct view *view, struct verdict *verdict);

/*
 * All that differs by algorithm. The protocol around the votes is what upstream devices expect
 * (docs/spec/arbitration.md section 3).
 */
struct algorithm {
    /* NULL: each report is answered with ACK, nothing is granted */
    void (*decide)(const struct view *view, struct verdict *verdict);
    /* a client takes part when it has sent its configured nodes; only these count */
    bool needs_config;
    bool two_nodes_only; /* and there must be two of them */
    bool single_vote;    /* the device has one vote; else as many as all nodes but one */
    bool keeps_active;   /* keep_active_partition_tie_breaker is honoured */
    bool pushes_votes;   /* clients act on VOTE_INFO only; ASK_FOR_VOTE is refused */
    /* a client that asks before there is a verdict is told to ask later, not to wait */
    bool asks_again;
    /* the reply to a quorum list carries the vote, although that list changes nothing */
    bool votes_on_quorum;
    bool votes_after_shutdown; /* an upstream device may shut down cleanly, keep its vote and come back */
};

/* By enum wire_algorithm. */
extern const struct algorithm algorithm_table[WIRE_ALGORITHM_COUNT];

#endif
