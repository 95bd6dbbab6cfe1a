/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Handles a reload that removes nodes from the node list. The removed nodes may keep running with the old
 * list, cut off from the listed nodes. So the expected votes must not fall to the configured value at once.
 * They fall when
 *
 *  - all members of the ring are listed, and have more than half of the configured votes, so that two rings
 *    cannot both lower their expected votes;
 *  - all listed nodes have read the new list, because they were in the ring when it was loaded or have
 *    started since, so that no node passes the lower number on to an unlisted node;
 *  - all other nodes together, except those that were stopped cleanly, could not be quorate by the old
 *    expected votes.
 *
 * Until then two_node is not in force either. The administrator can end the wait with corosync-quorumtool -e.
 * A node that has read the new list no longer talks to an unlisted one: the transports see to that. With a
 * quorum device the expected votes fall at once: the arbiter decides which part of the cluster continues.
 */
#include <stdlib.h>

#include "common/base/alloc.h"
#include "core/services/votequorum/machine.h"

static uint64_t votes_of(const struct votequorum *vq, bool members)
{
    uint64_t votes = 0;

    for (size_t i = 0; i < vq->node_count; i++) {
        const struct votequorum_node *node = &vq->nodes[i];

        if (members ? node->state == VOTEQUORUM_MEMBER : node->state != VOTEQUORUM_MEMBER && node->has_ended)
            votes += node->votes;
    }
    return votes;
}

static bool others_may_be_quorate(const struct votequorum *vq)
{
    uint64_t accounted = votes_of(vq, true) + votes_of(vq, false);
    uint64_t others = vq->former_votes > accounted ? vq->former_votes - accounted : 0;

    return others > votequorum_own(vq)->expected_votes / 2;
}

static void copy_node_list(struct votequorum *vq, const struct votequorum_config *config)
{
    free(vq->node_list);
    vq->node_list = q_memdup(config->nodes, config->node_count * sizeof(*vq->node_list));
    vq->node_list_count = config->node_count;
}

void votequorum_on_list(struct votequorum *vq, const struct votequorum_config *config,
                        uint32_t expected_votes)
{
    struct votequorum_node *own = votequorum_own(vq);
    uint32_t former_votes = vq->former_votes > expected_votes ? vq->former_votes : expected_votes;
    struct node_set listed;
    bool is_shorter;

    copy_node_list(vq, config);
    node_set_init(&listed);
    for (size_t i = 0; i < config->node_count; i++)
        node_set_add(&listed, config->nodes[i].node_id);
    is_shorter = config->node_count > 0 && !node_set_is_subset(&vq->listed, &listed);
    node_set_fini(&vq->listed);
    vq->listed = listed;
    node_set_copy(&vq->informed, &vq->members);
    node_set_intersect(&vq->informed, &vq->listed);
    if (own->expected_votes >= former_votes || vq->settings.has_device)
        vq->former_votes = 0;
    else if (is_shorter || vq->former_votes > 0) {
        vq->former_votes = former_votes;
        own->expected_votes = expected_votes;
    }
}

void votequorum_on_told_expected(struct votequorum *vq, uint32_t node_id, uint32_t expected_votes)
{
    if (vq->former_votes > 0 && expected_votes == vq->settings.own_expected_votes &&
        node_set_has(&vq->listed, node_id))
        node_set_add(&vq->informed, node_id);
}

static bool concerns_this_ring(const struct votequorum *vq)
{
    return vq->former_votes > 0 && node_set_is_subset(&vq->members, &vq->listed) &&
           2 * votes_of(vq, true) > vq->settings.own_expected_votes;
}

bool votequorum_end_shrink(struct votequorum *vq)
{
    if (!concerns_this_ring(vq) || !node_set_is_subset(&vq->listed, &vq->informed) ||
        others_may_be_quorate(vq))
        return false;
    votequorum_send_announcement(vq, VOTEQUORUM_ANNOUNCE_EXPECTED, vq->own_id,
                                 vq->settings.own_expected_votes);
    return true;
}

void votequorum_settle_shrink(struct votequorum *vq)
{
    uint32_t expected_votes = votequorum_own(vq)->expected_votes;

    if (!concerns_this_ring(vq) || votequorum_end_shrink(vq))
        return;
    if (others_may_be_quorate(vq))
        outbox_note(vq->out, SERVICE_VOTEQUORUM, LOG_WARNING,
                    "the expected votes stay at %u: nodes that were removed from the node list may "
                    "still be quorate. Once they "
                    "are stopped, run corosync-quorumtool -e %u",
                    expected_votes, vq->settings.own_expected_votes);
    else
        outbox_note(vq->out, SERVICE_VOTEQUORUM, LOG_WARNING,
                    "the expected votes stay at %u until all listed nodes have read the shorter node list: "
                    "start them, or reload "
                    "again when all are members",
                    expected_votes);
}
