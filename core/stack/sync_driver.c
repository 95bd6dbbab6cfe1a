/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Drives the services through a synchronisation: carries out the actions of sync.h, and passes their answers
 * back.
 */
#include "core/stack/stack_internal.h"

static void call(struct stack *stack, uint32_t service, enum service_event_type type)
{
    const struct sync *sync = &stack->sync;
    struct service_event event = {.type = type};

    if (type == SERVICE_EV_SYNC_INIT) {
        event.u.init.ring_id = sync->ring_id;
        event.u.init.members = &sync->members;
        event.u.init.transitional = &sync->transitional;
    }
    stack_service_step(stack, (enum service_id)service, &event);
}

static void on_complete(struct stack *stack)
{
    stack->synchronising = false;
    stack->synced_is_due = true;
    outbox_note(&stack->out->services, SERVICE_MAIN, LOG_NOTICE,
                "Completed service synchronization, ready to provide service.");
    if (!stack->was_ready) {
        stack->was_ready = true;
        outbox_task(&stack->out->services, OUTBOX_READY, 0, NULL);
    }
}

static void step(struct stack *stack, const struct sync_event *event)
{
    struct actions *actions = &stack->sync_actions;

    sync_step(&stack->sync, event, actions);
    for (size_t i = 0; i < actions->count; i++) {
        const struct sync_action *action = actions_at(actions, i);

        switch (action->type) {
        case SYNC_ACT_SEND:
            ring_send_sync(stack, actions_bytes(actions, action->bytes), action->bytes.size);
            break;
        case SYNC_ACT_INIT:
            call(stack, action->service, SERVICE_EV_SYNC_INIT);
            break;
        case SYNC_ACT_PROCESS:
            call(stack, action->service, SERVICE_EV_SYNC_PROCESS);
            break;
        case SYNC_ACT_ACTIVATE:
            if (action->service == SERVICE_VOTEQUORUM)
                overdue_on_votes_counted(stack);
            call(stack, action->service, SERVICE_EV_SYNC_ACTIVATE);
            break;
        case SYNC_ACT_ABORT:
            call(stack, action->service, SERVICE_EV_SYNC_ABORT);
            break;
        case SYNC_ACT_COMPLETE:
            on_complete(stack);
            break;
        case SYNC_ACT_IGNORED:
            outbox_note(&stack->out->services, SERVICE_SYNC, LOG_DEBUG,
                        "ignored a message from node %u: it is not a member, or the message is damaged",
                        action->node_id);
            break;
        }
    }
}

void sync_driver_begin(struct stack *stack, const struct totem_action *change)
{
    step(stack, &(struct sync_event){
                    .type = SYNC_EV_BEGIN,
                    .u.begin = {change->ring, change->members, change->member_count, stack->transitional.ids,
                                stack->transitional.count},
                });
}

void sync_driver_abort(struct stack *stack)
{
    step(stack, &(struct sync_event){.type = SYNC_EV_ABORT});
}

void sync_driver_on_message(struct stack *stack, uint32_t sender, const uint8_t *bytes, size_t size)
{
    step(stack, &(struct sync_event){
                    .type = SYNC_EV_DELIVERED,
                    .u.delivered = {sender, TOTEM_ORDER_OURS, bytes, size},
                });
}

void sync_driver_on_done(struct stack *stack, uint32_t service)
{
    if (stack->sync.state == SYNC_PROCESS && stack->sync.current == service)
        step(stack, &(struct sync_event){.type = SYNC_EV_DONE});
}
