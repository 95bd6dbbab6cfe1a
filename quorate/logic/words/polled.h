/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Finds the changes of links, certificates and an arbiter's clusters, by comparing the facts of one poll with
 * those of the next. Does no I/O.
 *
 * The status page polls only while somebody has it open. It therefore keeps a second history, which it reads
 * from the arbiter's decision log, and shows that instead of the cluster changes that it has polled.
 */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_POLLED_H
#define QUORATE_QUORATE_LOGIC_WORDS_POLLED_H

#include "quorate/logic/words/events.h"

/* Adds events for the changes of links and certificates since the previous call. */
void polled_compare(struct history *history, const struct facts *facts, int64_t now_ms);

/* Adds events for the changes between two polls of the local arbiter. The nodes of `before` are not read. */
void polled_compare_arbiter(struct history *history, const struct arbiter_facts *before,
                            const struct facts *facts, int64_t now_ms);

/*
 * Prepares a history for reading the arbiter's decision log, and starts over if the arbiter has restarted.
 * Returns the number of the last entry that has been read.
 */
uint64_t polled_follow_arbiter(struct history *history, const struct facts *facts);

struct arbiter_entry {
    uint64_t number;
    int64_t time_ms;
    const char *cluster, *cause;
};

/* Adds the next entry of the arbiter's decision log as an event. An entry of an unknown kind is skipped. */
void polled_read_entry(struct history *history, const struct arbiter_facts *arbiter,
                       const struct arbiter_entry *entry);

/* Merges the last 24 hours of the node's and the arbiter's history, newest first. Returns the count. */
size_t polled_list_day(const struct facts *facts, const struct event *list[EVENTS_LISTED_MAX]);

#endif
