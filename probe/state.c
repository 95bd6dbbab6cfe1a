/* SPDX-License-Identifier: BSD-3-Clause */
#include "probe/state.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/utsname.h>

#include "common/base/array.h"
#include "common/wire/wire.h"
#include "probe/answer.h"
#include "probe/cib.h"
#include "probe/resource.h"
#include "probe/xml.h"

/* ---- resources ---- */

const char *state_template(const struct state *state, const xmlNode *resource)
{
    return xml_attribute(xml_index_get(state->index.primitives, resource_id(resource).text, NULL),
                         "template");
}

const char *state_meta(const struct state *state, const xmlNode *resource, const char *name)
{
    const xmlNode *pair = xml_index_get(state->index.meta_pairs, resource_id(resource).text, name);
    const char *template_id = state_template(state, resource);

    if (pair == NULL && template_id[0] != '\0')
        pair = xml_index_get(state->index.meta_pairs, template_id, name);
    /* The outermost parents have no ID, and so find the pairs of rsc_defaults, which has none either. */
    for (const xmlNode *at = resource->parent; pair == NULL && at != NULL; at = at->parent)
        pair = xml_index_get(state->index.meta_pairs, resource_id(at).text, name);
    return xml_attribute(pair, "value");
}

bool state_is_unmanaged(const struct state *state, const xmlNode *resource)
{
    return cib_is_true(state_meta(state, resource, "maintenance")) ||
           cib_is_false(state_meta(state, resource, "is-managed"));
}

enum role state_full_role(const struct state *state, const xmlNode *resource)
{
    if (resource_is_bundled(resource) &&
        xml_index_get(state->index.promotable_bundles, resource_service(resource).text, NULL) != NULL)
        return ROLE_PROMOTED;
    if (xml_has(resource->parent, "multi_state", "true") ||
        xml_has(resource->parent->parent, "multi_state", "true"))
        return ROLE_PROMOTED;
    return ROLE_STARTED;
}

/* ---- nodes ---- */

const xmlNode *state_host_of(const struct state *state, const xmlNode *place)
{
    const xmlNode *node = xml_find(state->nodes, "name", xml_attribute(place, "name"));
    const char *container = xml_attribute(node, "id_as_resource");

    for (int i = 0; container[0] != '\0' && i < state->places->nodeNr; i++) {
        if (xml_has(state->places->nodeTab[i]->parent, "id", container))
            node = xml_find(state->nodes, "name", xml_attribute(state->places->nodeTab[i], "name"));
    }
    return xml_has(node, "type", "member") ? node : NULL;
}

bool state_can_act(const struct state *state)
{
    if (getenv("CIB_file") == NULL)
        return xml_exists(state->status, "/*/summary/current_dc[@with_quorum='true']");
    return cib_is_true(xml_attribute(xmlDocGetRootElement(state->cib), "have-quorum")) ||
           xml_find(state->summary, "no-quorum-policy", "ignore") != NULL;
}

static const char unhealthy[] = "is unhealthy by its #health attributes";

bool state_is_in_maintenance(const struct state *state, const xmlNode *node)
{
    return xml_has(node, "maintenance", "true") ||
           xml_find(state->summary, "maintenance-mode", "true") != NULL;
}

struct unavailability state_why_unavailable(const struct state *state, const xmlNode *node)
{
    static const struct {
        const char *attribute, *value;
        struct unavailability why;
    } reasons[] = {
        {"pending", "true", {"has not joined Pacemaker yet", NULL}},
        {"online", "false", {"is offline in Pacemaker", "stopped"}},
        {"unclean", "true", {"is about to be fenced", NULL}},
        {"shutdown", "true", {"is shutting down", NULL}},
        {"standby_onfail", "true", {"is in standby after a failure", NULL}},
        {"standby", "true", {"is in standby", "standby"}},
        {"health", "red", {unhealthy, NULL}},
    };

    for (size_t i = 0; i < ARRAY_COUNT(reasons); i++) {
        if (xml_has(node, reasons[i].attribute, reasons[i].value))
            return reasons[i].why;
    }
    if (xml_has(node, "health", "yellow") &&
        strcasecmp(cib_option(state->options, "node-health-strategy"), "only-green") == 0)
        return (struct unavailability){unhealthy, NULL};
    if (state_is_in_maintenance(state, node))
        return (struct unavailability){"is in maintenance mode", "maintenance"};
    return (struct unavailability){0};
}

/* Prefers the node ID in the environment, because Pacemaker's node name may differ from the host name. */
const xmlNode *state_own_node(const struct state *state)
{
    const char *id = getenv("QUORATE_NODE_ID");
    struct utsname host;

    if (id != NULL)
        return xml_find(state->nodes, "id", id);
    return uname(&host) == 0 ? xml_find(state->nodes, "name", host.nodename) : NULL;
}

/*
 * Returns whether the service will stay on its node. A service leaves an unavailable node, unless it is
 * unmanaged (as all are in maintenance mode), or the node is only unhealthy and the service allows that.
 */
static bool stays(const struct state *state, const xmlNode *resource, const char *unavailable)
{
    return unavailable == NULL || xml_has(resource, "managed", "false") ||
           (unavailable == unhealthy && cib_is_true(state_meta(state, resource, "allow-unhealthy-nodes")));
}

long long state_node_weight(const struct state *state, const xmlNode *node)
{
    const char *unavailable = state_why_unavailable(state, node).text;
    long long priorities = 0, weight = unavailable == NULL ? WEIGHT_AVAILABLE : 0;

    for (int i = 0; i < state->places->nodeNr; i++) {
        const xmlNode *resource = state->places->nodeTab[i]->parent;
        /* During a switchover, the vote should already follow the new primary. */
        bool is_primary = resource_is_promoted(resource) || xml_has(resource, "role", "Promoting");
        long long value;

        if (state_host_of(state, state->places->nodeTab[i]) != node || resource_has_failed(resource) ||
            !stays(state, resource, unavailable))
            continue;
        value = cib_score(state_meta(state, resource, "priority"));
        priorities += value + (value != 0 && is_primary);
        weight += is_primary ? WEIGHT_PRIMARY : WEIGHT_SERVICE;
    }
    /* Cap the priorities, so that the smaller parts of the weight still fit within WIRE_WEIGHT_MAX. */
    priorities = MIN(priorities, ((long long)WIRE_WEIGHT_MAX - weight) / WEIGHT_PRIORITY);
    return weight + MAX(priorities, 0) * WEIGHT_PRIORITY;
}
