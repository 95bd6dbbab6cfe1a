/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The state file. Other files report here what has to be stored, and the write starts at the end of the step.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_BASE_STORE_H
#define QUORATE_QDEVICE_LOGIC_AGENT_BASE_STORE_H

#include "qdevice/logic/agent/state.h"

/* Takes what the state file held when the device started. */
void store_on_restored(struct agent *a, const struct agent_stored *stored, bool damaged);

/* Notes the agreement that the arbiter has asked this node to store. */
void store_on_agreement(struct agent *a, struct wire_agreement agreement);

/* Notes that this node has promised the vote to a node, in the election with this number; 0 and 0 end it. */
void store_on_promise(struct agent *a, uint64_t number, uint32_t node_id);

/* Returns whether this node has promised the vote to another node, even if that is not on disk yet. */
bool store_has_promise(const struct agent *a);

/* Notes that this node has accepted the extended lease with this number. */
void store_on_lease_begun(struct agent *a, uint64_t number);

/* Notes that the extended lease with this number, of any node, has ended; 0 is ignored. */
void store_on_lease_ended(struct agent *a, uint64_t number);

/* Starts a write if the file lacks a change. Called at the end of every step. */
void store_update(struct agent *a);

/* Handles the outcome of a write. */
void store_on_stored(struct agent *a, bool ok);

/* Returns whether a change is queued behind an earlier write. It would be lost if the device stopped now. */
bool store_is_behind(const struct agent *a);

/* Returns when a failed write is to be repeated, or AGENT_NEVER. */
uint64_t store_deadline_ms(const struct agent *a);

#endif
