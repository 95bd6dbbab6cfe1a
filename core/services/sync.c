/* SPDX-License-Identifier: BSD-3-Clause */
#include <assert.h>
#include <string.h>

#include "core/services/sync.h"

void sync_init(struct sync *sync, enum totem_order order, uint64_t services)
{
    *sync = (struct sync){.order = order, .services = services};
}

void sync_fini(struct sync *sync)
{
    node_set_fini(&sync->members);
    node_set_fini(&sync->transitional);
    node_set_fini(&sync->heard);
}

static struct sync_action *add(struct actions *out, enum sync_action_type type)
{
    struct sync_action *action = actions_add(out);

    action->type = type;
    return action;
}

static bool is_ours(const struct sync *sync, uint32_t service)
{
    return (sync->services >> service & 1) != 0;
}

static void call(const struct sync *sync, struct actions *out, enum sync_action_type what, uint32_t service)
{
    if (is_ours(sync, service))
        add(out, what)->service = service;
}

static void send(const struct sync *sync, struct actions *out, enum sync_message_type type)
{
    struct sync_message message = {.type = type, .ring_id = sync->ring_id, .services = sync->services};
    uint8_t bytes[SYNC_MESSAGE_SIZE_MAX];
    size_t size = sync_message_encode(&message, sync->order, bytes);

    add(out, SYNC_ACT_SEND)->bytes = actions_put(out, bytes, size);
}

/* ---- one service after the other ---- */

static void enter_barrier(struct sync *sync, struct actions *out)
{
    sync->state = SYNC_BARRIER_WAIT;
    send(sync, out, SYNC_BARRIER);
}

/* Starts the next service that any member has, at or after `from`. If none is left, reports completion. */
static void enter_process(struct sync *sync, struct actions *out, uint32_t from)
{
    node_set_fini(&sync->heard);
    sync->current = from;
    while (sync->current < SYNC_SERVICES_MAX && (sync->all_services >> sync->current & 1) == 0)
        sync->current++;
    if (sync->current == SYNC_SERVICES_MAX) {
        sync->state = SYNC_IDLE;
        add(out, SYNC_ACT_COMPLETE);
        return;
    }
    sync->state = SYNC_PROCESS;
    call(sync, out, SYNC_ACT_PROCESS, sync->current);
    if (!is_ours(sync, sync->current))
        enter_barrier(sync, out);
}

static void abort_sync(struct sync *sync, struct actions *out)
{
    if (sync->state == SYNC_PROCESS || sync->state == SYNC_BARRIER_WAIT)
        call(sync, out, SYNC_ACT_ABORT, sync->current);
    sync->state = SYNC_IDLE;
}

/* ---- events -------------------------------------------------------------------------------------------- */

static void on_begin(struct sync *sync, const struct sync_event *event, struct actions *out)
{
    abort_sync(sync, out);
    sync->ring_id = event->u.begin.ring_id;
    node_set_fini(&sync->heard);
    node_set_assign(&sync->members, event->u.begin.members, event->u.begin.member_count);
    node_set_assign(&sync->transitional, event->u.begin.transitional, event->u.begin.transitional_count);
    node_set_intersect(&sync->transitional, &sync->members);
    sync->all_services = sync->services;
    sync->state = SYNC_BUILD;
    send(sync, out, SYNC_SERVICES);
    for (uint32_t service = 0; service < SYNC_SERVICES_MAX; service++)
        call(sync, out, SYNC_ACT_INIT, service);
}

/* Notes that a node has sent the expected message. Returns true once all members have. */
static bool mark_received(struct sync *sync, uint32_t sender)
{
    node_set_add(&sync->heard, sender);
    return node_set_is_subset(&sync->members, &sync->heard);
}

static void on_services(struct sync *sync, uint32_t sender, uint64_t services, struct actions *out)
{
    if (sync->state != SYNC_BUILD)
        return;
    sync->all_services |= services;
    if (mark_received(sync, sender))
        enter_process(sync, out, 0);
}

/*
 * Counts a barrier message. This node's own message is expected too, so no node continues before it has
 * finished with the service.
 */
static void on_barrier(struct sync *sync, uint32_t sender, struct actions *out)
{
    if (sync->state != SYNC_PROCESS && sync->state != SYNC_BARRIER_WAIT)
        return;
    if (mark_received(sync, sender) && sync->state == SYNC_BARRIER_WAIT) {
        call(sync, out, SYNC_ACT_ACTIVATE, sync->current);
        enter_process(sync, out, sync->current + 1);
    }
}

static void on_delivered(struct sync *sync, const struct sync_event *event, struct actions *out)
{
    uint32_t sender = event->u.delivered.sender;
    struct sync_message message;
    enum q_err err = sync_message_decode(event->u.delivered.bytes, event->u.delivered.size,
                                         event->u.delivered.order, &message);

    if (sync->state == SYNC_IDLE || (err == Q_OK && !totem_ring_equal(&message.ring_id, &sync->ring_id)))
        return;
    if (err != Q_OK || !node_set_has(&sync->members, sender)) {
        add(out, SYNC_ACT_IGNORED)->node_id = sender;
        return;
    }
    if (message.type == SYNC_BARRIER)
        on_barrier(sync, sender, out);
    else
        on_services(sync, sender, message.services, out);
}

void sync_step(struct sync *sync, const struct sync_event *event, struct actions *out)
{
    actions_reset(out);
    switch (event->type) {
    case SYNC_EV_BEGIN:
        on_begin(sync, event, out);
        break;
    case SYNC_EV_DELIVERED:
        on_delivered(sync, event, out);
        break;
    case SYNC_EV_DONE:
        assert(sync->state == SYNC_PROCESS);
        enter_barrier(sync, out);
        break;
    case SYNC_EV_ABORT:
        abort_sync(sync, out);
        break;
    }
}
