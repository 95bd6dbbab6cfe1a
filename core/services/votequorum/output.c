/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Produces the output of a step: messages to all nodes, events for clients, reports to the quorum service,
 * and cmap keys.
 */
#include <string.h>

#include "core/services/ipc_wire.h"
#include "core/services/votequorum/machine.h"

/* ---- messages to all nodes ----------------------------------------------------------------------------- */

void votequorum_send(struct votequorum *vq, const struct votequorum_message *message)
{
    uint8_t bytes[VOTEQUORUM_MESSAGE_SIZE_MAX];
    size_t size = votequorum_message_encode(message, vq->order, bytes);

    outbox_add(vq->out, OUTBOX_MULTICAST)->for_this_ring = message->type == VOTEQUORUM_NODE_INFO;
    memcpy(outbox_head(vq->out, size), bytes, size);
}

void votequorum_send_own_info(struct votequorum *vq)
{
    const struct votequorum_node *own = votequorum_own(vq);
    struct votequorum_message message = {.type = VOTEQUORUM_NODE_INFO,
                                         .u.node_info = {.node_id = own->node_id,
                                                         .votes = own->votes,
                                                         .expected_votes = own->expected_votes,
                                                         .flags = own->flags}};

    votequorum_send(vq, &message);
}

void votequorum_send_device_info(struct votequorum *vq)
{
    struct votequorum_message message = {.type = VOTEQUORUM_NODE_INFO,
                                         .u.node_info = {.votes = vq->device_votes}};

    votequorum_send(vq, &message);
}

void votequorum_send_announcement(struct votequorum *vq, enum votequorum_announcement what, uint32_t node_id,
                                  uint32_t value)
{
    struct votequorum_message message = {
        .type = VOTEQUORUM_ANNOUNCEMENT,
        .u.announcement = {.what = what, .node_id = node_id, .value = value}};

    votequorum_send(vq, &message);
}

void votequorum_send_registration(struct votequorum *vq, bool registers, const char *name)
{
    struct votequorum_message message = {.type = VOTEQUORUM_DEVICE_REGISTRATION,
                                         .u.registration = {.registers = registers}};

    memcpy(message.u.registration.name, name, strlen(name));
    votequorum_send(vq, &message);
}

/* ---- events for clients -------------------------------------------------------------------------------- */

#define QUORUM_ID 3
#define QUORUM_IS_QUORATE 24
#define QUORUM_CONTEXT 32
#define QUORUM_COUNT 40
#define QUORUM_NODES 48 /* a list of pairs: node ID and state */
#define EXPECTED_ID 4
#define EXPECTED_CONTEXT 24
#define EXPECTED_VOTES 32
#define EXPECTED_SIZE 40
#define NODELIST_ID 5
#define NODELIST_CONTEXT 24
#define NODELIST_RING 32
#define NODELIST_COUNT 48
#define NODELIST_NODES 56

bool votequorum_shows_quorate(const struct votequorum *vq)
{
    return votequorum_is_quorate(vq) && !vq->is_suspended;
}

/* Sends a quorum event. It lists all nodes ever seen, and a registered device as node 0 in state 0. */
void votequorum_tell_quorum(struct votequorum *vq, const struct votequorum_tracker *tracker)
{
    bool has_device = votequorum_device_has(vq, VOTEQUORUM_FLAG_DEVICE_REGISTERED);
    size_t count = vq->node_count + (has_device ? 1 : 0);
    uint8_t *bytes = outbox_to_client(vq->out, OUTBOX_EVENT, tracker->conn, QUORUM_ID,
                                      QUORUM_NODES + 8 * count, CS_ERROR_OK);

    ipc_put_u32(bytes, QUORUM_IS_QUORATE, votequorum_shows_quorate(vq));
    ipc_put_u64(bytes, QUORUM_CONTEXT, tracker->context);
    ipc_put_u32(bytes, QUORUM_COUNT, (uint32_t)count);
    for (size_t i = 0; i < vq->node_count; i++) {
        ipc_put_u32(bytes, QUORUM_NODES + 8 * i, vq->nodes[i].node_id);
        ipc_put_u32(bytes, QUORUM_NODES + 8 * i + 4, vq->nodes[i].state);
    }
}

void votequorum_tell_nodelist(struct votequorum *vq, const struct votequorum_tracker *tracker)
{
    size_t count = vq->members.count;
    uint8_t *bytes = outbox_to_client(vq->out, OUTBOX_EVENT, tracker->conn, NODELIST_ID,
                                      NODELIST_NODES + 4 * count, CS_ERROR_OK);

    ipc_put_u64(bytes, NODELIST_CONTEXT, tracker->context);
    ipc_put_ring_id(bytes, NODELIST_RING, vq->ring_id);
    ipc_put_u32(bytes, NODELIST_COUNT, (uint32_t)count);
    for (size_t i = 0; i < count; i++)
        ipc_put_u32(bytes, NODELIST_NODES + 4 * i, vq->members.ids[i]);
}

void votequorum_tell_expected(struct votequorum *vq)
{
    for (size_t i = 0; i < vq->tracker_count; i++) {
        uint8_t *bytes = outbox_to_client(vq->out, OUTBOX_EVENT, vq->trackers[i].conn, EXPECTED_ID,
                                          EXPECTED_SIZE, CS_ERROR_OK);

        ipc_put_u64(bytes, EXPECTED_CONTEXT, vq->trackers[i].context);
        ipc_put_u32(bytes, EXPECTED_VOTES, votequorum_own(vq)->expected_votes);
    }
}

void votequorum_report(struct votequorum *vq)
{
    quorum_report(vq->surroundings.quorum, votequorum_shows_quorate(vq), vq->ring_id, &vq->members, vq->out);
    for (size_t i = 0; i < vq->tracker_count; i++)
        votequorum_tell_quorum(vq, &vq->trackers[i]);
}

bool votequorum_suspend(struct votequorum *vq, struct outbox *out)
{
    /* Check the last report too, because during a synchronisation it can differ from the current count. */
    bool was_shown = votequorum_shows_quorate(vq) || quorum_is_quorate(vq->surroundings.quorum);

    vq->out = out;
    vq->is_suspended = true;
    if (!was_shown)
        return false;
    quorum_suspend(vq->surroundings.quorum, out);
    for (size_t i = 0; i < vq->tracker_count; i++)
        votequorum_tell_quorum(vq, &vq->trackers[i]);
    return true;
}

void votequorum_resume(struct votequorum *vq)
{
    vq->is_suspended = false;
}

/* ---- keys ---------------------------------------------------------------------------------------------- */

void votequorum_publish(struct votequorum *vq, const char *name, enum cmap_type type, uint32_t value)
{
    cmap_require_memory(
        cmap_store_set_number(vq->surroundings.keys, name, type, value, vq->surroundings.changes));
}
