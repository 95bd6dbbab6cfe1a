/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The message about alerts that have changed. Pure. A lock screen shows only its title and a line or two. So
 * the title is the cause, and the first line says where the services run.
 */
#ifndef QUORATE_QUORATE_NOTICE_H
#define QUORATE_QUORATE_NOTICE_H

#include "quorate/logic/notify/alerts.h"

#define NOTICE_EVENT "state_changed"

extern const char *const notice_priority_names[]; /* for programs, and as in ntfy: "urgent" */

/* Hooks get events in this form too. */
struct notice {
    int64_t time_ms; /* since 1970 */
    enum priority priority;
    enum priority worst; /* of all alerts, pending or firing */
    bool is_good_news;
    char event[32];
    char host[FACTS_TEXT_SIZE];
    char title[2 * FACTS_TEXT_SIZE];
    char body[3 * FACTS_WHY_SIZE];
};

/* `leader` is what alerts_step() has just returned for these facts. */
void notice_write(const struct alerts *alerts, const struct alert *leader, const struct facts *facts,
                  struct notice *notice);

#endif
