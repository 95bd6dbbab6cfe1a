/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Handles a network with broken paths when some nodes, usually upstream's, send no survey reports. parting.c
 * then cannot choose which nodes stay together, so the membership protocol does. If attempts to merge keep
 * failing, the next one is put off, for longer each time:
 *  - if a majority ring keeps forming without a node that it can hear, it ignores that node;
 *  - if a node keeps being left out by the majority, it withdraws. It ignores the majority, and sends nothing
 *    but survey reports, because upstream nodes would react to anything else.
 *
 * Both end early if the majority gathers for another reason, or if a path comes back. As in parting.c, the
 * membership protocol sees nothing but lost datagrams.
 */
#include "core/totem/machine.h"

/* The backoff begins after this many failed attempts to merge in a row. */
#define FUTILE_MIN 3
/* The first backoff lasts DELAY_TIMEOUTS consensus timeouts, and doubles at most DOUBLINGS_MAX times. */
#define DELAY_TIMEOUTS 8
#define DOUBLINGS_MAX 2

/* Returns whether `count` is more than half of the nodes that this node has ever heard. */
static bool is_majority(const struct totem *m, uint32_t count)
{
    return 2 * count > m->heard_count;
}

static bool is_surveyed(const struct survey *s, uint32_t node_id)
{
    return !(s->flags & TOTEM_ROW_INCOMPLETE) && (survey_find(s, node_id) & (s->live | s->ignored)) != 0;
}

/*
 * Returns whether the attempt to merge that was counted at `counted_ms` is still going on. One attempt can
 * cause many JOINs and many short-lived rings.
 */
static bool is_same_attempt(const struct totem *m, uint64_t counted_ms)
{
    return m->now_ms - counted_ms < m->settings.consensus_ms / 2;
}

/* Starts a backoff if `count`, the number of failed attempts to merge, is high enough. */
static void put_off(struct totem *m, uint32_t count, bool withdraws)
{
    uint32_t doublings;

    if (count < FUTILE_MIN)
        return;
    doublings = count - FUTILE_MIN < DOUBLINGS_MAX ? count - FUTILE_MIN : DOUBLINGS_MAX;
    m->backoff.until_ms = m->now_ms + ((uint64_t)m->settings.consensus_ms * DELAY_TIMEOUTS << doublings);
    m->backoff.withdraws = withdraws;
    m->counters.partings++;
}

void backoff_on_ring(struct totem *m, bool is_same)
{
    struct backoff *b = &m->backoff;
    uint32_t left_out = 0;

    if (!is_same)
        b->futile_rings = 0;
    if (m->members.count == 1)
        return;
    b->exclusions = 0;
    for (uint32_t i = 0; i < m->heard_count; i++) {
        struct heard *heard = &m->heard[i];

        heard->is_avoided = heard->at_ms >= m->gather_ms && !totem_nodes_has(&m->members, heard->node_id) &&
                            !is_surveyed(&m->survey, heard->node_id);
        if (heard->is_avoided)
            left_out = heard->node_id;
    }
    if (left_out == 0 || !is_majority(m, m->members.count))
        return;
    if (b->futile_rings > 0 && is_same_attempt(m, b->futile_ms)) {
        put_off(m, b->futile_rings, false);
        return;
    }
    b->futile_ms = m->now_ms;
    put_off(m, ++b->futile_rings, false);
    if (b->futile_rings == FUTILE_MIN)
        act_note(m, LOG_WARNING,
                 "node %u can send to this node, but no ring forms with it: continuing without node %u and "
                 "trying less often. Check that it reaches all nodes",
                 left_out, left_out);
}

/* Records that a majority is about to form a ring without this node. If that keeps happening, withdraws. */
static void on_excluded(struct totem *m, uint64_t ring_seq)
{
    struct backoff *b = &m->backoff;

    if (ring_seq == b->excluded_seq || is_same_attempt(m, b->excluded_ms))
        return;
    b->excluded_seq = ring_seq;
    b->excluded_ms = m->now_ms;
    for (uint32_t i = 0; i < m->heard_count; i++)
        m->heard[i].is_avoided = m->now_ms - m->heard[i].at_ms < m->settings.consensus_ms;
    put_off(m, ++b->exclusions, true);
    if (b->exclusions == FUTILE_MIN)
        act_note(m, LOG_WARNING,
                 "the majority keeps forming rings without this node: staying alone and trying less often. "
                 "Check that this node reaches all others");
}

void backoff_on_join(struct totem *m, const struct totem_join *join, const struct totem_nodes *proc,
                     const struct totem_nodes *failed)
{
    struct totem_nodes others;

    if (join->system_from == m->me)
        return;
    totem_nodes_subtract(&others, proc, failed);
    totem_nodes_remove(&others, m->me);
    if (!is_majority(m, others.count) || !totem_nodes_has(proc, m->me)) {
        /*
         * This JOIN is not the majority's reaction to our last attempt. The majority may have lost a member,
         * so stop withdrawing.
         */
        if (backoff_is_silent(m))
            backoff_end(m);
    } else if (totem_nodes_has(failed, m->me) && !backoff_is_active(m) &&
               !is_surveyed(&m->survey, join->system_from) &&
               (m->state != TOTEM_OPERATIONAL || m->members.count == 1)) {
        on_excluded(m, join->ring_seq);
    }
}

void backoff_end(struct totem *m)
{
    m->backoff.until_ms = 0;
}

bool backoff_is_active(const struct totem *m)
{
    return m->backoff.until_ms > m->now_ms;
}

bool backoff_is_silent(const struct totem *m)
{
    return backoff_is_active(m) && m->backoff.withdraws;
}

/*
 * Returns whether this node has just been excluded, and is still synchronising its own ring. It ignores the
 * majority meanwhile. Otherwise its clients might not learn of the lost quorum until the next attempt to
 * merge has failed too.
 */
static bool is_telling_clients(const struct totem *m)
{
    return m->backoff.exclusions > 0 && m->state == TOTEM_OPERATIONAL && m->waiting &&
           m->now_ms - m->backoff.excluded_ms < 3 * (uint64_t)m->settings.consensus_ms;
}

bool backoff_ignores(const struct totem *m, uint32_t node_id)
{
    if (!(backoff_is_active(m) || is_telling_clients(m)) || node_id == m->me)
        return false;
    for (uint32_t i = 0; i < m->heard_count; i++) {
        if (m->heard[i].node_id == node_id)
            return m->heard[i].is_avoided;
    }
    return false;
}
