/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/words/services.h"

#include <inttypes.h>
#include <string.h>

#include "quorate/logic/words/events.h"
#include "quorate/logic/words/words.h"

/* ---- what runs where ---- */

const struct services_node *services_find_node(const struct facts *facts, const struct node_facts *node)
{
    for (uint32_t i = 0; i < facts->services.node_count; i++) {
        const struct services_node *one = &facts->services.nodes[i];

        if (one->id != 0 && one->id == node->id)
            return one;
        if (one->id == 0 && strcmp(one->name, node->name) == 0)
            return one;
    }
    return NULL;
}

const struct services_node *services_node(const struct facts *facts, const struct node_facts *node)
{
    return node->is_member ? services_find_node(facts, node) : NULL;
}

const struct service *services_get(const struct facts *facts, uint32_t index)
{
    const struct services_report *report = &facts->services;

    if (index < report->service_count)
        return &report->services[index];
    index -= report->service_count;
    return index < report->issue_count ? &report->issues[index] : NULL;
}

const char *services_parent(const struct facts *facts, const char *name)
{
    for (uint32_t i = 0; i < facts->services.configured_count; i++) {
        if (strcmp(facts->services.configured[i].name, name) == 0)
            return facts->services.configured[i].parent;
    }
    return NULL;
}

const char *services_why_unavailable(const struct facts *facts, const struct node_facts *node)
{
    const struct services_node *place = services_node(facts, node);

    if (place == NULL)
        return node->is_member ? "is not known to the resource manager" : "is missing";
    return place->unavailable[0] != '\0' ? place->unavailable : NULL;
}

struct words services_name(const struct service *service)
{
    struct words name = words_name(service->name);

    if (service->state == INSTANCE_FAILED)
        SAY(name.text, " (failed)");
    else if (service->is_promoted)
        SAY(name.text, " (promoted)");
    return name;
}

struct words services_list(const struct facts *facts, const struct node_facts *node, service_filter *wanted)
{
    const struct services_node *place = services_node(facts, node);
    struct word_list list = {0};
    const struct service *one;

    for (uint32_t i = 0; (one = services_get(facts, i)) != NULL; i++) {
        if (facts->services.nodes + one->node == place && wanted(facts, one))
            words_list_add(&list, services_name(one).text);
    }
    return words_list(&list, "and");
}

uint64_t services_present_nodes(const struct facts *facts, const struct service_summary *service)
{
    uint64_t nodes = service_nodes(service);

    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        const struct node_facts *node = &facts->core.nodes[i];

        if (!node->is_member && services_find_node(facts, node) != NULL)
            nodes &= ~services_node_bit((uint32_t)(services_find_node(facts, node) - facts->services.nodes));
    }
    return nodes;
}

static bool is_instance(const struct facts *facts, const struct service *service)
{
    (void)facts;
    return service->cause == CAUSE_NONE;
}

/*
 * Returns whether the instance belongs to a promotable service, on a node that neither has nor is getting its
 * promoted role. An instance that starts, stops or has failed while there is no primary may be meant as one.
 */
static bool is_replica(const struct services_report *report, const struct service *instance)
{
    const struct service_summary *service = &report->summaries[instance->summary];
    bool is_started = instance->state == INSTANCE_RUNNING || instance->state == INSTANCE_UNPROVEN ||
                      instance->state == INSTANCE_UNMONITORED;

    if (!service_has_roles(service))
        return false;
    /* A bundle has several instances on a node, of which only one is promoted. */
    for (const struct service *one = report->services; one < report->services + report->service_count;
         one++) {
        if (one->summary == instance->summary && one->node_bit == instance->node_bit &&
            (one->is_promoted || one->state == INSTANCE_PROMOTING))
            return false;
    }
    return is_started || service_issue(report, service) == NULL;
}

/* Adds a member's instances in this state to the list, except for replicas. */
static void list_instances(const struct services_report *report, const struct services_node *place,
                           enum instance_state state, struct word_list *list)
{
    for (const struct service *one = report->services; one < report->services + report->service_count;
         one++) {
        struct words name = words_name(one->name);

        if (report->nodes + one->node != place || one->state != state || is_replica(report, one))
            continue;
        if (one->is_promoted)
            SAY(name.text, " (promoted)");
        words_list_add(list, name.text);
    }
}

/* Adds a member's replicas in this state to the list. The parts of a bundle are one replica. */
static void list_replicas(const struct services_report *report, const struct services_node *place,
                          enum instance_state state, struct word_list *list)
{
    bool is_listed[SERVICES_MAX] = {0};

    for (const struct service *one = report->services; one < report->services + report->service_count;
         one++) {
        struct words name = {0};

        if (report->nodes + one->node != place || one->state != state || is_listed[one->summary] ||
            !is_replica(report, one))
            continue;
        is_listed[one->summary] = true;
        SAY(name.text, "a replica of %s", words_name(report->summaries[one->summary].name).text);
        words_list_add(list, name.text);
    }
}

struct words services_on(const struct facts *facts, const struct node_facts *node, enum instance_state state)
{
    struct word_list list = {0};

    list_instances(&facts->services, services_node(facts, node), state, &list);
    return words_list(&list, "and");
}

const char *services_verb(enum instance_state state)
{
    static const char *const verbs[INSTANCE_STATE_COUNT] = {
        [INSTANCE_RUNNING] = "runs",
        [INSTANCE_UNPROVEN] = "has started",
        [INSTANCE_UNMONITORED] = "last ran",
        [INSTANCE_STARTING] = "is starting",
        [INSTANCE_PROMOTING] = "is promoting",
        [INSTANCE_STOPPING] = "is stopping",
        [INSTANCE_FAILED] = "has a failure of",
    };

    return verbs[state];
}

void services_describe_node(const struct facts *facts, const struct node_facts *node, char *text, size_t size)
{
    const struct services_node *place = services_node(facts, node);
    struct words clauses = {0};

    if (place == NULL)
        return;
    SAY(clauses.text, "%s", place->unavailable);
    for (enum instance_state state = 0; state < INSTANCE_STATE_COUNT; state++) {
        struct word_list list = {0};

        list_instances(&facts->services, place, state, &list);
        list_replicas(&facts->services, place, state, &list);
        if (list.count > 0)
            SAY(clauses.text, "%s%s %s", clauses.text[0] != '\0' ? ", and " : "", services_verb(state),
                words_list(&list, "and").text);
    }
    words_add(text, size, "%s", clauses.text[0] != '\0' ? clauses.text : "runs no services");
}

/* ---- without quorum ---- */

static const struct {
    const char *would, *does;
} policies[] = {
    [POLICY_UNKNOWN] = {"services stop", "It is unknown whether the services here have stopped."},
    [POLICY_STOP] = {"services stop", "The services here are stopped."},
    [POLICY_DEMOTE] = {"services stop or are demoted",
                       "Promoted services here are demoted, and the others are stopped."},
    [POLICY_FREEZE] = {"services keep running, but cannot be started or moved",
                       "The services here keep running, so do not start them elsewhere."},
    [POLICY_IGNORE] = {"services carry on, because no-quorum-policy is ignore",
                       "This node keeps running and starting services, because no-quorum-policy is ignore."},
    [POLICY_FENCE] = {"the nodes fence themselves", "This node fences itself, as no-quorum-policy demands."},
    [POLICY_RESET] = {"the watchdog resets the nodes", NULL},
};

const char *services_consequence(const struct facts *facts)
{
    if (facts->services.watchdog == WATCHDOG_PROXMOX)
        return "the watchdog resets nodes with HA guests";
    if (facts->services.without_quorum == POLICY_UNKNOWN && facts->services.problem[0] != '\0')
        return "services may stop";
    return policies[facts->services.without_quorum].would;
}

/*
 * Returns the time of the latest quorum change since corosync started. Returns 0 if there was none, or if it
 * is not of this `kind`.
 */
static int64_t quorum_changed_at(const struct facts *facts, enum event_kind kind)
{
    const struct history *history = facts->history;

    for (uint64_t i = history != NULL ? history->count : 0; i > 0 && events_get(history, i - 1) != NULL;
         i--) {
        const struct event *event = events_get(history, i - 1);

        if (event->time_ms / 1000 <= facts->corosync_started)
            break;
        if (event->kind == EVENT_QUORUM_REGAINED || event->kind == EVENT_QUORUM_LOST)
            return event->kind == kind ? event->time_ms / 1000 : 0;
    }
    return 0;
}

int64_t services_quorum_since(const struct facts *facts)
{
    int64_t since = quorum_changed_at(facts, EVENT_QUORUM_REGAINED);

    if (since == 0)
        since = facts->corosync_started;
    return since <= facts->now ? since : 0; /* the clock may have been set back */
}

static bool is_known_to_be_idle(const struct facts *facts)
{
    const struct node_facts *own = facts_node(&facts->core, facts->core.own_id);

    return facts->services.problem[0] == '\0' && own != NULL && services_node(facts, own) != NULL &&
           services_list(facts, own, is_instance).count == 0;
}

/*
 * Says when the watchdog will reset this node. Proxmox stops feeding the watchdog as soon as the ring breaks,
 * whereas SBD stops only when it learns that quorum is lost.
 */
static void add_reset(const struct facts *facts, char *text, size_t size)
{
    const struct ring_facts *ring = &facts->core.ring;
    bool is_sbd = facts->services.watchdog == WATCHDOG_SBD;
    const char *who = is_sbd ? "SBD" : "The watchdog";
    int64_t lost_at = quorum_changed_at(facts, EVENT_QUORUM_LOST),
            left_s = lost_at + facts->services.watchdog_s - facts->now;

    if (!is_sbd)
        left_s -= (ring->token_ms + ring->consensus_ms) / 1000;
    if (lost_at == 0)
        words_add(text, size,
                  "If this node has had quorum since it started, %s resets it about %" PRIu32
                  " s after the loss.",
                  is_sbd ? "SBD" : "the watchdog", facts->services.watchdog_s);
    else if (left_s > 0)
        words_add(text, size, "%s resets this node in about %" PRId64 " s.", who, left_s);
    else
        words_add(text, size, "%s may reset this node at any moment.", who);
    if (!is_sbd && !is_known_to_be_idle(facts))
        words_add(text, size, " Its services keep running until then, so do not start them elsewhere.");
}

/* Returns whether the no-quorum policy should have stopped or demoted this instance, which still runs. */
static bool defies_policy(const struct facts *facts, const struct service *service)
{
    enum services_policy policy = facts->services.without_quorum;

    if (!is_instance(facts, service))
        return false;
    return policy == POLICY_STOP ||
           (policy == POLICY_DEMOTE && (service->is_promoted || service->is_unmanaged));
}

void services_without_quorum(const struct facts *facts, char *text, size_t size)
{
    const struct services_report *report = &facts->services;
    const struct node_facts *own = facts_node(&facts->core, facts->core.own_id);
    struct words running = own != NULL ? services_list(facts, own, defies_policy) : (struct words){0};

    if (report->without_quorum == POLICY_RESET) {
        add_reset(facts, text, size);
    } else if (report->problem[0] != '\0' && !facts->proxmox.is_here) {
        words_add(text, size, "%s", policies[POLICY_UNKNOWN].does);
    } else if (report->without_quorum == POLICY_FREEZE && is_known_to_be_idle(facts)) {
        words_add(text, size, "No services run here, and none can be started.");
    } else if (running.count > 0) {
        words_add(text, size, "This node should %s its services, but %s may still be running.",
                  report->without_quorum == POLICY_STOP ? "stop" : "stop or demote", running.text);
    } else {
        words_add(text, size, "%s", policies[report->without_quorum].does);
    }
}

/* ---- weights ---- */

struct wire_weight services_weight(const struct facts *facts, uint32_t node_id)
{
    const struct wire_weights *weights = &facts->device.weights;

    for (uint32_t i = 0; i < weights->count; i++) {
        if (weights->node_ids[i] == node_id)
            return (struct wire_weight){true, weights->values[i]};
    }
    return (struct wire_weight){0};
}

#define NOT_FOLLOWED "In a tie, the tie-breaker decides and not the services, because "

void services_rule(const struct facts *facts, char *text, size_t size)
{
    const struct device_facts *device = &facts->device;
    const struct core_facts *core = &facts->core;
    bool unweighed[FACTS_NODES_MAX] = {0};
    struct words names;

    if (!facts_device_is_configured(facts) || !device->connected || !core->quorate ||
        (facts->services.manager[0] == '\0' && facts->services.problem[0] == '\0' &&
         !device->weight.is_known))
        return;
    for (uint32_t i = 0; i < core->node_count; i++)
        unweighed[i] = core->nodes[i].has_device_vote && !services_weight(facts, core->nodes[i].id).is_known;
    names = words_chosen(core, unweighed, "and");
    if (facts_device_rules(facts).tie_breaker.mode != WIRE_TIE_BREAKER_LOWEST)
        words_add(text, size, NOT_FOLLOWED "tie_breaker names a side.");
    else if (!device->arbiter_is_ours)
        words_add(text, size, NOT_FOLLOWED "%s is upstream's.",
                  device->is_ours ? "the arbiter" : "this node's device");
    else if (!device->weight.is_known)
        words_add(text, size, NOT_FOLLOWED "this node's services probe gives no weight.");
    else if (names.count > 0)
        words_add(text, size,
                  NOT_FOLLOWED "the arbiter does not know what runs on %s. That needs Quorate's device "
                               "there, and its services probe.",
                  names.text);
    else
        words_add(text, size, "In a tie, the arbiter votes for the side that runs the services.");
}

struct words services_describe_forecast(const struct facts *facts)
{
    const struct services_report *report = &facts->services;
    struct words line = {0};

    if (!facts->core.quorate || report->forecast == FORECAST_CURRENT || report->forecast_s < FORECAST_SLOW_S)
        return line;
    if (report->forecast_time > 0 && report->forecast_time <= facts->now)
        SAY(line.text, "The services' failover was last simulated %s ago.",
            text_duration((uint64_t)(facts->now - report->forecast_time)).text);
    return line;
}
