/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells each of our devices what the arbiter sees of its cluster, whenever that changes. This is for status
 * only. A node cannot find these things out by itself: corosync shows that another node has a vote, but not
 * which arbiter it is from. The fields are lists of node IDs:
 *
 *   absent      configured, but not connected
 *   leased      of those, the ones that may still be casting this arbiter's vote
 *   extended    of those, the ones that may hold an extended lease
 *   local       by their own report, the arbiter runs on their machine
 *   read_only   by their own report, corosync cannot write its state, and will exit at the next ring
 *   long_token  their token timeout is longer than that of another node
 *   current     those that have the latest data, if others are stale; with "since" (stale.c)
 *   connected
 *
 * "stale_node=wait" says that this setting is in force.
 * "node_lists=differ" says that the nodes disagree about who belongs to the cluster.
 * "quorum_settings=differ" says that they agree on that, but not on a setting such as two_node.
 * "duplicate" is sent once for each refused connection from another machine with a member's node ID. "from"
 * is the address of that machine, and "connected_from" is the member's. Either machine may be the copy.
 * "left=1" says that the member has disconnected since, and "duplicate=none" that the refusals have ended.
 */
#include "qnetd/logic/decision/presence.h"

#include <string.h>

#include "common/base/hash.h"
#include "common/base/printable.h"
#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/bookkeeping/session.h"
#include "qnetd/logic/cluster.h"

static void add_absent(const struct cluster *cluster, char line[FIELDS_SIZE])
{
    const struct member *m = cluster->members;

    for (uint32_t i = 0; i < cluster->config.count; i++) {
        uint32_t id = cluster->config.ids[i];

        while (m != NULL && m->node_id < id)
            m = m->next;
        if (m == NULL || m->node_id != id || m->conn == 0)
            fields_add_id(line, "absent", id);
    }
}

static void add_long_token(const struct cluster *cluster, char line[FIELDS_SIZE])
{
    uint32_t shortest_ms = UINT32_MAX;

    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (m->reported.token_ms > 0 && m->reported.token_ms < shortest_ms)
            shortest_ms = m->reported.token_ms;
    for (const struct member *m = cluster->members; m != NULL && !cluster->config_disputed; m = m->next)
        if (m->reported.token_ms > shortest_ms)
            fields_add_id(line, "long_token", m->node_id);
}

static bool quorum_settings_differ(const struct cluster *cluster)
{
    uint32_t previous = 0;

    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        if (m->reported.quorum_digest == 0)
            continue;
        if (previous != 0 && m->reported.quorum_digest != previous)
            return true;
        previous = m->reported.quorum_digest;
    }
    return false;
}

/*
 * Builds the line of fields. In a large cluster the line may be truncated, so the fields are in an order in
 * which a missing end causes no false alarm.
 */
static void describe(const struct cluster *cluster, char line[FIELDS_SIZE])
{
    const struct member *m;

    if (cluster_refuses_stale(cluster))
        fields_add(line, "stale_node=wait");
    if (cluster->config_disputed)
        fields_add(line, "node_lists=differ");
    else if (quorum_settings_differ(cluster))
        fields_add(line, "quorum_settings=differ");
    for (m = cluster->members; m != NULL; m = m->next)
        if (m->reported.hosts_arbiter)
            fields_add_id(line, "local", m->node_id);
    for (m = cluster->members; m != NULL; m = m->next)
        if (m->reported.is_read_only)
            fields_add_id(line, "read_only", m->node_id);
    for (m = cluster->members; m != NULL; m = m->next)
        if (m->conn == 0)
            fields_add_id(line, "leased", m->node_id);
    for (m = cluster->members; m != NULL; m = m->next)
        if (m->conn == 0 && m->grant.extended_s > 0)
            fields_add_id(line, "extended", m->node_id);
    cluster_add_current(cluster, line);
    add_absent(cluster, line);
    add_long_token(cluster, line);
    for (m = cluster->members; m != NULL; m = m->next)
        if (m->conn != 0)
            fields_add_id(line, "connected", m->node_id);
}

static void tell(struct arbiter *a, const struct member *member, const char *line)
{
    a->reply.type = WIRE_SET_OPTION_REPLY;
    a->reply.present = 0;
    wire_set_fields(&a->reply, line);
    emit_message(a, session_find(a, member->conn), &a->reply);
}

void presence_announce(struct arbiter *a, struct cluster *cluster)
{
    char line[FIELDS_SIZE] = "";
    uint64_t digest = 0;

    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        if (!m->reported.wants_presence)
            continue;
        if (line[0] == '\0') {
            describe(cluster, line);
            digest = hash_bytes(HASH_START, line, strlen(line));
        }
        if (m->vote.presence != digest)
            tell(a, m, line);
        m->vote.presence = digest;
    }
}

void presence_on_report(struct arbiter *a, struct session *session, struct wire_bytes fields)
{
    struct report *report = &session->member->reported;
    char line[FIELDS_SIZE];

    printable_text(fields.data, fields.size, line, sizeof(line));
    report->wants_presence = true;
    report->hosts_arbiter = fields_number(line, "local") != 0;
    report->is_read_only = fields_number(line, "read_only") != 0;
    report->expected_votes = fields_number(line, "expected_votes");
    report->token_ms = fields_number(line, "token_ms");
    report->quorum_digest = fields_number(line, "quorum_digest");
    presence_announce(a, session->cluster);
}

static void tell_all(struct arbiter *a, const struct cluster *cluster, const char *line)
{
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (m->reported.wants_presence)
            tell(a, m, line);
}

void presence_on_duplicate(struct arbiter *a, struct cluster *cluster, const struct claimant *claimant,
                           bool is_original_connected)
{
    char line[FIELDS_SIZE] = "";

    cluster->duplicate.node_id = claimant->node_id;
    cluster->duplicate.seen_ms = a->now_ms;
    cluster->duplicate.has_left = !is_original_connected;
    memcpy(cluster->duplicate.refused_host, claimant->machine.host, sizeof(claimant->machine.host));
    memcpy(cluster->duplicate.connected_host, claimant->original.host, sizeof(claimant->original.host));
    fields_add(line, "duplicate=%u from=%s connected_from=%s%s", claimant->node_id, claimant->machine.host,
               claimant->original.host, is_original_connected ? "" : " left=1");
    tell_all(a, cluster, line);
}

/* A device takes any line without "from" for the description, so the description has to be repeated. */
void presence_on_duplicate_admitted(struct arbiter *a, struct cluster *cluster)
{
    char line[FIELDS_SIZE] = "duplicate=none";

    cluster->duplicate.node_id = 0;
    describe(cluster, line);
    tell_all(a, cluster, line);
}
