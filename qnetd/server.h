/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arbiter's event loop: listening socket, connections and the one timer around the pure arbiter. It turns
 * readiness into events, hands them to arbiter_step and carries out the actions in their order.
 *
 * libqb's loop looks for a descriptor in a list of all registered ones, so only a few epoll instances are
 * registered, and each gets a share of the time. The work per event is constant. One has the listener and the
 * members. Another has the unauthenticated clients, which could otherwise keep members waiting until their
 * leases expire: a TLS handshake costs fifty times as much as a vote.
 *
 * So that a flood of handshakes delays only its sender, clients from an address with many newcomers wait in
 * line: in one more epoll instance, which takes turns with the handshakes as if it were one of them. So do
 * nodes that say they can wait: when an arbiter of a group dies, those that depend on the vote come first.
 *
 * Embedded in main's daemon. The arbiter, settings, identity and state directory are borrowed.
 */
#ifndef QUORATE_QNETD_SERVER_H
#define QUORATE_QNETD_SERVER_H

#include <stdbool.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/loop_timer.h"
#include "qnetd/connection.h"
#include "qnetd/decisions.h"
#include "qnetd/enrolment.h"
#include "qnetd/group_view.h"
#include "qnetd/history.h"
#include "qnetd/identity.h"
#include "qnetd/logic/arbiter.h"
#include "qnetd/note_log.h"
#include "qnetd/refusals.h"
#include "qnetd/revocation.h"
#include "qnetd/settings.h"
#include "qnetd/state_dir.h"

#define SERVER_ADDRESS_BUCKETS 1024

struct server {
    /* Set by the owner before server_init; the rest must be zero. */
    qb_loop_t *loop;
    const struct settings *settings;
    struct arbiter *arbiter;
    struct identity *identity;
    struct enrolment *enrolment;
    const struct revocation_watch *revoked;
    struct state_dir *state;

    struct server_group *group; /* owned; NULL: a single arbiter, whose records go to `state` */

    int listener_fd;
    int members_epoll;         /* listener and members */
    int unauthenticated_epoll; /* connections before INIT, and queue_epoll */
    int queue_epoll;           /* connections that may not begin the TLS handshake yet */
    uint64_t handshake_count;
    uint32_t hangup_count;                      /* connections in CONNECTION_HUNG_UP */
    TAILQ_HEAD(, connection) handshakes;        /* oldest first */
    uint32_t newcomers[SERVER_ADDRESS_BUCKETS]; /* connections without INIT, by hash of the address */
    qb_loop_timer_handle pause_timer;           /* there was no room for newcomers: when to look again */
    struct connection_table connections;
    uint32_t connections_max; /* by descriptors */
    struct message_stream_limits limits;

    uint64_t turn_until_ms;    /* when other connections come first again */
    bool is_behind;            /* the last turn of members_epoll used all its time */
    struct connection *closed; /* to be freed when no caller uses them any more */
    uint32_t closed_count;     /* since memory was last given back */
    uint32_t closed_before;    /* closed_count at the last server_tidy */
    bool accept_refused;       /* the error has been logged; logged again only after accepting has worked */

    struct actions actions;
    struct arbiter_event
        *follow_ups; /* caused by actions; they wait until all actions of the step are done */
    size_t follow_up_count;
    size_t follow_up_capacity;
    bool stepping;

    struct loop_timer timer;
    uint64_t timer_at_ms; /* UINT64_MAX: not armed */
    bool timer_postponed; /* until everything that arrived while this process was stopped has been read */
    struct note_log note_log;
    struct decisions decisions;
    struct history history;
    struct refusals refusals;
    struct wire_message message; /* decoded here; large */
};

/* Begins to listen. Q_ERR_IO, Q_ERR_NO_MEMORY: why says what failed. server_fini is needed in any case. */
enum q_err server_init(struct server *server, struct q_failure *why);

/* Closes all connections without sending anything: clients keep their state. */
void server_fini(struct server *server);

/* Hands one event (from outside: RESTORE, RESTORED) to the arbiter, at the present time, and acts on what
 * follows. */
void server_step(struct server *server, struct arbiter_event *event);

/* The list of revoked certificates has changed: disconnects the clients that use one of them. */
void server_drop_revoked(struct server *server);

/* To be called every few seconds: gives the memory of many closed connections back to the system. */
void server_tidy(struct server *server);

/* For status; valid until server_fini. NULL: a single arbiter. */
const struct group_view *server_group_view(const struct server *server);

#endif
