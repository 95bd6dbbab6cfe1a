/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * --watch: on a terminal the current state stays at the bottom while decisions scroll by above it; to a file
 * or pipe only the decisions are printed, one per line. Polls the daemon, and waits while it is not running.
 */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/os/terminal.h"
#include "qnetd/tool/tool.h"

/*
 * More clusters than this are not shown: nobody could read them, and listing them would cost the arbiter
 * time.
 */
#define CLUSTERS_SHOWN_MAX 100
#define DECISIONS_AT_START 10

static void put_node(struct q_buf *out, json_t *node)
{
    json_t *membership = json_object_get(node, "membership"), *id;
    size_t index;

    text_append(out, "    node %" JSON_INTEGER_FORMAT, json_integer_value(json_object_get(node, "node_id")));
    text_append(out, "  %-4s", q_json_string(node, "effective_vote"));
    if (!json_is_true(json_object_get(node, "connected"))) {
        text_append(out, "  gone, its vote may last until %s\n", q_json_string(node, "expiring_until"));
        return;
    }
    text_append(out, "  sees ");
    if (json_array_size(membership) == 0)
        text_append(out, "(not reported)");
    json_array_foreach(membership, index, id)
    {
        text_append(out, "%s%" JSON_INTEGER_FORMAT, index == 0 ? "" : ",", json_integer_value(id));
    }
    text_append(out, "  ring %s", q_json_string(json_object_get(node, "ring"), "text"));
    if (strcmp(q_json_string(json_object_get(node, "heuristics"), "latest"), "undefined") != 0)
        text_append(out, "  heuristics %s", q_json_string(json_object_get(node, "heuristics"), "latest"));
    text_append(out, "  %s%s\n", q_json_string(node, "address"),
                json_is_true(json_object_get(node, "tls")) ? "" : " (plain text)");
}

static void put_cluster(struct q_buf *out, json_t *cluster)
{
    json_t *node;
    size_t index;

    text_append(out, "Cluster \"%s\" (%s, %s)", q_json_string(cluster, "name"),
                q_json_string(cluster, "algorithm"), q_json_string(cluster, "phase"));
    if (q_json_string(cluster, "waiting_for")[0] != '\0')
        text_append(out, " waiting: %s", q_json_string(cluster, "waiting_for"));
    else if (q_json_string(cluster, "reason")[0] != '\0')
        text_append(out, " %s", q_json_string(cluster, "reason"));
    text_append(out, "\n");
    json_array_foreach(json_object_get(cluster, "nodes"), index, node)
    {
        put_node(out, node);
    }
}

static void put_status(struct q_buf *out, json_t *status)
{
    json_t *warning;
    size_t index;

    text_append(out, "--- %s  clients %" JSON_INTEGER_FORMAT "  clusters %" JSON_INTEGER_FORMAT "  TLS %s\n",
                q_json_string(status, "time"), json_integer_value(json_object_get(status, "clients")),
                json_integer_value(json_object_get(status, "clusters")),
                q_json_string(json_object_get(status, "tls"), "mode"));
    json_array_foreach(json_object_get(status, "conditions"), index, warning)
    {
        text_append(out, "Warning: %s\n", q_json_string(warning, "text"));
    }
}

/* What the bottom of the screen shows now. */
static void compose(const struct control_tool *options, json_t *status, struct q_buf *out)
{
    enum tool_exit ignored;
    json_t *list, *cluster;
    size_t index;

    put_status(out, status);
    if (options->cluster == NULL &&
        json_integer_value(json_object_get(status, "clusters")) > CLUSTERS_SHOWN_MAX) {
        text_append(out, "(more than %d clusters: choose one with -c)\n", CLUSTERS_SHOWN_MAX);
        return;
    }
    list = tool_ask_list(options, true, &ignored);
    json_array_foreach(json_object_get(list, "clusters"), index, cluster)
    {
        put_cluster(out, cluster);
    }
    json_decref(list);
}

struct status_watch {
    struct terminal terminal;
    bool is_terminal;
    json_int_t since;
    char started[64]; /* of the daemon that `since` counts for */
    bool lost;
};

static void on_daemon_gone(struct status_watch *watch)
{
    if (!watch->lost)
        fprintf(stderr, TOOL_PROGRAM ": The arbiter does not answer; waiting for it\n");
    watch->lost = true;
}

static void refresh(const struct control_tool *options, struct status_watch *watch, json_t *status)
{
    char words[64];
    enum tool_exit ignored;
    json_t *decisions;
    struct q_buf block;

    /* After a restart the numbers start again. */
    if (strcmp(watch->started, q_json_string(status, "started")) != 0) {
        if (watch->started[0] != '\0')
            watch->since = 0;
        snprintf(watch->started, sizeof(watch->started), "%s", q_json_string(status, "started"));
    }
    snprintf(words, sizeof(words), "decisions since %" JSON_INTEGER_FORMAT " json", watch->since);
    decisions = tool_ask_json(options, words, true, &ignored);
    q_buf_init(&block);
    if (watch->is_terminal) {
        compose(options, status, &block);
        terminal_erase(&watch->terminal);
    }
    if (decisions != NULL)
        tool_print_decisions(options, decisions, &watch->since);
    json_decref(decisions);
    if (watch->is_terminal && !block.failed)
        terminal_draw(&watch->terminal, &block);
    fflush(stdout);
    q_buf_fini(&block);
}

enum tool_exit tool_run_watch(const struct control_tool *options)
{
    struct status_watch watch = {.is_terminal = terminal_can_draw() && !options->json};
    enum tool_exit result;
    /* A daemon that cannot do this, or is not running, is an error at the start; later the tool waits for
     * it. */
    json_t *status = tool_ask_json(options, "status json", false, &result);
    json_int_t newest;

    if (status == NULL)
        return result;
    newest = json_integer_value(json_object_get(status, "newest_decision"));
    watch.since = newest > DECISIONS_AT_START ? newest - DECISIONS_AT_START : 0;
    while (!ferror(stdout)) {
        if (status != NULL) {
            watch.lost = false;
            refresh(options, &watch, status);
            json_decref(status);
        } else {
            on_daemon_gone(&watch);
        }
        (void)poll(NULL, 0, (int)options->watch_interval_ms);
        status = tool_ask_json(options, "status json", true, &result);
    }
    json_decref(status);
    return TOOL_EXIT_OK;
}
