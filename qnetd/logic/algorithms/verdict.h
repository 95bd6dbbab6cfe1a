/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The interface of the algorithms (docs/spec/arbitration.md sections 4 to 6).
 *
 * The input is a view: the disjoint partitions that a cluster's clients report, sorted by their lowest
 * reporting node, with the data needed to rank them. The output is a verdict. An algorithm sends nothing and
 * has no state, so the same reports give the same verdict in whatever order they arrived. The predictions
 * of quorate call the same functions.
 */
#ifndef QUORATE_QNETD_LOGIC_ALGORITHMS_VERDICT_H
#define QUORATE_QNETD_LOGIC_ALGORITHMS_VERDICT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/cause.h"
#include "common/base/node_set.h"
#include "common/wire/wire.h"

#define VERDICT_REASON_SIZE 256
#define VERDICT_NOBODY (-1)

struct view_partition {
    /*
     * The membership that the partition's nodes report, without the nodes that have moved on to another ring.
     * The view owns the set.
     */
    struct node_set members;
    struct wire_ring_id ring;
    uint32_t reporting; /* how many of the members report to the arbiter */
    uint32_t pass;      /* reporting members whose heuristics pass */
    uint32_t fail;
    uint32_t weighed;          /* reporting members whose weight is known */
    uint64_t weight;           /* the sum of the known weights */
    uint32_t lowest_reporting; /* the lowest node ID among the reporting members */
    uint32_t highest_reporting;
    /* The partition shares a node with the partition that was last granted the vote. */
    bool incumbent;
    /* The partition is known to have got the vote last, and is no heir (incumbent.c). */
    bool has_vote;
    /* Other nodes got the vote last, but have only inherited it (incumbent.c). */
    bool faces_heir;
    /* A node of the partition reaches the arbiter, and would be quorate with the vote (incumbent.c). */
    bool works;
    /* Another partition, whose ring is not older, lists some of the same nodes. */
    bool disputed;
    /* The partition is still casting the vote while one of its nodes reconnects (arrival.c). */
    bool resumes;
    /* A node of the partition held the vote last, and has not been refused since (arrival.c). */
    bool held;
    /* All reporting nodes of the partition have only just connected, or have fallen silent (arrival.c). */
    bool defers;
    /* An absent node's extended lease keeps the vote from the partition (extended.c). */
    bool excluded;
    /* The partition's only node has promised the vote to another node, and would not cast it. */
    bool promised;
    /* No node of the partition has the latest data (stale.c). */
    bool stale;
};

struct view {
    enum wire_algorithm algorithm;
    struct wire_tie_breaker tie_breaker;
    const struct node_set *config; /* all nodes that any client has in its node list */
    bool keep_active_partition;    /* every reporting client has this option on */
    /* The clients have different node lists, so a majority for one may not be a majority for another. */
    bool config_disputed;
    /* Some holders from before a restart have not returned yet, so their partition is preferred. */
    bool recovering;
    bool refuses_stale; /* "stale_node: wait" is in force */
    bool was_tie_by_id; /* is_tie_by_id of the previous verdict (reason.c) */
    const struct view_partition *partitions;
    size_t partition_count;
};

/* The kind of win, which decides what the winners' ACKs have to wait for. */
enum verdict_rank {
    VERDICT_NONE,      /* nobody wins */
    VERDICT_EXCLUSIVE, /* safe only if no node outside the winner may still hold a vote */
    /*
     * The winner has more than half of the nodes, under ffsplit. A vote that other nodes still hold cannot
     * make them quorate, unless they use another node list.
     */
    VERDICT_MAJORITY
};

struct verdict {
    int winner; /* index of the partition, or VERDICT_NOBODY */
    enum verdict_rank rank;
    bool is_tie_by_id; /* the reason is that node IDs have broken a tie */
    /* The verdict as text: "ffsplit: 2 against 2, tie-breaker lowest=1: nodes 1,2 get the vote, ...". */
    char reason[VERDICT_REASON_SIZE];
    /* The verdict as fields, for programs: "rule=lowest_id nodes=4 winners=1,2 losers=3,4". */
    char cause[FIELDS_SIZE];
};

/* Returns whether reported partitions overlap. A disputed partition needs a majority to win. */
bool view_is_disputed(const struct view *view);

/* Returns whether a ring of this size lacks quorum without the device's votes. */
bool algorithm_needs_vote(enum wire_algorithm algorithm, uint32_t ring_size, uint32_t node_count);

/* Returns whether the partition gets no vote because it is stale, even if the algorithm chooses it. */
bool view_refuses(const struct view *view, const struct view_partition *partition);

/* Returns whether every partition has promised the vote to another node. VERDICT_PROMISED explains that. */
bool view_is_promised(const struct view *view);
#define VERDICT_PROMISED                                                                                     \
    "the vote is promised to the other node, which was elected while the arbiter was away"

/*
 * Fills in the verdict. `rule` is the code that corresponds to the text `why`.
 *
 * The reason reads "ALGORITHM: WHY: nodes 1,2 get the vote, nodes 3,4 | 5 do not", without the parts that do
 * not apply. It says "get" instead of "have", because a dead node's vote may have to expire first.
 */
void verdict_set(struct verdict *verdict, const struct view *view, int winner, enum verdict_rank rank,
                 enum cause_rule rule, const char *why);

/*
 * The algorithms choose the winner. The view must have at least one partition, and each must have a reporting
 * node. Partitions must be disjoint unless they are marked as disputed.
 */
void ffsplit_decide(const struct view *view, struct verdict *verdict);
void lms_decide(const struct view *view, struct verdict *verdict);

/*
 * The properties in which the algorithms differ. Each algorithm's way of sending votes matches what
 * upstream's device expects (docs/spec/arbitration.md section 3).
 */
struct algorithm {
    /* Chooses the winner. If this is NULL, each report is answered with ACK, and no grants are tracked. */
    void (*decide)(const struct view *view, struct verdict *verdict);
    /* A client takes part only after it has sent its node list, and only listed nodes count. */
    bool needs_config;
    bool two_nodes_only;  /* the node list must have exactly two nodes */
    bool single_vote;     /* the device has one vote, instead of N - 1 for N nodes */
    bool keeps_active;    /* keep_active_partition_tie_breaker is honoured */
    bool keeps_incumbent; /* a partition that has the vote and works keeps it against larger ones */
    bool pushes_votes;    /* clients act on VOTE_INFO only; ASK_FOR_VOTE is refused */
    /* Before there is a verdict, ASK_FOR_VOTE is answered with ASK_LATER instead of WAIT_FOR_REPLY. */
    bool asks_again;
    /* The reply to a quorum list carries the vote, although that list changes nothing. */
    bool votes_on_quorum;
    bool votes_after_shutdown; /* an upstream device may shut down cleanly, keep its vote and come back */
};

/* The algorithms, indexed by enum wire_algorithm. */
extern const struct algorithm algorithm_table[WIRE_ALGORITHM_COUNT];

#endif
