/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/check_steady.h"

#include "tests/sim/cluster/check.h"
#include "tests/sim/cluster/check_rights.h"
#include "tests/sim/cluster/device.h"

/* How long a side may be without quorum after its ACK, and still count as working (docs/how-it-works.md). */
#define QUORUM_DELAY_MS 10000

/* What the nodes that report one membership have said. */
struct side {
    unsigned reporting;
    int score;
    bool has_failing;
    bool is_heard;    /* a node has been heard within 2.25 heartbeat intervals, the longest lease */
    bool has_quorate; /* such a node reports quorum */
};

/*
 * Sums up a side. If the arbiter closes several connections at once, it decides after each, and still counts
 * the others. `with_closing` counts the connections that it has closed at this instant.
 */
static struct side side_of(const struct sim_cluster *cluster, node_mask membership, bool with_closing)
{
    struct side side = {0};

    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct node *node = &cluster->nodes[i];
        const struct ledger *ledger = &node->ledger;
        uint64_t now_ms = cluster->world->now_ms;
        bool counts = ledger->reported || (with_closing && ledger->closed_ms == now_ms);

        if (!counts || ledger->membership != membership) {
            continue;
        }
        side.reporting++;
        side.score += 1 + (ledger->heuristics == WIRE_HEURISTICS_PASS);
        side.score -= ledger->heuristics == WIRE_HEURISTICS_FAIL;
        side.has_failing = side.has_failing || ledger->heuristics == WIRE_HEURISTICS_FAIL;
        if (ledger->reported && now_ms < ledger->now_conn->heard_ms + device_heartbeat_ms(node) * 9 / 4) {
            side.is_heard = true;
            side.has_quorate = side.has_quorate || ledger->quorate;
        }
    }
    return side;
}

static bool is_lms(const struct sim_cluster *cluster)
{
    return cluster->settings.algorithm == WIRE_ALGORITHM_LMS ||
           cluster->settings.algorithm == WIRE_ALGORITHM_2NODELMS;
}

static bool works(const struct sim_cluster *cluster)
{
    const struct cluster_steady *steady = &cluster->steady;
    struct side side = side_of(cluster, steady->nodes, true);

    return !steady->is_refused && side.is_heard && !side.has_failing &&
           (side.has_quorate || cluster->world->now_ms < steady->acked_ms + QUORUM_DELAY_MS);
}

static bool ranks_higher(struct side one, struct side other)
{
    return one.score > other.score || (one.score == other.score && one.reporting > other.reporting);
}

/*
 * Returns whether the larger side that has lost the vote is back in the same ring, and must get it again. The
 * arbiter must remember that side, which is certain only within one run, and without etcd.
 */
static bool larger_side_is_back(const struct sim_cluster *cluster)
{
    const struct cluster_grants *grants = &cluster->grants;
    node_mask larger = grants->larger.nodes;

    if (larger == 0 || cluster->world->several || !cluster->settings.tls ||
        !grants->host->settings.client_cert_required || grants->host->life != grants->life) {
        return false;
    }
    return wire_ring_id_equal(cluster->nodes[__builtin_ctz(larger)].ring, grants->larger.ring) &&
           ranks_higher(side_of(cluster, larger, false), side_of(cluster, cluster->steady.nodes, false));
}

bool steady_keeps_vote(const struct sim_cluster *cluster, node_mask nodes)
{
    return is_lms(cluster) && cluster->steady.nodes == nodes && works(cluster) &&
           !larger_side_is_back(cluster);
}

/* ---- the exceptions ---- */

/* A question about one node of the cluster. `loser` is the node that is being sent NACK. */
typedef bool (*node_test)(const struct node *node, const struct node *loser);

static bool any_node(const struct node *loser, node_test test)
{
    for (unsigned i = 0; i < loser->cluster->node_count; i++) {
        if (test(&loser->cluster->nodes[i], loser)) {
            return true;
        }
    }
    return false;
}

static bool is_rival(const struct node *node, const struct node *loser)
{
    bool counts = node->ledger.reported || node->ledger.closed_ms == node->world->now_ms;

    return counts && !(loser->ledger.membership & node_bit(node));
}

static bool has_other_list(const struct node *node, const struct node *loser)
{
    return node->ledger.reported && node->ledger.configured && node->ledger.config != loser->ledger.config;
}

/* Returns whether the node is on the loser's side, and still holds a vote from the present arbiter. */
static bool holds_present_vote(const struct node *node, const struct node *loser)
{
    return (loser->ledger.membership & node_bit(node)) && ledger_in_force(node) &&
           node->ledger.acked_life == loser->ledger.now_conn->host->life;
}

/* Returns whether the node is absent, and may hold an extended lease that keeps the vote from the loser. */
static bool may_exclude(const struct node *node, const struct node *loser)
{
    if (node->ledger.reported || (loser->ledger.membership & node_bit(node))) {
        return false;
    }
    return rights_extended_in_force(node) || check_must_assume_leases(node->cluster);
}

static bool says_it_is_casting(const struct node *node, const struct node *loser)
{
    return is_rival(node, loser) && node->ledger.reported && node->ledger.now_conn->claims_to_cast;
}

static bool may_score_higher(const struct node *node, const struct node *loser)
{
    return is_rival(node, loser) && ranks_higher(side_of(node->cluster, node->ledger.membership, true),
                                                 side_of(node->cluster, loser->ledger.membership, false));
}

static bool may_take_back(const struct node *node, const struct node *loser)
{
    return wire_ring_id_equal(node->cluster->grants.rings[node - node->cluster->nodes], node->ledger.ring) &&
           mask_count(node->ledger.membership) > mask_count(loser->ledger.membership) &&
           may_score_higher(node, loser);
}

static bool lacks_keep_active(const struct node *node, const struct node *loser)
{
    (void)loser;
    return node->ledger.reported && !(node->cluster->settings.keep_active & node_bit(node));
}

/* Returns the counter of the exception that allows this NACK, or COUNT_KINDS if there is none. */
static enum sim_count find_exception(const struct node *loser, const struct wire_vote_message *nack)
{
    const struct sim_cluster *cluster = loser->cluster;

    if (any_node(loser, has_other_list)) {
        return COUNT_MOVED_LISTS;
    }
    if (cluster->contradiction_ms != 0) {
        return COUNT_MOVED_DISPUTED;
    }
    if (nack->extended.node_id != 0 || loser->rights.promised || any_node(loser, may_exclude)) {
        return COUNT_MOVED_BARRED;
    }
    if (!any_node(loser, holds_present_vote)) {
        return COUNT_MOVED_LAPSED;
    }
    if (any_node(loser, says_it_is_casting)) {
        return COUNT_MOVED_CASTING;
    }
    if (is_lms(cluster) && !cluster->data.is_protected && any_node(loser, may_take_back)) {
        return COUNT_MOVED_BACK;
    }
    if (!is_lms(cluster) && any_node(loser, may_score_higher)) {
        return COUNT_MOVED_SCORE;
    }
    if (!is_lms(cluster) && any_node(loser, lacks_keep_active)) {
        return COUNT_MOVED_KEEP_OFF;
    }
    return COUNT_KINDS;
}

/* ---- the rules ---- */

static void check_steady(const struct node *loser, const struct wire_vote_message *nack)
{
    enum sim_count exception = find_exception(loser, nack);
    char text[64];

    if (loser->world->only_safety) {
        return;
    }
    if (exception != COUNT_KINDS) {
        loser->world->counts[exception]++;
        return;
    }
    world_fail(loser->world, "STEADY", "%s: {%s} loses the vote, although it works and its ring is the same",
               loser->cluster->name, mask_text(loser->cluster, loser->ledger.membership, text));
}

static bool may_rank_as_high(const struct node *node, const struct node *loser)
{
    return is_rival(node, loser) && !ranks_higher(side_of(node->cluster, loser->ledger.membership, false),
                                                  side_of(node->cluster, node->ledger.membership, true));
}

/* The rule CURRENT checks that such a refusal is right. */
static bool may_be_refused_as_stale(const struct node *node)
{
    return node->world->stale_waits && node->world->now_ms >= node->data.current_until_ms;
}

/*
 * Checks PARTS. Under lms, WINNER accepts whichever side has the vote in the end, so the ranking is checked
 * here, when a node loses the vote. A pair is left out, because leases and promises can decide there.
 */
static void check_part(const struct node *loser)
{
    const struct sim_cluster *cluster = loser->cluster;
    char text[64];

    if (loser->world->only_safety || !is_lms(cluster) || mask_count(loser->ledger.config) <= 2) {
        return;
    }
    if (cluster->contradiction_ms != 0 || loser->ledger.verdict != WIRE_VOTE_ACK ||
        any_node(loser, may_rank_as_high)) {
        return;
    }
    if (any_node(loser, may_exclude) || may_be_refused_as_stale(loser)) {
        loser->world->counts[COUNT_MOVED_BARRED]++;
        return;
    }
    world_fail(loser->world, "PARTS", "%s: {%s} loses the vote, although it ranks highest", cluster->name,
               mask_text(cluster, loser->ledger.membership, text));
}

/* Notes an ACK, while cluster->steady is still the side that got the previous one. */
static void note_grant(const struct conn *conn)
{
    struct sim_cluster *cluster = conn->node->cluster;
    const struct ledger *ledger = &conn->node->ledger;
    struct cluster_grants *grants = &cluster->grants;
    node_mask before = cluster->steady.nodes;

    for (node_mask rest = ledger->membership; rest != 0; rest &= rest - 1) {
        grants->rings[__builtin_ctz(rest)] = ledger->ring;
    }
    if (before != ledger->membership) {
        bool was_larger =
            !(before & ledger->membership) && mask_count(before) > mask_count(ledger->membership);

        grants->larger = was_larger ? cluster->steady : (struct cluster_steady){0};
    }
    if (grants->host != conn->host || grants->life != conn->host->life) {
        grants->larger.nodes = 0;
    }
    grants->host = conn->host;
    grants->life = conn->host->life;
}

void steady_on_verdict(const struct conn *conn, const struct wire_message *message)
{
    const struct node *node = conn->node;
    const struct ledger *ledger = &node->ledger;
    struct cluster_steady *steady = &node->cluster->steady;
    bool is_same = steady->nodes == ledger->membership && wire_ring_id_equal(steady->ring, ledger->ring);

    if (message->u.vote.vote == WIRE_VOTE_NACK) {
        if (is_same && works(node->cluster)) {
            check_steady(node, &message->u.vote);
        }
        check_part(node);
        steady->is_refused = steady->is_refused || is_same;
        return;
    }
    note_grant(conn);
    if (!is_same || ledger->verdict != WIRE_VOTE_ACK) {
        *steady = (struct cluster_steady){ledger->membership, ledger->ring, node->world->now_ms, false};
    }
}
