/* SPDX-License-Identifier: BSD-3-Clause */
/* Which of Pacemaker's services should run, or have a promoted instance, and do not. */
#include <string.h>
#include <sys/param.h>

#include "common/base/array.h"
#include "common/probe/probe.h"
#include "probe/pacemaker.h"

#define RETRIES_MAX 3

/* ---- what works ---- */

struct name {
    char text[SERVICES_TEXT_SIZE];
};

/* Without the number of an instance. */
static struct name id_of(const xmlNode *element)
{
    const char *id = attribute(element, "id");
    struct name name;

    snprintf(name.text, sizeof(name.text), "%.*s", (int)strcspn(id, ":"), id);
    return name;
}

static bool is_bundled(const xmlNode *resource)
{
    return is_element(resource->parent, "replica");
}

static struct name service_of(const xmlNode *resource)
{
    return id_of(is_bundled(resource) ? resource->parent->parent : resource);
}

/* crm_mon goes on listing a resource on a dead node until that is fenced. "cached" means online. */
static bool works(const xmlNode *resource, const char *except)
{
    if (has_failed(resource) || has(resource, "role", "Starting") || has(resource, "role", "Stopped"))
        return false;
    for (const xmlNode *place = resource->children; place != NULL; place = place->next) {
        if (has(place, "cached", "true") && !has(place, "name", except))
            return true;
    }
    return false;
}

static bool replica_works(const xmlNode *replica, const char *except)
{
    for (const xmlNode *part = replica->children; part != NULL; part = part->next) {
        if (!works(part, except))
            return false;
    }
    return true;
}

enum role role_in(const json_t *roles, const char *service)
{
    json_int_t role = json_integer_value(json_object_get(roles, service));

    return (enum role)role;
}

json_t *list_roles(const xmlNodeSet *resources, const char *except)
{
    json_t *roles = json_object();

    for (int i = 0; i < resources->nodeNr; i++) {
        const xmlNode *resource = resources->nodeTab[i];
        struct name service = service_of(resource);
        enum role role = is_promoted(resource) ? ROLE_PROMOTED : ROLE_STARTED;

        if (is_bundled(resource) ? replica_works(resource->parent, except) : works(resource, except))
            json_object_set_new(roles, service.text, json_integer(MAX(role, role_in(roles, service.text))));
    }
    return roles;
}

/* ---- what the administrator wants ---- */

static enum role full_role(const struct state *state, const xmlNode *resource)
{
    if (is_bundled(resource) &&
        exists(state->cib, PROMOTABLE_BUNDLES "[@id='%s']", service_of(resource).text))
        return ROLE_PROMOTED;
    if (has(resource->parent, "multi_state", "true") || has(resource->parent->parent, "multi_state", "true"))
        return ROLE_PROMOTED;
    return ROLE_STARTED;
}

static bool is_blocked(const xmlNode *resource)
{
    return has(resource, "blocked", "true") && has_failed(resource);
}

static const xmlNode *node_of(const struct state *state, const xmlNode *resource)
{
    return find(state->nodes, "name", attribute(resource->children, "name"));
}

/* crm_mon also calls a resource unmanaged if Pacemaker has blocked it. */
static bool is_left_alone(const struct state *state, const xmlNode *resource)
{
    if (!is_blocked(resource))
        return has(resource, "managed", "false");
    return is_in_maintenance(state, node_of(state, resource)) ||
           is_true(meta(state, resource, "maintenance")) ||
           pacemaker_is_false(meta(state, resource, "is-managed"));
}

static enum role wanted_role(const struct state *state, const xmlNode *resource)
{
    const char *target = attribute(resource, "target_role");

    if (is_left_alone(state, resource))
        return ROLE_STOPPED;
    if (strcasecmp(target, "Stopped") == 0 || has(resource, "orphaned", "true") ||
        find(state->summary, "stop-all-resources", "true") != NULL)
        return is_blocked(resource) ? ROLE_STARTED : ROLE_STOPPED;
    if (strcasecmp(target, "Unpromoted") == 0 || strcasecmp(target, "Slave") == 0 ||
        strcmp(meta(state, resource, "promoted-max"), "0") == 0 ||
        strcmp(meta(state, resource, "master-max"), "0") == 0)
        return ROLE_STARTED;
    return full_role(state, resource);
}

/*
 * Whoever disables a resource also means to stop those that need it, but crm_mon marks only the one. These
 * paths lead to the constraints in which a resource refers to another one, to a remote node or to a ticket.
 * They serve only to excuse a service that has stopped, and predict nothing.
 */
#define MANDATORY "[not(@kind!='Mandatory' or @score < 1000000 or starts-with(@score, '-'))]"
static const struct {
    const char *path, *dependent, *needed;
} references[] = {
    {CONSTRAINTS "/rsc_colocation" MANDATORY, "rsc", "with-rsc"},
    {CONSTRAINTS "/rsc_order[not(@kind!='Mandatory' or @score=0)]", "then", "first"},
    {CONSTRAINTS "/rsc_location[not(starts-with(@score, '-'))]", "rsc", "node"},
    {CONSTRAINTS "/rsc_ticket", "rsc", "ticket"},
};

/* Adds to `excused` the IDs that refer to one in `off`. In a resource set, any may need any other. */
static void follow_references(xmlDoc *cib, const json_t *off, json_t *excused)
{
    xmlNodeSet *members =
        select_all(cib, CONSTRAINTS "/*[not(self::rsc_location)]" MANDATORY "/resource_set/*");

    for (size_t k = 0; k < ARRAY_COUNT(references); k++) {
        xmlNodeSet *set = select_all(cib, references[k].path);

        for (int i = 0; i < set->nodeNr; i++) {
            if (set_has(off, attribute(set->nodeTab[i], references[k].needed)))
                set_add(excused, attribute(set->nodeTab[i], references[k].dependent));
        }
        xmlXPathFreeNodeSet(set);
    }
    for (int i = 0; i < members->nodeNr; i++) {
        const xmlNode *constraint = members->nodeTab[i]->parent->parent;

        if (set_has(off, attribute(members->nodeTab[i], "id")) ||
            set_has(off, attribute(constraint, "ticket")))
            set_add(excused, attribute(constraint, "id"));
        if (set_has(excused, attribute(constraint, "id")))
            set_add(excused, attribute(members->nodeTab[i], "id"));
    }
    xmlXPathFreeNodeSet(members);
}

static bool is_excused(const xmlNode *resource, const json_t *off, const json_t *excused)
{
    for (const xmlNode *at = resource; !is_element(at, "resources"); at = at->parent) {
        if (set_has(excused, id_of(at).text))
            return true;
    }
    return is_element(resource->parent, "group") && set_has(off, id_of(resource->prev).text);
}

/* A ticket may belong to another site, and a rule may name working hours. */
static void add_tickets_and_schedules(const struct state *state, json_t *off, json_t *excused)
{
    xmlNodeSet *set = select_all(state->cib, CONSTRAINTS "/*[@ticket or .//date_spec]");
    xmlNodeSet *granted = select_all(state->status, "/*/tickets/*[@status='granted' and @standby!='true']");

    for (int i = 0; i < set->nodeNr; i++) {
        const char *ticket = attribute(set->nodeTab[i], "ticket");

        if (ticket[0] == '\0')
            set_add(excused, attribute(set->nodeTab[i], "rsc"));
        else if (find(granted, "id", ticket) == NULL)
            set_add(off, ticket);
    }
    xmlXPathFreeNodeSet(granted);
    xmlXPathFreeNodeSet(set);
}

/* A new set of the resources that are stopped or unpromoted on purpose, with their groups and clones. */
static json_t *find_off_on_purpose(const struct state *state, const json_t *roles)
{
    json_t *off = json_object(), *excused = json_object();
    size_t known;

    add_tickets_and_schedules(state, off, excused);
    do {
        known = json_object_size(off) + json_object_size(excused);
        follow_references(state->cib, off, excused);
        for (int i = 0; i < state->resources->nodeNr; i++) {
            const xmlNode *resource = state->resources->nodeTab[i];
            enum role role = role_in(roles, service_of(resource).text);

            if (role >= full_role(state, resource) || has(resource, "orphaned", "true"))
                continue;
            if (role < wanted_role(state, resource) && !is_excused(resource, off, excused))
                continue;
            for (const xmlNode *at = resource; !is_element(at, "resources"); at = at->parent)
                set_add(off, id_of(at).text);
        }
    } while (json_object_size(off) + json_object_size(excused) > known);
    json_decref(excused);
    return off;
}

/* ---- why a service is down ---- */

/* With start-failure-is-fatal=false, a resource can be "starting" for ever. The last operation comes last. */
static bool retries_in_vain(const xmlNode *history)
{
    long long count = score(attribute(history, "fail-count"));
    bool start_has_failed = false;

    for (const xmlNode *operation = history->children; operation != NULL; operation = operation->next) {
        if (has(operation, "task", "start"))
            start_has_failed = !has(operation, "rc", "0");
    }
    return start_has_failed && count >= RETRIES_MAX &&
           exists(history->doc, "/*/failures/*[@op_key='%s_start_0']", attribute(history, "id"));
}

static bool is_over_threshold(const xmlNode *history)
{
    long long threshold = score(attribute(history, "migration-threshold"));

    return threshold > 0 && score(attribute(history, "fail-count")) >= threshold;
}

bool keeps_failing(const xmlNode *history)
{
    return is_over_threshold(history) || retries_in_vain(history);
}

/* NULL: the resource has no fail count on that node. */
static const xmlNode *failures_on(const struct state *state, const xmlNode *resource, const xmlNode *node)
{
    for (int i = 0; i < state->failures->nodeNr; i++) {
        const xmlNode *history = state->failures->nodeTab[i];

        if (same_resource(attribute(history, "id"), attribute(resource, "id")) &&
            has(history->parent, "name", attribute(node, "name")))
            return history;
    }
    return NULL;
}

struct outage {
    const char *cause;
    const xmlNode *node; /* that the cause concerns, or NULL */
    bool is_certain;     /* whatever else Pacemaker is busy with */
};

static struct outage explain(const struct state *state, const xmlNode *resource)
{
    const xmlNode *place = node_of(state, resource), *unclean = find(state->nodes, "unclean", "true");
    bool has_failures = false, has_node_to_try = false;

    if (has(place, "unclean", "true") && has(place, "type", "member"))
        return (struct outage){"unfenced", place, has_fencing_failed(state, place)};
    if (is_blocked(resource))
        return (struct outage){"blocked", place, true};
    for (int i = 0; i < state->nodes->nodeNr; i++) {
        const xmlNode *node = state->nodes->nodeTab[i], *history = failures_on(state, resource, node);

        has_failures |= history != NULL;
        if (why_unavailable(state, node) != NULL || is_over_threshold(history))
            continue;
        if (history != NULL && retries_in_vain(history))
            return (struct outage){"failed", NULL, true};
        has_node_to_try = true;
    }
    if (has_node_to_try && has_fencing_failed(state, unclean))
        return (struct outage){"unfenced", unclean, true};
    if (has_failures)
        return (struct outage){"failed", NULL, !has_node_to_try};
    return (struct outage){"unplaced", NULL, false};
}

/* Then it is no excuse that the service refers to one that is disabled. */
static bool is_broken_itself(const struct state *state, const xmlNode *resource)
{
    for (int i = 0; i < state->nodes->nodeNr; i++) {
        if (is_over_threshold(failures_on(state, resource, state->nodes->nodeTab[i])))
            return true;
    }
    return has_failed(resource) || has(node_of(state, resource), "unclean", "true");
}

/* An outage ends when the service runs, not when Pacemaker gets busy with something else. */
static json_t *recall_outages(void)
{
    static struct services_report last;
    json_t *names = json_object();

    if (!services_probe_recall(&last))
        return names;
    for (uint32_t i = 0; i < last.issue_count; i++) {
        if (service_is_down(&last.issues[i]))
            set_add(names, last.issues[i].name);
    }
    return names;
}

json_t *list_outages(const struct state *state, const json_t *confirmed, json_t *suspects)
{
    json_t *roles = list_roles(state->resources, ""), *off = find_off_on_purpose(state, roles);
    json_t *earlier = recall_outages(), *outages = json_array();

    for (int i = 0; i < state->resources->nodeNr; i++) {
        const xmlNode *resource = state->resources->nodeTab[i];
        struct name service = service_of(resource);
        enum role role = role_in(roles, service.text);
        struct outage outage;

        if (role >= wanted_role(state, resource) ||
            (set_has(off, service.text) && !is_broken_itself(state, resource)))
            continue;
        outage = explain(state, resource);
        if (outage.is_certain || set_has(confirmed, service.text) || set_has(earlier, service.text))
            issue_add(outages, service.text, outage.cause,
                      outage.node != NULL ? attribute(outage.node, "name") : NULL, role == ROLE_STARTED);
        else
            set_add(suspects, service.text);
    }
    json_decref(earlier);
    json_decref(off);
    json_decref(roles);
    return outages;
}
