/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Tests reloads that remove running nodes from the node list.
 *
 * For two to five nodes, it tries every shorter list, with the network partitioned in every way at every
 * step, and then partitioned once more. Two rings must never be quorate at once; with the mutation
 * shrink_wait they are. Without a partition, the remaining nodes must be quorate as soon as the removed ones
 * cannot be. As in reality, a node that has read the new list talks only to listed nodes, and a removed node
 * refuses the list.
 *
 * The second part tests the opposite case: an unexpected node joins one side of a partition.
 */
#include <stdio.h>
#include <string.h>

#include "tests/sim/mutations/mutations.h"
#include "tests/unit/core/support/votequorum_cluster.h"
#include "tests/unit/support/unit.h"

enum step {
    STEP_RELOAD, /* the network splits before the reload */
    STEP_TELL,   /* after the reload, but before the ring hears of it */
    STEP_PART,   /* just when listed and removed nodes part */
    STEP_PARTED, /* after listed and removed nodes have parted */
    STEP_COUNT
};

int mutation_active = MUTATION_none;

static struct vq_cluster cluster; /* too large for the stack */
static struct votequorum_config_node shorter[VQ_NODES_MAX];
static uint32_t running;
static uint32_t listed;
static uint32_t reloaded;
static uint32_t side; /* the nodes on one side of the partition */
static unsigned split_brains;

static bool has(uint32_t mask, uint32_t node)
{
    return (mask >> (node - 1) & 1) != 0;
}

static bool hears(uint32_t a, uint32_t b)
{
    return has(side, a) == has(side, b) && (has(listed, a) || !has(reloaded, b)) &&
           (has(listed, b) || !has(reloaded, a));
}

/* Forms new rings of nodes that all hear each other. */
static void form_rings(void)
{
    uint32_t rest = running;

    vq_cluster_lose_token(&cluster, running);
    while (rest != 0) {
        uint32_t ring = 0;

        for (uint32_t id = 1; id <= cluster.count; id++) {
            bool fits = has(rest, id);

            for (uint32_t other = 1; other < id && fits; other++)
                fits = !has(ring, other) || hears(id, other);
            if (fits)
                ring |= 1u << (id - 1);
        }
        vq_cluster_form(&cluster, ring);
        rest &= ~ring;
    }
}

/*
 * Counts a split brain if the quorate nodes are not all in one ring. The listed nodes are exempt if all of
 * them are quorate, as happens with two_node, which relies on fencing.
 */
static void look_for_two_quorate_rings(const char *when)
{
    uint32_t quorate = vq_cluster_quorate(&cluster);
    uint32_t ring = quorate != 0 ? cluster.nodes[__builtin_ctz(quorate) + 1].members : 0;

    if ((quorate & ~ring) == 0 || quorate == listed)
        return;
    if (split_brains++ == 0)
        printf("# %u nodes, listed %x, one side %x, %s: %x are quorate, and not one ring\n", cluster.count,
               listed, side, when, quorate);
}

static void start(uint32_t count, uint32_t stay)
{
    vq_cluster_init(&cluster, count);
    running = (1u << count) - 1;
    listed = stay;
    reloaded = side = 0;
    vq_cluster_start_all(&cluster, running);
    vq_cluster_form(&cluster, running);
    assert_int_equal(vq_cluster_quorate(&cluster), running);
}

/* Loads the shorter list on the listed nodes that are in the ring of the lowest listed node. */
static void reload(bool two_node)
{
    uint32_t ring = cluster.nodes[__builtin_ctz(listed) + 1].members;
    size_t count = 0;

    for (uint32_t id = 1; id <= cluster.count; id++)
        if (has(listed, id))
            shorter[count++] = (struct votequorum_config_node){id, 1};
    for (uint32_t id = 1; id <= cluster.count; id++)
        if (has(listed & ring, id)) {
            cluster.nodes[id].config.nodes = shorter;
            cluster.nodes[id].config.node_count = count;
            cluster.nodes[id].config.two_node = two_node;
            vq_cluster_reload(&cluster, id);
        }
    reloaded = listed & ring;
}

static void partition_at(enum step now, enum step wanted, uint32_t partition)
{
    if (now != wanted)
        return;
    side = partition;
    form_rings();
    look_for_two_quorate_rings("after the first partition");
}

static void shrink(uint32_t count, uint32_t stay, enum step step, uint32_t partition)
{
    start(count, stay);
    partition_at(STEP_RELOAD, step, partition);
    reload(__builtin_popcount(stay) == 2);
    partition_at(STEP_TELL, step, partition);
    vq_cluster_run(&cluster);
    look_for_two_quorate_rings("told");
    partition_at(STEP_PART, step, partition);
    form_rings();
    look_for_two_quorate_rings("parted");
    partition_at(STEP_PARTED, step, partition);
    for (uint32_t next = 0; next < 1u << (count - 1); next++) {
        side = next;
        form_rings();
        look_for_two_quorate_rings("partitioned once more");
    }
    vq_cluster_fini(&cluster);
}

static void shrink_in_every_way(void)
{
    split_brains = 0;
    for (uint32_t count = 2; count <= VQ_NODES_MAX; count++)
        for (uint32_t stay = 1; stay < (1u << count) - 1; stay++)
            for (int step = 0; step < STEP_COUNT; step++)
                for (uint32_t partition = 0; partition < 1u << (count - 1); partition++)
                    shrink(count, stay, (enum step)step, partition);
}

TEST(removing_nodes_never_causes_split_brain_in_any_partition)
{
    shrink_in_every_way();
    assert_int_equal(split_brains, 0);
}

TEST(disabling_the_wait_for_removed_nodes_causes_split_brain)
{
    mutation_active = MUTATION_shrink_wait;
    shrink_in_every_way();
    mutation_active = MUTATION_none;
    assert_int_not_equal(split_brains, 0);
}

/* Covers both orders: the ring hears of the reload before the removed nodes part from it, or afterwards. */
TEST(cluster_that_shrinks_by_half_stays_quorate)
{
    for (uint32_t count = 2; count <= VQ_NODES_MAX; count++)
        for (uint32_t stay = 1; stay < (1u << count) - 1; stay++)
            for (int is_told = 0; is_told <= 1; is_told++) {
                bool others_are_too_few = 2 * (count - (uint32_t)__builtin_popcount(stay)) <= count;

                start(count, stay);
                reload(false);
                if (is_told)
                    vq_cluster_run(&cluster);
                form_rings();
                assert_int_equal((vq_cluster_quorate(&cluster) & stay) == stay, others_are_too_few);
                /* Clients never see "not quorate", not even for a moment. */
                if (others_are_too_few)
                    assert_null(strstr(cluster.nodes[__builtin_ctz(stay) + 1].text, "REPORT 0"));
                vq_cluster_fini(&cluster);
            }
}

TEST(cleanly_stopped_nodes_are_not_waited_for_after_removal)
{
    start(5, 0x3);
    for (uint32_t id = 5; id > 2; id--) {
        vq_cluster_stop(&cluster, id);
        running &= ~(1u << (id - 1));
        form_rings();
    }
    assert_int_equal(vq_cluster_quorate(&cluster), 0);
    reload(false);
    vq_cluster_run(&cluster);
    assert_int_equal(vq_cluster_quorate(&cluster), 0x3);
    vq_cluster_fini(&cluster);
}

/* Three of five nodes are removed, but may still be running. The log says what to do if they are not. */
TEST(setting_expected_votes_ends_the_wait_for_removed_nodes)
{
    const struct vq_request request = {.type = VOTEQUORUM_SET_EXPECTED, .votes = 2};

    start(5, 0x3);
    reload(false);
    form_rings();
    assert_int_equal(vq_cluster_quorate(&cluster), 0x1c);
    assert_non_null(strstr(cluster.nodes[1].notes, "corosync-quorumtool -e 2"));
    assert_int_equal(vq_cluster_ask(&cluster, 1, &request), CS_ERROR_OK);
    assert_int_equal(vq_cluster_quorate(&cluster) & 0x3, 0x3);
    vq_cluster_fini(&cluster);
}

/* ---- clusters that grow ---- */

enum device { NO_DEVICE, ONE_VOTE, ALL_BUT_ONE, DEVICE_COUNT };

/* Why the new node's votes are not expected. */
enum growth {
    UNLISTED,           /* only its own node list names it */
    LISTED_ON_ITS_SIDE, /* the side that it joins has read the longer list */
    LOWERED,            /* the expected votes were lowered while it was down */
    GROWTH_COUNT
};

static void form_and_vote(uint32_t ring, bool vote)
{
    vq_cluster_form(&cluster, ring);
    for (uint32_t id = 1; id <= cluster.count; id++)
        if (has(ring, id) && cluster.nodes[id].config.has_device)
            (void)vq_cluster_poll(&cluster, id, vote); /* the new node's device has not registered */
}

/* Starts all nodes but the last, with expected votes that leave out the last node. */
static void start_without_last(uint32_t count, enum device device, enum growth growth)
{
    struct vq_request lower = {.type = VOTEQUORUM_SET_EXPECTED, .votes = count - 1};

    vq_cluster_init(&cluster, count);
    running = (1u << (count - 1)) - 1;
    listed = 0;
    for (uint32_t id = 1; id <= count; id++) {
        struct votequorum_config *config = &cluster.nodes[id].config;

        config->node_count = id == count || growth == LOWERED ? count : count - 1;
        config->has_device = device != NO_DEVICE;
        config->has_device_votes = device == ONE_VOTE;
        config->device_votes = 1;
    }
    vq_cluster_start_all(&cluster, running);
    vq_cluster_form(&cluster, running);
    for (uint32_t id = 1; id < count && device != NO_DEVICE; id++)
        assert_int_equal(vq_cluster_device(&cluster, id, VOTEQUORUM_REGISTER, 0), CS_ERROR_OK);
    form_and_vote(running, true);
    lower.votes += vq_cluster_info(&cluster, 1, 1)->device_votes;
    if (growth == LOWERED)
        assert_int_equal(vq_cluster_ask(&cluster, 1, &lower), CS_ERROR_OK);
    assert_int_equal(vq_cluster_quorate(&cluster), running);
}

/*
 * Lets the last node join `side`, which may not have noticed the partition yet. The other side keeps the
 * vote.
 */
static void grow(uint32_t count, enum device device, enum growth growth, bool is_noticed)
{
    uint32_t new_node = 1u << (count - 1);

    start_without_last(count, device, growth);
    vq_cluster_lose_token(&cluster, running);
    form_and_vote(running & ~side, true);
    if (is_noticed)
        form_and_vote(side, false);
    for (uint32_t id = 1; id < count; id++)
        if (has(side, id) && growth == LISTED_ON_ITS_SIDE) {
            cluster.nodes[id].config.node_count = count;
            vq_cluster_reload(&cluster, id);
        }
    vq_cluster_start(&cluster, count);
    form_and_vote(side | new_node, false);
    look_for_two_quorate_rings("a node has joined");
    form_and_vote(side | new_node, false);
    look_for_two_quorate_rings("its ring has formed again");
    form_and_vote(running | new_node, false);
    assert_int_equal(vq_cluster_quorate(&cluster), running | new_node);
    vq_cluster_fini(&cluster);
}

static unsigned grow_in_every_way(int mutation)
{
    split_brains = 0;
    mutation_active = mutation;
    for (uint32_t count = 3; count <= VQ_NODES_MAX; count++)
        for (side = 1; side < (1u << (count - 1)) - 1; side++)
            for (int device = 0; device < DEVICE_COUNT; device++)
                for (int growth = 0; growth < GROWTH_COUNT; growth++) {
                    grow(count, (enum device)device, (enum growth)growth, false);
                    grow(count, (enum device)device, (enum growth)growth, true);
                }
    mutation_active = MUTATION_none;
    return split_brains;
}

TEST(adding_a_node_never_causes_split_brain)
{
    assert_int_equal(grow_in_every_way(MUTATION_none), 0);
}

TEST(disabling_either_safeguard_for_added_nodes_causes_split_brain)
{
    assert_int_not_equal(grow_in_every_way(MUTATION_new_nodes), 0);
    assert_int_not_equal(grow_in_every_way(MUTATION_odd_device), 0);
}

/* Only node 1 of five is left, and the administrator lowers the expected votes to two. */
TEST(manually_lowered_expected_votes_survive_a_rejoining_node)
{
    const struct vq_request request = {.type = VOTEQUORUM_SET_EXPECTED, .votes = 2};

    start(5, 0x1f);
    for (uint32_t id = 2; id <= 5; id++)
        vq_cluster_kill(&cluster, id);
    vq_cluster_form(&cluster, 0x1);
    assert_int_equal(vq_cluster_ask(&cluster, 1, &request), CS_ERROR_OK);
    vq_cluster_start(&cluster, 4);
    vq_cluster_form(&cluster, 0x9);
    assert_int_equal(vq_cluster_info(&cluster, 1, 1)->expected_votes, 2);
    assert_true(has(vq_cluster_quorate(&cluster), 1));
    vq_cluster_fini(&cluster);
}

TEST(new_node_without_votes_does_not_raise_the_quorum)
{
    vq_cluster_init(&cluster, 4);
    cluster.list[3].votes = 0;
    vq_cluster_start_all(&cluster, 0xf);
    vq_cluster_form(&cluster, 0x7);
    vq_cluster_kill(&cluster, 3);
    vq_cluster_form(&cluster, 0xb);
    assert_int_equal(vq_cluster_quorate(&cluster), 0xb);
    vq_cluster_fini(&cluster);
}
