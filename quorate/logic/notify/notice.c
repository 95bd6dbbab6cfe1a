/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/notify/notice.h"

#include <string.h>

#include "common/base/hash.h"
#include "quorate/logic/facts/events.h"
#include "quorate/logic/facts/served.h"
#include "quorate/logic/status/headline.h"

#define SETTLE_MS 8000     /* longer than a node that starts alone waits for the vote */
#define UNSETTLED_MS 15000 /* a state that keeps changing is reported after this time */
#define WARNING_MS 120000
#define CALM_MS 300000      /* without a change; what happened before is no longer flapping */
#define FLAPPING_MESSAGES 5 /* more than two reboots cause */
#define FINDINGS_TOLD 3
#define CLUSTERS_TOLD 5

const char *const notice_level_names[] = {"ok", "warning", "degraded", "down"};

/* ---- the state ---- */

/* Digests are sums of these, so the order does not matter. */
static uint64_t item(const char *name, uint64_t value)
{
    return hash_bytes(hash_bytes(HASH_START, &value, sizeof(value)), name, strlen(name));
}

/* Whether the finding says that a machine is missing or without a vote. */
static bool is_about_machine(const struct finding *f)
{
    return f->subject.kind == SUBJECT_CLUSTER || strcmp(f->name, "arbiter") == 0 ||
           strcmp(f->name, "node_missing") == 0;
}

/* NULL: there was none. */
static const struct event *latest_outage(const struct history *history)
{
    const struct event *event;

    for (uint64_t i = history->count - 1; (event = events_get(history, i)) != NULL; i--) {
        if (!event->is_planned &&
            (strcmp(event->name, "quorum_lost") == 0 || strcmp(event->name, "node_reset") == 0))
            break;
    }
    return event;
}

struct notice_state notice_state_of(const struct facts *facts, const struct findings *findings)
{
    const struct event *outage = latest_outage(facts->history);
    struct notice_state state = {.outage_ms = outage != NULL ? outage->time_ms : 0};
    uint64_t urgent = 0, warnings = 0;
    struct headline headline;

    for (const struct finding *f = findings->list; f < findings->list + findings->problems; f++) {
        uint64_t digest =
            item(f->name, item(f->subject.name, f->subject.cluster != NULL ? f->subject.cluster->digest : 0));

        if (is_about_machine(f) || f->severity == SEVERITY_PROBLEM)
            urgent += digest;
        else
            warnings += digest;
    }
    headline_find(facts, findings, &headline);
    if (urgent != 0)
        state.level = headline.state >= HEADLINE_DOWN ? NOTICE_DOWN : NOTICE_DEGRADED;
    else if (warnings != 0)
        state.level = NOTICE_WARNING;
    state.digest = urgent != 0 ? urgent : warnings;
    state.warnings = warnings;
    return state;
}

/* ---- when ---- */

static bool differs(struct notice_state a, struct notice_state b)
{
    return a.level != b.level || a.digest != b.digest;
}

/*
 * The end of an emergency must not wait because a warning remains. Nor must the return of a machine, unless
 * it brings new warnings, which usually end when it has finished booting.
 */
static bool can_wait(struct notice_state state, struct notice_state told)
{
    bool is_all_clear =
        told.level == NOTICE_DOWN || (told.level == NOTICE_DEGRADED && state.warnings == told.warnings);

    return state.level == NOTICE_WARNING && !is_all_clear && state.outage_ms <= told.outage_ms;
}

static bool is_worse(struct notice_state state, struct notice_state told)
{
    return state.level >= NOTICE_DEGRADED && state.level > told.level;
}

static void note_flapping(struct notice_tracker *tracker, struct notice_state state, uint64_t now_ms)
{
    if (now_ms - tracker->changed_ms >= CALM_MS)
        tracker->worse_ms = tracker->recent_messages = 0;
    if (differs(state, tracker->seen))
        tracker->changed_ms = now_ms;
    if (is_worse(tracker->seen, tracker->told))
        tracker->worse_ms += now_ms - tracker->looked_ms;
    tracker->looked_ms = now_ms;
}

/* While the state flaps, the last message about the problem stands. A different problem is never held. */
static bool is_held(const struct notice_tracker *tracker, struct notice_state state)
{
    return tracker->recent_messages >= FLAPPING_MESSAGES && tracker->told.level >= NOTICE_DEGRADED &&
           (state.level < tracker->told.level || !differs(state, tracker->told));
}

bool notice_is_due(struct notice_tracker *tracker, struct notice_state state, uint64_t now_ms)
{
    bool waits = can_wait(state, tracker->told);

    note_flapping(tracker, state, now_ms);
    if (!tracker->is_pending || waits != can_wait(tracker->seen, tracker->told))
        tracker->pending_ms = now_ms;
    if (!tracker->is_pending || differs(state, tracker->seen))
        tracker->seen_ms = now_ms;
    tracker->seen = state;
    tracker->is_pending = differs(state, tracker->told) || state.outage_ms > tracker->told.outage_ms;
    if (is_worse(state, tracker->told) && tracker->worse_ms >= UNSETTLED_MS)
        return true;
    if (is_held(tracker, state))
        return tracker->is_pending && now_ms - tracker->changed_ms >= WARNING_MS;
    if (waits)
        return tracker->is_pending && now_ms - tracker->pending_ms >= WARNING_MS;
    return tracker->is_pending &&
           (now_ms - tracker->seen_ms >= SETTLE_MS || now_ms - tracker->pending_ms >= UNSETTLED_MS);
}

/* ---- what ---- */

static void add_line(struct notice *notice, const char *text, const char *more)
{
    char line[sizeof(notice->body)] = "";

    SAY(line, "%s", text);
    words_continue(line, sizeof(line), more);
    if (line[0] != '\0')
        SAY(notice->body, "%s%s", notice->body[0] != '\0' ? "\n" : "", line);
}

/*
 * An arbiter's headline is about its worst clusters, which need not be those that have changed. Returns the
 * latest change if the headline is no news, or else NULL.
 */
static const struct event *change_below_headline(const struct notice_tracker *tracker,
                                                 const struct facts *facts, const struct findings *findings)
{
    const struct history *history = facts->history;
    const struct event *event, *latest = NULL;

    if (tracker->seen.level != tracker->told.level || findings->problems == 0 ||
        findings->list[0].subject.kind != SUBJECT_CLUSTER)
        return NULL;
    for (uint64_t i = history->count;
         i-- > tracker->first_event && (event = events_get(history, i)) != NULL;) {
        if (strncmp(event->name, "cluster_", strlen("cluster_")) != 0)
            continue;
        if (strcmp(event->name + strlen("cluster_"), served_state_names[facts->arbiter.clusters[0].state]) ==
            0)
            return NULL;
        latest = latest != NULL ? latest : event;
    }
    return latest;
}

/* Whether one of the findings in the message is about this cluster. */
static bool has_finding(const struct findings *findings, const char *cluster)
{
    for (unsigned i = 0; i < findings->problems && i < FINDINGS_TOLD; i++) {
        if (findings->list[i].subject.kind == SUBJECT_CLUSTER &&
            strcmp(findings->list[i].subject.name, cluster) == 0)
            return true;
    }
    return false;
}

/* `title` is the event that the title tells, or NULL. */
static void add_changed_clusters(const struct history *history, uint64_t first, const struct event *title,
                                 const struct findings *findings, struct notice *notice)
{
    const char *told[CLUSTERS_TOLD];
    const struct event *event;
    size_t count = 0;

    for (uint64_t i = history->count;
         i-- > first && count < CLUSTERS_TOLD && (event = events_get(history, i)) != NULL;) {
        bool is_latest = strncmp(event->name, "cluster_", strlen("cluster_")) == 0;

        for (size_t k = 0; k < count; k++)
            is_latest = is_latest && strcmp(told[k], event->node) != 0;
        if (!is_latest)
            continue;
        told[count++] = event->node;
        if (event != title && !has_finding(findings, event->node))
            add_line(notice, event->text, "");
    }
}

void notice_tell(struct notice_tracker *tracker, const struct facts *facts, const struct findings *findings,
                 struct notice *notice)
{
    const struct event *outage = latest_outage(facts->history);
    const struct event *change = change_below_headline(tracker, facts, findings);
    struct headline headline;

    headline_find(facts, findings, &headline);
    *notice =
        (struct notice){.time_ms = facts->now * 1000, .level = tracker->seen.level, .event = NOTICE_EVENT};
    SAY(notice->host, "%s", facts->host);
    SAY(notice->title, "%s", change != NULL ? change->text : headline.text);
    if (change != NULL)
        SAY(notice->body, "As before: %s.", headline.text);
    add_line(notice, headline.cause, "");
    /* Without quorum, the headline has said that it was lost. */
    if (outage != NULL && outage->time_ms > tracker->told.outage_ms &&
        (facts->core.quorate || strcmp(outage->name, "node_reset") == 0))
        add_line(notice, outage->text, outage->cause);
    if (facts->arbiter.cluster_count > 1 || facts_is_node(facts))
        add_changed_clusters(facts->history, tracker->first_event, change, findings, notice);
    for (unsigned i = 0; i < findings->problems && i < FINDINGS_TOLD; i++) {
        char details[sizeof(notice->body)];

        headline_details(&headline, findings, i, details, sizeof(details));
        add_line(notice, details, findings->list[i].remedy.text);
    }
    if (notice->body[0] == '\0')
        SAY(notice->body, "No problems found.");
    if (tracker->seen.outage_ms < tracker->told.outage_ms)
        tracker->seen.outage_ms = tracker->told.outage_ms;
    tracker->told = tracker->seen;
    tracker->is_pending = false;
    tracker->worse_ms = 0;
    tracker->recent_messages++;
    tracker->first_event = facts->history->count;
}
