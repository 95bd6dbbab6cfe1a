/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/doctor/takeover.h"

#include <string.h>

#include "quorate/logic/doctor/findings.h"
#include "quorate/logic/words/services.h"

#define NAMED_MAX 4

static const char *const obstacles[] = {
    [CAUSE_SCHEDULER] = "Pacemaker's scheduler finds no other place",
    [CAUSE_RULE] = "a strict HA rule or a restricted group allows no other available node",
    [CAUSE_STORAGE] = "a disk is neither shared with the node that would take over, nor replicated to it",
    [CAUSE_POLICY] = "HA's shutdown policy is freeze",
    [CAUSE_MAYBE_RULE] = "an HA rule applies that Quorate does not evaluate",
    [CAUSE_MAYBE_LOCAL] = "a disk, an ISO image or a device may be missing on another node",
};

/* ---- one service ---- */

/* False for an issue, and for an instance of a clone that also runs on another node that is available. */
static bool must_move(const struct services_report *report, const struct service *service)
{
    for (const struct service *one = report->services; one < report->services + report->service_count;
         one++) {
        if (one->node != service->node && !one->has_failed && one->is_promoted >= service->is_promoted &&
            report->nodes[one->node].unavailable[0] == '\0' && strcmp(one->name, service->name) == 0)
            return false;
    }
    return service->cause == CAUSE_NONE;
}

/* NULL: it can take services. */
static const char *why_unavailable(const struct facts *facts, const struct node_facts *node)
{
    const struct services_node *place = services_node(facts, node);

    if (place == NULL)
        return node->is_member ? "is not known to the resource manager" : "is missing";
    return place->unavailable[0] != '\0' ? place->unavailable : NULL;
}

static bool is_on(const struct facts *facts, const struct service *service, const struct node_facts *node)
{
    return services_node(facts, node) == facts->services.nodes + service->node;
}

/* Maintenance mode makes a node's services unmanaged, but they are meant to be managed again. */
static bool lacks_node(const struct facts *facts, const struct service *service)
{
    if (service->is_unmanaged && facts->services.nodes[service->node].unavailable[0] == '\0')
        return false;
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        if (!is_on(facts, service, &facts->core.nodes[i]) &&
            why_unavailable(facts, &facts->core.nodes[i]) == NULL)
            return false;
    }
    return must_move(&facts->services, service);
}

static void say_unavailable(const struct facts *facts, const char *names, const struct node_facts *node,
                            struct words *why)
{
    uint32_t said = 0;

    SAY(why->text, "%s would have nowhere to run", names);
    for (uint32_t i = 0; i < facts->core.node_count && said < NAMED_MAX; i++) {
        const struct node_facts *other = &facts->core.nodes[i];

        if (other != node)
            SAY(why->text, "%s %s %s", said++ == 0 ? ":" : ";", other->name, why_unavailable(facts, other));
    }
    SAY(why->text, ".");
}

static bool is_obstacle(const struct service *issue)
{
    return issue->cause >= CAUSE_SCHEDULER;
}

static bool is_doubt(const struct service *issue)
{
    return issue->cause >= CAUSE_MAYBE_RULE;
}

static void say_obstacle(const struct service *issue, struct words *why)
{
    SAY(why->text, "%s %s have nowhere to run: %s.", services_name(issue).text,
        is_doubt(issue) ? "might" : "would", obstacles[issue->cause]);
}

bool check_takeover(const struct facts *facts, struct finding *f)
{
    const struct node_facts *node = facts->core.nodes, *end = node + facts->core.node_count;
    const struct service *service = f->subject.service;
    struct words why = {0};

    while (node < end && !is_on(facts, service, node))
        node++;
    if (node == end || !facts->core.quorate || facts->services.problem[0] != '\0')
        return false;
    if (lacks_node(facts, service)) {
        say_unavailable(facts, services_name(service).text, node, &why);
        remedy_add(f, "Make another node available again. Run `%s` to see the details.",
                   facts->proxmox.is_here ? "ha-manager status" : "crm_mon -1");
    } else if (is_obstacle(service)) {
        say_obstacle(service, &why);
        if (service->cause == CAUSE_SCHEDULER)
            remedy_add(f, "Run `crm_simulate -LSs --node-fail %s` to see why.", words_shell(node->name).text);
        else
            remedy_add(f, "Check the guest's hardware, replication and HA rules.");
        remedy_add(f, "If that is on purpose, run `quorate silence %s`.", finding_id(f).text);
    } else {
        return false;
    }
    if (is_doubt(service))
        f->severity = SEVERITY_ADVICE;
    SAY(f->what, "If %s failed, %s", node->name, why.text);
    return true;
}

/* ---- a shutdown ---- */

static bool may_stop(const struct facts *facts, const struct service *service)
{
    return findings_is_silenced(facts, "no_takeover", service->name);
}

static bool is_stranded(const struct facts *facts, const struct service *service)
{
    return lacks_node(facts, service) && !may_stop(facts, service);
}

static bool is_unmanaged(const struct facts *facts, const struct service *service)
{
    return service->is_unmanaged && must_move(&facts->services, service) && !may_stop(facts, service);
}

static bool has_obstacle(const struct services_report *report, const struct service *service)
{
    for (const struct service *one = report->issues; one < report->issues + report->issue_count; one++) {
        if (is_obstacle(one) && one->node == service->node && strcmp(one->name, service->name) == 0)
            return true;
    }
    return false;
}

/* A service with an obstacle is listed by that issue, and not a second time as an instance. */
static bool stops(const struct facts *facts, const struct service *service)
{
    if (!must_move(&facts->services, service) || has_obstacle(&facts->services, service))
        return is_obstacle(service);
    return service->is_unmanaged || lacks_node(facts, service);
}

static bool moves(const struct facts *facts, const struct service *service)
{
    return must_move(&facts->services, service) && !has_obstacle(&facts->services, service) &&
           !stops(facts, service);
}

/* Explains the first obstacle, or else the first doubt, and names the other services. */
static enum can_stop find_obstacles(const struct facts *facts, const struct node_facts *node,
                                    struct words *why)
{
    const struct services_report *report = &facts->services;
    const struct service *worst = NULL;
    struct word_list names = {0};

    for (const struct service *one = report->issues; one < report->issues + report->issue_count; one++) {
        if (!is_obstacle(one) || !is_on(facts, one, node) || may_stop(facts, one))
            continue;
        words_list_add(&names, words_name(one->name).text);
        if (worst == NULL || (is_doubt(worst) && !is_doubt(one)))
            worst = one;
    }
    if (worst == NULL)
        return CAN_STOP_YES;
    say_obstacle(worst, why);
    if (names.count > 1)
        SAY(why->text, " In all, %s are at risk.", words_list(&names, "and").text);
    return is_doubt(worst) ? CAN_STOP_UNKNOWN : CAN_STOP_NO;
}

/* NULL: the forecast holds. */
static const char *find_problem(const struct services_report *report)
{
    if (report->problem[0] != '\0')
        return report->problem;
    for (uint32_t i = 0; i < report->node_count; i++) {
        if (report->nodes[i].is_unclean)
            return "Pacemaker has yet to fence a node.";
    }
    return report->forecast_problem[0] != '\0' ? report->forecast_problem : NULL;
}

enum can_stop takeover_find(const struct facts *facts, const struct node_facts *node, struct words *why)
{
    struct words stranded = services_list(facts, node, is_stranded),
                 unmanaged = services_list(facts, node, is_unmanaged);
    struct words stopping = services_list(facts, node, stops), moving = services_list(facts, node, moves);
    const char *problem = find_problem(&facts->services);
    enum can_stop answer;

    if (stranded.count > 0) {
        say_unavailable(facts, stranded.text, node, why);
        return CAN_STOP_NO;
    }
    if (unmanaged.count > 0) {
        SAY(why->text, "%s would stop with %s, because only %s fail over. Move or stop the other %s first.",
            unmanaged.text, node->name, facts->proxmox.is_here ? "HA guests" : "managed services",
            facts->proxmox.is_here ? "guests" : "services");
        return CAN_STOP_NO;
    }
    /* An idle node without quorum is of no use to the services. */
    if (!facts->core.quorate && facts->services.problem[0] == '\0' && moving.count + stopping.count == 0)
        return CAN_STOP_YES;
    if (problem != NULL) {
        SAY(why->text, "%s So it is unknown whether another node can take the services.", problem);
        return CAN_STOP_UNKNOWN;
    }
    answer = find_obstacles(facts, node, why);
    if (answer == CAN_STOP_YES && stopping.count > 0)
        SAY(why->text, "%s will stop, which you have accepted with `quorate silence`.", stopping.text);
    if (answer == CAN_STOP_YES && moving.count > 0) {
        SAY(why->text, "%sAnother node can take %s.", stopping.count > 0 ? " " : "", moving.text);
        words_continue(why->text, sizeof(why->text), facts->services.checked);
    }
    return answer;
}
