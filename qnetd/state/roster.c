/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/state/roster.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include <jansson.h>

#include "common/base/hash.h"
#include "common/base/printable.h"
#include "common/control/json.h"
#include "common/os/clock.h"
#include "qnetd/logic/cluster.h"

#define FILE_PREFIX "seen-"
#define NAME_SIZE_MAX 255 /* the longest name that is remembered; no certificate has a longer one */

/*
 * Each cluster may write its file 16 times, then once an hour, so that flapping does not wear out an SD card.
 */
#define WRITE_COST_MS UINT64_C(3600000)
#define WRITE_BURST_MS (16 * WRITE_COST_MS)
#define RETRY_MS 60000
/* After a restart most nodes return within this time, and then their files need not change. */
#define RETURN_MS 60000

/* In a group: how long nodes get to move to another arbiter, and how often etcd is asked about them. */
#define MOVE_MS 3000

/* ---- clusters and nodes -------------------------------------------------------------------------------- */

static int compare_names(const void *a, const void *b)
{
    const struct wire_bytes *x = &((const struct roster_cluster *)a)->name;
    const struct wire_bytes *y = &((const struct roster_cluster *)b)->name;

    if (x->size != y->size)
        return x->size < y->size ? -1 : 1;
    return x->size > 0 ? memcmp(x->data, y->data, x->size) : 0;
}

struct roster_cluster *roster_find(const struct roster *roster, struct wire_bytes name)
{
    struct roster_cluster key = {.name = name};
    struct roster_cluster **found = tfind(&key, &roster->by_name, compare_names);

    return found != NULL ? *found : NULL;
}

static void mark_absent(struct roster *roster, struct roster_cluster *cluster)
{
    TAILQ_INSERT_TAIL(&roster->absent, cluster, absent);
    cluster->is_vanished = !roster->is_shared;
    cluster->ask_ms = clock_monotonic_ms() + MOVE_MS;
}

static struct roster_cluster *add_cluster(struct roster *roster, struct wire_bytes name)
{
    struct roster_cluster *cluster = calloc(1, sizeof(*cluster) + name.size);

    if (cluster == NULL)
        return NULL;
    if (name.size > 0)
        memcpy(cluster + 1, name.data, name.size);
    cluster->name = (struct wire_bytes){(const uint8_t *)(cluster + 1), name.size};
    deadline_init(&cluster->save, 0);
    if (deadline_heap_reserve(&roster->saves, roster->count + 1) != Q_OK ||
        tsearch(cluster, &roster->by_name, compare_names) == NULL) {
        free(cluster);
        return NULL;
    }
    TAILQ_INSERT_TAIL(&roster->clusters, cluster, all);
    roster->count++;
    mark_absent(roster, cluster);
    return cluster;
}

static void remove_node(struct roster_node **place)
{
    struct roster_node *node = *place;

    *place = node->next;
    free(node->name);
    free(node->certified);
    free(node);
}

static void remove_cluster(struct roster *roster, struct roster_cluster *cluster)
{
    while (cluster->nodes != NULL)
        remove_node(&cluster->nodes);
    if (cluster->connections == 0)
        TAILQ_REMOVE(&roster->absent, cluster, absent);
    if (roster->writing == cluster)
        roster->writing = NULL;
    TAILQ_REMOVE(&roster->clusters, cluster, all);
    tdelete(cluster, &roster->by_name, compare_names);
    deadline_clear(&roster->saves, &cluster->save);
    roster->unverified_count -= cluster->is_kept && !cluster->is_verified;
    roster->count--;
    free(cluster);
}

/* Finds or adds the node. Returns NULL if memory runs out. */
static struct roster_node *get_node(struct roster_cluster *cluster, uint32_t id)
{
    struct roster_node **place = &cluster->nodes, *node;

    while (*place != NULL && (*place)->id < id)
        place = &(*place)->next;
    if (*place != NULL && (*place)->id == id)
        return *place;
    node = malloc(sizeof(*node));
    if (node == NULL)
        return NULL;
    *node = (struct roster_node){.next = *place, .cluster = cluster, .id = id};
    return *place = node;
}

static void set_name(struct roster_node *node, const char *name)
{
    if (name == NULL || name[0] == '\0')
        return;
    free(node->name);
    node->name = strdup(name);
}

/*
 * Decides whether to remember the cluster. A cluster with an unprintable name is never remembered, because
 * the administrator could not type that name into quorate forget.
 */
static void keep(struct roster *roster, struct roster_cluster *cluster, bool is_verified)
{
    struct wire_bytes name = cluster->name;

    if (name.size == 0 || name.size > NAME_SIZE_MAX || !printable_is_plain(name.data, name.size))
        return;
    roster->unverified_count -= cluster->is_kept && !cluster->is_verified;
    cluster->is_verified |= is_verified;
    cluster->is_kept = cluster->is_verified || roster->unverified_count < ROSTER_UNVERIFIED_MAX;
    roster->unverified_count += cluster->is_kept && !cluster->is_verified;
}

const struct roster_node *roster_last_seen(const struct roster_cluster *cluster)
{
    const struct roster_node *last = cluster->nodes;

    for (const struct roster_node *node = cluster->nodes; node != NULL; node = node->next)
        if (node->last_seen_s > last->last_seen_s)
            last = node;
    return last;
}

/* ---- files --------------------------------------------------------------------------------------------- */

/*
 * Returns whether the file should list the node as disconnected. Once the write budget is used up, no further
 * node is listed like that, because its return would force another write.
 */
static bool is_to_be_saved_as_gone(const struct roster_node *node, bool has_budget)
{
    return node->connections == 0 && (has_budget || node->is_saved_as_gone || node->last_seen_s == 0);
}

static void encode(const struct roster_cluster *cluster, bool has_budget, struct q_buf *out)
{
    json_t *nodes = json_array();

    for (const struct roster_node *node = cluster->nodes; node != NULL; node = node->next) {
        bool is_connected = !is_to_be_saved_as_gone(node, has_budget);
        json_int_t seen_s = is_connected ? 0 : node->last_seen_s;

        if (node->is_configured) {
            json_t *object = json_object();

            q_json_set_integer(&object, "id", node->id);
            q_json_set_text(&object, "name", node->name != NULL ? node->name : "");
            q_json_set_text(&object, "address", node->address);
            q_json_set_integer(&object, "certificate_expires", node->certificate_expires_s);
            q_json_set_bool(&object, "connected", is_connected);
            q_json_set_integer(&object, "last_seen", seen_s);
            q_json_set_bool(&object, "before_restart", !is_connected && node->is_before_restart);
            q_json_set_bool(&object, "stopped", !is_connected && node->was_stopped);
            q_json_append(&nodes, object);
        }
    }
    q_json_write(json_pack("{s:s%, s:b, s:o}", "name", cluster->name.data, cluster->name.size, "verified",
                           cluster->is_verified, "nodes", nodes),
                 JSON_COMPACT, out);
}

static void schedule(struct roster *roster, struct roster_cluster *cluster, uint64_t at_ms)
{
    if (cluster->is_kept && roster->durable != NULL)
        deadline_set(&roster->saves, &cluster->save, at_ms);
}

static void save(struct roster *roster, struct roster_cluster *cluster, uint64_t now_ms)
{
    struct q_buf bytes = {0};
    bool has_budget = rate_limit_due_ms(&cluster->writes, WRITE_BURST_MS) <= now_ms;
    uint64_t digest;

    encode(cluster, has_budget, &bytes);
    digest = hash_bytes(HASH_START, q_buf_bytes(&bytes), bytes.size);
    if (!bytes.failed && digest != cluster->digest &&
        durable_dir_write(roster->durable, FILE_PREFIX, cluster->name, q_buf_bytes(&bytes), bytes.size)) {
        cluster->digest = digest;
        cluster->has_file = true;
        rate_limit_charge(&cluster->writes, WRITE_COST_MS, now_ms);
        roster->writing = cluster;
        roster->writes_in_flight++;
    }
    for (struct roster_node *node = cluster->nodes; node != NULL; node = node->next)
        node->is_saved_as_gone =
            node->is_configured && node->last_seen_s != 0 && is_to_be_saved_as_gone(node, has_budget);
    schedule(roster, cluster,
             has_budget ? DEADLINE_NEVER : rate_limit_due_ms(&cluster->writes, WRITE_BURST_MS));
    q_buf_fini(&bytes);
}

static struct roster_cluster *first_due(const struct roster *roster, uint64_t now_ms)
{
    struct deadline *first = deadline_heap_first(&roster->saves);

    return first != NULL && first->at_ms <= now_ms ? (struct roster_cluster *)first : NULL;
}

/* Only one write is queued at a time: durable records share the queue, and votes may be waiting for them. */
void roster_tick(struct roster *roster)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct roster_cluster *cluster;

    while (roster->writes_in_flight == 0 && (cluster = first_due(roster, now_ms)) != NULL)
        save(roster, cluster, now_ms);
}

static void on_written(void *context, int error)
{
    struct roster *roster = context;

    roster->writes_in_flight--;
    if (error != 0 && roster->writing != NULL) {
        roster->writing->digest = 0;
        roster->writing->writes.paid_ms -= WRITE_COST_MS;
        schedule(roster, roster->writing, clock_monotonic_ms() + RETRY_MS);
    }
    roster->writing = NULL;
    roster_tick(roster);
}

/*
 * Schedules a write of the cluster's file.
 *
 * A departure can wait for the rate limit. Until then the file lists the node as connected, which a restarted
 * arbiter only shows as "seen before the restart". But if the file lists a node as gone although it is back,
 * the file is wrong, and is corrected at once.
 */
static void on_change(struct roster *roster, struct roster_cluster *cluster)
{
    uint64_t at_ms = rate_limit_due_ms(&cluster->writes, WRITE_BURST_MS);
    bool has_nodes = false, is_false = false;

    for (const struct roster_node *node = cluster->nodes; node != NULL; node = node->next) {
        has_nodes |= node->is_configured;
        is_false |= node->is_saved_as_gone && node->connections > 0;
        if (node->connections == 0 && node->is_before_restart && !node->is_saved_as_gone)
            at_ms = MAX(at_ms, roster->returned_ms);
    }
    if (has_nodes)
        schedule(roster, cluster, is_false ? 0 : at_ms);
    roster_tick(roster);
}

static void restore_node(struct roster_cluster *cluster, const json_t *object)
{
    struct roster_node *node = get_node(cluster, (uint32_t)json_integer_value(json_object_get(object, "id")));

    if (node == NULL)
        return;
    node->is_configured = true;
    set_name(node, q_json_string(object, "name"));
    snprintf(node->address, sizeof(node->address), "%s", q_json_string(object, "address"));
    node->certificate_expires_s = json_integer_value(json_object_get(object, "certificate_expires"));
    node->was_stopped = json_is_true(json_object_get(object, "stopped"));
    node->is_saved_as_gone = !json_is_true(json_object_get(object, "connected"));
    node->is_before_restart =
        !node->is_saved_as_gone || json_is_true(json_object_get(object, "before_restart"));
    node->last_seen_s = node->is_saved_as_gone ? json_integer_value(json_object_get(object, "last_seen"))
                                               : clock_wall_ms() / 1000;
}

static bool restore_cluster(void *context, const struct q_buf *bytes)
{
    struct roster *roster = context;
    json_t *root = json_loadb((const char *)q_buf_bytes(bytes), bytes->size, 0, NULL), *node;
    const char *text = q_json_string(root, "name");
    struct wire_bytes name = {(const uint8_t *)text, strlen(text)};
    struct roster_cluster *cluster = roster_find(roster, name) == NULL ? add_cluster(roster, name) : NULL;
    bool is_valid = false;
    size_t index;

    if (cluster != NULL) {
        json_array_foreach(json_object_get(root, "nodes"), index, node) restore_node(cluster, node);
        keep(roster, cluster, json_is_true(json_object_get(root, "verified")));
        cluster->digest = hash_bytes(HASH_START, q_buf_bytes(bytes), bytes->size);
        cluster->has_file = true;
        schedule(roster, cluster, roster->returned_ms);
        is_valid = cluster->is_kept && cluster->nodes != NULL;
        if (!is_valid)
            remove_cluster(roster, cluster);
    }
    json_decref(root);
    return is_valid;
}

void roster_restore(struct roster *roster)
{
    roster->returned_ms = clock_monotonic_ms() + RETURN_MS;
    durable_dir_read(roster->durable, FILE_PREFIX, restore_cluster, roster,
                     "That cluster is not listed until one of its nodes connects");
}

void roster_forget(struct roster *roster, struct roster_cluster *cluster)
{
    if (cluster->has_file && durable_dir_write(roster->durable, FILE_PREFIX, cluster->name, NULL, 0))
        roster->writes_in_flight++;
    remove_cluster(roster, cluster);
}

/* ---- what the nodes do --------------------------------------------------------------------------------- */

/* Stores the peer's plain address: "::ffff:10.0.0.1:33390" becomes "10.0.0.1". */
static void set_address(struct roster_node *node, const char *peer)
{
    const char *port = strrchr(peer, ':');

    if (strncmp(peer, "::ffff:", 7) == 0 && strchr(peer, '.') != NULL)
        peer += 7;
    snprintf(node->address, sizeof(node->address), "%.*s", port > peer ? (int)(port - peer) : 0, peer);
}

/*
 * The cluster's file is updated only when the node has sent its node list. A client that leaves before that,
 * such as a test of the connection, leaves no trace.
 */
struct roster_node *roster_join(struct roster *roster, const struct roster_arrival *arrival)
{
    struct roster_cluster *cluster = roster_find(roster, arrival->cluster_name);
    struct roster_node *node;

    if (cluster == NULL)
        cluster = add_cluster(roster, arrival->cluster_name);
    node = cluster != NULL ? get_node(cluster, arrival->node_id) : NULL;
    if (node == NULL) {
        if (cluster != NULL && cluster->nodes == NULL)
            remove_cluster(roster, cluster);
        return NULL;
    }
    if (cluster->connections++ == 0)
        TAILQ_REMOVE(&roster->absent, cluster, absent);
    cluster->is_vanished = false;
    keep(roster, cluster, arrival->is_verified);
    node->connections++;
    node->was_stopped = node->is_leaving = false;
    node->certificate_expires_s = arrival->certificate_expires_s;
    free(node->certified);
    node->certified = arrival->certified != NULL ? strdup(arrival->certified) : NULL;
    node->identity = arrival->identity;
    set_name(node, arrival->name);
    set_address(node, arrival->peer);
    return node;
}

/* Collects the nodes that any connected node has in its node list. */
static void find_configured(const struct arbiter *arbiter, const struct roster_cluster *cluster,
                            struct node_set *configured)
{
    const struct cluster *served = arbiter_find_cluster(arbiter, cluster->name);

    for (const struct roster_node *node = cluster->nodes; node != NULL && served != NULL; node = node->next) {
        const struct member *member = node->connections > 0 ? cluster_find_member(served, node->id) : NULL;

        if (member != NULL && !node_set_equal(&member->reported.config, configured))
            (void)node_set_try_unite(configured, &member->reported.config);
    }
}

static void update_nodes(const struct arbiter *arbiter, struct roster_cluster *cluster)
{
    struct node_set configured = {0};

    find_configured(arbiter, cluster, &configured);
    for (uint32_t i = 0; i < configured.count; i++)
        (void)get_node(cluster, configured.ids[i]);
    for (struct roster_node **place = &cluster->nodes; *place != NULL;) {
        if (configured.count > 0)
            (*place)->is_configured = node_set_has(&configured, (*place)->id);
        if ((*place)->is_configured || (*place)->connections > 0)
            place = &(*place)->next;
        else
            remove_node(place);
    }
    node_set_fini(&configured);
}

void roster_configure(struct roster *roster, const struct arbiter *arbiter, struct roster_cluster *cluster)
{
    update_nodes(arbiter, cluster);
    on_change(roster, cluster);
}

void roster_leave(struct roster *roster, const struct arbiter *arbiter, struct roster_node *node,
                  int64_t last_seen_s)
{
    struct roster_cluster *cluster = node->cluster;
    bool is_leaving = node->is_leaving;

    node->connections--;
    node->last_seen_s = last_seen_s;
    node->is_before_restart = false;
    update_nodes(arbiter, cluster);
    if (--cluster->connections == 0)
        mark_absent(roster, cluster);
    if (cluster->connections == 0 && (is_leaving || !cluster->is_kept || cluster->nodes == NULL))
        roster_forget(roster, cluster);
    else
        on_change(roster, cluster);
}

/* ---- several arbiters ---------------------------------------------------------------------------------- */

const struct roster_cluster *roster_next_to_ask(struct roster *roster)
{
    struct roster_cluster *cluster = TAILQ_FIRST(&roster->absent);
    uint64_t now_ms = clock_monotonic_ms();

    if (cluster == NULL || cluster->ask_ms > now_ms)
        return NULL;
    TAILQ_REMOVE(&roster->absent, cluster, absent);
    TAILQ_INSERT_TAIL(&roster->absent, cluster, absent);
    cluster->ask_ms = now_ms + MOVE_MS;
    return cluster;
}

void roster_on_answer(struct roster *roster, struct wire_bytes name, bool is_served_elsewhere)
{
    struct roster_cluster *cluster = roster_find(roster, name);

    if (cluster == NULL || cluster->connections > 0)
        return;
    if (is_served_elsewhere)
        roster_forget(roster, cluster);
    else
        cluster->is_vanished = true;
}

/* ---- start and end ------------------------------------------------------------------------------------- */

void roster_init(struct roster *roster, struct durable_dir *durable, bool is_shared)
{
    *roster = (struct roster){.durable = durable, .is_shared = is_shared};
    TAILQ_INIT(&roster->clusters);
    TAILQ_INIT(&roster->absent);
    deadline_heap_init(&roster->saves);
    if (durable != NULL)
        durable_dir_on_written(durable, on_written, roster);
}

void roster_fini(struct roster *roster)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct roster_cluster *cluster;

    while ((cluster = first_due(roster, now_ms)) != NULL)
        save(roster, cluster, now_ms);
    while ((cluster = TAILQ_FIRST(&roster->clusters)) != NULL)
        remove_cluster(roster, cluster);
    deadline_heap_fini(&roster->saves);
}
