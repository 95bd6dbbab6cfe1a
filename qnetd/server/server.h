/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arbiter's network server. It turns activity on sockets and its timer into events, passes them to
 * arbiter_step(), and has the resulting actions carried out (actions.h).
 *
 * libqb's loop searches a list of all its descriptors for every event. So that the work per event stays
 * constant, client sockets are kept in three epoll sets instead:
 *
 *  - Members, and the listening socket.
 *  - Unauthenticated clients: all that have not completed INIT. This set gets a smaller share of the time.
 *    A TLS handshake costs fifty times as much as a vote, so these clients could otherwise keep members
 *    waiting until their leases expire.
 *  - The queue: new connections that may not start their handshake yet. It gets the smallest share. Clients
 *    from an address with many unauthenticated connections are queued, so that other clients wait only for
 *    a flood's plain-text messages and the handshakes that have already begun. Nodes that say they can wait
 *    are queued too: when an arbiter of a group fails, the nodes that depend on its vote are served first.
 *
 * Within a set, connections take short turns, so a busy client delays the others by one turn at most.
 */
#ifndef QUORATE_QNETD_SERVER_SERVER_H
#define QUORATE_QNETD_SERVER_SERVER_H

#include <stdbool.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "common/os/loop_timer.h"
#include "qnetd/etcd/group.h"
#include "qnetd/logic/arbiter.h"
#include "qnetd/server/actions.h"
#include "qnetd/server/connection.h"
#include "qnetd/server/decision_file.h"
#include "qnetd/server/decisions.h"
#include "qnetd/server/enrolment.h"
#include "qnetd/server/history.h"
#include "qnetd/server/identity.h"
#include "qnetd/server/note_log.h"
#include "qnetd/server/refusals.h"
#include "qnetd/server/revocation.h"
#include "qnetd/settings.h"
#include "qnetd/state/state_dir.h"

struct server {
    /* The caller sets these borrowed pointers before server_init(), and zeroes the remaining fields. */
    qb_loop_t *loop;
    const struct settings *settings;
    struct arbiter *arbiter;
    struct identity *identity;
    struct enrolment *enrolment;
    const struct revocation_watch *revoked;
    struct state_dir *state;
    struct durable_dir *durable;
    struct roster *roster;

    struct etcd_group *group; /* NULL for a single arbiter */

    int listener_fd;
    struct connection_table connections;
    uint32_t connections_max;      /* follows from the limit on open files */
    struct loop_timer pause_timer; /* runs while there is no room for new connections or handshakes */
    uint64_t turn_until_ms;        /* when the time slice of the epoll set being served ends */
    bool is_behind;                /* the members' epoll set used up its last time slice */
    uint32_t freed_before;         /* connections.freed_count at the last server_tidy() */

    struct actions action_list; /* the actions of the current step */
    struct server_actions actions;
    bool stepping;

    struct loop_timer timer;
    uint64_t timer_at_ms; /* ARBITER_NEVER: not armed */
    bool timer_postponed; /* deadlines wait while we read what arrived during a stall */
    struct note_log note_log;
    struct decisions decisions;
    struct decision_file decision_file;
    struct history history;
    struct refusals refusals;
    struct wire_message message; /* the message being handled; too large for the stack */
};

/* Starts listening. May fail with Q_ERR_IO or Q_ERR_NO_MEMORY. Call server_fini() even after a failure. */
enum q_err server_init(struct server *server, struct q_failure *why);

/* Closes all connections without sending a message, so clients keep their state. */
void server_fini(struct server *server);

/* Passes an event to the arbiter and carries out all that follows. main uses it to restore the records. */
void server_step(struct server *server, struct arbiter_event *event);

/* Disconnects the clients whose certificates are revoked. Call it when the list has changed. */
void server_drop_revoked(struct server *server);

/* Keeps the roster up to date. Call it every second. */
void server_tick(struct server *server);

/* Returns the memory of closed connections to the system. Call it every few seconds. */
void server_tidy(struct server *server);

#endif
