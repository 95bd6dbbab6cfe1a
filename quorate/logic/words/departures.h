/* SPDX-License-Identifier: BSD-3-Clause */
/* Finds out when nodes have left the cluster, according to this node's history. Does no I/O. */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_DEPARTURES_H
#define QUORATE_QUORATE_LOGIC_WORDS_DEPARTURES_H

#include "quorate/logic/words/events.h"

struct departure {
    /* When the node left, in milliseconds since 1970; or 0 if it did not. */
    int64_t left_ms;
    /* For how long before that time the node may have been dead. */
    uint32_t unnoticed_s;
    /* The node left with a clean shutdown. */
    bool is_planned;
    /* The node is this one, and has started after a crash. */
    bool was_reset;
};

/*
 * Finds out whether a node was lost between two times, or had been lost just before the first. The node is
 * identified by its ID, or by its name if `id` is 0.
 */
struct departure departures_find(const struct history *history, uint32_t id, const char *name,
                                 int64_t first_ms, int64_t last_ms);

/* Returns the time of the last line before this node's next reset after `time_ms`, or 0 if there is none. */
int64_t departures_last_alive_ms(const struct history *history, int64_t time_ms);

#endif
