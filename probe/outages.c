/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds those of Pacemaker's services that do not work in their wanted role. Each of them gets an issue,
 * unless the administrator has disabled it, or something that it plainly needs. A guess only chooses the
 * cause.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include <libxml/xpathInternals.h>

#include "common/base/array.h"
#include "common/probe/probe.h"
#include "probe/pacemaker.h"

#define RECENT_S 3600 /* of a failure */
#define MONITOR_MARGIN_S 10
/* One failure must not keep a service that works pending until that is an outage. */
#define PROBATION_S_MAX (SERVICES_PENDING_S - 20)

/* ---- what works ---- */

struct name {
    char text[SERVICES_TEXT_SIZE];
};

/* Returns the ID without the number of an instance. */
static struct name id_of(const xmlNode *element)
{
    const char *id = xml_attribute(element, "id");
    struct name name;

    snprintf(name.text, sizeof(name.text), "%.*s", (int)strcspn(id, ":"), id);
    return name;
}

static bool is_bundled(const xmlNode *resource)
{
    return xml_is_element(resource->parent, "replica");
}

static struct name service_of(const xmlNode *resource)
{
    return id_of(is_bundled(resource) ? resource->parent->parent : resource);
}

/*
 * Returns whether the resource works on a node other than `except`. crm_mon goes on listing it on a dead node
 * until that is fenced. "cached" means online.
 */
static bool works(const xmlNode *resource, const char *except)
{
    if (resource_has_failed(resource) || xml_has(resource, "role", "Starting") ||
        xml_has(resource, "role", "Stopping") || xml_has(resource, "role", "Stopped"))
        return false;
    for (const xmlNode *place = resource->children; place != NULL; place = place->next) {
        if (xml_has(place, "cached", "true") && !xml_has(place, "name", except))
            return true;
    }
    return false;
}

/* Does the same, but for a part of a bundle demands that its whole replica works. */
static bool instance_works(const xmlNode *resource, const char *except)
{
    if (!is_bundled(resource))
        return works(resource, except);
    for (const xmlNode *part = resource->parent->children; part != NULL; part = part->next) {
        if (!works(part, except))
            return false;
    }
    return true;
}

enum role roles_get(const json_t *roles, const char *service)
{
    json_int_t role = json_integer_value(json_object_get(roles, service));

    return (enum role)role;
}

json_t *roles_list(const xmlNodeSet *resources, const char *except)
{
    json_t *roles = json_object();

    for (int i = 0; i < resources->nodeNr; i++) {
        const xmlNode *resource = resources->nodeTab[i];
        struct name service = service_of(resource);
        enum role role = resource_is_promoted(resource) ? ROLE_PROMOTED : ROLE_STARTED;

        if (instance_works(resource, except))
            json_object_set_new(roles, service.text, json_integer(MAX(role, roles_get(roles, service.text))));
    }
    return roles;
}

/* ---- what the administrator wants ---- */

static enum role full_role(const struct state *state, const xmlNode *resource)
{
    if (is_bundled(resource) &&
        xml_exists(state->cib, PROMOTABLE_BUNDLES "[@id='%s']", service_of(resource).text))
        return ROLE_PROMOTED;
    if (xml_has(resource->parent, "multi_state", "true") ||
        xml_has(resource->parent->parent, "multi_state", "true"))
        return ROLE_PROMOTED;
    return ROLE_STARTED;
}

static bool is_blocked(const xmlNode *resource)
{
    return xml_has(resource, "blocked", "true") && resource_has_failed(resource);
}

static const xmlNode *node_of(const struct state *state, const xmlNode *resource)
{
    return xml_find(state->nodes, "name", xml_attribute(resource->children, "name"));
}

/* Returns whether it is unmanaged on purpose. crm_mon also calls it so if Pacemaker has blocked it. */
static bool is_left_alone(const struct state *state, const xmlNode *resource)
{
    if (!is_blocked(resource))
        return xml_has(resource, "managed", "false");
    return state_is_in_maintenance(state, node_of(state, resource)) || state_is_unmanaged(state, resource);
}

static enum role wanted_role(const struct state *state, const xmlNode *resource)
{
    const char *target = xml_attribute(resource, "target_role");

    if (strcasecmp(target, "Stopped") == 0 || xml_has(resource, "orphaned", "true") ||
        xml_find(state->summary, "stop-all-resources", "true") != NULL)
        return is_blocked(resource) ? ROLE_STARTED : ROLE_STOPPED;
    if (strcasecmp(target, "Unpromoted") == 0 || strcasecmp(target, "Slave") == 0 ||
        strcmp(cib_meta(state, resource, "promoted-max"), "0") == 0 ||
        strcmp(cib_meta(state, resource, "master-max"), "0") == 0)
        return ROLE_STARTED;
    return full_role(state, resource);
}

/*
 * Whoever disables a resource also means to stop those that need it, but crm_mon marks only the one. These
 * paths lead to the constraints in which a resource refers to another one, to a remote node or to a ticket.
 * They serve only to explain a service that has stopped, and predict nothing.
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

/* Adds to `excused` the IDs that refer to one in `off`. */
static void follow_references(xmlDoc *cib, bool may_guess, const json_t *off, json_t *excused)
{
    for (size_t k = 0; k < ARRAY_COUNT(references); k++) {
        xmlNodeSet *set;

        if (references[k].is_guess && !may_guess)
            continue;
        set = xml_select(cib, references[k].path);
        for (int i = 0; i < set->nodeNr; i++) {
            if (set_has(off, xml_attribute(set->nodeTab[i], references[k].needed)))
                set_add(excused, xml_attribute(set->nodeTab[i], references[k].dependent));
        }
        xmlXPathFreeNodeSet(set);
    }
}

/* Does the same for resource sets, with the guess that any member needs any other. */
static void follow_sets(xmlDoc *cib, const json_t *off, json_t *excused)
{
    xmlNodeSet *members =
        xml_select(cib, CONSTRAINTS "/*[not(self::rsc_location)]" MANDATORY "/resource_set/*");

    for (int i = 0; i < members->nodeNr; i++) {
        const xmlNode *constraint = members->nodeTab[i]->parent->parent;

        if (set_has(off, xml_attribute(members->nodeTab[i], "id")) ||
            set_has(off, xml_attribute(constraint, "ticket")))
            set_add(excused, xml_attribute(constraint, "id"));
        if (set_has(excused, xml_attribute(constraint, "id")))
            set_add(excused, xml_attribute(members->nodeTab[i], "id"));
    }
    xmlXPathFreeNodeSet(members);
}

static bool is_excused(const xmlNode *resource, const json_t *off, const json_t *excused)
{
    for (const xmlNode *at = resource; !xml_is_element(at, "resources"); at = at->parent) {
        if (set_has(excused, id_of(at).text))
            return true;
    }
    return xml_is_element(resource->parent, "group") && set_has(off, id_of(resource->prev).text);
}

/* Adds the tickets that another site may have, and the resources whose rule may name working hours. */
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
 * With `may_guess`, it also has those for which that is merely possible.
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
            enum role role = roles_get(roles, service_of(resource).text);
            bool is_off;

            if (role >= full_role(state, resource) || xml_has(resource, "orphaned", "true"))
                continue;
            is_off = role >= wanted_role(state, resource) || is_excused(resource, off, excused) ||
                     (may_guess && is_left_alone(state, resource));
            for (const xmlNode *at = resource; is_off && !xml_is_element(at, "resources"); at = at->parent)
                set_add(off, id_of(at).text);
        }
    } while (json_object_size(off) + json_object_size(excused) > known);
    json_decref(excused);
    return off;
}

/* ---- failures ---- */

bool history_is_over_threshold(const xmlNode *history)
{
    long long threshold = cib_score(xml_attribute(history, "migration-threshold"));

    return threshold > 0 && cib_score(xml_attribute(history, "fail-count")) >= threshold;
}

/* Returns the resource's element of state->failures for that node, or NULL if it has no fail count there. */
static const xmlNode *failures_on(const struct state *state, const xmlNode *resource, const xmlNode *node)
{
    for (int i = 0; i < state->failures->nodeNr; i++) {
        const xmlNode *history = state->failures->nodeTab[i];

        if (cib_same_resource(xml_attribute(history, "id"), xml_attribute(resource, "id")) &&
            xml_has(history->parent, "name", xml_attribute(node, "name")))
            return history;
    }
    return NULL;
}

/* Returns the seconds since the last failure, or RECENT_S if crm_mon does not tell. */
static long long failed_ago_s(const xmlNode *history)
{
    struct tm fields = {0};

    if (strptime(xml_attribute(history, "last-failure"), "%a %b %d %T %Y", &fields) == NULL)
        return RECENT_S;
    return llabs(time(NULL) - timegm(&fields));
}

/*
 * Returns whether the resource has been recovered so recently that its monitor has not confirmed that yet.
 * Pacemaker lists a service that dies after each start as started nearly all the time.
 */
static bool is_on_probation(const xmlNode *history)
{
    long long recovery_ms = 0, interval_ms = 0;

    if (history == NULL)
        return false;
    for (const xmlNode *operation = history->children; operation != NULL; operation = operation->next) {
        long long own_ms = atoll(xml_attribute(operation, "interval"));

        recovery_ms += atoll(xml_attribute(operation, "exec-time"));
        interval_ms = MAX(interval_ms, own_ms);
    }
    return failed_ago_s(history) <
           MIN((recovery_ms + interval_ms) / 1000 + MONITOR_MARGIN_S, PROBATION_S_MAX);
}

/* Returns a node on which the resource may be tried again, although it has failed there often; or NULL. */
static const xmlNode *find_frequent_failures(const struct state *state, const xmlNode *resource)
{
    for (int i = 0; i < state->nodes->nodeNr; i++) {
        const xmlNode *history = failures_on(state, resource, state->nodes->nodeTab[i]);

        if (history != NULL && cib_score(xml_attribute(history, "fail-count")) >= FAILURES_MANY &&
            !history_is_over_threshold(history) && failed_ago_s(history) < RECENT_S)
            return state->nodes->nodeTab[i];
    }
    return NULL;
}

/* Returns a new object as roles_list() does, but without the instances that are on probation. */
static json_t *list_proven_roles(const struct state *state)
{
    xmlNodeSet *proven = xmlXPathNodeSetCreate(NULL);
    json_t *roles;

    if (proven == NULL)
        exit(EXIT_FAILURE);
    for (int i = 0; i < state->resources->nodeNr; i++) {
        xmlNode *resource = state->resources->nodeTab[i];

        if (!is_on_probation(failures_on(state, resource, node_of(state, resource))))
            (void)xmlXPathNodeSetAddUnique(proven, resource);
    }
    roles = roles_list(proven, "");
    xmlXPathFreeNodeSet(proven);
    return roles;
}

/* ---- why a service does not work ---- */

struct explanation {
    const char *cause;
    const xmlNode *node; /* that the cause concerns, or NULL */
    bool is_suspect;     /* Pacemaker may have given up, which shows once it is idle */
};

/* Says why the resource does not work. `is_idle`: Pacemaker is known to have nothing left to do. */
static struct explanation explain(const struct state *state, const xmlNode *resource, bool is_idle)
{
    const xmlNode *place = node_of(state, resource), *unclean = xml_find(state->nodes, "unclean", "true");
    const xmlNode *retried = NULL;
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
        if (state_why_unavailable(state, node).text != NULL || history_is_over_threshold(history))
            continue;
        has_node_to_try = true;
        if (history != NULL && failed_ago_s(history) < SERVICES_PENDING_S)
            retried = node;
    }
    if (has_node_to_try && fencing_has_failed(state, unclean))
        return (struct explanation){"unfenced", unclean, false};
    if (is_given_up && (is_idle || !has_node_to_try))
        return (struct explanation){"failed", NULL, false};
    if (is_idle)
        return (struct explanation){has_failures && has_node_to_try ? "failed" : "unplaced", NULL, false};
    return (struct explanation){retried != NULL ? "restarting" : "starting", retried, true};
}

/* Returns whether the resource has failed itself. Then it is no excuse that it refers to a disabled one. */
static bool is_broken_itself(const struct state *state, const xmlNode *resource)
{
    for (int i = 0; i < state->nodes->nodeNr; i++) {
        if (history_is_over_threshold(failures_on(state, resource, state->nodes->nodeTab[i])))
            return true;
    }
    return resource_has_failed(resource) || xml_has(node_of(state, resource), "unclean", "true");
}

/* What is known about all services. Each member is keyed by their names. */
struct survey {
    json_t *roles, *proven_roles;
    json_t *off, *maybe_off;
    const json_t *confirmed;
};

/* Returns a cause of NULL if the service works, or is stopped on purpose. */
static struct explanation examine(const struct state *state, const struct survey *survey,
                                  const xmlNode *resource)
{
    struct name service = service_of(resource);
    enum role wanted = wanted_role(state, resource);

    if (roles_get(survey->proven_roles, service.text) >= wanted)
        return (struct explanation){0};
    if (roles_get(survey->roles, service.text) >= wanted) {
        /* Of a clone's instances, only one in the wanted role names the node. */
        if (!works(resource, "") || (wanted == ROLE_PROMOTED && !resource_is_promoted(resource)))
            return (struct explanation){0};
        return (struct explanation){"restarting", node_of(state, resource), false};
    }
    if (set_has(survey->off, service.text) && !is_broken_itself(state, resource))
        return (struct explanation){0};
    if (is_left_alone(state, resource) ||
        (set_has(survey->maybe_off, service.text) && !is_broken_itself(state, resource)))
        return (struct explanation){"maybe_intended", NULL, false};
    return explain(state, resource, set_has(survey->confirmed, service.text));
}

/* Adds an issue to an object, by a key that all instances of the service share. */
static void note(json_t *issues, const char *kind, const char *service, struct explanation found,
                 bool promoted)
{
    const char *node = found.node != NULL ? xml_attribute(found.node, "name") : NULL;
    char key[sizeof(struct name) + 16];

    snprintf(key, sizeof(key), "%s %s", kind, service);
    /* One instance may be merely waiting for another, which Pacemaker has given up. */
    if (!found.is_suspect || !set_has(issues, key))
        json_object_set_new(issues, key, issue_new(service, found.cause, node, promoted));
}

json_t *outages_list_issues(const struct state *state, const json_t *confirmed, json_t *suspects)
{
    json_t *roles = roles_list(state->resources, ""), *issues = json_object(), *list = json_array(), *issue;
    const struct survey survey = {.roles = roles,
                                  .proven_roles = list_proven_roles(state),
                                  .off = find_off_on_purpose(state, roles, false),
                                  .maybe_off = find_off_on_purpose(state, roles, true),
                                  .confirmed = confirmed};
    const char *key;

    for (int i = 0; i < state->resources->nodeNr; i++) {
        const xmlNode *resource = state->resources->nodeTab[i];
        const xmlNode *failing = find_frequent_failures(state, resource);
        struct explanation found = examine(state, &survey, resource);
        struct name service = service_of(resource);

        if (found.cause != NULL)
            note(issues, "state", service.text, found,
                 roles_get(survey.proven_roles, service.text) == ROLE_STARTED);
        if (found.is_suspect)
            set_add(suspects, service.text);
        if (wanted_role(state, resource) == ROLE_STOPPED)
            continue;
        if (failing != NULL)
            note(issues, "failures", service.text, (struct explanation){"fails_often", failing, false},
                 false);
        if (xml_has(resource, "managed", "false") && state_is_unmanaged(state, resource))
            note(issues, "management", service.text, (struct explanation){"unmanaged", NULL, false}, false);
    }
    json_object_foreach(issues, key, issue)
    {
        json_array_append(list, issue);
    }
    json_decref(issues);
    json_decref(survey.roles);
    json_decref(survey.proven_roles);
    json_decref(survey.off);
    json_decref(survey.maybe_off);
    return list;
}
