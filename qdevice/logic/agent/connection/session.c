/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Keeps the lease of a session running. A session is a connection whose handshake is complete.
 *
 * The device sends echoes, and each answer renews the lease. The lease runs from when the answered request
 * was *sent*. The arbiter received that request later, so its own countdown never ends first.
 */
#include "qdevice/logic/agent/connection/session.h"

#include "qdevice/logic/agent/base/act.h"
#include "qdevice/logic/agent/rights/extended.h"

/* The line counts as slow after this many slow answers in a row. One lost packet causes fewer. */
#define SLOW_ANSWERS 4

/*
 * Counts slow answers. An answer is slow if a new connection, at that pace, could not renew the vote in half
 * of the lease.
 */
static void note_round_trip(struct agent *a, uint64_t round_trip_ms)
{
    a->session.round_trip_ms = round_trip_ms;
    if (RENEWAL_ROUND_TRIPS * round_trip_ms <= a->session.lease_ms / 2)
        a->session.slow_answers = 0;
    else if (a->session.slow_answers < SLOW_ANSWERS)
        a->session.slow_answers++;
}

/* Renews the leases, because the arbiter has answered a request that was sent at sent_ms. */
static void heard(struct agent *a, uint64_t sent_ms)
{
    uint64_t until = sent_ms + a->session.lease_ms;

    if (until > a->session.heard_until_ms)
        a->session.heard_until_ms = until;
    note_round_trip(a, a->now_ms - sent_ms);
    extended_on_answer(a);
}

void agent_session_begin(struct agent *a, const struct wire_message *init_reply)
{
    const struct wire_init_reply *reply = &init_reply->u.init_reply;

    a->session = (struct session_part){.number = a->session.number + 1,
                                       .ours = (init_reply->present & WIRE_HAS_LEASE) != 0,
                                       .group = reply->group,
                                       .connected_ms = a->now_ms,
                                       .lease_ms = a->request.stated.lease_ms,
                                       .slow_answers = SLOW_ANSWERS};
    if (a->session.ours && reply->lease.lease_ms < a->session.lease_ms)
        a->session.lease_ms = reply->lease.lease_ms;
    heard(a, a->request.init_sent_ms);
    if (!a->session.ours)
        extended_limit(a, 0, "this arbiter does not honour leases");
    agent_act_note(a, LOG_NOTICE, "arbiter %s: connected%s%s", a->hosts[a->rounds.host],
                   a->link.secured ? " over TLS" : " in plain text",
                   a->session.ours ? "; it honours leases" : "");
    agent_session_send_echo(a);
}

void agent_session_on_core_lost(struct agent *a)
{
    a->session.number = 0;
}

void agent_session_send_echo(struct agent *a)
{
    struct wire_message *m = &a->message;

    if (a->session.echo_count < ECHOES_MAX) {
        a->session.echoes[a->session.echo_count++] = (struct echo){++a->session.echo_seq, a->now_ms};
        m->type = WIRE_ECHO_REQUEST;
        m->present = WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER);
        m->seq = a->session.echo_seq;
        agent_act_send(a, m);
    }
    a->session.echo_due_ms = a->now_ms + a->config.timing.echo_ms;
}

bool agent_session_on_echo_reply(struct agent *a, uint32_t seq)
{
    uint32_t kept = 0;

    if (seq > a->session.echo_seq)
        return false; /* we never sent this echo, so do not let it discard the pending ones */
    for (uint32_t i = 0; i < a->session.echo_count; i++) {
        if (a->session.echoes[i].seq == seq) {
            heard(a, a->session.echoes[i].sent_ms);
            a->session.answered_ms = a->now_ms;
        }
        if (a->session.echoes[i].seq > seq)
            a->session.echoes[kept++] = a->session.echoes[i];
    }
    a->session.echo_count = kept;
    return true;
}

bool agent_session_has_expired(const struct agent *a)
{
    return a->link.state == AGENT_READY && a->now_ms >= a->session.heard_until_ms;
}

bool agent_session_is_slow(const struct agent *a)
{
    return a->session.slow_answers >= SLOW_ANSWERS;
}
