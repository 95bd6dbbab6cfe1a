/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/status/headline.h"

#include <string.h>

#include "quorate/logic/doctor/missing.h"
#include "quorate/logic/doctor/outages.h"
#include "quorate/logic/doctor/start_order.h"
#include "quorate/logic/outlook/outlook.h"
#include "quorate/logic/words/served.h"
#include "quorate/logic/words/services.h"
#include "quorate/logic/words/vote.h"

const char *const headline_state_names[] = {"ok", "degraded", "down", "unknown"};

/* Appends a finding's text to the headline's cause, unless the headline already covers it. */
static void tell(const struct findings *findings, unsigned index, struct headline *headline)
{
    if (!headline->tells_what[index])
        words_continue(headline->cause, sizeof(headline->cause), findings->list[index].what);
    headline->tells_what[index] = true;
}

/* Returns whether this check's finding heads the list, where causes come before their effects. */
static bool is_first(const struct findings *findings, enum check_id check)
{
    return findings->problems > 0 && findings->list[0].check == check;
}

/* Marks this check's findings as covered, because the headline already says the same in other words. */
static void cover(const struct findings *findings, enum check_id check, struct headline *headline)
{
    for (unsigned i = 0; i < findings->problems && i < HEADLINE_FINDINGS_MAX; i++) {
        if (findings->list[i].check == check)
            headline->tells_what[i] = headline->tells_evidence[i] = true;
    }
}

/* ---- a node ---- */

static void say_vote(const struct facts *facts, struct headline *headline)
{
    vote_describe(facts, headline->cause, sizeof(headline->cause));
    headline->tells_vote = true;
}

static void say_why_no_quorum(const struct facts *facts, const struct findings *findings,
                              struct headline *headline)
{
    const struct device_facts *device = &facts->device;
    struct words missing = words_missing(&facts->core);
    char fate[FACTS_WHY_SIZE] = "";

    if (findings->problems > 0 && !is_first(findings, CHECK_NO_QUORUM)) {
        tell(findings, 0, headline);
    } else if (findings->problems > 0 && findings->list[0].is_planned) {
        SAY(headline->cause, "It is starting, and has not joined %s yet.", missing.text);
        headline->tells_vote = true;
    } else if (device->promised || (device->connected && !device->votes_yes && device->is_ours)) {
        say_vote(facts, headline);
    } else if (missing.count > 0) {
        if (facts_missing_were_shut_down(facts))
            SAY(headline->cause, "%s.", words_shut_down(&facts->core).text);
        else
            SAY(headline->cause, "This node has no contact with %s.", missing.text);
        headline->tells_vote = device->state == SOURCE_ANSWERS && !device->votes_yes;
        if (headline->tells_vote && device->connected)
            SAY(headline->cause, " The arbiter does not give this node the vote.");
        else if (headline->tells_vote && facts_missing_were_shut_down(facts))
            SAY(headline->cause, " This node cannot reach the arbiter.");
        else if (headline->tells_vote)
            SAY(headline->cause, " It cannot reach the arbiter either.");
    }
    services_without_quorum(facts, fate, sizeof(fate));
    words_continue(headline->cause, sizeof(headline->cause), fate);
    cover(findings, CHECK_NO_QUORUM, headline);
}

static void say_countdown(const struct facts *facts, const char *own_name, struct headline *headline)
{
    struct words missing = words_missing(&facts->core);
    const char *whom = missing.count == 1 ? missing.text : "them";

    headline->state = HEADLINE_DOWN;
    SAY(headline->text, "%s loses quorum in %s", own_name, text_duration(headline->countdown_s).text);
    if (missing.count == 0 || start_order_holds_any_back(facts))
        SAY(headline->cause, "It has lost the arbiter. Bring it back before then.");
    else
        SAY(headline->cause,
            "%s %s missing, and so is the arbiter. Bring %s or the arbiter back before then.", missing.text,
            missing.count == 1 ? "is" : "are", whom);
    if (facts->services.without_quorum != POLICY_UNKNOWN)
        SAY(headline->cause, " Otherwise %s.", services_consequence(facts));
    headline->tells_vote = true;
}

static void say_outage(const struct findings *findings, struct words down, struct headline *headline)
{
    headline->state = HEADLINE_DOWN;
    SAY(headline->text, "%s %s down", down.text, down.count == 1 ? "is" : "are");
    for (unsigned i = 0; i < findings->problems && i < HEADLINE_FINDINGS_MAX; i++) {
        if (findings->list[i].is_outage && headline->cause[0] == '\0')
            tell(findings, i, headline);
    }
}

/* A stopped Pacemaker or a standby is not what has to be fixed, so the headline does not begin with it. */
static void say_awaited(const struct facts *facts, const struct findings *findings, struct words awaited,
                        struct headline *headline)
{
    bool is_down = outages_list(facts, STATES(SERVICE_DOWN)).count > 0;

    headline->state = is_down ? HEADLINE_DOWN : HEADLINE_DEGRADED;
    SAY(headline->text, "The services %s for the last %s, %s", is_down ? "are down, and wait" : "wait",
        awaited.count == 1 ? "primary" : "primaries", awaited.text);
    for (unsigned i = 0; i < findings->problems && i < HEADLINE_FINDINGS_MAX; i++) {
        if (findings->list[i].check == CHECK_NODE_MISSING)
            tell(findings, i, headline);
    }
}

/* Returns whether the worst news is that nodes have left without a shutdown, and the arbiter saw no split. */
static bool is_crash(const struct facts *facts, const struct findings *findings)
{
    const struct finding *missing = findings_of_check(findings, CHECK_NODE_MISSING, NULL);

    if (missing == NULL || missing->silenced || facts_missing_were_shut_down(facts) ||
        missing_any_is_cut_off(facts) || facts_vote_is_forced(facts))
        return false;
    return is_first(findings, CHECK_NODE_MISSING) || is_first(findings, CHECK_SERVICE_PENDING);
}

static void say_crash(const struct facts *facts, const struct findings *findings, struct headline *headline)
{
    const char *cluster = facts->core.running.value[CONF_CLUSTER_NAME];
    struct words missing = words_missing(&facts->core);

    headline->state = HEADLINE_DEGRADED;
    SAY(headline->text, "%s %s missing", missing.text, missing.count == 1 ? "is" : "are");
    SAY(headline->cause, "%s%s has quorum%s.", cluster[0] != '\0' ? "Cluster " : "The cluster", cluster,
        outages_list(facts, STATES_UNSETTLED).count > 0 ? ", and waits for its services" : "");
    cover(findings, CHECK_NODE_MISSING, headline);
    /* A node that is starting looks like a split to the arbiter, whose reason would only mislead. */
    headline->tells_vote = vote_saw_split(facts);
}

/* Returns what is wrong with a cluster that has quorum, as a clause that follows "but". */
static const char *name_problem(const struct facts *facts, const struct findings *findings)
{
    uint32_t missing = words_missing(&facts->core).count;

    if (missing_any_is_cut_off(facts))
        return "is split";
    if (is_first(findings, CHECK_ARBITER) && findings->list[0].is_planned)
        return "its arbiter was shut down";
    if (is_first(findings, CHECK_ARBITER))
        return "this node has lost the arbiter";
    if (is_first(findings, CHECK_NODE_MISSING))
        return missing == 1 ? "lacks a node" : "lacks some nodes";
    if (is_first(findings, CHECK_MAY_BE_STALE))
        return "may have old data";
    return "needs attention";
}

static void find_for_node(const struct facts *facts, const struct findings *findings,
                          struct headline *headline)
{
    const struct core_facts *core = &facts->core;
    const struct node_facts *own = facts_node(core, core->own_id);
    const char *cluster = core->running.value[CONF_CLUSTER_NAME];
    struct words missing = words_missing(core), down = outages_list(facts, STATES(SERVICE_DOWN));
    struct words awaited = start_order_awaited(facts);

    if (core->state == SOURCE_ABSENT) {
        headline->state = HEADLINE_DOWN;
        SAY(headline->text, "corosync is stopped on this node");
    } else if (core->state != SOURCE_ANSWERS || !core->counts_votes) {
        headline->state = HEADLINE_UNKNOWN;
        SAY(headline->text, "It is unknown whether this node has quorum");
    } else if (!core->quorate) {
        headline->state = HEADLINE_DOWN;
        SAY(headline->text, "%s has no quorum", own != NULL ? own->name : "This node");
        say_why_no_quorum(facts, findings, headline);
    } else if (headline->countdown_s > 0) {
        say_countdown(facts, own != NULL ? own->name : "This node", headline);
        cover(findings, CHECK_NODE_MISSING, headline);
    } else if (awaited.count > 0) {
        say_awaited(facts, findings, awaited, headline);
    } else if (down.count > 0) {
        say_outage(findings, down, headline);
    } else if (is_crash(facts, findings)) {
        say_crash(facts, findings, headline);
    } else if (findings->problems == 1 && is_first(findings, CHECK_TAKEOVER_PENDING)) {
        headline->state = HEADLINE_UNKNOWN;
        SAY(headline->text, "%s%s has quorum", cluster[0] != '\0' ? "Cluster " : "The cluster", cluster);
    } else {
        headline->state = findings->problems > 0 ? HEADLINE_DEGRADED : HEADLINE_OK;
        SAY(headline->text, "%s%s ", cluster[0] != '\0' ? "Cluster " : "The cluster", cluster);
        if (headline->state == HEADLINE_OK && missing.count > 0) /* the missing nodes are silenced */
            SAY(headline->text, "has quorum");
        else if (headline->state == HEADLINE_OK)
            SAY(headline->text, "is healthy");
        else if (is_first(findings, CHECK_SERVICE_PENDING))
            SAY(headline->text, "has quorum, and waits for its services");
        else if (facts_vote_is_forced(facts))
            SAY(headline->text, "has quorum only because it was forced");
        else
            SAY(headline->text, "has quorum, but %s", name_problem(facts, findings));
        if (facts_missing_were_shut_down(facts) &&
            (findings->problems == 0 || is_first(findings, CHECK_NODE_MISSING))) {
            SAY(headline->cause, "%s.", words_shut_down(core).text);
            cover(findings, CHECK_NODE_MISSING, headline);
        } else if (vote_saw_split(facts) && missing_any_is_cut_off(facts)) {
            say_vote(facts, headline);
        } else if (missing.count > 0 && (findings->problems == 0 || is_first(findings, CHECK_NODE_MISSING))) {
            SAY(headline->cause, "%s %s missing.", missing.text, missing.count == 1 ? "is" : "are");
            cover(findings, CHECK_NODE_MISSING, headline);
        }
    }
}

/* ---- an arbiter's host ---- */

static bool is_about_served_cluster(const struct findings *findings)
{
    return findings->problems > 0 && findings->list[0].subject.kind == SUBJECT_CLUSTER;
}

/* Writes the headline for the clusters with the same finding as `first`. Silenced clusters are left out. */
static void say_clusters(const struct findings *findings, const struct finding *first,
                         struct headline *headline)
{
    const struct cluster_facts *cluster = first->subject.cluster;
    uint32_t count = 1;

    while (first + count < findings->list + findings->problems && first[count].check == first->check &&
           first[count].severity == first->severity)
        count++;
    served_title(cluster, count, headline->text, sizeof(headline->text));
    headline->state = cluster->state >= CLUSTER_WITHOUT_VOTE ? HEADLINE_DOWN : HEADLINE_DEGRADED;
    if (first == findings->list)
        cover(findings, first->check, headline);
    if (count == 1)
        served_explain(cluster, headline->cause, sizeof(headline->cause));
    if (headline->cause[0] != '\0') {
        headline->explained = cluster;
        return;
    }
    headline->is_about_clusters = true;
    for (uint32_t i = 0; i < count && i < FINDINGS_SHOWN_MAX; i++)
        words_continue(headline->cause, sizeof(headline->cause), first[i].evidence);
    if (count > FINDINGS_SHOWN_MAX)
        SAY(headline->cause, " The same goes for %u more.", count - FINDINGS_SHOWN_MAX);
}

static void find_for_arbiter(const struct facts *facts, const struct findings *findings,
                             struct headline *headline)
{
    const struct arbiter_facts *arbiter = &facts->arbiter;
    const struct finding *worst = NULL;
    bool is_serious = findings_worst(findings) == SEVERITY_PROBLEM;

    if (arbiter->state == SOURCE_DENIED || arbiter->is_busy) {
        headline->state = HEADLINE_UNKNOWN;
        SAY(headline->text, "The state of the arbiter is unknown");
        return;
    }
    if (facts->arbiter.state != SOURCE_ANSWERS) {
        headline->state = facts->arbiter.state == SOURCE_ABSENT ? HEADLINE_DOWN : HEADLINE_UNKNOWN;
        SAY(headline->text, "The arbiter %s",
            headline->state == HEADLINE_DOWN ? "is not running" : "does not answer");
        return;
    }
    for (unsigned i = 0; i < findings->problems && worst == NULL; i++) {
        if (findings->list[i].subject.kind == SUBJECT_CLUSTER)
            worst = &findings->list[i];
    }
    /* The arbiter's own problem comes first, unless a cluster's is at least as bad. */
    if ((is_serious && !is_about_served_cluster(findings)) ||
        (!is_serious && worst == NULL && findings->problems > 0)) {
        headline->state = is_serious ? HEADLINE_DOWN : HEADLINE_DEGRADED;
        SAY(headline->text, "The arbiter needs attention");
        return;
    }
    if (worst != NULL) {
        say_clusters(findings, worst, headline);
        return;
    }
    if (arbiter->cluster_count == 0)
        SAY(headline->text, "No cluster is connected");
    else if (arbiter->in_state[CLUSTER_WHOLE] == 0)
        SAY(headline->text, "The arbiter is running");
    else
        served_title(&arbiter->clusters[arbiter->cluster_count - 1], arbiter->in_state[CLUSTER_WHOLE],
                     headline->text, sizeof(headline->text));
    if (!arbiter->is_ours) {
        headline->state = arbiter->cluster_count > 0 ? HEADLINE_OK : HEADLINE_UNKNOWN;
        SAY(headline->cause,
            "The upstream arbiter does not remember clusters, so it is unknown whether one is missing.");
    }
}

void headline_find(const struct facts *facts, const struct findings *findings, struct headline *headline)
{
    bool is_about_arbiter;

    *headline = (struct headline){.countdown_s = outlook_countdown_s(facts)};
    /*
     * On a host that is both node and arbiter, use the arbiter's headline if the worst finding concerns a
     * cluster that it serves. Otherwise the reader would blame the node's own cluster.
     */
    if (facts_is_node(facts))
        is_about_arbiter =
            facts->core.quorate && headline->countdown_s == 0 && is_about_served_cluster(findings);
    else
        is_about_arbiter = facts_is_arbiter(facts);
    if (is_about_arbiter)
        find_for_arbiter(facts, findings, headline);
    else
        find_for_node(facts, findings, headline);
    for (unsigned i = 0; i < findings->problems && i < HEADLINE_FINDINGS_MAX; i++) {
        /*
         * Always mention that this node may be stale, even if the headline has another cause, such as a
         * countdown.
         */
        if (headline->cause[0] == '\0' || findings->list[i].check == CHECK_MAY_BE_STALE)
            tell(findings, i, headline);
        /*
         * Hide the evidence of a daemon's condition. It only gives the condition's age, which does not help
         * here.
         */
        if (strchr(findings->list[i].name, '.') != NULL)
            headline->tells_evidence[i] = true;
        /*
         * If the screen shows this finding, omit the general sentence about the vote. The finding is more
         * precise.
         */
        if (findings->list[i].check == CHECK_ARBITER &&
            (i == 0 || findings->list[i].severity == SEVERITY_PROBLEM))
            headline->tells_vote = true;
    }
}

int headline_exit_status(const struct facts *facts, const struct findings *findings)
{
    int status = findings_exit_status(findings);
    struct headline headline;

    headline_find(facts, findings, &headline);
    return status == 0 && headline.state == HEADLINE_UNKNOWN ? 1 : status;
}

void headline_put(const struct facts *facts, const struct findings *findings, struct q_buf *out)
{
    struct headline headline;

    headline_find(facts, findings, &headline);
    text_append(out, "%s.%s%s\n", headline.text, headline.cause[0] != '\0' ? " " : "",
                words_unmark(headline.cause));
}

void headline_details(const struct headline *headline, const struct findings *findings, unsigned index,
                      char *text, size_t size)
{
    text[0] = '\0';
    if (index >= HEADLINE_FINDINGS_MAX || !headline->tells_what[index])
        words_continue(text, size, findings->list[index].what);
    if (index >= HEADLINE_FINDINGS_MAX || !headline->tells_evidence[index])
        words_continue(text, size, findings->list[index].evidence);
}
