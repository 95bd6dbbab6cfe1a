/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Reads single elements of crm_mon's output. `resource` is the <resource> element of one instance, and
 * `history` is a <resource_history>. Questions that need the whole cluster are in state.h.
 */
#ifndef QUORATE_PROBE_RESOURCE_H
#define QUORATE_PROBE_RESOURCE_H

#include <jansson.h>
#include <stdbool.h>

#include "common/base/services_report.h"
#include "probe/xml.h"

/* The XPath of all resources except fence devices, in crm_mon's output. */
#define SERVICES "resources//resource[not(starts-with(@resource_agent, 'stonith:'))]"

/* ---- one instance ---- */

struct name {
    char text[SERVICES_TEXT_SIZE];
};

/* Returns the element's ID without the number of a clone's instance: "db" for "db:0". */
struct name resource_id(const xmlNode *element);

/* Returns whether the resource is a part of a bundle's replica. */
bool resource_is_bundled(const xmlNode *resource);

/* Returns the name of the resource's service. That is the ID of its bundle, if any, or else its own ID. */
struct name resource_service(const xmlNode *resource);

/* Returns whether the instance is in the promoted role, by its new or its old name. */
bool resource_is_promoted(const xmlNode *resource);

/*
 * Returns whether the resource's target role is Stopped. crm_mon prints the role in force, whether that comes
 * from the resource, a parent, a template, the defaults or a rule.
 */
bool resource_is_disabled(const xmlNode *resource);

/* Returns whether the instance has failed, unless Pacemaker is told to ignore that. */
bool resource_has_failed(const xmlNode *resource);

/* Returns whether a start or a promotion of the resource is in flight. */
bool resource_is_coming_up(const xmlNode *resource);

/* ---- what works ---- */

enum role { ROLE_STOPPED, ROLE_STARTED, ROLE_PROMOTED };

/*
 * Returns a new object that maps each working service to its highest role. Instances on the node `except` are
 * ignored; pass "" to count all nodes. All instances of a clone or bundle are one service.
 */
json_t *roles_list(const xmlNodeSet *resources, const char *except);

/* Returns the role of a service in a result of roles_list(), or ROLE_STOPPED if it is not listed. */
enum role roles_get(const json_t *roles, const char *service);

/* ---- failures ---- */

/* From this fail count on, a resource counts as failing often. */
#define FAILURES_MANY 3

/* Returns whether `history`, an element of state.failures or NULL, has reached its migration-threshold. */
bool history_is_over_threshold(const xmlNode *history);

/* Returns the time of the latest failure in seconds since 1970, or 0 if crm_mon does not tell. */
long long history_last_failure(const xmlNode *history);

#endif
