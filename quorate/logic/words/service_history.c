/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/words/service_history.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/array.h"
#include "common/base/printable.h"
#include "quorate/logic/words/departures.h"
#include "quorate/logic/words/words.h"

/*
 * These limits bound the memory of a long-running process. The log files cannot hold more events than this.
 */
#define SERVICE_EVENTS_MAX 65536
#define TIMELINES_MAX (2 * SERVICES_MAX)
#define CHANGES_MAX 512
/* The log counts as stale if its periodic "alive" line is late by this many seconds. */
#define OVERDUE_S 90
#define INTERRUPTIONS_MAX 4096
/* The probe reports a new failure within this time. An earlier date comes from a node with a wrong clock. */
#define FAILURE_AGE_MS_MAX 90000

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

static void put_event(struct service_history *history, struct service_event event)
{
    size_t i;

    if (history->event_count == SERVICE_EVENTS_MAX)
        ARRAY_REMOVE(history->events, history->event_count, 0);
    i = index_after(history, event.time_ms);
    if (ARRAY_INSERT(history->events, history->event_count, history->event_capacity, i))
        history->events[i] = event;
}

/* ---- timelines ---- */

/* Pacemaker is the only manager that the probe can find to run nowhere. */
bool service_history_is_manager(const char *name)
{
    return strcmp(name, "Pacemaker") == 0;
}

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

static void append_interruption(struct service_record *record, const struct service_event *end)
{
    while (record->count == INTERRUPTIONS_MAX ||
           (record->count > 0 && record->interruptions[0].end_ms < end->time_ms - DAY_S * INT64_C(1000)))
        ARRAY_REMOVE(record->interruptions, record->count, 0);
    if (ARRAY_HAS_ROOM(record->interruptions, record->count, record->capacity))
        record->interruptions[record->count++] =
            (struct service_interruption){end->since_ms, end->time_ms, end->unknown_ms, end->unnoticed_s};
}

/* Applies timeline->latest to both views, and keeps the events that follow. */
static void follow_courses(struct service_history *history, struct service_timeline *timeline,
                           bool is_unplaced)
{
    for (enum service_view view = 0; view < SERVICE_VIEW_COUNT; view++) {
        struct sighting sighting = timeline->latest;
        struct course_events events = {0};

        if ((is_unplaced || sighting.is_unlisted) && view == SERVICE_VIEW_UNPLACED_ACCEPTED)
            sighting.state = SERVICE_DISABLED;
        course_step(&timeline->views[view].course, &sighting, history->nodes, &events);
        /*
         * The manager is briefly missing at each start of the cluster. The services' own events cover that.
         */
        if (service_history_is_manager(timeline->name) && events.list[0].kind != EVENT_SERVICE_DOWN)
            continue;
        for (struct service_event *event = events.list; event < events.list + events.count; event++) {
            event->view = view;
            SAY(event->service, "%s", timeline->name);
            put_event(history, *event);
            if (event->since_ms != 0)
                append_interruption(&timeline->views[view], event);
        }
    }
    timeline->latest.gap_ms = timeline->latest.halted_ms = timeline->latest.failed_ms = 0;
}

/* Notes that no manager has run between these times, and so neither have the services of unknown state. */
static void note_halt(struct service_history *history, int64_t first_ms, int64_t last_ms)
{
    for (size_t i = 0; i < history->timeline_count; i++) {
        struct service_timeline *timeline = &history->timelines[i];

        if (timeline->unknown_since_ms != 0)
            timeline->latest.halted_ms += MAX(last_ms - MAX(first_ms, timeline->unknown_since_ms), 0);
    }
}

/* Takes back that the service has kept running through its latest failures. */
static void correct_failures(struct service_history *history, const struct service_timeline *timeline)
{
    for (size_t i = index_after(history, timeline->latest.failed_ms - 1); i < history->event_count; i++) {
        struct service_event *event = &history->events[i];

        if (event->kind == EVENT_SERVICE_FAILED && strcmp(event->service, timeline->name) == 0)
            event->from[0] = '\0';
    }
}

/* Notes in `run` that the timeline's state is unknown. */
static void note_gap(const struct service_timeline *timeline, struct service_run *run)
{
    run->has_gap = true;
    if (timeline->latest.state == SERVICE_PENDING)
        run->unseen_start_ms = timeline->latest.time_ms;
}

static void follow_run(struct service_timeline *timeline, struct service_change change)
{
    struct service_run *run = &timeline->run;

    if (run->end_ms == 0)
        run->end_ms = change.time_ms;
    if (change.state == SERVICE_UNKNOWN)
        return;
    if (timeline->latest.place.name[0] != '\0')
        *run = (struct service_run){.place = timeline->latest.place};
    else if (timeline->unknown_since_ms != 0 && change.time_ms - timeline->unknown_since_ms > COURSE_BRIEF_MS)
        note_gap(timeline, run);
}

struct service_run service_history_last_run(const struct service_timeline *timeline)
{
    struct service_run run = timeline->run;

    if (timeline->unknown_since_ms != 0)
        note_gap(timeline, &run);
    return run;
}

/* Applies a new state. Unless that is unknown, the caller has put the place into timeline->latest. */
static void apply_change(struct service_history *history, struct service_timeline *timeline,
                         struct service_change change)
{
    struct service_change before = {.state = SERVICE_UNKNOWN};
    struct sighting *latest = &timeline->latest;

    if (timeline->count > 0)
        before = timeline->changes[timeline->count - 1];
    if (before.state != change.state || before.is_unplaced != change.is_unplaced)
        append_change(timeline, change);
    if (service_history_is_manager(timeline->name) &&
        (before.state == SERVICE_PENDING || before.state == SERVICE_DOWN))
        note_halt(history, latest->time_ms, change.time_ms);
    follow_run(timeline, change);
    if (change.state == SERVICE_UNKNOWN) {
        if (timeline->unknown_since_ms == 0)
            timeline->unknown_since_ms = change.time_ms;
        return;
    }
    if (timeline->unknown_since_ms != 0)
        latest->gap_ms = MAX(change.time_ms - timeline->unknown_since_ms, 0);
    /*
     * A failure that has not changed the state at once was that of a replica, or of one instance of a clone.
     */
    if (timeline->failure_line_ms != change.time_ms)
        latest->failed_ms = 0;
    if (latest->failed_ms != 0)
        correct_failures(history, timeline);
    timeline->unknown_since_ms = 0;
    latest->time_ms = change.time_ms;
    latest->state = change.state;
    follow_courses(history, timeline, change.is_unplaced);
}

bool service_history_ongoing(const struct service_history *history, const struct service_timeline *timeline,
                             enum service_view view, int64_t now_s, struct service_interruption *ongoing)
{
    const struct interruption *open = course_interruption(&timeline->views[view].course);

    if (open == NULL)
        return false;
    *ongoing = (struct service_interruption){open->began_ms, open->restarted_ms, open->unknown_ms,
                                             open->unnoticed_s};
    if (ongoing->end_ms == 0)
        ongoing->end_ms = timeline->unknown_since_ms;
    if (ongoing->end_ms == 0 && !service_history_is_current(history, now_s))
        ongoing->end_ms = history->last_ms;
    return true;
}

/* ---- lines ---- */

/* Makes all states unknown from the time of the latest line on. */
static void begin_gap(struct service_history *history)
{
    const struct service_change unknown = {.time_ms = history->last_ms, .state = SERVICE_UNKNOWN};

    for (size_t i = 0; i < history->timeline_count; i++)
        apply_change(history, &history->timelines[i], unknown);
    history->is_known = false;
}

static void end_gap(struct service_history *history, int64_t time_ms)
{
    struct service_event gap = {.time_ms = history->last_ms,
                                .kind = EVENT_SERVICES_UNKNOWN,
                                .unknown_ms = time_ms - history->last_ms};

    if (history->last_ms != 0 && gap.unknown_ms > COURSE_BRIEF_MS)
        put_event(history, gap);
}

/* Takes the next field as a number from 1 to `max`. Returns 0 if it is missing or malformed. */
static uint64_t take_number(char **fields, uint64_t max)
{
    const char *field = strsep(fields, "\t");
    uint64_t number;

    return field != NULL && text_parse_number(field, 1, max, &number) ? number : 0;
}

/* Reads the rest of a "failed" line. Each new writer repeats the failures that the manager still lists. */
static bool read_failure(struct service_history *history, struct service_timeline *timeline, int64_t time_ms,
                         const char *node, char *fields)
{
    struct service_event failure = {.kind = EVENT_SERVICE_FAILED};
    struct sighting *latest = &timeline->latest;
    bool is_recent, is_where_it_runs;

    failure.time_ms = (int64_t)take_number(&fields, EVENTS_TIME_MAX_MS / 1000) * 1000;
    SAY(failure.service, "%s", timeline->name);
    SAY(failure.node, "%s", node);
    if (failure.time_ms == 0)
        return false;
    if (has_event(history, &failure))
        return true;
    is_recent = failure.time_ms > time_ms - FAILURE_AGE_MS_MAX && failure.time_ms <= time_ms;
    is_where_it_runs = strcmp(latest->place.name, failure.node) == 0 ||
                       strcmp(latest->place.name, SERVICES_LOG_SOME_NODES) == 0;
    if (is_recent && timeline->unknown_since_ms == 0 && !is_where_it_runs &&
        failure.time_ms > latest->time_ms)
        SAY(failure.from, "%s", latest->place.name);
    for (failure.view = 0; failure.view < SERVICE_VIEW_COUNT; failure.view++)
        put_event(history, failure);
    if (timeline->failure_line_ms != time_ms || latest->failed_ms == 0)
        latest->failed_ms = time_ms;
    if (is_recent)
        latest->failed_ms = MIN(latest->failed_ms, failure.time_ms);
    latest->monitor_s = (uint32_t)take_number(&fields, UINT32_MAX);
    timeline->failure_line_ms = time_ms;
    /*
     * Count a failure as a new restart. The service may have restarted so quickly that the probe never saw it
     * stopped.
     */
    if (latest->state == SERVICE_UNPROVEN && timeline->unknown_since_ms == 0 && is_where_it_runs)
        apply_change(history, timeline, (struct service_change){time_ms, SERVICE_UNPROVEN, false});
    return true;
}

/* Reads the fields of a line about one service. Returns false if they are malformed. */
static bool read_service(struct service_history *history, int64_t time_ms, const char *verb, char *fields)
{
    char *name = strsep(&fields, "\t"), *node = strsep(&fields, "\t");
    bool is_unplaced = strcmp(verb, "unplaced") == 0, is_unlisted = strcmp(verb, "unlisted") == 0;
    bool was_found = strcmp(verb, "found") == 0;
    struct service_timeline *timeline;
    int state;

    if (name == NULL || node == NULL || strlen(name) >= SERVICES_NAME_SIZE)
        return false;
    printable_disarm(name, strlen(name), false);
    printable_disarm(node, strlen(node), false);
    timeline = get_timeline(history, name);
    if (timeline == NULL)
        return true;
    if (strcmp(verb, "failed") == 0)
        return read_failure(history, timeline, time_ms, node, fields);
    if (is_unplaced)
        state = SERVICE_DOWN;
    else if (is_unlisted)
        state = SERVICE_PENDING;
    else if (was_found)
        state = SERVICE_RUNNING;
    else if (!text_parse_choice(verb, service_state_names, &state))
        return false;
    timeline->latest.is_unlisted = is_unlisted;
    timeline->latest.was_found = was_found;
    timeline->latest.place = (struct service_place){.id = (uint32_t)take_number(&fields, UINT32_MAX)};
    SAY(timeline->latest.place.name, "%s", node);
    apply_change(history, timeline, (struct service_change){time_ms, (enum service_state)state, is_unplaced});
    return true;
}

static void read_fencing(struct service_history *history, int64_t time_ms, enum event_kind kind,
                         const char *node)
{
    struct service_event event = {.time_ms = time_ms, .kind = kind};

    SAY(event.node, "%.*s", (int)strcspn(node, "\t"), node);
    printable_disarm(event.node, strlen(event.node), false);
    put_event(history, event);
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
    if (strcmp(verb, "idle") == 0) {
        begin_gap(history);
        return;
    }
    if (strcmp(verb, "end") == 0) {
        history->last_ms = time_ms;
        begin_gap(history);
        return;
    }
    if (history->since_ms == 0 && (strcmp(verb, "begin") == 0 || strcmp(verb, "all") == 0))
        history->since_ms = time_ms;
    if (strcmp(verb, "begin") == 0) {
        begin_gap(history);
        end_gap(history, time_ms);
    } else if (strcmp(verb, "fenced") == 0 && fields != NULL) {
        read_fencing(history, time_ms, EVENT_NODE_FENCED, fields);
    } else if (strcmp(verb, "unfenced") == 0 && fields != NULL) {
        read_fencing(history, time_ms, EVENT_FENCING_FAILED, fields);
    } else if (strcmp(verb, "alive") != 0 && !read_service(history, time_ms, verb, fields)) {
        return;
    }
    history->last_ms = time_ms;
    history->is_known = true;
}

/*
 * Ends the record of an earlier boot. After a crash, the event log may show that the host has outlived the
 * latest "alive" line. A change in that time would have been logged, so the gap begins only afterwards.
 */
static void end_boot(struct service_history *history)
{
    if (history->is_known && history->nodes != NULL) {
        int64_t alive_ms = departures_last_alive_ms(history->nodes, history->last_ms);

        if (alive_ms - history->last_ms < SERVICES_LOG_ALIVE_S * INT64_C(1000))
            history->last_ms = MAX(history->last_ms, alive_ms);
    }
    begin_gap(history);
}

void service_history_read_saved(struct service_history *history, const char *text, size_t size,
                                int64_t boot_ms)
{
    struct saved_lines lines = {.next = text, .end = text + size, .present_boot_ms = boot_ms};
    int64_t current = 0;

    while (events_next_saved_line(&lines)) {
        if (lines.boot_ms != current) {
            end_boot(history);
            (void)ARRAY_INSERT(history->alive_ms, history->boot_count, history->boot_capacity, 0);
        }
        current = lines.boot_ms;
        if (history->boot_count > 0)
            history->alive_ms[0] = MAX(history->alive_ms[0], strtoll(lines.line, NULL, 10));
        service_history_read_line(history, lines.line);
    }
    end_boot(history);
}

bool service_history_is_current(const struct service_history *history, int64_t now_s)
{
    return history->has_writer && history->is_known &&
           now_s - history->last_ms / 1000 < SERVICES_LOG_ALIVE_S + OVERDUE_S;
}

void service_history_date_boot(const struct service_history *history, struct event *boot)
{
    int64_t alive_ms = boot->alive_ms;
    struct words sentence = {0};

    if (alive_ms == 0 || alive_ms >= boot->time_ms)
        return;
    for (size_t i = 0; history != NULL && i < history->boot_count; i++) {
        if (history->alive_ms[i] < boot->time_ms)
            alive_ms = MAX(alive_ms, history->alive_ms[i]);
    }
    SAY(sentence.text, "It was last known to run at %s, about %s earlier.",
        words_time(alive_ms / 1000).second, words_rough_duration(boot->time_ms - alive_ms).text);
    words_continue(sentence.text, sizeof(sentence.text), boot->cause);
    boot->cause[0] = '\0';
    SAY(boot->cause, "%s", sentence.text);
}
