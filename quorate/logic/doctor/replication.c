/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/doctor/replication.h"

#include "quorate/logic/words/services.h"

/* ---- what is not checked ---- */

struct words replication_list_promotable(const struct facts *facts, const struct node_facts *node)
{
    const struct services_report *report = &facts->services;
    bool is_listed[SERVICES_MAX] = {false};
    struct word_list names = {0};

    for (uint32_t i = 0; i < report->service_count; i++) {
        const struct service *instance = &report->services[i];
        const struct service_summary *service = &report->summaries[instance->summary];

        if (!service->is_promotable || is_listed[instance->summary])
            continue;
        if (node != NULL && services_find_node(facts, node) != &report->nodes[instance->node])
            continue;
        is_listed[instance->summary] = true;
        words_list_add(&names, words_name(service->name).text);
    }
    return words_list(&names, "and");
}

struct words replication_describe_unchecked(const struct facts *facts)
{
    struct words promotable = replication_list_promotable(facts, NULL), line = {0};

    if (promotable.count > 0)
        SAY(line.text, "The replication of %s is not checked.", promotable.text);
    return line;
}

/* ---- what the probe has seen ---- */

static void describe_replica(const struct services_report *report, const struct service *issue,
                             struct finding *f)
{
    SAY(f->what, "No node other than %s is known to have current data for %s.",
        words_name(report->nodes[issue->node].name).text, words_name(issue->name).text);
    if (issue->constraint[0] == '\0') {
        remedy_add(
            f, "Check its replication: with `drbdadm status` for DRBD, or with the database's own tools.");
        return;
    }
    SAY(f->what, " DRBD's fence handler has placed the constraint %s.", words_name(issue->constraint).text);
    remedy_add(f, "Run `drbdadm status` to check the replication.");
    SAY(f->short_remedy, "%s", f->remedy.text);
    remedy_add(f, "The handler removes the constraint after the resync. Remove it yourself only if DRBD is "
                  "connected, and both disks are UpToDate.");
}

/* Words an issue about replication, and returns whether its node can stop. Any other issue gives a Yes. */
static enum can_stop describe(const struct facts *facts, const struct service *issue, struct finding *f)
{
    if (issue->cause != CAUSE_REPLICA)
        return CAN_STOP_YES;
    describe_replica(&facts->services, issue, f);
    return CAN_STOP_NO;
}

bool check_replication(const struct facts *facts, struct finding *f)
{
    const struct service *issue = f->subject.service;

    if (!facts->core.quorate || describe(facts, issue, f) != CAN_STOP_NO)
        return false;
    SAY(f->title, "The replica of %s may be out of date", words_name(issue->name).text);
    return true;
}

enum can_stop replication_can_stop(const struct facts *facts, const struct node_facts *node,
                                   struct words *why)
{
    const struct services_report *report = &facts->services;
    enum can_stop worst = CAN_STOP_YES;
    struct finding reason = {0};
    struct word_list names = {0};
    const char *previous = "";

    for (const struct service *one = report->issues; one < report->issues + report->issue_count; one++) {
        struct finding found = {0};
        enum can_stop answer;

        if (services_node(facts, node) != &report->nodes[one->node])
            continue;
        answer = describe(facts, one, &found);
        if (answer == CAN_STOP_YES)
            continue;
        if (can_stop_is_worse(answer, worst)) {
            worst = answer;
            reason = found;
        }
        if (strcmp(one->name, previous) != 0)
            words_list_add(&names, words_name(one->name).text);
        previous = one->name;
    }
    words_continue(why->text, sizeof(why->text), reason.what);
    words_continue(why->text, sizeof(why->text), reason.remedy.text);
    if (names.count > 1)
        SAY(why->text, " In all, the replicas of %s are in doubt.", words_list(&names, "and").text);
    return worst;
}

enum absence replication_absence(const struct facts *facts, uint32_t summary)
{
    const struct services_report *report = &facts->services;
    uint64_t nodes = 0;

    for (const struct service *one = report->services; one < report->services + report->service_count;
         one++) {
        if (one->summary == summary && one->state == INSTANCE_RUNNING &&
            report->nodes[one->node].unavailable[0] == '\0')
            nodes |= one->node_bit;
    }
    /* The probe judges only a replica that could take over, so the finding can go away without a repair. */
    if (report->summaries[summary].is_promotable && __builtin_popcountll(nodes) < 2)
        return ABSENCE_UNKNOWN;
    return ABSENCE_FIXED;
}
