/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/notify/notice.h"

#include <string.h>
#include <sys/param.h>

#include "common/base/array.h"
#include "quorate/logic/outlook/outlook.h"
#include "quorate/logic/words/served.h"
#include "quorate/logic/words/services.h"
#include "quorate/logic/words/vote.h"

#define CHANGES_SHOWN_MAX 8
#define NODES_SHOWN_MAX 4

const char *const notice_priority_names[] = {"min", "low", "default", "high", "urgent"};

static struct words title_of(const struct alert *alert)
{
    static const struct {
        const char *check, *format; /* of the subject */
    } ends[] = {{"arbiter", "The arbiter is back"},
                {"arbiter_daemon", "The arbiter is back"},
                {"clusters_partly", "All nodes of %s are back"},
                {"clusters_split", "Cluster %s is no longer split"},
                {"clusters_vanished", "Cluster %s is connected again"},
                {"clusters_without_vote", "Cluster %s has the vote again"},
                {"corosync", "corosync is back"},
                {"device", "corosync-qdevice is back"},
                {"no_quorum", "Quorum is back"},
                {"node_missing", "%s is back"},
                {"service_down", "%s runs again"}};
    struct words title = {0};
    size_t i = 0;

    while (i < ARRAY_COUNT(ends) && strcmp(ends[i].check, alert->name) != 0)
        i++;
    if (alert->told != PRIORITY_NONE)
        SAY(title.text, "%s", alert->title);
    else if (alert->is_removed)
        SAY(title.text, "No longer reported: %s", alert->title);
    else if (i < ARRAY_COUNT(ends))
        SAY(title.text, ends[i].format, words_name(alert->subject).text);
    else
        SAY(title.text, "Resolved: %s", alert->title);
    return title;
}

/* ---- where the services run ---- */

static void locate_with_quorum(const struct facts *facts, struct notice *notice)
{
    const struct core_facts *core = &facts->core;
    unsigned shown = 0;

    for (uint32_t i = 0; i < core->node_count && facts->services.problem[0] == '\0'; i++) {
        struct words names = services_on(facts, &core->nodes[i]);

        if (names.count > 0 && shown++ < NODES_SHOWN_MAX)
            SAY(notice->body, "%s%s runs %s.", shown > 1 ? " " : "", core->nodes[i].name, names.text);
    }
    if (facts->services.problem[0] != '\0')
        SAY(notice->body, "This node has quorum, but it is unknown where the services run.");
    else if (shown == 0)
        SAY(notice->body,
            facts->services.manager[0] != '\0' ? "No services run on %s." : "Services can run on %s.",
            words_nodes(core, facts_is_member).text);
    if (outlook_countdown_s(facts) > 0)
        SAY(notice->body, " In %s, %s.", text_duration(outlook_countdown_s(facts)).text,
            services_consequence(facts));
}

static void locate_services(const struct facts *facts, const struct alert *leader, struct notice *notice)
{
    const struct cluster_facts *cluster = NULL;
    bool holders[FACTS_NODES_MAX];

    if (strncmp(leader->name, "clusters_", strlen("clusters_")) == 0)
        cluster = served_find(&facts->arbiter, leader->subject);
    if (cluster != NULL && cluster->voting > 0)
        SAY(notice->body, "The services of %s can run on %s.", words_name(cluster->name).text,
            served_voting(cluster).text);
    else if (cluster != NULL)
        SAY(notice->body, "The services of %s may be down.", words_name(cluster->name).text);
    else if (!facts->core.counts_votes)
        SAY(notice->body, "This host cannot see where the services run.");
    else if (facts->core.quorate)
        locate_with_quorum(facts, notice);
    else if (vote_went_elsewhere(&facts->core, &facts->device.cause, holders))
        SAY(notice->body, "Services can run on %s, but not here.",
            words_chosen(&facts->core, holders, "and").text);
    else
        services_without_quorum(facts, notice->body, sizeof(notice->body));
}

/* ---- the rest ---- */

/* One line with the titles of the other changes, or of the alerts that have not changed. */
static void add_others(const struct alerts *alerts, const struct alert *leader, bool are_news,
                       struct notice *notice)
{
    const char *separator = are_news ? "\nAlso: " : "\nStill open: ";
    unsigned count = 0, limit = are_news ? CHANGES_SHOWN_MAX : FINDINGS_SHOWN_MAX;

    for (enum priority priority = PRIORITY_URGENT; priority != PRIORITY_NONE; priority--) {
        for (const struct alert *one = alerts->list; one < alerts->list + alerts->count; one++) {
            bool is_open = one->news == PRIORITY_NONE && one->told == priority && !one->is_event;
            bool is_wanted = are_news ? one != leader && one->news == priority : is_open;

            if (!is_wanted || count++ >= limit)
                continue;
            SAY(notice->body, "%s%s.", separator, title_of(one).text);
            separator = " ";
        }
    }
    if (count > limit)
        SAY(notice->body, " And %u more; run `quorate doctor`.", count - limit);
}

static void add_details(const struct finding *f, struct notice *notice)
{
    char text[sizeof(notice->body)] = "";

    /* Otherwise the title and the evidence say it all. */
    if (f->subject.kind != SUBJECT_CLUSTER &&
        (f->title[0] != '\0' || strlen(f->what) > strlen(words_title(f->what).text) + 1))
        SAY(text, "%s", f->what);
    words_continue(text, sizeof(text), f->evidence);
    words_continue(text, sizeof(text), f->remedy.text);
    if (text[0] != '\0')
        SAY(notice->body, "\n%s", text);
}

void notice_write(const struct alerts *alerts, const struct alert *leader, const struct facts *facts,
                  struct notice *notice)
{
    const struct finding *f = leader->finding;
    unsigned alike = 0;

    *notice = (struct notice){.time_ms = facts->now * 1000,
                              .priority = leader->news,
                              .is_good_news = f == NULL,
                              .event = NOTICE_EVENT};
    for (const struct alert *one = alerts->list; one < alerts->list + alerts->count; one++) {
        alike += one != leader && one->news != PRIORITY_NONE && one->told == leader->told &&
                 strcmp(one->name, leader->name) == 0;
        if (!one->is_event)
            notice->worst = MAX(notice->worst, MAX(one->seen, one->told));
    }
    SAY(notice->host, "%s", facts->host);
    SAY(notice->title, "%s", title_of(leader).text);
    if (alike > 0)
        SAY(notice->title, " (and %u more)", alike);
    locate_services(facts, leader, notice);
    add_others(alerts, leader, true, notice);
    add_others(alerts, leader, false, notice);
    if (f != NULL && alert_is_flapping(leader))
        SAY(notice->body, "\nThis keeps happening, so there is no more news of it until it has calmed down.");
    if (f != NULL && leader->told != PRIORITY_LOW)
        add_details(f, notice);
    if (f == NULL && notice->worst == PRIORITY_NONE)
        SAY(notice->body, "\nNo problems remain.");
}
