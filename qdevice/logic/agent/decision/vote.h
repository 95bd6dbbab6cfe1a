/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The decision on what is cast, and the messages to the arbiter that have to wait for the voter. vote.c
 * states what the arbiter can rely on.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_DECISION_VOTE_H
#define QUORATE_QDEVICE_LOGIC_AGENT_DECISION_VOTE_H

#include "qdevice/logic/agent/state.h"

/* Decides what is to be cast now, and tells the voter if that has changed. Called in every step. */
void vote_update(struct agent *a);

/* Returns when the vote next changes unless something happens, or AGENT_NEVER. */
uint64_t vote_deadline_ms(const struct agent *a);

/* Handles a message of this session that carries a vote. */
void vote_on_message(struct agent *a, const struct wire_message *message);

/* Handles a new ring, to which the previous ring's verdict does not apply. Call it before in_sync is set. */
void vote_on_ring(struct agent *a);

/* Handles the voter's report on a command, and sends the confirmation or INIT that has waited for it. */
void vote_on_cast_done(struct agent *a, uint64_t sequence);

/* Sends INIT, at once or as soon as another arbiter's vote is withdrawn. */
void vote_introduce(struct agent *a);

/*
 * Returns whether this node may still be casting a vote from another etcd group. `group` is the group of the
 * arbiter that has just sent INIT_REPLY.
 */
bool vote_is_foreign(const struct agent *a, uint64_t group);

#endif
