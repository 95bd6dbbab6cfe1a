/* SPDX-License-Identifier: BSD-3-Clause */
/* What the files about Pacemaker share. A `resource` or `node` is an element of crm_mon's output. */
#ifndef QUORATE_PROBE_PACEMAKER_H
#define QUORATE_PROBE_PACEMAKER_H

#include "probe/managers.h"
#include "probe/xml.h"

#define SCORE_INFINITY 1000000

/* Paths in the configuration. */
#define RESOURCES "/cib/configuration/resources"
#define CONSTRAINTS "/cib/configuration/constraints"
#define PROMOTABLE_BUNDLES RESOURCES "/bundle[*/@promoted-max > 0 or */@masters > 0]"
#define FENCE_DEVICES                                                                                        \
    RESOURCES "//primitive[@class='stonith' or @template=" RESOURCES "/template[@class='stonith']/@id]"      \
              "[not(ancestor-or-self::*/meta_attributes/nvpair[@name='target-role' and @value='Stopped'])]"

/* Paths in crm_mon's output. */
#define SERVICES "resources//resource[not(starts-with(@resource_agent, 'stonith:'))]"
#define HAS_QUORUM "/*/summary/current_dc[@with_quorum='true']"

struct state {
    xmlDoc *cib, *status;
    /* From the configuration. `derived` are the primitives that have a template. */
    xmlNodeSet *options, *meta_pairs, *derived, *locations;
    /* From crm_mon. `failures` have a fail count, and `resources` lacks the fence devices. */
    xmlNodeSet *summary, *nodes, *bans, *failures, *resources;
    xmlNodeSet *places; /* a <node> inside a <resource>, for each running instance */
};

/* ---- pacemaker.c ---- */

bool is_true(const char *word);
long long score(const char *text);

/* Instances of a clone may be called "db:1". */
bool same_resource(const char *one, const char *other);

/*
 * One of META_ATTRIBUTES, or "" if it is not set. A resource inherits from its template, its group, clone or
 * bundle, and the defaults, in this order.
 */
const char *meta(const struct state *state, const xmlNode *resource, const char *name);
#define META_ATTRIBUTES "priority allow-unhealthy-nodes is-managed maintenance promoted-max master-max"

bool is_promoted(const xmlNode *resource);
bool has_failed(const xmlNode *resource);
bool is_in_maintenance(const struct state *state, const xmlNode *node);

/* NULL: it can take services. */
const char *why_unavailable(const struct state *state, const xmlNode *node);

/* ---- outages.c ---- */

enum role { ROLE_STOPPED, ROLE_STARTED, ROLE_PROMOTED };

/*
 * A new object with the highest role of each service that works anywhere but on the node `except`, which may
 * be "". All instances of a clone or bundle are one service.
 */
json_t *list_roles(const xmlNodeSet *resources, const char *except);
enum role role_in(const json_t *roles, const char *service);

/* For one of state.failures: whether Pacemaker has given that node up, or retries the start there in vain. */
bool keeps_failing(const xmlNode *history);

/*
 * A new array with an issue for each service that is down. A service that may only be starting is added to
 * the set `suspects` instead, unless it is in the set `confirmed`. Either set may be NULL.
 */
json_t *list_outages(const struct state *state, const json_t *confirmed, json_t *suspects);

/* ---- fencing.c ---- */

/* Whether the node has to be fenced, and that has failed. The state needs the fencing history. */
bool has_fencing_failed(const struct state *state, const xmlNode *node);

void add_failed_devices(const struct state *state, json_t *issues);

#endif
