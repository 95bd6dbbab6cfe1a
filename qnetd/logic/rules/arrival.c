/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * After an outage, nodes reach the arbiter one by one and in no particular order. Serving whoever comes first
 * is safe, but often wrong:
 *
 *  - If the arbiter's own network link was down, the vote would move to the side that reconnects first.
 *  - A node that has just booted would take the vote that the survivor is waiting for.
 *  - If a switch was down, one node would be quorate alone just before the ring merges, and might fence its
 *    healthy peer.
 *
 * So a node counts as new for a few seconds after it has connected, unless it says that it held the vote, or
 * is granted the vote in the meantime. A partition of new nodes *defers*: it loses against a partition that
 * held the vote, and otherwise waits before it is granted the vote. None of this affects safety, and the wait
 * runs concurrently with the waits for leases.
 */
#include "qnetd/logic/rules/arrival.h"

#include <sys/param.h>

#include "qnetd/logic/cluster.h"

#define NEW_MS_MAX 10000

/*
 * Returns how long a node counts as new after it has connected. Our device's heartbeat interval follows the
 * token timeout, and so does the time that a ring needs to merge. At the defaults this gives 5 s for our
 * device and 4 s for an upstream one.
 */
static uint64_t new_for_ms(const struct member *member)
{
    uint64_t ms = member->is_our_device ? (uint64_t)member->heartbeat_ms * 5 / 4 : member->heartbeat_ms / 2;

    return MIN(ms, NEW_MS_MAX);
}

/*
 * Returns whether a device without the vote has been silent for half a heartbeat interval, in which it should
 * have sent two echoes. Its link is then probably down. A vote that we sent now would be lost, but the node
 * would still count as the last holder.
 */
static bool is_silent(const struct member *member, uint64_t now_ms)
{
    return member->is_our_device && member->claim == WIRE_CLAIM_NONE &&
           now_ms - member->heard_ms > member->heartbeat_ms / 2;
}

void arrival_on_join(struct member *member, uint64_t now_ms)
{
    member->claim = member->state.claim == WIRE_CLAIM_NONE ? WIRE_CLAIM_NONE : WIRE_CLAIM_LAST_HOLDER;
    if (member->state.claim == WIRE_CLAIM_SOLE_HOLDER || member->state.extended_s > 0)
        member->claim = WIRE_CLAIM_SOLE_HOLDER;
    member->new_until_ms = now_ms + new_for_ms(member);
}

bool arrival_on_message(struct member *member, uint64_t now_ms)
{
    bool was_silent = is_silent(member, now_ms);

    member->heard_ms = now_ms;
    if (was_silent)
        member->new_until_ms = now_ms + new_for_ms(member);
    return was_silent;
}

void arrival_on_verdict(struct member *member, enum wire_vote vote)
{
    if (vote == WIRE_VOTE_NACK) {
        member->claim = WIRE_CLAIM_NONE;
        return;
    }
    /*
     * A node that gets the vote no longer counts as new. The exception is a sole holder, which may have won
     * only because it was still casting the vote. Keep its deadline, so that the cluster is decided again
     * when that advantage ends.
     */
    if (member->claim != WIRE_CLAIM_SOLE_HOLDER)
        member->new_until_ms = 0;
    member->claim = WIRE_CLAIM_LAST_HOLDER;
}

/*
 * Returns whether the member's partition has the vote, and one of its nodes has just lost its connection. Our
 * device keeps its vote when it loses its connection, and is usually back in a moment. Its partition must not
 * lose on the score meanwhile: no rival can be served before that node's grant has ended, so nobody would
 * have the vote.
 */
static bool awaits_partner(const struct cluster *cluster, const struct member *member, uint64_t now_ms)
{
    if (member->claim == WIRE_CLAIM_NONE ||
        !node_set_equal(&member->reported.membership, &cluster->granted.nodes))
        return false;
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (m->is_our_device && m->grant.state == GRANT_EXPIRING && now_ms < m->grant.until_ms &&
            node_set_has(&cluster->granted.nodes, m->node_id))
            return true;
    return false;
}

void arrival_add_member(struct view_partition *partition, const struct cluster *cluster,
                        const struct member *member, uint64_t now_ms)
{
    bool is_new = now_ms < member->new_until_ms;
    /* A claim is void against an heir. The returning ring may be about to merge with the heir's. */
    bool has_claim = member->claim != WIRE_CLAIM_NONE && !partition->faces_heir;
    bool defers = (is_new && !has_claim) || is_silent(member, now_ms);

    if (partition->reporting == 0) {
        partition->held = node_set_equal(&partition->members, &cluster->granted.nodes);
        partition->defers = !partition->held;
    }
    partition->held = partition->held || has_claim;
    partition->defers = partition->defers && defers;
    if ((is_new && member->claim == WIRE_CLAIM_SOLE_HOLDER) || awaits_partner(cluster, member, now_ms))
        partition->resumes = true;
}

/*
 * Returns whether the winner is a majority that no returning node could beat. Under lms, a smaller partition
 * that has the vote would.
 */
static bool is_unbeatable(const struct cluster *cluster, const struct view_partition *winner)
{
    if (algorithm_table[cluster->algorithm].keeps_incumbent && !winner->has_vote &&
        winner->members.count < cluster->config.count)
        return false;
    return 2 * winner->members.count > cluster->config.count;
}

/*
 * A partition never waits here if one of its nodes runs upstream's device. That device cannot say that it
 * held the vote. If it had to wait, a lone survivor would be without quorum for longer than with upstream's
 * arbiter.
 */
uint64_t arrival_wait_until_ms(const struct cluster *cluster, const struct view_partition *winner,
                               uint64_t now_ms)
{
    uint64_t until_ms = ARBITER_NEVER;

    if (!winner->defers || is_unbeatable(cluster, winner))
        return 0;
    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        if (!member_is_winner(cluster, m))
            continue;
        if (!m->is_our_device)
            return 0;
        if (m->new_until_ms > now_ms && m->new_until_ms < until_ms)
            until_ms = m->new_until_ms;
    }
    return until_ms;
}

uint64_t arrival_report_due_ms(const struct cluster *cluster)
{
    uint64_t due_ms = 0;

    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (member_is_reporting(cluster, m))
            due_ms = MAX(due_ms, m->heuristics_since_ms + m->state.heuristics_ms);
    return due_ms;
}

/*
 * A node that has just connected reports only after its heuristics have run. It may then beat a winner whose
 * heuristics fail, so that winner waits for the report. The wait starts no later than the decision, so a node
 * that keeps reconnecting cannot prolong it.
 */
uint64_t arrival_rival_due_ms(const struct cluster *cluster, const struct view_partition *winner)
{
    bool has_vote = winner->resumes || node_set_equal(&cluster->winner, &cluster->granted.nodes);
    uint64_t due_ms = 0;

    if (winner->fail == 0 || has_vote || cluster->verdict.rank == VERDICT_MAJORITY)
        return 0;
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (m->conn != 0 && !node_set_has(&cluster->winner, m->node_id))
            due_ms = MAX(due_ms, MIN(m->heuristics_since_ms, cluster->decided_ms) + m->state.heuristics_ms);
    return due_ms;
}

uint64_t arrival_deadline_ms(const struct cluster *cluster, uint64_t now_ms)
{
    bool matters = cluster->phase == CLUSTER_WAITING;
    uint64_t at_ms = ARBITER_NEVER;

    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        if (!member_is_reporting(cluster, m))
            continue;
        matters = matters || !member_is_winner(cluster, m);
        if (m->new_until_ms > now_ms && m->new_until_ms < at_ms)
            at_ms = m->new_until_ms;
    }
    return matters ? at_ms : ARBITER_NEVER;
}
