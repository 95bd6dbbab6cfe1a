/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/status/headline.h"

#include <string.h>

#include "quorate/logic/facts/served.h"
#include "quorate/logic/facts/services.h"
#include "quorate/logic/facts/vote.h"
#include "quorate/logic/outlook/outlook.h"

#define NAMES_SIZE 512

const char *const headline_state_names[] = {"ok", "degraded", "down", "unknown"};

static bool is_missing(const struct node_facts *node)
{
    return node->is_configured && !node->is_member;
}

/* The doctor puts causes before their effects. */
static void say_first_problem(const struct findings *findings, struct headline *headline)
{
    if (headline->cause[0] == '\0' && findings->problems > 0)
        SAY(headline->cause, "%s", findings->list[0].what);
}

/* Notes that the headline says the same as this finding, in other words. */
static void cover(const struct findings *findings, const char *name, struct headline *headline)
{
    for (unsigned i = 0; i < findings->problems; i++) {
        if (strcmp(findings->list[i].name, name) == 0)
            SAY(headline->said, "%s ", findings->list[i].what);
    }
}

/* ---- a node ---- */

static void say_why_no_quorum(const struct facts *facts, const struct findings *findings,
                              struct headline *headline)
{
    const struct device_facts *device = &facts->device;
    char names[NAMES_SIZE];

    if (findings->problems > 0 && strcmp(findings->list[0].name, "no_quorum") != 0)
        return;
    if (device->promised || (device->connected && !device->votes_yes && device->is_ours)) {
        vote_describe(facts, headline->cause, sizeof(headline->cause));
        return;
    }
    if (words_nodes(&facts->core, is_missing, names, sizeof(names)) == 0)
        return;
    SAY(headline->cause, "This node has no contact with %s.", names);
    if (device->state == SOURCE_ANSWERS && !device->votes_yes)
        SAY(headline->cause, " %s",
            device->connected ? "The arbiter does not give it the vote." : "It has no arbiter either.");
}

static void say_countdown(const struct facts *facts, const char *own_name, struct headline *headline)
{
    char names[NAMES_SIZE], vote[FACTS_WHY_SIZE];
    uint32_t missing = words_nodes(&facts->core, is_missing, names, sizeof(names));

    headline->state = HEADLINE_DOWN;
    SAY(headline->text, "%s loses quorum in %s", own_name, text_duration(headline->countdown_s).text);
    if (missing == 0)
        SAY(headline->cause, "It has lost the arbiter. Bring it back before then.");
    else
        SAY(headline->cause,
            "%s %s missing, and so is the arbiter. Bring %s or the arbiter back before then.", names,
            missing == 1 ? "is" : "are", missing == 1 ? names : "them");
    vote_describe(facts, vote, sizeof(vote));
    SAY(headline->said, "%s ", vote);
}

static void find_for_node(const struct facts *facts, const struct findings *findings,
                          struct headline *headline)
{
    const struct core_facts *core = &facts->core;
    const struct node_facts *own = facts_node(core, core->own_id);
    const char *cluster = core->running.value[CONF_CLUSTER_NAME];
    char names[NAMES_SIZE];
    uint32_t missing = words_nodes(core, is_missing, names, sizeof(names));

    if (core->state == SOURCE_ABSENT) {
        headline->state = HEADLINE_DOWN;
        SAY(headline->text, "corosync is stopped on this node");
    } else if (core->state != SOURCE_ANSWERS || !core->counts_votes) {
        headline->state = HEADLINE_UNKNOWN;
        SAY(headline->text, "It is unknown whether this node has quorum");
        if (core->state == SOURCE_ANSWERS)
            SAY(headline->cause, "corosync counts no votes, because quorum.provider is not set.");
    } else if (!core->quorate) {
        headline->state = HEADLINE_DOWN;
        SAY(headline->text, "%s has no quorum", own != NULL ? own->name : "This node");
        say_why_no_quorum(facts, findings, headline);
        SAY(headline->said, "This node has no quorum. ");
    } else if (headline->countdown_s > 0) {
        say_countdown(facts, own != NULL ? own->name : "This node", headline);
        cover(findings, "node_missing", headline);
    } else {
        headline->state = findings->problems > 0 || missing > 0 ? HEADLINE_DEGRADED : HEADLINE_OK;
        SAY(headline->text, "%s%s %s", cluster[0] != '\0' ? "Cluster " : "The cluster", cluster,
            headline->state == HEADLINE_OK ? "is healthy"
            : facts_vote_is_forced(facts)  ? "has quorum only because it was forced"
                                           : "has quorum, but needs attention");
        if (vote_tells_of_split(core, facts->device.cause))
            vote_describe(facts, headline->cause, sizeof(headline->cause));
        else if (missing > 0 && findings->problems == 0)
            SAY(headline->cause, "%s %s missing.", names, missing == 1 ? "is" : "are");
    }
}

/* A reset that is coming, or services that keep running, must not be overlooked. */
static void say_fate(const struct facts *facts, struct headline *headline)
{
    char fate[FACTS_WHY_SIZE] = "";

    if (!facts->core.counts_votes || facts->services.without_quorum == POLICY_UNKNOWN)
        return;
    if (!facts->core.quorate)
        services_without_quorum(facts, fate, sizeof(fate));
    else if (headline->countdown_s > 0)
        SAY(fate, "Otherwise %s.", services_consequence(facts));
    if (strstr(headline->cause, fate) == NULL)
        SAY(headline->cause, " %s", fate);
}

/* This must not be overlooked if the headline has another cause, such as a countdown. */
static void say_stale(const struct findings *findings, struct headline *headline)
{
    for (unsigned i = 0; i < findings->problems; i++) {
        const struct finding *finding = &findings->list[i];

        if (strcmp(finding->name, "stale_node") == 0 && strstr(headline->cause, finding->what) == NULL)
            SAY(headline->cause, " %s", finding->what);
    }
}

/* ---- an arbiter's host ---- */

static bool is_about_served_cluster(const struct findings *findings)
{
    return findings->problems > 0 && strncmp(findings->list[0].name, "clusters_", strlen("clusters_")) == 0;
}

static void find_for_arbiter(const struct facts *facts, const struct findings *findings,
                             struct headline *headline)
{
    const struct arbiter_facts *arbiter = &facts->arbiter;
    enum cluster_state worst = arbiter->cluster_count > 0 ? arbiter->clusters[0].state : CLUSTER_WHOLE;
    bool is_serious = findings_worst(findings) == SEVERITY_PROBLEM;

    if (facts->arbiter.state != SOURCE_ANSWERS) {
        headline->state = facts->arbiter.state == SOURCE_ABSENT ? HEADLINE_DOWN : HEADLINE_UNKNOWN;
        SAY(headline->text, "The arbiter %s",
            headline->state == HEADLINE_DOWN ? "is not running" : "does not answer");
        return;
    }
    /* The arbiter's own problem comes first, unless a cluster's is at least as bad. */
    if (is_serious ? !is_about_served_cluster(findings) : worst == CLUSTER_WHOLE && findings->problems > 0) {
        headline->state = is_serious ? HEADLINE_DOWN : HEADLINE_DEGRADED;
        SAY(headline->text, "The arbiter needs attention");
        return;
    }
    served_title(arbiter, headline->text, sizeof(headline->text));
    if (worst != CLUSTER_WHOLE) {
        headline->state = worst >= CLUSTER_WITHOUT_VOTE ? HEADLINE_DOWN : HEADLINE_DEGRADED;
        served_describe_all(arbiter, worst, headline->said, sizeof(headline->said));
        if (arbiter->in_state[worst] == 1)
            served_explain(&arbiter->clusters[0], headline->cause, sizeof(headline->cause));
        headline->is_about_clusters = headline->cause[0] == '\0';
        if (headline->is_about_clusters)
            SAY(headline->cause, "%s", headline->said);
        if (is_about_served_cluster(findings))
            cover(findings, findings->list[0].name, headline);
    } else if (!arbiter->is_ours) {
        headline->state = arbiter->cluster_count > 0 ? HEADLINE_OK : HEADLINE_UNKNOWN;
        SAY(headline->cause,
            "The upstream arbiter does not remember clusters, so it is unknown whether one has vanished.");
    }
}

/* The finding about the arbiter says the same, and more exactly why. */
static void cover_lost_vote(const struct facts *facts, const struct findings *findings,
                            struct headline *headline)
{
    char vote[FACTS_WHY_SIZE];

    vote_describe(facts, vote, sizeof(vote));
    for (unsigned i = 0; i < findings->problems; i++) {
        if (strcmp(findings->list[i].name, "arbiter") == 0 &&
            fields_is(facts->device.cause, "vote", "unreachable"))
            SAY(headline->said, "%s ", vote);
    }
}

void headline_find(const struct facts *facts, const struct findings *findings, struct headline *headline)
{
    *headline = (struct headline){.countdown_s = outlook_countdown_s(facts)};
    /* On a host that is both, another cluster's problem must not be taken for that of its own. */
    if (facts_is_node(facts)
            ? facts->core.quorate && headline->countdown_s == 0 && is_about_served_cluster(findings)
            : facts->arbiter.state == SOURCE_ANSWERS || facts->arbiter.is_set_up)
        find_for_arbiter(facts, findings, headline);
    else
        find_for_node(facts, findings, headline);
    say_first_problem(findings, headline);
    say_fate(facts, headline);
    say_stale(findings, headline);
    cover_lost_vote(facts, findings, headline);
    SAY(headline->said, "%s ", headline->cause);
    words_add_votes(headline->said, sizeof(headline->said), &facts->core);
}

void headline_details(const struct headline *headline, const struct finding *finding, char *text, size_t size)
{
    text[0] = '\0';
    words_add_unsaid(text, size, finding->what, headline->said);
    words_add_unsaid(text, size, finding->evidence, headline->said);
}
