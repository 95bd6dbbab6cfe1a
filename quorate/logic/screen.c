/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/screen.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/text.h"
#include "quorate/logic/outlook.h"
#include "quorate/logic/served.h"
#include "quorate/logic/words.h"

#define NODES_SHOWN_MAX 16
#define CLUSTERS_SHOWN_MAX 12
#define NAMES_SIZE 512

static bool is_member(const struct node_facts *node)
{
    return node->is_member;
}

/* ---- the first sentence ---- */

void screen_summary(const struct facts *facts, char *text, size_t size)
{
    const struct core_facts *core = &facts->core;
    const char *name = core->running.value[CONF_CLUSTER_NAME];
    char members[NAMES_SIZE];

    text[0] = '\0';
    if (!facts_is_node(facts) && facts->arbiter.state == SOURCE_ANSWERS) {
        served_summary(&facts->arbiter, text, size);
        return;
    }
    if (core->state != SOURCE_ANSWERS) {
        words_add(text, size, "This node cannot tell whether the cluster is quorate: corosync %s.",
                  core->state == SOURCE_ABSENT   ? "does not run"
                  : core->state == SOURCE_DENIED ? "answers root only"
                                                 : "does not answer");
        return;
    }
    words_nodes(core, is_member, members, sizeof(members));
    words_add(text, size, "Cluster %s ", name[0] != '\0' ? name : "without a name");
    if (!core->counts_votes) {
        words_add(text, size, "counts no votes: quorum.provider is not set. Present: %s.", members);
        return;
    }
    words_add(text, size, "%s: %s%s %s %" PRIu32 " of %" PRIu32 " votes; %" PRIu32 " %s needed.",
              core->quorate ? "is quorate" : "is NOT QUORATE on this node", members,
              facts->device.votes_yes ? ", with the arbiter," : "",
              strchr(members, ' ') != NULL ? "have" : "has", core->total_votes, core->expected_votes,
              core->quorum, core->quorum == 1 ? "is" : "are");
}

/* ---- nodes and arbiter ---- */

static void put_links(const struct node_facts *node, struct q_buf *out)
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
    text_append(out, "%" PRIu32 " of %" PRIu32 " link%s up", up, all, words_plural(all));
    if (up > 0 && latency_us > 0)
        text_append(out, ", %" PRIu32 ".%" PRIu32 " ms", latency_us / 1000, latency_us % 1000 / 100);
}

static void put_nodes(const struct facts *facts, int width, struct q_buf *out)
{
    const struct core_facts *core = &facts->core;
    uint32_t left_out = 0;

    for (uint32_t i = 0; i < core->node_count; i++) {
        const struct node_facts *node = &core->nodes[i];

        if (node->is_member && i >= NODES_SHOWN_MAX) {
            left_out++;
            continue;
        }
        text_append(out, "  %-*s  %-9s  %" PRIu32 " vote%-3s", width, node->name,
                    node->is_member ? "online" : "MISSING", node->votes, words_plural(node->votes));
        if (node->id == core->own_id)
            text_append(out, "this node");
        else
            put_links(node, out);
        text_append(out, "\n");
    }
    if (left_out > 0)
        text_append(out, "  and %" PRIu32 " more nodes, all online\n", left_out);
}

static void put_arbiter(const struct facts *facts, int width, struct q_buf *out)
{
    const struct device_facts *device = &facts->device;
    char first[FACTS_TEXT_SIZE];

    if (!facts_device_is_configured(facts))
        return;
    text_append(out, "  %-*s  %-9s  %" PRIu32 " vote%-3s%s\n", width, "arbiter",
                device->connected ? "connected" : "MISSING", facts->core.device_votes,
                words_plural(facts->core.device_votes),
                device->state == SOURCE_ANSWERS ? device->arbiter : "corosync-qdevice does not answer");
    if (device->why[0] == '\0')
        return;
    snprintf(first, sizeof(first), "  %-*s  its vote for this node: ", width, "");
    words_wrap(out, first, device->why);
}

/* ---- what happens next ---- */

static void add_split(const struct facts *facts, char *text, size_t size)
{
    const struct node_facts *winner;

    words_add(text, size, " If the nodes lose sight of each other, ");
    switch (outlook_split(facts, &winner)) {
    case SPLIT_NOBODY:
        words_add(text, size, "both lose quorum, and services stop.");
        break;
    case SPLIT_ONE:
        words_add(text, size, "%s goes on, and the other stops.",
                  winner != NULL ? winner->name : "one of them");
        break;
    case SPLIT_BOTH:
        words_add(text, size, "BOTH go on; only fencing keeps them from running the same services twice.");
        break;
    }
}

static void say_alone(const struct facts *facts, char *text, size_t size)
{
    const struct node_facts *own = facts_node(&facts->core, facts->core.own_id);
    const struct device_facts *device = &facts->device;
    uint32_t left_s = device->elected ? WIRE_FOREVER_S : device->extended_left_s;
    char length[WIRE_DURATION_TEXT_SIZE];

    /* The lease is renewed twice a second, so 299 s are left of "5 minutes". */
    if (device->connected && left_s != WIRE_FOREVER_S && left_s % 60 >= 55)
        left_s += 60 - left_s % 60;
    words_add(text, size, "%s is alone. It keeps quorum %s %s.", own != NULL ? own->name : "This node",
              wire_duration_text(left_s, length),
              device->connected ? "even if the arbiter fails" : "without the arbiter");
}

void screen_outlook(const struct facts *facts, char *text, size_t size)
{
    const struct core_facts *core = &facts->core;
    uint32_t members = 0;

    text[0] = '\0';
    if (core->state != SOURCE_ANSWERS || !core->quorate)
        return;
    for (uint32_t i = 0; i < core->node_count; i++) {
        members += core->nodes[i].is_member;
        if (core->nodes[i].is_member && !outlook_without_node(facts, core->nodes[i].id))
            words_add(text, size, "%s%s", text[0] == '\0' ? "If " : " or ", core->nodes[i].name);
    }
    if (members == 1 && (facts->device.elected || facts->device.extended_left_s > 0)) {
        say_alone(facts, text, size);
        return;
    }
    if (facts->device.votes_yes && !outlook_without_arbiter(facts))
        words_add(text, size, "%sthe arbiter", text[0] == '\0' ? "If " : " or ");
    if (text[0] != '\0')
        words_add(text, size, " fails, QUORUM IS LOST, and services stop.");
    else
        words_add(text, size, "If any one node%s fails, the others stay quorate.",
                  facts->device.votes_yes ? " or the arbiter" : "");
    if (members == 2)
        add_split(facts, text, size);
}

static void put_outlook(const struct facts *facts, struct q_buf *out)
{
    char text[2 * NAMES_SIZE];

    screen_outlook(facts, text, sizeof(text));
    text_append(out, "\n");
    words_wrap(out, "", text);
}

/* ---- the arbiter on this host ---- */

static void put_clusters(const struct arbiter_facts *arbiter, struct q_buf *out)
{
    static const char *const states[CLUSTER_STATE_COUNT] = {"healthy", "degraded", "SPLIT", "NO VOTE",
                                                            "VANISHED"};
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

/* ---- all ---- */

/* All problems, or the first warning. */
static void put_findings(const struct findings *findings, bool colour, struct q_buf *out)
{
    unsigned shown = 0, more = 0;

    if (findings->problems == 0)
        text_append(out, "\nNo problems found.\n");
    while (shown < findings->problems && (shown == 0 || findings->list[shown].severity == SEVERITY_PROBLEM)) {
        text_append(out, "\n");
        findings_put(&findings->list[shown++], colour, out);
    }
    for (unsigned i = shown; i < findings->count; i++)
        more += !findings->list[i].silenced;
    if (more > 0 && shown == 0)
        text_append(out, "quorate doctor has advice on %u point%s.\n", more, words_plural(more));
    else if (more > 0)
        text_append(out, "\n%u more: run quorate doctor.\n", more);
}

static void put_summary(const struct facts *facts, bool colour, struct q_buf *out)
{
    char summary[2 * NAMES_SIZE];

    screen_summary(facts, summary, sizeof(summary));
    text_append(out, "%s", colour ? "\033[1m" : "");
    words_wrap(out, "", summary);
    text_append(out, "%s", colour ? "\033[0m" : "");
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
    if (core->quorate)
        put_outlook(facts, out);
}

void screen_put(const struct facts *facts, const struct findings *findings, bool colour, struct q_buf *out)
{
    put_summary(facts, colour, out);
    if (facts->core.state == SOURCE_ANSWERS)
        put_cluster(facts, out);
    if (facts->arbiter.state == SOURCE_ANSWERS)
        put_clusters(&facts->arbiter, out);
    put_findings(findings, colour, out);
}
