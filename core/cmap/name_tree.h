/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A balanced tree of entries with unique names, in byte order, used by the cmap store. Pure. The caller
 * embeds a node in each entry, and owns the entry's name. The name must not change while the node is in a
 * tree. Finding, stepping, adding and removing take logarithmic time. An iteration with name_tree_after() has
 * no state, so it survives any change of the tree, including the removal of the current entry.
 */
#ifndef QUORATE_CORE_CMAP_NAME_TREE_H
#define QUORATE_CORE_CMAP_NAME_TREE_H

#include <stddef.h>

struct name_node {
    struct name_node *left, *right;
    const char *name;
    int height;
};

struct name_tree {
    struct name_node *root; /* NULL if the tree is empty */
    size_t count;
};

/* Returns the node with this name, or NULL. */
struct name_node *name_tree_find(const struct name_tree *tree, const char *name);
/* Returns the first node whose name is equal to `name` or sorts after it, or NULL. */
struct name_node *name_tree_from(const struct name_tree *tree, const char *name);

/* Returns the first node whose name sorts after `name`, or NULL. */
struct name_node *name_tree_after(const struct name_tree *tree, const char *name);

/* Adds a node. Its name must not be in the tree yet. */
void name_tree_add(struct name_tree *tree, struct name_node *node);
/* Removes a node, which must be in the tree. */
void name_tree_remove(struct name_tree *tree, struct name_node *node);

#endif
