/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/check_rights.h"

#include "tests/sim/cluster/check_waits.h"

/* After a pause or a new ring, the device and votequorum get this long to count the vote again. */
#define KEEP_SLACK_MS 1000

static uint64_t end_of(uint64_t from_ms, uint32_t seconds)
{
    return seconds == WIRE_FOREVER_S ? SIM_NEVER : from_ms + (uint64_t)seconds * 1000;
}

/* Returns the length of the extended lease that a VOTE_INFO grants, in seconds, or 0 if it grants none. */
static uint32_t offer_of(const struct wire_message *message)
{
    bool is_offer = message->u.vote.vote == WIRE_VOTE_ACK && (message->present & WIRE_HAS_EXTENDED) != 0;

    return is_offer ? message->u.vote.extended.seconds : 0;
}

/* ---- what the arbiter must assume ---------------------------------------------------------------------- */

bool rights_extended_in_force(const struct node *node)
{
    const struct extended_ledger *ledger = &node->ledger.extended;

    return ledger->seconds > 0 && node->world->now_ms < end_of(ledger->conn->heard_ms, ledger->seconds);
}

void rights_on_sent(const struct conn *conn, const struct wire_message *message)
{
    struct node *node = conn->node;
    struct extended_ledger *ledger = &node->ledger.extended;
    bool is_refusal;

    if (message->type != WIRE_VOTE_INFO) {
        return;
    }
    is_refusal = message->u.vote.vote == WIRE_VOTE_NACK && (message->present & WIRE_HAS_EXTENDED) != 0 &&
                 node->data.awaited == 0;
    ledger->waits_for = is_refusal ? message->u.vote.extended.node_id : 0;
    ledger->waits_until_ms = is_refusal ? end_of(node->world->now_ms, message->u.vote.extended.seconds) : 0;
    node->world->counts[COUNT_REFUSED] += is_refusal;
    if (is_refusal) {
        waits_on_refusal(conn, &message->u.vote.extended);
    }
    ledger->offered_s = offer_of(message);
    if (ledger->offered_s == 0) {
        return;
    }
    if (!rights_extended_in_force(node) || ledger->offered_s > ledger->seconds) {
        ledger->seconds = ledger->offered_s;
    }
    ledger->conn = conn;
    ledger->number = message->u.vote.extended.number;
    ledger->half = node->ledger.membership;
    ledger->ring_seq = node->ledger.ring.seq;
    ledger->ended_life = ledger->superseded_life = 0;
    ledger->ring_is_gone = false;
    node->world->counts[COUNT_EXTENDED]++;
}

/*
 * Notes whether the node reports that it is elected. If so, the other node has promised to cast NO, so that
 * node's extended lease no longer counts.
 */
static void on_state(struct node *node, const struct wire_device_state *state)
{
    node->ledger.extended.elected = state->elected;
    for (unsigned i = 0; i < node->cluster->node_count && state->elected; i++) {
        if (i != node->index) {
            node->cluster->nodes[i].ledger.extended.seconds = 0;
        }
    }
}

static void on_ended(const struct node *node, const struct wire_numbers *ended)
{
    for (unsigned i = 0; i < node->cluster->node_count; i++) {
        struct node *holder = &node->cluster->nodes[i];

        if (wire_numbers_have(ended, holder->ledger.extended.number)) {
            node->world->counts[COUNT_RELAYED] += holder != node && rights_extended_in_force(holder);
            holder->ledger.extended.seconds = 0;
        }
    }
}

void rights_on_report(const struct conn *conn)
{
    struct sim_cluster *cluster = conn->node->cluster;
    const struct ledger *report = &conn->node->ledger;
    node_mask witnesses = 0;

    for (unsigned i = 0; i < cluster->node_count; i++) {
        if (cluster->nodes[i].ledger.reported &&
            wire_ring_id_equal(cluster->nodes[i].ledger.ring, report->ring)) {
            witnesses |= 1u << i;
        }
    }
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct ledger *holder = &cluster->nodes[i].ledger;
        struct extended_ledger *lease = &holder->extended;

        if (mask_count(witnesses) <= mask_count(lease->half) || !(witnesses & lease->half & ~(1u << i)) ||
            report->ring.seq <= lease->ring_seq) {
            continue;
        }
        lease->seconds = 0;
        if (holder->ring.seq != lease->ring_seq ||
            mask_count(report->config) != 2 * mask_count(lease->half)) {
            continue;
        }
        lease->ring_is_gone = true;
        if (holder->now_conn == NULL) {
            lease->superseded_life = conn->host->life;
        }
    }
}

void rights_on_received(const struct conn *conn, const struct wire_message *message)
{
    struct node *node = conn->node;
    struct extended_ledger *ledger = &node->ledger.extended;
    bool has_state = (message->present & WIRE_HAS_DEVICE_STATE) != 0;

    if (message->type == WIRE_INIT && has_state) {
        on_state(node, &message->u.init.state);
        if (ledger->seconds > message->u.init.state.extended_s && conn->serial > ledger->conn->serial) {
            ledger->seconds = message->u.init.state.extended_s;
        }
    } else if (message->type == WIRE_SET_OPTION && has_state) {
        on_state(node, &message->u.set_option.state);
    } else if (message->type == WIRE_SET_OPTION) {
        on_ended(node, &message->u.set_option.ended);
    } else if (message->type == WIRE_VOTE_INFO_REPLY && message->seq == node->ledger.vote_seq &&
               ledger->offered_s < ledger->seconds) {
        ledger->seconds = ledger->offered_s;
    }
}

/* ---- what the device was told -------------------------------------------------------------------------- */

static void limit(struct rights *rights, uint32_t seconds)
{
    if (seconds < rights->offered_s) {
        rights->offered_s = seconds;
        rights->owed_until_ms = 0;
    }
}

/*
 * Updates the bounds of the extended lease when the agent receives a message. The lease starts when the agent
 * sent the newest request that was answered. That was at most one ordinary lease ago, or the agent would have
 * closed the connection.
 */
void rights_on_message(struct node *node, const struct wire_message *message, uint32_t lease_ms)
{
    struct rights *rights = &node->rights;
    uint64_t now_ms = node_clock(node);

    if (message->type == WIRE_VOTE_INFO) {
        uint32_t seconds = offer_of(message) < rights->setting_s ? offer_of(message) : rights->setting_s;

        limit(rights, seconds);
        if (seconds == 0) {
            return;
        }
        rights->offered_s = seconds;
        rights->conn = node->conn;
    } else if (message->type != WIRE_ECHO_REPLY || rights->conn != node->conn || rights->offered_s == 0) {
        return;
    }
    rights->allowed_until_ms = end_of(now_ms, rights->offered_s);
    /* The agent may decline an offer, for example one for a ring that has passed. */
    rights->owed_until_ms = rights->extended_until_ms > 0 ? end_of(now_ms - lease_ms, rights->offered_s) : 0;
}

void rights_on_status(struct node *node, const struct agent_status *status)
{
    node->world->counts[COUNT_ELECTED] += status->elected && !node->rights.elected;
    node->rights.elected = status->elected;
    node->rights.promised = status->promised;
    node->rights.has_verdict = status->verdict == WIRE_VOTE_ACK;
    node->rights.extended_until_ms = status->extended_until_ms;
}

void rights_on_ring(struct node *node, node_mask members)
{
    if ((members | node->rights.members) != node_bit(node)) {
        limit(&node->rights, 0);
    }
    node->rights.members = members;
}

void rights_on_config(struct node *node)
{
    struct rights *rights = &node->rights;

    rights->setting_s = node->without_arbiter_s;
    limit(rights, rights->config == node->config ? rights->setting_s : 0);
    rights->config = node->config;
}

bool rights_may_vote(const struct node *node)
{
    const struct rights *rights = &node->rights;

    return rights->elected || (rights->offered_s > 0 && node_clock(node) < rights->allowed_until_ms);
}

/* ---- the rules ----------------------------------------------------------------------------------------- */

static bool has_promised(const struct node *node)
{
    return node->disk.stored.promise != 0 || node->disk.damaged;
}

/* Returns whether the node is elected or has an extended lease, and so may cast YES without the arbiter. */
static bool has_right(const struct node *node)
{
    return node->device != NULL && node->ring_state != RING_DOWN &&
           (node->rights.elected || node_clock(node) < node->rights.extended_until_ms);
}

/*
 * Returns whether a member of this node's half has moved on to a later ring, as reported by a majority. The
 * half's ring then no longer serves clients, even if this node's agent does not know that yet.
 */
static bool is_superseded(const struct node *node)
{
    return !node->rights.elected && mask_count(node->rights.members) > 1 &&
           node->ledger.extended.ring_is_gone;
}

static void check_pair(const struct node *node, const struct node *other)
{
    if (has_right(other) && !is_superseded(node) && !is_superseded(other) &&
        (node->rights.elected || !(node->rights.members & other->rights.members))) {
        world_fail(node->world, "RIGHTS", "%s: nodes %u and %u may both vote without the arbiter",
                   node->cluster->name, node->id, other->id);
    } else if (node->rights.elected && !has_promised(other)) {
        world_fail(node->world, "PROMISE", "%s: node %u is elected, but node %u has no promise on its disk",
                   node->cluster->name, node->id, other->id);
    }
}

static void forget_debt(struct rights *rights)
{
    rights->owed_since_ms = rights->alone_since_ms = 0;
    rights->was_quorate = false;
}

/*
 * Checks KEEP. If a node has been entitled to vote without the arbiter for a while, it must not lose quorum
 * when it is left alone. If it had no quorum, it must gain quorum once the other node has had time to notice
 * the new ring (timing.skew_ms).
 */
static void check_keep(struct node *node)
{
    struct rights *rights = &node->rights;
    struct world *world = node->world;
    bool is_alone = node->members == (rights->elected ? node_bit(node) : rights->members);
    bool was_quorate = rights->was_quorate;
    uint64_t skew_ms = (uint64_t)node->cluster->settings.token_ms * 6 / 5 + 200;

    if (node->ring_state == RING_DOWN || rights->promised ||
        (node->members != node_bit(node) && node->ring_state != RING_OPERATIONAL)) {
        rights->owed_until_ms = 0;
    }
    if (node->ring_state == RING_OPERATIONAL) {
        rights->operational_ms = world->now_ms;
    }
    /* Votequorum drops the device's vote when a ring takes longer than sync_timeout to synchronise. */
    if (!(rights->elected || node_clock(node) < rights->owed_until_ms) || node->device_stopping ||
        node->device_paused || !node_responds(node) ||
        world->now_ms > rights->operational_ms + node->cluster->settings.sync_timeout_ms) {
        forget_debt(rights);
        return;
    }
    if (rights->owed_since_ms == 0) {
        if (node->ring_state != RING_OPERATIONAL) {
            return; /* after a pause the agent casts NO once, which a forming ring may delay */
        }
        rights->owed_since_ms = world->now_ms;
    }
    rights->was_quorate = node->view.quorate && (was_quorate || node->view.cast) &&
                          world->now_ms > rights->owed_since_ms + KEEP_SLACK_MS;
    if (!is_alone || node->ring_state != RING_OPERATIONAL) {
        rights->alone_since_ms = 0;
        return;
    }
    if (rights->alone_since_ms == 0) {
        rights->alone_since_ms = world->now_ms;
    }
    if (!node->view.quorate &&
        (was_quorate || world->now_ms > rights->alone_since_ms + skew_ms + KEEP_SLACK_MS)) {
        world_fail(world, "KEEP", "%s: node %u is alone and may vote without the arbiter, but %s",
                   node->cluster->name, node->id,
                   was_quorate ? "has lost quorum" : "does not become quorate");
    }
    if (node->view.quorate && !rights->has_verdict) {
        world->counts[rights->elected                   ? COUNT_KEPT_ELECTED
                      : node->members == node_bit(node) ? COUNT_KEPT_EXTENDED
                                                        : COUNT_KEPT_HALF]++;
    }
}

void check_rights(struct sim_cluster *cluster)
{
    for (unsigned i = 0; i < cluster->node_count && !cluster->world->only_safety; i++) {
        struct node *node = &cluster->nodes[i];

        if (node->rights.offered_s == 0 && !node->rights.elected && node->rights.extended_until_ms == 0) {
            forget_debt(&node->rights);
            continue;
        }
        check_keep(node);
        for (unsigned j = 0; j < cluster->node_count && has_right(node); j++) {
            if (j != i &&
                (node->config & cluster->nodes[j].config & cluster->config) == node->rights.config &&
                node->config == cluster->nodes[j].config && (node->config & (1u << j))) {
                check_pair(node, &cluster->nodes[j]);
            }
        }
    }
}
