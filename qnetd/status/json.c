/* SPDX-License-Identifier: BSD-3-Clause */
/* The schema is documented in docs/reference/json.md: fields may be added, never changed or removed. */
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include <jansson.h>

#include "common/base/expiry.h"
#include "common/base/printable.h"
#include "common/control/json.h"
#include "common/wire/wire.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/status/status.h"

#define SCHEMA_VERSION 1

static json_t *number(uint64_t value)
{
    return json_integer((json_int_t)value);
}

static json_t *text_value(const char *text)
{
    char safe[2048];

    printable_text(text, strlen(text), safe, sizeof(safe));
    return json_string(safe);
}

static json_t *text_or_null(const char *text)
{
    return text == NULL || text[0] == '\0' ? json_null() : text_value(text);
}

/* Converts a monotonic time to a JSON time of day. 0 and ARBITER_NEVER become null. */
static json_t *moment_value(const struct status_source *source, uint64_t at_ms)
{
    return at_ms == 0 || at_ms == ARBITER_NEVER ? json_null() : q_json_time(status_wall_ms(source, at_ms));
}

static json_t *new_root(const struct status_source *source)
{
    json_t *object = json_object();

    q_json_set_integer(&object, "schema", SCHEMA_VERSION);
    q_json_set(&object, "time", q_json_time(source->now_wall_ms));
    q_json_set(&object, "started", q_json_time(source->started_wall_ms));
    return object;
}

/* ---- status -------------------------------------------------------------------------------------------- */

static json_t *certificate_value(const struct tls_cert_facts *facts)
{
    json_t *object = json_object();

    q_json_set(&object, "subject", text_value(facts->subject));
    q_json_set(&object, "issuer", text_value(facts->issuer));
    q_json_set(&object, "not_before", q_json_time_s(facts->not_before));
    q_json_set(&object, "not_after", q_json_time_s(facts->not_after));
    q_json_set_integer(&object, "days_left", expiry_days_left(facts->not_after, time(NULL)));
    return object;
}

static json_t *certificates_value(const struct tls_cert_facts *certificates, size_t count)
{
    json_t *array = json_array();

    for (size_t i = 0; i < count; i++)
        q_json_append(&array, certificate_value(&certificates[i]));
    return array;
}

static json_t *tls_value(const struct status_source *source)
{
    static const char *const modes[] = {"off", "on", "required"};
    const struct settings *settings = source->settings;
    const struct identity *identity = source->identity;
    bool required = settings->logic.tls != WIRE_TLS_UNSUPPORTED && settings->logic.client_cert_required;
    json_t *object = json_object();
    const struct tls_facts *facts;

    q_json_set_text(&object, "mode", modes[settings->logic.tls]);
    q_json_set_bool(&object, "client_certificate_required", required);
    if (identity == NULL || identity->credentials == NULL) {
        q_json_set_null(&object, "certificate");
        q_json_set(&object, "certificates", json_array());
        q_json_set(&object, "ca_certificates", json_array());
        return object;
    }
    facts = tls_credentials_facts(identity->credentials);
    q_json_set(&object, "source", text_value(facts->source));
    q_json_set(&object, "certificate", certificate_value(&facts->own));
    q_json_set(&object, "certificates", certificates_value(facts->offered, facts->offered_count));
    q_json_set(&object, "ca_certificates", certificates_value(facts->ca, facts->ca_count));
    return object;
}

static json_t *state_value(const struct state_dir *state)
{
    static const char *const texts[] = {"off", "failing", "working"};
    json_t *object = json_object();

    q_json_set(&object, "directory", text_or_null(state->path));
    q_json_set_text(&object, "status", texts[state_dir_status(state)]);
    q_json_set_bool(&object, "complete_at_start", state->start_reason == NULL);
    q_json_set(&object, "incomplete_because", text_or_null(state->start_reason));
    return object;
}

static json_t *limits_value(const struct settings *settings)
{
    json_t *object = json_object();

    q_json_set(&object, "clients", settings->clients_max == 0 ? json_null() : number(settings->clients_max));
    q_json_set_integer(&object, "send_size", settings->logic.maximum_reply_size);
    q_json_set_integer(&object, "receive_size", settings->logic.maximum_request_size);
    q_json_set_integer(&object, "heartbeat_ms_min", settings->logic.heartbeat_ms_min);
    q_json_set_integer(&object, "heartbeat_ms_max", settings->logic.heartbeat_ms_max);
    return object;
}

static json_t *grace_period_value(const struct status_source *source, uint64_t end_ms)
{
    return end_ms > source->now_ms ? moment_value(source, end_ms) : json_null();
}

static json_t *group_value(const struct group_view *group)
{
    json_t *arbiters = json_array();
    json_t *object = json_object();

    for (size_t i = 0; i < group->arbiter_count; i++) {
        const struct group_arbiter *one = &group->arbiters[i];
        json_t *arbiter = json_object();

        q_json_set(&arbiter, "id", json_sprintf("%016" PRIx64, one->id));
        q_json_set_text(&arbiter, "host", one->host);
        q_json_set_integer(&arbiter, "clusters", one->clusters);
        q_json_set_integer(&arbiter, "clients", one->clients);
        q_json_set(&arbiter, "differs", text_or_null(one->differs));
        q_json_append(&arbiters, arbiter);
    }
    q_json_set(&object, "id", json_sprintf("%016" PRIx64, group->id));
    q_json_set(&object, "etcd_member", text_value(group->member));
    q_json_set_integer(&object, "keepalive_ms", group->keepalive_ms);
    q_json_set_integer(&object, "rejoined", group->rejoined);
    q_json_set(&object, "problem", text_or_null(group->problem));
    q_json_set(&object, "warning", text_or_null(group->warning));
    q_json_set(&object, "arbiters", arbiters);
    return object;
}

void status_json(const struct status_source *source, struct q_buf *out)
{
    const struct settings *settings = source->settings;
    json_t *root = new_root(source);
    char text[STATUS_WARNING_SIZE], path[CERTS_PATH_SIZE];

    status_review(source);
    q_json_set_text(&root, "version", PACKAGE_VERSION);
    q_json_set(&root, "address", text_or_null(settings->listen_address));
    q_json_set_integer(&root, "port", settings->listen_port);
    q_json_set_integer(&root, "clients", arbiter_client_count(source->arbiter));
    q_json_set_integer(&root, "clusters", arbiter_cluster_count(source->arbiter));
    q_json_set(&root, "tls", tls_value(source));
    q_json_set_text(&root, "vote_lease", settings->logic.strict ? "strict" : "upstream");
    q_json_set(&root, "limits", limits_value(settings));
    if (source->identity != NULL) {
        q_json_set(&root, "certificate_directory", text_value(identity_place(settings, path).dir));
        q_json_set(&root, "enrol_program",
                   text_or_null(settings->enrolment ? settings->enrol_program : NULL));
    }
    if (source->group != NULL)
        q_json_set(&root, "group", group_value(source->group));
    if (source->state != NULL)
        q_json_set(&root, "state", state_value(source->state));
    if (source->decisions != NULL) {
        q_json_set(&root, "started", q_json_time(source->decisions->started_ms));
        q_json_set_integer(&root, "presence_entries", source->decisions->presence_count);
    }
    q_json_set(&root, "grace_period_until",
               grace_period_value(source, arbiter_last_grace_period_end_ms(source->arbiter)));
    q_json_set_integer(&root, "newest_decision",
                       source->decisions == NULL ? 0 : source->decisions->newest_seq);
    q_json_set(&root, "refused", text_or_null(status_refusals(source, text)));
    q_json_set(&root, "conditions", q_json_conditions());
    q_json_write(root, JSON_COMPACT, out);
}

/* ---- list ---------------------------------------------------------------------------------------------- */

/* Returns the vote's name as in the log, such as "ACK", or null if there is no vote yet. */
static json_t *vote_value(enum wire_vote vote)
{
    return vote == WIRE_VOTE_UNDEFINED ? json_null() : json_string(wire_vote_name(vote));
}

static json_t *config_value(const struct member *member)
{
    json_t *nodes = json_array();
    json_t *object = json_object();

    for (uint32_t i = 0; i < member->reported.config_node_count; i++) {
        const struct wire_node_info *info = &member->reported.config_nodes[i];
        json_t *node = json_object();

        q_json_set_integer(&node, "node_id", info->node_id);
        q_json_set(&node, "data_center_id",
                   info->data_center_id == 0 ? json_null() : number(info->data_center_id));
        q_json_append(&nodes, node);
    }
    q_json_set(&object, "version",
               member->reported.has_config_version ? number(member->reported.config_version) : json_null());
    q_json_set(&object, "nodes", nodes);
    return object;
}

static json_t *heuristics_value(const struct member *member)
{
    json_t *object = json_object();

    q_json_set_text(&object, "latest", wire_heuristics_name(member->reported.heuristics));
    q_json_set_text(&object, "membership", wire_heuristics_name(member->reported.heuristics_membership));
    q_json_set_text(&object, "regular", wire_heuristics_name(member->reported.heuristics_regular));
    return object;
}

static json_t *lease_value(const struct member *member)
{
    json_t *object;

    if (!member->is_our_device)
        return json_null();
    object = json_object();
    q_json_set_integer(&object, "lease_ms", member->lease.lease_ms);
    q_json_set_integer(&object, "hold_ms", member->lease.hold_ms);
    return object;
}

static json_t *with_connection(json_t *object, const struct status_source *source,
                               const struct member *member)
{
    json_t *quorate = member->reported.has_quorum ? json_boolean(member->reported.quorate) : json_null();
    json_t *config = member->reported.has_config ? config_value(member) : json_null();

    q_json_set(&object, "address", text_value(member->peer));
    q_json_set(&object, "connected_since", moment_value(source, member->joined_ms));
    q_json_set(&object, "last_heard", moment_value(source, member->heard_ms));
    q_json_set_bool(&object, "tls", member->tls_active);
    q_json_set_bool(&object, "certificate_verified", member->tls_active && member->tls_cert_verified);
    q_json_set_integer(&object, "heartbeat_ms", member->heartbeat_ms);
    q_json_set(&object, "lease", lease_value(member));
    q_json_set_bool(&object, "keep_active_partition", member->reported.keep_active_partition);
    q_json_set(&object, "weight", q_json_weight(member->reported.weight));
    q_json_set(&object, "ring_weight", q_json_weight(member->reported.ring_weight));
    q_json_set(&object, "configuration", config);
    q_json_set(&object, "membership",
               member->reported.has_membership ? q_json_nodes(&member->reported.membership) : json_null());
    q_json_set(&object, "ring", q_json_ring(member->reported.ring));
    q_json_set(&object, "heuristics", heuristics_value(member));
    q_json_set(&object, "quorate", quorate);
    q_json_set(&object, "last_message_vote", vote_value(member->vote.latest));
    q_json_set(&object, "last_verdict", vote_value(member->vote.verdict));
    q_json_set_bool(&object, "vote_confirmed", !member->vote.unconfirmed);
    return object;
}

/* With "held" and "expiring", the node may be casting ACK. */
static const char *const grant_names[] = {
    [GRANT_NONE] = "none", [GRANT_HELD] = "held", [GRANT_EXPIRING] = "expiring"};

static json_t *member_value(const struct status_source *source, const struct cluster *cluster,
                            const struct member *member)
{
    bool is_expiring = member->grant.state == GRANT_EXPIRING;
    const char *vote = member->grant.state == GRANT_NONE ? "NACK" : "ACK";
    json_t *object = json_object();

    q_json_set_integer(&object, "node_id", member->node_id);
    q_json_set_bool(&object, "connected", member->conn != 0);
    q_json_set_bool(&object, "reporting", member_is_reporting(cluster, member));
    q_json_set_text(&object, "effective_vote", vote);
    q_json_set_text(&object, "grant", grant_names[member->grant.state]);
    q_json_set(&object, "expiring_until",
               is_expiring ? moment_value(source, grant_end_ms(&member->grant)) : json_null());
    q_json_set_bool(&object, "from_before_restart", member->grant.restored);
    q_json_set(&object, "extended_lease", q_json_lease(member->grant.extended_s));
    return member->conn != 0 ? with_connection(object, source, member) : object;
}

static bool is_in_partition_of(const struct cluster *cluster, const struct member *member,
                               const struct member *other)
{
    return member_is_reporting(cluster, other) &&
           wire_ring_id_equal(other->reported.ring, member->reported.ring) &&
           node_set_equal(&other->reported.membership, &member->reported.membership);
}

/* Lists the reported partitions, each with its nodes, its ring, and whether it is the winner. */
static json_t *partitions_value(const struct cluster *cluster)
{
    json_t *array = json_array();

    for (const struct member *member = cluster->members; member != NULL; member = member->next) {
        const struct member *first = cluster->members;
        json_t *reporting;
        bool wins;
        json_t *partition;

        if (!member_is_reporting(cluster, member))
            continue;
        while (!is_in_partition_of(cluster, member, first))
            first = first->next;
        if (first != member)
            continue;
        reporting = json_array();
        for (const struct member *later = member; later != NULL; later = later->next) {
            if (is_in_partition_of(cluster, member, later))
                q_json_append(&reporting, number(later->node_id));
        }
        wins = cluster->winner.count > 0 && node_set_equal(&cluster->winner, &member->reported.membership);
        partition = json_object();
        q_json_set(&partition, "nodes", q_json_nodes(&member->reported.membership));
        q_json_set(&partition, "ring", q_json_ring(member->reported.ring));
        q_json_set(&partition, "reporting", reporting);
        q_json_set_bool(&partition, "winner", wins);
        q_json_append(&array, partition);
    }
    return array;
}

static json_t *name_value(struct wire_bytes name)
{
    char label[1024];

    printable_text(name.data, name.size, label, sizeof(label));
    return json_string(label);
}

static json_t *identity_value(const struct cluster_identity *identity)
{
    char text[CLUSTER_IDENTITY_TEXT_SIZE];

    cluster_identity_text(identity, text);
    return text_or_null(text);
}

static json_t *tie_breaker_value(struct wire_tie_breaker tie_breaker)
{
    static const char *const modes[] = {"", "lowest", "highest", "node"};
    const char *mode = (unsigned)tie_breaker.mode < 4 ? modes[tie_breaker.mode] : "";
    bool by_node = tie_breaker.mode == WIRE_TIE_BREAKER_NODE_ID;
    json_t *object = json_object();

    q_json_set_text(&object, "mode", mode);
    q_json_set(&object, "node_id", by_node ? number(tie_breaker.node_id) : json_null());
    return object;
}

static const char *const phase_names[] = {[CLUSTER_EMPTY] = "empty",
                                          [CLUSTER_UNSTABLE] = "unstable",
                                          [CLUSTER_WAITING] = "waiting",
                                          [CLUSTER_PERSISTING] = "persisting",
                                          [CLUSTER_SETTLED] = "settled"};

/* Returns when the cluster's present wait ends at the latest, or 0 if it is not waiting. */
static uint64_t phase_until_ms(const struct cluster *cluster)
{
    if (cluster->phase == CLUSTER_UNSTABLE)
        return cluster->unstable_until_ms;
    return cluster->phase == CLUSTER_WAITING ? cluster->waiting_until_ms : 0;
}

static json_t *cluster_value(const struct status_source *source, const struct cluster *cluster)
{
    char text[STATUS_WARNING_SIZE];
    json_t *object = json_object(), *nodes = json_array();
    const char *stale_node = cluster_refuses_stale(cluster) ? "wait" : "vote";

    for (const struct member *member = cluster->members; member != NULL; member = member->next)
        q_json_append(&nodes, member_value(source, cluster, member));
    q_json_set(&object, "name", name_value(cluster->name));
    q_json_set(&object, "identity", identity_value(&cluster->identity));
    q_json_set_text(&object, "algorithm", wire_algorithm_name(cluster->algorithm));
    q_json_set(&object, "tie_breaker", tie_breaker_value(cluster->tie_breaker));
    q_json_set_integer(&object, "connected_nodes", cluster->connected_count);
    q_json_set_text(&object, "phase", phase_names[cluster->phase]);
    q_json_set(&object, "phase_until", moment_value(source, phase_until_ms(cluster)));
    q_json_set(&object, "waiting_for", text_or_null(cluster->waiting_for));
    q_json_set(&object, "warning", text_or_null(cluster->warning));
    q_json_set(&object, "grace_period_until",
               grace_period_value(source, arbiter_grace_period_end_ms(source->arbiter, cluster)));
    q_json_set(&object, "reason", text_or_null(cluster->verdict.reason));
    q_json_set(&object, "decided", moment_value(source, cluster->decided_ms));
    q_json_set_text(&object, "stale_node", stale_node);
    q_json_set(&object, "current_nodes", q_json_nodes(&cluster->agreement.freshness.current));
    q_json_set(&object, "without_arbiter", text_value(status_without_arbiter(source, cluster, text)));
    q_json_set(&object, "waits_for_node", cluster->waits_for == 0 ? json_null() : number(cluster->waits_for));
    q_json_set(&object, "winner", q_json_nodes(&cluster->winner));
    q_json_set(&object, "last_granted", q_json_nodes(&cluster->granted.nodes));
    q_json_set(&object, "partitions", partitions_value(cluster));
    q_json_set(&object, "nodes", nodes);
    return object;
}

/*
 * Returns whether a page is full. Votes wait while it is written, so it also ends once its clusters have
 * nodes_max nodes. A request without a limit gets everything.
 */
static bool is_page_full(uint64_t clusters, uint64_t limit, size_t nodes, size_t nodes_max)
{
    return clusters >= limit || (limit != UINT64_MAX && nodes >= nodes_max);
}

static size_t count_nodes(const json_t *cluster)
{
    return json_array_size(json_object_get(cluster, "nodes"));
}

static void write_page(const struct status_source *source, json_t *clusters, bool has_more, uint64_t next,
                       struct q_buf *out)
{
    json_t *root = new_root(source);

    q_json_set(&root, "clusters", clusters);
    q_json_set(&root, "next", has_more ? number(next) : json_null());
    q_json_write(root, JSON_COMPACT, out);
}

void status_list_json(const struct status_source *source, struct wire_bytes cluster_name, uint64_t offset,
                      uint64_t limit, struct q_buf *out)
{
    const struct cluster *cluster = arbiter_first_cluster(source->arbiter);
    json_t *clusters = json_array();
    uint64_t index = 0;
    size_t nodes = 0;

    if (cluster_name.data != NULL) {
        cluster = arbiter_find_cluster(source->arbiter, cluster_name);
        if (cluster != NULL)
            q_json_append(&clusters, cluster_value(source, cluster));
        write_page(source, clusters, false, 0, out);
        return;
    }
    for (; cluster != NULL && index < offset; index++)
        cluster = arbiter_next_cluster(cluster);
    for (; cluster != NULL && !is_page_full(index - offset, limit, nodes, STATUS_LIST_PAGE_NODES); index++) {
        json_t *value = cluster_value(source, cluster);

        nodes += count_nodes(value);
        q_json_append(&clusters, value);
        cluster = arbiter_next_cluster(cluster);
    }
    write_page(source, clusters, cluster != NULL, index, out);
}

/* ---- overview ------------------------------------------------------------------------------------------ */

/*
 * Identifies the node's partition by its lowest node ID. The partition comes from the node's own report, or
 * else from the report of another node that lists it. Returns 0 if the partition is unknown.
 */
static uint32_t partition_of(const struct cluster *cluster, const struct member *member, uint32_t node_id)
{
    if (member != NULL && member->reported.has_membership)
        return node_set_lowest(&member->reported.membership);
    for (member = cluster != NULL ? cluster->members : NULL; member != NULL; member = member->next)
        if (node_set_has(&member->reported.membership, node_id))
            return node_set_lowest(&member->reported.membership);
    return 0;
}

/*
 * Returns whether a connected node has the vote, or whether an absent node's vote may still count. A
 * connected node's grant does not show that: to be safe, the arbiter also counts nodes that only may have a
 * vote, such as every node during the startup grace period.
 */
static bool has_vote(const struct member *member)
{
    bool has_lost_quorum = member->reported.has_quorum && !member->reported.quorate;

    if (member->conn == 0)
        return member->grant.state != GRANT_NONE;
    if (member_has_current_verdict(member))
        return member->vote.verdict == WIRE_VOTE_ACK;
    /* While a node waits for its verdict, an earlier vote goes on counting for a while. */
    if (member->vote.verdict == WIRE_VOTE_UNDEFINED)
        return member->claim == WIRE_CLAIM_SOLE_HOLDER && !has_lost_quorum;
    return member->vote.verdict == WIRE_VOTE_ACK && !has_lost_quorum;
}

/*
 * Returns one node as a row, which quorate/gather/arbiter.c reads: [ID, name, address, connected, vote,
 * extended lease, partition, last contact, before restart, certificate expiry, stopped cleanly] Times are in
 * seconds. Objects with ten keys each made `quorate` several times slower on a large arbiter. `cluster` is
 * NULL if the logic no longer knows it.
 */
static json_t *overview_node(const struct status_source *source, const struct cluster *cluster,
                             const struct roster_node *node)
{
    const struct member *member = cluster != NULL ? cluster_find_member(cluster, node->id) : NULL;
    bool is_connected = member != NULL && member->conn != 0;
    int64_t contact_s = is_connected ? status_wall_ms(source, member->heard_ms) / 1000 : node->last_seen_s;
    uint32_t extended_s = member != NULL ? member->grant.extended_s : 0;
    json_t *row = json_array();

    q_json_append(&row, number(node->id));
    q_json_append(&row, json_string(node->name != NULL ? node->name : ""));
    q_json_append(&row, json_string(node->address));
    q_json_append(&row, json_boolean(is_connected));
    q_json_append(&row, json_boolean(member != NULL && has_vote(member)));
    q_json_append(&row, number(extended_s));
    q_json_append(&row, number(partition_of(cluster, member, node->id)));
    q_json_append(&row, json_integer(contact_s));
    q_json_append(&row, json_boolean(!is_connected && node->is_before_restart));
    q_json_append(&row, json_integer(node->certificate_expires_s));
    q_json_append(&row, json_boolean(node->was_stopped));
    return row;
}

/* Returns the verdict's cause, or what the cluster waits for, as fields. */
static json_t *overview_cause(const struct status_source *source, const struct cluster *cluster)
{
    uint64_t end_ms = cluster->waits_for != 0 ? cluster_refusal_end_ms(cluster) : cluster->waiting_until_ms;
    char cause[FIELDS_SIZE] = "";

    if (cluster->waits_for != 0)
        fields_add(cause, "%s peers=%u", cluster->verdict.cause, cluster->waits_for);
    else if (cluster->waiting_for[0] != '\0')
        fields_add(cause, "wait=%s", cause_wait_names[cluster_awaited(cluster)]);
    else
        fields_add(cause, "%s", cluster->verdict.cause);
    if ((cluster_refuses_stale(cluster) || cluster->winner.count == 0) && !cluster->waits_for_data)
        cluster_add_current(cluster, cause);
    if (cluster_refuses_stale(cluster))
        fields_add(cause, "stale_node=wait");
    if (end_ms == ARBITER_NEVER && cluster->waits_for != 0)
        fields_add(cause, "left_s=%u", WIRE_FOREVER_S);
    if (end_ms != ARBITER_NEVER && end_ms > source->now_ms)
        fields_add(cause, "left_s=%u", (unsigned)((end_ms - source->now_ms + 999) / 1000));
    return text_or_null(cause);
}

/*
 * Returns the cause for a cluster without connections. It says whether stale nodes wait and, if there are
 * any, lists the current nodes.
 */
static json_t *vanished_cause(const struct agreement *agreement)
{
    char cause[FIELDS_SIZE] = "";

    if (agreement != NULL && agreement->stale_waits)
        fields_add(cause, "stale_node=wait");
    if (agreement == NULL || node_set_is_subset(&agreement->nodes, &agreement->freshness.current))
        return text_or_null(cause);
    for (uint32_t i = 0; i < agreement->freshness.current.count; i++)
        fields_add_id(cause, "current", agreement->freshness.current.ids[i]);
    return text_or_null(cause);
}

static json_t *expected_votes_value(const struct cluster *cluster)
{
    uint32_t highest = 0;

    for (const struct member *m = cluster != NULL ? cluster->members : NULL; m != NULL; m = m->next)
        highest = m->reported.expected_votes > highest ? m->reported.expected_votes : highest;
    return number(highest);
}

static json_t *overview_value(const struct status_source *source, const struct roster_cluster *entry)
{
    const struct cluster *cluster = arbiter_find_cluster(source->arbiter, entry->name);
    json_t *nodes = json_array(), *cause;
    const char *decision = NULL;
    json_t *object = json_object();

    for (const struct roster_node *node = entry->nodes; node != NULL; node = node->next)
        q_json_append(&nodes, overview_node(source, cluster, node));
    if (cluster != NULL && entry->connections > 0) {
        decision = cluster->waiting_for[0] != '\0' ? cluster->waiting_for : cluster->verdict.reason;
        cause = overview_cause(source, cluster);
    } else {
        cause = vanished_cause(arbiter_find_agreement(source->arbiter, entry->name));
    }
    q_json_set(&object, "name", name_value(entry->name));
    q_json_set(&object, "expected_votes", expected_votes_value(cluster));
    q_json_set(&object, "decision", text_or_null(decision));
    q_json_set(&object, "cause", cause);
    q_json_set(&object, "nodes", nodes);
    return object;
}

void status_overview_json(const struct status_source *source, uint64_t offset, uint64_t limit,
                          struct q_buf *out)
{
    const struct roster_cluster *entry = TAILQ_FIRST(&source->roster->clusters);
    json_t *clusters = json_array();
    uint64_t index = 0;
    size_t nodes = 0;

    for (; entry != NULL && index < offset; index++)
        entry = TAILQ_NEXT(entry, all);
    for (; entry != NULL && !is_page_full(index - offset, limit, nodes, STATUS_OVERVIEW_PAGE_NODES);
         index++) {
        if (entry->connections > 0 || entry->is_vanished) {
            json_t *value = overview_value(source, entry);

            nodes += count_nodes(value);
            q_json_append(&clusters, value);
        }
        entry = TAILQ_NEXT(entry, all);
    }
    write_page(source, clusters, entry != NULL, index, out);
}

void status_roster_json(const struct status_source *source, struct wire_bytes cluster_name, struct q_buf *out)
{
    const struct roster_cluster *entry = roster_find(source->roster, cluster_name);
    const struct cluster *cluster = arbiter_find_cluster(source->arbiter, cluster_name);
    json_t *nodes = json_array();
    json_t *root = json_object();

    for (const struct roster_node *node = entry != NULL ? entry->nodes : NULL; node != NULL;
         node = node->next) {
        json_t *object = json_object();

        q_json_set(&object, "name",
                   node->name != NULL ? text_value(node->name) : json_sprintf("node %" PRIu32, node->id));
        q_json_set_text(&object, "address", node->address);
        q_json_set_bool(&object, "connected", node->connections > 0);
        q_json_set(&object, "certified", text_or_null(node->certified));
        q_json_set(&object, "identity", identity_value(&node->identity));
        q_json_append(&nodes, object);
    }
    q_json_set(&root, "identity", cluster != NULL ? identity_value(&cluster->identity) : json_null());
    q_json_set(&root, "nodes", nodes);
    q_json_write(root, JSON_COMPACT, out);
}

/* ---- decisions ----------------------------------------------------------------------------------------- */

static bool is_wanted(const struct decision *decision, struct wire_bytes cluster_name)
{
    return cluster_name.data == NULL ||
           (decision->cluster_name.size == cluster_name.size &&
            memcmp(decision->cluster_name.data, cluster_name.data, cluster_name.size) == 0);
}

static json_t *decision_value(const struct decision *decision, uint64_t seq)
{
    json_t *object = json_object();

    q_json_set_integer(&object, "seq", seq);
    q_json_set(&object, "time", q_json_time(decision->wall_ms));
    q_json_set(&object, "cluster", name_value(decision->cluster_name));
    q_json_set(&object, "cause", text_value(decision->cause));
    q_json_set(&object, "text", text_value(decision->text));
    return object;
}

void status_decisions_json(const struct status_source *source, struct wire_bytes cluster_name, uint64_t since,
                           struct q_buf *out)
{
    const struct decisions *decisions = source->decisions;
    const struct decision *earlier = since == STATUS_ALL_RUNS ? decisions_first_earlier(decisions) : NULL;
    const struct decision *decision = decisions_after(decisions, since == STATUS_ALL_RUNS ? 0 : since);
    int64_t since_ms =
        earlier != NULL ? earlier->wall_ms : decisions_since_ms(decisions, source->started_wall_ms);
    json_t *root = new_root(source), *array = json_array();

    for (; earlier != NULL; earlier = decisions_after(decisions->earlier, earlier->seq)) {
        if (is_wanted(earlier, cluster_name))
            q_json_append(&array, decision_value(earlier, 0));
    }
    for (; decision != NULL; decision = decisions_after(decisions, decision->seq)) {
        if (is_wanted(decision, cluster_name))
            q_json_append(&array, decision_value(decision, decision->seq));
    }
    q_json_set_integer(&root, "newest", decisions->newest_seq);
    q_json_set(&root, "since", q_json_time(since_ms));
    q_json_set(&root, "decisions", array);
    q_json_write(root, JSON_COMPACT, out);
}
