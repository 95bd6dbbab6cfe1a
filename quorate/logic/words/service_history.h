/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * What has happened to the services, for the status page and `quorate log`. Does no I/O.
 *
 * It is read from the service log (common/probe/service_log.h), and is kept apart from the node's other
 * events, so that it pushes none of them out and runs no hooks. An outage begins when the service stops
 * working, and ends only when the service is seen to run, or is disabled. During a gap in the log, the state
 * is unknown. A gap does not end an outage.
 */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_SERVICE_HISTORY_H
#define QUORATE_QUORATE_LOGIC_WORDS_SERVICE_HISTORY_H

#include "quorate/logic/words/events.h"

/* All times in this file are milliseconds since 1970. */
struct service_change {
    int64_t time_ms;
    enum service_state state;
    /* The service is down only because no node may run it, which the administrator may have accepted. */
    bool is_unplaced;
};

/*
 * A service that no node may run counts as down, unless the administrator has silenced that finding. A
 * silence can be added or removed at any time, so we compute the outages both ways. The caller picks the
 * events of the view that applies.
 */
enum service_view { SERVICE_VIEW_PLAIN, SERVICE_VIEW_UNPLACED_ACCEPTED, SERVICE_VIEW_COUNT };

/* Tracks the current outage of one service, in one view. */
struct service_outage {
    /* When the service was first seen not to work; 0 if it works, or that is unknown. */
    int64_t interrupted_ms;
    /* When the present outage began; 0 if there is none. */
    int64_t began_ms;
    /* The state was unknown just before interrupted_ms. */
    bool follows_gap;
    /* The state has been unknown at some time during the present outage. */
    bool has_gap;
};

struct service_timeline {
    char name[SERVICES_NAME_SIZE];
    /*
     * The changes that cover the last day, the oldest first. Before the first change, the state is unknown.
     */
    struct service_change *changes;
    size_t count, capacity;
    /*
     * When the service was restarted, while it has not yet been shown to work (SERVICE_UNPROVEN). Otherwise
     * 0.
     */
    int64_t restarted_ms;
    struct service_outage outages[SERVICE_VIEW_COUNT];
};

struct service_event {
    int64_t time_ms;
    enum event_kind kind;
    char service[SERVICES_NAME_SIZE], node[SERVICES_NAME_SIZE];
    /* The length of the outage that has ended, or of the gap in the log. */
    int64_t duration_ms;
    /*
     * The event's time is uncertain. For the start of an outage, the service's state was unknown just before
     * it. For the end, the state was unknown during part of the outage.
     */
    bool is_late;
    enum service_view view;
};

/* The timelines and events of all services. A history starts out zeroed. */
struct service_history {
    /* Sorted by name. */
    struct service_timeline *timelines;
    size_t timeline_count, timeline_capacity;
    /* Sorted by time. */
    struct service_event *events;
    size_t event_count, event_capacity;
    /* The time of the latest line, and whether the states were known at that time. */
    int64_t last_ms;
    bool is_known;
    /* Whether any process is writing the log now. The caller sets this. */
    bool has_writer;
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

/* Converts a service event into a general event with a readable sentence. */
void service_history_describe(const struct service_event *event, struct event *described);

#endif
