/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Answers questions about a cluster and its members. Nothing here changes them, so every layer of the logic,
 * and the shell, may ask.
 */
#include "qnetd/logic/cluster.h"

#include "common/base/hash.h"
#include "qnetd/logic/contract.h"

/* ---- the cluster ---- */

uint64_t cluster_name_hash(struct wire_bytes name)
{
    return hash_bytes(HASH_START, name.data, name.size) | UINT64_C(1) << 63;
}

struct member *cluster_find_member(const struct cluster *cluster, uint32_t node_id)
{
    struct member *member = cluster->members;

    while (member != NULL && member->node_id < node_id)
        member = member->next;
    return member != NULL && member->node_id == node_id ? member : NULL;
}

bool cluster_is_idle(const struct cluster *cluster)
{
    return cluster->connected_count == 0 && cluster->expiring_count == 0;
}

uint32_t cluster_count_off(const struct cluster *cluster)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < cluster->confirmed_off.count; i++)
        count += node_set_has(&cluster->config, cluster->confirmed_off.ids[i]);
    return count;
}

bool cluster_refuses_stale(const struct cluster *cluster)
{
    return cluster->agreement.stale_waits && !cluster->durable.failed;
}

enum cause_wait cluster_awaited(const struct cluster *cluster)
{
    if (cluster->phase == CLUSTER_UNSTABLE)
        return WAIT_REPORTS;
    return cluster->phase == CLUSTER_WAITING ? cluster->waiting_code : WAIT_DISK;
}

void cluster_add_current(const struct cluster *cluster, char line[FIELDS_SIZE])
{
    const struct freshness *freshness = &cluster->agreement.freshness;

    if (node_set_is_subset(&cluster->config, &freshness->current))
        return;
    if (freshness->since_s != 0)
        fields_add(line, "since=%u", freshness->since_s);
    for (uint32_t i = 0; i < freshness->current.count; i++)
        fields_add_id(line, "current", freshness->current.ids[i]);
}

uint64_t cluster_refusal_end_ms(const struct cluster *cluster)
{
    const struct member *holder =
        cluster->waits_for != 0 ? cluster_find_member(cluster, cluster->waits_for) : NULL;

    if (cluster->waits_for_data)
        return ARBITER_NEVER;
    return holder != NULL ? grant_end_ms(&holder->grant) : 0;
}

/* ---- a member and the vote ---- */

bool member_is_reporting(const struct cluster *cluster, const struct member *member)
{
    return member->conn != 0 && member->reported.has_membership &&
           (member->reported.has_config || !algorithm_table[cluster->algorithm].needs_config);
}

static bool in_winning_partition(const struct cluster *cluster, const struct member *member)
{
    return node_set_has(&cluster->winner, member->node_id) &&
           wire_ring_id_equal(member->reported.ring, cluster->winner_ring) &&
           node_set_equal(&member->reported.membership, &cluster->winner);
}

bool member_is_winner(const struct cluster *cluster, const struct member *member)
{
    return member_is_reporting(cluster, member) && in_winning_partition(cluster, member);
}

bool member_has_current_verdict(const struct member *member)
{
    return member->vote.verdict != WIRE_VOTE_UNDEFINED && member_has_verdict(member, member->vote.verdict);
}

bool member_has_verdict(const struct member *member, enum wire_vote vote)
{
    return member->vote.verdict == vote && !member->vote.is_due &&
           wire_ring_id_equal(member->vote.ring, member->reported.ring);
}

bool member_awaits_ack(const struct cluster *cluster, const struct member *member)
{
    return member_is_winner(cluster, member) && !member_has_verdict(member, WIRE_VOTE_ACK);
}

bool member_lacks_quorum(const struct member *member)
{
    return member->reported.has_quorum && !member->reported.quorate;
}

bool member_would_regain_vote(const struct member *member)
{
    bool has_vote = member->vote.verdict == WIRE_VOTE_ACK || member->claim == WIRE_CLAIM_SOLE_HOLDER;

    return !has_vote || member_lacks_quorum(member);
}

bool member_owes_confirmation(const struct member *member)
{
    return member->conn != 0 && member->vote.unconfirmed && member->vote.verdict == WIRE_VOTE_NACK;
}

uint64_t member_confirmation_deadline_ms(const struct member *member)
{
    if (!member_owes_confirmation(member))
        return ARBITER_NEVER;
    return member->vote.sent_ms + member->heartbeat_ms;
}

/* ---- a member and its leases ---- */

bool member_has_stored(const struct member *member, uint64_t id)
{
    return member->conn != 0 && member->is_our_device && id != 0 && member->state.stored.id == id;
}

bool member_has_agreement(const struct cluster *cluster, const struct member *member)
{
    return member_has_stored(member, cluster->agreement.id) && cluster->agreement.next_id == 0;
}

uint32_t member_running_extended_s(const struct member *member)
{
    return node_set_equal(&member->grant.half, &member->reported.membership) ? member->vote.extended_s : 0;
}

uint64_t grant_end_ms(const struct grant *grant)
{
    return grant->extended_until_ms > grant->until_ms ? grant->extended_until_ms : grant->until_ms;
}
