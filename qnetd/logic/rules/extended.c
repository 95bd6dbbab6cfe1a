/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The extended lease lets the surviving half of a cluster keep the vote while the arbiter is away
 * (docs/design/safety.md, "The extended lease"; the rules are checked in tests/sim/model).
 *
 * Each node of the half holds its own lease, which has a unique number and names the half. It is part of the
 * node's grant, and travels in the same VOTE_INFO as the ACK. The holder gives it up in any other ring, so it
 * stands in the way only of a partition that shares no node with that half.
 *
 * The arbiter counts a lease, and keeps it in the durable record, from before the offer is sent until one of
 * these functions ends it:
 *
 *  - extended_on_confirmation(): the holder has confirmed a VOTE_INFO without it.
 *  - extended_on_reporting(): the holder has reconnected without it, and has reported.
 *  - extended_on_departure(): the holder has shut down cleanly.
 *  - extended_on_ended(): some node reports that the lease with this number has ended.
 *  - end_superseded(): a majority reports a later ring, and one of the reporters has thus left the half.
 *  - end_unlisted(): the holder has been removed from the cluster.
 *  - note_unrivalled(): the lease is inherited, and the other of two nodes has had the vote since.
 *  - drop_expired_grants() in delivery.c: the time that count_down() has set has passed.
 *  - confirm_off_apply() in confirm_off.c: an administrator says that the holder is off.
 */
#include "qnetd/logic/rules/extended.h"

#include <stdio.h>
#include <sys/param.h>

#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/bookkeeping/registry.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/logic/lease.h"
#include "qnetd/logic/rules/stale.h"

/*
 * A margin on each extended lease, for the voter's hold time and scheduling delays. Drift adds another 1 %.
 */
#define MARGIN_MS 1000

static bool is_in_half(const struct cluster *cluster, const struct member *member)
{
    const struct report *report = &member->reported;

    return wire_has_halves(cluster->algorithm, report->config.count) &&
           2 * report->membership.count == report->config.count &&
           node_set_is_subset(&report->membership, &report->config);
}

/* ---- counting leases ---- */

/* Sets when the extended lease expires, given that it was last renewed no later than from_ms. */
static void count_down(struct grant *grant, uint64_t from_ms)
{
    uint64_t until_ms = ARBITER_NEVER;

    if (grant->extended_s != WIRE_FOREVER_S)
        until_ms = from_ms + (uint64_t)grant->extended_s * 1010 + MARGIN_MS + grant->withdrawal_ms;
    if (until_ms > grant->extended_until_ms)
        grant->extended_until_ms = until_ms;
}

/* Gives the lease a new number. It then counts as unsaved, because the disk has only the old number. */
static void renumber(struct grant *grant, uint64_t number)
{
    grant->number = number;
    grant->planned_s = grant->saving_s = grant->saved_s = 0;
    node_set_fini(&grant->half);
}

void extended_end(struct member *member)
{
    renumber(&member->grant, 0);
    member->grant.extended_s = member->vote.extended_s = 0;
    member->grant.extended_until_ms = 0;
    member->grant.is_inherited = false;
}

/*
 * Counts an extended lease that a member may hold while it is not reporting. If another lease is already
 * counted, the member may hold either, so the number and the half are no longer known.
 */
static void add_lease(struct arbiter *a, struct cluster *cluster, struct member *member,
                      const struct extended_holder *lease)
{
    struct grant *grant = &member->grant;

    if (grant->state == GRANT_NONE) {
        grant->state = GRANT_EXPIRING;
        grant->until_ms = a->now_ms;
        cluster->expiring_count++;
    }
    if (grant->extended_s == 0) {
        renumber(grant, lease->number);
        node_set_copy(&grant->half, &lease->half);
        grant->withdrawal_ms = lease->withdrawal_ms;
    } else if (grant->number != lease->number) {
        renumber(grant, 0);
        grant->withdrawal_ms = MAX(grant->withdrawal_ms, lease->withdrawal_ms);
    }
    if (lease->seconds > grant->extended_s)
        grant->extended_s = lease->seconds;
    count_down(grant, a->now_ms);
    cluster->granted.is_exclusive = false; /* the last grant was made without knowing of this lease */
}

struct member *extended_inherit(struct arbiter *a, struct cluster *cluster,
                                const struct extended_holder *lease)
{
    struct member *member = cluster_add_member(cluster, lease->node_id);

    member->grant.restored = member->grant.restored || member->grant.state == GRANT_NONE;
    member->grant.is_inherited = member->grant.is_inherited || member->grant.extended_s == 0;
    add_lease(a, cluster, member, lease);
    node_set_fini(&cluster->unrivalled);
    return member;
}

bool extended_on_join(struct arbiter *a, struct cluster *cluster, struct member *member)
{
    const struct extended_holder lease = {.seconds = member->state.extended_s,
                                          .number = member->state.extended_number,
                                          .withdrawal_ms = lease_ring_change_ms(member)};

    node_set_remove(&cluster->confirmed_off, member->node_id);
    if (!a->settings.strict || lease.seconds == 0)
        return false;
    /* Ignore a lease that a later ring has ended. The node was paused, and has not noticed that yet. */
    if (node_set_has(&cluster->superseded, member->node_id)) {
        member->claim = WIRE_CLAIM_NONE;
        return false;
    }
    member->vote.extended_s = lease.seconds;
    member->vote.claimed_number = lease.number;
    add_lease(a, cluster, member, &lease);
    return true;
}

/*
 * Limits the member's extended lease to the lease that its INIT named, now that the member has reported.
 *
 * INIT alone is not enough: it may have been delayed while another arbiter of the group gave the node a
 * lease. The first report shows that the device still used this connection after INIT was answered, so the
 * device holds no other lease.
 *
 * The reported membership is the lease's half. If the ring had changed, the device would first have reported
 * the end of the lease.
 */
void extended_on_reporting(struct member *member)
{
    struct grant *grant = &member->grant;

    if (!member->is_our_device)
        return;
    if (member->vote.extended_s == 0) {
        extended_end(member);
        return;
    }
    if (grant->number != member->vote.claimed_number)
        renumber(grant, member->vote.claimed_number);
    node_set_copy(&grant->half, &member->reported.membership);
    grant->is_inherited = false;
}

void extended_on_departure(struct arbiter *a, struct cluster *cluster, struct member *member,
                           enum arbiter_disconnect how)
{
    bool is_clean = how == ARBITER_GONE_CLOSE_NOTIFY;

    cluster->extend_from_ms = is_clean ? a->now_ms : member->heard_ms + EXTENDED_DELAY_MS;
    member->grant.planned_s = 0;
    if (member->grant.state != GRANT_HELD || member->grant.extended_s == 0)
        return;
    if (is_clean)
        extended_end(member);
    else
        count_down(&member->grant, member->heard_ms);
}

bool extended_on_confirmation(struct arbiter *a, struct cluster *cluster, struct member *member)
{
    if (member->vote.extended_s >= member->grant.extended_s)
        return false;
    member->grant.extended_s = member->vote.extended_s;
    member->grant.extended_until_ms = 0;
    if (member->grant.extended_s == 0) {
        extended_end(member);
        emit_decision(
            a, cluster,
            fields_of("decided=%s node=%u", cause_decided_names[DECIDED_LEASE_ENDED], member->node_id).line,
            "node %u no longer holds an extended lease", member->node_id);
    }
    return true;
}

bool extended_on_ended(struct arbiter *a, struct cluster *cluster, const struct member *reporter,
                       const struct wire_numbers *ended)
{
    bool changed = false;

    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        if (m->grant.number == 0 && wire_numbers_have(ended, m->vote.claimed_number))
            m->vote.extended_s = 0;
        if (m->grant.extended_s == 0 || !wire_numbers_have(ended, m->grant.number))
            continue;
        extended_end(m);
        emit_decision(
            a, cluster,
            fields_of("decided=%s node=%u", cause_decided_names[DECIDED_LEASE_ENDED], m->node_id).line,
            "node %u no longer holds an extended lease, as node %u reports", m->node_id, reporter->node_id);
        changed = true;
    }
    return changed;
}

/*
 * Notes that the nodes in `half` have cast the vote since this arbiter began to serve the cluster.
 *
 * The arbiter that granted that vote had first seen the other half's leases end. In a cluster of two, the
 * other node's inherited lease is therefore ended here. In a larger cluster, inherited leases stay, because
 * they may be for a half that overlaps this one.
 */
static void note_unrivalled(struct cluster *cluster, const struct node_set *half)
{
    if (!node_set_equal(&cluster->unrivalled, half))
        node_set_copy(&cluster->unrivalled, half);
    for (struct member *m = cluster->members; m != NULL && half->count == 1; m = m->next)
        if (m->grant.is_inherited && !node_set_has(half, m->node_id))
            extended_end(m);
}

/*
 * Ends the extended leases of absent nodes that are no longer in the node list. That is safe because a node
 * is stopped before it is removed (docs/design/safety.md, "Assumptions").
 */
static void end_unlisted(struct arbiter *a, struct cluster *cluster, const struct node_set *listed)
{
    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        if (m->conn != 0 || m->grant.extended_s == 0 || node_set_has(listed, m->node_id))
            continue;
        extended_end(m);
        emit_decision(a, cluster,
                      fields_of("decided=%s node=%u", cause_decided_names[DECIDED_REMOVED], m->node_id).line,
                      "node %u has been removed from the cluster: its extended lease has ended", m->node_id);
    }
}

static uint32_t count_reports_of(const struct cluster *cluster, struct wire_ring_id ring)
{
    uint32_t count = 0;

    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        count += member_is_reporting(cluster, m) && wire_ring_id_equal(m->reported.ring, ring);
    return count;
}

/*
 * Returns whether a set of `count` nodes must overlap every half of the cluster. If node_count is odd, a bare
 * majority is not enough, because the node list may have grown or shrunk by one since the lease began.
 */
static bool overlaps_every_half(uint32_t count, uint32_t node_count)
{
    return node_count > 0 && 2 * count > node_count + 1;
}

/*
 * Ends the extended leases of absent nodes whose ring has been replaced by the ring of `witness`. A ring
 * cannot go on once a member has left it. So if a node of the half is in a later ring, the absent holder gets
 * a new ring too, which ends its lease. Only a node's own report shows that: the holder itself, or any other
 * node that is merely listed, may never have installed that ring. A lone holder therefore keeps its lease.
 *
 * The ring of an inherited lease is not known, and is older than any ring that is reported to this arbiter.
 */
static void end_superseded(struct arbiter *a, struct cluster *cluster, const struct member *witness)
{
    const struct report *report = &witness->reported;

    if (!overlaps_every_half(count_reports_of(cluster, report->ring), report->config.count))
        return;
    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        if (m->conn != 0 || m->grant.extended_s == 0 || report->ring.seq <= m->reported.ring.seq)
            continue;
        if (m->grant.half.count > 0 && !node_set_has(&m->grant.half, witness->node_id))
            continue;
        node_set_add(&cluster->superseded, m->node_id);
        extended_end(m);
        emit_decision(
            a, cluster,
            fields_of("decided=%s node=%u", cause_decided_names[DECIDED_LEASE_ENDED], m->node_id).line,
            "node %u no longer holds an extended lease: most nodes are in a later ring", m->node_id);
    }
}

void extended_review(struct arbiter *a, struct cluster *cluster)
{
    for (const struct member *m = cluster->members; m != NULL && cluster->expiring_count > 0; m = m->next) {
        const struct report *report = &m->reported;

        if (!member_is_reporting(cluster, m) || report->config.count == 0)
            continue;
        if ((m->claim == WIRE_CLAIM_SOLE_HOLDER || member_running_extended_s(m) > 0) &&
            is_in_half(cluster, m))
            note_unrivalled(cluster, &report->membership);
        if (node_set_is_subset(&report->config, &report->membership))
            end_unlisted(a, cluster, &report->config);
        end_superseded(a, cluster, m);
    }
}

/* ---- who has to wait ---- */

bool extended_excludes(const struct cluster *cluster, const struct member *holder,
                       const struct node_set *partition, uint32_t node_count)
{
    const struct grant *grant = &holder->grant;

    if (grant->extended_s == 0 || node_set_has(partition, holder->node_id) ||
        (grant->is_inherited && node_set_equal(partition, &cluster->unrivalled)))
        return false;
    if (grant->half.count > 0)
        return !node_set_overlap(&grant->half, partition);
    return !overlaps_every_half(partition->count, node_count);
}

const struct member *extended_find_blocker(const struct cluster *cluster, const struct member *member)
{
    const struct member *holder = NULL;

    if (member->state.elected)
        /* Do not refuse an elected node. It would ignore the NACK, and its peer has promised to cast NO. */
        return NULL;
    for (const struct member *m = cluster->members; m != NULL && cluster->expiring_count > 0; m = m->next)
        if (!member_is_reporting(cluster, m) &&
            extended_excludes(cluster, m, &member->reported.membership, member->reported.config.count) &&
            (holder == NULL || grant_end_ms(&m->grant) > grant_end_ms(&holder->grant)))
            holder = m;
    return holder;
}

/* Returns whether a connected node has upstream's device, and so may lack the quorate command. */
static bool has_upstream_device(const struct cluster *cluster)
{
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (m->conn != 0 && !m->is_our_device)
            return true;
    return false;
}

void extended_explain_refusal(const struct cluster *cluster, const struct member *holder,
                              struct verdict *verdict)
{
    const char *command = has_upstream_device(cluster)
                              ? "the arbiter: corosync-qnetd-tool -c CLUSTER --confirm-off"
                              : "a waiting node: quorate confirm-off";

    fields_add(verdict->cause, "wait=%s",
               cause_wait_names[holder->grant.number == 0 ? WAIT_NO_RECORD : WAIT_EXTENDED_LEASE]);
    snprintf(verdict->reason, sizeof(verdict->reason),
             "%snode %u may still be running with an extended lease. If it is off, run on %s %u",
             holder->grant.number == 0 ? "the arbiter is new or has lost its records, so " : "",
             holder->node_id, command, holder->node_id);
}

/* ---- offering leases ---- */

/*
 * Returns whether a connected node outside the winners could take over. No extended lease is offered then: it
 * would be safe, but would keep that rival waiting if the winners failed.
 */
static bool has_connected_rival(const struct cluster *cluster)
{
    if (stale_leaves_no_rival(cluster))
        return false;
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (m->conn != 0 && !node_set_has(&cluster->winner, m->node_id))
            return true;
    return false;
}

/*
 * Postpones the extended lease of a half that has just regained the vote. A node that has been without quorum
 * may be reset by its watchdog in the next few seconds. An extended lease would then keep the other half
 * waiting for minutes.
 */
void extended_on_grant(const struct arbiter *a, struct cluster *cluster, const struct member *member)
{
    if (is_in_half(cluster, member) && member_would_regain_vote(member))
        cluster->steady_from_ms = a->now_ms + EXTENDED_DELAY_MS;
}

static uint64_t earliest_begin_ms(const struct cluster *cluster)
{
    return MAX(cluster->extend_from_ms, cluster->steady_from_ms);
}

static uint32_t wanted_s(const struct arbiter *a, const struct cluster *cluster, const struct member *member)
{
    if (!member_is_winner(cluster, member) || !is_in_half(cluster, member))
        return 0;
    /*
     * Without an agreement, only a running lease may be renewed. That is safe: an arbiter that had the
     * agreement has recorded this lease, and will count it again when that arbiter returns.
     */
    if (!member_has_agreement(cluster, member))
        return MIN(member_running_extended_s(member), member->state.setting_s);
    /*
     * A new lease must wait until the node has its ACK and EXTENDED_DELAY_MS allows it. The node's old lease
     * must also have ended, because the record has room for only one lease per node.
     */
    if (member_running_extended_s(member) == 0 &&
        (member->grant.extended_s > 0 || a->now_ms < earliest_begin_ms(cluster) ||
         member_awaits_ack(cluster, member)))
        return 0;
    return MIN(cluster->agreement.seconds, member->state.stored.seconds);
}

void extended_plan(struct arbiter *a, struct cluster *cluster)
{
    bool may_extend = a->settings.strict && !has_connected_rival(cluster);

    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        struct grant *grant = &m->grant;
        uint32_t seconds = may_extend ? wanted_s(a, cluster, m) : 0;

        if (seconds > 0 && grant->extended_s == 0 &&
            (grant->planned_s == 0 || !node_set_equal(&grant->half, &cluster->winner))) {
            renumber(grant, cluster_new_number(a, cluster));
            node_set_copy(&grant->half, &cluster->winner);
            node_set_remove(&cluster->superseded, m->node_id);
        }
        grant->planned_s = seconds;
        if (member_is_reporting(cluster, m))
            grant->withdrawal_ms = lease_withdrawal_ms(m, cluster->algorithm);
    }
}

uint32_t extended_offer_s(const struct member *member)
{
    uint32_t saved_s = member->grant.saved_s;

    return MIN(member->grant.planned_s, MAX(saved_s, member_running_extended_s(member)));
}

void extended_add_to(struct arbiter *a, const struct cluster *cluster, struct member *member,
                     struct wire_message *message)
{
    const struct member *holder =
        cluster->waits_for != 0 ? cluster_find_member(cluster, cluster->waits_for) : NULL;
    uint32_t offer_s = message->u.vote.vote == WIRE_VOTE_ACK ? extended_offer_s(member) : 0;
    uint64_t end_ms = cluster_refusal_end_ms(cluster);
    char length[WIRE_DURATION_TEXT_SIZE];

    if (offer_s > member->grant.extended_s) {
        member->grant.extended_s = offer_s;
        emit_decision(a, cluster,
                      fields_of("decided=%s node=%u extended_s=%u", cause_decided_names[DECIDED_LEASE],
                                member->node_id, offer_s)
                          .line,
                      "node %u has an extended lease: it keeps the vote %s even if the arbiter fails",
                      member->node_id, wire_duration_text(offer_s, length));
    }
    member->vote.extended_s = offer_s;
    if (offer_s > 0) {
        message->u.vote.extended = (struct wire_extended){member->node_id, offer_s, member->grant.number};
    } else if (cluster->waits_for_data) {
        message->u.vote.extended = (struct wire_extended){cluster->waits_for, WIRE_FOREVER_S, 0};
    } else if (holder != NULL && member->is_our_device &&
               extended_excludes(cluster, holder, &member->reported.membership,
                                 member->reported.config.count)) {
        uint64_t left_s = end_ms > a->now_ms ? (end_ms - a->now_ms) / 1000 + 1 : 1;

        message->u.vote.extended = (struct wire_extended){
            holder->node_id, left_s < WIRE_FOREVER_S ? (uint32_t)left_s : WIRE_FOREVER_S,
            holder->grant.number};
    } else {
        return;
    }
    message->present |= WIRE_HAS_EXTENDED;
}

uint64_t extended_deadline_ms(const struct cluster *cluster, uint64_t now_ms)
{
    bool may_begin = 2 * cluster->winner.count == cluster->config.count && cluster->agreement.seconds > 0;

    return may_begin && earliest_begin_ms(cluster) > now_ms ? earliest_begin_ms(cluster) : ARBITER_NEVER;
}
