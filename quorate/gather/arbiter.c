/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Queries the arbiter on this host, if there is one. Ours answers in JSON, one page at a time, so that
 * listing thousands of clusters never delays a vote. Upstream's answers in text (docs/spec/tools.md section
 * 5.2).
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <jansson.h>

#include "certs/store/place.h"
#include "common/base/array.h"
#include "common/base/printable.h"
#include "common/control/json.h"
#include "quorate/gather/gather.h"
#include "quorate/logic/words/polled.h"
#include "quorate/logic/words/served.h"

#define ARBITER_SOCKET arbiter_path(ARBITER_PATH_SOCKET)
#define PAGE_SIZE 250 /* clusters per answer */
/* These two limits bound the time and memory that a faulty arbiter can use up. */
#define PAGES_MAX 400
#define NODES_MAX 250000                 /* in all clusters together */
#define TIME_MAX_S INT64_C(253402300799) /* the end of the year 9999 */

/* Adds an empty cluster. Returns NULL without memory, or if there are too many. */
static struct cluster_facts *add_cluster(struct arbiter_facts *arbiter)
{
    if (arbiter->cluster_count == PAGES_MAX * PAGE_SIZE ||
        !ARRAY_HAS_ROOM(arbiter->clusters, arbiter->cluster_count, arbiter->cluster_capacity))
        return NULL;
    arbiter->clusters[arbiter->cluster_count] = (struct cluster_facts){0};
    return &arbiter->clusters[arbiter->cluster_count++];
}

/* Finds or adds a node, which is valid until the next call. Returns NULL without memory, or at the limit. */
static struct served_node *get_node(struct arbiter_facts *arbiter, struct cluster_facts *cluster, uint32_t id)
{
    struct served_node *nodes = cluster->nodes;
    size_t index;

    ARRAY_BISECT(index, cluster->node_count, nodes[index].id < id);
    if (index < cluster->node_count && nodes[index].id == id)
        return &nodes[index];
    if (arbiter->node_count == NODES_MAX || cluster->node_count == WIRE_NODES_MAX)
        return NULL;
    nodes = reallocarray(nodes, cluster->node_count + 1, sizeof(*nodes));
    if (nodes == NULL)
        return NULL;
    memmove(&nodes[index + 1], &nodes[index], (cluster->node_count - index) * sizeof(*nodes));
    nodes[index] = (struct served_node){.id = id};
    cluster->nodes = nodes;
    cluster->node_count++;
    arbiter->node_count++;
    return &nodes[index];
}

/* ---- Quorate's arbiter ---- */

static void copy_text(const char *text, char *shown, size_t size)
{
    snprintf(shown, size, "%s", text);
    printable_disarm(shown, strlen(shown), false); /* truncation may have split a character */
}

static void take_text(const json_t *object, const char *key, char *shown, size_t size)
{
    copy_text(q_json_string(object, key), shown, size);
}

/* Takes a cluster's name as the administrator types it. The arbiter's JSON doubles each backslash. */
static void take_name(const json_t *object, const char *key, char name[FACTS_TEXT_SIZE])
{
    char doubled[2 * FACTS_TEXT_SIZE];

    take_text(object, key, doubled, sizeof(doubled));
    copy_text(printable_undouble(doubled), name, FACTS_TEXT_SIZE);
}

/*
 * Sends a request, and returns the JSON answer or NULL. *state says whether the arbiter answered at all.
 * Unless `is_busy` is NULL, it says whether the arbiter hung up, as it does when it has too many callers.
 */
static json_t *ask(const char *request, uint64_t timeout_ms, enum source *state, bool *is_busy)
{
    struct control_answer answer;
    size_t budget = CONTROL_JSON_BUDGET;
    json_t *value = NULL;

    control_ask(ARBITER_SOCKET, request, strlen(request), timeout_ms, &answer);
    if (answer.outcome == CONTROL_CANNOT_CONNECT)
        *state = answer.is_denied ? SOURCE_DENIED : SOURCE_ABSENT;
    else if (answer.outcome == CONTROL_TIMED_OUT || answer.outcome == CONTROL_NO_REPLY)
        *state = SOURCE_SILENT;
    else
        *state = SOURCE_ANSWERS;
    if (is_busy != NULL)
        *is_busy = answer.outcome == CONTROL_NO_REPLY;
    if (answer.outcome == CONTROL_OK)
        value = control_json(&answer, &budget);
    control_answer_fini(&answer);
    return value;
}

/* Returns the time if it is plausible, or else 0. */
static int64_t moment(json_int_t seconds)
{
    return seconds > 0 && seconds <= TIME_MAX_S ? seconds : 0;
}

/* Reads one node of a cluster. overview_node() in qnetd/status/json.c describes the format of the row. */
static void read_node(json_t *row, struct cluster_facts *cluster, struct arbiter_facts *arbiter)
{
    json_int_t id, extended_s, partition, contact_s, expires_s;
    int connected, has_vote, before_restart;
    const char *name, *address;
    struct served_node *node;

    if (json_unpack(row, "[I, s, s, b, b, I, I, I, b, I]", &id, &name, &address, &connected, &has_vote,
                    &extended_s, &partition, &contact_s, &before_restart, &expires_s) != 0)
        return;
    node = get_node(arbiter, cluster, (uint32_t)id);
    if (node == NULL)
        return;
    copy_text(name, node->name, sizeof(node->name));
    copy_text(address, node->address, sizeof(node->address));
    node->partition = (uint32_t)partition;
    node->extended_s = (uint32_t)extended_s;
    node->connected = connected;
    node->has_vote = has_vote;
    node->before_restart = before_restart;
    node->was_stopped = json_is_true(json_array_get(row, 10));
    node->last_contact = moment(contact_s);
    node->certificate_expires = moment(expires_s);
}

static void read_cluster(const json_t *object, struct cluster_facts *cluster, struct arbiter_facts *arbiter)
{
    size_t index;
    json_t *one;

    take_name(object, "name", cluster->name);
    cluster->cause = cause_read(q_json_string(object, "cause"));
    cluster->expected_votes = (uint32_t)json_integer_value(json_object_get(object, "expected_votes"));
    take_text(object, "decision", cluster->decision, sizeof(cluster->decision));
    json_array_foreach(json_object_get(object, "nodes"), index, one)
    {
        read_node(one, cluster, arbiter);
    }
}

/* Reads the clusters page by page. Returns false if a request fails, which leaves the list incomplete. */
static bool read_clusters(uint64_t timeout_ms, struct arbiter_facts *arbiter)
{
    json_int_t offset = 0;

    for (int pages = 0; offset >= 0 && pages < PAGES_MAX && arbiter->cluster_count < PAGES_MAX * PAGE_SIZE;
         pages++) {
        char request[80];
        json_t *page, *one, *next;
        size_t index;

        snprintf(request, sizeof(request), "overview offset %" JSON_INTEGER_FORMAT " limit %d\n", offset,
                 PAGE_SIZE);
        page = ask(request, timeout_ms, &arbiter->state, NULL);
        if (page == NULL)
            return false;
        json_array_foreach(json_object_get(page, "clusters"), index, one)
        {
            struct cluster_facts *cluster = add_cluster(arbiter);

            if (cluster != NULL)
                read_cluster(one, cluster, arbiter);
        }
        next = json_object_get(page, "next");
        offset = json_is_integer(next) ? json_integer_value(next) : -1;
        json_decref(page);
    }
    return true;
}

/* Reads the entries that the arbiter has added to its log. Returns false if it does not answer. */
static bool read_entries(const struct facts *facts, struct history *history)
{
    uint64_t last_read = polled_follow_arbiter(history, facts);
    char request[64], cluster[FACTS_TEXT_SIZE];
    json_t *answer, *one;
    enum source state;
    size_t index;

    if (last_read == facts->arbiter.newest_entry)
        return true;
    snprintf(request, sizeof(request), "decisions since %" PRIu64 " json\n", last_read);
    answer = ask(request, facts->timeout_ms, &state, NULL);
    if (answer == NULL)
        return false;
    json_array_foreach(json_object_get(answer, "decisions"), index, one)
    {
        const struct arbiter_entry entry = {.number =
                                                (uint64_t)json_integer_value(json_object_get(one, "seq")),
                                            .time_ms = moment(q_json_read_time_s(one, "time")) * 1000,
                                            .cluster = cluster,
                                            .cause = q_json_string(one, "cause")};

        /* Leave newer entries for the next poll. The facts of this poll may lack the names of their nodes. */
        if (entry.number > facts->arbiter.newest_entry)
            break;
        take_name(one, "cluster", cluster);
        polled_read_entry(history, &facts->arbiter, &entry);
    }
    json_decref(answer);
    return true;
}

void gather_arbiter_history(struct facts *facts)
{
    static struct history history;
    /* Whether the arbiter had a decision log when it last answered. Upstream's arbiter has none. */
    static bool has_log;
    bool answers = facts->arbiter.state == SOURCE_ANSWERS;

    if (answers)
        has_log = facts->arbiter.started != 0;
    if (!has_log)
        return;
    history.is_recorded = answers && read_entries(facts, &history);
    facts->arbiter_history = &history;
}

/* ---- upstream's arbiter ---- */

/* The parser's position in upstream's list of clusters. */
struct reading {
    struct arbiter_facts *arbiter;
    struct cluster_facts *cluster;
    uint32_t node_id; /* 0 before the cluster's first node */
};

/* Returns the text after `label` if the line starts with it, and otherwise NULL. */
static const char *after(const char *line, const char *label)
{
    line += strspn(line, " ");
    if (!text_starts_with(line, label))
        return NULL;
    line += strlen(label);
    return line + strspn(line, " \t");
}

/* Returns the first ID of a list such as "1, 2 (7), 3". Advances *list to the next ID, or sets it to NULL. */
static uint32_t next_id(const char **list)
{
    uint32_t id = (uint32_t)strtoul(*list, NULL, 10);

    *list = strchr(*list, ',');
    if (*list != NULL)
        ++*list;
    return id;
}

/*
 * Assigns the nodes of a membership list to one partition, which is identified by its lowest node ID. What a
 * node reports about itself overrides what other nodes report about it.
 */
static void read_membership(const struct reading *at, const char *list)
{
    uint32_t lowest = UINT32_MAX;

    for (const char *rest = list; rest != NULL;) {
        uint32_t id = next_id(&rest);

        lowest = id < lowest ? id : lowest;
    }
    while (list != NULL) {
        struct served_node *node = get_node(at->arbiter, at->cluster, next_id(&list));

        if (node != NULL && (node->id == at->node_id || node->partition == 0))
            node->partition = lowest;
    }
}

static void read_node_line(const struct reading *at, const char *line)
{
    struct served_node *node = get_node(at->arbiter, at->cluster, at->node_id);
    const char *value;

    if (node == NULL)
        return;
    node->connected = true;
    if ((value = after(line, "Client address:")) != NULL && strchr(value, ':') != NULL) {
        const char *port = strrchr(value, ':'), *ipv4 = after(value, "::ffff:");

        value = ipv4 != NULL && ipv4 < port ? ipv4 : value;
        snprintf(node->address, sizeof(node->address), "%.*s", (int)(port - value), value);
    } else if ((value = after(line, "Vote:")) != NULL) {
        node->has_vote = strstr(value, "(ACK)") != NULL;
    } else if ((value = after(line, "Membership node list:")) != NULL) {
        read_membership(at, value);
    } else {
        for (value = after(line, "Configured node list:"); value != NULL;)
            (void)get_node(at->arbiter, at->cluster, next_id(&value));
    }
}

static void read_line(struct reading *at, const char *line)
{
    const char *id = after(line, "Node ID ");

    if (strncmp(line, "Cluster \"", 9) == 0) {
        at->cluster = add_cluster(at->arbiter);
        at->node_id = 0;
        if (at->cluster != NULL)
            snprintf(at->cluster->name, sizeof(at->cluster->name), "%.*s", (int)strlen(line + 9) - 2,
                     line + 9);
    } else if (id != NULL) {
        at->node_id = next_id(&id);
    }
    if (at->cluster != NULL && at->node_id != 0)
        read_node_line(at, line);
}

static void read_upstream(uint64_t timeout_ms, struct arbiter_facts *arbiter)
{
    static const char request[] = "list \n";
    struct reading at = {.arbiter = arbiter};
    struct control_answer answer;
    char *rest = NULL;

    control_ask(ARBITER_SOCKET, request, sizeof(request) - 1, timeout_ms, &answer);
    q_buf_append_u8(&answer.body, '\0');
    if (answer.outcome != CONTROL_OK || answer.body.failed) {
        arbiter->state = SOURCE_SILENT;
        /* It has reacted to the first request, so it is not hung. But it may have exited since. */
        arbiter->is_busy = answer.outcome != CONTROL_CANNOT_CONNECT;
    } else {
        char *body = (char *)answer.body.data + answer.body.start;

        for (char *line = strtok_r(body, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest))
            read_line(&at, line);
    }
    control_answer_fini(&answer);
}

/* ---- common to both arbiters ---- */

static void note_last_seen(struct cluster_facts *cluster, int64_t now_s)
{
    const struct served_node *last = served_last_heard(cluster);
    time_t then = last != NULL ? (time_t)last->last_contact : 0, now = (time_t)now_s;
    struct tm day, today;

    if (localtime_r(&then, &day) == NULL || localtime_r(&now, &today) == NULL)
        return;
    if (day.tm_year == today.tm_year && day.tm_yday == today.tm_yday)
        strftime(cluster->last_seen, sizeof(cluster->last_seen), "%H:%M", &day);
    else
        strftime(cluster->last_seen, sizeof(cluster->last_seen), "%Y-%m-%d %H:%M", &day);
}

void gather_conditions(const json_t *status, struct conditions_facts *conditions)
{
    const json_t *array = json_object_get(status, "conditions");

    for (size_t i = 0; i < json_array_size(array) && conditions->count < FACTS_CONDITIONS_MAX; i++) {
        struct condition_facts *condition = &conditions->list[conditions->count++];
        const json_t *object = json_array_get(array, i);

        take_text(object, "code", condition->code, sizeof(condition->code));
        take_text(object, "severity", condition->severity, sizeof(condition->severity));
        take_text(object, "text", condition->text, sizeof(condition->text));
        condition->since = q_json_read_time_s(object, "since");
    }
}

/* Returns whether this host has an arbiter's directory, in which this user may not look for certificates. */
static bool is_store_closed(void)
{
    if (access(arbiter_path(ARBITER_PATH_CERTIFICATES), F_OK) != 0)
        return false;
    if (access(CERTS_ARBITER_NSS, X_OK) != 0 && errno == EACCES)
        return true;
    return access(CERTS_ARBITER_PEM, X_OK) != 0 && errno == EACCES;
}

void gather_arbiter(struct facts *facts)
{
    struct arbiter_facts *arbiter = &facts->arbiter;
    json_t *status = ask("status json\n", facts->timeout_ms, &arbiter->state, &arbiter->is_busy);
    static bool has_run;
    char path[CERTS_PATH_SIZE];

    if (arbiter->state == SOURCE_ABSENT && is_store_closed())
        arbiter->state = SOURCE_DENIED;
    /* A missing lock file shows a clean shutdown, because a crash leaves the file behind. */
    has_run = has_run || arbiter->state == SOURCE_ANSWERS;
    arbiter->was_stopped =
        has_run && arbiter->state == SOURCE_ABSENT && access(arbiter_path(ARBITER_PATH_LOCK), F_OK) != 0;
    arbiter->has_data_dir = arbiter_data_dir() != NULL;
    arbiter->is_set_up = arbiter->has_data_dir || arbiter->state == SOURCE_DENIED ||
                         access(certs_path(CERTS_ARBITER_NSS, "cert9.db", path), F_OK) == 0 ||
                         access(certs_path(CERTS_ARBITER_PEM, CERTS_PEM_SERVER, path), F_OK) == 0;
    if (status != NULL) {
        arbiter->is_ours = true;
        take_text(status, "address", arbiter->address, sizeof(arbiter->address));
        arbiter->port = (uint32_t)json_integer_value(json_object_get(status, "port"));
        arbiter->not_after =
            q_json_read_time_s(json_object_get(json_object_get(status, "tls"), "certificate"), "not_after");
        if (arbiter->not_after != 0)
            take_text(status, "certificate_directory", arbiter->certificate_directory,
                      sizeof(arbiter->certificate_directory));
        gather_conditions(status, &arbiter->conditions);
        arbiter->newest_entry = (uint64_t)json_integer_value(json_object_get(status, "newest_decision"));
        arbiter->decisions =
            arbiter->newest_entry - (uint64_t)json_integer_value(json_object_get(status, "presence_entries"));
        arbiter->started = moment(q_json_read_time_s(status, "started"));
        take_text(status, "started", arbiter->started_text, sizeof(arbiter->started_text));
        take_text(json_object_get(status, "group"), "problem", arbiter->etcd_problem,
                  sizeof(arbiter->etcd_problem));
        take_text(json_object_get(status, "group"), "warning", arbiter->group_warning,
                  sizeof(arbiter->group_warning));
        if (!read_clusters(facts->timeout_ms, arbiter) && arbiter->state != SOURCE_ABSENT &&
            arbiter->state != SOURCE_DENIED) {
            arbiter->state = SOURCE_SILENT; /* do not present a partial list as complete */
            arbiter->is_busy = true;
        }
    } else if (arbiter->state == SOURCE_ANSWERS) {
        read_upstream(facts->timeout_ms, arbiter);
    }
    arbiter->is_set_up = arbiter->is_set_up || arbiter->is_busy;
    json_decref(status);
    served_assess(arbiter);
    for (uint32_t i = 0; i < arbiter->cluster_count; i++) {
        if (arbiter->clusters[i].connected == 0)
            note_last_seen(&arbiter->clusters[i], facts->now);
    }
}
