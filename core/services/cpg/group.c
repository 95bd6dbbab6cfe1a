/* SPDX-License-Identifier: BSD-3-Clause */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "common/base/array.h"
#include "core/services/cpg/machine.h"

/*
 * Group names are arbitrary bytes, including zeros, while the tree needs text. Bytes 0 and 1 are encoded as
 * two bytes each, which preserves the order of names.
 */
#define ESCAPE 1

static void make_key(struct cpg_name name, char key[CPG_KEY_SIZE])
{
    size_t at = 0;

    for (uint32_t i = 0; i < name.size; i++) {
        uint8_t byte = name.bytes[i];

        if (byte <= ESCAPE) {
            key[at++] = ESCAPE;
            byte++;
        }
        key[at++] = (char)byte;
    }
    key[at] = '\0';
}

static struct cpg_group *of_node(struct name_node *node)
{
    return node == NULL ? NULL : (struct cpg_group *)((char *)node - offsetof(struct cpg_group, node));
}

struct cpg_name cpg_group_name(const struct cpg_group *group)
{
    struct cpg_name name;

    (void)cpg_get_name(group->name, TOTEM_ORDER_OURS, &name);
    return name;
}

struct cpg_group *cpg_group_find(const struct cpg *cpg, struct cpg_name name)
{
    char key[CPG_KEY_SIZE];

    make_key(name, key);
    return of_node(name_tree_find(&cpg->groups, key));
}

struct cpg_group *cpg_group_get(struct cpg *cpg, struct cpg_name name)
{
    struct cpg_group *group = cpg_group_find(cpg, name);

    if (group != NULL)
        return group;
    group = calloc(1, sizeof(*group));
    if (group == NULL)
        return NULL;
    make_key(name, group->key);
    cpg_put_name(group->name, name);
    TAILQ_INIT(&group->conns);
    group->node.name = group->key;
    name_tree_add(&cpg->groups, &group->node);
    return group;
}

struct cpg_group *cpg_group_after(const struct cpg *cpg, const struct cpg_group *group)
{
    return of_node(group == NULL ? name_tree_from(&cpg->groups, "")
                                 : name_tree_after(&cpg->groups, group->key));
}

void cpg_group_tidy(struct cpg *cpg, struct cpg_group *group)
{
    if (group->member_count > 0 || !TAILQ_EMPTY(&group->conns))
        return;
    name_tree_remove(&cpg->groups, &group->node);
    free(group->members);
    free(group);
}

/* ---- connections --------------------------------------------------------------------------------------- */

struct cpg_conn *cpg_group_conn(const struct cpg_group *group, uint32_t pid)
{
    struct cpg_conn *conn = TAILQ_FIRST(&group->conns);

    while (conn != NULL && conn->pid != pid)
        conn = TAILQ_NEXT(conn, in_group);
    return conn;
}

/* ---- members ------------------------------------------------------------------------------------------- */

struct cpg_node *cpg_node_find(struct cpg *cpg, uint32_t node_id)
{
    size_t i;

    ARRAY_BISECT(i, cpg->node_count, cpg->nodes[i].id < node_id);
    return i < cpg->node_count && cpg->nodes[i].id == node_id ? &cpg->nodes[i] : NULL;
}

size_t cpg_member_from(const struct cpg_group *group, uint32_t node_id, uint32_t pid)
{
    const struct cpg_member *all = group->members;
    size_t i;

    ARRAY_BISECT(i, group->member_count,
                 all[i].node_id < node_id || (all[i].node_id == node_id && all[i].pid < pid));
    return i;
}

struct cpg_member *cpg_member_find(const struct cpg_group *group, uint32_t node_id, uint32_t pid)
{
    size_t index = cpg_member_from(group, node_id, pid);

    if (index == group->member_count || group->members[index].node_id != node_id ||
        group->members[index].pid != pid)
        return NULL;
    return &group->members[index];
}

bool cpg_group_has_node(const struct cpg_group *group, uint32_t node_id)
{
    size_t index = cpg_member_from(group, node_id, 0);

    return index < group->member_count && group->members[index].node_id == node_id;
}

struct cpg_member *cpg_member_add(struct cpg *cpg, struct cpg_group *group, uint32_t node_id, uint32_t pid)
{
    size_t index = cpg_member_from(group, node_id, pid);
    struct cpg_node *node = cpg_node_find(cpg, node_id);
    struct cpg_member *place;

    q_require_memory(ARRAY_INSERT(group->members, group->member_count, group->member_capacity, index));
    place = &group->members[index];
    *place = (struct cpg_member){.node_id = node_id, .pid = pid};
    if (node != NULL)
        node->member_count++;
    return place;
}

void cpg_member_remove(struct cpg *cpg, struct cpg_group *group, size_t index)
{
    struct cpg_member *place = &group->members[index];
    struct cpg_node *node = cpg_node_find(cpg, place->node_id);

    assert(index < group->member_count);
    if (node != NULL)
        node->member_count--;
    ARRAY_REMOVE(group->members, group->member_count, index);
}
