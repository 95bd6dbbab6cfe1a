/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What the services probe and the nodes' weights mean, in sentences. Pure. Each function appends to `text`.
 * Nothing here imitates a scheduler: a node can take over unless the probe names an obstacle.
 */
#ifndef QUORATE_QUORATE_LOGIC_SERVICES_H
#define QUORATE_QUORATE_LOGIC_SERVICES_H

#include <stddef.h>

#include "quorate/logic/facts/words.h"

/* What the probe says about a member; NULL if it says nothing, or the node is missing. */
const struct services_node *services_node(const struct facts *facts, const struct node_facts *node);

/* The same, also for a missing node. */
const struct services_node *services_find_node(const struct facts *facts, const struct node_facts *node);

/* The running instances, then the issues, and then NULL. */
const struct service *services_get(const struct facts *facts, uint32_t index);

/* For a service that is down: "runs nowhere", "is promoted nowhere" or "is blocked". */
const char *services_outage(const struct service *issue);

/* "db (promoted), web and 3 more": what runs on a member. */
struct words services_on(const struct facts *facts, const struct node_facts *node);

/* "runs db (promoted), web and 3 more", "is in standby" or "runs no services"; nothing if that is unknown. */
void services_describe_node(const struct facts *facts, const struct node_facts *node, char *text,
                            size_t size);

/* Whether this service runs on a member, and is known to have nowhere else to run. If so, says why. */
bool services_is_stranded(const struct facts *facts, const struct service *service, char *text, size_t size);

enum takeover { TAKEOVER_YES, TAKEOVER_NO, TAKEOVER_UNKNOWN };

/*
 * Whether other members could run the managed services of this one; yes if it has none, or there is no
 * manager. Any other answer is explained: "db would have nowhere to run: n1 is in standby."
 */
enum takeover services_takeover(const struct facts *facts, const struct node_facts *node, char *text,
                                size_t size);

/* The names of the node's managed services, or of those that nothing would move. Returns how many. */
uint32_t services_name(const struct facts *facts, const struct node_facts *node, bool unmanaged, char *text,
                       size_t size);

/* What a loss of quorum would lead to, as a clause: "services stop". */
const char *services_consequence(const struct facts *facts);

/* For a node that has no quorum: what happens to its services now, and how much time is left. */
void services_without_quorum(const struct facts *facts, char *text, size_t size);

/* The weight that the arbiter has for this node. */
struct wire_weight services_weight(const struct facts *facts, uint32_t node_id);

/* Whether the vote follows the services, or why not. Nothing without services, or without an arbiter. */
void services_rule(const struct facts *facts, char *text, size_t size);

#endif
