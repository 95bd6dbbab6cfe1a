/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The administrator's hooks: programs in HOOKS_DIRECTORY, each of which is run once for every event, in the
 * events' order, with the event's name, the node's name, a sentence and the cause as arguments. Each has
 * a process of its own that runs it, with a time limit, so a hook that hangs holds up neither the others
 * nor the collector. Nothing blocks.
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
