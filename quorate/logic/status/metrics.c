/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/status/metrics.h"

#include <inttypes.h>

#include "common/base/array.h"
#include "common/base/text.h"
#include "quorate/logic/doctor/outages.h"
#include "quorate/logic/words/served.h"

/* At most this many absent clusters get a metric with their name. */
#define VANISHED_MAX 100

static void head(struct q_buf *out, const char *name, const char *type, const char *help)
{
    text_append(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void put_one(struct q_buf *out, const char *name, const char *help, int64_t value)
{
    head(out, name, "gauge", help);
    text_append(out, "%s %" PRId64 "\n", name, value);
}

static void put_counter(struct q_buf *out, const char *name, const char *help, uint64_t value)
{
    head(out, name, "counter", help);
    text_append(out, "%s %" PRIu64 "\n", name, value);
}

/* Appends a number of microseconds as seconds, and ends the line. */
static void put_seconds(struct q_buf *out, uint64_t us)
{
    text_append(out, "%" PRIu64 ".%06" PRIu64 "\n", us / 1000000, us % 1000000);
}

/* Appends NAME="VALUE". Line feeds need no escaping, because values from corosync.conf have none. */
static void put_label(struct q_buf *out, const char *name, const char *value)
{
    text_append(out, "%s=\"", name);
    for (; *value != '\0'; value++) {
        if (*value == '"' || *value == '\\')
            q_buf_append_u8(out, '\\');
        q_buf_append_u8(out, (uint8_t)*value);
    }
    text_append(out, "\"");
}

/* ---- metrics that ha_cluster_exporter also has ---- */

static void put_votes(const struct core_facts *core, struct q_buf *out)
{
    static const char name[] = "ha_cluster_corosync_quorum_votes";

    put_one(out, "ha_cluster_corosync_quorate", "Whether or not the cluster is quorate", core->quorate);
    head(out, name, "gauge", "Cluster quorum votes; one line per type");
    text_append(out, "%s{type=\"expected_votes\"} %" PRIu32 "\n", name, core->own_expected_votes);
    text_append(out, "%s{type=\"highest_expected\"} %" PRIu32 "\n", name, core->expected_votes);
    text_append(out, "%s{type=\"quorum\"} %" PRIu32 "\n", name, core->quorum);
    text_append(out, "%s{type=\"total_votes\"} %" PRIu32 "\n", name, core->total_votes);
}

static void put_members(const struct core_facts *core, struct q_buf *out)
{
    static const char name[] = "ha_cluster_corosync_member_votes";

    head(out, name, "gauge", "How many votes each member node contributes to the quorum");
    for (uint32_t i = 0; i < core->node_count; i++) {
        const struct node_facts *node = &core->nodes[i];

        if (!node->is_member)
            continue;
        text_append(out, "%s{node_id=\"%" PRIu32 "\",", name, node->id);
        put_label(out, "node", node->name);
        text_append(out, ",local=\"%s\"} %" PRIu32 "\n", node->id == core->own_id ? "true" : "false",
                    node->votes);
    }
}

/* Returns 1 if this link number reaches all members, 0 if it is down for any of them, and -1 if unused. */
static int network_state(const struct core_facts *core, int link)
{
    int state = -1;

    for (uint32_t i = 0; i < core->node_count; i++) {
        const struct link_facts *one = &core->nodes[i].links[link];

        if (core->nodes[i].is_member && one->known)
            state = one->up && state != 0;
    }
    return state;
}

static void put_networks(const struct core_facts *core, struct q_buf *out)
{
    static const char name[] = "ha_cluster_corosync_rings";
    const struct node_facts *own = facts_node(core, core->own_id);
    unsigned faulty = 0;

    head(out, name, "gauge", "The status of each Corosync ring; 1 means healthy, 0 means faulty");
    for (int link = 0; own != NULL && link < FACTS_LINKS_MAX; link++) {
        int state = network_state(core, link);

        if (state < 0)
            continue;
        faulty += state == 0;
        text_append(out, "%s{ring_id=\"%s\",node_id=\"%" PRIu32 "\",number=\"%d\",", name, core->ring_id,
                    core->own_id, link);
        put_label(out, "address", own->links[link].address);
        text_append(out, "} %d\n", state);
    }
    put_one(out, "ha_cluster_corosync_ring_errors", "The total number of faulty corosync rings", faulty);
}

/* ---- links ---- */

static void put_links(const struct core_facts *core, struct q_buf *out)
{
    static const struct {
        const char *name, *type, *help;
    } metrics[] = {
        {"quorate_link_up", "gauge", "Whether this node reaches the other one over this link"},
        {"quorate_link_latency_seconds", "gauge", "Average time to the other node and back"},
        {"quorate_link_down_total", "counter", "How often the link has gone down"},
        {"quorate_link_pings_total", "counter", "Pings that this node has sent to the other one"},
        {"quorate_link_pings_answered_total", "counter", "How many of them the other node has answered"},
    };

    for (int which = 0; which < (int)(ARRAY_COUNT(metrics)); which++) {
        head(out, metrics[which].name, metrics[which].type, metrics[which].help);
        for (uint32_t i = 0; i < core->node_count * FACTS_LINKS_MAX; i++) {
            const struct node_facts *node = &core->nodes[i / FACTS_LINKS_MAX];
            const struct link_facts *link = &node->links[i % FACTS_LINKS_MAX];

            if (!link->known)
                continue;
            text_append(out, "%s{node_id=\"%" PRIu32 "\",", metrics[which].name, node->id);
            put_label(out, "node", node->name);
            text_append(out, ",link=\"%" PRIu32 "\"} ", i % FACTS_LINKS_MAX);
            if (which == 1)
                put_seconds(out, link->latency_us);
            else
                text_append(out, "%" PRIu64 "\n",
                            (uint64_t[]){link->up, 0, link->down_count, link->pings_sent,
                                         link->pings_answered}[which]);
        }
    }
}

/* ---- the ring ---- */

static void put_ring(const struct ring_facts *ring, struct q_buf *out)
{
    if (!ring->known)
        return;
    put_counter(out, "quorate_tokens_lost_total", "How often the token was lost", ring->tokens_lost);
    put_counter(out, "quorate_messages_total", "Messages that this node has sent to the others",
                ring->messages);
    put_counter(out, "quorate_messages_retransmitted_total", "How often messages had to be sent again",
                ring->sent_again);
}

/* ---- services ---- */

static void put_services(const struct facts *facts, struct q_buf *out)
{
    static const char name[] = "quorate_service_state";

    if (facts->services.summary_count > 0)
        head(out, name, "gauge", "The state of each service; one line per service");
    for (uint32_t i = 0; i < facts->services.summary_count; i++) {
        const struct service_summary *service = &facts->services.summaries[i];

        text_append(out, "%s{", name);
        put_label(out, "service", service->name);
        text_append(out, ",state=\"%s\"} 1\n", service_state_names[outages_state(facts, service)]);
    }
}

/* ---- device and certificates ---- */

static void put_certificates(const struct facts *facts, struct q_buf *out)
{
    static const char name[] = "quorate_certificate_expiry_timestamp_seconds";
    bool node = facts->certificate.known && facts_device_is_configured(facts);

    if (!node && !facts->arbiter_certificate.known)
        return;
    head(out, name, "gauge", "Expiry time of this host's node or arbiter certificate");
    if (node)
        text_append(out, "%s{of=\"node\"} %" PRId64 "\n", name, facts->certificate.not_after);
    if (facts->arbiter_certificate.known)
        text_append(out, "%s{of=\"arbiter\"} %" PRId64 "\n", name, facts->arbiter_certificate.not_after);
}

static void put_without_arbiter(const struct device_facts *device, struct q_buf *out)
{
    head(out, "quorate_device_extended_lease_left_seconds", "gauge",
         "How long this node keeps the vote without the arbiter; 0 if it holds no extended lease");
    if (device->extended_left_s == WIRE_FOREVER_S)
        text_append(out, "quorate_device_extended_lease_left_seconds +Inf\n");
    else
        text_append(out, "quorate_device_extended_lease_left_seconds %" PRIu32 "\n", device->extended_left_s);
    put_one(out, "quorate_device_elected", "Whether this node was elected to continue without the arbiter",
            device->elected);
    put_one(out, "quorate_device_promised", "Whether this node has promised the vote to the other node",
            device->promised);
}

static void put_device(const struct facts *facts, struct q_buf *out)
{
    if (!facts_device_is_configured(facts))
        return;
    put_one(out, "quorate_device_up", "Whether corosync-qdevice answers",
            facts->device.state == SOURCE_ANSWERS);
    if (facts->device.state == SOURCE_ANSWERS) {
        put_one(out, "quorate_device_connected", "Whether this node is connected to its arbiter",
                facts->device.connected);
        put_one(out, "quorate_device_vote", "Whether this node has the arbiter's vote",
                facts->device.votes_yes);
        if (facts->device.lease_left_ms > 0) {
            head(out, "quorate_device_lease_left_seconds", "gauge",
                 "How long the vote lasts unless the arbiter renews it");
            text_append(out, "quorate_device_lease_left_seconds ");
            put_seconds(out, (uint64_t)facts->device.lease_left_ms * 1000);
        }
        if (facts->device.is_ours)
            put_without_arbiter(&facts->device, out);
    }
}

/* ---- the arbiter on this host ---- */

/* Appends, for each cluster without a connected node, the time when it was last seen. */
static void put_vanished(const struct arbiter_facts *arbiter, struct q_buf *out)
{
    static const char name[] = "quorate_arbiter_cluster_last_seen_timestamp_seconds";
    uint32_t named = 0;

    for (uint32_t i = 0; i < arbiter->cluster_count && named < VANISHED_MAX; i++) {
        const struct served_node *last = served_last_heard(&arbiter->clusters[i]);

        if (arbiter->clusters[i].connected > 0)
            continue;
        if (named++ == 0)
            head(out, name, "gauge", "When an absent cluster was last connected");
        text_append(out, "%s{", name);
        put_label(out, "cluster", arbiter->clusters[i].name);
        text_append(out, "} %" PRId64 "\n", last != NULL ? last->last_contact : 0);
    }
}

/* Appends the arbiter's metrics. Clusters are counted by state, because there may be thousands of them. */
static void put_served(const struct arbiter_facts *arbiter, struct q_buf *out)
{
    static const char name[] = "quorate_arbiter_clusters";
    uint32_t nodes = 0;

    if (!arbiter->is_set_up)
        return;
    put_one(out, "quorate_arbiter_up", "Whether corosync-qnetd answers", arbiter->state == SOURCE_ANSWERS);
    if (arbiter->state != SOURCE_ANSWERS)
        return;
    for (uint32_t i = 0; i < arbiter->cluster_count; i++)
        nodes += arbiter->clusters[i].connected;
    head(out, name, "gauge", "Clusters by how many of their nodes are connected and have a vote");
    /*
     * For an upstream arbiter, omit the counts of absent clusters. It does not track them, so 0 might be
     * wrong.
     */
    for (int i = 0; i < CLUSTER_STATE_COUNT; i++) {
        if (arbiter->is_ours || (i != CLUSTER_SHUT_DOWN && i != CLUSTER_VANISHED))
            text_append(out, "%s{state=\"%s\"} %" PRIu32 "\n", name, served_state_names[i],
                        arbiter->in_state[i]);
    }
    put_vanished(arbiter, out);
    put_one(out, "quorate_arbiter_nodes", "Nodes that are connected", nodes);
    if (arbiter->is_ours)
        put_counter(out, "quorate_arbiter_decisions_total", "Decisions about who gets the vote",
                    arbiter->decisions);
}

/* ---- entry point ---- */

void metrics_put(const struct facts *facts, const struct findings *findings, bool colour, struct q_buf *out)
{
    static const char finding[] = "quorate_finding";

    (void)colour;
    if (facts_is_node(facts))
        put_one(out, "quorate_corosync_up", "Whether corosync answers", facts->core.state == SOURCE_ANSWERS);
    if (facts->core.state == SOURCE_ANSWERS) {
        if (facts->core.counts_votes)
            put_votes(&facts->core, out);
        put_members(&facts->core, out);
        put_networks(&facts->core, out);
        put_links(&facts->core, out);
        put_ring(&facts->core.ring, out);
    }
    put_services(facts, out);
    put_device(facts, out);
    put_certificates(facts, out);
    put_served(&facts->arbiter, out);
    head(out, finding, "gauge", "What quorate doctor finds; one line per finding");
    for (unsigned i = 0; i < findings->count; i++) {
        const struct finding *f = &findings->list[i];

        text_append(out, "%s{name=\"%s\",severity=\"%s\",silenced=\"%s\"", finding, f->name,
                    severity_names[f->severity], f->silenced ? "true" : "false");
        if (f->is_planned && !f->is_outage)
            text_append(out, ",planned=\"true\"");
        if (f->subject.kind != SUBJECT_NONE)
            put_label(out, ",subject", f->subject.name);
        text_append(out, "} 1\n");
    }
}
