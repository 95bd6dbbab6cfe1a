/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/events.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define DAY_S 86400
#define CERTIFICATE_DAYS 30

struct telling {
    events_taker *take;
    void *context;
};

__attribute__((format(printf, 4, 5))) static void tell(const struct telling *telling, const char *name,
                                                       const char *node, const char *format, ...)
{
    struct event event;
    va_list args;

    snprintf(event.name, sizeof(event.name), "%s", name);
    snprintf(event.node, sizeof(event.node), "%s", node);
    va_start(args, format);
    vsnprintf(event.text, sizeof(event.text), format, args);
    va_end(args);
    telling->take(telling->context, &event);
}

static const char *own_name(const struct core_facts *core)
{
    const struct node_facts *own = facts_node(core, core->own_id);

    return own != NULL ? own->name : "this node";
}

/* ---- corosync ---- */

static void compare_links(const struct node_facts *was, const struct node_facts *is,
                          const struct telling *telling)
{
    for (int i = 0; i < FACTS_LINKS_MAX; i++) {
        const struct link_facts *link = &is->links[i];

        if (!was->links[i].known || !link->known || was->links[i].up == link->up)
            continue;
        tell(telling, link->up ? "link_up" : "link_down", is->name, "Link %d to %s (%s) is %s.", i, is->name,
             link->address, link->up ? "up again" : "down");
    }
}

/* The arbiter's vote for this node, as corosync counts it: the upstream device does not say why. */
static void compare_votes(const struct core_facts *was, const struct facts *facts,
                          const struct telling *telling)
{
    const struct node_facts *former = facts_node(was, facts->core.own_id);
    const struct node_facts *own = facts_node(&facts->core, facts->core.own_id);
    const char *why = facts->device.why;

    if (former == NULL || own == NULL || former->has_device_vote == own->has_device_vote)
        return;
    tell(telling, own->has_device_vote ? "vote_granted" : "vote_lost", own->name,
         "%s %s the arbiter's vote%s%s", own->name, own->has_device_vote ? "has" : "no longer has",
         why[0] != '\0' ? ": " : ".", why);
}

static void compare_cores(const struct core_facts *was, const struct facts *facts,
                          const struct telling *telling)
{
    const struct core_facts *is = &facts->core;
    const char *name = own_name(is);

    for (uint32_t i = 0; i < is->node_count; i++) {
        const struct node_facts *node = &is->nodes[i], *former = facts_node(was, node->id);

        if (former != NULL)
            compare_links(former, node, telling);
        if (node->is_member != (former != NULL && former->is_member))
            tell(telling, node->is_member ? "node_joined" : "node_left", node->name, "%s has %s the cluster.",
                 node->name, node->is_member ? "joined" : "left");
    }
    for (uint32_t i = 0; i < was->node_count; i++) {
        if (was->nodes[i].is_member && facts_node(is, was->nodes[i].id) == NULL)
            tell(telling, "node_left", was->nodes[i].name, "%s has left the cluster.", was->nodes[i].name);
    }
    compare_votes(was, facts, telling);
    if (!was->counts_votes || !is->counts_votes || was->quorate == is->quorate)
        return;
    tell(telling, is->quorate ? "quorum_regained" : "quorum_lost", name,
         "%s has %s quorum: it counts %" PRIu32 " of %" PRIu32 " votes, and needs %" PRIu32 ".", name,
         is->quorate ? "regained" : "lost", is->total_votes, is->expected_votes, is->quorum);
}

/* ---- certificate ---- */

static void look_at_certificate(struct events_memory *memory, const struct facts *facts,
                                const struct telling *telling)
{
    const struct certificate_facts *certificate = &facts->certificate;

    if (!certificate->known || !facts_device_is_configured(facts) ||
        certificate->not_after == memory->certificate_told ||
        certificate->not_after - facts->now > CERTIFICATE_DAYS * DAY_S)
        return;
    memory->certificate_told = certificate->not_after;
    tell(telling, "certificate_expires", own_name(&facts->core),
         "This node's certificate for the arbiter expires in %" PRId64
         " days: run corosync-qdevice-net-certutil --renew.",
         (certificate->not_after - facts->now) / DAY_S);
}

/* ---- all ---- */

void events_find(struct events_memory *memory, const struct facts *facts, events_taker *take, void *context)
{
    const struct telling telling = {take, context};

    if (facts->core.state == SOURCE_ANSWERS) {
        if (memory->core.state == SOURCE_ANSWERS)
            compare_cores(&memory->core, facts, &telling);
        memory->core = facts->core;
    }
    look_at_certificate(memory, facts, &telling);
}
