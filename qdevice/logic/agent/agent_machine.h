/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Internal interface of the agent's files in qdevice/logic. A step handles one event, and `now_ms`, `random`
 * and `out` are valid only during it.
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_AGENT_MACHINE_H
#define QUORATE_QDEVICE_LOGIC_AGENT_AGENT_MACHINE_H

#include "qdevice/logic/agent/agent.h"
#include "qdevice/logic/agent/state.h"

/* ---- act.c ---- */
void agent_act_send(struct agent *a, const struct wire_message *message);
void agent_act_resolve(struct agent *a, uint64_t conn);
void agent_act_connect(struct agent *a, const struct attempt *attempt);
void agent_act_adopt(struct agent *a);
void agent_act_start_tls(struct agent *a);
void agent_act_close(struct agent *a, uint64_t conn, bool clean_shutdown);
void agent_act_cast(struct agent *a, bool poll);
void agent_act_heuristics(struct agent *a, enum agent_run run, uint32_t timeout_ms);
void agent_act_store(struct agent *a);
void agent_act_join(struct agent *a);
void agent_act_multicast(struct agent *a, struct span bytes);
void agent_act_stop(struct agent *a);
void agent_act_note(struct agent *a, int priority, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Begins or updates a condition, which is a lasting problem (common/log/condition.h). */
void agent_act_condition(struct agent *a, enum condition_code code, int priority, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* Ends the condition with this code. */
void agent_act_resolved(struct agent *a, enum condition_code code);

/* ---- presence.c: what the arbiter sees of the cluster ---- */
/* Sets what to tell our arbiter about this host; see agent_describe_host(). */
void presence_describe_host(struct agent *a, bool hosts_arbiter, bool is_read_only, uint32_t expected_votes,
                            uint32_t quorum_digest);
/* Forgets what the previous session's arbiter saw, and what it was told. */
void presence_on_session_begin(struct agent *a);
/* Takes the arbiter's fields: either what it sees of the cluster, or a warning about a duplicate node. */
void presence_on_fields(struct agent *a, struct wire_bytes fields);
/* Describes this host to the arbiter if that is due, and expires a warning. Called after every step. */
void presence_update(struct agent *a);

/* ---- cause.c ---- */
/* Sets status->cause, once the rest of the status is filled in. */
void cause_of_vote(const struct agent *a, struct agent_status *status);

/* ---- problem.c: why no arbiter can be reached ---- */
/* Reports a failure at an endpoint, unless an attempt at another endpoint has got further. */
void problem_note(struct agent *a, const struct endpoint *at, enum problem_rank rank, enum obstacle obstacle,
                  const char *text);
/*
 * Reports that the connection's arbiter refuses this node. The arbiter gives no more reason than a TLS alert,
 * so the message refers to quorate doctor, which can find out more.
 */
void problem_note_refusal(struct agent *a, enum obstacle obstacle, const char *text);
/* Reports that a lookup has failed with this error or, if that is NULL, is overdue. */
void problem_on_failed_lookup(struct agent *a, size_t host, const char *error);
/* Notes that a lookup has succeeded. A problem at an address that is gone no longer hides other problems. */
void problem_on_addresses(struct agent *a, size_t host);
/* Removes the problem from the status. Its condition lasts until a session works. */
void problem_clear(struct agent *a);
/* Ends the condition, if there is one. */
void problem_on_working_session(struct agent *a);

/* ---- rounds.c: lookups and TCP attempts ---- */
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

/* ---- link.c: the connection to an arbiter ---- */
/* Starts to connect, from the first host on. Does nothing while the core hangs. */
void link_begin(struct agent *a);
/* Closes the connection, and all attempts. The agent stays away until link_begin() or link_return(). */
void link_leave(struct agent *a, bool clean_shutdown);
/* Reconnects to the same host after link_leave(). */
void link_return(struct agent *a);
/* Reconnects after a change of the configuration, such as the list of hosts or a value that INIT carries. */
void link_restart(struct agent *a, const char *why);
/* Forgets everything that refers to the previous list of hosts. link_restart() has to follow. */
void link_on_new_hosts(struct agent *a);
/* Handles the outcome of the lookup `conn`, and drops a handshake at an address that is gone. */
void link_on_resolved(struct agent *a, uint64_t conn, const struct agent_lookup *result);
/* Adopts or closes the attempt `conn`, which has succeeded. An adopted attempt sends PREINIT. */
void link_on_connected(struct agent *a, uint64_t conn, bool has_certificate);
/* Sends STARTTLS, and begins the TLS handshake. */
void link_begin_tls(struct agent *a);
/* Begins the last step of the handshake, and starts its timeout. The caller sends INIT. */
void link_begin_init(struct agent *a, bool is_secured);
/* Begins a session, because the arbiter has accepted INIT. That ends all other attempts. */
void link_on_ready(struct agent *a, const struct wire_message *init_reply);
/* Handles the answer to an echo, which renews the lease and ends any attempts beside the session. */
void link_on_echo_reply(struct agent *a, uint32_t seq);
/* Handles the loss of the connection; the next attempt follows. */
void link_on_disconnected(struct agent *a, enum obstacle obstacle, const char *text);
/* Closes the connection for this reason; the next attempt follows. */
void link_drop(struct agent *a, enum obstacle obstacle, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Drops a session whose arbiter has not answered for a whole lease. */
void link_drop_expired(struct agent *a);
/* Does everything that is due by link_deadline_ms(). */
void link_on_time(struct agent *a);
/* Returns when the next timeout, echo or attempt is due, or AGENT_NEVER. */
uint64_t link_deadline_ms(const struct agent *a);

/* ---- conversation.c: the arbiter's messages ---- */
/* Handles a message on the present connection. */
void conversation_on_message(struct agent *a, const struct wire_message *message);
/* Drops the connection, because a message could not be read. */
void conversation_on_unreadable(struct agent *a);
/* Goes on to INIT, because the TLS handshake is complete. */
void conversation_on_secured(struct agent *a);

/* ---- vote.c: what is cast ---- */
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

/* ---- weight.c: what this node's services weigh ---- */
/* Takes a result of the services probe. */
void weight_on_measured(struct agent *a, struct wire_weight weight, bool is_promoted);
/* Chooses the weight to report with a new ring. Call it before in_sync is set for that ring. */
void weight_on_ring(struct agent *a);

/* ---- store.c: what is kept on disk ---- */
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

/* ---- confirm_off.c: the administrator's override ---- */
/* Returns a sentence that says why a request would be ignored, or NULL if it is acceptable. */
const char *confirm_off_why_not(const struct agent *a, const struct agent_confirm_off *request);
/* Handles a request. It takes effect at once, or when an arbiter of ours has answered. */
void confirm_off_on_request(struct agent *a, const struct agent_confirm_off *request);
/* Returns whether the list of switched-off nodes has yet to be sent to the arbiter in this session. */
bool confirm_off_is_due(const struct agent *a);
/* Notes that the list has been sent, in the request with this number. */
void confirm_off_on_sent(struct agent *a, uint32_t seq);
/* Checks whether a SET_OPTION_REPLY answers our confirm-off request, and if so applies the answer. */
void confirm_off_on_reply(struct agent *a, const struct wire_message *message);
/* Abandons a pending request. The list of a forced vote is due again in the next session. */
void confirm_off_on_session_end(struct agent *a);
/* Ends a forced vote, and abandons a pending request, because the ring's members have changed. */
void confirm_off_on_members(struct agent *a);
/* Ends a forced vote, if there is one. */
void confirm_off_expire(struct agent *a, const char *why);

/* ---- election.c: the pre-election ---- */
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

/* ---- without_arbiter.c: voting while the arbiter is away ---- */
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

/* ---- nodes.c: the node list and the ring ---- */
/* Returns whether the cluster has several nodes, and the ring is as large as the node list. */
bool nodes_all_in_ring(const struct agent *a);
/* Returns whether the ring has exactly half of the nodes, of a cluster that can have extended leases. */
bool nodes_half_in_ring(const struct agent *a);
/* Returns the other node of a two-node cluster; 0 in any other cluster. */
uint32_t nodes_other_of_two(const struct agent *a);

/* ---- cast.c: the commands to the voter ---- */
/* Tells the voter what to cast for the present ring, unless it knows. voting.h explains the two times. */
void cast_command(struct agent *a, enum agent_cast vote, uint64_t until_ms, uint64_t next_ring_until_ms);
/* Makes the next command poll votequorum, even if the vote has not changed. */
void cast_repeat(struct agent *a);
/* Notes that the voter has carried out the command with this number. */
void cast_on_done(struct agent *a, uint64_t sequence);
/* Returns whether votequorum has accepted the vote that the voter was last told to cast. */
bool cast_is_carried_out(const struct agent *a);

/* ---- verdict.c: the arbiter's verdict, its lease, and the wait for the next ---- */
/* Returns whether there is a verdict for the present ring. */
bool verdict_is_current(const struct agent *a);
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
 * keeps showing its previous answer, so whatever ends such a right must also end the wait.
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

/* ---- claim.c: what a connecting device says about its vote ---- */
/* Returns this node's present hold on the vote, which INIT reports to the arbiter. */
enum wire_claim claim_to_vote(const struct agent *a);
/* Returns whether this node is reconnecting to an etcd group, and a delay would not cost it quorum. */
bool claim_can_wait(const struct agent *a);

/* ---- extended.c: the extended lease ---- */
/* Applies a VOTE_INFO, each of which grants, shortens or ends the extended lease. */
void extended_on_info(struct agent *a, const struct wire_message *message);
/* Renews the extended lease, since the arbiter has answered a request. */
void extended_on_answer(struct agent *a);
/* Shortens the extended lease to at most this length; 0 ends it. `why` is logged if it ends. */
void extended_limit(struct agent *a, uint32_t seconds, const char *why);
/* Returns what is left of the extended lease, in seconds; WIRE_FOREVER_S if it has no end. */
uint32_t extended_left_s(const struct agent *a);

/* ---- explain.c: the status in sentences ---- */
/* Writes one sentence that says why this node has or lacks the vote. */
void explain_own_vote(const struct agent *a, char *text, size_t size);
/* Writes what happens to the vote if the arbiter is away. */
void explain_without_arbiter(const struct agent *a, char *text, size_t size);

/* ---- shutdown.c: the end of the device ---- */
/* Begins to withdraw the vote. Without a core there is none, and the agent stops at once. */
void shutdown_begin(struct agent *a);
/* Stops cleanly if the vote is withdrawn and the election handed over. Called at the end of every step. */
void shutdown_finish(struct agent *a);
/* Stops if the shutdown has taken too long. */
void shutdown_on_time(struct agent *a);
/* Stops if a shutdown is waiting for a withdrawal of the vote, which the lost core cannot confirm. */
void shutdown_on_core_lost(struct agent *a);
/* Returns when the shutdown will have taken too long, or AGENT_NEVER. */
uint64_t shutdown_deadline_ms(const struct agent *a);

/* ---- request.c: the requests to the arbiter ---- */
/* Each of these sends one message of the handshake. */
void request_preinit(struct agent *a);
void request_starttls(struct agent *a);
void request_init(struct agent *a);
/* Sends the numbers of the extended leases that have ended, on a connection that will have no session. */
void request_ended_leases(struct agent *a);
/* Forgets what the previous session's arbiter was sent. */
void request_on_session_begin(struct agent *a);
/* Sends everything that an arbiter has to know, once in each session. Called when the heuristics allow. */
void request_first_lists(struct agent *a);
/* Returns whether there is a session, and its first lists have been sent. */
bool request_has_reported(const struct agent *a);
/* Each of these reports one change, if request_has_reported(). Otherwise the first lists will carry it. */
void request_config_list(struct agent *a);
void request_membership_list(struct agent *a);
void request_quorum_list(struct agent *a);
void request_keep_active(struct agent *a);
void request_heuristics(struct agent *a);
/* Tells an arbiter of ours what has changed in this device's state. Called at the end of every step. */
void request_state(struct agent *a);
/* Sends this node's weight to an arbiter of ours, if it has changed. Called at the end of every step. */
void request_weight(struct agent *a);
/* Sends a line of fields. Returns false if there is no arbiter of ours to send it to. */
bool request_fields(struct agent *a, const char *line);

/* ---- heuristics.c: when the heuristics run ---- */
/* Reports a new ring to the arbiter, after a run if the heuristics are active. */
void agent_heuristics_on_ring(struct agent *a);
/* Sends the first lists of a new session, after a run if they need a result. */
void agent_heuristics_on_session_begin(struct agent *a);
/* Handles AGENT_EV_HEURISTICS, and sends what has waited for the result. An outdated result is ignored. */
void agent_heuristics_on_result(struct agent *a, const struct agent_event *event);
/* Discards the result, because a reload has switched the heuristics off. Returns whether there was one. */
bool agent_heuristics_on_switched_off(struct agent *a);
/* Stops waiting for a run, since its ring is gone. */
void agent_heuristics_on_core_lost(struct agent *a);

/* ---- session.c: the lease of a session ---- */
/*
 * A new TCP connection needs four round trips to renew the vote: PREINIT, TLS, INIT and the node lists. The
 * fifth is a margin for a lost packet.
 */
#define RENEWAL_ROUND_TRIPS 5

/* Begins a session with the terms in INIT_REPLY, and sends its first echo. */
void agent_session_begin(struct agent *a, const struct wire_message *init_reply);
/* Counts sessions from the start again, so that the next ring waits as it does when the device starts. */
void agent_session_on_core_lost(struct agent *a);
/* Sends an echo, and schedules the next one. */
void agent_session_send_echo(struct agent *a);
/* Renews the lease if this echo was still unanswered. Returns false if no such echo was ever sent. */
bool agent_session_on_echo_reply(struct agent *a, uint32_t seq);
/* Returns whether there is a session whose arbiter has not answered for a whole lease. */
bool agent_session_has_expired(const struct agent *a);
/* Returns whether the line is slow. A new session's line counts as slow until an answer shows otherwise. */
bool agent_session_is_slow(const struct agent *a);

/* ---- endpoint.c: addresses ---- */
/* Returns whether these are the same address of the same host. */
bool endpoint_equal(const struct endpoint *one, const struct endpoint *other);
/* Returns the index of an address, or host->count if the host does not have that address. */
uint32_t endpoint_index(const struct known_host *host, const struct agent_address *address);
/* Returns whether the last successful lookup of the endpoint's host had its address. */
bool endpoint_is_known(const struct agent *a, const struct endpoint *endpoint);

#endif
