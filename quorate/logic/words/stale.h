/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Explains the stale_node option, and which nodes are stale, that is, may have missed writes (see
 * qnetd/logic/rules/stale.c). Does no I/O. Functions that take `text` append whole sentences to it, or
 * nothing.
 */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_STALE_H
#define QUORATE_QUORATE_LOGIC_WORDS_STALE_H

#include "quorate/logic/words/words.h"

/* Returns whether this node asks that stale nodes wait: by stale_node or, if that is not set, by its data. */
bool stale_rule_is_wanted(const struct facts *facts);

/* Returns whether the arbiter has told the local device that `stale_node: wait` is in force. */
bool stale_rule_is_in_force(const struct facts *facts);

/* Returns the line of fields in which the arbiter has named the current nodes, now or before it was lost. */
const char *stale_record(const struct facts *facts);

/* Returns whether a node is stale by that record. */
bool stale_is_node(const struct facts *facts, uint32_t id);

/* Returns whether a node is missing, and this side has got the vote although that node had quorum before. */
bool stale_is_newer(const struct facts *facts, const struct node_facts *node);

/* Lists the nodes for which that is true. */
struct full_list stale_newer_nodes(const struct facts *facts);

/*
 * Returns whether the administrator has set `stale_node: wait` for services of Pacemaker that are not
 * promotable. The guide asks for that if the probe cannot see that data is replicated, as with DRBD behind
 * LVM. Any service may then have a copy on each node, and to start it is to promote that node's copy.
 */
bool stale_has_hidden_copies(const struct facts *facts);

/* Returns whether any service may be a primary: with hidden copies, or with DRBD 9, which promotes itself. */
bool stale_roles_are_hidden(const struct facts *facts);

/* Returns whether Pacemaker has a promotable resource or hidden copies, or does not answer and so may. */
bool stale_may_have_promotable(const struct facts *facts);

/* Returns a clause on why the rule is wanted but not in force, or NULL if no reason is known. */
const char *stale_rule_blocker(const struct facts *facts);

/* Appends what happens to a stale node, if that matters here and no warning says it already. */
void stale_add_rule(const struct facts *facts, char *text, size_t size);

/* Appends that the vote has gone to `winners`, although the refused nodes `newer` had quorum before them. */
void stale_add_outvoted(struct words winners, struct words newer, char *text, size_t size);

/*
 * Appends why the arbiter waits for the `current` nodes. If `fields` has the time since which they ran alone,
 * appends that too.
 */
void stale_add_reason(const char *fields, struct words current, char *text, size_t size);

/* Appends that the `current` nodes may have newer data, where that is not the arbiter's reason to refuse. */
void stale_add_newer_data(const char *fields, struct words current, char *text, size_t size);

/*
 * These agents promote nothing until they have met their peer, and then choose the right copy themselves.
 * The advice has to go by the agent: if it went by how long nothing has been promoted, a PostgreSQL that is
 * slow to recover would lose to its stale copy. MariaDB under the agent mysql is not one of them.
 * docs/howto/replicated-data.md has the same list.
 */
#define STALE_AGENTS_THAT_WAIT "Galera, the agent mariadb, or DRBD's fence handler"
#define STALE_START_ALL "With " STALE_AGENTS_THAT_WAIT ", start all nodes instead."

/* Returns all cases in which the `current` nodes should not start first. */
struct words stale_order_exceptions(struct words current);

/* Appends which writes may be lost if this node gets quorum without the missing ones. */
void stale_add_loss(const struct facts *facts, char *text, size_t size);

#endif
