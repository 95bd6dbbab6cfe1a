/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Decides when a change of this host's state deserves a message, and writes the message. Pure.
 *
 * Messages follow the state, not the events. A node that loses its arbiter, or boots without quorum, has no
 * event to report, and one planned reboot has a dozen. A new state is reported once it has settled, so the
 * steps on the way to it are not. Mere warnings must last for two minutes, because a node that shuts down or
 * boots passes through several. The one exception is an outage that is over by then: services have stopped,
 * so it is reported too.
 *
 * A problem that comes and goes must neither be missed nor flood the phone: ntfy.sh, for one, rejects all
 * messages beyond a daily limit. So brief spells of it add up. And after a few messages in a row, an
 * improvement is reported only when it has lasted for two minutes.
 */
#ifndef QUORATE_QUORATE_NOTICE_H
#define QUORATE_QUORATE_NOTICE_H

#include "quorate/logic/doctor/findings.h"

#define NOTICE_EVENT "state_changed"

enum notice_level { NOTICE_OK, NOTICE_WARNING, NOTICE_DEGRADED, NOTICE_DOWN };

extern const char *const notice_level_names[]; /* for programs: "degraded" */

/* A message. Hooks get events in this form too. */
struct notice {
    int64_t time_ms; /* since 1970 */
    enum notice_level level;
    char event[32];
    char host[FACTS_TEXT_SIZE];
    char title[2 * FACTS_TEXT_SIZE];
    char body[3 * FACTS_WHY_SIZE];
};

struct notice_state {
    enum notice_level level;
    uint64_t digest;   /* of what is wrong, without texts, which have times and counts; 0: nothing is */
    int64_t outage_ms; /* time of the latest unplanned loss of quorum, or reset; 0: none */
    uint64_t warnings; /* a digest of the mere warnings alone */
};

/* All 0 at first, except for the level and the outage that were last told. */
struct notice_tracker {
    struct notice_state told, seen;
    bool is_pending;
    uint64_t pending_ms;  /* since when something is untold */
    uint64_t seen_ms;     /* since when `seen` is the same */
    uint64_t first_event; /* the number of the first one after the last message */
    uint64_t looked_ms, changed_ms;
    /* Both start again when the state has not changed for a while. */
    uint64_t worse_ms; /* total time in which it was worse than `told` */
    unsigned recent_messages;
};

struct notice_state notice_state_of(const struct facts *facts, const struct findings *findings);

/* Call it after each look at the host, with a monotonic time. If it returns true, call notice_tell(). */
bool notice_is_due(struct notice_tracker *tracker, struct notice_state state, uint64_t now_ms);

/* Writes the message about the state that was last seen, and notes it as told. */
void notice_tell(struct notice_tracker *tracker, const struct facts *facts, const struct findings *findings,
                 struct notice *notice);

#endif
