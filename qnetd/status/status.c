/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/status/status.h"

#include <stdio.h>
#include <time.h>

#include "common/os/clock.h"
#include "qnetd/logic/cluster.h"

int64_t status_wall_ms(const struct status_source *source, uint64_t at_ms)
{
    return source->now_wall_ms + (int64_t)(at_ms - source->now_ms);
}

const char *status_refusals(const struct status_source *source, char text[STATUS_WARNING_SIZE])
{
    const struct refusal *newest;
    unsigned count;
    const char *plural;

    if (source->refusals == NULL)
        return NULL;
    newest = refusals_newest(source->refusals, source->now_ms, &count);
    if (newest == NULL)
        return NULL;
    plural = count == 1 ? " was" : "s were";
    snprintf(text, STATUS_WARNING_SIZE,
             "%u%s client%s refused in the last %d minutes because of their certificates, most recently %s "
             "(%s): see the log of corosync-qdevice on that node",
             count, count == REFUSALS_MAX ? " or more" : "", plural, REFUSALS_KEPT_MS / 60000, newest->host,
             newest->why);
    return text;
}

static void describe_holder(const struct status_source *source, const struct member *holder,
                            char text[STATUS_WARNING_SIZE])
{
    char length[WIRE_DURATION_TEXT_SIZE], until[CLOCK_TEXT_SIZE];

    if (holder->grant.state == GRANT_HELD) {
        snprintf(text, STATUS_WARNING_SIZE, "Node %u keeps the vote %s even if the arbiter fails.",
                 holder->node_id, wire_duration_text(holder->grant.extended_s, length));
    } else if (grant_end_ms(&holder->grant) == ARBITER_NEVER) {
        snprintf(text, STATUS_WARNING_SIZE, "Node %u is away and may keep the vote indefinitely.",
                 holder->node_id);
    } else {
        clock_text_s((time_t)(status_wall_ms(source, grant_end_ms(&holder->grant)) / 1000), until);
        snprintf(text, STATUS_WARNING_SIZE, "Node %u is away and may keep the vote until %s.",
                 holder->node_id, until);
    }
}

/* Returns why this connected node cannot get an extended lease, or NULL if it can. */
static const char *why_no_extended_lease(const struct status_source *source, const struct cluster *cluster,
                                         const struct member *member)
{
    if (!source->settings->logic.strict)
        return "the arbiter runs with vote_lease=upstream";
    if (!wire_has_halves(cluster->algorithm, member->reported.config.count))
        return "it requires two nodes, or ffsplit with an even number";
    if (!member->is_our_device)
        return "a node runs the upstream device";
    if (!member->tls_cert_verified)
        return "a node has no certificate";
    if (member->state.setting_s == 0)
        return "quorum.device.net.without_arbiter is 0";
    if (cluster->durable.failed)
        return "the arbiter cannot write to its disk";
    return NULL;
}

const char *status_without_arbiter(const struct status_source *source, const struct cluster *cluster,
                                   char text[STATUS_WARNING_SIZE])
{
    uint32_t available_s = cluster->connected_count > 0 ? WIRE_FOREVER_S : 0;
    char length[WIRE_DURATION_TEXT_SIZE];
    const char *why = NULL;

    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        if (m->grant.extended_s > 0) {
            describe_holder(source, m, text);
            return text;
        }
        if (m->conn != 0 && m->vote.available_s < available_s)
            available_s = m->vote.available_s;
        if (why == NULL && member_is_reporting(cluster, m))
            why = why_no_extended_lease(source, cluster, m);
    }
    if (available_s > 0)
        snprintf(text, STATUS_WARNING_SIZE,
                 "%s that is left alone keeps the vote %s even if the arbiter fails.",
                 cluster->config.count == 2 ? "A node" : "A half of the cluster",
                 wire_duration_text(available_s, length));
    else
        snprintf(text, STATUS_WARNING_SIZE, "No extended lease: %s.",
                 why != NULL
                     ? why
                     : "the nodes have not agreed to one; all must be connected, with writable disks");
    return text;
}

bool status_lacks_stale_rule(const struct cluster *cluster)
{
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (member_is_reporting(cluster, m) && m->state.stale_waits && !m->state.stale_is_default)
            return !cluster_refuses_stale(cluster);
    return false;
}
