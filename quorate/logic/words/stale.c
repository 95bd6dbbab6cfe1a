/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/words/stale.h"

#include <string.h>

static bool is_set(const struct facts *facts)
{
    return facts->core.running.value[CONF_DEVICE_STALE_NODE][0] != '\0';
}

static bool is_replicated(const struct facts *facts)
{
    return services_data(&facts->services) == SERVICES_DATA_REPLICATED || facts->proxmox.is_here;
}

bool stale_rule_is_wanted(const struct facts *facts)
{
    return is_set(facts) ? facts_conf_stale_waits(&facts->core.running) : is_replicated(facts);
}

bool stale_rule_is_in_force(const struct facts *facts)
{
    return fields_is(facts->device.presence, "stale_node", "wait");
}

/*
 * The way out of a wait stops the device, and the node may be rebooted afterwards. So without word from the
 * arbiter, this goes by the event log.
 */
const char *stale_record(const struct facts *facts)
{
    const struct device_facts *device = &facts->device;

    if (fields_find(device->cause.line, "current") != NULL)
        return device->cause.line;
    return device->presence[0] != '\0' || facts->core.quorate ? device->presence : facts->logged_wait;
}

bool stale_is_node(const struct facts *facts, uint32_t id)
{
    return fields_find(stale_record(facts), "current") != NULL &&
           !fields_has_id(stale_record(facts), "current", id);
}

bool stale_is_newer(const struct facts *facts, const struct node_facts *node)
{
    return !node->is_member && fields_has_id(facts->device.cause.line, "newer", node->id);
}

struct full_list stale_newer_nodes(const struct facts *facts)
{
    const struct core_facts *core = &facts->core;
    struct full_list newer = {0};

    for (const struct node_facts *node = core->nodes; node < core->nodes + core->node_count; node++) {
        if (stale_is_newer(facts, node))
            words_full_list_add(&newer, node->id, node->name);
    }
    return newer;
}

bool stale_has_hidden_copies(const struct facts *facts)
{
    const struct services_report *report = &facts->services;
    bool may_have_services = report->summary_count > 0 || services_data(report) == SERVICES_DATA_UNKNOWN;

    return facts_conf_stale_waits(facts_conf(facts)) && strcmp(report->manager, "Pacemaker") == 0 &&
           !report->has_promotable && may_have_services;
}

bool stale_roles_are_hidden(const struct facts *facts)
{
    return strcmp(facts->services.node_storage, "DRBD") == 0 || stale_has_hidden_copies(facts);
}

bool stale_may_have_promotable(const struct facts *facts)
{
    return facts->services.has_promotable || stale_has_hidden_copies(facts) ||
           (facts_services_are_unknown(facts) && !facts->proxmox.is_here);
}

/* Returns whether the rule is in force or, for a planned change, is expected to be. */
static bool applies(const struct facts *facts)
{
    return facts->device.is_planned ? stale_rule_is_wanted(facts) : stale_rule_is_in_force(facts);
}

const char *stale_rule_blocker(const struct facts *facts)
{
    if (!stale_rule_is_wanted(facts) || !facts->device.connected ||
        (stale_rule_is_in_force(facts) && !facts->device.is_planned))
        return NULL;
    if (!facts->device.is_ours)
        return "this node's device is upstream's";
    if (!facts->device.arbiter_is_ours)
        return "the arbiter is upstream's";
    if (facts_tls_is_off(facts))
        return "TLS is off";
    /* The arbiter has not yet said whether the rule is in force. */
    if (facts->device.is_planned || facts->device.presence[0] == '\0')
        return NULL;
    return "not all nodes have agreed on it at the arbiter, or a disk cannot be written";
}

void stale_add_rule(const struct facts *facts, char *text, size_t size)
{
    struct words current = words_any_in_field(&facts->core, facts->device.presence, "current");
    bool may_matter = is_replicated(facts) || stale_may_have_promotable(facts);
    char rule[FACTS_WHY_SIZE] = "";

    if (!facts_device_is_configured(facts) || !facts->device.connected ||
        (stale_rule_blocker(facts) != NULL && is_set(facts)))
        return;
    if (stale_rule_blocker(facts) != NULL)
        SAY(rule, "A node that has missed writes can get the vote, because %s.", stale_rule_blocker(facts));
    else if (applies(facts) && current.count > 0)
        SAY(rule, "Other nodes get no vote until they have rejoined %s.", current.text);
    else if (applies(facts))
        SAY(rule, "A node that has missed writes gets no vote until it has rejoined.");
    else if (is_set(facts) && !stale_rule_is_wanted(facts) && may_matter)
        SAY(rule, "A node that has missed writes can get the vote, because stale_node is set to vote.");
    words_continue(text, size, rule);
}

void stale_add_outvoted(struct words winners, struct words newer, char *text, size_t size)
{
    struct words sentence = {0};

    SAY(sentence.text, "%s may be stale: %s had quorum before, and may have newer data.", winners.text,
        newer.text);
    words_continue(text, size, sentence.text);
}

void stale_add_reason(const char *fields, struct words current, char *text, size_t size)
{
    uint32_t since_s = fields_number(fields, "since");

    if (since_s == 0) {
        words_add(text, size,
                  "The arbiter withholds its vote, because %s may have newer data. A node that is new, or "
                  "has lost its state file, counts as stale.",
                  current.text);
        return;
    }
    words_add(text, size,
              "The arbiter withholds its vote, because %s had quorum last, and may have newer data.",
              current.text);
    words_add(text, size, " %s had quorum alone from %s %s on.",
              current.count == 1 ? "That node" : "Those nodes", words_time(since_s).date,
              words_time(since_s).minute);
}

void stale_add_newer_data(const char *fields, struct words current, char *text, size_t size)
{
    struct words sentence = {0};

    if (fields_number(fields, "since") == 0)
        SAY(sentence.text, "%s may have newer data.", current.text);
    else
        SAY(sentence.text, "%s had quorum last, and may have newer data.", current.text);
    words_continue(text, size, sentence.text);
}

/*
 * A current node may have had quorum without receiving any data. The text must not suggest confirm-off for
 * that: after an unattended failover, people remember the crashed node as the primary. The guide has them
 * read the logs instead.
 */
struct words stale_order_exceptions(struct words current)
{
    struct words exceptions = {0};

    SAY(exceptions.text,
        STALE_START_ALL " If %s%s may have had no working replica when another node was last the primary, as "
                        "in standby or without Pacemaker, "
                        "first read %s.",
        current.count == 1 ? "" : "one of ", current.text, words_guide(GUIDE_REPLICATED_DATA).text);
    return exceptions;
}

/*
 * The field "since" is the time of the arbiter's vote. The nodes parted earlier, and much earlier if the
 * arbiter was unreachable, which is why the text says "or earlier".
 */
void stale_add_loss(const struct facts *facts, char *text, size_t size)
{
    struct words current = words_field(&facts->core, stale_record(facts), "current");
    uint32_t since_s = fields_number(stale_record(facts), "since");
    char loss[FACTS_WHY_SIZE] = "";

    if (stale_is_node(facts, facts->core.own_id)) {
        SAY(loss,
            "If this node continues without %s, everything written there since the nodes parted may be lost.",
            current.text);
        if (since_s != 0)
            SAY(loss, " That was at %s %s, or earlier.", words_time(since_s).date,
                words_time(since_s).minute);
        SAY(loss, " The arbiter knows only who had quorum. If no service ran there, as in standby, nothing "
                  "is lost.");
    } else if (stale_rule_is_wanted(facts) && !stale_rule_is_in_force(facts)) {
        SAY(loss, "It is unknown whether other nodes have run without this one. If they have, their writes "
                  "may be lost.");
    }
    words_continue(text, size, loss);
}
