/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/gather/votes.h"

static void take_node(cs_error_t result, const struct votequorum_info *info, struct node_facts *node)
{
    node->is_unseen = result == CS_ERR_NOT_EXIST;
    if (result != CS_OK)
        return;
    node->votes = info->node_votes;
    node->is_member = info->node_state == VOTEQUORUM_NODESTATE_MEMBER;
    node->has_device = node->is_member && (info->flags & VOTEQUORUM_INFO_QDEVICE_ALIVE) != 0;
    node->has_device_vote = node->is_member && (info->flags & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE) != 0;
    node->has_registered_device = node->is_member && (info->flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED) != 0;
    node->left_without_device = !node->is_member && (info->flags & VOTEQUORUM_INFO_QDEVICE_REGISTERED) == 0;
    node->master_wins = node->is_member && (info->flags & VOTEQUORUM_INFO_QDEVICE_MASTER_WINS) != 0;
}

static void take_totals(const struct votequorum_info *own, struct core_facts *core)
{
    core->counts_votes = true;
    core->quorate = (own->flags & VOTEQUORUM_INFO_QUORATE) != 0;
    core->two_node = (own->flags & VOTEQUORUM_INFO_TWONODE) != 0;
    core->wait_for_all = (own->flags & VOTEQUORUM_INFO_WAIT_FOR_ALL) != 0;
    core->auto_tie_breaker = (own->flags & VOTEQUORUM_INFO_AUTO_TIE_BREAKER) != 0;
    core->allow_downscale = (own->flags & VOTEQUORUM_INFO_ALLOW_DOWNSCALE) != 0;
    core->last_man_standing = (own->flags & VOTEQUORUM_INFO_LAST_MAN_STANDING) != 0;
    core->own_expected_votes = own->node_expected_votes;
    core->expected_votes = own->highest_expected;
    core->total_votes = own->total_votes;
    core->quorum = own->quorum;
    core->device_votes = own->qdevice_votes;
}

void gather_votes(votequorum_handle_t votequorum, struct core_facts *core)
{
    struct node_facts *own = NULL;
    struct votequorum_info info;
    cs_error_t result;

    for (struct node_facts *node = core->nodes; node < core->nodes + core->node_count; node++) {
        if (node->id == core->own_id)
            own = node;
        else
            take_node(votequorum_getinfo(votequorum, node->id, &info), &info, node);
    }
    /* Ask for the totals last, so that they include a node that has only just been seen as a member. */
    result = votequorum_getinfo(votequorum, core->own_id, &info);
    if (own != NULL)
        take_node(result, &info, own);
    if (result == CS_OK)
        take_totals(&info, core);
}
