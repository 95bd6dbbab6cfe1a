/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Runs the administrator's programs in HOOKS_DIRECTORY, once for each event and in the order of the events.
 * The arguments are the event, the node, a sentence and the cause. Each hook has its own runner process and a
 * time limit, so one that hangs delays neither the others nor the collector.
 */
#ifndef QUORATE_QUORATE_HOOKS_H
#define QUORATE_QUORATE_HOOKS_H

#include "quorate/logic/events.h"

#define HOOKS_DIRECTORY Q_SYSCONFDIR "/quorate/hooks.d"
#define HOOKS_MAX 32

struct hooks {
    struct hook {
        char name[256];
        int queue; /* a pipe to its process */
    } list[HOOKS_MAX];
    unsigned count;
};

/* Scans the directory on every call. Messages go to standard error. SIGPIPE must be ignored. */
void hooks_run(struct hooks *hooks, const struct event *event);

#endif
