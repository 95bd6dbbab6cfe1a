/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides how to reach an arbiter: resolve a host, try its addresses, then try the next host. Failed attempts
 * are followed by exponential backoff with jitter. See docs/spec/defects.md, device 8 to 10.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "qdevice/logic/agent_machine.h"

/* The round trips needed for TCP, PREINIT, TLS and INIT together. */
#define HANDSHAKE_ROUND_TRIPS 5

/*
 * A refused certificate stays refused until an administrator acts, and a handshake every second would cost
 * tens of gigabytes a month. So after REFUSED_MS of nothing but refusals, each round of the hosts is followed
 * by a pause of up to LONG_PAUSE_MS.
 */
#define REFUSED_MS 60000
#define LONG_PAUSE_MS 15000

static const char *host_name(const struct agent *a)
{
    return a->hosts[a->host];
}

/* Stores a connection problem for the status. If the lookup has failed too, both problems are kept. */
static void remember_problem(struct agent *a, const char *text)
{
    size_t used = a->remembering ? a->lookup_problem_size : 0;

    snprintf(a->problem + used, sizeof(a->problem) - used, "%s%s",
             used > 0 ? "; at its last known address: " : "", text);
    a->refused = false;
}

/*
 * Returns whether the session works. It does once it has lasted for one echo interval without being rejected.
 */
static bool works(const struct agent *a)
{
    return a->link == AGENT_READY && a->now_ms - a->connected_ms >= a->config.timing.echo_ms;
}

__attribute__((format(printf, 3, 4))) static void note_problem(struct agent *a, enum obstacle obstacle,
                                                               const char *format, ...)
{
    size_t length = strlen(host_name(a));
    char text[AGENT_TEXT_SIZE];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    /* A network error already starts with "ADDRESS:PORT", so do not repeat the host if it is that address. */
    if (strncmp(text, host_name(a), length) == 0 && text[length] == ':')
        agent_act_condition(a, CONDITION_ARBITER_CONNECTION, LOG_WARNING,
                            "no connection to the arbiter at %s", text);
    else
        agent_act_condition(a, CONDITION_ARBITER_CONNECTION, LOG_WARNING,
                            "no connection to the arbiter at %s: %s", host_name(a), text);
    a->is_failing = true;
    a->obstacle = obstacle;
    remember_problem(a, text);
}

void link_on_answer(struct agent *a)
{
    if (!a->is_failing || !works(a))
        return;
    a->is_failing = false;
    agent_act_resolved(a, CONDITION_ARBITER_CONNECTION);
}

/* ---- refused certificates ---- */

void link_note_refused_certificate(struct agent *a)
{
    a->refusals.addresses++;
}

void link_forget_refusals(struct agent *a)
{
    if (a->refusals.is_pausing)
        a->idle_until_ms = a->now_ms;
    a->refusals = (struct agent_refusals){0};
}

/*
 * Counts a host whose addresses have all failed. One refusal is enough, since another address of the same
 * arbiter may have no route. In a group, however, that address may be the arbiter that serves this cluster.
 */
static void count_failed_host(struct agent *a)
{
    struct agent_refusals *refusals = &a->refusals;

    if (refusals->addresses == 0 || (a->group != 0 && refusals->addresses < a->address_count)) {
        link_forget_refusals(a);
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
    if (vote_rides(a) || without_arbiter_may_vote(a))
        return false;
    return a->host == 0 && a->refusals.hosts >= a->config.host_count &&
           a->now_ms - a->refusals.since_ms >= REFUSED_MS;
}

/*
 * Returns whether the connection has ended because one side does not accept the other's certificate. For a
 * certificate that is revoked or names another cluster, an arbiter sends no alert, but closes the connection
 * after the handshake.
 */
static bool is_refused_certificate(const struct agent *a, enum obstacle obstacle)
{
    if (obstacle == OBSTACLE_UNKNOWN)
        return a->link == AGENT_INIT && a->secured;
    return obstacle == OBSTACLE_REFUSED || obstacle == OBSTACLE_EXPIRED_HERE ||
           obstacle == OBSTACLE_EXPIRED_THERE;
}

/* ---- from one attempt to the next ---- */

static bool knows_addresses(const struct agent *a)
{
    return a->resolved_host == a->host && a->address_count > 0;
}

/*
 * Starts a lookup of the host. If its addresses are known from before, the timeout is normally short: they
 * are nearly always still right, and a failing name service must not cost the vote.
 */
static void resolve(struct agent *a)
{
    uint32_t timeout_ms = a->config.timing.connect_timeout_ms;

    if (knows_addresses(a) && (!a->waits_for_lookup || vote_rides(a)))
        timeout_ms = a->config.timing.attempt_ms;
    a->link = AGENT_RESOLVING;
    a->refusals.is_pausing = false;
    a->remembering = false;
    a->conn++; /* so that an answer to an older lookup is recognised */
    a->lookup_until_ms = a->now_ms + timeout_ms;
    agent_act_resolve(a);
}

/*
 * Connects to the present address. The timeout is normally short, so that a returning arbiter is found before
 * the ordinary lease ends. A node that can vote without the arbiter is in no such hurry. Once all hosts have
 * failed, it uses long timeouts, so that it gets through even if each round trip takes seconds.
 */
static void connect_next(struct agent *a)
{
    uint64_t timeout_ms = a->config.timing.connect_timeout_ms;
    bool has_time = without_arbiter_may_vote(a) && a->failures >= a->config.host_count;

    a->link = AGENT_CONNECTING;
    a->conn++;
    a->secured = false;
    a->attempt_until_ms = a->now_ms + (has_time ? timeout_ms : a->attempt_ms);
    a->connect_until_ms = a->now_ms + (has_time ? HANDSHAKE_ROUND_TRIPS * timeout_ms : timeout_ms);
    agent_act_connect(a);
}

/* Begins to try all addresses of the host in turn, starting with `address`. */
static void connect_first(struct agent *a, uint32_t address)
{
    a->address = address;
    a->addresses_left = a->address_count;
    connect_next(a);
}

/* Returns a random time between half and all of pause_ms, so that nodes do not all reconnect at once. */
static uint64_t jittered(const struct agent *a, uint32_t pause_ms)
{
    return pause_ms / 2 + a->random % (pause_ms / 2 + 1) + 1;
}

static void pause_link(struct agent *a)
{
    a->link = AGENT_IDLE;
    a->host = (a->host + 1) % a->config.host_count;
    a->refusals.is_pausing = needs_long_pause(a);
    if (a->refusals.is_pausing)
        a->idle_until_ms = a->now_ms + MIN(jittered(a, LONG_PAUSE_MS), LONG_PAUSE_MS);
    else
        a->idle_until_ms = a->now_ms + jittered(a, a->pause_ms);
    a->pause_ms =
        a->pause_ms * 2 < a->config.timing.pause_ms_max ? a->pause_ms * 2 : a->config.timing.pause_ms_max;
}

/*
 * Returns whether the last arbiter was in an etcd group, and other hosts are configured. They are assumed to
 * be in the same group, which vote_is_foreign() checks later.
 */
static bool has_other_hosts_in_group(const struct agent *a)
{
    return a->group != 0 && a->config.host_count > 1;
}

static void resolve_next_host(struct agent *a)
{
    a->host = (a->host + 1) % a->config.host_count;
    resolve(a);
}

/* Tries the next address or host after a failure. The hosts of a group are first tried without pauses. */
static void fail(struct agent *a)
{
    bool more = a->link != AGENT_RESOLVING && a->addresses_left > 1;

    if (!more && a->remembering)
        /* The old address may be wrong, so give the name service its full timeout every other time. */
        a->waits_for_lookup = !a->waits_for_lookup;
    a->failures++;
    if (more) {
        a->address = (a->address + 1) % a->address_count;
        a->addresses_left--;
        connect_next(a);
        return;
    }
    count_failed_host(a);
    if (has_other_hosts_in_group(a) && a->failures < a->config.host_count)
        resolve_next_host(a);
    else
        pause_link(a);
}

static void end_session(struct agent *a)
{
    if (a->link != AGENT_READY)
        return;
    link_forget_refusals(a);
    vote_on_session_end(a);
    a->lists_sent = false;
    a->connected_ms = 0;
}

/*
 * Handles a closed connection. If the session had worked, the same host is retried after a short pause.
 * Otherwise this counts as a failed attempt.
 */
static void resume_or_fail(struct agent *a)
{
    bool worked = works(a);

    end_session(a);
    if (!worked) {
        fail(a);
        return;
    }
    a->failures = 0;
    a->pause_ms = a->config.timing.pause_ms_min;
    a->link = AGENT_IDLE;
    a->idle_until_ms = a->now_ms + jittered(a, a->pause_ms);
}

void link_begin(struct agent *a)
{
    if (a->hung)
        return;
    a->host = 0;
    a->problem[0] = '\0';
    a->failures = 0;
    a->pause_ms = a->config.timing.pause_ms_min;
    a->attempt_ms = a->config.timing.attempt_ms;
    resolve(a);
}

void link_leave(struct agent *a, bool clean_shutdown)
{
    if (a->link != AGENT_IDLE)
        agent_act_close(a, clean_shutdown);
    end_session(a);
    link_forget_refusals(a);
    a->link = AGENT_IDLE;
    a->idle_until_ms = AGENT_NEVER;
}

void link_return(struct agent *a)
{
    if (a->link != AGENT_IDLE)
        return;
    a->failures = 0;
    a->pause_ms = a->config.timing.pause_ms_min;
    a->attempt_ms = a->config.timing.attempt_ms;
    resolve(a);
}

void link_drop(struct agent *a, enum obstacle obstacle, const char *format, ...)
{
    char text[AGENT_TEXT_SIZE];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    note_problem(a, obstacle, "%s", text);
    agent_act_close(a, false);
    resume_or_fail(a);
}

bool link_has_detour(const struct agent *a)
{
    return has_other_hosts_in_group(a) || (knows_addresses(a) && a->address_count > 1);
}

void link_take_detour(struct agent *a)
{
    if (has_other_hosts_in_group(a))
        note_problem(a, OBSTACLE_NETWORK, "no answer; trying the next host");
    else
        note_problem(a, OBSTACLE_NETWORK, "no answer at address %u of %u; trying the next one",
                     a->address + 1, a->address_count);
    agent_act_close(a, false);
    end_session(a);
    a->failures = 0;
    a->pause_ms = a->config.timing.pause_ms_min;
    if (has_other_hosts_in_group(a))
        resolve_next_host(a);
    else
        connect_first(a, (a->address + 1) % a->address_count);
}

void link_restart(struct agent *a, const char *why)
{
    if (!a->has_ring || a->shutting_down)
        return;
    agent_act_note(a, LOG_NOTICE, "%s: reconnecting", why);
    if (a->link != AGENT_IDLE && a->link != AGENT_RESOLVING)
        agent_act_close(a, false);
    end_session(a);
    link_begin(a);
}

/* ---- events ---- */

/* Continues after a failed lookup, with the host's last known addresses if there are any. */
static void do_without_lookup(struct agent *a)
{
    if (!knows_addresses(a)) {
        fail(a);
        return;
    }
    agent_act_note(a, LOG_DEBUG, "arbiter %s: trying the address that its name last resolved to",
                   host_name(a));
    a->remembering = true;
    a->lookup_problem_size = strlen(a->problem);
    connect_first(a, 0);
}

void link_on_resolved(struct agent *a, uint32_t address_count, const char *text)
{
    if (a->link != AGENT_RESOLVING)
        return;
    if (address_count == 0) {
        note_problem(a, OBSTACLE_NAME, "name cannot be resolved: %s", text);
        do_without_lookup(a);
        return;
    }
    a->waits_for_lookup = false;
    a->resolved_host = a->host;
    a->address_count = address_count;
    connect_first(a, 0);
}

void link_on_connected(struct agent *a)
{
    if (a->link != AGENT_CONNECTING)
        return;
    a->attempt_ms = a->config.timing.attempt_ms;
    a->link = AGENT_PREINIT;
    conversation_preinit(a);
}

void link_on_secured(struct agent *a)
{
    if (a->link != AGENT_SECURING)
        return;
    a->secured = true;
    conversation_init(a);
}

/*
 * Notes that the arbiter has refused this node. The arbiter gives no more reason than a TLS alert, so the
 * message refers to quorate doctor, which can find out more.
 */
static void note_refusal(struct agent *a, enum obstacle obstacle, const char *text)
{
    char words[AGENT_TEXT_SIZE];

    snprintf(words, sizeof(words), "quorate doctor shows why; %s", text);
    note_problem(a, obstacle, "it refuses this node: %s", words);
    remember_problem(a, words);
    a->refused = true;
}

void link_on_disconnected(struct agent *a, enum obstacle obstacle, const char *text)
{
    if (a->link == AGENT_IDLE || a->link == AGENT_RESOLVING)
        return;
    if (is_refused_certificate(a, obstacle))
        link_note_refused_certificate(a);
    if (a->link == AGENT_INIT && a->secured && a->addresses_left > 1)
        note_problem(a, obstacle,
                     "not accepted at address %u of %u (%s); another arbiter may serve this cluster: trying "
                     "the next one",
                     a->address + 1, a->address_count, text);
    else if (a->link == AGENT_INIT && a->secured && a->failures + 1 < a->config.host_count)
        note_problem(a, obstacle,
                     "not accepted (%s); another arbiter may serve this cluster: trying the next host", text);
    else if (a->link == AGENT_INIT && a->secured)
        note_refusal(a, obstacle == OBSTACLE_UNKNOWN ? OBSTACLE_REFUSED : obstacle, text);
    else if (a->link == AGENT_SECURING)
        note_problem(a, obstacle, "%s; quorate doctor shows why", text);
    else
        note_problem(a, obstacle, "%s", text);
    resume_or_fail(a);
}

/*
 * Gives up on an address that did not answer in time. The line may just be slow, so the timeout doubles, up
 * to the longest round trip that leaves time for the handshake. While a lease is running out, the timeout
 * stays short, because only a quick answer could save the vote.
 */
static void give_address_up(struct agent *a)
{
    const struct timing *timing = &a->config.timing;
    uint32_t longest_ms = MAX(timing->attempt_ms, timing->connect_timeout_ms / HANDSHAKE_ROUND_TRIPS);

    if (!vote_rides(a))
        a->attempt_ms = MIN(a->attempt_ms * 2, longest_ms);
    a->pause_ms = timing->pause_ms_min; /* waiting for the answer was a long enough pause */
    note_problem(a, OBSTACLE_NETWORK, "it does not answer");
    agent_act_close(a, false);
    fail(a);
}

void link_on_time(struct agent *a)
{
    switch (a->link) {
    case AGENT_IDLE:
        if (a->now_ms >= a->idle_until_ms)
            resolve(a);
        return;
    case AGENT_CONNECTING:
        if (a->now_ms >= MIN(a->attempt_until_ms, a->connect_until_ms))
            give_address_up(a);
        return;
    case AGENT_RESOLVING:
        if (a->now_ms < a->lookup_until_ms)
            return;
        note_problem(a, OBSTACLE_NAME, "the name service does not answer");
        agent_act_close(a, false); /* cancels the lookup */
        do_without_lookup(a);
        return;
    case AGENT_PREINIT:
    case AGENT_SECURING:
    case AGENT_INIT:
        if (a->now_ms >= a->connect_until_ms)
            link_drop(a, OBSTACLE_PORT, "the handshake was not complete within %u ms",
                      a->config.timing.connect_timeout_ms);
        return;
    case AGENT_READY:
        conversation_on_time(a);
        return;
    }
}

uint64_t link_deadline_ms(const struct agent *a)
{
    switch (a->link) {
    case AGENT_IDLE:
        return a->idle_until_ms;
    case AGENT_CONNECTING:
        return MIN(a->attempt_until_ms, a->connect_until_ms);
    case AGENT_RESOLVING:
        return a->lookup_until_ms;
    case AGENT_PREINIT:
    case AGENT_SECURING:
    case AGENT_INIT:
        return a->connect_until_ms;
    case AGENT_READY:
        return conversation_deadline_ms(a);
    }
    return AGENT_NEVER;
}
