/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The event queue of virtual time, ordered by time and then by order of scheduling. Embedded in the world.
 *
 * An occurrence is a callback with a subject and three numbers. It cannot be cancelled, so the callback
 * compares the numbers with the current state to see whether it still applies. A timer, in contrast, belongs
 * to one owner, who can move it at any time.
 */
#ifndef QUORATE_TESTS_SIM_CLUSTER_SCHEDULE_H
#define QUORATE_TESTS_SIM_CLUSTER_SCHEDULE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SIM_NEVER UINT64_MAX

struct occurrence;
typedef void occurrence_fn(const struct occurrence *occurrence);

struct occurrence {
    uint64_t at_ms;
    uint64_t order;
    occurrence_fn *fn;
    void *who;
    uint64_t a, b, c;
};

struct schedule {
    struct occurrence *heap;
    size_t count;
    size_t capacity;
    uint64_t next_order;
};

void schedule_init(struct schedule *schedule);
void schedule_fini(struct schedule *schedule);
void schedule_clear(struct schedule *schedule);
void schedule_add(struct schedule *schedule, uint64_t at_ms, occurrence_fn *fn, void *who, uint64_t a,
                  uint64_t b, uint64_t c);
/* Removes the earliest occurrence into *out. Returns false if there is none. */
bool schedule_take(struct schedule *schedule, struct occurrence *out);

struct timer {
    struct schedule *schedule;
    void (*fn)(void *owner);
    void *owner;
    uint64_t due_ms;    /* when the timer is to fire, or SIM_NEVER */
    uint64_t queued_ms; /* the time of its valid entry in the schedule, or SIM_NEVER */
};

void timer_init(struct timer *timer, struct schedule *schedule, void (*fn)(void *owner), void *owner);
/* Moves the timer; times in the past fire as soon as possible. */
void timer_set(struct timer *timer, uint64_t now_ms, uint64_t due_ms);

#endif
