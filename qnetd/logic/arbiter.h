/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arbiter's logic, as a pure state machine that covers all connections and clusters. The shell turns what
 * happens on sockets, timers and disk into events, hands each to arbiter_step and carries out the actions
 * that come back, in their order. Nothing here reads a clock, a socket or a file. The settings, events and
 * actions are defined in contract.h.
 *
 * Contract of the shell:
 *  - The shell assigns an ID to each connection: a slot index in the low 32 bits (small and reused, the
 *    arbiter indexes an array by it) and a generation above (never the same twice for one slot, never 0).
 *  - Time is monotonic milliseconds and never goes back between events. arbiter_deadline_ms() says when
 *    ARBITER_EV_TIME is due at the latest; an early or late event is harmless.
 *  - After ARBITER_ACT_CLOSE for a connection no event of that id may follow (one that does is ignored).
 *    The shell still flushes what was sent before, as far as it can without blocking.
 *  - A failed or impossible send is reported as ARBITER_EV_DISCONNECTED of that connection.
 *  - ARBITER_ACT_PERSIST (always the last action of its step) must be answered by
 *    ARBITER_EV_PERSISTED, at once or later; no ACK that depends on it is sent until then.
 *  - ARBITER_ACT_SAVE must be answered by ARBITER_EV_SAVED, however late. The disk may hang, so the shell
 *    must not wait for it. An ACK waits for the answer for a second at most. Only the offer of an extended
 *    lease waits longer.
 *  - A step that lacks memory does not return, but aborts the process (common/base/alloc.h), and the
 *    service is restarted. The grants are on record, and our devices keep their votes meanwhile.
 *  - On orderly shutdown just close the sockets: grants stay recorded, clients keep their state.
 *
 * Session states (per connection):
 *
 *   state      | PREINIT          | STARTTLS         | INIT                    | others
 *   CONNECTED  | -> PREINITED     | error 6          | INIT_REPLY 6            | error 11
 *   PREINITED  | error 8          | -> SECURING      | -> READY or error, stay | error 11
 *   SECURING   | until ARBITER_EV_TLS_ESTABLISHED (-> PREINITED, secured) any message, decodable or not,
 *   closes
 *   READY      | error 8          | error 8          | INIT_REPLY 17           | handled
 *
 * One PREINIT, one STARTTLS, one successful INIT per connection; the certificate is bound to the cluster name
 * when the handshake completes. (docs/spec/qnet-protocol.md sections 5 to 8, defects P1 to P12.)
 */
#ifndef QUORATE_QNETD_LOGIC_ARBITER_H
#define QUORATE_QNETD_LOGIC_ARBITER_H

#include <stdint.h>

#include "qnetd/logic/contract.h"

struct arbiter;
struct cluster;
struct member;

/* ---- the machine --------------------------------------------------------------------------------------- */

/* Sets the defaults. They are upstream's where upstream has the setting, except that TLS is required. */
void arbiter_settings_default(struct arbiter_settings *settings);

/* Creates an arbiter. The startup grace period is counted from `now_ms`. */
struct arbiter *arbiter_new(const struct arbiter_settings *settings, uint64_t now_ms);
void arbiter_free(struct arbiter *arbiter);

/* Forgets all connections and clusters, like a restart without records. Cluster ids are not reused. */
void arbiter_reset(struct arbiter *arbiter);

/* Applies one event; appends what must be done to `out`, a list of struct arbiter_action. */
void arbiter_step(struct arbiter *arbiter, const struct arbiter_event *event, struct actions *out);

/* Returns when ARBITER_EV_TIME is due, by the events' clock, or ARBITER_NEVER. Takes constant time. */
uint64_t arbiter_deadline_ms(const struct arbiter *arbiter);

/* Returns whether ARBITER_EV_NODE_OFF would be accepted now, or why not. A refused event changes nothing. */
enum arbiter_node_off arbiter_check_node_off(const struct arbiter *arbiter, struct wire_bytes name,
                                             uint32_t node_id);

/* Asserts the safety invariants of the whole state (tests, simulator, fuzzers; linear in its size). */
void arbiter_check(const struct arbiter *arbiter);

/* ---- for status: read only, valid until the next step -------------------------------------------------- */

const struct arbiter_settings *arbiter_settings(const struct arbiter *arbiter);
uint32_t arbiter_client_count(const struct arbiter *arbiter);  /* connections, also before INIT */
uint32_t arbiter_cluster_count(const struct arbiter *arbiter); /* clusters with at least one READY client */
/* Returns when this cluster's startup grace period ends, or 0 if it is not in one. */
uint64_t arbiter_grace_period_end_ms(const struct arbiter *arbiter, const struct cluster *cluster);

/* Returns when the last cluster's startup grace period ends, or 0. This visits every client. */
uint64_t arbiter_last_grace_period_end_ms(const struct arbiter *arbiter);

/*
 * These iterate over the clusters in order of appearance, and return NULL at the end. They include clusters
 * that have only expiring grants. See cluster.h.
 */
const struct cluster *arbiter_first_cluster(const struct arbiter *arbiter);
const struct cluster *arbiter_next_cluster(const struct cluster *cluster);
const struct cluster *arbiter_find_cluster(const struct arbiter *arbiter, struct wire_bytes name);

/* Returns a cluster's agreement, or NULL if the cluster is unknown. Without etcd, idle clusters count too. */
const struct agreement *arbiter_find_agreement(const struct arbiter *arbiter, struct wire_bytes name);

/* Returns the connection's member, or NULL before INIT is accepted. Sets *cluster, unless that is NULL. */
const struct member *arbiter_member(const struct arbiter *arbiter, uint64_t conn,
                                    const struct cluster **cluster);

/*
 * Returns the connection of the node `node_id`, or 0 if it has none. The node is looked up in the cluster
 * that the client on `conn` has named in its PREINIT.
 */
uint64_t arbiter_node_connection(const struct arbiter *arbiter, uint64_t conn, uint32_t node_id);

/*
 * Returns the oldest connection that has not completed INIT, or 0 if there is none. The server closes that
 * connection when descriptors run out.
 */
uint64_t arbiter_oldest_uninitialised(const struct arbiter *arbiter);

#endif
