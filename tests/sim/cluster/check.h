/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What must never happen, checked after every event (README.md has the rules):
 *   SAFETY     two serving nodes are quorate and one has dropped the other
 *   FROZEN     a node with our agent keeps showing its old quorum for longer than a lease, although the
 *              arbiter has chosen another partition
 *   ORDER      an ACK leaves while a node outside its partition may still hold one
 *   RING       a vote names a ring other than the client's latest
 *   VOTE       our agent votes YES for a ring that was not granted (device_agent.c)
 *   VIEW       a verdict leaves while reports contradict each other, before the wait for agreement is over
 *   ISOLATION  an event of one cluster has an effect on another
 *   NO-KILL    an upstream device is sent something that makes it exit
 *   OWNER      an arbiter answers a node although, according to the store, it does not own the cluster
 *   PROOF      an arbiter sends a message that it produced after its eviction from the store
 *   RECORD     a node may hold a vote, and is not on the record that the next arbiter will read
 *   LIVENESS   after the last fault a node that must be quorate is not,
 *              or the quorate side is not the one that ranks highest (reported as LIVENESS too)
 *
 * The ledger is the checker's own record of which votes may be in force. It is derived only from the messages
 * and the documented time bounds, not from the arbiter's internals.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_CHECK_H
#define QUORATE_TESTS_SIM_CLUSTER_CHECK_H

#include "tests/sim/cluster/world.h"

/* Checks the safety rules. Call it after every event. */
void check_safety(struct world *world);

/* Updates the ledger with a message that the arbiter has received. */
void check_on_received(struct conn *conn, const struct wire_message *message);

/* Checks a message that the arbiter is about to send, and updates the ledger. */
void check_on_sent(struct conn *conn, const struct wire_message *message);
void check_on_gone(struct conn *conn, enum arbiter_disconnect how, bool by_arbiter);
void check_on_arbiter_start(struct world *world);
/* Notes that the administrator has confirmed this node to be off. */
void check_on_node_off(struct node *node);

/*
 * Notes that an arbiter's key was deleted from the shared store. Nothing that it decides from now on counts.
 */
void check_on_eviction(struct arbiter_host *host);

/* Notes that another arbiter has taken the cluster over. */
void check_on_takeover(struct sim_cluster *cluster);

/* Checks PROOF when a message leaves. `was_evicted` is the arbiter's state when it produced the message. */
void check_on_proof(const struct conn *conn, bool was_evicted);

/* Checks RECORD against the cluster's record in the shared store. */
void check_on_record(const struct sim_cluster *cluster);

/* Returns whether the arbiter must still expect this node's vote to be in force. */
bool ledger_in_force(const struct node *node);

/*
 * Returns whether all nodes that must be quorate after the last fault are quorate. If not, `why` names the
 * nodes that lack quorum.
 */
bool check_recovered(const struct sim_cluster *cluster, char *why, size_t size);

/*
 * Returns whether the quorate partition is the one that ranks highest by the nodes' reports. This is a second
 * implementation of qnetd/logic/algorithms/ranking.h, which skips the cases that depend on history.
 */
bool check_winner(const struct sim_cluster *cluster, char *why, size_t size);

/* Returns whether the arbiter may lack the record of an agreement, and so must assume extended leases. */
bool check_must_assume_leases(const struct sim_cluster *cluster);

/* Returns whether several sides could be quorate, and an extended lease may override their ranking. */
bool check_lease_may_decide(const struct sim_cluster *cluster);

#define CHECK_HANDOVER_MS 1000

/*
 * Returns whether the vote may be moving between the sides of a cluster that had recovered. A side that has
 * won by an absent node's extended lease loses to a higher rank when that lease ends. ORDER then demands a
 * moment in which neither side is quorate. Each cluster is excused once, for CHECK_HANDOVER_MS.
 */
bool check_excuse_handover(struct sim_cluster *cluster);

#endif
