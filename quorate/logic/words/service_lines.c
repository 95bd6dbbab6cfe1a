/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/words/service_lines.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/array.h"
#include "quorate/logic/words/words.h"

/*
 * An event may join a line whose last event is this recent. Guests migrate one by one, and the failures of a
 * series come one by one, which takes longer.
 */
#define TOGETHER_MS 15000
#define ONE_BY_ONE_MS 120000
/* The demotion of a primary that has died fails too, a moment after its monitor. */
#define SAME_FAILURE_MS 1000
/* Only this many of the latest lines are tried for each event. */
#define OPEN_LINES_MAX 32

/* ---- the list ---- */

static bool insert(struct service_lines *lines, const struct service_event *event)
{
    size_t i;

    ARRAY_BISECT(i, lines->count, lines->list[i].event.time_ms <= event->time_ms);
    if (!ARRAY_INSERT(lines->list, lines->count, lines->capacity, i))
        return false;
    lines->list[i].event = *event;
    return true;
}

bool service_lines_list(const struct facts *facts, service_view_function *view_of, int64_t since_ms,
                        struct service_lines *lines)
{
    const struct service_history *history = facts->service_history;

    *lines = (struct service_lines){0};
    for (size_t i = 0; history != NULL && i < history->event_count; i++) {
        const struct service_event *event = &history->events[i];

        if (event->time_ms > since_ms && event->view == view_of(facts, event->service) &&
            !insert(lines, event))
            return false;
    }
    for (size_t i = 0; history != NULL && i < history->timeline_count; i++) {
        const struct service_timeline *timeline = &history->timelines[i];
        struct course_events open = {0};

        course_peek(&timeline->views[view_of(facts, timeline->name)].course, &open);
        for (struct service_event *event = open.list; event < open.list + open.count; event++) {
            SAY(event->service, "%s", timeline->name);
            if (event->time_ms > since_ms && !insert(lines, event))
                return false;
        }
    }
    return true;
}

static bool are_alike(const struct service_event *one, const struct service_event *other)
{
    return one->kind == other->kind && strcmp(one->node, other->node) == 0 &&
           strcmp(one->from, other->from) == 0 && one->is_late == other->is_late &&
           one->is_open == other->is_open && one->may_be_refresh == other->may_be_refresh &&
           one->may_be_intended == other->may_be_intended && one->unnoticed_s == other->unnoticed_s &&
           (one->unknown_ms > COURSE_BRIEF_MS) == (other->unknown_ms > COURSE_BRIEF_MS) &&
           llabs(one->since_ms - other->since_ms) <= TOGETHER_MS;
}

static bool has_service(const struct service_line *line, const char *service)
{
    while (line != NULL && strcmp(line->event.service, service) != 0)
        line = line->next;
    return line != NULL;
}

/* Returns whether the event repeats the failure that the latest line about its service has. */
static bool continues_series(const struct service_line *line, const struct service_event *event)
{
    return event->kind == EVENT_SERVICE_FAILED && (line->next == NULL || line->is_series) &&
           are_alike(&line->event, event) && event->time_ms - line->last->event.time_ms <= ONE_BY_ONE_MS;
}

/* Returns the line that an event can join, or NULL. The events of one service keep their order. */
static struct service_line *find_line(struct service_line *const *open, size_t count,
                                      const struct service_event *event)
{
    int64_t limit_ms = event->kind == EVENT_SERVICE_MOVED ? ONE_BY_ONE_MS : TOGETHER_MS;

    for (size_t i = count; i-- > 0;) {
        struct service_line *line = open[i];

        if (has_service(line, event->service))
            return continues_series(line, event) ? line : NULL;
        if (!line->is_series && are_alike(&line->event, event) &&
            event->time_ms - line->last->event.time_ms <= limit_ms)
            return line;
    }
    return NULL;
}

void service_lines_share(struct service_lines *lines)
{
    struct service_line *open[OPEN_LINES_MAX];
    size_t count = 0;

    for (size_t i = 0; i < lines->count; i++) {
        struct service_line *line = &lines->list[i], *first = find_line(open, count, &line->event);

        if (first != NULL) {
            first->is_series = strcmp(first->event.service, line->event.service) == 0;
            first->last->next = line;
            first->last = line;
            line->is_shared = true;
            continue;
        }
        if (count == OPEN_LINES_MAX)
            ARRAY_REMOVE(open, count, 0);
        line->last = line;
        open[count++] = line;
    }
}

/* ---- words ---- */

/* What the events of a line have in common. */
struct subject_of_line {
    struct words names;
    bool is_plural;
    /* "It" or "They". */
    const char *pronoun;
    /* " on n2", or "". */
    char on[SERVICES_NAME_SIZE + 4];
    /* The lengths of the interruptions, the shortest part that was seen, and the longest unknown part. */
    int64_t shortest_ms, longest_ms, seen_ms, unknown_ms;
    int64_t last_ms;
    unsigned failure_count;
};

static void find_subject(const struct service_line *line, struct subject_of_line *subject)
{
    struct word_list names = {0};

    *subject = (struct subject_of_line){
        .is_plural = line->next != NULL && !line->is_series, .shortest_ms = INT64_MAX, .seen_ms = INT64_MAX};
    subject->pronoun = subject->is_plural ? "They" : "It";
    if (line->event.node[0] != '\0')
        SAY(subject->on, " on %s", line->event.node);
    for (; line != NULL; line = line->next) {
        int64_t length_ms = line->event.time_ms - line->event.since_ms;

        if (line->event.time_ms - subject->last_ms > SAME_FAILURE_MS)
            subject->failure_count++;
        if (names.count == 0 || subject->is_plural)
            words_list_add(&names, words_name(line->event.service).text);
        subject->shortest_ms = MIN(subject->shortest_ms, length_ms);
        subject->longest_ms = MAX(subject->longest_ms, length_ms);
        subject->seen_ms = MIN(subject->seen_ms, length_ms - line->event.unknown_ms);
        subject->unknown_ms = MAX(subject->unknown_ms, line->event.unknown_ms);
        subject->last_ms = line->event.time_ms;
    }
    subject->names = words_list(&names, "and");
}

/*
 * Says how much of an interruption was seen, and how much is unknown. It does not give their sum, which a
 * reader would take for the length of an outage.
 */
static void describe_unknown_part(const struct subject_of_line *subject, struct event *described)
{
    const char *pronoun = subject->is_plural ? "they" : "it";

    if (subject->seen_ms < COURSE_BRIEF_MS)
        SAY(described->cause, "For the preceding %s, it is unknown whether %s worked. ",
            words_rough_duration(subject->longest_ms).text, pronoun);
    else
        SAY(described->cause,
            "The interruption lasted at least %s. For another %s, it is unknown whether %s worked. ",
            words_rough_duration(subject->seen_ms).text, words_rough_duration(subject->unknown_ms).text,
            pronoun);
}

/* Adds the length of an interruption, and what is uncertain about it. */
static void describe_length(const struct service_event *event, const struct subject_of_line *subject,
                            struct event *described)
{
    struct duration_text shortest = words_rough_duration(subject->shortest_ms);
    struct duration_text longest = words_rough_duration(subject->longest_ms);
    bool is_partly_unknown = subject->unknown_ms > COURSE_BRIEF_MS;

    /* A length is negative if the clock was set back. */
    if (subject->shortest_ms < 0 || is_partly_unknown)
        SAY(described->text, ".");
    else if (strcmp(shortest.text, longest.text) != 0)
        SAY(described->text, ", after %s to %s.", shortest.text, longest.text);
    else
        SAY(described->text, ", after %s.", longest.text);
    if (event->from[0] != '\0' && strcmp(event->from, event->node) != 0)
        SAY(described->cause, "%s had run on %s. ", subject->pronoun, event->from);
    if (is_partly_unknown)
        describe_unknown_part(subject, described);
    if (event->unnoticed_s * INT64_C(1000) > COURSE_BRIEF_MS)
        SAY(described->cause, "Before that time, the failure may have gone unnoticed for up to %s. ",
            words_rough_duration(event->unnoticed_s * INT64_C(1000)).text);
}

static void describe_service(const struct service_line *line, struct event *described)
{
    const struct service_event *event = &line->event;
    struct subject_of_line subject;
    const char *names = subject.names.text, *was, *is;

    find_subject(line, &subject);
    was = subject.is_plural ? "were" : "was";
    is = subject.is_plural ? "are" : "is";
    if (event->kind == EVENT_SERVICE_FAILED) {
        if (line->is_series && subject.failure_count > 1)
            SAY(described->text, "%s failed%s at least %u times.", names, subject.on, subject.failure_count);
        else
            SAY(described->text, "%s failed%s.", names, subject.on);
        if (event->from[0] != '\0')
            SAY(described->cause, "%s kept running on %s. ", subject.pronoun, event->from);
    } else if (event->kind == EVENT_SERVICE_DOWN) {
        SAY(described->text, "%s went down.", names);
    } else if (event->may_be_refresh) {
        SAY(described->text, "%s may have stopped running.", names);
    } else if (event->kind == EVENT_SERVICE_STOPPED) {
        SAY(described->text, "%s stopped running%s.", names,
            event->may_be_intended ? ", perhaps on purpose" : "");
    } else if (event->kind == EVENT_SERVICE_UP && event->is_late) {
        SAY(described->text, "%s %s found running%s", names, was, subject.on);
        describe_length(event, &subject, described);
    } else if (event->kind == EVENT_SERVICE_UP) {
        SAY(described->text, "%s %s again%s", names, subject.is_plural ? "run" : "runs", subject.on);
        describe_length(event, &subject, described);
    } else if (event->kind == EVENT_SERVICE_RESTARTED) {
        SAY(described->text, "%s %s restarted%s", names, was, subject.on);
        SAY(described->cause, "No monitor has confirmed that this worked. ");
        describe_length(event, &subject, described);
    } else if (event->kind == EVENT_SERVICE_STARTED) {
        SAY(described->text, "%s %s started%s.", names, was, subject.on);
    } else if (event->kind == EVENT_SERVICE_MOVED) {
        SAY(described->text, "%s moved from %s to %s.", names, event->from, event->node);
    } else if (event->since_ms != 0) {
        SAY(described->text, "%s %s no longer expected to run.", names, is);
    } else {
        SAY(described->text, "%s stopped, and %s not expected to run.", names, is);
    }
    if (event->is_late && event->kind == EVENT_SERVICE_MOVED)
        SAY(described->cause, "This node did not see when, or whether there was an interruption. ");
    else if (event->is_late && event->since_ms == 0)
        SAY(described->cause, "That may have happened earlier, while %s state was unknown. ",
            subject.is_plural ? "their" : "its");
    if (event->is_open)
        SAY(described->cause, "This node has not seen %s work since. ", subject.is_plural ? "them" : "it");
    if (event->since_ms == 0 && subject.last_ms - event->time_ms > TOGETHER_MS)
        SAY(described->cause, "That went on until %s. ", words_time(subject.last_ms / 1000).second);
    if (described->cause[0] != '\0')
        described->cause[strlen(described->cause) - 1] = '\0'; /* the blank after the last sentence */
}

static void describe_gap(const struct service_event *event, struct event *described)
{
    SAY(described->text, "This node has no record of the services for the next %s.",
        words_rough_duration(event->unknown_ms).text);
    SAY(described->cause, "Another node's history may cover that time.");
}

void service_lines_describe(const struct service_line *line, struct event *described)
{
    const struct service_event *event = &line->event;

    *described = (struct event){.time_ms = event->time_ms, .kind = event->kind};
    if (line->next == NULL || line->is_series)
        SAY(described->node, "%s", event->service[0] != '\0' ? event->service : event->node);
    if (event->kind == EVENT_NODE_FENCED)
        SAY(described->text, "%s was fenced.", event->node);
    else if (event->kind == EVENT_FENCING_FAILED)
        SAY(described->text, "%s could not be fenced.", event->node);
    else if (event->kind == EVENT_SERVICES_UNKNOWN)
        describe_gap(event, described);
    else
        describe_service(line, described);
}
