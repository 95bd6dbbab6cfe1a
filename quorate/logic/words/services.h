/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Interprets the report of the services probe and the nodes' weights, and puts them into sentences. Does no
 * I/O. Functions that take `text` append to it.
 */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_SERVICES_H
#define QUORATE_QUORATE_LOGIC_WORDS_SERVICES_H

#include <stddef.h>

#include "quorate/logic/words/words.h"

/* Returns what the probe says about a member; NULL if it says nothing, or the node is missing. */
const struct services_node *services_node(const struct facts *facts, const struct node_facts *node);

/* Returns what the probe says about a node, even a missing one, or NULL if it says nothing. */
const struct services_node *services_find_node(const struct facts *facts, const struct node_facts *node);

/*
 * Returns entry `index` of a list that has all instances, followed by all issues. Returns NULL past the end.
 */
const struct service *services_get(const struct facts *facts, uint32_t index);

/*
 * Returns the group, clone or bundle that contains `name`. Returns "" if there is none, and NULL if the name
 * is unknown.
 */
const char *services_parent(const struct facts *facts, const char *name);

/* Says why the node cannot take services: "is in standby", "is missing". Returns NULL if it can. */
const char *services_why_unavailable(const struct facts *facts, const struct node_facts *node);

/*
 * Returns when this node, which must be quorate, gained quorum, in seconds since 1970. Falls back on
 * corosync's start time, and returns 0 if that is unknown too.
 */
int64_t services_quorum_since(const struct facts *facts);

/* Returns the mask of service_nodes(), without the nodes that have left the ring. */
uint64_t services_present_nodes(const struct facts *facts, const struct service_summary *service);

/* Lists a member's instances that are in this state, without replicas: "db (promoted), web and 3 more". */
struct words services_on(const struct facts *facts, const struct node_facts *node, enum instance_state state);

/* Returns the verb for a node that has instances in this state, such as "runs" or "is starting". */
const char *services_verb(enum instance_state state);

/*
 * Appends "runs web and a replica of db", "is in standby" or "runs no services". Appends nothing for an
 * unknown node.
 */
void services_describe_node(const struct facts *facts, const struct node_facts *node, char *text,
                            size_t size);

/* Returns "db", "db (promoted)" or "db (failed)". */
struct words services_name(const struct service *service);

/* Lists those instances and issues of a member that `wanted` accepts. */
typedef bool service_filter(const struct facts *facts, const struct service *service);
struct words services_list(const struct facts *facts, const struct node_facts *node, service_filter *wanted);

/* Returns what a loss of quorum would lead to, as a clause: "services stop". */
const char *services_consequence(const struct facts *facts);

/* Says what happens to the services of this node, which has no quorum, and how much time is left. */
void services_without_quorum(const struct facts *facts, char *text, size_t size);

/* Returns the weight that the arbiter has for this node. */
struct wire_weight services_weight(const struct facts *facts, uint32_t node_id);

/* Appends whether the services decide a tie, or why not. Appends nothing without services or an arbiter. */
void services_rule(const struct facts *facts, char *text, size_t size);

/* Returns a sentence on the age of a slow forecast that may be out of date, and otherwise "". */
struct words services_describe_forecast(const struct facts *facts);

#endif
