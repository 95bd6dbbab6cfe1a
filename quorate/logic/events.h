/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Changes between two samples of a host, for hooks and quorate watch. Pure. Only what was
 * known in both samples is compared: while a daemon does not answer there are no events about it, and when it
 * answers again, any changes are reported.
 */
#ifndef QUORATE_QUORATE_EVENTS_H
#define QUORATE_QUORATE_EVENTS_H

#include "quorate/logic/facts.h"

struct event {
    char name[32];              /* "quorum_lost": for programs, never changed; quorate(8) lists them */
    char node[FACTS_TEXT_SIZE]; /* the subject: this node or another */
    char text[512];             /* a sentence */
};

/* The latest that was known. Large; all 0 before the first look. */
struct events_memory {
    struct core_facts core;
    int64_t certificate_told; /* expiry of the certificate that was last reported */
};

typedef void events_taker(void *context, const struct event *event);

/* Calls `take` for everything that has happened since the previous call, and remembers the facts. */
void events_find(struct events_memory *memory, const struct facts *facts, events_taker *take, void *context);

#endif
