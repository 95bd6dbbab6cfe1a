/* SPDX-License-Identifier: BSD-3-Clause */
#include <assert.h>
#include <string.h>

#include "core/totem/machine.h"

void ordering_deliver(struct totem *m)
{
    struct datagram *mcast;

    while ((mcast = store_get(m->regular, m->high_delivered + 1)) != NULL) {
        m->high_delivered++;
        /*
         * Skip messages that were resent during recovery, because they were delivered as part of the old
         * ring.
         */
        if (totem_encapsulation_of(mcast->bytes) == TOTEM_PLAIN)
            delivery_frame(m, mcast);
    }
}

void ordering_advance_aru(struct totem *m)
{
    const struct store *store = ordering_store(m);

    while (store_get(store, m->aru + 1) != NULL)
        m->aru++;
}

static void note_seq(struct totem *m, uint32_t seq)
{
    if (totem_seq_before(m->high_seq, seq))
        m->high_seq = seq;
}

/*
 * Returns the store for a message of the current ring, or NULL to drop the message. In RECOVERY a faster
 * member may already send new messages, which are kept alongside the resent ones. After a ring that was never
 * completed, `regular` still holds the messages of the previous ring, and nothing may be added to it.
 */
static struct store *store_for_ring(struct totem *m)
{
    switch (m->state) {
    case TOTEM_OPERATIONAL:
        return m->regular;
    case TOTEM_RECOVERY:
        return m->recovery;
    case TOTEM_GATHER:
        return m->saved ? NULL : m->regular;
    case TOTEM_COMMITTING:
    case TOTEM_LEFT:
        break;
    }
    return NULL;
}

void ordering_on_mcast(struct totem *m, const struct totem_mcast *mcast, const uint8_t *bytes, size_t size)
{
    struct store *store;
    struct datagram *datagram;

    if (!totem_ring_equal(&mcast->ring, &m->ring)) {
        membership_on_foreign(m, mcast->system_from, &mcast->ring, "a message of another ring");
        return;
    }
    store = store_for_ring(m);
    if (store == NULL || !store_in_window(store, mcast->seq) || store_get(store, mcast->seq) != NULL)
        return;
    datagram = datagram_new(size);
    memcpy(datagram->bytes, bytes, size);
    store_put(store, mcast->seq, datagram);
    note_seq(m, mcast->seq);
    ordering_advance_aru(m);
    if (m->state == TOTEM_OPERATIONAL)
        ordering_deliver(m);
}

void ordering_send(struct totem *m, struct datagram *datagram, enum totem_encapsulation encapsulated,
                   uint32_t seq)
{
    const struct totem_header header = {TOTEM_ORDER_OURS, TOTEM_MCAST, encapsulated, m->me, 0};
    const struct totem_mcast mcast = {
        .system_from = m->me, .seq = seq, .this_seqno = m->this_seqno, .ring = m->ring};

    /* No receiver checks this counter, so it may wrap around. */
    m->this_seqno = (int32_t)((uint32_t)m->this_seqno + 1);
    totem_encode_mcast_header(datagram->bytes, &header, &mcast);
    act_send(m, 0, datagram);
    store_put(ordering_store(m), seq, datagram);
    note_seq(m, seq);
}
