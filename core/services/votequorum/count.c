/* SPDX-License-Identifier: BSD-3-Clause */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "common/base/array.h"
#include "core/services/votequorum/machine.h"

#define WAIT_FOR_ALL_STATUS "runtime.votequorum.wait_for_all_status"

/* ---- the table ----------------------------------------------------------------------------------------- */

/* Returns the index at which the node is, or would be inserted. */
static size_t position(const struct votequorum *vq, uint32_t node_id)
{
    size_t i;

    ARRAY_BISECT(i, vq->node_count, vq->nodes[i].node_id < node_id);
    return i;
}

struct votequorum_node *votequorum_find_node(const struct votequorum *vq, uint32_t node_id)
{
    size_t i = position(vq, node_id);

    return i < vq->node_count && vq->nodes[i].node_id == node_id ? &vq->nodes[i] : NULL;
}

struct votequorum_node *votequorum_own(const struct votequorum *vq)
{
    struct votequorum_node *own = votequorum_find_node(vq, vq->own_id);

    assert(own != NULL);
    return own;
}

struct votequorum_node *votequorum_add_node(struct votequorum *vq, uint32_t node_id)
{
    size_t i = position(vq, node_id);

    q_require_memory(ARRAY_HAS_ROOM(vq->voters, vq->node_count, vq->voter_capacity));
    q_require_memory(ARRAY_INSERT(vq->nodes, vq->node_count, vq->node_capacity, i));
    vq->nodes[i] = (struct votequorum_node){.node_id = node_id, .state = VOTEQUORUM_DEAD};
    return &vq->nodes[i];
}

struct votequorum_view votequorum_view(struct votequorum *vq)
{
    struct votequorum_view view = {.options = &vq->settings.options,
                                   .voters = vq->voters,
                                   .device_votes = vq->device_votes,
                                   .quorum = vq->quorum,
                                   .waiting = vq->waiting,
                                   .master_wins = vq->master_wins,
                                   .expected_votes_barrier = vq->expected_votes_barrier,
                                   .lowest_node_id = vq->lowest_node_id,
                                   .highest_node_id = vq->highest_node_id,
                                   .is_shrinking = vq->former_votes > 0,
                                   .members = &vq->members,
                                   .previous = &vq->previous,
                                   .quorate_with = &vq->quorate_with,
                                   .stayed = &vq->stayed,
                                   .listed = &vq->listed};

    for (size_t i = 0; i < vq->node_count; i++) {
        const struct votequorum_node *node = &vq->nodes[i];

        if (node->state != VOTEQUORUM_MEMBER)
            continue;
        if (node->node_id == vq->own_id)
            view.own = view.voter_count;
        vq->voters[view.voter_count++] =
            (struct votequorum_voter){node->node_id, node->votes, node->expected_votes, node->flags};
    }
    return view;
}

/* ---- counting ------------------------------------------------------------------------------------------ */

bool votequorum_is_quorate(const struct votequorum *vq)
{
    return (votequorum_own(vq)->flags & VOTEQUORUM_FLAG_QUORATE) != 0;
}

bool votequorum_ring_has_votes(const struct votequorum *vq)
{
    bool has_vote = votequorum_device_has(vq, VOTEQUORUM_FLAG_DEVICE_CAST_VOTE) && !vq->device_is_awaited;
    uint64_t votes = has_vote ? vq->device_votes : 0;

    for (size_t i = 0; i < vq->node_count; i++)
        if (vq->nodes[i].state == VOTEQUORUM_MEMBER)
            votes += vq->nodes[i].votes;
    return votes >= vq->quorum;
}

bool votequorum_partition_has_quorum(struct votequorum *vq, const struct node_set *partition,
                                     bool with_device)
{
    struct votequorum_view view = votequorum_view(vq);
    uint64_t votes = with_device ? vq->device_votes : 0;

    for (size_t i = 0; i < view.voter_count; i++)
        if (node_set_has(partition, view.voters[i].node_id))
            votes += view.voters[i].votes;
    view.members = partition;
    return votes >= vq->quorum ||
           (2 * votes == votequorum_own(vq)->expected_votes && votequorum_wins_tie(&view));
}

bool votequorum_ring_is_too_small(struct votequorum *vq)
{
    if (vq->master_wins || votequorum_view(vq).voter_count < vq->members.count)
        return false;
    return !votequorum_partition_has_quorum(vq, &vq->members, true);
}

bool votequorum_needs_others(struct votequorum *vq, const struct node_set *present)
{
    return !node_set_is_subset(&vq->settled, present) && !votequorum_partition_has_quorum(vq, present, false);
}

static void set_flag(uint32_t *flags, uint32_t flag, bool on)
{
    *flags = on ? *flags | flag : *flags & ~flag;
}

void votequorum_set_waiting(struct votequorum *vq, bool waiting)
{
    uint64_t published;

    vq->waiting = waiting;
    set_flag(&votequorum_own(vq)->flags, VOTEQUORUM_FLAG_WAITING, waiting);
    if (vq->settings.options.wait_for_all ||
        cmap_store_number(vq->surroundings.keys, WAIT_FOR_ALL_STATUS, CMAP_U8, &published))
        votequorum_publish(vq, WAIT_FOR_ALL_STATUS, CMAP_U8, waiting);
}

/* Disables last_man_standing if a node has more than one vote, because that rule counts nodes. */
static void check_last_man_standing(struct votequorum *vq)
{
    for (size_t i = 0; i < vq->node_count && vq->settings.options.last_man_standing; i++)
        if (vq->nodes[i].votes > 1) {
            vq->settings.options.last_man_standing = false;
            vq->window_end_ms = SERVICE_NEVER;
            outbox_note(vq->out, SERVICE_VOTEQUORUM, LOG_WARNING,
                        "node %u has %u votes: last_man_standing needs one vote per node and is disabled",
                        vq->nodes[i].node_id, vq->nodes[i].votes);
        }
}

static void take_expected(struct votequorum *vq, const struct votequorum_verdict *verdict)
{
    struct votequorum_node *own = votequorum_own(vq);

    if (verdict->own_expected != own->expected_votes) {
        own->expected_votes = verdict->own_expected;
        votequorum_tell_expected(vq);
    }
    if (vq->settings.options.expected_votes_tracking && own->expected_votes > vq->tracking_barrier) {
        vq->tracking_barrier = own->expected_votes;
        votequorum_publish(vq, "runtime.votequorum.ev_tracking_barrier", CMAP_U32, vq->tracking_barrier);
        outbox_task(vq->out, OUTBOX_STORE_EXPECTED, vq->tracking_barrier, NULL);
    }
    if (verdict->everybodys_expected > 0)
        for (size_t i = 0; i < vq->node_count; i++)
            if (vq->nodes[i].state == VOTEQUORUM_MEMBER)
                vq->nodes[i].expected_votes = verdict->everybodys_expected;
}

/* Remembers a membership that is quorate by its votes, because later ties are decided by it. */
static void remember_membership(struct votequorum *vq, const struct votequorum_view *view)
{
    node_set_fini(&vq->quorate_with);
    for (size_t i = 0; i < view->voter_count; i++)
        node_set_add(&vq->quorate_with, view->voters[i].node_id);
    node_set_copy(&vq->stayed, &vq->quorate_with);
    vq->lowest_node_id = node_set_lowest(&vq->quorate_with);
    vq->highest_node_id = node_set_highest(&vq->quorate_with);
    votequorum_publish(vq, "runtime.votequorum.lowest_node_id", CMAP_U32, vq->lowest_node_id);
    votequorum_publish(vq, "runtime.votequorum.highest_node_id", CMAP_U32, vq->highest_node_id);
}

static const char *why(enum votequorum_reason reason)
{
    switch (reason) {
    case VOTEQUORUM_BY_VOTES:
        return "by votes";
    case VOTEQUORUM_BY_TIE_BREAKER:
        return "half of the votes, and auto_tie_breaker decides for this partition";
    case VOTEQUORUM_BY_MASTER_WINS:
        return "the quorum device votes for a node of this partition, and master wins";
    case VOTEQUORUM_TOO_FEW:
        return "too few votes";
    case VOTEQUORUM_TIE_IN_DOUBT:
        return "half of the votes, but a member has been away, so auto_tie_breaker may favour the other "
               "partition";
    case VOTEQUORUM_WAITS_FOR_ALL:
        return "waiting for all nodes";
    }
    return "";
}

static void tell_change(struct votequorum *vq, const struct votequorum_verdict *verdict)
{
    char ring[40] = "before the first ring";

    if (vq->ring_id.rep != 0)
        snprintf(ring, sizeof(ring), "ring %x.%llx", vq->ring_id.rep, (unsigned long long)vq->ring_id.seq);
    outbox_note(vq->out, SERVICE_VOTEQUORUM, LOG_NOTICE, "%s: %s (votes %u, quorum %u, expected %u): %s",
                ring, verdict->quorate ? "quorate" : "not quorate", verdict->total_votes, verdict->quorum,
                votequorum_own(vq)->expected_votes, why(verdict->reason));
}

void votequorum_count(struct votequorum *vq, struct votequorum_question question)
{
    struct votequorum_view view;
    struct votequorum_verdict verdict;
    bool was_quorate = votequorum_is_quorate(vq);

    check_last_man_standing(vq);
    view = votequorum_view(vq);
    verdict = votequorum_decide(&view, question);
    take_expected(vq, &verdict);
    vq->quorum = verdict.quorum;
    if (verdict.reason == VOTEQUORUM_WAITS_FOR_ALL)
        return;
    if (verdict.reason == VOTEQUORUM_BY_VOTES)
        remember_membership(vq, &view);
    set_flag(&votequorum_own(vq)->flags, VOTEQUORUM_FLAG_QUORATE, verdict.quorate);
    /*
     * Do not start to wait for all nodes during a synchronisation, because joining nodes may yet report their
     * votes. That is decided when the synchronisation ends.
     */
    if (vq->settings.options.wait_for_all)
        votequorum_set_waiting(vq, verdict.waiting && !vq->synchronising);
    if (verdict.quorate == was_quorate)
        return;
    tell_change(vq, &verdict);
    if (!vq->synchronising)
        votequorum_report(vq);
}
