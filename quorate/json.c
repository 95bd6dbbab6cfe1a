/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/json.h"

#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "common/base/printable.h"
#include "quorate/logic/screen.h"
#include "quorate/logic/served.h"

/* null for "". Names come from the configuration and may be any bytes. */
static json_t *text(const char *bytes)
{
    char plain[4 * FACTS_WHY_SIZE];

    if (bytes[0] == '\0')
        return json_null();
    printable_text(bytes, strlen(bytes), plain, sizeof(plain));
    return json_string(plain);
}

static json_t *links(const struct node_facts *node)
{
    json_t *array = json_array();

    for (int i = 0; i < FACTS_LINKS_MAX; i++) {
        const struct link_facts *link = &node->links[i];

        if (link->known)
            json_array_append_new(array, json_pack("{s:i, s:o, s:b, s:I, s:I}", "number", i, "address",
                                                   text(link->address), "up", link->up, "latency_us",
                                                   (json_int_t)link->latency_us, "times_down",
                                                   (json_int_t)link->down_count));
    }
    return array;
}

static json_t *nodes(const struct core_facts *core)
{
    json_t *array = json_array();

    for (uint32_t i = 0; i < core->node_count; i++) {
        const struct node_facts *node = &core->nodes[i];

        json_array_append_new(array, json_pack("{s:I, s:o, s:b, s:b, s:b, s:I, s:b, s:o}", "node_id",
                                               (json_int_t)node->id, "name", text(node->name), "this_node",
                                               node->id == core->own_id, "configured", node->is_configured,
                                               "online", node->is_member, "votes", (json_int_t)node->votes,
                                               "device", node->has_device, "links", links(node)));
    }
    return array;
}

/* null where corosync does not answer. */
static json_t *cluster(const struct core_facts *core)
{
    if (core->state != SOURCE_ANSWERS)
        return json_null();
    return json_pack("{s:o, s:b, s:I, s:I, s:I, s:I, s:o}", "name",
                     text(core->running.value[CONF_CLUSTER_NAME]), "quorate", core->quorate, "expected_votes",
                     (json_int_t)core->expected_votes, "total_votes", (json_int_t)core->total_votes, "quorum",
                     (json_int_t)core->quorum, "arbiter_votes", (json_int_t)core->device_votes, "nodes",
                     nodes(core));
}

/* null where no device answers. */
static json_t *arbiter(const struct device_facts *device)
{
    if (device->state != SOURCE_ANSWERS)
        return json_null();
    return json_pack("{s:o, s:b, s:b, s:o, s:o, s:o}", "address", text(device->arbiter), "connected",
                     device->connected, "vote", device->votes_yes, "algorithm", text(device->algorithm),
                     "why", text(device->why), "without_arbiter", text(device->without_arbiter));
}

static json_t *time_or_null(int64_t time_s)
{
    return time_s != 0 ? q_json_time_s((time_t)time_s) : json_null();
}

static json_t *served_nodes(const struct cluster_facts *cluster)
{
    json_t *array = json_array();

    for (uint32_t i = 0; i < cluster->node_count; i++) {
        const struct served_node *node = &cluster->nodes[i];

        json_array_append_new(
            array,
            json_pack("{s:I, s:o, s:o, s:b, s:b, s:o, s:o, s:o, s:b, s:o}", "node_id", (json_int_t)node->id,
                      "name", text(node->name), "address", text(node->address), "connected", node->connected,
                      "vote", node->has_vote, "extended_lease", q_json_lease(node->extended_s), "partition",
                      node->partition != 0 ? json_integer(node->partition) : json_null(), "last_contact",
                      time_or_null(node->last_contact), "before_restart", node->before_restart,
                      "certificate_expires", time_or_null(node->certificate_expires)));
    }
    return array;
}

/* Of the arbiter on this host; null where there is none. */
static json_t *served_clusters(const struct arbiter_facts *arbiter)
{
    json_t *array;

    if (arbiter->state != SOURCE_ANSWERS)
        return json_null();
    array = json_array();
    for (uint32_t i = 0; i < arbiter->cluster_count; i++) {
        const struct cluster_facts *one = &arbiter->clusters[i];
        const struct served_node *last = one->state == CLUSTER_VANISHED ? served_last_heard(one) : NULL;

        json_array_append_new(
            array, json_pack("{s:o, s:s, s:o, s:I, s:I, s:I, s:o, s:o}", "name", text(one->name), "state",
                             served_state_names[one->state], "last_seen",
                             time_or_null(last != NULL ? last->last_contact : 0), "configured_nodes",
                             (json_int_t)one->node_count, "connected_nodes", (json_int_t)one->connected,
                             "nodes_with_vote", (json_int_t)one->voting, "decision", text(one->decision),
                             "nodes", served_nodes(one)));
    }
    return array;
}

static json_t *all_findings(const struct findings *findings)
{
    json_t *array = json_array();

    for (unsigned i = 0; i < findings->count; i++) {
        const struct finding *f = &findings->list[i];

        json_array_append_new(array, json_pack("{s:s, s:s, s:b, s:o, s:o, s:o}", "name", f->name, "severity",
                                               severity_names[f->severity], "silenced", f->silenced, "what",
                                               text(f->what), "evidence", text(f->evidence), "remedy",
                                               text(f->remedy)));
    }
    return array;
}

json_t *json_from_event(const struct event *event)
{
    return json_pack("{s:o, s:s, s:o, s:o, s:o}", "time", q_json_time(event->time_ms), "name", event->name,
                     "node", text(event->node), "text", text(event->text), "cause", text(event->cause));
}

static json_t *events(const struct facts *facts)
{
    json_t *array = json_array();

    for (uint64_t i = events_first_of_day(facts->history, facts->now); i < facts->history->count; i++)
        json_array_append_new(array, json_from_event(events_get(facts->history, i)));
    return array;
}

static json_t *events_since(const struct history *history)
{
    int64_t since_ms = events_known_since_ms(history);

    return since_ms != 0 ? q_json_time(since_ms) : json_null();
}

json_t *json_from(const struct facts *facts, const struct findings *findings)
{
    char summary[1024], outlook[1024];

    screen_summary(facts, summary, sizeof(summary));
    screen_outlook(facts, outlook, sizeof(outlook));
    return json_pack("{s:i, s:o, s:s, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "schema", 1, "host",
                     text(facts->host), "version", PACKAGE_VERSION, "time", q_json_time_s((time_t)facts->now),
                     "summary", text(summary), "cluster", cluster(&facts->core), "arbiter",
                     arbiter(&facts->device), "outlook", text(outlook), "served_clusters",
                     served_clusters(&facts->arbiter), "findings", all_findings(findings), "events",
                     events(facts), "events_since", events_since(facts->history));
}

void json_put(const struct facts *facts, const struct findings *findings, bool colour, struct q_buf *out)
{
    (void)colour;
    q_json_write(json_from(facts, findings), JSON_INDENT(2), out);
}
