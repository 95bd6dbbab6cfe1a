/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The pre-election between the two devices of a cluster: the proposal, the promise, and the messages that
 * carry them. election.c explains the protocol.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_RIGHTS_ELECTION_H
#define QUORATE_QDEVICE_LOGIC_AGENT_RIGHTS_ELECTION_H

#include "qdevice/logic/agent/state.h"

/* Frees what the election has allocated. */
void election_fini(struct agent *a);

/* Takes the partner from a new configuration. A different partner ends this node's proposal. */
void election_on_config(struct agent *a, bool is_first);

/* Handles a new ring, unless this node was alone and still is. Call it before the extended lease ends. */
void election_on_shared_ring(struct agent *a);

/* Handles a change of the process group, after which the partner has to send its state again. */
void election_on_group(struct agent *a, const uint32_t *members, uint32_t member_count);

/* Handles a message in the process group. It may elect this node, or release its promise. */
void election_on_message(struct agent *a, uint32_t node_id, struct wire_bytes bytes);

/* Returns the node whose device must not be seen to cast a vote, or 0. */
uint32_t election_watched_node(const struct agent *a);

/* Ends the election, because the watched node's device casts a vote. */
void election_on_peer_votes(struct agent *a);

/* Returns the node to which the vote is promised, or 0 if that is unknown. */
uint32_t election_promised_to(const struct agent *a);

/* Returns whether confirming that these nodes are off would end a promise of this node. */
bool election_is_promised_to(const struct agent *a, const struct wire_numbers *nodes);

/* Ends the promise, because an administrator has confirmed that the other node is off. */
void election_on_confirm_off(struct agent *a);

/* Makes or withdraws this node's proposal and promise. Called in every step, before the vote is decided. */
void election_update(struct agent *a);

/* Tells the other device what has changed. Called at the end of every step. */
void election_announce(struct agent *a);

/* Returns when the arbiter will have been away for long enough to hold an election, or AGENT_NEVER. */
uint64_t election_deadline_ms(const struct agent *a);

/* Returns whether a device that is stopping should stay, so that the other node can be elected. */
bool election_is_handing_over(const struct agent *a);

/*
 * Returns what prevents a pre-election. Returns NULL if nothing does, or if none is expected because it is
 * not configured or a node is missing.
 */
const char *election_blocker(const struct agent *a);

#endif
