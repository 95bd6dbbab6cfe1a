/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/words/last_primary.h"

#include <sys/param.h>

#include "quorate/logic/words/service_history.h"
#include "quorate/logic/words/services.h"
#include "quorate/logic/words/stale.h"

/* What the log says about the services so far. */
struct tally {
    struct last_primary result;
    bool ran_here, ran_there;
    /* For some service, the log names no side. */
    bool is_unclear;
    /* Some service that ran on a missing node may have run elsewhere since, without this node seeing it. */
    bool may_have_moved;
};

bool last_primary_matters(const struct facts *facts)
{
    return stale_may_have_promotable(facts) &&
           (facts->core.state == SOURCE_ABSENT || words_missing(&facts->core).count > 0);
}

/* ---- one service ---- */

static const struct node_facts *find_node(const struct core_facts *core, const struct service_place *place)
{
    return place->id != 0 ? facts_node(core, place->id) : facts_find_node(core, place->name);
}

static bool is_on_this_side(const struct facts *facts, uint32_t id)
{
    const struct node_facts *node = facts_node(&facts->core, id);

    return id == events_nodes(facts)->own_id || (node != NULL && node->is_member);
}

/*
 * Returns whether a missing node cannot have been the primary after a run on this side. The node must have
 * left before the run ended. And it must not have had quorum since, which either the arbiter knows, or this
 * side's own quorum shows.
 */
static bool has_missed(const struct facts *facts, const struct node_facts *node, int64_t end_ms)
{
    int64_t left_ms = events_missing_since_ms(facts->history, node->id);

    if (left_ms == 0 || end_ms < left_ms || stale_is_newer(facts, node))
        return false;
    return stale_is_node(facts, node->id) || services_quorum_since(facts) <= end_ms / 1000;
}

static bool all_have_missed(const struct facts *facts, const struct service_run *run)
{
    int64_t end_ms = run->end_ms != 0 ? run->end_ms : INT64_MAX;

    /* The clock has been set back, so the order of the times proves nothing. */
    if (!facts->core.quorate || run->end_ms / 1000 > facts->now)
        return false;
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        if (facts_is_missing(&facts->core.nodes[i]) && !has_missed(facts, &facts->core.nodes[i], end_ms))
            return false;
    }
    return true;
}

/*
 * In a pair, a gap in the log hides no other primary, unless this node was just taking over: without
 * Pacemaker or quorum, it runs nothing. In a larger cluster, any third node may have taken over meanwhile.
 */
static bool may_have_moved(const struct facts *facts, const struct service_run *run, uint32_t id)
{
    int64_t left_ms = events_missing_since_ms(facts->history, id);

    if (facts_count_configured(events_nodes(facts)) > 2)
        return run->has_gap;
    return left_ms != 0 && run->unseen_start_ms >= left_ms;
}

/* `timeline` is NULL if the log lacks the service. */
static void count_service(const struct facts *facts, const struct service_timeline *timeline,
                          struct tally *tally)
{
    const struct core_facts *core = events_nodes(facts);
    struct service_run run = timeline != NULL ? service_history_last_run(timeline) : (struct service_run){0};
    const struct node_facts *node = find_node(core, &run.place);

    /* A clone has run on several nodes. It speaks for no side, and neither does what is meant to be off. */
    if (strcmp(run.place.name, SERVICES_LOG_SOME_NODES) == 0 ||
        (node == NULL && timeline != NULL && timeline->latest.state == SERVICE_DISABLED))
        return;
    if (node == NULL) {
        tally->is_unclear = true;
    } else if (is_on_this_side(facts, node->id)) {
        tally->ran_here = true;
        tally->is_unclear |= !all_have_missed(facts, &run);
    } else {
        tally->ran_there = tally->result.is_node[node - core->nodes] = true;
        tally->may_have_moved |= may_have_moved(facts, &run, node->id);
    }
}

/* ---- all services ---- */

/* Counts the promotable services or, if the probe cannot see which service has the data, all of them. */
static void count_reported(const struct facts *facts, struct tally *tally)
{
    const struct services_report *report = &facts->services;

    for (uint32_t i = 0; i < report->summary_count; i++) {
        const struct service_summary *service = &report->summaries[i];

        if (service_has_roles(service) || stale_roles_are_hidden(facts))
            count_service(facts, service_history_find(facts->service_history, service->name), tally);
    }
}

static int64_t known_until_ms(const struct service_timeline *timeline)
{
    if (service_history_is_manager(timeline->name))
        return 0;
    return timeline->unknown_since_ms != 0 ? timeline->unknown_since_ms : INT64_MAX;
}

/*
 * Without Pacemaker, nothing says which services are promotable, so all have to agree. That means the
 * services that it listed last. The others have been deleted.
 */
static void count_logged(const struct facts *facts, struct tally *tally)
{
    const struct service_history *history = facts->service_history;
    int64_t latest_ms = 1;

    for (size_t i = 0; i < history->timeline_count; i++)
        latest_ms = MAX(latest_ms, known_until_ms(&history->timelines[i]));
    for (size_t i = 0; i < history->timeline_count; i++) {
        if (known_until_ms(&history->timelines[i]) == latest_ms)
            count_service(facts, &history->timelines[i], tally);
    }
}

/* ---- this side ---- */

static bool is_unseen(const struct facts *facts)
{
    const struct services_report *report = &facts->services;

    for (const struct service *one = report->issues; one < report->issues + report->issue_count; one++) {
        if (one->cause == CAUSE_NO_MANAGER)
            return false;
    }
    return report->is_stopped && facts_count_nodes(&facts->core, facts_is_member) > 1;
}

/* If Pacemaker answers, and calls its own node offline, it is starting, and will not stay idle. */
static bool is_member_idle(const struct facts *facts, const struct node_facts *node)
{
    const struct services_node *place = services_node(facts, node);

    if (place == NULL)
        return false;
    return place->reason == REASON_STANDBY ||
           (place->reason == REASON_STOPPED && node->id != facts->core.own_id);
}

static bool is_idle(const struct facts *facts)
{
    if (facts->core.state == SOURCE_ABSENT || facts->services.is_stopped)
        return !is_unseen(facts);
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        if (facts->core.nodes[i].is_member && !is_member_idle(facts, &facts->core.nodes[i]))
            return false;
    }
    return true;
}

/* Returns whether a replica is banned. Pacemaker shows that until it notices the loss of the primary. */
static bool has_banned_replica(const struct services_report *report, const struct service_summary *service)
{
    for (const struct service *one = report->issues; one < report->issues + report->issue_count; one++) {
        if (one->cause == CAUSE_BANNED && strcmp(one->name, service->name) == 0)
            return true;
    }
    return false;
}

/* A replica that the probe cannot see is assumed to work, unless this node has started without its peer. */
bool last_primary_may_lack_replica(const struct facts *facts, const struct service *issue)
{
    if (service_has_roles(&facts->services.summaries[issue->summary]))
        return !issue->is_promoted;
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        if (facts_is_missing(&facts->core.nodes[i]) && facts->core.nodes[i].is_unseen)
            return stale_roles_are_hidden(facts);
    }
    return false;
}

/*
 * Returns whether the service gets no primary without the administrator's help. A failed fencing alone does
 * not count if a replica is running: that failover is only delayed.
 */
static bool needs_help(const struct facts *facts, const struct service_summary *service)
{
    const struct service *issue = service_issue(&facts->services, service);

    if (issue != NULL && issue->cause == CAUSE_UNFENCED)
        return last_primary_may_lack_replica(facts, issue);
    if (!service_has_roles(service))
        return stale_roles_are_hidden(facts) && issue != NULL && service_is_given_up(issue);
    if (issue == NULL)
        return services_present_nodes(facts, service) == 0 && has_banned_replica(&facts->services, service);
    return !service_is_pending(issue) || service->keeps_failing || service->nodes[INSTANCE_FAILED] != 0;
}

/* Returns whether a member is available, and Pacemaker has not given up on promoting one. */
static bool is_taking_over(const struct facts *facts)
{
    const struct services_report *report = &facts->services;

    for (uint32_t i = 0; i < report->summary_count; i++) {
        if (needs_help(facts, &report->summaries[i]))
            return false;
    }
    for (uint32_t i = 0; i < facts->core.node_count; i++) {
        if (services_why_unavailable(facts, &facts->core.nodes[i]) == NULL)
            return facts->core.quorate && !report->is_in_maintenance;
    }
    return false;
}

static enum primary_place decide(const struct facts *facts, const struct tally *tally)
{
    if (tally->is_unclear)
        return PRIMARY_UNKNOWN;
    if (!tally->ran_there)
        return tally->ran_here ? PRIMARY_HERE : PRIMARY_UNKNOWN;
    if (tally->result.is_side_idle)
        return tally->ran_here || tally->may_have_moved ? PRIMARY_UNKNOWN : PRIMARY_AWAITED;
    return is_taking_over(facts) ? PRIMARY_REPLACED : PRIMARY_UNKNOWN;
}

struct last_primary last_primary_find(const struct facts *facts)
{
    const struct service_history *log = facts->service_history;
    struct tally tally = {.result = {.is_side_idle = is_idle(facts), .is_side_unseen = is_unseen(facts)}};

    /* If nothing writes the log while corosync runs, it may be months old. */
    if (log == NULL || facts->history == NULL || events_nodes(facts)->own_id == 0 ||
        (!log->has_writer && facts->core.state != SOURCE_ABSENT))
        return tally.result;
    if (facts->services.problem[0] == '\0')
        count_reported(facts, &tally);
    else
        count_logged(facts, &tally);
    tally.result.place = decide(facts, &tally);
    tally.result.names = words_chosen(events_nodes(facts), tally.result.is_node, "and");
    return tally.result;
}

struct words last_primary_describe(const struct last_primary *last)
{
    struct words clause = last->names;

    SAY(clause.text, clause.count == 1 ? " was the last primary" : " were the last primaries");
    return clause;
}
