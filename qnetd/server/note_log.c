/* SPDX-License-Identifier: BSD-3-Clause */
#include "qnetd/server/note_log.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/hash.h"
#include "common/base/printable.h"
#include "common/log/log.h"
#include "qnetd/logic/cluster.h"

#define PREFIX_SIZE 256

static bool unauthenticated_may(struct note_log *log, uint64_t now_ms)
{
    uint64_t left_out = 0;
    bool may = log_budget_take(&log->unauthenticated, NOTE_LOG_BURST, NOTE_LOG_REFILL_MS, now_ms, &left_out);

    if (left_out > 0)
        log_line(LOG_WARNING, "%" PRIu64 " lines about clients outside any cluster were suppressed",
                 left_out);
    return may;
}

static bool cluster_may(struct note_log *log, uint64_t name_hash, const char *prefix, uint64_t now_ms)
{
    struct note_log_source *place = &log->clusters[name_hash % NOTE_LOG_CLUSTERS];
    uint64_t left_out = 0;
    bool may;

    if (place->hash != name_hash)
        *place = (struct note_log_source){.hash = name_hash};
    may = log_budget_take(&place->budget, NOTE_LOG_CLUSTER_BURST, NOTE_LOG_CLUSTER_REFILL_MS, now_ms,
                          &left_out);
    if (left_out > 0)
        log_line(LOG_WARNING, "%s%" PRIu64 " lines were suppressed by the rate limit", prefix, left_out);
    return may;
}

/*
 * Lowers the priority of a message that repeats for one host. The comparison ignores the peer's port, also
 * within the text, because each attempt comes from another one.
 */
static int demote_repeat(struct note_log *log, int priority, const char *peer, const char *text,
                         uint64_t now_ms)
{
    const char *port = strrchr(peer, ':'), *quoted = strstr(text, peer);
    const char *rest = quoted != NULL ? quoted + strlen(peer) : text;
    uint64_t hash = hash_bytes(HASH_START, peer, port != NULL ? (size_t)(port - peer) : 0), left_out;
    struct note_log_source *place;

    hash = hash_bytes(hash, text, quoted != NULL ? (size_t)(quoted - text) : 0);
    hash = hash_bytes(hash, rest, strlen(rest));
    place = &log->repeats[hash % NOTE_LOG_REPEATS];
    if (place->hash != hash)
        *place = (struct note_log_source){.hash = hash};
    return log_budget_take(&place->budget, NOTE_LOG_REPEAT_BURST, NOTE_LOG_REPEAT_REFILL_MS, now_ms,
                           &left_out)
               ? priority
               : LOG_DEBUG;
}

static void write_prefix(const struct arbiter *arbiter, const struct actions *actions,
                         const struct arbiter_action *action, const char *peer, char prefix[PREFIX_SIZE])
{
    struct wire_bytes name = {actions_bytes(actions, action->name), action->name.size};
    const struct cluster *cluster;
    const struct member *member;
    char label[128];
    int used;

    if (action->cluster_id == 0) {
        prefix[0] = '\0';
        if (peer != NULL)
            snprintf(prefix, PREFIX_SIZE, "client %s: ", peer);
        return;
    }
    printable_text(name.data, name.size, label, sizeof(label));
    if (action->node_id == 0) {
        snprintf(prefix, PREFIX_SIZE, "cluster \"%s\": ", label);
        return;
    }
    cluster = arbiter_find_cluster(arbiter, name);
    member = cluster == NULL ? NULL : cluster_find_member(cluster, action->node_id);
    used = snprintf(prefix, PREFIX_SIZE, "cluster \"%s\" node %" PRIu32, label, action->node_id);
    if (member != NULL && used > 0 && used < PREFIX_SIZE)
        used += snprintf(prefix + used, (size_t)(PREFIX_SIZE - used), " ring %" PRIx32 ".%" PRIx64,
                         member->reported.ring.node_id, member->reported.ring.seq);
    if (used > 0 && used < PREFIX_SIZE)
        snprintf(prefix + used, (size_t)(PREFIX_SIZE - used), ": ");
}

bool note_log_write(struct note_log *log, const struct arbiter *arbiter, const struct actions *actions,
                    const struct arbiter_action *action, const char *peer, uint64_t now_ms)
{
    struct wire_bytes name = {actions_bytes(actions, action->name), action->name.size};
    const char *text = actions_text(actions, action->data);
    int priority = action->priority;
    bool shown = log_enabled(priority);
    char prefix[PREFIX_SIZE];

    if (!shown && action->kind != ARBITER_NOTE_DECISION)
        return true;
    write_prefix(arbiter, actions, action, peer, prefix);
    if (action->cluster_id != 0 && !cluster_may(log, cluster_name_hash(name), prefix, now_ms))
        return false;
    if (action->cluster_id == 0 && action->conn != 0 && !unauthenticated_may(log, now_ms))
        return false;
    if (action->cluster_id == 0 && peer != NULL && priority < LOG_DEBUG)
        priority = demote_repeat(log, priority, peer, text, now_ms);
    if (shown)
        log_line(priority, "%s%s%s", prefix, action->type == ARBITER_ACT_CLOSE ? "connection closed: " : "",
                 text);
    return true;
}

void note_log_closed(struct note_log *log, const char *peer, const char *why, uint64_t now_ms)
{
    if (unauthenticated_may(log, now_ms))
        log_line(demote_repeat(log, LOG_WARNING, peer, why, now_ms), "client %s: connection closed: %s", peer,
                 why);
}

void note_log_tls_mismatch(struct note_log *log, const char *peer, enum wire_tls_supported tls,
                           uint64_t now_ms)
{
    const char *why;

    if (tls == WIRE_TLS_REQUIRED)
        why = "the client did not start TLS, which this arbiter requires. If that node has tls: off, give it "
              "a certificate and set tls: on, or start the arbiter with -s on";
    else if (tls == WIRE_TLS_UNSUPPORTED)
        why = "the client left when it was offered no TLS. If that node needs TLS, start the arbiter without "
              "-s off";
    else
        return;
    note_log_closed(log, peer, why, now_ms);
}
