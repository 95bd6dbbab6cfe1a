/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/outlook.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Whether the remaining members would get the arbiter's votes. */
static bool arbiter_agrees(const struct facts *facts, uint32_t members, uint32_t configured)
{
    if (!facts->device.connected)
        return false;
    /*
     * With last man standing any group without a rival gets the vote; ffsplit needs at least half of the
     * nodes.
     */
    return strstr(facts->device.algorithm, "LMS") != NULL || members * 2 >= configured;
}

/* Whether the members that remain without node `lost` would cast the device's vote. */
static bool vote_stays(const struct facts *facts, uint32_t lost, uint32_t members, uint32_t configured)
{
    const struct device_facts *device = &facts->device;
    bool own_is_lost = lost == facts->core.own_id;

    if (device->promised)
        return own_is_lost;
    if (device->elected || device->extended_left_s > 0)
        return !own_is_lost;
    return arbiter_agrees(facts, members, configured);
}

/* The member with the lowest or highest id. */
static const struct node_facts *outermost(const struct core_facts *core, bool lowest)
{
    const struct node_facts *found = NULL;

    for (uint32_t i = 0; i < core->node_count; i++) {
        if (core->nodes[i].is_member && (found == NULL || !lowest))
            found = &core->nodes[i];
    }
    return found;
}

/* By auto_tie_breaker. */
static bool breaks_tie(const struct core_facts *core, uint32_t lost)
{
    return (core->auto_tie_breaker == TIE_BREAKER_LOWEST && lost != outermost(core, true)->id) ||
           (core->auto_tie_breaker == TIE_BREAKER_HIGHEST && lost != outermost(core, false)->id);
}

bool outlook_without_node(const struct facts *facts, uint32_t id)
{
    const struct core_facts *core = &facts->core;
    uint32_t votes = 0, members = 0, configured = 0;
    bool all_have_device = true;

    for (uint32_t i = 0; i < core->node_count; i++) {
        const struct node_facts *node = &core->nodes[i];

        configured += node->is_configured;
        if (!node->is_member || node->id == id)
            continue;
        members++;
        votes += node->votes;
        all_have_device = all_have_device && node->has_device;
    }
    if (members == 0)
        return true;
    if (all_have_device && vote_stays(facts, id, members, configured))
        votes += core->device_votes;
    return votes >= core->quorum || (votes * 2 == core->expected_votes && breaks_tie(core, id));
}

bool outlook_without_arbiter(const struct facts *facts)
{
    const struct core_facts *core = &facts->core;

    if (facts->device.elected || facts->device.extended_left_s > 0)
        return true;
    return core->total_votes - (facts->device.votes_yes ? core->device_votes : 0) >= core->quorum;
}

/* The node that the arbiter prefers, according to the device's status (docs/spec/tools.md section 4). */
static const struct node_facts *preferred(const struct facts *facts)
{
    const char *words = facts->device.tie_breaker;
    uint32_t id;

    if (strstr(words, "lowest") != NULL || strstr(words, "highest") != NULL)
        return outermost(&facts->core, strstr(words, "lowest") != NULL);
    return sscanf(words, "Node with node ID %" SCNu32, &id) == 1 ? facts_node(&facts->core, id) : NULL;
}

/* Whether any of two members has quorum without the other. */
static bool one_goes_on(const struct facts *facts)
{
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        if (facts->core.nodes[i].is_member && outlook_without_node(facts, facts->core.nodes[i].id))
            return true;
    }
    return false;
}

/* Of two members, the one that can vote without the arbiter. */
static const struct node_facts *keeps_the_vote(const struct facts *facts)
{
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        const struct node_facts *node = &facts->core.nodes[i];

        if (node->is_member && (node->id == facts->core.own_id) != facts->device.promised)
            return node;
    }
    return NULL;
}

enum split_outcome outlook_split(const struct facts *facts, const struct node_facts **winner)
{
    enum tie_breaker tie_breaker = facts->core.auto_tie_breaker;

    *winner = NULL;
    if (facts->core.two_node)
        return SPLIT_BOTH;
    if (facts->device.elected || facts->device.promised || facts->device.extended_left_s > 0) {
        *winner = keeps_the_vote(facts);
    } else if (facts->device.connected) {
        if (!one_goes_on(facts))
            return SPLIT_NOBODY;
        *winner = preferred(facts);
    } else if (tie_breaker == TIE_BREAKER_NONE)
        return SPLIT_NOBODY;
    else if (tie_breaker != TIE_BREAKER_LIST)
        *winner = outermost(&facts->core, tie_breaker == TIE_BREAKER_LOWEST);
    return SPLIT_ONE;
}
