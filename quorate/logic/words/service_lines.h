/* SPDX-License-Identifier: BSD-3-Clause */
/* The services' events as people read them, in `quorate log` and on the status page. Does no I/O. */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_SERVICE_LINES_H
#define QUORATE_QUORATE_LOGIC_WORDS_SERVICE_LINES_H

#include "quorate/logic/words/service_history.h"

/* An event, and the events of other services that share its line. */
struct service_line {
    struct service_event event;
    /* The next and the last event of this line. `next` is NULL at the end. */
    struct service_line *next, *last;
    /* The event is a part of an earlier line. */
    bool is_shared;
    /* The line's events are all failures of one service. */
    bool is_series;
};

/* A list that is sorted by time. The caller frees `list`. */
struct service_lines {
    struct service_line *list;
    size_t count, capacity;
};

/* Returns the view that applies to a service. */
typedef enum service_view service_view_function(const struct facts *facts, const char *service);

/*
 * Lists the events of facts->service_history after `since_ms`, including those of interruptions that have not
 * ended. Each event has a line of its own. Returns false if memory runs out.
 */
bool service_lines_list(const struct facts *facts, service_view_function *view_of, int64_t since_ms,
                        struct service_lines *lines);

/*
 * Lets services share a line if the same has happened to them at about the same time. So does a series of one
 * service's failures with no recovery in between.
 */
void service_lines_share(struct service_lines *lines);

/* Converts a line into a general event with a readable sentence. */
void service_lines_describe(const struct service_line *line, struct event *described);

#endif
