/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/words/service_history.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/printable.h"
#include "quorate/logic/words/words.h"

/*
 * These limits bound the memory of a long-running process. The log files cannot hold more events than this.
 */
#define SERVICE_EVENTS_MAX 65536
#define TIMELINES_MAX (2 * SERVICES_MAX)
#define CHANGES_MAX 512
/* The log counts as stale if its periodic "alive" line is late by this many seconds. */
#define OVERDUE_S 90

/* ---- events ---- */

/* Returns the index of the first event after this time. */
static size_t index_after(const struct service_history *history, int64_t time_ms)
{
    size_t i;

    ARRAY_BISECT(i, history->event_count, history->events[i].time_ms <= time_ms);
    return i;
}

static bool has_event(const struct service_history *history, const struct service_event *like)
{
    for (size_t i = index_after(history, like->time_ms);
         i > 0 && history->events[i - 1].time_ms == like->time_ms; i--) {
        const struct service_event *event = &history->events[i - 1];

        if (event->kind == like->kind && event->view == like->view &&
            strcmp(event->service, like->service) == 0 && strcmp(event->node, like->node) == 0)
            return true;
    }
    return false;
}

/*
 * Adds an event, unless it is a duplicate. Duplicates occur because each new writer of the log repeats the
 * failures that the resource manager still lists.
 */
static void put_event(struct service_history *history, struct service_event event, const char *service,
                      const char *node)
{
    size_t i;

    SAY(event.service, "%s", service);
    SAY(event.node, "%s", node);
    if (has_event(history, &event))
        return;
    if (history->event_count == SERVICE_EVENTS_MAX)
        ARRAY_REMOVE(history->events, history->event_count, 0);
    i = index_after(history, event.time_ms);
    if (ARRAY_INSERT(history->events, history->event_count, history->event_capacity, i))
        history->events[i] = event;
}

/* ---- timelines ---- */

static size_t index_of(const struct service_history *history, const char *name)
{
    size_t i;

    ARRAY_BISECT(i, history->timeline_count, strcmp(history->timelines[i].name, name) < 0);
    return i;
}

const struct service_timeline *service_history_find(const struct service_history *history, const char *name)
{
    size_t i = index_of(history, name);

    if (i == history->timeline_count || strcmp(history->timelines[i].name, name) != 0)
        return NULL;
    return &history->timelines[i];
}

/* Finds or adds a timeline. Returns NULL if there is no room. */
static struct service_timeline *get_timeline(struct service_history *history, const char *name)
{
    size_t i = index_of(history, name);

    if (service_history_find(history, name) != NULL)
        return &history->timelines[i];
    if (history->timeline_count == TIMELINES_MAX ||
        !ARRAY_INSERT(history->timelines, history->timeline_count, history->timeline_capacity, i))
        return NULL;
    SAY(history->timelines[i].name, "%s", name);
    return &history->timelines[i];
}

static void append_change(struct service_timeline *timeline, struct service_change change)
{
    while (timeline->count == CHANGES_MAX ||
           (timeline->count > 1 && timeline->changes[1].time_ms < change.time_ms - DAY_S * INT64_C(1000)))
        ARRAY_REMOVE(timeline->changes, timeline->count, 0);
    if (ARRAY_HAS_ROOM(timeline->changes, timeline->count, timeline->capacity))
        timeline->changes[timeline->count++] = change;
    else
        /* Out of memory. Make the state unknown, rather than keep showing an outdated one. */
        timeline->count = 0;
}

/*
 * Ends an outage. If the service was restarted and has only now been shown to work, the outage ends at the
 * time of the restart.
 */
static void end_outage(struct service_history *history, struct service_timeline *timeline,
                       enum service_view view, struct service_change change, const char *node)
{
    struct service_outage *outage = &timeline->outages[view];
    struct service_event end = {
        .time_ms = change.time_ms, .kind = EVENT_SERVICE_DISABLED, .view = view, .is_late = outage->has_gap};

    if (change.state == SERVICE_RUNNING)
        end.kind = EVENT_SERVICE_UP;
    if (change.state == SERVICE_RUNNING && timeline->restarted_ms != 0)
        end.time_ms = timeline->restarted_ms;
    end.duration_ms = end.time_ms - outage->began_ms;
    put_event(history, end, timeline->name, node);
}

/* Begins or ends an outage in one view. Call it before appending the change to the timeline. */
static void follow_outage(struct service_history *history, struct service_timeline *timeline,
                          enum service_view view, struct service_change change, const char *node)
{
    struct service_outage *outage = &timeline->outages[view];
    bool has_run_for_long = timeline->restarted_ms != 0 &&
                            change.time_ms - timeline->restarted_ms > SERVICES_PENDING_S * INT64_C(1000);

    if (change.is_unplaced && view == SERVICE_VIEW_UNPLACED_ACCEPTED)
        change.state = SERVICE_DISABLED;
    if (change.state == SERVICE_RUNNING || change.state == SERVICE_DISABLED) {
        if (outage->began_ms != 0)
            end_outage(history, timeline, view, change, node);
        *outage = (struct service_outage){0};
    } else if (change.state == SERVICE_UNKNOWN || change.state == SERVICE_STOPPED) {
        outage->interrupted_ms = 0;
        outage->has_gap |= change.state == SERVICE_UNKNOWN && outage->began_ms != 0;
    } else if (outage->interrupted_ms == 0 || has_run_for_long) {
        outage->interrupted_ms = change.time_ms;
        outage->follows_gap =
            timeline->count == 0 || timeline->changes[timeline->count - 1].state == SERVICE_UNKNOWN;
    }
    if (change.state == SERVICE_DOWN && outage->began_ms == 0) {
        struct service_event begin = {.time_ms = outage->interrupted_ms,
                                      .kind = EVENT_SERVICE_DOWN,
                                      .view = view,
                                      .is_late = outage->follows_gap};

        outage->began_ms = begin.time_ms;
        put_event(history, begin, timeline->name, "");
    }
}

static void apply_change(struct service_history *history, struct service_timeline *timeline,
                         struct service_change change, const char *node)
{
    struct service_change before = {.state = SERVICE_UNKNOWN};

    for (enum service_view view = 0; view < SERVICE_VIEW_COUNT; view++)
        follow_outage(history, timeline, view, change, node);
    timeline->restarted_ms = change.state == SERVICE_UNPROVEN && node[0] != '\0' ? change.time_ms : 0;
    if (timeline->count > 0)
        before = timeline->changes[timeline->count - 1];
    if (before.state != change.state || before.is_unplaced != change.is_unplaced)
        append_change(timeline, change);
}

/* ---- lines ---- */

/* Makes all states unknown from the time of the latest line on. */
static void begin_gap(struct service_history *history)
{
    const struct service_change unknown = {.time_ms = history->last_ms, .state = SERVICE_UNKNOWN};

    for (size_t i = 0; i < history->timeline_count; i++)
        apply_change(history, &history->timelines[i], unknown, "");
    history->is_known = false;
}

static void end_gap(struct service_history *history, int64_t time_ms)
{
    struct service_event gap = {.time_ms = history->last_ms,
                                .kind = EVENT_SERVICES_UNKNOWN,
                                .duration_ms = time_ms - history->last_ms};

    if (history->last_ms != 0 && gap.duration_ms >= 1000)
        put_event(history, gap, "", "");
}

/* Reads the fields of a line about one service. Returns false if they are malformed. */
static bool read_service(struct service_history *history, int64_t time_ms, const char *verb, char *fields)
{
    char *name = strsep(&fields, "\t"), *node = strsep(&fields, "\t");
    bool is_unplaced = strcmp(verb, "unplaced") == 0;
    struct service_timeline *timeline;
    int state = SERVICE_DOWN;
    uint64_t failed_s;

    if (name == NULL || node == NULL || strlen(name) >= SERVICES_NAME_SIZE)
        return false;
    printable_disarm(name, strlen(name), false);
    printable_disarm(node, strlen(node), false);
    timeline = get_timeline(history, name);
    if (strcmp(verb, "failed") == 0 && fields != NULL &&
        text_parse_number(fields, 1, EVENTS_TIME_MAX_MS / 1000, &failed_s)) {
        struct service_event failure = {.time_ms = (int64_t)failed_s * 1000, .kind = EVENT_SERVICE_FAILED};

        for (failure.view = 0; failure.view < SERVICE_VIEW_COUNT; failure.view++)
            put_event(history, failure, name, node);
        /*
         * Count a failure as a new restart. The service may have restarted so quickly that the probe never
         * saw it stopped.
         */
        if (timeline != NULL && timeline->restarted_ms != 0)
            timeline->restarted_ms = time_ms;
        return true;
    }
    if (!is_unplaced && !text_parse_choice(verb, service_state_names, &state))
        return false;
    if (timeline != NULL)
        apply_change(history, timeline,
                     (struct service_change){time_ms, (enum service_state)state, is_unplaced}, node);
    return true;
}

void service_history_read_line(struct service_history *history, const char *line)
{
    char copy[4 * SERVICES_TEXT_SIZE], *fields;
    const char *verb;
    int64_t time_ms;

    snprintf(copy, sizeof(copy), "%s", line);
    time_ms = strtoll(copy, &fields, 10);
    if (time_ms <= 0 || time_ms > EVENTS_TIME_MAX_MS || *fields++ != ' ')
        return;
    verb = strsep(&fields, "\t");
    if (strcmp(verb, "end") == 0) {
        history->last_ms = time_ms;
        begin_gap(history);
        return;
    }
    if (strcmp(verb, "begin") == 0) {
        begin_gap(history);
        end_gap(history, time_ms);
    } else if (strcmp(verb, "alive") != 0 && !read_service(history, time_ms, verb, fields)) {
        return;
    }
    history->last_ms = time_ms;
    history->is_known = true;
}

void service_history_read_saved(struct service_history *history, const char *text, size_t size,
                                int64_t boot_ms)
{
    struct saved_lines lines = {.next = text, .end = text + size, .present_boot_ms = boot_ms};

    while (events_next_saved_line(&lines))
        service_history_read_line(history, lines.line);
    begin_gap(history);
}

bool service_history_is_current(const struct service_history *history, int64_t now_s)
{
    return history->has_writer && history->is_known &&
           now_s - history->last_ms / 1000 < SERVICES_LOG_ALIVE_S + OVERDUE_S;
}

/* ---- words ---- */

static void describe_recovery(const struct service_event *event, struct event *described)
{
    SAY(described->text, "%s runs again", words_name(event->service).text);
    if (event->node[0] != '\0')
        SAY(described->text, " on %s", event->node);
    if (!event->is_late && event->duration_ms >= 0)
        SAY(described->text, ", after %s", text_duration((uint64_t)event->duration_ms / 1000).text);
    SAY(described->text, ".");
}

void service_history_describe(const struct service_event *event, struct event *described)
{
    struct words name = words_name(event->service);

    *described = (struct event){.time_ms = event->time_ms, .kind = event->kind};
    SAY(described->node, "%s", event->service);
    if (event->kind == EVENT_SERVICE_FAILED)
        SAY(described->text, "%s failed on %s.", name.text, event->node);
    else if (event->kind == EVENT_SERVICE_DOWN)
        SAY(described->text, "%s went down.", name.text);
    else if (event->kind == EVENT_SERVICE_UP)
        describe_recovery(event, described);
    else if (event->kind == EVENT_SERVICE_DISABLED)
        SAY(described->text, "%s is no longer expected to run.", name.text);
    else
        SAY(described->text, "The state of the services was unknown for %s.",
            text_duration((uint64_t)event->duration_ms / 1000).text);
    if (event->is_late && event->kind != EVENT_SERVICE_DOWN)
        SAY(described->cause, "Its state was unknown for a part of the time since it went down.");
    else if (event->is_late)
        SAY(described->cause, "That may have happened earlier, while its state was unknown.");
}
