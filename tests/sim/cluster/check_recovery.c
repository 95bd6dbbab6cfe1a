/* SPDX-License-Identifier: BSD-3-Clause */
/* The rule LIVENESS of check.h. */
#include <stdio.h>

#include "tests/sim/cluster/check.h"
#include "tests/sim/cluster/check_steady.h"
#include "tests/sim/cluster/check_waits.h"

/* ---- recovery ------------------------------------------------------------------------------------------ */

/* One partition: all its nodes, and the nodes among them that reach the arbiter. */
struct side {
    node_mask all;
    node_mask reach;
};

static unsigned find_sides(const struct sim_cluster *cluster, struct side sides[SIM_NODES_MAX])
{
    unsigned count = 0;
    node_mask seen = 0;

    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct node *node = &cluster->nodes[i];
        struct side side = {0, 0};

        if (!node_responds(node) || (seen & node_bit(node)) || !(node->config & node_bit(node))) {
            continue;
        }
        for (unsigned j = i; j < cluster->node_count; j++) {
            const struct node *other = &cluster->nodes[j];

            if (node_responds(other) && other->color == node->color && (other->config & node_bit(other))) {
                side.all |= node_bit(other);
                if (other->path_to_arbiter && other->path_to_device) {
                    side.reach |= node_bit(other);
                }
            }
        }
        seen |= side.all;
        sides[count++] = side;
    }
    return count;
}

static bool all_quorate(const struct sim_cluster *cluster, node_mask nodes)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if ((nodes & (1u << i)) && !node_serves(&cluster->nodes[i])) {
            return false;
        }
    }
    return true;
}

/* Reduces `sides` to the partitions that could win, and returns their number. One of them must be quorate. */
static unsigned candidates(const struct sim_cluster *cluster, struct side *sides, unsigned count)
{
    unsigned configured = mask_count(cluster->config);
    bool ffsplit = cluster->settings.algorithm == WIRE_ALGORITHM_FFSPLIT;
    unsigned kept = 0;

    for (unsigned i = 0; i < count; i++) {
        unsigned size = mask_count(sides[i].all);

        if (ffsplit && 2 * size > configured) { /* a majority beats everything */
            sides[0] = sides[i];
            return 1;
        }
        if (size == 1 && cluster->nodes[__builtin_ctz(sides[i].all)].rights.promised) {
            continue;
        }
        if (sides[i].reach != 0 && (!ffsplit || 2 * size == configured)) {
            sides[kept++] = sides[i];
        }
    }
    return kept;
}

bool check_recovered(const struct sim_cluster *cluster, char *why, size_t size)
{
    struct side sides[SIM_NODES_MAX];
    unsigned configured = mask_count(cluster->config);
    unsigned count = find_sides(cluster, sides);
    char text[64];

    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct node *node = &cluster->nodes[i];

        if (node_responds(node) && node->ring_state != RING_OPERATIONAL) {
            (void)snprintf(why, size, "%s: node %u has not finished its membership change", cluster->name,
                           node->id);
            return false;
        }
    }
    count = candidates(cluster, sides, count);
    if (count == 0) {
        return true;
    }
    for (unsigned i = 0; i < count; i++) {
        bool by_nodes = cluster->settings.algorithm == WIRE_ALGORITHM_FFSPLIT
                            ? 2 * mask_count(sides[i].all) > configured + 1
                            : mask_count(sides[i].all) == configured;

        if (all_quorate(cluster, by_nodes ? sides[i].all : sides[i].reach)) {
            return true;
        }
    }
    (void)snprintf(why, size, "%s: none of %u sides is quorate where it must be; the first: {%s}",
                   cluster->name, count, mask_text(cluster, sides[0].all, text));
    return false;
}

/* ---- the right winner ---------------------------------------------------------------------------------- */

static int score_of(const struct sim_cluster *cluster, const struct side *side)
{
    int score = 0;

    for (unsigned i = 0; i < cluster->node_count; i++) {
        enum wire_heuristics heuristics = cluster->nodes[i].ledger.heuristics;

        if (side->reach & (1u << i)) {
            score += 1 + (heuristics == WIRE_HEURISTICS_PASS) - (heuristics == WIRE_HEURISTICS_FAIL);
        }
    }
    return score;
}

/* Returns the side with the tie-breaker's node, or else the side with the lowest node that reports. */
static const struct side *break_tie(const struct sim_cluster *cluster, const struct side *sides,
                                    unsigned count)
{
    const struct wire_tie_breaker *tie_breaker = &cluster->settings.tie_breaker;
    int index = tie_breaker->mode == WIRE_TIE_BREAKER_LOWEST ? __builtin_ctz(cluster->config)
                : tie_breaker->mode == WIRE_TIE_BREAKER_HIGHEST
                    ? 31 - __builtin_clz(cluster->config)
                    : cluster_index_of(cluster, tie_breaker->node_id);
    const struct side *lowest = &sides[0];

    for (unsigned i = 0; i < count; i++) {
        if (index >= 0 && (cluster->config & (1u << index)) && (sides[i].all & (1u << index))) {
            return &sides[i];
        }
        if (__builtin_ctz(sides[i].reach) < __builtin_ctz(lowest->reach)) {
            lowest = &sides[i];
        }
    }
    return lowest;
}

/*
 * Returns whether the arbiter may break a tie between the sides by their history: which side was active, had
 * more weight, or ran last.
 */
static bool history_decides(const struct sim_cluster *cluster, const struct side *sides, unsigned count)
{
    bool has_agreement = cluster->nodes[__builtin_ctz(sides[0].reach)].disk.stored.agreement.id != 0;
    node_mask reporting = 0;

    for (unsigned i = 0; i < count; i++) {
        reporting |= sides[i].reach;
    }
    return cluster->settings.algorithm != WIRE_ALGORITHM_FFSPLIT ||
           ((cluster->settings.has_weights || has_agreement) &&
            cluster->settings.tie_breaker.mode == WIRE_TIE_BREAKER_LOWEST) ||
           !(reporting & ~cluster->settings.keep_active);
}

static int rank_of(const struct sim_cluster *cluster, const struct side *side)
{
    return 64 * score_of(cluster, side) + (int)mask_count(side->reach);
}

bool check_must_assume_leases(const struct sim_cluster *cluster)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct node *node = &cluster->nodes[i];

        if (node->disk.damaged ||
            (node->disk.stored.agreement.seconds > 0 && waits_records_are_in_doubt(cluster))) {
            return true;
        }
    }
    return false;
}

/*
 * Returns whether an extended lease may override the ranking. A side wins whatever its rank if one of its
 * nodes cannot reach the arbiter and may hold such a lease.
 */
static bool lease_decides(const struct sim_cluster *cluster, const struct side *sides, unsigned count)
{
    node_mask absent = 0;

    for (unsigned i = 0; i < count; i++) {
        absent |= sides[i].all & ~sides[i].reach;
    }
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct node *node = &cluster->nodes[i];

        /* The lease's time is not checked, because each restart of the arbiter counts it in full again. */
        if ((absent & node_bit(node)) && node->ledger.extended.seconds > 0) {
            return true;
        }
    }
    return absent != 0 && check_must_assume_leases(cluster);
}

bool check_lease_may_decide(const struct sim_cluster *cluster)
{
    struct side sides[SIM_NODES_MAX];
    unsigned count = candidates(cluster, sides, find_sides(cluster, sides));

    return count >= 2 && lease_decides(cluster, sides, count);
}

bool check_excuse_handover(struct sim_cluster *cluster)
{
    struct world *world = cluster->world;

    if (cluster->recovered_by_lease && cluster->handover_until_ms == 0) {
        cluster->handover_until_ms = world->now_ms + CHECK_HANDOVER_MS;
        world->counts[COUNT_HANDOVER]++;
    }
    return world->now_ms < cluster->handover_until_ms;
}

bool check_winner(const struct sim_cluster *cluster, char *why, size_t size)
{
    struct side sides[SIM_NODES_MAX];
    unsigned count = candidates(cluster, sides, find_sides(cluster, sides));
    unsigned best_count = 0;
    int best = 0;
    char text[64];

    if (count < 2 || cluster->settings.algorithm == WIRE_ALGORITHM_TEST || cluster->world->stale_waits ||
        lease_decides(cluster, sides, count)) {
        return true;
    }
    for (unsigned i = 0; i < count; i++) {
        if (steady_keeps_vote(cluster, sides[i].all) && all_quorate(cluster, sides[i].reach)) {
            return true;
        }
    }
    for (unsigned i = 0; i < count; i++) {
        best = i == 0 || rank_of(cluster, &sides[i]) > best ? rank_of(cluster, &sides[i]) : best;
    }
    for (unsigned i = 0; i < count; i++) {
        if (rank_of(cluster, &sides[i]) == best) {
            sides[best_count++] = sides[i];
        }
    }
    if (best_count > 1 && !history_decides(cluster, sides, best_count)) {
        sides[0] = *break_tie(cluster, sides, best_count);
        best_count = 1;
    }
    for (unsigned i = 0; i < best_count; i++) {
        if (all_quorate(cluster, sides[i].reach)) {
            return true;
        }
    }
    (void)snprintf(why, size, "%s: the wrong side is quorate, {%s} ranks higher", cluster->name,
                   mask_text(cluster, sides[0].all, text));
    return false;
}
