/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/words/polled.h"

#include <stdio.h>
#include <string.h>

#include "common/base/expiry.h"
#include "quorate/logic/words/served.h"
#include "quorate/logic/words/words.h"

/*
 * If two polls are further apart than this, the time of a change between them counts as unknown. The alert
 * sender and an open status page poll more often.
 */
#define LOOK_GAP_MS 15000

/* ---- links and certificates ---- */

static void compare_links(struct history *history, const struct node_facts *node, int64_t now_ms)
{
    const struct node_facts *former = facts_node(&history->core, node->id);

    for (int i = 0; former != NULL && i < FACTS_LINKS_MAX; i++) {
        const struct link_facts *link = &node->links[i], *was = &former->links[i];
        bool went_down = was->up && (!link->up || link->down_count > was->down_count);

        if (!was->known || !link->known)
            continue;
        /* down_count also reveals an outage that began and ended between two polls. */
        if (went_down)
            events_add(history, now_ms, EVENT_LINK_DOWN, node->name, "%s is down.", words_link(node, i).text);
        if (link->up && (went_down || !was->up))
            events_add(history, now_ms, EVENT_LINK_UP, node->name, "%s is up again.",
                       words_link(node, i).text);
    }
}

static void look_at_certificate(struct history *history, const struct facts *facts, int64_t now_ms)
{
    const struct certificate_facts *certificate = &facts->certificate;

    if (!certificate->known || !facts_device_is_configured(facts) ||
        certificate->not_after == history->certificate_told ||
        !expiry_needs_warning(certificate->not_after - facts->now))
        return;
    history->certificate_told = certificate->not_after;
    events_add(history, now_ms, EVENT_CERTIFICATE_EXPIRES, events_own_name(history),
               "This node's certificate for the arbiter %s. Run quorate doctor.",
               words_expiry(certificate->not_after - facts->now).text);
}

void polled_compare(struct history *history, const struct facts *facts, int64_t now_ms)
{
    if (facts->core.state == SOURCE_ANSWERS) {
        /* After a gap, a change could be hours old, and would be listed above all that has happened since. */
        bool follows_gap = now_ms - history->compared_ms > LOOK_GAP_MS;

        for (uint32_t i = 0; i < facts->core.node_count && !follows_gap; i++)
            compare_links(history, &facts->core.nodes[i], now_ms);
        history->core = facts->core;
        history->compared_ms = now_ms;
    }
    look_at_certificate(history, facts, now_ms);
}

/* ---- the arbiter on this host ---- */

static const enum event_kind kind_of_state[CLUSTER_STATE_COUNT] = {
    [CLUSTER_WHOLE] = EVENT_CLUSTER_HEALTHY,        [CLUSTER_PARTLY] = EVENT_CLUSTER_DEGRADED,
    [CLUSTER_SPLIT] = EVENT_CLUSTER_SPLIT,          [CLUSTER_SHUT_DOWN] = EVENT_CLUSTER_SHUT_DOWN,
    [CLUSTER_WITHOUT_VOTE] = EVENT_CLUSTER_NO_VOTE, [CLUSTER_VANISHED] = EVENT_CLUSTER_VANISHED,
};

/*
 * Returns a sentence saying that the time of a change is unknown, if the previous poll was long ago.
 * Otherwise returns "". Such gaps occur because the status page polls only while somebody has it open.
 */
static struct words say_when(int64_t previous_ms, int64_t now_ms)
{
    struct words sentence = {0};
    struct local_time time = words_time(previous_ms / 1000);

    if (previous_ms == 0 || now_ms - previous_ms <= LOOK_GAP_MS)
        return sentence;
    SAY(sentence.text, " This happened at an unknown time since %s %s.", time.date, time.second);
    return sentence;
}

void polled_compare_arbiter(struct history *history, const struct arbiter_facts *before,
                            const struct facts *facts, int64_t now_ms)
{
    const struct arbiter_facts *arbiter = &facts->arbiter;
    struct words when = say_when(history->arbiter_compared_ms, now_ms);

    history->arbiter_compared_ms = now_ms;
    if (before->state == SOURCE_ANSWERS && arbiter->state == SOURCE_ABSENT)
        events_add(history, now_ms, EVENT_ARBITER_STOPPED, facts->host, "The arbiter stopped.%s", when.text);
    if (before->state == SOURCE_ABSENT && arbiter->state == SOURCE_ANSWERS)
        events_add(history, now_ms, EVENT_ARBITER_STARTED, facts->host, "The arbiter started.%s", when.text);
    /* Add the worst clusters last, so that their events survive if there are more than EVENTS_MAX. */
    for (uint32_t i = arbiter->cluster_count; i-- > 0;) {
        const struct cluster_facts *cluster = &arbiter->clusters[i],
                                   *former = served_find(before, cluster->name);
        enum event_kind kind = kind_of_state[cluster->state];
        char text[FACTS_WHY_SIZE];

        if (former != NULL && former->digest == cluster->digest)
            continue;
        text[0] = '\0';
        if (cluster->state == CLUSTER_VANISHED)
            SAY(text, "%s: no node is connected.", words_name(cluster->name).text);
        else
            served_describe(cluster, text, sizeof(text));
        served_reason(cluster,
                      events_add(history, now_ms, kind, cluster->name, "%s%s", text, when.text)->cause,
                      EVENTS_CAUSE_SIZE);
    }
}

uint64_t polled_follow_arbiter(struct history *history, const struct facts *facts)
{
    const struct arbiter_facts *arbiter = &facts->arbiter;

    if (strcmp(history->arbiter_started, arbiter->started_text) != 0) {
        snprintf(history->arbiter_started, sizeof(history->arbiter_started), "%s", arbiter->started_text);
        history->entries_read = 0;
        history->since_ms = arbiter->started * 1000;
        events_add(history, history->since_ms, EVENT_ARBITER_STARTED, facts->host, "The arbiter started.");
    }
    return history->entries_read;
}

/* Returns whether a decision leaves all connected nodes without the vote, and not just for a moment. */
static bool withholds_vote(const struct cause *cause)
{
    if (cause->wait == WAIT_EXTENDED_LEASE || cause->wait == WAIT_NO_RECORD || cause->wait == WAIT_STALE)
        return true;
    return cause->rule == RULE_DISPUTED || cause->rule == RULE_NO_HALF || cause->rule == RULE_PROMISED;
}

static enum event_kind kind_of_entry(const struct cause *cause)
{
    if (cause->decided == DECIDED_CONNECTED)
        return EVENT_CLUSTER_NODE_JOINED;
    if (cause->decided == DECIDED_STOPPED || cause->decided == DECIDED_DISCONNECTED ||
        cause->decided == DECIDED_LOST)
        return EVENT_CLUSTER_NODE_LEFT;
    return withholds_vote(cause) ? EVENT_CLUSTER_NO_VOTE : EVENT_CLUSTER_DECISION;
}

void polled_read_entry(struct history *history, const struct arbiter_facts *arbiter,
                       const struct arbiter_entry *entry)
{
    static const struct cluster_facts forgotten;
    const struct cluster_facts *cluster = served_find(arbiter, entry->cluster);
    const struct cause cause = cause_read(entry->cause);
    char text[FACTS_WHY_SIZE] = "";
    struct event *event;

    /* A gap in the numbers means that the arbiter has dropped entries before we could read them. */
    if (entry->number != history->entries_read + 1)
        history->since_ms = entry->time_ms;
    history->entries_read = entry->number;
    if (!served_decision(cluster != NULL ? cluster : &forgotten, &cause, text, sizeof(text)))
        return;
    event = events_add(history, entry->time_ms, kind_of_entry(&cause), entry->cluster, "%s: %s",
                       words_name(entry->cluster).text, text);
    event->is_planned = cause.decided == DECIDED_STOPPED;
}

/* Returns whether the arbiter's log also covers this event, which was found by comparing two polls. */
static bool is_in_arbiters_log(const struct event *event)
{
    return event->kind >= EVENT_CLUSTER_HEALTHY || event->kind == EVENT_ARBITER_STARTED;
}

size_t polled_list_day(const struct facts *facts, const struct event *list[EVENTS_LISTED_MAX])
{
    const struct history *own = facts->history, *log = facts->arbiter_history;
    uint64_t own_first = events_first_of_day(own, facts->now), own_end = own->count;
    uint64_t log_first = 0, log_end = 0;
    size_t count = 0;

    if (log != NULL) {
        log_first = events_first_of_day(log, facts->now);
        log_end = log->count;
    }
    for (;;) {
        const struct event *seen = own_end > own_first ? events_get(own, own_end - 1) : NULL;
        const struct event *logged = log_end > log_first ? events_get(log, log_end - 1) : NULL;

        if (seen == NULL && logged == NULL)
            break;
        /* Compare whole seconds, because the arbiter's log has no finer times. */
        if (seen == NULL || (logged != NULL && logged->time_ms / 1000 >= seen->time_ms / 1000)) {
            list[count++] = logged;
            log_end--;
            continue;
        }
        if (log == NULL || !is_in_arbiters_log(seen))
            list[count++] = seen;
        own_end--;
    }
    return count;
}
