/* SPDX-License-Identifier: BSD-3-Clause */
/* Classifies and describes the clusters that the arbiter on this host serves. Does no I/O. */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_SERVED_H
#define QUORATE_QUORATE_LOGIC_WORDS_SERVED_H

#include <stddef.h>

#include "quorate/logic/words/words.h"

/* The machine-readable name of each cluster state, such as "healthy". */
extern const char *const served_state_names[CLUSTER_STATE_COUNT];

/* Computes each cluster's counts and state, and sorts the worst first. Call it once all nodes are added. */
void served_assess(struct arbiter_facts *arbiter);

/*
 * Returns the cluster with this name, or NULL. Call served_assess() first. This does not read the clusters'
 * nodes.
 */
const struct cluster_facts *served_find(const struct arbiter_facts *arbiter, const char *name);

/* Returns the names of the nodes that are not connected. */
struct words served_absent(const struct cluster_facts *cluster);

/* Returns the names of the nodes that are connected and have the vote. */
struct words served_voting(const struct cluster_facts *cluster);

/* Returns the names of the nodes that had quorum last. The list is empty unless other nodes are stale. */
struct words served_current(const struct cluster_facts *cluster);
struct full_list served_all_current(const struct cluster_facts *cluster);

/* Returns the names of the nodes that the arbiter has voted for. */
struct words served_winners(const struct cluster_facts *cluster);

/* Returns the names of the refused nodes whose writes the winners may have missed. */
struct words served_outvoted(const struct cluster_facts *cluster);

/* Returns the node that the arbiter heard from last, or NULL if the cluster has no nodes. */
const struct served_node *served_last_heard(const struct cluster_facts *cluster);

/* Returns whether the cluster waits for a lease or a promise, which quorate confirm-off would end. */
bool served_waits_for_absent(const struct cluster_facts *cluster);

/* Returns the name of a node for a sentence, or "node 7". */
struct words served_name(const struct cluster_facts *cluster, uint32_t id);

/* The functions below append to the string in `text`. */

/* Appends a cluster's state, such as "alpha is split: n1 has the arbiter's vote, and n2 does not." */
void served_describe(const struct cluster_facts *cluster, char *text, size_t size);

/* Appends why a split was decided as it was, or what the cluster is waiting for, if either applies. */
void served_reason(const struct cluster_facts *cluster, char *text, size_t size);

/* Like served_reason(), but also says when the wait ends. */
void served_explain(const struct cluster_facts *cluster, char *text, size_t size);

/* Appends a decision of the arbiter's log in words. Returns false if it is of an unknown kind. */
bool served_decision(const struct cluster_facts *cluster, const struct cause *cause, char *text, size_t size);

/* Appends how many clusters the arbiter serves, and what is wrong with the worst. */
void served_summary(const struct arbiter_facts *arbiter, char *text, size_t size);

/*
 * Appends a title for `count` clusters that are in the same state as `cluster`, such as "Cluster alpha is
 * split". It has no full stop.
 */
void served_title(const struct cluster_facts *cluster, uint32_t count, char *text, size_t size);

#endif
