/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/check.h"

#include <stdio.h>
#include <string.h>

#include "qnetd/logic/grant_record.h"
#include "tests/sim/cluster/check_data.h"
#include "tests/sim/cluster/check_rights.h"
#include "tests/sim/cluster/check_steady.h"
#include "tests/sim/cluster/core.h"
#include "tests/sim/cluster/device.h"
#include "tests/sim/cluster/model_totem.h"
#include "tests/sim/cluster/store.h"

#define FROZEN_SLACK_MS 5

/* ---- the ledger ---------------------------------------------------------------------------------------- */

/*
 * The longest time that votequorum may need to withdraw a vote, as docs/design/safety.md assumes. Its message
 * has to go round the ring, which may have to form anew first.
 */
#define RING_FORMED_MS 30000

static uint64_t later(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/*
 * Returns until when the arbiter must assume that this node's ACK is in force; SIM_NEVER if no end is known.
 */
static uint64_t ledger_end_ms(const struct node *node)
{
    const struct cluster_settings *settings = &node->cluster->settings;
    const struct ledger *ledger = &node->ledger;
    uint64_t silent_end_ms;
    uint64_t killed_end_ms;

    if (ledger->clean_shutdown || (!ledger->gone && ledger->stuck_until_ms != 0)) {
        return ledger->stuck_until_ms;
    }
    if (!ledger->gone) {
        return SIM_NEVER;
    }
    if (node->ops->ours) {
        return later(ledger->conn->heard_ms + ledger->conn->stated.lease_ms + ledger->conn->stated.hold_ms,
                     ledger->stuck_until_ms);
    }
    silent_end_ms = ledger->conn->heard_ms + (uint64_t)settings->heartbeat_ms * 9 / 4;
    killed_end_ms = ledger->end_ms == 0 ? 0 : ledger->end_ms + (uint64_t)settings->heartbeat_ms * 5 / 4;
    return later(later(silent_end_ms, killed_end_ms), ledger->stuck_until_ms);
}

bool ledger_in_force(const struct node *node)
{
    return node->ledger.held && node->world->now_ms < ledger_end_ms(node);
}

/* Returns whether safety is not guaranteed: with the algorithm "test", or if the arbiter is not strict. */
static bool promises_nothing(const struct sim_cluster *cluster)
{
    return cluster->settings.algorithm == WIRE_ALGORITHM_TEST || !cluster->world->hosts[0].settings.strict;
}

static bool takes_part(const struct node *node)
{
    const struct ledger *ledger = &node->ledger;

    return ledger->reported &&
           (ledger->configured || node->cluster->settings.algorithm != WIRE_ALGORITHM_FFSPLIT);
}

static bool contradict(const struct node *one, const struct node *other)
{
    const struct ledger *left = &one->ledger;
    const struct ledger *right = &other->ledger;

    if (!takes_part(one) || !takes_part(other)) {
        return false;
    }
    if (left->configured && right->configured && left->config != right->config) {
        return true;
    }
    return (left->membership & right->membership) != 0 &&
           (left->membership != right->membership || !wire_ring_id_equal(left->ring, right->ring));
}

/* Updates cluster->contradiction_ms after the arbiter has received a report or lost a connection. */
static void follow_reports(struct sim_cluster *cluster)
{
    bool any = false;

    for (unsigned i = 0; i < cluster->node_count && !any; i++) {
        for (unsigned j = i + 1; j < cluster->node_count && !any; j++) {
            any = contradict(&cluster->nodes[i], &cluster->nodes[j]);
        }
    }
    if (!any) {
        cluster->contradiction_ms = 0;
    } else if (cluster->contradiction_ms == 0) {
        cluster->contradiction_ms = cluster->world->now_ms;
    }
}

/*
 * Returns a lower bound for the interval that the arbiter uses when reports contradict each other. The
 * arbiter itself takes the longest interval among the connected nodes.
 */
static uint32_t shortest_heartbeat_ms(const struct sim_cluster *cluster)
{
    uint32_t shortest_ms = UINT32_MAX;

    for (unsigned i = 0; i < cluster->node_count; i++) {
        uint32_t heartbeat_ms = device_heartbeat_ms(&cluster->nodes[i]);

        shortest_ms = heartbeat_ms < shortest_ms ? heartbeat_ms : shortest_ms;
    }
    return shortest_ms;
}

/*
 * Checks VIEW: while reports contradict each other, the arbiter must send no new verdict until two heartbeat
 * intervals have passed.
 */
static void check_view(const struct node *node, const struct wire_vote_message *vote)
{
    const struct sim_cluster *cluster = node->cluster;
    const struct ledger *ledger = &node->ledger;
    bool repeated = vote->vote == ledger->verdict && wire_ring_id_equal(vote->ring_id, ledger->verdict_ring);

    if (cluster->contradiction_ms == 0 || repeated || node->world->only_safety ||
        cluster->settings.algorithm == WIRE_ALGORITHM_TEST ||
        node->world->now_ms >= cluster->contradiction_ms + 2 * (uint64_t)shortest_heartbeat_ms(cluster)) {
        return;
    }
    world_fail(node->world, "VIEW",
               "%s: node %u gets %s while reports contradict each other, for %llu ms only", cluster->name,
               node->id, wire_vote_name(vote->vote),
               (unsigned long long)(node->world->now_ms - cluster->contradiction_ms));
}

static void on_quorum_list(struct ledger *ledger, bool quorate)
{
    ledger->quorate = quorate;
    if (!quorate && ledger->stuck_until_ms != 0) {
        ledger->held = false;
        ledger->stuck_until_ms = 0;
    }
}

void check_on_received(struct conn *conn, const struct wire_message *message)
{
    struct node *node = conn->node;
    struct ledger *ledger = &node->ledger;

    if (!conn->host->is_evicted) {
        conn->heard_ms = node->world->now_ms;
    }
    if (message->type != WIRE_INIT && ledger->now_conn != conn) {
        return;
    }
    if (!conn->host->is_evicted) {
        rights_on_received(conn, message);
        data_on_received(conn, message);
    }
    switch ((int)message->type) {
    case WIRE_INIT:
        conn->init_ring = message->u.init.ring_id;
        conn->stated = message->u.init.lease;
        conn->claims_to_cast = message->u.init.state.claim == WIRE_CLAIM_SOLE_HOLDER;
        break;
    case WIRE_NODE_LIST:
        if (message->u.node_list.list_type == WIRE_LIST_MEMBERSHIP) {
            ledger->reported = true;
            ledger->membership = mask_of_list(node->cluster, &message->u.node_list);
            ledger->ring = message->u.node_list.ring_id;
            ledger->heuristics = message->u.node_list.heuristics;
            ledger->held = ledger_in_force(node); /* a grant that has ended does not begin again */
            /* The node has yet to get and confirm a NACK for this ring. */
            ledger->stuck_until_ms = 0;
        } else if (message->u.node_list.list_type == WIRE_LIST_QUORUM) {
            on_quorum_list(ledger, message->u.node_list.quorate);
        } else {
            ledger->configured = true;
            ledger->config = mask_of_list(node->cluster, &message->u.node_list);
        }
        rights_on_report(conn);
        follow_reports(node->cluster);
        break;
    case WIRE_HEURISTICS_CHANGE:
        ledger->heuristics = message->u.heuristics_change.heuristics;
        break;
    case WIRE_VOTE_INFO_REPLY:
        if (ledger->now_conn == conn && ledger->revoking && ledger->vote == WIRE_VOTE_NACK &&
            message->seq == ledger->vote_seq && wire_ring_id_equal(ledger->verdict_ring, ledger->ring)) {
            ledger->held = ledger_in_force(node) && ledger->quorate;
            ledger->stuck_until_ms = ledger->held ? conn->heard_ms + RING_FORMED_MS : 0;
            ledger->revoking = false;
        }
        break;
    default:
        break;
    }
}

/*
 * Returns whether `other` may hold a vote that conflicts with a new ACK for `winner`. An ACK for a ring with
 * both nodes is no conflict if the winner already votes without the arbiter, because the new ACK then changes
 * nothing.
 */
static bool may_hold_against(const struct node *other, const struct node *winner)
{
    if (winner->ledger.extended.elected) {
        return false;
    }
    return (rights_extended_in_force(other) && !(other->ledger.extended.half & winner->ledger.membership)) ||
           (ledger_in_force(other) &&
            !(rights_extended_in_force(winner) && (other->ledger.acked & node_bit(winner))));
}

/*
 * Checks ORDER: the winner may get an ACK only after the votes of the nodes outside its partition have ended.
 */
static void check_order(const struct node *winner)
{
    const struct sim_cluster *cluster = winner->cluster;
    node_mask members = winner->ledger.membership;
    bool majority = cluster->settings.algorithm == WIRE_ALGORITHM_FFSPLIT &&
                    2 * mask_count(members & winner->ledger.config) > mask_count(winner->ledger.config);

    if (promises_nothing(cluster)) {
        return;
    }
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct node *other = &cluster->nodes[i];
        char text[64];

        if (other == winner || (members & node_bit(other)) || majority || !may_hold_against(other, winner) ||
            winner->world->only_safety) {
            continue;
        }
        if (winner->ledger.config != 0 && !(winner->ledger.config & node_bit(other))) {
            continue; /* the administrator guarantees that a removed node is down */
        }
        world_fail(winner->world, "ORDER", "%s: node %u of {%s} gets ACK while node %u may still hold one%s",
                   cluster->name, winner->id, mask_text(cluster, members, text), other->id,
                   other->ledger.gone ? " (its connection is gone)" : "");
    }
}

/* Returns whether all reports agree on the node list, and show the node's half and its one rival. */
static bool is_plain_split(const struct node *node)
{
    const struct ledger *own = &node->ledger;

    for (unsigned i = 0; i < node->cluster->node_count; i++) {
        const struct ledger *other = &node->cluster->nodes[i].ledger;

        if (other->reported && other->config != own->config) {
            return false;
        }
    }
    return node->cluster->contradiction_ms == 0 && 2 * mask_count(own->membership) == mask_count(own->config);
}

/*
 * Checks STAY: a half must not lose the vote while its rival would still have to wait for the lease of one of
 * the half's disconnected nodes.
 */
static void check_stay(const struct node *node, const struct wire_vote_message *nack)
{
    const struct ledger *own = &node->ledger;

    if (!node->world->halves || promises_nothing(node->cluster) || node->world->only_safety ||
        node->world->records_lost || nack->extended.node_id != 0 || own->verdict != WIRE_VOTE_ACK ||
        !wire_ring_id_equal(own->verdict_ring, own->ring) || !is_plain_split(node)) {
        return;
    }
    for (unsigned i = 0; i < node->cluster->node_count; i++) {
        const struct node *other = &node->cluster->nodes[i];

        if (other->ledger.now_conn == NULL && other->ledger.acked == own->membership &&
            other->ledger.acked_life == own->acked_life && other->ledger.conn->host == own->conn->host &&
            ledger_in_force(other)) {
            world_fail(node->world, "STAY",
                       "%s: node %u loses the vote while the lease of node %u still runs",
                       node->cluster->name, node->id, other->id);
        }
    }
}

static void on_verdict(struct conn *conn, const struct wire_vote_message *vote, uint32_t seq, bool pushed)
{
    struct node *node = conn->node;
    struct ledger *ledger = &node->ledger;

    if (!wire_ring_id_equal(vote->ring_id, ledger->ring)) {
        world_fail(node->world, "RING", "%s node %u: %s for ring %u.%llu, its latest is %u.%llu",
                   node->cluster->name, node->id, wire_vote_name(vote->vote), vote->ring_id.node_id,
                   (unsigned long long)vote->ring_id.seq, ledger->ring.node_id,
                   (unsigned long long)ledger->ring.seq);
        return;
    }
    if (vote->vote == WIRE_VOTE_ACK) {
        if (!ledger->reported) {
            world_fail(node->world, "RING", "%s node %u: ACK before it has reported", node->cluster->name,
                       node->id);
            return;
        }
        node->world->votes++;
        node->world->last_ack = node;
        if (node->world->first_ack_life != conn->host->life) {
            node->world->first_ack_life = conn->host->life;
            node->world->first_ack = node;
        }
        check_order(node);
        ledger->held = true;
        ledger->conn = conn;
        ledger->acked = ledger->membership;
        ledger->acked_life = conn->host->life;
        ledger->gone = ledger->clean_shutdown = false;
        ledger->stuck_until_ms = 0;
        ledger->revoking = false;
        check_on_record(node->cluster);
    }
    if (pushed && vote->vote == WIRE_VOTE_NACK) {
        check_stay(node, vote);
    }
    if (pushed) {
        check_view(node, vote);
        ledger->verdict = vote->vote;
        ledger->verdict_ring = vote->ring_id;
        ledger->vote_seq = seq;
        ledger->vote = vote->vote;
        ledger->revoking = vote->vote == WIRE_VOTE_NACK;
    }
}

void check_on_sent(struct conn *conn, const struct wire_message *message)
{
    struct node *node = conn->node;

    if (conn->host->is_evicted) {
        return; /* check_on_proof() verifies that this message never leaves */
    }
    if (conn->host->owner != NULL && conn->introduced && store_serving(node->cluster) != conn->host &&
        !node->world->only_safety) {
        world_fail(node->world, "OWNER", "%s: %s answers node %u, but the cluster is not its own",
                   node->cluster->name, conn->host->name, node->id);
        return;
    }
    switch ((int)message->type) {
    case WIRE_INIT_REPLY:
        if (message->u.init_reply.error == WIRE_ERROR_NONE) {
            struct ledger *ledger = &node->ledger;

            ledger->now_conn = conn;
            ledger->vote_seq = 0;
            ledger->vote = WIRE_VOTE_UNDEFINED;
            ledger->revoking = false;
            ledger->reported = ledger->configured = ledger->quorate = false;
            ledger->verdict = WIRE_VOTE_UNDEFINED;
            ledger->ring = conn->init_ring;
            ledger->extended.waits_for = 0;
            node->data.awaited = 0;
        }
        break;
    case WIRE_VOTE_INFO:
        steady_on_verdict(conn, message);
        on_verdict(conn, &message->u.vote, message->seq, true);
        data_on_verdict(conn, message);
        rights_on_sent(conn, message);
        break;
    case WIRE_NODE_LIST_REPLY:
    case WIRE_ASK_FOR_VOTE_REPLY:
    case WIRE_HEURISTICS_CHANGE_REPLY:
        on_verdict(conn, &message->u.vote, message->seq, false);
        break;
    case WIRE_SERVER_ERROR:
        world_fail(node->world, "NO-KILL", "%s node %u is sent an error: %s", node->cluster->name, node->id,
                   wire_error_text(message->u.server_error.error));
        break;
    default:
        break;
    }
}

void check_on_gone(struct conn *conn, enum arbiter_disconnect how, bool by_arbiter)
{
    struct node *node = conn->node;
    struct ledger *ledger = &node->ledger;

    /* Closing the connection must not revive a grant that has already ended. */
    ledger->held = ledger_in_force(node);

    /*
     * A clean shutdown gives up the node's vote, whichever connection the ACK came on. An upstream device
     * casts NACK before it shuts down, except with 2nodelms, or with lms and wait_for_all (which is not
     * modelled).
     */
    if (how == ARBITER_GONE_CLOSE_NOTIFY && ledger->now_conn == conn &&
        (node->ops->ours || node->cluster->settings.algorithm != WIRE_ALGORITHM_2NODELMS)) {
        ledger->held = ledger->held && ledger->stuck_until_ms != 0;
        ledger->clean_shutdown = ledger->held;
        ledger->extended.seconds = 0;
        ledger->extended.ended_life = ledger->reported ? conn->host->life : 0;
        data_on_shutdown(conn);
    }
    if (ledger->now_conn == conn) {
        ledger->now_conn = NULL;
        ledger->closed_ms = ledger->reported ? node->world->now_ms : 0;
        ledger->reported = ledger->configured = false;
        follow_reports(node->cluster);
    }
    if (ledger->held && ledger->conn == conn && !ledger->gone) {
        ledger->gone = true;
        ledger->end_ms = by_arbiter || how == ARBITER_GONE_DROPPED ? 0 : node->world->now_ms;
    }
}

void check_on_node_off(struct node *node)
{
    node->ledger.held = false;
    node->ledger.extended.seconds = 0;
}

/*
 * The arbiter's record does not say which nodes have confirmed a NACK but are still quorate. So after a
 * restart it need only wait for their leases (docs/design/safety.md, "Known gaps").
 */
void check_on_arbiter_start(struct world *world)
{
    for (unsigned i = 0; i < world->cluster_count; i++) {
        for (unsigned j = 0; j < world->clusters[i].node_count; j++) {
            struct ledger *ledger = &world->clusters[i].nodes[j].ledger;

            ledger->held = ledger_in_force(&world->clusters[i].nodes[j]) && !ledger->clean_shutdown;
            ledger->clean_shutdown = false;
            ledger->stuck_until_ms = 0;
        }
    }
}

/* ---- several arbiters ---------------------------------------------------------------------------------- */

/*
 * Treats the evicted arbiter's connections as gone, because its answers renew no lease. The reports that it
 * has received still count until another arbiter takes over.
 */
void check_on_eviction(struct arbiter_host *host)
{
    host->is_evicted = true;
    for (unsigned i = 0; i < SIM_SLOTS_MAX; i++) {
        struct node *node = host->slots[i] != NULL ? host->slots[i]->node : NULL;

        if (node != NULL && node->ledger.conn == host->slots[i] && !node->ledger.gone) {
            node->ledger.held = ledger_in_force(node); /* do not revive a grant that has ended */
            node->ledger.gone = true;
            node->ledger.end_ms = 0;
        }
    }
}

void check_on_takeover(struct sim_cluster *cluster)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct ledger *ledger = &cluster->nodes[i].ledger;

        ledger->held = ledger_in_force(&cluster->nodes[i]) && !ledger->clean_shutdown;
        ledger->clean_shutdown = false;
        ledger->stuck_until_ms = 0;
        ledger->now_conn = NULL;
        ledger->reported = ledger->configured = false;
    }
    follow_reports(cluster);
}

void check_on_proof(const struct conn *conn, bool was_evicted)
{
    if (was_evicted && !conn->node->world->only_safety) {
        world_fail(conn->node->world, "PROOF", "%s: %s, evicted when it said so, tells node %u something",
                   conn->node->cluster->name, conn->host->name, conn->node->id);
    }
}

static bool names(const struct grant_record *record, uint32_t node_id)
{
    for (uint32_t i = 0; i < record->holder_count; i++) {
        if (record->holders[i].node_id == node_id) {
            return true;
        }
    }
    return false;
}

void check_on_record(const struct sim_cluster *cluster)
{
    const struct store_cluster *key = &cluster->world->store.clusters[cluster->index];
    struct grant_record record;
    bool readable;

    if (!cluster->world->several || cluster->world->only_safety || promises_nothing(cluster)) {
        return;
    }
    readable = key->size > 0 && grant_record_decode(&record, key->record, key->size) == Q_OK;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct node *node = &cluster->nodes[i];

        /* As for ORDER, skip a removed node: docs/design/safety.md assumes that it was stopped first. */
        if (node->ledger.gone && !node->up && !(cluster->config & node_bit(node))) {
            continue;
        }
        /* A record that is missing or marked incomplete need not name the holders of earlier votes. */
        if (ledger_in_force(node) && !(readable && names(&record, node->id)) &&
            !(node->ledger.gone && (!readable || record.incomplete))) {
            world_fail(cluster->world, "RECORD", "%s: node %u may hold a vote, and is not on record",
                       cluster->name, node->id);
        }
    }
    if (readable) {
        grant_record_fini(&record);
    }
}

/* ---- safety -------------------------------------------------------------------------------------------- */

/*
 * Returns whether votequorum itself has just turned a withdrawn vote on again (docs/spec/observed.md). No
 * arbiter can prevent it; the next poll ends it.
 */
static bool has_relapsed(const struct node *node)
{
    return node->view.relapsed && node_needs_device(node) &&
           node->world->now_ms <= node->view.relapse_until_ms;
}

/*
 * Returns whether upstream's device is to blame for this node's quorum. That is so if the node depends on a
 * vote that has outlasted all documented bounds, because the device was killed or paused, or (with 2nodelms)
 * has lost its connection.
 */
static bool is_excused(const struct node *node)
{
    return node->tainted && !node->ops->ours && node_needs_device(node) && !ledger_in_force(node);
}

/*
 * Returns whether the node is quorate without the arbiter, with a new member that the rival's node list
 * lacks. Upstream's core allows that (docs/design/safety.md, "Nodes that are added during a partition").
 */
static bool has_stand_in(const struct node *node, const struct node *rival)
{
    return node->cluster->core == &core_model && (node->members & ~rival->config) != 0 &&
           !node_needs_device(node);
}

static void check_pair(struct sim_cluster *cluster, const struct node *one, const struct node *other)
{
    bool dropped = !(one->members & node_bit(other)) || !(other->members & node_bit(one));
    char text1[64];
    char text2[64];

    if (!dropped || !node_serves(other)) {
        return;
    }
    if (has_relapsed(one) || has_relapsed(other) || has_stand_in(one, other) || has_stand_in(other, one)) {
        cluster->world->core_defects++;
        cluster->dirty = true; /* check again later, because the excuse can expire */
        return;
    }
    if (is_excused(one) || is_excused(other)) {
        cluster->world->excused++;
        return;
    }
    world_fail(cluster->world, "SAFETY", "%s: node %u in {%s} and node %u in {%s} are both quorate",
               cluster->name, one->id, mask_text(cluster, one->members, text1), other->id,
               mask_text(cluster, other->members, text2));
}

/* Returns whether the node still shows its old ring's quorum while votequorum waits for the device's vote. */
static bool is_frozen(const struct node *node)
{
    return node_responds(node) && node->ops->ours && node->view.sync_waiting && node->view.quorate;
}

static const struct node *arbiters_choice_beside(const struct sim_cluster *cluster, const struct node *node)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct node *other = &cluster->nodes[i];

        if (other != node && !(node->members & node_bit(other)) && node_serves(other) &&
            node_needs_device(other)) {
            return other;
        }
    }
    return NULL;
}

static void check_frozen(struct sim_cluster *cluster, struct node *node)
{
    struct world *world = cluster->world;
    const struct node *other = is_frozen(node) ? arbiters_choice_beside(cluster, node) : NULL;
    uint64_t bound_ms;

    if (other == NULL) {
        node->frozen_since_ms = 0;
        return;
    }
    bound_ms = node->cluster->settings.heartbeat_ms * 5 / 4 + node->ops->hold_ms(node) + FROZEN_SLACK_MS;
    if (node->frozen_since_ms == 0) {
        node->frozen_since_ms = world->now_ms;
    }
    if (world->now_ms - node->frozen_since_ms > bound_ms) {
        world_fail(world, "FROZEN",
                   "%s: node %u has shown quorate for %llu ms beside node %u, waiting for its device",
                   cluster->name, node->id, (unsigned long long)(world->now_ms - node->frozen_since_ms),
                   other->id);
    }
}

/*
 * Checks that no rival is quorate while this node's NO is stuck in a broken ring. Such a node stays quorate
 * until its next ring is due. These known gaps (docs/design/safety.md) are only counted:
 *  - the node's core has been paused;
 *  - its ring broke before it had a verdict;
 *  - the rival runs upstream's device, has relapsed, or comes from the same ring.
 */
static void check_stuck(const struct sim_cluster *cluster, const struct node *node)
{
    const struct node *rival;

    if (cluster->world->now_ms >= node->model.stuck_until_ms || !node_responds(node) ||
        model_totem_delivers(node)) {
        return;
    }
    rival = arbiters_choice_beside(cluster, node);
    if (rival == NULL) {
        return;
    }
    if (node->model.has_paused || node->ledger.acked != node->members || !rival->ops->ours ||
        has_relapsed(rival) || (rival->members & node->members)) {
        cluster->world->core_defects++;
        return;
    }
    world_fail(cluster->world, "STUCK",
               "%s: node %u is quorate before the ring of node %u has delivered its NO", cluster->name,
               rival->id, node->id);
}

static bool shows_quorum_beside_rival(const struct sim_cluster *cluster, const struct node *node)
{
    if (!node->view.quorate || !node_responds(node)) {
        return false;
    }
    for (const struct node *other = cluster->nodes; other < cluster->nodes + cluster->node_count; other++) {
        if (!(other->members & node_bit(node)) && node_serves(other)) {
            return true;
        }
    }
    return false;
}

static enum programs programs_of(const struct sim_cluster *cluster)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if (!cluster->nodes[i].ops->ours) {
            return PROGRAMS_UPSTREAM_DEVICE;
        }
    }
    return cluster->core == &core_model ? PROGRAMS_UPSTREAM_CORE : PROGRAMS_OURS;
}

/*
 * Measures for how long clients see quorum both on this node and on a rival, even if another rule allows
 * that. The time is limited, except with upstream's device (docs/design/safety.md, "Known gaps").
 */
static void measure_overlap(const struct sim_cluster *cluster, struct node *node)
{
    struct world *world = cluster->world;

    if (node->shown_since_ms != 0) {
        enum programs programs = programs_of(cluster);
        uint64_t ms = world->now_ms - node->shown_since_ms;

        world->overlap_ms[programs] = later(world->overlap_ms[programs], ms);
        if (ms > RING_FORMED_MS && programs != PROGRAMS_UPSTREAM_DEVICE) {
            world_fail(world, "OVERLAP", "%s: node %u has shown quorum beside a rival for %llu ms",
                       cluster->name, node->id, (unsigned long long)ms);
        }
    }
    if (!shows_quorum_beside_rival(cluster, node)) {
        node->shown_since_ms = 0;
    } else if (node->shown_since_ms == 0) {
        node->shown_since_ms = world->now_ms;
    }
}

void check_safety(struct world *world)
{
    for (unsigned i = 0; i < world->cluster_count; i++) {
        struct sim_cluster *cluster = &world->clusters[i];

        for (unsigned j = 0; j < cluster->node_count && !promises_nothing(cluster); j++) {
            measure_overlap(cluster, &cluster->nodes[j]);
            if (cluster->nodes[j].ops->ours) {
                check_frozen(cluster, &cluster->nodes[j]);
                check_stuck(cluster, &cluster->nodes[j]);
            }
        }
        check_rights(cluster);
        if (world->stale_waits) {
            data_follow(cluster);
        }
        if (!cluster->dirty) {
            continue;
        }
        cluster->dirty = false;
        if (promises_nothing(cluster)) {
            continue;
        }
        for (unsigned j = 0; j < cluster->node_count; j++) {
            if (!node_serves(&cluster->nodes[j])) {
                continue;
            }
            for (unsigned k = j + 1; k < cluster->node_count; k++) {
                check_pair(cluster, &cluster->nodes[j], &cluster->nodes[k]);
            }
        }
    }
}
