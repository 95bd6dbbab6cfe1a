/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the Pacemaker services that do not work in their wanted role. Each gets an issue, unless the
 * administrator has disabled the service or something that it clearly depends on. Where a dependency is only
 * guessed, the service still gets an issue, but with the cause "maybe_intended".
 */
#include "probe/outages.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/base/array.h"
#include "probe/answer.h"
#include "probe/cib.h"
#include "probe/fencing.h"
#include "probe/resource.h"
#include "probe/state.h"
#include "probe/xml.h"

/* A failure counts as recent for this long. */
#define RECENT_S 3600

/* ---- what the administrator wants ---- */

static bool is_blocked(const xmlNode *resource)
{
    return xml_has(resource, "blocked", "true") && resource_has_failed(resource);
}

static const xmlNode *node_of(const struct state *state, const xmlNode *resource)
{
    return xml_find(state->nodes, "name", xml_attribute(resource->children, "name"));
}

/* Returns whether the resource is unmanaged on purpose. crm_mon also calls a blocked resource unmanaged. */
static bool is_left_alone(const struct state *state, const xmlNode *resource)
{
    if (!is_blocked(resource))
        return xml_has(resource, "managed", "false");
    return state_is_in_maintenance(state, node_of(state, resource)) || state_is_unmanaged(state, resource);
}

static enum role wanted_role(const struct state *state, const xmlNode *resource)
{
    const char *target = xml_attribute(resource, "target_role");

    if (resource_is_disabled(resource) || xml_has(resource, "orphaned", "true") ||
        xml_find(state->summary, "stop-all-resources", "true") != NULL)
        return is_blocked(resource) ? ROLE_STARTED : ROLE_STOPPED;
    if (strcasecmp(target, "Unpromoted") == 0 || strcasecmp(target, "Slave") == 0 ||
        strcmp(state_meta(state, resource, "promoted-max"), "0") == 0 ||
        strcmp(state_meta(state, resource, "master-max"), "0") == 0)
        return ROLE_STARTED;
    return state_full_role(state, resource);
}

/*
 * Disabling a resource also stops the resources that depend on it, but crm_mon marks only the first as
 * disabled. These XPaths select the constraints by which a resource depends on another resource, a remote
 * node or a ticket. They serve only to explain why a service has stopped, and not for forecasts.
 */
#define MANDATORY "[not(@kind!='Mandatory' or @score < 1000000 or starts-with(@score, '-'))]"
static const struct {
    const char *path, *dependent, *needed;
    bool is_guess;
} references[] = {
    {CONSTRAINTS "/rsc_colocation" MANDATORY, "rsc", "with-rsc", false},
    {CONSTRAINTS "/rsc_order[not(@kind!='Mandatory' or @score=0)]", "then", "first", false},
    {CONSTRAINTS "/rsc_location[not(starts-with(@score, '-'))]", "rsc", "node", true},
    {CONSTRAINTS "/rsc_ticket", "rsc", "ticket", true},
};

/*
 * Adds an ID to a set, and stores with it the reason why it is a member. If the ID is already a member, it
 * keeps its first reason. Does nothing if `reason` is NULL.
 */
static void inherit(json_t *set, const char *id, json_t *reason)
{
    if (reason != NULL && !set_has(set, id))
        json_object_set(set, id, reason);
}

/* Adds the resource and its group, clone or bundle to a set, as inherit() does. */
static void inherit_with_parents(json_t *set, const xmlNode *resource, json_t *reason)
{
    for (const xmlNode *at = resource; !xml_is_element(at, "resources"); at = at->parent)
        inherit(set, resource_id(at).text, reason);
}

/* Adds to `excused` each resource that depends, through a constraint, on an ID in `off`. */
static void follow_references(xmlDoc *cib, bool may_guess, const json_t *off, json_t *excused)
{
    for (size_t k = 0; k < ARRAY_COUNT(references); k++) {
        xmlNodeSet *set;

        if (references[k].is_guess && !may_guess)
            continue;
        set = xml_select(cib, references[k].path);
        for (int i = 0; i < set->nodeNr; i++) {
            json_t *reason = json_object_get(off, xml_attribute(set->nodeTab[i], references[k].needed));

            inherit(excused, xml_attribute(set->nodeTab[i], references[k].dependent), reason);
        }
        xmlXPathFreeNodeSet(set);
    }
}

/*
 * Adds to `excused` each resource that shares a set constraint with an ID in `off`. We only guess that the
 * resource depends on that ID.
 */
static void follow_sets(xmlDoc *cib, const json_t *off, json_t *excused)
{
    xmlNodeSet *members =
        xml_select(cib, CONSTRAINTS "/*[not(self::rsc_location)]" MANDATORY "/resource_set/*");

    for (int i = 0; i < members->nodeNr; i++) {
        const xmlNode *constraint = members->nodeTab[i]->parent->parent;
        const char *member = xml_attribute(members->nodeTab[i], "id"), *id = xml_attribute(constraint, "id");

        inherit(excused, id, json_object_get(off, member));
        inherit(excused, id, json_object_get(off, xml_attribute(constraint, "ticket")));
        inherit(excused, member, json_object_get(excused, id));
    }
    xmlXPathFreeNodeSet(members);
}

/*
 * Returns the reason why the resource need not be running, or NULL. There is a reason if the resource or one
 * of its parents is in `excused`, or if the previous member of its group is in `off`.
 */
static json_t *find_excuse(const xmlNode *resource, const json_t *off, const json_t *excused)
{
    for (const xmlNode *at = resource; !xml_is_element(at, "resources"); at = at->parent) {
        if (set_has(excused, resource_id(at).text))
            return json_object_get(excused, resource_id(at).text);
    }
    return xml_is_element(resource->parent, "group") ? json_object_get(off, resource_id(resource->prev).text)
                                                     : NULL;
}

/* Adds to `off` the tickets that this site lacks, and to `excused` the resources with a time-based rule. */
static void add_tickets_and_schedules(const struct state *state, json_t *off, json_t *excused)
{
    xmlNodeSet *set = xml_select(state->cib, CONSTRAINTS "/*[@ticket or .//date_spec]");
    xmlNodeSet *granted = xml_select(state->status, "/*/tickets/*[@status='granted' and @standby!='true']");

    for (int i = 0; i < set->nodeNr; i++) {
        const char *ticket = xml_attribute(set->nodeTab[i], "ticket");

        if (ticket[0] == '\0')
            set_add(excused, xml_attribute(set->nodeTab[i], "rsc"));
        else if (xml_find(granted, "id", ticket) == NULL)
            set_add(off, ticket);
    }
    xmlXPathFreeNodeSet(granted);
    xmlXPathFreeNodeSet(set);
}

/*
 * Returns a new set of the resources that are stopped or unpromoted on purpose, with their groups and clones.
 * With `may_guess`, the set includes resources that only might be off on purpose.
 */
static json_t *find_off_on_purpose(const struct state *state, const json_t *roles, bool may_guess)
{
    json_t *off = json_object(), *excused = json_object();
    size_t known;

    if (may_guess)
        add_tickets_and_schedules(state, off, excused);
    do {
        known = json_object_size(off) + json_object_size(excused);
        follow_references(state->cib, may_guess, off, excused);
        if (may_guess)
            follow_sets(state->cib, off, excused);
        for (int i = 0; i < state->resources->nodeNr; i++) {
            const xmlNode *resource = state->resources->nodeTab[i];
            enum role role = roles_get(roles, resource_service(resource).text);

            if (role >= state_full_role(state, resource) || xml_has(resource, "orphaned", "true"))
                continue;
            if (role >= wanted_role(state, resource) || find_excuse(resource, off, excused) != NULL ||
                (may_guess && is_left_alone(state, resource)))
                inherit_with_parents(off, resource, json_true());
        }
    } while (json_object_size(off) + json_object_size(excused) > known);
    json_decref(excused);
    return off;
}

/* Returns a new object that maps each waiting resource to the service whose start or promotion it needs. */
static json_t *find_awaited(const struct state *state, const json_t *roles)
{
    json_t *waiting = json_object(), *dependents = json_object();
    size_t known = 0;

    for (int i = 0; i < state->resources->nodeNr; i++) {
        const xmlNode *resource = state->resources->nodeTab[i];

        if (resource_is_coming_up(resource)) {
            json_t *name = json_string(resource_service(resource).text);

            inherit_with_parents(waiting, resource, name);
            json_decref(name);
        }
    }
    while (json_object_size(waiting) + json_object_size(dependents) > known) {
        known = json_object_size(waiting) + json_object_size(dependents);
        follow_references(state->cib, false, waiting, dependents);
        follow_sets(state->cib, waiting, dependents);
        for (int i = 0; i < state->resources->nodeNr; i++) {
            const xmlNode *resource = state->resources->nodeTab[i];

            if (roles_get(roles, resource_service(resource).text) < state_full_role(state, resource))
                inherit_with_parents(waiting, resource, find_excuse(resource, waiting, dependents));
        }
    }
    json_decref(dependents);
    return waiting;
}

/* ---- failures ---- */

/* Returns the resource's element of state->failures for that node, or NULL if it has no fail count there. */
static const xmlNode *failures_on(const struct state *state, const xmlNode *resource, const xmlNode *node)
{
    return xml_index_get(state->index.failures, resource_id(resource).text, xml_attribute(node, "name"));
}

/*
 * Returns a node on which the resource has failed often and recently, but has not reached its
 * migration-threshold. Returns NULL if there is none.
 */
static const xmlNode *find_frequent_failures(const struct state *state, const xmlNode *resource)
{
    for (int i = 0; i < state->nodes->nodeNr; i++) {
        const xmlNode *history = failures_on(state, resource, state->nodes->nodeTab[i]);

        if (history != NULL && cib_score(xml_attribute(history, "fail-count")) >= FAILURES_MANY &&
            !history_is_over_threshold(history) &&
            llabs(time(NULL) - history_last_failure(history)) < RECENT_S)
            return state->nodes->nodeTab[i];
    }
    return NULL;
}

/* Returns a node on which the resource has reached its migration-threshold, or NULL. */
static const xmlNode *find_ban(const struct state *state, const xmlNode *resource)
{
    for (int i = 0; i < state->nodes->nodeNr; i++) {
        if (history_is_over_threshold(failures_on(state, resource, state->nodes->nodeTab[i])))
            return state->nodes->nodeTab[i];
    }
    return NULL;
}

/* ---- why a service does not work ---- */

struct explanation {
    const char *cause;
    const xmlNode *node; /* the node that the cause concerns, or NULL */
    /* Pacemaker may have given up on the service. That is known only once its controller is idle. */
    bool is_suspect;
};

/* Returns why the resource does not work. Pass `is_idle` if Pacemaker is known to have nothing left to do. */
static struct explanation explain(const struct state *state, const xmlNode *resource, bool is_idle)
{
    const xmlNode *place = node_of(state, resource), *unclean = xml_find(state->nodes, "unclean", "true");
    bool has_failures = false, has_node_to_try = false, is_given_up = false;

    if (xml_has(place, "unclean", "true") && xml_has(place, "type", "member")) {
        if (is_idle || fencing_has_failed(state, place))
            return (struct explanation){"unfenced", place, false};
        return (struct explanation){"starting", NULL, true};
    }
    if (is_blocked(resource))
        return (struct explanation){"blocked", place, false};
    for (int i = 0; i < state->nodes->nodeNr; i++) {
        const xmlNode *node = state->nodes->nodeTab[i], *history = failures_on(state, resource, node);

        is_given_up |= history_is_over_threshold(history);
        has_failures |= history != NULL;
        has_node_to_try |=
            state_why_unavailable(state, node).text == NULL && !history_is_over_threshold(history);
    }
    if (has_node_to_try && fencing_has_failed(state, unclean))
        return (struct explanation){"unfenced", unclean, false};
    if (is_given_up && (is_idle || !has_node_to_try))
        return (struct explanation){"failed", NULL, false};
    if (is_idle)
        return (struct explanation){has_failures && has_node_to_try ? "failed" : "unplaced", NULL, false};
    return (struct explanation){"starting", NULL, true};
}

/*
 * Returns whether the resource or its node has failed. Such a resource gets an issue even if it depends on a
 * disabled resource.
 */
static bool is_broken_itself(const struct state *state, const xmlNode *resource)
{
    return find_ban(state, resource) != NULL || resource_has_failed(resource) ||
           xml_has(node_of(state, resource), "unclean", "true");
}

/* What is known about all services. Each field is a JSON object that is keyed by service name. */
struct overview {
    json_t *roles, *off, *maybe_off, *awaited;
    const json_t *confirmed;
};

/* Says why the service does not work. The cause is NULL if it works, or is stopped on purpose. */
static struct explanation examine(const struct state *state, const struct overview *overview,
                                  const xmlNode *resource)
{
    struct name service = resource_service(resource);

    if (roles_get(overview->roles, service.text) >= wanted_role(state, resource))
        return (struct explanation){0};
    if (set_has(overview->off, service.text) && !is_broken_itself(state, resource))
        return (struct explanation){0};
    if (is_left_alone(state, resource) ||
        (set_has(overview->maybe_off, service.text) && !is_broken_itself(state, resource)))
        return (struct explanation){"maybe_intended", NULL, false};
    return explain(state, resource, set_has(overview->confirmed, service.text));
}

/* Stores an issue under a key that all instances of the service share. Returns the issue that is stored. */
static json_t *note(json_t *issues, const char *kind, const char *service, struct explanation found,
                    bool promoted)
{
    const char *node = found.node != NULL ? xml_attribute(found.node, "name") : NULL;
    char key[sizeof(struct name) + 16];

    snprintf(key, sizeof(key), "%s %s", kind, service);
    /*
     * Do not overwrite a definite cause: this instance may only be waiting for another one that has failed.
     */
    if (!found.is_suspect || !set_has(issues, key))
        json_object_set_new(issues, key, issue_new(service, found.cause, node, promoted));
    return json_object_get(issues, key);
}

/* Adds the issues that a service can have although it works. */
static void note_weaknesses(const struct state *state, const xmlNode *resource, bool is_working,
                            json_t *issues)
{
    const xmlNode *failing = find_frequent_failures(state, resource), *banned = find_ban(state, resource);
    struct name service = resource_service(resource);

    if (banned != NULL && is_working)
        note(issues, "failures", service.text, (struct explanation){"banned", banned, false}, false);
    else if (failing != NULL)
        note(issues, "failures", service.text, (struct explanation){"fails_often", failing, false}, false);
    if (xml_has(resource, "managed", "false") && state_is_unmanaged(state, resource))
        note(issues, "management", service.text, (struct explanation){"unmanaged", NULL, false}, false);
}

/* Returns a new array of the object's values, and releases the object. */
static json_t *take_values(json_t *object)
{
    json_t *array = json_array(), *value;
    const char *key;

    json_object_foreach(object, key, value)
    {
        json_array_append(array, value);
    }
    json_decref(object);
    return array;
}

void outages_describe(const struct state *state, const json_t *confirmed, json_t *suspects, json_t *answer)
{
    json_t *roles = roles_list(state->resources, ""), *issues = json_object(), *disabled = json_object();
    const struct overview overview = {.roles = roles,
                                      .off = find_off_on_purpose(state, roles, false),
                                      .maybe_off = find_off_on_purpose(state, roles, true),
                                      .awaited = find_awaited(state, roles),
                                      .confirmed = confirmed};

    for (int i = 0; i < state->resources->nodeNr; i++) {
        const xmlNode *resource = state->resources->nodeTab[i];
        struct explanation found = examine(state, &overview, resource);
        struct name service = resource_service(resource);
        enum role role = roles_get(roles, service.text);

        if (found.cause != NULL) {
            json_t *issue = note(issues, "state", service.text, found, role == ROLE_STARTED);

            /* A clone that runs nowhere has no instance to say so. */
            if (state_full_role(state, resource) == ROLE_PROMOTED)
                json_object_set_new(issue, "promotable", json_true());
            inherit(issue, "waits_for", json_object_get(overview.awaited, service.text));
        } else if (role == ROLE_STOPPED) {
            answer_set(disabled, service.text, service.text);
        }
        if (found.is_suspect)
            set_add(suspects, service.text);
        if (wanted_role(state, resource) != ROLE_STOPPED)
            note_weaknesses(state, resource, found.cause == NULL, issues);
    }
    json_object_set_new(answer, "issues", take_values(issues));
    json_object_set_new(answer, "disabled", take_values(disabled));
    json_decref(overview.roles);
    json_decref(overview.off);
    json_decref(overview.maybe_off);
    json_decref(overview.awaited);
}
