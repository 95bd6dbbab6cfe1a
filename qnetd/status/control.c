/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/status/control.h"

#include <string.h>

#include "common/base/array.h"
#include "common/base/text.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "qnetd/logic/cluster.h"

static const struct status_source *status_now(void *context)
{
    struct status_source *source = context;

    source->now_ms = clock_monotonic_ms();
    source->now_wall_ms = clock_wall_ms();
    return source;
}

/* The arguments of a request. Parsing stops at the first unknown word. */
struct filter {
    bool verbose;
    bool json;
    uint64_t offset; /* the first cluster of a page of JSON */
    uint64_t limit;
    uint64_t since; /* "decisions" returns the entries after this number */
    uint64_t node;  /* the node ID for "confirm-off" */
    struct wire_bytes cluster_name;
};

/* Returns the numeric field of `filter` that the word at `index` names, or NULL if it names none. */
static uint64_t *find_number(struct filter *filter, const struct control_request *request, size_t index)
{
    if (control_request_is(request, index, "offset"))
        return &filter->offset;
    if (control_request_is(request, index, "limit"))
        return &filter->limit;
    if (control_request_is(request, index, "since"))
        return &filter->since;
    if (control_request_is(request, index, "node"))
        return &filter->node;
    return NULL;
}

static struct filter read_filter(const struct control_request *request)
{
    struct filter filter = {.limit = UINT64_MAX, .since = STATUS_ALL_RUNS};
    size_t i = 1;

    while (i < request->word_count) {
        if (control_request_is(request, i, "verbose")) {
            filter.verbose = true;
        } else if (control_request_is(request, i, "json")) {
            filter.json = true;
        } else if (control_request_is(request, i, "cluster") && i + 1 < request->word_count) {
            const char *name = request->words[++i];

            filter.cluster_name = (struct wire_bytes){(const uint8_t *)name, strlen(name)};
            if (name[0] == '\0')
                filter.cluster_name.data = NULL;
        } else {
            uint64_t *number = find_number(&filter, request, i);

            if (number == NULL || i + 1 >= request->word_count ||
                !text_parse_number(request->words[++i], 0, UINT64_MAX, number))
                break;
        }
        i++;
    }
    return filter;
}

static void on_status(void *context, const struct control_request *request, struct control_reply *reply)
{
    const struct status_source *source = status_now(context);

    /* As in the upstream daemon, only the first word counts. */
    if (control_request_is(request, 1, "json"))
        status_json(source, &reply->body);
    else
        status_text(source, control_request_is(request, 1, "verbose"), &reply->body);
}

static void on_list(void *context, const struct control_request *request, struct control_reply *reply)
{
    const struct status_source *source = status_now(context);
    struct filter filter = read_filter(request);

    if (filter.json)
        status_list_json(source, filter.cluster_name, filter.offset, filter.limit, &reply->body);
    else
        status_list_text(source, filter.verbose, filter.cluster_name, &reply->body);
}

static void on_overview(void *context, const struct control_request *request, struct control_reply *reply)
{
    const struct status_source *source = status_now(context);
    struct filter filter = read_filter(request);

    status_overview_json(source, filter.offset, filter.limit, &reply->body);
}

static void on_roster(void *context, const struct control_request *request, struct control_reply *reply)
{
    struct wire_bytes name = read_filter(request).cluster_name;

    if (name.data != NULL)
        status_roster_json(context, name, &reply->body);
    else
        reply->error = "A cluster is required";
}

static void on_decisions(void *context, const struct control_request *request, struct control_reply *reply)
{
    const struct status_source *source = status_now(context);
    struct filter filter = read_filter(request);

    if (filter.json)
        status_decisions_json(source, filter.cluster_name, filter.since, &reply->body);
    else
        reply->error = "Decisions are available only as json";
}

static void on_history(void *context, const struct control_request *request, struct control_reply *reply)
{
    const struct status_source *source = status_now(context);

    (void)request;
    history_write(source->history, source->now_ms, source->now_wall_ms, &reply->body);
}

static void on_confirm_off(void *context, const struct control_request *request, struct control_reply *reply)
{
    static const char *const refusals[] = {
        [ARBITER_NODE_OFF_NO_GRANT] =
            "This arbiter does not know that node. Check the cluster name and the node ID",
        [ARBITER_NODE_OFF_CONNECTED] = "That node is not off: it is connected to the arbiter",
        [ARBITER_NODE_OFF_IN_RING] = "That node is not off: another node reports it as a member"};
    const struct status_source *source = context;
    struct filter filter = read_filter(request);
    struct arbiter_event event = {.type = ARBITER_EV_NODE_OFF,
                                  .u.node_off = {filter.cluster_name, (uint32_t)filter.node}};
    const struct cluster *cluster;

    if (filter.cluster_name.data == NULL || filter.node == 0 || filter.node > UINT32_MAX) {
        reply->error = "A cluster and a node ID are required";
        return;
    }
    cluster = arbiter_find_cluster(source->arbiter, filter.cluster_name);
    if (cluster != NULL && cluster->waits_for_data) {
        reply->error = "The waiting nodes are stale. Run quorate confirm-off on one of them, which says what "
                       "would be lost";
        return;
    }
    reply->error =
        refusals[arbiter_check_node_off(source->arbiter, filter.cluster_name, (uint32_t)filter.node)];
    if (reply->error != NULL)
        return;
    source->step(source->step_context, &event);
    text_append(&reply->body, "The vote of node %u has ended.\n", event.u.node_off.node_id);
}

static void on_forget(void *context, const struct control_request *request, struct control_reply *reply)
{
    const struct status_source *source = context;
    struct wire_bytes name = read_filter(request).cluster_name;
    struct roster_cluster *cluster = name.data != NULL ? roster_find(source->roster, name) : NULL;

    if (cluster == NULL)
        reply->error =
            "This arbiter does not remember a cluster of that name. Run quorate to see its clusters";
    else if (cluster->connections > 0)
        reply->error = "Nodes of that cluster are connected. Remove the arbiter from that cluster first";
    if (reply->error != NULL)
        return;
    /* The name is printable, or the cluster would not have been remembered. */
    log_line(LOG_NOTICE, "Cluster %s was forgotten at the administrator's request", (const char *)name.data);
    text_append(&reply->body,
                "Cluster %s is forgotten. It will be listed again if one of its nodes connects.\n",
                (const char *)name.data);
    if (arbiter_find_cluster(source->arbiter, name) != NULL)
        text_append(&reply->body, "A vote that one of its nodes may still hold stays in force.\n");
    if (cluster->has_file && source->durable->error != 0)
        text_append(&reply->body,
                    "The arbiter cannot write to %s, so a restart may bring the cluster back.\n",
                    source->durable->path);
    roster_forget(source->roster, cluster);
}

enum q_err control_open(qb_loop_t *loop, struct status_source *source, struct control_server **out,
                        struct q_failure *why)
{
    static const struct control_command commands[] = {
        {"status", on_status, "Can't get QNetd status"},
        {"list", on_list, "Can't get QNetd cluster list"},
        {"overview", on_overview, "Cannot get the clusters"},
        {"roster", on_roster, "Cannot get the nodes"},
        {"decisions", on_decisions, "Can't get QNetd decisions"},
        {"history", on_history, "Cannot get the history"},
        {"confirm-off", on_confirm_off, "Cannot end the vote"},
        {"forget", on_forget, "Cannot forget the cluster"},
        {"shutdown", control_on_shutdown, "Can't shut down"},
    };
    struct control_server_config config = {
        .loop = loop,
        .options = &source->settings->daemon,
        .quoting = true,
        .commands = commands,
        .command_count = ARRAY_COUNT(commands),
        .context = source,
    };

    return control_server_new(&config, out, why);
}
