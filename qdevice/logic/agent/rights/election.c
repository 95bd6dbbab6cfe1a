/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Pre-election (quorum.device.net.without_arbiter: always). While the arbiter is away and the ring is still
 * whole, the two nodes decide which of them continues if they lose each other.
 *
 * One node proposes itself with a random number. The other node promises, on disk, to cast NO whatever an
 * arbiter says. When the proposer hears that its number is stored, it is elected, and casts YES without the
 * arbiter. That right exists only in memory. A promise ends when the proposer releases it. The proposer
 * releases any number other than that of its present proposal, because such a number was withdrawn, or is
 * from before a restart.
 *
 * The devices talk through the CPG group "quorate-device". There is one message, which holds the sender's
 * whole state and is sent whenever that changes, so only the newest one matters. Numbers are big-endian.
 *
 *   u8  version    2. Other versions are ignored
 *   u8  flags      see below
 *   u32 partner    the other node in the sender's node list
 *   u32 favourite  the node that the sender's tie-breaker prefers
 *   u64 proposal   the number with which the sender proposes itself; 0: none
 *   u64 promise    the number to which the sender has promised; 0: none
 *   u64 released   a promise of the partner that has ended; 0: none
 *   u64 ended      the sender's newest extended lease, if that has ended (extended.c). Only this
 *                  field matters in clusters without pre-election
 *
 * Answers name the number that they refer to, and no number is used twice. So a late message, even from a
 * process that has ended, can neither elect a node nor release a promise that is still needed.
 */
#include "qdevice/logic/agent/rights/election.h"

#include "common/base/hash.h"
#include "qdevice/logic/agent/base/act.h"
#include "qdevice/logic/agent/base/cast.h"
#include "qdevice/logic/agent/base/nodes.h"
#include "qdevice/logic/agent/base/store.h"
#include "qdevice/logic/agent/rights/extended.h"
#include "qdevice/logic/agent/rights/verdict.h"

#define VERSION 2
#define MESSAGE_SIZE 42

#define ELIGIBLE 0x01u /* the sender has "without_arbiter: always", and a list of two nodes */
#define AWAY 0x02u     /* the sender has not reached the arbiter for election_delay_ms */
#define SERVED 0x04u   /* the sender has the arbiter's ACK for its present ring */
#define PASSES 0x08u   /* the sender's heuristics pass */
#define STOPPING 0x10u
#define ELECTED 0x20u
#define STORED 0x40u /* the sender's promise is on disk */
#define ASKS 0x80u   /* the sender asks its partner to send its state again */

/* ---- the two nodes ---- */

static bool is_eligible(const struct agent *a)
{
    return a->config.without_arbiter_s == WIRE_FOREVER_S && a->config.node_count == 2;
}

static bool ring_is_pair(const struct agent *a)
{
    return a->core.has_ring && a->core.members.count == 2 &&
           node_set_has(&a->core.members, a->election.partner);
}

static bool peer_is(const struct agent *a, unsigned flag)
{
    return (a->election.peer.flags & flag) != 0;
}

static void forget_peer(struct agent *a)
{
    a->election.peer = (struct election_state){0};
    a->election.knows_peer = false;
    a->election.must_repeat = true;
}

static bool both_take_part(const struct agent *a)
{
    return is_eligible(a) && peer_is(a, ELIGIBLE) && ring_is_pair(a);
}

static uint64_t away_at_ms(const struct agent *a)
{
    return a->election.reached_ms + a->config.election_delay_ms;
}

static bool is_away(const struct agent *a)
{
    return a->link.state != AGENT_READY && a->now_ms >= away_at_ms(a);
}

static bool is_served(const struct agent *a)
{
    return a->link.state == AGENT_READY && a->verdict.vote == WIRE_VOTE_ACK &&
           a->verdict.session == a->session.number && verdict_is_current(a);
}

static bool both_are_served(const struct agent *a)
{
    return is_served(a) && peer_is(a, SERVED);
}

static bool passes(const struct agent *a)
{
    return a->heuristics.result == WIRE_HEURISTICS_PASS;
}

static uint32_t own_favourite(const struct agent *a)
{
    const struct wire_tie_breaker *tie_breaker = &a->config.tie_breaker;
    uint32_t own = a->config.node_id, partner = a->election.partner;

    if (tie_breaker->mode == WIRE_TIE_BREAKER_NODE_ID &&
        (tie_breaker->node_id == own || tie_breaker->node_id == partner))
        return tie_breaker->node_id;
    return (tie_breaker->mode == WIRE_TIE_BREAKER_HIGHEST) == (own > partner) ? own : partner;
}

/*
 * Returns whether this node should be elected: by its heuristics, or else by the tie-breaker. If the nodes'
 * tie-breakers differ, as they briefly do during a reload, both choose the lower node ID.
 */
static bool is_preferred(const struct agent *a)
{
    uint32_t own = own_favourite(a), other = a->election.peer.favourite;

    if (passes(a) != peer_is(a, PASSES))
        return passes(a);
    return (own < other ? own : other) == a->config.node_id;
}

/* ---- proposing ---- */

static void withdraw(struct agent *a, const char *why)
{
    a->election.proposal = 0;
    if (!a->election.is_elected)
        return;
    a->election.is_elected = false;
    verdict_end_wait(a); /* a waiting votequorum would keep counting the elected node's YES */
    agent_act_note(a, LOG_NOTICE, "this node is no longer elected: %s", why);
}

/* Returns why the proposal must be withdrawn, or NULL if it stands. */
static const char *why_withdraw(const struct agent *a)
{
    const struct election_part *e = &a->election;

    if (a->shutdown.has_begun)
        return "the device is stopping";
    if (!a->core.has_ring)
        return "corosync has stopped";
    if (a->config.node_count != 2 || (a->core.members.count > 1 && !ring_is_pair(a)))
        return "the node list has changed";
    if (!is_eligible(a))
        return "quorum.device.net.without_arbiter has changed";
    if (!ring_is_pair(a) || !e->knows_peer)
        return NULL;
    if (!peer_is(a, ELIGIBLE))
        return "the other node has a different setting or node list";
    if (peer_is(a, STOPPING))
        return NULL;
    if (peer_is(a, SERVED))
        return "the other node has the arbiter's vote";
    if (is_away(a) && peer_is(a, AWAY) && peer_is(a, PASSES) && !passes(a))
        return "only the other node's heuristics pass";
    return NULL;
}

/*
 * An elected node watches its partner if the partner is in the ring but sends no election messages. Usually
 * the partner is just shutting down. But if it casts a vote, it must now be running upstream's device, which
 * ignores the promise.
 */
uint32_t election_watched_node(const struct agent *a)
{
    return a->election.is_elected && ring_is_pair(a) && !a->election.knows_peer && !a->core.hung &&
                   !a->core.in_sync
               ? a->election.partner
               : 0;
}

void election_on_peer_votes(struct agent *a)
{
    if (election_watched_node(a) != 0)
        withdraw(a, "the other node's device casts a vote, and does not take part");
}

/*
 * Returns whether this node should propose itself. Normally both nodes must have been without the arbiter for
 * the election delay. There is no delay if the partner is stopping. Nor is there one if this node held an
 * extended lease until the partner returned, since the partner may fail again.
 */
static bool should_propose(const struct agent *a)
{
    if (!both_take_part(a) || a->shutdown.has_begun || store_has_promise(a))
        return false;
    if (peer_is(a, STOPPING))
        return !both_are_served(a);
    if (a->election.was_holder && a->link.state != AGENT_READY)
        return true;
    return is_away(a) && peer_is(a, AWAY) && is_preferred(a);
}

/* Picks the proposal's number. Its top bit is set, so that it is neither 0 nor store.c's UNKNOWN_NUMBER. */
static void propose(struct agent *a)
{
    const uint64_t sources[] = {a->config.instance, ++a->election.proposal_count, a->random};

    a->election.proposal = hash_bytes(HASH_START, sources, sizeof(sources)) | UINT64_C(1) << 63;
    a->election.was_holder = false;
}

static void become_elected(struct agent *a)
{
    a->election.is_elected = true;
    agent_act_note(a, LOG_NOTICE,
                   "this node is elected: it keeps quorum without the arbiter, even if node %u fails",
                   a->election.partner);
}

/* ---- promising ---- */

uint32_t election_promised_to(const struct agent *a)
{
    return a->store.wanted.promised_to != 0 ? a->store.wanted.promised_to : a->election.partner;
}

static bool promise_is_stored(const struct agent *a)
{
    return store_has_promise(a) && a->store.on_disk.promise == a->store.wanted.promise &&
           !a->store.is_writing && !a->store.has_failed;
}

static void promise(struct agent *a)
{
    withdraw(a, "the other node has proposed itself");
    extended_limit(a, 0, "the other node is being elected");
    store_on_promise(a, a->election.peer.proposal, a->election.partner);
    a->election.has_logged_failure = false;
    cast_repeat(a); /* the promise is announced only once the voter has cast this NO */
    agent_act_note(a, LOG_NOTICE,
                   "this node promises the vote to node %u: from now on it has no quorum without that node",
                   a->election.partner);
}

/* Ends the promise without waiting for the disk. If that write fails, a restart brings the promise back. */
static void end_promise(struct agent *a, const char *why)
{
    store_on_promise(a, 0, 0);
    agent_act_note(a, LOG_NOTICE, "the promise to the other node has ended: %s", why);
}

/*
 * Returns whether a changed node list has made the promise obsolete. A new node list alone does not end the
 * promise, since the elected node may be cut off and still use the old list. Once all listed nodes are in the
 * ring, the elected node has either been removed from the cluster or has seen a third node, which ends its
 * election.
 */
static bool has_outgrown_promise(const struct agent *a)
{
    uint32_t peer = nodes_other_of_two(a), promised_to = a->store.wanted.promised_to;

    if (!a->core.has_ring || (peer != 0 && (peer == promised_to || promised_to == 0)))
        return false;
    for (uint32_t i = 0; i < a->config.node_count; i++)
        if (!node_set_has(&a->core.members, a->nodes[i].node_id))
            return false;
    return true;
}

static void log_failure(struct agent *a)
{
    if (!a->store.has_failed || a->store.on_disk.promise == a->store.wanted.promise ||
        a->election.has_logged_failure)
        return;
    a->election.has_logged_failure = true;
    agent_act_note(a, LOG_ERR,
                   "the promise to node %u cannot be written to disk, so no node is elected: the cluster "
                   "stops if either node fails while the arbiter is away",
                   a->election.partner);
}

/* ---- the override ---- */

bool election_is_promised_to(const struct agent *a, const struct wire_numbers *nodes)
{
    return store_has_promise(a) &&
           (a->store.wanted.promised_to == 0 || wire_numbers_have(nodes, a->store.wanted.promised_to));
}

/*
 * Ends the promise to a node that is confirmed off. This node does not become elected, because the other node
 * has promised nothing. When that node starts again, it could reach the arbiter alone and get the vote.
 */
void election_on_confirm_off(struct agent *a)
{
    end_promise(a, "that node is off");
    forget_peer(a);
}

/* ---- messages ---- */

static uint64_t read_number(const uint8_t *bytes, size_t size)
{
    uint64_t number = 0;

    for (size_t i = 0; i < size; i++)
        number = number << 8 | bytes[i];
    return number;
}

static bool decode(struct wire_bytes bytes, struct election_state *state)
{
    if (bytes.size != MESSAGE_SIZE || bytes.data[0] != VERSION)
        return false;
    *state = (struct election_state){.flags = bytes.data[1],
                                     .partner = (uint32_t)read_number(bytes.data + 2, 4),
                                     .favourite = (uint32_t)read_number(bytes.data + 6, 4),
                                     .proposal = read_number(bytes.data + 10, 8),
                                     .promise = read_number(bytes.data + 18, 8),
                                     .released = read_number(bytes.data + 26, 8),
                                     .ended = read_number(bytes.data + 34, 8)};
    return state->proposal == 0 || (state->proposal >> 63 != 0 && state->promise == 0);
}

static void send_state(struct agent *a, const struct election_state *state)
{
    struct q_buf *data = &a->out->data;
    size_t offset = data->size;

    q_buf_append_u8(data, VERSION);
    q_buf_append_u8(data, state->flags);
    q_buf_append_u32(data, state->partner);
    q_buf_append_u32(data, state->favourite);
    q_buf_append_u64(data, state->proposal);
    q_buf_append_u64(data, state->promise);
    q_buf_append_u64(data, state->released);
    q_buf_append_u64(data, state->ended);
    agent_act_multicast(a, actions_since(a->out, offset));
}

static struct election_state own_state(const struct agent *a)
{
    const struct election_part *e = &a->election;
    unsigned flags = (is_eligible(a) ? ELIGIBLE : 0) | (is_away(a) ? AWAY : 0) | (is_served(a) ? SERVED : 0) |
                     (passes(a) ? PASSES : 0) | (a->shutdown.has_begun ? STOPPING : 0) |
                     (a->election.is_elected ? ELECTED : 0) | (promise_is_stored(a) ? STORED : 0) |
                     (e->knows_peer ? 0 : ASKS);

    if (!is_eligible(a))
        flags &= STORED | ASKS; /* changes of the other flags would only cause needless messages */
    return (struct election_state){.flags = (uint8_t)flags,
                                   .partner = e->partner,
                                   .favourite = own_favourite(a),
                                   .proposal = e->proposal,
                                   .promise = a->store.wanted.promise,
                                   .released = e->peer.promise != e->proposal ? e->peer.promise : 0,
                                   .ended = a->extended.seconds == 0 ? a->store.wanted.lease_number : 0};
}

static bool equal(const struct election_state *a, const struct election_state *b)
{
    return a->flags == b->flags && a->partner == b->partner && a->favourite == b->favourite &&
           a->proposal == b->proposal && a->promise == b->promise && a->released == b->released &&
           a->ended == b->ended;
}

/*
 * Nothing is sent until votequorum has accepted this node's present vote, because announcing a promise, a
 * release or an ended lease lets other nodes vote.
 */
void election_announce(struct agent *a)
{
    struct election_part *e = &a->election;
    const struct election_state state = own_state(a);

    if (a->shutdown.is_done || !a->core.has_ring || e->group.count < 2 || !cast_is_carried_out(a) ||
        (equal(&state, &e->announced) && !e->must_repeat))
        return;
    e->announced = state;
    e->must_repeat = false;
    send_state(a, &state);
}

void election_on_group(struct agent *a, const uint32_t *members, uint32_t member_count)
{
    node_set_assign(&a->election.group, members, member_count);
    a->election.has_logged_message = false;
    forget_peer(a);
}

void election_on_message(struct agent *a, uint32_t node_id, struct wire_bytes bytes)
{
    struct election_part *e = &a->election;
    struct election_state state;

    if (node_id == a->config.node_id)
        return;
    if (!decode(bytes, &state)) {
        agent_act_note(a, e->has_logged_message ? LOG_DEBUG : LOG_WARNING,
                       "ignoring an unreadable message from node %u; check that all nodes run the "
                       "same version of corosync-qdevice",
                       node_id);
        e->has_logged_message = true;
        return;
    }
    store_on_lease_ended(a, state.ended);
    if (node_id != e->partner)
        return;
    if (state.partner != a->config.node_id)
        state = (struct election_state){0}; /* the sender's partner is some other node, so ignore its state */
    e->peer = state;
    e->knows_peer = true;
    e->must_repeat = e->must_repeat || peer_is(a, ASKS);
    if (store_has_promise(a) && state.released == a->store.wanted.promise && state.proposal == 0)
        end_promise(a, "that node has released it");
    if (e->proposal != 0 && !a->election.is_elected && state.promise == e->proposal && peer_is(a, STORED))
        become_elected(a);
}

/* ---- the step ---- */

void election_fini(struct agent *a)
{
    node_set_fini(&a->election.group);
}

/* The partner is remembered when the node list grows, so that the two nodes can still release a promise. */
void election_on_config(struct agent *a, bool is_first)
{
    struct election_part *e = &a->election;
    uint32_t partner = nodes_other_of_two(a);

    if (is_first)
        e->reached_ms = a->now_ms;
    if (partner == 0 || partner == e->partner)
        return;
    withdraw(a, "the node list has changed");
    e->partner = partner;
    forget_peer(a);
}

void election_on_shared_ring(struct agent *a)
{
    a->election.was_holder = a->election.was_holder || a->extended.seconds > 0;
}

void election_update(struct agent *a)
{
    struct election_part *e = &a->election;
    const char *why;

    if (a->shutdown.is_done)
        return;
    if (a->link.state == AGENT_READY)
        e->reached_ms = a->now_ms;
    if (is_served(a) || peer_is(a, SERVED))
        e->was_holder = false;
    /* In a two-node cluster, join whatever the setting is: the other node may need its promise released. */
    if (!e->has_joined && a->core.has_ring &&
        (a->config.node_count == 2 || store_has_promise(a) || a->store.on_disk.agreement.seconds > 0)) {
        e->has_joined = true;
        agent_act_join(a);
    }
    why = e->proposal != 0 ? why_withdraw(a) : NULL;
    if (why != NULL)
        withdraw(a, why);
    if (both_take_part(a) && e->peer.proposal != 0 && e->peer.proposal != a->store.wanted.promise)
        promise(a);
    if (store_has_promise(a) && has_outgrown_promise(a))
        end_promise(a, "the node list has changed");
    if (store_has_promise(a))
        log_failure(a);
    if (e->proposal == 0 && should_propose(a))
        propose(a);
}

bool election_is_handing_over(const struct agent *a)
{
    if (!ring_is_pair(a) || a->core.hung)
        return false;
    if (a->election.peer.promise != 0)
        return true; /* the partner has not yet seen the release of its promise */
    return both_take_part(a) && !peer_is(a, STOPPING | ELECTED) && !both_are_served(a) &&
           !a->store.has_failed;
}

uint64_t election_deadline_ms(const struct agent *a)
{
    return is_eligible(a) && a->link.state != AGENT_READY && !is_away(a) ? away_at_ms(a) : AGENT_NEVER;
}

/* ---- status ---- */

const char *election_blocker(const struct agent *a)
{
    const struct election_part *e = &a->election;

    if (!is_eligible(a) || !ring_is_pair(a))
        return NULL;
    if (!node_set_has(&e->group, a->config.node_id))
        return "this device has not joined its CPG group yet";
    if (!e->knows_peer)
        return "the other node's device is not running, or is upstream's";
    if (!peer_is(a, ELIGIBLE))
        return "the other node has a different without_arbiter setting or node list";
    if (store_has_promise(a) && a->store.has_failed && a->store.on_disk.promise != a->store.wanted.promise)
        return "this node cannot write its promise to disk; see the log";
    if (e->proposal != 0 && !a->election.is_elected)
        return "the other node has not stored its promise yet; see its log";
    return NULL;
}
