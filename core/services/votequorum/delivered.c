/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/services/votequorum/machine.h"

/*
 * Handles this node's own NODE_INFO when the ring delivers it. The message never changes our flags or votes
 * (votequorum.h), but it shows what the peers now believe. If that is out of date, we send a correction; a
 * duplicate does no harm.
 *
 * Another node may have announced lower expected votes since the message was sent. The peers now adopt the
 * value in the message, so this node does too.
 */
static void on_own_info(struct votequorum *vq, const struct votequorum_message *message)
{
    struct votequorum_node *own = votequorum_own(vq);
    bool counts_for_peers = (message->u.node_info.flags & VOTEQUORUM_FLAG_QUORATE) != 0 ||
                            vq->settings.options.expected_votes_tracking;
    bool outdated = ((message->u.node_info.flags ^ own->flags) & VOTEQUORUM_DEVICE_FLAGS) != 0 ||
                    message->u.node_info.votes != own->votes;

    if (!outdated) {
        vq->correcting = false;
    } else if (!vq->correcting) {
        vq->correcting = true;
        votequorum_send_own_info(vq);
    }
    if (counts_for_peers && message->u.node_info.expected_votes > own->expected_votes)
        own->expected_votes = message->u.node_info.expected_votes;
    votequorum_count(vq, (struct votequorum_question){false, false});
}

static bool is_changed(const struct votequorum_node *before, const struct votequorum_node *after)
{
    return before->votes != after->votes || before->expected_votes != after->expected_votes ||
           before->flags != after->flags || before->state != after->state;
}

static void on_peer_info(struct votequorum *vq, const struct votequorum_message *message)
{
    struct votequorum_node *own = votequorum_own(vq);
    struct votequorum_node *node = votequorum_find_node(vq, message->u.node_info.node_id);
    struct votequorum_question question = {false, false};
    uint32_t flags = message->u.node_info.flags;
    bool quorate = (flags & VOTEQUORUM_FLAG_QUORATE) != 0;
    bool is_new = node == NULL;
    struct votequorum_node before;

    if (is_new) {
        node = votequorum_add_node(vq, message->u.node_info.node_id);
        own = votequorum_own(vq);
    }
    votequorum_on_told_expected(vq, node->node_id, message->u.node_info.expected_votes);
    before = *node;
    node->flags = flags;
    node->votes = message->u.node_info.votes;
    node->state = VOTEQUORUM_MEMBER;
    if ((flags & VOTEQUORUM_FLAG_LEAVING) != 0) {
        node->state = VOTEQUORUM_LEAVING;
        question.allow_decrease = true;
        question.by_current_nodes = true;
    }
    if (quorate && !votequorum_is_quorate(vq)) {
        own->expected_votes = message->u.node_info.expected_votes;
        question.allow_decrease = true;
    }
    node->expected_votes = quorate || vq->settings.options.expected_votes_tracking
                               ? message->u.node_info.expected_votes
                               : own->expected_votes;
    if (is_new || is_changed(&before, node) || (flags & VOTEQUORUM_FLAG_FIRST) != 0)
        votequorum_count(vq, question);
    /* A node that joins quorate nodes need not wait for others. */
    if (vq->settings.options.wait_for_all && quorate && (flags & VOTEQUORUM_FLAG_WAITING) == 0)
        votequorum_set_waiting(vq, false);
}

/*
 * Handles a node's report of the device's votes. The highest reported number wins, except that a node without
 * quorum adopts the number of a quorate node (docs/spec/votequorum.md section 5.2).
 *
 * By that rule alone, a message sent just before a reload could restore the old number permanently. Its
 * sender reports again after its own reload. We therefore let the node that last reported the present number
 * lower it, if the new number matches our own configuration.
 */
static void on_device_info(struct votequorum *vq, uint32_t sender, uint32_t votes)
{
    const struct votequorum_node *node = votequorum_find_node(vq, sender);
    bool follows = node != NULL && (node->flags & VOTEQUORUM_FLAG_QUORATE) != 0 && !votequorum_is_quorate(vq);
    bool is_correction = sender == vq->device_votes_sender && votes == vq->settings.device_votes;

    if (votes < vq->device_votes && !follows && !is_correction)
        return;
    vq->device_votes_sender = sender;
    if (votes == vq->device_votes)
        return;
    vq->device_votes = votes;
    votequorum_count(vq, (struct votequorum_question){false, false});
}

static void on_node_info(struct votequorum *vq, uint32_t sender, const struct votequorum_message *message)
{
    if (message->u.node_info.node_id == 0)
        on_device_info(vq, sender, message->u.node_info.votes);
    else if (message->u.node_info.node_id != sender)
        outbox_note(vq->out, SERVICE_VOTEQUORUM, LOG_WARNING, "node %u sent a message about node %u: ignored",
                    sender, message->u.node_info.node_id);
    else if (sender == vq->own_id)
        on_own_info(vq, message);
    else
        on_peer_info(vq, message);
}

static void expect_of_all(struct votequorum *vq, uint32_t expected_votes)
{
    for (size_t i = 0; i < vq->node_count; i++)
        if (vq->nodes[i].state == VOTEQUORUM_MEMBER)
            vq->nodes[i].expected_votes = expected_votes;
}

/*
 * Applies newly announced expected votes. With expected_votes_tracking, they never fall below the stored
 * value, even though trackers are told the announced value.
 */
static void on_expected(struct votequorum *vq, uint32_t expected_votes)
{
    expect_of_all(vq, expected_votes);
    votequorum_tell_expected(vq);
    vq->expected_votes_barrier = expected_votes;
    votequorum_publish(vq, "runtime.votequorum.ev_barrier", CMAP_U32, expected_votes);
    if (vq->settings.options.expected_votes_tracking && expected_votes < vq->tracking_barrier)
        expect_of_all(vq, vq->tracking_barrier);
}

static void on_votes(struct votequorum *vq, uint32_t node_id, uint32_t votes)
{
    struct votequorum_node *node = votequorum_find_node(vq, node_id);

    if (node_id == 0) {
        vq->device_votes = votes;
        vq->device_votes_sender = 0;
    } else if (node != NULL) {
        node->votes = votes;
    }
}

static void on_announcement(struct votequorum *vq, const struct votequorum_message *message)
{
    switch (message->u.announcement.what) {
    case VOTEQUORUM_ANNOUNCE_EXPECTED:
        on_expected(vq, message->u.announcement.value);
        votequorum_count(vq, (struct votequorum_question){.allow_decrease = true});
        if (votequorum_own(vq)->expected_votes <= vq->settings.own_expected_votes)
            vq->former_votes = 0;
        break;
    case VOTEQUORUM_ANNOUNCE_VOTES:
        on_votes(vq, message->u.announcement.node_id, message->u.announcement.value);
        votequorum_count(vq, (struct votequorum_question){.allow_decrease = true});
        break;
    case VOTEQUORUM_ANNOUNCE_CANCEL_WAIT:
        votequorum_set_waiting(vq, false);
        votequorum_count(vq, (struct votequorum_question){false, false});
        break;
    }
}

void votequorum_on_delivered(struct votequorum *vq, const struct service_event *event)
{
    uint32_t sender = event->u.delivered.sender;
    struct votequorum_message message;
    enum q_err err = votequorum_message_decode(event->u.delivered.bytes, event->u.delivered.size,
                                               event->u.delivered.order, &message);

    /* Always accept our own messages, because `members` is empty before the first ring. */
    if (sender != vq->own_id && !node_set_has(&vq->members, sender)) {
        outbox_note(vq->out, SERVICE_VOTEQUORUM, LOG_WARNING,
                    "message from node %u, which is not a member: ignored", sender);
        return;
    }
    if (err != Q_OK) {
        outbox_note(vq->out, SERVICE_VOTEQUORUM, LOG_WARNING, "message from node %u: %s", sender,
                    q_err_text(err));
        return;
    }
    switch (message.type) {
    case VOTEQUORUM_NODE_INFO:
        on_node_info(vq, sender, &message);
        break;
    case VOTEQUORUM_ANNOUNCEMENT:
        on_announcement(vq, &message);
        break;
    case VOTEQUORUM_DEVICE_REGISTRATION:
        votequorum_on_registration(vq, sender, &message);
        break;
    case VOTEQUORUM_DEVICE_RENAME:
        votequorum_on_rename(vq, &message);
        break;
    }
}
