/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps the token for some microseconds. The protocol does not change: the node with the token may send, it
 * just does so later. Two cases are worth it:
 *
 * - Clients send many messages, but not enough to fill a visit anyway. A token that comes round and finds
 *   nothing to send costs every node as much as a full one, so the visit only begins when some messages are
 *   there (DELAY_COLLECT).
 * - No other node is sending, and a client of this node that has just received its own message will most
 *   likely send the next one. The visit continues, so that the next message leaves at once instead of when
 *   the token has gone round (DELAY_ANSWER).
 *
 * The end comes from the shell (TOTEM_EV_DELAY_ENDED), or earlier when there is nothing left to wait for.
 */
#include "core/totem/machine.h"

/*
 * How long DELAY_COLLECT lasts. It was tuned with tests/bench/ring.py: a shorter delay collects too few
 * messages, and a longer delay stalls the ring.
 */
#define COLLECT_US 200
/* How long DELAY_ANSWER lasts. A client needs 30 to 100 us to receive its message and send the next. */
#define ANSWER_US 150
/* The most messages that DELAY_ANSWER sends in one visit. Other nodes must wait for them before sending. */
#define ANSWERS_MAX 16
/*
 * If at least this many messages are queued between two visits, we assume that clients are streaming, rather
 * than waiting for each message to come back.
 */
#define FLURRY 4

static bool may_stay(const struct totem *m)
{
    return m->state == TOTEM_OPERATIONAL && !m->waiting && m->target != m->me;
}

bool token_delay_before_visit(struct totem *m, const struct totem_token *token)
{
    if (!may_stay(m) || m->messages_last_visit < FLURRY || m->queue.count >= m->settings.max_messages)
        return false;
    m->delay.kind = DELAY_COLLECT;
    m->delay.token = *token;
    act_delay(m, COLLECT_US);
    return true;
}

bool token_delay_after_visit(struct totem *m, const struct totem_token *token, uint32_t sent,
                             uint32_t allowed)
{
    if (!may_stay(m) || m->messages_last_visit >= FLURRY || sent == 0 || allowed == 0 || m->queue.count > 0)
        return false;
    m->delay.kind = DELAY_ANSWER;
    m->delay.token = *token;
    m->delay.allowed = allowed;
    m->delay.answers = 0;
    act_delay(m, ANSWER_US);
    return true;
}

/*
 * Returns whether a timer has expired, as it may have after a pause of the process. The caller then leaves
 * the token to that timer's handler.
 */
static bool has_passed(const struct totem *m, enum timer timer)
{
    return m->deadlines_ms[timer] <= m->now_ms;
}

static void answer(struct totem *m)
{
    struct token_delay *delay = &m->delay;

    if (has_passed(m, TIMER_TOKEN_RETRANSMIT)) {
        delay->kind = DELAY_NONE;
        return;
    }
    packing_flush(&m->packing, &m->queue);
    delay->allowed -= token_visit_on(m, &delay->token, delay->allowed);
    if (m->queue.count == 0)
        m->messages_since_visit = 0; /* all queued messages were sent in this visit */
    if (delay->allowed == 0 || m->queue.count > 0 || ++delay->answers == ANSWERS_MAX)
        token_resend(m);
    else
        act_delay(m, ANSWER_US);
}

void token_delay_on_message(struct totem *m)
{
    switch (m->delay.kind) {
    case DELAY_NONE:
        break;
    case DELAY_COLLECT:
        if (m->queue.count >= m->settings.max_messages)
            token_delay_on_end(m);
        break;
    case DELAY_ANSWER:
        answer(m);
        break;
    }
}

void token_delay_on_end(struct totem *m)
{
    enum token_delay_kind kind = m->delay.kind;

    m->delay.kind = DELAY_NONE;
    switch (kind) {
    case DELAY_NONE:
        break;
    case DELAY_COLLECT:
        if (!has_passed(m, TIMER_TOKEN_LOSS))
            token_take(m, &m->delay.token);
        break;
    case DELAY_ANSWER:
        if (!has_passed(m, TIMER_TOKEN_RETRANSMIT))
            token_resend(m);
        break;
    }
}
