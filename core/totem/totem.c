/* SPDX-License-Identifier: BSD-3-Clause */
#include "core/totem/totem.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/alloc.h"
#include "common/base/array.h"
#include "core/totem/machine.h"

/* The most messages to itself that a node handles in one step. */
#define HEARD_AT_ONCE_MAX 1024

/* ---- timers -------------------------------------------------------------------------------------------- */

void timer_arm(struct totem *m, enum timer timer, uint32_t after_ms)
{
    m->deadlines_ms[timer] = m->now_ms + after_ms;
}

void timer_stop(struct totem *m, enum timer timer)
{
    m->deadlines_ms[timer] = TOTEM_NEVER;
}

uint64_t totem_deadline_ms(const struct totem *totem)
{
    uint64_t deadline_ms = TOTEM_NEVER;

    for (int timer = 0; timer < TIMER_COUNT; timer++) {
        if (totem->deadlines_ms[timer] < deadline_ms)
            deadline_ms = totem->deadlines_ms[timer];
    }
    return totem->loopback.count > 0 || totem->deliveries != NULL ? totem->now_ms : deadline_ms;
}

static void on_timer(struct totem *m, enum timer timer)
{
    switch (timer) {
    case TIMER_TOKEN_LOSS:
        membership_on_token_lost(m, "token timeout", m->settings.token_ms);
        break;
    case TIMER_TOKEN_RETRANSMIT:
        token_resend(m);
        timer_arm(m, TIMER_TOKEN_RETRANSMIT, m->settings.token_retransmit_ms);
        break;
    case TIMER_TOKEN_WARNING:
        act_note(m, LOG_WARNING, "Token has not been received in %llu ms (the token timeout is %u ms)",
                 (unsigned long long)(m->now_ms - m->counters.token_at_ms), m->settings.token_ms);
        break;
    case TIMER_HOLD:
        token_resend(m);
        break;
    case TIMER_HEARTBEAT:
        membership_on_token_lost(m, "heartbeat timeout", totem_settings_heartbeat_ms(&m->settings));
        break;
    case TIMER_MERGE:
        token_on_merge_timer(m);
        break;
    case TIMER_JOIN:
        membership_on_join_timer(m);
        break;
    case TIMER_SEND_JOIN:
        if (m->state == TOTEM_GATHER)
            membership_send_join(m);
        break;
    case TIMER_CONSENSUS:
        membership_on_consensus_timer(m);
        break;
    case TIMER_RETREAT:
        membership_on_retreat_timer(m);
        break;
    case TIMER_SURVEY:
        survey_on_timer(m);
        break;
    case TIMER_WATCHDOG:
    case TIMER_COUNT:
        break;
    }
}

/* Notes that the process is running, and schedules the next wake-up, so that a pause can be detected. */
static void stay_awake(struct totem *m)
{
    m->awake_ms = m->now_ms;
    timer_arm(m, TIMER_WATCHDOG, m->settings.token_ms / 5);
}

/* Runs the expired timers, earliest first. Each may stop or re-arm other timers. */
static void run_timers(struct totem *m)
{
    for (int rounds = 0; rounds < TIMER_COUNT; rounds++) {
        enum timer due = TIMER_COUNT;

        for (int timer = 0; timer < TIMER_COUNT; timer++) {
            if (m->deadlines_ms[timer] <= m->now_ms &&
                (due == TIMER_COUNT || m->deadlines_ms[timer] < m->deadlines_ms[due]))
                due = (enum timer)timer;
        }
        if (due == TIMER_COUNT)
            break;
        timer_stop(m, due);
        on_timer(m, due);
    }
    if (m->started && m->state != TOTEM_LEFT)
        stay_awake(m);
}

/* ---- datagrams ----------------------------------------------------------------------------------------- */

/*
 * Returns whether the process has just been paused for over half a token timeout. If so, discards the
 * datagrams that wait in the sockets, because they are out of date.
 */
static bool stood_still(struct totem *m)
{
    if (m->now_ms - m->awake_ms <= m->settings.token_ms / 2)
        return false;
    act_note(m, LOG_WARNING, "this process was not scheduled for %llu ms: dropping what arrived meanwhile",
             (unsigned long long)(m->now_ms - m->awake_ms));
    m->awake_ms = m->now_ms;
    act_drain(m);
    return true;
}

/* Counts an invalid datagram. Logs only at powers of two, so that a flood cannot fill the log. */
static void drop(struct totem *m, const uint8_t *bytes, size_t size, const char *source, const char *why)
{
    uint64_t dropped = ++m->counters.dropped;
    char claimed[32] = "an unknown sender";

    if ((dropped & (dropped - 1)) != 0)
        return;
    if (size >= TOTEM_HEADER_SIZE)
        (void)snprintf(claimed, sizeof(claimed), "node %u", totem_node_of(bytes));
    act_note(m, LOG_WARNING, "dropped a datagram of %zu bytes from %s: %s (number %llu so far)", size,
             source != NULL ? source : claimed, why, (unsigned long long)dropped);
}

uint64_t ring_seq_limit(const struct totem *m)
{
    return (m->ring_seq_max > RING_SEQ_FREE ? m->ring_seq_max : RING_SEQ_FREE) + RING_SEQ_STEP;
}

static void on_datagram(struct totem *m, const uint8_t *bytes, size_t size, const char *source, bool own)
{
    struct totem_message *message = &m->received;
    enum totem_wire_error error = totem_decode(bytes, size, message);

    if (error != TOTEM_WIRE_OK) {
        drop(m, bytes, size, source, totem_wire_error_text(error));
        return;
    }
    if (message->header.order != TOTEM_ORDER_OURS) {
        drop(m, bytes, size, source, "its byte order differs from this machine's");
        return;
    }
    if (!own)
        m->counters.received[message->header.type]++;
    switch (message->header.type) {
    case TOTEM_TOKEN:
        if (!parting_ignores(m, message->header.node_id))
            token_on_receive(m, &message->u.token);
        break;
    case TOTEM_MCAST:
        ordering_on_mcast(m, &message->u.mcast, bytes, size);
        break;
    case TOTEM_MERGE:
        if (!totem_ring_equal(&message->u.merge.ring, &m->ring))
            membership_on_foreign(m, message->u.merge.system_from, &message->u.merge.ring,
                                  "another ring was detected");
        break;
    case TOTEM_JOIN:
        /*
         * Ignore our own JOIN if it comes back over the network, because we have already handled it
         * internally.
         */
        if (own || (message->u.join.system_from != m->me && !stood_still(m)))
            membership_on_join(m, &message->header, &message->u.join);
        break;
    case TOTEM_COMMIT:
        if (message->u.commit.ring.seq <= ring_seq_limit(m) && !parting_ignores(m, message->header.node_id))
            commit_on_token(m, &message->u.commit);
        break;
    case TOTEM_HOLD_CANCEL:
        if (message->u.hold_cancel.report.row_count > 0)
            survey_on_report(m, &message->u.hold_cancel.report, message->u.hold_cancel.ring.seq);
        else if (totem_ring_equal(&message->u.hold_cancel.ring, &m->ring))
            token_on_hold_cancel(m);
        else if (message->u.hold_cancel.ring.rep == 0 && message->u.hold_cancel.ring.seq == m->ring.seq)
            token_on_reminder(m);
        break;
    }
}

/*
 * Handles the datagrams that this node has sent to itself, at the end of a step. A single-node ring runs in
 * this loop until it is idle. After HEARD_AT_ONCE_MAX datagrams, the rest is left for the next step, which is
 * due at once.
 */
static void hear_oneself(struct totem *m)
{
    struct datagram *datagram;

    for (int i = 0; i < HEARD_AT_ONCE_MAX; i++) {
        datagram = datagram_queue_pop(&m->loopback);
        if (datagram == NULL)
            break;
        if (m->state != TOTEM_LEFT)
            on_datagram(m, datagram->bytes, datagram->size, NULL, true);
        datagram_unref(datagram);
    }
}

/* ---- other events -------------------------------------------------------------------------------------- */

/* Returns the ring number to start with. `stored` comes from a file, which may contain anything. */
static uint64_t first_ring_seq(struct totem *m, uint64_t stored)
{
    if (stored <= RING_SEQ_STORED_MAX)
        return stored + 1;
    act_note(m, LOG_ERR,
             "ringid_%u in the state directory is damaged: it holds %llu, which is implausibly large. This "
             "node starts from 0 and replaces the file",
             m->me, (unsigned long long)stored);
    return 1;
}

static void on_start(struct totem *m, uint64_t ring_seq)
{
    assert(!m->started);
    m->started = true;
    m->ring = (struct totem_ring_id){m->me, first_ring_seq(m, ring_seq)};
    m->old_ring = m->ring;
    m->ring_seq_max = m->ring.seq;
    stay_awake(m);
    membership_gather(m, "start");
}

/*
 * Declares the token lost if its timeout has passed, even if it is waiting in the socket because this process
 * was paused. The other nodes have missed the token too, and may have formed a ring without us. If we
 * accepted it, we would stay in the old ring for another token timeout while they go on.
 */
static void lose_token_in_time(struct totem *m)
{
    if (m->deadlines_ms[TIMER_TOKEN_LOSS] > m->now_ms)
        return;
    timer_stop(m, TIMER_TOKEN_LOSS);
    on_timer(m, TIMER_TOKEN_LOSS);
}

static enum q_err on_message(struct totem *m, const struct totem_part *parts, size_t count)
{
    struct datagram_queue *queue = outgoing_queue(m);
    size_t size = 0;

    for (size_t i = 0; i < count; i++)
        size += parts[i].size;
    if (size == 0 || size > TOTEM_MESSAGE_MAX)
        return Q_ERR_INVALID;
    if (!packing_has_room(&m->packing, queue, size))
        return Q_ERR_AGAIN;
    token_cancel_hold(m);
    m->messages_since_visit++;
    packing_add(&m->packing, queue, parts, count);
    token_delay_on_message(m);
    return Q_OK;
}

/*
 * Ends the synchronisation. What is left in its queue is sent after the messages that were held back. If
 * another configuration change is waiting for delivery, the next synchronisation has already begun, so the
 * send queues stay as they are.
 */
static void on_synced(struct totem *m)
{
    struct datagram *datagram;

    m->sync_delivery = false;
    if (!m->waiting || m->changes_in_line > 0)
        return;
    packing_flush(&m->packing, &m->sync_queue);
    m->waiting = false;
    datagram_queue_clear(&m->sync_sent);
    while ((datagram = datagram_queue_pop(&m->sync_queue)) != NULL)
        datagram_queue_push(&m->queue, datagram);
    if (m->queue.count > 0)
        token_cancel_hold(m);
}

static void on_settings(struct totem *m, const struct totem_settings *settings)
{
    uint32_t netmtu = m->settings.netmtu;
    bool is_awake = m->started && m->now_ms - m->awake_ms <= m->settings.token_ms / 2;

    m->settings = *settings;
    m->settings.netmtu = netmtu;
    if (is_awake)
        stay_awake(m);
}

enum q_err totem_step(struct totem *m, const struct totem_event *event, struct totem_actions *out)
{
    enum q_err result = Q_OK;

    assert(event->now_ms >= m->now_ms);
    m->now_ms = event->now_ms;
    m->random = event->random;
    m->out = out;
    if (m->state == TOTEM_LEFT)
        return Q_OK;
    switch (event->type) {
    case TOTEM_EV_START:
        on_start(m, event->u.ring_seq);
        break;
    case TOTEM_EV_DATAGRAM:
        delivery_continue(m);
        lose_token_in_time(m);
        if (m->started)
            on_datagram(m, event->u.datagram.bytes, event->u.datagram.size, event->source, false);
        break;
    case TOTEM_EV_MESSAGE:
        result = on_message(m, event->u.message.parts, event->u.message.count);
        break;
    case TOTEM_EV_DELAY_ENDED:
        lose_token_in_time(m);
        token_delay_on_end(m);
        break;
    case TOTEM_EV_SYNCED:
        on_synced(m);
        delivery_continue(m);
        break;
    case TOTEM_EV_SETTINGS:
        on_settings(m, event->u.settings);
        break;
    case TOTEM_EV_LINK_UP:
        if (m->started)
            membership_gather(m, "the interface is up again");
        break;
    case TOTEM_EV_REACHABLE:
        token_on_reachable(m);
        break;
    case TOTEM_EV_LEAVE:
        if (m->started)
            membership_leave(m);
        m->state = TOTEM_LEFT;
        break;
    case TOTEM_EV_TIME:
        delivery_continue(m);
        run_timers(m);
        break;
    }
    hear_oneself(m);
    m->out = NULL;
    return result;
}

bool totem_has_room(const struct totem *m, size_t size)
{
    return packing_has_room(&m->packing, m->waiting ? &m->sync_queue : &m->queue, size);
}

/* ---- life ---------------------------------------------------------------------------------------------- */

struct totem *totem_new(const struct totem_settings *settings, uint32_t node_id)
{
    struct totem *m = q_calloc(1, sizeof(*m));

    assert(node_id != 0);
    m->me = node_id;
    m->settings = *settings;
    m->state = TOTEM_OPERATIONAL;
    m->my_token_seq = UINT32_MAX;
    m->waiting = true;
    for (int timer = 0; timer < TIMER_COUNT; timer++)
        timer_stop(m, (enum timer)timer);
    m->regular = store_new();
    m->recovery = store_new();
    packing_init(&m->packing, settings->netmtu);
    return m;
}

void totem_free(struct totem *m)
{
    struct datagram_queue *queues[] = {&m->loopback, &m->recovery_queue, &m->queue,
                                       &m->sent,     &m->sync_queue,     &m->sync_sent};

    for (size_t i = 0; i < ARRAY_COUNT(queues); i++)
        datagram_queue_fini(queues[i]);
    delivery_fini(m);
    datagram_unref(m->last_token);
    store_free(m->regular);
    store_free(m->recovery);
    packing_fini(&m->packing);
    assembly_table_fini(&m->assemblies);
    assembly_table_fini(&m->sync_assemblies);
    free(m);
}

void totem_get_status(const struct totem *m, struct totem_status *status)
{
    *status = (struct totem_status){
        .state = m->state,
        .ring = m->ring,
        .members = &m->members,
        .answered = &m->blame.answered,
        .synchronising = m->waiting,
        .aru = m->aru,
        .high_seq = m->high_seq,
        .high_delivered = m->high_delivered,
        .queued = m->queue.count + m->sync_queue.count + (m->packing.item_count > 0 ? 1 : 0),
        .queue_max = m->packing.queue_max,
        .counters = &m->counters,
        .settings = &m->settings,
    };
}

void totem_check(const struct totem *m)
{
    const struct store *store = m->state == TOTEM_RECOVERY ? m->recovery : m->regular;

    assert(totem_seq_not_after(m->regular->released, m->high_delivered));
    assert(!totem_nodes_has(&m->failed, m->me) || m->failed_to_receive);
    switch (m->state) {
    case TOTEM_OPERATIONAL:
        assert(!m->started || totem_nodes_has(&m->members, m->me));
        assert(!m->saved && totem_ring_equal(&m->ring, &m->old_ring));
        assert(m->high_delivered == m->aru);
        assert(!m->started || timer_armed(m, TIMER_TOKEN_LOSS));
        break;
    case TOTEM_GATHER:
        assert(timer_armed(m, TIMER_CONSENSUS) || timer_armed(m, TIMER_TOKEN_LOSS));
        break;
    case TOTEM_COMMITTING:
    case TOTEM_RECOVERY:
        assert(m->saved && timer_armed(m, TIMER_TOKEN_LOSS) && totem_nodes_has(&m->new_members, m->me));
        break;
    case TOTEM_LEFT:
        return;
    }
    assert(m->delay.kind == DELAY_NONE || (m->state == TOTEM_OPERATIONAL && !m->waiting));
    assert(totem_seq_not_after(m->aru, m->high_seq));
    assert(store_get(store, m->aru + 1) == NULL);
}
