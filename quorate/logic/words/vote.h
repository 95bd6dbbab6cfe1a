/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Why this node has or lacks the arbiter's vote, in whole sentences and with the names of nodes. Our device
 * gives the cause as fields (qdevice/logic/cause.c), including those of the arbiter's verdict. Pure.
 */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_VOTE_H
#define QUORATE_QUORATE_LOGIC_WORDS_VOTE_H

#include <stddef.h>

#include "quorate/logic/facts/facts.h"

/*
 * Writes a cause in words: "The cluster is split. The arbiter voted for n1, because it has the lowest node
 * ID." `cause` is what our device says, now or earlier (device_facts.cause). "" if its line is empty.
 */
void vote_sentence(const struct core_facts *core, const struct cause *cause, char *text, size_t size);

/* Writes the present cause in words, also if the device is upstream's. "" if no device answers. */
void vote_describe(const struct facts *facts, char *text, size_t size);

/* Appends "The arbiter voted for n1, because ...", by this rule. There are `count` names. */
void vote_add_winners(enum cause_rule rule, const char *names, uint32_t count, char *text, size_t size);

/* Appends what the arbiter waits for, if `cause` says, after a sentence about it. */
void vote_add_wait(const struct cause *cause, char *text, size_t size);

/* Returns whether the arbiter's decision in `cause` refuses configured nodes, which were thus running. */
bool vote_tells_of_split(const struct core_facts *core, const struct cause *cause);

/*
 * Returns whether the nodes are missing because of a split. One that shuts down is still connected for a
 * moment, which the arbiter also takes for one.
 */
bool vote_saw_split(const struct facts *facts);

/*
 * Returns whether `cause` says that the arbiter voted for other nodes. If so, sets their indexes in
 * `holders`.
 */
bool vote_went_elsewhere(const struct core_facts *core, const struct cause *cause,
                         bool holders[FACTS_NODES_MAX]);

/* Nodes that the arbiter's decision in `cause` counts, but that are not in this node's list. */
struct unlisted {
    uint32_t count;
    uint32_t id; /* one of them that is connected; 0: none is */
};

struct unlisted vote_unlisted(const struct core_facts *core, const struct cause *cause);

/* Returns whether the arbiter refuses the nodes that could win, because they are stale. */
bool vote_waits_for_data(const struct cause *cause);

#endif
