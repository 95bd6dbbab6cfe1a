/* SPDX-License-Identifier: BSD-3-Clause */
#include "tests/sim/cluster/check_steady.h"

#include <string.h>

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
 * Returns whether the side with the vote has only inherited it, and so must be ranked like any other. The
 * arbiter must remember that, which is certain only with certificates, and without etcd.
 */
static bool is_known_heir(const struct sim_cluster *cluster)
{
    const struct cluster_grants *grants = &cluster->grants;

    return grants->is_heir && !cluster->world->several && cluster->settings.tls &&
           grants->host->settings.client_cert_required && grants->host->life == grants->life;
}

bool steady_keeps_vote(const struct sim_cluster *cluster, node_mask nodes)
{
    return is_lms(cluster) && cluster->steady.nodes == nodes && works(cluster) && !is_known_heir(cluster);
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

static bool may_be_heir(const struct node *node)
{
    const struct sim_cluster *cluster = node->cluster;

    return is_lms(cluster) && !cluster->data.is_protected && cluster->grants.may_be_heir &&
           2 * mask_count(node->ledger.membership) < cluster->node_count;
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
    if (may_be_heir(loser) && any_node(loser, may_score_higher)) {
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

/* Starts afresh if this verdict comes from another run of the arbiter than the previous one. */
static void note_run(const struct conn *conn)
{
    struct cluster_grants *grants = &conn->node->cluster->grants;

    if (grants->host != conn->host || grants->life != conn->host->life) {
        *grants = (struct cluster_grants){.host = conn->host, .life = conn->host->life, .may_be_heir = true};
    }
}

static void note_refusal(const struct node *node)
{
    struct cluster_grants *grants = &node->cluster->grants;

    grants->refused[node - node->cluster->nodes] = node->ledger.ring;
    if (grants->highest_refused_seq < node->ledger.ring.seq) {
        grants->highest_refused_seq = node->ledger.ring.seq;
    }
}

static bool is_reporting_rival(const struct node *node, const struct node *winner)
{
    return node->ledger.reported && is_rival(node, winner);
}

/*
 * The arbiter forgets its refusals at a new grant without a rival. It may or may not count a rival whose
 * connection it closes at this instant, so neither is demanded then.
 */
static void forget_refusals(const struct node *winner)
{
    struct cluster_grants *grants = &winner->cluster->grants;

    if (!any_node(winner, is_reporting_rival)) {
        memset(grants->refused, 0, sizeof(grants->refused));
    }
    if (!any_node(winner, is_rival)) {
        grants->highest_refused_seq = 0;
    }
}

/* Notes an ACK, while cluster->steady is still the side that got the previous one. */
static void note_grant(const struct node *node)
{
    struct sim_cluster *cluster = node->cluster;
    const struct ledger *ledger = &node->ledger;
    struct cluster_grants *grants = &cluster->grants;

    if (grants->has_granted && cluster->steady.nodes != ledger->membership) {
        bool holders_are_gone = !(cluster->steady.nodes & ledger->membership);
        bool is_minority = 2 * mask_count(ledger->membership) < mask_count(ledger->config);
        bool was_refused = wire_ring_id_equal(grants->refused[node - cluster->nodes], ledger->ring);

        grants->is_heir = holders_are_gone && is_minority && was_refused;
        grants->may_be_heir = holders_are_gone && ledger->ring.seq <= grants->highest_refused_seq;
    }
    if (!grants->has_granted || cluster->steady.nodes != ledger->membership ||
        cluster->steady.ring.seq != ledger->ring.seq) {
        forget_refusals(node);
    }
    grants->has_granted = true;
}

void steady_on_verdict(const struct conn *conn, const struct wire_message *message)
{
    const struct node *node = conn->node;
    const struct ledger *ledger = &node->ledger;
    struct cluster_steady *steady = &node->cluster->steady;
    bool is_same = steady->nodes == ledger->membership && wire_ring_id_equal(steady->ring, ledger->ring);

    note_run(conn);
    if (message->u.vote.vote == WIRE_VOTE_NACK) {
        note_refusal(node);
        if (is_same && works(node->cluster)) {
            check_steady(node, &message->u.vote);
        }
        check_part(node);
        steady->is_refused = steady->is_refused || is_same;
        return;
    }
    note_grant(node);
    if (!is_same || ledger->verdict != WIRE_VOTE_ACK) {
        *steady = (struct cluster_steady){ledger->membership, ledger->ring, node->world->now_ms, false};
    }
}
