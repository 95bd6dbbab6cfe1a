/* SPDX-License-Identifier: BSD-3-Clause */
#include <string.h>

#include "common/base/array.h"
#include "core/totem/machine.h"

/* A node that is about to agree does so within this many JOIN intervals. */
#define HURRY_JOINS 2

static void send_join(struct totem *m, uint64_t ring_seq)
{
    struct totem_join *join = &m->sending.u.join;

    m->sending.header.type = TOTEM_JOIN;
    join->system_from = m->me;
    join->ring_seq = ring_seq;
    join->proc_count = m->proc.count;
    join->failed_count = m->failed.count;
    memcpy(join->proc, m->proc.ids, m->proc.count * sizeof(join->proc[0]));
    memcpy(join->failed, m->failed.ids, m->failed.count * sizeof(join->failed[0]));
    act_multicast(m, m->me, true);
}

void membership_send_join(struct totem *m)
{
    send_join(m, m->ring.seq);
}

void membership_gather(struct totem *m, const char *why)
{
    static const enum timer stopped[] = {
        TIMER_TOKEN_RETRANSMIT, TIMER_TOKEN_LOSS, TIMER_TOKEN_WARNING, TIMER_MERGE, TIMER_HOLD,
        TIMER_HEARTBEAT};

    for (size_t i = 0; i < ARRAY_COUNT(stopped); i++)
        timer_stop(m, stopped[i]);
    if (m->state != TOTEM_GATHER)
        act_note(m, LOG_NOTICE, "gathering the members of a new ring: %s", why);
    blame_on_gather(m);
    if (m->state == TOTEM_RECOVERY)
        recovery_abandon(m);
    if (m->state == TOTEM_OPERATIONAL) {
        m->gather_ms = m->now_ms;
        survey_on_gather(m);
        backoff_end(m);
    }
    m->delay.kind = DELAY_NONE;
    m->state = TOTEM_GATHER;
    m->counters.entered[TOTEM_GATHER]++;
    m->counters.gathers_in_a_row++;
    m->token_held = false;
    totem_nodes_add(&m->proc, m->me);
    totem_nodes_set_one(&m->consensus, m->me);
    if (m->settings.send_join_ms == 0)
        membership_send_join(m);
    else if (!timer_armed(m, TIMER_SEND_JOIN))
        timer_arm(m, TIMER_SEND_JOIN, m->random % (m->settings.send_join_ms + 1));
    timer_arm(m, TIMER_JOIN, m->settings.join_ms);
    timer_arm(m, TIMER_CONSENSUS, m->settings.consensus_ms);
}

void membership_on_join_timer(struct totem *m)
{
    if (m->state != TOTEM_GATHER)
        return;
    if (m->settings.send_join_ms == 0)
        membership_send_join(m);
    else if (!timer_armed(m, TIMER_SEND_JOIN))
        timer_arm(m, TIMER_SEND_JOIN, m->random % (m->settings.send_join_ms + 1));
    timer_arm(m, TIMER_JOIN, m->settings.join_ms);
}

/* Returns whether all candidates that have not failed agree with our lists. */
static bool have_consensus(const struct totem *m)
{
    for (uint32_t i = 0; i < m->proc.count; i++) {
        uint32_t id = m->proc.ids[i];

        if (!totem_nodes_has(&m->failed, id) && !totem_nodes_has(&m->consensus, id))
            return false;
    }
    return true;
}

static uint32_t lowest_candidate(const struct totem *m)
{
    for (uint32_t i = 0; i < m->proc.count; i++) {
        if (!totem_nodes_has(&m->failed, m->proc.ids[i]))
            return m->proc.ids[i];
    }
    return 0;
}

/* Finds or adds the record of a node. Returns NULL if the table is full. */
static struct heard *heard_of(struct totem *m, uint32_t node_id)
{
    for (uint32_t i = 0; i < m->heard_count; i++) {
        if (m->heard[i].node_id == node_id)
            return &m->heard[i];
    }
    if (m->heard_count == TOTEM_NODES_MAX)
        return NULL;
    m->heard[m->heard_count] = (struct heard){.node_id = node_id};
    return &m->heard[m->heard_count++];
}

static void give_up(struct totem *m, uint32_t node_id)
{
    struct heard *heard = heard_of(m, node_id);

    if (totem_nodes_has(&m->failed, node_id))
        return;
    totem_nodes_add(&m->failed, node_id);
    if (heard != NULL)
        heard->given_up_seq = heard->ring_seq;
}

/* Marks every candidate that has not agreed with our lists as failed. */
static void give_up_silent(struct totem *m)
{
    struct totem_nodes silent;

    totem_nodes_subtract(&silent, &m->proc, &m->consensus);
    for (uint32_t i = 0; i < silent.count; i++) {
        struct heard *heard = heard_of(m, silent.ids[i]);

        give_up(m, silent.ids[i]);
        if (heard != NULL)
            heard->given_up = true;
    }
}

/* Schedules this node to continue alone, as soon as no other node can still be in a working ring with it. */
static void retreat(struct totem *m)
{
    m->deadlines_ms[TIMER_RETREAT] = m->blame.since_ms + m->settings.consensus_ms;
    if (m->deadlines_ms[TIMER_RETREAT] < m->now_ms)
        timer_arm(m, TIMER_RETREAT, 0);
}

/*
 * Declares all other nodes failed in one JOIN. That turns nobody against a third node: a receiver that finds
 * itself listed as failed only drops the sender, and ignores the rest of the list.
 */
void membership_on_retreat_timer(struct totem *m)
{
    for (uint32_t i = 0; i < m->proc.count; i++) {
        if (m->proc.ids[i] != m->me)
            give_up(m, m->proc.ids[i]);
    }
    /*
     * Also send a JOIN with the next ring's number. Nodes that already wait for that ring's commit token
     * would ignore a JOIN with an older number.
     */
    if (m->blame.wait == WAIT_WITNESS)
        send_join(m, m->ring_seq_max + RING_SEQ_INCREMENT);
    membership_gather(m, "the others continue without this node");
}

void membership_on_consensus_timer(struct totem *m)
{
    enum blamed blamed;

    if (m->state != TOTEM_GATHER)
        return;
    blamed = have_consensus(m) ? BLAME_ACCUSED : blame_on_timeout(m);
    if (blamed == BLAME_NOBODY)
        return;
    m->counters.consensus_timeouts++;
    parting_on_giving_up(m);
    if (have_consensus(m)) {
        /*
         * All nodes agree, but the commit token has not arrived. Forget the agreement, and wait one token
         * timeout for the nodes to confirm it again.
         */
        totem_nodes_set_one(&m->consensus, m->me);
        timer_arm(m, TIMER_TOKEN_LOSS, m->settings.token_ms);
        return;
    }
    if (blamed == BLAME_ME) {
        act_note(
            m, LOG_WARNING,
            "only this node does not hear one of the members: continuing alone, so that the others can stay "
            "together. Check that all nodes reach this one");
        membership_on_retreat_timer(m);
        return;
    }
    give_up_silent(m);
    act_note(m, LOG_NOTICE, "not all candidates answered within %u ms: continuing without them",
             m->settings.consensus_ms);
    membership_gather(m, "consensus timeout");
}

void membership_on_token_lost(struct totem *m, const char *how, uint32_t timeout_ms)
{
    m->counters.token_lost[m->state]++;
    switch (m->state) {
    case TOTEM_OPERATIONAL:
        act_note(m, LOG_WARNING,
                 "A processor failed, forming new configuration: token timed out (%ums), waiting %ums for "
                 "consensus.",
                 timeout_ms, m->settings.consensus_ms);
        membership_gather(m, how);
        break;
    case TOTEM_GATHER:
        parting_on_giving_up(m);
        if (!have_consensus(m))
            give_up_silent(m);
        membership_gather(m, how);
        break;
    case TOTEM_COMMITTING:
        membership_gather(m, "the commit token was lost");
        break;
    case TOTEM_RECOVERY:
        membership_gather(m, "the token was lost during recovery");
        break;
    case TOTEM_LEFT:
        break;
    }
}

/*
 * Records that the sender's lists equal ours, and creates the commit token if that completes the consensus
 * and it is our turn to do so. The agreement counts even if we have only just learnt the lists from this
 * JOIN. (Upstream's daemon waits for the next JOIN in that case.)
 */
static void agree(struct totem *m, bool is_leave, uint32_t sender)
{
    if (!is_leave)
        totem_nodes_add(&m->consensus, sender);
    if (!have_consensus(m))
        return;
    if (m->failed_to_receive) {
        m->failed_to_receive = false;
        totem_nodes_set_one(&m->proc, m->me);
        totem_nodes_clear(&m->failed);
        commit_create(m);
    } else if (lowest_candidate(m) == m->me) {
        commit_create(m);
    }
}

static void give_up_all(struct totem *m, const struct totem_nodes *nodes)
{
    for (uint32_t i = 0; i < nodes->count; i++)
        give_up(m, nodes->ids[i]);
}

/*
 * Handles the failed list of a node outside our ring. If it names a node that we declared failed earlier and
 * have not heard since, we declare that node failed again without waiting.
 *
 * This goes beyond docs/spec/totem-protocol.md section 7.2. Without it, nodes whose timers are out of step
 * would give up on the same dead node at different times, and would separate and merge over and over.
 */
static void give_up_again(struct totem *m, const struct totem_nodes *failed)
{
    for (uint32_t i = 0; i < m->heard_count; i++) {
        if (m->heard[i].given_up && totem_nodes_has(failed, m->heard[i].node_id))
            give_up(m, m->heard[i].node_id);
    }
}

void membership_on_ring(struct totem *m)
{
    for (uint32_t i = 0; i < m->heard_count; i++)
        if (m->heard[i].shared_seq == m->old_ring.seq)
            m->heard[i].shared_ms = m->now_ms;
    for (uint32_t i = 0; i < m->members.count; i++) {
        struct heard *heard = heard_of(m, m->members.ids[i]);

        if (heard == NULL)
            continue;
        heard->given_up = false; /* it is alive, even if only other nodes have heard it */
        heard->shared_seq = m->ring.seq;
    }
}

/*
 * Merges a JOIN's lists into ours. The sender's candidates are added, and also its failed nodes if it was in
 * our last ring. If none of that is new, no JOIN is sent: two nodes that cannot agree would answer each other
 * for ever, and postpone the timeout that separates them.
 */
static void learn(struct totem *m, uint32_t sender, const struct totem_nodes *proc,
                  const struct totem_nodes *failed)
{
    uint32_t candidates = m->proc.count;
    uint32_t given_up = m->failed.count;
    const enum blamed blamed = blame_on_join(m, sender, failed);

    totem_nodes_unite(&m->proc, proc);
    if (blamed == BLAME_ME)
        retreat(m);
    else if (blamed == BLAME_SENDER)
        give_up(m, sender);
    else if (totem_nodes_has(&m->members, sender))
        give_up_all(m, failed);
    else
        give_up_again(m, failed);
    if (m->state != TOTEM_GATHER || m->proc.count != candidates || m->failed.count != given_up)
        membership_gather(m, "a node reports other members");
}

/*
 * Returns whether the node sent this datagram before the last ring that we formed together. If so, the
 * datagram is out of date, especially its list of failed nodes.
 *
 * We compare with a ring that was really formed, not with a number that some datagram claimed. Otherwise one
 * wrong, high number would make all later JOINs of that node look old.
 *
 * A node may lose its stored ring number, so we forget the shared ring one token timeout after we have
 * completed the next ring. By then our services have left the shared ring too. If we forgot it sooner,
 * delayed JOINs could keep us gathering, and quorate, while the others go on without us.
 */
static bool was_overtaken(struct totem *m, uint32_t node_id, uint64_t ring_seq)
{
    struct heard *heard = heard_of(m, node_id);

    if (heard == NULL)
        return false;
    heard->given_up = false;
    heard->at_ms = m->now_ms;
    if (ring_seq < heard->shared_seq &&
        (totem_nodes_has(&m->members, node_id) || m->now_ms - heard->shared_ms < m->settings.token_ms))
        return true;
    if (ring_seq >= heard->shared_seq)
        heard->shared_ms = m->now_ms;
    heard->ring_seq = ring_seq;
    return false;
}

/*
 * Returns whether some member has not agreed yet. Such a member may be healthy, and only waiting for a commit
 * token that was dropped.
 */
static bool awaits_member(const struct totem *m)
{
    struct totem_nodes awaited;

    totem_nodes_subtract(&awaited, &m->members, &m->failed);
    return !totem_nodes_is_subset(&awaited, &m->consensus);
}

/*
 * Shortens the consensus timeout if our attempt excludes a node that has come back. That node must have been
 * in a ring since we declared it failed, and must now be gathering and willing to accept us. We end our
 * pointless attempt early, so that we gather again while the other node still does.
 *
 * This goes beyond docs/spec/totem-protocol.md section 7.3. Without it, two nodes whose timers are out of
 * step would keep declaring each other failed in turn.
 */
static void hurry_if_useless(struct totem *m, const struct totem_join *join, const struct totem_nodes *proc,
                             const struct totem_nodes *failed)
{
    const struct heard *heard = heard_of(m, join->system_from);
    uint64_t at_ms = m->now_ms + HURRY_JOINS * (uint64_t)m->settings.join_ms;

    if (m->state != TOTEM_GATHER || heard == NULL || join->ring_seq <= heard->given_up_seq ||
        !totem_nodes_has(&m->failed, join->system_from) || !totem_nodes_has(proc, m->me) ||
        totem_nodes_has(failed, m->me) || have_consensus(m) || awaits_member(m))
        return;
    if (timer_armed(m, TIMER_CONSENSUS) && m->deadlines_ms[TIMER_CONSENSUS] > at_ms)
        m->deadlines_ms[TIMER_CONSENSUS] = at_ms;
}

/*
 * Returns whether the sender now wants other members than the commit token has, and the token has not reached
 * it yet. The sender's lists only grow, so it will drop that token, and we need not wait for the token
 * timeout. This goes beyond docs/spec/totem-protocol.md section 7.1.
 */
static bool dooms_commit(const struct totem *m, uint32_t sender, const struct totem_nodes *proc,
                         const struct totem_nodes *failed)
{
    struct totem_nodes wanted;

    totem_nodes_subtract(&wanted, proc, failed);
    return m->state == TOTEM_COMMITTING && sender > m->me && totem_nodes_is_subset(&m->proc, proc) &&
           totem_nodes_is_subset(&m->failed, failed) && !totem_nodes_equal(&wanted, &m->new_members);
}

/*
 * Returns whether a non-member has declared this node failed. We ignore its lists, because it is about to
 * form a ring without us, and will merge with us afterwards.
 *
 * This is not in the specification. Upstream's daemon declares the sender failed in return. That delays the
 * merge until the next timeout, and nodes whose timers run in step separate and merge over and over.
 */
static bool is_hostile_non_member(const struct totem *m, uint32_t sender, const struct totem_nodes *failed)
{
    return totem_nodes_has(failed, m->me) && !totem_nodes_has(&m->members, sender);
}

/* Returns whether this JOIN is relevant in the present state (docs/spec/totem-protocol.md section 7.1). */
static bool concerns_me(const struct totem *m, const struct totem_join *join, const struct totem_nodes *proc,
                        const struct totem_nodes *failed)
{
    bool is_old = join->ring_seq < m->ring.seq;

    switch (m->state) {
    case TOTEM_OPERATIONAL:
        return !totem_nodes_has(failed, m->me) &&
               !(totem_nodes_has(&m->members, join->system_from) && is_old);
    case TOTEM_GATHER:
        return !is_hostile_non_member(m, join->system_from, failed);
    case TOTEM_COMMITTING:
    case TOTEM_RECOVERY:
        return totem_nodes_has(&m->new_members, join->system_from) &&
               (!is_old || dooms_commit(m, join->system_from, proc, failed));
    case TOTEM_LEFT:
        return false;
    }
    return false;
}

/*
 * Notes a ring number from a JOIN. Returns false if it is implausibly high. Each such JOIN raises the limit,
 * so a node that really is that far ahead is accepted in the end.
 */
static bool hear_ring_seq(struct totem *m, uint64_t ring_seq)
{
    uint64_t limit = ring_seq_limit(m);

    if (ring_seq > m->ring_seq_max)
        m->ring_seq_max = ring_seq < limit ? ring_seq : limit;
    return ring_seq <= limit;
}

/* Returns whether to treat a node's datagram as lost because of a broken path (parting.c, backoff.c). */
static bool is_ignored(struct totem *m, uint32_t node_id, bool is_join)
{
    survey_on_activity(m, node_id, is_join);
    return parting_ignores(m, node_id) || backoff_ignores(m, node_id);
}

void membership_on_join(struct totem *m, const struct totem_header *header, const struct totem_join *join)
{
    bool is_leave = header->node_id == 0;
    enum totem_state before = m->state;
    struct totem_nodes proc;
    struct totem_nodes failed;

    totem_nodes_assign(&proc, join->proc, join->proc_count);
    totem_nodes_assign(&failed, join->failed, join->failed_count);
    parting_on_join(m, join);
    backoff_on_join(m, join, &proc, &failed);
    if (is_ignored(m, join->system_from, true) || timer_armed(m, TIMER_RETREAT) ||
        blame_doubts(m, join->system_from, &failed))
        return;
    if (!hear_ring_seq(m, join->ring_seq) || was_overtaken(m, join->system_from, join->ring_seq))
        return;
    if (is_leave && totem_nodes_has(&m->members, join->system_from))
        totem_nodes_add(&m->leavers, join->system_from);
    if (!concerns_me(m, join, &proc, &failed)) {
        /*
         * Still count the JOIN as an answer, because the commit token can arrive before a member's first
         * JOIN.
         */
        if (m->state == TOTEM_COMMITTING)
            blame_on_answer(m, join->system_from);
        return;
    }
    if (is_leave)
        act_note(m, LOG_NOTICE, "node %u leaves", join->system_from);
    else
        hurry_if_useless(m, join, &proc, &failed);
    if (!is_hostile_non_member(m, join->system_from, &failed) &&
        !(totem_nodes_is_subset(&proc, &m->proc) && totem_nodes_is_subset(&failed, &m->failed)) &&
        !totem_nodes_has(&m->failed, join->system_from))
        learn(m, join->system_from, &proc, &failed);
    if (m->state != TOTEM_GATHER)
        membership_gather(m, before == TOTEM_OPERATIONAL ? "a node gathers"
                                                         : "a member of the new ring is gathering again");
    blame_on_answer(m, join->system_from);
    if (totem_nodes_equal(&proc, &m->proc) && totem_nodes_equal(&failed, &m->failed))
        agree(m, is_leave, join->system_from);
}

/*
 * Returns whether a datagram is a long-delayed leftover: its ring is one that this node has left, or its
 * sender is a member of our newer ring.
 */
static bool is_of_the_past(const struct totem *m, uint32_t node_id, const struct totem_ring_id *ring)
{
    for (size_t i = 0; i < PAST_RINGS; i++) {
        if (totem_ring_equal(ring, &m->past_rings[i]))
            return true;
    }
    return m->state == TOTEM_OPERATIONAL && totem_nodes_has(&m->members, node_id) && ring->seq < m->ring.seq;
}

void membership_on_foreign(struct totem *m, uint32_t node_id, const struct totem_ring_id *ring,
                           const char *why)
{
    if (is_of_the_past(m, node_id, ring) || is_ignored(m, node_id, false) ||
        was_overtaken(m, node_id, ring->seq))
        return;
    switch (m->state) {
    case TOTEM_OPERATIONAL:
        totem_nodes_add(&m->proc, node_id);
        membership_gather(m, why);
        break;
    case TOTEM_GATHER:
        if (totem_nodes_has(&m->proc, node_id) || !totem_nodes_add(&m->proc, node_id))
            break;
        membership_gather(m, why);
        break;
    case TOTEM_COMMITTING:
    case TOTEM_RECOVERY:
    case TOTEM_LEFT:
        break;
    }
}

void membership_fail_to_receive(struct totem *m)
{
    act_note(m, LOG_ERR,
             "This node misses the ring's messages (%u token visits without progress), so it forms a ring "
             "alone. Check the firewall and the MTU",
             m->aru_unchanged);
    totem_nodes_add(&m->failed, m->me);
    m->failed_to_receive = true;
    membership_gather(m, "failure to receive");
}

void membership_leave(struct totem *m)
{
    struct totem_join *join = &m->sending.u.join;

    m->sending.header.type = TOTEM_JOIN;
    totem_nodes_remove(&m->proc, m->me);
    totem_nodes_remove(&m->failed, m->me);
    if (m->failed.count == TOTEM_NODES_MAX)
        m->failed.count--;
    join->system_from = m->me;
    join->ring_seq = m->ring.seq;
    join->proc_count = m->proc.count;
    join->failed_count = m->failed.count + 1;
    memcpy(join->proc, m->proc.ids, m->proc.count * sizeof(join->proc[0]));
    memcpy(join->failed, m->failed.ids, m->failed.count * sizeof(join->failed[0]));
    /*
     * Put our own ID last, because receivers treat the last entry of the failed list as the node that leaves.
     */
    join->failed[m->failed.count] = m->me;
    act_multicast(m, 0, false);
    m->state = TOTEM_LEFT;
    m->counters.entered[TOTEM_LEFT]++;
    for (int timer = 0; timer < TIMER_COUNT; timer++)
        timer_stop(m, (enum timer)timer);
}
