/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Says in which order to start the nodes, so that no old copy of the data is promoted. Does no I/O.
 *
 * The administrator may ask any host at any step of "Start a cluster that has stopped" in
 * docs/howto/replicated-data.md. So every check that advises starting a node or its Pacemaker asks this file
 * first. way_out.h has the steps for a stale node that waits.
 */
#ifndef QUORATE_QUORATE_LOGIC_DOCTOR_START_ORDER_H
#define QUORATE_QUORATE_LOGIC_DOCTOR_START_ORDER_H

#include "quorate/logic/doctor/finding.h"

/* ---- a node without quorum ---- */

/* Returns whether the order is known: this node has no vote, none is known elsewhere, and a node is stale. */
bool start_order_matters(const struct facts *facts);

/* Adds the steps to the finding's remedy. */
void start_order_say(const struct facts *facts, struct finding *f);

/* Writes the finding's short texts, for a notification. */
void start_order_say_briefly(const struct facts *facts, struct finding *f);

/* Returns whether an old copy could be promoted, and this node does not know which copies are old. */
bool start_order_is_unknown(const struct facts *facts);

/* ---- a node on which something is stopped ---- */

/* Returns whether this node is known to be stale, and has to stay out of the cluster for now. */
bool start_order_keeps_out(const struct facts *facts);

/* Adds when to start corosync and the other units here, and writes the short remedy. */
void start_order_say_start_node(const struct facts *facts, struct finding *f);

/* Adds when to start Pacemaker on this node, or with `everywhere` on all members. It runs on none of them. */
void start_order_say_start_manager(const struct facts *facts, bool everywhere, struct finding *f);

/* ---- a node with quorum ---- */

/* Returns whether this other node may have an old copy, which could be promoted if the services restart. */
bool start_order_suspects(const struct facts *facts, const struct node_facts *node);

/*
 * When a missing node may come back. Its data may be the newest (last_primary.h), whatever the arbiter says.
 */
enum rejoin {
    REJOIN_NOW,
    REJOIN_FIRST, /* the node was the last primary, and this side has to stay idle until it is back */
    /* In the remaining cases, the node has to stay out. */
    REJOIN_LATER,       /* the services have not fully started */
    REJOIN_AFTER_SAVING /* this side goes on without the node's writes, which its return would destroy */
};

enum rejoin start_order_of(const struct facts *facts, const struct node_facts *node);

/* Returns whether any missing node has to stay out, for one of those reasons or until it is fenced. */
bool start_order_holds_any_back(const struct facts *facts);

/* Lists the missing nodes for which that is REJOIN_FIRST. */
struct words start_order_awaited(const struct facts *facts);

/*
 * These add the advice for REJOIN_FIRST and for REJOIN_LATER. The node is the finding's subject. For
 * REJOIN_FIRST, this is only how to go on without the node, and guard.h puts the rest before it.
 */
void start_order_say_come_first(const struct facts *facts, struct finding *f);
void start_order_say_stay_out(const struct facts *facts, struct finding *f);

#endif
