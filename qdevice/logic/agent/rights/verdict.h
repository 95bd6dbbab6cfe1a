/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arbiter's latest verdict and its lease, and how long votequorum may wait for the next verdict. Nothing
 * here casts a vote; vote.c does that.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_RIGHTS_VERDICT_H
#define QUORATE_QDEVICE_LOGIC_AGENT_RIGHTS_VERDICT_H

#include "qdevice/logic/agent/state.h"

/* Returns whether there is a verdict for the present ring. */
bool verdict_is_current(const struct agent *a);

/* Returns whether that verdict is NACK, and the arbiter is not about to change it. Only for status. */
bool verdict_is_refusal(const struct agent *a);

/* Returns when the lease of the last verdict ends, whether that was ACK or NACK. */
uint64_t verdict_lease_until_ms(const struct agent *a);

/* Returns when the lease of the last verdict ends if that was an ACK, for any ring. Otherwise returns 0. */
uint64_t verdict_ack_until_ms(const struct agent *a);

/* Returns whether the last verdict was an ACK, for any ring, and its lease still runs. */
bool verdict_ack_holds(const struct agent *a);

/* Returns whether the node is disconnected from the arbiter, but the lease of its last ACK still runs. */
bool verdict_rides(const struct agent *a);

/* Returns whether the previous session's lease is still running, whether its verdict was ACK or NACK. */
bool verdict_resumes(const struct agent *a);

/* Starts the wait for a verdict on a new ring. */
void verdict_on_ring(struct agent *a);

/* Returns until when votequorum should wait for a verdict on the present ring. */
uint64_t verdict_wait_until_ms(const struct agent *a);

/*
 * Stops waiting for a verdict, so that NO is cast unless the node has a right to vote. A waiting votequorum
 * keeps showing its previous answer, so this is also called when a lease or an election ends.
 */
void verdict_end_wait(struct agent *a);

/* Lets votequorum wait for the first session, because the agent begins to connect. */
void verdict_begin_first_wait(struct agent *a);

/* Ends the wait for the first session at this time, unless it ends earlier anyway. */
void verdict_limit_first_wait(struct agent *a, uint64_t until_ms);

/* Takes the vote in a message of this session. Returns whether it is ACK or NACK for the present ring. */
bool verdict_on_message(struct agent *a, const struct wire_message *message);

/* Gives up the verdict and its lease, and does not wait for another. */
void verdict_forget(struct agent *a);

/* Discards the reason that the previous session's arbiter gave. */
void verdict_on_session_begin(struct agent *a);

/* Handles the end of the session. Our arbiter's ACK lasts until its lease expires; upstream's ends now. */
void verdict_on_session_end(struct agent *a);

/* Notes that the list of hosts has changed, so that no host counts as the one that gave the verdict. */
void verdict_on_new_hosts(struct agent *a);

#endif
