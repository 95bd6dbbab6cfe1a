/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/status/screen.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/text.h"
#include "quorate/logic/doctor/replication.h"
#include "quorate/logic/outlook/outlook.h"
#include "quorate/logic/status/headline.h"
#include "quorate/logic/words/served.h"
#include "quorate/logic/words/services.h"
#include "quorate/logic/words/stale.h"
#include "quorate/logic/words/vote.h"
#include "quorate/logic/words/words.h"

#define NODES_SHOWN_MAX 16
#define CLUSTERS_SHOWN_MAX 12
#define NAMES_SIZE 512

/* ---- the first sentence ---- */

void screen_summary(const struct facts *facts, char *text, size_t size)
{
    static const char *const failures[] = {[SOURCE_SILENT] = "does not answer",
                                           [SOURCE_ABSENT] = "does not run",
                                           [SOURCE_DENIED] = "answers root only",
                                           [SOURCE_REFUSES] = "refuses connections"};
    const struct core_facts *core = &facts->core;
    const char *name = core->running.value[CONF_CLUSTER_NAME];
    const char *with_vote = "";
    struct words members;

    text[0] = '\0';
    if (!facts_is_node(facts) && facts->arbiter.state == SOURCE_ANSWERS) {
        served_summary(&facts->arbiter, text, size);
        return;
    }
    if (!facts_is_node(facts) && facts->arbiter.is_set_up) {
        words_add(text, size, "The arbiter on this host %s.", failures[facts->arbiter.state]);
        return;
    }
    if (core->state != SOURCE_ANSWERS) {
        words_add(text, size, "This node cannot tell whether the cluster has quorum: corosync %s.",
                  failures[core->state]);
        return;
    }
    members = words_nodes(core, facts_is_member);
    words_add(text, size, "Cluster %s ", name[0] != '\0' ? name : "without a name");
    if (!core->counts_votes) {
        words_add(text, size, "counts no votes: quorum.provider is not set. Present: %s.", members.text);
        return;
    }
    if (facts_vote_is_forced(facts))
        with_vote = ", with a forced vote,";
    else if (facts->device.votes_yes)
        with_vote = facts->device.connected ? ", with the arbiter," : ", with the absent arbiter's vote,";
    words_add(text, size, "%s: ", core->quorate ? "has quorum" : "has no quorum on this node");
    words_add(text, size, "%s%s %s %" PRIu32 " of %" PRIu32 " votes; ", members.text, with_vote,
              members.count > 1 ? "have" : "has", core->total_votes, facts_all_votes(core));
    words_add(text, size, "%" PRIu32 " %s needed.", core->quorum, core->quorum == 1 ? "is" : "are");
}

/* ---- nodes and arbiter ---- */

static void add_links(const struct node_facts *node, char *text, size_t size)
{
    uint32_t up = 0, all = 0, latency_us = 0;

    for (int i = 0; i < FACTS_LINKS_MAX; i++) {
        const struct link_facts *link = &node->links[i];

        all += link->known;
        if (!link->known || !link->up)
            continue;
        latency_us = up == 0 || link->latency_us < latency_us ? link->latency_us : latency_us;
        up++;
    }
    if (all == 0)
        return;
    words_add(text, size, "%" PRIu32 " of %" PRIu32 " link%s up", up, all, words_plural(all));
    if (up > 0 && latency_us > 0)
        words_add(text, size, ", %" PRIu32 ".%" PRIu32 " ms", latency_us / 1000, latency_us % 1000 / 100);
}

static void put_row(int width, const char *name, const char *state, uint32_t votes, const char *remark,
                    struct q_buf *out)
{
    char first[2 * FACTS_TEXT_SIZE];

    snprintf(first, sizeof(first), "  %-*s  %-9s  %" PRIu32 " vote%-3s", width, name, state, votes,
             words_plural(votes));
    words_wrap(out, first, remark);
}

static void put_nodes(const struct facts *facts, int width, struct q_buf *out)
{
    const struct core_facts *core = &facts->core;
    uint32_t left_out = 0;

    for (uint32_t i = 0; i < core->node_count; i++) {
        const struct node_facts *node = &core->nodes[i];
        char remark[2 * NAMES_SIZE] = "";

        if (node->is_member && i >= NODES_SHOWN_MAX) {
            left_out++;
            continue;
        }
        if (node->id == core->own_id)
            SAY(remark, "this node");
        else
            add_links(node, remark, sizeof(remark));
        if (node->is_member && core->device_votes > 0 && !node->has_device_vote)
            SAY(remark, "%swithout the arbiter's vote", remark[0] != '\0' ? ", " : "");
        if (remark[0] != '\0' && services_node(facts, node) != NULL)
            SAY(remark, "; ");
        services_describe_node(facts, node, remark, sizeof(remark));
        put_row(width, node->name, node->is_member ? "online" : "MISSING", node->votes, remark, out);
    }
    if (left_out > 0)
        text_append(out, "  and %" PRIu32 " more nodes, all online\n", left_out);
}

static void put_arbiter(const struct facts *facts, int width, struct q_buf *out)
{
    const struct device_facts *device = &facts->device;
    bool answers = device->state == SOURCE_ANSWERS;

    if (!facts_device_is_configured(facts))
        return;
    if (answers)
        put_row(width, "arbiter", device->connected ? "connected" : "MISSING", facts->core.device_votes,
                device->arbiter, out);
    else
        put_row(width, "arbiter", "unknown", facts->core.device_votes, "corosync-qdevice does not answer",
                out);
}

/* ---- votes, and what happens next ---- */

static void put_paragraph(const char *text, struct q_buf *out)
{
    if (text[0] == '\0')
        return;
    text_append(out, "\n");
    words_wrap(out, "", text);
}

static void put_votes(const struct facts *facts, const struct headline *headline, struct q_buf *out)
{
    char text[2 * NAMES_SIZE + FACTS_WHY_SIZE] = "", vote[FACTS_WHY_SIZE];

    words_add_votes(text, sizeof(text), &facts->core);
    vote_describe(facts, vote, sizeof(vote));
    if (!headline->tells_vote)
        words_continue(text, sizeof(text), vote);
    put_paragraph(text, out);
}

static void put_outlook(const struct facts *facts, struct q_buf *out)
{
    char text[OUTLOOK_TEXT_SIZE], rule[FACTS_WHY_SIZE] = "";
    struct words unchecked = replication_describe_unchecked(facts), age = services_describe_forecast(facts);

    outlook_summary(facts, "\n", text, sizeof(text));
    services_rule(facts, rule, sizeof(rule));
    if (facts->core.quorate)
        stale_add_rule(facts, rule, sizeof(rule));
    if (rule[0] != '\0')
        SAY(text, "\n%s", rule);
    if (facts->core.quorate && unchecked.text[0] != '\0')
        SAY(text, "\n%s", unchecked.text);
    if (age.text[0] != '\0')
        SAY(text, "\n%s", age.text);
    put_paragraph(text, out);
}

/* ---- the arbiter on this host ---- */

static void put_clusters(const struct arbiter_facts *arbiter, struct q_buf *out)
{
    static const char *const states[CLUSTER_STATE_COUNT] = {"has vote", "degraded", "SPLIT",
                                                            "absent",   "NO VOTE",  "ABSENT"};
    uint32_t shown = 0;

    if (arbiter->cluster_count > 0)
        text_append(out, "\nClusters of the arbiter on this host, the worst first:\n");
    for (; shown < arbiter->cluster_count && shown < CLUSTERS_SHOWN_MAX; shown++) {
        const struct cluster_facts *cluster = &arbiter->clusters[shown];
        char first[32], text[FACTS_WHY_SIZE] = "";

        snprintf(first, sizeof(first), "  %-8s  ", states[cluster->state]);
        served_describe(cluster, text, sizeof(text));
        words_wrap(out, first, text);
    }
    if (arbiter->cluster_count > shown)
        text_append(out, "  and %" PRIu32 " more: quorate --format=json lists all.\n",
                    arbiter->cluster_count - shown);
}

/* ---- the whole screen ---- */

/* Appends all problems, or the first warning. */
static void put_findings(const struct findings *findings, const struct headline *headline, struct q_buf *out)
{
    unsigned shown = 0, more = 0;
    char hint[64] = "";

    if (findings->problems > 0)
        text_append(out, "\nWhat to do:\n");
    for (unsigned i = 0; i < findings->problems; i++) {
        const struct finding *finding = &findings->list[i];
        char text[sizeof(finding->what) + sizeof(finding->evidence) + sizeof(finding->remedy.text)];

        if (i > 0 && (finding->severity != SEVERITY_PROBLEM || findings_is_surplus(findings, i)))
            continue;
        shown++;
        headline_details(headline, findings, i, text, sizeof(text));
        SAY(text, "%s%s", text[0] != '\0' ? "\n" : "", finding->remedy.text);
        words_wrap(out, "  - ", text);
    }
    for (unsigned i = shown; i < findings->count; i++)
        more += !findings->list[i].silenced;
    if (shown < findings->problems)
        SAY(hint, "`quorate doctor` shows %u more problem%s.", findings->problems - shown,
            words_plural(findings->problems - shown));
    else if (more > 0 && findings_worst(findings) != SEVERITY_PROBLEM)
        SAY(hint, "`quorate doctor` has advice on %u point%s.", more, words_plural(more));
    put_paragraph(hint, out);
}

static void put_headline(const struct headline *headline, bool colour, struct q_buf *out)
{
    static const char *const colours[] = {[HEADLINE_OK] = "1;32",
                                          [HEADLINE_DEGRADED] = "1;33",
                                          [HEADLINE_DOWN] = "1;31",
                                          [HEADLINE_UNKNOWN] = "1"};
    char sentence[sizeof(headline->text) + 1];

    snprintf(sentence, sizeof(sentence), "%s.", headline->text);
    if (colour)
        text_append(out, "\033[%sm", colours[headline->state]);
    words_wrap(out, "", sentence);
    if (colour)
        text_append(out, "\033[0m");
}

static void put_cluster(const struct facts *facts, struct q_buf *out)
{
    const struct core_facts *core = &facts->core;
    int width = (int)strlen("arbiter");

    for (uint32_t i = 0; i < core->node_count; i++)
        width = (int)strlen(core->nodes[i].name) > width ? (int)strlen(core->nodes[i].name) : width;
    text_append(out, "\n");
    put_nodes(facts, width, out);
    put_arbiter(facts, width, out);
}

void screen_put(const struct facts *facts, const struct findings *findings, bool colour, struct q_buf *out)
{
    struct headline headline;

    headline_find(facts, findings, &headline);
    put_headline(&headline, colour, out);
    /* If the headline is about an arbiter's clusters, the list of clusters below gives the cause. */
    if (headline.cause[0] != '\0' && !headline.is_about_clusters)
        words_wrap(out, "", headline.cause);
    /* Evidence belongs next to its cause, and not under "What to do". */
    if (headline.tells_what[0] && !headline.tells_evidence[0] && findings->list[0].evidence[0] != '\0') {
        words_wrap(out, "", findings->list[0].evidence);
        headline.tells_evidence[0] = true;
    }
    if (facts->core.state == SOURCE_ANSWERS)
        put_cluster(facts, out);
    if (facts->core.state == SOURCE_ANSWERS && facts->core.counts_votes)
        put_votes(facts, &headline, out);
    if (headline.countdown_s == 0)
        put_outlook(facts, out);
    if (facts->arbiter.state == SOURCE_ANSWERS)
        put_clusters(&facts->arbiter, out);
    put_findings(findings, &headline, out);
}

void screen_put_doctor(const struct facts *facts, const struct findings *findings, bool colour,
                       struct q_buf *out)
{
    struct headline headline;

    headline_find(facts, findings, &headline);
    put_headline(&headline, colour, out);
    /* Without a problem in the list below, nothing else would say why the state is unknown. */
    if (headline.state == HEADLINE_UNKNOWN && findings->problems == 0)
        words_wrap(out, "", headline.cause);
    findings_put_all(facts, findings, colour, out);
}
