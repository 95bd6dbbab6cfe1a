/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal declarations of the Pacemaker probe. `resource` and `node` are XML elements of crm_mon's output.
 */
#ifndef QUORATE_PROBE_PACEMAKER_H
#define QUORATE_PROBE_PACEMAKER_H

#include "common/base/services_report.h"
#include "probe/managers.h"
#include "probe/xml.h"

#define SCORE_INFINITY 1000000
/* From this fail count on, a resource counts as failing often. */
#define FAILURES_MANY 3

/* XPaths into Pacemaker's configuration (the CIB). */
#define RESOURCES "/cib/configuration/resources"
#define CONSTRAINTS "/cib/configuration/constraints"
#define PROMOTABLE_BUNDLES RESOURCES "/bundle[*/@promoted-max > 0 or */@masters > 0]"
#define ENABLED "[not(ancestor-or-self::*/meta_attributes/nvpair[@name='target-role' and @value='Stopped'])]"
/*
 * Matches real fence agents. fence_kdump only waits for a dump, and fence_heuristics_* guard other devices.
 */
#define FENCE_AGENT                                                                                          \
    "@class='stonith' and @type!='fence_kdump' and not(starts-with(@type, 'fence_heuristics'))"
#define FENCE_DEVICES                                                                                        \
    RESOURCES "//primitive[" FENCE_AGENT " or @template=" RESOURCES "/template[" FENCE_AGENT "]/"            \
              "@id]" ENABLED

/* The XPath of all resources except fence devices, in crm_mon's output. */
#define SERVICES "resources//resource[not(starts-with(@resource_agent, 'stonith:'))]"

struct state {
    xmlDoc *cib, *status;
    /* The cluster options in the CIB. */
    xmlNodeSet *options;
    /*
     * Elements of crm_mon's output. `failures` holds the resource histories that have a fail count, and
     * `resources` omits the fence devices.
     */
    xmlNodeSet *summary, *nodes, *failures, *resources;
    /* For each running instance, the <node> element inside its <resource>. The code calls this a "place". */
    xmlNodeSet *places;
    /* Indexes. Their first key is a resource_id(). */
    struct {
        xmlHashTable *primitives;         /* the CIB's primitives and templates */
        xmlHashTable *promotable_bundles; /* the CIB's PROMOTABLE_BUNDLES */
        xmlHashTable *meta_pairs;         /* the CIB's META_ATTRIBUTES, by owner and name */
        xmlHashTable *resources;          /* the first instance in `resources` */
        xmlHashTable *failures;           /* `failures`, by resource and node name */
    } index;
};

/* ---- pacemaker.c ---- */

bool cib_is_true(const char *word);
long long cib_score(const char *text);

/* Parses a duration, which is in seconds unless it has a unit. Returns -1 for all negative values. */
int cib_duration_s(const char *text);

/* Returns the value of a cluster option, or "" if it is not set. */
const char *cib_option(const xmlNodeSet *options, const char *name);

/* Returns whether diskless SBD can fence any node. */
bool cib_has_watchdog_fencing(const xmlNodeSet *options);

/* Returns the ID of the template from which the resource derives, or "". */
const char *cib_template(const struct state *state, const xmlNode *resource);

/*
 * Returns the value of a meta attribute, or "" if it is not set. `name` must be listed in META_ATTRIBUTES. A
 * resource inherits first from its template, then from its group, clone or bundle, and last from the
 * defaults.
 */
const char *cib_meta(const struct state *state, const xmlNode *resource, const char *name);
#define META_ATTRIBUTES "priority allow-unhealthy-nodes is-managed maintenance promoted-max master-max"

/* Returns whether the resource's own meta attributes put it in maintenance or make it unmanaged. */
bool state_is_unmanaged(const struct state *state, const xmlNode *resource);

/*
 * Returns whether Pacemaker has quorum and a designated controller. For a saved state (CIB_file), only quorum
 * is checked, unless the cluster ignores quorum.
 */
bool state_can_act(const struct state *state);

bool resource_is_promoted(const xmlNode *resource);
bool resource_has_failed(const xmlNode *resource);

/* Returns whether a start or a promotion of the resource is in flight. */
bool resource_is_coming_up(const xmlNode *resource);

/*
 * Returns the cluster node that hosts an element of state->places, directly or in a container. Returns NULL
 * if the instance runs on a remote node.
 */
const xmlNode *state_host_of(const struct state *state, const xmlNode *place);

bool state_is_in_maintenance(const struct state *state, const xmlNode *node);
/* Returns the element of the local node, or NULL if it cannot be identified. */
const xmlNode *state_own_node(const struct state *state);

/* Says why the node cannot take services. */
struct unavailability state_why_unavailable(const struct state *state, const xmlNode *node);

/* ---- instances.c ---- */

/* Returns a new array for the answer's member "services". */
json_t *instances_list(const struct state *state);

/* Returns a new array for the answer's member "failures". */
json_t *instances_list_failures(const struct state *state);

/*
 * Corrects the instances in crm_mon's output:
 * - A node that has crashed, and has booted with only corosync, is shown as online with its former instances
 *   until it has been fenced.
 * - A pending operation replaces the record of the last stop. Pacemaker lets it expire with the
 *   failure-timeout. An older monitor result then counts again, and an instance that is only starting
 *   is shown as promoted.
 * - A failed operation expires in the same way. In maintenance mode no stop or monitor follows it, so a
 *   dead instance is shown in its former role.
 * - After a live migration, the service is shown as stopping on its new node while the old one cleans up.
 */
void instances_correct(const struct state *state);

/* ---- outages.c ---- */

struct name {
    char text[SERVICES_TEXT_SIZE];
};

/* Returns the element's ID without the number of a clone's instance: "db" for "db:0". */
struct name resource_id(const xmlNode *element);

/* Returns the name of the resource's service. That is the ID of its bundle, if any, or else its own ID. */
struct name resource_service(const xmlNode *resource);

enum role { ROLE_STOPPED, ROLE_STARTED, ROLE_PROMOTED };

/* Returns the highest role of the resource's service: ROLE_PROMOTED only if it is promotable. */
enum role resource_full_role(const struct state *state, const xmlNode *resource);

/*
 * Returns a new object that maps each working service to its highest role. Instances on the node `except` are
 * ignored; pass "" to count all nodes. All instances of a clone or bundle are one service.
 */
json_t *roles_list(const xmlNodeSet *resources, const char *except);
enum role roles_get(const json_t *roles, const char *service);

/* Returns whether `history`, an element of state.failures or NULL, has reached its migration-threshold. */
bool history_is_over_threshold(const xmlNode *history);

/* Returns the time of the latest failure in seconds since 1970, or 0 if crm_mon does not tell. */
long long history_last_failure(const xmlNode *history);

/*
 * Sets the answer's members "issues" and "disabled". A service has an issue if it does not work in its wanted
 * role, has failed often or permanently on a node, or is unmanaged.
 *
 * If a service does not work but Pacemaker may still start it, the service is added to the set `suspects`. In
 * `confirmed`, pass the services on which Pacemaker is known to have given up. Either set may be NULL.
 */
void outages_describe(const struct state *state, const json_t *confirmed, json_t *suspects, json_t *answer);

/* ---- fencing.c ---- */

/*
 * Returns whether the node has to be fenced and fencing has failed. `state` must include the fencing history.
 */
bool fencing_has_failed(const struct state *state, const xmlNode *node);

/* Adds an issue to the answer for each failed fence device, and for each node that no device can fence. */
void fencing_add_issues(const struct state *state, json_t *answer);

/*
 * Asks the fencer which nodes cannot be fenced, unless the query might run a fence agent. Returns false if
 * the fencer does not answer.
 */
bool fencing_forecast(const struct state *state, json_t *issues);
#define FENCER_SILENT "Pacemaker's fencer does not answer stonith_admin."

/* ---- replicas.c ---- */

/* Returns whether the promotion score of an element of state->places says that it may lack writes. */
bool replica_has_bad_score(const struct state *state, const xmlNode *place);

/*
 * Returns the ID of the constraint by which DRBD's fence handler keeps the resource from being promoted on
 * other nodes, or NULL. The text belongs to `cib`.
 */
const char *replica_find_constraint(xmlDoc *cib, const xmlNode *resource);

/* Removes all constraints of DRBD's fence handler from a copy of the CIB. */
void replica_remove_constraints(xmlDoc *cib);

/* ---- simulate.c ---- */

/* Adds an issue for each service that would be lost with a node. Returns false if a tool has failed. */
bool simulate_losses(const struct state *state, json_t *issues);

#endif
