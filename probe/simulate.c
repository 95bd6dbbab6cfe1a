/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Asks Pacemaker's scheduler what would be left without a node, and what would happen at its return.
 * crm_simulate works on a copy of the CIB, so the cluster is never changed. The copy contains passwords, and
 * therefore exists only in memory.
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
/*
 * What no longer holds a node back after its reboot. That clears its failures, health and promotion scores,
 * and the history that it had when it left. A standby, and any maintenance, ends sooner or later.
 */
#define ENDS_WITH_REBOOT                                                                                     \
    "//*[@uname='%1$s']//lrm_resource[../../../@join!='member' or *[contains(@id, '_last_failure_')]] | "    \
    "//node_state[@uname='%1$s']//*[starts-with(@name, 'master-') or starts-with(@name, 'fail-count-')] | "  \
    "//*[@uname='%1$s']//*[@name='shutdown' or @name='standby' or starts-with(@name, '#health')] | "         \
    "//nvpair[@name='maintenance-mode' or @name='maintenance' or @name='is-managed']"

/*
 * Simulates transitions on the CIB file until it is stable, and appends each to `record`, if there is one.
 * Returns the roles_list(), or NULL on failure.
 */
static json_t *settle(const char *path, const char *except, int transitions, xmlNode *record)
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
        if (record != NULL)
            xmlAddChild(record, xmlCopyNode(xml_first(result, "/*/transition"), true));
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

/* Returns the CIB's state of a node that crm_mon names. It is made if Pacemaker has not seen the node. */
static xmlNode *state_of(xmlDoc *cib, const xmlNode *node)
{
    xmlNode *found = xml_first(cib, "/cib/status/node_state[@uname='%s']", xml_attribute(node, "name"));

    if (found == NULL) {
        found = xmlNewChild(xml_first(cib, "/cib/status"), NULL, BAD_CAST "node_state", NULL);
        set_attribute(found, "id", xml_attribute(node, "id"));
        set_attribute(found, "uname", xml_attribute(node, "name"));
    }
    return found;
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

static void set_score(xmlNode *node_state, const char *resource, const char *score)
{
    char attribute[2 * SERVICES_TEXT_SIZE];

    snprintf(attribute, sizeof(attribute), "master-%s", resource);
    set_node_attribute(node_state, attribute, score);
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
    for (int i = 0; i < state->places->nodeNr; i++) {
        const xmlNode *place = state->places->nodeTab[i];

        if (replica_has_bad_score(state, place))
            set_score(state_of(cib, place), xml_attribute(place->parent, "id"), score);
    }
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
    xmlNode *node_state = state_of(copy, xml_find(state->nodes, "name", node));
    json_t *roles = NULL;

    if (shuts_down)
        request_shutdown(node_state);
    else
        /*
         * Mark the node as failed, as --node-fail would. We avoid that option, because with it Pacemaker 3.0
         * omits the result from its XML.
         */
        set_attribute(node_state, "in_ccm", "false");
    /* Try without schema validation first, which is faster. Pacemaker 3 deprecates that, hence the retry. */
    for (int i = 0; i < 2 && roles == NULL; i++) {
        set_attribute(xmlDocGetRootElement(copy), "validate-with",
                      i == 0 ? "none" : xml_attribute(xmlDocGetRootElement(cib), "validate-with"));
        if (xmlSaveFile(path, copy) > 0)
            roles = settle(path, node, locks ? 1 : TRANSITIONS_MAX, NULL);
    }
    xmlFreeDoc(copy);
    return roles;
}

/*
 * Gives the service a promotion score on each online node where it is not running. Returns whether there was
 * such a node.
 */
static bool assume_scores(const struct state *state, xmlDoc *cib, const char *service)
{
    bool has_assumed = false;

    for (int i = 0; i < state->nodes->nodeNr; i++) {
        const xmlNode *node = state->nodes->nodeTab[i];

        if (!xml_has(node, "online", "true") ||
            xml_exists(state->status,
                       "/*/resources//resource[@id='%s' and @role!='Starting']/node[@name='%s']", service,
                       xml_attribute(node, "name")))
            continue;
        set_score(state_of(cib, node), service, "1");
        has_assumed = true;
    }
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

/*
 * Sets the promotion score that the agent gives while a node returns. mysql gives 2 to the primary, and 1 to
 * a replica even while it lags. mariadb gives 100 to the primary, and like Redis, none to a lagging replica.
 */
static void set_score_at_return(xmlNode *node_state, const xmlNode *resource, bool is_returning)
{
    if (strstr(xml_attribute(resource, "resource_agent"), ":mysql") != NULL)
        set_score(node_state, resource_id(resource).text, is_returning ? "1" : "2");
    else if (strstr(xml_attribute(resource, "resource_agent"), ":mariadb") != NULL && !is_returning)
        set_score(node_state, resource_id(resource).text, "100");
}

/* Changes the CIB as a reboot of `node` would, which takes the guest nodes of its bundles along. */
static void reboot(const struct state *state, xmlDoc *cib, const xmlNode *node, const xmlNodeSet *resources)
{
    const char *name = xml_attribute(node, "name");
    xmlNode *node_state = state_of(cib, node), *gone;
    xmlNode *of_peer =
        xml_first(cib, "//*[@uname!='%s' and not(@remote_node)]/*[*/*[starts-with(@name, 'master-')]]", name);

    /* Attributes such as ping's come back. Where no copy runs, they may be gone or bad, so take a peer's. */
    if (of_peer != NULL && !xml_exists(state->status, "//clone[@multi_state='true']//node[@name='%s']", name))
        xmlFreeNode(xmlReplaceNode(child_of(node_state, "transient_attributes"), xmlCopyNode(of_peer, true)));
    for (int i = 0; i < state->nodes->nodeNr; i++) {
        const xmlNode *one = state->nodes->nodeTab[i];
        bool is_returning = state_host_of(state, one) == node;

        while (is_returning &&
               (gone = xml_first(cib, ENDS_WITH_REBOOT, xml_attribute(one, "name"))) != NULL) {
            xmlUnlinkNode(gone);
            xmlFreeNode(gone);
        }
        for (int r = 0; r < resources->nodeNr; r++)
            set_score_at_return(state_of(cib, one), resources->nodeTab[r], is_returning);
    }
    set_attribute(node_state, "in_ccm", "true");
    set_attribute(node_state, "crmd", "online");
    set_attribute(node_state, "join", "member");
    set_attribute(node_state, "expected", "member");
}

/*
 * Lets `node` return to the CIB file in which it is down, and adds an issue for each of the `resources` whose
 * primary is then demoted. Even if the simulator promotes that node again, a real one has lost its score
 * meanwhile, and so the old copy may win. Returns false if the simulation has failed.
 */
static bool simulate_return(const struct state *state, const char *path, const xmlNode *node,
                            const xmlNodeSet *resources, json_t *issues)
{
    const char *name = xml_attribute(node, "name");
    xmlDoc *cib = xmlReadFile(path, NULL, PARSE_OPTIONS);
    json_t *away, *back = NULL;

    if (cib == NULL)
        return false;
    reboot(state, cib, node, resources);
    away = roles_without(state, cib, path, name);
    xmlFreeDoc(cib);
    cib = xmlReadFile(path, NULL, PARSE_OPTIONS);
    if (away != NULL && cib != NULL) {
        set_node_attribute(state_of(cib, node), "shutdown", "0");
        if (xmlSaveFile(path, cib) > 0)
            back = settle(path, name, TRANSITIONS_MAX, xmlDocGetRootElement(cib));
    }
    for (int i = 0; back != NULL && i < resources->nodeNr; i++) {
        if (xml_exists(cib, "/cib/transition/*[@op='demote' and starts-with(concat(@resource, ':'), '%s:')]",
                       resource_id(resources->nodeTab[i]).text))
            issue_add(issues, resource_service(resources->nodeTab[i]).text, "preferred", name, false);
    }
    xmlFreeDoc(cib);
    json_decref(away);
    json_decref(back);
    return back != NULL;
}

/* Calls simulate_return(), unless all agents compare their copies, or a constraint is already named. */
static bool try_return(const struct state *state, const char *path, const xmlNode *node, json_t *issues)
{
    xmlNodeSet *resources = replica_list_blind(state);
    json_t *named = json_array();
    bool has_worked;

    replica_add_preferences(state, xml_attribute(node, "name"), named);
    has_worked = resources->nodeNr == 0 || json_array_size(named) > 0 ||
                 simulate_return(state, path, node, resources, issues);
    xmlXPathFreeNodeSet(resources);
    json_decref(named);
    return has_worked;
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
 * Simulates the loss of each member, after letting pending starts and moves complete. A forecast for a
 * shutdown is never saved, so it may skip the nodes that the caller has not asked about. It skips none unless
 * it finds the caller's node, because a forecast without issues means "Yes". It also covers the return of
 * that node, even if Pacemaker is stopped there.
 */
static bool try_each_node(const struct state *state, const char *path, json_t *issues)
{
    const char *id = forecast_is_for("shutdown") ? getenv(SERVICES_FORECAST_NODE_VARIABLE) : NULL;
    const xmlNode *asked = id != NULL ? xml_find(state->nodes, "id", id) : NULL;
    json_t *before = settle(path, "", TRANSITIONS_MAX, NULL);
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

        if (is_online_member(node) && (node == asked || !is_online_member(asked)))
            has_worked = try_node(state, cib, path, xml_attribute(node, "name"), before, issues);
        else if (node == asked)
            has_worked = xmlSaveFile(path, cib) > 0;
        if (has_worked && forecast_is_for("shutdown") &&
            (node == asked || (asked == NULL && is_online_member(node))))
            has_worked = try_return(state, path, node, issues);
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
