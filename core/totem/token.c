/* SPDX-License-Identifier: BSD-3-Clause */
#include <assert.h>

#include "core/totem/machine.h"

/* A survey starts when a message has been missing for this long, although the token passes. */
#define STALL_MS 5000
/*
 * A node that keeps missing a message waits this many consensus timeouts beyond STALL_MS before it leaves the
 * ring. That gives a survey time to find the broken path.
 */
#define FAIL_RECV_TIMEOUTS 6
/*
 * After a node has resent a message this many times, it leaves further requests on the token, so that the
 * next node resends the message too.
 */
#define REPEATS_ALONE 2

void token_pass(struct totem *m, struct datagram *token, bool forward)
{
    datagram_unref(m->last_token);
    m->last_token = token;
    if (forward)
        token_resend(m);
}

void token_resend(struct totem *m)
{
    if (m->delay.kind == DELAY_ANSWER)
        m->delay.kind = DELAY_NONE;
    if (m->last_token == NULL)
        return;
    if (m->target != m->me) {
        act_send(m, m->target, m->last_token);
        return;
    }
    datagram_queue_push(&m->loopback, datagram_ref(m->last_token));
}

/* Counts the visits for which the ring has been idle, and decides whether the token is to be held. */
static void notice_idleness(struct totem *m, const struct totem_token *token)
{
    uint32_t idle_visits = m->settings.seqno_unchanged_const;

    if (token->seq == m->last_seq) {
        m->seq_unchanged++;
        if (!timer_armed(m, TIMER_MERGE))
            timer_arm(m, TIMER_MERGE, m->settings.merge_ms);
    } else {
        timer_stop(m, TIMER_MERGE);
        timer_stop(m, TIMER_HOLD);
        m->seq_unchanged = 0;
    }
    m->last_seq = token->seq;
    m->token_held = i_am_representative(m) ? m->seq_unchanged > idle_visits : m->seq_unchanged >= idle_visits;
}

/* Frees the messages that all nodes are known to have, because nobody will request them again. */
static void release_messages(struct totem *m, const struct totem_token *token)
{
    uint32_t seq = token->aru;

    if (totem_seq_before(m->last_aru, seq))
        seq = m->last_aru;
    if (m->state == TOTEM_RECOVERY)
        recovery_release(m, seq);
    else
        store_release(m->regular, totem_seq_before(m->high_delivered, seq) ? m->high_delivered : seq);
}

/*
 * Resends the requested messages that this node has, and removes them from the token's retransmit list. If a
 * request keeps coming back, the requester may not hear us. We then leave it on the list for other nodes to
 * serve too.
 */
static uint32_t serve_requests(struct totem *m, struct totem_token *token, uint32_t allowed)
{
    struct store *store = ordering_store(m);
    uint32_t sent = 0;
    uint32_t kept = 0;

    for (uint32_t i = 0; i < token->retransmit_count; i++) {
        const struct totem_retransmit *wanted = &token->retransmits[i];
        struct datagram *mcast =
            totem_ring_equal(&wanted->ring, &m->ring) ? store_get(store, wanted->seq) : NULL;

        if (mcast != NULL && sent < allowed) {
            act_send(m, 0, mcast);
            sent++;
            if (store_miss(store, wanted->seq) <= REPEATS_ALONE)
                continue;
        }
        token->retransmits[kept++] = *wanted;
    }
    token->retransmit_count = kept;
    m->counters.retransmitted += sent;
    return sent;
}

static bool is_requested(const struct totem_token *token, uint32_t seq)
{
    for (uint32_t i = 0; i < token->retransmit_count; i++) {
        if (token->retransmits[i].seq == seq)
            return true;
    }
    return false;
}

/*
 * Requests the messages that have been missing for miss_count_const visits. Before that, they may only be
 * late.
 */
static void request_missing(struct totem *m, struct totem_token *token)
{
    struct store *store = ordering_store(m);

    for (uint32_t seq = m->aru + 1; totem_seq_not_after(seq, token->seq) && store_in_window(store, seq) &&
                                    token->retransmit_count < TOTEM_RETRANSMITS_MAX;
         seq++) {
        if (store_get(store, seq) != NULL)
            continue;
        if (store_miss(store, seq) >= m->settings.miss_count_const && !is_requested(token, seq))
            token->retransmits[token->retransmit_count++] = (struct totem_retransmit){m->ring, seq};
    }
}

static uint32_t send_messages(struct totem *m, struct totem_token *token, uint32_t allowed)
{
    bool recovering = m->state == TOTEM_RECOVERY;
    struct datagram_queue *queue = recovering ? &m->recovery_queue : outgoing_queue(m);
    const struct store *store = ordering_store(m);
    uint32_t sent = 0;

    while (sent < allowed && queue->count > 0 && store_in_window(store, token->seq + 1) &&
           store_get(store, token->seq + 1) == NULL) {
        if (!recovering)
            packing_keep(m->waiting ? &m->sync_sent : &m->sent, datagram_queue_at(queue, 0));
        token->seq++;
        ordering_send(m, datagram_queue_pop(queue), recovering ? TOTEM_OLD_RING : TOTEM_PLAIN, token->seq);
        sent++;
    }
    ordering_advance_aru(m);
    return sent;
}

/* Lowers the ring's aru to what this node has, or raises it again if this node had lowered it. */
static void update_aru(const struct totem *m, struct totem_token *token)
{
    if (totem_seq_before(m->aru, token->aru) || token->aru_node == m->me || token->aru_node == 0) {
        token->aru = m->aru;
        token->aru_node = token->aru == token->seq ? 0 : m->me;
    }
}

/*
 * Returns false if this node has failed to receive messages for too long. It checks the elapsed time as well
 * as the number of visits, because a fast token makes fail_recv_const visits in a fraction of a second.
 */
static bool check_aru(struct totem *m, const struct totem_token *token, uint32_t aru_before)
{
    uint64_t stalled_ms;

    if (token->aru != aru_before || token->aru_node == 0) {
        m->aru_unchanged = 0;
        return true;
    }
    if (m->aru_unchanged++ == 0)
        m->aru_unchanged_ms = m->now_ms;
    stalled_ms = m->now_ms - m->aru_unchanged_ms;
    if (stalled_ms >= STALL_MS)
        survey_on_stall(m);
    if (stalled_ms < STALL_MS + FAIL_RECV_TIMEOUTS * (uint64_t)m->settings.consensus_ms)
        return true;
    return m->aru_unchanged <= m->settings.fail_recv_const || token->aru_node != m->me;
}

static void keep_token(struct totem *m, const struct totem_token *token, bool forward)
{
    struct datagram *datagram;

    m->seq_passed = token->seq;
    m->sending.header.type = TOTEM_TOKEN;
    m->sending.u.token = *token;
    datagram = act_encode(m, m->me, m->target);
    token_pass(m, datagram, forward);
}

static void arm_timers(struct totem *m, bool forward)
{
    uint32_t heartbeat_ms = totem_settings_heartbeat_ms(&m->settings);

    timer_arm(m, TIMER_TOKEN_LOSS, m->settings.token_ms);
    timer_arm(m, TIMER_TOKEN_RETRANSMIT, m->settings.token_retransmit_ms);
    if (m->settings.token_warning_percent > 0)
        timer_arm(m, TIMER_TOKEN_WARNING,
                  (uint32_t)((uint64_t)m->settings.token_ms * m->settings.token_warning_percent / 100));
    if (i_am_representative(m) && m->token_held)
        timer_arm(m, TIMER_HOLD, m->settings.hold_ms);
    if (forward && heartbeat_ms > 0)
        timer_arm(m, TIMER_HEARTBEAT, heartbeat_ms);
    else
        timer_stop(m, TIMER_HEARTBEAT);
}

/*
 * Carries out one visit of the token, in the same order as all nodes (docs/spec/totem-protocol.md section
 * 5.3).
 */
static void visit(struct totem *m, struct totem_token *token)
{
    uint32_t aru_before = m->last_aru;
    uint32_t allowed;
    uint32_t sent;
    uint32_t sent_new;
    bool forward = !(i_am_representative(m) && m->token_held);
    bool alone = token->seq == m->seq_passed;

    m->last_aru = token->aru;
    m->backlog_now =
        (uint32_t)(m->state == TOTEM_RECOVERY ? m->recovery_queue.count : outgoing_queue(m)->count);
    allowed = flow_allowance(&m->settings, token->fcc, token->backlog, m->backlog_now, m->backlog_last);
    sent = serve_requests(m, token, allowed);
    allowed -= sent;
    request_missing(m, token);
    if (m->settings.cancel_token_hold_on_retransmit && m->token_held &&
        (token->retransmit_count > 0 || sent > 0)) {
        m->token_held = false;
        forward = true;
    }
    /*
     * Limit the unreleased messages to the store's size divided by the number of members. In a recovery, each
     * member may resend all of them, and an upstream node must store every copy.
     */
    allowed = flow_window_guard(&m->settings,
                                m->state == TOTEM_RECOVERY || m->members.count == 0 ? 1 : m->members.count,
                                ordering_store(m)->released, token->seq, allowed);
    sent_new = send_messages(m, token, allowed);
    sent += sent_new;
    token->fcc += sent - m->sent_last_visit;
    token->backlog += m->backlog_now - m->backlog_last;
    m->sent_last_visit = sent;
    m->backlog_last = m->backlog_now;
    update_aru(m, token);
    if (!check_aru(m, token, aru_before)) {
        membership_fail_to_receive(m);
        return;
    }
    m->my_token_seq = token->token_seq++;
    if (m->state == TOTEM_RECOVERY)
        recovery_on_visit(m, token);
    keep_token(m, token,
               forward && !(alone && token_delay_after_visit(m, token, sent_new, allowed - sent_new)));
    if (m->state == TOTEM_OPERATIONAL)
        ordering_deliver(m);
    arm_timers(m, forward);
}

uint32_t token_visit_on(struct totem *m, struct totem_token *token, uint32_t allowed)
{
    /*
     * There is no need to check the window again. The check at the start of the visit covered all of
     * `allowed`.
     */
    uint32_t sent = send_messages(m, token, allowed);

    token->fcc += sent;
    m->sent_last_visit += sent;
    update_aru(m, token);
    keep_token(m, token, false);
    ordering_deliver(m);
    return sent;
}

/*
 * Returns whether the token belongs to our ring and is not a duplicate. token_seq wraps around every few days
 * on a busy ring. Just after that, a duplicate that was delayed for some seconds looks new by its token_seq,
 * but its message number shows that it is old.
 */
static bool is_new(const struct totem *m, const struct totem_token *token)
{
    return totem_ring_equal(&token->ring, &m->ring) && totem_seq_before(m->my_token_seq, token->token_seq) &&
           !totem_seq_before(token->seq, m->last_seq);
}

void token_on_receive(struct totem *m, struct totem_token *token)
{
    /* Process a delayed token first. Only then can is_new() tell whether this token is a duplicate. */
    if (m->delay.kind == DELAY_COLLECT)
        token_delay_on_end(m);
    if ((m->state != TOTEM_OPERATIONAL && m->state != TOTEM_RECOVERY) || !is_new(m, token))
        return;
    if (!token_delay_before_visit(m, token))
        token_take(m, token);
}

void token_take(struct totem *m, struct totem_token *token)
{
    /* Any token that this node was still delaying is now out of date. */
    m->delay.kind = DELAY_NONE;
    m->counters.token_at_ms = m->now_ms;
    m->messages_last_visit = m->messages_since_visit;
    m->messages_since_visit = 0;
    notes_on_token(m, token);
    notice_idleness(m, token);
    release_messages(m, token);
    if (m->state == TOTEM_OPERATIONAL)
        packing_flush(&m->packing, outgoing_queue(m));
    visit(m, token);
}

void token_create(struct totem *m)
{
    struct totem_token token = {0};

    token.aru = UINT32_MAX;
    token.aru_node = m->me;
    token.ring = m->ring;
    m->flag_set_by_me = m->recovery_queue.count > 0;
    token.retrans_flag = m->flag_set_by_me;
    m->first_token_sent = true;
    keep_token(m, &token, true);
    arm_timers(m, true);
}

void token_cancel_hold(struct totem *m)
{
    if (!m->token_held)
        return;
    m->token_held = false;
    m->sending.header.type = TOTEM_HOLD_CANCEL;
    m->sending.u.hold_cancel.ring = m->ring;
    m->sending.u.hold_cancel.report.row_count = 0;
    act_multicast(m, m->me, true);
}

void token_on_hold_cancel(struct totem *m)
{
    m->seq_unchanged = 0;
    if (!i_am_representative(m) || m->state == TOTEM_GATHER)
        return;
    timer_stop(m, TIMER_HOLD);
    token_resend(m);
    timer_arm(m, TIMER_TOKEN_RETRANSMIT, m->settings.token_retransmit_ms);
}

/*
 * Sends a reminder to all nodes. knet drops datagrams at whichever end considers a link down, and only that
 * end learns when the link is up again. The reminder is a HOLD cancel for representative 0, which upstream's
 * daemon ignores.
 */
void token_on_reachable(struct totem *m)
{
    if (!timer_armed(m, TIMER_TOKEN_RETRANSMIT))
        return;
    m->sending.header.type = TOTEM_HOLD_CANCEL;
    m->sending.u.hold_cancel = (struct totem_hold_cancel){.ring = {0, m->ring.seq}};
    act_multicast(m, m->me, true);
}

/*
 * Repeats the token early, but only if a retransmission is still due anyway. A later repetition could keep
 * the next node in a ring that the others have given up.
 */
void token_on_reminder(struct totem *m)
{
    const uint64_t due_ms = m->deadlines_ms[TIMER_TOKEN_RETRANSMIT];

    if (m->now_ms <= due_ms && due_ms < m->deadlines_ms[TIMER_TOKEN_LOSS] && m->delay.kind == DELAY_NONE &&
        !timer_armed(m, TIMER_HOLD))
        token_resend(m);
}

void token_on_merge_timer(struct totem *m)
{
    if (m->state != TOTEM_OPERATIONAL || !i_am_representative(m))
        return;
    m->sending.header.type = TOTEM_MERGE;
    m->sending.u.merge.system_from = m->me;
    m->sending.u.merge.ring = m->ring;
    act_multicast(m, m->me, false);
}
