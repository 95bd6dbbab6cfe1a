/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A side that has a current node gets the vote, but the resource manager may then promote any of its nodes.
 * So the current nodes have to get quorum among themselves, and every stale node has to stay out until the
 * services run. The current nodes once won the vote together, so they are normally enough.
 */
#include "quorate/logic/doctor/start_order.h"

#include "quorate/logic/doctor/checks.h"
#include "quorate/logic/doctor/outages.h"
#include "quorate/logic/doctor/rescue.h"
#include "quorate/logic/doctor/way_out.h"
#include "quorate/logic/words/events.h"
#include "quorate/logic/words/stale.h"
#include "quorate/logic/words/vote.h"

/* ---- who is stale ---- */

/* Returns the node list. While corosync is stopped, only the names and IDs in it are valid. */
static const struct core_facts *find_nodes(const struct facts *facts)
{
    return facts->core.state == SOURCE_ABSENT && facts->history != NULL ? &facts->history->core
                                                                        : &facts->core;
}

static bool is_stale(const struct facts *facts)
{
    return find_nodes(facts)->own_id != 0 && stale_is_node(facts, find_nodes(facts)->own_id);
}

static void find_current_nodes(const struct facts *facts, struct sides *sides)
{
    const char *record = stale_record(facts), *ids = fields_find(record, "current");
    char absent[FIELDS_SIZE] = "", apart[FIELDS_SIZE] = "";

    for (uint32_t id; (id = fields_next_id(&ids)) != 0;) {
        const struct node_facts *node = facts_node(&facts->core, id);

        if (node != NULL && node->is_member)
            sides->has_current_member = true;
        else if (fields_has_id(facts->device.presence, "connected", id))
            fields_add_id(apart, "nodes", id);
        else
            fields_add_id(absent, "nodes", id);
    }
    sides->current = words_field(find_nodes(facts), record, "current");
    sides->absent = words_field(find_nodes(facts), absent, "nodes");
    sides->apart = words_field(find_nodes(facts), apart, "nodes");
}

static struct sides find_sides(const struct facts *facts)
{
    const struct core_facts *core = find_nodes(facts);
    const char *record = stale_record(facts);
    struct sides sides = {.is_stale = is_stale(facts), .is_pair = facts_count_configured(core) <= 2};
    bool is_stopped = facts->core.state == SOURCE_ABSENT, may_run_stale[FACTS_NODES_MAX] = {false};

    find_current_nodes(facts, &sides);
    for (uint32_t i = 0; i < core->node_count; i++) {
        const struct node_facts *node = &core->nodes[i];
        bool runs = node->is_member || fields_has_id(facts->device.presence, "connected", node->id);

        may_run_stale[i] = (runs || is_stopped) && !fields_has_id(record, "current", node->id);
    }
    sides.stale = words_chosen(core, may_run_stale, "and");
    /* If no node is missing, the current nodes have been removed from the node list. */
    if (is_stopped || words_missing(core).count == 0)
        sides.confirm_off = rescue_command_for(core, fields_find(record, "current"));
    else if (rescue_is_possible(facts))
        rescue_add_command(facts, sides.confirm_off.text, sizeof(sides.confirm_off.text));
    return sides;
}

/* ---- a node without quorum ---- */

static bool vote_is_elsewhere(const struct facts *facts)
{
    return vote_went_elsewhere(facts, (bool[FACTS_NODES_MAX]){false});
}

bool start_order_matters(const struct facts *facts)
{
    const struct cause *cause = &facts->device.cause;

    if (facts->device.promised || fields_find(stale_record(facts), "current") == NULL)
        return false;
    if (vote_waits_for_data(cause) || cause->rule == RULE_NO_HALF)
        return true;
    if ((cause->vote == VOTE_WITHHELD || cause->vote == VOTE_MINORITY) && is_stale(facts))
        return true;
    /*
     * The order also holds while the arbiter has not decided yet, or is out of reach. But if current nodes
     * are connected to the arbiter, they are about to get the vote, or have it.
     */
    return stale_may_have_promotable(facts) && cause->vote != VOTE_REFUSED &&
           find_sides(facts).apart.count == 0;
}

bool start_order_is_unknown(const struct facts *facts)
{
    bool nobody_is_stale =
        stale_rule_is_in_force(facts) && fields_find(stale_record(facts), "current") == NULL;

    return stale_may_have_promotable(facts) && words_missing(&facts->core).count > 0 && !nobody_is_stale &&
           !start_order_matters(facts) && !vote_is_elsewhere(facts);
}

/* Returns what brings the current nodes into this ring, as a clause such as "start n3 and n4". */
static struct words bring_back(const struct facts *facts, const struct sides *sides)
{
    struct words clause = {0};

    if (sides->absent.count > 0 && sides->apart.count > 0)
        SAY(clause.text, "start %s, and fix the network to %s", sides->absent.text, sides->apart.text);
    else if (sides->absent.count > 0)
        SAY(clause.text, "start %s", sides->absent.text);
    else if (sides->apart.count > 0)
        SAY(clause.text, "fix the network to %s", sides->apart.text);
    else if (facts->device.cause.vote == VOTE_UNDECIDED)
        SAY(clause.text, "wait for the arbiter's vote");
    else
        SAY(clause.text, "make sure that %s can reach the arbiter", sides->current.text);
    return clause;
}

static bool current_nodes_are_too_few(const struct facts *facts, const struct sides *sides)
{
    return sides->current.count + facts->core.device_votes < facts->core.quorum;
}

/* Says how to go on if no stale node has to be stopped first. */
static void say_how_to_go_on(const struct facts *facts, const struct sides *sides, struct finding *f)
{
    bool may_promote = stale_may_have_promotable(facts);
    const char *current = sides->current.text;

    if (current_nodes_are_too_few(facts, sides)) {
        if (may_promote)
            remedy_add(f,
                       "%s cannot have quorum without a stale node, which may then be promoted. So save the "
                       "data on %s before the nodes meet.",
                       current, current);
        remedy_add(f, "Switch the missing nodes on, or fix the network to them.");
    } else if (sides->has_current_member) {
        remedy_add(f,
                   "%s had quorum last, so %s. Start other nodes only once the services have fully started.",
                   current, bring_back(facts, sides).text);
        if (may_promote)
            remedy_add(f, "%s", stale_order_exceptions(sides->current).text);
    } else if (sides->apart.count == 0) {
        remedy_add(f, "Switch %s on, or fix the network.", current);
    } else {
        remedy_add(f, "To keep the latest data, %s.", bring_back(facts, sides).text);
    }
    if (!sides->has_current_member)
        remedy_add(f, "Going on without %s loses the latest writes, if any service ran there.", current);
    if (facts->device.cause.vote != VOTE_UNDECIDED)
        say_way_out(facts, f);
}

void start_order_say(const struct facts *facts, struct finding *f)
{
    const struct sides sides = find_sides(facts);
    struct words leased = words_field(&facts->core, facts->device.presence, "extended");

    if (leased.count > 0 && !facts_missing_were_shut_down(facts))
        remedy_add(f, "The services may be running on %s, without the arbiter.", leased.text);
    if (vote_waits_for_data(&facts->device.cause))
        remedy_add(f, "The wait does not end by itself.");
    if (stale_may_have_promotable(facts) && sides.stale.count > 0 &&
        !current_nodes_are_too_few(facts, &sides))
        way_out_say(facts, &sides, f);
    else
        say_how_to_go_on(facts, &sides, f);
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
        SAY(f->short_remedy,
            "Before you start %s, run `quorate doctor` here, or an old copy may be promoted.",
            sides.is_pair && sides.is_stale ? sides.current.text : "another node");
    else if (sides.absent.count > 0)
        SAY(f->short_remedy, "Start %s.", sides.absent.text);
}

/* ---- a node on which something is stopped ---- */

bool start_order_keeps_out(const struct facts *facts)
{
    if (facts->core.quorate || !stale_may_have_promotable(facts) || !is_stale(facts))
        return false;
    return facts->core.state == SOURCE_ABSENT || start_order_matters(facts);
}

/*
 * States the condition for starting here, on a node that does not know whether its own copy is old. It does
 * not ask which node was the primary: after an unattended failover, people remember the one that crashed.
 */
static void say_order_as_condition(const char *units, struct finding *f)
{
    remedy_add(f, "The nodes that had quorum last have to start first, or an old copy may be promoted. The "
                  "status of Quorate's arbiter names them.");
    remedy_add(f, STALE_AGENTS_THAT_WAIT);
    remedy_branch(f,
                  "If the services have fully started on another node, or if this node had quorum last and "
                  "all nodes that did not are down, run `systemctl start %s` here.",
                  units);
    remedy_branch(f, "Otherwise, or if you do not know, follow %s.", words_guide(GUIDE_REPLICATED_DATA).text);
}

/* Says when to start Pacemaker in a ring of several nodes. They all have quorum, whatever their data. */
static void say_start_in_ring(const struct facts *facts, bool everywhere, struct finding *f)
{
    remedy_add(f, "If a node may have missed writes, and no node is the primary yet, follow %s.",
               words_guide(GUIDE_REPLICATED_DATA).text);
    remedy_add(f, "Otherwise run `systemctl start pacemaker` %s%s.", everywhere ? "on " : "here",
               everywhere ? words_nodes(&facts->core, facts_is_member).text : "");
}

void start_order_warn_of_idle_node(const struct facts *facts, struct finding *f)
{
    remedy_add(
        f,
        "If %s was the primary while this side had no working replica, as in standby or with Pacemaker "
        "stopped, the data here is old: first read %s.",
        words_missing(&facts->core).count == 1 ? words_missing(&facts->core).text : "a missing node",
        words_guide(GUIDE_REPLICATED_DATA).text);
    remedy_branch(f, "If not:");
}

void start_order_say_start_node(const struct facts *facts, struct finding *f)
{
    struct words units = node_units(facts);

    if (start_order_keeps_out(facts)) {
        const struct sides sides = find_sides(facts);

        remedy_add(f,
                   "%s may have newer data. So this node must stay out until the services have fully started "
                   "there.",
                   sides.current.text);
        way_out_say(facts, &sides, f);
        SAY(f->short_remedy, "%s may have newer data. Before you start anything, run `quorate doctor` here.",
            sides.current.text);
        return;
    }
    /* The steps for removing a node disable its units. */
    if (facts->device_unit.known && facts->core_is_manual && !facts->device_unit.starts_at_boot)
        remedy_add(f, "If you are removing this node from the cluster, leave it stopped. If not:");
    if (stale_may_have_promotable(facts)) {
        say_order_as_condition(units.text, f);
        SAY(f->short_remedy,
            "Before you start it, run `quorate doctor` here, or an old copy may be promoted.");
    } else {
        remedy_add(f, "Run `systemctl start %s`.", units.text);
        SAY(f->short_remedy, "Run `systemctl start %s` here.", units.text);
    }
}

void start_order_say_start_manager(const struct facts *facts, bool everywhere, struct finding *f)
{
    struct words members = words_nodes(&facts->core, facts_is_member);

    if (start_order_keeps_out(facts)) {
        remedy_add(
            f,
            "Leave Pacemaker stopped for now, because %s may have newer data. `quorate` here shows the "
            "steps.",
            find_sides(facts).current.text);
    } else if (stale_may_have_promotable(facts) && !facts->core.quorate) {
        say_order_as_condition("pacemaker", f);
    } else if (stale_may_have_promotable(facts) && members.count > 1) {
        say_start_in_ring(facts, everywhere, f);
    } else {
        if (start_order_holds_any_back(facts))
            start_order_warn_of_idle_node(facts, f);
        if (everywhere)
            remedy_add(f, "Run `systemctl start pacemaker` on %s.", members.text);
        else
            remedy_add(f, "Run `systemctl start pacemaker`.");
    }
}

/* ---- a node with quorum ---- */

bool start_order_suspects(const struct facts *facts, const struct node_facts *node)
{
    /* Only the arbiter can say that a node is current. Under "wait", it names no node if all of them are. */
    bool is_current =
        !stale_is_node(facts, node->id) &&
        (stale_rule_is_in_force(facts) || fields_find(facts->device.presence, "current") != NULL);

    /* A probe that merely fails is no reason to keep a node out, unless data is known to be replicated. */
    bool may_promote = facts->services.has_promotable || stale_has_hidden_copies(facts) ||
                       (stale_may_have_promotable(facts) && stale_rule_is_in_force(facts));

    return may_promote && !is_current;
}

bool start_order_holds_back(const struct facts *facts, const struct node_facts *node)
{
    return start_order_suspects(facts, node) && !outages_have_primary(facts);
}

bool start_order_holds_any_back(const struct facts *facts)
{
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        if (facts_is_missing(&facts->core.nodes[i]) && start_order_holds_back(facts, &facts->core.nodes[i]))
            return true;
    }
    return false;
}
