/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Connects the ring to the services: dispatches delivered messages and membership changes, and sends the
 * services' messages.
 */
#include <assert.h>
#include <string.h>

#include "common/base/alloc.h"
#include "core/services/cpg/wire.h"
#include "core/services/ipc_wire.h"
#include "core/stack/stack_internal.h"
#include "core/totem/frame.h"

#define GROUP_SERVICES "a"
#define GROUP_SYNC "sync"
#define PREFIX_SIZE_MAX 16

void ring_step(struct stack *stack, struct totem_event *event)
{
    enum q_err err;

    event->now_ms = stack->now_ms;
    event->random = stack->random;
    err = totem_step(stack->totem, event, &stack->out->ring);
    assert(err == Q_OK);
}

void ring_synced(struct stack *stack)
{
    stack->synced_is_due = false;
    ring_step(stack, &(struct totem_event){.type = TOTEM_EV_SYNCED});
}

/* ---- to the ring --------------------------------------------------------------------------------------- */

/* Queues a message in the ring. Returns Q_ERR_AGAIN if there is no room. */
static enum q_err send(struct stack *stack, const char *group, struct totem_part head, struct totem_part body)
{
    uint8_t prefix[PREFIX_SIZE_MAX];
    struct totem_part parts[] = {{prefix, totem_group_prefix_size(group)}, head, body};
    struct totem_event event = {.type = TOTEM_EV_MESSAGE,
                                .now_ms = stack->now_ms,
                                .random = stack->random,
                                .u.message = {parts, body.size > 0 ? 3 : 2}};

    totem_group_prefix_encode(prefix, group);
    return totem_step(stack->totem, &event, &stack->out->ring);
}

static void send_queued(struct stack *stack, const char *group, struct message_queue *queue)
{
    while (queue->first != NULL) {
        const struct queued_message *item = queue->first;
        enum q_err err =
            send(stack, group, (struct totem_part){item->bytes, item->size}, (struct totem_part){NULL, 0});

        if (err == Q_ERR_AGAIN)
            break;
        assert(err == Q_OK);
        message_queue_remove_first(queue);
    }
}

/*
 * Even synchronisation messages go through a backlog. Totem's queue may still be full of messages from
 * earlier rings, in which this node never got to send.
 */
void ring_send_sync(struct stack *stack, const uint8_t *bytes, size_t size)
{
    q_require_memory(message_queue_add(&stack->sync_backlog, bytes, size, NULL, 0, true));
    send_queued(stack, GROUP_SYNC, &stack->sync_backlog);
}

static void count_sent(struct stack *stack, uint32_t id)
{
    if (id >> 16 < SERVICE_COUNT && (id & 0xffff) < STACK_FUNCTIONS_MAX)
        stack->counters[id >> 16][id & 0xffff].sent++;
    stack->counters_changed = true;
}

void ring_multicast(struct stack *stack, const struct outbox_item *item)
{
    struct totem_part head = {outbox_head_of(&stack->out->services, item), item->head_size};
    struct totem_part body = {item->body, item->body_size};
    enum q_err err = Q_ERR_AGAIN;

    /*
     * If this node's config_version is outdated, drop its CPG join list. The node leaves before the
     * synchronisation ends, and upstream nodes would keep its processes in their groups.
     */
    if (stack->is_outdated && ipc_get_u32(head.bytes, 0) == service_message_id(SERVICE_CPG, CPG_JOIN_LIST))
        return;
    count_sent(stack, ipc_get_u32(head.bytes, 0));
    if (stack->backlog.first == NULL)
        err = send(stack, GROUP_SERVICES, head, body);
    if (err == Q_ERR_AGAIN)
        q_require_memory(message_queue_add(&stack->backlog, head.bytes, head.size, body.bytes, body.size,
                                           item->for_this_ring));
    else
        assert(err == Q_OK);
}

void ring_send_backlog(struct stack *stack)
{
    send_queued(stack, GROUP_SYNC, &stack->sync_backlog);
    if (!stack->synchronising)
        send_queued(stack, GROUP_SERVICES, &stack->backlog);
}

/* ---- from the ring ------------------------------------------------------------------------------------- */

static void give_to_service(struct stack *stack, uint32_t sender, const uint8_t *bytes, size_t size)
{
    uint32_t id = size >= SERVICE_MESSAGE_HEADER_SIZE ? ipc_get_u32(bytes, 0) : UINT32_MAX;
    uint32_t service = id >> 16;

    if (service >= SERVICE_COUNT) {
        outbox_note(&stack->out->services, SERVICE_MAIN, LOG_DEBUG,
                    "ignored a message from node %u (%zu bytes) for service %u, which is not running here",
                    sender, size, service);
        return;
    }
    if ((id & 0xffff) < STACK_FUNCTIONS_MAX)
        stack->counters[service][id & 0xffff].received++;
    stack->counters_changed = true;
    stack_service_step(stack, (enum service_id)service,
                       &(struct service_event){
                           .type = SERVICE_EV_DELIVERED,
                           .u.delivered = {sender, TOTEM_ORDER_OURS, bytes, size},
                       });
    if (id == service_message_id(SERVICE_CFG, CFG_MESSAGE_SHUTDOWN) && stack->votequorum != NULL)
        votequorum_peer_ends(stack->votequorum, sender);
}

static void on_deliver(struct stack *stack, const struct totem_action *action)
{
    struct totem_groups groups;

    if (!totem_groups_decode(action->bytes, action->size, TOTEM_ORDER_OURS, &groups)) {
        outbox_note(&stack->out->services, SERVICE_TOTEM, LOG_WARNING,
                    "dropped a truncated message from node %u", action->node_id);
        return;
    }
    if (totem_groups_has(&groups, GROUP_SYNC))
        sync_driver_on_message(stack, action->node_id, groups.body, groups.body_size);
    if (totem_groups_has(&groups, GROUP_SERVICES))
        give_to_service(stack, action->node_id, groups.body, groups.body_size);
}

static void on_change(struct stack *stack, const struct totem_action *change)
{
    stack->synchronising = true;
    stack->synced_is_due = false;
    switch (change->kind) {
    case TOTEM_TRANSITIONAL:
        sync_driver_abort(stack);
        node_set_assign(&stack->transitional, change->members, change->member_count);
        break;
    case TOTEM_REGULAR:
        message_queue_drop_obsolete(&stack->backlog);
        message_queue_clear(&stack->sync_backlog);
        sync_driver_begin(stack, change);
        overdue_on_ring(stack);
        break;
    }
}

void ring_carry_out(struct stack *stack, const struct totem_action *action)
{
    switch (action->type) {
    case TOTEM_ACT_DELIVER:
        on_deliver(stack, action);
        break;
    case TOTEM_ACT_CHANGE:
        on_change(stack, action);
        break;
    case TOTEM_ACT_SEND:
    case TOTEM_ACT_PERSIST:
    case TOTEM_ACT_DELAY:
    case TOTEM_ACT_DRAIN:
    case TOTEM_ACT_NOTE:
        break; /* the shell carries these out */
    }
}
