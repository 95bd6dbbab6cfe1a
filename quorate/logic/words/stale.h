/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What this node knows about stale nodes (qnetd/logic/stale.c), and about the setting stale_node. Pure. The
 * functions that take a text append whole sentences to it, or nothing.
 */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_STALE_H
#define QUORATE_QUORATE_LOGIC_WORDS_STALE_H

#include "quorate/logic/words/words.h"

/* As the arbiter has told our device. */
bool stale_rule_is_in_force(const struct facts *facts);
bool stale_is_node(const struct facts *facts, uint32_t id);

/* Whether the cluster has a replicated service, and "wait" could protect it. */
bool stale_rule_is_advisable(const struct facts *facts);

/* Why "wait" is configured but not in force, as a clause; NULL: that is not so, or not known. */
const char *stale_rule_obstacle(const struct facts *facts);

/* What happens to a stale node. Nothing if that is of no concern to this cluster, or there is an obstacle. */
void stale_add_rule(const struct facts *facts, char *text, size_t size);

/* That the `current` nodes of these fields had quorum last, and since when. */
void stale_add_reason(const char *fields, struct words current, char *text, size_t size);

/* In which order to start a cluster that has stopped. Nothing if there are no `current` nodes. */
void stale_add_start_order(struct words current, char *text, size_t size);

/* Which writes may be lost if this node gets quorum without the missing ones. */
void stale_add_loss(const struct facts *facts, char *text, size_t size);

#endif
