/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Which nodes have the latest data (docs/design/safety.md, "Stale nodes"; tests/sim/model/stale.pml).
 *
 * If n2 runs alone and n1 later gets quorum without n2, the writes that n2 has acknowledged are lost. There
 * is no split brain, so fencing does not help. The arbiter therefore records the *current* nodes, and all
 * others are *stale*. Under "stale_node: wait", a partition of stale nodes is refused. Otherwise it only
 * loses a tie (ranking.h). The devices say which of the two applies (qdevice/logic/agent/reports/replicas.c).
 *
 * The set follows the winning partition. It grows at once, so that nobody waits in a rolling reboot. It
 * shrinks only when the winner has proved that it lasts, so that the loser can still take over from a winner
 * that is fenced, or loses power, a moment after the partition. A winner that gets an extended lease must be
 * recorded sooner, but the earlier set is restored if that winner turns out to be shutting down too.
 *
 * Whenever the record may be wrong, it is dropped, and all nodes count as current. Safety from split brain
 * never depends on this file, and no vote waits for its record to be written.
 */
#include "qnetd/logic/rules/stale.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/base/alloc.h"
#include "qnetd/logic/algorithms/verdict.h"
#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/logic/grant_record.h"

/* ---- who is stale ---- */

/*
 * Returns whether the member is current, or shares a ring with a current node. A ring older than the recorded
 * one does not count: a node that was paused still reports its last ring from before the pause.
 */
static bool reports_current_ring(const struct cluster *cluster, const struct member *member)
{
    const struct freshness *freshness = &cluster->agreement.freshness;

    if (node_set_has(&freshness->current, member->node_id))
        return true;
    return node_set_overlap(&member->reported.membership, &freshness->current) &&
           member->reported.ring.seq >= freshness->ring_seq;
}

static bool votes_without_arbiter(const struct member *member)
{
    return member_running_extended_s(member) > 0 || member->state.elected || member->state.forced;
}

/*
 * Returns whether the member is already casting the vote. Refusing it as stale would only stop its services.
 */
static bool is_running(const struct member *member)
{
    return member->claim == WIRE_CLAIM_SOLE_HOLDER || votes_without_arbiter(member);
}

/*
 * Returns whether the member's ring has removed the current nodes from its node list, and so is quorate
 * without the vote. If it were refused, the current nodes would keep the vote, and both sides would be
 * quorate for good. A whole ring alone proves nothing: a stale node that was paused reports one too.
 */
static bool runs_without_current(const struct cluster *cluster, const struct member *member)
{
    const struct report *report = &member->reported;

    return report->config.count >= 2 && node_set_is_subset(&report->membership, &report->config) &&
           !node_set_overlap(&report->membership, &cluster->agreement.freshness.current) &&
           !algorithm_needs_vote(cluster->algorithm, report->membership.count, report->config.count);
}

bool stale_applies_to(const struct cluster *cluster, const struct member *member)
{
    return cluster->agreement.freshness.current.count > 0 && !reports_current_ring(cluster, member) &&
           !is_running(member) && !runs_without_current(cluster, member);
}

bool stale_leaves_no_rival(const struct cluster *cluster)
{
    return cluster_refuses_stale(cluster) &&
           node_set_equal(&cluster->agreement.freshness.current, &cluster->winner);
}

/* ---- when the set of current nodes cannot be trusted ---- */

/* Forgets which nodes are current. The next winner starts a new set, with all configured nodes. */
static void forget(struct cluster *cluster)
{
    freshness_fini(&cluster->agreement.freshness);
    cluster->handback.is_possible = false;
}

/*
 * Returns whether the set of current nodes can be kept true. That needs an agreement and a working disk. It
 * also needs our device on every node, because upstream's may vote without the arbiter.
 */
static bool can_keep_record(const struct cluster *cluster)
{
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (member_is_reporting(cluster, m) && !m->is_our_device)
            return false;
    return cluster->agreement.id != 0 && !cluster->durable.failed;
}

void stale_on_unknown_id(struct cluster *cluster, uint64_t id)
{
    if (id != cluster->agreement.replaced_id)
        forget(cluster);
}

/*
 * Handles a node that has lost its state file, and may have lost its data too. It is treated like a node that
 * has just been added to the node list, so it is no longer current. If it was the last current node, all
 * nodes count as current.
 *
 * The node is also removed from the agreement, so that this happens only once, even if the node stores no new
 * ID for a long time. If all nodes are new, this is another cluster, which has not asked for "wait" yet.
 */
static void drop_reinstalled(struct cluster *cluster, uint32_t node_id)
{
    struct agreement *agreement = &cluster->agreement;

    /* The other nodes have not actually run without this node, so there is no start time to show. */
    if (node_set_has(&agreement->freshness.current, node_id))
        agreement->freshness.since_s = 0;
    if (node_set_has(&cluster->handback.current, node_id))
        cluster->handback.since_s = 0;
    node_set_remove(&agreement->nodes, node_id);
    node_set_remove(&agreement->freshness.current, node_id);
    node_set_remove(&cluster->handback.current, node_id);
    if (agreement->freshness.current.count == 0)
        forget(cluster);
    if (agreement->nodes.count == 0)
        agreement->stale_waits = false;
}

void stale_review(struct cluster *cluster)
{
    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        if (!member_is_reporting(cluster, m))
            continue;
        if (!m->state.stale_waits && !m->state.stale_is_default)
            cluster->agreement.stale_waits = false;
        if (m->is_our_device && m->state.stored.id == 0 &&
            node_set_has(&cluster->agreement.nodes, m->node_id))
            drop_reinstalled(cluster, m->node_id);
    }
    if (!can_keep_record(cluster))
        forget(cluster);
}

/* ---- how long a node has been left out ---- */

/* Returns since when the vote has left this node out, which must not be one of its holders. */
static uint64_t absent_since_ms(const struct cluster *cluster, uint32_t node_id)
{
    for (uint32_t i = 0; i < cluster->absences.count; i++)
        if (cluster->absences.entries[i].node_id == node_id)
            return cluster->absences.entries[i].since_ms;
    return cluster->granted.since_ms;
}

/* Returns whether the vote had left this node out for long enough, at that time, to make it stale. */
static bool was_long_absent(const struct cluster *cluster, uint32_t node_id, uint64_t at_ms)
{
    return !node_set_has(&cluster->granted.nodes, node_id) &&
           at_ms >= absent_since_ms(cluster, node_id) + EXTENDED_DELAY_MS;
}

/* Removes the long absent nodes from the set. Returns when the last of them left, or 0 if there is none. */
static uint64_t remove_long_absent(const struct cluster *cluster, struct node_set *nodes, uint64_t at_ms)
{
    uint64_t left_ms = 0;

    for (uint32_t i = nodes->count; i-- > 0;) {
        if (!was_long_absent(cluster, nodes->ids[i], at_ms))
            continue;
        left_ms = MAX(left_ms, absent_since_ms(cluster, nodes->ids[i]));
        node_set_remove(nodes, nodes->ids[i]);
    }
    return left_ms;
}

/* Converts a past time of the monotonic clock to seconds since 1970. */
static uint32_t wall_s_at(const struct arbiter *a, uint64_t at_ms)
{
    return a->wall_s - MIN(a->wall_s, (uint32_t)((a->now_ms - at_ms) / 1000));
}

/*
 * Keeps the times of the nodes that the new winners leave out again. Each node has its own time. If every
 * departure restarted one common period, nodes that stop a few seconds apart would all stay current, however
 * far the first one is behind the last.
 */
static void carry_absences_over(struct cluster *cluster)
{
    const struct node_set *current = &cluster->agreement.freshness.current;
    struct cluster_absences next = {q_calloc(current->count, sizeof(*next.entries)), 0};

    for (uint32_t i = 0; i < current->count && cluster->granted.nodes.count > 0; i++) {
        uint32_t id = current->ids[i];

        if (!node_set_has(&cluster->granted.nodes, id) && !node_set_has(&cluster->winner, id))
            next.entries[next.count++] = (struct absence){id, absent_since_ms(cluster, id)};
    }
    free(cluster->absences.entries);
    cluster->absences = next;
}

/* A node that has been without quorum may be reset by its watchdog in the next few seconds. */
void stale_on_ack(struct member *member, uint64_t now_ms)
{
    if (member_would_regain_vote(member))
        member->vote.steady_from_ms = now_ms + EXTENDED_DELAY_MS;
}

/* ---- a winner that is shutting down too ---- */

/*
 * Saves the set of current nodes for a possible handback.
 *
 * When a whole cluster is stopped, some node happens to stop last. It has the vote for a moment, and gets an
 * extended lease at once because the others have shut down cleanly. That makes the others stale. If this node
 * is the standby, the primary would have to wait for it at the next start.
 *
 * So if all winners shut down cleanly, the saved nodes become current again, except for those that have been
 * left out for EXTENDED_DELAY_MS by then. Writes in that period are not protected after a split either. There
 * is no handback if a winner has reported a promoted resource, because a primary may have acknowledged writes
 * in those seconds.
 */
static void prepare_handback(struct cluster *cluster)
{
    struct cluster_handback *handback = &cluster->handback;

    handback->is_possible = true;
    node_set_copy(&handback->current, &cluster->agreement.freshness.current);
    handback->since_s = cluster->agreement.freshness.since_s;
    node_set_fini(&handback->left);
}

void stale_on_grant(struct cluster *cluster)
{
    carry_absences_over(cluster);
    prepare_handback(cluster);
}

/*
 * Removes winners that have reconnected from handback.left. Cancels the handback if a winner reports a
 * promoted resource.
 */
static void review_handback(struct cluster *cluster)
{
    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        if (m->conn == 0 || !node_set_has(&cluster->granted.nodes, m->node_id))
            continue;
        node_set_remove(&cluster->handback.left, m->node_id);
        if (m->state.promoted)
            cluster->handback.is_possible = false;
    }
}

void stale_on_shutdown(struct arbiter *a, struct cluster *cluster, const struct member *member)
{
    struct cluster_handback *handback = &cluster->handback;
    struct freshness *freshness = &cluster->agreement.freshness;
    uint64_t left_ms;

    if (!handback->is_possible || !node_set_has(&cluster->granted.nodes, member->node_id))
        return;
    node_set_add(&handback->left, member->node_id);
    if (!node_set_is_subset(&cluster->granted.nodes, &handback->left))
        return;
    left_ms = remove_long_absent(cluster, &handback->current, a->now_ms);
    if (node_set_is_subset(&handback->current, &freshness->current))
        return;
    node_set_unite(&freshness->current, &handback->current);
    freshness->since_s = left_ms != 0 ? wall_s_at(a, left_ms) : handback->since_s;
    emit_cluster_note(a, LOG_INFO, cluster, member->node_id,
                      "it has shut down right after the other nodes, so they are current again");
}

/* ---- following the winner ---- */

/* Completes the record after the member's ring has made other nodes stale, which left at `since_ms`. */
static void note_shrunk(struct arbiter *a, struct cluster *cluster, const struct member *member,
                        uint64_t since_ms)
{
    struct freshness *freshness = &cluster->agreement.freshness;
    char nodes[64];

    freshness->ring_seq = member->reported.ring.seq;
    freshness->since_s = wall_s_at(a, since_ms);
    node_set_text(&freshness->current, nodes, sizeof(nodes));
    emit_cluster_note(a, LOG_INFO, cluster, 0, "all nodes except %s are stale from now on", nodes);
}

/* Makes the nodes of the member's ring the only current nodes. */
static void shrink_to(struct arbiter *a, struct cluster *cluster, const struct member *member)
{
    const struct node_set *ring = &member->reported.membership;
    bool has_vote = member->vote.verdict == WIRE_VOTE_ACK && node_set_equal(&cluster->granted.nodes, ring);

    node_set_copy(&cluster->agreement.freshness.current, ring);
    note_shrunk(a, cluster, member, has_vote ? cluster->granted.since_ms : a->now_ms);
}

/* Makes the member's stale ring current, and remembers the formerly current nodes as displaced. */
static void displace(struct arbiter *a, struct cluster *cluster, const struct member *member)
{
    struct freshness *freshness = &cluster->agreement.freshness;

    emit_cluster_note(a, LOG_NOTICE, cluster, 0,
                      "node %u may have run later than the nodes that get the vote now, and have newer data",
                      node_set_lowest(&freshness->current));
    node_set_move(&freshness->displaced, &freshness->current);
    cluster->handback.is_possible = false;
    shrink_to(a, cluster, member);
}

/*
 * Adds the winners to the current nodes. While some node is stale, each new ring is recorded too, because
 * that node may later report an earlier ring that it shared with a current node.
 */
static void grow(struct cluster *cluster)
{
    struct freshness *freshness = &cluster->agreement.freshness;

    if (!node_set_is_subset(&cluster->config, &freshness->current))
        freshness->ring_seq = cluster->winner_ring.seq;
    if (node_set_is_subset(&cluster->winner, &freshness->current))
        return;
    node_set_intersect(&freshness->current, &cluster->config);
    node_set_unite(&freshness->current, &cluster->winner);
    if (node_set_is_subset(&cluster->config, &freshness->current))
        freshness->since_s = 0; /* no node is stale; do not show this time for a node added later */
    if (node_set_overlap(&freshness->displaced, &cluster->winner))
        node_set_fini(&freshness->displaced);
}

/*
 * Returns whether the winners have run without a current node for long enough to make it stale. This goes by
 * the winner's messages and not by a timer, because the connection of a dead node stays open for seconds. A
 * new ring of the same nodes does not restart the period, but a regained vote does. A winner without quorum
 * writes nothing, and so makes nobody stale.
 */
bool stale_is_due(const struct cluster *cluster, const struct member *member)
{
    const struct node_set *current = &cluster->agreement.freshness.current;

    if (current->count <= cluster->winner.count || !member_is_winner(cluster, member) ||
        member_awaits_ack(cluster, member) || member_lacks_quorum(member) ||
        member->heard_ms < MAX(member->vote.steady_from_ms, cluster->steady_from_ms))
        return false;
    for (uint32_t i = 0; i < current->count; i++)
        if (was_long_absent(cluster, current->ids[i], member->heard_ms))
            return true;
    return false;
}

/*
 * Updates the current nodes for one winner. If that node votes without the arbiter, or is about to, the set
 * shrinks at once, because the arbiter may never hear from it again.
 */
static void follow_member(struct arbiter *a, struct cluster *cluster, const struct member *member)
{
    struct node_set *current = &cluster->agreement.freshness.current;
    bool has_planned_lease =
        member->grant.planned_s > 0 && node_set_equal(&member->grant.half, &cluster->winner);
    bool is_independent = has_planned_lease || votes_without_arbiter(member);

    if (reports_current_ring(cluster, member)) {
        grow(cluster);
        if (is_independent && current->count > cluster->winner.count)
            shrink_to(a, cluster, member);
        else if (stale_is_due(cluster, member))
            note_shrunk(a, cluster, member, remove_long_absent(cluster, current, member->heard_ms));
    } else if (!node_set_overlap(&cluster->winner, current) &&
               (is_running(member) || !member_awaits_ack(cluster, member))) {
        displace(a, cluster, member);
    }
}

void stale_follow_winner(struct arbiter *a, struct cluster *cluster)
{
    struct node_set *current = &cluster->agreement.freshness.current;

    review_handback(cluster);
    if (cluster->winner.count == 0 || !can_keep_record(cluster))
        return;
    if (current->count == 0)
        node_set_copy(current, &cluster->config);
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (member_is_winner(cluster, m))
            follow_member(a, cluster, m);
}

/* A minority under ffsplit does not become current: it would get no vote, and only make the others stale. */
void stale_on_confirm_off(struct arbiter *a, struct cluster *cluster, const struct member *sender)
{
    bool is_minority = algorithm_table[cluster->algorithm].single_vote &&
                       2 * sender->reported.membership.count < sender->reported.config.count;

    if (member_is_reporting(cluster, sender) && !is_minority && stale_applies_to(cluster, sender) &&
        node_set_is_subset(&cluster->agreement.freshness.current, &cluster->confirmed_off))
        displace(a, cluster, sender);
}

/* ---- telling the nodes ---- */

void stale_explain_refusal(const struct cluster *cluster, struct verdict *verdict)
{
    const struct node_set *current = &cluster->agreement.freshness.current;
    char nodes[64], arguments[64];

    node_set_text(current, nodes, sizeof(nodes));
    node_set_join(current, ' ', arguments, sizeof(arguments));
    fields_add(verdict->cause, "wait=%s", cause_wait_names[WAIT_STALE]);
    cluster_add_current(cluster, verdict->cause);
    snprintf(verdict->reason, sizeof(verdict->reason),
             "%s %s may have newer data. On a waiting node, run quorate to see how to keep it, or give it up "
             "with: "
             "quorate confirm-off %s",
             current->count == 1 ? "node" : "nodes", nodes, arguments);
}

void stale_add_newer(const struct cluster *cluster, struct verdict *verdict)
{
    const struct freshness *freshness = &cluster->agreement.freshness;
    bool will_displace = !node_set_overlap(&cluster->winner, &freshness->current);
    const struct node_set *newer = will_displace ? &freshness->current : &freshness->displaced;

    for (uint32_t i = 0; i < newer->count && cluster->winner.count > 0; i++)
        fields_add_id(verdict->cause, "newer", newer->ids[i]);
}
