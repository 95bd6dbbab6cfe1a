/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Under lms, any partition can be quorate with the vote. If size decided, two nodes that return from a power
 * cut would take the vote from the last node standing. Its services would stop, and start again on older
 * data. So a partition that has the vote keeps it, as long as it works.
 *
 * A partition that cannot use the vote must not keep it from the others, for example if wait_for_all blocks
 * its quorum. The arbiter learns that from the nodes' quorum lists. A partition that no longer works is not
 * refused for that reason. It only loses its advantage, and is ranked like the others.
 */
#include "qnetd/logic/rules/incumbent.h"

#include <sys/param.h>

#include "qnetd/logic/cluster.h"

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
 * Returns until when the member counts as working, unless it says more. The result may be in the past.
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
    uint64_t until_ms = member->heard_ms + (uint64_t)member->heartbeat_ms * 9 / 4;
    bool lacks_quorum = member->reported.has_quorum && !member->reported.quorate;

    if (member_has_verdict(member, WIRE_VOTE_NACK))
        return 0;
    if (member_has_verdict(member, WIRE_VOTE_ACK) && lacks_quorum)
        return MIN(until_ms, member->vote.quorum_due_ms);
    return until_ms;
}

bool incumbent_member_works(const struct member *member, uint64_t now_ms)
{
    return now_ms < works_until_ms(member);
}

/* Returns the only partition that claims to have held the vote, or NULL if none or several do. */
static const struct view_partition *find_claimant(const struct view_partition *partitions, size_t count)
{
    const struct view_partition *claimant = NULL;

    for (size_t i = 0; i < count; i++) {
        if (!partitions[i].has_claimed)
            continue;
        if (claimant != NULL)
            return NULL;
        claimant = &partitions[i];
    }
    return claimant;
}

/*
 * After a reboot, the arbiter does not know who got the vote last, and goes by the devices' claims. But a
 * node that has not reached the arbiter since it lost the vote still claims it. So only a single claim is
 * believed, and not if the record of stale nodes shows that others have had the vote since.
 *
 * Two nodes need none of this. Neither side is larger, and the later criteria already prefer the node that
 * ran last.
 */
void incumbent_mark(const struct cluster *cluster, uint32_t node_count, struct view_partition *partitions,
                    size_t partition_count)
{
    const struct view_partition *claimant = NULL;

    if (cluster->granted.nodes.count == 0 && node_count > 2)
        claimant = find_claimant(partitions, partition_count);
    for (size_t i = 0; i < partition_count; i++) {
        struct view_partition *partition = &partitions[i];

        if (claimant == NULL)
            partition->has_vote = partition->incumbent;
        else if (claimant->stale)
            partition->has_vote = !partition->stale;
        else
            partition->has_vote = partition == claimant;
    }
}

uint64_t incumbent_deadline_ms(const struct cluster *cluster, uint64_t now_ms)
{
    uint64_t at_ms = ARBITER_NEVER;

    if (!algorithm_table[cluster->algorithm].keeps_incumbent || !cluster->is_split)
        return ARBITER_NEVER;
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (member_is_winner(cluster, m) && incumbent_member_works(m, now_ms))
            at_ms = MIN(at_ms, works_until_ms(m));
    return at_ms;
}
