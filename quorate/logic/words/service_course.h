/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Turns the states in which one service was seen into its interruptions and moves. Does no I/O.
 *
 * An interruption begins when a service that has run is seen not to, or earlier if its failure or the loss of
 * its node can be dated. It ends when the service is disabled, or with the restart that turns out to last. It
 * is an outage if the service has been SERVICE_DOWN meanwhile. A service that changes its node without an
 * interruption, as in a live migration, has moved.
 *
 * After a refresh or a cleanup, Pacemaker lists no instance until it has probed the service again. The last
 * member of a group that restarts looks the same. Only the end tells them apart: after a refresh, Pacemaker
 * has found the service, and not started it.
 *
 * A time in which the state is unknown neither begins nor ends an interruption. But it counts as a part of
 * the adjacent one, whose length is then only an upper limit. The service may have worked for all of that
 * time, as it does on the other node while a crashed node is away.
 *
 * All times are milliseconds since 1970.
 */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_SERVICE_COURSE_H
#define QUORATE_QUORATE_LOGIC_WORDS_SERVICE_COURSE_H

#include "quorate/logic/words/events.h"

/*
 * A gap of up to this length is ignored, because the probe's own pauses can be as long. Pacemaker causes such
 * a gap whenever it elects a controller.
 */
#define COURSE_BRIEF_MS 20000

/*
 * A service that no node may run counts as down, unless the administrator has silenced that finding. A
 * silence can be added or removed at any time, so we compute the outages both ways. The caller picks the
 * events of the view that applies.
 */
enum service_view { SERVICE_VIEW_PLAIN, SERVICE_VIEW_UNPLACED_ACCEPTED, SERVICE_VIEW_COUNT };

struct service_event {
    int64_t time_ms;
    enum event_kind kind;
    enum service_view view;
    /*
     * `node` is where the event happened, and `from` where the service ran before. Each may be "". For a
     * failure, `from` is another node on which the service has kept running.
     */
    char service[SERVICES_NAME_SIZE], node[SERVICES_NAME_SIZE], from[SERVICES_NAME_SIZE];
    /* If the event ends an interruption, this is when that began. Otherwise it is 0. */
    int64_t since_ms;
    /* For how much of that interruption the service may have run; or the length of a gap in the log. */
    int64_t unknown_ms;
    /* How much earlier the interruption may have begun: a monitor's interval, or the ring's timeouts. */
    uint32_t unnoticed_s;
    /* The state was unknown just before the event, which may therefore have happened earlier. */
    bool is_late;
    /* The service may have been stopped on purpose. */
    bool may_be_intended;
    /* The event begins an interruption whose end has not been seen. */
    bool is_open;
    /* That interruption may yet turn out to be a refresh. */
    bool may_be_refresh;
};

/* The events that follow from one sighting. It can end two interruptions, which have two events each. */
struct course_events {
    size_t count;
    struct service_event list[4];
};

struct service_place {
    /* A node's name, or SERVICES_LOG_SOME_NODES. It is "" if the service does not run. */
    char name[SERVICES_NAME_SIZE];
    /* Corosync's node ID, or 0 if it is unknown. */
    uint32_t id;
};

/* A known state of a service, and what has happened since the previous one. */
struct sighting {
    int64_t time_ms;
    enum service_state state;
    struct service_place place;
    /* The line had the verb "unlisted", or "found" (common/probe/service_log.h). */
    bool is_unlisted, was_found;
    /* For how long the state was unknown before, and for how much of that time no manager ran anywhere. */
    int64_t gap_ms, halted_ms;
    /* The time of a new failure, or 0; and the interval of the service's monitor. */
    int64_t failed_ms;
    uint32_t monitor_s;
};

/* What is remembered about one service. It starts out zeroed, and is private to service_course.c. */
struct service_course {
    enum { COURSE_UNSEEN, COURSE_RUNNING, COURSE_INTERRUPTED, COURSE_DISABLED } phase;
    /* Where the service last ran, and since when; and its place before that. */
    struct service_place place, former_place;
    int64_t placed_ms;
    struct interruption {
        /* The earliest time at which the interruption can have begun, and the latest. */
        int64_t began_ms, seen_ms;
        int64_t unknown_ms;
        uint32_t unnoticed_s;
        /* When and where the service was restarted, while it is not yet known to work. Otherwise 0. */
        int64_t restarted_ms;
        struct service_place restart_place;
        /* The state was unknown just before the service was seen to run, so its start was not seen. */
        bool is_start_late;
        /* The service was running before. If not, it is just being started, unless that becomes an outage. */
        bool has_run;
        bool is_outage, is_late, may_be_intended;
        /* Nothing shows that the service has stopped, except that the manager lists no instance. */
        bool is_only_unlisted;
    } interruption;
};

/*
 * Applies a sighting, and appends the events that are now final, without their service and view. `nodes` has
 * this node's own events up to that time, or is NULL.
 */
void course_step(struct service_course *course, const struct sighting *sighting, const struct history *nodes,
                 struct course_events *events);

/* Appends the provisional events of an interruption that has not ended yet. */
void course_peek(const struct service_course *course, struct course_events *events);

/* Returns the interruption that has not ended yet, or NULL. */
const struct interruption *course_interruption(const struct service_course *course);

#endif
