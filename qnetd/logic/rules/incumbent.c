/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Under lms, any partition can be quorate with the vote. If size decided, two nodes that return from a power
 * cut would take the vote from the last node standing. Its services would stop, and start again on older
 * data. So a partition that has the vote keeps it, as long as it works.
 *
 * A partition that cannot use the vote must not keep it from the others, for example if wait_for_all blocks
 * its quorum. The arbiter learns that from the nodes' quorum lists. A partition that no longer works is not
 * refused for that reason. It only loses its advantage, and is ranked like the others.
 *
 * The rule could also protect the wrong side. n3 has a dead network port, and is refused. n1 and n2 then
 * restart their devices, or lose the arbiter for a moment. n3 gets the vote, and would keep it for good. So a
 * ring that has lost the vote to a smaller one still ranks as a holder, and the score decides between them.
 * That needs no timer: nodes that were only out of reach return in the same ring, and rebooted nodes do not.
 * Under "stale_node: wait" there is no such ring, because the side that has run last has the newer data.
 */
#include "qnetd/logic/rules/incumbent.h"

#include <sys/param.h>

#include "qnetd/logic/cluster.h"
#include "qnetd/logic/lease.h"

/*
 * How long a node with an ACK may report that it has no quorum. Votequorum needs only milliseconds to count
 * the vote. The rest leaves time for a ring that has broken meanwhile to be reported.
 */
#define QUORUM_DELAY_MS 10000

void incumbent_expect_quorum(struct member *member, uint64_t now_ms)
{
    member->vote.quorum_due_ms = now_ms + QUORUM_DELAY_MS;
}

/*
 * A member that has been silent for 2.25 heartbeat intervals has stopped casting the vote (lease.h). Normally
 * it has been disconnected by then. But if dead peer detection is off, a dead node's connection stays open,
 * and would keep the vote from the other nodes for ever.
 */
static uint64_t alive_until_ms(const struct member *member)
{
    return member->heard_ms + lease_upstream_ms(member->heartbeat_ms);
}

/*
 * Returns until when a holder counts as working, unless it says more. The result may be in the past.
 *
 * A member that has been refused has given up the vote, even if no other partition has got it yet. Otherwise
 * the vote would return to it as soon as its reason for losing had been forgotten.
 */
static uint64_t works_until_ms(const struct member *member)
{
    if (member_has_verdict(member, WIRE_VOTE_NACK))
        return 0;
    if (member_has_verdict(member, WIRE_VOTE_ACK) && member_lacks_quorum(member))
        return MIN(alive_until_ms(member), member->vote.quorum_due_ms);
    return alive_until_ms(member);
}

static bool works(const struct member *member, uint64_t now_ms)
{
    return now_ms < works_until_ms(member);
}

/* ---- the ring that has lost the vote to a smaller one ---- */

/*
 * After a restart, the arbiter may know only the nodes of that ring. A device claims the vote only if its
 * present ring had it, so the claim can stand in for the ring's number.
 */
static bool is_in_former_ring(const struct cluster *cluster, const struct member *member)
{
    const struct cluster_former *former = &cluster->former;

    if (cluster_refuses_stale(cluster) || !node_set_equal(&member->reported.membership, &former->nodes))
        return false;
    if (former->ring_seq == 0)
        return member->claim != WIRE_CLAIM_NONE;
    return member->reported.ring.seq == former->ring_seq;
}

void incumbent_on_verdict(struct cluster *cluster, const struct member *member)
{
    if (is_in_former_ring(cluster, member))
        cluster->former.ring_seq = member->reported.ring.seq;
}

void incumbent_on_restore(struct cluster *cluster)
{
    const struct freshness *freshness = &cluster->agreement.freshness;

    if (freshness->displaced.count > freshness->current.count)
        node_set_copy(&cluster->former.nodes, &freshness->displaced);
}

void incumbent_on_grant(struct cluster *cluster)
{
    const struct freshness *freshness = &cluster->agreement.freshness;
    /* After a reboot, only the record of current nodes says who had the vote. */
    const struct node_set *holders =
        cluster->granted.nodes.count > 0 ? &cluster->granted.nodes : &freshness->current;
    bool stays = node_set_overlap(holders, &cluster->winner);
    struct cluster_former *former = &cluster->former;

    if (node_set_equal(holders, &cluster->winner))
        return;
    if (stays || node_set_overlap(&former->nodes, &cluster->winner))
        node_set_fini(&former->nodes);
    if (stays || holders->count <= cluster->winner.count)
        return;
    node_set_copy(&former->nodes, holders);
    former->ring_seq = cluster->granted.ring_seq;
    if (former->ring_seq == 0 && node_set_equal(holders, &freshness->current))
        former->ring_seq = freshness->ring_seq;
}

/* ---- the view ---- */

/*
 * After a reboot, the arbiter does not know who got the vote last, and goes by the record of current nodes.
 * Nodes without certificates have no record, so there it goes by their claims. Two nodes need none of this.
 * Neither side is larger, and the later criteria already prefer the node that ran last.
 *
 * The former ring has been refused, but that does not show that it cannot use the vote.
 */
void incumbent_add_member(struct view_partition *partition, const struct cluster *cluster,
                          const struct member *member, uint32_t node_count, uint64_t now_ms)
{
    bool is_former = is_in_former_ring(cluster, member);

    if (cluster->granted.nodes.count > 0)
        partition->has_vote = partition->incumbent;
    else if (member->tls_cert_verified)
        partition->has_vote = node_count > 2 && !partition->stale;
    else if (node_count > 2 && member->claim != WIRE_CLAIM_NONE)
        partition->has_vote = true;
    partition->had_vote = partition->had_vote || is_former;
    if (is_former ? now_ms < alive_until_ms(member) : works(member, now_ms))
        partition->works = true;
}

uint64_t incumbent_deadline_ms(const struct cluster *cluster, uint64_t now_ms)
{
    uint64_t at_ms = ARBITER_NEVER;

    if (!algorithm_table[cluster->algorithm].keeps_incumbent || !cluster->is_split)
        return ARBITER_NEVER;
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (member_is_winner(cluster, m) && works(m, now_ms))
            at_ms = MIN(at_ms, works_until_ms(m));
    return at_ms;
}
