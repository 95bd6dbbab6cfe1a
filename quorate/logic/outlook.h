/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What happens next if one part fails: who stays quorate without one node, without the arbiter, or when two
 * nodes lose sight of each other (docs/spec/votequorum.md, docs/spec/arbitration.md section 1). Pure.
 * Preconditions: corosync answers, and the cluster is quorate.
 */
#ifndef QUORATE_QUORATE_OUTLOOK_H
#define QUORATE_QUORATE_OUTLOOK_H

#include "quorate/logic/facts.h"

/* Whether the nodes that are left stay quorate when this member fails; true if none is left. */
bool outlook_without_node(const struct facts *facts, uint32_t id);

/* Whether this node stays quorate when it loses the arbiter's vote. */
bool outlook_without_arbiter(const struct facts *facts);

/*
 * Which node stays quorate when the only two members no longer reach each other, though both reach the
 * arbiter, if there is one.
 */
enum split_outcome { SPLIT_NOBODY, SPLIT_ONE, SPLIT_BOTH };
/* With SPLIT_ONE *winner is that node, or NULL if it is not known. */
enum split_outcome outlook_split(const struct facts *facts, const struct node_facts **winner);

#endif
