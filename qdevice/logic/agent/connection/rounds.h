/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The lookups and TCP attempts that search for an arbiter. link.c starts and stops them, and decides whether
 * an attempt that succeeds becomes the connection.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_CONNECTION_ROUNDS_H
#define QUORATE_QDEVICE_LOGIC_AGENT_CONNECTION_ROUNDS_H

#include "qdevice/logic/agent/state.h"

/* Goes back to the first host, and forgets the problem of earlier rounds. */
void rounds_rewind(struct agent *a);

/* Each of these resets the backoff, and starts a round: at once, or after the shortest pause. */
void rounds_start(struct agent *a);
void rounds_start_after_pause(struct agent *a);

/* Resets the backoff, and starts a round for the next host. */
void rounds_start_at_next_host(struct agent *a);

/* Resets the backoff, and starts a round without a lookup, in which the connection's address comes last. */
void rounds_start_at_next_address(struct agent *a);

/* Continues the round whose winner has failed. */
void rounds_resume(struct agent *a);

/* Closes all lookups and attempts, and starts no more. */
void rounds_stop(struct agent *a);

/* Stops the rounds because a session has begun. */
void rounds_on_ready(struct agent *a);

/* Closes all lookups and attempts, discards the results of earlier lookups, and rewinds. */
void rounds_on_new_hosts(struct agent *a);

/* Returns whether the rounds have started, and not been stopped. A pause counts as running. */
bool rounds_are_running(const struct agent *a);

/* Returns whether some host or address has not had its first chance since the rounds started. */
bool rounds_have_untried(const struct agent *a);

/* Notes that the connection is about to fail because of this node's certificate, or the arbiter's. */
void rounds_note_refused_certificate(struct agent *a);

/* Returns to the normal pace of attempts. A long pause after refused certificates ends at once. */
void rounds_forget_refusals(struct agent *a);

/* Handles the outcome of the lookup `conn`, unless that has ended. Returns whether it brought addresses. */
bool rounds_on_resolved(struct agent *a, uint64_t conn, const struct agent_lookup *result);

/* Handles the failure of the attempt `conn`, unless that has ended. */
void rounds_on_failed(struct agent *a, uint64_t conn, enum obstacle obstacle, const char *text);

/*
 * Notes that the attempt `conn` has succeeded, and moves it to *attempt. Returns false if it had ended.
 * Otherwise the caller must pass it to rounds_turn_down() or rounds_accept_winner().
 */
bool rounds_on_connected(struct agent *a, uint64_t conn, struct attempt *attempt);

/* Closes an attempt that has succeeded but is not wanted, and goes on with the round. */
void rounds_turn_down(struct agent *a, const struct attempt *attempt, const char *why);

/*
 * Suspends the round for the attempt's handshake, and returns true. If the attempt's address may be outdated,
 * it closes the attempt instead, starts a new round, and returns false.
 */
bool rounds_accept_winner(struct agent *a, const struct attempt *attempt);

/* Does everything that is due by rounds_deadline_ms(). */
void rounds_advance(struct agent *a);

/* Returns when the round has to go on, or AGENT_NEVER. */
uint64_t rounds_deadline_ms(const struct agent *a);

#endif
