/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns a half-deaf network, where only some nodes hear each other and Totem forms rings for ever, into a
 * clean partition. From the survey all nodes compute the same groups: first the largest group whose nodes all
 * hear each other (a maximum clique), then the largest such group among the rest, and so on. Each node
 * ignores the nodes outside its group.
 *
 * Ignoring is all that happens here. To the membership protocol it looks like lost datagrams: no timeout is
 * cut short, so its safety does not depend on this file.
 *
 * After any restart or partition, links come up one by one, and the network is half deaf for a moment. So
 * nothing is ignored unless all nodes report, the result has been the same for STABLE_TICKS, and
 *  - members of one ring have lost each other and are about to give each other up anyway, or
 *  - the problem has lasted for DEAF_TIMEOUT_TICKS.
 */
#include "core/totem/machine.h"

#define STABLE_TICKS 4
#define DEAF_TIMEOUT_TICKS (3 * SURVEY_TICKS)

static int size_of(survey_set set)
{
    return __builtin_popcount(set);
}

/* Returns the lowest index in the set, which must not be empty. */
static int first_of(survey_set set)
{
    return __builtin_ctz(set);
}

/* Returns the index of the node with the lowest ID. The set must not be empty. */
static int lowest_of(const struct survey *s, survey_set set)
{
    int lowest = first_of(set);

    for (; set != 0; set &= set - 1) {
        if (s->nodes[first_of(set)].id < s->nodes[lowest].id)
            lowest = first_of(set);
    }
    return lowest;
}

/* Returns the live nodes that do not hear node `index`, or that node `index` does not hear. */
static survey_set conflicts_of(const struct survey *s, int index)
{
    survey_set conflicts = ~s->nodes[index].hears;

    for (uint32_t i = 0; i < s->count; i++) {
        if (!(s->nodes[i].hears & SURVEY_BIT(index)))
            conflicts |= SURVEY_BIT(i);
    }
    return conflicts & s->live & ~SURVEY_BIT(index);
}

/* ---- the groups ---- */

struct search {
    const struct survey *survey;
    survey_set conflicts[TOTEM_REPORT_ROWS_MAX];
    survey_set best;
};

/* Counts the pairs of nodes in the group that already share a ring. */
static int cohesion(const struct survey *s, survey_set group)
{
    int pairs = 0;

    for (survey_set rest = group; rest != 0; rest &= rest - 1)
        pairs += size_of(s->nodes[first_of(rest)].members & group);
    return pairs;
}

/*
 * Returns whether `group` is better than `than`, which must differ from it. The larger group wins. Ties go to
 * the group that changes the existing rings least, and then to the group with the lowest differing ID.
 */
static bool is_better(const struct survey *s, survey_set group, survey_set than)
{
    int lead = size_of(group) - size_of(than);

    if (lead == 0)
        lead = cohesion(s, group) - cohesion(s, than);
    return lead != 0 ? lead > 0 : (group & SURVEY_BIT(lowest_of(s, group ^ than))) != 0;
}

/*
 * Finds the best subgroup without conflicts, by branch and bound. Each step drops either the node with the
 * most conflicts, or all nodes that conflict with it.
 */
static void search_within(struct search *search, survey_set group)
{
    int worst = 0;
    int most = 0;

    if (size_of(group) < size_of(search->best) || group == search->best)
        return;
    for (survey_set rest = group; rest != 0; rest &= rest - 1) {
        int count = size_of(search->conflicts[first_of(rest)] & group);

        if (count > most) {
            most = count;
            worst = first_of(rest);
        }
    }
    if (most > 0) {
        search_within(search, group & ~SURVEY_BIT(worst));
        search_within(search, group & ~search->conflicts[worst]);
    } else if (is_better(search->survey, group, search->best)) {
        search->best = group;
    }
}

static survey_set own_group(const struct survey *s)
{
    struct search search = {.survey = s};

    for (uint32_t i = 0; i < s->count; i++)
        search.conflicts[i] = conflicts_of(s, (int)i);
    for (survey_set rest = s->live; !(search.best & SURVEY_ME); rest &= ~search.best) {
        search.best = 0;
        search_within(&search, rest);
        /*
         * If large datagrams get through almost nowhere, keep all nodes together. Splitting them up would
         * only cost all of them quorum.
         */
        if ((s->flags & TOTEM_ROW_STALLED) && rest == s->live && 2 * size_of(search.best) < size_of(rest))
            return s->live;
    }
    return search.best;
}

/* ---- when to part ---- */

/* Returns whether there is a broken path between two nodes that both count each other as members. */
static bool is_a_ring_broken(const struct survey *s)
{
    for (survey_set rest = s->live; rest != 0; rest &= rest - 1) {
        const int i = first_of(rest);

        for (survey_set lost = conflicts_of(s, i) & s->nodes[i].members; lost != 0; lost &= lost - 1) {
            if (s->nodes[first_of(lost)].members & SURVEY_BIT(i))
                return true;
        }
    }
    return false;
}

/* Logs why node `index` is left out of our group. Only one broken path is named; there may be more. */
static void explain(struct totem *m, int index)
{
    const struct survey *s = &m->survey;
    const survey_set conflicts = conflicts_of(s, index) & ~s->others;
    const struct survey_node *node = &s->nodes[index];
    const struct survey_node *member;
    bool is_heard;

    if (!(s->live & SURVEY_BIT(index))) {
        act_note(m, LOG_WARNING,
                 "node %u can send to this node but does not receive from it: continuing without node %u "
                 "until it does",
                 node->id, node->id);
        return;
    }
    if (conflicts == 0) {
        act_note(m, LOG_WARNING,
                 "node %u stays with nodes that this group cannot reach: continuing without node %u",
                 node->id, node->id);
        return;
    }
    member = &s->nodes[lowest_of(s, conflicts)];
    is_heard = (member->hears & SURVEY_BIT(index)) != 0;
    act_note(m, LOG_WARNING,
             "node %u does not %s node %u: continuing without node %u until that path is repaired",
             is_heard ? node->id : member->id,
             s->flags & TOTEM_ROW_STALLED ? "receive large datagrams from" : "hear",
             is_heard ? member->id : node->id, node->id);
}

static void part(struct totem *m)
{
    struct survey *s = &m->survey;

    for (survey_set added = s->others & ~s->ignored; added != 0; added &= added - 1) {
        explain(m, first_of(added));
        totem_nodes_remove(&m->consensus, s->nodes[first_of(added)].id);
        m->counters.partings++;
    }
    s->ignored |= s->others;
}

/*
 * Returns the nodes that we hear, but that send no reports because they do not hear anyone ask for them. If a
 * node's other traffic stopped together with its reports, the node is simply gone. It is then included only
 * if we already ignore it.
 */
static survey_set deaf_nodes(const struct totem *m)
{
    const struct survey *s = &m->survey;
    survey_set calling = 0;

    for (uint32_t i = 0; i < s->count; i++) {
        if (s->nodes[i].active_until_ms > m->now_ms &&
            (s->nodes[i].called_without_row || (s->ignored & SURVEY_BIT(i))))
            calling |= SURVEY_BIT(i);
    }
    return calling & ~s->live;
}

void parting_on_tick(struct totem *m)
{
    struct survey *s = &m->survey;
    const survey_set others = s->flags & TOTEM_ROW_INCOMPLETE ? 0 : (s->live & ~own_group(s)) | deaf_nodes(m);

    s->stable_ticks = others == s->others ? s->stable_ticks + 1 : 0;
    s->deaf_ticks = others != 0 ? s->deaf_ticks + 1 : 0;
    s->others = others;
    if (others != 0 && s->stable_ticks < STABLE_TICKS)
        return;
    s->ignored &= others;
    if (s->deaf_ticks >= DEAF_TIMEOUT_TICKS)
        part(m);
}

void parting_on_giving_up(struct totem *m)
{
    const struct survey *s = &m->survey;
    /*
     * Act only after gathering for a while. A node that leaves cleanly is declared failed at once, when the
     * survey may still show an earlier problem.
     */
    const bool has_waited =
        m->state != TOTEM_OPERATIONAL && m->now_ms - m->gather_ms >= m->settings.consensus_ms / 2;
    /*
     * If a node has appeared only recently, its links may still be coming up. Leave the decision to blame.c
     * then.
     */
    const bool has_latecomer = m->now_ms - s->grown_ms < m->settings.consensus_ms - blame_punctual_ms(m);
    /*
     * A member without reports may be an upstream node, so do not act then. While upstream nodes wait for a
     * commit token, they send too few JOINs for the survey to recognise them.
     */
    const bool has_upstream = (s->others & ~s->live & s->nodes[0].members) != 0;

    if (has_waited && !has_upstream && !has_latecomer && s->stable_ticks >= STABLE_TICKS &&
        is_a_ring_broken(s))
        part(m);
}

void parting_on_join(struct totem *m, const struct totem_join *join)
{
    const struct survey *s = &m->survey;
    survey_set accused = 0;

    if ((s->others & ~s->ignored) == 0)
        return;
    for (uint32_t i = 0; i < join->failed_count; i++)
        accused |= survey_find(s, join->failed[i]);
    if (accused & s->live)
        parting_on_giving_up(m);
}

bool parting_ignores(const struct totem *m, uint32_t node_id)
{
    return m->survey.ignored != 0 && (m->survey.ignored & survey_find(&m->survey, node_id)) != 0;
}
