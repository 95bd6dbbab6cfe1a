/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/doctor/unjoined.h"

#include "quorate/logic/doctor/outages.h"
#include "quorate/logic/words/events.h"
#include "quorate/logic/words/last_primary.h"
#include "quorate/logic/words/services.h"
#include "quorate/logic/words/stale.h"

/* How long the resource manager may take to notice a node that has joined the ring. */
#define MANAGER_JOIN_S 30

/* The manager notices a new member seconds after corosync does. The weight is the other node's own word. */
bool unjoined_may_be_joining(const struct facts *facts, const struct node_facts *node)
{
    const struct event *joined = events_latest(facts->history, EVENT_NODE_JOINED, node->id);

    /* After its start, Pacemaker calls its own node offline until it has elected a controller. */
    if (node->id == facts->core.own_id)
        return facts->services.is_outdated;
    return services_weight(facts, node->id).value > 0 ||
           (joined != NULL && facts->now - joined->time_ms / 1000 < MANAGER_JOIN_S);
}

bool unjoined_is_awaited(const struct facts *facts, const struct node_facts *node)
{
    const struct services_node *place = services_node(facts, node);

    /* Without a controller, no node has joined. In maintenance mode, nothing would be started anyway. */
    if (facts->services.is_outdated || facts->services.is_in_maintenance)
        return false;
    return place != NULL && place->is_pending && node->id != facts->core.own_id;
}

bool unjoined_blocks(const struct facts *facts, const struct node_facts *node)
{
    return unjoined_is_awaited(facts, node) && !unjoined_may_be_joining(facts, node);
}

struct words unjoined_nodes(const struct facts *facts)
{
    bool blocks[FACTS_NODES_MAX];

    for (uint32_t i = 0; i < facts->core.node_count; i++)
        blocks[i] = unjoined_blocks(facts, &facts->core.nodes[i]);
    return words_chosen(&facts->core, blocks, "and");
}

/*
 * A primary proves nothing while other services wait to be started. Pacemaker recovers a crashed primary of
 * PAF without a start, even if another node has taken over since. Only the address, which stays down, then
 * keeps the clients away from that old copy.
 */
bool unjoined_order_matters(const struct facts *facts)
{
    const struct services_report *report = &facts->services;

    if (unjoined_nodes(facts).count == 0 || !stale_may_have_promotable(facts))
        return false;
    for (const struct service *one = report->issues; one < report->issues + report->issue_count; one++) {
        if ((one->cause == CAUSE_UNPLACED || one->cause == CAUSE_STARTING) &&
            outages_issue_state(facts, one) != SERVICE_DISABLED)
            return true;
    }
    return outages_lack_primary(facts);
}

/*
 * The steps name no node for the standby, although this node's log may have a last primary. An unjoined node
 * may have taken over while this one was off, and Pacemaker was then stopped there. That looks the same from
 * here as a node that has been idle all along.
 */
void unjoined_say(const struct facts *facts, struct finding *f)
{
    const struct words nodes = unjoined_nodes(facts);

    for (const struct node_facts *earlier = facts->core.nodes; earlier < f->subject.node; earlier++) {
        if (unjoined_blocks(facts, earlier) && unjoined_order_matters(facts)) {
            remedy_add(f, "Take the steps that `quorate doctor` lists for %s.", earlier->name);
            return;
        }
    }
    remedy_add(f, "Pacemaker starts nothing until %s %s joined it.", nodes.text,
               nodes.count == 1 ? "has" : "have");
    if (!unjoined_order_matters(facts)) {
        SAY(f->short_remedy, "Run `systemctl start pacemaker` on %s.", nodes.text);
        remedy_add(f, "%s", f->short_remedy);
        return;
    }
    remedy_add(
        f,
        "The last primary must start first, or an old copy may be promoted. Unless `quorate` on %s has "
        "named the last primary while this node was away, first " LAST_PRIMARY_FIND ".",
        nodes.text, words_guide(GUIDE_REPLICATED_DATA).text);
    remedy_add(f, "With " STALE_AGENTS_THAT_WAIT ", take only step 2. Otherwise:");
    remedy_step(f, "For each node except the last primary, run `crm_standby -N NODE -v on` here.");
    remedy_step(f, "On %s, run `systemctl start pacemaker`.", nodes.text);
    remedy_step(f, "If nothing is promoted, or a node of step 1 crashed as the primary, see \"If Pacemaker "
                   "waits for a node\" in that guide.");
    remedy_step(
        f, "Once the services have fully started, run `crm_standby -D -N NODE` for the nodes of step 1.");
    SAY(f->short_remedy, "Before you start Pacemaker on %s, run `quorate doctor` here.", nodes.text);
}
