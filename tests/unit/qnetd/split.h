/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Describes partitioned clusters for test_ranking, test_ffsplit and test_lms.
 *
 * A split says which nodes are together, which of them report to the arbiter and with what heuristics, and
 * which held the vote before. It can be turned into an algorithm's input, and a test can iterate over all
 * splits of a few nodes. Nodes are numbered from 0, and sets of nodes are bit masks. The caller owns all
 * memory.
 */
#ifndef QUORATE_TESTS_UNIT_QNETD_SPLIT_H
#define QUORATE_TESTS_UNIT_QNETD_SPLIT_H

#include "qnetd/logic/algorithms/verdict.h"

#define SPLIT_NODES_MAX 6
#define SPLIT_GROUPS_MAX 4

struct split {
    enum wire_algorithm algorithm;
    struct wire_tie_breaker tie_breaker;
    bool keep_active_partition;
    bool disputed; /* marks every partition as disputed */
    bool recovering;
    bool lacks_quorum; /* no group would be quorate with the vote */
    uint32_t node_count;
    uint32_t ids[SPLIT_NODES_MAX]; /* in any order; split_init() sets 1, 2, ... */
    uint32_t group_count;
    uint32_t group_of[SPLIT_NODES_MAX];
    uint32_t reporting; /* the mask of the nodes that report to the arbiter */
    enum wire_heuristics heuristics[SPLIT_NODES_MAX];
    uint32_t granted; /* the mask of the nodes that had the vote last */
};

struct split_view {
    struct view view;
    struct node_set config;
    uint32_t config_ids[SPLIT_NODES_MAX];
    struct view_partition partitions[SPLIT_GROUPS_MAX];
    uint32_t ids[SPLIT_GROUPS_MAX][SPLIT_NODES_MAX];
};

/*
 * Sets up one group of nodes that all report, without heuristics or earlier grants, and tie-breaker lowest.
 */
void split_init(struct split *split, enum wire_algorithm algorithm, uint32_t node_count);

/*
 * Builds a split from a text such as "*UP|FD", with one letter for each node. U, P and F are nodes whose
 * heuristics are undefined, pass or fail, and D is a disconnected node. '|' separates the groups, and '*'
 * precedes a node that had the vote last.
 */
void split_parse(struct split *split, enum wire_algorithm algorithm, const char *text);

/*
 * Builds the algorithm's input. It has the groups with a reporting node, sorted by their lowest reporting ID.
 */
void split_to_view(const struct split *split, struct split_view *out);

/* Runs the algorithm, and fills in `verdict`. Returns the mask of the winners, or 0 if nobody wins. */
uint32_t split_decide(const struct split *split, struct verdict *verdict);

uint32_t split_group(const struct split *split, uint32_t group);
uint32_t split_bits(uint32_t mask);

/* Calls visit for each way to put the nodes into 1 .. SPLIT_GROUPS_MAX groups, for each set of reporting
 * nodes. */
void split_each(struct split *split, void (*visit)(struct split *split));

/* Calls visit for each combination of heuristics of the reporting nodes. */
void split_each_heuristics(struct split *split, void (*visit)(struct split *split));

/* Calls visit for each tie-breaker: lowest, highest, each node, and one that is not a node. */
void split_each_tie_breaker(struct split *split, void (*visit)(struct split *split));

/*
 * Calls `visit` for each set of previous holders (none, all, each group, one node of each group), with
 * keep_active_partition on, and for some of them with it off.
 */
void split_each_history(struct split *split, void (*visit)(struct split *split));

#endif
