/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Asks Pacemaker's scheduler what would be left without a node. crm_simulate works on a copy of the CIB, so
 * the cluster is never changed. The copy contains passwords, and therefore exists only in memory.
 */
#include "probe/simulate.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "common/probe/probe.h"
#include "probe/answer.h"
#include "probe/cib.h"
#include "probe/forecast.h"
#include "probe/replicas.h"
#include "probe/resource.h"
#include "probe/state.h"
#include "probe/xml.h"

/* The limit on simulated transitions. Some moves take several, and a few configurations never settle. */
#define TRANSITIONS_MAX 4
/* A promotion score that no common agent exceeds for a healthy replica. */
#define GOOD_SCORE "10000"

/* Simulates transitions on the CIB file until it is stable. Returns the roles_list(), or NULL on failure. */
static json_t *settle(const char *path, const char *except, int transitions)
{
    xmlNodeSet *resources;
    xmlDoc *result = NULL;
    json_t *roles;

    for (int i = 0; i < transitions; i++) {
        const char *argv[] = {"crm_simulate", "--output-as=xml", "-S", "-x", path, "-O", path, NULL};

        xmlFreeDoc(result);
        if (xml_run_tool(argv, SERVICES_FORECAST_TIMEOUT_MS, &result) != 0)
            return NULL;
        if (!xml_exists(result, "/*/transition/rsc_action"))
            break;
    }
    resources = xml_select(result, "/*/revised_cluster_status/" SERVICES);
    roles = xml_exists(result, "/*/revised_cluster_status") ? roles_list(resources, except) : NULL;
    xmlXPathFreeNodeSet(resources);
    xmlFreeDoc(result);
    return roles;
}

static void set_attribute(xmlNode *element, const char *name, const char *value)
{
    xmlSetProp(element, (const xmlChar *)name, (const xmlChar *)value);
}

/* Returns the first child with this name, which is made if there is none. */
static xmlNode *child_of(xmlNode *parent, const char *name)
{
    for (xmlNode *child = xmlFirstElementChild(parent); child != NULL; child = child->next) {
        if (xml_is_element(child, name))
            return child;
    }
    return xmlNewChild(parent, NULL, (const xmlChar *)name, NULL);
}

static void set_node_attribute(xmlNode *node_state, const char *name, const char *value)
{
    xmlNode *set = child_of(child_of(node_state, "transient_attributes"), "instance_attributes");
    xmlNode *pair = xmlFirstElementChild(set);
    char id[3 * SERVICES_TEXT_SIZE];

    while (pair != NULL && !xml_has(pair, "name", name))
        pair = pair->next;
    if (pair == NULL)
        pair = xmlNewChild(set, NULL, (const xmlChar *)"nvpair", NULL);
    snprintf(id, sizeof(id), "quorate-%s", xml_attribute(node_state, "id"));
    set_attribute(set, "id", id);
    snprintf(id, sizeof(id), "quorate-%s-%s", xml_attribute(node_state, "id"), name);
    set_attribute(pair, "id", id);
    set_attribute(pair, "name", name);
    set_attribute(pair, "value", value);
}

/*
 * Sets the attribute by which a node asks to shut down. We avoid crm_simulate --node-down, because it skips
 * stopping the resources, and a stop may be blocked.
 */
static void request_shutdown(xmlNode *node_state)
{
    char now[24];

    snprintf(now, sizeof(now), "%lld", (long long)time(NULL));
    set_node_attribute(node_state, "shutdown", now);
}

/* Replaces the promotion score of each instance whose data may be out of date. */
static void replace_bad_scores(const struct state *state, xmlDoc *cib, const char *score)
{
    xmlNodeSet *states = xml_select(cib, "/cib/status/node_state");

    for (int i = 0; i < state->places->nodeNr; i++) {
        const xmlNode *place = state->places->nodeTab[i];
        xmlNode *node_state = xml_find(states, "uname", xml_attribute(place, "name"));
        char attribute[2 * SERVICES_TEXT_SIZE];

        if (node_state == NULL || !replica_has_bad_score(state, place))
            continue;
        snprintf(attribute, sizeof(attribute), "master-%s", xml_attribute(place->parent, "id"));
        set_node_attribute(node_state, attribute, score);
    }
    xmlXPathFreeNodeSet(states);
}

static json_t *roles_without(const struct state *state, xmlDoc *cib, const char *path, const char *node)
{
    bool shuts_down = forecast_is_for("shutdown");
    /*
     * With shutdown-lock, simulate only one transition. The simulator does not record the lock, so a second
     * transition would ignore it.
     */
    bool locks = shuts_down && cib_is_true(cib_option(state->options, "shutdown-lock"));
    xmlDoc *copy = xmlCopyDoc(cib, true);
    xmlNodeSet *states = xml_select(copy, "/cib/status/node_state");
    json_t *roles = NULL;

    if (shuts_down)
        request_shutdown(xml_find(states, "uname", node));
    else
        /*
         * Mark the node as failed, as --node-fail would. We avoid that option, because with it Pacemaker 3.0
         * omits the result from its XML.
         */
        set_attribute(xml_find(states, "uname", node), "in_ccm", "false");
    /* Try without schema validation first, which is faster. Pacemaker 3 deprecates that, hence the retry. */
    for (int i = 0; i < 2 && roles == NULL; i++) {
        set_attribute(xmlDocGetRootElement(copy), "validate-with",
                      i == 0 ? "none" : xml_attribute(xmlDocGetRootElement(cib), "validate-with"));
        if (xmlSaveFile(path, copy) > 0)
            roles = settle(path, node, locks ? 1 : TRANSITIONS_MAX);
    }
    xmlXPathFreeNodeSet(states);
    xmlFreeDoc(copy);
    return roles;
}

/*
 * Gives the service a promotion score on each online node where it is not running. Returns whether there was
 * such a node.
 */
static bool assume_scores(const struct state *state, xmlDoc *cib, const char *service)
{
    xmlNodeSet *states = xml_select(cib, "/cib/status/node_state");
    char attribute[2 * SERVICES_TEXT_SIZE];
    bool has_assumed = false;

    snprintf(attribute, sizeof(attribute), "master-%s", service);
    for (int i = 0; i < states->nodeNr; i++) {
        const char *node = xml_attribute(states->nodeTab[i], "uname");

        if (!xml_has(xml_find(state->nodes, "name", node), "online", "true") ||
            xml_exists(state->status,
                       "/*/resources//resource[@id='%s' and @role!='Starting']/node[@name='%s']", service,
                       node))
            continue;
        set_node_attribute(states->nodeTab[i], attribute, "1");
        has_assumed = true;
    }
    xmlXPathFreeNodeSet(states);
    return has_assumed;
}

/* The services' roles before and after the loss of a node. Each is a result of roles_list(). */
struct outcome {
    json_t *before, *after;
    /*
     * The roles after the loss, assuming that newly started instances can be promoted. It is NULL if there
     * are no such instances.
     */
    json_t *at_best;
    /* The roles after the loss, assuming that all replicas are good. It is NULL unless a bad one matters. */
    json_t *if_replicated;
};

/* Returns whether `roles`, which may be NULL, give the service the role that it had before the loss. */
static bool keeps_role(const struct outcome *outcome, const json_t *roles, const char *service)
{
    return roles_get(roles, service) >= roles_get(outcome->before, service);
}

/*
 * Repeats the simulation for outcome->at_best. An agent sets its promotion score when it is started, but the
 * simulator runs no agents, and so never promotes an instance that does not run yet.
 */
static json_t *roles_at_best(const struct state *state, xmlDoc *cib, const char *path, const char *node,
                             const struct outcome *outcome)
{
    xmlDoc *copy = xmlCopyDoc(cib, true);
    json_t *role, *roles = NULL;
    bool has_assumed = false;
    const char *name;

    json_object_foreach(outcome->before, name, role)
    {
        if (roles_get(outcome->before, name) == ROLE_PROMOTED &&
            roles_get(outcome->after, name) == ROLE_STARTED)
            has_assumed |= assume_scores(state, copy, name);
    }
    if (has_assumed)
        roles = roles_without(state, copy, path, node);
    xmlFreeDoc(copy);
    return roles;
}

/* Repeats the simulation for outcome->if_replicated. */
static json_t *roles_if_replicated(const struct state *state, xmlDoc *cib, const char *path, const char *node)
{
    xmlDoc *copy = xmlCopyDoc(cib, true);
    json_t *roles;

    replace_bad_scores(state, copy, GOOD_SCORE);
    replica_remove_constraints(copy);
    roles = roles_without(state, copy, path, node);
    xmlFreeDoc(copy);
    return roles;
}

/*
 * Adds an issue for each service that is lost with `node`, and has a bad replica on another available node.
 * Returns a new set of these services.
 */
static json_t *add_bad_replicas(const struct state *state, xmlDoc *cib, const struct outcome *outcome,
                                const char *node, json_t *issues)
{
    json_t *services = json_object();

    for (int i = 0; i < state->places->nodeNr; i++) {
        const xmlNode *place = state->places->nodeTab[i];
        struct name service = resource_service(place->parent);
        const char *constraint;
        json_t *issue;

        if (keeps_role(outcome, outcome->after, service.text) || set_has(services, service.text))
            continue;
        if (xml_has(place, "name", node) ||
            state_why_unavailable(state, state_host_of(state, place)).text != NULL)
            continue;
        constraint = replica_find_constraint(cib, place->parent);
        if (constraint == NULL && !replica_has_bad_score(state, place))
            continue;
        issue = issue_new(service.text, "replica", node, true);
        answer_set(issue, "constraint", constraint);
        json_array_append_new(issues, issue);
        set_add(services, service.text);
    }
    return services;
}

/*
 * Adds an issue for each service that has a lower role after the loss of `node`. It skips the services that
 * are `reported` for their replicas, and those that are lost only because they follow one of these.
 * Unmanaged services already have an issue, so they are skipped too, except in the forecast for a shutdown.
 */
static void add_losses(const struct state *state, const struct outcome *outcome, const json_t *reported,
                       const char *node, json_t *issues)
{
    const char *name;
    json_t *role;

    json_object_foreach(outcome->before, name, role)
    {
        const char *cause = keeps_role(outcome, outcome->at_best, name) ? "maybe_score" : "scheduler";

        if (keeps_role(outcome, outcome->after, name) || set_has(reported, name) ||
            keeps_role(outcome, outcome->if_replicated, name))
            continue;
        if (forecast_is_for("shutdown") ||
            !xml_has(xml_find(state->resources, "id", name), "managed", "false"))
            issue_add(issues, name, cause, node, roles_get(outcome->after, name) == ROLE_STARTED);
    }
}

/* Simulates the loss of one node, and adds the issues. Returns false if the simulation has failed. */
static bool try_node(const struct state *state, xmlDoc *cib, const char *path, const char *node,
                     json_t *before, json_t *issues)
{
    struct outcome outcome = {.before = before, .after = roles_without(state, cib, path, node)};
    json_t *reported;

    if (outcome.after == NULL)
        return false;
    outcome.at_best = roles_at_best(state, cib, path, node, &outcome);
    reported = add_bad_replicas(state, cib, &outcome, node, issues);
    if (json_object_size(reported) > 0)
        outcome.if_replicated = roles_if_replicated(state, cib, path, node);
    add_losses(state, &outcome, reported, node, issues);
    json_decref(reported);
    json_decref(outcome.after);
    json_decref(outcome.at_best);
    json_decref(outcome.if_replicated);
    return true;
}

static bool is_online_member(const xmlNode *node)
{
    return xml_has(node, "type", "member") && xml_has(node, "online", "true");
}

/*
 * Returns whether the forecast has to cover this node. One for a shutdown is never saved, so it may skip the
 * nodes that the caller has not asked about. It skips none unless it finds the caller's node, because a
 * forecast without issues means "Yes".
 */
static bool is_asked_about(const struct state *state, const xmlNode *node)
{
    const char *id = getenv(SERVICES_FORECAST_NODE_VARIABLE);

    if (!forecast_is_for("shutdown") || id == NULL || !is_online_member(xml_find(state->nodes, "id", id)))
        return true;
    return xml_has(node, "id", id);
}

/* Simulates the loss of each member in question, after letting pending starts and moves complete. */
static bool try_each_node(const struct state *state, const char *path, json_t *issues)
{
    json_t *before = settle(path, "", TRANSITIONS_MAX);
    xmlDoc *cib = xmlReadFile(path, NULL, PARSE_OPTIONS);
    bool has_worked = before != NULL && cib != NULL;

    /*
     * Count a promotion of old data as a loss. DRBD's agent gives a disconnected replica a positive score, so
     * the scheduler would promote it.
     */
    if (has_worked)
        replace_bad_scores(state, cib, "-INFINITY");
    for (int i = 0; has_worked && json_object_size(before) > 0 && i < state->nodes->nodeNr; i++) {
        const xmlNode *node = state->nodes->nodeTab[i];

        if (is_online_member(node) && is_asked_about(state, node))
            has_worked = try_node(state, cib, path, xml_attribute(node, "name"), before, issues);
    }
    xmlFreeDoc(cib);
    json_decref(before);
    return has_worked;
}

bool simulate_losses(const struct state *state, json_t *issues)
{
    int fd = memfd_create("cib", MFD_CLOEXEC);
    bool has_worked;
    char path[64];
    xmlDoc *cib;

    if (fd < 0)
        return false;
    snprintf(path, sizeof(path), "/proc/%d/fd/%d", (int)getpid(), fd);
    has_worked = xml_run_tool((const char *[]){"cibadmin", "--query", NULL}, TOOL_TIMEOUT_MS, &cib) == 0 &&
                 xmlSaveFile(path, cib) > 0 && try_each_node(state, path, issues);
    xmlFreeDoc(cib);
    close(fd);
    return has_worked;
}
