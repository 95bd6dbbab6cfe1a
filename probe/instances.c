/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Lists what each of Pacemaker's services does on each node, and when it has last failed there. These are the
 * facts from which common/probe/tracker.h decides whether a service has been shown to work.
 */
#include "probe/instances.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include <libxml/xpathInternals.h>

#include "common/base/hash.h"
#include "common/base/text.h"
#include "probe/answer.h"
#include "probe/cib.h"
#include "probe/resource.h"
#include "probe/state.h"
#include "probe/xml.h"

#define DEFAULT_TIMEOUT_S 20 /* Pacemaker's default for any operation */
#define KEY_SIZE (2 * SERVICES_TEXT_SIZE)
#define HISTORIES "/*/node_history/node/resource_history"
/* A fail count that has been raised this long after a monitor's failure is about a later failure. */
#define COUNT_DELAY_S 30

/* ---- the history of operations ---- */

/* Returns whether the operation's result is OCF's "running" or "promoted", degraded or not. */
static bool has_succeeded(const xmlNode *operation)
{
    return xml_has(operation, "rc", "0") || xml_has(operation, "rc", "8") ||
           xml_has(operation, "rc", "190") || xml_has(operation, "rc", "191");
}

static bool is_start_or_promotion(const xmlNode *operation)
{
    return xml_has(operation, "task", "start") || xml_has(operation, "task", "promote");
}

static bool changes_role(const xmlNode *operation)
{
    return is_start_or_promotion(operation) || xml_has(operation, "task", "demote") ||
           xml_has(operation, "task", "stop");
}

/*
 * Returns the shortest interval of the monitors that have succeeded since the instance last changed its role,
 * or 0 if there are none. We read the history instead of the configuration, because there Pacemaker has
 * already applied roles, templates and defaults.
 */
static long long shortest_monitor_s(const xmlNode *history)
{
    long long shortest_ms = 0;

    for (const xmlNode *operation = history->children; operation != NULL; operation = operation->next) {
        long long interval_ms = strtoll(xml_attribute(operation, "interval"), NULL, 10);

        if (is_start_or_promotion(operation) || xml_has(operation, "task", "demote"))
            shortest_ms = 0;
        else if (interval_ms > 0 && has_succeeded(operation) &&
                 (shortest_ms == 0 || interval_ms < shortest_ms))
            shortest_ms = interval_ms;
    }
    return (shortest_ms + 999) / 1000;
}

/* Returns a positive number that changes when another operation succeeds, or a failed monitor recovers. */
static int digest_successes(const xmlNode *history)
{
    uint64_t digest = HASH_START;

    for (const xmlNode *operation = history->children; operation != NULL; operation = operation->next) {
        const char *call = xml_attribute(operation, "call"),
                   *time = xml_attribute(operation, "last-rc-change");

        if (has_succeeded(operation)) {
            digest = hash_bytes(digest, call, strlen(call));
            digest = hash_bytes(digest, time, strlen(time));
        }
    }
    return (int)(digest % INT32_MAX) + 1;
}

static void make_key(const xmlNode *resource, const xmlNode *node, char key[KEY_SIZE])
{
    snprintf(key, KEY_SIZE, "%s %s", resource_id(resource).text, xml_attribute(node, "name"));
}

/* Returns whether Pacemaker has only probed and monitored the instance, and so has found it running. */
static bool was_found(const xmlNode *history)
{
    for (const xmlNode *operation = history->children; operation != NULL; operation = operation->next) {
        if (!xml_has(operation, "task", "probe") && !xml_has(operation, "task", "monitor"))
            return false;
    }
    return history->children != NULL;
}

/*
 * Returns a new object that maps each pair of resource and node (see make_key()) to an object with those
 * members of the instance that come from its history.
 */
static json_t *map_histories(const struct state *state)
{
    xmlNodeSet *histories = xml_select(state->status, HISTORIES);
    json_t *map = json_object();

    for (int i = 0; i < histories->nodeNr; i++) {
        const xmlNode *history = histories->nodeTab[i];
        long long interval_s = shortest_monitor_s(history);
        json_t *members = json_object();
        char key[KEY_SIZE];

        if (interval_s > 0) {
            q_json_set_integer(&members, "monitor_s", interval_s);
            q_json_set_integer(&members, "success_id", digest_successes(history));
        }
        if (was_found(history))
            q_json_set_bool(&members, "found", true);
        make_key(history, history->parent, key);
        if (json_object_size(members) > 0)
            json_object_set(map, key, members);
        json_decref(members);
    }
    xmlXPathFreeNodeSet(histories);
    return map;
}

static bool is_stopping_on(const struct state *state, const xmlNode *place)
{
    return xml_exists(state->status,
                      "/*/node_history/node[@name='%s']/*[@id='%s']/*[@call='-1' and @task='stop']",
                      xml_attribute(place, "name"), xml_attribute(place->parent, "id"));
}

/*
 * Removes the old node of each live migration that only cleans up there. crm_mon gives a resource one role
 * for all its nodes, so the resource would seem to stop on its new node too.
 */
static void drop_migration_sources(const struct state *state)
{
    for (int i = state->places->nodeNr; i-- > 0;) {
        xmlNode *place = state->places->nodeTab[i], *resource = place->parent;

        if (!xml_has(resource, "nodes_running_on", "2") || !is_stopping_on(state, place) ||
            is_stopping_on(state, place->next != NULL ? place->next : place->prev))
            continue;
        xmlSetProp(resource, BAD_CAST "nodes_running_on", BAD_CAST "1");
        xmlXPathNodeSetRemove(state->places, i);
        xmlUnlinkNode(place);
        xmlFreeNode(place);
    }
}

/* Corrects the role of the resource at `place` by one of that resource's pending operations. */
static void correct_role(const struct state *state, const xmlNode *place, const xmlNode *operation)
{
    const char *node = xml_attribute(place, "name"), *role = NULL;
    xmlNode *resource = place->parent;

    if (!xml_has(operation->parent->parent, "name", node)) {
        if (xml_has(resource, "role", "Stopping") && !is_stopping_on(state, place))
            role = "Started";
    } else if (xml_has(operation, "task", "start")) {
        role = "Starting";
    } else if (xml_has(operation, "task", "promote")) {
        role = "Promoting";
    } else if (xml_has(operation, "task", "stop")) {
        role = "Stopping";
    }
    if (role != NULL && xml_has(resource, "nodes_running_on", "1"))
        xmlSetProp(resource, BAD_CAST "role", BAD_CAST role);
}

static void correct_roles(const struct state *state)
{
    xmlNodeSet *pending = xml_select(state->status, HISTORIES "/*[@call='-1']");

    for (int i = 0; i < pending->nodeNr; i++) {
        const char *id = xml_attribute(pending->nodeTab[i]->parent, "id");

        for (int k = 0; k < state->places->nodeNr; k++) {
            if (xml_has(state->places->nodeTab[k]->parent, "id", id))
                correct_role(state, state->places->nodeTab[k], pending->nodeTab[i]);
        }
    }
    xmlXPathFreeNodeSet(pending);
}

/* Returns a new index of the active instances, for find_instance(). */
static xmlHashTable *index_instances(const struct state *state)
{
    xmlHashTable *instances = xml_index_new();

    for (int i = 0; i < state->places->nodeNr; i++) {
        const xmlNode *place = state->places->nodeTab[i];

        xml_index_add(instances, xml_attribute(place->parent, "id"), xml_attribute(place, "name"),
                      place->parent);
    }
    return instances;
}

/* Returns the resource that is active on the node of this history, or NULL. */
static xmlNode *find_instance(xmlHashTable *instances, const xmlNode *history)
{
    return xml_index_get(instances, xml_attribute(history, "id"), xml_attribute(history->parent, "name"));
}

/* Marks an instance as failed if its latest operation is a failed change of role. */
static void restore_failures(const struct state *state)
{
    xmlNodeSet *last = xml_select(state->status, HISTORIES "[not(*/@call='-1')]/*[last()]");
    xmlHashTable *instances = index_instances(state);

    for (int i = 0; i < last->nodeNr; i++) {
        const xmlNode *operation = last->nodeTab[i], *history = operation->parent;
        xmlNode *resource;

        if (!changes_role(operation) || has_succeeded(operation))
            continue;
        resource = find_instance(instances, history);
        if (xml_has(resource, "nodes_running_on", "1"))
            xmlSetProp(resource, BAD_CAST "failed", BAD_CAST "true");
    }
    xmlHashFree(instances, NULL);
    xmlXPathFreeNodeSet(last);
}

/* Marks the instances on unclean nodes as crm_mon marks those on offline nodes. */
static void doubt_unclean_nodes(const struct state *state)
{
    for (int i = 0; i < state->places->nodeNr; i++) {
        xmlNode *place = state->places->nodeTab[i];
        const xmlNode *node = xml_find(state->nodes, "name", xml_attribute(place, "name"));

        if (xml_has(node, "unclean", "true") || xml_has(state_host_of(state, place), "unclean", "true"))
            xmlSetProp(place, BAD_CAST "cached", BAD_CAST "false");
    }
}

void instances_correct(const struct state *state)
{
    doubt_unclean_nodes(state);
    drop_migration_sources(state);
    correct_roles(state);
    restore_failures(state);
}

/* ---- instances ---- */

/* Returns the longest timeout in the operations or name-value pairs that the path selects, or 0. */
static int longest_timeout_s(xmlNode *start, const char *path)
{
    xmlNodeSet *set = xml_select_from(start, path);
    int timeout_s = 0;

    for (int i = 0; i < set->nodeNr; i++) {
        const char *attribute = xml_has(set->nodeTab[i], "name", "timeout") ? "value" : "timeout";

        timeout_s = MAX(timeout_s, cib_duration_s(xml_attribute(set->nodeTab[i], attribute)));
    }
    xmlXPathFreeNodeSet(set);
    return timeout_s;
}

/*
 * Looks up an operation's timeout in the CIB, because crm_mon does not show it. Tries the resource, then its
 * template, and then the defaults.
 */
static int operation_timeout_s(const struct state *state, const xmlNode *resource, const char *action)
{
    struct name id = resource_id(resource);
    const char *owners[] = {id.text, state_template(state, resource)};
    int timeout_s = 0;

    for (int i = 0; i < 2 && timeout_s <= 0; i++) {
        xmlNode *owner = xml_index_get(state->index.primitives, owners[i], NULL);
        char path[KEY_SIZE];

        if (owner == NULL)
            continue;
        snprintf(path, sizeof(path),
                 "operations/op[@name='%s']/descendant-or-self::*[@timeout or @name='timeout']", action);
        timeout_s = longest_timeout_s(owner, path);
    }
    if (timeout_s <= 0)
        timeout_s = longest_timeout_s(xmlDocGetRootElement(state->cib),
                                      "/cib/configuration/op_defaults/*[not(rule)]/nvpair[@name='timeout']");
    return timeout_s > 0 ? timeout_s : DEFAULT_TIMEOUT_S;
}

static void describe_action(const struct state *state, const xmlNode *resource, json_t *instance)
{
    const char *action = xml_has(resource, "role", "Starting") ? "start" : "promote";

    if (xml_has(resource, "role", "Stopping") || xml_has(resource, "role", "Stopped")) {
        answer_set(instance, "action", "stop");
    } else if (resource_is_coming_up(resource)) {
        answer_set(instance, "action", action);
        json_object_set_new(instance, "timeout_s",
                            json_integer(operation_timeout_s(state, resource, action)));
    }
}

/* Returns whether Pacemaker would miss a failure here. In crm_mon's XML, "cached" means "node is online". */
static bool is_unmonitored(const struct state *state, const xmlNode *place)
{
    return !xml_has(place, "cached", "true") || state_is_in_maintenance(state, state_host_of(state, place)) ||
           cib_is_true(state_meta(state, place->parent, "maintenance"));
}

/* Returns the name of the cluster node that hosts this instance, or else the name of the remote node. */
static const char *host_name(const struct state *state, const xmlNode *place)
{
    const xmlNode *host = state_host_of(state, place);

    return xml_attribute(host != NULL ? host : place, "name");
}

json_t *instances_list(const struct state *state)
{
    json_t *instances = json_array(), *histories = map_histories(state);

    for (int i = 0; i < state->places->nodeNr; i++) {
        const xmlNode *place = state->places->nodeTab[i], *resource = place->parent;
        json_t *instance = json_object();
        char key[KEY_SIZE];

        answer_set(instance, "name", xml_attribute(resource, "id"));
        answer_set(instance, "node", host_name(state, place));
        if (!xml_has(resource, "id", resource_service(resource).text))
            answer_set(instance, "service", resource_service(resource).text);
        json_object_set_new(instance, "promoted", json_boolean(resource_is_promoted(resource)));
        json_object_set_new(instance, "failed", json_boolean(resource_has_failed(resource)));
        json_object_set_new(instance, "unmanaged", json_boolean(xml_has(resource, "managed", "false")));
        if (state_full_role(state, resource) == ROLE_PROMOTED)
            json_object_set_new(instance, "promotable", json_true());
        if (state_host_of(state, place) == NULL)
            json_object_set_new(instance, "remote", json_true());
        if (is_unmonitored(state, place))
            json_object_set_new(instance, "unmonitored", json_true());
        make_key(resource, place, key);
        if (set_has(histories, key))
            json_object_update(instance, json_object_get(histories, key));
        describe_action(state, resource, instance);
        json_array_append_new(instances, instance);
    }
    json_decref(histories);
    return instances;
}

/* ---- failures ---- */

/* Indexes of crm_mon's failed actions. */
struct failed_actions {
    xmlHashTable *latest; /* by resource and node name */
    xmlHashTable *hung;   /* the monitors that have timed out, by resource */
};

/* Returns the ID of a failed action's resource, from its key "RESOURCE_TASK_INTERVAL". */
static struct name resource_of_action(const xmlNode *action)
{
    const char *key = xml_attribute(action, "op_key");
    size_t suffix = strlen(xml_attribute(action, "task")) + strlen(xml_attribute(action, "interval")) + 2;
    struct name id = {""};

    if (strlen(key) > suffix)
        snprintf(id.text, sizeof(id.text), "%.*s", (int)(strlen(key) - suffix), key);
    return id;
}

static struct failed_actions index_failed_actions(const struct state *state)
{
    xmlNodeSet *all = xml_select(state->status, "/*/failures/failure");
    struct failed_actions actions = {.latest = xml_index_new(), .hung = xml_index_new()};

    for (int i = all->nodeNr - 1; i >= 0; i--) {
        xmlNode *action = all->nodeTab[i];
        struct name id = resource_of_action(action);

        xml_index_add(actions.latest, id.text, xml_attribute(action, "node"), action);
        if (xml_has(action, "task", "monitor") && text_starts_with(xml_attribute(action, "status"), "Timed"))
            xml_index_add(actions.hung, id.text, NULL, action);
    }
    xmlXPathFreeNodeSet(all);
    return actions;
}

static bool has_failed_start(const xmlNode *history)
{
    for (const xmlNode *operation = history->children; operation != NULL; operation = operation->next) {
        /* An operation that is still in flight has the call number -1. */
        if (is_start_or_promotion(operation) && !has_succeeded(operation) &&
            !xml_has(operation, "call", "-1"))
            return true;
    }
    return false;
}

/* Returns the resource that this history belongs to, or NULL for a fence device. */
static const xmlNode *find_resource(const struct state *state, const xmlNode *history)
{
    return xml_index_get(state->index.resources, resource_id(history).text, NULL);
}

/*
 * Returns when a recurring monitor has failed, in seconds since 1970. Returns 0 unless that monitor is the
 * latest of the resource's failed actions on the node. crm_mon also lists degraded results among those.
 */
static long long monitor_failure_time(const struct failed_actions *actions, const xmlNode *history)
{
    const xmlNode *failure =
        xml_index_get(actions->latest, xml_attribute(history, "id"), xml_attribute(history->parent, "name"));
    struct tm fields = {0};
    long offset_s;

    if (xml_has(failure, "interval", "0") || xml_has(failure, "exitcode", "190") ||
        xml_has(failure, "exitcode", "191"))
        return 0;
    if (strptime(xml_attribute(failure, "last-rc-change"), "%F %T %z", &fields) == NULL)
        return 0;
    offset_s = fields.tm_gmtoff; /* timegm() resets this */
    return timegm(&fields) - offset_s;
}

/*
 * Returns the time of the resource's latest failure on the node in seconds since 1970, or 0 if there is none.
 *
 * Only the designated controller (DC) counts failures, so a monitor that fails just after the DC has died is
 * never counted. We therefore prefer the monitor's own time. We do so even if the failure has been counted a
 * moment later, because a second time would look like a second failure. Other actions are dated by their
 * beginning, so for those we need the time of the count.
 */
static long long failure_time(const struct failed_actions *actions, const xmlNode *history)
{
    long long found = monitor_failure_time(actions, history), counted = history_last_failure(history);

    if (xml_attribute(history, "fail-count")[0] != '\0' && counted > found + COUNT_DELAY_S)
        return counted;
    return found;
}

json_t *instances_list_failures(const struct state *state)
{
    xmlNodeSet *histories = xml_select(state->status, HISTORIES);
    struct failed_actions actions = index_failed_actions(state);
    xmlHashTable *instances = index_instances(state);
    json_t *failures = json_array();

    for (int i = 0; i < histories->nodeNr; i++) {
        const xmlNode *history = histories->nodeTab[i];
        long long time = failure_time(&actions, history);
        const xmlNode *resource = time != 0 ? find_resource(state, history) : NULL;
        json_t *failure;

        if (resource == NULL)
            continue;
        failure = json_object();
        answer_set(failure, "name", resource_service(resource).text);
        answer_set(failure, "node", host_name(state, history->parent));
        json_object_set_new(failure, "time", json_integer(time));
        json_object_set_new(failure, "start", json_boolean(has_failed_start(history)));
        if (xml_has(find_instance(instances, history), "failure_ignored", "true"))
            json_object_set_new(failure, "ignored", json_true());
        if (xml_index_get(actions.hung, xml_attribute(history, "id"), NULL) != NULL)
            json_object_set_new(failure, "timeout_s",
                                json_integer(operation_timeout_s(state, resource, "monitor")));
        json_array_append_new(failures, failure);
    }
    xmlHashFree(instances, NULL);
    xmlHashFree(actions.latest, NULL);
    xmlHashFree(actions.hung, NULL);
    xmlXPathFreeNodeSet(histories);
    return failures;
}
