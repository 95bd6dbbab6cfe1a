/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/doctor/can_stop.h"

#include <string.h>

#include "quorate/logic/doctor/checks.h"
#include "quorate/logic/doctor/outages.h"
#include "quorate/logic/doctor/replication.h"
#include "quorate/logic/doctor/takeover.h"
#include "quorate/logic/facts/settings.h"
#include "quorate/logic/words/last_primary.h"
#include "quorate/logic/words/served.h"
#include "quorate/logic/words/services.h"
#include "quorate/logic/words/stale.h"
#include "quorate/logic/words/vote.h"

/* Adds an objection to the advice. Unless it makes the answer worse, the earlier reason is kept. */
static void object(struct stop_advice *advice, enum can_stop answer, const char *why)
{
    if (!can_stop_is_worse(answer, advice->answer))
        return;
    advice->answer = answer;
    advice->command = "";
    snprintf(advice->text, sizeof(advice->text), "%s %s", answer == CAN_STOP_NO ? "No." : "Unknown.", why);
    words_continue(advice->text, sizeof(advice->text), advice->quorum);
}

/*
 * Returns whether another node may be running services that we cannot see, because the resource manager has
 * never run on this node. If the arbiter has told us that node's weight, a positive weight means yes.
 * Otherwise the answer is yes whenever a resource manager is installed here.
 */
static bool may_run_unseen_services(const struct facts *facts, const struct node_facts *node)
{
    const struct services_report *report = &facts->services;
    struct wire_weight weight = services_weight(facts, node->id);

    if (node->id == facts->core.own_id || report->node_count > 0 || report->weight > 0)
        return false;
    return weight.is_known ? weight.value > 0 : report->has_weight;
}

/*
 * Returns whether the services and their data would survive the node's shutdown, and explains that in `why`.
 * A doubt about the data is always told, because moving the services by hand would not remove it.
 */
static enum can_stop find_harm(const struct facts *facts, const struct node_facts *node, struct words *why)
{
    struct words placement_text = {0};
    enum can_stop data = replication_can_stop(facts, node, why);
    enum can_stop placement = takeover_find(facts, node, &placement_text);

    if (data == CAN_STOP_YES || placement != CAN_STOP_YES)
        words_continue(why->text, sizeof(why->text), placement_text.text);
    return can_stop_is_worse(placement, data) ? placement : data;
}

/*
 * A reboot starts a stopped Pacemaker, and clears the failure that may keep an old copy down. Only a node
 * that sees a running primary knows that to be safe.
 */
static void consider_start(const struct facts *facts, const struct node_facts *node,
                           struct stop_advice *advice)
{
    const struct services_node *place = services_node(facts, node);
    bool is_stopped = place != NULL ? place->reason == REASON_STOPPED : facts->services.node_count > 0;
    bool is_down = outages_list(facts, STATES(SERVICE_DOWN)).count > 0 && outages_lack_primary(facts);
    struct words why = {0};

    if (node->id == facts->core.own_id && facts->services.is_stopped)
        SAY(why.text,
            "Pacemaker is stopped here, and a reboot starts it, which may get an old copy promoted. Ask a "
            "node that runs Pacemaker, with `quorate can-stop %s`. If none does, run `quorate doctor`.",
            words_shell(node->name).text);
    else if ((is_stopped || !node->is_member || is_down) && !outages_have_primary(facts))
        SAY(why.text,
            "No primary is known to run, so a reboot may get an old copy promoted. Run `quorate doctor`.");
    if (why.text[0] != '\0')
        object(advice, CAN_STOP_UNKNOWN, why.text);
}

static void consider_services(const struct facts *facts, const struct node_facts *node,
                              struct stop_advice *advice)
{
    const struct services_report *report = &facts->services;
    struct words why = {0};
    enum can_stop answer;

    if (report->is_cached)
        object(advice, CAN_STOP_UNKNOWN, SERVICES_PROBE_LATE " Try a longer --timeout.");
    if (stale_may_have_promotable(facts))
        consider_start(facts, node, advice);
    /*
     * Do not object if the resource manager is stopped here and nothing runs. Stopping Pacemaker first is the
     * usual way to shut a node down. Without pve-cluster, however, we cannot see whether the nodes provide
     * storage.
     */
    if (report->is_stopped && report->has_weight && report->weight == 0 && node->id == facts->core.own_id &&
        !services_are_guests(report) && replication_can_stop(facts, node, &(struct words){0}) == CAN_STOP_YES)
        return;
    answer = find_harm(facts, node, &why);
    if (answer != CAN_STOP_YES) {
        object(advice, answer, why.text);
    } else if (may_run_unseen_services(facts, node)) {
        SAY(why.text,
            "This node cannot see which services run on %s. Run `quorate can-stop` there, if it is "
            "installed.",
            node->name);
        object(advice, CAN_STOP_UNKNOWN, why.text);
    } else if (advice->answer == CAN_STOP_YES) {
        words_continue(advice->text, sizeof(advice->text), why.text);
    }
}

static bool has_condition(const struct device_facts *device, enum condition_code code)
{
    for (uint32_t i = 0; i < device->conditions.count; i++) {
        if (condition_code_parse(device->conditions.list[i].code) == code)
            return true;
    }
    return false;
}

/* Returns why this node's settings cannot tell what the other nodes would do, or NULL. */
static const char *find_difference(const struct facts *facts)
{
    if (outlook_node_lists_differ(facts))
        return "The nodes have different node lists, so the others may need more votes than this one.";
    if (outlook_settings_differ(facts))
        return "The nodes run with different quorum settings, so the others may not behave as this one "
               "would.";
    return NULL;
}

/*
 * Returns why stopping the node is risky although the others would keep quorum, or NULL. If `node` is NULL,
 * the arbiter is stopped.
 */
static const char *find_risk(const struct facts *facts, const struct node_facts *node)
{
    if (node == NULL)
        return find_difference(facts);
    /*
     * The node has already left the ring. Until the arbiter decides, votequorum still shows the previous
     * ring's quorum, so we cannot rely on it.
     */
    if (!node->is_member)
        return vote_is_undecided(&facts->device.cause) ? "The arbiter has not decided yet." : NULL;
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        const struct node_facts *one = &facts->core.nodes[i];

        if (facts_has_other_arbiter(facts, one))
            return "The nodes seem to use different arbiters.";
        if (one->is_member && fields_has_id(facts->device.presence, "leased", one->id) &&
            one->has_device_vote)
            return "A node that has lost the arbiter may still hold its vote, and the others may have to "
                   "wait.";
    }
    if (has_condition(&facts->device, CONDITION_DUPLICATE_NODE))
        return "A copy of a node is running, and may take its place at the arbiter.";
    if (check_unequal_votes(facts, &(struct finding){0}) ||
        has_condition(&facts->device, CONDITION_UNEQUAL_VOTES))
        return "The nodes have unequal votes, so one that starts has no device, and may have quorum alone.";
    if (settings_find_short_timeout(facts) != NULL)
        return "A timeout of the device is too short for its vote to count reliably.";
    return find_difference(facts);
}

/*
 * Returns why this node might not work the same way after a reboot, as a clause. Returns NULL if no risk is
 * known.
 */
static const char *find_risk_of_return(const struct facts *facts, const struct node_facts *node)
{
    struct setting_difference difference;

    if (node == NULL || node->id != facts->core.own_id || !node->is_member)
        return NULL;
    if (has_condition(&facts->device, CONDITION_CONFIG_REJECTED))
        return "this node's device would not start with this configuration";
    if (settings_differ(facts, &difference))
        return "this node would come back with other settings";
    for (int i = 0; i < BOOT_RISK_COUNT; i++) {
        if (facts->examination.boot.found[i][0].evidence[0] != '\0')
            return "this node may not come back as it is now";
    }
    return NULL;
}

/*
 * Returns whether the others may have to wait for this node after it stops. An arbiter that is new, or has
 * lost its records, assumes that a node which it has not seen holds an extended lease. Once that node stops,
 * the remaining half waits for minutes. The arbiter tells only connected devices about this, so we cannot
 * rule it out while our device is disconnected.
 */
static bool may_be_awaited(const struct facts *facts, const struct node_facts *node)
{
    const struct device_facts *device = &facts->device;
    bool is_upstream = device->state == SOURCE_ANSWERS && !device->is_ours;
    uint32_t others = 0, voters = 0;

    if (node == NULL || node->id != facts->core.own_id || !facts_device_is_configured(facts) ||
        device->connected || device->promised || is_upstream)
        return false;
    for (const struct node_facts *one = facts->core.nodes; one < facts->core.nodes + facts->core.node_count;
         one++) {
        others += one != node && one->is_member;
        voters += one != node && one->has_device_vote;
    }
    return voters > 0 && 2 * others <= facts_count_configured(&facts->core);
}

/*
 * Names the missing nodes. In a rolling reboot, the previous node may not have rejoined yet, and the answer
 * would otherwise read like that of a whole cluster. `node` is a member, or NULL for the arbiter.
 */
static void add_missing(const struct facts *facts, const struct node_facts *node, struct stop_advice *advice)
{
    const struct core_facts *core = &facts->core;
    struct words missing = words_missing(core);
    const char *is = missing.count == 1 ? "is" : "are";
    const char *they_have = missing.count == 1 ? "it has" : "they have";

    if (!core->quorate || missing.count == 0)
        return;
    if (advice->answer == CAN_STOP_NO)
        SAY(advice->text, " %s %s missing: wait until %s rejoined, and ask again.", missing.text, is,
            they_have);
    else if (advice->answer == CAN_STOP_YES && node != NULL && core->device_votes > 0 &&
             facts_count_votes(core, facts_is_member) - node->votes < core->quorum)
        SAY(advice->text,
            " But %s %s missing, so all then depends on the arbiter. If you can, wait until %s rejoined.",
            missing.text, is, they_have);
    else
        SAY(advice->text, " %s %s missing.", missing.text, is);
}

/* Says in which order to start the cluster, should the `current` nodes be stopped in spite of our answer. */
static void add_order_after_stop(const struct facts *facts, struct words current, struct stop_advice *advice)
{
    const struct last_primary last = last_primary_find(facts);

    if (current.count == 0)
        return;
    if (last.place == PRIMARY_AWAITED) {
        SAY(advice->text, " The last primary ran on %s, which gets no vote without this side.",
            last.names.text);
        return;
    }
    if (last.place == PRIMARY_UNKNOWN && last.is_side_idle && stale_may_have_promotable(facts)) {
        SAY(advice->text, " It is unknown which node has the latest data: first run `quorate`.");
        return;
    }
    SAY(advice->text,
        " If you shut the whole cluster down, the next start must begin with %s, which had quorum "
        "last. The others follow once the services have fully started.",
        current.text);
    if (stale_may_have_promotable(facts))
        words_continue(advice->text, sizeof(advice->text), stale_order_exceptions(current).text);
}

/*
 * Adds advice about stale nodes and the order in which to start the nodes. It warns that `node` will become
 * stale only in a pair and under lms, because elsewhere a single node gets no vote anyway.
 */
static void add_start_order(const struct facts *facts, const struct node_facts *node,
                            struct stop_advice *advice)
{
    struct words current = words_field(&facts->core, facts->device.presence, "current");
    bool may_run_alone =
        facts_peer(&facts->core) != NULL || facts_device_rules(facts).algorithm == WIRE_ALGORITHM_LMS;

    if (!facts->core.quorate)
        return;
    if (advice->answer != CAN_STOP_YES && 2 * current.count <= facts_count_configured(&facts->core))
        add_order_after_stop(facts, current, advice);
    else if (advice->answer == CAN_STOP_YES && stale_rule_is_in_force(facts) && may_run_alone &&
             facts_device_is_configured(facts))
        SAY(advice->text, " %s will be stale, and get no vote until it has rejoined.", node->name);
}

void can_stop_node(const struct facts *facts, const struct node_facts *node, struct stop_advice *advice)
{
    const char *risk = find_risk(facts, node);
    const char *risk_of_return = find_risk_of_return(facts, node);

    outlook_can_stop(facts, node, advice);
    if (risk != NULL && advice->answer == CAN_STOP_YES) {
        *advice = (struct stop_advice){.answer = CAN_STOP_UNKNOWN, .command = "quorate doctor"};
        SAY(advice->text, "Unknown. %s So quorum may not hold. Run `quorate doctor`.", risk);
    } else if (risk_of_return != NULL && advice->answer == CAN_STOP_YES) {
        *advice = (struct stop_advice){.answer = CAN_STOP_UNKNOWN, .command = "quorate doctor"};
        SAY(advice->text, "Unknown. The others would keep quorum, but %s. Run `quorate doctor`.",
            risk_of_return);
    } else if (advice->answer == CAN_STOP_YES && may_be_awaited(facts, node)) {
        *advice = (struct stop_advice){.answer = CAN_STOP_UNKNOWN, .command = "quorate can-stop"};
        SAY(advice->text,
            "Unknown. This node is not connected to the arbiter, which may make the others wait for quorum. "
            "To find out, run `quorate can-stop %s` on another node where it is installed.",
            words_shell(node->name).text);
    }
    if (node == NULL || node->is_member)
        add_missing(facts, node, advice);
    SAY(advice->quorum, "%s", strchr(advice->text, ' ') + 1);
    /* The reboot of a missing node brings its old copy back, too. */
    if (node != NULL && (node->is_member || stale_may_have_promotable(facts)))
        consider_services(facts, node, advice);
    if (node != NULL && node->is_member)
        add_start_order(facts, node, advice);
}

/*
 * Returns whether a cluster keeps quorum without this arbiter. It does if all nodes are in one ring, unless
 * the expected votes were raised. It does not if at most half of the nodes hold the vote, unless their lease
 * is unlimited. In between, the answer depends on the nodes' votes, which the arbiter does not know.
 */
static enum can_stop does_without_arbiter(const struct cluster_facts *cluster)
{
    uint32_t holders = 0, for_good = 0, together = 0;

    for (uint32_t i = 0; i < cluster->node_count; i++) {
        const struct served_node *node = &cluster->nodes[i];

        holders += node->has_vote;
        for_good += node->has_vote && node->extended_s == WIRE_FOREVER_S;
        together += node->partition != 0 && node->partition == cluster->nodes[0].partition;
    }
    if (together == cluster->node_count && together > 1)
        return cluster->expected_votes < 2 * together ? CAN_STOP_YES : CAN_STOP_UNKNOWN;
    if (holders == for_good && (holders > 0 || cluster->connected == 0))
        return CAN_STOP_YES;
    return 2 * holders <= cluster->node_count ? CAN_STOP_NO : CAN_STOP_UNKNOWN;
}

static void consider_clusters(const struct arbiter_facts *arbiter, struct stop_advice *advice)
{
    for (uint32_t i = 0; i < arbiter->cluster_count && advice->answer != CAN_STOP_NO; i++) {
        enum can_stop answer = does_without_arbiter(&arbiter->clusters[i]);
        char why[FACTS_WHY_SIZE] = "";

        if (answer == CAN_STOP_YES)
            continue;
        SAY(why, "A cluster %s on this arbiter. ", answer == CAN_STOP_NO ? "depends" : "may depend");
        served_describe(&arbiter->clusters[i], why, sizeof(why));
        SAY(why, " To see how long it would last, run `quorate can-stop arbiter` on a node where it is "
                 "installed.");
        object(advice, answer, why);
    }
}

/* Answers for this host, which may be a node, an arbiter, or both. */
static void can_stop_host(const struct facts *facts, struct stop_advice *advice)
{
    const struct arbiter_facts *arbiter = &facts->arbiter;

    *advice = (struct stop_advice){.answer = CAN_STOP_YES, .command = ""};
    if (facts_is_node(facts) || (arbiter->state == SOURCE_ABSENT && !arbiter->is_set_up))
        can_stop_node(facts, facts_node(&facts->core, facts->core.own_id), advice);
    else if (arbiter->state == SOURCE_ABSENT)
        SAY(advice->text, "Yes. The arbiter is stopped already.");
    else
        SAY(advice->text, "Yes. No cluster depends on this arbiter's vote now.");
    if (arbiter->state == SOURCE_ANSWERS)
        consider_clusters(arbiter, advice);
    else if (arbiter->state != SOURCE_ABSENT)
        object(advice, CAN_STOP_UNKNOWN,
               arbiter->state == SOURCE_DENIED ? "Only root may ask the arbiter on this host. Use sudo."
                                               : "The arbiter on this host does not answer.");
}

/*
 * Turns a Yes into Unknown if the node runs a promotable service, or the nodes provide storage, or have
 * copies that the probe cannot see. This comes after all other objections, so that --replication-ok is
 * advised only where it leads to a Yes.
 */
static void doubt_replication(const struct facts *facts, const struct node_facts *node,
                              struct stop_advice *advice)
{
    struct words names = replication_list_promotable(facts, node);
    const char *storage = facts->services.node_storage;

    if (storage[0] == '\0' && stale_has_hidden_copies(facts))
        storage = "the data that stale_node: wait protects";
    if (advice->answer != CAN_STOP_YES || (names.count == 0 && storage[0] == '\0'))
        return;
    *advice = (struct stop_advice){.answer = CAN_STOP_UNKNOWN, .command = ""};
    if (storage[0] != '\0' && services_are_guests(&facts->services)) {
        SAY(advice->text,
            "Unknown. Quorum and the placement of the services are fine, but the storage on the nodes (%s) "
            "is not "
            "checked. Stopping %s could block writes on other nodes. Check that the storage can do without "
            "%s; "
            "see the guide \"Proxmox VE\". Then add `--replication-ok`.",
            storage, node->name, node->name);
        return;
    }
    if (storage[0] != '\0')
        SAY(names.text, "%s%s", names.count > 0 ? " and of " : "", storage);
    SAY(advice->text,
        "Unknown. Quorum and the placement of the services are fine, but the replication of %s is not "
        "checked. "
        "Stopping %s could lose or block writes. Check that the replica confirms a write, and that %s is not "
        "the only synchronous standby; the guide \"Replicated data\" has the commands. Then add "
        "`--replication-ok`.",
        names.text, node->name, node->name);
}

/* Adds to a Yes for a running node what that Yes covers. */
static void add_limit(const struct facts *facts, struct stop_advice *advice)
{
    const char *covered = facts->services.node_count > 0 ? "quorum and the placement of services" : "quorum";

    SAY(advice->text, " This covers only %s, not storage or anything else on the node.", covered);
}

const struct node_facts *can_stop_find_node(const struct core_facts *core, const char *word)
{
    return word != NULL ? facts_find_node(core, word) : facts_node(core, core->own_id);
}

enum q_err can_stop_answer(const struct facts *facts, const char *word, bool replication_ok,
                           const struct node_facts **node, struct stop_advice *advice, struct q_failure *why)
{
    const struct node_facts *own = facts_node(&facts->core, facts->core.own_id);
    bool means_arbiter = word != NULL && strcmp(word, "arbiter") == 0;

    *node = can_stop_find_node(&facts->core, word);
    if (*node == NULL && word != NULL && facts->core.state == SOURCE_ANSWERS &&
        !(means_arbiter && facts_device_is_configured(facts)))
        return q_fail(why, Q_ERR_NOT_FOUND, "This cluster has no node \"%s\". Run quorate to list its nodes.",
                      word);
    if (word == NULL || (*node != NULL && *node == own) || (means_arbiter && !facts_is_node(facts)))
        can_stop_host(facts, advice);
    else
        can_stop_node(facts, *node, advice);
    if (*node != NULL && !replication_ok)
        doubt_replication(facts, *node, advice);
    if (*node != NULL && (*node)->is_member && advice->answer == CAN_STOP_YES)
        add_limit(facts, advice);
    return Q_OK;
}
