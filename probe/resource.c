/* SPDX-License-Identifier: BSD-3-Clause */
#include "probe/resource.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "probe/cib.h"
#include "probe/xml.h"

/* ---- one instance ---- */

struct name resource_id(const xmlNode *element)
{
    const char *id = xml_attribute(element, "id");
    struct name name;

    snprintf(name.text, sizeof(name.text), "%.*s", (int)strcspn(id, ":"), id);
    return name;
}

bool resource_is_bundled(const xmlNode *resource)
{
    return xml_is_element(resource->parent, "replica");
}

struct name resource_service(const xmlNode *resource)
{
    return resource_id(resource_is_bundled(resource) ? resource->parent->parent : resource);
}

bool resource_is_promoted(const xmlNode *resource)
{
    const char *role = xml_attribute(resource, "role"); /* a rule may have it in small letters */

    return strcasecmp(role, "Promoted") == 0 || strcasecmp(role, "Master") == 0;
}

bool resource_is_disabled(const xmlNode *resource)
{
    return strcasecmp(xml_attribute(resource, "target_role"), "Stopped") == 0;
}

bool resource_has_failed(const xmlNode *resource)
{
    return xml_has(resource, "failed", "true") && !xml_has(resource, "failure_ignored", "true");
}

bool resource_is_coming_up(const xmlNode *resource)
{
    return xml_has(resource, "role", "Starting") || xml_has(resource, "role", "Promoting");
}

/* ---- what works ---- */

/*
 * Returns whether the resource works on a node other than `except`. crm_mon keeps listing a resource on a
 * dead node until the node is fenced, so this checks the attribute "cached", which means "node is online".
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

/* Like works(), but a part of a bundle works only if all parts of its replica do. */
static bool instance_works(const xmlNode *resource, const char *except)
{
    if (!resource_is_bundled(resource))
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
        struct name service = resource_service(resource);
        enum role role = resource_is_promoted(resource) ? ROLE_PROMOTED : ROLE_STARTED;

        if (instance_works(resource, except))
            json_object_set_new(roles, service.text, json_integer(MAX(role, roles_get(roles, service.text))));
    }
    return roles;
}

/* ---- failures ---- */

bool history_is_over_threshold(const xmlNode *history)
{
    long long threshold = cib_score(xml_attribute(history, "migration-threshold"));

    return threshold > 0 && cib_score(xml_attribute(history, "fail-count")) >= threshold;
}

long long history_last_failure(const xmlNode *history)
{
    /* crm_mon prints this in local time, without the zone. */
    struct tm fields = {.tm_isdst = -1};

    if (strptime(xml_attribute(history, "last-failure"), "%a %b %d %T %Y", &fields) == NULL)
        return 0;
    return mktime(&fields);
}
