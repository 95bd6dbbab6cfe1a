/* SPDX-License-Identifier: BSD-3-Clause */
/* Checks for recent losses of quorum and of the vote, even if they are over. */
#include <string.h>

#include "quorate/logic/doctor/checks.h"
#include "quorate/logic/words/events.h"

#define HOUR_S 3600
#define WEEK_S (7 * 24 * HOUR_S)
#define REPEATED 3 /* this many losses within an hour count as a pattern */
#define SHOWN_MAX 5

struct tally {
    unsigned day, hour;
    int64_t latest_ms[REPEATED]; /* a ring buffer; the oldest entry is at day % REPEATED */
};

static struct tally count_events(const struct facts *facts, enum event_kind kind)
{
    const struct history *history = facts->history;
    struct tally tally = {0};

    for (uint64_t i = events_first_of_day(history, facts->now); i < history->count; i++) {
        const struct event *event = events_get(history, i);

        if (event->kind != kind || event->is_planned)
            continue;
        tally.latest_ms[tally.day++ % REPEATED] = event->time_ms;
        tally.hour += event->time_ms / 1000 > facts->now - HOUR_S;
    }
    return tally;
}

static void say_times(unsigned count, struct finding *f)
{
    if (count <= 2)
        SAY(f->what, count == 1 ? "once" : "twice");
    else
        SAY(f->what, "%u times", count);
}

/* Adds the latest SHOWN_MAX losses to the evidence, oldest first. */
static void list_losses(const struct facts *facts, enum event_kind lost, enum event_kind back, unsigned count,
                        struct finding *f)
{
    const struct history *history = facts->history;
    bool is_shown = false;

    for (uint64_t i = events_first_of_day(history, facts->now); i < history->count; i++) {
        const struct event *event = events_get(history, i);

        if (event->kind == lost && !event->is_planned && count-- <= SHOWN_MAX) {
            const char *cause = event->cause[0] != '\0' ? event->cause : "The cause is unknown.";

            is_shown = true;
            SAY(f->evidence, "%sAt %s %s %s", f->evidence[0] != '\0' ? " " : "",
                words_time(event->time_ms / 1000).second, event->text, cause);
        } else if (is_shown && event->kind == EVENT_VOTE_FORCED) {
            SAY(f->evidence, " %s", event->text);
        } else if (is_shown && (event->kind == back || event->kind == EVENT_NODE_REBOOTED ||
                                event->kind == EVENT_NODE_RESET)) {
            SAY(f->evidence, " %s", event->text);
            is_shown = false;
        }
    }
}

static bool check_losses(const struct facts *facts, enum event_kind lost, enum event_kind back,
                         const char *what, struct finding *f)
{
    struct tally tally = facts->history != NULL ? count_events(facts, lost) : (struct tally){0};
    bool is_repeated = tally.hour >= REPEATED;

    if (tally.day == 0)
        return false;
    if (is_repeated)
        f->severity = SEVERITY_WARNING;
    SAY(f->what, "This node lost %s ", what);
    say_times(is_repeated ? tally.hour : tally.day, f);
    SAY(f->what, is_repeated ? " in the last hour." : " in the last 24 hours.");
    list_losses(facts, lost, back, tally.day, f);
    remedy_add(f, "If you did not expect this, look at those times in `journalctl -u corosync -u "
                  "corosync-qdevice`, here and on the other nodes.");
    if (is_repeated) {
        int64_t end_s = tally.latest_ms[tally.day % REPEATED] / 1000 + HOUR_S;

        remedy_add(f, "Without another loss, this warning ends at %s.", words_time(end_s).second);
    }
    return true;
}

bool check_quorum_losses(const struct facts *facts, struct finding *f)
{
    return check_losses(facts, EVENT_QUORUM_LOST, EVENT_QUORUM_REGAINED, "quorum", f);
}

bool check_vote_losses(const struct facts *facts, struct finding *f)
{
    return check_losses(facts, EVENT_VOTE_LOST, EVENT_VOTE_GRANTED, "the arbiter's vote", f);
}

/* Reports this node's latest reset. Looks back a week, so that a reset before a weekend is still seen. */
bool check_reset(const struct facts *facts, struct finding *f)
{
    const struct history *history = facts->history;
    const struct event *event;

    if (history == NULL)
        return false;
    for (uint64_t i = history->count - 1; (event = events_get(history, i)) != NULL; i--) {
        if (event->kind != EVENT_NODE_RESET || event->time_ms / 1000 < facts->now - WEEK_S)
            continue;
        SAY(f->what, "On %s at %s: %s", words_time(event->time_ms / 1000).date,
            words_time(event->time_ms / 1000).second, event->text);
        SAY(f->evidence, "%s", event->cause);
        remedy_add(f, "Run `journalctl -b -1 -e` here, and look at the same time in the other nodes' logs.");
        return true;
    }
    return false;
}
