/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Recovers the old ring's messages before a new ring is used (docs/spec/totem-protocol.md section 9).
 *
 * Members of the same old ring resend the messages that some of them lack, wrapped in messages of the new
 * ring. Then each node delivers, in this order, the messages that still belong to the old ring, the
 * transitional configuration change, the remaining messages, and the regular change.
 */
#include <assert.h>
#include <string.h>

#include "core/totem/machine.h"

static const struct totem_commit_entry *entry_of(const struct totem_commit *commit, uint32_t id)
{
    for (uint32_t i = 0; i < commit->member_count; i++) {
        if (commit->members[i] == id)
            return &commit->entries[i];
    }
    return NULL;
}

static void find_who_comes_along(struct totem *m)
{
    totem_nodes_clear(&m->trans_members);
    for (uint32_t i = 0; i < m->members.count; i++) {
        const struct totem_commit_entry *entry = entry_of(&m->commit, m->members.ids[i]);

        if (entry != NULL && totem_ring_equal(&entry->ring, &m->old_ring))
            totem_nodes_add(&m->trans_members, m->members.ids[i]);
    }
}

static void queue_again(struct totem *m, const struct datagram *old)
{
    struct datagram *datagram;

    /*
     * Skip a message that would be too large to receive with a second header. That can happen if its sender
     * has a larger netmtu.
     */
    if (old->size + TOTEM_MCAST_SIZE > TOTEM_DATAGRAM_MAX)
        return;
    datagram = datagram_new(TOTEM_MCAST_SIZE + old->size);
    memcpy(datagram->bytes + TOTEM_MCAST_SIZE, old->bytes, old->size);
    datagram_queue_push(&m->recovery_queue, datagram);
}

/* Resends everything that this node has and another member of the old ring may lack. */
static void queue_old_messages(struct totem *m)
{
    bool complete = true;
    uint32_t low = m->old_high;

    for (uint32_t i = 0; i < m->trans_members.count; i++) {
        const struct totem_commit_entry *entry = entry_of(&m->commit, m->trans_members.ids[i]);

        complete = complete && entry->received_flag != 0;
        if (totem_seq_before(entry->aru, low))
            low = entry->aru;
    }
    if (complete || m->trans_members.count == 1)
        return;
    if (totem_seq_before(low, m->regular->released))
        low = m->regular->released;
    for (uint32_t seq = low + 1; totem_seq_not_after(seq, m->old_high) && store_in_window(m->regular, seq);
         seq++) {
        const struct datagram *old = store_get(m->regular, seq);

        if (old != NULL && totem_encapsulation_of(old->bytes) == TOTEM_PLAIN)
            queue_again(m, old);
    }
}

void recovery_enter(struct totem *m, struct totem_commit *commit)
{
    struct datagram *datagram;

    store_clear(m->recovery);
    datagram_queue_clear(&m->recovery_queue);
    m->commit_token_seq = ++commit->token_seq;
    if (commit != &m->commit)
        m->commit = *commit;
    m->first_token_sent = false;
    m->sending.header.type = TOTEM_COMMIT;
    m->sending.u.commit = *commit;
    datagram = act_encode(m, m->me, m->target);
    token_pass(m, datagram, true);
    m->my_token_seq = UINT32_MAX;
    find_who_comes_along(m);
    queue_old_messages(m);
    m->aru = 0;
    m->high_seq = 0;
    m->last_aru = 0;
    m->aru_unchanged = 0;
    m->seq_unchanged = 0;
    m->last_seq = 0;
    m->token_held = false;
    m->install_seq = 0;
    m->quiet_visits = 0;
    m->rotations = 0;
    m->flag_set_by_me = false;
    m->state = TOTEM_RECOVERY;
    m->counters.entered[TOTEM_RECOVERY]++;
    timer_arm(m, TIMER_TOKEN_LOSS, m->settings.token_ms);
    timer_arm(m, TIMER_TOKEN_RETRANSMIT, m->settings.token_retransmit_ms);
}

void recovery_abandon(struct totem *m)
{
    assert(m->saved);
    datagram_queue_clear(&m->recovery_queue);
    m->aru = m->old_aru;
    m->high_seq = m->old_high;
}

/* Puts a resent message back in its place among the messages of the old ring. */
static void unwrap(struct totem *m, const struct datagram *outer)
{
    struct totem_message *inner = &m->sending; /* free to use as scratch space here */
    size_t size = outer->size - TOTEM_MCAST_SIZE;
    struct datagram *datagram;

    if (totem_decode(outer->bytes + TOTEM_MCAST_SIZE, size, inner) != TOTEM_WIRE_OK ||
        inner->header.type != TOTEM_MCAST || inner->header.encapsulated != TOTEM_PLAIN ||
        inner->header.order != TOTEM_ORDER_OURS || !totem_ring_equal(&inner->u.mcast.ring, &m->old_ring) ||
        !store_in_window(m->regular, inner->u.mcast.seq) || store_get(m->regular, inner->u.mcast.seq) != NULL)
        return;
    datagram = datagram_new(size);
    memcpy(datagram->bytes, outer->bytes + TOTEM_MCAST_SIZE, size);
    store_put(m->regular, inner->u.mcast.seq, datagram);
    if (totem_seq_before(m->old_high, inner->u.mcast.seq))
        m->old_high = inner->u.mcast.seq;
    while (store_get(m->regular, m->old_aru + 1) != NULL)
        m->old_aru++;
}

/* Returns message `seq` of the new ring if it wraps a message of an old ring. Otherwise returns NULL. */
static const struct datagram *resent_message(const struct store *store, uint32_t seq)
{
    const struct datagram *mcast = store_get(store, seq);

    return mcast != NULL && totem_encapsulation_of(mcast->bytes) == TOTEM_OLD_RING ? mcast : NULL;
}

void recovery_release(struct totem *m, uint32_t seq)
{
    const struct datagram *outer;

    while (totem_seq_before(m->recovery->released, seq) &&
           (outer = resent_message(m->recovery, m->recovery->released + 1)) != NULL) {
        unwrap(m, outer);
        store_release(m->recovery, m->recovery->released + 1);
    }
}

static void unwrap_rest(struct totem *m)
{
    for (uint32_t seq = m->recovery->released + 1; totem_seq_not_after(seq, m->aru); seq++) {
        const struct datagram *outer = resent_message(m->recovery, seq);

        if (outer != NULL)
            unwrap(m, outer);
    }
}

/*
 * Delivers the old ring's messages after a gap that no node can fill. Messages from departed nodes are
 * skipped, because they may depend on what was lost.
 */
static void deliver_rest(struct totem *m)
{
    while (totem_seq_before(m->high_delivered, m->old_high)) {
        struct datagram *mcast = store_get(m->regular, ++m->high_delivered);

        if (mcast != NULL && totem_encapsulation_of(mcast->bytes) == TOTEM_PLAIN &&
            totem_nodes_has(&m->trans_members, totem_originator_of(mcast->bytes)))
            delivery_frame(m, mcast);
    }
}

/* Switches to the synchronisation's send queue. Earlier messages must not share a frame with later ones. */
static void begin_waiting(struct totem *m)
{
    packing_flush(&m->packing, outgoing_queue(m));
    m->waiting = true;
}

static void change_configuration(struct totem *m)
{
    struct totem_nodes left;
    struct totem_nodes joined;

    totem_nodes_subtract(&left, &m->members, &m->trans_members);
    totem_nodes_subtract(&joined, &m->new_members, &m->trans_members);
    notes_on_ring(m, &left, &joined);
    totem_nodes_copy(&m->members, &m->new_members);
    delivery_change(m, TOTEM_TRANSITIONAL, &m->trans_members, &left);
    begin_waiting(m);
    if (joined.count > 0) {
        packing_begin_again(&m->packing, &m->queue, &m->sent);
        packing_begin_again(&m->packing, &m->sync_queue, &m->sync_sent);
    }
    deliver_rest(m);
    delivery_change(m, TOTEM_REGULAR, &m->members, &joined);
}

/*
 * Makes the recovery store the regular store. The numbers of the new ring continue after the resent messages,
 * which have been delivered.
 */
static void take_over_store(struct totem *m)
{
    struct store *old = m->regular;

    m->regular = m->recovery;
    m->recovery = old;
    store_clear(m->recovery);
    m->high_delivered = m->regular->released;
    while (resent_message(m->regular, m->high_delivered + 1) != NULL)
        m->high_delivered++;
}

static void complete(struct totem *m)
{
    const bool is_same = totem_nodes_equal(&m->members, &m->new_members);

    m->saved = false;
    unwrap_rest(m);
    ordering_deliver(m);
    change_configuration(m);
    take_over_store(m);
    totem_nodes_copy(&m->proc, &m->members);
    totem_nodes_clear(&m->failed);
    membership_on_ring(m);
    backoff_on_ring(m, is_same);
    m->failed_to_receive = false;
    m->old_ring = m->ring;
    m->state = TOTEM_OPERATIONAL;
    m->counters.entered[TOTEM_OPERATIONAL]++;
    m->counters.gathers_in_a_row = 0;
}

/* Updates the token's retrans_flag, which says whether any node still has messages to resend. */
static void update_flag(struct totem *m, struct totem_token *token)
{
    if (m->recovery_queue.count > 0) {
        if (token->retrans_flag == 0) {
            token->retrans_flag = 1;
            m->flag_set_by_me = true;
        }
    } else if (token->retrans_flag != 0 && m->flag_set_by_me) {
        token->retrans_flag = 0;
        m->flag_set_by_me = false;
    }
}

void recovery_on_visit(struct totem *m, struct totem_token *token)
{
    update_flag(m, token);
    m->quiet_visits = token->retrans_flag == 0 ? m->quiet_visits + 1 : 0;
    if (m->quiet_visits == 2)
        m->install_seq = token->seq;
    if (m->quiet_visits >= 3 && totem_seq_not_after(m->install_seq, token->aru))
        m->rotations++;
    else
        m->rotations = 0;
    if (m->rotations == 2) {
        m->rotations = 0;
        m->quiet_visits = 0;
        complete(m);
    }
}
