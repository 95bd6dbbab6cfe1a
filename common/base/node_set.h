/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A set of node IDs, stored as a sorted array without duplicates, which the set owns. Pure. Except for
 * node_set_try_unite(), a function that lacks memory ends the process (alloc.h). So check the length of a
 * peer's list before making a set of it.
 */
#ifndef QUORATE_COMMON_BASE_NODE_SET_H
#define QUORATE_COMMON_BASE_NODE_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct node_set {
    uint32_t *ids; /* ascending and unique; may be NULL if the set is empty */
    uint32_t count;
};

void node_set_init(struct node_set *set);
void node_set_fini(struct node_set *set);

/* Replaces the set with these IDs, which may be in any order and may contain duplicates. */
void node_set_assign(struct node_set *set, const uint32_t *ids, size_t count);
void node_set_copy(struct node_set *set, const struct node_set *from);
/* Adds every element of `other`. */
void node_set_unite(struct node_set *set, const struct node_set *other);
/* Adds every element of `other`. Without memory, returns false and leaves the set unchanged. */
bool node_set_try_unite(struct node_set *set, const struct node_set *other);
void node_set_add(struct node_set *set, uint32_t id);
/* Removes an id. Does nothing if it is not an element. */
void node_set_remove(struct node_set *set, uint32_t id);
/* Keeps only the elements that are also in `other`. */
void node_set_intersect(struct node_set *set, const struct node_set *other);
/* Takes over the array of `from`, which becomes empty. */
void node_set_move(struct node_set *set, struct node_set *from);

bool node_set_has(const struct node_set *set, uint32_t id);
bool node_set_equal(const struct node_set *a, const struct node_set *b);
bool node_set_is_subset(const struct node_set *part, const struct node_set *whole);
bool node_set_overlap(const struct node_set *a, const struct node_set *b);
uint32_t node_set_lowest(const struct node_set *set);  /* 0 for the empty set */
uint32_t node_set_highest(const struct node_set *set); /* 0 for the empty set */

/* Writes "1,2,7", or "none" for the empty set. A text that does not fit ends in "...". */
void node_set_text(const struct node_set *set, char *text, size_t size);
/* Writes the set like node_set_text, with another separator. */
void node_set_join(const struct node_set *set, char separator, char *text, size_t size);

#endif
