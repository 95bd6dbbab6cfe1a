/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the replicas that their resource agent does not vouch for. An agent says so by its promotion score,
 * and DRBD's fence handler by a constraint. A replica that is not found here may still be out of date.
 */
#include "probe/replicas.h"

#include <stdio.h>

#include "probe/cib.h"
#include "probe/resource.h"
#include "probe/state.h"
#include "probe/xml.h"

#define HANDLER_CONSTRAINTS CONSTRAINTS "/rsc_location[starts-with(@id, 'drbd-fence-by-handler')]"

/*
 * The default scores of DRBD's agent for a disk that calls itself up to date. The lower one means that the
 * peer cannot be reached, and so may have newer data. See adjust_master_score in ocf_linbit_drbd(7).
 */
#define DRBD_DISCONNECTED_SCORE 1000
#define DRBD_CONNECTED_SCORE 10000

static bool is_drbd(const xmlNode *resource)
{
    return xml_has(resource, "resource_agent", "ocf:linbit:drbd") ||
           xml_has(resource, "resource_agent", "ocf::linbit:drbd");
}

/* Returns the promotion score of an instance, or "" if it has none. crm_mon includes permanent attributes. */
static const char *promotion_score(const struct state *state, const xmlNode *place)
{
    return xml_attribute(xml_first(state->status, "/*/node_attributes/node[@name='%s']/*[@name='master-%s']",
                                   xml_attribute(place, "name"), xml_attribute(place->parent, "id")),
                         "value");
}

/* Returns whether a score of DRBD's agent says that the instance may lack writes. */
static bool is_bad_drbd_score(const struct state *state, const xmlNode *resource, long long score)
{
    struct name id = resource_id(resource);
    const char *owners[] = {state_template(state, resource), id.text};
    int disconnected = DRBD_DISCONNECTED_SCORE, connected = DRBD_CONNECTED_SCORE;

    /* The resource's own parameter is read last, because it overrides that of the template. */
    for (int i = 0; i < 2; i++) {
        const xmlNode *pair = xml_first(
            state->cib, RESOURCES "//*[@id='%s']/instance_attributes/*[@name='adjust_master_score']",
            owners[i]);

        (void)sscanf(xml_attribute(pair, "value"), "%*s %*s %9d %9d", &disconnected, &connected);
    }
    return score <= disconnected && score < connected;
}

bool replica_has_bad_score(const struct state *state, const xmlNode *place)
{
    const xmlNode *resource = place->parent;
    long long score;

    if (state_full_role(state, resource) != ROLE_PROMOTED)
        return false;
    score = cib_score(promotion_score(state, place));
    if (is_drbd(resource))
        return is_bad_drbd_score(state, resource, score);
    return score < 0;
}

const char *replica_find_constraint(xmlDoc *cib, const xmlNode *resource)
{
    if (!is_drbd(resource))
        return NULL;
    for (const xmlNode *at = resource; !xml_is_element(at, "resources"); at = at->parent) {
        const xmlNode *constraint = xml_first(cib, HANDLER_CONSTRAINTS "[@rsc='%s']", resource_id(at).text);

        if (constraint != NULL)
            return xml_attribute(constraint, "id");
    }
    return NULL;
}

void replica_remove_constraints(xmlDoc *cib)
{
    for (xmlNode *constraint; (constraint = xml_first(cib, HANDLER_CONSTRAINTS)) != NULL;) {
        xmlUnlinkNode(constraint);
        xmlFreeNode(constraint);
    }
}
