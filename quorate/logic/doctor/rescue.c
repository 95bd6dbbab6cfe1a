/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/doctor/rescue.h"

#include <inttypes.h>

#include "common/base/text.h"
#include "quorate/logic/words/stale.h"
#include "quorate/logic/words/vote.h"
#include "quorate/logic/words/words.h"

/*
 * Returns the name of the field, in the device's cause, that lists the nodes for which we wait. These nodes
 * need not be in the node list any more.
 */
static const char *awaited_key(const struct facts *facts)
{
    return vote_waits_for_data(&facts->device.cause) ? "current" : "peers";
}

/* Returns whether this ring would have quorum with the vote of an arbiter that it can reach. */
static bool arbiter_can_help(const struct facts *facts)
{
    const struct core_facts *core = &facts->core;

    return facts->device.connected &&
           facts_count_votes(core, facts_is_member) + core->device_votes >= core->quorum;
}

bool rescue_is_possible(const struct facts *facts)
{
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        const struct node_facts *node = &facts->core.nodes[i];
        bool is_awaited = fields_has_id(facts->device.cause.line, awaited_key(facts), node->id);

        if (facts_runs_apart(facts, node) && (is_awaited || !arbiter_can_help(facts)))
            return false;
    }
    return true;
}

/* The operands of the command, in both spellings. */
struct operands {
    struct words names, ids;
};

/* Adds a node. Its ID stands for its name if `node` is NULL, or the name would need quotes. */
static void add_operand(const struct node_facts *node, uint32_t id, struct operands *operands)
{
    SAY(operands->ids.text, " %" PRIu32, id);
    if (node != NULL && shell_is_plain(node->name))
        SAY(operands->names.text, " %s", node->name);
    else
        SAY(operands->names.text, " %" PRIu32, id);
}

/* A command that is cut would name too few nodes, so this uses the first spelling that fits. */
static struct words spell_command(const struct operands *operands)
{
    struct words command = {.text = "quorate confirm-off"};
    size_t room = sizeof(command.text) - strlen(command.text);

    if (strlen(operands->names.text) < room)
        SAY(command.text, "%s", operands->names.text);
    else
        SAY(command.text, "%s", strlen(operands->ids.text) < room ? operands->ids.text : " NODE...");
    return command;
}

struct words rescue_command(const struct facts *facts)
{
    const char *awaited = fields_find(facts->device.cause.line, awaited_key(facts));
    struct operands operands = {0};

    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        const struct node_facts *node = &facts->core.nodes[i];

        if (!facts_is_missing(node) || (facts_runs_apart(facts, node) && arbiter_can_help(facts)))
            continue;
        add_operand(node, node->id, &operands);
    }
    for (uint32_t id; (id = fields_next_id(&awaited)) != 0;) {
        const struct node_facts *node = facts_node(&facts->core, id);

        if (node == NULL || !node->is_configured)
            add_operand(NULL, id, &operands);
    }
    return spell_command(&operands);
}

struct words rescue_command_for(const struct core_facts *core, const char *ids)
{
    struct operands operands = {0};

    for (uint32_t id; (id = fields_next_id(&ids)) != 0;)
        add_operand(facts_node(core, id), id, &operands);
    return spell_command(&operands);
}

static bool is_heard(const struct node_facts *node)
{
    for (size_t i = 0; i < FACTS_LINKS_MAX; i++)
        if (node->links[i].known && (node->links[i].up || node->links[i].is_one_way))
            return true;
    return false;
}

/*
 * Adds the node that `word` names. If it is unknown or still running, writes the reason to rescue->text and
 * returns false.
 */
static bool add_node(const struct facts *facts, const char *word, struct word_list *names, bool *named,
                     struct rescue *rescue)
{
    const struct node_facts *node = facts_find_node(&facts->core, word);
    uint64_t id = node != NULL ? node->id : 0;
    char unlisted[32] = "";

    if (node == NULL && !(text_parse_number(word, 1, UINT32_MAX, &id) &&
                          fields_has_id(facts->device.cause.line, awaited_key(facts), (uint32_t)id)))
        SAY(rescue->text, "This cluster has no node \"%s\". Run quorate to list its nodes.", word);
    else if (node != NULL && id == facts->core.own_id)
        SAY(rescue->text, "%s is this node. Name the nodes that are off.", node->name);
    else if (node != NULL && node->is_member)
        SAY(rescue->text, "%s is not off: it is a member of the ring.", node->name);
    else if (node != NULL && is_heard(node))
        SAY(rescue->text, "%s is not off: its packets still reach this node.", node->name);
    else if (facts->device.connected && fields_has_id(facts->device.presence, "connected", (uint32_t)id))
        SAY(rescue->text, "%s is not off: the arbiter is in contact with it.",
            node != NULL ? node->name : word);
    if (rescue->text[0] != '\0')
        return false;
    if (node != NULL)
        named[node - facts->core.nodes] = true;
    SAY(rescue->ids, " %" PRIu64, id);
    SAY(unlisted, "node %" PRIu64, id);
    words_list_add(names, node != NULL ? node->name : unlisted);
    return true;
}

static bool all_missing_are_named(const struct core_facts *core, const bool *named)
{
    for (uint32_t i = 0; i < core->node_count; i++)
        if (facts_is_missing(&core->nodes[i]) && !named[i])
            return false;
    return true;
}

/*
 * Appends the steps for forcing quorum by hand. They raise this node's votes, because corosync ignores lower
 * expected votes while a device is configured.
 */
static void say_steps(const struct core_facts *core, uint32_t member_votes, struct rescue *rescue)
{
    const struct node_facts *own = facts_node(core, core->own_id);

    SAY(rescue->text, "\n\nOnly if you have seen for yourself that %s %s off, run on this node alone:\n",
        rescue->names, rescue->count == 1 ? "is" : "are");
    if (core->waits_for_all)
        SAY(rescue->text, "    corosync-cmapctl -s quorum.cancel_wait_for_all u8 1\n");
    SAY(rescue->text,
        "    corosync-quorumtool -v %" PRIu32 "\n"
        "A reload of corosync.conf undoes that. Keep the other nodes off until they can reach this one, or "
        "there will be split brain. As soon as more than half of the nodes are back, run:\n"
        "    corosync-quorumtool -v %" PRIu32 "\n"
        "    corosync-quorumtool -e %" PRIu32,
        own->votes + core->quorum - member_votes, own->votes, core->expected_votes);
}

/* Plans the rescue when the arbiter's vote is out of reach, or would not be enough. */
static void plan_emergency(const struct facts *facts, uint32_t member_votes, struct rescue *rescue)
{
    const struct core_facts *core = &facts->core;

    rescue->way = RESCUE_BY_HAND;
    if (core->device_votes == 0) {
        SAY(rescue->text, "This cluster has no arbiter.");
    } else if (member_votes + core->device_votes < core->quorum) {
        SAY(rescue->text,
            "Even with the arbiter's vote, this node would have only %" PRIu32 " of the %" PRIu32
            " votes that it needs.",
            member_votes + core->device_votes, core->quorum);
    } else if (!facts->device.is_ours) {
        SAY(rescue->text, "Quorate's corosync-qdevice does not run on this node. If you can, start it and "
                          "try again; `quorate doctor` says how.");
    } else {
        rescue->way = RESCUE_FORCE;
        SAY(rescue->text,
            "The arbiter cannot be reached either. This node can force quorum, but nothing then prevents "
            "split brain: keep %s off until %s can reach this node. The forced quorum ends when the arbiter "
            "or another node returns, or when corosync or corosync-qdevice restarts. The arbiter may never "
            "learn of this run, and may then give its vote to a node that lacks these writes.",
            rescue->names, rescue->count == 1 ? "it" : "they");
        if (member_votes > facts_node(core, core->own_id)->votes)
            SAY(rescue->text, " Run this command on each of the running nodes.");
        return;
    }
    say_steps(core, member_votes, rescue);
}

void rescue_plan(const struct facts *facts, const char *const *words, struct rescue *rescue)
{
    const struct core_facts *core = &facts->core;
    const struct device_facts *device = &facts->device;
    bool named[FACTS_NODES_MAX] = {false};
    uint32_t member_votes = facts_count_votes(core, facts_is_member);
    struct word_list names = {0};

    *rescue = (struct rescue){.way = RESCUE_REFUSED};
    for (; *words != NULL; words++)
        if (!add_node(facts, *words, &names, named, rescue))
            return;
    SAY(rescue->names, "%s", words_list(&names, "and").text);
    rescue->count = names.count;
    if (!core->quorate)
        stale_add_loss(facts, rescue->loss, sizeof(rescue->loss));
    if (!core->quorate && stale_may_have_promotable(facts))
        words_continue(rescue->loss, sizeof(rescue->loss),
                       "This command gives quorum, not a primary. With " STALE_AGENTS_THAT_WAIT
                       ", the service may still wait for its peer.");
    if (arbiter_can_help(facts) && device->is_ours) {
        rescue->way = RESCUE_CONFIRM;
    } else if (arbiter_can_help(facts)) {
        SAY(rescue->text,
            "This node runs upstream's device. On the arbiter, run corosync-qnetd-tool -c %s --confirm-off "
            "ID for each of these IDs:%s.",
            shell_word(core->running.value[CONF_CLUSTER_NAME]).text, rescue->ids);
    } else if (member_votes >= core->quorum || facts_vote_lasts_s(device) == WIRE_FOREVER_S) {
        SAY(rescue->text, "This node has the votes that it needs, and there is no arbiter to tell.");
    } else if (!all_missing_are_named(core, named)) {
        SAY(rescue->text, "Other nodes are missing too. If all of them are off, run %s.",
            rescue_command(facts).text);
    } else {
        plan_emergency(facts, member_votes, rescue);
    }
}
