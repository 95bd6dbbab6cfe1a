/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A balanced tree of entries with unique names, in byte order, used by the cmap store. Pure. A node is
 * embedded in its entry, whose owner also owns the name, which must not change while the node is in a tree.
 * Finding, stepping, adding and removing take logarithmic time. An iteration with name_tree_after() has no
 * state, so it survives any change of the tree, including the removal of the current entry.
 */
#ifndef QUORATE_CORE_CMAP_NAME_TREE_H
#define QUORATE_CORE_CMAP_NAME_TREE_H

#include <stddef.h>

struct name_node {
    struct name_node *left, *right;
    const char *name; /* terminated */
    int height;
};

struct name_tree {
    struct name_node *root; /* all zero: empty */
    size_t count;
};

/* NULL: there is none. */
struct name_node *name_tree_find(const struct name_tree *tree, const char *name);
/* The first whose name is at or after `name`; the first that is after it. NULL: there is none. */
struct name_node *name_tree_from(const struct name_tree *tree, const char *name);
struct name_node *name_tree_after(const struct name_tree *tree, const char *name);

/* Nothing of that name may be in the tree. */
void name_tree_add(struct name_tree *tree, struct name_node *node);
/* The node must be in the tree. */
void name_tree_remove(struct name_tree *tree, struct name_node *node);

#endif
