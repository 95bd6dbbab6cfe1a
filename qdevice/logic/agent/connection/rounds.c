/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides when to look up the arbiter's name, and when to open TCP connections to its addresses. link.c takes
 * over when one of them answers. See docs/spec/defects.md, device 8 to 10.
 *
 * A *round* looks up one host, and makes an *attempt* at each of its addresses. A pause follows, with
 * exponential backoff and jitter, and then a round for the next host.
 *
 * No single timeout suits every site. An arbiter that returns must be found well within the lease, but a full
 * uplink delays each packet by seconds. So attempts overlap, as in Happy Eyeballs (RFC 8305, section 5). A
 * round waits only briefly for a lookup or an attempt, but leaves it open, and a late answer still counts.
 *
 * Hosts do not race, because they may be different arbiters, and all nodes should choose the same one. An
 * answer that comes in another host's round only makes the next round at its own host wait long enough.
 *
 * The rounds are suspended during the winner's handshake, and resume if that fails. They also run beside a
 * session that has fallen silent, to find out whether another address of its host works.
 *
 * The debug log has the start and the end of each lookup and attempt, under its number.
 */
#include "qdevice/logic/agent/connection/rounds.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/array.h"
#include "common/base/well_known.h"
#include "qdevice/logic/agent/base/act.h"
#include "qdevice/logic/agent/connection/endpoint.h"
#include "qdevice/logic/agent/connection/problem.h"
#include "qdevice/logic/agent/rights/verdict.h"
#include "qdevice/logic/agent/rights/without_arbiter.h"

/*
 * A refused certificate stays refused until an administrator acts, and a handshake every second would cost
 * tens of gigabytes a month. So after REFUSED_MS of nothing but refusals, the last host's round is followed
 * by a pause of up to LONG_PAUSE_MS.
 */
#define REFUSED_MS 60000
#define LONG_PAUSE_MS 15000
/* How long the oldest lookup is kept. Behind a router that ignores AAAA queries, glibc needs 15 s. */
#define LOOKUP_MS 60000

/* ---- addresses ---- */

/* Returns the entry of an endpoint, or NULL if the latest lookup of its host did not have its address. */
static struct known_address *find_address(struct agent *a, const struct endpoint *endpoint)
{
    struct known_host *host = &a->rounds.hosts[endpoint->host];
    uint32_t i = endpoint_index(host, &endpoint->address);

    return i < host->count ? &host->addresses[i] : NULL;
}

/* Returns the index of the next address that this round has to try, or AGENT_ADDRESSES_MAX. */
static uint32_t next_due(const struct agent *a)
{
    const struct known_host *host = &a->rounds.hosts[a->rounds.host];

    for (uint32_t i = 0; i < host->count; i++) {
        uint32_t index = (a->rounds.first_address + i) % host->count;

        if (host->addresses[index].is_due)
            return index;
    }
    return AGENT_ADDRESSES_MAX;
}

static bool has_due_address(const struct agent *a)
{
    return next_due(a) < AGENT_ADDRESSES_MAX;
}

/* ---- attempts ---- */

/* Removes the attempt with this number from the list, and copies it to *found. False if none. */
static bool take_attempt(struct agent *a, uint64_t conn, struct attempt *found)
{
    for (size_t i = 0; i < a->rounds.attempt_count; i++) {
        if (a->rounds.attempts[i].conn != conn)
            continue;
        *found = a->rounds.attempts[i];
        ARRAY_REMOVE(a->rounds.attempts, a->rounds.attempt_count, i);
        return true;
    }
    return false;
}

/* Gives up an attempt that has not been answered. */
static void close_attempt(struct agent *a, size_t index, const char *why)
{
    const struct attempt *attempt = &a->rounds.attempts[index];

    agent_act_note(a, LOG_DEBUG, "attempt %" PRIu64 " at %s: abandoned after %" PRIu64 " ms: %s",
                   attempt->conn, attempt->to.address.text, a->now_ms - attempt->began_ms, why);
    agent_act_close(a, attempt->conn, false);
    ARRAY_REMOVE(a->rounds.attempts, a->rounds.attempt_count, index);
}

static void close_attempts(struct agent *a, const char *why)
{
    while (a->rounds.attempt_count > 0)
        close_attempt(a, 0, why);
}

/* Closes the attempts at an endpoint, except for the `keep` oldest. */
static void close_attempts_at(struct agent *a, const struct endpoint *endpoint, size_t keep)
{
    size_t seen = 0;

    for (size_t i = 0; i < a->rounds.attempt_count;) {
        if (endpoint_equal(&a->rounds.attempts[i].to, endpoint) && ++seen > keep)
            close_attempt(a, i, "another attempt at this address replaces it");
        else
            i++;
    }
}

/*
 * Closes attempts before another one starts, which limits the sockets and SYNs that a dead line costs. An
 * address keeps its oldest attempt for connect_timeout, because on a slow line that one is answered first.
 * The new attempt is for a line that has just returned, on which TCP would repeat the old SYN too late.
 */
static void make_room(struct agent *a, const struct endpoint *to)
{
    const struct rounds_part *r = &a->rounds;

    while (r->attempt_count > 0 && a->now_ms - r->attempts[0].began_ms >= a->config.timing.connect_timeout_ms)
        close_attempt(a, 0, "it has timed out");
    close_attempts_at(a, to, 1);
    if (r->attempt_count == AGENT_ATTEMPTS_MAX)
        close_attempt(a, 0, "too many attempts are open");
}

/*
 * Starts an attempt. If the address has answered its previous attempt, it gets twice the time that this took
 * before the round moves on. Otherwise a nearer peer that fails every handshake would win every round.
 */
static void try_address(struct agent *a, struct known_address *known)
{
    const struct timing *timing = &a->config.timing;
    struct rounds_part *r = &a->rounds;
    struct attempt attempt = {.to = {a->rounds.host, known->address}, .began_ms = a->now_ms};
    uint64_t expected_ms = MIN(2 * known->answer_ms, timing->connect_timeout_ms);

    known->is_due = false;
    if (a->link.state == AGENT_READY && endpoint_equal(&attempt.to, &a->link.peer)) {
        r->next_ms = a->now_ms + timing->attempt_ms; /* the session serves as this address's attempt */
        return;
    }
    known->answer_ms = 0;
    make_room(a, &attempt.to);
    attempt.conn = ++r->last_conn;
    attempt.overdue_ms = a->now_ms + MAX(timing->attempt_ms, expected_ms);
    r->attempts[r->attempt_count++] = attempt;
    r->next_ms = a->now_ms + MAX(CONNECTION_ATTEMPT_DELAY_MS, expected_ms);
    agent_act_note(a, LOG_DEBUG, "attempt %" PRIu64 " at %s: started", attempt.conn, attempt.to.address.text);
    agent_act_connect(a, &attempt);
}

/* Returns when the next attempt becomes overdue, or AGENT_NEVER if the round waits for none. */
static uint64_t next_overdue_ms(const struct agent *a)
{
    uint64_t at_ms = AGENT_NEVER;

    for (size_t i = 0; i < a->rounds.attempt_count; i++)
        at_ms = MIN(at_ms, a->rounds.attempts[i].overdue_ms);
    return at_ms;
}

/* Reports the attempts that are overdue. They stay open, but the round no longer waits for them. */
static void note_overdue_attempts(struct agent *a)
{
    struct rounds_part *r = &a->rounds;

    for (struct attempt *attempt = r->attempts; attempt < r->attempts + r->attempt_count; attempt++) {
        if (a->now_ms < attempt->overdue_ms)
            continue;
        attempt->overdue_ms = AGENT_NEVER;
        r->pause_ms = a->config.timing.pause_ms_min; /* waiting for the answer was a long enough pause */
        if (a->link.state == AGENT_IDLE)
            problem_note(a, &attempt->to, PROBLEM_SILENCE, OBSTACLE_NETWORK, "it does not answer");
    }
}

/* ---- lookups ---- */

/* Removes the lookup with this number from its host's list, and sets *host and *found. False if none. */
static bool take_lookup(struct agent *a, uint64_t conn, size_t *host, struct lookup *found)
{
    for (*host = 0; *host < a->config.host_count; (*host)++) {
        struct known_host *known = &a->rounds.hosts[*host];

        for (size_t i = 0; i < known->lookup_count; i++) {
            if (known->lookups[i].conn != conn)
                continue;
            *found = known->lookups[i];
            ARRAY_REMOVE(known->lookups, known->lookup_count, i);
            return true;
        }
    }
    return false;
}

static void close_lookup(struct agent *a, struct known_host *host, size_t index, const char *why)
{
    const struct lookup *lookup = &host->lookups[index];

    agent_act_note(a, LOG_DEBUG, "lookup %" PRIu64 ": abandoned after %" PRIu64 " ms: %s", lookup->conn,
                   a->now_ms - lookup->began_ms, why);
    agent_act_close(a, lookup->conn, false);
    ARRAY_REMOVE(host->lookups, host->lookup_count, index);
}

/*
 * Starts a lookup of the present host. As with attempts, the oldest one is kept, since the name service may
 * be slow. The new one is for a query that was lost, which the resolver repeats only after 5 s.
 */
static void start_lookup(struct agent *a)
{
    struct known_host *host = &a->rounds.hosts[a->rounds.host];
    uint32_t timeout_ms = MAX(LOOKUP_MS, a->config.timing.connect_timeout_ms);

    while (host->lookup_count > 0 && a->now_ms - host->lookups[0].began_ms >= timeout_ms)
        close_lookup(a, host, 0, "it has timed out");
    if (host->lookup_count == AGENT_LOOKUPS_MAX)
        close_lookup(a, host, AGENT_LOOKUPS_MAX - 1, "a new lookup replaces it");
    host->lookups[host->lookup_count++] = (struct lookup){++a->rounds.last_conn, a->now_ms};
    agent_act_note(a, LOG_DEBUG, "lookup %" PRIu64 ": started for %s", a->rounds.last_conn,
                   a->hosts[a->rounds.host]);
    agent_act_resolve(a, a->rounds.last_conn);
}

/*
 * Closes the lookups that began before the one with this number, which has succeeded. Their answers could be
 * a minute old. A newer lookup goes on, so that it can correct such an answer.
 */
static void close_older_lookups(struct agent *a, struct known_host *host, uint64_t conn)
{
    while (host->lookup_count > 0 && host->lookups[0].conn < conn)
        close_lookup(a, host, 0, "a newer lookup has succeeded");
}

/* ---- refused certificates ---- */

void rounds_note_refused_certificate(struct agent *a)
{
    a->rounds.refusals.addresses++;
}

void rounds_forget_refusals(struct agent *a)
{
    if (a->rounds.refusals.is_pausing)
        a->rounds.next_ms = a->now_ms;
    a->rounds.refusals = (struct agent_refusals){0};
}

/*
 * Counts a host whose addresses have all failed. One refusal is enough, since another address of the same
 * arbiter may have no route. In a group, however, that address may be the arbiter that serves this cluster.
 */
static void count_failed_host(struct agent *a)
{
    struct agent_refusals *refusals = &a->rounds.refusals;

    a->rounds.failed++;
    if (refusals->addresses == 0 ||
        (a->session.group != 0 && refusals->addresses < a->rounds.hosts[a->rounds.host].count)) {
        rounds_forget_refusals(a);
        return;
    }
    if (refusals->hosts == 0)
        refusals->since_ms = a->now_ms;
    refusals->hosts++;
    refusals->addresses = 0;
}

/*
 * Returns whether a long pause is due. A node that still votes must reconnect before its right to do so ends.
 */
static bool needs_long_pause(const struct agent *a)
{
    if (verdict_rides(a) || without_arbiter_may_vote(a))
        return false;
    return a->rounds.host == 0 && a->rounds.refusals.hosts >= a->config.host_count &&
           a->now_ms - a->rounds.refusals.since_ms >= REFUSED_MS;
}

/* ---- the phases of a round ---- */

static void enter_phase(struct agent *a, enum agent_link phase, uint64_t next_ms)
{
    a->rounds.phase = phase;
    a->rounds.next_ms = next_ms;
    a->rounds.refusals.is_pausing = false;
}

/*
 * Begins a round with a lookup. If the host's addresses are known, the lookup only gets a head start: they
 * are nearly always still right, and a failing name service must not cost the vote. Without the head start,
 * an old arbiter that still runs would beat a changed record.
 */
static void begin_round(struct agent *a)
{
    const struct timing *timing = &a->config.timing;
    bool is_known = a->rounds.hosts[a->rounds.host].count > 0;

    start_lookup(a);
    enter_phase(a, AGENT_RESOLVING, a->now_ms + (is_known ? timing->attempt_ms : timing->connect_timeout_ms));
}

/* Begins to try all known addresses of the host, starting at the index `first`. */
static void begin_attempts(struct agent *a, uint32_t first)
{
    struct known_host *host = &a->rounds.hosts[a->rounds.host];

    for (uint32_t i = 0; i < host->count; i++)
        host->addresses[i].is_due = true;
    a->rounds.first_address = first;
    enter_phase(a, AGENT_CONNECTING, a->now_ms);
}

/* Continues after a failed or slow lookup, with the host's last known addresses if there are any. */
static void do_without_lookup(struct agent *a)
{
    if (a->rounds.hosts[a->rounds.host].count > 0)
        agent_act_note(a, LOG_DEBUG, "arbiter %s: trying the address that its name last resolved to",
                       a->hosts[a->rounds.host]);
    begin_attempts(a, 0);
}

/* Returns a random time between half and all of pause_ms, so that nodes do not all reconnect at once. */
static uint64_t jittered(const struct agent *a, uint32_t pause_ms)
{
    return pause_ms / 2 + a->random % (pause_ms / 2 + 1) + 1;
}

static void turn_to_next_host(struct agent *a)
{
    a->rounds.host = (a->rounds.host + 1) % a->config.host_count;
}

/* Ends a round that has brought no session. The hosts of a group are first tried without pauses. */
static void end_round(struct agent *a)
{
    struct rounds_part *r = &a->rounds;

    if (a->link.state == AGENT_READY) { /* no other host is tried beside a session */
        enter_phase(a, AGENT_IDLE, a->now_ms + jittered(a, a->config.timing.pause_ms_min));
        return;
    }
    count_failed_host(a);
    /*
     * While a lease runs out, a slow host must not draw this node away from the arbiter that has granted it.
     */
    if (a->config.host_count > 1 && verdict_rides(a))
        close_attempts(a, "it is now another host's turn");
    turn_to_next_host(a);
    if (a->session.group != 0 && r->failed < a->config.host_count) {
        begin_round(a);
    } else if (needs_long_pause(a)) {
        enter_phase(a, AGENT_IDLE, a->now_ms + MIN(jittered(a, LONG_PAUSE_MS), LONG_PAUSE_MS));
        r->refusals.is_pausing = true;
    } else {
        enter_phase(a, AGENT_IDLE, a->now_ms + jittered(a, r->pause_ms));
        r->pause_ms = MIN(r->pause_ms * 2, a->config.timing.pause_ms_max);
    }
}

uint64_t rounds_deadline_ms(const struct agent *a)
{
    uint64_t overdue_ms = next_overdue_ms(a);

    if (link_is_in_handshake(a) || a->shutdown.has_begun)
        return AGENT_NEVER;
    if (a->rounds.phase == AGENT_CONNECTING && !has_due_address(a) && overdue_ms != AGENT_NEVER)
        return overdue_ms;
    return MIN(a->rounds.next_ms, overdue_ms);
}

void rounds_advance(struct agent *a)
{
    while (a->now_ms >= rounds_deadline_ms(a)) {
        if (a->now_ms >= next_overdue_ms(a)) {
            note_overdue_attempts(a);
        } else if (a->rounds.phase == AGENT_IDLE) {
            begin_round(a);
        } else if (a->rounds.phase == AGENT_RESOLVING) {
            problem_on_failed_lookup(a, a->rounds.host, NULL);
            do_without_lookup(a);
        } else if (has_due_address(a)) {
            try_address(a, &a->rounds.hosts[a->rounds.host].addresses[next_due(a)]);
        } else {
            end_round(a);
        }
    }
}

/* ---- starting and stopping ---- */

static void reset_backoff(struct agent *a)
{
    a->rounds.failed = 0;
    a->rounds.has_asked_again = false;
    a->rounds.pause_ms = a->config.timing.pause_ms_min;
}

void rounds_rewind(struct agent *a)
{
    a->rounds.host = 0;
    problem_clear(a);
}

void rounds_start(struct agent *a)
{
    reset_backoff(a);
    begin_round(a);
    rounds_advance(a);
}

void rounds_start_after_pause(struct agent *a)
{
    reset_backoff(a);
    enter_phase(a, AGENT_IDLE, a->now_ms + jittered(a, a->rounds.pause_ms));
}

void rounds_start_at_next_host(struct agent *a)
{
    turn_to_next_host(a);
    rounds_start(a);
}

void rounds_start_at_next_address(struct agent *a)
{
    reset_backoff(a);
    begin_attempts(a, endpoint_index(&a->rounds.hosts[a->rounds.host], &a->link.peer.address) + 1);
    rounds_advance(a);
}

void rounds_resume(struct agent *a)
{
    enter_phase(a, AGENT_CONNECTING, a->now_ms);
    rounds_advance(a);
}

static void close_all(struct agent *a)
{
    close_attempts(a, "it is no longer needed");
    for (struct known_host *host = a->rounds.hosts; host < a->rounds.hosts + AGENT_HOSTS_MAX; host++) {
        while (host->lookup_count > 0)
            close_lookup(a, host, 0, "it is no longer needed");
    }
}

void rounds_stop(struct agent *a)
{
    close_all(a);
    rounds_forget_refusals(a);
    enter_phase(a, AGENT_IDLE, AGENT_NEVER);
}

void rounds_on_ready(struct agent *a)
{
    struct known_host *host = &a->rounds.hosts[a->rounds.host];

    rounds_stop(a);
    /*
     * The session may last for months. By then the other hosts may have moved, and a slow answer from this
     * host is no reason to wait for longer than usual.
     */
    for (size_t i = 0; i < a->config.host_count; i++) {
        if (i != a->rounds.host)
            a->rounds.hosts[i].count = 0;
    }
    for (uint32_t i = 0; i < host->count; i++)
        host->addresses[i].answer_ms = MIN(host->addresses[i].answer_ms, a->config.timing.attempt_ms / 2);
}

void rounds_on_new_hosts(struct agent *a)
{
    close_all(a);
    memset(a->rounds.hosts, 0, sizeof(a->rounds.hosts));
    rounds_rewind(a);
}

bool rounds_are_running(const struct agent *a)
{
    return a->rounds.next_ms != AGENT_NEVER;
}

bool rounds_have_untried(const struct agent *a)
{
    if (a->rounds.failed >= a->config.host_count)
        return false;
    return a->rounds.failed + 1 < a->config.host_count || has_due_address(a) ||
           next_overdue_ms(a) != AGENT_NEVER;
}

/* ---- events ---- */

/*
 * Replaces a host's addresses with the result of a lookup. Addresses are matched by value, because name
 * servers rotate and repeat them. Returns whether any address is new.
 */
static bool take_addresses(struct known_host *host, const struct agent_lookup *result)
{
    const struct known_host former = *host;
    bool has_new = false;

    host->count = 0;
    for (uint32_t i = 0; i < result->count; i++) {
        const struct agent_address *address = &result->addresses[i];
        uint32_t former_index = endpoint_index(&former, address);

        if (endpoint_index(host, address) < host->count)
            continue;
        if (former_index < former.count) {
            host->addresses[host->count++] = former.addresses[former_index];
        } else {
            host->addresses[host->count++] = (struct known_address){.address = *address, .is_due = true};
            has_new = true;
        }
    }
    return has_new;
}

/* Applies a successful lookup. An old arbiter may still run at a removed address, so that must not win. */
static void on_addresses(struct agent *a, size_t host, const struct agent_lookup *result)
{
    struct rounds_part *r = &a->rounds;
    bool has_new = take_addresses(&r->hosts[host], result);

    for (size_t i = r->attempt_count; i-- > 0;) {
        if (!endpoint_is_known(a, &r->attempts[i].to))
            close_attempt(a, i, "the name no longer resolves to this address");
    }
    problem_on_addresses(a, host);
    if (host == a->rounds.host && !link_is_in_handshake(a) && (r->phase == AGENT_RESOLVING || has_new))
        begin_attempts(a, 0);
}

static void log_answer(struct agent *a, const struct lookup *lookup, const struct agent_lookup *result)
{
    uint64_t took_ms = a->now_ms - lookup->began_ms;

    if (result->count == 0)
        agent_act_note(a, LOG_DEBUG, "lookup %" PRIu64 ": failed after %" PRIu64 " ms: %s", lookup->conn,
                       took_ms, result->text);
    for (uint32_t i = 0; i < result->count; i++)
        agent_act_note(a, LOG_DEBUG, "lookup %" PRIu64 ": found %s after %" PRIu64 " ms", lookup->conn,
                       result->addresses[i].text, took_ms);
}

bool rounds_on_resolved(struct agent *a, uint64_t conn, const struct agent_lookup *result)
{
    struct lookup lookup;
    size_t host;

    if (!take_lookup(a, conn, &host, &lookup))
        return false;
    log_answer(a, &lookup, result);
    if (result->count > 0) {
        close_older_lookups(a, &a->rounds.hosts[host], conn);
        on_addresses(a, host, result);
    } else {
        problem_on_failed_lookup(a, host, result->text);
        if (host == a->rounds.host && a->rounds.phase == AGENT_RESOLVING && conn == a->rounds.last_conn)
            do_without_lookup(a);
    }
    rounds_advance(a);
    return result->count > 0;
}

/*
 * Returns whether to turn a winner down, and give the name service one more chance. If several lookups
 * are unanswered, the line has probably been dead, and the record may have changed meanwhile. A node whose
 * lease is running out has no time for that.
 */
static bool must_ask_again(const struct agent *a)
{
    const struct rounds_part *r = &a->rounds;

    if (a->link.state != AGENT_IDLE || verdict_rides(a))
        return false;
    return r->hosts[a->rounds.host].lookup_count > 1 && !r->has_asked_again;
}

/* Closes an attempt that has just succeeded. */
static void close_winner(struct agent *a, const struct attempt *attempt, const char *why)
{
    agent_act_note(a, LOG_DEBUG, "attempt %" PRIu64 " at %s: closed: %s", attempt->conn,
                   attempt->to.address.text, why);
    agent_act_close(a, attempt->conn, false);
}

bool rounds_on_connected(struct agent *a, uint64_t conn, struct attempt *attempt)
{
    struct known_address *known;

    if (!take_attempt(a, conn, attempt))
        return false;
    agent_act_note(a, LOG_DEBUG, "attempt %" PRIu64 " at %s: accepted after %" PRIu64 " ms", conn,
                   attempt->to.address.text, a->now_ms - attempt->began_ms);
    close_attempts_at(a, &attempt->to, 0);
    known = find_address(a, &attempt->to);
    known->answer_ms = a->now_ms - attempt->began_ms;
    /* An address that comes second gets another attempt if the winner's handshake fails. */
    known->is_due = link_is_in_handshake(a);
    return true;
}

void rounds_turn_down(struct agent *a, const struct attempt *attempt, const char *why)
{
    close_winner(a, attempt, why);
    rounds_advance(a);
}

bool rounds_accept_winner(struct agent *a, const struct attempt *attempt)
{
    struct rounds_part *r = &a->rounds;

    if (must_ask_again(a)) {
        const char *why = "the address may be outdated, so the name is looked up once more";

        r->has_asked_again = true;
        close_winner(a, attempt, why);
        close_attempts(a, why);
        begin_round(a);
        return false;
    }
    /* The first NO is due when an earlier attempt is overdue, and the handshake must not delay that. */
    if (r->attempt_count > 0 && r->attempts[0].conn < attempt->conn)
        verdict_limit_first_wait(a, r->attempts[0].overdue_ms);
    enter_phase(a, AGENT_CONNECTING, a->now_ms);
    return true;
}

void rounds_on_failed(struct agent *a, uint64_t conn, enum obstacle obstacle, const char *text)
{
    enum problem_rank rank = obstacle == OBSTACLE_PORT ? PROBLEM_NO_ARBITER : PROBLEM_NO_ROUTE;
    struct attempt attempt;

    if (!take_attempt(a, conn, &attempt))
        return;
    agent_act_note(a, LOG_DEBUG, "attempt %" PRIu64 " at %s: failed after %" PRIu64 " ms: %s", conn,
                   attempt.to.address.text, a->now_ms - attempt.began_ms, text);
    if (obstacle == OBSTACLE_PORT)
        find_address(a, &attempt.to)->answer_ms = a->now_ms - attempt.began_ms;
    if (a->link.state == AGENT_IDLE)
        problem_note(a, &attempt.to, rank, obstacle, text);
    if (a->rounds.phase == AGENT_CONNECTING && conn == a->rounds.last_conn)
        a->rounds.next_ms = a->now_ms; /* the next address need not wait for this one */
    rounds_advance(a);
}
