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
void problem_clear(struct agent *a);

/* ---- rounds.c: lookups and TCP attempts ---- */
bool endpoint_equal(const struct endpoint *one, const struct endpoint *other);
/* Each of these resets the backoff, and starts a round: at once, or after the shortest pause. */
void rounds_start(struct agent *a);
void rounds_start_after_pause(struct agent *a);
/* Resets the backoff, and starts a round without a lookup, in which a->link.peer comes last. */
void rounds_start_at_next_address(struct agent *a);
/* Continues the round whose winner has failed. */
void rounds_resume(struct agent *a);
/* Closes all lookups and attempts, and starts no more. */
void rounds_stop(struct agent *a);
/* Stops the rounds because a session has begun. */
void rounds_on_ready(struct agent *a);
/* Closes all lookups and attempts, and discards the results of earlier lookups. */
void rounds_forget_addresses(struct agent *a);
bool rounds_are_running(const struct agent *a);
/* Returns whether some host or address has not had its first chance since the rounds started. */
bool rounds_have_untried(const struct agent *a);
/* Returns whether the last successful lookup of the endpoint's host had its address. */
bool rounds_know(const struct agent *a, const struct endpoint *endpoint);
/* Notes that the connection is about to fail because of this node's certificate, or the arbiter's. */
void rounds_note_refused_certificate(struct agent *a);
/* Returns to the normal pace of attempts. A long pause after refused certificates ends at once. */
void rounds_forget_refusals(struct agent *a);
/* Each of these handles the outcome of the lookup or attempt `conn`, and ignores one that has ended. */
void rounds_on_resolved(struct agent *a, uint64_t conn, const struct agent_lookup *result);
void rounds_on_connected(struct agent *a, uint64_t conn, bool has_certificate);
void rounds_on_failed(struct agent *a, uint64_t conn, enum obstacle obstacle, const char *text);
/* Does everything that is due by rounds_deadline_ms(). */
void rounds_advance(struct agent *a);
uint64_t rounds_deadline_ms(const struct agent *a);

/* ---- link.c: the connection to an arbiter ---- */
/* Starts to connect, from the first host on. Does nothing while the core hangs. */
void link_begin(struct agent *a);
/* Returns why an attempt that has just succeeded must not become the connection, or NULL if it may. */
const char *link_why_not_adopt(const struct agent *a, const struct attempt *attempt);
/* Makes the attempt the connection, in place of any silent session, and begins the handshake. */
void link_adopt(struct agent *a, const struct attempt *attempt, bool has_certificate);
/* Enters a step of the handshake, from AGENT_PREINIT to AGENT_INIT, and starts its timeout. */
void link_begin_step(struct agent *a, enum agent_link step);
bool link_is_in_handshake(const struct agent *a);
void link_on_secured(struct agent *a);
/* Notes that the handshake is complete, which ends all other attempts. */
void link_on_ready(struct agent *a);
/* Notes how long the arbiter has taken to answer INIT or an echo. */
void link_on_round_trip(struct agent *a, uint64_t round_trip_ms);
void link_on_disconnected(struct agent *a, enum obstacle obstacle, const char *text);
/* Notes that the arbiter has answered an echo, which ends any attempts beside the session. */
void link_on_answer(struct agent *a);
void link_on_time(struct agent *a);
uint64_t link_deadline_ms(const struct agent *a);
/* Closes the connection; the next attempt follows. */
void link_drop(struct agent *a, enum obstacle obstacle, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Closes the connection, and all attempts. The agent stays away until link_begin() or link_return(). */
void link_leave(struct agent *a, bool clean_shutdown);
/* Reconnects to the same host after link_leave. */
void link_return(struct agent *a);
/* Reconnects after a change of the configuration, such as the list of hosts or a value that INIT carries. */
void link_restart(struct agent *a, const char *why);

/* ---- conversation.c: messages ---- */
void conversation_preinit(struct agent *a);
/* Sends INIT, at once or as soon as another arbiter's vote is withdrawn. */
void conversation_init(struct agent *a);
void conversation_send_init(struct agent *a);
void conversation_on_message(struct agent *a, const struct wire_message *message);
void conversation_on_unreadable(struct agent *a);
/* Sends an echo, and schedules the next one. */
void conversation_echo(struct agent *a);
/* Each of these sends one node list, if the link is READY and the initial lists have been sent. */
void conversation_config_list(struct agent *a);
void conversation_membership_list(struct agent *a);
void conversation_quorum_list(struct agent *a);
/* Sends a line of fields. Returns false if there is no arbiter of ours to send it to. */
bool conversation_fields(struct agent *a, const char *line);
void conversation_heuristics(struct agent *a);
void conversation_keep_active(struct agent *a);
/* Tells an arbiter of ours what has changed in this device's state. Called at the end of every step. */
void conversation_state(struct agent *a);
/* Sends this node's weight to an arbiter of ours, if it has changed. */
void conversation_weight(struct agent *a);
/* Sends everything that an arbiter has to know. Called once the heuristics have answered. */
void conversation_first_lists(struct agent *a);

/* ---- vote.c: what is cast ---- */
/* Handles the verdict in a message that arrived in this session. */
void vote_on_verdict(struct agent *a, enum wire_vote vote, struct wire_ring_id ring,
                     struct wire_bytes reason);
/* Handles VOTE_INFO, a verdict that is to be confirmed. */
void vote_on_info(struct agent *a, const struct wire_message *message);
/* Handles a new ring (a->core.ring), to which the previous ring's verdict does not apply. */
void vote_on_ring(struct agent *a);
/* Works out what is to be cast now, and tells the voter if that has changed. Called at the end of every
 * step. */
void vote_update(struct agent *a);
void vote_on_cast_done(struct agent *a, uint64_t sequence);
/* Returns whether votequorum has accepted the vote that is to be cast. */
bool vote_is_carried_out(const struct agent *a);
/* Handles the end of the core, with which every vote ends. */
void vote_on_core_lost(struct agent *a);
/* Withdraws the vote, then shuts down cleanly and stops. */
void vote_begin_stop(struct agent *a);
/* Stops if the vote is withdrawn and the election handed over. Called at the end of every step. */
void vote_finish_stop(struct agent *a);
void vote_on_time(struct agent *a);
/* Handles the end of the session. Our arbiter's ACK lasts until its lease expires; upstream's ends now. */
void vote_on_session_end(struct agent *a);
/*
 * Gives up any vote from another arbiter before INIT is sent, because a node must not use two arbiters at
 * once. Sets init_pending if the withdrawal is not complete yet. A vote from an etcd group is kept, since
 * this host may belong to the same group; vote_is_foreign() checks that later.
 */
void vote_on_introduction(struct agent *a);
/*
 * Returns whether this node may still be casting a vote from another etcd group. `group` is the group of the
 * arbiter that has just sent INIT_REPLY.
 */
bool vote_is_foreign(const struct agent *a, uint64_t group);
/* Returns whether the previous session's lease is still running, whether its verdict was ACK or NACK. */
bool vote_resumes(const struct agent *a);
/* Returns whether this node is reconnecting to an etcd group, and a delay would not cost it quorum. */
bool vote_can_wait(const struct agent *a);
/* Returns this node's present hold on the vote, which INIT reports to the arbiter. */
enum wire_claim vote_claim(const struct agent *a);
uint64_t vote_lease_until_ms(const struct agent *a);
/* Returns whether the node is disconnected from the arbiter, but the lease of its last ACK still runs. */
bool vote_rides(const struct agent *a);
uint64_t vote_deadline_ms(const struct agent *a);
void vote_explain(const struct agent *a, char *text, size_t size);

/* ---- weight.c: what this node's services weigh ---- */
void weight_on_measured(struct agent *a, struct wire_weight weight, bool is_promoted);
/* Chooses the weight to report with a new ring. Call it before a->core.in_sync is set for that ring. */
void weight_on_ring(struct agent *a);
bool weight_equal(struct wire_weight one, struct wire_weight other);

/* ---- store.c: what is kept on disk ---- */
void store_on_restored(struct agent *a, const struct agent_stored *stored, bool damaged);
void store_on_stored(struct agent *a, bool ok);
/* Writes a->store.wanted if it differs from the disk. Called at the end of every step. */
void store_update(struct agent *a);
uint64_t store_deadline_ms(const struct agent *a);
/* Returns whether a change is queued behind an earlier write. It would be lost if the device stopped now. */
bool store_is_behind(const struct agent *a);
/* Remembers that the extended lease with this number has ended; 0 is ignored. */
void store_add_ended(struct agent *a, uint64_t number);

/* ---- confirm_off.c: the administrator's override ---- */
void confirm_off_on_request(struct agent *a, const struct agent_confirm_off *request);
/* Returns whether the list of switched-off nodes has yet to be sent to the arbiter in this session. */
bool confirm_off_is_due(const struct agent *a);
/* Checks whether a SET_OPTION_REPLY answers our confirm-off request, and if so applies the answer. */
void confirm_off_on_reply(struct agent *a, const struct wire_message *message);
void confirm_off_on_session_end(struct agent *a);
void confirm_off_on_members(struct agent *a);
/* Ends a forced vote, if there is one. */
void confirm_off_expire(struct agent *a, const char *why);

/* ---- election.c: which node continues if the nodes lose each other while the arbiter is away ---- */
void election_on_config(struct agent *a, bool is_first);
void election_on_group(struct agent *a, const uint32_t *members, uint32_t member_count);
void election_on_message(struct agent *a, uint32_t node_id, struct wire_bytes bytes);
void election_on_peer_votes(struct agent *a);
/* Returns whether confirming that these nodes are off would end a promise of this node. */
bool election_is_promised_to(const struct agent *a, const struct wire_numbers *nodes);
void election_on_confirm_off(struct agent *a);
/*
 * Makes or withdraws this node's proposal and promise. Called in every step, before the vote is worked out.
 */
void election_update(struct agent *a);
/* Tells the other device what has changed. Called at the end of every step. */
void election_announce(struct agent *a);
uint64_t election_deadline_ms(const struct agent *a);
/* Returns whether this node has promised the vote to another node, even if that is not on disk yet. */
bool election_has_promised(const struct agent *a);
/* Returns the node to which the vote is promised, or 0 if that is unknown. */
uint32_t election_promised_to(const struct agent *a);
/* Returns whether a device that is stopping should stay, so that the other node can be elected. */
bool election_is_handing_over(const struct agent *a);
/*
 * Returns what prevents a pre-election. Returns NULL if nothing does, or if none is expected because it is
 * not configured or a node is missing.
 */
const char *election_blocker(const struct agent *a);
void election_explain_promise(const struct agent *a, char *text, size_t size);

/* ---- without_arbiter.c: the extended lease, and what it means to be elected or to have promised ---- */
/* Applies a VOTE_INFO, each of which grants, shortens or ends the extended lease. */
void extended_on_info(struct agent *a, const struct wire_message *message);
/* Renews the extended lease, since the arbiter has answered a request. */
void extended_on_answer(struct agent *a);
/* Shortens the extended lease to at most this length; 0 ends it. `why` is logged if it ends. */
void extended_limit(struct agent *a, uint32_t seconds, const char *why);
/* Returns whether this node may cast YES without the arbiter: by an extended lease, elected, or forced. */
bool without_arbiter_may_vote(const struct agent *a);

/* Returns whether this node must cast NO whatever the arbiter says, because it has promised to. */
bool without_arbiter_must_yield(const struct agent *a);
/* Handles a new ring; the previous one had the members `former`. Called before vote_on_ring. */
void without_arbiter_on_ring(struct agent *a, const struct node_set *former);
/* Returns whether the ring has exactly half of the nodes, of a cluster that can have extended leases. */
bool without_arbiter_is_half(const struct agent *a);
/* Returns whether a YES without the arbiter must still wait for the node that has left the ring. */
bool without_arbiter_must_wait(const struct agent *a);
void without_arbiter_on_hung(struct agent *a);
/* Expires the extended lease, and renews the voter's permission. Called before the vote is worked out. */
void without_arbiter_update(struct agent *a);
/* Returns when the voter's permission to cast YES without the arbiter expires, unless the agent renews it. */
uint64_t without_arbiter_valid_until_ms(const struct agent *a);
uint64_t without_arbiter_deadline_ms(const struct agent *a);
/* Returns the other node of a two-node cluster; 0 in any other cluster. */
uint32_t without_arbiter_peer(const struct agent *a);
/* Returns what is left of the extended lease, in seconds; WIRE_FOREVER_S if it has no end. */
uint32_t extended_left_s(const struct agent *a);
void without_arbiter_explain(const struct agent *a, char *text, size_t size);

#endif
