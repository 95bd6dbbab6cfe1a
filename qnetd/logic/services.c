/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tells the nodes each other's weights, so that quorate can predict who wins a partition, and name a node
 * whose weight is missing. Also tells a partition that gets the vote although other nodes had it later: its
 * data may be stale, and only the arbiter can know that. No vote depends on any of this.
 */
#include "common/base/hash.h"
#include "qnetd/logic/machine.h"

void services_announce(struct arbiter *a, struct cluster *cluster)
{
    struct wire_weights weights = {0};
    uint64_t digest = HASH_START;

    for (const struct member *m = cluster->members; m != NULL && weights.count < WIRE_WEIGHTS_MAX;
         m = m->next) {
        const uint64_t entry[] = {m->node_id, m->reported.weight.value};

        if (!m->reported.weight.is_known)
            continue;
        weights.node_ids[weights.count] = m->node_id;
        weights.values[weights.count++] = m->reported.weight.value;
        digest = hash_bytes(digest, entry, sizeof(entry));
    }
    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        if (!m->reported.weight.is_known || !member_is_reporting(cluster, m) ||
            m->vote.weights_digest == digest)
            continue;
        m->vote.weights_digest = digest;
        a->reply.type = WIRE_SET_OPTION_REPLY;
        a->reply.present = WIRE_HAS_WEIGHTS;
        a->reply.u.set_option.weights = weights;
        emit_message(a, session_find(a, m->conn), &a->reply);
    }
}

/* ---- stale nodes ---- */

#define FRESHNESS_BITS 32

static uint32_t bits_of(const struct cluster *cluster, const struct node_set *set)
{
    const struct node_set *nodes = &cluster->agreement.nodes;
    uint32_t bits = 0;

    for (uint32_t i = 0; i < nodes->count && nodes->count <= FRESHNESS_BITS; i++)
        bits |= (uint32_t)node_set_has(set, nodes->ids[i]) << i;
    return bits;
}

/* One node is enough to bring a partition up to date. A node that has been removed never will. */
static struct freshness after_grant(const struct cluster *cluster)
{
    struct freshness before = cluster->agreement.freshness;
    uint32_t all = bits_of(cluster, &cluster->config), winners = bits_of(cluster, &cluster->winner);
    uint32_t newer = (winners & ~before.behind) == 0 ? ~before.behind : before.newer;

    if (winners == 0)
        return (struct freshness){0};
    return (struct freshness){.behind = all & ~winners, .newer = (newer & winners) == 0 ? newer & all : 0};
}

void services_add_newer(const struct cluster *cluster, struct verdict *verdict)
{
    for (uint32_t i = 0, bits = after_grant(cluster).newer; bits != 0; i++, bits >>= 1)
        if ((bits & 1) != 0)
            fields_add_id(verdict->cause, "newer", cluster->agreement.nodes.ids[i]);
}

void services_on_grant(struct arbiter *a, struct cluster *cluster)
{
    struct freshness freshness = after_grant(cluster);

    if ((freshness.newer & ~cluster->agreement.freshness.newer) != 0)
        emit_cluster_note(a, LOG_NOTICE, cluster, 0,
                          "node %u ran later than the nodes that get the vote now, so its data may be newer",
                          cluster->agreement.nodes.ids[__builtin_ctz(freshness.newer)]);
    cluster->agreement.freshness = freshness;
}
