/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Makes one decision per cluster, and delivers it in the only safe order (docs/design/safety.md, "How the
 * arbiter keeps it").
 *
 * The losers get NACK at once. The winners get ACK only when no node outside their partition can still be
 * casting an earlier ACK: each of those must have confirmed a NACK for its present ring, or its lease must
 * have ended. The new grants are recorded before the ACKs are sent. The setting vote_lease=upstream (not
 * `strict`) gives up the leases and the record. These functions keep the guarantee:
 *
 *  - deliver() sets the order: send_nacks(), find_blockers(), the record, and then send_acks().
 *  - send_verdict() sends every VOTE_INFO. With an ACK, it makes the node a holder.
 *  - conflicts() and is_blocker() say who may still be casting a vote. is_beyond_doubt() exempts a majority.
 *  - delivery_on_persisted() calls send_acks() once the record is stored.
 *  - A grant ends in end_of_vote(), after a confirmed NACK. If its holder disconnects, it ends in
 *    delivery_on_departure() or drop_expired_grants(), at the time that start_expiry() has set.
 *
 * They rely on lease.c for the length of a lease, on extended.c and grace.c for longer waits, and on record.c
 * for what is stored. Outside this file:
 *
 *  - restore_holder() in arbiter.c, on_reporting() in report.c and add_lease() in extended.c count the grants
 *    that a node may have from an earlier connection or an earlier arbiter.
 *  - on_membership() in report.c stops expecting a confirmation for a ring that the node has left.
 *  - confirm_off_apply() ends a grant on the administrator's word.
 */
#include "qnetd/logic/decision/delivery.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/hash.h"
#include "qnetd/logic/algorithms/verdict.h"
#include "qnetd/logic/bookkeeping/emit.h"
#include "qnetd/logic/bookkeeping/registry.h"
#include "qnetd/logic/bookkeeping/session.h"
#include "qnetd/logic/cluster.h"
#include "qnetd/logic/decision/explanation.h"
#include "qnetd/logic/decision/presence.h"
#include "qnetd/logic/decision/services.h"
#include "qnetd/logic/lease.h"
#include "qnetd/logic/rules/agreement.h"
#include "qnetd/logic/rules/arrival.h"
#include "qnetd/logic/rules/durable.h"
#include "qnetd/logic/rules/extended.h"
#include "qnetd/logic/rules/grace.h"
#include "qnetd/logic/rules/incumbent.h"
#include "qnetd/logic/rules/record.h"
#include "qnetd/logic/rules/stale.h"
#include "qnetd/logic/rules/view.h"

/*
 * The longest wait for a loser to report that it has lost quorum.
 *
 * When a device confirms a NACK, it has cast NO. But votequorum withdraws the vote only when its own message
 * about that has gone round the ring. If the ring has just lost a member, a new ring must form first
 * (docs/spec/observed.md). That takes the token and consensus timeouts, by default 2.2 x (3 s + 0.65 s for
 * each node beyond two). This limit is enough for a token timeout of 13 s.
 */
#define WITHDRAWING_MS_MAX 30000

/* How long to wait for contradicting reports to agree, as a multiple of the longest heartbeat interval. */
#define UNSTABLE_HEARTBEATS 2

static uint32_t longest_heartbeat_ms(const struct cluster *cluster)
{
    uint32_t longest = 0;

    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (m->conn != 0 && m->heartbeat_ms_longest > longest)
            longest = m->heartbeat_ms_longest;
    return longest;
}

/* ---- sending ---- */

/* Hashes the reason and the end of the wait for an absent node. NACKs are repeated when this changes. */
static uint64_t wait_digest(const struct cluster *cluster)
{
    const uint64_t wait[] = {cluster->waits_for, cluster->waits_for_data, cluster_refusal_end_ms(cluster)};

    return hash_bytes(HASH_START, wait, sizeof(wait));
}

static void send_verdict(struct arbiter *a, const struct cluster *cluster, struct member *member,
                         enum wire_vote vote)
{
    struct session *session = session_find(a, member->conn);
    struct wire_message *message = &a->reply;

    assert(session != NULL);
    message->type = WIRE_VOTE_INFO;
    message->present =
        WIRE_HAS(WIRE_TLV_MSG_SEQ_NUMBER) | WIRE_HAS(WIRE_TLV_VOTE) | WIRE_HAS(WIRE_TLV_RING_ID);
    message->seq = ++member->vote.seq;
    message->u.vote.vote = vote;
    message->u.vote.ring_id = member->reported.ring;
    explanation_add_verdict(cluster, member, message);
    extended_add_to(a, cluster, member, message);
    arrival_on_verdict(member, vote);
    member->vote.verdict = vote;
    member->vote.ring = member->reported.ring;
    member->vote.latest = vote;
    member->vote.is_due = false;
    member->vote.wait_digest = wait_digest(cluster);
    member->vote.unconfirmed = true;
    member->vote.withdrawing = member->vote.withdrawing && vote == WIRE_VOTE_NACK;
    member->vote.sent_ms = a->now_ms;
    if (vote == WIRE_VOTE_ACK)
        member->grant.state = GRANT_HELD;
    else
        incumbent_on_refusal(session->cluster, member);
    emit_message(a, session, message);
    session_schedule(a, session);
}

static void send_nacks(struct arbiter *a, struct cluster *cluster)
{
    for (struct member *m = cluster->members; m != NULL; m = m->next)
        if (member_is_reporting(cluster, m) && !member_is_winner(cluster, m) &&
            (!member_has_verdict(m, WIRE_VOTE_NACK) || m->vote.wait_digest != wait_digest(cluster)))
            send_verdict(a, cluster, m, WIRE_VOTE_NACK);
}

static uint64_t next_expiry_ms(const struct grant *grant, uint64_t now_ms)
{
    if (grant->cast_until_ms > now_ms)
        return grant->cast_until_ms;
    if (grant->until_ms > now_ms)
        return grant->until_ms;
    return grant_end_ms(grant);
}

static void schedule(struct arbiter *a, struct cluster *cluster)
{
    uint64_t at = arrival_deadline_ms(cluster, a->now_ms);

    at = MIN(at, incumbent_deadline_ms(cluster, a->now_ms));
    at = MIN(at, extended_deadline_ms(cluster, a->now_ms));
    at = MIN(at, durable_deadline_ms(cluster, a->now_ms));
    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        if (m->grant.state == GRANT_EXPIRING)
            at = MIN(at, next_expiry_ms(&m->grant, a->now_ms));
        if (m->vote.withdrawing)
            at = MIN(at, m->vote.withdrawing_until_ms);
    }
    at = MIN(at, cluster->waiting_until_ms);
    if (cluster->phase == CLUSTER_WAITING && grace_end_ms(a, cluster) > a->now_ms)
        at = MIN(at, grace_end_ms(a, cluster));
    at = MIN(at, record_deadline_ms(a, cluster));
    deadline_set(&a->deadlines, &cluster->deadline, at);
}

/*
 * Updates the extended leases, the agreement, both records and the timer after a change to a cluster. The
 * order matters in these places:
 *
 *  - extended_plan() comes first, because the ACKs, stale_follow_winner() and the record act on its plan.
 *  - record_update_durable() follows all that changes the durable record. In particular, the write that
 *    allows an extended lease must also say that the other nodes are stale.
 *  - The announcements follow the changes that they tell of. They may come in any order.
 *  - schedule() comes last, because the other steps move its deadlines.
 */
static void conclude(struct arbiter *a, struct cluster *cluster)
{
    extended_plan(a, cluster);
    /* A holder learns of a change to its extended lease through another ACK. */
    for (struct member *m = cluster->members; m != NULL && cluster->phase == CLUSTER_SETTLED; m = m->next)
        if (member_is_winner(cluster, m) && member_has_verdict(m, WIRE_VOTE_ACK) &&
            m->vote.extended_s != extended_offer_s(m))
            send_verdict(a, cluster, m, WIRE_VOTE_ACK);
    agreement_negotiate(a, cluster);
    stale_follow_winner(a, cluster);
    record_update_durable(a, cluster);
    record_prune(a, cluster);
    agreement_announce(a, cluster);
    services_announce(a, cluster);
    presence_announce(a, cluster);
    explanation_announce(a, cluster);
    schedule(a, cluster);
}

static void set_phase(struct cluster *cluster, enum cluster_phase phase)
{
    cluster->phase = phase;
    cluster->waiting_until_ms = ARBITER_NEVER;
    if (phase != CLUSTER_WAITING && phase != CLUSTER_UNSTABLE)
        cluster->waiting_for[0] = '\0';
}

/* Records the winner as the partition that was granted last. */
static void remember_grant(struct cluster *cluster, uint64_t now_ms)
{
    node_set_copy(&cluster->granted.nodes, &cluster->winner);
    node_set_copy(&cluster->granted.config, &cluster->config);
    cluster->granted.ring_seq = cluster->winner_ring.seq;
    cluster->granted.is_exclusive = cluster->verdict.rank == VERDICT_EXCLUSIVE;
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (m->grant.state == GRANT_EXPIRING && m->grant.cast_until_ms <= now_ms)
            cluster->granted.is_exclusive = false; /* the ACK goes out before this grant has fully ended */
}

/* Sends ACK to the winners. The caller has finished waiting for other grants and for the record. */
static void send_acks(struct arbiter *a, struct cluster *cluster)
{
    bool changed = !node_set_equal(&cluster->granted.nodes, &cluster->winner);

    emit_grant(a, cluster);
    if (changed || cluster->granted.ring_seq != cluster->winner_ring.seq)
        incumbent_on_grant(cluster);
    if (changed) {
        stale_on_grant(cluster);
        cluster->granted.since_ms = a->now_ms;
    }
    remember_grant(cluster, a->now_ms);
    extended_plan(a, cluster);
    for (struct member *m = cluster->members; m != NULL; m = m->next) {
        if (!member_awaits_ack(cluster, m))
            continue;
        extended_on_grant(a, cluster, m);
        stale_on_ack(m, a->now_ms);
        incumbent_expect_quorum(m, a->now_ms);
        send_verdict(a, cluster, m, WIRE_VOTE_ACK);
        changed = true;
    }
    if (changed && cluster->waited) {
        char nodes[64];

        node_set_text(&cluster->winner, nodes, sizeof(nodes));
        emit_decision(
            a, cluster,
            fields_of("decided=%s %s", cause_decided_names[DECIDED_WAIT_OVER], cluster->verdict.cause).line,
            "the wait is over: granting the vote to %s", nodes);
    }
    cluster->waited = false;
    set_phase(cluster, CLUSTER_SETTLED);
}

/* ---- the record on disk: record.c ---- */

static void begin_persist(struct arbiter *a, struct cluster *cluster)
{
    record_begin(a, cluster);
    set_phase(cluster, CLUSTER_PERSISTING);
}

void delivery_on_persisted(struct arbiter *a, struct cluster *cluster, uint64_t generation,
                           enum arbiter_persist_result result)
{
    if (!record_on_persisted(a, cluster, generation, result))
        return;
    if (a->settings.shared)
        durable_on_written(a, cluster, result == ARBITER_PERSIST_DONE);
    if (cluster->phase != CLUSTER_PERSISTING) {
        if (a->settings.shared)
            delivery_evaluate(a, cluster);
        else
            conclude(a, cluster);
        return;
    }
    if (result == ARBITER_PERSIST_FAILED) {
        cluster->record.retry_ms = a->now_ms + PERSIST_RETRY_MS;
        snprintf(cluster->waiting_for, sizeof(cluster->waiting_for),
                 "the arbiter's state directory to become writable: the grant cannot be recorded");
        emit_cluster_note(a, LOG_ERR, cluster, 0,
                          "the grant cannot be recorded, so no ACK is sent; trying again in %u ms. "
                          "Make the state directory writable",
                          PERSIST_RETRY_MS);
    } else {
        send_acks(a, cluster);
    }
    conclude(a, cluster);
}

/* ---- waiting for losers ---- */

/*
 * Returns whether this member may still be quorate outside the winning partition. A node that was sent NACK
 * counts until it has confirmed, even if it never had our vote: until then its votequorum may still show the
 * answer for the previous, larger membership.
 */
static bool conflicts(const struct cluster *cluster, const struct member *member)
{
    if (member->grant.state == GRANT_NONE && !member_owes_confirmation(member) && !member->vote.withdrawing)
        return false;
    if (!node_set_has(&cluster->winner, member->node_id))
        return true;
    /* The winners list this node. It conflicts only if it reports another ring or membership itself. */
    return member_is_reporting(cluster, member) && !member_is_winner(cluster, member);
}

struct blockers {
    uint64_t until_ms;    /* when the wait ends at the latest; ARBITER_NEVER if unknown */
    enum cause_wait code; /* WAIT_NONE if nothing blocks the winners */
    uint32_t node_id;     /* one of the nodes whose votes have to end, or 0 */
    char text[VERDICT_REASON_SIZE];
};

/* Returns until when an expiring grant keeps the vote from the winners. */
static uint64_t blocker_end_ms(const struct cluster *cluster, const struct member *member)
{
    if (extended_excludes(cluster, member, &cluster->winner, cluster->config.count))
        return grant_end_ms(&member->grant);
    /*
     * If a winner was in the holder's ring, that ring has already been replaced. So there is no need to add
     * the time for a ring change.
     */
    if (node_set_overlap(&member->grant.ring, &cluster->winner))
        return member->grant.cast_until_ms;
    return member->grant.until_ms;
}

static void add_blocker(const struct arbiter *a, const struct cluster *cluster, struct blockers *blockers,
                        const struct member *member)
{
    size_t used = strlen(blockers->text);
    char *text = blockers->text + used;
    size_t room = sizeof(blockers->text) - used;
    const char *comma = used > 0 ? ", " : "";
    uint64_t end_ms = blocker_end_ms(cluster, member);

    if (member->grant.state == GRANT_EXPIRING && end_ms == ARBITER_NEVER) {
        snprintf(text, room, "%snode %u (disconnected, may hold an extended lease)", comma, member->node_id);
        blockers->until_ms = ARBITER_NEVER;
    } else if (member->grant.state == GRANT_EXPIRING) {
        snprintf(text, room, "%snode %u (disconnected, may hold a vote for another %.1f s)", comma,
                 member->node_id, (double)(end_ms - MIN(a->now_ms, end_ms)) / 1000.0);
        if (blockers->code == WAIT_NONE || end_ms > blockers->until_ms)
            blockers->until_ms = end_ms;
    } else {
        snprintf(text, room,
                 member->vote.withdrawing ? "%snode %u (has confirmed its NACK, but is still quorate)"
                                          : "%snode %u (has not confirmed its NACK yet)",
                 comma, member->node_id);
        blockers->until_ms = ARBITER_NEVER;
    }
    blockers->code = WAIT_OTHER_VOTE;
    blockers->node_id = member->node_id;
}

static bool is_blocker(const struct arbiter *a, const struct cluster *cluster, const struct member *member)
{
    if (!conflicts(cluster, member))
        return false;
    return member->grant.state != GRANT_EXPIRING || blocker_end_ms(cluster, member) > a->now_ms;
}

/* Returns whether all configured nodes are winners, so that no other node can hold an earlier vote. */
static bool nobody_is_missing(const struct cluster *cluster, const struct view_storage *storage)
{
    return storage->knows_all && node_set_is_subset(&storage->config, &cluster->winner);
}

/*
 * Returns whether the winners need the device's vote for quorum. Even a bare majority of an odd number of
 * nodes does, since the device's vote counts towards the expected votes.
 */
static bool needs_the_vote(const struct cluster *cluster)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < cluster->winner.count; i++)
        count += node_set_has(&cluster->config, cluster->winner.ids[i]);
    return 2 * count <= cluster->config.count + 1;
}

/*
 * Returns whether the winners are a majority that need not wait for other grants to end.
 *
 * A minority cannot be quorate even with the vote, provided that it uses the same node list. But while the
 * list is being changed, a holder may still use the previous list, in which its partition is a larger share.
 * So the list must be the same as at the last grant. If that list is unknown, winners that need the vote have
 * to wait during the startup grace period.
 */
static bool is_beyond_doubt(const struct arbiter *a, const struct cluster *cluster)
{
    if (cluster->verdict.rank != VERDICT_MAJORITY)
        return false;
    if (cluster->granted.config.count == 0)
        return !grace_applies(a, cluster) || !needs_the_vote(cluster);
    return node_set_equal(&cluster->granted.config, &cluster->config);
}

static void find_blockers(const struct arbiter *a, const struct cluster *cluster,
                          const struct view_storage *storage, struct blockers *blockers)
{
    bool may_be_unknown = cluster->verdict.rank != VERDICT_MAJORITY || cluster->granted.config.count == 0;

    memset(blockers, 0, sizeof(*blockers));
    if (is_beyond_doubt(a, cluster))
        return;
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (is_blocker(a, cluster, m))
            add_blocker(a, cluster, blockers, m);
    if (blockers->code != WAIT_NONE || !may_be_unknown || nobody_is_missing(cluster, storage) ||
        !grace_applies(a, cluster))
        return;
    blockers->code = WAIT_GRACE_PERIOD;
    blockers->until_ms = grace_end_ms(a, cluster);
    snprintf(blockers->text, sizeof(blockers->text),
             "votes granted before the arbiter started, of which it has no record, to expire in %.1f s",
             (double)(blockers->until_ms - a->now_ms) / 1000.0);
}

/* Checks whether the winners' ACKs must wait for returning nodes, for heuristics or for the disk. */
static void find_delays(const struct arbiter *a, const struct cluster *cluster,
                        const struct view_storage *storage, struct blockers *blockers)
{
    const struct view_partition *winner = &storage->partitions[cluster->verdict.winner];
    uint64_t until_ms = arrival_wait_until_ms(cluster, winner, a->now_ms);

    if (until_ms != 0) {
        blockers->code = WAIT_ARRIVAL;
        blockers->until_ms = until_ms;
        snprintf(blockers->text, sizeof(blockers->text), "the other nodes, which may be about to return");
    } else if (arrival_rival_due_ms(cluster, winner) > a->now_ms) {
        blockers->code = WAIT_HEURISTICS;
        blockers->until_ms = arrival_rival_due_ms(cluster, winner);
        snprintf(blockers->text, sizeof(blockers->text), "the heuristics of another node");
    } else if (durable_is_awaited(cluster, a->now_ms)) {
        blockers->code = WAIT_DISK;
        blockers->until_ms = ARBITER_NEVER;
        snprintf(blockers->text, sizeof(blockers->text), "the arbiter's disk");
    }
}

static void wait_for(struct arbiter *a, struct cluster *cluster, const struct blockers *blockers)
{
    bool changed = cluster->phase != CLUSTER_WAITING || cluster->waiting_until_ms != blockers->until_ms;

    if (cluster->phase != CLUSTER_WAITING)
        cluster->warning[0] = '\0';
    set_phase(cluster, CLUSTER_WAITING);
    cluster->waiting_until_ms = blockers->until_ms;
    cluster->waiting_code = blockers->code;
    memcpy(cluster->waiting_for, blockers->text, sizeof(cluster->waiting_for));
    if (changed && blockers->until_ms != ARBITER_NEVER) {
        cluster->waited = true;
        emit_decision(a, cluster,
                      fields_of("wait=%s node=%u", cause_wait_names[blockers->code], blockers->node_id).line,
                      "waiting for %s", blockers->text);
    }
}

static void deliver(struct arbiter *a, struct cluster *cluster, const struct view_storage *storage)
{
    struct blockers blockers;

    send_nacks(a, cluster);
    if (cluster->verdict.winner == VERDICT_NOBODY) {
        cluster->waited = false;
        set_phase(cluster, CLUSTER_SETTLED);
        return;
    }
    find_blockers(a, cluster, storage, &blockers);
    if (blockers.code == WAIT_NONE && a->settings.strict)
        find_delays(a, cluster, storage, &blockers);
    if (blockers.code != WAIT_NONE)
        wait_for(a, cluster, &blockers);
    else if (!a->settings.strict || record_is_in_place(a, cluster))
        send_acks(a, cluster);
    else if (record_is_under_way(a, cluster))
        set_phase(cluster, CLUSTER_PERSISTING);
    else if (cluster->phase != CLUSTER_PERSISTING || cluster->record.retry_ms == ARBITER_NEVER)
        begin_persist(a, cluster);
}

/* ---- deciding ---- */

/* Stores the winning partition's ring and members as they were reported, before the view trimmed them. */
static void set_winner(struct cluster *cluster, const struct view *view, int winner)
{
    const struct member *member = cluster->members;

    if (winner == VERDICT_NOBODY) {
        node_set_fini(&cluster->winner);
        return;
    }
    while (member->node_id != view->partitions[winner].lowest_reporting)
        member = member->next;
    cluster->winner_ring = member->reported.ring;
    node_set_copy(&cluster->winner, &member->reported.membership);
}

/*
 * Turns the verdict into a refusal if the winner is stale, or is blocked by an extended lease. Such a wait
 * can last minutes or for ever, so the nodes get a NACK that names its cause.
 */
static void refuse_rivals(struct cluster *cluster, const struct view *view, struct verdict *verdict)
{
    const struct view_partition *winner = &view->partitions[verdict->winner];
    const struct member *holder =
        extended_find_blocker(cluster, cluster_find_member(cluster, winner->lowest_reporting));
    bool is_stale = view_refuses(view, winner);

    cluster->waits_for_data = is_stale;
    if (holder == NULL && !is_stale)
        return;
    node_set_fini(&cluster->winner);
    *verdict = (struct verdict){.winner = VERDICT_NOBODY, .rank = VERDICT_NONE};
    if (is_stale) {
        cluster->waits_for = node_set_lowest(&cluster->agreement.freshness.current);
        stale_explain_refusal(cluster, verdict);
    } else {
        cluster->waits_for = holder->node_id;
        extended_explain_refusal(cluster, holder, verdict);
    }
}

/* Asks the algorithm for its verdict on this view, and stores the verdict. */
static void decide(struct arbiter *a, struct cluster *cluster, const struct view *view)
{
    struct verdict verdict;

    algorithm_table[cluster->algorithm].decide(view, &verdict);
    set_winner(cluster, view, verdict.winner);
    node_set_copy(&cluster->config, view->config);
    if (verdict.winner != VERDICT_NOBODY)
        refuse_rivals(cluster, view, &verdict);
    if (strcmp(verdict.reason, cluster->verdict.reason) != 0) /* do not log a line twice */
        emit_verdict(a, cluster, &verdict);
    stale_follow_winner(a, cluster);
    stale_add_newer(cluster, &verdict);
    if (strcmp(verdict.cause, cluster->verdict.cause) != 0)
        cluster->decided_ms = a->now_ms;
    cluster->verdict = verdict;
    cluster->config_disputed = view->config_disputed;
    cluster->is_split = view->partition_count > 1;
    view_warn(a, cluster, view);
}

static void wait_for_stable_view(struct arbiter *a, struct cluster *cluster, const char *why)
{
    set_phase(cluster, CLUSTER_UNSTABLE);
    if (cluster->unstable_until_ms == ARBITER_NEVER)
        cluster->unstable_until_ms =
            a->now_ms + (uint64_t)UNSTABLE_HEARTBEATS * longest_heartbeat_ms(cluster);
    cluster->waiting_until_ms = MAX(cluster->unstable_until_ms, arrival_report_due_ms(cluster));
    snprintf(cluster->waiting_for, sizeof(cluster->waiting_for), "%s", why);
}

void delivery_evaluate(struct arbiter *a, struct cluster *cluster)
{
    bool forced = a->now_ms >= MAX(cluster->unstable_until_ms, arrival_report_due_ms(cluster));
    struct view_storage storage;

    if (algorithm_table[cluster->algorithm].decide == NULL) {
        conclude(a, cluster);
        return;
    }
    agreement_review(a, cluster);
    extended_review(a, cluster);
    stale_review(cluster);
    cluster->waits_for = 0;
    cluster->waits_for_data = false;
    switch (view_build(cluster, forced, a->now_ms, &storage)) {
    case VIEW_EMPTY:
        set_phase(cluster, CLUSTER_EMPTY);
        cluster->unstable_until_ms = ARBITER_NEVER;
        node_set_fini(&cluster->winner);
        cluster->verdict = (struct verdict){.winner = VERDICT_NOBODY, .rank = VERDICT_NONE};
        break;
    case VIEW_UNSTABLE:
        wait_for_stable_view(a, cluster, storage.why);
        break;
    case VIEW_STABLE:
        if (storage.why[0] == '\0')
            cluster->unstable_until_ms = ARBITER_NEVER;
        decide(a, cluster, &storage.view);
        grace_note_reports(cluster, &storage);
        deliver(a, cluster, &storage);
        break;
    }
    conclude(a, cluster);
    view_fini(&storage);
}

/* ---- what ends a grant ---- */

void delivery_on_new_lists(const struct arbiter *a, struct cluster *cluster)
{
    if (a->now_ms >= cluster->unstable_until_ms && cluster->phase != CLUSTER_UNSTABLE)
        cluster->unstable_until_ms = ARBITER_NEVER;
}

/* Ends the grant of a connected member that has withdrawn its vote, unless it has an extended lease. */
static void end_of_vote(struct member *member)
{
    member->vote.withdrawing = false;
    if (member->grant.state == GRANT_HELD && member->grant.extended_s == 0)
        member->grant.state = GRANT_NONE;
}

void delivery_on_confirmation(struct arbiter *a, struct session *session, uint32_t seq)
{
    struct member *member = session->member;

    if (!member->vote.unconfirmed || seq != member->vote.seq)
        return;
    member->vote.unconfirmed = false;
    if (extended_on_confirmation(a, session->cluster, member))
        conclude(a, session->cluster);
    if (member->vote.verdict != WIRE_VOTE_NACK)
        return;
    if (a->settings.strict && member->reported.has_quorum && member->reported.quorate) {
        member->vote.withdrawing = true;
        member->vote.withdrawing_until_ms = a->now_ms + WITHDRAWING_MS_MAX;
        delivery_evaluate(a, session->cluster);
        return;
    }
    end_of_vote(member);
    if (session->cluster->phase == CLUSTER_WAITING)
        delivery_evaluate(a, session->cluster);
    else
        record_prune(a, session->cluster);
}

void delivery_on_inquorate(struct arbiter *a, struct session *session)
{
    struct deadline *deadline = &session->cluster->deadline;
    uint64_t at_ms = incumbent_deadline_ms(session->cluster, a->now_ms);

    if (at_ms != ARBITER_NEVER && (deadline->index == 0 || at_ms < deadline->at_ms))
        deadline_set(&a->deadlines, deadline, at_ms);
    if (!session->member->vote.withdrawing)
        return;
    end_of_vote(session->member);
    if (session->cluster->phase == CLUSTER_WAITING)
        delivery_evaluate(a, session->cluster);
    else
        record_prune(a, session->cluster);
}

/*
 * Warns if a winner has lost quorum while it waited for another node's grant to expire.
 *
 * The vote of upstream's device can outlive the device by 2.25 heartbeat intervals. Meanwhile, the survivor's
 * votequorum waits for the new vote, but only for quorum.device.sync_timeout. If that timeout is too short,
 * the survivor loses quorum until its ACK arrives.
 */
void delivery_advise_on_timeouts(struct arbiter *a, struct session *session)
{
    struct cluster *cluster = session->cluster;
    uint32_t longest_ms = 0;

    if (cluster->phase != CLUSTER_WAITING || cluster->warning[0] != '\0' ||
        !member_awaits_ack(cluster, session->member))
        return;
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (m->grant.state == GRANT_EXPIRING && m->grant.lease_ms > longest_ms)
            longest_ms = m->grant.lease_ms;
    if (longest_ms == 0)
        return;
    snprintf(
        cluster->warning, sizeof(cluster->warning),
        "node %u lost quorum while it was waiting for a dead node's vote to expire. To prevent this, set "
        "quorum.device.sync_timeout to %u or more, or see SBD in corosync-qnetd(8)",
        session->member->node_id, longest_ms);
    emit_cluster_note(a, LOG_WARNING, cluster, 0, "%s", cluster->warning);
}

/*
 * Sends the NACK again. Votequorum can bring back a vote that the device has just withdrawn
 * (docs/spec/observed.md). No arbiter can prevent that, but a repeated NACK makes the device poll at once
 * instead of seconds later. If the winners have not been sent ACK yet, they wait for the withdrawal.
 */
void delivery_on_relapse(struct arbiter *a, struct session *session)
{
    struct cluster *cluster = session->cluster;
    bool undecided = cluster->phase == CLUSTER_WAITING || cluster->phase == CLUSTER_PERSISTING;

    if (undecided && node_set_has(&cluster->granted.nodes, session->member->node_id))
        session->member->grant.state = GRANT_HELD;
    /* Log only the first relapse, because a node with extra votes may stay quorate without the arbiter's. */
    if (!session->member->vote.relapsed)
        emit_decision(
            a, cluster,
            fields_of("decided=%s node=%u", cause_decided_names[DECIDED_NACK_AGAIN], session->member->node_id)
                .line,
            "node %u reports that it is quorate although it was sent NACK: sending NACK again",
            session->member->node_id);
    session->member->vote.relapsed = true;
    session->member->vote.is_due = true;
    delivery_evaluate(a, cluster);
}

/* Works out when the ordinary vote of a member that has just disconnected ends. */
static void start_expiry(const struct arbiter *a, const struct cluster *cluster, struct member *member,
                         enum arbiter_disconnect how)
{
    struct grant *grant = &member->grant;
    uint64_t lease_end_ms = lease_expiry_ms(member, &a->settings, cluster->algorithm, how, a->now_ms);

    if (grant->state == GRANT_EXPIRING) {
        /*
         * The node reconnected, and left without a report. Prolong its grant only if it runs upstream's
         * device. Our device renews its lease only after a verdict.
         */
        if (!member->is_our_device)
            grant->cast_until_ms = MAX(grant->cast_until_ms, lease_end_ms);
    } else if (grant->state == GRANT_HELD && lease_end_ms != 0) {
        grant->cast_until_ms = lease_end_ms;
        grant->until_ms = lease_end_ms + lease_withdrawal_ms(member, cluster->algorithm);
        node_set_move(&grant->ring, &member->reported.membership);
    } else {
        grant->cast_until_ms = grant->until_ms = 0;
    }
    /*
     * If the node has not yet reported losing quorum, keep its grant until that report would have been due.
     * Its votequorum keeps running without the device.
     */
    if (grant->state == GRANT_HELD && member->vote.withdrawing)
        grant->cast_until_ms = MAX(grant->cast_until_ms, member->vote.withdrawing_until_ms);
    grant->until_ms = MAX(grant->until_ms, MAX(grant->cast_until_ms, a->now_ms));
    grant->lease_ms = MAX(lease_bound_ms(member, &a->settings), (uint32_t)(grant->until_ms - a->now_ms));
}

void delivery_on_departure(struct arbiter *a, struct cluster *cluster, struct member *member,
                           enum arbiter_disconnect how)
{
    agreement_interrupt(cluster);
    extended_on_departure(a, cluster, member, how);
    if (how == ARBITER_GONE_CLOSE_NOTIFY)
        stale_on_shutdown(a, cluster, member);
    start_expiry(a, cluster, member, how);
    member->conn = 0;
    /*
     * Forget these sets when the last node disconnects. The nodes could go on with a spare arbiter, and the
     * sets would then be out of date.
     */
    if (--cluster->connected_count == 0) {
        node_set_fini(&cluster->confirmed_off);
        node_set_fini(&cluster->superseded);
    }
    if (grant_end_ms(&member->grant) <= a->now_ms) {
        cluster->expiring_count -= member->grant.state == GRANT_EXPIRING;
        cluster_remove_member(cluster, member);
        return;
    }
    cluster->expiring_count += member->grant.state != GRANT_EXPIRING;
    member->grant.state = GRANT_EXPIRING;
    member_forget_connection(member);
}

/* Ends the grants that have expired. Returns whether there were any. */
static bool drop_expired_grants(struct arbiter *a, struct cluster *cluster)
{
    struct member *next;
    bool ended = false;

    for (struct member *m = cluster->members; m != NULL; m = next) {
        next = m->next;
        if (m->grant.state == GRANT_EXPIRING && m->grant.until_ms <= a->now_ms)
            m->grant.lease_ms = 0;
        if (m->grant.state != GRANT_EXPIRING || grant_end_ms(&m->grant) > a->now_ms)
            continue;
        m->grant.state = GRANT_NONE;
        extended_end(m);
        m->grant.restored = false;
        cluster->expiring_count--;
        ended = true;
        emit_cluster_note(a, LOG_INFO, cluster, m->node_id, "its vote must have expired");
        if (m->conn == 0)
            cluster_remove_member(cluster, m);
    }
    return ended;
}

static void end_withdrawals(struct arbiter *a, struct cluster *cluster)
{
    for (struct member *m = cluster->members; m != NULL; m = m->next)
        if (m->vote.withdrawing && a->now_ms >= m->vote.withdrawing_until_ms)
            end_of_vote(m);
}

void delivery_on_deadline(struct arbiter *a, struct cluster *cluster)
{
    end_withdrawals(a, cluster);
    if (drop_expired_grants(a, cluster) && cluster->connected_count == 0) {
        conclude(a, cluster);
        registry_collect(a, cluster);
        return;
    }
    if (cluster->phase == CLUSTER_PERSISTING && a->now_ms >= cluster->record.retry_ms)
        cluster->record.retry_ms = ARBITER_NEVER;
    delivery_evaluate(a, cluster);
}
