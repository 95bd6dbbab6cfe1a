/* SPDX-License-Identifier: BSD-3-Clause */
/* The schema is documented in docs/reference/json.md: fields may be added, never changed or removed. */
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include <jansson.h>

#include "common/base/printable.h"
#include "common/control/json.h"
#include "common/tls/expiry.h"
#include "common/wire/wire.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/status/status.h"

#define SCHEMA_VERSION 1

/* Adds the members. Without memory the object becomes NULL, as with json_pack. */
static json_t *with(json_t *object, json_t *members)
{
    if (json_object_update_new(object, members) == 0)
        return object;
    json_decref(object);
    return NULL;
}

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

/* A moment of the arbiter's clock; 0 and "never" become null. */
static json_t *moment_value(const struct status_source *source, uint64_t at_ms)
{
    return at_ms == 0 || at_ms == ARBITER_NEVER ? json_null() : q_json_time(status_wall_ms(source, at_ms));
}

static json_t *new_root(const struct status_source *source)
{
    return json_pack("{s:o, s:o, s:o}", "schema", number(SCHEMA_VERSION), "time",
                     q_json_time(source->now_wall_ms), "started", q_json_time(source->started_wall_ms));
}

/* ---- status -------------------------------------------------------------------------------------------- */

static json_t *certificate_value(const struct tls_cert_facts *facts)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o}", "subject", text_value(facts->subject), "issuer",
                     text_value(facts->issuer), "not_before", q_json_time_s(facts->not_before), "not_after",
                     q_json_time_s(facts->not_after), "days_left",
                     json_integer(expiry_days_left(facts->not_after, time(NULL))));
}

static json_t *tls_value(const struct status_source *source)
{
    static const char *const modes[] = {"off", "on", "required"};
    const struct settings *settings = source->settings;
    const struct identity *identity = source->identity;
    bool required = settings->logic.tls != WIRE_TLS_UNSUPPORTED && settings->logic.client_cert_required;
    json_t *object =
        json_pack("{s:s, s:b}", "mode", modes[settings->logic.tls], "client_certificate_required", required);
    json_t *ca_certs = json_array();
    const struct tls_facts *facts;

    if (identity == NULL || identity->credentials == NULL)
        return with(object, json_pack("{s:o, s:o}", "certificate", json_null(), "authorities", ca_certs));
    facts = tls_credentials_facts(identity->credentials);
    for (size_t i = 0; i < facts->ca_count; i++)
        q_json_append(&ca_certs, certificate_value(&facts->ca[i]));
    return with(object, json_pack("{s:o, s:o, s:o}", "source", text_value(facts->source), "certificate",
                                  certificate_value(&facts->own), "authorities", ca_certs));
}

static json_t *state_value(const struct state_dir *state)
{
    static const char *const texts[] = {"off", "failing", "working"};

    return json_pack("{s:o, s:s, s:b, s:o}", "directory", text_or_null(state->path), "status",
                     texts[state_dir_status(state)], "complete_at_start", state->start_reason == NULL,
                     "incomplete_because", text_or_null(state->start_reason));
}

static json_t *limits_value(const struct settings *settings)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o}", "clients",
                     settings->clients_max == 0 ? json_null() : number(settings->clients_max), "send_size",
                     number(settings->logic.maximum_reply_size), "receive_size",
                     number(settings->logic.maximum_request_size), "heartbeat_ms_min",
                     number(settings->logic.heartbeat_ms_min), "heartbeat_ms_max",
                     number(settings->logic.heartbeat_ms_max));
}

static json_t *quarantine_value(const struct status_source *source, uint64_t end_ms)
{
    return end_ms > source->now_ms ? moment_value(source, end_ms) : json_null();
}

static json_t *group_value(const struct group_view *group)
{
    json_t *arbiters = json_array();

    for (size_t i = 0; i < group->arbiter_count; i++) {
        const struct group_arbiter *one = &group->arbiters[i];

        q_json_append(&arbiters,
                      json_pack("{s:o, s:s, s:o, s:o, s:o}", "id", json_sprintf("%016" PRIx64, one->id),
                                "host", one->host, "clusters", number(one->clusters), "clients",
                                number(one->clients), "differs", text_or_null(one->differs)));
    }
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "id", json_sprintf("%016" PRIx64, group->id),
                     "etcd_member", text_value(group->member), "keepalive_ms", number(group->keepalive_ms),
                     "rejoined", number(group->rejoined), "problem", text_or_null(group->problem), "warning",
                     text_or_null(group->warning), "arbiters", arbiters);
}

void status_json(const struct status_source *source, struct q_buf *out)
{
    const struct settings *settings = source->settings;
    json_t *root;
    char text[STATUS_WARNING_SIZE], path[CERTS_PATH_SIZE];

    status_review(source);
    root =
        with(new_root(source),
             json_pack("{s:s, s:o, s:o, s:o, s:o, s:o, s:s, s:o}", "version", PACKAGE_VERSION, "address",
                       text_or_null(settings->listen_address), "port", number(settings->listen_port),
                       "clients", number(arbiter_client_count(source->arbiter)), "clusters",
                       number(arbiter_cluster_count(source->arbiter)), "tls", tls_value(source), "vote_lease",
                       settings->logic.strict ? "strict" : "upstream", "limits", limits_value(settings)));
    if (source->identity != NULL)
        root = with(root, json_pack("{s:o, s:o}", "certificate_directory",
                                    text_value(identity_place(settings, path).dir), "enrol_program",
                                    text_or_null(settings->enrolment ? settings->enrol_program : NULL)));
    if (source->group != NULL)
        root = with(root, json_pack("{s:o}", "group", group_value(source->group)));
    if (source->state != NULL)
        root = with(root, json_pack("{s:o}", "state", state_value(source->state)));
    if (source->decisions != NULL)
        root = with(root, json_pack("{s:o, s:o}", "started", q_json_time(source->decisions->started_ms),
                                    "presence_entries", number(source->decisions->presence_count)));
    root =
        with(root, json_pack("{s:o, s:o, s:o, s:o}", "quarantine_until",
                             quarantine_value(source, arbiter_quarantine_end_ms(source->arbiter)),
                             "newest_decision",
                             number(source->decisions == NULL ? 0 : source->decisions->newest_seq), "refused",
                             text_or_null(status_refusals(source, text)), "conditions", q_json_conditions()));
    q_json_write(root, JSON_COMPACT, out);
}

/* ---- list ---------------------------------------------------------------------------------------------- */

/* Names as in the log: "ACK", "pass"; nothing yet is null. */
static json_t *vote_value(enum wire_vote vote)
{
    return vote == WIRE_VOTE_UNDEFINED ? json_null() : json_string(wire_vote_name(vote));
}

static json_t *config_value(const struct member *member)
{
    json_t *nodes = json_array();

    for (uint32_t i = 0; i < member->reported.config_node_count; i++) {
        const struct wire_node_info *info = &member->reported.config_nodes[i];

        q_json_append(&nodes,
                      json_pack("{s:o, s:o}", "node_id", number(info->node_id), "data_center_id",
                                info->data_center_id == 0 ? json_null() : number(info->data_center_id)));
    }
    return json_pack("{s:o, s:o}", "version",
                     member->reported.has_config_version ? number(member->reported.config_version)
                                                         : json_null(),
                     "nodes", nodes);
}

static json_t *heuristics_value(const struct member *member)
{
    return json_pack("{s:s, s:s, s:s}", "latest", wire_heuristics_name(member->reported.heuristics),
                     "membership", wire_heuristics_name(member->reported.heuristics_membership), "regular",
                     wire_heuristics_name(member->reported.heuristics_regular));
}

static json_t *lease_value(const struct member *member)
{
    if (!member->has_lease)
        return json_null();
    return json_pack("{s:o, s:o}", "lease_ms", number(member->lease.lease_ms), "hold_ms",
                     number(member->lease.hold_ms));
}

static json_t *with_connection(json_t *object, const struct status_source *source,
                               const struct member *member)
{
    json_t *quorate = member->reported.has_quorum ? json_boolean(member->reported.quorate) : json_null();
    json_t *config = member->reported.has_config ? config_value(member) : json_null();

    object = with(object,
                  json_pack("{s:o, s:o, s:o, s:b, s:b, s:o, s:o, s:b}", "address", text_value(member->peer),
                            "connected_since", moment_value(source, member->joined_ms), "last_heard",
                            moment_value(source, member->heard_ms), "tls", member->tls_active,
                            "certificate_verified", member->tls_active && member->tls_cert_verified,
                            "heartbeat_ms", number(member->heartbeat_ms), "lease", lease_value(member),
                            "keep_active_partition", member->reported.keep_active_partition));
    object = with(object, json_pack("{s:o, s:o}", "weight", q_json_weight(member->reported.weight),
                                    "ring_weight", q_json_weight(member->reported.ring_weight)));
    return with(
        object,
        json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:b}", "configuration", config, "membership",
                  member->reported.has_membership ? q_json_nodes(&member->reported.membership) : json_null(),
                  "ring", q_json_ring(member->reported.ring), "heuristics", heuristics_value(member),
                  "quorate", quorate, "last_message_vote", vote_value(member->vote.latest), "last_verdict",
                  vote_value(member->vote.verdict), "vote_confirmed", !member->vote.unconfirmed));
}

/* With "held" and "expiring", the node may be casting ACK. */
static const char *const grant_names[] = {
    [GRANT_NONE] = "none", [GRANT_HELD] = "held", [GRANT_EXPIRING] = "expiring"};

static json_t *member_value(const struct status_source *source, const struct cluster *cluster,
                            const struct member *member)
{
    bool is_expiring = member->grant.state == GRANT_EXPIRING;
    const char *vote = member->grant.state == GRANT_NONE ? "NACK" : "ACK";
    json_t *object =
        json_pack("{s:o, s:b, s:b, s:s, s:s, s:o, s:b}", "node_id", number(member->node_id), "connected",
                  member->conn != 0, "reporting", member_is_reporting(cluster, member), "effective_vote",
                  vote, "grant", grant_names[member->grant.state], "expiring_until",
                  is_expiring ? moment_value(source, grant_end_ms(&member->grant)) : json_null(),
                  "from_before_restart", member->grant.restored);

    object = with(object, json_pack("{s:o}", "extended_lease", q_json_lease(member->grant.extended_s)));
    return member->conn != 0 ? with_connection(object, source, member) : object;
}

static bool is_in_partition_of(const struct cluster *cluster, const struct member *member,
                               const struct member *other)
{
    return member_is_reporting(cluster, other) &&
           wire_ring_id_equal(other->reported.ring, member->reported.ring) &&
           node_set_equal(&other->reported.membership, &member->reported.membership);
}

/* The memberships that the reporting clients have, each once, and whether it is the winner. */
static json_t *partitions_value(const struct cluster *cluster)
{
    json_t *array = json_array();

    for (const struct member *member = cluster->members; member != NULL; member = member->next) {
        const struct member *first = cluster->members;
        json_t *reporting;
        bool wins;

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
        q_json_append(&array,
                      json_pack("{s:o, s:o, s:o, s:b}", "nodes", q_json_nodes(&member->reported.membership),
                                "ring", q_json_ring(member->reported.ring), "reporting", reporting, "winner",
                                wins));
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

    return json_pack("{s:s, s:o}", "mode", mode, "node_id",
                     by_node ? number(tie_breaker.node_id) : json_null());
}

static const char *const phase_names[] = {[CLUSTER_EMPTY] = "empty",
                                          [CLUSTER_UNSTABLE] = "unstable",
                                          [CLUSTER_WAITING] = "waiting",
                                          [CLUSTER_PERSISTING] = "persisting",
                                          [CLUSTER_SETTLED] = "settled"};

/* Until when the present phase lasts at most. */
static uint64_t phase_until_ms(const struct cluster *cluster)
{
    if (cluster->phase == CLUSTER_UNSTABLE)
        return cluster->unstable_until_ms;
    return cluster->phase == CLUSTER_WAITING ? cluster->waiting_until_ms : 0;
}

static json_t *cluster_value(const struct status_source *source, const struct cluster *cluster)
{
    char text[STATUS_WARNING_SIZE];
    json_t *object, *nodes = json_array();
    const char *stale_node = cluster_refuses_stale(cluster) ? "wait" : "vote";

    for (const struct member *member = cluster->members; member != NULL; member = member->next)
        q_json_append(&nodes, member_value(source, cluster, member));
    object =
        json_pack("{s:o, s:o, s:s, s:o, s:o}", "name", name_value(cluster->name), "identity",
                  identity_value(&cluster->identity), "algorithm", wire_algorithm_name(cluster->algorithm),
                  "tie_breaker", tie_breaker_value(cluster->tie_breaker), "connected_nodes",
                  number(cluster->connected_count));
    object = with(object,
                  json_pack("{s:s, s:o, s:o, s:o, s:o, s:o, s:o}", "phase", phase_names[cluster->phase],
                            "phase_until", moment_value(source, phase_until_ms(cluster)), "waiting_for",
                            text_or_null(cluster->waiting_for), "warning", text_or_null(cluster->warning),
                            "quarantine_until",
                            quarantine_value(source, arbiter_grace_period_end_ms(source->arbiter, cluster)),
                            "reason", text_or_null(cluster->verdict.reason), "decided",
                            moment_value(source, cluster->decided_ms)));
    object =
        with(object, json_pack("{s:s, s:o, s:o, s:o}", "stale_node", stale_node, "current_nodes",
                               q_json_nodes(&cluster->agreement.freshness.current), "without_arbiter",
                               text_value(status_without_arbiter(source, cluster, text)), "waits_for_node",
                               cluster->waits_for == 0 ? json_null() : number(cluster->waits_for)));
    return with(object, json_pack("{s:o, s:o, s:o, s:o}", "winner", q_json_nodes(&cluster->winner),
                                  "last_granted", q_json_nodes(&cluster->granted.nodes), "partitions",
                                  partitions_value(cluster), "nodes", nodes));
}

static void write_page(const struct status_source *source, json_t *clusters, bool has_more, uint64_t next,
                       struct q_buf *out)
{
    q_json_write(with(new_root(source), json_pack("{s:o, s:o}", "clusters", clusters, "next",
                                                  has_more ? number(next) : json_null())),
                 JSON_COMPACT, out);
}

void status_list_json(const struct status_source *source, struct wire_bytes cluster_name, uint64_t offset,
                      uint64_t limit, struct q_buf *out)
{
    const struct cluster *cluster = arbiter_first_cluster(source->arbiter);
    json_t *clusters = json_array();
    uint64_t index = 0;

    if (cluster_name.data != NULL) {
        cluster = arbiter_find_cluster(source->arbiter, cluster_name);
        if (cluster != NULL)
            q_json_append(&clusters, cluster_value(source, cluster));
        write_page(source, clusters, false, 0, out);
        return;
    }
    for (; cluster != NULL && index < offset; index++)
        cluster = arbiter_next_cluster(cluster);
    for (; cluster != NULL && index - offset < limit; index++) {
        q_json_append(&clusters, cluster_value(source, cluster));
        cluster = arbiter_next_cluster(cluster);
    }
    write_page(source, clusters, cluster != NULL, index, out);
}

/* ---- overview ------------------------------------------------------------------------------------------ */

/*
 * The lowest node ID in the node's partition, by its own report or else by that of a node which sees it.
 * 0: not known.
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
 * One node as a row, which quorate/gather/arbiter.c reads:
 *
 *   [ID, name, address, connected, vote, extended lease, partition, last contact, before restart,
 *    certificate expiry, stopped cleanly]
 *
 * Times are in seconds. Objects with ten keys each made `quorate` several times slower on a large arbiter.
 * `cluster` is NULL if the logic no longer knows it.
 */
static json_t *overview_node(const struct status_source *source, const struct cluster *cluster,
                             const struct roster_node *node)
{
    const struct member *member = cluster != NULL ? cluster_find_member(cluster, node->id) : NULL;
    bool is_connected = member != NULL && member->conn != 0;
    int64_t contact_s = is_connected ? status_wall_ms(source, member->heard_ms) / 1000 : node->last_seen_s;
    uint32_t extended_s = member != NULL ? member->grant.extended_s : 0;

    return json_pack(
        "[o, s, s, b, b, o, o, I, b, I, b]", number(node->id), node->name != NULL ? node->name : "",
        node->address, is_connected, member != NULL && member->grant.state != GRANT_NONE, number(extended_s),
        number(partition_of(cluster, member, node->id)), (json_int_t)contact_s,
        !is_connected && node->is_before_restart, (json_int_t)node->certificate_expires_s, node->was_stopped);
}

static enum cause_wait awaited(const struct cluster *cluster)
{
    if (cluster->phase == CLUSTER_UNSTABLE)
        return WAIT_REPORTS;
    return cluster->phase == CLUSTER_WAITING ? cluster->waiting_code : WAIT_DISK;
}

/* Returns the verdict's cause, or what the cluster waits for, as fields. */
static json_t *overview_cause(const struct status_source *source, const struct cluster *cluster)
{
    uint64_t end_ms = cluster->waits_for != 0 ? cluster_refusal_end_ms(cluster) : cluster->waiting_until_ms;
    char cause[FIELDS_SIZE] = "";

    if (cluster->waits_for != 0)
        fields_add(cause, "%s peers=%u", cluster->verdict.cause, cluster->waits_for);
    else if (cluster->waiting_for[0] != '\0')
        fields_add(cause, "wait=%s", cause_wait_names[awaited(cluster)]);
    else
        fields_add(cause, "%s", cluster->verdict.cause);
    if (cluster_refuses_stale(cluster) && !cluster->waits_for_data)
        cluster_add_current(cluster, cause);
    if (end_ms == ARBITER_NEVER && cluster->waits_for != 0)
        fields_add(cause, "left_s=%u", WIRE_FOREVER_S);
    if (end_ms != ARBITER_NEVER && end_ms > source->now_ms)
        fields_add(cause, "left_s=%u", (unsigned)((end_ms - source->now_ms + 999) / 1000));
    return text_or_null(cause);
}

/* All that is known about a cluster without connections: which nodes had quorum last. */
static json_t *vanished_cause(const struct agreement *agreement)
{
    char cause[FIELDS_SIZE] = "";

    if (agreement == NULL || node_set_is_subset(&agreement->nodes, &agreement->freshness.current))
        return json_null();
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

    for (const struct roster_node *node = entry->nodes; node != NULL; node = node->next)
        q_json_append(&nodes, overview_node(source, cluster, node));
    if (cluster != NULL && entry->connections > 0) {
        decision = cluster->waiting_for[0] != '\0' ? cluster->waiting_for : cluster->verdict.reason;
        cause = overview_cause(source, cluster);
    } else {
        cause = vanished_cause(arbiter_find_agreement(source->arbiter, entry->name));
    }
    return json_pack("{s:o, s:o, s:o, s:o, s:o}", "name", name_value(entry->name), "expected_votes",
                     expected_votes_value(cluster), "decision", text_or_null(decision), "cause", cause,
                     "nodes", nodes);
}

void status_overview_json(const struct status_source *source, uint64_t offset, uint64_t limit,
                          struct q_buf *out)
{
    const struct roster_cluster *entry = TAILQ_FIRST(&source->roster->clusters);
    json_t *clusters = json_array();
    uint64_t index = 0;

    for (; entry != NULL && (index < offset || index - offset < limit); index++) {
        if (index >= offset && (entry->connections > 0 || entry->is_vanished))
            q_json_append(&clusters, overview_value(source, entry));
        entry = TAILQ_NEXT(entry, all);
    }
    write_page(source, clusters, entry != NULL, index, out);
}

void status_roster_json(const struct status_source *source, struct wire_bytes cluster_name, struct q_buf *out)
{
    const struct roster_cluster *entry = roster_find(source->roster, cluster_name);
    const struct cluster *cluster = arbiter_find_cluster(source->arbiter, cluster_name);
    json_t *nodes = json_array();

    for (const struct roster_node *node = entry != NULL ? entry->nodes : NULL; node != NULL;
         node = node->next)
        q_json_append(
            &nodes,
            json_pack("{s:o, s:s, s:b, s:o, s:o}", "name",
                      node->name != NULL ? text_value(node->name) : json_sprintf("node %" PRIu32, node->id),
                      "address", node->address, "connected", node->connections > 0, "certified",
                      text_or_null(node->certified), "identity", identity_value(&node->identity)));
    q_json_write(json_pack("{s:o, s:o}", "identity",
                           cluster != NULL ? identity_value(&cluster->identity) : json_null(), "nodes",
                           nodes),
                 JSON_COMPACT, out);
}

/* ---- decisions ----------------------------------------------------------------------------------------- */

static bool is_wanted(const struct decision *decision, struct wire_bytes cluster_name)
{
    return cluster_name.data == NULL ||
           (decision->cluster_name.size == cluster_name.size &&
            memcmp(decision->cluster_name.data, cluster_name.data, cluster_name.size) == 0);
}

void status_decisions_json(const struct status_source *source, struct wire_bytes cluster_name, uint64_t since,
                           struct q_buf *out)
{
    const struct decision *decision = decisions_after(source->decisions, since);
    json_t *array = json_array();

    for (; decision != NULL; decision = decisions_after(source->decisions, decision->seq)) {
        if (is_wanted(decision, cluster_name))
            q_json_append(&array, json_pack("{s:o, s:o, s:o, s:o, s:o}", "seq", number(decision->seq), "time",
                                            q_json_time(decision->wall_ms), "cluster",
                                            name_value(decision->cluster_name), "cause",
                                            text_value(decision->cause), "text", text_value(decision->text)));
    }
    q_json_write(with(new_root(source), json_pack("{s:o, s:o}", "newest",
                                                  number(source->decisions->newest_seq), "decisions", array)),
                 JSON_COMPACT, out);
}
