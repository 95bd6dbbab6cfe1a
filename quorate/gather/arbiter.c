/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The arbiter on this host, if there is one: ours answers in JSON, page by page, so that thousands of
 * clusters never keep a vote waiting; upstream's in text (docs/spec/tools.md section 5.2).
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <jansson.h>

#include "certs/store/place.h"
#include "common/base/printable.h"
#include "common/control/json.h"
#include "quorate/gather/gather.h"

#define ARBITER_SOCKET Q_RUNDIR "/corosync-qnetd/corosync-qnetd.sock"
#define PAGE_SIZE 1000 /* clusters per answer */
#define PAGES_MAX 100  /* so that no arbiter can go on for ever */
#define DECISIONS_AT_START 10
#define DECISIONS_MAX 10000    /* of one answer, the newest */
#define DECISION_SIZE_MAX 8192 /* bytes of JSON; only a false arbiter sends more */

/* Room for one more cluster; NULL: no memory, or too many. */
static struct cluster_facts *add_cluster(struct arbiter_facts *arbiter)
{
    uint32_t count = arbiter->cluster_count;
    struct cluster_facts *clusters = arbiter->clusters;

    if (count == PAGES_MAX * PAGE_SIZE)
        return NULL;
    /* The room doubles whenever the count reaches a power of two. */
    if ((count & (count - 1)) == 0) {
        clusters = reallocarray(clusters, count == 0 ? 1 : 2 * (size_t)count, sizeof(*clusters));
        if (clusters == NULL)
            return NULL;
        arbiter->clusters = clusters;
    }
    clusters[count] = (struct cluster_facts){0};
    arbiter->cluster_count++;
    return &clusters[count];
}

/* ---- ours ---- */

static void take_text(const json_t *object, const char *key, char *shown, size_t size)
{
    snprintf(shown, size, "%s", q_json_string(object, key));
    printable_disarm(shown, strlen(shown), false); /* it may end within a character */
}

/* The answer to one request; NULL: none, or not in JSON, which the arbiter's state tells apart. */
static json_t *ask(const char *request, uint64_t patience_ms, struct arbiter_facts *arbiter)
{
    struct control_answer answer;
    size_t budget = CONTROL_JSON_BUDGET;
    json_t *value = NULL;

    control_ask(ARBITER_SOCKET, request, strlen(request), patience_ms, &answer);
    if (answer.outcome == CONTROL_CANNOT_CONNECT)
        arbiter->state = strcmp(answer.error_text, strerror(EACCES)) == 0 ? SOURCE_DENIED : SOURCE_ABSENT;
    else
        arbiter->state = answer.outcome == CONTROL_TIMED_OUT ? SOURCE_SILENT : SOURCE_ANSWERS;
    if (answer.outcome == CONTROL_OK)
        value = control_json(&answer, &budget);
    control_answer_fini(&answer);
    return value;
}

static uint32_t count(const json_t *object, const char *key)
{
    return (uint32_t)json_integer_value(json_object_get(object, key));
}

static void read_cluster(const json_t *object, struct cluster_facts *cluster)
{
    take_text(object, "name", cluster->name, sizeof(cluster->name));
    take_text(object, "decision", cluster->decision, sizeof(cluster->decision));
    cluster->configured = count(object, "configured_nodes");
    cluster->connected = count(object, "connected_nodes");
    cluster->voting = count(object, "nodes_with_vote");
}

/* False: an answer is missing, and so are clusters. */
static bool read_clusters(uint64_t patience_ms, struct arbiter_facts *arbiter)
{
    json_int_t offset = 0;

    for (int pages = 0; offset >= 0 && pages < PAGES_MAX && arbiter->cluster_count < PAGES_MAX * PAGE_SIZE;
         pages++) {
        char request[80];
        json_t *page, *one, *next;
        size_t index;

        snprintf(request, sizeof(request), "overview offset %" JSON_INTEGER_FORMAT " limit %d\n", offset,
                 PAGE_SIZE);
        page = ask(request, patience_ms, arbiter);
        if (page == NULL)
            return false;
        json_array_foreach(json_object_get(page, "clusters"), index, one)
        {
            struct cluster_facts *cluster = add_cluster(arbiter);

            if (cluster != NULL)
                read_cluster(one, cluster);
        }
        next = json_object_get(page, "next");
        offset = json_is_integer(next) ? json_integer_value(next) : -1;
        json_decref(page);
    }
    return true;
}

static json_t *event_of(const json_t *decision)
{
    const json_t *node = json_object_get(decision, "node_id");
    char who[40] = "";

    if (json_is_integer(node))
        snprintf(who, sizeof(who), ", node %" JSON_INTEGER_FORMAT, json_integer_value(node));
    return json_pack(
        "{s:s, s:s, s:s, s:o}", "time", q_json_string(decision, "time"), "name", "decision", "node",
        q_json_string(decision, "cluster"), "text",
        json_sprintf("%s%s: %s", q_json_string(decision, "cluster"), who, q_json_string(decision, "text")));
}

json_t *gather_decisions(const struct facts *facts)
{
    static uint64_t since;
    static bool has_begun;
    struct arbiter_facts ignored = {0};
    json_t *events = json_array(), *answer = NULL, *decisions, *decision;
    uint64_t newest = facts->arbiter.decisions;
    char request[80];
    size_t index;

    if (newest < since || !has_begun) /* a restart of the arbiter, or of this program */
        since = !has_begun && newest > DECISIONS_AT_START ? newest - DECISIONS_AT_START : 0;
    has_begun = true;
    if (newest != since) {
        snprintf(request, sizeof(request), "decisions since %" PRIu64 " json\n", since);
        answer = ask(request, facts->patience_ms, &ignored);
    }
    decisions = json_object_get(answer, "decisions");
    json_array_foreach(decisions, index, decision)
    {
        if (json_array_size(decisions) - index <= DECISIONS_MAX &&
            json_dumpb(decision, NULL, 0, 0) <= DECISION_SIZE_MAX)
            json_array_append_new(events, event_of(decision));
    }
    if (answer != NULL)
        since = (uint64_t)json_integer_value(json_object_get(answer, "newest"));
    json_decref(answer);
    return events;
}

/* ---- upstream's ---- */

/* The cluster's facts out of one line of the list; a line "Cluster" begins another. */
static struct cluster_facts *read_line(const char *line, struct cluster_facts *cluster,
                                       struct arbiter_facts *arbiter)
{
    uint32_t configured = 1;

    if (strncmp(line, "Cluster \"", 9) == 0) {
        cluster = add_cluster(arbiter);
        if (cluster != NULL)
            snprintf(cluster->name, sizeof(cluster->name), "%.*s", (int)strlen(line + 9) - 2, line + 9);
    } else if (cluster != NULL && strncmp(line, "    Node ID ", 12) == 0) {
        cluster->connected++;
    } else if (cluster != NULL && strstr(line, " Configured node list:") != NULL) {
        for (const char *at = line; (at = strchr(at, ',')) != NULL; at++)
            configured++;
        cluster->configured = configured > cluster->configured ? configured : cluster->configured;
    } else if (cluster != NULL && strstr(line, " Vote:") != NULL) {
        cluster->voting += strstr(line, "(ACK)") != NULL;
    }
    return cluster;
}

static void read_upstream(uint64_t patience_ms, struct arbiter_facts *arbiter)
{
    static const char request[] = "list \n";
    struct cluster_facts *cluster = NULL;
    struct control_answer answer;
    char *rest = NULL;

    control_ask(ARBITER_SOCKET, request, sizeof(request) - 1, patience_ms, &answer);
    q_buf_append_u8(&answer.body, '\0');
    if (answer.outcome != CONTROL_OK || answer.body.failed) {
        arbiter->state = SOURCE_SILENT;
    } else {
        char *body = (char *)answer.body.data + answer.body.start;

        printable_disarm(body, strlen(body), true);
        for (char *line = strtok_r(body, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest))
            cluster = read_line(line, cluster, arbiter);
    }
    control_answer_fini(&answer);
}

/* ---- both ---- */

void gather_arbiter(struct facts *facts)
{
    struct arbiter_facts *arbiter = &facts->arbiter;
    json_t *status = ask("status json\n", facts->patience_ms, arbiter), *warning;
    size_t index;

    arbiter->is_set_up = access(CERTS_ARBITER_NSS "/cert9.db", F_OK) == 0 ||
                         access(CERTS_ARBITER_PEM "/" CERTS_PEM_SERVER, F_OK) == 0;
    if (status != NULL) {
        arbiter->is_ours = true;
        arbiter->decisions = (uint64_t)json_integer_value(json_object_get(status, "newest_decision"));
        json_array_foreach(json_object_get(status, "warnings"), index, warning)
        {
            size_t used = strlen(arbiter->warnings);

            snprintf(arbiter->warnings + used, sizeof(arbiter->warnings) - used, "%s%s.", used > 0 ? " " : "",
                     json_string_value(warning));
        }
        printable_disarm(arbiter->warnings, strlen(arbiter->warnings), false);
        take_text(json_object_get(status, "group"), "trouble", arbiter->etcd_problem,
                  sizeof(arbiter->etcd_problem));
        take_text(json_object_get(status, "group"), "warning", arbiter->group_warning,
                  sizeof(arbiter->group_warning));
        (void)read_clusters(facts->patience_ms, arbiter);
    } else if (arbiter->state == SOURCE_ANSWERS) {
        read_upstream(facts->patience_ms, arbiter);
    }
    json_decref(status);
    facts_sort_clusters(arbiter);
}
