/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Checks what a reload would do to the other members of the ring. Each node reads its own copy of the file
 * and decides alone. If one member refuses a node list that the others accept, they no longer talk to each
 * other. So a node refuses the file when it can see that this would happen and could cost the quorum.
 */
#include <stdio.h>
#include <string.h>

#include "core/stack/stack_internal.h"

static bool shares_an_address(const struct core_node *a, const struct core_node *b)
{
    for (size_t link = 0; link < CORE_LINKS_MAX; link++)
        if (a->addresses[link].family != 0 && conf_address_equal(&a->addresses[link], &b->addresses[link]))
            return true;
    return false;
}

/*
 * Returns the entry in `next` that a running member will recognise as its own, by name or else by address.
 * Returns NULL if there is none.
 */
static const struct core_node *find_entry(const struct core_config *next, const struct core_node *member)
{
    for (size_t i = 0; i < next->node_count && member->name != NULL; i++)
        if (next->nodes[i].name != NULL && strcmp(next->nodes[i].name, member->name) == 0)
            return &next->nodes[i];
    for (size_t i = 0; i < next->node_count; i++)
        if (shares_an_address(&next->nodes[i], member))
            return &next->nodes[i];
    return NULL;
}

static const char *name_of(const struct core_node *node)
{
    if (node->name != NULL)
        return node->name;
    for (size_t link = 0; link < CORE_LINKS_MAX; link++)
        if (node->address_texts[link] != NULL)
            return node->address_texts[link];
    return "a node";
}

static void refuse_new_id(const struct core_node *member, const struct core_node *entry,
                          const struct conf_map *map, struct conf_report *report)
{
    char key[CMAP_NAME_MAX + 1];

    snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", entry->position);
    conf_report_add(report, LOG_ERR, CONF_STAGE_READ, conf_map_place(map, key),
                    "stop corosync on that node, then reload again",
                    "the nodeid of %s cannot change from %u to %u while it runs", name_of(member), member->id,
                    entry->id);
}

/*
 * Refuses to remove running members if they could stay quorate, because they keep the old list and form their
 * own partition. Otherwise it only warns, because some tools remove a node first and stop it afterwards.
 */
static void check_removed(struct stack *stack, const struct node_set *removed, struct conf_report *report)
{
    bool may_be_quorate = removed->count > 0 && stack->votequorum != NULL &&
                          votequorum_partition_has_quorum(stack->votequorum, removed, true);

    for (uint32_t i = 0; i < removed->count; i++)
        conf_report_add(
            report, may_be_quorate ? LOG_ERR : LOG_WARNING, CONF_STAGE_READ, (struct conf_place){0},
            may_be_quorate ? "stop corosync on that node, then reload again" : "stop corosync on that node",
            may_be_quorate ? "%s is still running and could stay quorate, so it cannot be removed"
                           : "%s is still running, although it is no longer in the nodelist",
            name_of(core_config_node(stack->config, removed->ids[i])));
}

enum q_err stack_check_reload(struct stack *stack, const struct core_config *next, const struct conf_map *map,
                              struct conf_report *report)
{
    struct totem_nodes removed = {0};
    struct totem_status ring;

    totem_get_status(stack->totem, &ring);
    for (uint32_t i = 0; i < ring.members->count; i++) {
        const struct core_node *member = core_config_node(stack->config, ring.members->ids[i]);
        const struct core_node *entry = member != NULL ? find_entry(next, member) : NULL;

        if (entry != NULL && entry->id != member->id)
            refuse_new_id(member, entry, map, report);
        else if (member != NULL && core_config_node(next, member->id) == NULL)
            totem_nodes_add(&removed, member->id);
    }
    check_removed(stack, &(struct node_set){removed.ids, removed.count}, report);
    if (report->no_memory)
        return Q_ERR_NO_MEMORY;
    return report->error_count > 0 ? Q_ERR_INVALID : Q_OK;
}
