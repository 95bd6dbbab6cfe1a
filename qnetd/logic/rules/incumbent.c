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
 * The rule could also protect the wrong side. n3 has a dead network port, and is refused. n1 and n2 then lose
 * the arbiter for a moment, so n3 gets the vote, and may even fence them. It would keep the vote for good. So
 * a minority that was refused, and got the vote in the same ring only because the holders went away, is an
 * *heir*. An heir has no advantage until it gains or loses a node, and a larger partition wins on the score.
 * Under "stale_node: wait" there are no heirs, because the side that has run last has the newer data.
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
 * Returns until when a holder counts as working, unless it says more. The result may be in the past.
 *
 * A member that has been refused has given up the vote, even if no other partition has got it yet. Otherwise
 * the vote would return to it as soon as its reason for losing had been forgotten.
 *
 * A member that has been silent for 2.25 heartbeat intervals has stopped casting the vote (lease.h). Normally
 * it has been disconnected by then. But if dead peer detection is off, a dead node's connection stays open,
 * and would keep the vote from the other nodes for ever.
 */
static uint64_t works_until_ms(const struct member *member)
{
    uint64_t alive_until_ms = member->heard_ms + lease_upstream_ms(member->heartbeat_ms);

    if (member_has_verdict(member, WIRE_VOTE_NACK))
        return 0;
    if (member_has_verdict(member, WIRE_VOTE_ACK) && member_lacks_quorum(member))
        return MIN(alive_until_ms, member->vote.quorum_due_ms);
    return alive_until_ms;
}

/* Returns the nodes that got the vote last. After a reboot, only the record of current nodes knows them. */
static const struct node_set *last_holders(const struct cluster *cluster)
{
    return cluster->granted.nodes.count > 0 ? &cluster->granted.nodes : &cluster->agreement.freshness.current;
}

/*
 * The arbiter forgets a member when it disconnects, so the cluster keeps the highest refused ring number
 * instead. A ring with a higher number has not been refused.
 */
void incumbent_on_refusal(struct cluster *cluster, const struct member *member)
{
    cluster->refused_ring_seq = MAX(cluster->refused_ring_seq, member->reported.ring.seq);
}

/* Refusals are not stored. But the rivals of the current nodes' ring formed with it, or before it. */
void incumbent_on_restore(struct cluster *cluster)
{
    const struct freshness *freshness = &cluster->agreement.freshness;

    cluster->refused_ring_seq = freshness->ring_seq;
    cluster->granted.is_inherited = freshness->displaced.count > freshness->current.count;
}

/*
 * A node that starts alone has not been refused, and must keep the vote against nodes that start later. The
 * winners are compared with the node list and not with the holders, because those may have stopped in turn.
 *
 * A grant without a rival ends the split in which the refusals were made. If they still counted, the ring of
 * one that a node forms at each reboot would make an heir of any node that has been off since, because its
 * ring number is lower. The price is that a refused node may keep the vote, if it was not connected when the
 * holders changed.
 */
void incumbent_on_grant(struct cluster *cluster)
{
    const struct node_set *holders = last_holders(cluster);
    bool is_minority = 2 * cluster->winner.count < cluster->config.count;
    bool was_refused = cluster->winner_ring.seq <= cluster->refused_ring_seq;
    bool holders_are_gone = holders->count > 0 && !node_set_overlap(holders, &cluster->winner);

    if (!node_set_equal(holders, &cluster->winner))
        cluster->granted.is_inherited = is_minority && was_refused && holders_are_gone;
    if (!cluster->is_split)
        cluster->refused_ring_seq = 0;
}

/*
 * After a reboot, the arbiter does not know who got the vote last, and goes by the record of current nodes.
 * If that names no stale node, as on an empty disk, it goes by the devices' claims. Two nodes need none of
 * this. Neither side is larger, and the later criteria already prefer the node that ran last.
 */
void incumbent_add_member(struct view_partition *partition, const struct cluster *cluster,
                          const struct member *member, const struct node_set *config, uint64_t now_ms)
{
    const struct node_set *holders = last_holders(cluster);
    bool has_heir = cluster->granted.is_inherited && holders->count > 0 && !cluster_refuses_stale(cluster);

    if (cluster->granted.nodes.count > 0)
        partition->has_vote = partition->incumbent;
    else if (holders->count > 0 && !node_set_is_subset(config, holders))
        partition->has_vote = config->count > 2 && !partition->stale;
    else if (config->count > 2 && member->claim != WIRE_CLAIM_NONE)
        partition->has_vote = true;
    if (has_heir && node_set_equal(&partition->members, holders))
        partition->has_vote = false;
    partition->faces_heir = has_heir && !node_set_overlap(&partition->members, holders);
    if (now_ms < works_until_ms(member))
        partition->works = true;
}

uint64_t incumbent_deadline_ms(const struct cluster *cluster, uint64_t now_ms)
{
    uint64_t at_ms = ARBITER_NEVER;

    if (!algorithm_table[cluster->algorithm].keeps_incumbent || !cluster->is_split)
        return ARBITER_NEVER;
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (member_is_winner(cluster, m) && now_ms < works_until_ms(m))
            at_ms = MIN(at_ms, works_until_ms(m));
    return at_ms;
}
