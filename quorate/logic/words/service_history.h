/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What has happened to the services, for the status page and `quorate log`. Does no I/O.
 *
 * It is read from the service log (common/probe/service_log.h), and is kept apart from the node's other
 * events, so that it pushes none of them out and runs no hooks. service_course.h has the rules,
 * and service_lines.h the words.
 */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_SERVICE_HISTORY_H
#define QUORATE_QUORATE_LOGIC_WORDS_SERVICE_HISTORY_H

#include "quorate/logic/words/service_course.h"

/* All times in this file are milliseconds since 1970. */
struct service_change {
    int64_t time_ms;
    enum service_state state;
    /* The service is down only because no node may run it, which the administrator may have accepted. */
    bool is_unplaced;
};

struct service_interruption {
    /* `end_ms` is 0 while the interruption lasts. */
    int64_t start_ms, end_ms;
    /* The service may have worked for this much of the time. */
    int64_t unknown_ms;
    /* The interruption may have begun this much earlier. */
    uint32_t unnoticed_s;
};

/* What has happened to one service, in one view. */
struct service_record {
    struct service_course course;
    /* The interruptions that have ended, the oldest first. They cover at least the last day. */
    struct service_interruption *interruptions;
    size_t count, capacity;
};

/* Where a service was last seen to run. For a promotable service, that is its last primary. */
struct service_run {
    struct service_place place; /* its name is "" if the service was never seen to run */
    int64_t end_ms;             /* 0 while the service runs there */
    /* The state has been unknown since, so the service may have run elsewhere. */
    bool has_gap;
    /* If the service was pending before such a gap, this is since when. Otherwise it is 0. */
    int64_t unseen_start_ms;
};

struct service_timeline {
    char name[SERVICES_NAME_SIZE];
    /*
     * The changes that cover the last day, the oldest first. Before the first change, the state is unknown.
     */
    struct service_change *changes;
    size_t count, capacity;
    /* The latest known state, and what has happened since. */
    struct sighting latest;
    /* Since when the state is unknown, or 0 if it is known. */
    int64_t unknown_since_ms;
    /* The time of the line that has reported latest.failed_ms. */
    int64_t failure_line_ms;
    /* This leaves out the present gap: use service_history_last_run(). */
    struct service_run run;
    struct service_record views[SERVICE_VIEW_COUNT];
};

/* The timelines and events of all services. A history starts out zeroed. */
struct service_history {
    /* Sorted by name. */
    struct service_timeline *timelines;
    size_t timeline_count, timeline_capacity;
    /* Sorted by time. */
    struct service_event *events;
    size_t event_count, event_capacity;
    /*
     * Since when all services are on record, or 0. A log that has rotated begins with changes of single
     * services, and has the others only from the next "begin" or "all" line on.
     */
    int64_t since_ms;
    /* The time of the latest line that knew the states, and whether they are still known. */
    int64_t last_ms;
    bool is_known;
    /* Whether any process is writing the log now. The caller sets this. */
    bool has_writer;
    /* This node's own events, or NULL. The caller sets this, and reads the event log first. */
    const struct history *nodes;
    /* The time of the last line of each earlier boot. */
    int64_t *alive_ms;
    size_t boot_count, boot_capacity;
};

/* Reads one line of the service log, without its newline. A malformed line is ignored. */
void service_history_read_line(struct service_history *history, const char *line);

/* Reads the saved log, except the lines of the boot `boot_ms`. Call it before service_history_read_line(). */
void service_history_read_saved(struct service_history *history, const char *text, size_t size,
                                int64_t boot_ms);

/* Returns whether the states are being recorded. If not, they are unknown from history->last_ms on. */
bool service_history_is_current(const struct service_history *history, int64_t now_s);

/* Returns the timeline of a service, or NULL if nothing is known about it. */
const struct service_timeline *service_history_find(const struct service_history *history, const char *name);

/* Returns whether the name is that of the resource manager, which the log has as a service too. */
bool service_history_is_manager(const char *name);

/* Returns where the service was last seen to run. */
struct service_run service_history_last_run(const struct service_timeline *timeline);

/*
 * Gets the interruption that has not ended yet, as far as it has been observed. Returns false if there is
 * none.
 */
bool service_history_ongoing(const struct service_history *history, const struct service_timeline *timeline,
                             enum service_view view, int64_t now_s, struct service_interruption *ongoing);

/* Adds to the cause of a boot event when the host was last known to run. `history` may be NULL. */
void service_history_date_boot(const struct service_history *history, struct event *boot);

#endif
