/* SPDX-License-Identifier: BSD-3-Clause */
/* Implements the services of device.h, and builds the messages that both device models send. */
#include "tests/sim/cluster/device.h"

#include "tests/sim/cluster/arbiter_host.h"
#include "tests/sim/cluster/core.h"
#include "tests/sim/cluster/network.h"
#include "tests/sim/cluster/node.h"

/* Returns whether the device is blocked in a poll of a hung core. The rest of its step then has no effect. */
static bool waits_for_core(const struct node *node)
{
    return node->device_polls && node->device_paused;
}

struct arbiter_host *device_arbiter(struct node *node, uint32_t address)
{
    struct world *world = node->world;

    if (node->cluster->one_address) {
        address = arbiter_host_address(world);
    }
    return &world->hosts[address % world->host_count];
}

void device_connect(struct node *node, uint32_t address)
{
    struct arbiter_host *host = device_arbiter(node, address);

    node->conn = waits_for_core(node) ? NULL : network_connect(node, host, 0, 0);
}

uint32_t device_some_address(struct node *node)
{
    return node->world->several ? device_random(node, node->world->host_count) : 0;
}

void device_start_tls(struct node *node)
{
    if (node->conn != NULL) {
        network_device_send(node->conn, CHUNK_HELLO, NULL, 0);
    }
}

void device_send(struct node *node, const struct wire_message *message)
{
    struct q_buf *buf = &node->world->encoded;

    if (node->conn == NULL || waits_for_core(node)) {
        return;
    }
    q_buf_reset(buf);
    wire_encode(buf, message);
    if (message->type != WIRE_ECHO_REQUEST) {
        NOTE(node->world, node, "> %s #%u", wire_type_name(message->type), message->seq);
    }
    network_device_send(node->conn, CHUNK_DATA, q_buf_bytes(buf), buf->size);
}

void device_send_bytes(struct node *node, const uint8_t *bytes, size_t size)
{
    if (node->conn != NULL && !waits_for_core(node)) {
        network_device_send(node->conn, CHUNK_DATA, bytes, size);
    }
}

void device_close(struct node *node, bool clean_shutdown)
{
    struct conn *conn = node->conn;

    if (clean_shutdown && node->ops->ours && node->view.cast && !node->view.relapsed) {
        world_fail(node->world, "VOTE", "%s: node %u shuts down cleanly while its votequorum counts YES",
                   node->cluster->name, node->id);
    }
    if (conn != NULL) {
        node->conn = NULL;
        NOTE(node->world, node, "closes its connection");
        network_device_close(conn, clean_shutdown && !waits_for_core(node));
    }
}

static void wait_for_core(struct node *node, bool cast, struct wire_ring_id ring)
{
    node->device_polls = true;
    node->late_cast = cast;
    node->late_ring = ring;
    if (node->device == NULL || node->device_paused) {
        return;
    }
    NOTE(node->world, node, "device waits for an answer of its core");
    node->device_paused = true;
    node->device_resume_ms = node->core_resume_ms;
    /* Our core does not count a poll that has waited too long; upstream's does. */
    if (node->cluster->core == &core_model && !node->ops->ours) {
        node->tainted = node->view.cast || cast;
    }
}

bool device_poll(struct node *node, bool cast, struct wire_ring_id ring)
{
    bool accepted;

    if (node->core_hangs) {
        wait_for_core(node, cast, ring);
        return false;
    }
    accepted = node->cluster->core->poll(node, cast, ring);
    if (accepted && !cast) {
        node->tainted = false;
    }
    return accepted;
}

uint32_t device_random(struct node *node, uint32_t below)
{
    return prng_below(&node->world->prng, below);
}

void device_unregister(struct node *node)
{
    node->cluster->core->unregister(node);
    node->tainted = false;
}

/*
 * Clears node->tainted, unless a pause has just ended. In that case the verdict has waited in the socket for
 * an unknown time.
 */
void device_fresh_verdict(struct node *node)
{
    uint64_t now_ms = node->world->now_ms;

    node->tainted = now_ms == node->device_resume_ms || now_ms == node->resume_ms;
}

void device_keeps_vote(struct node *node)
{
    if (node->view.cast) {
        node->tainted = true;
    }
}

void device_fatal(struct node *node, const char *why)
{
    world_fail(node->world, "NO-KILL", "%s node %u: a stock device would have ended: %s", node->cluster->name,
               node->id, why);
}

void device_message(struct wire_message *message, enum wire_type type, uint32_t seq)
{
    message->type = type;
    message->present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER);
    message->seq = seq;
}

uint32_t device_heartbeat_ms(const struct node *node)
{
    const struct cluster_settings *settings = &node->cluster->settings;

    if (node->ops == &device_agent) {
        return device_agent_heartbeat_ms(node);
    }
    return settings->heartbeat_ms;
}

void device_init_message(const struct node *node, struct wire_message *message, uint32_t seq,
                         struct wire_ring_id ring)
{
    const struct cluster_settings *settings = &node->cluster->settings;

    device_message(message, WIRE_INIT, seq);
    message->present |= WIRE_HAS(WIRE_TLV_SUPPORTED_MESSAGES) | WIRE_HAS(WIRE_TLV_SUPPORTED_OPTIONS) |
                        WIRE_HAS(WIRE_TLV_NODE_ID) | WIRE_HAS(WIRE_TLV_DECISION_ALGORITHM) |
                        WIRE_HAS(WIRE_TLV_HEARTBEAT_INTERVAL) | WIRE_HAS(WIRE_TLV_TIE_BREAKER) |
                        WIRE_HAS(WIRE_TLV_RING_ID);
    message->u.init = (struct wire_init){.node_id = node->id,
                                         .algorithm = (uint32_t)settings->algorithm,
                                         .heartbeat_ms = device_heartbeat_ms(node),
                                         .tie_breaker = settings->tie_breaker,
                                         .ring_id = ring,
                                         .supported_messages = {NULL, 1},
                                         .supported_options = {NULL, 1}};
}

void device_list_message(const struct node *node, struct wire_message *message, uint32_t seq,
                         enum wire_node_list_type type, node_mask nodes)
{
    struct wire_node_list *list = &message->u.node_list;

    device_message(message, WIRE_NODE_LIST, seq);
    message->present |= WIRE_HAS(WIRE_TLV_NODE_LIST_TYPE);
    list->list_type = type;
    list->heuristics = WIRE_HEURISTICS_UNDEFINED;
    list->node_count = 0;
    for (unsigned i = 0; i < node->cluster->node_count; i++) {
        if (nodes & (1u << i)) {
            list->nodes[list->node_count++] = (struct wire_node_info){.node_id = node->cluster->nodes[i].id};
        }
    }
}
