/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/words/service_course.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/array.h"
#include "quorate/logic/words/departures.h"
#include "quorate/logic/words/words.h"

/* A service that has run on several nodes for longer than this is a clone, and was not migrating. */
#define MIGRATION_MS 60000

static bool is_one_node(const struct service_place *place)
{
    return place->name[0] != '\0' && strcmp(place->name, SERVICES_LOG_SOME_NODES) != 0;
}

static bool is_same_place(const struct service_place *one, const struct service_place *other)
{
    return strcmp(one->name, other->name) == 0;
}

static bool follows_gap(const struct sighting *sighting)
{
    return sighting->gap_ms > COURSE_BRIEF_MS;
}

/* Returns whether the service was seen to run, although it may not be known to work. */
static bool is_started(const struct sighting *sighting)
{
    return sighting->state == SERVICE_RUNNING || sighting->place.name[0] != '\0';
}

/* Appends an event. `place` and `from` may be NULL. */
static struct service_event *add(struct course_events *events, enum event_kind kind, int64_t time_ms,
                                 const struct service_place *place, const struct service_place *from)
{
    struct service_event *event = &events->list[events->count++];

    assert(events->count <= ARRAY_COUNT(events->list));
    *event = (struct service_event){.time_ms = time_ms, .kind = kind};
    if (place != NULL && is_one_node(place))
        SAY(event->node, "%s", place->name);
    if (from != NULL && is_one_node(from))
        SAY(event->from, "%s", from->name);
    return event;
}

static void settle(struct service_course *course, const struct service_place *place, int64_t time_ms)
{
    course->phase = COURSE_RUNNING;
    course->former_place = course->place;
    course->place = *place;
    course->placed_ms = time_ms;
}

/* ---- the events of an interruption ---- */

const struct interruption *course_interruption(const struct service_course *course)
{
    const struct interruption *interruption = &course->interruption;

    if (course->phase != COURSE_INTERRUPTED || !(interruption->has_run || interruption->is_outage))
        return NULL;
    return interruption;
}

static struct service_event *add_beginning(const struct service_course *course, struct course_events *events)
{
    const struct interruption *interruption = &course->interruption;
    enum event_kind kind = interruption->is_outage ? EVENT_SERVICE_DOWN : EVENT_SERVICE_STOPPED;
    struct service_event *event = add(events, kind, interruption->seen_ms, NULL, &course->place);

    event->is_late = interruption->is_late;
    event->may_be_intended = interruption->may_be_intended && !interruption->is_outage;
    return event;
}

/* Appends the events of an interruption that ends. If it was an ordinary recovery, one event says it all. */
static void add_end(const struct service_course *course, enum event_kind kind, int64_t time_ms,
                    const struct service_place *place, struct course_events *events)
{
    const struct interruption *interruption = course_interruption(course);
    struct service_event *event;

    if (interruption == NULL) {
        /* The first start in the record is no news. */
        if (kind != EVENT_SERVICE_DISABLED && course->placed_ms != 0)
            add(events, EVENT_SERVICE_STARTED, time_ms, place, NULL);
        return;
    }
    if (interruption->is_outage || interruption->may_be_intended || kind == EVENT_SERVICE_DISABLED ||
        (interruption->unknown_ms > 0 && !interruption->is_late))
        add_beginning(course, events);
    event = add(events, kind, time_ms, place, &course->place);
    event->since_ms = interruption->began_ms;
    event->unknown_ms = interruption->unknown_ms;
    event->unnoticed_s = interruption->unnoticed_s;
    event->is_late = interruption->is_start_late && kind != EVENT_SERVICE_DISABLED;
}

void course_peek(const struct service_course *course, struct course_events *events)
{
    const struct interruption *interruption = &course->interruption;

    if (course->phase == COURSE_INTERRUPTED && interruption->restarted_ms != 0) {
        add_end(course, EVENT_SERVICE_RESTARTED, interruption->restarted_ms, &interruption->restart_place,
                events);
    } else if (course_interruption(course) != NULL) {
        struct service_event *event = add_beginning(course, events);

        event->is_open = true;
        event->may_be_refresh = interruption->is_only_unlisted && !interruption->may_be_intended;
    }
}

/* ---- during an interruption ---- */

/* Returns whether the latest restart is still running, as far as this sighting shows. */
static bool restart_has_lasted(const struct interruption *interruption, const struct sighting *sighting)
{
    return !follows_gap(sighting) && sighting->failed_ms == 0 &&
           is_same_place(&sighting->place, &interruption->restart_place);
}

/*
 * Accounts for a restart that was never shown to work. The service may have worked for that time. A restart
 * that has run for long, or until a gap, ends the interruption, but only a proof ends an outage.
 */
static void drop_restart(struct service_course *course, const struct sighting *sighting,
                         struct course_events *events)
{
    struct interruption *interruption = &course->interruption;
    int64_t ran_ms = sighting->time_ms - sighting->gap_ms - interruption->restarted_ms;
    bool has_run_for_long = ran_ms > SERVICES_PENDING_S * INT64_C(1000);

    if (!interruption->is_outage && (has_run_for_long || follows_gap(sighting))) {
        course_peek(course, events);
        settle(course, &interruption->restart_place, interruption->restarted_ms);
    } else if (ran_ms > COURSE_BRIEF_MS) {
        interruption->unknown_ms += ran_ms;
    }
    interruption->restarted_ms = 0;
}

/* Returns whether the service, which is now seen to run, has only been probed again. */
static bool was_refreshed(const struct service_course *course, const struct sighting *sighting)
{
    const struct interruption *interruption = &course->interruption;

    if (!interruption->is_only_unlisted || !sighting->was_found || interruption->unknown_ms > 0)
        return false;
    if (sighting->time_ms - interruption->began_ms > SERVICES_PENDING_S * INT64_C(1000))
        return false;
    /* The instances of a clone are found one by one. */
    return !is_one_node(&course->place) || is_same_place(&course->place, &sighting->place);
}

static void end_interruption(struct service_course *course, const struct sighting *sighting,
                             struct course_events *events)
{
    const struct interruption *interruption = &course->interruption;
    int64_t end_ms = interruption->restarted_ms != 0 ? interruption->restarted_ms : sighting->time_ms;

    if (!was_refreshed(course, sighting))
        add_end(course, EVENT_SERVICE_UP, end_ms, &sighting->place, events);
    settle(course, &sighting->place, end_ms);
}

static void follow_interruption(struct service_course *course, const struct sighting *sighting,
                                struct course_events *events)
{
    struct interruption *interruption = &course->interruption;

    if (interruption->restarted_ms == 0)
        interruption->is_start_late = sighting->gap_ms - sighting->halted_ms > COURSE_BRIEF_MS;
    if (sighting->state == SERVICE_RUNNING) {
        end_interruption(course, sighting, events);
        return;
    }
    /* A service with a time-based rule counts as stopped while it is not listed. */
    interruption->is_only_unlisted &= sighting->is_unlisted || sighting->state == SERVICE_STOPPED;
    interruption->is_outage |= sighting->state == SERVICE_DOWN;
    interruption->may_be_intended |= sighting->state == SERVICE_STOPPED;
    if (is_started(sighting) && interruption->restarted_ms == 0) {
        interruption->restarted_ms = sighting->time_ms;
        interruption->restart_place = sighting->place;
    }
}

/* ---- while the service runs ---- */

static void begin_interruption(struct service_course *course, const struct sighting *sighting,
                               struct departure departure)
{
    struct interruption *interruption = &course->interruption;

    *interruption =
        (struct interruption){.began_ms = sighting->time_ms, .seen_ms = sighting->time_ms, .has_run = true};
    course->phase = COURSE_INTERRUPTED;
    if (departure.left_ms != 0)
        interruption->unnoticed_s = departure.unnoticed_s;
    if (follows_gap(sighting)) {
        interruption->began_ms -= sighting->gap_ms;
        interruption->unknown_ms = sighting->gap_ms - sighting->halted_ms;
        interruption->is_late = true;
        return;
    }
    if (departure.left_ms != 0) {
        interruption->began_ms = departure.left_ms;
    } else if (sighting->failed_ms != 0) {
        interruption->began_ms = MAX(sighting->failed_ms, course->placed_ms);
        interruption->unnoticed_s = sighting->monitor_s;
    } else {
        interruption->began_ms -= sighting->gap_ms;
        interruption->is_only_unlisted = !departure.was_reset && sighting->halted_ms == 0;
    }
    interruption->seen_ms = interruption->began_ms;
}

/* Returns whether a service that ran at the previous sighting has stopped since, even if it runs again. */
static bool has_stopped(const struct service_course *course, const struct sighting *sighting,
                        struct departure departure)
{
    if (!is_started(sighting) || sighting->halted_ms > 0 || departure.was_reset)
        return true;
    if (sighting->state == SERVICE_UNPROVEN && sighting->failed_ms != 0)
        return true;
    return departure.left_ms != 0 && !departure.is_planned && !follows_gap(sighting) &&
           !is_same_place(&course->place, &sighting->place);
}

static void follow_move(struct service_course *course, const struct sighting *sighting,
                        struct course_events *events)
{
    const struct service_place *from = &course->place, *to = &sighting->place;

    if (is_same_place(from, to))
        return;
    if (!is_one_node(from) && sighting->time_ms - course->placed_ms < MIGRATION_MS)
        from = &course->former_place;
    if (is_one_node(from) && is_one_node(to) && !is_same_place(from, to))
        add(events, EVENT_SERVICE_MOVED, sighting->time_ms, to, from)->is_late = follows_gap(sighting);
    settle(course, to, sighting->time_ms);
}

static void follow_running(struct service_course *course, const struct sighting *sighting,
                           const struct history *nodes, struct course_events *events)
{
    struct departure departure = {0};

    if (nodes != NULL && is_one_node(&course->place))
        departure = departures_find(nodes, course->place.id, course->place.name,
                                    sighting->time_ms - sighting->gap_ms, sighting->time_ms);
    if (departure.left_ms < course->placed_ms)
        departure.left_ms = 0;
    /* A guest without HA counts as disabled once its node is back from a crash. */
    if (sighting->state == SERVICE_DISABLED && (departure.left_ms == 0 || departure.is_planned) &&
        !departure.was_reset)
        return;
    if (has_stopped(course, sighting, departure))
        begin_interruption(course, sighting, departure);
    else
        follow_move(course, sighting, events);
}

/* ---- one step ---- */

static void disable(struct service_course *course, const struct sighting *sighting,
                    struct course_events *events)
{
    if (course->phase == COURSE_INTERRUPTED)
        add_end(course, EVENT_SERVICE_DISABLED, sighting->time_ms, NULL, events);
    else if (course->phase == COURSE_RUNNING)
        add(events, EVENT_SERVICE_DISABLED, sighting->time_ms, NULL, &course->place)->is_late =
            follows_gap(sighting);
    *course = (struct service_course){.phase = COURSE_DISABLED, .placed_ms = sighting->time_ms};
}

static void begin_start(struct service_course *course, const struct sighting *sighting)
{
    course->interruption =
        (struct interruption){.began_ms = sighting->time_ms,
                              .seen_ms = sighting->time_ms,
                              .is_late = course->phase == COURSE_UNSEEN || follows_gap(sighting)};
    course->phase = COURSE_INTERRUPTED;
}

void course_step(struct service_course *course, const struct sighting *sighting, const struct history *nodes,
                 struct course_events *events)
{
    struct interruption *interruption = &course->interruption;

    if (course->phase == COURSE_INTERRUPTED && interruption->restarted_ms != 0 &&
        !restart_has_lasted(interruption, sighting))
        drop_restart(course, sighting, events);

    if (course->phase == COURSE_RUNNING)
        follow_running(course, sighting, nodes, events);
    else if (course->phase != COURSE_INTERRUPTED)
        begin_start(course, sighting);
    else if (follows_gap(sighting))
        interruption->unknown_ms += sighting->gap_ms - sighting->halted_ms;

    if (sighting->state == SERVICE_DISABLED)
        disable(course, sighting, events);
    else if (course->phase == COURSE_INTERRUPTED)
        follow_interruption(course, sighting, events);
}
