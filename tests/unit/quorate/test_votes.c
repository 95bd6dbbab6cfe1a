/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Gathers the votes from a stand-in for votequorum, in which the device's vote changes between two requests.
 */
#include "quorate/gather/votes.h"
#include "tests/unit/support/unit.h"

static struct core_facts core;
static bool has_vote;
static int requests_until_change;

cs_error_t votequorum_getinfo(votequorum_handle_t handle, unsigned int nodeid, struct votequorum_info *info)
{
    (void)handle;
    if (requests_until_change-- == 0)
        has_vote = !has_vote;
    *info = (struct votequorum_info){.node_id = nodeid,
                                     .node_state = VOTEQUORUM_NODESTATE_MEMBER,
                                     .total_votes = core.node_count + has_vote,
                                     .flags = has_vote ? VOTEQUORUM_INFO_QDEVICE_CAST_VOTE : 0};
    return CS_OK;
}

static void check_every_moment(uint32_t node_count, uint32_t own_id, bool had_vote)
{
    for (int moment = 0; moment <= (int)node_count + 1; moment++) {
        core = (struct core_facts){.own_id = own_id, .node_count = node_count};
        for (uint32_t i = 0; i < node_count; i++)
            core.nodes[i].id = i + 1;
        has_vote = had_vote;
        requests_until_change = moment;
        gather_votes(0, &core);
        assert_int_equal(core.total_votes, node_count + core.nodes[own_id - 1].has_device_vote);
        for (uint32_t i = 0; i < node_count; i++)
            assert_true(core.nodes[i].is_member);
    }
}

TEST(total_agrees_with_the_own_flags_whenever_the_vote_comes_or_goes)
{
    for (uint32_t node_count = 2; node_count <= 4; node_count++) {
        for (uint32_t own_id = 1; own_id <= node_count; own_id++) {
            check_every_moment(node_count, own_id, false);
            check_every_moment(node_count, own_id, true);
        }
    }
}
