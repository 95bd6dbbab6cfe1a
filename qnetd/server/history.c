/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/server/history.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/text.h"
#include "common/os/clock.h"
#include "qnetd/logic/cluster.h"

/* The longest pause to print after a trace's snapshot. A cluster may stay healthy for months. */
#define PAUSE_MS_MAX 30000

static void forget_oldest(struct history *history)
{
    struct history_line **oldest = &history->lines[history->first++ % HISTORY_LINES];

    history->size -= (*oldest)->size;
    free(*oldest);
    *oldest = NULL;
}

void history_fini(struct history *history)
{
    while (history->first < history->count)
        forget_oldest(history);
}

/* Adds `text` as a line, dropping the oldest lines to make room. Frees `text`. */
static void add(struct history *history, uint64_t at_ms, uint64_t cluster_id, bool begins, struct q_buf *text)
{
    size_t size = sizeof(struct history_line) + text->size + 1;
    struct history_line *line = text->failed ? NULL : malloc(size);

    while (line != NULL && history->count > history->first &&
           (history->count - history->first == HISTORY_LINES || history->size + size > HISTORY_SIZE))
        forget_oldest(history);
    if (line != NULL) {
        *line = (struct history_line){.number = history->count,
                                      .size = size,
                                      .at_ms = at_ms,
                                      .cluster_id = cluster_id,
                                      .begins = begins};
        memcpy(line->text, q_buf_bytes(text), text->size);
        line->text[text->size] = '\0';
        history->size += size;
        history->lines[history->count++ % HISTORY_LINES] = line;
    }
    q_buf_fini(text);
}

/* ---- the syntax of traces ---- */

static void put_ring(struct q_buf *out, const char *word, struct wire_ring_id ring)
{
    text_append(out, "%s%" PRIu32 ".%" PRIu64, word, ring.node_id, ring.seq);
}

static void put_heuristics(struct q_buf *out, enum wire_heuristics heuristics)
{
    if (heuristics != WIRE_HEURISTICS_UNDEFINED)
        text_append(out, " %s", wire_heuristics_name(heuristics));
}

static void put_weight(struct q_buf *out, struct wire_weight weight)
{
    if (weight.is_known)
        text_append(out, " weight=%" PRIu64, weight.value);
}

static void put_join(struct q_buf *out, const struct member *member)
{
    text_append(out, "n%" PRIu32 ": joins H=%" PRIu32, member->node_id, member->heartbeat_ms);
    put_ring(out, " ring=", member->reported.ring);
    if (member->is_our_device)
        text_append(out, " lease=%" PRIu32 "/%" PRIu32 " instance=%" PRIx64, member->lease.lease_ms,
                    member->lease.hold_ms, member->instance);
    text_append(out, "\n");
}

static void put_node_list(struct q_buf *out, const struct wire_node_list *list)
{
    static const char *const words[] = {[WIRE_LIST_INITIAL_CONFIG] = "config",
                                        [WIRE_LIST_CHANGED_CONFIG] = "changed",
                                        [WIRE_LIST_MEMBERSHIP] = "M",
                                        [WIRE_LIST_QUORUM] = "Q"};

    text_append(out, "%s{", words[list->list_type]);
    for (uint32_t i = 0; i < list->node_count; i++)
        text_append(out, "%s%" PRIu32, i > 0 ? "," : "", list->nodes[i].node_id);
    text_append(out, "}");
    if (list->list_type == WIRE_LIST_MEMBERSHIP) {
        put_ring(out, "@", list->ring_id);
        put_heuristics(out, list->heuristics);
        put_weight(out, list->weight);
    }
    if (list->list_type == WIRE_LIST_QUORUM && !list->quorate)
        text_append(out, " inquorate");
}

static void put_option(struct q_buf *out, const struct member *member, const struct wire_message *message)
{
    if (wire_has(message, WIRE_TLV_HEARTBEAT_INTERVAL))
        text_append(out, "H %" PRIu32, message->u.set_option.heartbeat_ms);
    else
        text_append(out, "kap %s", member->reported.keep_active_partition ? "on" : "off");
}

/* Writes a member's message as a trace line. vote_seq identifies the newest VOTE_INFO sent to the member. */
static void put_message(struct q_buf *out, const struct member *member, const struct wire_message *message,
                        uint32_t vote_seq)
{
    if (message->type == WIRE_INIT) {
        put_join(out, member);
        return;
    }
    text_append(out, "n%" PRIu32 ": ", member->node_id);
    if (message->type == WIRE_NODE_LIST)
        put_node_list(out, &message->u.node_list);
    else if (message->type == WIRE_SET_OPTION)
        put_option(out, member, message);
    else if (message->type == WIRE_HEURISTICS_CHANGE)
        text_append(out, "heuristics %s", wire_heuristics_name(message->u.heuristics_change.heuristics));
    else if (message->type == WIRE_ASK_FOR_VOTE)
        text_append(out, "ask");
    else
        text_append(out, message->seq == vote_seq ? "confirm" : "confirm 0");
    text_append(out, "\n");
}

/* ---- where a trace begins ---- */

static bool is_settled(const struct cluster *cluster, const struct member *member)
{
    const struct report *report = &member->reported;

    return member_is_reporting(cluster, member) &&
           wire_ring_id_equal(report->ring, cluster->members->reported.ring) &&
           report->membership.count == cluster->connected_count &&
           (!report->has_config || report->config.count == cluster->connected_count) &&
           member->vote.verdict == WIRE_VOTE_ACK && !member->vote.unconfirmed && !member->vote.is_due;
}

/* Returns whether all nodes are connected, agree, and have the vote. */
static bool is_whole(const struct cluster *cluster)
{
    if (cluster->phase != CLUSTER_SETTLED || cluster->expiring_count > 0 || cluster->members == NULL)
        return false;
    for (const struct member *m = cluster->members; m != NULL; m = m->next)
        if (!is_settled(cluster, m))
            return false;
    return true;
}

static void put_set(struct q_buf *out, const struct member *member, const char *word,
                    const struct node_set *nodes)
{
    text_append(out, "n%" PRIu32 ": %s{", member->node_id, word);
    for (uint32_t i = 0; i < nodes->count; i++)
        text_append(out, "%s%" PRIu32, i > 0 ? "," : "", nodes->ids[i]);
    text_append(out, "}");
}

static const char *on_off(bool is_on)
{
    return is_on ? "on" : "off";
}

static void put_cluster(struct q_buf *out, const struct arbiter_settings *settings,
                        const struct cluster *cluster)
{
    text_append(out, "%s\nrecorded\nsettings strict=%s kap=%s dpd=%s\ncluster c %s ", cluster->label,
                on_off(settings->strict), on_off(settings->keep_active_partition),
                on_off(settings->dpd_enabled), wire_algorithm_name(cluster->algorithm));
    if (cluster->tie_breaker.mode == WIRE_TIE_BREAKER_NODE_ID)
        text_append(out, "%" PRIu32 "\n", cluster->tie_breaker.node_id);
    else
        text_append(out, "%s\n", cluster->tie_breaker.mode == WIRE_TIE_BREAKER_LOWEST ? "lowest" : "highest");
}

static void begin_trace(struct history *history, const struct arbiter *arbiter, const struct cluster *cluster,
                        uint64_t now_ms)
{
    struct q_buf text = {0};

    put_cluster(&text, arbiter_settings(arbiter), cluster);
    for (const struct member *m = cluster->members; m != NULL; m = m->next) {
        put_join(&text, m);
        text_append(&text, "n%" PRIu32 ": kap %s\n", m->node_id,
                    m->reported.keep_active_partition ? "on" : "off");
        if (m->reported.has_config) {
            put_set(&text, m, "config", &m->reported.config);
            text_append(&text, "\n");
        }
        put_set(&text, m, "M", &m->reported.membership);
        put_ring(&text, "@", m->reported.ring);
        put_heuristics(&text, m->reported.heuristics);
        put_weight(&text, m->reported.ring_weight);
        text_append(&text, "\n");
    }
    text_append(&text, "whole\n");
    add(history, now_ms, cluster->id, true, &text);
}

/* ---- steps ---- */

__attribute__((format(printf, 4, 5))) static void add_line(struct history *history, uint64_t at_ms,
                                                           uint64_t cluster_id, const char *format, ...)
{
    char line[1100];
    struct q_buf text = {0};
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    text_append(&text, "%s\n", line);
    add(history, at_ms, cluster_id, false, &text);
}

/* Returns whether the event is left out of the history: an echo, or a weight that is only for status. */
static bool decides_nothing(const struct arbiter_event *event)
{
    const struct wire_message *message = event->u.message.message;

    return event->type == ARBITER_EV_MESSAGE &&
           (message->type == WIRE_ECHO_REQUEST ||
            (message->type == WIRE_SET_OPTION && (message->present & WIRE_HAS_WEIGHT) != 0));
}

/* Records the end of a connection, and when the member was last heard, which determines its lease's end. */
static void add_end(struct history *history, uint64_t cluster_id, uint32_t node_id, uint64_t heard_ms,
                    uint64_t now_ms, const char *how)
{
    add_line(history, heard_ms, cluster_id, "n%" PRIu32 ": silent", node_id);
    add_line(history, now_ms, cluster_id, "n%" PRIu32 ": %s", node_id, how);
}

void history_before_step(struct history *history, const struct arbiter *arbiter,
                         const struct arbiter_event *event)
{
    static const char *const ends[] = {[ARBITER_GONE_EOF] = "eof",
                                       [ARBITER_GONE_CLOSE_NOTIFY] = "shutdown",
                                       [ARBITER_GONE_DROPPED] = "unsendable"};
    const struct cluster *cluster;
    const struct member *member =
        decides_nothing(event) ? NULL : arbiter_member(arbiter, event->conn, &cluster);

    history->was_whole = member != NULL && is_whole(cluster);
    history->vote_seq = member != NULL ? member->vote.seq : 0;
    if (member != NULL && event->type == ARBITER_EV_DISCONNECTED)
        add_end(history, cluster->id, member->node_id, member->heard_ms, event->now_ms,
                ends[event->u.disconnected.how]);
}

/* Records a member's message, unless the cluster was healthy both before and after it. */
static void add_message(struct history *history, const struct arbiter *arbiter,
                        const struct arbiter_event *event)
{
    const struct wire_message *message = event->u.message.message;
    const struct cluster *cluster;
    const struct member *member = arbiter_member(arbiter, event->conn, &cluster);
    struct q_buf text = {0};

    if (member == NULL || (history->was_whole && is_whole(cluster)))
        return;
    put_message(&text, member, message, history->vote_seq);
    add(history, event->now_ms, cluster->id, false, &text);
}

static bool is_report(const struct arbiter_event *event)
{
    const struct wire_message *message = event->u.message.message;

    return message->type == WIRE_HEURISTICS_CHANGE || message->type == WIRE_SET_OPTION ||
           (message->type == WIRE_NODE_LIST && message->u.node_list.list_type != WIRE_LIST_QUORUM);
}

void history_after_step(struct history *history, const struct arbiter *arbiter,
                        const struct arbiter_event *event, const struct actions *actions)
{
    const struct cluster *cluster;

    if (decides_nothing(event))
        return;
    for (size_t i = 0; i < actions->count; i++) {
        const struct arbiter_action *action = actions_at(actions, i);

        if (action->type == ARBITER_ACT_CLOSE && action->cluster_id != 0)
            add_end(history, action->cluster_id, action->node_id, action->heard_ms, event->now_ms, "eof");
    }
    if (event->type == ARBITER_EV_MESSAGE)
        add_message(history, arbiter, event);
    for (size_t i = 0; i < actions->count; i++) {
        const struct arbiter_action *action = actions_at(actions, i);

        if (action->type == ARBITER_ACT_NOTE && action->kind == ARBITER_NOTE_DECISION)
            add_line(history, event->now_ms, action->cluster_id, "decided %s",
                     actions_text(actions, action->data));
    }
    if (event->type == ARBITER_EV_MESSAGE && arbiter_member(arbiter, event->conn, &cluster) != NULL &&
        (!history->was_whole || is_report(event)) && is_whole(cluster))
        begin_trace(history, arbiter, cluster, event->now_ms);
}

/* ---- reading ---- */

static int by_cluster_and_time(const void *a, const void *b)
{
    const struct history_line *const *one = a, *const *other = b;

    if ((*one)->cluster_id != (*other)->cluster_id)
        return (*one)->cluster_id < (*other)->cluster_id ? -1 : 1;
    if ((*one)->at_ms != (*other)->at_ms)
        return (*one)->at_ms < (*other)->at_ms ? -1 : 1;
    return (*one)->number < (*other)->number ? -1 : 1;
}

void history_write(const struct history *history, uint64_t now_ms, int64_t now_wall_ms, struct q_buf *out)
{
    const struct history_line **lines = malloc(HISTORY_LINES * sizeof(*lines));
    const struct history_line *previous = NULL;
    size_t count = 0;

    if (lines == NULL) {
        out->failed = true;
        return;
    }
    for (uint64_t i = history->first; i < history->count; i++)
        lines[count++] = history->lines[i % HISTORY_LINES];
    qsort(lines, count, sizeof(lines[0]), by_cluster_and_time);
    for (size_t i = 0; i < count; i++) {
        const struct history_line *line = lines[i];

        if (line->begins) {
            char when[CLOCK_TEXT_SIZE];

            clock_text(now_wall_ms - (int64_t)(now_ms - line->at_ms), when);
            text_append(out, "\n== %s ", when);
        } else if (previous == NULL || previous->cluster_id != line->cluster_id) {
            continue; /* the start of this line's trace has been dropped */
        } else if (line->at_ms > previous->at_ms) {
            uint64_t pause_ms = line->at_ms - previous->at_ms;

            text_append(out, "time +%" PRIu64 "ms\n",
                        previous->begins && pause_ms > PAUSE_MS_MAX ? PAUSE_MS_MAX : pause_ms);
        }
        q_buf_append(out, line->text, strlen(line->text));
        previous = line;
    }
    free(lines);
}
