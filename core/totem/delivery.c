/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Delivers ordered messages to the services, normally at once.
 *
 * During a synchronisation, each step delivers only one frame with messages, and the services must then say
 * whether it ended the synchronisation. The frames after that point continue messages that were incomplete
 * before the synchronisation, so all nodes must switch at the same frame. Whatever has to wait, including
 * configuration changes, is queued here.
 */
#include <assert.h>
#include <stdlib.h>

#include "common/base/alloc.h"
#include "core/totem/machine.h"

struct delivery {
    struct delivery *next;
    struct datagram *mcast; /* NULL for a configuration change */
    enum totem_change_kind kind;
    struct totem_ring_id ring;
    struct totem_nodes members;
    struct totem_nodes others; /* the nodes that left (transitional) or joined (regular) */
};

static void deliver_message(void *context, uint32_t sender, struct datagram *holder, const uint8_t *bytes,
                            size_t size)
{
    act_deliver(context, sender, holder, bytes, size);
}

static void give_frame(struct totem *m, struct datagram *mcast)
{
    struct assembly_table *table = m->sync_delivery ? &m->sync_assemblies : &m->assemblies;
    uint32_t sender = totem_node_of(mcast->bytes);
    size_t actions = m->out->list.count;
    struct totem_frame frame;

    if (!totem_frame_decode(mcast->bytes + TOTEM_MCAST_SIZE, mcast->size - TOTEM_MCAST_SIZE, TOTEM_ORDER_OURS,
                            &frame)) {
        act_note(m, LOG_WARNING, "dropped a damaged frame from node %u: its lengths do not add up", sender);
        return;
    }
    assembly_add(table, sender, &frame, mcast, deliver_message, m);
    m->delivery_paused = m->sync_delivery && m->out->list.count > actions;
}

static void give_change(struct totem *m, enum totem_change_kind kind, const struct totem_ring_id *ring,
                        const struct totem_nodes *members, const struct totem_nodes *others)
{
    if (kind == TOTEM_TRANSITIONAL) {
        act_change(m, kind, ring, members, others, NULL);
        assembly_forget(&m->assemblies, others);
        assembly_forget(&m->sync_assemblies, others);
    } else {
        act_change(m, kind, ring, members, NULL, others);
        m->sync_delivery = true;
    }
}

static struct delivery *stand_in_line(struct totem *m)
{
    struct delivery *added = q_malloc(sizeof(*added));

    added->next = NULL;
    added->mcast = NULL;
    if (m->deliveries == NULL)
        m->deliveries = added;
    else
        m->deliveries_last->next = added;
    m->deliveries_last = added;
    return added;
}

void delivery_frame(struct totem *m, struct datagram *mcast)
{
    struct delivery *added;

    /*
     * Drop frames from non-members. An unfinished message is freed when its sender leaves the ring, so a
     * non-member's would never be freed.
     */
    if (!totem_nodes_has(&m->members, totem_node_of(mcast->bytes)))
        return;
    if (m->deliveries == NULL && !m->delivery_paused) {
        give_frame(m, mcast);
        return;
    }
    added = stand_in_line(m);
    added->mcast = datagram_ref(mcast);
}

void delivery_change(struct totem *m, enum totem_change_kind kind, const struct totem_nodes *members,
                     const struct totem_nodes *others)
{
    struct delivery *added;

    if (m->deliveries == NULL && !m->delivery_paused) {
        give_change(m, kind, &m->ring, members, others);
        return;
    }
    added = stand_in_line(m);
    added->kind = kind;
    added->ring = m->ring;
    totem_nodes_copy(&added->members, members);
    totem_nodes_copy(&added->others, others);
    m->changes_in_line++;
}

static void remove_first(struct totem *m)
{
    struct delivery *first = m->deliveries;

    m->deliveries = first->next;
    if (first->mcast == NULL)
        m->changes_in_line--;
    datagram_unref(first->mcast);
    free(first);
}

void delivery_continue(struct totem *m)
{
    m->delivery_paused = false;
    while (m->deliveries != NULL && !m->delivery_paused) {
        struct delivery *first = m->deliveries;

        if (first->mcast != NULL)
            give_frame(m, first->mcast);
        else
            give_change(m, first->kind, &first->ring, &first->members, &first->others);
        remove_first(m);
    }
}

void delivery_fini(struct totem *m)
{
    while (m->deliveries != NULL)
        remove_first(m);
}
