/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides which TCP connection speaks the protocol, and when to give it up. rounds.c may have several
 * attempts open, but only one at a time is adopted, so a node never has two sessions.
 */
#include "qdevice/logic/agent/connection/link.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>

#include "qdevice/logic/agent/base/act.h"
#include "qdevice/logic/agent/connection/endpoint.h"
#include "qdevice/logic/agent/connection/problem.h"
#include "qdevice/logic/agent/connection/rounds.h"
#include "qdevice/logic/agent/connection/session.h"
#include "qdevice/logic/agent/reports/request.h"
#include "qdevice/logic/agent/rights/confirm_off.h"
#include "qdevice/logic/agent/rights/verdict.h"

/*
 * Returns whether the session works. It does once it has lasted for one echo interval without being rejected.
 */
static bool works(const struct agent *a)
{
    return a->link.state == AGENT_READY && a->now_ms - a->session.connected_ms >= a->config.timing.echo_ms;
}

/* ---- the end of a connection ---- */

/* Tells the debug log why the connection ends. The ordinary log has only the address that got furthest. */
static void log_end(struct agent *a, const char *why)
{
    agent_act_note(a, LOG_DEBUG, "attempt %" PRIu64 " at %s: ended: %s", a->link.conn,
                   a->link.peer.address.text, why);
}

/* Notes why the present connection ends. */
static void note_problem(struct agent *a, enum obstacle obstacle, const char *text)
{
    enum problem_rank rank = PROBLEM_ANSWER;

    if (obstacle == OBSTACLE_NETWORK)
        rank = PROBLEM_SILENCE;
    else if (obstacle == OBSTACLE_PORT || (obstacle == OBSTACLE_UNKNOWN && a->link.state == AGENT_PREINIT))
        rank = PROBLEM_NO_ARBITER;
    log_end(a, text);
    problem_note(a, &a->link.peer, rank, obstacle, text);
}

/* Forgets a connection that is closed, and ends its session. */
static void forget_connection(struct agent *a)
{
    if (a->link.state == AGENT_READY) {
        confirm_off_on_session_end(a);
        verdict_on_session_end(a);
    }
    a->link.state = AGENT_IDLE;
}

static void hang_up(struct agent *a, bool clean_shutdown)
{
    if (a->link.state != AGENT_IDLE)
        agent_act_close(a, a->link.conn, clean_shutdown);
    forget_connection(a);
}

/*
 * Goes on after the connection was closed. A session that never worked counts as a failed attempt. Otherwise
 * the same host is tried again, and its other addresses come first if this one had fallen silent.
 */
static void reconnect(struct agent *a)
{
    bool worked = works(a);

    forget_connection(a);
    if (!worked)
        rounds_resume(a);
    else if (rounds_are_running(a))
        rounds_start_at_next_address(a);
    else
        rounds_start_after_pause(a);
}

void link_drop(struct agent *a, enum obstacle obstacle, const char *format, ...)
{
    char text[AGENT_TEXT_SIZE];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    note_problem(a, obstacle, text);
    agent_act_close(a, a->link.conn, false);
    reconnect(a);
}

/*
 * Returns whether the connection has ended because one side does not accept the other's certificate. For a
 * certificate that is revoked or names another cluster, an arbiter sends no alert, but closes the connection
 * after the handshake.
 */
static bool is_refused_certificate(const struct agent *a, enum obstacle obstacle)
{
    if (obstacle == OBSTACLE_UNKNOWN)
        return a->link.state == AGENT_INIT && a->link.secured;
    return obstacle == OBSTACLE_REFUSED || obstacle == OBSTACLE_EXPIRED_HERE ||
           obstacle == OBSTACLE_EXPIRED_THERE;
}

void link_on_disconnected(struct agent *a, enum obstacle obstacle, const char *text)
{
    bool is_refused = is_refused_certificate(a, obstacle);
    char words[AGENT_TEXT_SIZE];

    if (is_refused)
        rounds_note_refused_certificate(a);
    if (is_refused && obstacle == OBSTACLE_UNKNOWN && rounds_have_untried(a)) {
        snprintf(words, sizeof(words), "not accepted (%s); another arbiter may serve this cluster", text);
        note_problem(a, obstacle, words);
    } else if (is_refused && a->link.state == AGENT_INIT) {
        log_end(a, text);
        problem_note_refusal(a, obstacle == OBSTACLE_UNKNOWN ? OBSTACLE_REFUSED : obstacle, text);
    } else if (a->link.state == AGENT_SECURING) {
        snprintf(words, sizeof(words), "%s; quorate doctor shows why", text);
        note_problem(a, obstacle, words);
    } else {
        note_problem(a, obstacle, text);
    }
    reconnect(a);
}

/* ---- leaving and returning ---- */

void link_leave(struct agent *a, bool clean_shutdown)
{
    if (a->link.state != AGENT_IDLE)
        log_end(a, "this node leaves the arbiter");
    hang_up(a, clean_shutdown);
    rounds_stop(a);
}

void link_return(struct agent *a)
{
    if (a->link.state != AGENT_IDLE || a->shutdown.has_begun)
        return;
    verdict_begin_first_wait(a);
    rounds_start(a);
}

void link_begin(struct agent *a)
{
    if (a->core.hung)
        return;
    rounds_rewind(a);
    link_return(a);
}

void link_on_new_hosts(struct agent *a)
{
    a->link.peer.host = 0; /* the index referred to the old list */
    verdict_on_new_hosts(a);
    rounds_on_new_hosts(a);
}

void link_restart(struct agent *a, const char *why)
{
    if (a->shutdown.has_begun || (a->link.state == AGENT_IDLE && !rounds_are_running(a)))
        return;
    agent_act_note(a, LOG_NOTICE, "%s: reconnecting", why);
    link_leave(a, false);
    link_begin(a);
}

/* ---- the handshake ---- */

/* Enters a step of the handshake, from AGENT_PREINIT to AGENT_INIT, and starts its timeout. */
static void begin_step(struct agent *a, enum agent_link step)
{
    a->link.state = step;
    a->link.step_until_ms = a->now_ms + a->config.timing.connect_timeout_ms;
}

/* Returns why an attempt that has just succeeded must not become the connection, or NULL if it may. */
static const char *why_not_adopt(const struct agent *a, const struct attempt *attempt)
{
    uint64_t connect_ms = a->now_ms - attempt->began_ms;

    if (attempt->to.host != a->rounds.host)
        return "it is now another host's turn";
    if (a->shutdown.has_begun)
        return "the device is stopping";
    if (link_is_in_handshake(a))
        return "another address has answered first";
    /*
     * A silent session may only be slow, and can still renew the lease. It is given up only for a connection
     * that is fast enough to do so in its place.
     */
    if (a->link.state == AGENT_READY &&
        a->now_ms + RENEWAL_ROUND_TRIPS * connect_ms > a->session.heard_until_ms)
        return "it is too slow to renew the lease in place of the silent session";
    return NULL;
}

/* Makes the attempt the connection, in place of any silent session, and begins the handshake. */
static void adopt(struct agent *a, const struct attempt *attempt, bool has_certificate)
{
    if (a->link.state == AGENT_READY) {
        char text[AGENT_TEXT_SIZE];

        snprintf(text, sizeof(text), "no answer at %s, but %s accepts connections", a->link.peer.address.text,
                 attempt->to.address.text);
        note_problem(a, OBSTACLE_NETWORK, text);
        hang_up(a, false);
    }
    a->link.conn = attempt->conn;
    a->link.peer = attempt->to;
    a->link.has_certificate = has_certificate;
    a->link.secured = false;
    /* Each step of the handshake has its own timeout, but votequorum does not wait for their sum. */
    verdict_limit_first_wait(a, attempt->began_ms + a->config.timing.connect_timeout_ms);
    agent_act_adopt(a);
    begin_step(a, AGENT_PREINIT);
    request_preinit(a);
}

void link_on_connected(struct agent *a, uint64_t conn, bool has_certificate)
{
    struct attempt attempt;
    const char *objection;

    if (!rounds_on_connected(a, conn, &attempt))
        return;
    objection = why_not_adopt(a, &attempt);
    if (objection != NULL)
        rounds_turn_down(a, &attempt, objection);
    else if (rounds_accept_winner(a, &attempt))
        adopt(a, &attempt, has_certificate);
}

/* An old arbiter may still run at an address that the lookup has removed, so its handshake must not go on. */
void link_on_resolved(struct agent *a, uint64_t conn, const struct agent_lookup *result)
{
    bool has_succeeded = rounds_on_resolved(a, conn, result);

    if (has_succeeded && link_is_in_handshake(a) && !endpoint_is_known(a, &a->link.peer))
        link_drop(a, OBSTACLE_NETWORK, "its name no longer resolves to %s", a->link.peer.address.text);
}

void link_begin_tls(struct agent *a)
{
    begin_step(a, AGENT_SECURING);
    request_starttls(a);
    agent_act_start_tls(a);
}

void link_begin_init(struct agent *a, bool is_secured)
{
    a->link.secured = is_secured;
    begin_step(a, AGENT_INIT);
}

/* Gives up a handshake. If PREINIT was answered, there is an arbiter, so the port is not to blame. */
static void on_handshake_timeout(struct agent *a)
{
    uint32_t timeout_ms = a->config.timing.connect_timeout_ms;

    if (a->link.state == AGENT_PREINIT)
        link_drop(a, OBSTACLE_PORT, "it accepted the connection, but did not answer within %u ms",
                  timeout_ms);
    else
        link_drop(a, OBSTACLE_UNKNOWN, "the handshake began, but then stalled for %u ms", timeout_ms);
}

/* ---- the session ---- */

void link_on_ready(struct agent *a, const struct wire_message *init_reply)
{
    a->link.state = AGENT_READY;
    rounds_on_ready(a);
    problem_clear(a);
    agent_session_begin(a, init_reply);
}

void link_on_echo_reply(struct agent *a, uint32_t seq)
{
    if (!agent_session_on_echo_reply(a, seq))
        return;
    if (rounds_are_running(a))
        rounds_stop(a);
    if (works(a))
        problem_on_working_session(a);
}

void link_drop_expired(struct agent *a)
{
    link_drop(a, OBSTACLE_NETWORK, "no answer for %u ms", a->session.lease_ms);
}

/*
 * Returns whether another host could take over from a silent arbiter within the lease. If the arbiter is in
 * an etcd group, the other hosts are assumed to be in that group too, which vote_is_foreign() checks later.
 *
 * All hosts are probably behind the same line. If that line is slow, only the present session can still renew
 * the lease, so it is kept. The price is that a slow arbiter which has died is left only when the lease ends.
 */
static bool other_host_can_take_over(const struct agent *a)
{
    return a->session.group != 0 && a->config.host_count > 1 && !agent_session_is_slow(a);
}

/*
 * Returns when to try the other addresses of a silent arbiter, or another arbiter of its group. That is after
 * half of the lease, which leaves the other half for reconnecting.
 *
 * At least two echoes must be unanswered. If the device itself has stalled, its timer fires while the reply
 * to the last echo is still in its socket. Upstream's arbiter is never left early: it would refuse the new
 * connection as a duplicate.
 *
 * A distant arbiter can need half of the lease even when all is well. If it is in a group, a nearer address
 * may be another arbiter, which would turn this node away. So an answer must also be missing: the oldest echo
 * must have waited for the usual round trip, and for one echo interval more.
 */
static uint64_t detour_ms(const struct agent *a)
{
    uint64_t half_ms = a->session.heard_until_ms - a->session.lease_ms / 2;

    if (a->link.state != AGENT_READY || !a->session.ours || a->session.echo_count < 2 ||
        rounds_are_running(a))
        return AGENT_NEVER;
    if (!other_host_can_take_over(a) && a->rounds.hosts[a->rounds.host].count < 2)
        return AGENT_NEVER;
    if (a->session.group != 0 && agent_session_is_slow(a))
        return MAX(half_ms,
                   a->session.echoes[0].sent_ms + a->session.round_trip_ms + a->config.timing.echo_ms);
    return half_ms;
}

static void take_detour(struct agent *a)
{
    if (!other_host_can_take_over(a)) {
        rounds_start_at_next_address(a);
        return;
    }
    note_problem(a, OBSTACLE_NETWORK, "no answer for half of the lease");
    hang_up(a, false);
    rounds_start_at_next_host(a);
}

/* ---- time ---- */

void link_on_time(struct agent *a)
{
    if (link_is_in_handshake(a) && a->now_ms >= a->link.step_until_ms)
        on_handshake_timeout(a);
    else if (agent_session_has_expired(a))
        link_drop_expired(a);
    else if (a->now_ms >= detour_ms(a))
        take_detour(a);
    if (a->link.state == AGENT_READY && a->now_ms >= a->session.echo_due_ms)
        agent_session_send_echo(a);
    rounds_advance(a);
}

uint64_t link_deadline_ms(const struct agent *a)
{
    uint64_t at_ms;

    if (link_is_in_handshake(a))
        return a->link.step_until_ms;
    at_ms = rounds_deadline_ms(a);
    if (a->link.state != AGENT_READY)
        return at_ms;
    at_ms = MIN(at_ms, detour_ms(a));
    return MIN(at_ms, MIN(a->session.echo_due_ms, a->session.heard_until_ms));
}
