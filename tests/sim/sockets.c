/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/sockets.h"

#include <stdio.h>
#include <string.h>

#include "common/base/array.h"

static void fail(struct sockets *sockets, const char *rule, const char *violation)
{
    if (sockets->broken_rule == NULL) {
        sockets->broken_rule = rule;
        sockets->violation = violation;
    }
}

static const struct open_socket *find(const struct open_socket *list, size_t count, uint64_t conn)
{
    for (size_t i = 0; i < count; i++) {
        if (list[i].conn == conn) {
            return &list[i];
        }
    }
    return NULL;
}

const struct open_socket *sockets_lookup(const struct sockets *sockets, uint64_t conn)
{
    return find(sockets->lookups, sockets->lookup_count, conn);
}

const struct open_socket *sockets_attempt(const struct sockets *sockets, uint64_t conn)
{
    return find(sockets->attempts, sockets->attempt_count, conn);
}

static bool is_adopted(const struct sockets *sockets, uint64_t conn)
{
    return conn != 0 && conn == sockets->adopted.conn;
}

bool sockets_is_open(const struct sockets *sockets, uint64_t conn)
{
    return is_adopted(sockets, conn) || sockets_lookup(sockets, conn) != NULL ||
           sockets_attempt(sockets, conn) != NULL;
}

bool sockets_is_listed(const struct sockets *sockets, const struct open_socket *socket)
{
    const struct agent_lookup *known = &sockets->known[socket->host];

    for (uint32_t i = 0; i < known->count; i++) {
        if (strcmp(known->addresses[i].text, socket->address.text) == 0) {
            return true;
        }
    }
    return false;
}

static size_t open_count(const struct sockets *sockets)
{
    return sockets->lookup_count + sockets->attempt_count + (sockets->adopted.conn != 0);
}

/* Removes the lookup, attempt or connection with this number, if there is one. */
static void forget(struct sockets *sockets, uint64_t conn)
{
    const struct open_socket *lookup = sockets_lookup(sockets, conn);
    const struct open_socket *attempt = sockets_attempt(sockets, conn);

    if (lookup != NULL) {
        ARRAY_REMOVE(sockets->lookups, sockets->lookup_count, (size_t)(lookup - sockets->lookups));
    } else if (attempt != NULL) {
        ARRAY_REMOVE(sockets->attempts, sockets->attempt_count, (size_t)(attempt - sockets->attempts));
    } else if (is_adopted(sockets, conn)) {
        sockets->adopted.conn = 0;
        sockets->is_session = false;
    }
}

/* ---- events ---- */

static void on_resolved(struct sockets *sockets, const struct agent_event *event)
{
    const struct open_socket *lookup = sockets_lookup(sockets, event->conn);

    if (lookup == NULL) {
        return;
    }
    if (event->u.resolved->count > 0) {
        sockets->known[lookup->host] = *event->u.resolved;
    }
    forget(sockets, event->conn);
}

void sockets_on_event(struct sockets *sockets, const struct agent_event *event)
{
    sockets->now_ms = event->now_ms;
    sockets->connected = 0;
    sockets->answered = 0;
    if (event->type == AGENT_EV_RESOLVED) {
        on_resolved(sockets, event);
    } else if (event->type == AGENT_EV_CONNECTED && sockets_attempt(sockets, event->conn) != NULL) {
        sockets->connected = event->conn;
    } else if (event->type == AGENT_EV_DISCONNECTED) {
        forget(sockets, event->conn);
    } else if (event->type == AGENT_EV_MESSAGE && event->u.message.message->type == WIRE_INIT_REPLY) {
        sockets->answered = event->conn;
    } else if (event->type == AGENT_EV_CORE_NODELIST) {
        sockets->has_ring = true;
    } else if (event->type == AGENT_EV_CORE_LOST) {
        sockets->has_ring = false;
    } else if (event->type == AGENT_EV_CORE_HUNG) {
        sockets->core_hangs = event->u.core_hung.hung;
    }
}

void sockets_note_echo(struct sockets *sockets)
{
    sockets->answered = sockets->adopted.conn;
}

void sockets_forget_hosts(struct sockets *sockets)
{
    memset(sockets->known, 0, sizeof sockets->known);
    sockets->obsolete_conn = sockets->last_conn;
}

/* ---- actions ---- */

/* Returns the lookup or attempt that an action opens, and checks that its number is new. */
static struct open_socket opened_by(struct sockets *sockets, const struct agent_action *action)
{
    if (action->conn <= sockets->last_conn) {
        fail(sockets, "LEAK", "reuses the number of a lookup or an attempt");
    }
    sockets->last_conn = action->conn;
    return (struct open_socket){.conn = action->conn, .host = action->host, .began_ms = sockets->now_ms};
}

static void on_resolve(struct sockets *sockets, const struct agent_action *action)
{
    size_t count = 0;

    for (size_t i = 0; i < sockets->lookup_count; i++) {
        count += sockets->lookups[i].host == action->host;
    }
    if (count == AGENT_LOOKUPS_MAX) {
        fail(sockets, "LEAK", "has more than AGENT_LOOKUPS_MAX lookups of one host");
        return;
    }
    sockets->lookups[sockets->lookup_count++] = opened_by(sockets, action);
}

static void on_connect(struct sockets *sockets, const struct agent_action *action, const char *address)
{
    struct open_socket attempt = opened_by(sockets, action);

    if (sockets->attempt_count == AGENT_ATTEMPTS_MAX) {
        fail(sockets, "LEAK", "has more than AGENT_ATTEMPTS_MAX attempts open");
        return;
    }
    (void)snprintf(attempt.address.text, sizeof attempt.address.text, "%s", address);
    sockets->attempts[sockets->attempt_count++] = attempt;
}

static void on_adopt(struct sockets *sockets, uint64_t conn)
{
    const struct open_socket *attempt = sockets_attempt(sockets, conn);

    if (sockets->adopted.conn != 0) {
        fail(sockets, "SESSION", "adopts a second connection");
    } else if (attempt == NULL || conn != sockets->connected) {
        fail(sockets, "SESSION", "adopts an attempt that has not just succeeded");
    } else {
        struct open_socket winner = *attempt;

        forget(sockets, conn);
        sockets->adopted = winner;
    }
}

static void on_close(struct sockets *sockets, const struct agent_action *action)
{
    if (!sockets_is_open(sockets, action->conn)) {
        fail(sockets, "LEAK", "closes something that is not open");
    }
    if (action->clean_shutdown && !is_adopted(sockets, action->conn)) {
        fail(sockets, "SESSION", "sends close_notify on a connection that it has not adopted");
    }
    forget(sockets, action->conn);
}

void sockets_on_action(struct sockets *sockets, const struct actions *actions,
                       const struct agent_action *action)
{
    bool sends = action->type == AGENT_ACT_SEND || action->type == AGENT_ACT_START_TLS;

    if (action->type == AGENT_ACT_RESOLVE) {
        on_resolve(sockets, action);
    } else if (action->type == AGENT_ACT_CONNECT) {
        on_connect(sockets, action, (const char *)actions_bytes(actions, action->data));
    } else if (action->type == AGENT_ACT_ADOPT) {
        on_adopt(sockets, action->conn);
    } else if (action->type == AGENT_ACT_CLOSE) {
        on_close(sockets, action);
    } else if (sends && !is_adopted(sockets, action->conn)) {
        fail(sockets, "SESSION", "sends on a connection that it has not adopted");
    } else if (action->type == AGENT_ACT_STOP && open_count(sockets) > 0) {
        fail(sockets, "LEAK", "stops with a lookup, an attempt or its connection still open");
    }
}

/* ---- the end of a step ---- */

static void check_addresses(struct sockets *sockets)
{
    bool is_in_handshake = sockets->adopted.conn > sockets->obsolete_conn && !sockets->is_session;

    for (size_t i = 0; i < sockets->attempt_count; i++) {
        if (!sockets_is_listed(sockets, &sockets->attempts[i])) {
            fail(sockets, "ADDRESS", "has an attempt at an address that the latest lookup did not return");
        }
    }
    if (is_in_handshake && !sockets_is_listed(sockets, &sockets->adopted)) {
        fail(sockets, "ADDRESS", "continues a handshake with an address that a lookup has removed");
    }
    if (sockets->lookup_count > 0 && sockets->lookups[0].conn <= sockets->obsolete_conn) {
        fail(sockets, "ADDRESS", "keeps a lookup for a former list of hosts");
    }
}

void sockets_after_step(struct sockets *sockets)
{
    if (sockets_attempt(sockets, sockets->connected) != NULL) {
        fail(sockets, "SESSION", "neither adopts nor closes an attempt that has succeeded");
    }
    /*
     * The agent hangs up on an INIT_REPLY that it does not accept, so a connection that remains is a session.
     * Without a ring, however, the agent connects only to report the end of an extended lease.
     */
    if (sockets->has_ring && is_adopted(sockets, sockets->answered)) {
        sockets->is_session = true;
        if (open_count(sockets) > 1) {
            fail(sockets, "LEAK", "keeps a lookup or an attempt beside a session that answers");
        }
    }
    if (sockets->core_hangs && sockets->has_ring && open_count(sockets) > 0) {
        fail(sockets, "LEAK", "keeps a lookup, an attempt or its connection while its core hangs");
    }
    check_addresses(sockets);
}
