/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The startup grace period. An arbiter that starts without complete records does not know who holds a vote,
 * so it grants no exclusive vote until every earlier lease must have ended, or all nodes are accounted for.
 * (docs/design/safety.md, "Startup grace period without a record".)
 */
#include "qnetd/logic/rules/grace.h"

#include <sys/param.h>

#include "qnetd/logic/cluster.h"
#include "qnetd/logic/lease.h"
#include "qnetd/logic/rules/agreement.h"
#include "qnetd/logic/rules/view.h"

/* Returns how long a rival of this member can stay quorate with a vote from before the arbiter's start. */
static uint32_t longest_earlier_lease_ms(const struct arbiter *a, const struct cluster *cluster,
                                         const struct member *member)
{
    bool has_several_rivals = member->reported.config.count > member->reported.membership.count + 1;
    uint32_t withdrawal_ms = has_several_rivals ? lease_ring_change_ms(member) : 0;

    if (agreement_is_known(cluster, member) &&
        node_set_equal(&member->reported.config, &cluster->agreement.nodes))
        return cluster->agreement.lease_ms + withdrawal_ms;
    return MAX(lease_unknown_bound_ms(member, &a->settings),
               lease_bound_ms(member, &a->settings) + withdrawal_ms);
}

uint64_t grace_end_ms(const struct arbiter *a, const struct cluster *cluster)
{
    uint32_t longest = 0;

    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        uint32_t bound = m->conn != 0 ? longest_earlier_lease_ms(a, cluster, m) : 0;

        if (bound > longest)
            longest = bound;
    }
    return cluster->since_ms + longest;
}

bool grace_is_early(const struct arbiter *a, const struct cluster *cluster)
{
    return a->settings.strict && !cluster->restored_complete && a->now_ms < grace_end_ms(a, cluster);
}

bool grace_applies(const struct arbiter *a, const struct cluster *cluster)
{
    bool accounted =
        cluster->accounted.count > 0 && node_set_is_subset(&cluster->config, &cluster->accounted);

    return grace_is_early(a, cluster) && !accounted;
}

bool grace_applies_to(const struct arbiter *a, const struct cluster *cluster, const struct member *member)
{
    return grace_is_early(a, cluster) && !node_set_has(&cluster->accounted, member->node_id);
}

/* Returns whether one of two nodes was casting the vote alone, so that the other cannot hold a vote. */
static bool has_sole_holder(const struct cluster *cluster)
{
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (m->claim == WIRE_CLAIM_SOLE_HOLDER && member_is_reporting(cluster, m) &&
            m->reported.membership.count == 1 && cluster->config.count == 2)
            return true;
    return false;
}

static bool all_report_or_are_off(const struct cluster *cluster, const struct view_storage *storage)
{
    uint32_t count = cluster_count_off(cluster);

    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        count += member_is_reporting(cluster, m);
    return storage->knows_all && count == cluster->config.count;
}

/*
 * Ends the grace period once all configured nodes report. Each has been treated as a holder since its first
 * report, so every vote that may be out is known. That remains true when nodes leave, but not when a node is
 * added to the configuration.
 */
void grace_note_reports(struct cluster *cluster, const struct view_storage *storage)
{
    if (cluster->restored_complete ||
        !(all_report_or_are_off(cluster, storage) || has_sole_holder(cluster)) ||
        node_set_equal(&cluster->accounted, &storage->config))
        return;
    node_set_copy(&cluster->accounted, &storage->config);
}
