/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Why this node has or lacks the arbiter's vote, in whole sentences and with the names of nodes. Our device
 * gives the cause as fields (qdevice/logic/agent/status/cause.c), including those of the arbiter's verdict.
 * Does no I/O.
 */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_VOTE_H
#define QUORATE_QUORATE_LOGIC_WORDS_VOTE_H

#include <stddef.h>

#include "quorate/logic/facts/facts.h"
#include "quorate/logic/words/words.h"

/*
 * Writes a cause as sentences, such as "The cluster is split. The arbiter voted for n1, because it has the
 * lowest node ID." `cause` is a present or earlier device_facts.cause. An empty cause gives "".
 */
void vote_sentence(const struct core_facts *core, const struct cause *cause, char *text, size_t size);

/* Writes why this node has or lacks the vote now, even with an upstream device. Gives "" without a device. */
void vote_describe(const struct facts *facts, char *text, size_t size);

/*
 * Appends "The arbiter voted for NAMES, because ...", with the reason for `rule`. `count` is the number of
 * nodes in `names`.
 */
void vote_add_winners(enum cause_rule rule, const char *names, uint32_t count, char *text, size_t size);

/* Appends what the arbiter waits for, if anything. The preceding sentence must be about the arbiter. */
void vote_add_wait(const struct cause *cause, char *text, size_t size);

/*
 * Returns whether the decision in `cause` refuses a configured node. That shows a split, because the refused
 * node must have been running.
 */
bool vote_tells_of_split(const struct core_facts *core, const struct cause *cause);

/*
 * Returns whether the missing nodes are missing because of a split, and not a clean shutdown. A node that
 * shuts down stays connected for a moment after leaving the ring, which looks like a split to the arbiter.
 */
bool vote_saw_split(const struct facts *facts);

/*
 * Returns whether the arbiter has voted for another side. If so, sets the indexes of its nodes in
 * `holders`, except for those that do not reach the arbiter, and so do not get the vote.
 */
bool vote_went_elsewhere(const struct facts *facts, bool holders[FACTS_NODES_MAX]);

/* Returns this ring's members whose writes the side that got the vote may have missed. */
struct words vote_outvoted(const struct facts *facts);

/* The nodes that the arbiter counted in a decision, but that are not in this node's node list. */
struct unlisted {
    uint32_t count;
    uint32_t id; /* the ID of an unlisted node that is connected, or 0 */
};

struct unlisted vote_unlisted(const struct core_facts *core, const struct cause *cause);

/* Returns whether the arbiter is connected, and has given no verdict on this ring yet. */
bool vote_is_undecided(const struct cause *cause);

/* Returns whether the arbiter refuses the nodes that could win, because they are stale. */
bool vote_waits_for_data(const struct cause *cause);

/* Returns why the vote was lost, as a sentence about the past, or NULL if `why` does not describe a loss. */
const char *vote_explain_loss(const struct cause *why);

#endif
