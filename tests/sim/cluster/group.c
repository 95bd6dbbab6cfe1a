/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/group.h"

#include <assert.h>
#include <string.h>

#include "tests/sim/cluster/node.h"

#define LATE_MS_MAX 8000

void group_join(struct node *node)
{
    node->group.joined = true;
}

void group_send(struct node *node, const uint8_t *bytes, size_t size)
{
    struct group_event *waiting = &node->group.waiting;

    assert(size > 0 && size <= sizeof waiting->bytes);
    *waiting = (struct group_event){.sender = node->id, .size = size};
    memcpy(waiting->bytes, bytes, size);
}

/* Delivers the oldest event in the inbox. `a` is node->device_epoch. */
static void on_due(const struct occurrence *occurrence)
{
    struct node *node = occurrence->who;
    struct group_event first;
    struct device_event event = {.type = DEVICE_EV_GROUP, .group = &first};

    if (node_deliverable(occurrence)) {
        first = node->group.inbox[node->group.taken++ % GROUP_INBOX_SIZE];
        if (first.size > 0) {
            NOTE(node->world, node, "election message from node %u, flags %02x", first.sender,
                 first.bytes[1]);
        } else {
            NOTE(node->world, node, "its group has %u members", mask_count(first.members));
        }
        node_give(node, &event);
    }
}

static bool has_room(const struct node *node)
{
    return node->group.posted - node->group.taken < GROUP_INBOX_SIZE;
}

static void post(struct node *node, const struct group_event *event)
{
    struct world *world = node->world;
    struct group_member *group = &node->group;
    bool is_late =
        world->no_more_faults_ms == 0 && prng_chance(&world->prng, node->cluster->group_late_permille);
    uint64_t due_ms = world->now_ms + prng_below(&world->prng, is_late ? LATE_MS_MAX : 10);

    group->inbox[group->posted++ % GROUP_INBOX_SIZE] = *event;
    group->due_ms = due_ms > group->due_ms ? due_ms : group->due_ms;
    schedule_add(&world->schedule, group->due_ms, on_due, node, node->device_epoch, 0, 0);
}

static bool delivers(const struct node *node)
{
    return node_responds(node) && node->ring_state == RING_OPERATIONAL;
}

static bool hears(const struct node *node, const struct node *other)
{
    return delivers(node) && delivers(other) && node->color == other->color &&
           wire_ring_id_equal(node->ring, other->ring);
}

/*
 * Returns the group's members as this node should see them next. A restarted device is left out once, so that
 * it is seen to leave before it joins again.
 */
static node_mask members_for(const struct node *node)
{
    node_mask members = node->group.members & node->members;

    for (unsigned i = 0; i < node->cluster->node_count; i++) {
        const struct node *other = &node->cluster->nodes[i];
        bool has_restarted = (members & node_bit(other)) && node->group.epochs[i] != other->device_epoch;

        if (hears(node, other)) {
            members &= ~node_bit(other);
            members |= other->group.joined && !has_restarted ? node_bit(other) : 0;
        }
    }
    return members;
}

static void follow_members(struct node *node)
{
    struct group_member *group = &node->group;
    struct group_event event = {.members = node->ring_state == RING_DOWN ? 0
                                           : delivers(node)              ? members_for(node)
                                                                         : group->members};

    if (event.members == group->members || !has_room(node)) {
        return;
    }
    for (unsigned i = 0; i < node->cluster->node_count; i++) {
        if (event.members & ~group->members & (1u << i)) {
            group->epochs[i] = node->cluster->nodes[i].device_epoch;
        }
    }
    group->members = event.members;
    post(node, &event);
}

static void pass_on(struct node *node)
{
    struct sim_cluster *cluster = node->cluster;

    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct node *other = &cluster->nodes[i];
        bool knows_sender =
            (other->group.members & node_bit(node)) && other->group.epochs[node->index] == node->device_epoch;

        if ((node->group.members & node_bit(other)) &&
            !(hears(node, other) && knows_sender && has_room(other))) {
            return;
        }
    }
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if (node->group.members & (1u << i)) {
            post(&cluster->nodes[i], &node->group.waiting);
        }
    }
    node->group.waiting.size = 0;
}

void group_follow(struct sim_cluster *cluster)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct node *node = &cluster->nodes[i];

        if (node->group.joined) {
            follow_members(node);
        }
        if (node->group.waiting.size > 0) {
            pass_on(node);
        }
    }
}
