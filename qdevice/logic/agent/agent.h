/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The device's logic, called the agent: a pure state machine that talks to the arbiter and decides the node's
 * vote at every moment. The shell turns what happens in votequorum, cmap, on the network, in the heuristics
 * worker and on the clock into events, and carries actions out in their order. Nothing here blocks, waits or
 * reads a clock. contract.h has the events and the actions.
 *
 * The vote is a lease. AGENT_ACT_CAST tells the *voter*, a small process of its own that alone polls
 * votequorum, what to cast, for which ring, and until when at most. When that time has passed, or the agent
 * has died, the voter casts NO for the newest ring. Only an answer from the arbiter renews the lease. The
 * lease ends `lease_ms` after the newest answered INIT or echo was *sent*. The arbiter received that
 * request later, so its own countdown never ends first. A NACK is confirmed to the arbiter only when
 * votequorum has accepted a NO for its present ring.
 *
 * States of the link to the arbiter:
 *
 *   IDLE ──► RESOLVING ──► CONNECTING ──► PREINIT ──► SECURING ──► INIT ──► READY
 *    ▲ pause      │             │             │           │          │        │
 *    └────────────┴─────────────┴─────────────┴───────────┴──────────┴────────┘
 *                      any failure: next address, then pause
 *
 * RESOLVING and CONNECTING are phases of connection/rounds.c. Its lookups and TCP attempts overlap, and a
 * late one may succeed in any state. But only one connection at a time is adopted, and goes on to PREINIT
 * (connection/link.c). Without TLS, it skips SECURING.
 *
 * What is cast (YES always ends with the lease; "ride" = the arbiter is ours and honours the lease):
 *
 *   situation                              | cast
 *   start, no verdict yet                  | nothing; NO once the first attempt to connect has failed
 *   READY, verdict ACK for the ring        | YES
 *   READY, verdict NACK for the ring       | NO
 *   READY, new ring, no verdict yet        | nothing (votequorum waits), NO when the lease ends or the
 *                                          | verdict times out
 *   new ring, and a rival need not wait    | NO at once: the node had no ACK, is a minority under ffsplit,
 *                                          | or has yet to confirm a NACK (vote_on_ring())
 *   READY, ACK, then ASK_LATER or the like | YES until the lease ends, which echoes do not prolong any more
 *   link lost, verdict ACK, ride           | YES until the lease ends
 *   link lost, verdict ACK, no ride        | NO
 *   link lost, new ring                    | ride: nothing until the lease ends, then NO; otherwise NO
 *
 * Two rules take precedence over that table (rights/without_arbiter.c): with an extended lease, when elected,
 * or when forced by an administrator, the node casts YES; and after a promise (rights/election.c) it casts NO
 * in every ring. decision/vote.c applies the table and these rules.
 *
 * While the core hangs, the agent stays away from the arbiter: what it could report is out of date, and the
 * healthy nodes would have to wait for this one. It leaves without a clean shutdown, since votequorum cannot
 * take a NO: the vote counts until its lease ends.
 *
 * docs/design/architecture.md draws the layers of the agent's files. state.h has their state.
 *
 * (docs/spec/qdevice-daemon.md sections 9 to 13 describe the upstream device, qnet-protocol.md section 11
 * what arbiters expect.)
 */
#ifndef QUORATE_QDEVICE_LOGIC_AGENT_AGENT_H
#define QUORATE_QDEVICE_LOGIC_AGENT_AGENT_H

#include "qdevice/logic/agent/contract.h"

struct agent;

struct agent *agent_new(void);
void agent_free(struct agent *agent);

/*
 * Applies one event, and appends what must be done to `out`, a list of struct agent_action. A step that lacks
 * memory aborts the process (common/base/alloc.h). The voter, left alone, then casts NO.
 */
void agent_step(struct agent *agent, const struct agent_event *event, struct actions *out);

/*
 * Sets what to tell our arbiter about this host, from the next step on. In return, the arbiter says what it
 * sees of the cluster (qnetd/logic/decision/presence.c). Neither affects a vote.
 */
void agent_describe_host(struct agent *agent, bool hosts_arbiter, bool is_read_only, uint32_t expected_votes,
                         uint32_t quorum_digest);

/* Returns when AGENT_EV_TIME is due; AGENT_NEVER: no timer needed. */
uint64_t agent_deadline_ms(const struct agent *agent);

/*
 * Checks a request before it is sent as AGENT_EV_CONFIRM_OFF. Returns a sentence that says why it would be
 * ignored, or NULL if it is acceptable. After the event, the result is in agent_status.off_outcome.
 */
const char *agent_check_confirm_off(const struct agent *agent, const struct agent_confirm_off *request);

/* Returns whether an administrator has forced the vote without the arbiter. */
bool agent_is_forced(const struct agent *agent);

/*
 * Returns the ID of a node to watch, or 0. Once a second, the shell must ask votequorum whether that node's
 * device casts a vote, and if so send AGENT_EV_PEER_VOTES.
 */
uint32_t agent_watched_node(const struct agent *agent);

/* Asserts the invariants of the whole state. Tests, simulator and fuzzers call it after each step. */
void agent_check(const struct agent *agent);

/* Fills in the status. Its pointers are valid until the next step. */
void agent_get_status(const struct agent *agent, struct agent_status *status);

#endif
