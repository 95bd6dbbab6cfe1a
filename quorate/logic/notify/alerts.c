/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/notify/alerts.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/array.h"
#include "common/base/hash.h"
#include "quorate/logic/doctor/outages.h"
#include "quorate/logic/words/events.h"

/*
 * How long a change must last before it is reported. A node that starts alone gets the vote within this time,
 * and so causes no alert.
 */
#define FOR_MS 8000
/* How long a warning must last. This is longer, because a normal shutdown or boot causes brief warnings. */
#define WARNING_FOR_MS 120000
#define GROUP_WAIT_MS 6000
/* No message is sent for this long after the start, so that freshly booted machines can find each other. */
#define STARTUP_MS 20000
#define PLANNED_MS 600000
/* A node that leaves within this time of a lost token counts as crashed. */
#define TOKEN_MS 60000
/*
 * After this long without a change, a flapping alert may end, and its earlier brief occurrences no longer
 * count.
 */
#define CALM_MS 600000
/* After this long without a change, an alert's penalty is forgotten. */
#define FORGET_MS 3600000

/*
 * Each recovery adds a penalty, as in BGP's flap damping. It is small after a clean shutdown, so that
 * rebooting the nodes in turn does not count as flapping.
 */
#define PENALTY 8
#define PLANNED_PENALTY 1
#define FLAPPING_PENALTY (2 * PENALTY)

enum { QUORUM_LOST, NODE_RESET };

static const enum event_kind event_kinds[ALERTS_EVENTS] = {EVENT_QUORUM_LOST, EVENT_NODE_RESET};

/* ---- the list ---- */

/*
 * Returns the name of the alert that this check belongs to. Several checks share an alert if they describe
 * stages of the same failure. For example, a cluster splits, then loses the node that is fenced, and splits
 * again when that node boots. Within one alert, we report only a change of priority, and the beginning and
 * end of a whole cluster's shutdown.
 */
static const char *family_of(enum check_id check, const char *name)
{
    static const enum check_id families[][2] = {{CHECK_CLUSTERS_SPLIT, CHECK_CLUSTERS_DEGRADED},
                                                {CHECK_CLUSTERS_WITHOUT_VOTE, CHECK_CLUSTERS_DEGRADED},
                                                {CHECK_CLUSTERS_VANISHED, CHECK_CLUSTERS_DEGRADED},
                                                {CHECK_COROSYNC, CHECK_NO_QUORUM},
                                                {CHECK_DEVICE, CHECK_ARBITER},
                                                {CHECK_NO_RESERVE, CHECK_ARBITER}};

    for (size_t i = 0; i < ARRAY_COUNT(families); i++) {
        if (families[i][0] == check)
            return findings_check_name(families[i][1]);
    }
    return name;
}

static int compare(const struct alert *alert, const char *family, const char *subject)
{
    int order = strcmp(family_of(alert->check, alert->name), family);

    return order != 0 ? order : strcmp(alert->subject, subject);
}

/* Finds or adds an alert. The pointer is valid until the next call. Returns NULL if memory runs out. */
static struct alert *get(struct alerts *alerts, const char *name, const char *subject)
{
    enum check_id check = findings_check_id(name);
    const char *family = family_of(check, name);
    size_t i;

    ARRAY_BISECT(i, alerts->count, compare(&alerts->list[i], family, subject) < 0);
    if (i < alerts->count && compare(&alerts->list[i], family, subject) == 0)
        return &alerts->list[i];
    if (!ARRAY_INSERT(alerts->list, alerts->count, alerts->capacity, i))
        return NULL;
    alerts->list[i].check = check;
    SAY(alerts->list[i].name, "%s", name);
    SAY(alerts->list[i].subject, "%s", subject);
    return &alerts->list[i];
}

/* Returns the priority of the latest message about a check without subjects. */
static enum priority told_of(const struct alerts *alerts, const char *name)
{
    const char *family = family_of(findings_check_id(name), name);
    size_t i;

    ARRAY_BISECT(i, alerts->count, compare(&alerts->list[i], family, "") < 0);
    if (i == alerts->count || compare(&alerts->list[i], family, "") != 0)
        return PRIORITY_NONE;
    return alerts->list[i].told;
}

/*
 * Returns whether the latest message said that a cluster was shut down. The same check also reports vanished
 * clusters, but those messages are urgent.
 */
static bool has_told_shutdown(const struct alert *alert)
{
    return alert->check == CHECK_CLUSTERS_VANISHED && alert->told != PRIORITY_NONE &&
           alert->told != PRIORITY_URGENT;
}

/* Each alert's line ends with its subject, because an empty field can be parsed only at the end. */
void alerts_save(const struct alerts *alerts, struct q_buf *out)
{
    text_append(out, "%" PRId64 " %" PRId64 " %d\n", alerts->event_told_ms[0], alerts->event_told_ms[1],
                alerts->owes_follow_up);
    for (size_t i = 0; i < alerts->count; i++) {
        const struct alert *one = &alerts->list[i];

        /*
         * Only a low-priority alert needs began_ms. Saving it for the others would cause a write at each
         * flap.
         */
        if (one->told != PRIORITY_NONE && !one->is_event)
            text_append(out, "%s %u %u %" PRIu64 " %s\t%s\n", one->name, one->told, one->penalty,
                        one->told == PRIORITY_LOW ? one->began_ms : 0, one->title, one->subject);
    }
}

void alerts_init(struct alerts *alerts, const char *saved, uint64_t now_ms)
{
    int owes_follow_up = false;

    *alerts = (struct alerts){.started_ms = now_ms, .looked_ms = now_ms, .tokens_lost = UINT64_MAX};
    if (saved == NULL) { /* first start: do not report earlier events */
        alerts->event_told_ms[0] = alerts->event_told_ms[1] = (int64_t)now_ms;
        return;
    }
    (void)sscanf(saved, "%" SCNd64 " %" SCNd64 " %d", &alerts->event_told_ms[0], &alerts->event_told_ms[1],
                 &owes_follow_up);
    alerts->owes_follow_up = owes_follow_up;
    while ((saved = strchr(saved, '\n')) != NULL) {
        struct alert one = {.changed_ms = now_ms}, *place;
        unsigned told;

        if (sscanf(++saved, "%63s %u %u %" SCNu64 " %255[^\t\n]%*1[\t]%255[^\n]", one.name, &told,
                   &one.penalty, &one.began_ms, one.title, one.subject) < 5 ||
            told > PRIORITY_URGENT)
            continue;
        one.check = findings_check_id(one.name);
        one.seen = one.told = (enum priority)told;
        one.is_shut_down = has_told_shutdown(&one);
        place = get(alerts, one.name, one.subject);
        if (place != NULL)
            *place = one;
    }
}

void alerts_fini(struct alerts *alerts)
{
    free(alerts->list);
}

/* ---- what is seen ---- */

static void attach(struct alerts *alerts, const struct finding *finding, bool is_event)
{
    struct alert *alert = get(alerts, finding->name, finding->subject.name);

    if (alert == NULL || alert->finding != NULL) /* keep the first finding, which is the worst */
        return;
    alert->finding = finding;
    alert->is_event = is_event;
}

/* Returns the latest unplanned event of this kind if it has not been reported yet, or else NULL. */
static const struct event *untold_event(const struct alerts *alerts, const struct history *history, int kind)
{
    const struct event *event;

    if (history == NULL)
        return NULL;
    for (uint64_t i = history->count - 1; (event = events_get(history, i)) != NULL; i--) {
        if (!event->is_planned && event->kind == event_kinds[kind])
            return event->time_ms > alerts->event_told_ms[kind] ? event : NULL;
    }
    return NULL;
}

/*
 * Returns whether an earlier message about lost quorum makes this event not worth reporting. A reset is
 * expected after such a loss, because of fencing, unless the loss came from a clean shutdown.
 */
static bool is_expected(const struct alerts *alerts, int kind)
{
    return told_of(alerts, findings_check_name(CHECK_NO_QUORUM)) >=
           (kind == QUORUM_LOST ? PRIORITY_LOW : PRIORITY_HIGH);
}

/*
 * Creates findings for a reset and for a brief loss of quorum. Although these events are over, they are worth
 * a message, because they have stopped services.
 */
static void attach_events(struct alerts *alerts, const struct facts *facts)
{
    for (int kind = 0; kind < ALERTS_EVENTS; kind++) {
        const struct event *event = untold_event(alerts, facts->history, kind);
        struct finding *f = &alerts->events[kind];

        if (event == NULL || is_expected(alerts, kind) || (kind == QUORUM_LOST && !facts->core.quorate))
            continue;
        *f = (struct finding){.severity = SEVERITY_PROBLEM};
        SAY(f->name, "%s", event_names[event->kind]);
        SAY(f->what, "%s", event->cause);
        if (kind == QUORUM_LOST)
            SAY(f->title, "%s lost quorum, and has it back", event->node);
        else
            SAY(f->title, "%s", words_title(event->text).text);
        attach(alerts, f, true);
    }
}

static void note_told_events(struct alerts *alerts, const struct facts *facts)
{
    for (int kind = 0; kind < ALERTS_EVENTS; kind++) {
        const struct event *event = untold_event(alerts, facts->history, kind);

        if (event != NULL &&
            (told_of(alerts, event_names[event->kind]) != PRIORITY_NONE || is_expected(alerts, kind)))
            alerts->event_told_ms[kind] = event->time_ms;
    }
}

static enum priority rate_finding(const struct alerts *alerts, struct alert *alert, uint64_t now_ms)
{
    const struct finding *f = alert->finding;
    bool is_shut_down = f->subject.cluster != NULL && f->subject.cluster->state == CLUSTER_SHUT_DOWN;

    if (is_shut_down != alert->is_shut_down)
        alert->began_ms = alert->changed_ms = now_ms;
    alert->is_shut_down = is_shut_down;
    if (alert->seen == PRIORITY_NONE) {
        alert->began_ms = now_ms;
        /*
         * A node that crashes after its device was stopped looks as if it was shut down. But only a crash
         * makes the ring lose its token, so check for that. The token may also have been lost
         * because of another node, so this raises the priority, but the title claims no crash.
         */
        alert->is_crash = f->subject.kind == SUBJECT_NODE && now_ms - alerts->token_lost_ms < TOKEN_MS;
    }
    if (f->is_quiet)
        return PRIORITY_NONE;
    if (f->is_outage)
        return PRIORITY_URGENT;
    if (f->is_planned && !alert->is_crash && now_ms - alert->began_ms < PLANNED_MS)
        return PRIORITY_LOW;
    return f->severity == SEVERITY_PROBLEM || f->costs_vote ? PRIORITY_HIGH : PRIORITY_DEFAULT;
}

static enum priority rate_absence(struct alert *alert, const struct facts *facts,
                                  const struct findings *findings)
{
    enum absence absence = ABSENCE_FIXED;

    if (alert->told != PRIORITY_NONE && !alert->is_event)
        absence = findings_absence(facts, findings, alert->name, alert->subject);
    alert->is_removed = absence == ABSENCE_REMOVED;
    return absence == ABSENCE_UNKNOWN ? alert->told : PRIORITY_NONE;
}

/* Returns whether the services may not work, and no message has said so yet. */
static bool has_untold_doubt(const struct alerts *alerts)
{
    for (size_t i = 0; i < alerts->count; i++) {
        const struct alert *alert = &alerts->list[i];

        if (alert->finding != NULL && alert->finding->is_doubt && alert->told == PRIORITY_NONE)
            return true;
    }
    return false;
}

static void observe(struct alerts *alerts, const struct facts *facts, const struct findings *findings,
                    uint64_t now_ms)
{
    bool holds_good_news = has_untold_doubt(alerts);
    size_t kept = 0;

    for (size_t i = 0; i < alerts->count; i++) {
        struct alert *alert = &alerts->list[i];
        enum priority seen = alert->finding != NULL ? rate_finding(alerts, alert, now_ms)
                                                    : rate_absence(alert, facts, findings);

        if (alert->seen > alert->told)
            alert->pending_ms += now_ms - alerts->looked_ms;
        else if (now_ms - alert->changed_ms >= CALM_MS)
            alert->pending_ms = 0;
        if (seen != alert->seen || (holds_good_news && seen < alert->told))
            alert->changed_ms = now_ms;
        alert->seen = seen;
        if (now_ms - alert->changed_ms >= FORGET_MS) {
            alert->penalty = 0;
            memset(alert->past_titles, 0, sizeof(alert->past_titles));
        }
        if (alert->finding != NULL || alert->told != PRIORITY_NONE || now_ms - alert->changed_ms < FORGET_MS)
            alerts->list[kept++] = *alert;
    }
    alerts->count = kept;
}

/* ---- what is told ---- */

bool alert_is_about_cluster(const struct alert *alert)
{
    return findings_scope(alert->name).subject == SUBJECT_CLUSTER;
}

bool alert_is_flapping(const struct alert *alert)
{
    return alert->penalty >= FLAPPING_PENALTY;
}

/* Returns how much longer the alert's change must last before it is reported. 0 or less means now. */
static int64_t left_ms(const struct alert *alert, uint64_t now_ms)
{
    int64_t lasted_ms = (int64_t)(now_ms - alert->changed_ms);
    bool has_new_stage = alert->finding != NULL && alert->is_shut_down != has_told_shutdown(alert);

    if (alert->seen == alert->told && !has_new_stage)
        return INT64_MAX;
    if (alert->seen <= alert->told)
        return (alert_is_flapping(alert) ? CALM_MS : FOR_MS) - lasted_ms;
    /* If the finding came and went, count half of its total duration. */
    lasted_ms = MAX(lasted_ms, (int64_t)alert->pending_ms / 2);
    return (alert->seen == PRIORITY_DEFAULT ? WARNING_FOR_MS : FOR_MS) - lasted_ms;
}

/* Returns the priority for a message about this change. Good news is never above the default priority. */
static enum priority priority_of_change(const struct alert *alert)
{
    if (alert->seen > alert->told || (alert->finding != NULL && alert->is_shut_down))
        return alert->seen;
    return alert->finding == NULL && alert->is_removed ? PRIORITY_LOW : MIN(alert->told, PRIORITY_DEFAULT);
}

/*
 * Returns whether `alert` should title the message rather than `other`. At equal priority, bad news comes
 * first, followed by alerts that have ended. After those come past events, and then the findings in the
 * doctor's order.
 */
static bool leads(const struct alert *alert, const struct alert *other)
{
    if (priority_of_change(alert) != priority_of_change(other))
        return priority_of_change(alert) > priority_of_change(other);
    if ((alert->seen > alert->told) != (other->seen > other->told))
        return alert->seen > alert->told;
    if (alert->finding == NULL || other->finding == NULL)
        return alert->finding == NULL && (other->finding != NULL || alert->told > other->told);
    if (alert->is_event || other->is_event)
        return alert->is_event;
    return alert->finding < other->finding;
}

/* Returns the alert that gives the next message its title, or NULL if no message is due. */
static struct alert *find_leader(struct alerts *alerts, uint64_t now_ms)
{
    struct alert *leader = NULL;
    bool more_follow = false;

    for (size_t i = 0; i < alerts->count; i++) {
        struct alert *alert = &alerts->list[i];

        if (alert->is_event && alert->seen == PRIORITY_NONE) {
            if (left_ms(alert, now_ms) <= 0)
                alert->told = PRIORITY_NONE;
        } else if (left_ms(alert, now_ms) > 0) {
            more_follow = more_follow || left_ms(alert, now_ms) <= FOR_MS;
        } else if (leader == NULL || leads(alert, leader)) {
            leader = alert;
        }
    }
    alerts->is_changing = leader != NULL || more_follow;
    if (!alerts->is_changing)
        alerts->due_ms = 0;
    if (leader == NULL || now_ms - alerts->started_ms < STARTUP_MS)
        return NULL;
    if (alerts->due_ms == 0)
        alerts->due_ms = now_ms;
    return more_follow && now_ms - alerts->due_ms < GROUP_WAIT_MS ? NULL : leader;
}

static void say_what_runs(const struct facts *facts, struct alert *alert)
{
    struct words running = outages_list(facts, STATES(SERVICE_RUNNING));

    if (outages_list(facts, STATES(SERVICE_DOWN)).count > 0)
        SAY(alert->title, "Some services are running, but not all");
    else if (running.count > FINDINGS_SHOWN_MAX)
        SAY(alert->title, "%u services are running", running.count);
    else
        SAY(alert->title, "%s %s running", running.text, running.count == 1 ? "is" : "are");
}

static struct words between_tabs(const char *name)
{
    struct words key = {0};

    SAY(key.text, "\t%s\t", name);
    return key;
}

static void note_services_down(struct alert *alert, const struct facts *facts)
{
    alert->down[0] = '\0';
    for (uint32_t i = 0; i < facts->services.summary_count; i++) {
        if (outages_state(facts, &facts->services.summaries[i]) == SERVICE_DOWN)
            SAY(alert->down, "%s", between_tabs(facts->services.summaries[i].name).text);
    }
    if (strlen(alert->down) + 1 == sizeof(alert->down))
        alert->down[0] = '\0';
}

/* Titles the end of an outage that a node was to blame for by the services that run again, if any do. */
static void title_by_services(struct alert *alert, const struct facts *facts)
{
    struct word_list back = {0};

    for (uint32_t i = 0; i < facts->services.summary_count; i++) {
        const struct service_summary *service = &facts->services.summaries[i];

        if (outages_state(facts, service) == SERVICE_RUNNING &&
            (alert->down[0] == '\0' || strstr(alert->down, between_tabs(service->name).text) != NULL))
            words_list_add(&back, words_name(service->name).text);
    }
    if (back.count == 0)
        return;
    alert->is_titled_by_services = true;
    alert->title[0] = '\0';
    if (alert->down[0] == '\0' || back.count > FINDINGS_SHOWN_MAX)
        say_what_runs(facts, alert);
    else
        SAY(alert->title, "%s %s again", words_list(&back, "and").text, back.count == 1 ? "runs" : "run");
}

/* Follows an outage that a node is to blame for. Call it when a change of the alert is about to be told. */
static void follow_outage(struct alert *alert, const struct facts *facts)
{
    alert->is_titled_by_services = false;
    if (findings_scope(alert->name).subject != SUBJECT_NODE)
        return;
    if (alert->seen == PRIORITY_URGENT)
        note_services_down(alert, facts);
    else if (alert->told == PRIORITY_URGENT && alert->finding == NULL)
        title_by_services(alert, facts);
}

static void set_title(struct alert *alert)
{
    const struct finding *f = alert->finding;

    alert->check = f->check;
    snprintf(alert->name, sizeof(alert->name), "%s", f->name);
    alert->title[0] = '\0';
    if (f->is_planned && alert->is_crash)
        SAY(alert->title, "%s is missing", alert->subject);
    else if (f->title[0] == '\0')
        SAY(alert->title, "%s", words_title(f->what).text);
    else if (f->is_planned && alert->seen == PRIORITY_HIGH)
        SAY(alert->title, "%s%s more than %s ago", f->title, alert->is_shut_down ? "," : "",
            text_duration(PLANNED_MS / 1000).text);
    else
        SAY(alert->title, "%s", f->title);
}

/*
 * Notes whether the failure in the new title has been told before. The penalty cannot say that, because
 * different failures share an alert: a cluster's first split may follow two crashes.
 */
static void note_title(struct alert *alert)
{
    uint32_t hash = hash_bytes_32(alert->title, strlen(alert->title));
    uint32_t *past = alert->past_titles, *latest = &past[ALERTS_PAST_TITLES - 1];

    if (alert->told != PRIORITY_NONE && hash == *latest)
        return; /* only the priority has changed */
    alert->has_come_back = false;
    for (size_t i = 0; i < ALERTS_PAST_TITLES; i++)
        alert->has_come_back |= past[i] == hash;
    memmove(past, past + 1, (ALERTS_PAST_TITLES - 1) * sizeof(*past));
    *latest = hash;
}

/*
 * Marks the due changes as reported. Changes of the same kind as `leader` are included slightly before they
 * are due. When one failure cuts off several clusters, they time out one by one, but should share a message.
 */
static void tell(struct alerts *alerts, struct alert leader, const struct facts *facts, uint64_t now_ms)
{
    for (size_t i = 0; i < alerts->count; i++) {
        struct alert *alert = &alerts->list[i];
        bool is_alike =
            strcmp(family_of(alert->check, alert->name), family_of(leader.check, leader.name)) == 0 &&
            alert->seen == leader.seen;
        int64_t early_ms = is_alike ? FOR_MS : 0;
        bool is_planned = alert->told == PRIORITY_LOW || alert->is_shut_down || has_told_shutdown(alert);

        if (left_ms(alert, now_ms) > early_ms)
            continue;
        if (alert->finding != NULL) {
            set_title(alert);
            note_title(alert);
        }
        follow_outage(alert, facts);
        alert->news = priority_of_change(alert);
        if (alert->seen < alert->told && !alert->is_recovering)
            alert->penalty += is_planned ? PLANNED_PENALTY : PENALTY;
        alert->is_recovering = alert->seen < alert->told;
        alert->told = alert->seen;
        alert->pending_ms = 0;
    }
    alerts->due_ms = 0;
}

/* ---- the follow-up ---- */

/*
 * Records whether this message needs a follow-up, because it is serious and cannot yet say where the services
 * run.
 */
static void note_open_question(struct alerts *alerts, const struct alert *leader, const struct facts *facts)
{
    if (alert_is_about_cluster(leader))
        return;
    if (outages_are_settled(facts))
        alerts->owes_follow_up = false;
    else if (leader->news >= PRIORITY_HIGH && facts->services.manager[0] != '\0')
        alerts->owes_follow_up = true;
}

/* Returns whether the services have settled, and no message about the end of an outage is going to say so. */
static bool can_follow_up(const struct alerts *alerts, const struct facts *facts)
{
    for (size_t i = 0; i < alerts->count; i++) {
        const struct alert *alert = &alerts->list[i];

        if (alert->told == PRIORITY_URGENT && alert->seen < alert->told && !alert_is_about_cluster(alert))
            return false;
    }
    return !alerts->is_changing && outages_are_settled(facts) &&
           outages_list(facts, STATES(SERVICE_RUNNING)).count > 0;
}

/* Returns the follow-up if it is due, or NULL. */
static const struct alert *find_follow_up(struct alerts *alerts, const struct facts *facts, uint64_t now_ms)
{
    struct alert *follow_up = &alerts->follow_up;

    if (!alerts->owes_follow_up || !can_follow_up(alerts, facts) || follow_up->changed_ms == 0)
        follow_up->changed_ms = now_ms;
    if (now_ms - follow_up->changed_ms < FOR_MS)
        return NULL;
    alerts->owes_follow_up = false;
    *follow_up = (struct alert){.told = PRIORITY_DEFAULT, .news = PRIORITY_DEFAULT};
    say_what_runs(facts, follow_up);
    return follow_up;
}

const struct alert *alerts_step(struct alerts *alerts, const struct facts *facts,
                                const struct findings *findings, uint64_t now_ms)
{
    const struct alert *leader;

    if (facts->core.ring.tokens_lost > alerts->tokens_lost)
        alerts->token_lost_ms = now_ms;
    if (facts->core.state == SOURCE_ANSWERS)
        alerts->tokens_lost = facts->core.ring.tokens_lost;
    for (size_t i = 0; i < alerts->count; i++) {
        alerts->list[i].finding = NULL;
        alerts->list[i].news = PRIORITY_NONE;
    }
    for (unsigned i = 0; i < findings->problems; i++)
        attach(alerts, &findings->list[i], false);
    attach_events(alerts, facts);
    observe(alerts, facts, findings, now_ms);
    leader = find_leader(alerts, now_ms);
    if (leader != NULL) {
        tell(alerts, *leader, facts, now_ms);
        note_open_question(alerts, leader, facts);
        alerts->follow_up.changed_ms = now_ms;
    } else {
        leader = find_follow_up(alerts, facts, now_ms);
    }
    note_told_events(alerts, facts);
    alerts->looked_ms = now_ms;
    return leader;
}
