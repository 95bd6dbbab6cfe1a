/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Writes the message about alerts that have changed. Pure. A lock screen shows only its title and a line or
 * two. So the title says what happened, and the first line has the cause and one action. The next line says
 * where the services run, if that is settled, and the rest names other alerts. Details are left out if there
 * is no room.
 */
#ifndef QUORATE_QUORATE_NOTICE_H
#define QUORATE_QUORATE_NOTICE_H

#include "quorate/logic/notify/alerts.h"

#define NOTICE_EVENT "state_changed"
#define NOTICE_TITLE_SIZE (2 * FACTS_TEXT_SIZE)
#define NOTICE_LENGTH_MAX 300 /* bytes of title and body together */

extern const char *const notice_priority_names[]; /* for programs, and as in ntfy: "urgent" */

/* A message. Events are passed to hooks in the same struct. */
struct notice {
    int64_t time_ms; /* since 1970 */
    enum priority priority;
    enum priority worst; /* the highest priority of all alerts, pending or firing */
    bool is_good_news;
    char event[32];
    char host[FACTS_TEXT_SIZE];
    char title[NOTICE_TITLE_SIZE];
    char body[3 * FACTS_WHY_SIZE]; /* commands in it are enclosed in WORDS_MARK */
};

/* Describes the latest change of an alert on this host, without a full stop: "n2 is back". */
struct words notice_title(const struct alert *alert, const char *host);

/* Writes the message. `leader` is what alerts_step() has just returned for these facts. */
void notice_write(const struct alerts *alerts, const struct alert *leader, const struct facts *facts,
                  struct notice *notice);

#endif
