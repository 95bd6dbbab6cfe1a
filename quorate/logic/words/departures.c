/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/words/departures.h"

#include <string.h>

#include "common/base/array.h"

/* The resource manager and the probe notice the loss of a node within this time. */
#define NOTICE_MS 90000

static bool is_before(const struct event *event, int64_t time_ms)
{
    return event == NULL || event->time_ms < time_ms;
}

struct departure departures_find(const struct history *history, uint32_t id, const char *name,
                                 int64_t first_ms, int64_t last_ms)
{
    struct departure found = {0};
    const struct event *event;
    size_t i;

    ARRAY_BISECT(i, (size_t)history->count, is_before(events_recall(history, i), first_ms - NOTICE_MS));
    for (; (event = events_recall(history, i)) != NULL && event->time_ms <= last_ms; i++) {
        if (id != 0 ? event->node_id != id : strcmp(event->node, name) != 0)
            continue;
        if (event->kind == EVENT_NODE_LEFT && found.left_ms == 0) {
            found.left_ms = event->time_ms;
            found.is_planned = event->is_planned;
            found.unnoticed_s = event->is_planned ? 0 : (event->ring_change_ms + 999) / 1000;
        } else if (event->kind == EVENT_NODE_JOINED && event->time_ms < first_ms) {
            found.left_ms = 0;
        } else if (event->kind == EVENT_NODE_RESET && event->time_ms > first_ms) {
            found.was_reset = true;
        }
    }
    return found;
}

int64_t departures_last_alive_ms(const struct history *history, int64_t time_ms)
{
    const struct event *event;
    size_t i;

    ARRAY_BISECT(i, (size_t)history->count, is_before(events_recall(history, i), time_ms));
    for (; (event = events_recall(history, i)) != NULL; i++) {
        if (event->kind == EVENT_NODE_RESET)
            return event->alive_ms;
    }
    return 0;
}
