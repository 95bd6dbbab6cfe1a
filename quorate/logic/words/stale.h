/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What this node knows about stale nodes (qnetd/logic/stale.c), and about the setting stale_node. Pure. The
 * functions that take a text append whole sentences to it, or nothing.
 */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_STALE_H
#define QUORATE_QUORATE_LOGIC_WORDS_STALE_H

#include "quorate/logic/words/words.h"

/* Returns what the arbiter has told our device: whether "wait" is in force, and whether a node is stale. */
bool stale_rule_is_in_force(const struct facts *facts);
bool stale_is_node(const struct facts *facts, uint32_t id);

/* Returns whether the cluster has a replicated service, and "wait" could protect it. */
bool stale_rule_is_advisable(const struct facts *facts);

/* Returns why "wait" is configured but not in force, as a clause; NULL: that is not so, or not known. */
const char *stale_rule_blocker(const struct facts *facts);

/* Appends what happens to a stale node, unless that does not concern this cluster or there is a blocker. */
void stale_add_rule(const struct facts *facts, char *text, size_t size);

/* Appends why the arbiter waits for the `current` nodes. They ran alone only if the fields say when. */
void stale_add_reason(const char *fields, struct words current, char *text, size_t size);

/* Appends in which order to start a cluster that has stopped, if there are `current` nodes. */
void stale_add_start_order(struct words current, char *text, size_t size);

/* Appends which writes may be lost if this node gets quorum without the missing ones. */
void stale_add_loss(const struct facts *facts, char *text, size_t size);

#endif
