/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A side that has a current node gets the vote, but the resource manager may then promote any of its nodes.
 * So the current nodes have to get quorum among themselves, and every stale node has to stay out until the
 * services run. The current nodes once won the vote together, so they are normally enough.
 */
#include "quorate/logic/doctor/start_order.h"

#include "quorate/logic/doctor/checks.h"
#include "quorate/logic/words/stale.h"
#include "quorate/logic/words/vote.h"

#define CLUSTER_UNITS "pacemaker corosync corosync-qdevice"

struct sides {
    struct words current;
    struct words absent; /* the current nodes that are not known to run */
    struct words apart;  /* the current nodes that reach the arbiter, but are not in this ring */
    /* The stale nodes that are known to run, indexed like core.nodes. */
    bool runs_stale[FACTS_NODES_MAX];
    bool has_current_member;
    bool is_stale; /* this node is stale */
    bool is_pair;
};

static struct sides find_sides(const struct facts *facts)
{
    const struct core_facts *core = &facts->core;
    const char *record = stale_record(facts), *ids = fields_find(record, "current");
    struct sides sides = {.current = words_field(core, record, "current"),
                          .is_stale = !fields_has_id(record, "current", core->own_id),
                          .is_pair = facts_count_configured(core) <= 2};
    char absent[FIELDS_SIZE] = "", apart[FIELDS_SIZE] = "";

    for (uint32_t id; (id = fields_next_id(&ids)) != 0;) {
        const struct node_facts *node = facts_node(core, id);

        if (node != NULL && node->is_member)
            sides.has_current_member = true;
        else if (fields_has_id(facts->device.presence, "connected", id))
            fields_add_id(apart, "nodes", id);
        else
            fields_add_id(absent, "nodes", id);
    }
    sides.absent = words_field(core, absent, "nodes");
    sides.apart = words_field(core, apart, "nodes");
    for (uint32_t i = 0; i < core->node_count; i++) {
        const struct node_facts *node = &core->nodes[i];
        bool runs = node->is_member || fields_has_id(facts->device.presence, "connected", node->id);

        sides.runs_stale[i] = runs && !fields_has_id(record, "current", node->id);
    }
    return sides;
}

bool start_order_matters(const struct facts *facts)
{
    const struct cause *cause = &facts->device.cause;

    if (facts->device.promised || fields_find(stale_record(facts), "current") == NULL)
        return false;
    if (vote_waits_for_data(cause) || cause->rule == RULE_NO_HALF)
        return true;
    return (cause->vote == VOTE_WITHHELD || cause->vote == VOTE_MINORITY) &&
           stale_is_node(facts, facts->core.own_id);
}

/* Returns what brings the current nodes into this ring, as a clause such as "start n3 and n4". */
static struct words bring_back(const struct sides *sides)
{
    struct words clause = {0};

    if (sides->absent.count > 0 && sides->apart.count > 0)
        SAY(clause.text, "start %s, and fix the network to %s", sides->absent.text, sides->apart.text);
    else if (sides->absent.count > 0)
        SAY(clause.text, "start %s", sides->absent.text);
    else if (sides->apart.count > 0)
        SAY(clause.text, "fix the network to %s", sides->apart.text);
    else
        SAY(clause.text, "make sure that %s can reach the arbiter", sides->current.text);
    return clause;
}

/*
 * Says how to stop the stale nodes that are running. The units are disabled first, because Pacemaker fences
 * its own node if a stop fails, and the node would then boot and rejoin. The sync makes sure that this change
 * survives if fencing cuts the power.
 */
static void say_how_to_keep_out(const struct facts *facts, const struct sides *sides, struct finding *f)
{
    struct words stale = words_chosen(&facts->core, sides->runs_stale, "and"), where = {0};
    const char *current = sides->current.text;
    bool is_only_here = sides->is_stale && stale.count == 1;

    if (is_only_here)
        SAY(where.text, "here");
    else
        SAY(where.text, "on %s", stale.text);
    remedy_add(f, "With Galera or DRBD's fence handler, start %s now: these agents wait for their peer.",
               sides->is_pair ? current : "all nodes");
    if (sides->is_pair)
        remedy_add(f, "Any other agent may promote this node if it meets %s too soon.", current);
    else
        remedy_add(f, "Any other agent may promote a stale node, so only %s may run at first.", current);
    remedy_add(
        f, "%s `systemctl disable " CLUSTER_UNITS "; sync` %s, and then `systemctl stop " CLUSTER_UNITS "`.",
        sides->is_pair ? "So run" : "Run", where.text);
    stale_add_replica_exception(sides->current, f->remedy.text, sizeof(f->remedy.text));
    remedy_add(f,
               "Otherwise %s, and wait until the services have fully started%s. If they do not, repair what "
               "`crm_mon -1rf` shows.",
               bring_back(sides).text, sides->has_current_member ? "" : " there");
    if (sides->is_pair) {
        remedy_add(f,
                   "If this node crashed as the primary, save its data, check the data on %s, and only then "
                   "rebuild this node's copy.",
                   current);
        remedy_add(f, "Then start the units here, and enable those that were enabled.");
        return;
    }
    remedy_add(f,
               "If a stale node crashed as the primary, save its data, check the data on %s, and only then "
               "rebuild its copy.",
               current);
    remedy_add(f, "Then start the units on the stale nodes, and enable those that were enabled.");
}

static void say_steps(const struct facts *facts, const struct sides *sides, struct finding *f)
{
    bool may_promote = stale_may_have_promotable(facts);
    const char *current = sides->current.text;

    if (sides->current.count + facts->core.device_votes < facts->core.quorum) {
        if (may_promote)
            remedy_add(f,
                       "%s cannot have quorum without a stale node, which may then be promoted. So save the "
                       "data on %s before the nodes meet.",
                       current, current);
        remedy_add(f, "Switch the missing nodes on, or fix the network to them.");
    } else if (may_promote && words_chosen(&facts->core, sides->runs_stale, "and").count > 0) {
        say_how_to_keep_out(facts, sides, f);
    } else if (sides->has_current_member) {
        remedy_add(f, "%s had quorum last, so %s. Start other nodes once the services have fully started.",
                   current, bring_back(sides).text);
        if (may_promote)
            stale_add_order_exceptions(sides->current, f->remedy.text, sizeof(f->remedy.text));
    } else if (sides->apart.count == 0) {
        remedy_add(f, "Switch %s on, or fix the network.", current);
    } else {
        remedy_add(f, "To keep the latest data, %s.", bring_back(sides).text);
    }
}

void start_order_say(const struct facts *facts, struct finding *f)
{
    const struct sides sides = find_sides(facts);
    struct words leased = words_field(&facts->core, facts->device.presence, "extended");

    if (leased.count > 0 && !facts_missing_were_shut_down(facts))
        remedy_add(f, "The services may be running on %s, without the arbiter.", leased.text);
    say_steps(facts, &sides, f);
    if (!sides.has_current_member)
        remedy_add(f, "Going on without %s loses the latest writes, if any service ran there.",
                   sides.current.text);
    say_way_out(facts, f);
}

void start_order_say_briefly(const struct facts *facts, struct finding *f)
{
    const struct sides sides = find_sides(facts);

    if (sides.is_stale && vote_waits_for_data(&facts->device.cause))
        SAY(f->short_what, "The arbiter waits for %s, which may have newer data.",
            words_any_in_field(&facts->core, stale_record(facts), "current").text);
    else if (sides.is_stale)
        SAY(f->short_what, "%s may have newer data.", sides.current.text);
    else
        SAY(f->short_what, "%s had quorum last.", sides.current.text);
    /* The steps and their exceptions do not fit into a notification. */
    if (stale_may_have_promotable(facts))
        SAY(f->short_remedy, "Run `quorate doctor` here before you start %s, or an old copy may be promoted.",
            sides.is_pair ? sides.current.text : "another node");
    else if (sides.absent.count > 0)
        SAY(f->short_remedy, "Start %s.", sides.absent.text);
}
