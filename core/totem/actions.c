/* SPDX-License-Identifier: BSD-3-Clause */
#include <assert.h>
#include <stdarg.h>
#include <string.h>

#include "core/totem/machine.h"

void totem_actions_init(struct totem_actions *actions)
{
    *actions = (struct totem_actions){0};
    actions_init(&actions->list, sizeof(struct totem_action));
}

void totem_actions_fini(struct totem_actions *actions)
{
    actions_fini(&actions->list);
    datagram_queue_fini(&actions->held);
}

void totem_actions_reset(struct totem_actions *actions)
{
    actions_reset(&actions->list);
    datagram_queue_clear(&actions->held);
}

static struct totem_action *add_action(struct totem *m, enum totem_action_type type)
{
    struct totem_action *action = actions_add(&m->out->list);

    action->type = type;
    return action;
}

/* Keeps a datagram alive until the actions are reset. Takes over the caller's reference. */
static void hold(struct totem *m, struct datagram *datagram)
{
    datagram_queue_push(&m->out->held, datagram);
}

void act_send(struct totem *m, uint32_t target, struct datagram *datagram)
{
    struct totem_action *action;

    if (backoff_is_silent(m) && totem_type_of(datagram->bytes) != TOTEM_HOLD_CANCEL)
        return;
    m->counters.sent[totem_type_of(datagram->bytes)]++;
    hold(m, datagram_ref(datagram));
    action = add_action(m, TOTEM_ACT_SEND);
    action->node_id = target;
    action->bytes = datagram->bytes;
    action->size = datagram->size;
}

struct datagram *act_encode(struct totem *m, uint32_t node_id, uint32_t target)
{
    struct datagram *datagram;

    m->sending.header.order = TOTEM_ORDER_OURS;
    m->sending.header.encapsulated = TOTEM_NOT_MCAST;
    m->sending.header.node_id = node_id;
    m->sending.header.target_id = target;
    datagram = datagram_new(totem_encoded_size(&m->sending));
    totem_encode(datagram->bytes, &m->sending);
    return datagram;
}

void act_multicast(struct totem *m, uint32_t node_id, bool to_myself)
{
    struct datagram *datagram = act_encode(m, node_id, 0);

    act_send(m, 0, datagram);
    if (to_myself)
        datagram_queue_push(&m->loopback, datagram_ref(datagram));
    datagram_unref(datagram);
}

void act_deliver(struct totem *m, uint32_t sender, struct datagram *holder, const uint8_t *bytes, size_t size)
{
    struct totem_action *action;

    hold(m, datagram_ref(holder));
    action = add_action(m, TOTEM_ACT_DELIVER);
    action->node_id = sender;
    action->bytes = bytes;
    action->size = size;
}

void act_change(struct totem *m, enum totem_change_kind kind, const struct totem_ring_id *ring,
                const struct totem_nodes *members, const struct totem_nodes *left,
                const struct totem_nodes *joined)
{
    const struct totem_nodes *lists[] = {members, left, joined};
    uint32_t starts[3] = {0};
    uint32_t count = 0;
    struct datagram *holder;
    struct totem_action *action;
    uint32_t *ids;

    assert(members != NULL);
    for (size_t i = 0; i < 3; i++) {
        starts[i] = count;
        count += lists[i] != NULL ? lists[i]->count : 0;
    }
    holder = datagram_new(sizeof(uint32_t) * count);
    hold(m, holder);
    /* The cast is aligned, because `bytes` follows two 32-bit fields in a block from malloc(). */
    ids = (uint32_t *)(void *)holder->bytes;
    for (size_t i = 0; i < 3; i++) {
        if (lists[i] != NULL)
            memcpy(ids + starts[i], lists[i]->ids, lists[i]->count * sizeof(uint32_t));
    }
    action = add_action(m, TOTEM_ACT_CHANGE);
    action->kind = kind;
    action->ring = *ring;
    action->members = ids + starts[0];
    action->left = ids + starts[1];
    action->joined = ids + starts[2];
    action->member_count = members->count;
    action->left_count = left != NULL ? left->count : 0;
    action->joined_count = joined != NULL ? joined->count : 0;
}

void act_persist(struct totem *m, uint64_t ring_seq)
{
    add_action(m, TOTEM_ACT_PERSIST)->ring_seq = ring_seq;
}

void act_drain(struct totem *m)
{
    add_action(m, TOTEM_ACT_DRAIN);
}

void act_delay(struct totem *m, uint32_t us)
{
    add_action(m, TOTEM_ACT_DELAY)->us = us;
}

void act_note(struct totem *m, int priority, const char *format, ...)
{
    struct totem_action *action = add_action(m, TOTEM_ACT_NOTE);
    va_list arguments;

    action->priority = priority;
    va_start(arguments, format);
    action->text = actions_put_text(&m->out->list, format, arguments);
    va_end(arguments);
}
