/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A sorted set of up to TOTEM_NODES_MAX node IDs, for the ring's lists of candidates, failed nodes and
 * members. Pure. Unlike common/base/node_set.h it never allocates, because a membership change must not fail
 * for lack of memory.
 */
#ifndef QUORATE_CORE_TOTEM_NODES_H
#define QUORATE_CORE_TOTEM_NODES_H

#include "core/totem/wire.h"

struct totem_nodes {
    uint32_t count;
    uint32_t ids[TOTEM_NODES_MAX];
};

void totem_nodes_clear(struct totem_nodes *nodes);
void totem_nodes_set_one(struct totem_nodes *nodes, uint32_t id);
void totem_nodes_copy(struct totem_nodes *nodes, const struct totem_nodes *from);
/* Fills the set from at most TOTEM_NODES_MAX IDs, which may be unsorted and have duplicates. */
void totem_nodes_assign(struct totem_nodes *nodes, const uint32_t *ids, uint32_t count);
bool totem_nodes_has(const struct totem_nodes *nodes, uint32_t id);
/* Adds an ID. Returns false, and changes nothing, if there is no room. */
bool totem_nodes_add(struct totem_nodes *nodes, uint32_t id);
void totem_nodes_remove(struct totem_nodes *nodes, uint32_t id);
/* Adds all IDs of `other`. Returns false if some did not fit. */
bool totem_nodes_unite(struct totem_nodes *nodes, const struct totem_nodes *other);
/* Sets `nodes` to `from` minus `without`. `nodes` may be the same set as `from`. */
void totem_nodes_subtract(struct totem_nodes *nodes, const struct totem_nodes *from,
                          const struct totem_nodes *without);
bool totem_nodes_equal(const struct totem_nodes *a, const struct totem_nodes *b);
bool totem_nodes_is_subset(const struct totem_nodes *part, const struct totem_nodes *whole);

#endif
