/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Handles a joining node whose votes are not included in the expected votes. Either it is new to the cluster,
 * or the expected votes were lowered while it was away. It must not take the place of a node that is only cut
 * off: if three nodes split into {1,2} and {3}, and node 4 joins node 3, both sides have two of three votes.
 *
 * So the expected votes rise to the votes of all nodes that have been members since they were last lowered,
 * whether or not they were members at the same time. A majority of n votes and a majority of these n plus one
 * always overlap. The upstream daemon counts only the present members (docs/spec/votequorum.md section 3.1).
 */
#include "core/services/votequorum/machine.h"

/* Returns a node's votes. For a node that has not reported them yet, uses the node list, or else 1. */
static uint32_t votes_of_node(const struct votequorum *vq, uint32_t node_id)
{
    const struct votequorum_node *node = votequorum_find_node(vq, node_id);

    if (node != NULL)
        return node->votes;
    for (size_t i = 0; i < vq->node_list_count; i++)
        if (vq->node_list[i].node_id == node_id)
            return vq->node_list[i].votes;
    return 1;
}

static uint32_t counted_votes(const struct votequorum *vq)
{
    uint64_t votes = vq->device_votes;

    for (uint32_t i = 0; i < vq->counted.count; i++)
        votes += votes_of_node(vq, vq->counted.ids[i]);
    return votes > UINT32_MAX ? UINT32_MAX : (uint32_t)votes;
}

/*
 * With last_man_standing and wait_for_all, makes this node wait if it has left the majority of its previous
 * ring and joined other nodes.
 *
 * That majority may still be quorate. Meanwhile, this node could form a second majority with nodes that
 * dropped out earlier. wait_for_all prevents that if this node loses quorum first, but not if it meets those
 * nodes at once. We cannot go by our own expected votes, because each node lowers them on its own timer.
 */
static void wait_if_outvoted(struct votequorum *vq)
{
    struct votequorum_view view = votequorum_view(vq);
    uint64_t stayed = 0, gone = 0;

    if (!view.options->last_man_standing || !view.options->wait_for_all ||
        node_set_is_subset(&vq->members, &vq->previous))
        return;
    /*
     * There is no danger if only one node is absent, because a single node can be quorate only by a
     * tie-breaker.
     */
    if (view.options->tie_breaker == VOTEQUORUM_TIE_BREAKER_NONE && vq->members.count + 1 == vq->listed.count)
        return;
    for (uint32_t i = 0; i < vq->previous.count; i++) {
        uint32_t id = vq->previous.ids[i];

        if (node_set_has(&vq->members, id))
            stayed += votes_of_node(vq, id);
        else
            gone += votes_of_node(vq, id);
    }
    if (stayed > gone || (stayed == gone && votequorum_wins_tie(&view)))
        return;
    votequorum_own(vq)->flags &= ~(uint32_t)VOTEQUORUM_FLAG_QUORATE;
    votequorum_set_waiting(vq, true);
}

void votequorum_expect_new_nodes(struct votequorum *vq)
{
    struct votequorum_node *own = votequorum_own(vq);
    bool has_new_node;

    wait_if_outvoted(vq);
    node_set_intersect(&vq->counted, &vq->listed);
    /* If the previous ring lowered the expected votes, forget the nodes that were not in it. */
    if (own->expected_votes < counted_votes(vq))
        node_set_intersect(&vq->counted, &vq->previous);
    has_new_node = !node_set_is_subset(&vq->members, &vq->counted);
    node_set_unite(&vq->counted, &vq->members);
    /* If no node is missing, the normal count raises the expected votes when the new node reports. */
    if (!has_new_node || node_set_equal(&vq->counted, &vq->members) ||
        own->expected_votes >= counted_votes(vq))
        return;
    own->expected_votes = counted_votes(vq);
    votequorum_tell_expected(vq);
    outbox_note(
        vq->out, SERVICE_VOTEQUORUM, LOG_NOTICE,
        "the expected votes rise to %u: a node has joined while others are missing and may be running",
        own->expected_votes);
}
