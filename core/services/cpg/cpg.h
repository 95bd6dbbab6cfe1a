/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Closed process groups (docs/spec/corosync-ipc.md section 6, totem-wire.md section 8.4, totem-protocol.md
 * section 15.2): which processes of all nodes are in which group, and the messages between them, identical
 * and in the same order on every node. Pure. One per daemon, owned and called by the stack as service.h says.
 *
 * A member of a group is a node and a process id. The table of members is only changed by ring messages and
 * by synchronisations, never directly by a client, so that all nodes change it in the same way:
 *
 *   a connection | join    | its join, delivered | leave   | its leave, delivered | gone
 *   UNJOINED     | JOINING | -                   | error   | -                    | freed
 *   JOINING      | error   | JOINED              | busy    | -                    | LEAVING
 *   JOINED       | error   | -                   | LEAVING | -                    | LEAVING
 *   LEAVING      | busy    | -                   | error   | UNJOINED, or freed   | LEAVING
 *
 *  - A connection that ends while the ring carries a message from it is kept until its leave comes back: no
 *    other connection can be the same member before that.
 *  - JOINED and LEAVING connections receive the messages and changes of their group; after `finalize` or a
 *    disconnect they receive nothing.
 *  - Members belong to nodes of the last activated membership. Messages from other nodes change nothing.
 *  - Nothing is allocated for a message that is delivered.
 *
 * Unlike in the upstream daemon (see section 11 there), a connection can join again after it has left;
 * members of the group with the empty name leave like all others; lengths and fragments are checked, and
 * unused parts of an answer are zero.
 */
#ifndef QUORATE_CORE_SERVICES_CPG_CPG_H
#define QUORATE_CORE_SERVICES_CPG_CPG_H

#include <stdint.h>

#include "common/base/err.h"
#include "core/services/outbox.h"
#include "core/services/service.h"

/* The limit on group members per node. This many fit into one join list. */
#define CPG_NODE_MEMBERS_MAX 7281
/*
 * The limit on this node's group members, including those still joining. Further joins fail with
 * CS_ERROR_NO_RESOURCES.
 */
#define CPG_LOCAL_MEMBERS_MAX 7168
/*
 * The limits on open iterations per connection, and on the memory of all iterations together. Beyond them,
 * the answer is CS_ERROR_NO_RESOURCES.
 */
#define CPG_ITERATIONS_MAX 16
#define CPG_ITERATION_BYTES_MAX (64u << 20)
/* The largest payload of a client's message. libcpg splits larger messages into fragments. */
#define CPG_PAYLOAD_MAX (1048576 - 1024)

struct cpg;

struct cpg *cpg_new(uint32_t node_id);
void cpg_free(struct cpg *cpg);

/* Applies one event, and appends what must be done to `out`. */
void cpg_step(struct cpg *cpg, const struct service_event *event, struct outbox *out);

/* Asserts the invariants. It is meant for tests, the simulator and fuzzers. */
void cpg_check(const struct cpg *cpg);

#endif
