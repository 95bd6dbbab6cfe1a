/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides which node to expel when two members have not heard each other by the consensus timeout, and no
 * survey settles it. That happens if one of them is just returning, or if some nodes run upstream's daemon.
 *
 * Each of the two accuses the other, by naming it as failed in its JOIN. In plain Totem the other nodes
 * believe both accusations, and are then accused in turn, so healthy nodes are expelled. The rules here expel
 * a single node instead (docs/design/ring.md).
 *
 * They are safe because a node is expelled only after a whole consensus timeout, or after its own JOIN has
 * shown that it no longer serves the old ring.
 */
#include "core/totem/machine.h"

/*
 * Our nodes take turns to accuse a silent member. A turn lasts the consensus timeout divided by this number,
 * and must be longer than a datagram's transit time.
 */
#define TURNS_PER_TIMEOUT 64

/* ---- latecomers: healthy members answer as soon as the ring breaks ---- */

uint32_t blame_punctual_ms(const struct totem *m)
{
    return m->settings.consensus_ms / 3;
}

static bool is_late_by_now(const struct totem *m)
{
    return m->state != TOTEM_OPERATIONAL && m->now_ms - m->blame.since_ms > blame_punctual_ms(m);
}

static bool was_isolated(const struct totem *m)
{
    return is_late_by_now(m) && m->blame.punctual.count == 1 && m->members.count > 2;
}

void blame_on_gather(struct totem *m)
{
    struct blame *b = &m->blame;

    b->wait = WAIT_CONSENSUS;
    if (m->state != TOTEM_OPERATIONAL && m->state != TOTEM_RECOVERY)
        return;
    b->since_ms = m->now_ms;
    b->doubted_ms = TOTEM_NEVER;
    totem_nodes_set_one(&b->punctual, m->me);
    totem_nodes_set_one(&b->answered, m->me);
}

void blame_on_answer(struct totem *m, uint32_t sender)
{
    struct blame *b = &m->blame;

    if (!totem_nodes_has(&m->members, sender) || totem_nodes_has(&b->answered, sender))
        return;
    /* This isolated node's first link is back. Give its other links a whole timeout to follow. */
    if (was_isolated(m) && b->answered.count == 1 && timer_armed(m, TIMER_CONSENSUS))
        timer_arm(m, TIMER_CONSENSUS, m->settings.consensus_ms);
    totem_nodes_add(&b->answered, sender);
    if (!is_late_by_now(m))
        totem_nodes_add(&b->punctual, sender);
}

static bool accuses_punctual(const struct totem *m, const struct totem_nodes *failed)
{
    for (uint32_t i = 0; i < failed->count; i++) {
        if (totem_nodes_has(&m->blame.punctual, failed->ids[i]) &&
            !totem_nodes_has(&m->failed, failed->ids[i]))
            return true;
    }
    return false;
}

/* ---- beside upstream nodes ---- */

static bool reports(const struct totem *m, uint32_t node_id)
{
    return (survey_find(&m->survey, node_id) & m->survey.live) != 0;
}

/* Returns whether an upstream member (which sends no reports) agrees with our lists, and was heard lately. */
static bool has_upstream_witness(const struct totem *m)
{
    for (uint32_t i = 0; i < m->heard_count; i++) {
        const struct heard *heard = &m->heard[i];

        if (totem_nodes_has(&m->blame.punctual, heard->node_id) &&
            totem_nodes_has(&m->consensus, heard->node_id) && !reports(m, heard->node_id) &&
            m->now_ms - heard->at_ms < m->settings.token_ms)
            return true;
    }
    return false;
}

static bool is_mixed(const struct totem *m)
{
    return m->survey.live != 0 && !m->survey.overflowed &&
           ((m->survey.flags & TOTEM_ROW_INCOMPLETE) || has_upstream_witness(m));
}

bool blame_misses_member(const struct totem *m)
{
    struct totem_nodes awaited;

    totem_nodes_subtract(&awaited, &m->members, &m->failed);
    return m->state != TOTEM_OPERATIONAL && !totem_nodes_is_subset(&awaited, &m->blame.answered);
}

/*
 * Returns whether only this node cannot hear some upstream member, while a second upstream member, the
 * witness, can. The witness would invite that member for ever, so the ring can settle only without this node.
 */
static bool is_in_the_way(const struct totem *m)
{
    const struct survey *s = &m->survey;
    struct totem_nodes missing;

    for (uint32_t i = 1; i < s->count; i++) {
        if ((s->live & SURVEY_BIT(i)) && (s->nodes[i].flags & TOTEM_ROW_MISSING))
            return false;
    }
    totem_nodes_subtract(&missing, &m->proc, &m->failed);
    totem_nodes_subtract(&missing, &missing, &m->consensus);
    return missing.count == 1 && blame_misses_member(m) && !reports(m, missing.ids[0]) &&
           has_upstream_witness(m);
}

/*
 * Returns how long this node waits before it accuses. Upstream nodes go first, with time to repeat their JOIN
 * once. Our nodes follow, from the highest ID down.
 */
static uint32_t turn_ms(const struct totem *m)
{
    uint32_t turn = 0;

    for (uint32_t i = 0; i < m->members.count; i++)
        turn += m->members.ids[i] > m->me;
    return 2 * m->settings.join_ms + turn * (m->settings.consensus_ms / TURNS_PER_TIMEOUT);
}

static bool is_upstream_non_member(const struct totem *m, uint32_t node_id)
{
    return !totem_nodes_has(&m->members, node_id) && !reports(m, node_id);
}

/*
 * Returns whether the sender accuses another upstream node that has a lower ID, while both are outside our
 * ring. Two such nodes can accuse each other for ever, even on a healthy network, and neither agrees with us
 * meanwhile. Expelling the node with the higher ID ends that, and lets the other join the ring.
 */
static bool is_in_a_feud(const struct totem *m, uint32_t sender, const struct totem_nodes *failed)
{
    if (!is_late_by_now(m) || !is_mixed(m) || !is_upstream_non_member(m, sender))
        return false;
    for (uint32_t i = 0; i < m->heard_count; i++) {
        const uint32_t id = m->heard[i].node_id;

        if (id < sender && totem_nodes_has(failed, id) && !totem_nodes_has(&m->failed, id) &&
            is_upstream_non_member(m, id) && m->heard[i].at_ms >= m->blame.since_ms)
            return true;
    }
    return false;
}

/*
 * Returns whether an upstream node is present besides the accuser and the accused. Such a node believes
 * whichever of the two it hears first.
 */
static bool has_third_upstream(const struct totem *m)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < m->blame.punctual.count; i++)
        count += !reports(m, m->blame.punctual.ids[i]);
    return count > 2;
}

/* ---- which node is expelled ---- */

enum blamed blame_on_join(const struct totem *m, uint32_t sender, const struct totem_nodes *failed)
{
    const bool accuses_me = totem_nodes_has(failed, m->me);
    struct totem_nodes believers;

    if (is_in_a_feud(m, sender, failed))
        return BLAME_SENDER;
    if (!is_late_by_now(m) || !totem_nodes_has(&m->members, sender))
        return accuses_me ? BLAME_SENDER : BLAME_ACCUSED;
    if (!totem_nodes_has(&m->blame.punctual, sender) && !was_isolated(m) && accuses_punctual(m, failed))
        return BLAME_SENDER;
    if (!accuses_me)
        return BLAME_ACCUSED;
    /* If most members follow the sender, an accusation in return could only split them. */
    totem_nodes_subtract(&believers, &m->members, failed);
    totem_nodes_subtract(&believers, &believers, &m->failed);
    return 2 * believers.count > m->members.count ? BLAME_ME : BLAME_SENDER;
}

/*
 * In a ring with upstream nodes, this node waits for its turn before it accuses. That does not delay the
 * expulsion of a dead node, because upstream members accuse without waiting.
 */
enum blamed blame_on_timeout(struct totem *m)
{
    struct blame *b = &m->blame;

    if (!is_mixed(m) || !blame_misses_member(m) || 2 * m->consensus.count <= m->members.count)
        return BLAME_ACCUSED;
    if (b->wait == WAIT_CONSENSUS) {
        b->wait = WAIT_TURN;
        timer_arm(m, TIMER_CONSENSUS, turn_ms(m));
        return BLAME_NOBODY;
    }
    if (!is_in_the_way(m))
        return BLAME_ACCUSED;
    if (b->wait == WAIT_WITNESS)
        return BLAME_ME;
    /*
     * Before leaving, wait once more. If the missing member has died since the witness last heard it, the
     * witness will accuse it within this time.
     */
    b->wait = WAIT_WITNESS;
    timer_arm(m, TIMER_CONSENSUS, m->settings.token_ms + m->settings.consensus_ms / 4);
    return BLAME_NOBODY;
}

/*
 * Upstream nodes neither take turns to accuse nor leave voluntarily. So if an upstream node accuses a member
 * that has answered us, we give the accused a moment to speak first. We do so if the accused runs our core,
 * or has a lower ID than the accuser. The rule about IDs does not apply if a third upstream node is present,
 * because we could end up on a different side than that node.
 */
bool blame_doubts(struct totem *m, uint32_t sender, const struct totem_nodes *failed)
{
    struct blame *b = &m->blame;

    if (!is_late_by_now(m) || !is_mixed(m) || reports(m, sender) || !totem_nodes_has(&b->punctual, sender) ||
        totem_nodes_has(failed, sender) || totem_nodes_has(failed, m->me))
        return false;
    for (uint32_t i = 0; i < failed->count; i++) {
        const uint32_t accused = failed->ids[i];

        if (totem_nodes_has(&b->punctual, accused) && !totem_nodes_has(&m->failed, accused) &&
            (reports(m, accused) || (accused < sender && !has_third_upstream(m)))) {
            if (b->doubted_ms == TOTEM_NEVER)
                b->doubted_ms = m->now_ms;
            return m->now_ms - b->doubted_ms < m->settings.join_ms / 2;
        }
    }
    return false;
}
