/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * This arbiter as one of a group that shares etcd (docs/howto/several-arbiters.md). This module performs the
 * I/O for qnetd/logic/owner.h, and stores the grant records in place of the state directory. The server opens
 * a group if the option etcd is set. If memory runs out, the process aborts.
 *
 * The arbiter writes keep-alives to etcd. If they stop, the other arbiters evict it. An answer may be sent to
 * a client only after a later keep-alive has succeeded, which proves that the arbiter had not been evicted
 * when it decided. The caller holds its answers back until then.
 */
#ifndef QUORATE_QNETD_ETCD_GROUP_H
#define QUORATE_QNETD_ETCD_GROUP_H

#include <stdbool.h>
#include <stdint.h>

#include <qb/qbloop.h>

#include "qnetd/etcd/view.h"
#include "qnetd/logic/arbiter.h"
#include "qnetd/settings.h"

struct etcd_group;

/*
 * on_event, on_proven and on_evicted are called only from the event loop, never from within a function of
 * this header. They may call group_carry_out(), group_next_keepalive() and group_hurry().
 */
struct group_callbacks {
    /* Delivers ARBITER_EV_ACQUIRE_DONE or ARBITER_EV_PERSISTED. */
    void (*on_event)(void *data, struct arbiter_event *event);
    /* The keep-alive with this number has succeeded. */
    void (*on_proven)(void *data, uint64_t keepalive);
    /* This arbiter has been evicted. It must close all connections and forget all clusters. */
    void (*on_evicted)(void *data);
    /* Answers group_ask_owner(): whether another arbiter, which is alive, serves the cluster. */
    void (*on_owner)(void *data, struct wire_bytes name, bool is_another);
    /* Returns the result of group_view_describe(). */
    char *(*describe)(void *data);
    void *data;
};

/*
 * Starts to register this arbiter with its group. etcd need not be reachable yet. The settings are borrowed.
 * group_close() is needed in any case.
 */
enum q_err group_open(qb_loop_t *loop, const struct settings *settings,
                      const struct group_callbacks *callbacks, struct etcd_group **out,
                      struct q_failure *why);

/* Deletes this arbiter's key, so others take over at once. Close all connections first. Accepts NULL. */
void group_close(struct etcd_group *group);

/* Starts ARBITER_ACT_ACQUIRE, PERSIST or FORGET. The outcome arrives later, through on_event. */
void group_carry_out(struct etcd_group *group, const struct arbiter_action *action,
                     const struct actions *list);

/* Returns whether group_ask_owner() may be called now. Its requests share the queue of the writes. */
bool group_can_ask_owner(const struct etcd_group *group);

/* Asks etcd who serves a cluster, only for status. The answer, if any, arrives through on_owner. */
void group_ask_owner(struct etcd_group *group, struct wire_bytes name);

/* Returns the number of the next keep-alive. An answer that is decided now must wait for its success. */
uint64_t group_next_keepalive(const struct etcd_group *group);

/* Sends the next keep-alive early, because an urgent answer is waiting for it. */
void group_hurry(struct etcd_group *group);

/* Returns whether keep-alives have failed for so long that new clients should try another arbiter. */
bool group_is_isolated(const struct etcd_group *group);

/* Returns what is known about the group, for the status. It is valid until group_close(). */
const struct group_view *group_get_view(const struct etcd_group *group);

#endif
