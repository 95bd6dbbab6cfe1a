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

struct state {
    xmlDoc *cib, *status;
    /* From the configuration. `derived` are the primitives that have a template. */
    xmlNodeSet *options, *meta_pairs, *derived;
    /* From crm_mon. `failures` have a fail count, and `resources` lacks the fence devices. */
    xmlNodeSet *summary, *nodes, *failures, *resources;
    xmlNodeSet *places; /* a <node> inside a <resource>, for each running instance */
};

/* ---- pacemaker.c ---- */

bool is_true(const char *word);
long long score(const char *text);
const char *option(const xmlNodeSet *options, const char *name); /* "" if it is not set */

/* Whether diskless SBD can fence any node. */
bool has_watchdog_fencing(const xmlNodeSet *options);

/* Instances of a clone may be called "db:1". */
bool same_resource(const char *one, const char *other);

/*
 * One of META_ATTRIBUTES, or "" if it is not set. A resource inherits from its template, its group, clone or
 * bundle, and the defaults, in this order.
 */
const char *meta(const struct state *state, const xmlNode *resource, const char *name);
#define META_ATTRIBUTES "priority allow-unhealthy-nodes is-managed maintenance promoted-max master-max"

/* Whether Pacemaker has quorum and a designated controller. A state file needs no controller. */
bool can_act(const struct state *state);

bool is_promoted(const xmlNode *resource);
bool has_failed(const xmlNode *resource);
bool is_in_maintenance(const struct state *state, const xmlNode *node);
const xmlNode *own_node(const struct state *state); /* NULL: not known */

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

/* Adds to the answer's issues the fence devices that have failed, and the nodes for which there is none. */
void add_fencing_issues(const struct state *state, json_t *answer);

/* Asks the fencer for more such nodes, if that runs no fence agent. False: it does not answer. */
bool forecast_fencing(const struct state *state, json_t *issues);
#define FENCER_SILENT "Pacemaker's fencer does not answer stonith_admin."

/* ---- simulate.c ---- */

/* Adds an issue for each service that would be lost with a node. False: a tool has failed. */
bool simulate_losses(const struct state *state, json_t *issues);

#endif
