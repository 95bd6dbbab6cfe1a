/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds out who hears whom, as link-state routing does. While some node has a problem, every node sends a
 * report at each tick. The report has a row that says whose reports the sender receives, followed by the rows
 * that it has from other nodes. So all nodes that are connected, even indirectly, have the same picture. A
 * row expires within a fraction of the consensus timeout.
 *
 * A survey only observes. A healthy ring runs no survey.
 */
#include "core/totem/machine.h"

#define TICK_MS_MIN 10
/* Forming a ring counts as a problem if it takes longer than this. */
#define START_TICKS 2
/* A node counts as heard for this long after its report. */
#define HEARD_TICKS 5
/* The lifetime of a row; each hop takes up to one tick. */
#define ROW_TICKS 6
/* If a node takes part in the protocol for this long without reporting, we assume that it is upstream's. */
#define UNREPORTED_TICKS 4
/*
 * The limit for a padded report. It exceeds a jumbo frame, so that knet, whose netmtu may be 64 KiB, has to
 * send at least one full-size packet.
 */
#define PADDED_SIZE_MAX 9216

static uint32_t ticks_ms(const struct totem *m, uint32_t ticks)
{
    uint32_t tick_ms = m->settings.consensus_ms / SURVEY_TICKS;

    return ticks * (tick_ms > TICK_MS_MIN ? tick_ms : TICK_MS_MIN);
}

survey_set survey_find(const struct survey *s, uint32_t node_id)
{
    for (uint32_t i = 0; i < s->count; i++) {
        if (s->nodes[i].id == node_id)
            return SURVEY_BIT(i);
    }
    return 0;
}

/* Finds or adds a node. Returns NULL if there is no room. */
static struct survey_node *node_of(struct survey *s, uint32_t node_id)
{
    survey_set found = survey_find(s, node_id);

    if (found != 0)
        return &s->nodes[__builtin_ctz(found)];
    if (s->count == TOTEM_REPORT_ROWS_MAX) {
        s->overflowed = true;
        return NULL;
    }
    s->nodes[s->count].id = node_id;
    return &s->nodes[s->count++];
}

static survey_set bit_of(struct survey *s, uint32_t node_id)
{
    const struct survey_node *node = node_of(s, node_id);

    return node != NULL ? SURVEY_BIT(node - s->nodes) : 0;
}

/* Renumbers a set of nodes: bit i of `set` becomes bits[i]. */
static uint32_t translate(uint32_t set, const uint32_t bits[TOTEM_REPORT_ROWS_MAX])
{
    uint32_t result = 0;

    for (; set != 0; set &= set - 1)
        result |= bits[__builtin_ctz(set)];
    return result;
}

/* ---- what starts a survey, and what it hears ---- */

/* Starts a survey unless one is running. Returns false if the ring is too large for a survey. */
static bool start(struct totem *m)
{
    if (m->survey.count > 0)
        return true;
    if (m->members.count > TOTEM_REPORT_ROWS_MAX)
        return false;
    (void)node_of(&m->survey, m->me);
    timer_arm(m, TIMER_SURVEY, 0);
    return true;
}

void survey_on_gather(struct totem *m)
{
    if (m->survey.count == 0)
        timer_arm(m, TIMER_SURVEY, ticks_ms(m, START_TICKS));
}

void survey_on_stall(struct totem *m)
{
    if (start(m))
        m->survey.stalled_until_ms = m->now_ms + ticks_ms(m, SURVEY_TICKS);
}

void survey_on_activity(struct totem *m, uint32_t node_id, bool is_join)
{
    struct survey *s = &m->survey;
    struct survey_node *node = s->count > 0 ? node_of(s, node_id) : NULL;

    if (node == NULL)
        return;
    node->active_until_ms = m->now_ms + 2 * (uint64_t)m->settings.consensus_ms + m->settings.merge_ms;
    node->called_without_row = node->row_until_ms <= m->now_ms;
    if (is_join)
        s->joining |= bit_of(s, node_id);
}

static void take_row(struct totem *m, const struct totem_report_row *row, const uint32_t *bits)
{
    struct survey_node *node = node_of(&m->survey, row->node_id);
    uint64_t until_ms = m->now_ms + (uint64_t)ticks_ms(m, ROW_TICKS) * row->life / UINT8_MAX;

    if (node == NULL || row->node_id == m->me || until_ms < node->row_until_ms)
        return;
    node->hears = translate(row->hears, bits);
    node->members = translate(row->members, bits);
    node->flags = row->flags;
    node->row_until_ms = until_ms;
}

void survey_on_report(struct totem *m, const struct totem_report *report, uint64_t ring_seq)
{
    struct survey *s = &m->survey;
    uint32_t bits[TOTEM_REPORT_ROWS_MAX] = {0};
    struct survey_node *sender;
    uint8_t flags = 0;

    /* Ignore a member's report that names an older ring. It must have been delayed. */
    if (m->state == TOTEM_OPERATIONAL && ring_seq < m->ring.seq &&
        totem_nodes_has(&m->members, report->rows[0].node_id))
        return;
    for (uint32_t i = 0; i < report->row_count; i++) {
        if (report->rows[i].node_id != m->me)
            flags |= report->rows[i].flags;
    }
    if (report->rows[0].node_id == m->me || (s->count == 0 && !(flags & TOTEM_ROW_DEGRADED)) || !start(m))
        return;
    for (uint32_t i = 0; i < report->row_count; i++)
        bits[i] = bit_of(s, report->rows[i].node_id);
    for (uint32_t i = 0; i < report->row_count; i++)
        take_row(m, &report->rows[i], bits);
    sender = node_of(s, report->rows[0].node_id);
    /*
     * While messages are stuck, each report is sent twice, once with padding. Only the padded copy then
     * counts as hearing the sender, because it shows that large datagrams get through.
     */
    if (sender != NULL && (report->padding > 0 || !(flags & TOTEM_ROW_STALLED)))
        sender->heard_until_ms = m->now_ms + ticks_ms(m, HEARD_TICKS);
}

/* ---- a tick ---- */

/*
 * Returns whether some node takes part in the protocol without sending reports. A circulating token shows
 * that all members take part.
 */
static bool find_unreported(struct totem *m)
{
    struct survey *s = &m->survey;
    const survey_set members = s->nodes[0].members;
    const bool has_token =
        m->state == TOTEM_OPERATIONAL && m->now_ms - m->counters.token_at_ms < ticks_ms(m, 1);
    const survey_set taking_part = s->joining | (has_token ? members : 0);
    bool found = false;

    s->joining = 0;
    for (uint32_t i = 1; i < s->count; i++) {
        struct survey_node *node = &s->nodes[i];
        bool is_there = (members & SURVEY_BIT(i)) || node->active_until_ms > m->now_ms;

        if (node->row_until_ms > m->now_ms || !is_there)
            node->unreported = 0;
        else if (taking_part & SURVEY_BIT(i))
            node->unreported++;
        found = found || node->unreported >= UNREPORTED_TICKS;
    }
    return found;
}

static void update_own_row(struct totem *m)
{
    struct survey *s = &m->survey;
    struct survey_node *own = &s->nodes[0];

    own->hears = own->members = SURVEY_ME;
    for (uint32_t i = 0; i < m->members.count; i++)
        own->members |= bit_of(s, m->members.ids[i]);
    for (uint32_t i = 1; i < s->count; i++) {
        if (s->nodes[i].heard_until_ms > m->now_ms)
            own->hears |= SURVEY_BIT(i);
    }
    own->flags = 0;
    if (s->degraded_until_ms > m->now_ms || s->ignored != 0 || backoff_is_active(m))
        own->flags |= TOTEM_ROW_DEGRADED;
    if (s->stalled_until_ms > m->now_ms || (s->ignored != 0 && (s->flags & TOTEM_ROW_STALLED)))
        own->flags |= TOTEM_ROW_DEGRADED | TOTEM_ROW_STALLED;
    if (find_unreported(m) || s->overflowed)
        own->flags |= TOTEM_ROW_INCOMPLETE;
    if (blame_misses_member(m))
        own->flags |= TOTEM_ROW_MISSING;
    own->row_until_ms = m->now_ms + ticks_ms(m, ROW_TICKS);
}

static void sum_up(struct totem *m)
{
    struct survey *s = &m->survey;
    const uint32_t paths_before = s->paths;
    const survey_set live_before = s->live;

    s->live = s->paths = s->flags = 0;
    for (uint32_t i = 0; i < s->count; i++) {
        if (s->nodes[i].row_until_ms <= m->now_ms)
            continue;
        s->live |= SURVEY_BIT(i);
        s->flags |= s->nodes[i].flags;
        s->paths += (uint32_t)__builtin_popcount(s->nodes[i].hears);
    }
    if (s->live & ~live_before)
        s->grown_ms = m->now_ms;
    if (s->paths > paths_before)
        backoff_end(m);
}

/*
 * Returns a row's remaining lifetime, in 255ths. Each hop deducts a little, so that a row also expires if it
 * spends its time in transit.
 */
static uint8_t life_left(const struct totem *m, const struct survey_node *node)
{
    const uint64_t hop = node->id == m->me ? 0 : UINT8_MAX / ROW_TICKS / 4;
    uint64_t life = (node->row_until_ms - m->now_ms) * UINT8_MAX / ticks_ms(m, ROW_TICKS);

    if (life > UINT8_MAX) /* a reload has shortened the ticks */
        life = UINT8_MAX;
    return (uint8_t)(life > hop ? life - hop : 0);
}

static void send_report(struct totem *m)
{
    const struct survey *s = &m->survey;
    struct totem_report *report = &m->sending.u.hold_cancel.report;
    const uint32_t padded_size = m->settings.netmtu < PADDED_SIZE_MAX ? m->settings.netmtu : PADDED_SIZE_MAX;
    uint32_t bits[TOTEM_REPORT_ROWS_MAX] = {0};

    m->sending.header.type = TOTEM_HOLD_CANCEL;
    m->sending.u.hold_cancel = (struct totem_hold_cancel){.ring = {0, m->ring.seq}};
    /* Members without a valid row get an empty one, so that `members` can name them. */
    for (survey_set rest = s->live | s->nodes[0].members; rest != 0; rest &= rest - 1)
        bits[__builtin_ctz(rest)] = SURVEY_BIT(report->row_count++);
    for (uint32_t i = 0, row = 0; i < s->count; i++) {
        const struct survey_node *node = &s->nodes[i];

        if (s->live & SURVEY_BIT(i))
            report->rows[row++] =
                (struct totem_report_row){node->id, translate(node->hears, bits),
                                          translate(node->members, bits), node->flags, life_left(m, node)};
        else if (bits[i] != 0)
            report->rows[row++].node_id = node->id;
    }
    act_multicast(m, m->me, false);
    if (s->flags & TOTEM_ROW_STALLED) {
        report->padding = padded_size - (uint32_t)totem_encoded_size(&m->sending);
        act_multicast(m, m->me, false);
    }
}

void survey_on_timer(struct totem *m)
{
    struct survey *s = &m->survey;

    if (m->state != TOTEM_OPERATIONAL && m->now_ms - m->gather_ms >= ticks_ms(m, START_TICKS) && start(m))
        s->degraded_until_ms = m->now_ms + ticks_ms(m, SURVEY_TICKS);
    if (s->count == 0)
        return;
    update_own_row(m);
    sum_up(m);
    if (!(s->flags & TOTEM_ROW_DEGRADED) && m->state == TOTEM_OPERATIONAL) {
        *s = (struct survey){0};
        return;
    }
    parting_on_tick(m);
    send_report(m);
    timer_arm(m, TIMER_SURVEY, ticks_ms(m, 1));
}
