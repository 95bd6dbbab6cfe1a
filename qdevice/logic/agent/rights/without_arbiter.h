/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Whether, and until when, this node may vote without the arbiter: with an extended lease, because it was
 * elected, or because the vote is forced.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_RIGHTS_WITHOUT_ARBITER_H
#define QUORATE_QDEVICE_LOGIC_AGENT_RIGHTS_WITHOUT_ARBITER_H

#include "qdevice/logic/agent/state.h"

/* Returns whether this node may cast YES without the arbiter: by an extended lease, elected, or forced. */
bool without_arbiter_may_vote(const struct agent *a);

/* Returns whether this node must cast NO whatever the arbiter says, because it has promised to. */
bool without_arbiter_must_yield(const struct agent *a);

/* Returns whether a YES without the arbiter must still wait for the node that has left the ring. */
bool without_arbiter_must_wait(const struct agent *a);

/* Handles a new ring; the previous one had the members `former`. Called before vote_on_ring(). */
void without_arbiter_on_ring(struct agent *a, const struct node_set *former);

/* Handles a verdict for the present ring. It ends a forced vote, and an ACK ends an elected node's wait. */
void without_arbiter_on_verdict(struct agent *a);

/* Dates the voter's permission back to when the core, which hangs, may have stopped. */
void without_arbiter_on_hung(struct agent *a);

/* Expires the extended lease, and renews the voter's permission. Called before the vote is decided. */
void without_arbiter_update(struct agent *a);

/* Returns when the voter's permission to cast YES without the arbiter expires, unless the agent renews it. */
uint64_t without_arbiter_valid_until_ms(const struct agent *a);

/* Returns when without_arbiter_update() next has something to do, or AGENT_NEVER. */
uint64_t without_arbiter_deadline_ms(const struct agent *a);

#endif
