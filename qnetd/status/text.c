/* SPDX-License-Identifier: BSD-3-Clause */
#include <inttypes.h>

#include "common/base/expiry.h"
#include "common/base/printable.h"
#include "common/base/text.h"
#include "common/log/condition.h"
#include "common/os/clock.h"
#include "common/wire/protocol_text.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/status/status.h"

#define VANISHED_SHOWN_MAX 20

/* ---- status -------------------------------------------------------------------------------------------- */

static const char *tls_text(enum wire_tls_supported tls)
{
    static const char *const texts[] = {"Unsupported", "Supported", "Required"};

    return texts[tls];
}

static void put_certificate(struct q_buf *out, const char *what, const struct tls_cert_facts *facts)
{
    char expiry[EXPIRY_TEXT_SIZE];

    expiry_text(facts->not_before, facts->not_after, time(NULL), expiry, sizeof(expiry));
    text_append(out, "%s\t%s, %s\n", what, tls_cert_label(facts).text, expiry);
}

static void put_group(const struct group_view *group, struct q_buf *out)
{
    if (group == NULL)
        return;
    if (group->problem[0] != '\0' || group->arbiter_count == 0) {
        text_append(out, "etcd:\t\t\t\t%s\n", group->problem[0] != '\0' ? group->problem : "connecting");
        return;
    }
    text_append(out, "etcd:\t\t\t\t%s, answers in %" PRIu64 " ms\n", group->member, group->keepalive_ms);
    for (size_t i = 0; i < group->arbiter_count; i++) {
        const struct group_arbiter *one = &group->arbiters[i];

        text_append(out, "Arbiter %016" PRIx64 ":\t%s%s, clusters: %" PRIu32 ", clients: %" PRIu32 "\n",
                    one->id, one->host, one->id == group->id ? " (this one)" : "", one->clusters,
                    one->clients);
    }
    if (group->rejoined > 0)
        text_append(out, "Times registered again:\t\t%" PRIu64 "\n", group->rejoined);
}

/* Returns whether all devices of the cluster have announced a clean stop. */
static bool was_shut_down(const struct roster_cluster *cluster)
{
    for (const struct roster_node *node = cluster->nodes; node != NULL; node = node->next) {
        if (!node->was_stopped)
            return false;
    }
    return true;
}

static void put_vanished(const struct roster *roster, struct q_buf *out)
{
    const struct roster_cluster *cluster;
    char time_text[CLOCK_TEXT_SIZE];
    unsigned count = 0;

    if (roster == NULL)
        return;
    TAILQ_FOREACH(cluster, &roster->absent, absent)
    {
        const struct roster_node *last = roster_last_seen(cluster);

        if (!cluster->is_vanished || count++ >= VANISHED_SHOWN_MAX)
            continue;
        clock_text_s((time_t)last->last_seen_s, time_text);
        text_append(out, "%s%.*s, last seen %s%s\n",
                    was_shut_down(cluster) ? "Was shut down, or has left:\t" : "Absent cluster:\t\t\t",
                    (int)cluster->name.size, (const char *)cluster->name.data,
                    last->is_before_restart ? "before the restart at " : "", time_text);
    }
    if (count > VANISHED_SHOWN_MAX)
        text_append(out, "More absent clusters:\t\t%u\n", count - VANISHED_SHOWN_MAX);
}

static void put_own_lines(const struct status_source *source, struct q_buf *out)
{
    char time_text[CLOCK_TEXT_SIZE];

    clock_text(source->started_wall_ms, time_text);
    text_append(out, "Running since:\t\t\t%s\n", time_text);
    if (source->identity != NULL && source->identity->credentials != NULL) {
        const struct tls_facts *facts = tls_credentials_facts(source->identity->credentials);

        for (size_t i = 0; i < facts->offered_count; i++)
            put_certificate(out, "Certificate:\t\t", &facts->offered[i]);
        for (size_t i = 0; i < facts->ca_count; i++)
            put_certificate(out, "CA:\t", &facts->ca[i]);
    }
    put_group(source->group, out);
    put_vanished(source->roster, out);
    status_review(source);
    for (size_t i = 0; condition_at(i) != NULL; i++)
        text_append(out, "Warning:\t\t\t%s\n", condition_at(i)->text);
}

void status_text(const struct status_source *source, bool verbose, struct q_buf *out)
{
    const struct settings *settings = source->settings;
    bool certificates = settings->logic.tls != WIRE_TLS_UNSUPPORTED && settings->logic.client_cert_required;
    char text[STATUS_WARNING_SIZE];

    text_append(out, "QNetd address:\t\t\t%s:%u\n",
                settings->listen_address == NULL ? "*" : settings->listen_address,
                (unsigned)settings->listen_port);
    text_append(out, "TLS:\t\t\t\t%s%s\n", tls_text(settings->logic.tls),
                certificates ? " (client certificate required)" : "");
    text_append(out, "Connected clients:\t\t%" PRIu32 "\n", arbiter_client_count(source->arbiter));
    text_append(out, "Connected clusters:\t\t%" PRIu32 "\n", arbiter_cluster_count(source->arbiter));
    if (!verbose) {
        put_group(source->group, out);
        if (status_refusals(source, text) != NULL)
            text_append(out, "Warning:\t\t\t%s\n", text);
        return;
    }
    if (settings->clients_max != 0)
        text_append(out, "Maximum allowed clients:\t%" PRIu64 "\n", settings->clients_max);
    text_append(out, "Maximum send/receive size:\t%" PRIu32 "/%" PRIu32 " bytes\n",
                settings->logic.maximum_reply_size, settings->logic.maximum_request_size);
    put_own_lines(source, out);
}

/* ---- list ---------------------------------------------------------------------------------------------- */

static bool is_connected(const struct member *member)
{
    return member->conn != 0;
}

static bool all_keep_active_partition(const struct cluster *cluster)
{
    if (!algorithm_table[cluster->algorithm].keeps_active)
        return false;
    for (const struct member *member = cluster->members; member != NULL; member = member->next) {
        if (is_connected(member) && !member->reported.keep_active_partition)
            return false;
    }
    return true;
}

static void put_node_list(struct q_buf *out, const struct node_set *set)
{
    for (uint32_t i = 0; i < set->count; i++)
        text_append(out, "%s%" PRIu32, i == 0 ? "" : ", ", set->ids[i]);
    text_append(out, "\n");
}

static void put_config(struct q_buf *out, const struct member *member)
{
    if (member->reported.has_config_version)
        text_append(out, "        Configuration version:\t%" PRIu64 "\n", member->reported.config_version);
    if (member->reported.config_node_count == 0)
        return;
    text_append(out, "        Configured node list:\t");
    for (uint32_t i = 0; i < member->reported.config_node_count; i++) {
        const struct wire_node_info *node = &member->reported.config_nodes[i];

        text_append(out, "%s%" PRIu32, i == 0 ? "" : ", ", node->node_id);
        if (node->data_center_id != 0)
            text_append(out, " (%" PRIu32 ")", node->data_center_id);
    }
    text_append(out, "\n");
}

static void put_heuristics(struct q_buf *out, const struct member *member, bool verbose)
{
    if (!verbose && member->reported.heuristics == WIRE_HEURISTICS_UNDEFINED)
        return;
    text_append(out, "        Heuristics:\t\t%s", heuristics_text(member->reported.heuristics));
    if (verbose)
        text_append(out, " (membership: %s, regular: %s)",
                    heuristics_text(member->reported.heuristics_membership),
                    heuristics_text(member->reported.heuristics_regular));
    text_append(out, "\n");
}

static void put_vote(struct q_buf *out, const struct member *member)
{
    if (member->vote.latest == WIRE_VOTE_UNDEFINED)
        return;
    text_append(out, "        Vote:\t\t\t%s", vote_text(member->vote.latest));
    if (member->vote.verdict != WIRE_VOTE_UNDEFINED)
        text_append(out, " (%s)", vote_text(member->vote.verdict));
    text_append(out, "\n");
}

static void put_member(struct q_buf *out, const struct member *member, bool verbose)
{
    text_append(out, "    Node ID %" PRIu32 ":\n", member->node_id);
    text_append(out, "        Client address:\t\t%s\n", member->peer);
    if (verbose)
        text_append(out, "        HB interval:\t\t%" PRIu32 "ms\n", member->heartbeat_ms);
    put_config(out, member);
    if (verbose)
        text_append(out, "        Ring ID:\t\t%" PRIx32 ".%" PRIx64 "\n", member->reported.ring.node_id,
                    member->reported.ring.seq);
    if (member->reported.membership.count > 0) {
        text_append(out, "        Membership node list:\t");
        put_node_list(out, &member->reported.membership);
    }
    put_heuristics(out, member, verbose);
    if (verbose && !member->tls_active)
        text_append(out, "        TLS active:\t\tNo\n");
    else if (verbose)
        text_append(out, "        TLS active:\t\tYes%s\n",
                    member->tls_cert_verified ? " (client certificate verified)" : "");
    put_vote(out, member);
    if (verbose)
        text_append(out, "        Effective vote:\t\t%s\n",
                    member->grant.state == GRANT_NONE ? "NACK" : "ACK");
}

static void put_decision(const struct status_source *source, struct q_buf *out, const struct cluster *cluster)
{
    char text[STATUS_WARNING_SIZE];

    if (cluster->verdict.reason[0] != '\0')
        text_append(out, "    Decision:\t\t%s\n", cluster->verdict.reason);
    if (cluster->waiting_for[0] != '\0')
        text_append(out, "    Waiting for:\t%s\n", cluster->waiting_for);
    if (cluster->warning[0] != '\0')
        text_append(out, "    Warning:\t\t%s\n", cluster->warning);
    for (const struct member *member = cluster->members; member != NULL; member = member->next) {
        char until[CLOCK_TEXT_SIZE] = "it returns";

        if (member->grant.state != GRANT_EXPIRING)
            continue;
        if (grant_end_ms(&member->grant) != ARBITER_NEVER)
            clock_text(status_wall_ms(source, grant_end_ms(&member->grant)), until);
        text_append(out, "    Vote left with:\tnode %" PRIu32 " until %s\n", member->node_id, until);
    }
    if (cluster->config.count == 2)
        text_append(out, "    Without arbiter:\t%s\n", status_without_arbiter(source, cluster, text));
    node_set_text(&cluster->agreement.freshness.current, text, sizeof(text));
    if (cluster_refuses_stale(cluster))
        text_append(out, "    Stale nodes:\twait (current: %s)\n", text);
    if (status_lacks_stale_rule(cluster))
        text_append(out, "    Stale nodes:\tvote (\"wait\" is not in force)\n");
}

static void put_cluster(const struct status_source *source, struct q_buf *out, const struct cluster *cluster,
                        bool verbose)
{
    char label[512], tie_breaker[64];

    printable_text(cluster->name.data, cluster->name.size, label, sizeof(label));
    tie_breaker_text(cluster->tie_breaker, tie_breaker, sizeof(tie_breaker));
    text_append(out, "Cluster \"%s\":\n", label);
    text_append(out, "    Algorithm:\t\t%s%s\n", algorithm_text(cluster->algorithm),
                all_keep_active_partition(cluster) ? " (KAP Tie-breaker)" : "");
    text_append(out, "    Tie-breaker:\t%s\n", tie_breaker);
    for (const struct member *member = cluster->members; member != NULL; member = member->next) {
        if (is_connected(member))
            put_member(out, member, verbose);
    }
    if (verbose)
        put_decision(source, out, cluster);
}

void status_list_text(const struct status_source *source, bool verbose, struct wire_bytes cluster_name,
                      struct q_buf *out)
{
    const struct cluster *cluster = cluster_name.data != NULL
                                        ? arbiter_find_cluster(source->arbiter, cluster_name)
                                        : arbiter_first_cluster(source->arbiter);

    while (cluster != NULL) {
        /*
         * Skip clusters that have only expiring grants: pcs assumes that every listed cluster is connected.
         */
        if (cluster->connected_count > 0)
            put_cluster(source, out, cluster, verbose);
        cluster = cluster_name.data != NULL ? NULL : arbiter_next_cluster(cluster);
    }
}
